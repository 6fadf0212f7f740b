//! S15: a restored snapshot matches what was read from etcd, and was verified unless no verified one is left.
//!
//! Not checked: the verification itself, which the backup crate tests.

use crate::sim::Sim;
use crate::store::SimSnapshot;
use e2d_core::base::id::SnapshotId;

/// Checks the snapshot that a host has just restored.
pub fn on_restore(sim: &mut Sim, h: usize, id: SnapshotId) {
    let sound = sim.store(h).snapshot(id).is_some_and(|snapshot| {
        let intact = !snapshot.damaged && snapshot.keys == snapshot.original;
        let is_better = |other: &SimSnapshot| other.seen.verified && !other.damaged && !other.seen.sealed;
        intact && (snapshot.seen.verified || !sim.store(h).live_snapshots(sim.queue.now()).any(is_better))
    });
    if !sound {
        sim.breach("S15", &format!("host{h} restored damaged or unverified snapshot {id}"));
    }
}
