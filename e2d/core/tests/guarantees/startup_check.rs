//! S4, S11, S13: which members the startup check queries, and the effect of their answers.

use crate::planned::{assert_reports, launch, retires_id};
use crate::worlds::{
    self, ago, healthy_leader, lineage, lineage_summary, live_lineage, member_state, node, see_store, serving_reply,
    snapshot,
};
use e2d_core::base::id::{BootId, Epoch, MemberId, NodeId};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Action;
use e2d_core::observe::{DataDir, ExitCause, Gate, Process, SnapshotInfo, StorePollError, World};
use e2d_core::plan;
use e2d_core::protocol::startup_check::{
    self, KnownVoters, StartupCheck, StartupOutcome, StartupReply, StartupRequest,
};
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState};
use e2d_core::state::local_state::{Membership, PeerPosition, Phase, State};
use e2d_core::state::node_state::LineageSummary;
use std::collections::BTreeMap;
use std::time::Duration;

/// Returns a startup check for start 4 that began at `since`, whose replies were repeated a second ago.
fn startup_check(since: Moment, answers: BTreeMap<NodeId, StartupReply>) -> StartupCheck {
    let heard = answers.keys().map(|node| (*node, ago(1))).collect();
    StartupCheck { start: 4, since, grown: since, answers, heard }
}

/// Returns the reply for start 4 from a peer that knows this lineage and has no quorum.
fn base_reply(lineage: &Lineage, heard: Option<PeerPosition>) -> StartupReply {
    StartupReply { known: Some(lineage_summary(lineage)), serves: false, heard, ..serving_reply(4) }
}

/// Returns one of three members, with its data. Both peers have answered its startup check without objection.
fn answered() -> World {
    let lineage = live_lineage(3);
    let mut world = worlds::node_with_data(&lineage, Phase::Member);
    world.recall.members.clone_from(&lineage.members);
    (world.state.start, world.raised) = (4, Some(4));
    let heard = PeerPosition { start: 3, boot: Some(BootId(9)), term: 3, index: 900 };
    let reply = StartupReply { serves: true, ..base_reply(&lineage, Some(heard)) };
    let answers = [(node(2), reply), (node(3), reply)].into();
    world.interview = Some(startup_check(ago(1), answers));
    world
}

fn change_replies(world: &mut World, change: impl Fn(&mut StartupReply)) {
    world.interview.as_mut().unwrap().answers.values_mut().for_each(change);
}

fn add_own_snapshot_ahead_of_disk(world: &mut World) {
    let own = snapshot(&live_lineage(3), 50, node(1), true);
    let ahead = SnapshotInfo { index: 901, ..own };
    world.store.as_mut().unwrap().value.archives.push(ahead);
}

fn newer(state: LineageState) -> LineageSummary {
    lineage_summary(&lineage(3, 2, state, ClaimKind::Restore))
}

/// A disk may lack the last entries of its own final snapshot from a pause, because the other members never committed
/// them.
#[test]
fn final_snapshot_ahead_of_the_disk_does_not_block_the_start() {
    let mut world = answered();
    add_own_snapshot_ahead_of_disk(&mut world);
    assert!(launch(&world).is_none());
    world.store.as_mut().unwrap().value.archives[0].sealed = true;
    assert!(launch(&world).is_some());
}

/// S11: `e2d recover` writes the lineage object, which makes the snapshot listing stale, just as a failed poll does.
#[test]
fn a_detected_rollback_blocks_the_start_without_a_current_listing() {
    let changes: [fn(&mut World); 2] = [
        |world| world.store_is_outdated = true,
        |world| world.observe_store(Err(StorePollError::Unreachable("timed out".to_owned()))),
    ];
    for change in changes {
        for is_rolled_back in [false, true] {
            let mut world = answered();
            world.interview.as_mut().unwrap().since = ago(10);
            change_replies(&mut world, |reply| reply.serves = false);
            if is_rolled_back {
                add_own_snapshot_ahead_of_disk(&mut world);
            }
            change(&mut world);
            assert_eq!(launch(&world).is_none(), is_rolled_back);
        }
    }
}

/// S11, S16: covers each objection to a start that a peer or the store can raise.
#[test]
fn any_objection_from_a_peer_or_the_store_blocks_the_start() {
    type Change = fn(&mut World);
    assert!(launch(&answered()).is_some());
    let changes: &[(&str, Change)] = &[
        ("no answer from: ", |world| world.interview.as_mut().unwrap().answers.clear()),
        ("no answer from: ", |world| change_replies(world, |reply| reply.start = 3)),
        ("epoch 2 is forming", |world| change_replies(world, |reply| reply.known = Some(newer(LineageState::Forming)))),
        ("epoch 2 is live", |world| change_replies(world, |reply| reply.known = Some(newer(LineageState::Live)))),
        ("was removed", |world| change_replies(world, |reply| reply.removed = true)),
        ("(DiskRolledBack)", |world| {
            change_replies(world, |reply| {
                (reply.serves, reply.heard) = (false, Some(PeerPosition { index: 901, ..PeerPosition::default() }));
            });
        }),
        ("index 901", |world| {
            change_replies(world, |reply| reply.heard = Some(PeerPosition { index: 901, ..PeerPosition::default() }));
        }),
        ("was taken at index 901", add_own_snapshot_ahead_of_disk),
        ("(DiskRolledBack): local data (raft index 900)", |world| {
            add_own_snapshot_ahead_of_disk(world);
            change_replies(world, |reply| reply.serves = false);
        }),
        ("(raft index 901)", |world| {
            add_own_snapshot_ahead_of_disk(world);
            change_replies(world, |reply| reply.serves = false);
        }),
        ("no answer from: ", |world| {
            let check = world.interview.as_mut().unwrap();
            check.answers.remove(&node(3));
            check.grown = world.now;
        }),
    ];
    for (expected, change) in changes {
        let mut world = answered();
        change(&mut world);
        let report = plan::plan(&world).report.to_string();
        assert!(launch(&world).is_none() && report.contains(expected), "{expected}: {report}");
    }
}

/// One reply, together with the starting node itself, is a majority of three.
#[test]
fn replies_from_a_majority_pass_the_startup_check() {
    let mut world = answered();
    world.interview.as_mut().unwrap().answers.remove(&node(3));
    assert!(launch(&world).is_some());
}

/// S17: with an intact disk and a majority of peers, the store is not needed.
#[test]
fn a_start_waits_only_briefly_for_the_store() {
    let mut world = answered();
    world.store = None;
    assert!(launch(&world).is_none(), "the node waits briefly for a poll of the store");
    world.interview.as_mut().unwrap().since = ago(2);
    assert!(launch(&world).is_some());
    world.observe_store(Err(StorePollError::Denied("403".to_owned())));
    assert!(launch(&world).is_some());
}

/// S13: a rolled-back member retires its data only if there is a quorum to resync from.
#[test]
fn rolled_back_data_is_retired_only_if_a_quorum_can_resync_it() {
    let retires = |serves: bool| {
        let mut world = answered();
        change_replies(&mut world, |reply| {
            (reply.serves, reply.heard) = (serves, Some(PeerPosition { term: 4, ..PeerPosition::default() }));
        });
        retires_id(&world)
    };
    assert!(retires(true) && !retires(false));
}

/// S4, S13: a member that etcd reports as removed retires its data only once others serve, because they may have been
/// lost while committing the removal.
#[test]
fn a_removed_member_keeps_its_data_until_others_serve() {
    let removed = |serves: bool| {
        let mut world = answered();
        world.etcd.process = Process::Exited { cause: ExitCause::Removed, at: ago(1) };
        change_replies(&mut world, |reply| reply.serves = serves);
        plan::plan(&world).report.to_string()
    };
    assert!(removed(true).contains("retire this node ID"), "{}", removed(true));
    assert!(removed(false).contains("(MemberRemoved)"), "{}", removed(false));
}

/// S4: a peer whose etcd has only just started does not assume that members it has not heard from are reachable.
#[test]
fn reply_reports_quorum_only_if_members_were_heard_recently() {
    let mut world = healthy_leader(3);
    let request = StartupRequest { node: node(2), ..startup_request(&world) };
    assert!(startup_check::answer_request(&world, &request).0.serves);
    for member in world.etcd.heard.values_mut() {
        *member = ago(9);
    }
    world.etcd.process = Process::Running { gate: Gate::Open, since: ago(1) };
    assert!(
        !startup_check::answer_request(&world, &request).0.serves,
        "etcd has heard from no member for nine seconds"
    );
}

fn startup_request(world: &World) -> StartupRequest {
    let own_membership = world.state.place.unwrap();
    let member = live_lineage(3).initial_member_id(&worlds::initial_member(2));
    StartupRequest { node: node(2), boot: BootId(5), start: 9, place: Membership { member, ..own_membership } }
}

/// S11, S20: a reply that reports this member's removal takes precedence over one that reports a forming epoch. Losing
/// the latter reply is therefore never what makes the node retire its data.
#[test]
fn removal_takes_precedence_over_a_forming_epoch() {
    let mut world = answered();
    let answers = &mut world.interview.as_mut().unwrap().answers;
    answers.get_mut(&node(2)).unwrap().known = Some(newer(LineageState::Forming));
    answers.get_mut(&node(3)).unwrap().removed = true;
    assert_reports(&world, "was removed");
}

/// S11: a node that has lost its member list keeps querying until a peer supplies one.
#[test]
fn node_without_a_member_list_does_not_start_alone() {
    let mut world = answered();
    (world.recall.lineage, world.store) = (None, None);
    world.recall.members.clear();
    world.interview.as_mut().unwrap().answers.clear();
    world.interview.as_mut().unwrap().since = ago(60);
    assert!(launch(&world).is_none());
    // A member of a newly adopted cluster knows only itself.
    let membership = world.state.place.as_mut().unwrap();
    (membership.lineage, membership.epoch) = (e2d_core::base::id::LineageId(0), Epoch(0));
    assert!(launch(&world).is_some());
}

/// S11: an initial member's state may be a copy or a rollback of one that has since voted in raft, so it runs the
/// startup check first. The exception is a bootstrap, in which no member starts before all have committed to the claim.
#[test]
fn initial_member_runs_the_startup_check_before_starting() {
    let forming = lineage(3, 2, LineageState::Forming, ClaimKind::Restore);
    let bootstrapped = live_lineage(3);
    for (lineage, promised) in [(&forming, true), (&forming, false), (&bootstrapped, false)] {
        let mut world = worlds::node_with_data(lineage, Phase::Founding);
        world.lineage_since = ago(1);
        world.promised = promised.then_some(lineage.claim.nonce);
        let Some(Action::Remember(state)) = plan::plan(&world).node else {
            panic!("expected the start counter to be incremented")
        };
        world.on_state_saved(*state);
        assert_eq!(plan::plan(&world).node, Some(Action::Interview { start: 2 }));
        world.on_startup_check_sent(2);
        assert_reports(&world, "no answer from: ");
    }
    let mut world = worlds::node_with_data(&bootstrapped, Phase::Founding);
    (world.promised, world.state.opened) = (Some(bootstrapped.claim.nonce), true);
    assert!(
        launch(&world).is_some(),
        "this process committed to the claim, so it needs no startup check: {}",
        plan::plan(&world).report
    );
}

/// S11: a restored member polls the store before its first start, because the store may show that this disk ran before
/// and was rolled back.
#[test]
fn restored_member_polls_the_store_before_its_first_start() {
    let lineage = lineage(3, 2, LineageState::Forming, ClaimKind::Restore);
    let mut world = worlds::node_with_data(&lineage, Phase::Founding);
    (world.state.start, world.state.ran, world.raised, world.lineage_since) = (4, false, Some(4), ago(1));
    let reply = base_reply(&lineage, None);
    let answers = [(node(2), reply), (node(3), reply)].into();
    world.interview = Some(startup_check(ago(60), answers));
    let runs = |world: &World| matches!(plan::plan(world).node, Some(Action::Remember(state)) if state.ran);
    assert!(runs(&world), "{}", plan::plan(&world).report);
    world.observe_store(Err(StorePollError::Unreachable("no route".to_owned())));
    assert!(!runs(&world), "{}", plan::plan(&world).report);
}

/// S11: a peer that is not at its member's address may be a disk copy, whose original has seen more since. It flags
/// this in its reply, which can then block a start but does not count towards the majority.
#[test]
fn reply_from_a_moved_disk_can_only_block_the_start() {
    let lineage = live_lineage(3);
    let mut world = worlds::node_with_data(&lineage, Phase::Member);
    let request = StartupRequest { node: node(1), boot: BootId(7), place: world.state.place.unwrap(), start: 4 };
    assert!(!startup_check::answer_request(&world, &request).0.away);
    world.state.home = Some(worlds::url(9));
    assert!(startup_check::answer_request(&world, &request).0.away);

    let mut world = worlds::node_with_data(&lineage, Phase::Member);
    (world.state.start, world.raised) = (4, Some(4));
    let mut finding = |away: bool, heard: Option<PeerPosition>| {
        let reply = StartupReply { away, ..base_reply(&lineage, heard) };
        world.interview = Some(startup_check(ago(60), [(node(2), reply)].into()));
        startup_check::evaluate(&world, &world.state.place.unwrap(), 3, 900, world.interview.as_ref().unwrap())
    };
    assert_eq!(finding(false, None), StartupOutcome::Clear);
    assert!(
        matches!(finding(true, None), StartupOutcome::Missing { silent, away, needed: 2 } if away == [node(2)] && silent == [node(3)])
    );
    let further = PeerPosition { start: 6, boot: Some(BootId(9)), term: 3, index: 901 };
    assert!(matches!(finding(true, Some(further)), StartupOutcome::WentBack { .. }));
}

/// S11: an initial member whose disk was rolled back retires its node ID if the epoch has not served clients yet.
#[test]
fn rolled_back_initial_member_retires_while_the_epoch_is_forming() {
    for state in [LineageState::Forming, LineageState::Live] {
        let lineage = lineage(3, 2, state, ClaimKind::Restore);
        let mut world = worlds::node_with_data(&lineage, Phase::Founding);
        (world.state.start, world.raised, world.lineage_since) = (4, Some(4), ago(1));
        let heard = PeerPosition { start: 6, boot: Some(BootId(9)), term: 3, index: 900 };
        let reply = base_reply(&lineage, Some(heard));
        let answers = [(node(2), reply), (node(3), reply)].into();
        world.interview = Some(startup_check(ago(1), answers));
        let report = plan::plan(&world).report.to_string();
        assert_eq!(report.contains("retire this node ID"), state == LineageState::Forming, "{report}");
    }
}

/// S11: a disk copy, damaged or not, sends no startup check under its original's node ID. Peers would otherwise tell
/// the original that it was rolled back.
#[test]
fn disk_copy_sends_no_startup_check() {
    let lineage = live_lineage(3);
    let damages = [None, Some(DataDir::Unreadable("a torn record".to_owned()))];
    for (damage, moved) in damages.into_iter().flat_map(|damage| [(damage.clone(), false), (damage, true)]) {
        let mut world = worlds::node_with_data(&lineage, Phase::Member);
        world.recall.members.clone_from(&lineage.members);
        world.raised = Some(world.state.start);
        world.data = damage.clone().or(world.data);
        if moved {
            world.me.peer_url = worlds::url(9);
        }
        let asks = matches!(plan::plan(&world).node, Some(Action::Interview { .. }));
        assert_eq!(asks, !moved, "{damage:?}: {}", plan::plan(&world).report);
    }
}

/// S13: a joining member whose etcd wrote nothing, and whose slot has since gone to another node, queries its peers and
/// retires its ID.
#[test]
fn joining_member_that_lost_its_slot_retires_its_id() {
    let lineage = live_lineage(3);
    let mut world = worlds::node_with_data(&lineage, Phase::Joining);
    (world.state.start, world.data) = (1, Some(DataDir::Empty));
    world.state.place = world.state.place.map(|membership| Membership { member: MemberId(0x1ea2), ..membership });
    world.launched = world.state.place.map(|membership| membership.claim);
    for n in [2, 3] {
        worlds::add_peer(&mut world, n, member_state(&lineage, n), Duration::from_secs(30));
    }
    let next = |world: &World| plan::plan(world).node;
    assert!(matches!(next(&world), Some(Action::Remember(state)) if (state.phase, state.start) == (Phase::Joining, 2)));
    world.on_state_saved(State { start: 2, ..world.state.clone() });
    assert_eq!(next(&world), Some(Action::Interview { start: 2 }));
    world.on_startup_check_sent(2);
    assert_eq!(next(&world), None, "no peer has answered yet");
    let reply = serving_reply(2);
    world.observe_startup_reply(node(3), reply);
    assert_eq!(next(&world), None, "the node may be invited again");
    world.observe_startup_reply(node(2), StartupReply { removed: true, ..reply });
    assert!(matches!(next(&world), Some(Action::Remember(state)) if state.phase == Phase::Abandoned));
}

/// S4, S20: a peer that served a while ago may have lost its data since, so retiring damaged data requires a recent
/// reply.
#[test]
fn damaged_data_is_not_retired_on_a_stale_reply() {
    let mut world = answered();
    world.data = Some(DataDir::Unreadable("a torn record".to_owned()));
    assert!(retires_id(&world));
    world.interview.as_mut().unwrap().heard.values_mut().for_each(|at| *at = ago(22));
    assert!(!retires_id(&world));
}

/// S11: a member that was just added is missing from an older member list, which does not mean that it was removed.
#[test]
fn stale_member_list_does_not_report_a_removal() {
    let lineage = live_lineage(3);
    let mut world = worlds::leader(&lineage);
    let learner_membership = Membership { member: MemberId(0x1ea2), ..worlds::membership(&lineage, 3) };
    let request = StartupRequest { node: node(3), boot: BootId(9), place: learner_membership, start: 2 };
    let removed = |world: &World| startup_check::answer_request(world, &request).0.removed;
    let announce = |world: &mut World, learner_membership: Membership| {
        let peer = world.peers.get_mut(&node(3)).unwrap();
        (peer.steady_since, peer.word.as_mut().unwrap().place) = (ago(2), Some(learner_membership));
    };
    announce(&mut world, learner_membership);
    world.etcd.members.as_mut().unwrap().at = ago(3);
    assert!(!removed(&world));
    world.etcd.members.as_mut().unwrap().at = ago(1);
    assert!(removed(&world));
    announce(&mut world, worlds::membership(&lineage, 3));
    assert!(!removed(&world), "the peer has not gossiped that member ID yet");
}

/// S13: before it starts, a node queries the voters of the newest member list, whether that is etcd's or the stored
/// one.
#[test]
fn startup_check_queries_the_voters_of_the_newest_list() {
    let lineage = live_lineage(3);
    let mut world = worlds::node_with_data(&lineage, Phase::Member);
    world.recall.members.clone_from(&lineage.members);
    world.recall.listed = lineage.version();
    let own_membership = world.state.place.unwrap();
    let asked = |world: &World| startup_check::known_voters(world, &own_membership);
    let expected = |nodes: &[usize], needed| KnownVoters {
        nodes: nodes.iter().copied().map(node).collect(),
        voters: nodes.len(),
        needed,
    };
    assert_eq!(asked(&world), expected(&[1, 2, 3], 2));
    world.recall.members[2].learner = true;
    assert_eq!(asked(&world), expected(&[1, 2], 2), "a learner has no vote");
    // Two members were replaced while this node was down.
    let known = world.recall.lineage.as_mut().unwrap();
    known.seq += 4;
    (known.members[1].node, known.members[2].node) = (Some(node(8)), Some(node(9)));
    assert_eq!(asked(&world), expected(&[1, 8, 9], 2));
}

#[test]
fn an_adopted_member_is_queried_once_it_gossips_its_node_id() {
    let mut lineage = live_lineage(3);
    let report = member_state(&lineage, 3);
    lineage.members[2].node = None;
    let mut world = worlds::node_with_data(&lineage, Phase::Member);
    world.peers.clear();
    let own_membership = world.state.place.unwrap();
    assert_eq!(
        startup_check::known_voters(&world, &own_membership),
        KnownVoters { nodes: vec![node(1), node(2)], voters: 3, needed: 2 }
    );
    worlds::add_peer(&mut world, 3, report, std::time::Duration::from_mins(1));
    assert_eq!(startup_check::known_voters(&world, &own_membership).nodes, [1, 2, 3].map(node));
}

/// S3, S11: a snapshot holds only committed entries, so a majority of disks behind it was rolled back, whichever node
/// took it. A lagging disk may start if other members serve, or if one has reached the snapshot's index.
#[test]
fn rolled_back_majority_does_not_start() {
    let starts = |peer_index: u64, serves: bool| {
        let mut world = answered();
        let lineage = live_lineage(3);
        let ahead = SnapshotInfo { index: 901, ..snapshot(&lineage, 95, node(2), true) };
        see_store(&mut world, Some(&lineage), vec![ahead]);
        change_replies(&mut world, |reply| (reply.serves, reply.index) = (serves, peer_index));
        launch(&world).is_some()
    };
    assert!(!starts(900, false));
    assert!(starts(901, false) && starts(900, true));
}

/// S13: the stored member list was written before a learner's promotion, and reached this node after the promotion.
#[test]
fn a_late_lineage_write_does_not_hide_a_promoted_voter() {
    for (polled_ago, voters) in [(1, 3), (3, 2)] {
        let mut stored = live_lineage(3);
        let mut world = worlds::follower(&stored);
        let save = |world: &mut World| {
            while let Some(Action::Recall(saved)) = plan::plan(world).node {
                (world.recall, world.recalled_at) = (*saved, Some(world.now));
            }
        };
        world.state.home = Some(world.me.peer_url.clone());
        save(&mut world);
        (stored.seq, stored.members[2].learner) = (stored.seq + 1, true);
        see_store(&mut world, Some(&stored), vec![]);
        (world.recall.lineage, world.lineage_since) = (Some(stored.clone()), ago(2));
        world.etcd.members.as_mut().unwrap().at = ago(polled_ago);
        save(&mut world);
        let known = startup_check::known_voters(&world, &worlds::membership(&stored, 1));
        assert_eq!(known.voters, voters, "etcd was polled {polled_ago} s ago");
    }
}
