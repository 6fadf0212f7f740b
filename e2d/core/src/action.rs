//! What a node can do: one value an act, with nothing left to decide.
//!
//! Each is idempotent: done twice, or found done, it changes nothing more. What destroys carries
//! [`Evidence`], which only [`crate::safety`] can make.

mod message;

pub use crate::kind::Kind;

use crate::code::Code;
use crate::id::{ArchiveId, Epoch, MemberId, NodeId, Revision};
use crate::lineage::{Lineage, LineageState, Source};
use crate::memory::{Identity, Phase, Place, Recall, State};
use crate::observe::{Gate, Version};
use crate::safety::{Death, Evidence, Obsolete};
use std::net::SocketAddr;

/// Whether etcd founds its cluster or joins one; it looks only when its data directory is empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cluster {
    /// `--initial-cluster-state=new`
    New,
    /// `--initial-cluster-state=existing`
    Existing,
}

/// How etcd is to be started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Launch {
    /// `--name`
    pub name: String,
    /// The cluster it must find itself in.
    pub place: Place,
    /// Whether it founds or joins.
    pub cluster: Cluster,
    /// `--initial-cluster`: name and peer URL.
    pub members: Vec<(String, String)>,
    /// `--initial-cluster-token`
    pub token: String,
    /// Who may reach its client port.
    pub gate: Gate,
    /// Whether it compares its data with the other members' before it serves. Only where a quorum serves by now: members
    /// that start together would wait for each other's answer.
    pub compares: bool,
}

/// What to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Make the file `identity` durable, and after it an empty `state`.
    Identify(Identity),
    /// Make the file `state` durable.
    Remember(Box<State>),
    /// Make the file `seen` durable.
    Recall(Box<Recall>),
    /// Put the question about our own disk to the members last known, until they answer.
    Interview {
        /// The count of starts that is asked about; it is durable already.
        start: u64,
    },
    /// Write the lineage object if the store still holds the version named.
    WriteLineage {
        /// The version it replaces; `None`: there must be none.
        replaces: Option<Version>,
        /// The new content.
        lineage: Box<Lineage>,
    },
    /// Restore an archive into the empty data directory.
    Restore {
        /// What to restore.
        source: Source,
        /// The cluster that the restored member belongs to.
        launch: Box<Launch>,
    },
    /// Start etcd.
    Start(Box<Launch>),
    /// Stop etcd in order; hand leadership over first, if it leads and somebody can take it.
    Stop {
        /// Why.
        why: StopReason,
    },
    /// Move etcd's data into quarantine.
    Quarantine(Evidence<Obsolete>),
    /// Write the marker and delete the volatile prefix, through raft, in one transaction.
    MarkRestored {
        /// The archive that was restored, for the marker's text.
        archive: ArchiveId,
    },
    /// Add a learner.
    AddLearner {
        /// For which disk.
        node: NodeId,
        /// Where it will listen.
        peer_url: String,
    },
    /// Give a learner its vote.
    Promote {
        /// Which.
        member: MemberId,
    },
    /// Remove a member.
    Remove(Evidence<Death>),
    /// Take etcd's alarm over members that differ back.
    Disarm,
    /// Make an archive of the newest backup of another program that lies in the store, and verify it.
    Import,
    /// Drop history up to a revision, for want of space.
    Compact {
        /// Which; it stays.
        to: Revision,
    },
    /// Make a member's database as small as what is in use of it. The member answers nothing meanwhile.
    Defragment {
        /// Which.
        member: MemberId,
        /// Where clients reach it.
        url: String,
        /// Who is to lead instead of it first.
        heir: Option<MemberId>,
    },
    /// Take etcd's alarm over its quota back, of these members alone.
    LiftAlarm {
        /// Which.
        members: Vec<MemberId>,
    },
    /// Take a full archive, read it back and verify it.
    Archive,
    /// Make an archive of all that this sealed disk holds, whether it knew that to be agreed on or not, and verify it.
    Conserve,
    /// Read an archive back that leads further than all that were verified, before those are restored.
    ReadBack {
        /// Which.
        archive: ArchiveId,
    },
    /// Delete the backups that no rule keeps.
    Prune,
    /// Restore a backup for practice, with all changes that were recorded since, start an etcd on it that nobody else reaches, and compare it with the
    /// cluster.
    Drill {
        /// Which archive.
        archive: ArchiveId,
    },
    /// End the process: only a person can mend this (exit 78).
    Refuse {
        /// What is wrong.
        why: Refusal,
    },
}

/// Why etcd is stopped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StopReason {
    /// A newer epoch is known, or another claim of the same one.
    Fenced {
        /// The epoch that it runs in.
        ours: Epoch,
        /// The epoch that is known.
        known: Epoch,
    },
    /// This disk's identity is given up.
    Abandoned,
    /// It runs gated and is to serve.
    Reopen,
    /// The process was told to stop.
    Shutdown,
    /// Another machine, at this address, runs a copy of this disk.
    Cloned(SocketAddr),
    /// It leads, and a majority of the others holds something else than it does.
    Differs,
    /// Its epoch is to end, by order.
    Sealing(Epoch),
    /// It makes no progress, while the other voters are healthy.
    Hung,
    /// It is a new learner that serves sooner after a restart.
    Republish,
}

/// Why e2d ends with exit code 78.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The data is of another lineage than the store's.
    OtherLineage {
        /// What the disk belongs to.
        disk: String,
        /// What the store shows.
        store: String,
    },
    /// The data was written by a newer etcd.
    NewerData(String),
    /// The data belongs to another user.
    ForeignOwner(String),
    /// The store's lineage belongs to a cluster with another gossip key.
    ForeignStore(String),
    /// The nodes' stores are not one shared place.
    StoreNotShared(String),
    /// The data directory holds a member of another cluster than its record says.
    DataMismatch(String),
}

impl Refusal {
    /// Returns the stable reason code.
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
    /// Which kind of act it is.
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
            Self::Stop { .. } => Kind::Stop,
            Self::Quarantine(_) => Kind::Quarantine,
            Self::MarkRestored { .. } => Kind::MarkRestored,
            Self::AddLearner { .. } => Kind::AddLearner,
            Self::Promote { .. } => Kind::Promote,
            Self::Remove(_) => Kind::Remove,
            Self::Disarm => Kind::Disarm,
            Self::Import => Kind::Import,
            Self::Compact { .. } => Kind::Compact,
            Self::Defragment { .. } => Kind::Defragment,
            Self::LiftAlarm { .. } => Kind::LiftAlarm,
            Self::Archive => Kind::Archive,
            Self::Conserve => Kind::Conserve,
            Self::ReadBack { .. } => Kind::ReadBack,
            Self::Prune => Kind::Prune,
            Self::Drill { .. } => Kind::Drill,
            Self::Refuse { .. } => Kind::Refuse,
        }
    }

    /// Whether an operator's hold forbids it: all that changes the cluster, or gives data up. What
    /// keeps a member running on its own data goes on.
    #[must_use]
    pub fn is_held(&self) -> bool {
        match self {
            Self::WriteLineage { lineage, .. } => lineage.state == LineageState::Forming,
            Self::Restore { .. }
            | Self::Quarantine(_)
            | Self::AddLearner { .. }
            | Self::Promote { .. }
            | Self::Remove(_)
            | Self::Disarm
            | Self::Import
            | Self::Compact { .. }
            | Self::Defragment { .. }
            | Self::LiftAlarm { .. }
            | Self::Prune
            | Self::Stop { why: StopReason::Differs | StopReason::Hung } => true,
            Self::Remember(state) => match state.phase {
                Phase::Abandoned => true,
                // A vow, and a founder's promise: without a store they are what a birth is made of.
                Phase::Empty => !state.vows.is_empty(),
                Phase::Founding => state.start == 0 && !state.ran,
                Phase::Joining | Phase::Member | Phase::Sealed => false,
            },
            _ => false,
        }
    }
}
