//! Retries transient backup store errors.

use super::Disposition;
use std::fmt;
use std::time::Duration;

const MAX_ATTEMPTS: u32 = 5;

/// Makes up to five attempts, while the error's disposition is [`Disposition::Retry`]. The backoff starts at one second
/// and grows by a second each time. Returns the last error.
pub async fn with_retries<T, E: fmt::Display, F: Future<Output = Result<T, E>>>(
    disposition: impl Fn(&E) -> Disposition,
    attempt: impl Fn() -> F,
) -> Result<T, E> {
    let mut tries = 1;
    loop {
        match attempt().await {
            Err(error) if tries < MAX_ATTEMPTS && disposition(&error) == Disposition::Retry => {
                tracing::debug!(%error, tries, "retrying backup store request");
                tokio::time::sleep(Duration::from_secs(tries.into())).await;
                tries += 1;
            }
            done => return done,
        }
    }
}
