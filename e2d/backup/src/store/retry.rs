//! Retries transient backup store errors.

use super::Disposition;
use backon::{BackoffBuilder, Retryable as _};
use std::fmt;
use std::time::Duration;

const MAX_ATTEMPTS: u64 = 5;

/// Makes up to five attempts, while the error's disposition is [`Disposition::Retry`]. The backoff starts at one second
/// and grows by a second each time. Returns the last error.
pub async fn with_retries<T, E: fmt::Display, F: Future<Output = Result<T, E>>>(
    disposition: impl Fn(&E) -> Disposition,
    attempt: impl Fn() -> F,
) -> Result<T, E> {
    let backoff = (1..MAX_ATTEMPTS).map(Duration::from_secs);
    with_backoff(backoff, move |error: &E| disposition(error) == Disposition::Retry, attempt).await
}

/// Retries after each delay of `backoff`, while the error is transient. Returns the last error.
pub async fn with_backoff<T, E: fmt::Display, F: Future<Output = Result<T, E>>>(
    backoff: impl BackoffBuilder,
    is_transient: impl Fn(&E) -> bool,
    attempt: impl Fn() -> F,
) -> Result<T, E> {
    let log = |error: &E, delay: Duration| tracing::debug!(%error, ?delay, "retrying request");
    attempt.retry(backoff).when(is_transient).notify(log).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_transient_errors_are_retried_for_ten_seconds() {
        for (disposition, last_attempt_at) in [(Disposition::Retry, 1 + 2 + 3 + 4), (Disposition::LookAgain, 0)] {
            let started = tokio::time::Instant::now();
            let attempt = || std::future::ready(Err::<(), u64>(started.elapsed().as_secs()));
            assert_eq!(with_retries(|_| disposition, attempt).await, Err(last_attempt_at));
        }
    }
}
