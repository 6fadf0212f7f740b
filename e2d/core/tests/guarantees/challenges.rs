//! S1: a new disk at a member's address starts an epoch only if that member fails a challenge through the store.

use crate::worlds::{
    NOW, add_peer, healthy_leader, know_lineage, live_lineage, member_state, node, operator_request, replacement,
    replacement_node, snapshot,
};
use e2d_core::base::code::Code;
use e2d_core::base::id::Revision;
use e2d_core::decision::action::Action;
use e2d_core::observe::{SnapshotInfo, StorePollError, World};
use e2d_core::operator::{self, RequestKind};
use e2d_core::plan::{self, Verdict};
use e2d_core::protocol::cloud::{InstanceState, Listing};
use e2d_core::protocol::liveness::{self, LivenessRecord, TIMEOUT};
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::{Lineage, LineageState, Pinned};
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_state::{EtcdState, NodeState};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const PENDING: Option<Code> = Some(Code::ChallengePending);
const ALIVE: Option<Code> = Some(Code::ClusterAlive);

/// An empty node on a new machine, and the liveness record in the store. All three members' addresses now belong to new
/// machines.
struct Challenger {
    world: World,
    record: LivenessRecord,
}

impl Challenger {
    fn new(lineage: &Lineage) -> Self {
        let mut world = replacement_node(lineage, 1, vec![snapshot(lineage, 20, node(1), true)]);
        "new1".clone_into(&mut world.me.machine);
        for n in 2..=3 {
            add_peer(&mut world, n, on_new_machine(lineage, n), SECOND * 30);
        }
        Self { world, record: LivenessRecord::default() }
    }

    /// Polls the liveness record and the store once a second, for `seconds`.
    fn run(&mut self, seconds: u64) {
        for _ in 0..seconds {
            let world = &mut self.world;
            world.now = world.now + SECOND;
            world.peers.values_mut().for_each(|peer| peer.heard_at = Some(world.now));
            world.store.as_mut().unwrap().at = world.now;
            if let Some(duty) = liveness::duty(world) {
                self.record = duty.update(&self.record).unwrap_or_else(|| self.record.clone());
                world.observe_liveness(duty.cluster, world.now, Ok(self.record.clone()));
            }
        }
    }

    /// Lets member 2 poll the liveness record and answer the challenge.
    fn answer(&mut self) {
        self.record = liveness::duty(&member(2)).unwrap().update(&self.record).unwrap();
    }

    fn shut_down(&mut self, n: usize) {
        self.record = liveness::with_shutdown(&member(n), Revision(20), &self.record).unwrap();
    }

    fn see_delta(&mut self, revision: i64) {
        let mut view = self.world.store.clone().unwrap().value;
        view.archives[0].reaches = Revision(revision);
        self.world.observe_store(Ok(view));
    }

    fn store_shows(&mut self, lineage: &Lineage) {
        let observed = self.world.epoch_end.clone();
        know_lineage(&mut self.world, lineage, vec![snapshot(lineage, 20, node(1), true)]);
        self.world.epoch_end = observed;
        self.run(1);
    }

    /// Returns the code of the node's wait, or `None` if it writes the lineage object.
    fn waits(&self) -> Option<Code> {
        match plan::plan(&self.world).report.lines.remove(0).verdict {
            Verdict::Wait(reason) => Some(reason.code()),
            Verdict::Act(Action::WriteLineage { .. }) => None,
            other => panic!("{other:?}"),
        }
    }
}

fn on_new_machine(lineage: &Lineage, n: usize) -> NodeState {
    NodeState { machine: format!("new{n}"), ..replacement(lineage, n) }
}

/// Returns member `n`'s world in the original network, as opposed to the copy that the challenger runs in.
fn member(n: usize) -> World {
    let mut world = healthy_leader(3);
    world.identity.as_mut().unwrap().node = node(n);
    world
}

fn on_instances() -> Lineage {
    let mut lineage = live_lineage(3);
    for (n, member) in (1..).zip(&mut lineage.members) {
        member.instance = Some(format!("i-{n}"));
    }
    lineage
}

fn see_instances(world: &mut World, state: &InstanceState) {
    world.me.instance = Some("i-new".to_owned());
    let asked = e2d_core::decision::safety::suspect_instances(world);
    let states = asked.iter().map(|id| (id.clone(), state.clone()));
    let states = states.chain([("i-new".to_owned(), InstanceState::Running)]).collect();
    world.observe_instances(Ok(Listing { asked, states }));
}

#[test]
fn an_unanswered_challenge_allows_the_restore_within_twenty_seconds() {
    let mut challenger = Challenger::new(&live_lineage(3));
    assert_eq!(challenger.waits(), PENDING);
    challenger.run(TIMEOUT.as_secs());
    assert_eq!(challenger.waits(), PENDING);
    let mut unpolled = Challenger { world: challenger.world.clone(), record: LivenessRecord::default() };
    unpolled.world.now = unpolled.world.now + SECOND * 2;
    assert_eq!(unpolled.waits(), PENDING, "an answer may have come since the last poll");
    challenger.run(1);
    assert_eq!(challenger.waits(), None);
    assert!(challenger.world.now.since(NOW) < SECOND * 20);
}

#[test]
fn a_failed_poll_restarts_the_challenge() {
    let mut challenger = Challenger::new(&live_lineage(3));
    challenger.run(15);
    challenger.world.observe_liveness(live_lineage(3).cluster_id(), NOW, Err(StorePollError::Denied("403".to_owned())));
    assert_eq!(challenger.waits(), Some(Code::StoreAccessDenied));
    challenger.run(15);
    assert_eq!(challenger.waits(), PENDING);
    challenger.run(5);
    assert_eq!(challenger.waits(), None);
}

#[test]
fn an_answered_challenge_still_blocks_after_restart_shutdown_and_pause() {
    let mut first = Challenger::new(&live_lineage(3));
    first.run(1);
    first.answer();
    let mut challenger = Challenger { record: first.record, ..Challenger::new(&live_lineage(3)) };
    challenger.run(600);
    assert_eq!(challenger.waits(), ALIVE);
    (1..=3).for_each(|n| challenger.shut_down(n));
    challenger.run(1);
    assert_eq!(challenger.waits(), ALIVE);
    let snapshot = snapshot(&live_lineage(3), 20, node(1), true);
    let paused = Lineage {
        state: LineageState::Paused,
        pinned: Some(Pinned { archive: snapshot.id, epoch: snapshot.epoch, revision: snapshot.revision }),
        ending: Some(operator_request(AfterPause::GoOn)),
        ..live_lineage(3)
    };
    challenger.store_shows(&paused);
    assert_eq!(challenger.waits(), ALIVE);
    let mut unrefuted = Challenger::new(&paused);
    unrefuted.run(1);
    assert!(!liveness::is_pending(&unrefuted.world, &[]), "a resume must not wait for a challenge that never starts");
    assert_eq!((unrefuted.waits(), unrefuted.record), (None, LivenessRecord::default()), "a pause needs no challenge");
}

#[test]
fn only_a_challenged_member_at_its_own_address_answers_a_challenge() {
    let mut challenger = Challenger::new(&live_lineage(3));
    challenger.run(1);
    let answers = |world: &World| {
        let updated = liveness::duty(world).and_then(|duty| duty.update(&challenger.record));
        updated.is_some_and(|updated| updated.challenges != challenger.record.challenges)
    };
    assert!(answers(&member(2)));
    assert!(!answers(&member(4)), "a survivor does not refute the loss of the others");
    let mut copy = member(2);
    copy.state.home = Some(crate::worlds::url(7));
    let mut retired = member(2);
    retired.state.phase = Phase::Abandoned;
    assert!(!answers(&copy) && !answers(&retired));
}

#[test]
fn new_deltas_block_the_restore_even_if_the_challenge_is_unanswered() {
    let mut challenger = Challenger::new(&live_lineage(3));
    challenger.run(5);
    challenger.see_delta(21);
    challenger.run(15);
    assert_eq!(challenger.waits(), PENDING, "a late upload restarts the timeout");
    let mut dead = Challenger { world: challenger.world.clone(), record: challenger.record.clone() };
    dead.run(4);
    assert_eq!(dead.waits(), None);
    challenger.see_delta(22);
    challenger.run(600);
    assert_eq!(challenger.waits(), ALIVE);
}

#[test]
fn a_recorded_shutdown_skips_the_challenge_until_the_member_restarts() {
    let mut challenger = Challenger::new(&live_lineage(3));
    (1..=3).for_each(|n| challenger.shut_down(n));
    challenger.run(1);
    assert_eq!((challenger.waits(), challenger.record.challenges.len()), (None, 0));
    challenger.answer();
    challenger.run(1);
    assert_eq!(challenger.waits(), PENDING);
}

#[test]
fn a_delta_after_the_recorded_shutdown_requires_a_challenge() {
    let mut challenger = Challenger::new(&live_lineage(3));
    (1..=3).for_each(|n| challenger.shut_down(n));
    challenger.see_delta(21);
    challenger.run(1);
    assert_eq!((challenger.waits(), challenger.record.challenges.len()), (PENDING, 1));
}

#[test]
fn matching_machine_and_boot_ids_skip_the_challenge_unless_instance_ids_differ() {
    for (lineage, expected) in [(live_lineage(3), None), (on_instances(), PENDING)] {
        let mut challenger = Challenger::new(&lineage);
        challenger.world.me.machine = "machine1".to_owned();
        for n in 2..=3 {
            let same = NodeState { machine: format!("machine{n}"), ..on_new_machine(&lineage, n) };
            add_peer(&mut challenger.world, n, same, SECOND * 30);
        }
        assert_eq!(challenger.waits(), expected);

        // One of the machines is only from the same image, and its member is alive.
        challenger.record = crate::worlds::liveness_record();
        challenger.record.kernel_boots.insert(node(2), crate::worlds::kernel_boot(9));
        challenger.run(1);
        assert_eq!(challenger.waits(), PENDING);
        challenger.answer();
        challenger.run(1);
        assert_eq!(challenger.waits(), ALIVE);
    }
}

#[test]
fn ec2_instance_state_overrides_the_challenge_result() {
    let mut challenger = Challenger::new(&on_instances());
    challenger.run(60);
    see_instances(&mut challenger.world, &InstanceState::Running);
    assert_eq!(challenger.waits(), ALIVE);
    challenger.world.observe_instances(Err("throttled".to_owned()));
    assert_eq!(challenger.waits(), ALIVE);
    see_instances(&mut challenger.world, &InstanceState::unknown("a zone outage"));
    assert_eq!(challenger.waits(), ALIVE);
    challenger.answer();
    challenger.run(1);
    see_instances(&mut challenger.world, &InstanceState::Terminated);
    assert_eq!(challenger.waits(), None);
}

#[test]
fn recovery_from_a_network_copy_must_declare_the_members_lost() {
    let mut challenger = Challenger::new(&live_lineage(3));
    let snapshot: SnapshotInfo = snapshot(&live_lineage(3), 20, node(1), true);
    let refusals = |world: &World| {
        [RequestKind::Recover, RequestKind::Restore { archive: snapshot.id, revision: None }].map(|kind| {
            operator::request_epoch_end(world, kind, &[], "an operator").err().map(|refused| refused.code())
        })
    };
    challenger.run(1);
    assert_eq!(refusals(&challenger.world), [PENDING; 2]);
    challenger.answer();
    challenger.run(1);
    assert_eq!(refusals(&challenger.world), [ALIVE; 2]);
    let lost: Vec<_> = live_lineage(3).members.iter().map(|member| member.member).collect();
    let Ok(Action::WriteLineage { lineage, .. }) =
        operator::request_epoch_end(&challenger.world, RequestKind::Recover, &lost, "")
    else {
        panic!("refused")
    };
    challenger.world.lineage_since = challenger.world.now;
    challenger.store_shows(&lineage);
    assert_eq!(challenger.waits(), Some(Code::FencingDelay), "the old members get time to read the request");
    challenger.run(60);
    assert_eq!(challenger.waits(), None);
}

#[test]
fn a_node_that_reaches_no_member_cannot_change_a_pause_in_progress() {
    let ending = Some(operator_request(AfterPause::Rest));
    let mut challenger = Challenger::new(&Lineage { state: LineageState::Pausing, ending, ..live_lineage(3) });
    let refusal = |world: &World| {
        operator::request_epoch_end(world, RequestKind::Resume, &[], "").err().map(|refused| refused.code())
    };
    assert_eq!(refusal(&challenger.world), PENDING);
    challenger.world.peers.clear();
    assert_eq!(refusal(&challenger.world), Some(Code::MemberLossUnconfirmed));
}

#[test]
fn automatic_recovery_challenges_the_replaced_majority() {
    let mut challenger = Challenger::new(&live_lineage(3));
    let peers = challenger.world.peers.clone();
    challenger.world = crate::worlds::node_with_data(&live_lineage(3), Phase::Member);
    (challenger.world.peers, challenger.world.policy.recovers) = (peers, true);
    challenger.run(1);
    assert_eq!(challenger.waits(), PENDING);
    challenger.run(20);
    assert_eq!(challenger.waits(), None);
}

#[test]
fn a_replacement_node_issues_no_challenge_while_the_cluster_serves() {
    let mut challenger = Challenger::new(&live_lineage(3));
    challenger.world.peers.clear();
    add_peer(&mut challenger.world, 2, member_state(&live_lineage(3), 2), SECOND);
    assert_eq!(liveness::duty(&challenger.world), None);
}

#[test]
fn the_answer_of_a_named_member_is_withdrawn_once_gossip_reaches_its_etcd() {
    for (has_name, runs_etcd, expected) in [(true, true, PENDING), (true, false, ALIVE), (false, true, ALIVE)] {
        let mut challenger = Challenger::new(&live_lineage(3));
        challenger.run(1);
        challenger.answer();
        challenger.run(60);
        assert_eq!(challenger.waits(), ALIVE);

        let mut state = member_state(&live_lineage(3), 2);
        if !runs_etcd {
            state.etcd = EtcdState::Stopped;
        }
        challenger.world.local_details_mut().advertises_name = has_name;
        add_peer(&mut challenger.world, 8, state, SECOND * 30);
        challenger.run(1);
        challenger.world.peers.remove(&node(2));
        challenger.run(1);

        assert_eq!(challenger.waits(), expected, "has_name: {has_name}, runs_etcd: {runs_etcd}");
    }
}

#[test]
fn deltas_of_a_quorum_in_this_network_do_not_block_a_later_restore() {
    let mut challenger = Challenger::new(&live_lineage(3));
    challenger.run(1);

    add_peer(&mut challenger.world, 8, member_state(&live_lineage(3), 2), SECOND * 30);
    for revision in 21..25 {
        challenger.run(10);
        challenger.see_delta(revision);
    }
    challenger.world.peers.remove(&node(2));

    challenger.run(TIMEOUT.as_secs());
    assert_eq!(challenger.waits(), PENDING);
    challenger.run(1);
    assert_eq!(challenger.waits(), None);
}
