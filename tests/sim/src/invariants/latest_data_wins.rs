//! S3: no acknowledged write is lost, and older data never replaces a quorum of disks.
//!
//! Every acknowledged write must be in the leader's log. A restore resets that baseline, provided that the disks were
//! really lost and everything in the store was restored. Not checked: writes exempted by [`crate::faults::exemptions`].

use crate::ledger;
use crate::raft::Write;
use crate::sim::Sim;
use e2d_core::base::quorum;
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::{Lineage, LineageState, Pinned, Source};
use e2d_core::state::local_state::Phase;
use std::collections::BTreeMap;

/// Checks that each leader with quorum has every write that its cluster acknowledged.
pub fn check(sim: &mut Sim) {
    let mut lost = None;
    for (h, host) in sim.hosts.iter().enumerate() {
        let leads =
            host.runs() && !host.is_duplicate && host.etcd.as_ref().is_some_and(|etcd| etcd.server.has_quorum());
        let Some(disk) = host.volume.data.as_ref().filter(|_| leads) else { continue };
        let Some(acked) = sim.ledger.acked.get(&disk.cluster) else { continue };
        let missing = acked.keys().find(|write| !disk.holds(**write));
        lost = lost.or(missing.map(|write| (h, disk.cluster, *write)));
    }
    if let Some((h, cluster, write)) = lost {
        sim.breach("S3", &format!("write {write} was acknowledged and is not in cluster {cluster} on host{h}"));
    }
}

/// Checks a write of the lineage object. A new epoch may be claimed or go live only if no older cluster still has a
/// quorum of intact disks.
pub fn on_lineage_write(sim: &mut Sim, lineage: &Lineage) {
    if lineage.state == LineageState::Paused {
        check_final_snapshot(sim, lineage);
    }
    let claimed = lineage.state == LineageState::Forming;
    let live = sim.ledger.live.get(&lineage.epoch) == Some(&lineage.cluster_id());
    if !claimed && live {
        return;
    }
    if claimed {
        check_restore_is_latest(sim, lineage);
        check_restore_has_no_gaps(sim, lineage);
    }
    for past in &lineage.history {
        let (available, voters) = ledger::count_intact_voters(sim, past.cluster_id, None);
        // The volume of a force-deleted Pod has been given up.
        let is_given_up = |host: &&crate::host::Host| {
            let has_data = host.volume.data.as_ref().is_some_and(|disk| disk.cluster == past.cluster_id);
            host.is_force_deleted && !host.gone && has_data
        };
        let available = available.saturating_sub(sim.hosts.iter().filter(is_given_up).count());
        let was_live = sim.ledger.live.get(&past.epoch) == Some(&past.cluster_id);
        if past.cluster_id != lineage.cluster_id() && quorum::reached(available, voters) && was_live {
            let (epoch, old) = (lineage.epoch, past.epoch);
            sim.breach("S3", &format!("epoch {epoch} began with {available} of {voters} disks of epoch {old} intact"));
        }
    }
}

/// Checks that a pause's final snapshot has every acknowledged write that is on a sealed disk.
fn check_final_snapshot(sim: &mut Sim, lineage: &Lineage) {
    let (Some(pinned), cluster) = (lineage.pinned, lineage.cluster_id()) else { return };
    if sim.ledger.exempt.contains(&cluster) || pinned.epoch != lineage.epoch {
        return;
    }
    let Pinned { archive, epoch, revision } = pinned;
    let source = Source { archive, epoch, revision, bump: 0 };
    let Some(kept) = sim.stores.iter().find_map(|store| store.expected_restore(&source)) else {
        return sim.breach("S14", "the final snapshot of a paused epoch is not in the store");
    };
    let is_sealed = |h: &usize| {
        let volume = &sim.hosts[*h].volume;
        let has_seal = volume.state.phase == Phase::Sealed && volume.state.seal.is_some();
        has_seal && !volume.damaged && sim.hosts[*h].runs() && !is_replaced_unseen(sim, *h)
    };
    let disks = || (0..sim.hosts.len()).filter(is_sealed).filter_map(|h| sim.hosts[h].volume.data.as_ref());
    let holds = |write: &&u64| disks().any(|disk| disk.cluster == cluster && disk.holds(**write));
    let acked = sim.ledger.acked.get(&cluster).into_iter().flat_map(BTreeMap::keys);

    // If the disk and the backups conflict, the operator's restore point is pinned. The disk's snapshot must exist.
    let is_requested = lineage.ending.as_ref().is_some_and(|request| {
        matches!(request.next, AfterPause::Restore(chosen) if (chosen.archive, chosen.revision) == (archive, revision))
    });
    let is_stored = |write: Write| {
        let mut snapshots = sim.stores.iter().flat_map(|store| store.live_snapshots(sim.queue.now()));
        snapshots.any(|snapshot| {
            snapshot.seen.sealed && snapshot.cluster == cluster && snapshot.original.writes.contains_key(&write)
        })
    };
    let is_kept = |write: Write| kept.writes.contains_key(&write) || (is_requested && is_stored(write));

    let lost = acked.filter(|write| !is_kept(**write)).find(holds).copied();
    if let Some(write) = lost {
        sim.breach("S3", &format!("acknowledged write {write} is on a sealed disk but not in the final snapshot"));
    }
}

/// Returns whether a copy that cannot reach this force-deleted Pod has taken its place, which is a rollback.
fn is_replaced_unseen(sim: &Sim, h: usize) -> bool {
    let is_copy = |other: &usize| {
        let volume = &sim.hosts[*other].volume;
        *other != h && volume.rolled_back && volume.node() == sim.hosts[h].volume.node()
    };
    let mut copies = (0..sim.hosts.len()).filter(is_copy);

    sim.hosts[h].is_force_deleted && copies.any(|copy| !sim.gossip_connected(h, copy) || !sim.is_settled(h, copy))
}

/// Checks that a restore has every acknowledged write up to its revision. A survivor's snapshot may lack those that are
/// in no backup.
fn check_restore_has_no_gaps(sim: &mut Sim, lineage: &Lineage) {
    let Some(source) = lineage.claim.source.filter(|source| !sim.ledger.requested_snapshots.contains(&source.archive))
    else {
        return;
    };
    let Some(cluster) = sim.ledger.live.get(&source.epoch).filter(|cluster| !sim.ledger.exempt.contains(cluster))
    else {
        return;
    };
    let Some(restored) = sim.stores.iter().find_map(|store| store.expected_restore(&source)) else { return };

    // No node can know of a delta that is lost after its listing. That restore fails, so it serves nothing.
    if restored.revision < source.revision && sim.ledger.lost_deltas.contains(cluster) {
        return;
    }

    let acked = sim.ledger.acked.get(cluster).into_iter().flatten();
    let last =
        sim.stores.iter().find_map(|store| store.snapshot(source.archive)).filter(|snapshot| snapshot.seen.sealed);
    let must_survive = |write: Write| last.is_none() || sim.stores.iter().any(|store| store.holds(*cluster, write));
    let mut missing =
        acked.filter(|(write, _)| !restored.writes.contains_key(*write)).filter(|(write, _)| must_survive(**write));
    if let Some((write, revision)) = missing.find(|(_, revision)| **revision <= source.revision) {
        let (epoch, until) = (source.epoch, source.revision);
        sim.breach(
            "S3",
            &format!("acknowledged write {write} (epoch {epoch}, revision {revision}) is missing from restore {until}"),
        );
    }
}

/// Checks that a restore reaches the highest revision in the claiming node's listing. Not checked: listings from a
/// cache, which can grow afterwards.
fn check_restore_is_latest(sim: &mut Sim, lineage: &Lineage) {
    let (Some(source), Some(ended)) = (lineage.claim.source, lineage.history.last()) else { return };
    let claimer = sim.hosts.iter().find(|host| host.volume.node() == Some(lineage.claim.by));
    let claimer = claimer.filter(|host| !host.stale && !sim.ledger.claims.contains(&lineage.claim.nonce));
    let view = claimer.and_then(|host| host.process.as_ref()?.world.store.as_ref());
    let snapshots = view.into_iter().flat_map(|seen| &seen.value.archives);
    let ours = snapshots.filter(|snapshot| (snapshot.lineage, snapshot.epoch) == (lineage.lineage, ended.epoch));
    if sim.ledger.requested_snapshots.contains(&source.archive) {
        return;
    }
    let latest = ours.filter(|snapshot| snapshot.verified && !snapshot.sealed).map(|snapshot| snapshot.reaches).max();
    if let Some(latest) = latest.filter(|latest| *latest > source.revision) {
        let wanted = source.revision;
        sim.breach("S3", &format!("revision {wanted} is restored, but the backups reach {latest}"));
    }
}
