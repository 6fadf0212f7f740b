//! Exempts unavoidable data loss from the invariants.
//!
//! A write is exempt if no disk or store holds it any more, or if rolled-back disks form a majority and no peer that
//! must answer can detect the rollback.

use crate::sim::Sim;
use e2d_core::base::id::{ClusterId, MemberId, Revision};
use e2d_core::base::quorum;
use std::collections::BTreeMap;

/// Updates the exemptions after a disk was lost or replaced.
pub fn on_disk_lost(sim: &mut Sim) {
    let holds = |host: &crate::host::Host| host.volume.data.is_some() && !host.gone;
    let no_disk_has_data = !sim.hosts.iter().any(holds);
    // A store that was never written, or that was emptied, has no trace of the cluster either.
    let is_empty = |store: &crate::store::Store| store.lineage().is_none() && store.snapshots.is_empty();
    if no_disk_has_data && (!sim.setup.has_store || sim.stores.iter().all(is_empty)) {
        sim.ledger.acked.clear();
        sim.ledger.live.clear();
        sim.ledger.served.clear();
        sim.ledger.revision = Revision(0);
    }
    let copies = sim.hosts.iter().filter(|host| host.volume.rolled_back).filter_map(|host| host.volume.data.as_ref());
    sim.ledger.copied.extend(copies.map(|disk| disk.cluster));

    let clusters: Vec<ClusterId> = sim.ledger.acked.keys().copied().collect();
    for cluster in clusters {
        let in_cluster =
            |host: &&crate::host::Host| host.volume.data.as_ref().is_some_and(|disk| disk.cluster == cluster);
        if sim.hosts.iter().any(|host| host.volume.rolled_back && !host.is_duplicate && in_cluster(&host)) {
            exempt_rolled_back_writes(sim, cluster);
        }
    }
}

/// Exempts earlier clusters when `cluster` bootstraps without a store while all their disks are unreachable (S2).
pub(crate) fn exempt_unreachable_clusters(sim: &mut Sim, cluster: ClusterId) {
    let ledger = &mut sim.ledger;
    let earlier: Vec<ClusterId> = ledger.acked.keys().copied().filter(|other| *other != cluster).collect();
    for other in earlier {
        ledger.acked.remove(&other);
        ledger.exempt.insert(other);
        ledger.revision = Revision(0);
    }
}

/// Exempts the acknowledged writes that a majority of a cluster's voters may lack.
fn exempt_rolled_back_writes(sim: &mut Sim, cluster: ClusterId) {
    let Some(newest) = crate::ledger::latest_disk(sim, cluster) else { return };
    let voters = newest.applied.voters();
    let Some(acked) = sim.ledger.acked.get(&cluster) else { return };
    let mut kept = acked.clone();
    kept.retain(|write, _| {
        // After cloning, a member may have two disks, and either one may run under its ID.
        let mut lacks: BTreeMap<MemberId, bool> = BTreeMap::new();
        for disk in sim.hosts.iter().filter(|host| !host.gone).filter_map(|host| host.volume.data.as_ref()) {
            if disk.cluster == cluster && voters.contains(&disk.member) {
                *lacks.entry(disk.member).or_default() |= !disk.holds(*write);
            }
        }
        !quorum::reached(lacks.values().filter(|lacks| **lacks).count(), voters.len())
    });
    // A single-member cluster may have exposed the revision of a write that it never acknowledged. No peer saw that
    // write.
    let lost_revision = voters.len() == 1 && newest.applied.keys.revision < sim.ledger.revision;
    if kept.len() < acked.len() || lost_revision {
        sim.ledger.acked.insert(cluster, kept);
        sim.ledger.exempt.insert(cluster);
    }
}
