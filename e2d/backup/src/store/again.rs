//! Retries transient backup store errors.

use super::Disposition;
use std::fmt;
use std::time::Duration;

/// How often one thing is tried.
const ATTEMPTS: u32 = 5;

/// Tries something up to five times, for as long as its errors say [`Disposition::Retry`]: with a second between the first two tries, and one more each
/// time. Returns the last error.
pub async fn again<T, E: fmt::Display, F: Future<Output = Result<T, E>>>(
    disposition: impl Fn(&E) -> Disposition,
    attempt: impl Fn() -> F,
) -> Result<T, E> {
    let mut tries = 1;
    loop {
        match attempt().await {
            Err(error) if tries < ATTEMPTS && disposition(&error) == Disposition::Retry => {
                tracing::debug!(%error, tries, "retrying backup store request");
                tokio::time::sleep(Duration::from_secs(tries.into())).await;
                tries += 1;
            }
            done => return done,
        }
    }
}
