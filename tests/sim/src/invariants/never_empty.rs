//! S2: an empty cluster starts only if no data can be lost.
//!
//! With a store, no epoch was ever live and no snapshot exists. Without one, no reachable host has data of a cluster
//! that served. Not checked: a bootstrap that never starts etcd, and a plain etcd cluster that left no trace.

use crate::setup::Begin;
use crate::sim::Sim;
use e2d_core::action::{Cluster, Launch};
use e2d_core::id::{ClusterId, Nonce};
use e2d_core::lineage::{ClaimKind, Lineage, LineageState};

/// Checks that a bootstrap is claimed only if no earlier cluster or backup exists.
pub fn written(sim: &mut Sim, lineage: &Lineage) {
    let birth = lineage.state == LineageState::Forming && lineage.claim.kind == ClaimKind::Birth;
    if birth && has_lived(sim, lineage.cluster_id(), lineage.claim.nonce) {
        sim.breach("S2", "an empty cluster was bootstrapped after an epoch had been live");
    }
}

/// Checks an etcd that starts on an empty data directory.
pub fn begins(sim: &mut Sim, h: usize, launch: &Launch) {
    if launch.cluster == Cluster::Existing {
        return;
    }
    let cluster = launch.place.cluster;
    let restores = sim.ledger.sources.get(&cluster).is_some_and(Option::is_some);
    if restores {
        sim.breach("S2", &format!("host{h} starts an empty etcd in restored cluster {cluster}"));
    } else if has_lived(sim, cluster, launch.place.claim) && (sim.setup.has_store || is_in_sight(sim, h, cluster)) {
        sim.breach("S2", &format!("host{h} starts an empty etcd although another cluster has served"));
    } else if has_lived(sim, cluster, launch.place.claim) {
        crate::faults::forgive::replaced_unseen(sim, cluster);
    }
}

/// Returns whether data existed before this claim's cluster: another cluster that was live or served, or a backup of
/// one.
fn has_lived(sim: &Sim, but: ClusterId, claim: Nonce) -> bool {
    let mut lived = sim.ledger.live.values().chain(&sim.ledger.served).chain(&sim.ledger.plain);
    let mut archives = sim.stores.iter().flat_map(|store| &store.archives);
    let old = matches!(sim.setup.begin, Begin::OldBackups | Begin::Import);
    let backups = old || archives.any(|archive| archive.claim != claim);
    backups || lived.any(|cluster| *cluster != but && !is_traceless(sim, *cluster))
}

/// Returns whether this is the pre-existing plain etcd cluster and no node can detect it: it never had a lineage, and
/// its only remaining disks are on machines where nothing runs.
fn is_traceless(sim: &Sim, cluster: ClusterId) -> bool {
    let holds = |host: &crate::host::Host| {
        let is_off = host.process.is_none() && host.etcd.is_none();
        !is_off && host.volume.data.as_ref().is_some_and(|disk| disk.cluster == cluster)
    };
    let recorded = sim.ledger.live.values().any(|live| *live == cluster);
    sim.ledger.plain == Some(cluster) && !recorded && !sim.hosts.iter().any(holds)
}

/// Returns whether host `h` can reach a host with data of another cluster that has served.
fn is_in_sight(sim: &Sim, h: usize, but: ClusterId) -> bool {
    (0..sim.hosts.len()).any(|other| {
        let host = &sim.hosts[other];
        let disk = host.volume.data.as_ref().filter(|_| other != h && host.process.is_some());
        let lived = disk.is_some_and(|disk| disk.cluster != but && sim.ledger.served.contains(&disk.cluster));
        lived && sim.gossips(h, other) && sim.is_settled(h, other)
    })
}
