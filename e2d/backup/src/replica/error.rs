//! Why backups were not copied.

use crate::delta::{DeltaError, WriteError};
use crate::keys::KeyError;
use crate::secrets::SecretsError;
use crate::snapshot::{CheckError, SnapshotName};
use crate::store::{Disposition, StoreError};
use e2d_core::base::id::{Epoch, LineageId};

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ReplicaError {
    #[error("the replica {0} is the primary backup store itself")]
    SameStore(String),
    #[error("{0} is the primary backup store of another cluster, with lineage {1}")]
    OtherPrimary(String, LineageId),
    #[error("{store} is a replica of lineage {found}, but this cluster has lineage {expected}")]
    OtherLineage { store: String, found: LineageId, expected: LineageId },
    #[error("{store} has epoch {found}, but the primary has epoch {expected}; a copy of this cluster may write to it")]
    LaterEpoch { store: String, found: Epoch, expected: Epoch },
    #[error("{store} is the replica of {primary}, not of {offered}")]
    OtherSource { store: String, primary: String, offered: String },
    #[error("the replica cannot be restored, because {0}")]
    Incomplete(String),
    #[error("{0} is not a replica, and already contains backups")]
    NotEmpty(String),
    #[error("the backups are encrypted, but the replica {0} has no master key")]
    NoKey(String),
    #[error("the replica has a master key, but none is configured for {0}")]
    UnencryptedSource(String),
    #[error("{0} has no lineage object, so it has no cluster's backups to copy")]
    NoLineage(String),
    #[error("{0} has had two histories, and the `branches` object that says which one is live is lost or outdated")]
    NoBranchRecord(String),
    #[error("cannot read the latest backup in {store}: {reason}")]
    Unreadable { store: String, reason: String },
    #[error("snapshot {0} was deleted from the source during the copy")]
    Deleted(SnapshotName),
    #[error("the copy of snapshot {0} failed verification: {1}")]
    Damaged(SnapshotName, String),
    #[error("copying snapshot {0} timed out")]
    Timeout(SnapshotName),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Key(#[from] KeyError),
    #[error(transparent)]
    Check(#[from] CheckError),
    #[error(transparent)]
    ReadDelta(#[from] DeltaError),
    #[error(transparent)]
    WriteDelta(#[from] WriteError),
    #[error(transparent)]
    Secrets(#[from] SecretsError),
}

impl ReplicaError {
    /// Returns whether the replica's URL or keys are wrong. Nothing was written to it.
    #[must_use]
    pub fn is_refusal(&self) -> bool {
        matches!(
            self,
            Self::SameStore(_)
                | Self::OtherPrimary(..)
                | Self::OtherLineage { .. }
                | Self::LaterEpoch { .. }
                | Self::OtherSource { .. }
                | Self::NotEmpty(_)
                | Self::NoKey(_)
                | Self::UnencryptedSource(_)
                | Self::Unreadable { .. }
        )
    }

    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Store(error) => error.disposition(),
            Self::Key(error) => error.disposition(),
            Self::Check(error) => error.disposition(),
            Self::ReadDelta(error) => error.disposition(),
            Self::WriteDelta(error) => error.disposition(),
            Self::Secrets(error) => error.disposition(),
            Self::Deleted(_) | Self::Timeout(_) | Self::Incomplete(_) => Disposition::Retry,
            _ => Disposition::Wait,
        }
    }
}
