//! Why an agent cannot use a backup store.

use crate::code::Code;
use crate::store::{classify_error, remedy};
use e2d_backup::store::StoreError;
use e2d_core::base::id::ClusterId;
use e2d_core::state::lineage::DecodeError;
use e2d_terminal::exit::{Exit, Failure};

#[derive(Debug, thiserror::Error)]
pub(crate) enum AgentStoreError {
    #[error("{0} is the backup store of `e2d run`")]
    Supervisor(String),
    #[error("{store} has the backups of another etcd cluster: their cluster ID is {stored}, and etcd's is {found}")]
    OtherCluster { store: String, stored: ClusterId, found: ClusterId },
    #[error("{0} is a backup replica, which cannot be a primary store")]
    Replica(String),
    #[error("{0} has no intact lineage object, and its contents are not the readable backups of one agent's cluster")]
    UnknownOwner(String),
    #[error("cannot use the lineage object in {0}")]
    Lineage(String, #[source] DecodeError),
    #[error("cannot decrypt the latest snapshot in {store}: {why}")]
    MasterKey { store: String, why: String },
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl AgentStoreError {
    pub(crate) fn code(&self) -> String {
        let code = match self {
            Self::Supervisor(_) => Code::StoreOfSupervisor,
            Self::OtherCluster { .. } => Code::StoreOfOtherCluster,
            Self::Replica(_) | Self::UnknownOwner(_) | Self::Lineage(..) | Self::MasterKey { .. } => {
                Code::StoreNotUsable
            }
            Self::Store(error) => return classify_error(error).code().to_string(),
        };
        code.to_string()
    }

    pub(crate) fn hint(&self) -> String {
        match self {
            Self::Supervisor(_) => "`e2d run` backs up its own etcd, and needs no agent; to back up another etcd, set \
                --snapshot-url to an empty store"
                .to_owned(),
            Self::Replica(_) => "set --snapshot-url to an empty store".to_owned(),
            Self::OtherCluster { found, .. } => format!(
                "check --endpoints and --snapshot-url; if this etcd was restored from that cluster, restart one agent \
                 with `--accept-cluster-id {found}`, which keeps the earlier backups"
            ),
            Self::UnknownOwner(_) => {
                "check the store and its key with `e2d snapshot list`, or set --snapshot-url to an empty store"
                    .to_owned()
            }
            Self::Lineage(_, DecodeError::Malformed(_)) => {
                "if this is an agent's store, delete its object `lineage`; the agent rebuilds that, and keeps all epochs".to_owned()
            }
            Self::Lineage(..) => {
                "use the e2d version that wrote it, or set --snapshot-url to an empty store".to_owned()
            }
            Self::MasterKey { .. } => "give every agent that key, with --snapshot-key-file, \
                --snapshot-passphrase-file or --snapshot-kms-key; if it is lost, set --snapshot-url to an empty store"
                .to_owned(),
            Self::Store(error) => remedy::of(error).unwrap_or("check that the store in --snapshot-url exists, and run `e2d doctor`").to_owned(),
        }
    }

    /// Returns whether the store was read and is not this cluster's. Other errors can end by themselves.
    pub(crate) fn is_refusal(&self) -> bool {
        !matches!(self, Self::Store(_))
    }
}

impl From<AgentStoreError> for Failure {
    fn from(error: AgentStoreError) -> Self {
        let exit = if error.is_refusal() { Exit::BadConfiguration } else { Exit::TryAgain };
        let code = error.code();
        let hint = error.hint();
        Self::with_hint(exit, error, hint).reason(code)
    }
}
