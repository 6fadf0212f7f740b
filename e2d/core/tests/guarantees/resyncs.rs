//! S4, S6, S12: a crash-looping member is resynced once, and only while all other voters are healthy.

use crate::planned::retires_id;
use crate::worlds::{NOW, ago, follower, live_lineage, node, peer_state_mut, serving_reply};
use e2d_core::decision::action::{Action, StopReason};
use e2d_core::observe::{DataDir, ExitCause, Gate, Hold, Process, Seen, World};
use e2d_core::plan::plan;
use e2d_core::protocol::startup_check::StartupReply;
use e2d_core::state::local_state::Phase;
use std::time::Duration;

fn after_exits(count: u32, cause: fn(String) -> ExitCause) -> World {
    let mut world = follower(&live_lineage(3));
    for _ in 0..count {
        world.on_etcd_exited(Process::Exited { cause: cause("index out of range".to_owned()), at: NOW });
    }
    world.on_startup_check_sent(1);
    for n in [2, 3] {
        world.observe_startup_reply(node(n), StartupReply { index: 900, ..serving_reply(1) });
    }
    world
}

fn restarts(world: &World) -> bool {
    matches!(plan(world).node, Some(Action::Start(_)))
}

#[test]
fn resync_is_recorded_before_the_data_is_retired() {
    let mut world = after_exits(3, ExitCause::Crashed);
    let Some(Action::Recall(saved)) = plan(&world).node else { panic!("{}", plan(&world).report) };
    assert_eq!(saved.resync, Some(node(1)));
    world.on_cluster_state_saved(*saved);
    assert!(retires_id(&world));
}

#[test]
fn resync_is_skipped_if_already_tried_or_another_voter_is_unhealthy() {
    assert!(restarts(&after_exits(2, ExitCause::Crashed)));
    assert!(restarts(&after_exits(9, ExitCause::Failed)), "a bad flag or a full disk");
    let obstacles: [fn(&mut World); 6] = [
        |world| world.recall.resync = Some(node(77)),
        |world| world.crashes.on_probation = true,
        |world| world.peers.get_mut(&node(2)).unwrap().alive = false,
        |world| peer_state_mut(world, 2).crashing = true,
        |world| world.recall.lineage.as_mut().unwrap().members[2].learner = true,
        |world| world.hold = Some(Hold { reason: "debugging".to_owned(), remaining: Duration::from_mins(1) }),
    ];
    for (index, obstacle) in obstacles.into_iter().enumerate() {
        let mut world = after_exits(9, ExitCause::Crashed);
        obstacle(&mut world);
        assert!(restarts(&world), "obstacle {index}: {}", plan(&world).report);
    }
}

#[test]
fn a_hung_etcd_is_restarted_with_a_growing_timeout() {
    let mut world = after_exits(0, ExitCause::Crashed);
    (world.etcd.status, world.etcd.read_at) = (None, None);
    for seconds in [20, 40] {
        assert!(!world.crashes.is_looping());
        world.etcd.stalled = Duration::from_secs(seconds - 1);
        assert_eq!(plan(&world).node, None);
        world.etcd.stalled = Duration::from_secs(seconds);
        assert_eq!(plan(&world).node, Some(Action::Stop { why: StopReason::Hung }));
        let hold = Some(Hold { reason: "debugging".to_owned(), remaining: Duration::from_mins(1) });
        assert_eq!(plan(&World { hold, ..world.clone() }).node, None, "a hold leaves the process for inspection");
        world.on_etcd_hung();
    }
    assert!(world.crashes.is_looping());
}

#[test]
fn an_unpublished_learner_is_restarted_once_and_never_as_a_voter() {
    let mut world = after_exits(0, ExitCause::Crashed);
    let status = world.etcd.status;
    (world.state.phase, world.data) = (Phase::Joining, Some(DataDir::Empty));
    world.on_etcd_started(Process::Running { gate: Gate::Open, since: ago(2) });
    world.etcd.unpublished = Some(Seen { value: ago(1), at: NOW });
    let is_restarted = |world: &World| plan(world).node == Some(Action::Stop { why: StopReason::Republish });
    assert!(is_restarted(&world));
    assert!(
        !is_restarted(&World { launched: None, ..world.clone() }),
        "the learner is not restarted after its second start"
    );
    world.etcd.status = status;
    assert!(!is_restarted(&world), "the learner has reported progress, so it may have been promoted");
}
