//! S6: data is only ever quarantined, and only after the node retired its ID or if it never served.
//!
//! Checked against the disk when an action takes effect. Not checked: why the ID was retired (see S4), and quarantine
//! expiry.

use crate::sim::Sim;
use e2d_core::memory::Phase;

/// The etcd data that was on a disk before an action.
pub struct Held {
    serial: u64,
    is_free: bool,
}

/// Captures a host's etcd data before an action takes effect.
#[must_use]
pub fn held(sim: &Sim, h: usize) -> Option<Held> {
    let volume = &sim.hosts[h].volume;
    let never_served = volume.state.phase == Phase::Founding && !volume.state.opened;
    let is_free = volume.state.phase == Phase::Abandoned || never_served;
    volume.data.as_ref().map(|data| Held { serial: data.serial, is_free })
}

/// Checks that an action either kept the host's data, or quarantined it when that was allowed.
pub fn acted(sim: &mut Sim, h: usize, held: Option<Held>) {
    let (Some(Held { serial, is_free }), volume) = (held, &sim.hosts[h].volume) else { return };
    if volume.data.as_ref().is_some_and(|data| data.serial == serial) {
        return;
    }
    if !volume.quarantine.iter().any(|kept| kept.serial == serial) {
        sim.breach("S6", &format!("host{h} deletes its data"));
    } else if !is_free {
        sim.breach("S6", &format!("host{h} quarantines data without retiring its node ID"));
    }
}
