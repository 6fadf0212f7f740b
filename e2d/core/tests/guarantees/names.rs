//! S31: which node at a member's address or name may replace that member.

use crate::planned::{launch, removal};
use crate::worlds::{
    self, NOW, add_peer, addr, ago, leader, live_lineage, node, one_unreachable, replacement, set_details,
};
use e2d_core::base::id::{MemberId, NodeId};
use e2d_core::decision::action::{Action, StopReason};
use e2d_core::decision::reason::Reason;
use e2d_core::decision::safety;
use e2d_core::observe::{DataDir, Gate, Process, World};
use e2d_core::plan::{self, Verdict};
use e2d_core::protocol::names;
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_details::Fingerprint;
use e2d_core::state::node_state::{EtcdState, NodeState, StoreState};
use std::time::Duration;

const NAME: &str = "etcd-3.etcd";

fn successor() -> NodeId {
    node(43)
}

/// Returns the leader and the third member, which stopped recently. An empty node has that member's address.
fn with_successor(change: impl FnOnce(&mut NodeState)) -> (World, MemberId) {
    let (mut world, stopped) = one_unreachable(20, 20);

    let mut state = replacement(&live_lineage(3), 3);
    change(&mut state);
    add_peer(&mut world, 3, state, Duration::from_secs(10));
    (world, stopped)
}

#[test]
fn a_node_is_ignored_only_if_both_its_store_and_its_seeds_are_foreign() {
    let (ours, other) = (Some(Fingerprint::of("ours")), Some(Fingerprint::of("other")));

    for (store_url, reached_seeds, is_successor) in [
        (other, Some(vec![]), false),
        (other, Some(vec![node(9)]), false),
        (None, Some(vec![]), false),
        (ours, Some(vec![]), true),
        (other, Some(vec![node(1)]), true),
        (other, Some(vec![node(2)]), true),
        // It has a gossip key or pool, or runs an older release.
        (other, None, true),
    ] {
        let (mut world, stopped) = with_successor(|state| state.store = StoreState::Absent);
        world.local_details_mut().store_url = ours;
        set_details(&mut world, successor(), |details| {
            details.store_url = store_url;
            details.reached_seeds = reached_seeds.clone().map(FromIterator::from_iter);
        });

        assert_eq!(removal(&world), is_successor.then_some(stopped), "{store_url:?} {reached_seeds:?}");
    }
}

#[test]
fn a_successor_needs_a_recent_answer_with_its_address_alone() {
    let url = format!("http://{NAME}:2380");
    let (own, other) = (addr(3).ip(), addr(9).ip());

    for (addresses, at, is_successor) in [
        (vec![own], NOW, true),
        (vec![own], ago(11), false),
        (vec![], NOW, false),
        (vec![other], NOW, false),
        (vec![own, other], NOW, false),
    ] {
        let (mut world, _) = with_successor(|state| state.peer_url.clone_from(&url));
        set_details(&mut world, successor(), |details| details.advertises_name = true);

        world.observe_name(NAME, addresses.iter().copied().collect(), at);

        let proof = safety::prove_gone(&world, Some(node(3)), &url, None);
        assert_eq!(proof.is_some(), is_successor, "{addresses:?} at {at:?}");
    }
}

/// Returns the leader. The third member's name has a successor, and its etcd has been silent for these seconds.
fn with_force_deleted_member(silence: u64) -> World {
    let url = format!("http://{NAME}:2380");
    let mut lineage = live_lineage(3);
    lineage.members[2].peer_url.clone_from(&url);
    let mut world = leader(&lineage);
    world.local_details_mut().advertises_name = true;
    world.etcd.members.as_mut().unwrap().value[2].peer_url.clone_from(&url);
    world.etcd.heard.insert(lineage.members[2].member, ago(silence));

    let state = NodeState { peer_url: url, ..replacement(&lineage, 3) };
    add_peer(&mut world, 9, state, Duration::from_secs(30));
    set_details(&mut world, successor(), |details| details.advertises_name = true);
    world.observe_name(NAME, [addr(9).ip()].into(), NOW);
    world
}

/// A poll of etcd's traffic can be seconds late on a busy machine.
#[test]
fn a_force_deleted_pod_that_still_runs_needs_a_long_silence_to_be_replaced() {
    for (is_alive, silence, is_removed) in [(true, 4, false), (true, 12, false), (true, 13, true), (false, 4, true)] {
        let mut world = with_force_deleted_member(silence);
        world.peers.get_mut(&node(3)).unwrap().alive = is_alive;

        let listed = &world.members().unwrap()[2];
        assert_eq!(safety::may_be_dead(&world, listed), is_removed, "alive: {is_alive}, silent for {silence} s");
    }
}

#[test]
fn a_copy_that_reports_a_stopped_etcd_does_not_get_a_running_member_removed() {
    let mut world = with_force_deleted_member(0);

    worlds::peer_state_mut(&mut world, 3).etcd = EtcdState::Stopped;

    assert!(!safety::may_be_dead(&world, &world.members().unwrap()[2]));
}

/// S12: a learner publishes its name only once there is quorum.
#[test]
fn a_force_deleted_learner_without_a_published_name_needs_the_same_silence() {
    for (silence, is_removed) in [(0, false), (13, true)] {
        let mut world = with_force_deleted_member(silence);
        let learner = &mut world.etcd.members.as_mut().unwrap().value[2];
        learner.learner = true;
        learner.name.clear();

        let verdict = plan::learner::consider(&world);

        assert_eq!(matches!(verdict, Verdict::Act(Action::Remove(_))), is_removed, "{verdict:?}");
    }
}

/// S11: a copy can commit to the same bootstrap, and an image can be taken while the first check waits.
#[test]
fn a_bootstrap_starts_etcd_only_after_checks_under_two_counters() {
    let lineage = live_lineage(3);
    let mut world = worlds::node_with_data(&lineage, Phase::Founding);
    world.local_details_mut().advertises_name = true;
    world.data = Some(DataDir::Empty);
    world.promised = Some(lineage.claim.nonce);
    (world.state.start, world.state.ran) = (0, false);

    let mut checks = Vec::new();
    while launch(&world).is_none() && checks.len() < 3 {
        match plan::plan(&world).node {
            Some(Action::Remember(state)) => world.on_state_saved(*state),
            Some(Action::Interview { start }) => {
                checks.push((start, world.state.ran));
                world.on_startup_check_sent(start);
                world.observe_startup_reply(node(2), worlds::serving_reply(start));
                world.observe_startup_reply(node(3), worlds::serving_reply(start));
            }
            other => panic!("{other:?}"),
        }
    }

    assert_eq!(checks, [(1, false), (2, true)]);
}

/// Returns a single member that gossip has just shown a second process of its node.
fn beside_a_copy(process: Process) -> World {
    let mut world = worlds::healthy_leader(1);
    world.local_details_mut().advertises_name = true;
    world.etcd.process = process;

    world.clone_at = Some(addr(9));
    world.observe_live_processes([node(1)]);
    world
}

#[test]
fn only_a_member_that_is_open_to_clients_gives_its_copy_time_to_retire() {
    let stop = Verdict::Act(Action::Stop { why: StopReason::Cloned(addr(9)) });

    for (gate, expected) in [(Gate::Open, Verdict::Idle), (Gate::Gated, stop)] {
        let world = beside_a_copy(Process::Running { gate, since: ago(60) });

        assert_eq!(plan::clone::consider(&world), expected);
    }
}

#[test]
fn a_member_starts_only_when_its_copy_has_been_absent_for_ten_seconds() {
    let wait = Verdict::Wait(Reason::Cloned(addr(9).to_string()));

    for (absence, expected) in [(9, wait), (10, Verdict::Idle)] {
        let mut world = beside_a_copy(Process::Absent);

        world.now = NOW + Duration::from_secs(absence);
        world.observe_live_processes([]);

        assert_eq!(plan::clone::consider(&world), expected);
    }
}

#[test]
fn only_a_named_node_that_lacks_members_resolves_its_seeds_quickly() {
    for (has_name, live_nodes, millis) in [(true, 2, 250), (true, 3, 10_000), (false, 2, 10_000)] {
        assert_eq!(names::seed_interval(has_name, live_nodes, 3), Duration::from_millis(millis));
    }
}

#[test]
fn reached_seeds_are_live_and_limited_with_members_first() {
    let (mut world, _) = one_unreachable(20, 20);
    for n in 4..30 {
        add_peer(&mut world, n, worlds::empty_state(n, node(n)), Duration::ZERO);
    }
    worlds::peer_state_mut(&mut world, 29).place = world.state.place;

    let reached = names::reached_seeds(&world, &(3..30).map(addr).collect());

    assert_eq!(reached, (4..19).chain([29]).map(node).collect());
}
