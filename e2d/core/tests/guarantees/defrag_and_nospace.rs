//! S4, S5, S20, S21: defragmentation and NOSPACE recovery.
//!
//! Expectations are computed from the observations, independently of the planner.

use crate::choices::{Choices, Scene, cases, scenes_of};
use crate::situations::Situation;
use crate::worlds::{NOW, SMALL, ago, healthy_leader, initial_member, node, peer_state_mut, set_details};
use e2d_core::base::id::{MemberId, Revision};
use e2d_core::base::quorum;
use e2d_core::decision::action::Action;
use e2d_core::decision::reason::Reason;
use e2d_core::observe::{Defragmented, Seen, World};
use e2d_core::operator::{self, RequestRefusedError};
use e2d_core::plan::{self, Verdict, defrag, nospace};
use e2d_core::state::lineage::LineageState;
use e2d_core::state::node_state::{DatabaseSize, EtcdState};
use proptest::prelude::*;
use std::time::Duration;

const MB: u64 = 1_000_000;
/// A database whose file is mostly free space.
const FRAGMENTED: DatabaseSize = DatabaseSize { file_bytes: 900 * MB, used_bytes: 200 * MB, quota_bytes: 8_000 * MB };
/// A database whose file has reached the quota, but is mostly free space.
const OVER_QUOTA: DatabaseSize = DatabaseSize { file_bytes: 8_000 * MB, used_bytes: 200 * MB, quota_bytes: 8_000 * MB };
/// A database whose live data alone has reached the quota.
const USED_UP: DatabaseSize = DatabaseSize { file_bytes: 8_000 * MB, used_bytes: 7_990 * MB, quota_bytes: 8_000 * MB };

/// Generates a cluster that is healthy except for fragmented or full databases.
pub(crate) fn large_databases(choices: &mut Choices<'_>, size: usize) -> World {
    let mut world = healthy_leader(size);
    let common = choices.one_of(&[FRAGMENTED, OVER_QUOTA, USED_UP]);
    for n in 1..=size {
        set_size(&mut world, n, choices.one_of(&[common, common, SMALL]));
    }
    let some = choices.pick(size + 1);
    if choices.chance(60) {
        world.etcd.full = (1..=some).map(|n| member(&world, n)).collect();
    }
    if choices.chance(60) {
        world.on_compacted(Revision(choices.one_of(&[80, 79, 1])));
        world.upkeep.compacted.iter_mut().for_each(|seen| seen.at = NOW - choices.age());
    }
    for n in 1..=choices.one_of(&[0, 0, 1, size]) {
        let took = Duration::from_secs(choices.one_of(&[1, 1, 1, 9]));
        let value = Defragmented { took, left: choices.one_of(&[SMALL, SMALL, USED_UP]) };
        world.upkeep.defragmented.insert(member(&world, n), Seen { value, at: NOW - choices.age() });
    }
    world.etcd.written_at = Some(NOW - choices.age());
    match choices.pick(12) {
        0 => world.etcd.listening_since = Some(NOW - choices.age()),
        1 => world.upkeep.archives = true,
        2 => world.peers.values_mut().for_each(|peer| peer.steady_since = NOW - choices.age()),
        3 => world.peers.values_mut().filter_map(|peer| peer.word.as_mut()).for_each(|state| state.archives = true),
        _ => {}
    }
    world
}

fn member(world: &World, n: usize) -> MemberId {
    world.lineage().unwrap().initial_member_id(&initial_member(n))
}

fn set_size(world: &mut World, n: usize, space: DatabaseSize) {
    if n == 1 {
        world.etcd.space = Some(Seen { value: space, at: NOW });
    } else {
        peer_state_mut(world, n).space = Some(space);
    }
}

fn set_all_sizes(world: &mut World, space: DatabaseSize) {
    (1..=world.policy.size).for_each(|n| set_size(world, n, space));
}

/// Applies the next planned maintenance action, advances time by a few seconds, and returns the first verdict.
fn step(world: &mut World) -> Verdict {
    let plan = plan::plan(world);
    match &plan.members {
        Some(Action::Compact { to }) => world.on_compacted(*to),
        Some(Action::LiftAlarm { members }) => world.on_nospace_disarmed(members),
        Some(Action::Defragment { member: id, .. }) => {
            let n = (1..=world.policy.size).find(|n| member(world, *n) == *id).unwrap();
            let before = if n == 1 { world.space() } else { world.peers[&node(n)].word.as_ref().unwrap().space };
            let left = before.map(|space| DatabaseSize { file_bytes: space.used_bytes, ..space }).unwrap();
            set_size(world, n, left);
            world.on_defragmented(*id, Defragmented { took: Duration::from_secs(1), left });
        }
        _ => {}
    }
    advance(world, Duration::from_secs(4));
    plan.report.lines.into_iter().next().map_or(Verdict::Idle, |line| line.verdict)
}

/// Advances time and refreshes etcd's observations without changing their values.
fn advance(world: &mut World, time: Duration) {
    world.now = world.now + time;
    let (now, etcd) = (world.now, &mut world.etcd);
    etcd.heard.values_mut().for_each(|at| *at = now);
    etcd.read_at = Some(now);
    etcd.status.iter_mut().for_each(|seen| seen.at = now);
    etcd.members.iter_mut().for_each(|seen| seen.at = now);
    etcd.space.iter_mut().for_each(|seen| seen.at = now);
}

fn defragments(verdict: &Verdict) -> Option<(MemberId, Option<MemberId>)> {
    match verdict {
        Verdict::Act(Action::Defragment { member, heir, .. }) => Some((*member, *heir)),
        _ => None,
    }
}

/// S4: each member is defragmented once: the followers first, then the leader after it has transferred leadership.
#[test]
fn members_are_defragmented_one_at_a_time_with_the_leader_last() {
    let mut world = healthy_leader(3);
    set_all_sizes(&mut world, FRAGMENTED);
    let mut done = Vec::new();
    while let Some(next) = defragments(&step(&mut world)) {
        done.push(next);
    }
    let mut followers = [member(&world, 2), member(&world, 3)];
    followers.sort_by_key(|id| world.members().unwrap().iter().position(|listed| listed.id == *id));
    assert_eq!(done[..2], followers.map(|id| (id, None)));
    assert!(
        done[2].0 == member(&world, 1) && done[2].1.is_some_and(|successor| followers.contains(&successor)),
        "{done:?}"
    );
    assert_eq!((done.len(), step(&mut world)), (3, Verdict::Idle));
}

#[test]
fn defrag_is_skipped_if_it_would_free_little() {
    let mut world = healthy_leader(3);
    for (space, is_due) in [
        (SMALL, false),
        (FRAGMENTED, true),
        (DatabaseSize { used_bytes: 500 * MB, ..FRAGMENTED }, false),
        (DatabaseSize { file_bytes: 90 * MB, used_bytes: 1, ..FRAGMENTED }, false),
        (USED_UP, false),
        (DatabaseSize { used_bytes: 6_000 * MB, file_bytes: 7_000 * MB, ..OVER_QUOTA }, true),
    ] {
        set_size(&mut world, 2, space);
        assert_eq!(defragments(&defrag::consider(&world)).is_some(), is_due, "{space:?}");
    }
    world.policy.defrag_gain_bytes = 0;
    assert_eq!(defrag::consider(&world), Verdict::Idle, "with a threshold of 0, only an operator can start a defrag");
    // A single node has no other member to serve while it is defragmented.
    let mut alone = healthy_leader(1);
    set_all_sizes(&mut alone, FRAGMENTED);
    assert_eq!(defrag::consider(&alone), Verdict::Idle);
    assert!(operator::defragment(&alone, member(&alone, 1)).is_ok(), "an operator's request is accepted");
    set_all_sizes(&mut alone, DatabaseSize { file_bytes: 2_000 * MB, ..FRAGMENTED });
    assert_eq!(defragments(&defrag::consider(&alone)), Some((member(&alone, 1), None)));
}

/// S21: a slow defragmentation postpones the remaining ones, and this is reported. They continue after a minute without
/// writes, or on an operator's request.
#[test]
fn slow_defrag_postpones_the_other_members() {
    let mut world = healthy_leader(3);
    set_all_sizes(&mut world, FRAGMENTED);
    let (slow, next) = (member(&world, 2), member(&world, 3));
    set_size(&mut world, 2, SMALL);
    let took = Duration::from_secs(8);
    world.on_defragmented(slow, Defragmented { took, left: SMALL });
    assert_eq!(defrag::consider(&world), Verdict::Wait(Reason::DefragWasSlow { member: slow, took }));
    assert!(operator::defragment(&world, next).is_ok());
    world.etcd.written_at = Some(ago(61));
    assert_eq!(defragments(&defrag::consider(&world)), Some((next, None)));
}

/// S4, S5, S21: whatever blocks a defragmentation is reported, and an operator's request is refused for the same
/// reason.
#[test]
fn blocked_defrag_reports_the_reason() {
    type Fault = fn(&mut World, MemberId);
    fn peer_state(world: &mut World) -> &mut e2d_core::state::node_state::NodeState {
        peer_state_mut(world, 3)
    }
    let faults: [(&str, Fault); 9] = [
        ("is unreachable", |world, id| {
            world.etcd.heard.insert(id, ago(4));
        }),
        ("has not reported its state", |world, _| world.peers.get_mut(&node(3)).unwrap().alive = false),
        ("is not serving", |world, _| peer_state(world).progress.as_mut().unwrap().serves = false),
        ("serving for only 5 s", |world, _| world.peers.get_mut(&node(3)).unwrap().steady_since = ago(5)),
        ("899 raft entries behind", |world, _| peer_state(world).progress.as_mut().unwrap().index = 1),
        ("is still a learner", |world, _| world.etcd.members.as_mut().unwrap().value[2].learner = true),
        ("leader for only 7 s", |world, _| world.etcd.listening_since = Some(ago(7))),
        ("quorum: 1 of 2 voters", |world, _| world.etcd.members.as_mut().unwrap().value.truncate(2)),
        ("epoch 1 is pausing", |world, _| world.recall.lineage.as_mut().unwrap().state = LineageState::Pausing),
    ];
    for (message, fault) in faults {
        let mut world = healthy_leader(3);
        set_size(&mut world, 2, FRAGMENTED);
        let (other, next) = (member(&world, 3), member(&world, 2));
        fault(&mut world, other);
        let Verdict::Wait(reason) = defrag::consider(&world) else {
            panic!("{message}: {:?}", defrag::consider(&world))
        };
        assert!(reason.to_string().contains(message), "{reason} does not contain: {message}");
        assert_eq!(operator::defragment(&world, next), Err(RequestRefusedError::Unsafe(reason)));
    }
    // A removed node still leads according to a stale member list, whose only member is another node.
    let mut world = healthy_leader(3);
    let other = member(&world, 2);
    world.etcd.members.as_mut().unwrap().value.retain(|listed| listed.id == other);
    world.peers.clear();
    let refused = operator::defragment(&world, other).unwrap_err();
    assert!(refused.to_string().contains("has not reported its state"), "{refused}");
    // The member would not answer until its snapshot is uploaded.
    let mut world = healthy_leader(3);
    world.upkeep.archives = true;
    let refused = operator::defragment(&world, member(&world, 1)).unwrap_err();
    assert!(refused.to_string().contains("is taking a snapshot"), "{refused}");
    assert!(
        operator::defragment(&world, member(&world, 2)).is_ok(),
        "a snapshot on another member does not block the defrag"
    );
}

/// S21: neither routine maintenance, nor NOSPACE recovery, nor an operator fills a member's disk.
#[test]
fn member_without_disk_space_is_not_defragmented() {
    for full in 1..=3 {
        let mut world = healthy_leader(3);
        set_all_sizes(&mut world, FRAGMENTED);
        if full == 1 {
            world.local_details_mut().lacks_space_to_defragment = true;
        } else {
            set_details(&mut world, node(full), |details| details.lacks_space_to_defragment = true);
        }
        let mut alarmed = world.clone();

        let done: Vec<_> = (0..4).filter_map(|_| defragments(&step(&mut world))).map(|(id, _)| id).collect();
        assert_eq!(done.len(), 2, "member {full} held up the others");
        assert!(!done.contains(&member(&world, full)));

        let Verdict::Wait(reason) = defrag::consider(&world) else { panic!("member {full} was not reported") };
        assert!(reason.to_string().contains("too little free disk space"), "{reason}");
        assert_eq!(operator::defragment(&world, member(&world, full)), Err(RequestRefusedError::Unsafe(reason)));

        set_all_sizes(&mut alarmed, OVER_QUOTA);
        alarmed.etcd.full = [member(&alarmed, full)].into();
        let done: Vec<_> = (0..6).filter_map(|_| defragments(&step(&mut alarmed))).map(|(id, _)| id).collect();
        assert!(!done.contains(&member(&alarmed, full)));
    }
}

/// NOSPACE recovery compacts, defragments, and then disarms the alarm only for members that are well below their quota.
#[test]
fn nospace_recovery_compacts_defragments_and_disarms() {
    let mut world = healthy_leader(3);
    world.etcd.status.as_mut().unwrap().value.revision = Revision(50_000);
    set_all_sizes(&mut world, OVER_QUOTA);
    let gone = MemberId(0xdead);
    world.etcd.full = [member(&world, 2), gone].into();
    assert_eq!(step(&mut world), Verdict::Act(Action::Compact { to: Revision(49_000) }));
    let done: Vec<_> = (0..3).map(|_| defragments(&step(&mut world)).unwrap()).collect();
    assert_eq!(done[2], (member(&world, 1), None), "the leader comes last, and keeps its leadership");
    let mut full = vec![member(&world, 2), gone];
    full.sort_unstable();
    assert_eq!(step(&mut world), Verdict::Act(Action::LiftAlarm { members: full }));
    assert_eq!(step(&mut world), Verdict::Idle);
    // A poll that began before the alarm was disarmed still shows it.
    world.observe_nospace([gone].into(), world.now - Duration::from_secs(9));
    assert!(world.etcd.full.is_empty());
}

/// The sizes that the defragmentations measured are out of date once writes have resumed.
#[test]
fn quota_that_fills_again_at_once_is_compacted_before_the_alarm_is_disarmed() {
    for size in [1, 3] {
        let mut world = healthy_leader(size);
        let members: Vec<MemberId> = (1..=size).map(|n| member(&world, n)).collect();
        for id in &members {
            world.on_defragmented(*id, Defragmented { took: Duration::from_secs(1), left: SMALL });
        }
        advance(&mut world, Duration::from_secs(1));
        world.on_nospace_disarmed(&members);

        set_all_sizes(&mut world, OVER_QUOTA);
        advance(&mut world, Duration::from_secs(2));
        world.observe_nospace(members.into_iter().collect(), world.now);

        let verdict = nospace::consider(&world);
        assert!(matches!(verdict, Verdict::Act(Action::Compact { .. })), "{size} members: {verdict:?}");
    }
}

/// History that is not yet in the deltas is kept at first, and compacted only if the quota is still exceeded.
#[test]
fn nospace_recovery_first_keeps_history_that_deltas_need() {
    let mut world = healthy_leader(3);
    world.etcd.status.as_mut().unwrap().value.revision = Revision(50_000);
    world.upkeep.recorded = Some(Revision(7_000));
    set_all_sizes(&mut world, USED_UP);
    world.etcd.full = [member(&world, 1)].into();
    assert_eq!(step(&mut world), Verdict::Act(Action::Compact { to: Revision(7_000) }));
    (0..3).for_each(|_| assert!(defragments(&step(&mut world)).is_some()));
    assert_eq!(step(&mut world), Verdict::Act(Action::Compact { to: Revision(50_000) }));
    (0..3).for_each(|_| assert!(defragments(&step(&mut world)).is_some()));
    let Verdict::Wait(reason) = step(&mut world) else { panic!("expected a wait, because no more space can be freed") };
    assert!(matches!(reason, Reason::QuotaUsedUp { .. }), "{reason}");
    // A client deletes keys.
    world.etcd.status.as_mut().unwrap().value.revision = Revision(50_001);
    advance(&mut world, Duration::from_mins(1));
    assert_eq!(step(&mut world), Verdict::Act(Action::Compact { to: Revision(50_001) }));
}

/// After an operator raises the quota, only the alarm still blocks writes.
#[test]
fn nospace_alarm_is_disarmed_if_the_database_is_below_quota() {
    let mut world = healthy_leader(3);
    world.etcd.full = [member(&world, 3)].into();
    assert_eq!(nospace::consider(&world), Verdict::Act(Action::LiftAlarm { members: vec![member(&world, 3)] }));
    world.etcd.space = None;
    assert!(
        matches!(nospace::consider(&world), Verdict::Wait(Reason::NotDefragmented { .. })),
        "the database size is unknown"
    );
}

#[test]
fn nospace_alarm_that_follows_a_defragmentation_is_not_disarmed_by_its_measurement() {
    for full in 1..=3 {
        let mut world = healthy_leader(3);
        world.on_defragmented(member(&world, full), Defragmented { took: Duration::from_secs(1), left: SMALL });

        advance(&mut world, Duration::from_secs(2));
        set_size(&mut world, full, USED_UP);
        world.etcd.full = [member(&world, full)].into();

        let verdict = nospace::consider(&world);
        assert!(matches!(verdict, Verdict::Act(Action::Compact { .. })), "member {full}: {verdict:?}");
    }
}

const LARGE_DATABASES: &[Situation] = &[large_databases];

proptest! {
    #![proptest_config(cases(3_000))]

    /// S4, S5: no member is defragmented, automatically or on request, while another is down, catching up or just
    /// started, or if the others lack quorum. No alarm is disarmed for a member near its quota.
    #[test]
    fn defrag_runs_only_while_all_other_members_serve(scene in scenes_of(LARGE_DATABASES), nth in 0usize..5) {
        let Scene(world) = &scene;
        let Some(members) = world.members() else { return Ok(()) };
        let requested = members.get(nth).and_then(|member| operator::defragment(world, member.id).ok());
        for action in plan::plan(world).members.into_iter().chain(requested) {
            if let Action::LiftAlarm { members: lifted } = &action {
                let known = |id: &MemberId| members.iter().find(|member| member.id == *id);
                for member in lifted.iter().filter_map(known) {
                    let reported = member.node().and_then(|node| world.peers.get(&node)?.word.as_ref()?.space);
                    let own = world.state.place.is_some_and(|membership| membership.member == member.id);
                    let left = world.upkeep.defragmented.get(&member.id).filter(|last| world.now.since(last.at).as_secs() < 10);
                    let space = left.map(|last| last.value.left).or(if own { world.space() } else { reported });
                    prop_assert!(space.is_some_and(|space| space.file_bytes * 5 <= space.quota_bytes * 4), "{action}");
                }
            }
            let Action::Defragment { member, heir, .. } = &action else { continue };
            prop_assert!(world.leads());
            for other in members.iter().filter(|other| world.state.place.is_none_or(|membership| membership.member != other.id)) {
                let peer = other.node().and_then(|node| world.peers.get(&node));
                let Some(state) = peer.filter(|peer| peer.alive).and_then(|peer| peer.word.as_ref()) else {
                    return Err(TestCaseError::fail(format!("{action}, but {} has not reported its state", other.id)));
                };
                let heard = world.etcd.heard.get(&other.id).is_some_and(|at| world.now.since(*at).as_secs() <= 3);
                let serves = state.etcd == EtcdState::Open && state.progress.is_some_and(|progress| progress.serves);
                prop_assert!(heard && serves && !other.learner, "{action}, but {} is not a reachable, serving voter", other.id);
                prop_assert!(other.id != *member || !state.archives, "{action}, but that member is taking a snapshot");
            }
            prop_assert!(members.len() == 1 || quorum::reached(members.len() - 1, members.len()), "{action}");
            prop_assert!(heir.is_none_or(|heir| heir != *member && members.iter().any(|member| member.id == heir)));
        }
    }
}
