//! S15: a restored snapshot was verified and matches what was read from etcd.
//!
//! Not checked: the verification itself, which the backup crate tests.

use crate::sim::Sim;
use e2d_core::id::ArchiveId;

/// An archive was restored.
pub fn restored(sim: &mut Sim, h: usize, id: ArchiveId) {
    let sound = sim.store(h).archive(id).is_some_and(|archive| {
        let intact = !archive.damaged && archive.keys == archive.whole;
        intact && archive.seen.verified
    });
    if !sound {
        sim.breach("S15", &format!("host{h} restored damaged or unverified snapshot {id}"));
    }
}
