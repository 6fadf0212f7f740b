//! Simulates `e2d agent`: one to three agents, their etcd, a backup store and its replica.
//!
//! Each agent runs the real [`e2d_agent::Agent`], and `process` models the daemon around it. A run alternates between
//! faults and calm. The `invariants` are checked after every event, and the backups must resume in every calm period.
//!
//! Not modelled: encryption keys, etcd's authentication, wall clocks that are wrong, and `e2d snapshot save`.

mod etcd;
mod faults;
mod invariants;
mod mutants;
mod process;
mod run;
mod setup;
mod store;

pub use mutants::Mutant;
pub use run::{Outcome, run};
pub use setup::{Scenario, Setup};

use crate::queue::Queue;
use e2d_agent::Rival;
use e2d_agent::lineage::Recorded;
use e2d_core::base::id::{Epoch, NodeId};
use e2d_core::base::time::Moment;
use etcd::{Cluster, Histories};
use faults::Fault;
use invariants::Ledger;
use process::{Process, Work};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::ops::Range;
use std::time::Duration;
use store::{Replica, Request, Store};

/// The indexes of the two clusters.
const ORIGINAL: usize = 0;
const COPY: usize = 1;

struct Sim {
    setup: Setup,
    rng: ChaCha8Rng,
    queue: Queue<Event>,
    histories: Histories,
    clusters: [Cluster; 2],
    store: Store,
    replica: Replica,
    /// The original's hosts, and then the one of the copy.
    hosts: Vec<Host>,
    ledger: Ledger,
    violation: Option<String>,
    trace: Option<Vec<String>>,
}

#[derive(Default)]
struct Host {
    cluster: usize,
    process: Option<Box<Process>>,
    /// The files in the agent's data directory.
    rival: Option<Rival>,
    last_epoch: Option<Recorded>,
    /// `--replace-epoch`.
    replaced_epoch: Option<Epoch>,
    link: Link,
    is_disk_full: bool,
    /// The work that is due while the process is frozen.
    frozen: Option<Vec<Work>>,
}

/// The network between a host and the backup store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Link {
    #[default]
    Fast,
    Slow,
    /// Writes arrive, but their replies do not.
    LosesReplies,
    /// Deltas arrive after their writer's lease has expired.
    HoldsDeltas,
    Down,
}

/// One process. Work for an earlier one on the same host is dropped.
#[derive(Clone, Copy, Debug)]
struct Owner {
    host: usize,
    node: NodeId,
}

enum Event {
    /// Clients write to the clusters.
    Write,
    Fault(Fault),
    Work(Owner, Work),
    /// A request reaches the store, even if its sender has died.
    Request(Owner, Request),
}

impl Sim {
    fn new(setup: Setup, is_traced: bool) -> Self {
        let mut histories = Histories::default();
        let mut hosts: Vec<Host> = (0..=setup.agents).map(|_| Host::default()).collect();
        hosts[setup.agents].cluster = COPY;

        let mut queue = Queue::default();
        queue.after(Duration::ZERO, Event::Write);
        Self {
            rng: ChaCha8Rng::seed_from_u64(setup.seed),
            clusters: [Cluster::new(&mut histories, queue.now()), Cluster::default()],
            queue,
            histories,
            store: Store::default(),
            replica: Replica::default(),
            hosts,
            ledger: Ledger::default(),
            violation: None,
            trace: is_traced.then(Vec::new),
            setup,
        }
    }

    fn now(&self) -> Moment {
        self.queue.now()
    }

    fn run_for(&mut self, span: Duration) {
        let end = self.now() + span;
        while self.violation.is_none()
            && let Some(event) = self.queue.next(end)
        {
            match event {
                Event::Write => self.write(),
                Event::Fault(fault) => faults::inject(self, fault),
                Event::Work(owner, work) => self.deliver(owner, work),
                Event::Request(owner, request) => store::serve(self, owner, request),
            }
        }
    }

    fn write(&mut self) {
        let now = self.now();
        for cluster in &mut self.clusters {
            cluster.write(self.rng.random_range(1..=5), self.setup.compaction_age, now);
        }
        invariants::check_periodically(self);
        self.queue.after(self.setup.poll_interval, Event::Write);
    }

    fn deliver(&mut self, owner: Owner, work: Work) {
        let host = &mut self.hosts[owner.host];
        let Some(mut process) = host.process.take_if(|process| process.owner.node == owner.node) else { return };

        if let Some(deferred) = &mut host.frozen {
            deferred.push(work);
        } else {
            process.handle(self, work);
            invariants::check_health(self, &process);
        }
        self.hosts[owner.host].process = (!process.has_exited).then_some(process);
    }

    fn start_agent(&mut self, host: usize) {
        if self.hosts[host].process.is_none() {
            self.hosts[host].process = Some(Box::new(Process::start(self, host)));
        }
    }

    fn original_hosts(&self) -> &[Host] {
        &self.hosts[..self.setup.agents]
    }

    fn reaches_store(&self, host: usize) -> bool {
        self.hosts[host].link != Link::Down && !self.store.is_down
    }

    fn millis(&mut self, range: Range<u64>) -> Duration {
        Duration::from_millis(self.rng.random_range(range))
    }

    /// Returns how long a small request to the store takes in one direction.
    fn latency(&mut self, host: usize) -> Duration {
        self.millis(if self.hosts[host].link == Link::Slow { 100..3_000 } else { 2..30 })
    }

    /// Returns how long it takes to transfer or to check the database.
    fn transfer_time(&mut self, host: usize) -> Duration {
        let factor = if self.hosts[host].link == Link::Slow { 4.0 } else { 1.0 };
        self.setup.transfer_time.mul_f64(factor * self.rng.random_range(0.8..1.2))
    }

    /// Returns how long it takes to read all of a member's keys.
    fn scan_time(&self) -> Duration {
        self.setup.transfer_time / 4
    }

    fn is(&self, mutant: Mutant) -> bool {
        self.setup.mutant == Some(mutant)
    }

    fn note(&mut self, line: impl FnOnce() -> String) {
        if let Some(trace) = &mut self.trace {
            trace.push(format!("{:?} {}", self.queue.now(), line()));
        }
    }

    fn breach(&mut self, guarantee: &str, why: &str) {
        self.note(|| format!("{guarantee} is broken: {why}"));
        self.violation.get_or_insert_with(|| format!("{guarantee}: {why}"));
    }
}
