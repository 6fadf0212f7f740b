//! Lets a cluster get a gossip pool by a rolling restart.
//!
//! Nodes in different pools cannot read each other's packets, so the first member that restarts with a pool would get
//! no answer to its startup check. A member that last ran without a pool therefore reads both kinds of packets, and
//! sends those without a pool until all members are configured with it.

use crate::base::id::NodeId;
use crate::observe::World;
use crate::protocol::query::membership;
use std::time::Duration;

/// How long a member that hears no peer tries one kind of packets. The others may have switched while it was down.
const ATTEMPT_TIME: Duration = Duration::from_secs(10);

/// What a node that is configured with a pool, but last ran without one, does about it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Switch {
    /// Use the pool alone from now on.
    Now,
    /// Read both kinds of packets, until these members are known to have the pool too.
    Later { lacking: Vec<NodeId>, sends_in_pool: bool },
}

#[must_use]
pub fn switch(world: &World) -> Switch {
    // A copy of the disk at another address may have been given the pool to keep it away from the original.
    let at_home = world.state.place.filter(|own| membership::moved_from(world, own).is_none());
    let Some(own) = at_home else { return Switch::Now };

    let mut others = membership::known_voters(world, &own).nodes;
    others.retain(|node| Some(*node) != world.node());
    let with_pool = |node: &NodeId| world.peer_details(*node).filter(|peer| peer.pool == world.local_details().pool);

    let has_one_switched = others.iter().filter_map(with_pool).any(|peer| !peer.awaits_pool);
    let lacking: Vec<NodeId> = others.into_iter().filter(|node| with_pool(node).is_none()).collect();
    if has_one_switched || lacking.is_empty() {
        return Switch::Now;
    }

    let attempts = world.now.since(world.listening_since).as_secs() / ATTEMPT_TIME.as_secs();
    let hears_no_peer = world.live_peers().next().is_none();
    Switch::Later { lacking, sends_in_pool: hears_no_peer && attempts % 2 == 1 }
}
