//! Operator requests and their replies, as passed between the admin API and the reconciler.

use e2d_core::base::code::Code as CoreCode;
use e2d_core::base::id::{Epoch, MemberId, Revision, SnapshotId};
use e2d_core::observe::Defragmented;
use e2d_core::operator::RequestKind;
use e2d_core::operator::upgrade::{Change, Overview};
use std::time::Duration;
use tokio::sync::oneshot;

/// An operation that an operator can request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Suspend automatic actions.
    Hold {
        /// The operator's explanation.
        reason: String,
        /// How long the hold lasts.
        span: Duration,
    },
    /// Release the hold.
    Release,
    /// Transfer etcd's leadership.
    StepDown,
    /// Move etcd's leadership to this node.
    TakeOver,
    /// Remove a member that the operator declares lost.
    Remove {
        member: MemberId,
        /// Only validate the request.
        dry_run: bool,
    },
    /// Defragment a member.
    Defragment(MemberId),
    /// Take and verify a snapshot.
    Save,
    /// Pause, resume, recover or restore the cluster.
    End {
        /// Which of the four operations is requested.
        will: RequestKind,
        /// Members that the operator declares permanently lost.
        lost: Vec<MemberId>,
        /// Only validate the request.
        dry_run: bool,
        /// Pause despite a dangerous lifecycle rule.
        force: bool,
    },
    /// Quarantine this node's older data, and retry an abandoned restore.
    Quarantine {
        /// Only validate the request.
        dry_run: bool,
    },
    /// Change the etcd version.
    Upgrade {
        change: Change,
        /// Only validate the request.
        dry_run: bool,
    },
    /// Report the etcd versions.
    UpgradeStatus,
    /// Resize the cluster, or drain a node.
    Resize {
        change: e2d_core::protocol::resize::Change,
        /// Only validate the request.
        dry_run: bool,
    },
}

/// An operator request: the operation, its caller and its reply channel.
#[derive(Debug)]
pub struct Request {
    pub order: Operation,
    /// The caller, for the decision log.
    pub by: String,
    /// The reply channel. It is closed if the caller has disconnected.
    pub answer: oneshot::Sender<Result<Reply, RequestError>>,
}

/// The reply to a successful request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The new hold, or the one that was released.
    Hold(Option<e2d_core::observe::Hold>),
    /// The current leader.
    Leader {
        /// Whether this request moved leadership.
        moved: bool,
        /// The leader's member ID.
        member: MemberId,
        /// The leader's member name.
        name: String,
    },
    /// The result of a member removal.
    Removal {
        /// `false` for a dry run.
        removed: bool,
        /// The evidence for the removal.
        because: String,
    },
    /// The member was defragmented.
    Defragmented(Defragmented),
    /// The snapshot was taken and verified.
    Saved(SnapshotReceipt),
    /// The result of a pause, resume, recovery, restore or quarantine request.
    Ended {
        /// Whether the lineage object was written: `false` for a dry run.
        ordered: bool,
        /// A description of the change.
        what: String,
        /// The `seq` of the lineage object that contains the change.
        seq: u64,
    },
    /// The etcd versions, and the progress of an upgrade.
    Upgrade(Overview),
    /// The effect of a resize or drain.
    Resized(Box<crate::proto::ResizeReply>),
}

/// The details of a verified snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotReceipt {
    /// The snapshot ID, which is the digest of its manifest.
    pub id: SnapshotId,
    /// The snapshot's name in the backup store.
    pub name: String,
    pub epoch: Epoch,
    /// The revision found during verification.
    pub revision: Revision,
    /// The number of etcd keys.
    pub keys: u64,
    /// The size of the database before compression.
    pub plain_bytes: u64,
    /// The size in the backup store.
    pub stored_bytes: u64,
}

/// Why a request did not succeed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestError {
    /// A precondition failed. Nothing was changed.
    Refused(String),
    /// The target does not exist.
    NotFound(String),
    /// A retry may succeed. Nothing was changed.
    Later(String),
    /// The action failed, and may have taken effect.
    Failed(String),
    /// Wraps another error to attach a reason code.
    Coded { reason: String, denial: Box<Self> },
}

impl RequestError {
    pub(crate) fn stopping() -> Self {
        Self::Later("this node is stopping".to_owned()).with_reason(CoreCode::ShuttingDown)
    }

    pub(crate) fn with_reason(self, code: impl std::fmt::Display) -> Self {
        Self::Coded { reason: code.to_string(), denial: Box::new(self) }
    }

    pub(crate) fn reason(&self) -> Option<&str> {
        if let Self::Coded { reason, .. } = self { Some(reason) } else { None }
    }
}

impl std::fmt::Display for RequestError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Refused(why) | Self::NotFound(why) => write!(f, "refused: {why}"),
            Self::Later(why) => write!(f, "temporarily refused: {why}"),
            Self::Failed(why) => write!(f, "failed: {why}"),
            Self::Coded { denial, .. } => write!(f, "{denial}"),
        }
    }
}
