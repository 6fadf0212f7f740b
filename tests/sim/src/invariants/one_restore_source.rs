//! S7: all initial members start from the snapshot and revision that the claim names.
//!
//! Checked at each member's first start. Not checked: restores that etcd never starts on, and the revision bump (S9).

use crate::sim::Sim;

/// Checks an initial member's data at its first start.
pub fn on_etcd_start(sim: &mut Sim, h: usize) {
    let Some(disk) = sim.hosts[h].volume.data.as_ref().filter(|disk| !disk.joins && disk.log.is_empty()) else {
        return;
    };
    let cluster = disk.cluster;
    let runs = sim.hosts.iter().filter(|host| host.etcd.is_some()).filter_map(|host| host.volume.data.as_ref());
    let differs = runs.filter(|other| other.cluster == cluster && !other.joins).any(|other| other.base != disk.base);
    let source = sim.ledger.sources.get(&cluster).copied().flatten();
    let restored = source.and_then(|source| sim.store(h).expected_restore(&source));
    let wrong = restored.is_some_and(|keys| keys.writes != disk.base.keys.writes);
    if differs || wrong {
        sim.breach("S7", &format!("host{h} starts cluster {cluster} with data that is not the claimed snapshot"));
    }
}
