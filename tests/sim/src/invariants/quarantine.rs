//! S6: data is only ever quarantined, and only after the node retired its ID or if it never served.
//!
//! Checked against the disk when an action takes effect. Not checked: why the ID was retired (see S4), and quarantine
//! expiry.

use crate::sim::Sim;
use e2d_core::state::local_state::Phase;

/// The etcd data that was on a disk before an action.
pub struct DataBefore {
    serial: u64,
    may_quarantine: bool,
}

/// Captures a host's etcd data before an action takes effect.
#[must_use]
pub fn before_action(sim: &Sim, h: usize) -> Option<DataBefore> {
    let volume = &sim.hosts[h].volume;
    let never_served = volume.state.phase == Phase::Founding && !volume.state.opened;
    let may_quarantine = volume.state.phase == Phase::Abandoned || never_served;
    volume.data.as_ref().map(|data| DataBefore { serial: data.serial, may_quarantine })
}

/// Checks that an action either kept the host's data, or quarantined it when that was allowed.
pub fn after_action(sim: &mut Sim, h: usize, before: Option<DataBefore>) {
    let (Some(DataBefore { serial, may_quarantine: is_free }), volume) = (before, &sim.hosts[h].volume) else { return };
    if volume.data.as_ref().is_some_and(|data| data.serial == serial) {
        return;
    }
    if !volume.quarantine.iter().any(|kept| kept.serial == serial) {
        sim.breach("S6", &format!("host{h} deletes its data"));
    } else if !is_free {
        sim.breach("S6", &format!("host{h} quarantines data without retiring its node ID"));
    }
}
