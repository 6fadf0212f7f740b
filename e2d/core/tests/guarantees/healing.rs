//! Repairs that need no operator: an unsupervised leader, a full disk, lost backups, and members that stop or start
//! together.

use crate::backups::follower_of_unsupervised_leader;
use crate::planned::{launch, removal};
use crate::worlds::{self, NOW, add_peer, ago, live_lineage, node, peer_state_mut, set_details};
use e2d_core::base::id::Revision;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::observe::{Hold, World};
use e2d_core::operator;
use e2d_core::plan::{self, node_state};
use e2d_core::protocol::audit;
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_state::EtcdState;
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);

fn add_spare(world: &mut World) {
    add_peer(world, 4, worlds::replacement(&live_lineage(3), 4), SECOND * 30);
}

fn takes_over(world: &World) -> bool {
    plan::plan(world).members == world.state.place.map(|own| Action::TransferLeadership { to: own.member })
}

fn takes_snapshot(world: &World) -> bool {
    plan::plan(world).backup == Some(Action::Archive)
}

#[test]
fn follower_takes_over_after_a_timeout_but_not_during_a_hold() {
    assert!(!takes_over(&follower_of_unsupervised_leader(19)));

    let mut world = follower_of_unsupervised_leader(21);
    assert!(takes_over(&world));

    world.hold = Some(Hold { reason: "maintenance".into(), remaining: SECOND });
    assert!(!takes_over(&world));
}

#[test]
fn follower_without_a_majority_in_gossip_takes_over_once_and_only_for_a_spare() {
    let mut world = follower_of_unsupervised_leader(21);
    world.peers.get_mut(&node(2)).unwrap().alive = false;
    assert!(!takes_over(&world));

    add_spare(&mut world);
    assert!(takes_over(&world));

    let members = world.etcd.members.clone();
    world.on_action_succeeded(Kind::TransferLeadership);
    world.etcd.members = members;
    assert!(!takes_over(&world));
}

/// S4, S5, S6
#[test]
fn full_disk_is_replaced_only_with_a_spare_and_after_the_timeout() {
    let removes = |is_disk_full, has_spare, silent_seconds| {
        let (mut world, member) = worlds::one_unreachable(0, silent_seconds);
        world.peers.get_mut(&node(3)).unwrap().alive = true;
        set_details(&mut world, node(3), |details| details.is_disk_full = is_disk_full);
        if has_spare {
            add_spare(&mut world);
        }
        removal(&world) == Some(member)
    };

    assert!(removes(true, true, 301));
    assert!(!removes(false, true, 301));
    assert!(!removes(true, false, 301));
    assert!(!removes(true, true, 299));
}

/// S25
#[test]
fn lost_backups_are_reported_until_an_audit_finds_them_replaced() {
    let mut world = worlds::healthy_leader(3);
    world.archived.as_mut().unwrap().at = ago(20);
    let duty = audit::duty(&world).unwrap();
    assert!(!takes_snapshot(&world));

    world.observe_audit(&duty, ago(2), Some(Revision(duty.expected.0 - 1)));
    assert!(takes_snapshot(&world));

    world.archived.as_mut().unwrap().at = ago(1);
    assert!(!takes_snapshot(&world));
    assert!(node_state::own_details(&world).sees_backup_loss);

    world.observe_audit(&duty, NOW, Some(duty.expected));
    assert_eq!(audit::loss(&world), None);
}

#[test]
fn snapshot_follows_a_divergence_that_the_previous_leader_saw() {
    let mut world = worlds::healthy_leader(3);
    world.archived.as_mut().unwrap().at = ago(20);
    assert!(!takes_snapshot(&world));

    set_details(&mut world, node(2), |details| details.sees_divergence = true);
    assert!(takes_snapshot(&world));

    world.etcd.accord.strays.insert(worlds::membership(&live_lineage(3), 2).member);
    assert!(!takes_snapshot(&world), "the diverged member has not been removed yet");
}

#[test]
fn leader_stops_after_followers_that_stop_too_and_transfers_to_none_of_them() {
    let stops = |world: &World| matches!(plan::plan(world).node, Some(Action::Stop { .. }));
    let mut world = worlds::healthy_leader(3);
    world.on_stop_requested();
    assert!(!stops(&world));

    world.now = NOW + SECOND / 2;
    assert!(stops(&world) && operator::choose_transfer_target(&world).is_ok());

    for n in [2, 3] {
        set_details(&mut world, node(n), |details| details.is_stopping = true);
    }
    assert!(!stops(&world) && operator::choose_transfer_target(&world).is_err());
    assert!(stops(&World { now: NOW + SECOND, ..world.clone() }));

    for n in [2, 3] {
        peer_state_mut(&mut world, n).etcd = EtcdState::Stopped;
    }
    assert!(stops(&world));
}

#[test]
fn stale_gossip_does_not_enable_the_initial_corruption_check() {
    let lineage = live_lineage(3);
    let mut world = worlds::node_with_data(&lineage, Phase::Member);
    let start = world.state.start;
    world.raised = Some(start);
    world.on_startup_check_sent(start);
    for n in [2, 3] {
        add_peer(&mut world, n, worlds::member_state(&lineage, n), SECOND * 9);
    }

    world.observe_startup_reply(node(2), worlds::serving_reply(start));
    assert_eq!(launch(&world), None, "node 3 may still reply");

    world.now = NOW + SECOND;
    assert!(!launch(&world).unwrap().compares);
}
