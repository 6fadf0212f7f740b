//! The observed state of one node, as plain data.
//!
//! Observations are timestamped. `None` means not observed, and no decision may treat it as an answer.

mod branches;
mod cloud;
mod copies;
mod crashes;
mod disk;
mod epoch_end;
mod etcd;
mod extension;
mod maintenance;
mod names;
mod peer;
mod policy;
mod startup_check;
mod store;

pub(crate) use branches::Branching;
pub use branches::{BackupComparison, Finding, Proof, StoredBranches};
pub(crate) use cloud::Unproved;
pub use cloud::{Cloud, InstanceState};
pub(crate) use copies::{FencedProcess, Processes, ServingProcess};
pub use crashes::Crashes;
pub use disk::{DataDir, DiskData};
pub use epoch_end::{Challenge, EpochEnd, LivenessRecord};
pub(crate) use epoch_end::{Comparison, LivenessSeen};
pub(crate) use etcd::parse_node_suffix;
pub use etcd::{Etcd, ExitCause, Gate, HashAgreement, Member, PortGate, Process, Status};
pub use extension::{AgentRole, BackupLoss};
pub(crate) use extension::{BlockedPort, Turn};
pub use maintenance::{Defragmented, MaintenanceState};
pub use peer::Peer;
pub use policy::{LocalNode, Policy};
pub use startup_check::{StartupCheck, StartupReply};
pub use store::{
    DamagedSnapshot, DrillInfo, OtherBackups, SnapshotInfo, StorePollError, StoreView, UnreadableSnapshot, Version,
};

use crate::base::id::{LineageId, MemberId, NodeId, Nonce, Revision};
use crate::base::kind::Kind;
use crate::base::time::Moment;
use crate::base::version::Binaries;
use crate::state::layout::Layout;
use crate::state::lineage::Lineage;
use crate::state::local_state::{Identity, SavedClusterState, State};
use crate::state::node_state::{DatabaseSize, NodeState};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

#[doc(hidden)]
pub use crate::compat::observe::*;

/// A value and the time at which it was observed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seen<T> {
    pub value: T,
    pub at: Moment,
}

impl<T> Seen<T> {
    /// Returns the value if it is no older than `bound`.
    #[must_use]
    pub fn fresh(&self, now: Moment, bound: Duration) -> Option<&T> {
        (now.since(self.at) <= bound).then_some(&self.value)
    }
}

/// The recent failures of one kind of action, for retry backoff.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The number of consecutive failures.
    pub count: u32,
    pub at: Moment,
    pub message: String,
}

/// An active operator hold, which suspends automatic actions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hold {
    pub reason: String,
    pub remaining: Duration,
}

/// Everything that a node knows at one moment. This is the planner's only input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct World {
    pub now: Moment,
    /// Fresh random bytes for IDs and nonces.
    pub entropy: [u8; 32],
    pub policy: Policy,
    pub me: LocalNode,
    /// The `identity` file; `None` if the disk has never been used.
    pub identity: Option<Identity>,
    /// This node's role in its lineage, as persisted in the `state` file.
    pub state: State,
    /// The last known cluster state, as persisted in the `seen` file.
    pub recall: SavedClusterState,
    /// The contents of the data directory; `None` until it has been inspected.
    pub data: Option<DataDir>,
    /// The free space on the file system on which a drill works; `None` while unknown.
    pub free_bytes: Option<u64>,
    pub etcd: Etcd,
    /// The last successful poll of the backup store.
    pub store: Option<Seen<StoreView>>,
    /// The lineage in the backup store, or its absence, and since when every successful poll has shown the same.
    pub store_shows: Option<Seen<Option<LineageId>>>,
    /// The last lineage that this process saw in the backup store, even if its object has since disappeared.
    pub store_showed: Option<LineageId>,
    /// Whether this process has ever read a lineage object that was not paused from the backup store. If so, `--resume`
    /// does not undo a later pause.
    pub store_showed_life: bool,
    /// Whether this node has written to the backup store, or tried to, since the last poll.
    pub store_is_outdated: bool,
    /// The error of the last store poll. A successful poll clears it.
    pub trouble: Option<Seen<StorePollError>>,
    /// When gossip started under the current node ID.
    pub listening_since: Moment,
    /// When this process learned of the version of the lineage object that is saved in `recall`.
    pub lineage_since: Moment,
    /// The newest copy of the lineage object that each peer has gossiped.
    pub copies: BTreeMap<NodeId, Lineage>,
    pub peers: BTreeMap<NodeId, Peer>,
    /// The instances that the cloud reports as terminated, by instance ID, and when this process learned of each.
    pub ended: BTreeMap<String, Moment>,
    /// The address of another machine that gossips with this node's ID.
    pub clone_at: Option<SocketAddr>,
    /// The startup check in progress.
    pub interview: Option<StartupCheck>,
    /// The start counter that this process has persisted for the next start of etcd.
    pub raised: Option<u64>,
    /// The claim that this process committed to while the epoch was still forming. No member can have started before
    /// that commitment, so a bootstrap can skip the startup check.
    pub promised: Option<Nonce>,
    pub port_gate: PortGate,
    /// The claim under which this process started etcd on an empty directory. It is cleared once data appears, so if it
    /// is set after an exit, etcd wrote nothing.
    pub launched: Option<Nonce>,
    /// When this process last wrote the `seen` file.
    pub recalled_at: Option<Moment>,
    /// The learners that this process added, each with its node and the time of the addition.
    pub sponsored: BTreeMap<MemberId, (NodeId, Moment)>,
    /// How many bytes the running restore has written, if there is one.
    pub restored_bytes: Option<u64>,
    /// When a restore by this process last started, made progress or finished.
    pub progressed_at: Option<Moment>,
    /// Recent failures, by kind of action.
    pub failures: BTreeMap<Kind, Failure>,
    /// The revision and time of the last snapshot that this process took.
    pub archived: Option<Seen<Revision>>,
    /// The revision at which the delta chain had to restart, because earlier revisions were compacted or do not match
    /// the stored deltas. No older snapshot connects to the deltas after it.
    pub record_begins: Option<Revision>,
    /// When this process last pruned backups.
    pub pruned_at: Option<Moment>,
    pub upkeep: MaintenanceState,
    pub hold: Option<Hold>,
    /// Whether e2d has been asked to shut down.
    pub stopping: bool,
    /// What EC2 reports about the other instances.
    pub cloud: Cloud,
    /// The termination notice of this instance: when it arrived, and how long etcd may keep serving.
    pub terminating: Option<Seen<Duration>>,
    /// Recent failures of the local etcd.
    pub crashes: Crashes,
    pub binaries: Binaries,
    /// Observations for ending an epoch: challenges through the backup store, fencing, and the comparison of a final
    /// snapshot with the deltas.
    pub epoch_end: EpochEnd,
}

impl World {
    /// Creates the world of a process that has just started, from its configuration and state files only.
    #[must_use]
    pub fn new(
        now: Moment,
        policy: Policy,
        me: LocalNode,
        identity: Option<Identity>,
        state: State,
        saved: SavedClusterState,
    ) -> Self {
        Self {
            now,
            // The reconciler supplies fresh random bytes before each plan.
            entropy: [0; 32],
            policy,
            me,
            identity,
            state,
            recall: saved,
            data: None,
            free_bytes: None,
            etcd: Etcd::default(),
            store: None,
            store_shows: None,
            store_showed: None,
            store_showed_life: false,
            store_is_outdated: false,
            trouble: None,
            listening_since: now,
            lineage_since: now,
            copies: BTreeMap::new(),
            peers: BTreeMap::new(),
            ended: BTreeMap::new(),
            clone_at: None,
            interview: None,
            raised: None,
            promised: None,
            port_gate: PortGate::Absent,
            launched: None,
            recalled_at: None,
            sponsored: BTreeMap::new(),
            restored_bytes: None,
            progressed_at: None,
            failures: BTreeMap::new(),
            archived: None,
            record_begins: None,
            pruned_at: None,
            upkeep: MaintenanceState::default(),
            hold: None,
            stopping: false,
            cloud: Cloud::default(),
            terminating: None,
            crashes: Crashes::default(),
            binaries: Binaries::default(),
            epoch_end: EpochEnd::default(),
        }
    }

    /// Returns the newest *persisted* copy of the lineage object, so that no decision depends on a copy that a crash
    /// could lose.
    #[must_use]
    pub fn lineage(&self) -> Option<&Lineage> {
        self.recall.lineage.as_ref()
    }

    /// Returns the requested size and drained nodes. They apply only with a backup store: a bootstrap by vote needs
    /// every node to assume the same size.
    #[must_use]
    pub fn layout(&self) -> Option<&Layout> {
        self.lineage().filter(|_| self.policy.has_store).map(|lineage| &lineage.layout)
    }

    /// Returns the wanted number of voters: as set by `e2d resize`, or else as configured.
    #[must_use]
    pub fn size(&self) -> usize {
        self.layout().and_then(|layout| layout.size).unwrap_or(self.policy.size)
    }

    #[must_use]
    pub fn node(&self) -> Option<NodeId> {
        self.identity.as_ref().map(|identity| identity.node)
    }

    /// Returns the local etcd's member name: the label followed by the node ID, so that etcd's member list identifies
    /// each member's disk.
    #[must_use]
    pub fn name(&self) -> String {
        self.node().map_or_else(|| self.me.label.clone(), |node| format!("{}-{node}", self.me.label))
    }

    /// Returns the peers that gossip considers alive.
    pub fn live_peers(&self) -> impl Iterator<Item = (NodeId, &Peer)> {
        self.peers.iter().filter(|(_, peer)| peer.alive).map(|(node, peer)| (*node, peer))
    }

    /// Returns the gossiped state of each live peer that has published one.
    pub fn peer_states(&self) -> impl Iterator<Item = (NodeId, &NodeState)> {
        self.live_peers().filter_map(|(node, peer)| Some((node, peer.word.as_ref()?)))
    }

    /// Returns the lineage object from this node's own read of the backup store, if that read is current.
    #[must_use]
    pub fn stored_lineage(&self) -> Option<&(Lineage, Version)> {
        self.store_view()?.lineage.as_ref()
    }

    /// Returns the last poll of the backup store, unless it has expired, a later poll failed, or this node may have
    /// written to the store since.
    #[must_use]
    pub fn store_view(&self) -> Option<&StoreView> {
        if self.store_is_outdated { None } else { self.last_store_view() }
    }

    /// Like `store_view`, but ignores this node's own later writes. This is accurate enough to report to peers.
    #[must_use]
    pub fn last_store_view(&self) -> Option<&StoreView> {
        let seen = self.store.as_ref().filter(|_| self.trouble.is_none())?;
        seen.fresh(self.now, self.policy.store_ttl)
    }

    /// Returns whether the local etcd is open to clients, or `None` if it is not running.
    #[must_use]
    pub fn runs(&self) -> Option<Gate> {
        match self.etcd.process {
            Process::Running { gate, .. } => Some(gate),
            Process::Absent | Process::Exited { .. } => None,
        }
    }

    /// Returns the local etcd's status, if it responded recently.
    #[must_use]
    pub fn status(&self) -> Option<&Status> {
        self.runs()?;
        self.etcd.status.as_ref()?.fresh(self.now, self.policy.observation_ttl)
    }

    /// Returns the local etcd's database size, if it was reported recently.
    #[must_use]
    pub fn space(&self) -> Option<DatabaseSize> {
        self.runs()?;
        self.etcd.space.as_ref()?.fresh(self.now, self.policy.observation_ttl).copied()
    }

    /// Returns etcd's member list, if it was recently read linearizably.
    ///
    /// Any later membership change has to go through the same raft log.
    #[must_use]
    pub fn members(&self) -> Option<&[Member]> {
        self.runs()?;
        let members = self.etcd.members.as_ref()?.fresh(self.now, self.policy.observation_ttl)?;
        // A cluster always has members, so an empty list counts as unknown.
        (!members.is_empty()).then_some(members.as_slice())
    }

    /// Returns whether a linearizable read through the local etcd succeeded recently.
    #[must_use]
    pub fn serves(&self) -> bool {
        self.runs().is_some() && self.etcd.read_at.is_some_and(|at| self.now.since(at) <= self.policy.observation_ttl)
    }

    /// Returns whether the local etcd serves and last reported itself as the leader. This node then acts for the
    /// cluster.
    #[must_use]
    pub fn leads(&self) -> bool {
        let me = self.state.place.map(|membership| membership.member);
        self.serves() && me.is_some() && self.status().is_some_and(|status| status.leader == me)
    }
}
