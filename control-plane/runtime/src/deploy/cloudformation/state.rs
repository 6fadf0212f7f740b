//! A cluster's stacks, and what a stack's status allows.

use control_plane_aws::Stack;
use control_plane_stack::Names;

/// One of a cluster's stacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layer {
    /// The bucket that the environment's clusters share.
    Backups,
    /// The KMS key of the secrets and backups.
    Key,
    /// Everything that `down` deletes by default.
    Controllers,
    /// The public service account issuer, if the cluster has one.
    Issuer,
}

impl Layer {
    /// The stacks that every cluster has, in creation order. Arrays with one entry per stack use this order too.
    pub(crate) const ALL: [Self; 3] = [Self::Backups, Self::Key, Self::Controllers];

    pub fn stack(self, names: &Names) -> String {
        match self {
            Self::Backups => names.backups_stack(),
            Self::Key => names.key_stack(),
            Self::Controllers => names.stack(),
            Self::Issuer => names.issuer_stack(),
        }
    }
}

/// Returns whether an operation is in progress.
pub(super) fn is_busy(stack: &Stack) -> bool {
    stack.status.ends_with("_IN_PROGRESS") && stack.status != "REVIEW_IN_PROGRESS"
}

/// The status of a stack that is not busy, grouped by the operations that CloudFormation accepts in it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum StackState {
    #[default]
    Absent,
    /// The stack's first change set was never executed. The stack can be created or deleted.
    Draft,
    /// Creation or deletion failed. The stack can only be deleted.
    Broken,
    /// The rollback of an update failed, and must be resumed before the next update.
    RollbackFailed,
    /// The stack can be updated.
    Ready,
}

impl StackState {
    pub(crate) fn of(stack: Option<&Stack>) -> Self {
        match stack.map(|stack| stack.status.as_str()) {
            None | Some("DELETE_COMPLETE") => Self::Absent,
            Some("REVIEW_IN_PROGRESS") => Self::Draft,
            Some("CREATE_FAILED" | "ROLLBACK_COMPLETE" | "ROLLBACK_FAILED" | "DELETE_FAILED") => Self::Broken,
            Some("UPDATE_ROLLBACK_FAILED") => Self::RollbackFailed,
            Some(_) => Self::Ready,
        }
    }

    /// Whether all of the stack's resources exist.
    pub(crate) fn is_deployed(self) -> bool {
        matches!(self, Self::Ready | Self::RollbackFailed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_failed_creation_or_deletion_makes_a_stack_disposable() {
        for (statuses, state) in [
            ("DELETE_COMPLETE", StackState::Absent),
            ("REVIEW_IN_PROGRESS", StackState::Draft),
            ("CREATE_FAILED ROLLBACK_COMPLETE ROLLBACK_FAILED DELETE_FAILED", StackState::Broken),
            ("UPDATE_ROLLBACK_FAILED", StackState::RollbackFailed),
            ("CREATE_COMPLETE UPDATE_FAILED UPDATE_ROLLBACK_COMPLETE IMPORT_ROLLBACK_FAILED NEW", StackState::Ready),
        ] {
            for status in statuses.split(' ') {
                let stack = Stack { status: status.into(), ..Stack::default() };
                assert_eq!(StackState::of(Some(&stack)), state, "{status}");
            }
        }
    }
}
