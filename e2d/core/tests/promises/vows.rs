//! S1, S13: bootstrap votes without a store, and how conflicting votes are resolved.

use crate::worlds::{self, lineage, meet, node, word};
use e2d_core::action::Action;
use e2d_core::id::Epoch;
use e2d_core::lineage::{Claim, ClaimKind, Lineage, LineageState, Recorded};
use e2d_core::memory::{Phase, State};
use e2d_core::observe::World;
use e2d_core::plan;
use e2d_core::reason::Reason;
use e2d_core::vow::Vow;
use e2d_core::word::Word;
use std::time::Duration;

fn vow(round: u64, nodes: &[usize]) -> Vow {
    Vow { round, founders: nodes.iter().map(|n| node(*n)).collect() }
}

/// Returns the lineage object that a proposal's initial members create.
fn born(vow: &Vow) -> Lineage {
    let any = lineage(3, 1, LineageState::Live, ClaimKind::Birth);
    let (id, nonce) = vow.founds();
    let founders: Vec<_> = (1..=9).map(worlds::founder).filter(|f| vow.founders.contains(&f.node)).collect();
    let claim = Claim { nonce, founders: founders.clone(), ..any.claim.clone() };
    let unborn = Lineage { lineage: id, nonce, seq: 1, epoch: Epoch(1), claim, ..any.clone() };
    let member =
        |founder| Recorded { member: unborn.founder_member(founder), started: false, ..any.members[0].clone() };
    let members = founders.iter().map(|founder| Recorded {
        node: Some(founder.node),
        peer_url: founder.peer_url.clone(),
        ..member(founder)
    });
    Lineage { members: members.collect(), ..unborn.clone() }
}

/// Returns empty node `n`, which has cast `votes` and sees the empty `others` with their last votes.
fn disk(n: usize, vows: &[Vow], others: &[(usize, Option<Vow>)]) -> World {
    let mut world = worlds::quiet(3, false);
    world.identity.as_mut().unwrap().node = node(n);
    world.me.peer_url = worlds::url(n);
    world.state.vows = vows.to_vec();
    for (other, vow) in others {
        let bound = vow.iter().map(|vow| vow.founders.clone()).collect();
        let told = Word { vow: vow.clone(), bound, ..word(*other, node(*other)) };
        meet(&mut world, *other, told, Duration::from_secs(9));
    }
    world
}

fn noted(world: &World) -> Option<State> {
    match plan::plan(world).node {
        Some(Action::Remember(state)) => Some(*state),
        _ => None,
    }
}

/// S1: a node that has voted for proposal B never bootstraps an earlier proposal A, even if it voted for A and is told
/// that A is live. It could otherwise complete a majority of both.
#[test]
fn later_vote_rules_out_an_earlier_proposal() {
    let (first, second) = (vow(1, &[1, 2, 3]), vow(2, &[2, 3, 4]));
    let told = |last: &[Vow]| {
        let mut world = disk(2, last, &[(1, Some(first.clone()))]);
        world.recall.lineage = Some(born(&first));
        world
    };
    let founds = |world: &World| noted(world).is_some_and(|state| state.phase == Phase::Founding);
    assert!(founds(&told(std::slice::from_ref(&first))), "its last vow");
    let world = told(&[first.clone(), second]);
    assert!(!founds(&world));
    let report = plan::plan(&world).report.to_string();
    assert!(report.contains(&Reason::VowedToOthers.to_string()), "{report}");
}

/// S1: a node that hears of two bootstraps adopts the one that matches its last vote.
#[test]
fn node_adopts_the_lineage_of_its_last_vote() {
    let (first, second) = (vow(1, &[1, 2, 3]), vow(2, &[2, 3, 4]));
    let learns = |known: Option<&Vow>| {
        let mut world = disk(2, &[first.clone(), second.clone()], &[(1, None), (4, None)]);
        world.recall.lineage = known.map(born);
        world.hear_copy(node(1), born(&first));
        world.hear_copy(node(4), born(&second));
        match plan::plan(&world).node {
            Some(Action::Recall(recall)) => recall.lineage,
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(learns(None), Some(born(&second)));
    assert_eq!(learns(Some(&first)), Some(born(&second)));
}

/// S13: nodes support an existing vote whose nodes are all reachable, instead of proposing a lower set that its voter
/// may not switch to.
#[test]
fn existing_vote_is_supported_if_all_its_nodes_are_reachable() {
    let early = vow(1, &[3, 4, 5]);
    let rest = [(1, None), (2, None), (4, None), (3, Some(early.clone()))];
    let fifth = disk(5, &[], &rest);
    assert_eq!(noted(&fifth).map(|state| state.vows), Some(vec![early.clone()]));
    let third = disk(3, std::slice::from_ref(&early), &[(1, None), (2, None), (4, None), (5, None)]);
    let report = plan::plan(&third).report.to_string();
    assert!(report.contains(&Reason::FoundersMissing(vec![node(4), node(5)]).to_string()), "{report}");
}

/// S13: two votes that share only one node of three exclude each other. One of them is completed if possible; otherwise
/// a set that shares two nodes with each is proposed.
#[test]
fn conflicting_votes_are_resolved_by_an_overlapping_set() {
    let (low, high) = (vow(1, &[1, 2, 3]), vow(1, &[3, 4, 5]));
    let own = std::slice::from_ref(&low);
    let report = |world: &World| plan::plan(world).report.to_string();
    // Nodes 1 and 2 wait for node 3, which may not switch to their proposal. Nodes 4 and 5 have not voted.
    let kept = disk(1, own, &[(2, Some(low.clone())), (3, Some(high.clone())), (4, None), (5, None)]);
    assert_eq!(report(&kept), format!("vows: waiting (WaitingForPeer): {}", Reason::AnothersTurn(node(3))));
    let proposed = |others: &[(usize, Option<Vow>)]| noted(&disk(1, own, others)).unwrap().vows.pop().unwrap();
    assert_eq!(proposed(&[(2, Some(low.clone())), (3, Some(high.clone())), (4, None)]), vow(2, &[1, 2, 4]));
    let both = [(2, Some(low.clone())), (3, Some(high.clone())), (4, Some(high.clone()))];
    assert_eq!(proposed(&both), vow(2, &[1, 3, 4]));
    let none = disk(1, own, &[(4, Some(high.clone())), (5, Some(high))]);
    assert_eq!(report(&none), format!("vows: waiting (BootstrapConflict): {}", Reason::VowsConflict));
}

/// S13: an initial member that never ran retires its ID once none of the others can bootstrap with it. It has no data,
/// and its proposal can no longer succeed.
#[test]
fn last_initial_member_retires_if_it_never_ran() {
    let vowed = vow(1, &[1, 2, 3]);
    let mut world = disk(1, std::slice::from_ref(&vowed), &[]);
    world.recall.lineage = Some(born(&vowed));
    let promised = noted(&world).unwrap();
    assert_eq!(promised.phase, Phase::Founding);
    world.remembered(promised);
    let gives_up = |world: &World| noted(world).is_some_and(|state| state.phase == Phase::Abandoned);
    meet(&mut world, 2, Word { former: vec![node(2)], ..word(2, node(42)) }, Duration::from_secs(9));
    assert!(!gives_up(&world), "node 3 may come");
    let elsewhere = born(&vow(2, &[3, 4, 5]));
    meet(&mut world, 3, worlds::member_word(&elsewhere, 3), Duration::from_secs(9));
    assert!(gives_up(&world), "{}", plan::plan(&world).report);
    world.state.ran = true;
    world.launched = Some(vowed.founds().1);
    assert!(!gives_up(&world), "it may have spoken");
    // A single-node cluster has no other member to lose.
    let single = Vow { round: 1, founders: [node(1)].into() };
    let mut alone = worlds::quiet(1, false);
    (alone.recall.lineage, alone.state.vows) = (Some(born(&single)), vec![single]);
    alone.remembered(noted(&alone).unwrap());
    assert!(!gives_up(&alone), "{}", plan::plan(&alone).report);
}

/// S22: a node's list of votes stays bounded, because a vote for the same set replaces the earlier one.
#[test]
fn vote_for_the_same_nodes_replaces_the_earlier_one() {
    let (old, other) = (vow(4, &[1, 2, 3]), vow(5, &[1, 2, 4]));
    let overtaken = disk(1, &[other, old], &[(2, Some(vow(9, &[1, 2, 3]))), (3, None)]);
    let vows = noted(&overtaken).unwrap().vows;
    assert_eq!(vows, [vow(5, &[1, 2, 4]), vow(10, &[1, 2, 3])]);
}
