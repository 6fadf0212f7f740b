//! Scenarios in which one epoch has two histories: its disks are rolled back, or a copy of them takes writes.
//!
//! Each runs with addresses and with names, and with frequent and with rare snapshots.

use crate::faults::Fault;
use crate::faults::schedule::Drawn;
use crate::host::{Host, Volume};
use crate::sim::{Event, Sim};
use crate::store::Access;
use rand::RngExt;
use std::time::Duration;

/// Long enough for a wrong status to breach S32.
const OBSERVATION: Duration = Duration::from_secs(100);

fn on_all(sim: &Sim, at: Duration, fault: impl Fn(usize) -> Fault) -> Drawn {
    (0..sim.setup.hosts).map(|h| (at, fault(h))).collect()
}

fn store_outage(sim: &Sim, from: Duration, to: Duration) -> Drawn {
    [on_all(sim, from, |h| Fault::Store(h, Access::Down)), on_all(sim, to, |h| Fault::Store(h, Access::Open))].concat()
}

/// Starts a copy of each host in a duplicate network.
pub(crate) fn clone_all(sim: &mut Sim, except: Option<usize>) {
    for original in (0..sim.setup.hosts).filter(|h| Some(*h) != except) {
        let Host { volume, peer_url, .. } = &sim.hosts[original];
        let (volume, peer_url) = (Volume { rolled_back: true, ..volume.clone() }, peer_url.clone());
        sim.ledger.copied.extend(volume.data.as_ref().map(|disk| disk.cluster));

        let copy = sim.hosts.len();
        sim.hosts.push(Host { volume, is_duplicate: true, peer_url, ..Host::new(original) });
        let delay = sim.millis(0, 4_000);
        sim.queue.after(delay, Event::Fault(Fault::PowerOn(copy)));
    }
}

/// Rolls back all disks. During a store outage, etcd can pass the backups' revision before e2d has seen them.
pub(crate) fn rollback(sim: &mut Sim) -> Drawn {
    let saved_at = sim.millis(40_000, 50_000);
    let at = saved_at + sim.millis(2_000, 15_000);
    let mut drawn = [on_all(sim, saved_at, Fault::Copy), on_all(sim, at, Fault::SetBack)].concat();

    if sim.rng.random_bool(0.5) {
        let outage = sim.millis(5_000, 45_000);
        drawn.extend(store_outage(sim, at, at + outage));
    }
    let next = at + sim.millis(3_000, 70_000);
    drawn.extend(aftermath(sim, next));
    drawn
}

/// Cuts the cluster off from the store, starts a copy, and gives the store back while both take writes.
pub(crate) fn site_failover(sim: &mut Sim) -> Drawn {
    let cut_at = sim.millis(40_000, 50_000);
    let cloned_at = cut_at + sim.millis(0, 10_000);
    let back_at = cloned_at + sim.millis(5_000, 60_000);

    let mut drawn = store_outage(sim, cut_at, back_at);
    drawn.push((cloned_at, Fault::CloneAll(None)));
    drawn.extend(copy_aftermath(sim, back_at));
    drawn
}

/// Starts a copy beside the cluster, which may be idle. One member of either may be down.
pub(crate) fn writing_copy(sim: &mut Sim) -> Drawn {
    let at = sim.millis(50_000, 60_000);
    let (size, h) = (sim.setup.size, sim.rng.random_range(0..sim.setup.size));

    let lacks_member = size > 1 && sim.rng.random_bool(0.3);
    let mut drawn = vec![(at, Fault::CloneAll(lacks_member.then_some(h)))];
    if size > 1 && sim.rng.random_bool(0.5) {
        drawn.push((at.saturating_sub(sim.millis(0, 5_000)), Fault::StopE2d(h)));
        drawn.push((at + sim.millis(10_000, 60_000), Fault::StartE2d(h)));
    }
    if sim.rng.random_bool(0.6) {
        drawn.push((at.saturating_sub(Duration::from_secs(8)), Fault::Idle(true)));
        drawn.push((at + sim.millis(2_000, 60_000), Fault::Idle(false)));
    }
    drawn.extend(copy_aftermath(sim, at));
    drawn
}

/// Restarts the copy or stops it gracefully, or leaves it running.
fn copy_aftermath(sim: &mut Sim, since: Duration) -> Drawn {
    let at = since + sim.millis(1_000, 40_000);
    let restart =
        [(at, Fault::OnCopies(Fault::KillE2d)), (at + sim.millis(200, 3_000), Fault::OnCopies(Fault::StartE2d))];
    let stop = (at + sim.millis(3_000, 15_000), Fault::OnCopies(Fault::StopE2d));

    let mut drawn = match sim.rng.random_range(0..4) {
        0 => vec![],
        1 => vec![stop],
        2 => restart.to_vec(),
        _ => [&restart[..], &[stop]].concat(),
    };
    drawn.push((at + OBSERVATION, Fault::Heal));
    drawn
}

/// Stops the cluster and restores it, puts it into a crash loop, or leaves it running.
fn aftermath(sim: &mut Sim, at: Duration) -> Drawn {
    let mut drawn = match sim.rng.random_range(0..4) {
        0 => [on_all(sim, at, Fault::StopE2d), on_all(sim, at + Duration::from_secs(35), Fault::Wipe)].concat(),
        1 => on_all(sim, at, Fault::Wipe),
        2 => {
            let period = sim.millis(4_000, 15_000);
            let crash =
                |n| [on_all(sim, at + period * n, Fault::PowerOff), on_all(sim, at + period * n, Fault::PowerOn)];
            (0..4).flat_map(crash).flatten().collect()
        }
        _ => vec![],
    };
    drawn.push((at + OBSERVATION, Fault::Heal));
    drawn
}
