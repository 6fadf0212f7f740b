//! Generates a random fault schedule from the seed.

use super::Fault;
use crate::sim::{Event, Sim};
use crate::store::Access;
use e2d_core::operator::RequestKind;
use rand::RngExt;
use std::time::Duration;

/// A list of faults, each with the delay after which it is injected.
pub type Drawn = Vec<(Duration, Fault)>;

/// The start time of a fault, and two possible times for its repair.
#[derive(Clone, Copy, Debug)]
pub struct Span {
    /// The start time.
    pub at: Duration,
    /// The end time of a short fault.
    pub short: Duration,
    /// The end time of a long fault.
    pub long: Duration,
}

/// Schedules random faults that start between `from` and `from + span`.
pub fn schedule(sim: &mut Sim, from: Duration, span: Duration) {
    let count = sim.rng.random_range(2..9);
    for _ in 0..count {
        let at = from + sim.millis(0, span.as_millis() as u64);
        let times = Span { at, short: at + sim.millis(500, 30_000), long: at + sim.millis(5_000, 60_000) };
        let h = sim.rng.random_range(0..sim.setup.size);
        let drawn =
            if sim.rng.random_bool(0.25) { environment_fault(sim, h, times) } else { random_fault(sim, h, times) };
        enqueue(sim, drawn);
    }
    // Every third seed also has operator requests.
    if sim.setup.mutant.is_none() && sim.setup.seed % 3 == 1 {
        let at = from + sim.millis(0, span.as_millis() as u64);
        let drawn = operator_requests(sim, at);
        enqueue(sim, drawn);
    }
    if sim.setup.mutant.is_none() && sim.setup.seed % 13 < 4 {
        let at = from + sim.millis(0, span.as_millis() as u64);
        let loss = if sim.rng.random_bool(0.7) { Fault::LoseDelta } else { Fault::LoseSnapshot };
        enqueue(sim, vec![(at, loss)]);
    }
}

/// Picks cluster-wide operator requests, regardless of the other faults.
fn operator_requests(sim: &mut Sim, at: Duration) -> Drawn {
    let hosts = sim.hosts.len();
    let (h, other) = (sim.rng.random_range(0..hosts), sim.rng.random_range(0..hosts));
    let later = at + sim.millis(200, 40_000);
    match sim.rng.random_range(0..6) {
        0..3 => {
            vec![(at, Fault::Request(h, RequestKind::Pause, 3)), (later, Fault::Request(other, RequestKind::Resume, 3))]
        }
        3 => vec![(at, Fault::Request(h, RequestKind::Recover, 3))],
        4 => vec![(at, Fault::RequestRestore(h))],
        _ => vec![(at, Fault::Request(h, RequestKind::Pause, 3)), (later, Fault::RequestRestore(other))],
    }
}

/// Adds faults to the event queue.
pub fn enqueue(sim: &mut Sim, drawn: Drawn) {
    for (when, fault) in drawn {
        sim.queue.after(when, Event::Fault(fault));
    }
}

/// Picks a random fault of a process, machine, link or the store. It affects host `h`, or all hosts.
pub(crate) fn random_fault(sim: &mut Sim, h: usize, times: Span) -> Drawn {
    match sim.rng.random_range(0..4) {
        0 => process_fault(sim, h, times),
        1 => machine_fault(sim, h, times),
        2 => network_fault(sim, h, times),
        _ => store_fault(sim, h, times),
    }
}

/// Faults of the cloud and of the data: replaced machines, termination notices, a duplicate network, divergence.
fn environment_fault(sim: &mut Sim, h: usize, Span { at, short, long }: Span) -> Drawn {
    match sim.rng.random_range(0..12) {
        0 => vec![(at, Fault::Replace(h))],
        1 => on_all_hosts(sim, |n| vec![(at, Fault::Replace(n))]),
        2 => vec![(at, Fault::Terminate(h))],
        3 | 4 => crate::termination::notices(sim, at, sim.setup.size),
        5 | 6 => vec![(at, Fault::Rehearse)],
        7 => vec![(at, Fault::Idle(true)), (short, Fault::Rehearse), (short.max(long), Fault::Idle(false))],
        8 => vec![(at, Fault::Ec2Outage(true)), (long, Fault::Ec2Outage(false))],
        9 if sim.setup.size > 1 => vec![(at, Fault::StrandLeader(sim.millis(2_000, 8_000)))],
        10 if sim.setup.size > 1 => vec![(at, Fault::Diverge(h))],
        _ => vec![(at, Fault::HashGlitch(h))],
    }
}

fn process_fault(sim: &mut Sim, h: usize, Span { at, short, long }: Span) -> Drawn {
    let second = Duration::from_secs(1);
    match sim.rng.random_range(0..9) {
        0 | 1 => vec![(at, Fault::KillE2d(h)), (short, Fault::StartE2d(h))],
        2 => vec![(at, Fault::KillEtcd(h))],
        3 => (0..10).map(|n| (at + second * n * 2, Fault::KillEtcd(h))).collect(),
        4 => vec![(at, Fault::StopE2d(h)), (short, Fault::StartE2d(h))],
        5 => on_all_hosts(sim, |n| vec![(at, Fault::StopE2d(n)), (short, Fault::StartE2d(n))]),
        6 => (0..6)
            .flat_map(|n| [(at + second * n * 4, Fault::KillE2d(h)), (at + second * (n * 4 + 2), Fault::StartE2d(h))])
            .collect(),
        7 => vec![(at, Fault::Freeze(h)), (long, Fault::Thaw(h))],
        _ => vec![(at, Fault::FreezeLeader(long.saturating_sub(at)))],
    }
}

fn machine_fault(sim: &mut Sim, h: usize, Span { at, short, long }: Span) -> Drawn {
    let second = Duration::from_secs(1);
    let other = other_than(sim, h);
    match sim.rng.random_range(0..15) {
        0 | 1 => vec![(at, Fault::PowerOff(h)), (short, Fault::PowerOn(h))],
        2 => vec![(at, Fault::PowerOff(h)), (long, Fault::PowerOn(h))],
        3 | 4 => vec![(at, Fault::Wipe(h))],
        5 => vec![(at, Fault::Wipe(h)), (at, Fault::Wipe(other))],
        6 => on_all_hosts(sim, |n| vec![(at, Fault::Wipe(n))]),
        7 => on_all_hosts(sim, |n| vec![(at, Fault::TearRestore(n)), (at, Fault::Wipe(n))]),
        8 => on_all_hosts(sim, |n| {
            vec![(at, Fault::PowerOff(n)), (short + second * u32::try_from(n).unwrap_or(0), Fault::PowerOn(n))]
        }),
        9 => vec![(at, Fault::Copy(h)), (at + second * 40, Fault::SetBack(h))],
        10 => vec![(at, Fault::Copy(h)), (short, Fault::SetBack(h))],
        11 | 12 if sim.hosts.len() > 1 => {
            let to = (h + 1 + sim.rng.random_range(0..sim.hosts.len() - 1)) % sim.hosts.len();
            vec![(at, Fault::Clone(h, to))]
        }
        13 if sim.hosts.len() > sim.setup.size + sim.ledger.leaving => {
            sim.ledger.leaving += 1;
            vec![(at, Fault::Gone(h))]
        }
        _ => vec![(at, Fault::Damage(h))],
    }
}

fn network_fault(sim: &mut Sim, h: usize, Span { at, short, long }: Span) -> Drawn {
    let other = other_than(sim, h);
    let others: Vec<usize> = (0..sim.hosts.len()).filter(|n| *n != h).collect();
    match sim.rng.random_range(0..8) {
        0 => vec![(at, Fault::Cut(h, other)), (long, Fault::Heal)],
        1 | 2 => {
            let both = |n: usize| [(at, Fault::Cut(h, n)), (at, Fault::Cut(n, h))];
            others.into_iter().flat_map(both).chain([(long, Fault::Heal)]).collect()
        }
        3 => vec![(at, Fault::DeafLeader), (long, Fault::Heal)],
        4 => vec![(at, Fault::MuteLeader), (long, Fault::Heal)],
        5 => vec![(at, Fault::BlockGossip(h)), (long, Fault::Heal)],
        6 => vec![(at, Fault::BlockRaft(h)), (long, Fault::Heal)],
        _ => vec![(at, Fault::Loss(20)), (short, Fault::Loss(0))],
    }
}

fn store_fault(sim: &mut Sim, h: usize, Span { at, short, long }: Span) -> Drawn {
    let with_access =
        |n: usize, access: Access| vec![(at, Fault::Store(n, access)), (long, Fault::Store(n, Access::Open))];
    match sim.rng.random_range(0..12) {
        0..3 => on_all_hosts(sim, |n| with_access(n, Access::Down)),
        3 => with_access(h, Access::Denied),
        4 => with_access(h, Access::Down),
        5 => with_access(h, Access::Slow),
        6 => on_all_hosts(sim, |n| with_access(n, Access::Slow)),
        7 => vec![(at, Fault::Lossy(h, true)), (long, Fault::Lossy(h, false))],
        8 => on_all_hosts(sim, |n| vec![(at, Fault::Stale(n, true)), (long, Fault::Stale(n, false))]),
        9 => vec![(at, Fault::DeleteLineage)],
        10 => vec![(at, Fault::CorruptSnapshots)],
        _ => on_all_hosts(sim, |n| vec![(at, Fault::Hold(n, true)), (short, Fault::Hold(n, false))]),
    }
}

fn on_all_hosts(sim: &Sim, faults: impl Fn(usize) -> Drawn) -> Drawn {
    (0..sim.hosts.len()).flat_map(faults).collect()
}

/// Returns another of the first `size` hosts, or `h` itself in a single-member cluster.
fn other_than(sim: &mut Sim, h: usize) -> usize {
    (h + 1 + sim.rng.random_range(0..sim.setup.size.max(2) - 1)) % sim.setup.size
}
