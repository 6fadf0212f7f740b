//! Carries reason codes through `anyhow`, and assigns codes to the errors of other crates.

use crate::boot::BootError;
use crate::cluster::FileError;
use crate::code::Code;
use crate::controller::MissingSecret;
use e2d_netns::NetworkError;
use e2d_pki::LoadError;
use e2d_pki::cluster::secrets::SecretsError;
use e2d_pki::issue::IssueError;

/// A message with its reason code, usable as an error or as `anyhow` context.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct Coded {
    code: Code,
    message: String,
}

impl Code {
    /// Creates an error with this code.
    pub(crate) fn error(self, message: impl Into<String>) -> Coded {
        Coded { code: self, message: message.into() }
    }

    /// Returns the code of an error from [`crate::local`].
    #[must_use]
    pub fn of(error: &anyhow::Error) -> Self {
        (error.downcast_ref::<Coded>().map(|error| error.code))
            .or_else(|| error.downcast_ref::<BootError>().map(|error| error.source.code()))
            .or_else(|| error.downcast_ref().map(MissingSecret::code))
            .or_else(|| error.downcast_ref().map(Self::of_secrets))
            .or_else(|| error.is::<FileError>().then_some(Self::InvalidClusterFile))
            .or_else(|| error.is::<NetworkError>().then_some(Self::LocalNetworkFailed))
            .or_else(|| error.is::<LoadError>().then_some(Self::InvalidClusterCa))
            .or_else(|| error.is::<IssueError>().then_some(Self::CertificateNotIssued))
            .unwrap_or(Self::SystemError)
    }

    pub(crate) fn of_secrets(error: &SecretsError) -> Self {
        match error {
            SecretsError::Vault(_) => Self::SecretStoreUnavailable,
            SecretsError::Lost(_) | SecretsError::Missing(_) => Self::SecretNotFound,
            SecretsError::Differs(_) => Self::SecretConflict,
            _ => Self::InvalidSecret,
        }
    }
}
