//! S1, S4, S5, S6, S10, S12: the evidence required to remove or promote a member.
//!
//! Expectations are computed from the observations, independently of the planner.

use crate::choices::{Scene, cases, scenes_of};
use crate::planned::{after_saving_state, assert_reports, removal};
use crate::situations::{MEMBERSHIP_CHANGES, QUARANTINES};
use crate::worlds::{
    self, add_peer, addr, ago, empty_state, healthy_leader, initial_member, know_lineage, live_lineage, node,
    one_unreachable, peer_state_mut,
};
use e2d_core::base::id::{MemberId, NodeId};
use e2d_core::decision::action::{Action, Kind};
use e2d_core::decision::reason::Reason;
use e2d_core::decision::safety::{self, PRESENCE_TIMEOUT};
use e2d_core::observe::{Member, Process, World};
use e2d_core::plan;
use e2d_core::state::lineage::{Lineage, StoredMember};
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_state::{EtcdState, NodeState};
use proptest::prelude::*;
use std::time::Duration;

/// Returns how long etcd has received nothing from a member, counting only the time that this node has been monitoring
/// that member.
fn etcd_silence(world: &World, member: MemberId) -> Duration {
    let Process::Running { since, .. } = world.etcd.process else { return Duration::ZERO };
    let Some(listening) = world.etcd.listening_since else { return Duration::ZERO };
    let last = world.etcd.heard.get(&member).copied().unwrap_or(since);
    world.now.since(last.max(since).max(listening))
}

/// Returns a member's node ID: from its name, or from the stored member list if it has not started yet.
fn node_of(world: &World, member: &Member) -> Option<NodeId> {
    let stored = world.lineage().map_or_default(|lineage| lineage.members.as_slice());
    member.node().or_else(|| stored.iter().find(|recorded| recorded.member == member.id)?.node)
}

fn gossiped_state<'a>(world: &'a World, member: &Member) -> Option<&'a NodeState> {
    world.peers.get(&node_of(world, member)?)?.word.as_ref()
}

fn is_reachable(world: &World, member: &Member) -> bool {
    let own = world.state.place.is_some_and(|membership| membership.member == member.id);
    let stopped = gossiped_state(world, member).is_some_and(|state| state.etcd == EtcdState::Stopped);
    let heard = world.etcd.heard.contains_key(&member.id) && etcd_silence(world, member.id) <= PRESENCE_TIMEOUT;
    own || (heard && !stopped)
}

fn listed(world: &World) -> &[Member] {
    world.members().unwrap_or_default()
}

/// Returns the voters after `action` is applied.
fn voters_after<'a>(world: &'a World, action: &Action) -> Vec<&'a Member> {
    let voters = |keep: &dyn Fn(&Member) -> bool| listed(world).iter().filter(|member| keep(member)).collect();
    match action {
        Action::Remove(evidence) => voters(&|member| !member.learner && member.id != evidence.subject().member),
        Action::Promote { member: id } => voters(&|member| !member.learner || member.id == *id),
        _ => voters(&|member| !member.learner),
    }
}

fn changes_membership(action: &Action) -> bool {
    matches!(action.kind(), Kind::AddLearner | Kind::Promote | Kind::Remove)
}

/// Returns whether a member is proved gone by a retired ID, a replacement or a terminated instance, rather than by a
/// timeout.
fn is_proved_gone(world: &World, member: &Member) -> bool {
    let Some(old) = node_of(world, member) else { return false };
    let mine = world.identity.as_ref().is_some_and(|identity| identity.former.contains(&old));
    let is_retired = world.peer_states().any(|(_, state)| state.former.contains(&old));
    let here = world.me.peer_url == member.peer_url && world.node() != Some(old);
    let successor = world.live_peers().any(|(id, peer)| {
        let direct = peer.heard_at.is_some_and(|at| world.now.since(at) <= world.policy.observation_ttl);
        let is_at_address = peer.word.as_ref().is_some_and(|state| state.peer_url == member.peer_url);
        id != old && direct && is_at_address && member.peer_url.contains(&peer.addr.ip().to_string())
    });
    let instance = world.lineage().and_then(|lineage| lineage.stored_member(old)?.instance.as_ref());
    let is_silent = world.peers.get(&old).is_none_or(|peer| !peer.alive);
    let terminated = is_silent && instance.is_some_and(|instance| world.ended.contains_key(instance));
    mine || is_retired || here || successor || terminated
}

fn silent_in_gossip(world: &World, member: &Member) -> bool {
    let bound = world.policy.replace_after;
    let silent = |at| world.now.since(at) >= bound;
    match node_of(world, member).map(|node| world.peers.get(&node)) {
        None => false,
        Some(None) => silent(world.listening_since),
        Some(Some(peer)) if peer.alive => {
            peer.word.as_ref().is_some_and(|state| state.phase == Phase::Empty && !state.has_data)
        }
        Some(Some(peer)) => {
            silent(world.listening_since) && peer.heard_at.is_none_or(silent) && silent(peer.steady_since)
        }
    }
}

proptest! {
    #![proptest_config(cases(6_000))]

    /// S4: after any removal or promotion, a majority of the voters is reachable.
    #[test]
    fn majority_of_the_resulting_voters_is_reachable(scene in scenes_of(MEMBERSHIP_CHANGES)) {
        let Scene(world) = &scene;
        let Some(action) = plan::plan(world).members.filter(|action| matches!(action.kind(), Kind::Remove | Kind::Promote)) else { return Ok(()) };
        let voters = voters_after(world, &action);
        let here = voters.iter().filter(|member| is_reachable(world, member)).count();
        prop_assert!(here * 2 > voters.len(), "{action} leaves {here} of {} voters", voters.len());
    }

    /// S1: with a store, every majority of the resulting voters includes a member of the stored member list.
    #[test]
    fn stored_member_list_intersects_every_majority(scene in scenes_of(MEMBERSHIP_CHANGES)) {
        let Scene(world) = &scene;
        let Some(action) = plan::plan(world).members.filter(changes_membership).filter(|_| world.policy.has_store) else { return Ok(()) };
        let learner = |id: MemberId| listed(world).iter().any(|member| member.id == id && member.learner);
        match &action {
            Action::Remove(evidence) if learner(evidence.subject().member) => return Ok(()),
            Action::AddLearner { .. } => return Ok(()),
            _ => {}
        }
        let stored: &[StoredMember] = world.lineage().map_or_default(|lineage| lineage.members.as_slice());
        let voters = voters_after(world, &action);
        let outside = voters.iter().filter(|voter| !stored.iter().any(|recorded| recorded.member == voter.id)).count();
        prop_assert!(outside * 2 <= voters.len(), "{action}: {outside} of {} voters are not in the stored member list", voters.len());
    }

    /// S5: membership changes one step at a time, and while a member is unreachable the only change is a removal.
    #[test]
    fn no_member_joins_while_another_is_unreachable(scene in scenes_of(MEMBERSHIP_CHANGES)) {
        let Scene(world) = &scene;
        let plan = plan::plan(world);
        prop_assert!(plan.node.as_ref().is_none_or(|action| !changes_membership(action)));
        let Some(action) = plan.members.filter(changes_membership) else { return Ok(()) };
        prop_assert!(world.leads(), "only a leader that serves changes the members");
        prop_assert_eq!(world.state.phase, Phase::Member);
        if action.kind() == Kind::Remove {
            return Ok(());
        }
        let unreachable = listed(world).iter().find(|member| member.has_started() && !is_reachable(world, member));
        prop_assert!(unreachable.is_none(), "{action}, but {unreachable:?} is unreachable");
        let learners = listed(world).iter().filter(|member| member.learner).count();
        prop_assert!(action.kind() != Kind::AddLearner || learners == 0);
    }

    /// S10: a new member joins as a learner, and is promoted only after it reports that it has caught up.
    #[test]
    fn promoted_learner_has_caught_up(scene in scenes_of(MEMBERSHIP_CHANGES)) {
        let Scene(world) = &scene;
        let Some(Action::Promote { member: id }) = plan::plan(world).members else { return Ok(()) };
        let learner = listed(world).iter().find(|member| member.id == id);
        prop_assert!(learner.is_some_and(|member| member.learner && member.has_started()));
        let progress = learner.and_then(|member| gossiped_state(world, member)).and_then(|state| state.progress);
        let own = world.status().map_or(u64::MAX, |status| status.index);
        prop_assert!(progress.is_some_and(|progress| progress.index + 500 >= own));
    }

    /// S6, S12: a removal states its evidence, and that evidence is sufficient.
    #[test]
    fn removal_needs_both_failure_detectors_or_proof_of_loss(scene in scenes_of(MEMBERSHIP_CHANGES)) {
        let Scene(world) = &scene;
        let Some(Action::Remove(evidence)) = plan::plan(world).members else { return Ok(()) };
        let id = evidence.subject().member;
        let Some(member) = listed(world).iter().find(|member| member.id == id) else {
            return Err(TestCaseError::fail("the removal names an unknown member"));
        };
        prop_assert!(world.state.place.is_some_and(|membership| membership.member != id), "the leader removes itself");
        prop_assert!(evidence.because().chars().any(|c| c.is_ascii_digit()), "the evidence has no values: {}", evidence);
        if member.learner && !member.has_started() {
            return Ok(());
        }
        if world.etcd.accord.strays.contains(&id) {
            return Ok(());
        }
        let last = world.etcd.heard.get(&id).map(|at| world.now.since(*at));
        let replaced = is_proved_gone(world, member) && last.is_none_or(|ago| ago > Duration::from_millis(1_500));
        prop_assert!(replaced || !is_reachable(world, member), "etcd heard from the member {last:?} ago");
        if !is_proved_gone(world, member) {
            prop_assert!(etcd_silence(world, id) >= world.policy.replace_after, "etcd heard from the member within the timeout: {evidence}");
            let stalls = member.learner && evidence.because().contains(&id.to_string());
            prop_assert!(stalls || silent_in_gossip(world, member), "gossip heard from the member within the timeout: {evidence}");
        }
    }

    /// S6: data is quarantined only after its node ID is retired, or if it never served clients.
    #[test]
    fn data_is_quarantined_only_with_evidence(scene in scenes_of(QUARANTINES)) {
        let Scene(world) = &scene;
        let Some(Action::Quarantine(evidence)) = plan::plan(world).node else { return Ok(()) };
        prop_assert_eq!(Some(evidence.subject().node), world.node());
        let is_retired = world.state.phase == Phase::Abandoned;
        let never_served = world.state.phase == Phase::Founding && !world.state.opened;
        prop_assert!(is_retired || never_served);
        prop_assert!(!evidence.because().is_empty() && world.runs().is_none());
    }
}

/// Returns the member that the leader removes once it has saved its local state.
fn removes(world: &World) -> Option<MemberId> {
    removal(&after_saving_state(world))
}

/// S12: both gossip and etcd must have lost contact for the whole timeout.
#[test]
fn one_failure_detector_alone_removes_no_member() {
    let (both, dead) = one_unreachable(300, 300);
    assert_eq!(removes(&both), Some(dead));
    assert_eq!(removes(&one_unreachable(4_000, 299).0), None, "etcd heard from the member within the timeout");
    assert_eq!(removes(&one_unreachable(299, 3_000).0), None, "gossip heard from the member within the timeout");
    let mut alive = both.clone();
    alive.peers.get_mut(&node(3)).unwrap().alive = true;
    assert_eq!(removes(&alive), None, "the member is alive in gossip");
    let mut young = both;
    young.listening_since = ago(299);
    assert_eq!(removes(&young), None, "this node has not been in gossip for a full timeout");
}

/// Gossip can consider a peer alive on other nodes' reports, although this node has long received nothing from it
/// directly. That time does not count towards the timeout.
#[test]
fn gossip_timeout_starts_when_the_peer_is_declared_dead() {
    let (mut world, dead) = one_unreachable(4_000, 4_000);
    let peer = world.peers[&node(3)].clone();
    world.peers.get_mut(&node(3)).unwrap().alive = true;
    world.observe_peer(node(3), peer.boot, peer.addr, false, None);
    assert_eq!(removes(&world), None);
    world.peers.get_mut(&node(3)).unwrap().steady_since = ago(300);
    assert_eq!(removes(&world), Some(dead));
}

/// S20: successful linearizable reads prove that a majority is reachable, so peer traffic counters that show otherwise
/// are stale.
#[test]
fn stale_peer_traffic_counters_remove_no_member() {
    let lineage = live_lineage(3);
    let (mut world, _) = one_unreachable(4_000, 4_000);
    // Two voters are left, and gossip has lost the other one.
    let gone = lineage.initial_member_id(&initial_member(2));
    world.etcd.members.iter_mut().for_each(|seen| seen.value.retain(|member| member.id != gone));
    world.recall.members.retain(|member| member.member != gone);
    let mut stored = Lineage { members: world.recall.members.clone(), ..lineage };
    stored.seq += 1;
    know_lineage(&mut world, &stored, vec![]);
    world.forget_peer(node(2));
    world.recall.heard.remove(&node(2));
    world.recall.addresses.remove(&node(2));
    assert!(world.leads(), "linearizable reads succeed, so the other voter is reachable");
    let plan = plan::plan(&after_saving_state(&world));
    let waits = plan.report.to_string();
    assert!(plan.members.is_none() && waits.contains("1 of 2 voters"), "{waits}");
    world.etcd.heard.clear();
    assert_eq!(removes(&world), None);
}

/// A node with another ID at a member's address proves that member gone, but only if this node hears from it directly.
#[test]
fn replacement_proves_loss_immediately_but_a_missing_mount_does_not() {
    let (mut world, dead) = one_unreachable(5, 5);
    assert_eq!(removes(&world), None);
    add_peer(&mut world, 3, empty_state(3, node(43)), Duration::from_secs(1));
    assert_eq!(removes(&world), Some(dead));
    let mut indirect = world.clone();
    indirect.peers.get_mut(&node(43)).unwrap().heard_at = Some(ago(11));
    assert_eq!(removes(&indirect), None, "the replacement is known only through other nodes");
    let mut elsewhere = world.clone();
    elsewhere.peers.get_mut(&node(43)).unwrap().addr = addr(7);
    assert_eq!(removes(&elsewhere), None, "the replacement gossips from another address");
    // The stored member has its data on a mount, and the same machine answers without one.
    let mut unmounted = world;
    let lineage = unmounted.recall.lineage.as_mut().unwrap();
    lineage.members.iter_mut().filter(|member| member.member == dead).for_each(|member| member.mounted = true);
    assert_eq!(removes(&unmounted), None, "the disk is only unmounted, not lost");
}

/// S13: an initial member that never ran has no name in etcd's member list. The stored list has its node ID, so it can
/// still be replaced.
#[test]
fn initial_member_that_never_ran_can_be_replaced() {
    let (mut world, dead) = one_unreachable(5, 5);
    world.etcd.members.iter_mut().for_each(|seen| seen.value[2].name.clear());
    world.recall.lineage.iter_mut().for_each(|lineage| lineage.members[2].started = false);
    let recorded = world.recall.lineage.clone();
    worlds::see_store(&mut world, recorded.as_ref(), vec![]);
    assert_eq!(removes(&world), None);
    add_peer(&mut world, 3, empty_state(3, node(43)), Duration::from_secs(1));
    assert_eq!(removes(&world), Some(dead));
}

/// T4: backups continue while a member is down, which is when they are needed most.
#[test]
fn backups_continue_while_a_member_is_down() {
    let (mut world, _) = one_unreachable(20, 20);
    world.archived = None;
    let plan = plan::plan(&after_saving_state(&world));
    assert_eq!(plan.backup, Some(Action::Archive), "{}", plan.report);
    assert!(plan.report.to_string().contains("(MemberUnreachable)"), "{}", plan.report);
}

/// S13: membership changes do not wait for a backup. A large one takes minutes, and one to a hung store never finishes.
#[test]
fn removal_does_not_wait_for_a_backup() {
    let (mut world, dead) = one_unreachable(4_000, 4_000);
    world.archived = None;
    let plan = plan::plan(&after_saving_state(&world));
    assert!(matches!(&plan.members, Some(Action::Remove(death)) if death.subject().member == dead), "{}", plan.report);
    assert_eq!(plan.backup, Some(Action::Archive), "{}", plan.report);
}

/// S4: with two of three members unreachable, neither is removed, even if one is proved gone.
#[test]
fn removal_waits_if_it_would_break_quorum() {
    let (mut world, dead) = one_unreachable(4_000, 4_000);
    let second = world.members().unwrap()[1].id;
    world.etcd.heard.insert(second, ago(4));
    // The member is proved gone, so only the quorum check blocks the removal.
    add_peer(&mut world, 3, NodeState { former: vec![node(3)], ..empty_state(3, node(43)) }, Duration::from_secs(1));
    let plan = plan::plan(&world);
    assert!(plan.members.is_none());
    let expected = Reason::QuorumAtRisk { member: dead, present: 1, voters: 2 };
    assert!(plan.report.to_string().contains(&expected.to_string()), "{}", plan.report);
}

/// S5: etcd itself would accept a new member while a voter is down, and the next failure would then break quorum.
#[test]
fn no_learner_is_added_while_a_voter_is_unreachable() {
    let (mut world, dead) = one_unreachable(20, 20);
    world.policy.size = 5;
    let known = world.lineage().map(worlds::lineage_summary);
    add_peer(&mut world, 4, NodeState { known, ..empty_state(4, node(4)) }, Duration::from_secs(9));
    let verdict = plan::learner::consider(&world);
    assert_eq!(verdict, plan::Verdict::Wait(Reason::AnotherUnhealthy(dead)));
    world.etcd.heard.insert(dead, ago(0));
    assert!(matches!(plan::learner::consider(&world), plan::Verdict::Act(Action::AddLearner { .. })));
}

/// S6: evidence for a quarantine can be constructed only for a disk that is retired or never served, whichever decision
/// asks for it.
#[test]
fn quarantine_evidence_requires_a_retired_or_unserved_disk() {
    let lineage = live_lineage(3);
    for phase in [Phase::Empty, Phase::Founding, Phase::Joining, Phase::Member, Phase::Sealed, Phase::Abandoned] {
        for opened in [false, true] {
            let mut world = worlds::node_with_data(&lineage, phase);
            world.state.opened = opened;
            assert_eq!(safety::prove_obsolete(&world).is_some(), phase == Phase::Abandoned);
            assert_eq!(safety::prove_never_served(&world).is_some(), phase == Phase::Founding && !opened);
        }
    }
}

/// S1: voters that are missing from the stored member list must not form a majority, or a new epoch could start without
/// accounting for them.
#[test]
fn promotion_waits_for_the_stored_member_list() {
    let (mut world, learner) = caught_up();
    assert_eq!(plan::plan(&world).members, Some(Action::Promote { member: learner }));
    // The store is unreachable, and its member list has only one of the three members.
    world.store = None;
    world.recall.lineage.as_mut().unwrap().members.truncate(1);
    let plan = plan::plan(&world);
    assert!(plan.report.to_string().contains(&Reason::RecordLags { member: learner }.to_string()), "{}", plan.report);
}

/// Returns the leader of two voters, and a learner that has caught up.
fn caught_up() -> (World, MemberId) {
    let lineage = live_lineage(3);
    let mut world = worlds::leader(&lineage);
    let learner = lineage.initial_member_id(&initial_member(3));
    world.etcd.members.iter_mut().for_each(|seen| seen.value[2].learner = true);
    let members = e2d_core::plan::stored_members::build(&world, world.members().unwrap());
    world.recall.lineage.as_mut().unwrap().members.clone_from(&members);
    (world.recall.members, world.recall.listed) = (members, lineage.version());
    let recorded = world.recall.lineage.clone();
    worlds::see_store(&mut world, recorded.as_ref(), vec![]);
    (world, learner)
}

/// S12: a new leader has not monitored the followers for long enough to consider any of them unreachable.
#[test]
fn new_leader_waits_a_full_timeout_before_removing_a_member() {
    let (mut world, unreachable) = one_unreachable(3_000, 3_000);
    world.etcd.heard.remove(&unreachable);
    assert_eq!(removes(&world), Some(unreachable), "a long-standing leader has never heard from the member");
    for listening_since in [None, Some(ago(1)), Some(ago(200))] {
        let mut new = world.clone();
        new.etcd.listening_since = listening_since;
        assert_eq!(removes(&new), None, "{listening_since:?}");
    }
}

/// S12: a replacement at a member's address counts only after etcd has received nothing from that member for a short
/// time.
#[test]
fn replacement_is_ignored_while_etcd_hears_the_old_member() {
    let lineage = live_lineage(3);
    let mut world = worlds::leader(&lineage);
    let old = lineage.initial_member_id(&initial_member(3));
    let peer = world.peers.remove(&node(3)).unwrap();
    world.peers.insert(node(0x33), e2d_core::observe::Peer { word: Some(empty_state(3, node(0x33))), ..peer });
    let since = |world: &mut World, seconds, heard| {
        world.peers.get_mut(&node(0x33)).unwrap().steady_since = ago(seconds);
        world.etcd.heard.insert(old, ago(heard));
    };
    since(&mut world, 2, 3);
    assert_eq!(removes(&world), Some(old), "etcd has not heard from the member since its replacement appeared");
    since(&mut world, 1, 2);
    assert_eq!(removes(&world), None, "the replacement has only just appeared");
    since(&mut world, 3, 1);
    assert_eq!(removes(&world), None, "etcd still hears from the old member");
    since(&mut world, 2, 2);
    assert_eq!(removes(&world), Some(old), "only the poll that the replacement triggered found traffic");
    world.peers.get_mut(&node(0x33)).unwrap().steady_since = ago(2) + Duration::from_millis(200);
    world.etcd.heard.insert(old, ago(2) + Duration::from_millis(600));
    assert_eq!(removes(&world), None, "the silence is measured from that poll");
    since(&mut world, 60, 2);
    assert_eq!(removes(&world), None, "an idle leader polls only every two seconds");
}

/// S13: a node that was invited and never joined does not block other nodes from joining.
#[test]
fn unused_member_slot_is_offered_to_another_node() {
    let mut world = healthy_leader(3);
    world.policy.size = 5;
    let known = world.lineage().map(worlds::lineage_summary);
    for n in [4, 5] {
        add_peer(&mut world, n, NodeState { known, ..empty_state(n, node(n)) }, Duration::from_secs(9));
    }
    let next = |world: &World| match plan::plan(world).members {
        Some(Action::AddLearner { node, .. }) => Some(node),
        _ => None,
    };
    assert_eq!(next(&world), Some(node(4)));
    world.on_learner_added(MemberId(0x1ea2), node(4));
    assert_eq!(next(&world), Some(node(5)));
    world.on_learner_added(MemberId(0x1ea3), node(5));
    assert_eq!(next(&world), Some(node(4)), "node 4 is invited again");
}

/// S10: a stalled learner is removed, even by a leader that did not add it.
#[test]
fn a_learner_that_stalls_is_removed_by_a_new_leader_too() {
    let (mut world, learner) = caught_up();
    peer_state_mut(&mut world, 3).progress = None;
    world.etcd.heard.insert(learner, ago(4_000));
    assert!(world.sponsored.is_empty(), "another leader added the learner");
    assert_eq!(removes(&world), Some(learner));
    world.etcd.listening_since = Some(ago(299));
    assert_eq!(removes(&world), None, "the new leader has not monitored the learner for a full timeout");
    world.etcd.listening_since = Some(ago(4_000));
    world.etcd.heard.insert(learner, ago(1));
    assert_eq!(removes(&world), None, "the learner is running");
}

/// S10: a leader that did not add a learner does not remove it while it is still joining.
#[test]
fn joining_learner_keeps_its_slot_under_a_new_leader() {
    let (mut world, learner) = caught_up();
    world.etcd.members.iter_mut().for_each(|seen| seen.value[2].name.clear());
    let lineage = world.recall.lineage.as_mut().unwrap();
    lineage.members.retain(|member| member.member != learner);
    let membership = worlds::membership(&lineage.clone(), 3);
    world.store = None;
    world.listening_since = ago(100);
    world.lineage_since = ago(100);
    assert_eq!(removes(&world), None, "this node has not been in gossip for a full timeout");
    (world.listening_since, world.lineage_since) = (ago(4_000), ago(4_000));
    assert_eq!(removes(&world), None, "etcd hears from the learner, which has not published its name yet");
    world.etcd.heard.remove(&learner);
    assert_eq!(removes(&world), Some(learner), "the learner belongs to no known node, and never started");
    world.sponsored.insert(learner, (node(3), ago(10)));
    assert_eq!(removes(&world), None, "the learner has only just been added for a node");
    world.sponsored.clear();
    let state = NodeState { phase: Phase::Joining, place: Some(membership), ..empty_state(3, node(3)) };
    (world.listening_since, world.lineage_since) = (ago(200), ago(200));
    add_peer(&mut world, 3, state, Duration::from_secs(1));
    assert_reports(&after_saving_state(&world), &format!("on node {} has not started", node(3)));
}
