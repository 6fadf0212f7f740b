//! S15: a restored snapshot matches what was read from etcd, and was verified unless no verified one is left.
//!
//! Not checked: the verification itself, which the backup crate tests.

use crate::sim::Sim;
use crate::store::Archive;
use e2d_core::id::ArchiveId;

/// Checks the snapshot that a host has just restored.
pub fn restored(sim: &mut Sim, h: usize, id: ArchiveId) {
    let sound = sim.store(h).archive(id).is_some_and(|archive| {
        let intact = !archive.damaged && archive.keys == archive.whole;
        let is_better = |other: &Archive| other.seen.verified && !other.damaged && !other.seen.sealed;
        intact && (archive.seen.verified || !sim.store(h).archives.iter().any(is_better))
    });
    if !sound {
        sim.breach("S15", &format!("host{h} restored damaged or unverified snapshot {id}"));
    }
}
