//! Whether the members of an epoch are permanently lost.

use crate::base::id::NodeId;
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::observe::World;
use crate::protocol::query::node_state;
use crate::state::lineage::{Lineage, StoredMember};
use crate::state::local_state::Phase;
use crate::state::node_state::NodeState;

/// Proves that the epoch is over: every stored member is lost, sealed or empty, and no reachable node has unsealed
/// data. Returns one line of evidence per member.
pub(crate) fn all_gone(world: &World, lineage: &Lineage) -> Result<Vec<String>, Reason> {
    let own = node_state::own_state(world);

    let mut evidence = Vec::new();
    let mut unproved = Vec::new();
    if lineage.members.is_empty() {
        unproved.push("all members (the stored member list is empty)".to_owned());
    }
    for member in &lineage.members {
        match prove_member_gone(world, lineage, member, &own) {
            Some(proof) => evidence.push(format!("member {}: {proof}", member.member)),
            None => unproved.push(describe(member)),
        }
    }

    // A node that the stored member list omits may hold data too.
    for (node, peer_state) in world.peer_states() {
        if peer_state.has_epoch_data(lineage.lineage, lineage.epoch) && !is_sealed(peer_state, lineage) {
            return Err(Reason::EpochHasData(node));
        }
    }
    all_reported(world)?;

    if unproved.is_empty() { Ok(evidence) } else { Err(Reason::NotProvedGone(unproved)) }
}

/// Returns the first proof that a member no longer takes part in the epoch. `own` is this node's state.
fn prove_member_gone(world: &World, lineage: &Lineage, member: &StoredMember, own: &NodeState) -> Option<String> {
    if let Some(proof) = safety::prove_gone(world, member.node, &member.peer_url, Some(member)) {
        return Some(proof);
    }

    let me = world.node().map(|node| (node, own));
    let mut states = world.peer_states().chain(me);
    if states.any(|(node, state)| Some(node) == member.node && is_sealed(state, lineage)) {
        return Some(format!("paused at seq {}", lineage.seq));
    }

    if let Some(proof) = safety::prove_empty(world, lineage, member) {
        return Some(proof);
    }
    if let Some(proof) = safety::prove_left(world, lineage, member) {
        return Some(proof);
    }

    match &lineage.ending {
        Some(request) if request.lost.contains(&member.member) => Some(format!("declared lost by {}", request.by)),
        _ => None,
    }
}

/// Returns whether a node is sealed for this version of the lineage object.
fn is_sealed(state: &NodeState, lineage: &Lineage) -> bool {
    state.phase == Phase::Sealed && state.seal == Some(lineage.seq)
}

fn describe(member: &StoredMember) -> String {
    match member.node {
        Some(node) => format!("member {} (node {node}, {})", member.member, member.peer_url),
        None => format!("member {} (not managed by e2d, {})", member.member, member.peer_url),
    }
}

/// Checks that every reachable node has published its state.
pub(crate) fn all_reported(world: &World) -> Result<(), Reason> {
    let unreported: Vec<_> = world.live_peers().filter(|(_, peer)| peer.word.is_none()).map(|(node, _)| node).collect();
    if unreported.is_empty() { Ok(()) } else { Err(Reason::WordsMissing(unreported)) }
}

/// Returns whether the member's node is reachable and reports data of this epoch.
pub(crate) fn survives(world: &World, lineage: &Lineage, member: &StoredMember) -> bool {
    let holds = |(node, peer_state): (NodeId, &NodeState)| {
        Some(node) == member.node && peer_state.has_epoch_data(lineage.lineage, lineage.epoch)
    };
    (member.node.is_some() && member.node == world.node()) || world.peer_states().any(holds)
}

/// Returns whether this node was joining a cluster whose other members are all lost.
pub(crate) fn is_joining_lost_cluster(world: &World) -> bool {
    let Some(lineage) = world.lineage() else { return false };
    world.state.phase == Phase::Joining && world.runs().is_none() && safety::others_have_no_data(world, lineage)
}

/// Returns whether a member is unreachable and not proved lost, so that only an operator can declare it lost.
pub(crate) fn is_unconfirmed(world: &World, lineage: &Lineage, member: &StoredMember) -> bool {
    !survives(world, lineage, member)
        && safety::prove_gone(world, member.node, &member.peer_url, Some(member)).is_none()
}
