//! S6, S13: every diverged member is replaced, and no healthy member loses its data.
//!
//! The second part applies only to [`Scenario::Divergence`], in which no other fault justifies a quarantine. Not checked:
//! reads and snapshots served by a diverged member before it is detected.

use crate::faults::scenarios::Scenario;
use crate::raft::{Disk, Write};
use crate::sim::Sim;
use e2d_core::base::quorum;
use std::collections::BTreeMap;

/// Checks that only diverged data is in quarantine.
pub fn check(sim: &mut Sim) {
    if sim.setup.scenario != Scenario::Divergence {
        return;
    }
    let mut quarantined = sim.hosts.iter().flat_map(|host| &host.volume.quarantine).map(|disk| disk.member);
    if let Some(member) = quarantined.find(|member| !sim.ledger.diverged.contains(member)) {
        sim.breach("S6", &format!("the data of healthy member {member} was quarantined"));
    }
}

/// Returns whether no host still uses diverged data, be it from corruption or from an undetectable rollback.
#[must_use]
pub fn is_healed(sim: &Sim) -> bool {
    let mut disks = sim.hosts.iter().filter(|host| !host.gone).filter_map(|host| host.volume.data.as_ref());
    disks.all(|disk| !sim.ledger.diverged.contains(&disk.member))
        && (!sim.setup.compares_hashes() || histories(sim).len() <= 1)
}

/// Returns whether the serving voters' data differs and no majority agrees, so that only an operator can choose.
#[must_use]
pub fn lacks_majority(sim: &Sim) -> bool {
    let voters = (0..sim.hosts.len()).find_map(|h| sim.serving(h)).map_or(0, |applied| applied.voters().len());
    let histories = histories(sim);
    histories.len() > 1 && histories.values().all(|count| !quorum::reached(*count, voters))
}

/// Counts the serving voters by their data, up to the revision that all of them have reached.
fn histories(sim: &Sim) -> BTreeMap<(bool, Vec<Write>), usize> {
    let serving = (0..sim.hosts.len()).filter(|h| sim.serving(*h).is_some());
    let disks: Vec<&Disk> = serving.filter_map(|h| sim.hosts[h].volume.data.as_deref()).collect();
    let common = disks.iter().map(|disk| disk.applied.keys.revision).min();
    let mut counts = BTreeMap::new();
    for disk in disks {
        let writes = disk.applied.keys.writes.iter().filter(|(_, revision)| Some(**revision) <= common);
        let history = (sim.ledger.diverged.contains(&disk.member), writes.map(|(write, _)| *write).collect());
        *counts.entry(history).or_default() += 1;
    }
    counts
}
