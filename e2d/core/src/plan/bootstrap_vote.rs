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
    let idle = world.policy.has_store || world.state.phase != Phase::Empty;
    let (false, Some(me)) = (idle, world.node()) else { return Verdict::Idle };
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
        && vote.founders.iter().all(|node| *node == me || vote_of(world, *node) == Some(vote))
    {
        return bootstrap(world, vote);
    }
    let initial_members = match candidates::for_bootstrap(world) {
        Candidates::Complete(initial_members) => {
            initial_members.into_iter().map(|initial_member| initial_member.node).collect()
        }
        Candidates::Wait(reason) => return Verdict::Wait(reason),
    };
    let Some(set) = compatible_set(world, me, initial_members) else { return Verdict::Wait(Reason::VowsConflict) };
    let proposer = set.first().copied().unwrap_or(me);
    let highest =
        world.peer_states().filter_map(|(_, peer_state)| peer_state.vow.as_ref()).chain(world.state.vows.last());
    let highest = highest.map(|vote| vote.round).max().unwrap_or(0);
    let vote = if proposer == me {
        match world.state.vows.last() {
            // This node's vote stands unless a peer voted differently in the same or a later round, which calls for a
            // higher round.
            Some(last) if last.founders == set && !is_overtaken(world, last) => {
                return Verdict::Wait(Reason::FoundersMissing(missing_votes(world, last, me)));
            }
            _ => BootstrapVote { round: highest.saturating_add(1), founders: set },
        }
    } else {
        match vote_of(world, proposer) {
            Some(vote) if vote.founders.contains(&me) => vote.clone(),
            _ => return Verdict::Wait(Reason::AnothersTurn(proposer)),
        }
    };
    if world.state.vows.last() == Some(&vote) {
        return Verdict::Wait(Reason::FoundersMissing(missing_votes(world, &vote, me)));
    }
    if !vote.may_follow(&world.state.vows) {
        return Verdict::Wait(Reason::FoundersMissing(vote.founders.into_iter().filter(|node| *node != me).collect()));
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
    let fits = |set: &BTreeSet<NodeId>| {
        let shares = |bound: &BTreeSet<NodeId>| set.intersection(bound).count() >= majority(bound.len());
        set.iter().all(|node| reachable.get(node).is_some_and(|peer_state| peer_state.bound.iter().all(shares)))
    };
    let mut votes: Vec<&BootstrapVote> = reachable.values().filter_map(|peer_state| peer_state.vow.as_ref()).collect();
    votes.sort_by_key(|vote| (Reverse(vote.round), &vote.founders));
    let votes = votes.into_iter().map(|vote| vote.founders.clone());
    let size = world.policy.size;
    let searched: Vec<NodeId> = reachable.keys().copied().take(MAX_CANDIDATES).collect();
    votes.chain([chosen]).chain(subsets(&searched, size)).find(|set| set.len() == size && fits(set))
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
    let (lineage, claim) = vote.bootstrap_ids();
    let mut initial_members = Vec::new();
    for node in &vote.founders {
        if Some(*node) == world.node() {
            initial_members.push(InitialMember {
                node: *node,
                name: world.name(),
                peer_url: world.me.peer_url.clone(),
            });
        } else if let Some((_, peer_state)) = world.peer_states().find(|(id, _)| id == node) {
            initial_members.push(InitialMember {
                node: *node,
                name: peer_state.name.clone(),
                peer_url: peer_state.peer_url.clone(),
            });
        } else {
            return Verdict::Wait(Reason::FoundersMissing(vec![*node]));
        }
    }
    let token = raft_id::token(lineage, Epoch(1), claim);
    let members = initial_members.iter().map(|initial_member| StoredMember {
        node: Some(initial_member.node),
        member: raft_id::initial_member_id(&[&initial_member.peer_url], &token),
        peer_url: initial_member.peer_url.clone(),
        instance: None,
        launch: None,
        machine: None,
        mounted: false,
        learner: false,
        started: false,
    });
    let lineage = Lineage {
        format: FORMAT,
        lineage,
        seq: 1,
        nonce: claim,
        epoch: Epoch(1),
        state: LineageState::Live,
        members: members.collect(),
        claim: Claim {
            nonce: claim,
            by: vote.founders.first().copied().unwrap_or(NodeId(0)),
            kind: ClaimKind::Birth,
            founders: initial_members,
            source: None,
            evidence: vec![format!("all initial members voted in round {}", vote.round)],
            adopted: None,
        },
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    };
    let saved = SavedClusterState { lineage: Some(lineage), ..world.recall.clone() };
    Verdict::Act(Action::Recall(Box::new(saved)))
}
