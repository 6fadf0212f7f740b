//! Selects the initial members of a new epoch.

use crate::base::id::{LineageId, NodeId};
use crate::base::quorum::majority;
use crate::decision::reason::Reason;
use crate::observe::{DataDir, World};
use crate::protocol::query::{loss, node_state, roster, zones};
use crate::state::lineage::{InitialMember, Lineage};
use crate::state::local_state::Phase;
use crate::state::node_state::NodeState;
use std::collections::{BTreeMap, VecDeque};

/// The initial members for a bootstrap.
pub(crate) enum Candidates {
    /// Exactly as many nodes as the cluster size.
    Complete(Vec<InitialMember>),
    Wait(Reason),
}

/// Returns as many empty nodes as the cluster size, provided that no reachable node has data.
pub(crate) fn for_bootstrap(world: &World) -> Candidates {
    let unreported: Vec<NodeId> =
        world.live_peers().filter(|(_, peer)| peer.word.is_none()).map(|(node, _)| node).collect();
    if !unreported.is_empty() {
        return Candidates::Wait(Reason::WordsMissing(unreported));
    }
    // The caller has already checked this node's own lineage.
    let own_lineage = world.lineage().map(|lineage| lineage.lineage);
    // Without a store, a lineage that a peer remembers may have ended with its disks.
    let is_over = |id: LineageId| {
        let copy = world.copies.values().find(|copy| copy.lineage == id).filter(|_| !world.policy.has_store);
        copy.is_some_and(|copy| loss::all_gone(world, copy).is_ok())
    };
    let knows = |peer_state: &NodeState| {
        let knows_other_lineage =
            peer_state.known.is_some_and(|known| Some(known.lineage) != own_lineage && !is_over(known.lineage));
        knows_other_lineage || peer_state.has_data || peer_state.phase != Phase::Empty || peer_state.place.is_some()
    };
    if let Some((node, _)) = world.peer_states().find(|(_, peer_state)| knows(peer_state)) {
        return Candidates::Wait(Reason::SomebodyHasData(node));
    }
    let chosen = choose(world, |peer_state| peer_state.phase == Phase::Empty);
    if chosen.len() < world.size() {
        return Candidates::Wait(Reason::NodesMissing { present: chosen.len(), needed: world.size() });
    }
    if let Some(reason) = zones::pending(world, &chosen) {
        return Candidates::Wait(reason);
    }
    Candidates::Complete(chosen)
}

/// Chooses up to a full cluster of nodes that satisfy `wanted`, among the peers and this node, round-robin by zone and
/// then by node ID. Nodes with the same view choose the same set.
pub(crate) fn choose(world: &World, wanted: impl Fn(&NodeState) -> bool) -> Vec<InitialMember> {
    let mut zones: BTreeMap<Option<String>, Vec<InitialMember>> = BTreeMap::new();
    let own = node_state::own_state(world);
    let me = world.node().map(|node| (node, &own));
    let available = world
        .peer_states()
        .chain(me)
        .filter(|(node, peer_state)| !roster::is_drained(world, *node, &peer_state.former));
    for (node, peer_state) in available.filter(|(_, peer_state)| wanted(peer_state)) {
        let initial_member =
            InitialMember { node, name: peer_state.name.clone(), peer_url: peer_state.peer_url.clone() };
        zones.entry(peer_state.zone.clone()).or_default().push(initial_member);
    }
    let mut queues: Vec<VecDeque<InitialMember>> = zones
        .into_values()
        .map(|mut zone| {
            zone.sort_by_key(|initial_member| initial_member.node);
            VecDeque::from(zone)
        })
        .collect();
    let mut chosen: Vec<InitialMember> = Vec::new();
    while chosen.len() < world.size() && queues.iter().any(|queue| !queue.is_empty()) {
        for queue in &mut queues {
            let Some(initial_member) = queue.pop_front() else { continue };
            let taken = chosen.iter().any(|other| other.peer_url == initial_member.peer_url);
            if chosen.len() < world.size() && !taken {
                chosen.push(initial_member);
            }
        }
    }
    chosen.sort_by_key(|initial_member| initial_member.node);
    chosen
}

/// Returns how many nodes a restore needs once it has stopped waiting for a full cluster. Members declared lost are not
/// awaited.
#[must_use]
pub(crate) fn needed_for_restore(world: &World, lineage: &Lineage) -> usize {
    let lost = lineage.ending.as_ref().map_or(0, |request| request.lost.len());
    majority(world.size()).saturating_sub(lost).max(1)
}

/// Returns whether this node may be an initial member of a new epoch.
#[must_use]
pub(crate) fn is_eligible(world: &World) -> bool {
    let empty = world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty);
    empty || (world.state.phase == Phase::Founding && !world.state.opened)
}
