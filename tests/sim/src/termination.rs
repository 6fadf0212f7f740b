//! Termination notices: a host drains as the daemon would, and a new machine then takes its address.

use crate::faults::Fault;
use crate::faults::schedule::Drawn;
use crate::host::Host;
use crate::mutants::Mutant;
use crate::sim::{Event, Sim};
use e2d_core::lifecycle::{self, Delay};
use e2d_core::observe::Seen;
use e2d_core::quorum;
use rand::RngExt;
use std::time::Duration;

/// How long the lifecycle hook holds an instance.
const GRACE: Duration = Duration::from_mins(4);
/// How long a member without a successor waits for quorum's sake (S4).
const WAITS_FOR: Duration = Duration::from_mins(3);
/// How long a fault may distort what nodes know of each other.
const SETTLE: Duration = Duration::from_secs(15);
/// How long a member's failure may go unnoticed (S4).
const UNNOTICED: Duration = Duration::from_secs(5);

/// Terminates up to `most` of the first hosts, within the time that polling IMDS takes.
pub(crate) fn notices(sim: &mut Sim, at: Duration, most: usize) -> Drawn {
    let (size, spread) = (sim.setup.size, [1, 200, 3_000][sim.rng.random_range(0..3)]);
    let (first, count) = (sim.rng.random_range(0..size), sim.rng.random_range(size.min(2)..=most));
    (0..count).map(|n| (at + sim.millis(0, spread), Fault::Terminate((first + n) % size))).collect()
}

/// Passes the host's notice to its process, and stops the process when it is its turn.
pub(crate) fn follow(sim: &mut Sim, h: usize) {
    let host = &mut sim.hosts[h];
    let (Some(at), Some(process)) = (host.terminating, &mut host.process) else { return };
    let remaining = GRACE.saturating_sub(sim.queue.now().since(at));
    let world = &mut process.world;
    world.terminating.get_or_insert(Seen { value: remaining, at: world.now });
    let skips_turns = sim.setup.mutant == Some(Mutant::TerminationSkipsTurns);
    let waits = lifecycle::delay(world)
        .is_some_and(|delay| !skips_turns || !matches!(delay, Delay::Announcing | Delay::Turn(_)));
    if !waits && !std::mem::replace(&mut world.stopping, true) {
        sim.note(|| format!("host{h} stops for its termination"));
        check_quorum(sim, h);
        let now = sim.queue.now();
        if now.since(sim.hosts[h].etcd_changed) < UNNOTICED {
            sim.ledger.left_after_failure = Some(sim.hosts[h].etcd_changed);
        }
    }
}

/// Shuts down a host whose process has drained, and deletes its disk.
pub(crate) fn drained(sim: &mut Sim, h: usize) {
    if sim.hosts[h].terminating.is_some() {
        sim.hosts[h].is_terminated = true;
        crate::faults::wipe(sim, h);
        let delay = sim.millis(3_000, 30_000);
        sim.queue.after(delay, Event::Fault(Fault::Replace(h)));
    }
}

/// S4: terminations alone never take the quorum from a voter that stays. Not checked: terminations during other faults
/// of the network or the hosts, which can hide a notice or the voter.
fn check_quorum(sim: &mut Sim, h: usize) {
    let now = sim.queue.now();
    let Some(voters) = sim.serving(h).map(crate::raft::Applied::voters) else { return };
    let is_voter = |host: &&Host| host.volume.data.as_ref().is_some_and(|disk| voters.contains(&disk.member));
    let has_left =
        |host: &Host| host.terminating.is_some() && host.process.as_ref().is_some_and(|process| process.world.stopping);
    let is_steady = |host: &Host| {
        let uptime = host.process.as_ref().map(|process| process.world.now.since(process.world.listening_since));
        let changed = host.changed.max(host.etcd_changed);
        host.runs() && host.etcd.is_some() && now.since(changed) >= SETTLE && uptime.is_some_and(|up| up >= SETTLE)
    };
    let hosts: Vec<&Host> = sim.hosts.iter().filter(is_voter).collect();
    let is_calm = sim.network.is_whole()
        && now.since(sim.network.changed) >= SETTLE
        && hosts.len() + sim.hosts.iter().filter(|host| host.is_terminated).count() >= voters.len()
        && sim.ledger.left_after_failure.is_none_or(|failed| now.since(failed) >= UNNOTICED)
        && is_steady(&sim.hosts[h])
        && hosts.iter().all(|host| has_left(host) || is_steady(host));
    let remaining = hosts.iter().filter(|host| !has_left(host)).count();
    let has_survivor = hosts.iter().any(|host| host.terminating.is_none());
    let is_early = sim.hosts[h].terminating.is_some_and(|at| now.since(at) < WAITS_FOR);
    if is_calm && has_survivor && is_early && !quorum::reached(remaining, voters.len()) {
        sim.breach("S4", &format!("host{h} stops for its termination, leaving {remaining} of {} voters", voters.len()));
    }
}
