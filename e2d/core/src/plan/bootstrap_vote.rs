//! Bootstraps a cluster without a backup store, by voting (see [`crate::state::bootstrap_vote`]).
//!
//! A remembered lineage blocks the bootstrap unless all its members are proved lost. Without a store, a cluster's data
//! ends with its last disk.

use crate::base::id::{Epoch, NodeId};
use crate::base::quorum::majority;
use crate::base::raft_id;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, World};
use crate::protocol::query::candidates::Candidates;
use crate::protocol::query::{candidates, loss, node_state};
use crate::state::bootstrap_vote::BootstrapVote;
use crate::state::layout::Layout;
use crate::state::lineage::{Claim, ClaimKind, FORMAT, InitialMember, Lineage, LineageState, StoredMember};
use crate::state::local_state::{Phase, SavedClusterState, State};
use crate::state::node_state::NodeState;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Casts this node's bootstrap vote, and derives the lineage once the vote is unanimous. Applies only without a backup
/// store.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    if world.policy.has_store || world.state.phase != Phase::Empty {
        return Verdict::Idle;
    }
    let Some(me) = world.node() else { return Verdict::Idle };

    if let Some(lineage) = world.lineage()
        && let Err(reason) = loss::all_gone(world, lineage)
    {
        return Verdict::Wait(reason);
    }
    if world.data != Some(DataDir::Empty) {
        return Verdict::Idle;
    }

    // A unanimous proposal is final, whichever other nodes are present.
    if let Some(vote) = world.state.vows.last()
        && missing_votes(world, vote, me).is_empty()
    {
        return bootstrap(world, vote);
    }

    match choose_vote(world, me) {
        Ok(vote) => cast_vote(world, me, vote),
        Err(reason) => Verdict::Wait(reason),
    }
}

/// Chooses this node's vote on which nodes bootstrap a cluster that has no backup store.
///
/// The initial member with the lowest node ID proposes, and the others copy its vote if it includes them. `Err` is the
/// reason to wait, also when this node has already proposed and only needs the others' votes.
fn choose_vote(world: &World, me: NodeId) -> Result<BootstrapVote, Reason> {
    let preferred = match candidates::for_bootstrap(world) {
        Candidates::Complete(members) => members.into_iter().map(|member| member.node).collect(),
        Candidates::Wait(reason) => return Err(reason),
    };

    // The set must include a majority of each set that its nodes voted for earlier, or two clusters could form.
    let initial_members = compatible_set(world, me, preferred).ok_or(Reason::VowsConflict)?;

    let proposer = initial_members.first().copied().unwrap_or(me);
    if proposer != me {
        return match vote_of(world, proposer) {
            Some(vote) if vote.founders.contains(&me) => Ok(vote.clone()),
            _ => Err(Reason::AnothersTurn(proposer)),
        };
    }

    // This node is the proposer. It keeps its proposal unless the set has changed, or a peer voted differently in the
    // same or a later round.
    let own_vote = world.state.vows.last();
    if let Some(vote) = own_vote
        && vote.founders == initial_members
        && !is_overtaken(world, vote)
    {
        return Err(Reason::FoundersMissing(missing_votes(world, vote, me)));
    }

    // A new proposal supersedes all known votes by using a higher round.
    let peer_votes = world.peer_states().filter_map(|(_, peer_state)| peer_state.vow.as_ref());
    let highest_round = peer_votes.chain(own_vote).map(|vote| vote.round).max().unwrap_or(0);
    Ok(BootstrapVote { round: highest_round.saturating_add(1), founders: initial_members })
}

/// Saves a vote to disk, unless it is already cast or conflicts with this node's earlier votes.
fn cast_vote(world: &World, me: NodeId, vote: BootstrapVote) -> Verdict {
    if world.state.vows.last() == Some(&vote) {
        return Verdict::Wait(Reason::FoundersMissing(missing_votes(world, &vote, me)));
    }
    if !vote.may_follow(&world.state.vows) {
        let others = vote.founders.into_iter().filter(|node| *node != me).collect();
        return Verdict::Wait(Reason::FoundersMissing(others));
    }

    let mut votes = world.state.vows.clone();
    // An earlier vote for the same set adds no constraint.
    votes.retain(|earlier| earlier.founders != vote.founders);
    votes.push(vote);
    Verdict::Act(Action::Remember(Box::new(State { vows: votes, ..world.state.clone() })))
}

/// The maximum number of nodes to search for a compatible set of initial members: 120 sets of three, or 252 of five.
const MAX_CANDIDATES: usize = 10;

/// Returns the first set of initial members that is compatible with its nodes' earlier votes. It tries the latest
/// votes, then `chosen`, then all other sets.
fn compatible_set(world: &World, me: NodeId, chosen: BTreeSet<NodeId>) -> Option<BTreeSet<NodeId>> {
    let own = node_state::own_state(world);
    let reachable: BTreeMap<NodeId, &NodeState> = world.peer_states().chain([(me, &own)]).collect();
    let is_compatible = |set: &BTreeSet<NodeId>| {
        let has_majority_of = |earlier: &BTreeSet<NodeId>| set.intersection(earlier).count() >= majority(earlier.len());
        set.iter().all(|node| reachable.get(node).is_some_and(|state| state.bound.iter().all(has_majority_of)))
    };

    let mut votes: Vec<&BootstrapVote> = reachable.values().filter_map(|peer_state| peer_state.vow.as_ref()).collect();
    votes.sort_by_key(|vote| (Reverse(vote.round), &vote.founders));
    let voted_sets = votes.into_iter().map(|vote| vote.founders.clone());

    let size = world.policy.size;
    let searched: Vec<NodeId> = reachable.keys().copied().take(MAX_CANDIDATES).collect();
    let mut sets = voted_sets.chain([chosen]).chain(subsets(&searched, size));
    sets.find(|set| set.len() == size && is_compatible(set))
}

/// Returns all subsets of `size` nodes, in order.
fn subsets(nodes: &[NodeId], size: usize) -> Vec<BTreeSet<NodeId>> {
    let mut grown: Vec<BTreeSet<NodeId>> = vec![BTreeSet::new()];
    for _ in 0..size {
        let longer = |set: &BTreeSet<NodeId>| {
            let last = set.last().copied();
            let next = nodes.iter().filter(move |node| Some(**node) > last);
            next.map(|node| set.iter().copied().chain([*node]).collect()).collect::<Vec<_>>()
        };
        grown = grown.iter().flat_map(longer).collect();
    }
    grown
}

fn is_overtaken(world: &World, vote: &BootstrapVote) -> bool {
    world
        .peer_states()
        .filter_map(|(_, peer_state)| peer_state.vow.as_ref())
        .any(|other| other.round >= vote.round && other != vote)
}

fn vote_of(world: &World, node: NodeId) -> Option<&BootstrapVote> {
    world.peer_states().find(|(id, _)| *id == node)?.1.vow.as_ref()
}

fn missing_votes(world: &World, vote: &BootstrapVote, me: NodeId) -> Vec<NodeId> {
    vote.founders.iter().copied().filter(|node| *node != me && vote_of(world, *node) != Some(vote)).collect()
}

/// Derives the lineage from a unanimous vote, so that every initial member persists the same one.
fn bootstrap(world: &World, vote: &BootstrapVote) -> Verdict {
    let mut initial_members = Vec::new();
    for &node in &vote.founders {
        match reachable_initial_member(world, node) {
            Some(member) => initial_members.push(member),
            None => return Verdict::Wait(Reason::FoundersMissing(vec![node])),
        }
    }

    let lineage = voted_lineage(vote, initial_members);
    let saved = SavedClusterState { lineage: Some(lineage), ..world.recall.clone() };
    Verdict::Act(Action::Recall(Box::new(saved)))
}

fn reachable_initial_member(world: &World, node: NodeId) -> Option<InitialMember> {
    if Some(node) == world.node() {
        return Some(InitialMember { node, name: world.name(), peer_url: world.me.peer_url.clone() });
    }

    let (_, peer_state) = world.peer_states().find(|(id, _)| *id == node)?;
    Some(InitialMember { node, name: peer_state.name.clone(), peer_url: peer_state.peer_url.clone() })
}

/// Builds the live lineage object of epoch 1, with IDs that are derived from the vote.
///
/// There is no backup store to share the object through, so each initial member builds the same one from the unanimous
/// vote. No etcd has started yet: member IDs are computed as etcd will, and machine details are added later.
fn voted_lineage(vote: &BootstrapVote, initial_members: Vec<InitialMember>) -> Lineage {
    let (id, nonce) = vote.bootstrap_ids();
    let token = raft_id::token(id, Epoch(1), nonce);

    let to_stored = |member: &InitialMember| StoredMember {
        node: Some(member.node),
        member: raft_id::initial_member_id(&[&member.peer_url], &token),
        peer_url: member.peer_url.clone(),
        instance: None,
        launch: None,
        machine: None,
        mounted: false,
        learner: false,
        started: false,
    };
    let members = initial_members.iter().map(to_stored).collect();

    let claim = Claim {
        nonce,
        by: vote.founders.first().copied().unwrap_or(NodeId(0)),
        kind: ClaimKind::Birth,
        founders: initial_members,
        source: None,
        evidence: vec![format!("all initial members voted in round {}", vote.round)],
        adopted: None,
    };

    Lineage {
        format: FORMAT,
        lineage: id,
        seq: 1,
        nonce,
        epoch: Epoch(1),
        state: LineageState::Live,
        members,
        claim,
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    }
}
