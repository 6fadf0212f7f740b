//! The steps and waits that can grow, unlike the released [`Action`] and [`Reason`](super::reason::Reason).

use crate::base::id::Revision;
use crate::decision::action::Action;
use crate::observe::Version;
use crate::state::branches::{Branch, BranchId, Branches, Origin};
use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Step {
    /// Apply a released action, and answer with `World::on_step_done`.
    Action(Action),
    /// Compare all of etcd's keys with the last backup, and answer with `World::on_backups_compared`.
    CompareBackups,
    /// Add a branch to the record, and answer with `World::on_branch_begun`.
    BeginBranch(Box<NewBranch>),
}

/// A conditional write of the branch record.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NewBranch {
    /// The driver sets `began_at`, because the planner has no wall clock.
    pub branch: Branch,
    /// The record that the branch is added to.
    pub record: Branches,
    /// `None` if the store has no record.
    pub replaces: Option<Version>,
}

impl NewBranch {
    /// Returns whether the live branch is that of another stopping member, which is uploading all that this one has.
    /// A new branch would cut that upload off.
    #[must_use]
    pub fn is_covered(&self) -> bool {
        let live = self.record.live(self.branch.epoch, self.branch.cluster);
        !self.branch.is_fork() && live.is_some_and(|live| live.reached >= self.branch.reached)
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Action(action) => action.fmt(f),
            Self::CompareBackups => f.write_str("compare etcd's keys with the last backup"),
            Self::BeginBranch(new) => {
                let Branch { id, from, origin, .. } = new.branch;
                match origin {
                    Origin::Continued if from.0 == i64::MAX => f.write_str("rewrite the lost branch record"),
                    Origin::Continued => write!(f, "continue the backups after revision {from} as branch {id}"),
                    Origin::Diverged => write!(f, "leave the backups after revision {from}, and begin branch {id}"),
                    Origin::Reclaimed => write!(f, "take the backups back from a copy of this cluster, as branch {id}"),
                }
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Wait {
    /// The cluster may be a copy of one that still runs, so it must not replace the live history yet.
    CopyCheck,
    /// The members have names, so they stop etcd if they turn out to be copies. That does not delay the backups.
    MayBeCopy,
    /// The copy check has decided for another cluster, whose branch is live.
    OtherHistoryLive { live: Option<BranchId> },
    /// This node stands in for a leader that gossip cannot reach, but does not know the live branch to be its cluster's.
    LeadersBranch,
    /// The local member may be corrupt, so the other members have to confirm its data at this revision.
    QuorumHash { revision: Revision },
    /// The step has failed with this error, and is retried.
    Backoff { message: String },
}

impl fmt::Display for Wait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::CopyCheck => f.write_str(
                "the live backups are not this cluster's; it waits about 20 s before it replaces them, in case it is \
                 a copy of a cluster that still runs",
            ),
            Self::MayBeCopy => f.write_str(
                "these members did not stop gracefully, or are copies; for about 20 s, a cluster that still runs on \
                 the same disks can stop them",
            ),
            Self::OtherHistoryLive { live } => {
                let branch = live.map(|live| format!(" (branch {live})")).unwrap_or_default();
                write!(f, "another cluster with copies of these disks writes the backups{branch}; this one has none")
            }
            Self::LeadersBranch => {
                f.write_str("only the leader's e2d can continue the backups, and gossip cannot reach it")
            }
            Self::QuorumHash { revision } => {
                write!(f, "waiting for the other members to confirm this member's data at revision {revision}")
            }
            Self::Backoff { message } => write!(f, "cannot start the backups; retrying: {message}"),
        }
    }
}
