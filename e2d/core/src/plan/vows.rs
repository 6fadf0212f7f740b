//! Bootstraps a cluster without a backup store, by voting (see [`crate::vow`]).
//!
//! A remembered lineage blocks the bootstrap unless all its members are proved lost. Without a store, a cluster's data
//! ends with its last disk.

use crate::action::Action;
use crate::id::{Epoch, NodeId};
use crate::layout::Layout;
use crate::lineage::{Claim, ClaimKind, FORMAT, Founder, Lineage, LineageState, Recorded};
use crate::memory::{Phase, Recall, State};
use crate::observe::{DataDir, World};
use crate::query::candidates::Candidates;
use crate::query::{candidates, loss, node_state};
use crate::quorum::majority;
use crate::raftid;
use crate::reason::Reason;
use crate::verdict::Verdict;
use crate::vow::Vow;
use crate::word::Word;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Considers a bootstrap by vote.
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
    if let Some(vow) = world.state.vows.last()
        && vow.founders.iter().all(|node| *node == me || word_vow(world, *node) == Some(vow))
    {
        return bootstrap(world, vow);
    }
    let founders = match candidates::for_bootstrap(world) {
        Candidates::Complete(founders) => founders.into_iter().map(|founder| founder.node).collect(),
        Candidates::Wait(reason) => return Verdict::Wait(reason),
    };
    let Some(set) = fitting(world, me, founders) else { return Verdict::Wait(Reason::VowsConflict) };
    let proposer = set.first().copied().unwrap_or(me);
    let highest = world.words().filter_map(|(_, word)| word.vow.as_ref()).chain(world.state.vows.last());
    let highest = highest.map(|vow| vow.round).max().unwrap_or(0);
    let vow = if proposer == me {
        match world.state.vows.last() {
            // A node that voted differently in this round or later needs a higher round.
            Some(last) if last.founders == set && !is_overtaken(world, last) => {
                return Verdict::Wait(Reason::FoundersMissing(not_vowed(world, last, me)));
            }
            _ => Vow { round: highest.saturating_add(1), founders: set },
        }
    } else {
        match word_vow(world, proposer) {
            Some(vow) if vow.founders.contains(&me) => vow.clone(),
            _ => return Verdict::Wait(Reason::AnothersTurn(proposer)),
        }
    };
    if world.state.vows.last() == Some(&vow) {
        return Verdict::Wait(Reason::FoundersMissing(not_vowed(world, &vow, me)));
    }
    if !vow.may_follow(&world.state.vows) {
        return Verdict::Wait(Reason::FoundersMissing(vow.founders.into_iter().filter(|node| *node != me).collect()));
    }
    let mut vows = world.state.vows.clone();
    // An earlier vote for the same set adds no constraint.
    vows.retain(|earlier| earlier.founders != vow.founders);
    vows.push(vow);
    Verdict::Act(Action::Remember(Box::new(State { vows, ..world.state.clone() })))
}

/// The most nodes to search for a compatible set: 120 sets of three, or 252 of five.
const MAX_CANDIDATES: usize = 10;

/// Returns the first set of initial members that is compatible with its nodes' earlier votes. It tries the latest
/// votes, then `chosen`, then all other sets.
fn fitting(world: &World, me: NodeId, chosen: BTreeSet<NodeId>) -> Option<BTreeSet<NodeId>> {
    let own = node_state::word(world);
    let here: BTreeMap<NodeId, &Word> = world.words().chain([(me, &own)]).collect();
    let fits = |set: &BTreeSet<NodeId>| {
        let shares = |bound: &BTreeSet<NodeId>| set.intersection(bound).count() >= majority(bound.len());
        set.iter().all(|node| here.get(node).is_some_and(|word| word.bound.iter().all(shares)))
    };
    let mut made: Vec<&Vow> = here.values().filter_map(|word| word.vow.as_ref()).collect();
    made.sort_by_key(|vow| (Reverse(vow.round), &vow.founders));
    let made = made.into_iter().map(|vow| vow.founders.clone());
    let size = world.policy.size;
    let searched: Vec<NodeId> = here.keys().copied().take(MAX_CANDIDATES).collect();
    made.chain([chosen]).chain(sets(&searched, size)).find(|set| set.len() == size && fits(set))
}

/// Returns all subsets of `size` nodes, in order.
fn sets(nodes: &[NodeId], size: usize) -> Vec<BTreeSet<NodeId>> {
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

fn is_overtaken(world: &World, vow: &Vow) -> bool {
    world.words().filter_map(|(_, word)| word.vow.as_ref()).any(|other| other.round >= vow.round && other != vow)
}

fn word_vow(world: &World, node: NodeId) -> Option<&Vow> {
    world.words().find(|(id, _)| *id == node)?.1.vow.as_ref()
}

fn not_vowed(world: &World, vow: &Vow, me: NodeId) -> Vec<NodeId> {
    vow.founders.iter().copied().filter(|node| *node != me && word_vow(world, *node) != Some(vow)).collect()
}

/// Derives the lineage from a unanimous vote, so that every initial member persists the same one.
fn bootstrap(world: &World, vow: &Vow) -> Verdict {
    let (lineage, claim) = vow.founds();
    let mut founders = Vec::new();
    for node in &vow.founders {
        if Some(*node) == world.node() {
            founders.push(Founder { node: *node, name: world.name(), peer_url: world.me.peer_url.clone() });
        } else if let Some((_, word)) = world.words().find(|(id, _)| id == node) {
            founders.push(Founder { node: *node, name: word.name.clone(), peer_url: word.peer_url.clone() });
        } else {
            return Verdict::Wait(Reason::FoundersMissing(vec![*node]));
        }
    }
    let token = raftid::token(lineage, Epoch(1), claim);
    let members = founders.iter().map(|founder| Recorded {
        node: Some(founder.node),
        member: raftid::founder(&[&founder.peer_url], &token),
        peer_url: founder.peer_url.clone(),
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
            by: vow.founders.first().copied().unwrap_or(NodeId(0)),
            kind: ClaimKind::Birth,
            founders,
            source: None,
            evidence: vec![format!("all initial members voted in round {}", vow.round)],
            adopted: None,
        },
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    };
    let recall = Recall { lineage: Some(lineage), ..world.recall.clone() };
    Verdict::Act(Action::Recall(Box::new(recall)))
}
