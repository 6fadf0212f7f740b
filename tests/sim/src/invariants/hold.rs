//! During a hold, no action starts that changes the cluster or discards data, except for a cluster-wide operator
//! request.
//!
//! Not checked: actions that were already running.

use crate::sim::Sim;
use e2d_core::decision::action::Action;

pub fn on_action_start(sim: &mut Sim, h: usize, action: &Action) {
    let host = &sim.hosts[h];
    let lineage = host.process.as_ref().and_then(|process| process.world.lineage());
    let is_requested = lineage.and_then(|lineage| lineage.ending.as_ref()).is_some_and(|request| !request.automatic);
    if host.held && action.is_blocked_by_hold() && !is_requested {
        sim.breach("hold", &format!("host{h} starts an action during a hold: {action}"));
    }
}
