//! S1, S4, S12: EC2 state as proof of death, zone spreading, and the order of terminations.

use crate::worlds::{
    self, add_peer, ago, empty_state, healthy_leader, leader, live_lineage, member_state, node, see_store, snapshot,
};
use e2d_core::base::code::Code;
use e2d_core::decision::action::Action;
use e2d_core::decision::reason::Reason;
use e2d_core::decision::safety;
use e2d_core::observe::{DataDir, Seen, World};
use e2d_core::plan::{self, Verdict, stored_members};
use e2d_core::protocol::cloud::{self, InstanceState, Listing};
use e2d_core::protocol::lifecycle::{self, Delay, Readiness};
use e2d_core::state::lineage::LaunchInfo;
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_state::{Departure, NodeState};
use std::time::Duration;

const MINUTE: Duration = Duration::from_mins(1);

fn launch(account: &str, region: &str, time: i64) -> LaunchInfo {
    LaunchInfo { account: account.to_owned(), region: region.to_owned(), time }
}

/// Returns a node on instance `i-own` that cannot reach member 3, which is on instance `i-3`.
fn observer(own: LaunchInfo) -> World {
    let mut live = live_lineage(3);
    (live.members[2].instance, live.members[2].launch) = (Some("i-3".to_owned()), Some(launch("a", "r", 0)));
    let mut world = worlds::empty_node(3, true);
    (world.recall.lineage, world.me.instance, world.me.launch) = (Some(live), Some("i-own".to_owned()), Some(own));
    world
}

/// Applies one EC2 instance listing per minute, `times` times, and returns whether member 3 is then proved gone.
fn poll(world: &mut World, times: u32, own: bool, state: Option<&InstanceState>) -> bool {
    for _ in 0..times {
        world.now = world.now + MINUTE;
        let states = [("i-own", own.then_some(InstanceState::Running)), ("i-3", state.cloned())];
        let states = states.into_iter().filter_map(|(id, state)| Some((id.to_owned(), state?))).collect();
        world.observe_instances(Ok(Listing { asked: safety::suspect_instances(world), states }));
    }
    let member = &world.lineage().unwrap().members[2];
    safety::prove_gone(world, member.node, &member.peer_url, Some(member)).is_some()
}

#[test]
fn terminated_is_the_only_instance_state_that_proves_a_member_gone() {
    assert!(poll(&mut observer(launch("a", "r", 0)), 1, true, Some(&InstanceState::Terminated)));
    for name in ["stopped", "stopping", "shutting-down", "pending"] {
        let mut world = observer(launch("a", "r", 9_999));
        assert!(!poll(&mut world, 60, true, Some(&InstanceState::Other(name.to_owned()))));
        assert!(cloud::explain(&world)[0].contains(&format!("i-3 is {name}")));
        let code = if name.starts_with("stop") { Code::InstanceStopped } else { Code::InstanceStatePending };
        assert_eq!(cloud::waits(&world)[0].0, code);
    }
}

#[test]
fn unlisted_instance_is_gone_after_a_later_launch_or_ten_minutes() {
    assert!(poll(&mut observer(launch("a", "r", 900)), 1, true, None));
    let mut world = observer(launch("a", "r", 899));
    assert!(!poll(&mut world, 10, true, None));
    assert!(poll(&mut world.clone(), 1, true, None));
    world.observe_instances(Err("throttled".to_owned()));
    assert!(!poll(&mut world, 10, true, None), "a failed query restarts the count");
    world.now = world.now + MINUTE * 30;
    assert!(!poll(&mut world, 10, true, None), "a gap between queries restarts the count");
    assert!(poll(&mut world, 1, true, None));
}

#[test]
fn unlisted_instance_proves_nothing_across_regions_or_without_launch_info() {
    assert!(!poll(&mut observer(launch("b", "r", 9_999)), 60, true, None));
    assert!(!poll(&mut observer(launch("a", "s", 9_999)), 60, true, None));
    let mut world = observer(launch("a", "r", 9_999));
    assert!(!poll(&mut world, 60, false, None), "this node's own instance is not listed either");
    world.recall.lineage.as_mut().unwrap().members[2].launch = None;
    assert!(!poll(&mut world, 60, true, None));
    assert!(cloud::explain(&world)[0].contains("e2d recover --lost"));
}

#[test]
fn launch_details_are_backfilled_and_stay_with_their_instance() {
    let mut world = healthy_leader(3);
    let mut recorded = |instance: &str, launch| {
        let state = NodeState { instance: Some(instance.to_owned()), launch, ..member_state(&live_lineage(3), 2) };
        add_peer(&mut world, 2, state, MINUTE);
        world.recall.lineage.as_mut().unwrap().members = stored_members::build(&world, world.members().unwrap());
        world.lineage().unwrap().stored_member(node(2)).unwrap().launch.clone()
    };
    let known = Some(launch("a", "r", 7));
    assert_eq!(recorded("i-2", known.clone()), known);
    assert_eq!(recorded("i-2", None), known, "e2d restarted while EC2 is down");
    assert_eq!(recorded("i-other", None), None, "the disk moved");
}

#[test]
fn bootstrap_waits_briefly_for_a_node_in_every_zone() {
    let mut world = worlds::empty_node(3, true);
    see_store(&mut world, None, vec![]);
    (world.policy.discovers, world.listening_since, world.me.zone) = (true, ago(10), Some("a".to_owned()));
    for n in [2, 3] {
        add_peer(&mut world, n, NodeState { zone: Some("b".to_owned()), ..empty_state(n, node(n)) }, MINUTE);
    }
    let bootstraps = |world: &World| matches!(plan::plan(world).node, Some(Action::WriteLineage { .. }));
    world.cloud.zones = Some(["a", "b"].map(str::to_owned).into());
    assert!(bootstraps(&world));
    world.cloud.zones = Some(["a", "b", "c"].map(str::to_owned).into());
    assert!(matches!(
        plan::bootstrap::consider(&world),
        Verdict::Wait(Reason::ZonesPending { covered: 2, wanted: 3, .. })
    ));
    world.listening_since = ago(60);
    assert!(bootstraps(&world));
}

/// Returns the leader of three voters, whose store has a verified snapshot.
fn backed_up_leader() -> World {
    let live = live_lineage(3);
    let mut world = leader(&live);
    see_store(&mut world, Some(&live), vec![snapshot(&live, 70, node(1), true)]);
    world
}

fn add_departing_peer(world: &mut World, n: usize, departure: Departure) {
    add_peer(world, n, NodeState { departure, ..member_state(&live_lineage(3), n) }, MINUTE);
}

#[test]
fn a_terminating_member_waits_until_its_adopted_cluster_has_quorum() {
    let after = |data, seconds| {
        let terminating = Some(Seen { value: MINUTE * 10, at: ago(seconds) });
        lifecycle::delay(&World { terminating, data, ..worlds::empty_node(3, true) })
    };
    let live = live_lineage(3);
    let mut data = Some(worlds::disk(&worlds::membership(&live, 1)));
    assert_eq!(after(data.clone(), 3), None, "no other voter needs this one");
    if let Some(DataDir::Member(disk)) = &mut data {
        disk.voters = live.members.iter().map(|member| member.member).collect();
    }
    assert_eq!(after(None, 0), Some(Delay::Announcing), "the disk has not been read yet");
    assert_eq!(after(Some(DataDir::Empty), 0), None);
    assert_eq!(after(data.clone(), 3), Some(Delay::Replacement));
    assert_eq!(after(data, 180), None);
}

#[test]
fn a_terminating_voter_waits_although_the_stored_member_list_lacks_it() {
    let live = live_lineage(3);
    let mut world = worlds::node_with_data(&live, Phase::Member);
    world.terminating = Some(Seen { value: MINUTE * 10, at: ago(3) });
    world.recall.members = live.members[..2].to_vec();
    world.recall.lineage.as_mut().unwrap().members[0].node = Some(node(9));
    assert_eq!(lifecycle::delay(&world), Some(Delay::Replacement));
    world.recall.members.clear();
    assert_eq!(lifecycle::delay(&world), None, "neither list has this node");
}

#[test]
fn a_terminating_copy_of_a_disk_does_not_speak_for_the_voter() {
    let live = live_lineage(3);
    let mut world = leader(&live);
    world.terminating = Some(Seen { value: MINUTE, at: ago(5) });
    see_store(&mut world, Some(&live), vec![snapshot(&live, 70, node(1), true)]);
    let stopping = |n| NodeState { departure: Departure::Stopping, ..member_state(&live, n) };
    add_peer(&mut world, 2, stopping(2), MINUTE);
    add_peer(&mut world, 3, NodeState { peer_url: worlds::url(9), ..stopping(3) }, MINUTE);
    assert_eq!(lifecycle::delay(&world), Some(Delay::Replacement));
}

#[test]
fn a_terminating_voter_keeps_quorum_unless_the_group_scales_to_zero() {
    let live = live_lineage(3);
    let mut world = leader(&live);
    world.terminating = Some(Seen { value: MINUTE, at: ago(5) });
    assert_eq!(lifecycle::delay(&world), Some(Delay::FirstSnapshot));
    see_store(&mut world, Some(&live), vec![snapshot(&live, 70, node(1), true)]);
    add_departing_peer(&mut world, 2, Departure::Stopping);
    assert_eq!(lifecycle::delay(&world), Some(Delay::Replacement), "node 3 stays and needs a quorum");
    add_departing_peer(&mut world, 3, Departure::Queued);
    assert_eq!(lifecycle::delay(&world), None, "scaling to zero waits for nobody");
    add_peer(&mut world, 4, empty_state(4, node(4)), MINUTE);
    assert_eq!(lifecycle::delay(&world), Some(Delay::Replacement));
    let overdue = World { terminating: Some(Seen { value: MINUTE, at: ago(60) }), ..world.clone() };
    assert_eq!(lifecycle::delay(&overdue), None);
    add_departing_peer(&mut world, 2, Departure::Queued);
    assert_eq!(lifecycle::delay(&world), None, "the lowest node id leaves first");
    world.identity.as_mut().unwrap().node = node(9);
    assert_eq!(lifecycle::delay(&world), Some(Delay::Turn(node(2))));
}

#[test]
fn a_terminating_voter_that_was_frozen_waits_for_news_of_the_others() {
    let live = live_lineage(3);
    let mut world = leader(&live);
    world.terminating = Some(Seen { value: MINUTE * 10, at: ago(5) });
    see_store(&mut world, Some(&live), vec![snapshot(&live, 70, node(1), true)]);
    add_departing_peer(&mut world, 2, Departure::Staying);
    add_departing_peer(&mut world, 3, Departure::Staying);
    assert_ne!(lifecycle::delay(&world), Some(Delay::Announcing));

    let now = std::mem::replace(&mut world.now, ago(30));
    world.set_time(now);

    assert_eq!(lifecycle::delay(&world), Some(Delay::Announcing));
}

#[test]
fn terminating_members_stop_one_at_a_time_if_a_voter_remains() {
    let mut world = backed_up_leader();
    let after = |world: &World, seconds| {
        lifecycle::delay(&World { terminating: Some(Seen { value: MINUTE * 10, at: ago(seconds) }), ..world.clone() })
    };
    assert_eq!(after(&world, 0), Some(Delay::Announcing), "another notice may be on its way");
    assert_eq!(after(&world, 3), None);
    add_departing_peer(&mut world, 2, Departure::Queued);
    assert_eq!(after(&world, 3), None, "the lowest node id leaves first");
    world.identity.as_mut().unwrap().node = node(9);
    assert_eq!(after(&world, 3), Some(Delay::Turn(node(2))));
    assert_eq!(after(&world, 180), None, "no replacement came");
}

#[test]
fn a_terminating_voter_waits_for_a_voter_that_is_down() {
    let mut world = backed_up_leader();
    world.terminating = Some(Seen { value: MINUTE * 10, at: ago(3) });
    add_departing_peer(&mut world, 2, Departure::Stopping);
    world.peers.get_mut(&node(3)).unwrap().alive = false;
    assert_eq!(lifecycle::delay(&world), Some(Delay::Replacement));
    world.etcd.read_at = None;
    assert_eq!(lifecycle::delay(&world), Some(Delay::Replacement), "node 3 cannot regain quorum alone");
    world.state.phase = Phase::Founding;
    assert_eq!(lifecycle::delay(&world), Some(Delay::Replacement), "nor can it start the epoch alone");
    let overdue = World { terminating: Some(Seen { value: MINUTE * 10, at: ago(180) }), ..world.clone() };
    assert_eq!(lifecycle::delay(&overdue), None);
    add_departing_peer(&mut world, 3, Departure::Stopping);
    world.peers.get_mut(&node(3)).unwrap().alive = false;
    assert_eq!(lifecycle::delay(&world), None, "both have left permanently");
}

#[test]
fn a_terminating_voter_waits_for_the_state_of_a_reconnected_voter() {
    let mut world = backed_up_leader();
    world.terminating = Some(Seen { value: MINUTE * 10, at: ago(3) });
    world.peers.get_mut(&node(3)).unwrap().steady_since = ago(1);
    assert_eq!(lifecycle::delay(&world), Some(Delay::Announcing));
    world.peers.get_mut(&node(3)).unwrap().steady_since = ago(2);
    assert_eq!(lifecycle::delay(&world), None);
}

#[test]
fn a_voter_reports_failing_reads_sooner_while_a_peer_waits_to_terminate() {
    let mut world = healthy_leader(3);
    world.etcd.read_at = Some(ago(5));
    assert!(plan::plan(&world).word.serves());
    add_departing_peer(&mut world, 2, Departure::Queued);
    assert!(!plan::plan(&world).word.serves());
    world.etcd.read_at = Some(ago(3));
    assert!(plan::plan(&world).word.serves());
}

#[test]
fn a_terminating_voter_does_not_count_on_a_member_that_was_just_removed() {
    let mut world = backed_up_leader();
    world.terminating = Some(Seen { value: MINUTE * 10, at: ago(3) });
    assert_eq!(lifecycle::delay(&world), None);
    world.etcd.members.as_mut().unwrap().value.pop();
    assert_eq!(lifecycle::delay(&world), Some(Delay::Replacement));
    world.etcd.members = None;
    assert_eq!(lifecycle::delay(&world), Some(Delay::Replacement), "this node has just changed the membership");
}

#[test]
fn a_spare_is_ready_only_while_all_voters_are_healthy() {
    let live = live_lineage(3);
    let mut world = worlds::empty_node(3, true);
    (world.identity.as_mut().unwrap().node, world.recall.lineage) = (node(9), Some(live.clone()));
    see_store(&mut world, Some(&live), vec![]);
    for n in 1..=3 {
        assert_eq!(lifecycle::readiness(&world), Readiness::Starting);
        add_peer(&mut world, n, member_state(&live, n), MINUTE);
    }
    assert_eq!(lifecycle::readiness(&world), Readiness::Ready);
    add_departing_peer(&mut world, 2, Departure::Queued);
    assert_eq!(lifecycle::readiness(&world), Readiness::Starting);
}

#[test]
fn the_launch_hook_times_out_if_running_members_are_unreachable() {
    for (state, readiness) in [(None, Readiness::Starting), (Some(InstanceState::Running), Readiness::Searching)] {
        let mut world = observer(launch("a", "r", 0));
        poll(&mut world, 1, true, state.as_ref());
        world.now = worlds::NOW;
        see_store(&mut world, Some(&live_lineage(3)), vec![]);
        assert_eq!(lifecycle::readiness(&world), readiness);
    }
}

#[test]
fn same_address_in_another_region_is_not_a_replacement() {
    for (region, is_gone) in [("r", true), ("s", false)] {
        let mut world = observer(launch("a", region, 0));
        world.me.peer_url = worlds::url(3);
        assert_eq!(poll(&mut world, 1, true, None), is_gone);
    }
}
