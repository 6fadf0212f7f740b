//! What observers and hands tell the mind.

use super::agree::Sum;
use crate::admin::order::{Receipt, Request};
use crate::metrics::Drilled;
use e2d_core::action::Action;
use e2d_core::cloud::Listing;
use e2d_core::id::{MemberId, NodeId, Revision};
use e2d_core::interview::Testimony;
use e2d_core::lifecycle::Readiness;
use e2d_core::lineage::LaunchInfo;
use e2d_core::observe::{DataDir, Defragmented, ExitCause, Gate, Member, Status, StoreView, Trouble};
use e2d_core::plan::Track;
use e2d_core::time::Moment;
use e2d_core::word::{KvHash, Space};
use e2d_gossip::{Incoming, View};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// One observation, or the end of one act.
#[derive(Debug)]
pub(super) enum Event {
    /// A look at our etcd.
    Etcd(Box<EtcdLook>),
    /// Our etcd ended.
    Exited(ExitCause),
    /// A look at the store.
    Store {
        /// How many looks had been asked for when it began.
        asked: u64,
        /// What it showed.
        look: Box<Result<StoreLook, Trouble>>,
    },
    /// What the cloud calls this machine.
    Machine(String),
    /// Machines that the cloud says are gone for good.
    Ended(BTreeSet<String>),
    /// This instance's availability zone.
    Zone(String),
    /// The zones of all discovered instances.
    Zones(BTreeSet<String>),
    /// Where and when this instance was launched.
    Launch(LaunchInfo),
    /// The state of unreachable members' instances.
    Instances(Result<Listing, String>),
    /// This instance is being terminated.
    Terminating {
        /// Why.
        cause: &'static str,
        /// How long etcd may keep serving.
        grace: Duration,
    },
    /// The termination notice was withdrawn.
    TerminationCancelled,
    /// What gossip knows.
    Gossip(Arc<View>),
    /// Another node asks about its disk.
    Question(Incoming),
    /// A witness answered our question.
    Testimony(NodeId, Testimony),
    /// A look at the data directory.
    Data(DataDir),
    /// An act has ended.
    Done {
        /// On which track.
        track: Track,
        /// What was to be done.
        action: Box<Action>,
        /// How it went.
        outcome: Outcome,
    },
    /// Somebody orders something.
    Order(Request),
    /// Leadership was to be handed over on somebody's order.
    HandedOver {
        /// The order.
        request: Request,
        /// To whom.
        heir: MemberId,
        /// How it went.
        outcome: Result<(), String>,
    },
    /// Our keyspace was summed, or could not be.
    Summed {
        /// The sum.
        sum: Option<Sum>,
        /// How long it took.
        took: Duration,
    },
    /// The record of changes has got on, or cannot.
    Recorded(Recorded),
    /// Certificates and keys are to be read again.
    Reload,
    /// So many bytes of a restore are written.
    Restoring(u64),
    /// The process is to stop.
    Stop,
    /// The process is to execute its own program again.
    Again,
}

/// This node's state, for the lifecycle hooks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lifecycle {
    /// It has not finished draining, or has no termination notice.
    Running(Readiness),
    /// etcd has stopped, and the instance may be killed.
    Drained,
}

/// How far the record of changes is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Recorded {
    /// The store has all changes up to this revision.
    Through(Revision),
    /// It had to begin anew at this revision.
    Anew(Revision),
    /// It does not go on now, for this reason; the store has what was there before, up to this revision.
    Stuck(Revision, String),
}

/// What one look at the store showed.
#[derive(Debug)]
pub(super) struct StoreLook {
    /// What the core is told.
    pub(super) view: StoreView,
    /// When the newest verified archive was taken, by its taker's clock: for people.
    pub(super) verified_at: Option<jiff::Timestamp>,
    /// The last drill with an archive of ours.
    pub(super) drilled: Option<Drilled>,
    /// How many archives were not looked at: there are too many.
    pub(super) left_out: u32,
    /// With which key the lineage object was marked.
    pub(super) mark: Mark,
}

/// With which gossip key the lineage object was marked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mark {
    /// The one that seals.
    Newest,
    /// One that only opens: keys are being changed.
    Former,
    /// The one that everybody knows: this cluster's, if it ran without keys before, or anybody's.
    Keyless,
    /// None that this cluster knows.
    Strange,
}

/// How an act ended.
#[derive(Debug)]
pub(super) enum Outcome {
    /// Done.
    Done,
    /// etcd runs.
    Started(Gate),
    /// A learner was added.
    Added(MemberId),
    /// An archive was taken and verified.
    Archived(Box<Receipt>),
    /// A member was defragmented.
    Defragmented(Defragmented),
    /// A backup was restored for practice; what came of it.
    Drilled(String),
    /// Not done: another node wrote first, and what it wrote is seen next.
    Overtaken(String),
    /// Not done, or nobody knows.
    Failed(String),
}

/// What one look at our etcd showed.
#[derive(Debug, Default)]
pub(super) struct EtcdLook {
    /// When it began: what it showed may be as old as that.
    pub(super) at: Moment,
    /// Its status, if it answered.
    pub(super) status: Option<Status>,
    /// Whether that status came from the metrics of a learner that serves no clients yet.
    pub(super) unpublished: bool,
    /// Whether it answered that it does not know who asks.
    pub(super) locked: bool,
    /// Whether it has raised its alarm over members that differ, if it answered.
    pub(super) differs: Option<bool>,
    /// Which members' alarms over their quota are raised, if it answered.
    pub(super) full: Option<BTreeSet<MemberId>>,
    /// How large its database is, if its metrics came.
    pub(super) space: Option<Space>,
    /// How many bytes are free on the file system of its data.
    pub(super) free_bytes: Option<u64>,
    /// Its members, if it has a quorum.
    pub(super) members: Option<Vec<Member>>,
    /// Since when it leads and is listened to; `None`: its silence about others means nothing.
    pub(super) listening_since: Option<Moment>,
    /// When it last heard from each member, as the leader.
    pub(super) heard: BTreeMap<MemberId, Moment>,
    /// The digest of its keyspace, while it is gated.
    pub(super) hash: Option<KvHash>,
    /// The marker of the last restore, empty if there is none, while it is gated; `None` when not looked.
    pub(super) marker: Option<String>,
    /// How long it has made no progress.
    pub(super) stalled: Duration,
}
