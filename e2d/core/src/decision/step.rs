//! The steps that can grow, unlike the released [`Action`].

use crate::decision::action::Action;
use crate::observe::Version;
use crate::state::branches::{Branch, Branches, Origin};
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
    /// Stop etcd gracefully, so that its next start loads the changed CA file. Its exit is the only answer.
    StopForCa,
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
            Self::StopForCa => f.write_str("restart etcd to load the changed CA file"),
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
