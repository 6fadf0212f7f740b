//! The simulation state and its event loop.
//!
//! All time and randomness come from the event queue and the seed. Each process has a monotonic clock with its own
//! origin. Wall-clock skew is not modelled, because the core never reads a wall clock.

pub mod deltas;
pub mod etcd;
pub mod observe;
pub mod planner;
pub mod power;
pub mod transport;

use crate::actions::Step;
use crate::branches::{RunningStep, StepResult};
use crate::dns::Dns;
use crate::faults::Fault;
use crate::faults::scenarios::Scenario;
use crate::host::{Host, Volume};
use crate::ledger::Ledger;
use crate::mutants::Mutant;
use crate::network::Network;
use crate::queue::Queue;
use crate::raft::Keyspace;
use crate::setup::{InitialData, Setup, StoreSharing};
use crate::store::Store;
use crate::store::StorePoll;
use e2d_core::base::id::{BootId, Revision};
use e2d_core::base::time::Moment;
use e2d_core::observe::StorePollError;
use e2d_core::protocol::startup_check::StartupReply;
use e2d_gossip::{Keyring, Peer};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::collections::BTreeMap;
use std::time::Duration;

/// The interval between steps of the etcd model, equal to etcd's heartbeat interval.
pub const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(100);

/// How long nodes may take to detect a change in a host or the network.
const DETECTION_TIME: Duration = Duration::from_secs(5);

/// A simulation event. A `usize` and a `BootId` identify the host and its e2d process.
#[derive(Debug)]
pub enum Event {
    /// A process runs the planner.
    Plan(usize, BootId),
    /// A process's gossip timer fires.
    Wake(usize, BootId),
    /// A process observes its etcd and its disk.
    Observe(usize, BootId),
    /// A process starts the store poll with this number.
    PollStore(usize, BootId, u64),
    /// The store poll with this number completes.
    StorePolled(usize, BootId, u64, Box<Result<StorePoll, StorePollError>>),
    /// A process writes a delta.
    WriteDelta(usize, BootId),
    /// A numbered poll of the liveness record, which started at this moment, completes.
    Liveness(usize, BootId, u64, Moment),
    /// A process sends its reply to this peer's startup check with this request ID, after persisting what the reply
    /// reports.
    StartupReply(usize, BootId, Peer, u64, StartupReply),
    /// An action advances to its next stage.
    Action(Box<Step>),
    /// A step of the schedule reaches the store, even if its sender has died.
    StepApplied(usize, BootId, Box<RunningStep>),
    /// A process learns the result of a step.
    StepDone(usize, BootId, Box<StepResult>),
    /// A gossip packet arrives.
    Arrive(Box<transport::Packet>),
    /// All etcd members exchange a heartbeat.
    Heartbeat,
    /// The client writes.
    Client,
    /// A fault is injected or repaired.
    Fault(Fault),
}

/// The state of one simulation run.
pub struct Sim {
    pub setup: Setup,
    pub queue: Queue<Event>,
    /// The only source of randomness.
    pub rng: ChaCha8Rng,
    pub hosts: Vec<Host>,
    /// The backup stores. There is only one if all hosts share it.
    pub stores: Vec<Store>,
    pub network: Network,
    pub dns: Dns,
    /// The ground truth, which nodes cannot see.
    pub ledger: Ledger,
    /// The number of heartbeats so far.
    pub tick: u64,
    /// The first violation of a guarantee.
    pub violation: Option<String>,
    /// The trace lines, if tracing is on.
    pub trace: Option<Vec<String>>,
    /// The saved disk image of each host, for rollbacks.
    pub disk_images: BTreeMap<usize, Volume>,
    /// A digest of the run's actions and gossip packets, used to check determinism.
    pub digest: u64,
    /// The etcd versions.
    pub upgrade: crate::upgrade::Model,
    /// Whether the client has stopped writing.
    pub is_idle: bool,
    /// Whether EC2's API fails.
    pub is_ec2_down: bool,
    keys: Option<Keyring>,
    started: Moment,
}

impl Sim {
    /// Creates a simulation with all hosts powered off.
    #[must_use]
    pub fn new(setup: Setup) -> Self {
        let queue: Queue<Event> = Queue::default();
        let started = queue.now();
        let mut hosts: Vec<Host> = (0..setup.hosts).map(Host::new).collect();
        if setup.uses_names() {
            hosts.iter_mut().enumerate().for_each(|(h, host)| host.peer_url = crate::dns::peer_url(h));
        }
        match setup.sharing {
            StoreSharing::Shared => {}
            StoreSharing::OnePrivate => hosts[setup.size - 1].store = 1,
            StoreSharing::AllPrivate => hosts.iter_mut().enumerate().for_each(|(h, host)| host.store = h),
        }
        let stores = hosts.iter().map(|host| host.store).max().unwrap_or(0) + 1;
        // The Go e2d backup has writes that count as the client's first ones.
        let old = matches!(setup.initial_data, InitialData::OldBackups | InitialData::Import);
        let old = old.then(|| Keyspace {
            writes: (1..=5).map(|n: u64| (n, Revision(n.cast_signed()))).collect(),
            revision: Revision(50),
            ..Keyspace::default()
        });
        let writes = old.iter().flat_map(|keys| keys.writes.keys()).copied().max().unwrap_or_default();
        let ignores_content = setup.mutant == Some(Mutant::OnlyRevisionsCompared);
        let store = Store { go_backup: old, ignores_content, ..Store::default() };
        let mut sim = Self {
            rng: ChaCha8Rng::seed_from_u64(setup.seed),
            queue,
            hosts,
            stores: vec![store; stores],
            network: Network::default(),
            dns: Dns::default(),
            ledger: Ledger { writes, ..Ledger::default() },
            tick: 0,
            violation: None,
            trace: None,
            disk_images: BTreeMap::new(),
            digest: 0xcbf2_9ce4_8422_2325,
            upgrade: crate::upgrade::Model::default(),
            is_idle: false,
            is_ec2_down: false,
            keys: Keyring::insecure().ok(),
            setup,
            started,
        };
        if sim.setup.initial_data == InitialData::PlainEtcd {
            sim.install_plain_etcd();
        }
        sim.queue.after(HEARTBEAT_INTERVAL, Event::Heartbeat);
        if sim.setup.scenario != Scenario::NoFaults {
            sim.queue.after(Duration::from_secs(1), Event::Client);
        }
        sim
    }

    /// Returns the virtual time since the run began.
    #[must_use]
    pub fn elapsed(&self) -> Duration {
        self.queue.now().since(self.started)
    }

    /// Adds a line to the trace, if tracing is on.
    pub fn note(&mut self, line: impl FnOnce() -> String) {
        let at = self.elapsed();
        if let Some(trace) = &mut self.trace {
            trace.push(format!("{:9.3} {}", at.as_secs_f64(), line()));
        }
    }

    /// Records a violation of a guarantee. Only the first one is kept.
    pub fn breach(&mut self, guarantee: &str, what: &str) {
        // After a rehearsal has taken over, two clusters exist, and only S6, S16 and S32 still apply.
        let applies = !self.ledger.taken_over || matches!(guarantee, "S6" | "S16" | "S32");
        // Two quorums with one cluster ID diverge and lose writes, but must still end. S32 covers their backups.
        let has_diverged = self.ledger.has_two_histories && matches!(guarantee, "S3" | "S8" | "S9" | "S25" | "S26");
        // A copy lacks the original's later writes. Once that is gone, the exemption for a rollback names them.
        let is_behind = !self.ledger.overtaken_originals.is_empty() && matches!(guarantee, "S3" | "S9");
        let is_exempt = has_diverged || is_behind;
        if self.violation.is_none() && applies && !is_exempt {
            let text = format!("{guarantee} violated at {:.3} s: {what}", self.elapsed().as_secs_f64());
            self.note(|| text.clone());
            self.violation = Some(text);
        }
    }

    /// Processes events until `end`, or until a guarantee is violated.
    pub fn run_until(&mut self, end: Moment) {
        while self.violation.is_none() {
            let Some(event) = self.queue.next(end) else { return };
            self.dispatch(event);
            crate::invariants::check(self);
        }
    }

    /// Adds these bytes and the current time to the run's digest.
    pub fn update_digest(&mut self, bytes: &[u8]) {
        let step = |sum: u64, word: u64| (sum ^ word).wrapping_mul(0x0100_0000_01b3).rotate_left(23);
        let chunks = bytes.chunks(8).map(|chunk| chunk.iter().fold(0, |word, byte| word << 8 | u64::from(*byte)));
        self.digest = chunks.fold(step(self.digest, self.queue.now().0), step);
    }

    /// Returns a random duration of at least `from` and less than `to` milliseconds.
    pub fn millis(&mut self, from: u64, to: u64) -> Duration {
        Duration::from_millis(self.rng.random_range(from..to))
    }

    /// Returns whether two hosts can exchange gossip in both directions.
    #[must_use]
    pub fn gossip_connected(&self, a: usize, b: usize) -> bool {
        let carries = |a: usize, b: usize| a == b || self.network.carries_gossip(a, b);
        self.share_network(a, b) && carries(a, b) && carries(b, a)
    }

    /// Returns whether two hosts can exchange Raft traffic in both directions.
    #[must_use]
    pub fn raft_connected(&self, a: usize, b: usize) -> bool {
        let carries = |a: usize, b: usize| a == b || self.network.carries_raft(a, b);
        self.share_network(a, b) && carries(a, b) && carries(b, a)
    }

    /// Returns whether both hosts run, and in the same copy of the network.
    fn share_network(&self, a: usize, b: usize) -> bool {
        let (a, b) = (&self.hosts[a], &self.hosts[b]);
        a.runs() && b.runs() && a.is_duplicate == b.is_duplicate
    }

    /// Returns whether two hosts and the network have been unchanged for long enough that both know each other's state.
    #[must_use]
    pub fn is_settled(&self, a: usize, b: usize) -> bool {
        let now = self.queue.now();
        let changed = self.hosts[a].changed.max(self.hosts[b].changed);
        let changed = if a == b { changed } else { changed.max(self.network.changed) };
        now.since(changed) >= DETECTION_TIME
    }

    /// Returns the backup store that host `h` uses.
    #[must_use]
    pub fn store(&self, h: usize) -> &Store {
        &self.stores[self.hosts[h].store]
    }

    fn dispatch(&mut self, event: Event) {
        let (h, boot) = match &event {
            Event::Plan(h, boot)
            | Event::Wake(h, boot)
            | Event::Observe(h, boot)
            | Event::WriteDelta(h, boot)
            | Event::PollStore(h, boot, _)
            | Event::StorePolled(h, boot, ..)
            | Event::Liveness(h, boot, ..)
            | Event::StepDone(h, boot, _)
            | Event::StartupReply(h, boot, ..) => (*h, *boot),
            Event::Action(step) if !step.is_in_flight() => (step.running.host, step.running.boot),
            Event::Action(_)
            | Event::StepApplied(..)
            | Event::Arrive(_)
            | Event::Heartbeat
            | Event::Client
            | Event::Fault(_) => {
                return self.dispatch_global(event);
            }
        };
        let alive = self.hosts[h].up && self.hosts[h].process.as_ref().is_some_and(|process| process.boot == boot);
        if !alive {
            return;
        }
        if self.hosts[h].frozen {
            self.hosts[h].deferred.push(event);
            return;
        }
        let now = self.queue.now();
        if let Some(process) = &mut self.hosts[h].process {
            process.set_time(now);
        }
        match event {
            Event::Plan(..) => self.plan(h),
            Event::Wake(..) => self.wake(h),
            Event::Observe(..) => self.observe(h, boot),
            Event::WriteDelta(..) => self.write_delta(h, boot),
            Event::PollStore(_, _, count) => self.poll_store(h, boot, count),
            Event::StorePolled(_, _, count, poll) => self.finish_store_poll(h, boot, count, *poll),
            Event::Liveness(_, _, count, at) => crate::liveness::poll(self, h, boot, count, at),
            Event::StepDone(_, _, result) => crate::branches::finish(self, h, *result),
            Event::StartupReply(_, _, to, id, reply) => self.send_startup_reply(h, to, id, &reply),
            Event::Action(step) => crate::actions::advance(self, *step),
            _ => {}
        }
    }

    fn dispatch_global(&mut self, event: Event) {
        match event {
            Event::Arrive(packet) => self.deliver_packet(packet),
            Event::Action(step) => crate::actions::advance(self, *step),
            Event::StepApplied(h, boot, step) => crate::branches::apply(self, h, boot, *step),
            Event::Heartbeat => self.heartbeat(),
            Event::Client => crate::client::write(self),
            Event::Fault(fault) => crate::faults::inject(self, fault),
            _ => {}
        }
    }
}
