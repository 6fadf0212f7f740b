//! S10, S11: how an empty node accepts an invitation to join.

use crate::worlds::{
    LINEAGE, add_peer, ago, invitation_for, lineage_summary, live_lineage, member_state, membership, node,
    replacement_node, serving_reply,
};
use e2d_core::base::id::{BootId, MemberId};
use e2d_core::decision::action::{Action, Cluster};
use e2d_core::observe::World;
use e2d_core::plan;
use e2d_core::protocol::startup_check::StartupReply;
use e2d_core::state::lineage::Lineage;
use e2d_core::state::local_state::{PeerPosition, Phase};
use std::time::Duration;

const LEARNER: MemberId = MemberId(0x1ea2);

/// Returns an empty node at member 3's address, which the leader invites to join, and the lineage object, which still
/// lists member 3.
fn invited() -> (World, Lineage) {
    let live = live_lineage(3);
    let mut world = replacement_node(&live, 3, vec![]);
    let mut left = live.clone();
    left.members.pop();
    let invitation = e2d_core::state::node_state::Invitation { node: node(43), ..invitation_for(&left, 3, LEARNER) };
    let leader = e2d_core::state::node_state::NodeState { invitation: Some(invitation), ..member_state(&live, 1) };
    add_peer(&mut world, 1, leader, Duration::from_mins(1));
    add_peer(&mut world, 2, member_state(&live, 2), Duration::from_mins(1));
    (world, live)
}

/// Applies the local state writes and begins the startup check, as the daemon does, up to the first step that depends
/// on other nodes.
fn prepare(world: &mut World) {
    loop {
        match plan::plan(world).node {
            Some(Action::Remember(state)) if state.phase == Phase::Joining => world.on_state_saved(*state),
            Some(Action::Interview { start }) => world.on_startup_check_sent(start),
            _ => return,
        }
    }
}

/// S10, S11: a joining member starts once it has queried the remaining voters. It does not wait for the member that it
/// replaces, and ignores a member list that predates its invitation.
#[test]
fn joining_member_runs_the_startup_check_before_its_first_start() {
    let (mut world, live) = invited();
    prepare(&mut world);
    assert_eq!(
        (world.state.phase, world.state.start, world.state.place.unwrap().lineage),
        (Phase::Joining, 1, LINEAGE)
    );
    assert_eq!(plan::plan(&world).node, None, "no peer has answered yet");
    let reply = StartupReply { known: Some(lineage_summary(&live)), removed: true, ..serving_reply(1) };
    world.observe_startup_reply(node(1), reply);
    assert_eq!(plan::plan(&world).node, None, "the node waits briefly for the other voter's answer");
    let mut late = world.clone();
    late.interview.as_mut().unwrap().grown = ago(2);
    assert!(matches!(plan::plan(&late).node, Some(Action::Start(_))), "the wait for the other voter times out");
    world.observe_startup_reply(node(2), reply);
    let Some(Action::Start(launch)) = plan::plan(&world).node else { panic!("{}", plan::plan(&world).report) };
    assert_eq!(
        (launch.cluster, launch.place.member, launch.place.cluster),
        (Cluster::Existing, LEARNER, membership(&live, 1).cluster)
    );
}

/// S11: a disk that was rolled back to before its first start does not reuse its member ID, because the peers that it
/// queried remember that start.
#[test]
fn rolled_back_joining_member_retires_its_id() {
    let (mut world, live) = invited();
    prepare(&mut world);
    let heard = Some(PeerPosition { start: 1, boot: Some(BootId(77)), term: 0, index: 0 });
    let reply = StartupReply { known: Some(lineage_summary(&live)), heard, ..serving_reply(1) };
    world.observe_startup_reply(node(2), reply);
    match plan::plan(&world).node {
        Some(Action::Remember(state)) => assert_eq!(state.phase, Phase::Abandoned, "{:?}", state.because),
        other => panic!("{other:?}: {}", plan::plan(&world).report),
    }
}
