//! Only an operator changes the size or the drained nodes, and the cluster converges on them.
//!
//! A healthy member may be removed only down to the requested number of voters, never while it leads, and never while
//! another voter is down. Not checked: which zone it is in.

use super::quorum_preserved::is_absent;
use crate::host::Host;
use crate::sim::Sim;
use e2d_core::base::id::{MemberId, Nonce};
use e2d_core::state::layout::Layout;
use e2d_core::state::lineage::Lineage;
use std::collections::BTreeSet;

/// Tracks the cluster sizes and drains that operators have requested.
#[derive(Clone, Debug, Default)]
pub struct Layouts {
    /// The nonces of the lineage writes that made the requests.
    pub requests: BTreeSet<Nonce>,
    /// The last stored layout.
    stored: Layout,
    /// The `seq` that it was stored under.
    seq: u64,
}

/// Returns the size that the cluster must reach.
#[must_use]
pub fn size(sim: &Sim) -> usize {
    sim.ledger.layouts.stored.size.unwrap_or(sim.setup.size)
}

/// Checks a stored lineage object. One that was deleted may be rewritten from an older copy.
pub fn on_lineage_write(sim: &mut Sim, lineage: &Lineage) {
    let (layouts, new) = (&mut sim.ledger.layouts, &lineage.layout);
    let old = std::mem::replace(&mut layouts.stored, new.clone());
    let follows = std::mem::replace(&mut layouts.seq, lineage.seq) < lineage.seq;
    if follows && !layouts.requests.contains(&lineage.nonce) && (old.size, &old.drained) != (new.size, &new.drained) {
        sim.breach("resize", &format!("the layout changed without a request, from {old:?} to {new:?}"));
    }
}

/// Returns whether a request that host `h` has read justifies removing a healthy member.
#[must_use]
pub fn may_remove(sim: &Sim, h: usize, leader: usize, member: MemberId) -> bool {
    let (Some(known), Some(disk)) = (&sim.hosts[h].volume.recall.lineage, &sim.hosts[leader].volume.data) else {
        return false;
    };
    let Some(size) = known.layout.size else { return false };
    let rest: Vec<MemberId> = disk.applied.voters().into_iter().filter(|id| *id != member).collect();
    let drains = sim.hosts.iter().any(|host| {
        is_drained(&known.layout, host) && host.volume.state.place.is_some_and(|membership| membership.member == member)
    });
    let floor = known.layout.pending.as_ref().filter(|_| drains).map_or(size, |pending| pending.voters);
    let is_safe = member != disk.member && !rest.iter().any(|id| is_absent(sim, *id));
    rest.len() >= floor && (is_safe || !disk.applied.is_voter(member))
}

/// Returns whether the last request has finished, and no drained host runs etcd.
#[must_use]
pub fn is_settled(sim: &Sim) -> bool {
    let layout = &sim.ledger.layouts.stored;
    layout.pending.is_none() && !sim.hosts.iter().any(|host| host.etcd.is_some() && is_drained(layout, host))
}

/// Checks that host `h` does not add a node that it knows to be drained.
pub fn on_add_learner(sim: &mut Sim, h: usize, peer_url: &str) {
    let Some(known) = &sim.hosts[h].volume.recall.lineage else { return };
    let is_out = |host: &Host| is_drained(&known.layout, host) && !host.volume.rolled_back;
    if sim.hosts.iter().any(|host| host.peer_url == peer_url && is_out(host)) {
        sim.breach("resize", &format!("host{h} adds the drained node at {peer_url}"));
    }
}

fn is_drained(layout: &Layout, host: &Host) -> bool {
    let mut ids = host.volume.identity.iter().flat_map(|identity| identity.former.iter().chain([&identity.node]));
    ids.any(|id| layout.drained.contains(id))
}
