//! S4, S5: resize and drain requests, the steps that follow, and the decisions that depend on the size.

use crate::worlds::{self, ago, know_lineage, live_lineage, node, peer_state_mut};
use e2d_core::base::code::Code;
use e2d_core::decision::action::Action;
use e2d_core::observe::{Hold, World};
use e2d_core::operator::resize::request;
use e2d_core::plan::{self, Verdict, node_state};
use e2d_core::protocol::resize::{Change, Preview};
use e2d_core::state::lineage::Lineage;
use e2d_core::state::node_state::{NodeState, StoreState};
use e2d_core::state::rollout::{Rollout, Target};
use std::time::Duration;

/// Returns the healthy leader of `size` voters, with spares on the following machines.
fn cluster(size: usize, spares: usize) -> World {
    let live = live_lineage(size);
    let mut world = worlds::leader(&live);
    for n in size + 1..=size + spares {
        let (known, store) = (Some(worlds::lineage_summary(&live)), StoreState::Lineage(live.lineage));
        let spare = NodeState { known, store, ..worlds::empty_state(n, node(n)) };
        worlds::add_peer(&mut world, n, spare, Duration::from_mins(1));
    }
    for n in 2..=size + spares {
        peer_state_mut(&mut world, n).versions = node_state::own_state(&world).versions;
    }
    let members = world.recall.members.clone();
    know_lineage(&mut world, &Lineage { members, ..live }, vec![]);
    world
}

fn submit(world: &mut World, change: &Change) -> Preview {
    let (preview, action) = request(world, change, "test").unwrap();
    let Some(Action::WriteLineage { lineage, .. }) = action else { panic!("{action:?}") };
    know_lineage(world, &lineage, vec![]);
    preview
}

fn refusal(world: &World, change: &Change) -> Code {
    request(world, change, "test").unwrap_err().code()
}

fn drain(n: usize) -> Change {
    Change::Drain(format!("10.0.0.{n}"))
}

fn start_upgrade(world: &mut World) {
    let rollout = Rollout::default();
    let etcd = Some(Box::new(Target { version: rollout.from, snapshot: None, rollout: Some(rollout) }));
    let upgrading = Lineage { etcd, ..world.lineage().unwrap().clone() };
    know_lineage(world, &upgrading, vec![]);
}

type Fault = fn(&mut World);

/// Faults that make e2d refuse a resize or drain request, and suspend one that it has accepted.
const DEGRADED: [Fault; 5] = [
    |world| world.etcd.heard.values_mut().take(1).for_each(|at| *at = ago(4)),
    |world| world.peers.get_mut(&node(2)).unwrap().alive = false,
    |world| peer_state_mut(world, 3).progress = None,
    |world| world.etcd.accord.alarm = true,
    |world| world.etcd.full.extend(world.state.place.map(|place| place.member)),
];

#[test]
fn unsafe_resize_and_drain_requests_are_refused() {
    let others: [(Fault, Code); 5] = [
        (start_upgrade, Code::UpgradeInProgress),
        (|world| peer_state_mut(world, 2).versions = None, Code::ResizeBlocked),
        (|world| peer_state_mut(world, 5).versions = None, Code::ResizeBlocked),
        (|world| world.policy.has_store = false, Code::StoreNotConfigured),
        (|world| world.hold = Some(Hold { reason: "test".into(), remaining: Duration::MAX }), Code::HoldActive),
    ];
    for (fault, code) in DEGRADED.map(|fault| (fault, Code::ResizeBlocked)).into_iter().chain(others) {
        for change in [Change::Size(1), Change::Size(5), drain(1)] {
            let mut world = cluster(3, 2);
            request(&world, &change, "test").unwrap();
            fault(&mut world);
            assert_eq!(refusal(&world, &change), code, "{change}");
        }
    }
    for size in [0, 2, 4, 7] {
        assert_eq!(refusal(&cluster(3, 4), &Change::Size(size)), Code::ResizeInvalid);
    }
    assert_eq!(refusal(&cluster(3, 0), &Change::Drain("host".into())), Code::MemberNotFound);
}

#[test]
fn single_member_grows_only_if_spares_can_reach_it_and_its_store() {
    let mut world = cluster(1, 2);
    world.etcd.members.as_mut().unwrap().value[0].peer_url = "http://127.0.0.1:2380".into();
    assert_eq!(refusal(&world, &Change::Size(3)), Code::ResizeBlocked);
    peer_state_mut(&mut world, 2).store = StoreState::Absent;
    assert_eq!(refusal(&world, &Change::Size(3)), Code::ResizeNeedsSpares);
}

#[test]
fn shrink_keeps_the_leader_and_every_zone() {
    let mut world = cluster(5, 0);
    world.me.zone = Some("a".into());
    for (n, zone) in [(2, "a"), (3, "b"), (4, "a"), (5, "c")] {
        peer_state_mut(&mut world, n).zone = Some(zone.into());
    }
    assert_eq!(submit(&mut world, &Change::Size(3)).leaving, [node(2), node(4)]);
}

#[test]
fn shrinking_needs_a_request_a_healthy_cluster_and_fresh_observations() {
    let mut world = cluster(3, 0);
    world.policy.size = 1;
    assert_eq!(plan::resize::consider(&world), Verdict::Idle);
    submit(&mut world, &Change::Size(1));
    assert!(matches!(plan::resize::consider(&world), Verdict::Act(Action::Remove(_))));
    let stale: [Fault; 3] = [
        |world| world.store = None,
        |world| world.lineage_since = world.now,
        |world| world.etcd.members.as_mut().unwrap().value.truncate(2),
    ];
    for fault in DEGRADED.into_iter().chain(stale) {
        let mut world = world.clone();
        fault(&mut world);
        assert!(matches!(plan::resize::consider(&world), Verdict::Wait(_)));
    }
}

#[test]
fn a_spare_lost_during_a_resize_or_drain_is_reported() {
    for (change, spares) in [(drain(2), 1), (Change::Size(5), 2)] {
        let mut world = cluster(3, spares);
        submit(&mut world, &change);
        assert_eq!(plan::resize::consider(&world), Verdict::Idle);
        (4..4 + spares).for_each(|n| world.forget_peer(node(n)));
        let Verdict::Wait(reason) = plan::resize::consider(&world) else { panic!("{change}") };
        assert!(reason.to_string().contains("no spare node is reachable"), "{reason}");
    }
}

#[test]
fn unfinished_resize_can_only_be_repeated_or_reverted() {
    let mut world = cluster(3, 2);
    submit(&mut world, &Change::Size(5));
    DEGRADED[0](&mut world);
    assert_eq!(request(&world, &Change::Size(5), "test").unwrap().1, None);
    assert_eq!(refusal(&world, &Change::Size(1)), Code::ResizeInProgress);
    assert_eq!(refusal(&world, &drain(1)), Code::ResizeInProgress);
    submit(&mut world, &Change::Size(3));
    assert_eq!(world.size(), 3);
}

#[test]
fn drain_waits_for_the_planned_replacement() {
    let mut world = cluster(3, 1);
    assert_eq!(submit(&mut world, &drain(2)).voters, 3);
    assert!(matches!(plan::learner::consider(&world), Verdict::Act(Action::AddLearner { .. })));
    world.forget_peer(node(4));
    assert!(matches!(plan::resize::consider(&world), Verdict::Wait(_)));
}

#[test]
fn drained_leader_transfers_leadership_and_undo_needs_no_quorum() {
    let mut world = cluster(3, 0);
    assert_eq!(submit(&mut world, &drain(1)).voters, 2);
    assert!(matches!(plan::resize::consider(&world), Verdict::Act(Action::TransferLeadership { .. })));
    world.etcd.read_at = None;
    submit(&mut world, &Change::Undrain(node(1).to_string()));
    let layout = world.layout().unwrap();
    assert!(layout.drained.is_empty() && layout.pending.is_none());
}

/// S11: a disk from when the cluster had one member would otherwise elect itself leader.
#[test]
fn disk_from_before_a_scale_up_must_query_the_new_members() {
    let mut world = cluster(1, 0);
    let grown = Lineage { members: cluster(3, 0).recall.members, ..world.lineage().unwrap().clone() };
    know_lineage(&mut world, &grown, vec![]);
    assert_eq!(e2d_core::protocol::startup_check::known_voters(&world, &world.state.place.unwrap()).needed, 2);
}

#[test]
fn stored_size_replaces_a_copy_relayed_by_an_older_e2d() {
    let mut world = cluster(3, 2);
    submit(&mut world, &Change::Size(5));
    world.recall.lineage.as_mut().unwrap().layout = e2d_core::state::layout::Layout::default();
    let Verdict::Act(Action::Recall(saved)) = plan::save_lineage::consider(&world) else {
        panic!("the copy without the size was kept")
    };
    world.on_cluster_state_saved(*saved);
    assert_eq!(world.size(), 5);
}

/// A `StatefulSet` can drop only its last Pods.
#[test]
fn members_with_names_leave_from_the_last_name_even_if_it_leads() {
    let mut world = cluster(3, 0);
    world.local_details_mut().advertises_name = true;
    for (member, ordinal) in world.etcd.members.as_mut().unwrap().value.iter_mut().zip([2, 0, 1]) {
        member.peer_url = format!("http://etcd-{ordinal}.etcd:2380");
    }

    let preview = submit(&mut world, &Change::Size(1));

    assert_eq!(preview.leaving, [node(1), node(3)]);
}
