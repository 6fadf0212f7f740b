//! The result of reading the backup store.

use crate::base::code::Code;
use crate::base::id::{Epoch, LineageId, NodeId, Revision, SnapshotId};
use crate::state::auth::AuthView;
use crate::state::lineage::Lineage;
use crate::state::local_state::Membership;
use std::fmt;
use std::time::Duration;

/// A snapshot as listed in the backup store's catalog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotInfo {
    pub id: SnapshotId,
    pub lineage: LineageId,
    /// The epoch in which the snapshot was taken; 0 for an imported backup.
    pub epoch: Epoch,
    pub revision: Revision,
    /// The highest revision that can be restored from the snapshot: its own, or the end of the unbroken chain of deltas
    /// after it.
    pub reaches: Revision,
    /// The raft term when the snapshot was taken.
    pub term: u64,
    /// The raft index when the snapshot was taken.
    pub index: u64,
    /// The node that the snapshot was taken from.
    pub node: NodeId,
    /// Whether the snapshot was read back and opened as a database, and has failed no restore drill.
    pub verified: bool,
    /// The minor version of the etcd that took the snapshot, if known.
    pub etcd_minor: Option<u16>,
    /// The size of the etcd database in the snapshot.
    pub size_bytes: u64,
    /// Whether this is the final snapshot of a sealed disk, whose last entries may never have been committed. Such a
    /// snapshot is used only if the lineage object references it.
    pub sealed: bool,
}

impl SnapshotInfo {
    /// Returns whether the snapshot belongs to `lineage`, and either holds only committed data or is referenced by the
    /// lineage object.
    #[must_use]
    pub fn is_usable_for(&self, lineage: &Lineage) -> bool {
        self.lineage == lineage.lineage
            && (!self.sealed || lineage.referenced_snapshots().any(|named| named == self.id))
    }

    /// Returns whether the snapshot was taken in this member's lineage and epoch. One store may hold the snapshots of
    /// several clusters.
    #[must_use]
    pub fn is_from_epoch(&self, membership: &Membership) -> bool {
        (self.lineage, self.epoch) == (membership.lineage, membership.epoch)
    }
}

/// The result of a restore drill, as listed in the backup store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DrillInfo {
    /// The epoch of the tested snapshot.
    pub epoch: Epoch,
    /// How long before the poll the drill finished. This compares the wall clocks of two machines.
    pub ago: Duration,
    /// Whether the restored data matched the cluster.
    pub passed: bool,
}

/// A snapshot that this node cannot open, for example because it lacks the key or needs a newer e2d.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnreadableSnapshot {
    /// `None` if the lineage cannot be read either.
    pub lineage: Option<LineageId>,
    pub epoch: Epoch,
    /// A lower bound on the snapshot's revision.
    pub revision: Revision,
    pub why: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DamagedSnapshot {
    pub id: SnapshotId,
    pub lineage: LineageId,
    pub epoch: Epoch,
    /// A lower bound on the snapshot's revision.
    pub revision: Revision,
    /// See [`SnapshotInfo::sealed`].
    pub sealed: bool,
}

/// The other backups or backup remnants in the store, ordered by how strictly they block a bootstrap.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum OtherBackups {
    #[default]
    Nothing,
    /// Backups of Go e2d or another tool, those in the store of `--restore-from`, or the remnants of an import. A
    /// cluster starts from them only at an operator's request.
    Old,
    /// Possible remnants of an epoch written by this e2d.
    Ours,
}

/// Why a poll of the backup store failed. None of these errors means that the store is empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StorePollError {
    Unreachable(String),
    Denied(String),
    /// The store's contents are invalid, such as a file in place of a directory, or an unreadable object.
    Malformed(String),
    /// The store belongs to a cluster with a different gossip key, or is a replica.
    ForeignOwner(String),
}

impl StorePollError {
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::Unreachable(_) => Code::StoreUnreachable,
            Self::Denied(_) => Code::StoreAccessDenied,
            Self::Malformed(_) => Code::StoreInvalid,
            Self::ForeignOwner(_) => Code::StoreOwnerMismatch,
        }
    }
}

impl fmt::Display for StorePollError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Unreachable(what) | Self::Denied(what) | Self::Malformed(what) | Self::ForeignOwner(what)) = self;
        f.write_str(what)
    }
}

/// Identifies one version of the lineage object, for compare-and-swap.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version(pub String);

/// The result of one successful poll of the backup store.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoreView {
    /// The lineage object and its version; `None` if the store reported that it does not exist.
    pub lineage: Option<(Lineage, Version)>,
    /// Whether the lineage object's owner mark was derived from an older gossip key, so that the object needs
    /// rewriting.
    pub former_mark: bool,
    /// The readable snapshots, oldest first.
    pub archives: Vec<SnapshotInfo>,
    /// The newest snapshots that this node cannot open.
    pub closed: Vec<UnreadableSnapshot>,
    /// Snapshots that are known to be damaged.
    pub damaged: Vec<DamagedSnapshot>,
    /// The last restore drill in this lineage.
    pub drill: Option<DrillInfo>,
    /// Whether the store also holds foreign backups or damaged remnants.
    pub others: OtherBackups,
    /// etcd's authentication state in the backups.
    pub auth: AuthView,
}

impl StoreView {
    /// Returns the verified snapshots of this member's epoch, excluding final snapshots of sealed disks.
    pub fn verified_snapshots(&self, membership: &Membership) -> impl Iterator<Item = &SnapshotInfo> {
        self.archives
            .iter()
            .filter(move |snapshot| snapshot.is_from_epoch(membership) && snapshot.verified && !snapshot.sealed)
    }

    /// Returns a snapshot of another lineage. Imported snapshots do not show who owns the store, because two nodes may
    /// have imported concurrently.
    #[must_use]
    pub fn foreign_snapshot(&self, ours: LineageId) -> Option<&SnapshotInfo> {
        self.archives.iter().find(|snapshot| snapshot.lineage != ours && snapshot.epoch > Epoch(0))
    }
}
