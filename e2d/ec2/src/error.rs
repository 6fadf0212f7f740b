//! Errors that name the IAM action or the metadata path.

use aws_sdk_ec2::error::ProvideErrorMetadata;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("IAM permission {0} is missing")]
    Denied(&'static str),
    /// The API was unreachable or returned an error.
    #[error("{action} failed: {cause}")]
    Failed {
        /// The IAM action.
        action: &'static str,
        /// AWS's error code and message, or the transport error.
        cause: String,
    },
    #[error("cannot read instance metadata (IMDSv2): {0}")]
    Metadata(String),
}

impl Error {
    /// Returns whether AWS responded with this error code.
    #[must_use]
    pub fn has_code(&self, code: &str) -> bool {
        matches!(self, Self::Failed { cause, .. } if cause.split(':').next() == Some(code))
    }

    /// Returns whether a zone outage can be the cause, so that a request about other zones may succeed.
    #[must_use]
    pub fn may_be_zonal(&self) -> bool {
        matches!(self, Self::Failed { .. }) && !self.has_code("RequestLimitExceeded")
    }

    pub(crate) fn of<E: ProvideErrorMetadata + std::error::Error + 'static>(action: &'static str, error: &E) -> Self {
        let cause = match error.code() {
            Some("UnauthorizedOperation" | "AccessDenied" | "AccessDeniedException") => return Self::Denied(action),
            Some(code) => format!("{code}: {}", error.message().unwrap_or_default()),
            // The SDK's own formatter would include whole responses.
            None => e2d_support::error::chain(error),
        };
        Self::Failed { action, cause }
    }
}
