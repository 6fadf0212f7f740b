//! Maps S3 errors and timeouts to backup store errors.
//!
//! Compatible servers use the same codes as S3 ([error responses]).
//!
//! [error responses]: https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html

use crate::retry::{is_transient, status, was_never_sent};
use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use e2d_backup::store::StoreError;
use std::error::Error;
use std::fmt;

// The IAM actions that requests need. Without `s3:ListBucket`, S3 answers 403 for a missing object.
pub(super) const GET: &str = "s3:GetObject and s3:ListBucket";
pub(super) const PUT: &str = "s3:PutObject";
pub(super) const REPLACE: &str = "s3:PutObject and s3:GetObject";
pub(super) const LIST: &str = "s3:ListBucket";
pub(super) const DELETE: &str = "s3:DeleteObject";
pub(super) const GET_VERSION: &str = "s3:GetObjectVersion";
pub(super) const LIST_VERSIONS: &str = "s3:ListBucketVersions";

#[derive(Debug)]
struct ErrorResponse {
    status: u16,
    code: String,
    message: String,
}

impl fmt::Display for ErrorResponse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.code.as_str(), self.message.as_str()) {
            ("", _) => write!(f, "S3 returned HTTP {}", self.status),
            (code, "") => write!(f, "S3 returned {code} (HTTP {})", self.status),
            (code, message) => write!(f, "S3 returned {code} (HTTP {}): {message}", self.status),
        }
    }
}

impl Error for ErrorResponse {}

/// Returns whether the object is missing. A missing bucket does not count, because it must not pass for an empty store
/// (S2).
pub(super) fn is_missing<E: ProvideErrorMetadata>(error: &SdkError<E>) -> bool {
    matches!(error.code(), Some("NoSuchKey" | "NoSuchVersion"))
}

/// Returns the server's response if that says that it lacks a feature of the request.
pub(super) fn not_implemented(error: &StoreError) -> Option<String> {
    let response = error.source()?.downcast_ref::<ErrorResponse>()?;
    (response.status == 501).then(|| response.to_string())
}

/// Returns the setting to correct, if the server's response shows it.
#[must_use]
pub fn remedy(error: &StoreError) -> Option<&'static str> {
    let response = error.source()?.downcast_ref::<ErrorResponse>()?;

    match response.code.as_str() {
        "NoSuchBucket" => Some("create the bucket, or correct its name or AWS_ENDPOINT_URL"),
        // Only a listing fails with this code, when the server takes the second bucket name in the path for a key.
        "NoSuchKey" => Some("remove the bucket's name from AWS_ENDPOINT_URL or AWS_ENDPOINT_URL_S3"),
        "SignatureDoesNotMatch" => Some("check the secret key, such as AWS_SECRET_ACCESS_KEY"),
        // The second is versitygw's.
        "InvalidAccessKeyId" | "XAdminUserNotFound" => {
            Some("check the access key, such as AWS_ACCESS_KEY_ID; a server other than AWS also needs AWS_ENDPOINT_URL")
        }
        "AuthorizationHeaderMalformed" | "PermanentRedirect" => Some("set AWS_REGION to the bucket's region"),
        "ExpiredToken" | "InvalidToken" => Some("renew the AWS credentials"),
        _ => None,
    }
}

/// Classifies a failed read. A transient failure becomes `Unreachable`, which says nothing about the object.
pub(super) fn read_error<E>(action: &str, object: String, error: SdkError<E>) -> StoreError
where
    E: ProvideErrorMetadata + Error + Send + Sync + 'static,
{
    classify(action, object, error, |object, source| StoreError::Unreachable { object, source })
}

/// Classifies a failed write. Without a definitive response, the write may have taken effect or may still do so, which
/// is `Ambiguous`.
pub(super) fn write_error<E>(action: &str, object: String, error: SdkError<E>) -> StoreError
where
    E: ProvideErrorMetadata + Error + Send + Sync + 'static,
{
    classify(action, object, error, |object, source| StoreError::Ambiguous { object, source })
}

/// Converts a failed S3 request for `object` into a backup store error.
///
/// `iam_action` is the permission that the request needs, which the message names if access is denied. `transient`
/// builds the error for a temporary failure. That differs between reads and writes, because a write may have taken
/// effect.
fn classify<E>(
    iam_action: &str,
    object: String,
    error: SdkError<E>,
    transient: impl FnOnce(String, Box<dyn Error + Send + Sync>) -> StoreError,
) -> StoreError
where
    E: ProvideErrorMetadata + Error + Send + Sync + 'static,
{
    // There is no HTTP response. A request that the SDK never sent, as for lack of credentials, counts as denied.
    let Some(status) = status(&error) else {
        let never_sent = was_never_sent(&error);
        let profile = e2d_aws_http::variable("AWS_PROFILE");
        let summary = summarize_missing_credentials(&e2d_support::error::chain(&error), profile.as_deref());
        let source = summary.map_or_else(|| error.into(), Into::into);
        return if never_sent { StoreError::Denied { object, source } } else { transient(object, source) };
    };

    let truncate = |text: Option<&str>| text.unwrap_or_default().chars().take(300).collect::<String>();
    let response = ErrorResponse { status, code: truncate(error.code()), message: truncate(error.message()) };
    let code = response.code.clone();
    let source = match (status, code.as_str()) {
        (403, "AccessDenied" | "") => format!("the request needs {iam_action}; {response}").into(),
        (403, "InvalidObjectState") => format!("the object is archived; restore it from Glacier; {response}").into(),
        (200..300, "") => format!("{response}, but the response body was incomplete or invalid").into(),
        _ => response.into(),
    };

    match (status, code.as_str()) {
        (404, "NoSuchKey") if [LIST, LIST_VERSIONS].contains(&iam_action) => StoreError::Malformed { object, source },
        // A conditional write found that the object has been created, changed or deleted.
        (412, _) | (404, "NoSuchKey") => StoreError::Conflict { object },
        // versitygw answers an unknown access key with 404.
        (401 | 403, _) | (400, "ExpiredToken" | "InvalidToken") | (404, "XAdminUserNotFound") => {
            StoreError::Denied { object, source }
        }
        // These two must precede the arm that treats every 5xx status as transient.
        (501, _) => StoreError::Malformed { object, source },
        (507, _) | (_, "QuotaExceeded" | "XMinioStorageFull") => StoreError::Full { object, source },
        // 409 means a concurrent write, and only a read can show which one won. `CompleteMultipartUpload` can report an
        // error in the body of a 200 response.
        (408 | 409 | 429 | 500.., _)
        | (_, "RequestTimeout" | "NoSuchUpload" | "InternalError" | "ServiceUnavailable") => transient(object, source),
        _ if is_transient(&error) => transient(object, source),
        _ => StoreError::Malformed { object, source },
    }
}

/// Shortens the SDK's report on each of its credential providers. Any other text is left to the caller.
fn summarize_missing_credentials(report: &str, selected_profile: Option<&str>) -> Option<String> {
    let (_, providers) = report.split_once("no credentials found in chain")?;

    // Only the profile's reason, such as a misspelled name, is useful.
    let profile = providers.lines().find_map(|line| line.trim().strip_prefix("Profile: ")?.split(": ").nth(1));
    let cause = profile.map_or_default(|cause| format!(" ({cause})"));
    let fix = match selected_profile {
        Some(name) => format!("AWS_PROFILE is {name:?}, so check that `aws configure list-profiles` shows it"),
        None => "set AWS_PROFILE or AWS_ACCESS_KEY_ID, or use an instance role".to_owned(),
    };
    Some(format!("no AWS credentials{cause}; {fix}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remedy_of(code: &str) -> Option<&'static str> {
        let response = ErrorResponse { status: 403, code: code.into(), message: String::new() };
        remedy(&StoreError::Denied { object: "s3://bucket/lineage".into(), source: response.into() })
    }

    #[test]
    fn an_error_code_leads_to_the_setting_at_fault() {
        for (code, setting) in [
            ("NoSuchBucket", "AWS_ENDPOINT_URL"),
            ("NoSuchKey", "AWS_ENDPOINT_URL_S3"),
            ("SignatureDoesNotMatch", "AWS_SECRET_ACCESS_KEY"),
            ("InvalidAccessKeyId", "AWS_ACCESS_KEY_ID"),
            ("PermanentRedirect", "AWS_REGION"),
        ] {
            assert!(remedy_of(code).unwrap().contains(setting), "{code}");
        }

        assert_eq!(remedy_of("SlowDown"), None);
    }
}
