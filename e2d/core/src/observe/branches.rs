//! What a node knows about the branch record, and about whether the backups are etcd's history.

use super::{Failure, Seen, Version};
use crate::base::id::Revision;
use crate::base::time::Moment;
use crate::state::branches::{BranchId, Branches};

/// One read of the branch record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StoredBranches {
    pub branches: Branches,
    /// `None` if the store has no record.
    pub version: Option<Version>,
}

impl StoredBranches {
    #[must_use]
    pub fn new(branches: Branches, version: Option<Version>) -> Self {
        Self { branches, version }
    }
}

/// How etcd relates to the last backup of the live history, whose revision each variant has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Finding {
    /// The epoch has no backup.
    Empty,
    /// All of etcd's keys at this revision have the backup's checksum.
    Equal(Revision),
    /// etcd has compacted this revision, or the backup has no checksum.
    Unknown(Revision),
    /// etcd has not reached this revision.
    Ahead(Revision),
    /// The backups have another checksum than etcd at this revision.
    Differs(Revision),
    /// The store has two histories, and has lost the record that tells them apart. Any backup may be of the other one.
    Ambiguous(Revision),
}

impl Finding {
    #[must_use]
    pub fn revision(self) -> Revision {
        match self {
            Self::Empty => Revision(0),
            Self::Equal(revision)
            | Self::Unknown(revision)
            | Self::Ahead(revision)
            | Self::Differs(revision)
            | Self::Ambiguous(revision) => revision,
        }
    }

    /// Returns whether the backups include another history than etcd's.
    #[must_use]
    pub(crate) fn is_contradiction(self) -> bool {
        matches!(self, Self::Ahead(_) | Self::Differs(_) | Self::Ambiguous(_))
    }
}

/// The result of comparing etcd with the live history.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BackupComparison {
    /// The record, read before the backups were listed.
    pub(crate) record: StoredBranches,
    pub finding: Finding,
    /// The revision of a linearizable read after that listing.
    pub etcd: Revision,
    /// The highest branch in the names of the listed backups. It is beyond the record if that was lost.
    pub(crate) highest_branch: Option<BranchId>,
}

impl BackupComparison {
    #[must_use]
    pub fn new(record: StoredBranches, finding: Finding, etcd: Revision, highest_branch: Option<BranchId>) -> Self {
        Self { record, finding, etcd, highest_branch }
    }
}

/// What an audit found when it held the checksums of the latest restore point against etcd's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Proof {
    /// The snapshot and its deltas are one history, which has etcd's checksum at this, its last, revision.
    Holds(Revision),
    /// An older release wrote a part of the restore point.
    LacksChecksums,
    /// Two backups, or a backup and etcd, have different checksums at this revision.
    Fails(Revision),
    /// The restore point ends at this revision, beyond those whose checksums this process knows.
    NeedsComparison(Revision),
    /// There is no restore point, or it ends before those revisions.
    Inconclusive,
}

/// A process's part in the branches of its epoch. `protocol::branches` describes the rules.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Branching {
    /// The branch that this process has begun, or has learned from a running member of its cluster.
    pub(crate) own: Option<BranchId>,
    /// The latest read of the record, and when that started.
    pub(crate) record: Option<Seen<StoredBranches>>,
    /// The last record that had this process's branch, if the store has since lost it.
    pub(crate) lost_record: Option<Branches>,
    /// The comparison with the running etcd and the live branch, and when it ended.
    pub(crate) comparison: Option<Seen<BackupComparison>>,
    /// Whether the last poll of the store is from before this process left another history.
    pub(crate) awaits_listing: bool,
    /// The revision at which the deltas of a diverged branch start, if this process began it.
    pub(crate) diverged_at: Option<Revision>,

    /// Whether the backups are proved, by this process or by the cluster's last writer. `None` until either knows.
    pub(crate) is_proved: Option<bool>,
    /// The last audit of this process that proved them.
    pub(crate) proof: Option<Seen<Revision>>,
    /// When an audit last found backups without checksums.
    pub(crate) lacked_checksums_at: Option<Moment>,
    /// Whether an audit has found backups of this epoch outside the live history.
    pub(crate) has_other_history: bool,

    /// The highest revision at which the local member's keyspace hash matched a majority's.
    pub(crate) agreed: Option<Revision>,
    /// Whether it differed from the majority's in the last round.
    pub(crate) is_outvoted: bool,
    /// The recent failures of the step that is planned.
    pub(crate) failure: Option<Failure>,
}
