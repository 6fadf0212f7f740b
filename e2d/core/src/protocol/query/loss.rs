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
    let sealed = |member: &StoredMember| {
        let me = world.node().map(|node| (node, &own));
        world.peer_states().chain(me).any(|(node, peer_state)| {
            Some(node) == member.node && peer_state.phase == Phase::Sealed && peer_state.seal == Some(lineage.seq)
        })
    };
    let lost = |member: &StoredMember| {
        let request = lineage.ending.as_ref().filter(|request| request.lost.contains(&member.member))?;
        Some(format!("declared lost by {}", request.by))
    };
    let mut evidence = Vec::new();
    let mut alive = Vec::new();
    if lineage.members.is_empty() {
        alive.push("all members (the stored member list is empty)".to_owned());
    }
    for member in &lineage.members {
        if let Some(proof) = safety::prove_gone(world, member.node, &member.peer_url, Some(member)) {
            evidence.push(format!("member {}: {proof}", member.member));
        } else if sealed(member) {
            evidence.push(format!("member {}: paused at seq {}", member.member, lineage.seq));
        } else if let Some(proof) = safety::prove_empty(world, lineage, member) {
            evidence.push(format!("member {}: {proof}", member.member));
        } else if let Some(proof) = safety::prove_left(world, lineage, member).or_else(|| lost(member)) {
            evidence.push(format!("member {}: {proof}", member.member));
        } else {
            let node = member.node.map_or_else(|| "not managed by e2d".to_owned(), |node| format!("node {node}"));
            alive.push(format!("member {} ({node}, {})", member.member, member.peer_url));
        }
    }
    let unsealed = world.peer_states().find(|(_, peer_state)| {
        let sealed_now = peer_state.phase == Phase::Sealed && peer_state.seal == Some(lineage.seq);
        peer_state.has_epoch_data(lineage.lineage, lineage.epoch) && !sealed_now
    });
    if let Some((node, _)) = unsealed {
        return Err(Reason::EpochHasData(node));
    }
    all_reported(world)?;
    if alive.is_empty() { Ok(evidence) } else { Err(Reason::NotProvedGone(alive)) }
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
    let lineage = world.lineage().filter(|_| world.state.phase == Phase::Joining && world.runs().is_none());
    lineage.is_some_and(|lineage| safety::others_have_no_data(world, lineage))
}

/// Returns whether a member is unreachable and not proved lost, so that only an operator can declare it lost.
pub(crate) fn is_unconfirmed(world: &World, lineage: &Lineage, member: &StoredMember) -> bool {
    !survives(world, lineage, member)
        && safety::prove_gone(world, member.node, &member.peer_url, Some(member)).is_none()
}
