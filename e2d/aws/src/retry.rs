//! Retries for idempotent requests.
//!
//! The SDK's own retries are off for S3 and KMS: they would repeat conditional writes, which then conflict
//! with themselves, and they don't cover a download that breaks off.

use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use backon::ExponentialBuilder;
use e2d_backup::store::with_backoff;
use std::error::Error;
use std::time::Duration;
use tokio::time::Instant;

const ATTEMPTS: u32 = 5;
/// The shortest delay before the first retry. It doubles each time, and jitter adds up to 100%.
const FIRST_DELAY: Duration = Duration::from_millis(50);
/// No retry starts after this long, so a request that timed out is retried once.
const DEADLINE: Duration = Duration::from_secs(15);

/// Retries transient failures with exponential backoff. Returns the last error.
pub(crate) async fn retry_transient<T, E: Error, F: Future<Output = Result<T, E>>>(
    is_transient: impl Fn(&E) -> bool,
    attempt: impl Fn() -> F,
) -> Result<T, E> {
    retry_up_to(None, is_transient, attempt).await
}

/// Retries transient failures with exponential backoff, using `max_attempts` instead of the default if it is set.
pub(crate) async fn retry_up_to<T, E: Error, F: Future<Output = Result<T, E>>>(
    max_attempts: Option<u32>,
    is_transient: impl Fn(&E) -> bool,
    attempt: impl Fn() -> F,
) -> Result<T, E> {
    let (started, retries) = (Instant::now(), max_attempts.unwrap_or(ATTEMPTS).saturating_sub(1));
    let backoff = ExponentialBuilder::new().with_min_delay(FIRST_DELAY).with_jitter().with_max_times(retries as usize);
    let may_retry = move |error: &E| started.elapsed() < DEADLINE && is_transient(error);
    with_backoff(backoff, may_retry, move || Box::pin(attempt())).await
}

/// Returns whether a retry of the same request may succeed.
pub(crate) fn is_transient<E: ProvideErrorMetadata + Error + 'static>(error: &SdkError<E>) -> bool {
    match status(error) {
        None => !was_never_sent(error),
        Some(501 | 507) => false,
        // A success status is an error when the body breaks off or reports a late failure.
        Some(200..300 | 408 | 409 | 429 | 500..) => true,
        Some(_) => {
            matches!(error, SdkError::ResponseError(_))
                || matches!(error.code(), Some("RequestTimeout" | "ThrottlingException" | "KMS.ThrottlingException"))
        }
    }
}

/// Returns the HTTP status, if there was a response.
pub(crate) fn status<E>(error: &SdkError<E>) -> Option<u16> {
    error.raw_response().map(|raw| raw.status().as_u16())
}

/// Returns whether the request failed before it was sent, because it could not be built or had no credentials.
pub(crate) fn was_never_sent<E: Error + 'static>(error: &SdkError<E>) -> bool {
    let mut causes = e2d_support::error::sources(error);
    matches!(error, SdkError::ConstructionFailure(_)) || causes.any(|cause| cause.to_string().contains("credentials"))
}
