//! One simulated machine with its disk, etcd and e2d.

use crate::branches::{Branching, Destination};
use crate::divergence::Hashing;
use crate::gossip::Gossip;
use crate::invariants::proved_backups::Verdicts;
use crate::mutants::MutantState;
use crate::raft;
use crate::sim::Event;
use crate::store::Access;
use e2d_core::base::id::{BootId, MemberId, NodeId, Revision};
use e2d_core::base::time::Moment;
use e2d_core::observe::{DataDir, DiskData, ExitCause, Gate, World};
use e2d_core::plan::TRACKS;
use e2d_core::plan::deltas::DeltaStream;
use e2d_core::protocol::copies;
use e2d_core::protocol::liveness::Duty;
use e2d_core::state::local_state::{Identity, SavedClusterState, State};
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

/// The persistent contents of a host's disk.
#[derive(Clone, Debug, Default)]
pub struct Volume {
    /// e2d's `identity` file.
    pub identity: Option<Identity>,
    /// e2d's `state` file.
    pub state: State,
    /// e2d's `seen` file.
    pub recall: SavedClusterState,
    /// etcd's data.
    pub data: Option<Box<raft::Disk>>,
    /// Whether etcd's data is corrupt.
    pub damaged: bool,
    /// Whether the disk is a rollback or clone that has not caught up. This is ground truth, which nodes cannot see.
    pub rolled_back: bool,
    /// Whether its cluster had quorum when its etcd was fenced.
    pub fenced_with_quorum: bool,
    pub quarantine: Vec<raft::Disk>,
}

impl Volume {
    /// Returns the result of inspecting the data directory.
    #[must_use]
    pub fn inspect(&self) -> DataDir {
        match &self.data {
            None => DataDir::Empty,
            Some(_) if self.damaged => DataDir::Unreadable("a record's checksum is wrong".into()),
            Some(disk) => DataDir::Member(DiskData {
                cluster: disk.cluster,
                member: disk.member,
                term: disk.term,
                index: disk.log.len() as u64,
                last_term: disk.last().0,
                voters: disk.voters(),
                electors: disk.applied.voters(),
            }),
        }
    }

    /// Reports the data directory to a process, as the daemon's inspection does.
    pub fn report_to(&self, world: &mut World) {
        world
            .observe_disk_revision(self.data.as_ref().filter(|_| !self.damaged).map(|disk| disk.applied.keys.revision));
        world.observe_data_dir(self.inspect());
    }

    #[must_use]
    pub fn node(&self) -> Option<NodeId> {
        self.identity.as_ref().map(|identity| identity.node)
    }
}

/// A running etcd server.
#[derive(Clone, Debug)]
pub struct Etcd {
    pub server: raft::Server,
    /// Whether its client port is open to clients.
    pub gate: Gate,
    /// When it started.
    pub since: Moment,
}

/// A running e2d.
pub struct Process {
    pub boot: BootId,
    /// The offset of this process's clock from simulated time. It makes times from different processes incomparable.
    pub clock_offset: Duration,
    /// The planner's input.
    pub world: World,
    /// `None` until the disk has a node ID.
    pub gossip: Option<Gossip>,
    /// Whether an action is running on each track.
    pub busy: [bool; TRACKS.len()],
    /// Whether a planner run is already queued.
    pub plan_queued: bool,
    /// The deltas that the last plan asked this process to write.
    pub delta_stream: Option<DeltaStream>,
    /// Whether the delta writer is running.
    pub writes_deltas: bool,
    /// Where its delta writer has continued the backups, and the revision that it has reached.
    pub last_delta: Option<(Destination, Revision)>,
    pub branching: Branching,
    /// Numbers the store polls, so that a superseded one does nothing.
    pub store_polls: u64,
    /// The last store poll that succeeded.
    pub completed_poll: u64,
    /// The store poll that a planned action waits for.
    pub awaited_poll: Option<u64>,
    /// The current round of the startup check.
    pub round: Option<StartupCheckRound>,
    /// The state that a mutant keeps between plans.
    pub memo: MutantState,
    /// Its divergence detection.
    pub hashing: Hashing,
    /// How it must poll and update the liveness record.
    pub duty: Option<Duty>,
    /// Numbers the polls of that record, so that a superseded one does nothing.
    pub liveness_polls: u64,
    /// When the store was last audited, on this process's clock.
    pub audited_at: Option<Moment>,
    /// When it last resolved names.
    pub resolved_at: Option<Moment>,
}

/// One round of startup check requests. A peer that has replied is not asked again until the next round.
#[derive(Clone, Debug)]
pub struct StartupCheckRound {
    /// The node's start counter, which identifies the startup check.
    pub start: u64,
    pub began: Moment,
    /// The peers that have replied in this round.
    pub answered: BTreeSet<NodeId>,
}

impl Process {
    /// Converts simulated time to this process's clock.
    #[must_use]
    pub fn local_time(&self, moment: Moment) -> Moment {
        moment + self.clock_offset
    }

    /// Sets the time in the process's `World` from simulated time.
    pub fn set_time(&mut self, now: Moment) {
        self.world.set_time(self.local_time(now));
    }
}

#[expect(clippy::struct_excessive_bools, reason = "each is a fault of its own that a machine has or has not")]
pub struct Host {
    /// The gossip address.
    pub addr: SocketAddr,
    /// etcd's peer URL.
    pub peer_url: String,
    /// Whether the machine is powered on.
    pub up: bool,
    /// Whether the machine is permanently lost.
    pub gone: bool,
    /// Whether its processes are suspended.
    pub frozen: bool,
    /// When the machine last booted, lost power, froze or thawed.
    pub changed: Moment,
    /// Events that are deferred until the machine thaws.
    pub deferred: Vec<Event>,
    /// The index of its backup store in `Sim::stores`.
    pub store: usize,
    /// How the store responds to this host.
    pub access: Access,
    /// Whether the store's replies to its lineage writes are lost.
    pub lossy: bool,
    /// Whether its store polls may return data that is up to two seconds old.
    pub stale: bool,
    /// Whether e2d will crash in the middle of its next restore.
    pub crash_in_restore: bool,
    /// Whether a hold is active.
    pub held: bool,
    pub volume: Volume,
    pub etcd: Option<Etcd>,
    /// When its etcd last started or exited.
    pub etcd_changed: Moment,
    /// Why its etcd exited, until e2d observes that.
    pub exit: Option<ExitCause>,
    /// The running e2d.
    pub process: Option<Process>,
    /// The reason for which e2d refused to run. If set, e2d is not restarted.
    pub refused: Option<String>,
    /// How often the machine at this address was replaced.
    pub generation: u32,
    /// How often the machine has lost power. Wiping its disk does not count.
    pub reboots: u32,
    /// When it got a termination notice.
    pub terminating: Option<Moment>,
    /// Whether it has drained and shut down, and its replacement has not booted yet.
    pub is_terminated: bool,
    /// Whether it is in the duplicate network of a rehearsal.
    pub is_duplicate: bool,
    /// Whether it is a Pod that has lost its name, and may still run.
    pub is_force_deleted: bool,
    /// Since when it could have answered a challenge.
    pub answerable_since: Option<Moment>,
    /// Since when its etcd has run in a superseded epoch although its e2d can read the store.
    pub unfenced_since: Option<Moment>,
    pub verdicts: Verdicts,
}

impl Host {
    pub(crate) fn is_fenced_copy(&self) -> bool {
        self.process.as_ref().is_some_and(|process| copies::fenced_by(&process.world).is_some())
    }

    /// Creates host number `n`, powered off.
    #[must_use]
    pub fn new(n: usize) -> Self {
        Self {
            addr: SocketAddr::from(([10, 0, 0, n as u8 + 1], 7980)),
            peer_url: format!("http://10.0.0.{}:2380", n + 1),
            up: false,
            gone: false,
            frozen: false,
            changed: Moment(0),
            deferred: vec![],
            store: 0,
            access: Access::Open,
            lossy: false,
            stale: false,
            crash_in_restore: false,
            held: false,
            volume: Volume::default(),
            etcd: None,
            etcd_changed: Moment(0),
            exit: None,
            process: None,
            refused: None,
            generation: 0,
            reboots: 0,
            terminating: None,
            is_terminated: false,
            is_duplicate: false,
            is_force_deleted: false,
            answerable_since: None,
            unfenced_since: None,
            verdicts: Verdicts::default(),
        }
    }

    /// Returns whether the machine is powered on and not frozen.
    #[must_use]
    pub fn runs(&self) -> bool {
        self.up && !self.frozen
    }

    /// Returns whether its e2d is restoring a snapshot.
    #[must_use]
    pub fn is_restoring(&self) -> bool {
        self.process.as_ref().is_some_and(|process| process.world.restored_bytes.is_some())
    }

    /// Returns the member ID of its etcd, if that is running and not frozen.
    #[must_use]
    pub fn running_member(&self) -> Option<MemberId> {
        self.etcd.as_ref().filter(|_| self.runs())?;
        self.volume.data.as_ref().map(|disk| disk.member)
    }

    /// Formats the state of the host's disk, etcd and e2d for the trace.
    #[must_use]
    pub fn describe(&self, h: usize) -> String {
        let disk = self.volume.data.as_ref().map(|disk| {
            let slot =
                |(id, slot): (&MemberId, &raft::MemberSlot)| format!("{id}{}", if slot.voter { "" } else { "?" });
            let members: Vec<String> = disk.applied.members.iter().map(slot).collect();
            let (term, log) = (disk.term, disk.log.len());
            format!("member {} of {} term {term} log {log} of [{}]", disk.member, disk.cluster, members.join(" "))
        });
        let running = self.etcd.as_ref().map(|etcd| {
            let server = &etcd.server;
            format!(
                "{:?} leads {} leader {:?} idle ticks {}",
                etcd.gate, server.leads, server.leader, server.idle_ticks
            )
        });
        let world = self.process.as_ref().map(|process| {
            let world = &process.world;
            let line = |(id, peer): (&NodeId, &e2d_core::observe::Peer)| {
                let known = |node_state: &e2d_core::state::node_state::NodeState| {
                    node_state.known.map(|known| (known.epoch, known.seq))
                };
                let gossiped =
                    peer.word.as_ref().map(|node_state| (node_state.phase, node_state.has_data, known(node_state)));
                format!("{id} {} {gossiped:?}", if peer.alive { "alive" } else { "dead" })
            };
            let others: Vec<String> = world.peers.iter().map(line).collect();
            let (phase, start) = (world.state.phase, world.state.start);
            let (leads, serves) = (world.leads(), world.serves());
            format!("leads {leads} serves {serves} {phase:?} start {start} peers [{}]", others.join("; "))
        });
        format!(
            "host{h} node {:?} disk {disk:?}\n  etcd {running:?}\n  world {world:?} refused {:?}",
            self.volume.node(),
            self.refused
        )
    }
}
