//! The events that observers and the executor send to the reconciler.

use crate::admin::request::{Request, SnapshotReceipt};
use crate::engine::audit::Audited;
use crate::engine::poller::Polled;
use crate::engine::progress::DeltaProgress;
use e2d_core::base::id::{ClusterId, MemberId, NodeId, Revision};
use e2d_core::base::time::Moment;
use e2d_core::base::version::{Release, Server};
use e2d_core::decision::action::Action;
use e2d_core::decision::step::Step;
use e2d_core::observe::{
    BackupComparison, DataDir, Defragmented, ExitCause, Gate, Member, Status, StorePollError, StoredBranches,
};
use e2d_core::plan::Track;
use e2d_core::protocol::cloud::Listing;
use e2d_core::protocol::divergence::HashReport;
use e2d_core::protocol::lifecycle::Readiness;
use e2d_core::protocol::liveness::LivenessRecord;
use e2d_core::protocol::startup_check::StartupReply;
use e2d_core::state::auth::AuthState;
use e2d_core::state::lineage::LaunchInfo;
use e2d_core::state::node_state::{DatabaseSize, KvHash};
use e2d_gossip::{IncomingRequest, View};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// An observation of etcd versions.
#[derive(Debug)]
pub(super) enum VersionEvent {
    /// The periodic poll, whose request to etcd started at `at`.
    Polled { installed: Vec<Release>, usable: Vec<Release>, server: Option<Server>, at: Moment },
    /// The inspection of the data directory, which precedes every start of etcd.
    Inspected { installed: Vec<Release>, on_disk: Option<u16> },
}

/// An observation, a request, or the outcome of an action.
#[derive(Debug)]
pub(super) enum Event {
    Etcd(Box<EtcdPoll>),
    /// This machine has another address, at which the node can continue after a restart.
    AddressChanged,
    Versions(VersionEvent),
    Exited(ExitCause),
    Store(Polled),
    Audited(Audited),
    /// A cluster's liveness record was polled, starting at `at`.
    Liveness {
        cluster: ClusterId,
        at: Moment,
        poll: Result<LivenessRecord, StorePollError>,
    },
    /// The branch record was read, starting at `at`.
    Branches {
        record: Box<StoredBranches>,
        at: Moment,
    },
    /// A step that started at `at` has ended.
    StepDone {
        step: Box<Step>,
        at: Moment,
        outcome: Box<Result<StepOutcome, String>>,
    },
    /// An attempt to connect to a learner's peer URL has ended.
    PeerPort {
        url: String,
        result: Result<(), String>,
    },
    /// A member's name was resolved, starting at `at`. There are no addresses if that failed.
    Name {
        name: String,
        addresses: BTreeSet<IpAddr>,
        at: Moment,
    },
    /// This machine's name at the cloud provider.
    Machine(String),
    /// Machines that `--cloud-program` reports as terminated.
    Terminated(BTreeSet<String>),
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
        /// The source of the notice.
        cause: &'static str,
        /// How long etcd may keep serving.
        grace: Duration,
    },
    /// The termination notice was withdrawn.
    TerminationCancelled,
    Gossip(Arc<View>),
    /// A peer asks for a startup check, which detects a rolled-back disk.
    StartupCheck(IncomingRequest),
    /// A peer answered this node's startup check.
    StartupReply(NodeId, StartupReply),
    /// The revision in the stopped etcd's database, if it is readable. It precedes [`Event::Data`].
    DiskRevision(Option<Revision>),
    /// The data directory was inspected.
    Data(DataDir),
    /// An action finished.
    Done {
        track: Track,
        action: Box<Action>,
        outcome: Outcome,
    },
    Request(Request),
    /// A leadership transfer that an operator requested finished.
    LeaderMoved {
        request: Request,
        /// The intended leader.
        successor: MemberId,
        outcome: Result<(), String>,
    },
    /// Hashing the local keyspace finished.
    Hashed {
        /// `None` if it failed.
        hash: Option<HashReport>,
        took: Duration,
    },
    /// The delta writer made progress, or stalled.
    DeltaProgress(DeltaProgress),
    /// SIGHUP: reload certificates and keys.
    Reload,
    /// The number of bytes that the current restore has written.
    Restoring(u64),
    /// SIGTERM or SIGINT: shut down gracefully.
    Stop,
    /// SIGUSR2: re-exec the binary.
    Reexec,
}

impl From<Polled> for Event {
    fn from(polled: Polled) -> Self {
        Self::Store(polled)
    }
}

impl From<Audited> for Event {
    fn from(audited: Audited) -> Self {
        Self::Audited(audited)
    }
}

impl From<DeltaProgress> for Event {
    fn from(progress: DeltaProgress) -> Self {
        Self::DeltaProgress(progress)
    }
}

/// The result of a step that has not failed.
#[derive(Debug)]
pub(super) enum StepOutcome {
    Done,
    Compared(BackupComparison),
    BranchBegun(StoredBranches),
}

/// This node's state, for the lifecycle hooks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lifecycle {
    /// The node has no termination notice, or has not finished draining.
    Running(Readiness),
    /// etcd has stopped, and the instance may be killed.
    Drained,
}

/// The result of an action.
#[derive(Debug)]
pub(super) enum Outcome {
    Done,
    Started(Gate),
    Added(MemberId),
    /// A snapshot was taken and verified.
    SnapshotTaken(Box<SnapshotReceipt>),
    /// A final snapshot was compared with the deltas.
    Compared(e2d_backup::delta::Compared),
    Defragmented(Defragmented),
    /// A restore drill finished.
    Drilled {
        message: String,
        passed: bool,
    },
    /// Another node won a conditional write.
    Conflict(String),
    /// The action failed, or its result is unknown.
    Failed(String),
}

/// The result of polling the local etcd.
#[derive(Debug, Default)]
pub(super) struct EtcdPoll {
    /// When the poll started.
    pub(super) at: Moment,
    /// etcd's status, if it responded.
    pub(super) status: Option<Status>,
    /// Whether that status came from the metrics of a learner that serves no clients yet.
    pub(super) unpublished: bool,
    /// Whether etcd demanded authentication.
    pub(super) locked: bool,
    /// The state of etcd's auth store.
    pub(super) auth: Option<AuthState>,
    /// Whether the CORRUPT alarm is raised, if etcd responded.
    pub(super) corrupt: Option<bool>,
    /// The members with a NOSPACE alarm, if etcd responded.
    pub(super) nospace: Option<BTreeSet<MemberId>>,
    /// The database size, if metrics were scraped.
    pub(super) space: Option<DatabaseSize>,
    /// Free space in the scratch directory.
    pub(super) free_bytes: Option<u64>,
    /// How much of that a drill needs, or 0 if that is unknown.
    pub(super) drill_bytes: u64,
    /// Whether a defragmentation fits on the data disk, if the database size is known.
    pub(super) can_defragment: Option<bool>,
    /// The member list, if there is a quorum.
    pub(super) members: Option<Vec<Member>>,
    /// Since when etcd has been leader and continuously polled. If `None`, a gap in `heard` proves nothing.
    pub(super) listening_since: Option<Moment>,
    /// When the leader last heard from each member.
    pub(super) heard: BTreeMap<MemberId, Moment>,
    /// The keyspace hash, while etcd is closed to clients.
    pub(super) hash: Option<KvHash>,
    /// The restore marker, or empty if there is none. Read only while etcd is closed to clients.
    pub(super) marker: Option<String>,
    /// How long etcd has made no progress.
    pub(super) stalled: Duration,
}
