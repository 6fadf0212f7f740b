//! The actions that a plan can request.
//!
//! Every action is idempotent. Destructive ones carry [`Evidence`], which only [`crate::decision::safety`] can construct.

mod message;

pub use crate::base::kind::Kind;

use crate::base::code::Code;
use crate::base::id::{Epoch, MemberId, NodeId, Revision, SnapshotId};
use crate::base::version::Release;
use crate::decision::safety::{Evidence, Obsolete, Removable};
use crate::observe::{Gate, Version};
use crate::state::lineage::{Lineage, LineageState, Source};
use crate::state::local_state::{Identity, Membership, Phase, SavedClusterState, State};
use crate::state::rollout::Step;
use std::net::SocketAddr;

/// The initial cluster state, which etcd reads only when its data directory is empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cluster {
    /// `--initial-cluster-state=new`
    New,
    /// `--initial-cluster-state=existing`
    Existing,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Launch {
    /// `--name`
    pub name: String,
    /// The cluster and member IDs that etcd must have.
    pub place: Membership,
    /// Whether etcd bootstraps or joins.
    pub cluster: Cluster,
    /// `--initial-cluster`: name and peer URL.
    pub members: Vec<(String, String)>,
    /// `--initial-cluster-token`
    pub token: String,
    /// Whether the client port is open to clients.
    pub gate: Gate,
    /// Whether to run the initial corruption check. This needs a serving quorum, because members that start together
    /// would wait for each other.
    pub compares: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Persist a new node ID in the `identity` file, then an empty `state` file.
    Identify(Identity),
    /// Persist this node's own state in the `state` file.
    Remember(Box<State>),
    /// Persist the last known cluster state in the `seen` file.
    Recall(Box<SavedClusterState>),
    /// Send the startup check to the last known members until they answer.
    Interview {
        /// The start counter, which is already persisted.
        start: u64,
    },
    /// Write the lineage object conditionally.
    WriteLineage {
        /// The version to replace; `None` requires that no object exists.
        replaces: Option<Version>,
        lineage: Box<Lineage>,
    },
    /// Restore a snapshot into the empty data directory.
    Restore {
        source: Source,
        /// The cluster that the restored member belongs to.
        launch: Box<Launch>,
    },
    Start(Box<Launch>),
    /// Stop etcd gracefully, transferring leadership first if possible.
    Stop {
        why: StopReason,
    },
    /// Move etcd's data into quarantine.
    Quarantine(Evidence<Obsolete>),
    /// Write the restore marker and delete the volatile prefix in one transaction.
    MarkRestored {
        /// The restored snapshot, which the marker names.
        archive: SnapshotId,
    },
    AddLearner {
        /// The joining node.
        node: NodeId,
        peer_url: String,
    },
    Promote {
        member: MemberId,
    },
    Remove(Evidence<Removable>),
    /// Disarm the CORRUPT alarm.
    Disarm,
    /// Import and verify the latest Go e2d backup in the store, or a backup from the store of `--restore-from`.
    Import,
    /// Compact history to free space.
    Compact {
        /// The oldest revision to keep.
        to: Revision,
    },
    /// Defragment a member, which blocks it meanwhile.
    Defragment {
        member: MemberId,
        url: String,
        /// The member to transfer leadership to first.
        heir: Option<MemberId>,
    },
    /// Disarm NOSPACE alarms.
    LiftAlarm {
        members: Vec<MemberId>,
    },
    /// Take and verify a snapshot.
    Archive,
    /// Take and verify the final snapshot of this sealed disk, including entries not known to be committed.
    Conserve,
    /// Before a restore, verify a snapshot that is newer than all verified ones.
    ReadBack {
        archive: SnapshotId,
    },
    Prune,
    /// Run a restore drill: restore a snapshot and its deltas into a private etcd, and compare it with the cluster.
    Drill {
        archive: SnapshotId,
    },
    /// Exit with code 78, because operator action is required.
    Refuse {
        why: Refusal,
    },
    /// Prepare etcd for a version change.
    Upgrade(Step),
    /// Transfer leadership, because this member is about to be removed.
    TransferLeadership {
        to: MemberId,
    },
    /// Compare a final snapshot, record by record, with the deltas of its epoch.
    CompareDeltas {
        snapshot: SnapshotId,
        /// Revisions up to this one are known to agree.
        after: Revision,
        /// The last delta revision that the last poll of the backup store listed. Some listed deltas may have been
        /// deleted since.
        listed: Revision,
    },
    /// Open a gated etcd to clients without a restart.
    OpenGate,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StopReason {
    /// A newer epoch is known, or a different claim of the local epoch.
    Fenced {
        /// The local epoch.
        ours: Epoch,
        /// The epoch that fences it.
        known: Epoch,
    },
    /// This node's ID was retired.
    Abandoned,
    /// A restored member restarts to open its client port.
    Reopen,
    Shutdown,
    /// Another machine, at this address, runs a copy of this disk.
    Cloned(SocketAddr),
    /// The local etcd is the leader, and its keyspace hash differs from the majority's.
    Differs,
    /// The epoch is pausing.
    Sealing(Epoch),
    /// etcd is making no progress, while the other voters are healthy.
    Hung,
    /// The local etcd is a new learner that missed the acknowledgement of its request to publish its name and client
    /// URLs. A restart is quicker than etcd's own retry.
    Republish,
    /// A rolling upgrade has reached this member, which restarts on this release.
    Upgrade(Release),
}

/// Why e2d exits with code 78.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The local data belongs to a different lineage than the backup store.
    OtherLineage { disk: String, store: String },
    /// The data was written by a newer etcd.
    NewerData(String),
    /// The data belongs to another user.
    ForeignOwner(String),
    /// The store's lineage belongs to a cluster with another gossip key.
    ForeignStore(String),
    /// The nodes do not share one store.
    StoreNotShared(String),
    /// The data belongs to a different member than the `state` file records.
    DataMismatch(String),
}

impl Refusal {
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::OtherLineage { .. } => Code::LineageMismatch,
            Self::NewerData(_) => Code::DataTooNew,
            Self::ForeignOwner(_) => Code::DataDirWrongOwner,
            Self::ForeignStore(_) => Code::StoreOwnerMismatch,
            Self::StoreNotShared(_) => Code::StoreNotShared,
            Self::DataMismatch(_) => Code::DataMismatch,
        }
    }
}

impl Action {
    /// Returns whether this action may choose a backup, and therefore needs a current listing of the store (S3).
    #[must_use]
    pub fn chooses_backup(&self) -> bool {
        match self {
            Self::WriteLineage { lineage, .. } => matches!(lineage.state, LineageState::Forming | LineageState::Paused),
            other => matches!(other, Self::Import),
        }
    }

    #[must_use]
    pub fn kind(&self) -> Kind {
        match self {
            Self::Identify(_) => Kind::Identify,
            Self::Remember(_) => Kind::Remember,
            Self::Recall(_) => Kind::Recall,
            Self::Interview { .. } => Kind::Interview,
            Self::WriteLineage { .. } => Kind::WriteLineage,
            Self::Restore { .. } => Kind::Restore,
            Self::Start(_) => Kind::Start,
            Self::OpenGate => Kind::OpenGate,
            Self::Stop { .. } => Kind::Stop,
            Self::Quarantine(_) => Kind::Quarantine,
            Self::MarkRestored { .. } => Kind::MarkRestored,
            Self::AddLearner { .. } => Kind::AddLearner,
            Self::Promote { .. } => Kind::Promote,
            Self::Remove(_) => Kind::Remove,
            Self::TransferLeadership { .. } => Kind::TransferLeadership,
            Self::Disarm => Kind::Disarm,
            Self::Import => Kind::Import,
            Self::Compact { .. } => Kind::Compact,
            Self::Defragment { .. } => Kind::Defragment,
            Self::LiftAlarm { .. } => Kind::LiftAlarm,
            Self::Archive => Kind::Archive,
            Self::Conserve => Kind::Conserve,
            Self::ReadBack { .. } => Kind::ReadBack,
            Self::CompareDeltas { .. } => Kind::CompareDeltas,
            Self::Upgrade(_) => Kind::Upgrade,
            Self::Prune => Kind::Prune,
            Self::Drill { .. } => Kind::Drill,
            Self::Refuse { .. } => Kind::Refuse,
        }
    }

    /// Returns whether this action must wait during a *hold*, with which an operator suspends e2d's automatic changes.
    /// A hold blocks cluster changes and discarding data, but not running a member on its own data.
    #[must_use]
    pub fn is_blocked_by_hold(&self) -> bool {
        match self {
            // Only the write that starts a new epoch, for a bootstrap or restore, is blocked.
            Self::WriteLineage { lineage, .. } => lineage.state == LineageState::Forming,
            Self::Restore { .. }
            | Self::Quarantine(_)
            | Self::AddLearner { .. }
            | Self::Promote { .. }
            | Self::Remove(_)
            | Self::TransferLeadership { .. }
            | Self::Disarm
            | Self::Import
            | Self::Compact { .. }
            | Self::Defragment { .. }
            | Self::LiftAlarm { .. }
            | Self::Prune
            | Self::Upgrade(_)
            | Self::Stop { why: StopReason::Differs | StopReason::Hung | StopReason::Upgrade(_) } => true,
            // A write of the local state file is judged by the phase that it records.
            Self::Remember(state) => match state.phase {
                // Retiring the node ID leads to a quarantine of its data.
                Phase::Abandoned => true,
                // Without a backup store, saving a bootstrap vote or committing to be an initial member is what
                // bootstraps the cluster, so a hold blocks both.
                Phase::Empty => !state.vows.is_empty(),
                // The write that commits is the one before any start of etcd.
                Phase::Founding => state.start == 0 && !state.ran,
                Phase::Joining | Phase::Member | Phase::Sealed => false,
            },
            _ => false,
        }
    }
}
