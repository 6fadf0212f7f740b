//! S1: two clusters of one lineage never accept writes at once, and a replaced cluster never returns.
//!
//! A cluster accepts writes if a member that is open to clients reaches a leader with quorum. Not checked: two clusters
//! with the same ID (S11, S16), and [an old image of a sole voter](super::fencing::is_old_image) until it is fenced.

use crate::sim::Sim;
use e2d_core::base::id::ClusterId;
use e2d_core::observe::Gate;
use std::collections::BTreeSet;

/// Returns the clusters that currently serve clients.
#[must_use]
pub fn serving(sim: &Sim) -> BTreeSet<ClusterId> {
    let serves = |h: &usize| {
        let open = sim.hosts[*h].etcd.as_ref().is_some_and(|etcd| etcd.gate == Gate::Open);
        open && sim.serving(*h).is_some() && !super::fencing::is_old_image(sim, *h)
    };
    let cluster = |h: usize| sim.hosts[h].volume.data.as_ref().map(|disk| disk.cluster);
    (0..sim.hosts.len()).filter(serves).filter_map(cluster).collect()
}

pub fn check(sim: &mut Sim) {
    let clusters = serving(sim);
    if clusters.len() > 1 {
        sim.breach("S1", &format!("clusters {clusters:?} accept writes at once"));
    }
    let Some(cluster) = clusters.first().copied() else { return };
    match sim.ledger.served.iter().position(|served| *served == cluster) {
        None => sim.ledger.served.push(cluster),
        Some(at) if at + 1 == sim.ledger.served.len() => {}
        Some(at) => {
            let later = sim.ledger.served[at + 1];
            sim.breach("S1", &format!("cluster {cluster} serves again after cluster {later} took its place"));
        }
    }
}
