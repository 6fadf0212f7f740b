//! S9: the revision that clients see never decreases.
//!
//! Not checked: watch cancellation, and clusters affected by an undetectable rollback.

use crate::sim::Sim;
use e2d_core::observe::Gate;

pub fn check(sim: &mut Sim) {
    let mut seen = sim.ledger.revision;
    let mut decreased = None;
    for (h, host) in sim.hosts.iter().enumerate() {
        let open = host.runs() && host.etcd.as_ref().is_some_and(|etcd| etcd.gate == Gate::Open);
        let open = open && !host.is_duplicate && !super::fencing::is_old_image(sim, h);
        let is_checked = |disk: &&crate::raft::Disk| open && !sim.ledger.exempt.contains(&disk.cluster);
        let Some(disk) = host.volume.data.as_deref().filter(is_checked) else { continue };
        seen = seen.max(disk.applied.keys.revision);
        let served = sim.serving(h).map(|applied| applied.keys.revision);
        decreased = decreased.or(served.filter(|served| *served < sim.ledger.revision));
    }
    if let Some(decreased) = decreased {
        let before = sim.ledger.revision;
        sim.breach("S9", &format!("revision {decreased} is served after {before} was seen"));
    }
    sim.ledger.revision = seen;
}
