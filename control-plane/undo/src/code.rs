//! The reason codes of this crate, which are among those of `control-plane`, and the error that carries one.

use e2d_terminal::exit::Exit;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    HistoryUnavailable,
    E2dCommandFailed,
    InvalidClusterSettings,
    UndoRefused,
    UndoIncomplete,
    GarbageCollectorPending,
}

impl Code {
    pub(crate) fn error(self, message: impl Into<String>) -> Error {
        Error { code: self, message: message.into(), hint: None, exit: Exit::Failed, is_not_covered: false }
    }
}

#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    pub code: Code,
    message: String,
    /// The operator's next step.
    pub hint: Option<String>,
    pub exit: Exit,
    is_not_covered: bool,
}

impl Error {
    /// Wraps the failure of an `e2d` command, which reported the reason code `reason`.
    pub fn of_e2d(reason: &str, message: String, hint: Option<String>, exit: Exit) -> Self {
        let is_not_covered = reason == "HistoryUnavailable";
        Self { code: Code::HistoryUnavailable, message, hint, exit, is_not_covered }
    }

    pub fn wrong_prefix(place: &str, prefix: &str) -> Self {
        let message = format!("there is no Kubernetes cluster under the prefix {prefix} in {place}");
        let hint = "pass the API server's --etcd-prefix; to find it on a controller, run `pgrep -a kube-apiserver`";
        Code::InvalidClusterSettings.error(message).hint(hint).exit(Exit::BadConfiguration)
    }

    pub(crate) fn hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }

    pub(crate) fn exit(self, exit: Exit) -> Self {
        Self { exit, ..self }
    }
}

/// Returns whether e2d could read the backup store, but found no backups of the requested point.
pub(crate) fn is_not_covered(error: &anyhow::Error) -> bool {
    error.downcast_ref::<Error>().is_some_and(|error| error.is_not_covered)
}
