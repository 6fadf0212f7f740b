//! The faults, and when each scenario has them.

use super::etcd::{Cluster, MEMBERS};
use super::process::Work;
use super::{COPY, Event, Link, ORIGINAL, Scenario, Sim, invariants};
use rand::RngExt;
use rand::seq::IndexedRandom;
use std::ops::Range;
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub(super) enum Fault {
    /// The agent on a host is started, killed, stopped with SIGTERM, or suspended.
    Start(usize),
    Kill(usize),
    Stop(usize),
    Freeze(usize, bool),
    Link(usize, Link),
    DiskFull(usize, bool),

    /// The store is unreachable, or its share is unmounted.
    StoreDown(bool),
    StoreFull(bool),
    EmptyStore,
    LoseDelta,
    LoseSnapshot,
    ReplicaDown(bool),

    StopEtcd,
    StartEtcd,
    /// etcd stops, and its data is replaced.
    Restore(Source),
    Partition(usize, bool),
    Corrupt(usize),
    /// etcd compacts up to its current revision.
    Compact,
    Idle(usize, bool),
    /// A second cluster starts, with the same IDs and an agent for the same store.
    Copy(Source),
    EndCopy,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Source {
    LatestBackup { has_bump: bool },
    OlderState { has_bump: bool },
    Nothing,
    Disks,
}

pub(super) fn inject(sim: &mut Sim, fault: Fault) {
    sim.note(|| format!("-- {fault:?}"));
    let now = sim.now();
    sim.ledger.last_fault_at = now;
    let has_copy = sim.clusters[COPY].is_running;
    let original = &mut sim.clusters[ORIGINAL];

    match fault {
        Fault::Start(host) if sim.hosts[host].cluster == COPY && !has_copy => {}
        Fault::Start(host) => sim.start_agent(host),
        Fault::Kill(host) => (sim.hosts[host].process, sim.hosts[host].frozen) = (None, None),
        Fault::Stop(host) => send(sim, host, [Work::Stop]),
        Fault::Freeze(host, true) if sim.hosts[host].process.is_some() => {
            sim.hosts[host].frozen.get_or_insert_default();
        }
        Fault::Freeze(host, _) => {
            let deferred = sim.hosts[host].frozen.take();
            send(sim, host, deferred.unwrap_or_default());
        }
        Fault::Link(host, link) => sim.hosts[host].link = link,
        Fault::DiskFull(host, is_full) => sim.hosts[host].is_disk_full = is_full,

        Fault::StoreDown(is_down) => sim.store.is_down = is_down,
        Fault::StoreFull(is_full) => sim.store.is_full = is_full,
        Fault::EmptyStore | Fault::LoseDelta | Fault::LoseSnapshot => damage_store(sim, fault),
        Fault::ReplicaDown(is_down) => sim.replica.is_down = is_down,

        Fault::StopEtcd => original.stop(now),
        Fault::StartEtcd => original.is_running = true,
        Fault::Restore(source) => {
            sim.clusters[ORIGINAL] = restored(sim, source);
            sim.clusters[ORIGINAL].stop(now);
        }
        Fault::Partition(member, is_partitioned) => original.members[member].is_partitioned = is_partitioned,
        // Two corrupt members could outvote the third, and an agent with one endpoint cannot ask it.
        Fault::Corrupt(_)
            if !sim.setup.has_all_endpoints || original.members.iter().any(|member| member.is_corrupt) => {}
        Fault::Corrupt(member) => {
            original.members[member].is_corrupt = true;
            sim.ledger.histories += 1;
        }
        Fault::Compact => original.compacted = original.keys.revision,
        Fault::Idle(cluster, is_idle) => sim.clusters[cluster].is_idle = is_idle,

        Fault::Copy(_) if has_copy => {}
        Fault::Copy(source) => {
            sim.clusters[COPY] = restored(sim, source);
            sim.start_agent(sim.setup.agents);
        }
        Fault::EndCopy => {
            sim.clusters[COPY].stop(now);
            sim.hosts[sim.setup.agents] = super::Host { cluster: COPY, ..super::Host::default() };
            sim.ledger.forget_copy();
        }
    }
}

fn send(sim: &mut Sim, host: usize, work: impl IntoIterator<Item = Work>) {
    let Some(owner) = sim.hosts[host].process.as_ref().map(|process| process.owner) else { return };
    work.into_iter().for_each(|work| sim.queue.after(Duration::ZERO, Event::Work(owner, work)));
}

fn damage_store(sim: &mut Sim, fault: Fault) {
    match fault {
        Fault::LoseDelta => {
            let lost = sim.store.deltas.keys().nth_back(sim.rng.random_range(0..4)).copied();
            sim.store.deltas.retain(|name, _| Some(*name) != lost);
        }
        Fault::LoseSnapshot => drop(sim.store.snapshots.pop()),
        _ => {
            sim.store.empty();
            sim.ledger.on_store_emptied(sim.queue.now());
        }
    }
    sim.store.reindex(&sim.histories);
    sim.ledger.damaged_at = Some(sim.now());
    invariants::on_objects_lost(sim);
}

/// Returns a running cluster with other data than the original has from now on.
fn restored(sim: &mut Sim, source: Source) -> Cluster {
    let (now, age) = (sim.now(), sim.millis(5_000..200_000));
    let original = &sim.clusters[ORIGINAL];
    let mut cluster = original.clone_disks(&mut sim.histories);
    sim.ledger.histories += 1;

    let (keys, has_bump) = match source {
        Source::LatestBackup { has_bump } => (sim.store.latest.map(|latest| latest.keys), has_bump),
        Source::OlderState { has_bump } => (Some(original.keys_at(now - age)), has_bump),
        Source::Nothing => (None, false),
        Source::Disks => return cluster,
    };
    cluster.restore(&mut sim.histories, keys, has_bump, now);
    cluster
}

/// Ends every fault that can end. Lost objects stay lost, and a corrupt member stays corrupt.
pub(super) fn clear(sim: &mut Sim) {
    let common = [Fault::StoreDown(false), Fault::StoreFull(false), Fault::ReplicaDown(false), Fault::EndCopy];
    let etcd = [Fault::StartEtcd, Fault::Idle(ORIGINAL, false)];
    let members = (0..MEMBERS).map(|member| Fault::Partition(member, false));
    let hosts = (0..sim.setup.agents)
        .flat_map(|host| [Fault::Freeze(host, false), Fault::Link(host, Link::Fast), Fault::DiskFull(host, false)]);

    common.into_iter().chain(etcd).chain(members).chain(hosts).for_each(|fault| inject(sim, fault));
}

/// Schedules one round of the scenario's faults, and returns how long it lasts.
pub(super) fn schedule(sim: &mut Sim) -> Duration {
    let scenario = sim.setup.scenario;
    let mut round = Round { sim, end: Duration::ZERO };

    match scenario {
        Scenario::Random => (0..round.sim.rng.random_range(1..12)).for_each(|_| round.random_fault()),
        Scenario::Rehearsal => {
            let source = round.source(true);
            round.add(150..200, Fault::Copy(source));
            round.during(300..320, 1..5, Fault::Kill, Fault::Start, round.sim.setup.agents..round.sim.setup.agents + 1);
            round.restart_agents(300..320, 30..90);
        }
        Scenario::IdleOriginal => {
            round.add(100..110, Fault::Idle(ORIGINAL, true));
            round.add(150..200, Fault::Copy(Source::Disks));
            round.add(200..210, Fault::Idle(COPY, false));
            round.restart_agents(400..420, 30..90);
        }
        Scenario::LateDelta => {
            let (hold, release) = (|host| Fault::Link(host, Link::HoldsDeltas), |host| Fault::Link(host, Link::Fast));
            round.during(200..201, 8..9, hold, release, 0..round.sim.setup.agents);
            round.add(207..208, Fault::Restore(Source::LatestBackup { has_bump: false }));
            round.add(210..215, Fault::StartEtcd);
        }
        Scenario::ThinUplink => round.restart_agents(0..300, 1..30),
        Scenario::FastCompaction => {
            (1..=12).for_each(|i| round.restart_agents(i * 120..i * 120 + 10, 25..35));
            round.last_until(2700);
        }
        Scenario::FullStore => {
            round.add(700..800, Fault::StoreFull(true));
            round.add(2400..2500, Fault::StoreFull(false));
        }
        Scenario::CatchUp => {
            round.add(150..160, Fault::StoreDown(true));
            round.add(400..500, Fault::StoreDown(false));
            round.during(
                380..390,
                300..400,
                |host| Fault::Link(host, Link::Slow),
                |host| Fault::Link(host, Link::Fast),
                0..round.sim.setup.agents,
            );
        }
        Scenario::CorruptMember => {
            let member = round.sim.rng.random_range(0..MEMBERS);
            let at = if round.sim.rng.random_bool(0.25) { Duration::ZERO } else { round.draw(150..200) };
            round.add_at(at, Fault::Corrupt(member));
            if round.sim.rng.random() {
                round.restart_agents(200..400, 1..10);
            } else {
                round.add(600..700, Fault::Compact);
            }
        }
        Scenario::Restores => {
            for (at, source) in [(200, Source::Nothing), (400, Source::OlderState { has_bump: false })] {
                round.add(at..at + 10, Fault::Restore(source));
                round.add(at + 20..at + 30, Fault::StartEtcd);
            }
            round.last_until(1500);
        }
        Scenario::EmptiedStore if round.sim.rng.random() => round.empty_store_without_replica(),
        Scenario::EmptiedStore => {
            round.add(200..260, Fault::EmptyStore);
            round.restart_agents(200..260, 1..10);
        }
    }
    round.end + Duration::from_secs(1)
}

/// Times are in seconds from the start of the round.
struct Round<'a> {
    sim: &'a mut Sim,
    end: Duration,
}

impl Round<'_> {
    fn draw(&mut self, seconds: Range<u64>) -> Duration {
        self.sim.millis(seconds.start * 1_000..seconds.end * 1_000)
    }

    fn add(&mut self, at: Range<u64>, fault: Fault) {
        let at = self.draw(at);
        self.add_at(at, fault);
    }

    /// Gives backups the time to expire.
    fn last_until(&mut self, second: u64) {
        self.end = self.end.max(Duration::from_secs(second));
    }

    fn add_at(&mut self, at: Duration, fault: Fault) {
        self.end = self.end.max(at);
        self.sim.queue.after(at, Event::Fault(fault));
    }

    fn during(
        &mut self,
        at: Range<u64>,
        length: Range<u64>,
        begin: fn(usize) -> Fault,
        end: fn(usize) -> Fault,
        hosts: Range<usize>,
    ) {
        for host in hosts {
            let (at, length) = (self.draw(at.clone()), self.draw(length.clone()));
            self.add_at(at, begin(host));
            self.add_at(at + length, end(host));
        }
    }

    fn restart_agents(&mut self, at: Range<u64>, downtime: Range<u64>) {
        self.during(at, downtime, Fault::Kill, Fault::Start, 0..self.sim.setup.agents);
    }

    /// The first agent misses an epoch, and is the first to find the store empty.
    fn empty_store_without_replica(&mut self) {
        self.add(150..160, Fault::Kill(0));
        self.add(170..180, Fault::Restore(Source::Nothing));
        self.add(180..190, Fault::StartEtcd);

        self.during(400..410, 60..90, Fault::Kill, Fault::Start, 1..self.sim.setup.agents);
        self.add(410..420, Fault::ReplicaDown(true));
        self.add(420..430, Fault::EmptyStore);
        self.add(430..440, Fault::Start(0));
        self.add(500..600, Fault::ReplicaDown(false));
    }

    fn source(&mut self, is_copy: bool) -> Source {
        let has_bump = self.sim.rng.random();
        let other = if is_copy && self.sim.rng.random() { Source::Disks } else { Source::Nothing };
        let sources = [Source::LatestBackup { has_bump }, Source::OlderState { has_bump }, other];
        sources.choose(&mut self.sim.rng).copied().unwrap_or(other)
    }

    fn random_fault(&mut self) {
        let at = self.draw(0..400);
        let length = if self.sim.rng.random() { self.draw(1..20) } else { self.draw(20..200) };
        let host = self.sim.rng.random_range(0..=self.sim.setup.agents);
        let member = self.sim.rng.random_range(0..MEMBERS);
        let cluster = self.sim.hosts[host].cluster;
        let (restored, copied) = (self.source(false), self.source(true));
        let link = |link| (Fault::Link(host, link), Some(Fault::Link(host, Link::Fast)));

        let faults = [
            (Fault::Kill(host), Some(Fault::Start(host))),
            (Fault::Stop(host), Some(Fault::Start(host))),
            (Fault::Freeze(host, true), Some(Fault::Freeze(host, false))),
            link(Link::Slow),
            link(Link::LosesReplies),
            link(Link::HoldsDeltas),
            link(Link::Down),
            (Fault::DiskFull(host, true), Some(Fault::DiskFull(host, false))),
            (Fault::StoreDown(true), Some(Fault::StoreDown(false))),
            (Fault::StoreFull(true), Some(Fault::StoreFull(false))),
            (Fault::EmptyStore, None),
            (Fault::LoseDelta, None),
            (Fault::LoseSnapshot, None),
            (Fault::ReplicaDown(true), Some(Fault::ReplicaDown(false))),
            (Fault::StopEtcd, Some(Fault::StartEtcd)),
            (Fault::Restore(restored), Some(Fault::StartEtcd)),
            (Fault::Partition(member, true), Some(Fault::Partition(member, false))),
            (Fault::Corrupt(member), None),
            (Fault::Compact, None),
            (Fault::Idle(cluster, true), Some(Fault::Idle(cluster, false))),
            (Fault::Copy(copied), None),
        ];
        let Some((begin, end)) = faults.choose(&mut self.sim.rng).copied() else { return };

        self.add_at(at, begin);
        if let Some(end) = end {
            self.add_at(at + length, end);
        }
        self.end = self.end.max(at + length);
    }
}
