//! S6, S13: every diverged member is replaced, and no healthy member loses its data.
//!
//! The second part applies only to [`Story::Divergence`], in which no other fault justifies a quarantine. Not checked:
//! reads and snapshots served by a diverged member before it is detected.

use crate::faults::stories::Story;
use crate::sim::Sim;

/// Checks that only diverged data is in quarantine.
pub fn check(sim: &mut Sim) {
    if sim.setup.story != Story::Divergence {
        return;
    }
    let mut quarantined = sim.hosts.iter().flat_map(|host| &host.volume.quarantine).map(|disk| disk.member);
    if let Some(member) = quarantined.find(|member| !sim.ledger.diverged.contains(member)) {
        sim.breach("S6", &format!("the data of healthy member {member} was quarantined"));
    }
}

/// Returns whether no host still uses diverged data.
#[must_use]
pub fn is_healed(sim: &Sim) -> bool {
    let mut disks = sim.hosts.iter().filter_map(|host| host.volume.data.as_ref());
    disks.all(|disk| !sim.ledger.diverged.contains(&disk.member))
}
