//! Lost objects in the backup store, and models of the daemon's audit and of its last backup at a shutdown.

use crate::actions::data::snapshot_stopped;
use crate::faults::Fault;
use crate::faults::scenarios::Scenario;
use crate::faults::schedule::Drawn;
use crate::invariants;
use crate::mutants::Mutant;
use crate::raft::Keyspace;
use crate::sim::Sim;
use crate::store::{RestorePoint, Store};
use e2d_core::base::id::Revision;
use e2d_core::base::time::Moment;
use e2d_core::observe::Proof;
use e2d_core::protocol::{audit, branches, shutdown};
use e2d_core::state::branches::BranchId;
use e2d_core::state::local_state::Membership;
use rand::RngExt;
use std::time::Duration;

/// The daemon's interval on S3.
pub(crate) const AUDIT_INTERVAL: Duration = Duration::from_mins(1);
/// Its interval while the backups are not proved.
const UNPROVED_AUDIT_INTERVAL: Duration = Duration::from_secs(5);

/// Returns the faults of the scenario. The seed selects what follows the loss.
pub(crate) fn faults(sim: &mut Sim) -> Drawn {
    let lost_at = sim.millis(35_000, 70_000);
    let soon = lost_at + sim.millis(1_000, 4_000);
    let loss = if sim.rng.random_bool(0.7) { Fault::LoseDelta } else { Fault::LoseSnapshot };
    let on_all = |at, fault: fn(usize) -> Fault| (0..sim.setup.hosts).map(move |h| (at, fault(h)));

    let mut drawn = vec![(lost_at, loss)];
    match sim.setup.seed % 4 {
        // The cluster has time to repair its backups, also under a new leader.
        0 => drawn.extend(on_all(lost_at + Duration::from_secs(100), Fault::Wipe)),
        1 => {
            drawn.push((soon, Fault::FreezeLeader(Duration::from_secs(10))));
            drawn.extend(on_all(lost_at + Duration::from_secs(130), Fault::Wipe));
        }
        // It has none, and crashes or stops.
        2 => drawn.extend(on_all(soon, Fault::Wipe)),
        _ => drawn.extend(on_all(soon, Fault::StopE2d).chain(on_all(soon + Duration::from_secs(5), Fault::Wipe))),
    }
    drawn
}

/// Deletes one of the current epoch's last three deltas.
pub(crate) fn lose_delta(sim: &mut Sim) {
    let Some(cluster) = invariants::restorable::before_loss(sim) else { return };
    let from_end = sim.rng.random_range(1..=3);
    let deltas = sim.stores[0].deltas.entry(cluster).or_default();
    if let Some(index) = deltas.len().checked_sub(from_end) {
        deltas.remove(index);
        sim.ledger.lost_deltas.insert(cluster);
    }
}

/// Hides the current epoch's latest snapshot from all listings and reads.
pub(crate) fn lose_snapshot(sim: &mut Sim) {
    let Some(cluster) = invariants::restorable::before_loss(sim) else { return };
    if let Some(snapshot) = sim.stores[0].snapshots.iter_mut().rfind(|snapshot| snapshot.cluster == cluster) {
        snapshot.damaged = true;
    }
}

/// Audits the store if the process has that duty, and an audit is due.
pub(crate) fn audit(sim: &mut Sim, h: usize) {
    let now = sim.queue.now();
    let host = &mut sim.hosts[h];
    let Some(process) = &mut host.process else { return };
    let Some(duty) = audit::duty(&process.world) else {
        process.audited_at = None;
        return;
    };

    let local_now = process.world.now;
    let is_urgent = |at: Moment| duty.snapshot_at.max(duty.compared_at) >= Some(at);
    let is_proved = branches::proof(&process.world).is_some();
    let interval = if is_proved { AUDIT_INTERVAL } else { UNPROVED_AUDIT_INTERVAL };
    let is_due = process.audited_at.is_none_or(|at| local_now.since(at) >= interval || is_urgent(at));
    let trusts_proof = is_proved && sim.setup.mutant == Some(Mutant::BackupsNeverAudited);
    if !is_due || !host.access.is_available() || trusts_proof {
        return;
    }

    let store = &sim.stores[host.store];
    let point = store.restore_point(duty.membership.cluster, now);
    let proof = match point.as_ref().zip(host.volume.data.as_ref()) {
        Some((point, disk)) => prove(store, point, &disk.applied.keys, process.branching.compacted),
        None => Proof::Inconclusive,
    };
    process.world.observe_proof(proof, store.has_other_history(duty.membership.cluster), local_now);
    process.world.observe_audit(&duty, local_now, point.map(|point| point.keys.revision));
    process.audited_at = Some(local_now);
    if audit::loss(&process.world).is_some() {
        sim.note(|| format!("host{h} finds that backups are lost"));
        sim.poll_store_now(h);
    }
}

/// Holds the checksums of a restore point against the local keys.
fn prove(store: &Store, point: &RestorePoint, keys: &Keyspace, compacted: Revision) -> Proof {
    let revision = point.keys.revision;
    match point.broken_at {
        Some(broken_at) => Proof::Fails(broken_at),
        None if revision > keys.revision => Proof::NeedsComparison(revision),
        None if revision < compacted => Proof::Inconclusive,
        None if store.checksum_at(keys, revision) == point.checksum => Proof::Holds(revision),
        None => Proof::Fails(revision),
    }
}

/// Returns the faults of a shutdown without deltas, while replacements start in another network.
pub(crate) fn slow_shutdown(sim: &mut Sim) -> Drawn {
    let stopped_at = sim.millis(40_000, 60_000);
    let replaced_at = stopped_at + sim.millis(0, 5_000);

    let mut drawn: Drawn = (0..sim.setup.hosts).map(|h| (stopped_at, Fault::StopE2d(h))).collect();
    drawn.extend([(replaced_at, Fault::Rehearse), (stopped_at + Duration::from_mins(2), Fault::Heal)]);
    drawn
}

/// Stores the final delta of a member that has stopped etcd. Returns how long the rest of a shutdown takes, or `None` if
/// the process is not shutting down.
pub(crate) fn begin_last_backup(sim: &mut Sim, h: usize) -> Option<Duration> {
    let now = sim.queue.now();
    let branching = &mut sim.hosts[h].process.as_mut().filter(|process| process.world.stopping)?.branching;
    branching.waits_for_peer_until.get_or_insert(now + branches::PEER_UPLOAD_TIMEOUT);
    (branching.awaits_peer, branching.final_attempt.0) = (false, now);

    let destination = crate::branches::final_destination(sim, h);
    let contradicts_deltas = destination.is_some_and(|destination| !sim.flush_final_delta(h, destination));
    let branching = &mut sim.hosts[h].process.as_mut()?.branching;
    (branching.final_destination, branching.contradicts_deltas) = (destination, contradicts_deltas);
    if branching.awaits_peer {
        return Some(Duration::from_millis(250));
    }

    let longest_upload = if sim.setup.scenario == Scenario::SlowShutdown { 80_000 } else { 2_500 };
    Some(if needs_snapshot(sim, h) { sim.millis(200, longest_upload) } else { Duration::ZERO })
}

/// Stores the snapshot that a shutdown may need, and records the shutdown. Returns when to continue, if it has to.
pub(crate) fn end_last_backup(sim: &mut Sim, h: usize) -> Option<Duration> {
    // The daemon retries while the store is unavailable.
    if sim.hosts[h].process.as_ref()?.branching.final_destination.is_none() {
        let rest = begin_last_backup(sim, h);
        if sim.hosts[h].process.as_ref()?.branching.awaits_peer {
            return rest;
        }
    }

    if needs_snapshot(sim, h) && sim.setup.mutant != Some(Mutant::StopWithoutSnapshot) {
        snapshot_stopped(sim, h);
        if prepare_retry(sim, h) == Some(true) {
            return begin_last_backup(sim, h);
        }
    }

    invariants::restorable::on_graceful_stop(sim, h);
    record_stop(sim, h);
    None
}

/// Returns whether another member's branch has cut off this member's snapshot, so that it starts again.
fn prepare_retry(sim: &mut Sim, h: usize) -> Option<bool> {
    let (now, local) = (sim.queue.now(), sim.hosts[h].volume.data.as_ref()?.applied.keys.revision);
    let (cluster, branch) = sim.hosts[h].process.as_ref()?.branching.final_destination?;
    let is_cut_off = !sim.store(h).history(cluster, now).contains(BranchId::nonce(branch, 0), local);

    let branching = &mut sim.hosts[h].process.as_mut()?.branching;
    let (began_at, retries) = branching.final_attempt;
    branching.waits_for_peer_until = Some(now + branches::PEER_UPLOAD_TIMEOUT + 2 * now.since(began_at));
    branching.final_attempt.1 += 1;
    Some(is_cut_off && retries < branches::FINAL_BACKUP_RETRIES)
}

fn record_stop(sim: &mut Sim, h: usize) {
    let Some(process) = &sim.hosts[h].process else { return };
    let Some((cluster, branch)) = process.branching.final_destination else { return };
    let (store, now) = (sim.hosts[h].store, sim.queue.now());
    let local = sim.hosts[h].volume.data.as_ref().map_or_default(|disk| disk.applied.keys.revision);
    let is_backed_up = sim.stores[store].latest_restorable(cluster, now).is_some_and(|keys| keys.revision >= local);
    if process.branching.contradicts_deltas {
        return;
    }

    crate::liveness::record_shutdown(sim, h);
    if is_backed_up && sim.hosts[h].access.is_available() {
        invariants::proved_backups::on_clean_stop(sim, h);
        let has_forked = sim.stores[store].branches().branches.forks().any(|fork| fork.cluster == cluster);
        if let Some(branch) = branch.filter(|_| has_forked) {
            sim.stores[store].record_reached(branch, local, now);
        }
    }
}

/// Returns the membership whose writes a stopping process must back up.
pub(crate) fn shutdown_duty(sim: &Sim, h: usize) -> Option<Membership> {
    let world = &sim.hosts[h].process.as_ref()?.world;
    if shutdown::is_adopting(world) {
        shutdown::adopted_duty(world, sim.store(h).lineage()?)
    } else {
        shutdown::duty(world)
    }
}

fn needs_snapshot(sim: &Sim, h: usize) -> bool {
    let host = &sim.hosts[h];
    let (Some(process), Some(disk)) = (&host.process, &host.volume.data) else { return false };
    let Some(membership) = shutdown_duty(sim, h) else { return false };

    let is_current = match sim.store(h).lineage() {
        Some(stored) => stored.claim.nonce == membership.claim,
        None => process.world.store_showed == Some(membership.lineage),
    };
    let restorable = sim.store(h).latest_restorable(membership.cluster, sim.queue.now());
    let is_behind = restorable.is_none_or(|keys| keys.revision < disk.applied.keys.revision);
    let obstacle = shutdown::snapshot_obstacle(&process.world, process.branching.contradicts_deltas);
    is_current && is_behind && process.branching.final_destination.is_some() && obstacle.is_none()
}
