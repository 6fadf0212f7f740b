//! S14: pruning never deletes a backup that a restore would need.
//!
//! The live epoch's latest verified snapshot must remain, or else its restore source, and so must a pause's final
//! snapshot. Not checked: deletions by third parties.

use crate::sim::Sim;
use e2d_core::base::id::SnapshotId;

/// Checks that pruning has kept the snapshots that a restore needs. It cannot use those that were already `damaged`.
pub fn on_prune(sim: &mut Sim, store: usize, damaged: &[SnapshotId]) {
    let store = &sim.stores[store];
    let Some(lineage) = store.lineage() else { return };
    let newest = store.newest_verified.get(&lineage.cluster_id()).copied();
    let source = lineage.claim.source.map(|source| source.archive).filter(|_| newest.is_none());
    let pinned = lineage.pinned.map(|pinned| pinned.archive);
    let needed = newest.into_iter().chain(source).chain(pinned);
    if let Some(lost) = needed.filter(|id| !damaged.contains(id)).find(|id| store.snapshot(*id).is_none()) {
        sim.breach("S14", &format!("snapshot {lost} was pruned, but a restore needs it"));
    }
}
