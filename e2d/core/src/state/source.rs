//! The backup that an epoch is restored from.

use crate::base::id::{Epoch, Revision, SnapshotId};
use serde::{Deserialize, Serialize};

/// The restore point that all initial members of an epoch share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    /// The snapshot's digest.
    pub archive: SnapshotId,
    /// The epoch that the snapshot was taken in, which determines its storage prefix.
    pub epoch: Epoch,
    /// The revision to restore: the snapshot's own, or a later one that its deltas reach.
    pub revision: Revision,
    /// The amount added to the revision after the restore (S9).
    pub bump: u64,
}
