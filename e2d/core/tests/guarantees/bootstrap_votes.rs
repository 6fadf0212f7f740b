//! S1, S13: bootstrap votes without a store, and how conflicting votes are resolved.

use crate::planned::{assert_reports, report};
use crate::worlds::{self, add_peer, empty_state, live_lineage, node};
use e2d_core::base::id::Epoch;
use e2d_core::decision::action::Action;
use e2d_core::decision::reason::Reason;
use e2d_core::observe::World;
use e2d_core::plan;
use e2d_core::state::bootstrap_vote::BootstrapVote;
use e2d_core::state::lineage::{Claim, Lineage, StoredMember};
use e2d_core::state::local_state::{Phase, State};
use e2d_core::state::node_state::NodeState;
use std::time::Duration;

fn vote(round: u64, nodes: &[usize]) -> BootstrapVote {
    BootstrapVote { round, founders: nodes.iter().map(|n| node(*n)).collect() }
}

/// Returns the lineage object that a proposal's initial members create.
fn lineage_for(proposal: &BootstrapVote) -> Lineage {
    let any = live_lineage(3);
    let (id, nonce) = proposal.bootstrap_ids();
    let initial_members: Vec<_> =
        (1..=9).map(worlds::initial_member).filter(|f| proposal.founders.contains(&f.node)).collect();
    let claim = Claim { nonce, founders: initial_members.clone(), ..any.claim.clone() };
    let without_members = Lineage { lineage: id, nonce, seq: 1, epoch: Epoch(1), claim, ..any.clone() };
    let member = |initial_member| StoredMember {
        member: without_members.initial_member_id(initial_member),
        started: false,
        ..any.members[0].clone()
    };
    let members = initial_members.iter().map(|initial_member| StoredMember {
        node: Some(initial_member.node),
        peer_url: initial_member.peer_url.clone(),
        ..member(initial_member)
    });
    Lineage { members: members.collect(), ..without_members.clone() }
}

/// Returns empty node `n`, which has cast `votes` and sees the empty `others` with their last votes.
fn voter(n: usize, votes: &[BootstrapVote], others: &[(usize, Option<BootstrapVote>)]) -> World {
    let mut world = worlds::empty_node(3, false);
    world.identity.as_mut().unwrap().node = node(n);
    world.me.peer_url = worlds::url(n);
    world.state.vows = votes.to_vec();
    for (other, last_vote) in others {
        let bound = last_vote.iter().map(|last_vote| last_vote.founders.clone()).collect();
        let state = NodeState { vow: last_vote.clone(), bound, ..empty_state(*other, node(*other)) };
        add_peer(&mut world, *other, state, Duration::from_secs(9));
    }
    world
}

fn saved_state(world: &World) -> Option<State> {
    match plan::plan(world).node {
        Some(Action::Remember(state)) => Some(*state),
        _ => None,
    }
}

/// S1: a node that has voted for proposal B never bootstraps an earlier proposal A, even if it voted for A and is told
/// that A is live. It could otherwise complete a majority of both.
#[test]
fn later_vote_rules_out_an_earlier_proposal() {
    let (first, second) = (vote(1, &[1, 2, 3]), vote(2, &[2, 3, 4]));
    let with_votes = |last: &[BootstrapVote]| {
        let mut world = voter(2, last, &[(1, Some(first.clone()))]);
        world.recall.lineage = Some(lineage_for(&first));
        world
    };
    let bootstraps = |world: &World| saved_state(world).is_some_and(|state| state.phase == Phase::Founding);
    assert!(bootstraps(&with_votes(std::slice::from_ref(&first))), "the proposal is the node's last vote");
    let world = with_votes(&[first.clone(), second]);
    assert!(!bootstraps(&world));
    assert_reports(&world, &Reason::VowedToOthers.to_string());
}

/// S1: a node that hears of two bootstraps adopts the one that matches its last vote.
#[test]
fn node_adopts_the_lineage_of_its_last_vote() {
    let (first, second) = (vote(1, &[1, 2, 3]), vote(2, &[2, 3, 4]));
    let learns = |known: Option<&BootstrapVote>| {
        let mut world = voter(2, &[first.clone(), second.clone()], &[(1, None), (4, None)]);
        world.recall.lineage = known.map(lineage_for);
        world.observe_lineage_copy(node(1), lineage_for(&first));
        world.observe_lineage_copy(node(4), lineage_for(&second));
        match plan::plan(&world).node {
            Some(Action::Recall(saved)) => saved.lineage,
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(learns(None), Some(lineage_for(&second)));
    assert_eq!(learns(Some(&first)), Some(lineage_for(&second)));
}

/// S13: nodes support an existing vote whose nodes are all reachable, instead of proposing a lower set that its voter
/// may not switch to.
#[test]
fn existing_vote_is_supported_if_all_its_nodes_are_reachable() {
    let early = vote(1, &[3, 4, 5]);
    let rest = [(1, None), (2, None), (4, None), (3, Some(early.clone()))];
    let fifth = voter(5, &[], &rest);
    assert_eq!(saved_state(&fifth).map(|state| state.vows), Some(vec![early.clone()]));
    let third = voter(3, std::slice::from_ref(&early), &[(1, None), (2, None), (4, None), (5, None)]);
    assert_reports(&third, &Reason::FoundersMissing(vec![node(4), node(5)]).to_string());
}

/// S13: two votes that share only one node of three exclude each other. One of them is completed if possible; otherwise
/// a set that shares two nodes with each is proposed.
#[test]
fn conflicting_votes_are_resolved_by_an_overlapping_set() {
    let (low, high) = (vote(1, &[1, 2, 3]), vote(1, &[3, 4, 5]));
    let own = std::slice::from_ref(&low);
    // Nodes 1 and 2 wait for node 3, which may not switch to their proposal. Nodes 4 and 5 have not voted.
    let kept = voter(1, own, &[(2, Some(low.clone())), (3, Some(high.clone())), (4, None), (5, None)]);
    assert_eq!(report(&kept), format!("vows: waiting (WaitingForPeer): {}", Reason::AnothersTurn(node(3))));
    let proposed =
        |others: &[(usize, Option<BootstrapVote>)]| saved_state(&voter(1, own, others)).unwrap().vows.pop().unwrap();
    assert_eq!(proposed(&[(2, Some(low.clone())), (3, Some(high.clone())), (4, None)]), vote(2, &[1, 2, 4]));
    let both = [(2, Some(low.clone())), (3, Some(high.clone())), (4, Some(high.clone()))];
    assert_eq!(proposed(&both), vote(2, &[1, 3, 4]));
    let none = voter(1, own, &[(4, Some(high.clone())), (5, Some(high))]);
    assert_eq!(report(&none), format!("vows: waiting (BootstrapConflict): {}", Reason::VowsConflict));
}

/// S13: an initial member that never ran retires its ID once none of the others can bootstrap with it. It has no data,
/// and its proposal can no longer succeed.
#[test]
fn last_initial_member_retires_if_it_never_ran() {
    let voted = vote(1, &[1, 2, 3]);
    let mut world = voter(1, std::slice::from_ref(&voted), &[]);
    world.recall.lineage = Some(lineage_for(&voted));
    let promised = saved_state(&world).unwrap();
    assert_eq!(promised.phase, Phase::Founding);
    world.on_state_saved(promised);
    let retires = |world: &World| saved_state(world).is_some_and(|state| state.phase == Phase::Abandoned);
    add_peer(&mut world, 2, NodeState { former: vec![node(2)], ..empty_state(2, node(42)) }, Duration::from_secs(9));
    assert!(!retires(&world), "node 3 may still appear");
    let elsewhere = lineage_for(&vote(2, &[3, 4, 5]));
    add_peer(&mut world, 3, worlds::member_state(&elsewhere, 3), Duration::from_secs(9));
    assert!(retires(&world), "{}", plan::plan(&world).report);
    world.state.ran = true;
    world.launched = Some(voted.bootstrap_ids().1);
    assert!(!retires(&world), "etcd may have sent raft messages");
    // A single-node cluster has no other member to lose.
    let single = BootstrapVote { round: 1, founders: [node(1)].into() };
    let mut alone = worlds::empty_node(1, false);
    (alone.recall.lineage, alone.state.vows) = (Some(lineage_for(&single)), vec![single]);
    alone.on_state_saved(saved_state(&alone).unwrap());
    assert!(!retires(&alone), "{}", plan::plan(&alone).report);
}

/// S22: a node's list of votes stays bounded, because a vote for the same set replaces the earlier one.
#[test]
fn vote_for_the_same_nodes_replaces_the_earlier_one() {
    let (old, other) = (vote(4, &[1, 2, 3]), vote(5, &[1, 2, 4]));
    let overtaken = voter(1, &[other, old], &[(2, Some(vote(9, &[1, 2, 3]))), (3, None)]);
    let votes = saved_state(&overtaken).unwrap().vows;
    assert_eq!(votes, [vote(5, &[1, 2, 4]), vote(10, &[1, 2, 3])]);
}
