//! Faults of hosts that are Pods of a `StatefulSet`, whose members are known by name.
//!
//! Powering such a host off deletes its Pod. A force-deleted Pod loses its name but keeps running, and a new host takes
//! its place.

use crate::dns;
use crate::faults::schedule::{self, Drawn};
use crate::faults::{Fault, exemptions};
use crate::host::{Host, Volume};
use crate::sim::{Event, Sim};
use rand::RngExt;
use std::time::Duration;

/// The volume of the Pod that replaces a force-deleted one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NewVolume {
    Empty,
    Copy,
    /// A copy of e2d's files, without etcd's.
    WithoutData,
}

/// Which hosts the force-deleted Pods can no longer reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Isolation {
    FromAll,
    FromSuccessors,
}

/// Returns the host of the Pod that has an ordinal now.
fn current(sim: &Sim, ordinal: usize) -> Option<usize> {
    let url = dns::peer_url(ordinal);
    sim.hosts.iter().position(|host| host.peer_url == url && !host.is_force_deleted && !host.is_duplicate && !host.gone)
}

/// The Pod keeps running for `lifetime`.
pub(crate) fn force_delete(sim: &mut Sim, ordinal: usize, volume: NewVolume, lifetime: Duration) {
    let Some(old) = current(sim, ordinal).filter(|h| sim.hosts[*h].up) else { return };
    sim.hosts[old].is_force_deleted = true;
    dns::set_record(sim, old, None);

    let copy = Volume { rolled_back: true, quarantine: vec![], ..sim.hosts[old].volume.clone() };
    let volume = match volume {
        NewVolume::Empty => Volume::default(),
        NewVolume::Copy => copy,
        NewVolume::WithoutData => Volume { data: None, damaged: false, ..copy },
    };
    let new = sim.hosts.len();
    sim.hosts.push(Host { volume, peer_url: dns::peer_url(ordinal), ..Host::new(new) });
    sim.note(|| format!("host{new} replaces host{old}"));
    exemptions::on_disk_lost(sim);

    let delay = sim.millis(500, 12_000);
    sim.queue.after(delay, Event::Fault(Fault::PowerOn(new)));
    sim.queue.after(lifetime, Event::Fault(Fault::PowerOff(old)));
}

pub(crate) fn isolate_deleted(sim: &mut Sim, isolation: Isolation) {
    let (deleted, others): (Vec<usize>, Vec<usize>) =
        (0..sim.hosts.len()).partition(|h| sim.hosts[*h].is_force_deleted);

    for (old, other) in deleted.iter().flat_map(|old| others.iter().map(move |other| (*old, *other))) {
        if isolation == Isolation::FromAll || sim.hosts[old].peer_url == sim.hosts[other].peer_url {
            sim.network.cut(old, other, sim.queue.now());
            sim.network.cut(other, old, sim.queue.now());
        }
    }
}

/// A force-deleted Pod never starts again, and its volume is lost with it.
pub(crate) fn on_power_off(sim: &mut Sim, h: usize) {
    dns::release_address(sim, h);

    if sim.hosts[h].is_force_deleted {
        sim.hosts[h].gone = true;
        sim.ledger.overtaken_originals.remove(&h);
        exemptions::on_disk_lost(sim);
    }
}

pub(crate) fn clear_faults(sim: &mut Sim) {
    sim.dns.is_down = false;

    let deleted: Vec<usize> = (0..sim.hosts.len()).filter(|h| sim.hosts[*h].is_force_deleted).collect();
    for h in deleted {
        sim.power_off(h);
    }
}

/// Schedules the usual random faults, and some that only Pods have. Returns the length of the safety phase.
pub(crate) fn schedule_random(sim: &mut Sim) -> Duration {
    let from = Duration::from_secs(sim.rng.random_range(0..25));
    let span = Duration::from_secs(90);
    schedule::schedule(sim, from, span);

    for _ in 0..sim.rng.random_range(1..3) {
        let at = from + sim.millis(0, span.as_millis() as u64);
        let drawn = random_fault(sim, at);
        schedule::enqueue(sim, drawn);
    }
    from + span + Duration::from_mins(1)
}

fn random_fault(sim: &mut Sim, at: Duration) -> Drawn {
    let duration = sim.millis(5_000, 60_000);
    let ordinal = sim.rng.random_range(0..sim.setup.size);
    let volume =
        [NewVolume::Empty, NewVolume::Empty, NewVolume::Copy, NewVolume::WithoutData][sim.rng.random_range(0..4)];

    let mut drawn = match sim.rng.random_range(0..5) {
        0 => return vec![(at, Fault::DnsOutage(true)), (at + duration, Fault::DnsOutage(false))],
        1 => (0..sim.setup.hosts).map(|n| (at, Fault::ForceDelete(n, NewVolume::Empty, duration))).collect(),
        _ => vec![(at, Fault::ForceDelete(ordinal, volume, duration))],
    };
    if sim.rng.random_bool(0.5) {
        drawn.push((at, Fault::IsolateDeleted(Isolation::FromAll)));
    }
    drawn
}

/// Deletes one, several or all Pods, with their volumes or without. None of that needs an operator.
pub(crate) fn deletions(sim: &mut Sim) -> Drawn {
    let mut drawn = Drawn::new();

    for round in 0..3 {
        let at = Duration::from_secs(70 + 150 * round) + sim.millis(0, 4_000);
        let (first, size) = (sim.rng.random_range(0..sim.setup.size), sim.setup.size);
        let count = sim.rng.random_range(1..=size);
        let loses_all_volumes = count == size && sim.rng.random_bool(0.5);
        let loses_one_volume = sim.rng.random_bool(0.6);

        for h in (first..first + count).map(|h| h % size) {
            let is_wiped = loses_all_volumes || (loses_one_volume && h == first);
            let start = if is_wiped { Fault::Wipe(h) } else { Fault::PowerOn(h) };
            drawn.extend([(at, Fault::PowerOff(h)), (at + sim.millis(200, 6_000), start)]);
        }
    }
    drawn
}

/// Force-deletes all Pods behind a partition, or one whose successor has a copy of its volume.
pub(crate) fn force_deletions(sim: &mut Sim) -> Drawn {
    let at = Duration::from_secs(70) + sim.millis(0, 4_000);
    let lifetime = Duration::from_secs(150);
    let delete = |ordinal, volume| (at, Fault::ForceDelete(ordinal, volume, lifetime));
    let delete_all = |volume| (0..sim.setup.hosts).map(|ordinal| delete(ordinal, volume)).collect::<Drawn>();

    let (mut drawn, isolation) = match sim.setup.seed / 4 % 4 {
        0 => (delete_all(NewVolume::Empty), Isolation::FromAll),
        1 => (delete_all(NewVolume::WithoutData), Isolation::FromAll),
        2 => (vec![delete(0, NewVolume::Copy)], Isolation::FromSuccessors),
        _ => (vec![delete(0, NewVolume::Copy)], Isolation::FromAll),
    };
    drawn.push((at, Fault::IsolateDeleted(isolation)));

    // Without new deltas, only an answer shows that the Pods still run.
    if sim.setup.seed.is_multiple_of(2) {
        drawn.push((at, Fault::Idle(true)));
    }
    drawn.extend([(at + Duration::from_secs(80), Fault::Heal), (at + lifetime, Fault::Heal)]);
    drawn
}

/// Clones an idle cluster, whose backups cannot show that the copy is behind. The original later crashes and restarts,
/// which must not let the copy take over.
pub(crate) fn cloning(sim: &mut Sim) -> Drawn {
    let at = Duration::from_secs(80) + sim.millis(0, 5_000);
    let crash = at + Duration::from_secs(90);
    let mut drawn = vec![(Duration::from_secs(70), Fault::Idle(true)), (at, Fault::CloneAll(None))];

    for h in 0..sim.setup.hosts {
        drawn.extend([(crash, Fault::PowerOff(h)), (crash + sim.millis(200, 30_000), Fault::PowerOn(h))]);
    }
    drawn
}
