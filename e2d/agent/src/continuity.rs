//! Decides whether etcd continues the backups of an epoch (S28).
//!
//! A restore restarts etcd, so all that one connection reads is one history. On each connection, an agent therefore
//! reads all keys once, and from then on keeps their checksum current. A standby does both ahead of a failover.

use crate::{Checkpoint, Problem};
use e2d_core::base::id::{ClusterId, Epoch, Revision};
use e2d_core::observe::StoredBranches;
use e2d_core::state::branches::BranchId;
use e2d_core::state::epoch_log::Position;
use e2d_core::state::lineage::Lineage;

/// What etcd's checksum is compared with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// The last backup of the store's current epoch, whether or not a restore can reach it.
    LastBackup,
    /// The writer's report. That takes no request to the store.
    Reported(Checkpoint),
}

#[derive(Clone, Debug)]
pub struct Compared {
    pub finding: Finding,
    /// The store's latest epoch, if it was read and has one.
    pub stored: Option<StoredEpoch>,
    /// The branch record, read before the backups were listed.
    pub record: StoredBranches,
    /// The highest branch in the names of the listed backups.
    pub highest_branch: Option<BranchId>,
}

impl From<Finding> for Compared {
    fn from(finding: Finding) -> Self {
        Self { finding, stored: None, record: StoredBranches::default(), highest_branch: None }
    }
}

#[derive(Clone, Debug)]
pub struct StoredEpoch {
    pub lineage: Box<Lineage>,
    /// The last position of etcd that the store records.
    pub position: Option<Position>,
    /// etcd's position, read after that.
    pub etcd: Position,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// etcd had this state of the backups.
    Continues(Checkpoint),
    /// The connected member's keys differ from the backups, but other members' don't.
    Outvoted,
    Broken(Discontinuity),
}

/// Why a new epoch is required. It is stored unencrypted, so it names no key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Discontinuity {
    #[error("the store has no current epoch of cluster {0}")]
    NoEpoch(ClusterId),
    #[error("the store lost all backups up to epoch {0}")]
    Emptied(Epoch),
    #[error("etcd is behind the backups, which reach revision {0}, so it was restored or emptied")]
    Behind(Revision),
    #[error("etcd has compacted revision {0}, the last in the backups, or was restored with a revision bump")]
    Compacted(Revision),
    #[error("etcd's keys at revision {0} differ from the backups, so it was restored or replaced")]
    Diverged(Revision),
    /// Like `Diverged`, but none of the other endpoints answered.
    #[error("the keys of the only reachable member differ from the backups at revision {0}")]
    Unconfirmed(Revision),
    #[error("the backups at revision {0} are those of a member whose data differs from most others'")]
    CorruptSource(Revision),
    #[error("the epoch has no usable snapshot to compare etcd with")]
    NoSnapshot,
    #[error("the latest backups cannot be compared with etcd: {0}")]
    Unreadable(String),
    #[error("the backups do not have etcd's checksum at revision {0}")]
    Disproved(Revision),
    /// The branch record excludes that delta, but 0.4.0 and older releases would restore it.
    #[error("a former writer's delta arrived late, with changes that etcd does not have")]
    ForeignDelta,
}

impl Discontinuity {
    /// Returns whether only the evidence is missing, so that etcd may well have the same history.
    pub(crate) fn is_gap(&self) -> bool {
        matches!(
            self,
            Self::NoEpoch(_) | Self::Emptied(_) | Self::Compacted(_) | Self::NoSnapshot | Self::Unreadable(_)
        )
    }

    /// Returns whether no reachable member has the history of the backups.
    pub(crate) fn is_other_history(&self) -> bool {
        matches!(self, Self::Behind(_) | Self::Diverged(_) | Self::Unconfirmed(_))
    }
}

/// Whose checksum another endpoint has, at a revision at which the connected member differs from the backups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Opinion {
    AsBackups,
    AsConnectedMember,
    Neither,
    NoAnswer,
}

/// Decides who is wrong if the connected member's keys differ from the backups. The backups win a tie.
#[must_use]
pub fn judge_difference(revision: Revision, others: &[Opinion]) -> Finding {
    let count = |opinion| others.iter().filter(|other| **other == opinion).count();
    let for_member = 1 + count(Opinion::AsConnectedMember);
    let for_backups = count(Opinion::AsBackups);
    let is_alone = !others.is_empty() && count(Opinion::NoAnswer) == others.len();

    if for_backups >= for_member {
        Finding::Outvoted
    } else if for_backups > 0 {
        Finding::Broken(Discontinuity::CorruptSource(revision))
    } else if is_alone {
        Finding::Broken(Discontinuity::Unconfirmed(revision))
    } else {
        Finding::Broken(Discontinuity::Diverged(revision))
    }
}

/// What is known about etcd, on the current connection, and one epoch.
#[derive(Clone, Debug)]
pub(crate) struct Knowledge {
    pub(crate) epoch: Epoch,
    pub(crate) verdict: Verdict,
}

#[derive(Clone, Debug)]
pub(crate) enum Verdict {
    Proved(Checkpoint),
    Broken(Discontinuity),
    Undecided(Problem),
}

#[cfg(test)]
mod tests {
    use super::Opinion::{AsBackups, AsConnectedMember, Neither, NoAnswer};
    use super::*;

    #[test]
    fn the_other_members_decide_whether_a_difference_ends_the_epoch() {
        let at = Revision(7);
        let cases: [(&[Opinion], Finding); 7] = [
            (&[], Finding::Broken(Discontinuity::Diverged(at))),
            (&[AsBackups, AsBackups], Finding::Outvoted),
            (&[AsBackups, NoAnswer], Finding::Outvoted),
            (&[AsBackups, AsConnectedMember], Finding::Broken(Discontinuity::CorruptSource(at))),
            (&[AsConnectedMember, NoAnswer], Finding::Broken(Discontinuity::Diverged(at))),
            (&[Neither, Neither], Finding::Broken(Discontinuity::Diverged(at))),
            (&[NoAnswer, NoAnswer], Finding::Broken(Discontinuity::Unconfirmed(at))),
        ];

        for (others, expected) in cases {
            assert_eq!(judge_difference(at, others), expected, "{others:?}");
        }
    }
}
