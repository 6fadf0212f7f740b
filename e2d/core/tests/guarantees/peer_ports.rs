//! S10: a learner that sends Raft traffic, but whose peer port the leader cannot reach.

use crate::worlds::{NOW, add_peer, ago, empty_state, healthy_leader, lineage_summary, name, node, url};
use e2d_core::base::id::MemberId;
use e2d_core::decision::action::Action;
use e2d_core::observe::{Member, World};
use e2d_core::plan::{self, Verdict, learner};
use e2d_core::protocol::peer_port;
use e2d_core::state::node_state::NodeState;
use std::time::Duration;

const LEARNER: MemberId = MemberId(0x1ea2);

fn blocked_for(seconds: u64) -> World {
    let mut world = healthy_leader(3);
    world.policy.size = 5;
    let learner = Member { id: LEARNER, name: name(node(4)), peer_url: url(4), more_urls: vec![], learner: true };
    world.etcd.members.as_mut().unwrap().value.push(learner);
    world.etcd.heard.insert(LEARNER, NOW);

    for second in (0..=seconds).rev() {
        world.now = ago(second);
        world.observe_peer_port(url(4), Err("no answer".into()));
    }
    world
}

fn with_spare(mut world: World) -> World {
    let spare = NodeState { known: world.lineage().map(lineage_summary), ..empty_state(5, node(5)) };
    add_peer(&mut world, 5, spare, Duration::from_mins(10));
    world
}

/// The leader saves a new member before it makes any other decision. Without a store, that is one write to its disk.
fn with_learner_saved(mut world: World) -> World {
    world.policy.has_store = false;
    let Some(Action::Recall(saved)) = plan::plan(&world).node else { panic!("the leader does not save the learner") };
    world.recall = *saved;
    world
}

fn removal(world: &World) -> Option<MemberId> {
    match learner::consider(world) {
        Verdict::Act(Action::Remove(evidence)) => Some(evidence.subject().member),
        _ => None,
    }
}

fn is_reported(world: &World) -> bool {
    plan::schedule(world).blocked.iter().any(|blocked| blocked.wait.code() == "PeerPortBlocked")
}

#[test]
fn a_blocked_port_is_reported_until_a_connection_succeeds() {
    assert_eq!(peer_port::blocked_learner(&blocked_for(5)), None);

    let mut world = with_learner_saved(blocked_for(15));
    assert_eq!(peer_port::blocked_learner(&world).map(|(learner, _)| learner.id), Some(LEARNER));
    assert!(is_reported(&world));

    world.observe_peer_port(url(4), Ok(()));
    assert_eq!(peer_port::blocked_learner(&world), None);
    assert!(!is_reported(&world));
}

#[test]
fn the_learner_is_removed_after_a_minute_if_a_spare_waits() {
    assert_eq!(removal(&with_spare(blocked_for(61))), Some(LEARNER));
    assert_eq!(removal(&with_spare(blocked_for(50))), None);
    assert_eq!(removal(&blocked_for(600)), None);
}
