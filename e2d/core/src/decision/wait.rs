//! Why a decision waits. Unlike the released [`Reason`], this can grow.

mod code;

use crate::base::id::{Epoch, NodeId, Revision};
use crate::decision::reason::Reason;
use crate::state::branches::BranchId;
use crate::state::node_details::BootstrapVeto;
use code::Code;
use std::fmt;
use std::net::SocketAddr;

/// The message for [`Wait::BranchRecordMissing`], which commands also print.
pub const MISSING_BRANCH_RECORD: &str =
    "the backup store has had two histories, and the `branches` object that says which one is live is lost or outdated";

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Wait {
    /// A released reason says it all.
    Reason(Reason),
    /// A node objects to an empty cluster (S2). `peer` is `None` for the local node.
    BootstrapVetoed { peer: Option<NodeId>, veto: BootstrapVeto },
    /// The backup store's objects were deleted, and exist as old versions (S2).
    StoreEmptied,
    /// A joining etcd could take the wrong member ID, because of this problem with the members' names.
    NamesAmbiguous { obstacle: String },
    /// The peers in `away` have not confirmed that the local member's name leads to this node alone.
    NameUnconfirmed { reason: Box<Reason>, peer_url: String, away: Vec<NodeId> },
    /// The process at this gossip address has served as the local member, with the same backup store.
    CopyFenced { by: SocketAddr },
    /// A learner makes no progress, and this node cannot connect to it.
    PeerPortBlocked { reason: Box<Reason>, peer_url: String, error: String },
    /// A restore cannot tell which of the store's histories is live.
    BranchRecordMissing { reason: Box<Reason> },
    /// The lineage object is missing, and the store has backups of this later epoch.
    NewerEpochInBackups(Epoch),
    /// The schedule's step stops etcd.
    RestartingForCa,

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

/// A decision that waits.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Blocked {
    /// The decision's name in reports.
    pub decision: &'static str,
    pub wait: Wait,
}

impl Blocked {
    #[must_use]
    pub fn new(decision: &'static str, wait: Wait) -> Self {
        Self { decision, wait }
    }
}

impl Wait {
    /// Returns the reason code.
    #[must_use]
    pub fn code(&self) -> String {
        let code = match self {
            Self::Reason(_) | Self::NewerEpochInBackups(_) => return self.released().code().to_string(),
            Self::BootstrapVetoed { .. } => Code::BootstrapBlocked,
            Self::RestartingForCa => Code::CaRestart,
            Self::StoreEmptied => Code::StoreEmptied,
            Self::NamesAmbiguous { .. } | Self::NameUnconfirmed { .. } => Code::NameUnconfirmed,
            Self::CopyFenced { .. } => Code::CopyFenced,
            Self::PeerPortBlocked { .. } => Code::PeerPortBlocked,
            Self::BranchRecordMissing { .. } => Code::BranchRecordMissing,
            Self::CopyCheck | Self::MayBeCopy => Code::CopyCheckPending,
            Self::OtherHistoryLive { .. } => Code::OtherHistoryLive,
            Self::LeadersBranch | Self::QuorumHash { .. } | Self::Backoff { .. } => Code::BackupPending,
        };
        format!("{code:?}")
    }

    /// Returns what the wait is about. Two waits with the same code and subject are the same wait, which is logged once.
    #[must_use]
    pub fn subject(&self) -> String {
        match self {
            Self::Reason(reason) => reason.subject(),
            Self::NameUnconfirmed { reason, .. }
            | Self::PeerPortBlocked { reason, .. }
            | Self::BranchRecordMissing { reason } => format!("{} {}", reason.code(), reason.subject()),
            Self::Backoff { .. } => String::new(),
            // These messages have no countdown or error text.
            _ => self.to_string(),
        }
    }

    /// Returns the nearest released reason, for the callers of the released planner and the metrics' labels.
    #[must_use]
    pub fn released(&self) -> Reason {
        match self {
            Self::Reason(reason) => reason.clone(),
            Self::NameUnconfirmed { reason, .. }
            | Self::PeerPortBlocked { reason, .. }
            | Self::BranchRecordMissing { reason } => Reason::clone(reason),
            Self::BootstrapVetoed { .. } | Self::StoreEmptied => Reason::OldBackups,
            Self::CopyFenced { by } => Reason::Cloned(by.to_string()),
            Self::NewerEpochInBackups(_) => Reason::LineageVanished,
            _ => Reason::Settling,
        }
    }
}

impl From<Reason> for Wait {
    fn from(reason: Reason) -> Self {
        Self::Reason(reason)
    }
}

impl fmt::Display for Wait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Reason(reason) => reason.fmt(f),
            Self::BootstrapVetoed { peer, veto } => {
                let node = peer.map_or("this node".to_owned(), |node| format!("node {node}"));
                let cause = match veto {
                    BootstrapVeto::RestoreFrom => format!("{node} has --restore-from"),
                    BootstrapVeto::ReplicaInUse => format!("the replica of {node} has a cluster's backups"),
                    BootstrapVeto::ReplicaUnread => format!("{node} has not been able to read its replica"),
                };
                write!(f, "the backup store is empty, but {cause}; refusing to bootstrap an empty cluster")
            }
            Self::StoreEmptied => f.write_str(
                "the backup store was emptied, and has a cluster's backups as old versions; refusing to bootstrap an \
                 empty cluster",
            ),
            Self::NamesAmbiguous { obstacle } => {
                write!(f, "etcd joins once each member's name has its own address: {obstacle}")
            }
            Self::NameUnconfirmed { peer_url, away, .. } => {
                let nodes: Vec<String> = away.iter().map(|node| format!("node {node}")).collect();
                write!(
                    f,
                    "etcd starts once its peers confirm that {peer_url} leads to this node alone; not confirmed by {}",
                    nodes.join(", ")
                )
            }
            Self::CopyFenced { by } => write!(
                f,
                "etcd stays stopped, because the process at {by} has served as this member with the same backup store; \
                 one of the two disks is a copy"
            ),
            Self::PeerPortBlocked { reason, peer_url, error } => {
                write!(f, "{reason}, and this node cannot connect to its peer port at {peer_url}: {error}")
            }
            Self::BranchRecordMissing { reason } if **reason == Reason::NoArchive => f.write_str(MISSING_BRANCH_RECORD),
            Self::BranchRecordMissing { reason } => {
                write!(f, "{reason}; that snapshot may be a discarded one, because {MISSING_BRANCH_RECORD}")
            }
            Self::NewerEpochInBackups(newer) => {
                write!(f, "the lineage object is missing, and the backups of epoch {newer} are newer than this disk")
            }
            Self::RestartingForCa => f.write_str("etcd restarts to load the changed CA file"),

            Self::CopyCheck => f.write_str(
                "the live backups are not this cluster's; it waits about 20 s before it replaces them, in case it is \
                 a copy of a cluster that still runs",
            ),
            Self::MayBeCopy => f.write_str(
                "these members did not stop gracefully, or are copies; for about 20 s, a cluster that still runs on \
                 the same disks can stop them",
            ),
            Self::OtherHistoryLive { live } => {
                let branch = live.map_or_default(|live| format!(" (branch {live})"));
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
