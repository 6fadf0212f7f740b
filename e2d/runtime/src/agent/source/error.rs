//! Why the agent cannot use etcd, and what to do about it.

use crate::code::Code;
use crate::config::agent::SourceConfig;
use e2d_etcd::client::{CallError, Kind};
use e2d_terminal::exit::{Exit, Failure};

#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct SourceError {
    code: Code,
    message: String,
    is_permanent: bool,
    blames_kubeadm: bool,
}

impl SourceError {
    pub(super) fn new(code: Code, message: String) -> Self {
        let may_clear = matches!(code, Code::SourceUnreachable | Code::SourceNoLeader | Code::SourceMembersDisagree);
        Self { code, message, is_permanent: !may_clear, blames_kubeadm: false }
    }

    pub(super) fn of_tls_files(config: &SourceConfig, message: String) -> Self {
        Self { blames_kubeadm: config.has_kubeadm_files, ..Self::new(Code::SourceTlsFailed, message) }
    }

    /// Combines the errors of all endpoints under the most specific code. It is permanent only if all of them are.
    pub(super) fn of_all(errors: &[Self]) -> Self {
        let specific = errors.iter().map(Self::code).find(|code| *code != Code::SourceUnreachable);
        let mut messages: Vec<&str> = errors.iter().map(|error| error.message.as_str()).collect();
        messages.dedup();

        Self {
            code: specific.unwrap_or(Code::SourceUnreachable),
            message: messages.join("; "),
            is_permanent: errors.iter().all(Self::is_permanent),
            blames_kubeadm: errors.iter().any(|error| error.blames_kubeadm),
        }
    }

    pub(crate) fn code(&self) -> Code {
        self.code
    }

    /// Returns whether the cause is a setting or a credential, so that waiting for etcd does not help.
    pub(crate) fn is_permanent(&self) -> bool {
        self.is_permanent
    }

    pub(crate) fn hint(&self) -> String {
        let hint = match self.code {
            Code::SourceTlsFailed if self.blames_kubeadm => {
                "run the agent as root on a control plane node of kubeadm, or set --kubeadm-dir; \
                 for another etcd, replace --kubeadm with --endpoints"
            }
            Code::SourceTlsFailed => "check --cacert, --cert, --key, and the scheme and host in --endpoints",
            Code::SourceAuthFailed => "check --user and its password",
            Code::SourcePermissionDenied => {
                "run `etcdctl user grant-role USER root`; without --user, USER is the certificate's common name"
            }
            Code::SourceClustersDiffer => "list the members of only one cluster in --endpoints",
            Code::SourceMembersDisagree => {
                "compare them with `etcdctl endpoint hashkv`; a restore must replace all members together"
            }
            Code::SourceUnsupported => "set --endpoints to the client URLs of etcd 3.4 to 3.7, usually on port 2379",
            Code::SourceNoLeader => "check the members with `etcdctl endpoint status`",
            _ => "check that etcd is running, and that --endpoints has its client URLs, usually on port 2379",
        };
        hint.to_owned()
    }
}

impl From<CallError> for SourceError {
    fn from(error: CallError) -> Self {
        let endpoint = &error.place;
        let detail = error.detail.as_deref().unwrap_or_default();
        let is_denied =
            ["permission denied", "user name not found", "user not found"].iter().any(|end| detail.ends_with(end));

        let (code, message) = match error.kind {
            _ if is_denied => {
                (Code::SourcePermissionDenied, format!("{endpoint} requires the root role for snapshots ({detail})"))
            }
            Kind::AuthRequired if detail.ends_with("user name is empty") => {
                (Code::SourceAuthFailed, format!("{endpoint} has authentication enabled, and --user is not set"))
            }
            Kind::AuthRequired => (Code::SourceAuthFailed, format!("cannot log in to {endpoint}: {detail}")),
            Kind::NoLeader | Kind::NoQuorum | Kind::LeaderChanged => (Code::SourceNoLeader, error.to_string()),
            _ => (Code::SourceUnreachable, error.to_string()),
        };
        Self::new(code, message)
    }
}

impl From<SourceError> for Failure {
    fn from(error: SourceError) -> Self {
        let exit = if error.is_permanent { Exit::BadConfiguration } else { Exit::TryAgain };
        let code = error.code;
        let hint = error.hint();
        Self::with_hint(exit, error, hint).reason(code)
    }
}
