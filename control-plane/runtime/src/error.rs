//! Carries reason codes through `anyhow`, and assigns codes to the errors of other crates.

use crate::cluster::FileError;
use crate::code::Code;
use crate::node::boot::BootError;
use crate::node::controller::SecretReadError;
use control_plane_aws::{AwsError, ErrorKind};
use control_plane_stack::Error as StackError;
use control_plane_undo::{Code as UndoCode, Error as UndoError};
use e2d_netns::NetworkError;
use e2d_pki::LoadError;
use e2d_pki::cluster::secrets::SecretsError;
use e2d_pki::issue::IssueError;
use e2d_terminal::exit::{Exit, Failure};

/// A message with its reason code, usable as an error or as `anyhow` context.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Coded {
    code: Code,
    message: String,
    hint: Option<String>,
    exit: Exit,
}

impl Coded {
    pub fn new(code: Code, message: impl Into<String>) -> Self {
        Self { code, message: message.into(), hint: None, exit: Exit::Failed }
    }

    /// Adds the operator's next step.
    pub fn hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }

    /// Sets the exit code, which is 1 by default.
    pub fn exit(self, exit: Exit) -> Self {
        Self { exit, ..self }
    }
}

/// Carries a complete failure report through `anyhow`.
#[derive(Debug, thiserror::Error)]
#[error("command failed with exit code {}", .0.exit().code())]
pub struct Reported(pub Failure);

/// Converts an error to a failure report with its reason code, hint and exit code.
pub fn report(error: anyhow::Error) -> Failure {
    let error = match error.downcast() {
        Ok(Reported(failure)) => return failure,
        Err(error) => error,
    };
    let (code, exit, hint) = if let Some(coded) = error.downcast_ref::<Coded>() {
        (coded.code, coded.exit, coded.hint.clone())
    } else if let Some(cause) = error.downcast_ref::<UndoError>() {
        (Code::of_undo(cause.code), cause.exit, cause.hint.clone())
    } else if let Some(cause) = error.downcast_ref::<StackError>() {
        (classify_stack(cause), Exit::BadConfiguration, Some(cause.hint().into()))
    } else if let Some(cause) = error.chain().find_map(|cause| cause.downcast_ref()) {
        let (code, exit, hint) = classify_aws(cause);
        (code, exit, Some(hint))
    } else {
        (Code::of(&error), Exit::Failed, None)
    };
    Failure::boxed(exit, error.into(), hint).reason(code)
}

pub fn classify_secrets(error: &SecretsError) -> Code {
    match error {
        SecretsError::Vault(_) => Code::SecretStoreUnavailable,
        SecretsError::Lost(_) | SecretsError::Missing(_) => Code::SecretNotFound,
        SecretsError::Differs(_) => Code::SecretConflict,
        _ => Code::InvalidSecret,
    }
}

fn classify_stack(error: &StackError) -> Code {
    match error {
        StackError::Invalid(_) => Code::InvalidStackConfig,
        StackError::CidrOverlap { .. } => Code::CidrOverlap,
        StackError::TooFewZones { .. } => Code::TooFewZones,
        StackError::ControllersChanged { .. } => Code::ControllersChanged,
        StackError::TooLarge { .. } => Code::StackLimitExceeded,
        StackError::Output(_) => Code::StackOutputInvalid,
    }
}

fn classify_aws(error: &AwsError) -> (Code, Exit, String) {
    let allow = format!("allow {} for your IAM identity (see docs/kubernetes/create-cluster.md)", error.action);
    let has_profile = std::env::var_os("AWS_PROFILE").is_some_and(|name| !name.is_empty());

    let (code, exit, remedy) = match error.kind {
        ErrorKind::MissingCredentials if has_profile => {
            let remedy = "compare AWS_PROFILE with `aws configure list-profiles`, or run `aws configure`";
            (Code::AwsCredentialsMissing, Exit::BadConfiguration, remedy)
        }
        ErrorKind::MissingCredentials => {
            (Code::AwsCredentialsMissing, Exit::BadConfiguration, "set AWS_PROFILE or run `aws configure`")
        }
        ErrorKind::ExpiredCredentials => {
            (Code::AwsCredentialsExpired, Exit::Failed, "refresh the credentials, for example with `aws sso login`")
        }
        ErrorKind::InvalidCredentials => {
            (Code::AwsCredentialsInvalid, Exit::Failed, "check the access key, the region and this machine's clock")
        }
        ErrorKind::Denied => (Code::AwsAccessDenied, Exit::Failed, allow.as_str()),
        ErrorKind::Throttled => (Code::AwsThrottled, Exit::TryAgain, "wait a minute or raise AWS_MAX_ATTEMPTS"),
        ErrorKind::Unreachable => {
            (Code::AwsUnreachable, Exit::TryAgain, "check the network, `region`, HTTPS_PROXY and AWS_ENDPOINT_URL")
        }
        ErrorKind::Other => (Code::AwsRequestFailed, Exit::Failed, "fix the reported cause"),
    };
    (code, exit, format!("{remedy}, then run the command again"))
}

impl Code {
    /// Short for [`Coded::new`]. It cannot be public, because `Code` is a released type.
    pub(crate) fn error(self, message: impl Into<String>) -> Coded {
        Coded::new(self, message)
    }

    /// Returns the code of an error from [`crate::local`].
    #[must_use]
    pub fn of(error: &anyhow::Error) -> Self {
        (error.downcast_ref::<Coded>().map(|error| error.code))
            .or_else(|| error.downcast_ref::<UndoError>().map(|error| Self::of_undo(error.code)))
            .or_else(|| error.downcast_ref::<BootError>().map(|error| error.source.code()))
            .or_else(|| error.downcast_ref().map(SecretReadError::code))
            .or_else(|| error.downcast_ref().map(classify_secrets))
            .or_else(|| error.is::<FileError>().then_some(Self::InvalidClusterFile))
            .or_else(|| error.is::<NetworkError>().then_some(Self::LocalNetworkFailed))
            .or_else(|| error.is::<LoadError>().then_some(Self::InvalidClusterCa))
            .or_else(|| error.is::<IssueError>().then_some(Self::CertificateNotIssued))
            .unwrap_or(Self::SystemError)
    }

    pub(crate) fn of_undo(code: UndoCode) -> Self {
        match code {
            UndoCode::HistoryUnavailable => Self::HistoryUnavailable,
            UndoCode::E2dCommandFailed => Self::E2dCommandFailed,
            UndoCode::InvalidClusterSettings => Self::InvalidClusterSettings,
            UndoCode::UndoRefused => Self::UndoRefused,
            UndoCode::UndoIncomplete => Self::UndoIncomplete,
            UndoCode::GarbageCollectorPending => Self::GarbageCollectorPending,
        }
    }
}
