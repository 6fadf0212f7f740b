//! S15, S21: which node runs the restore drill, when, and what blocks it.

use crate::worlds::{self, NOW, lineage, member_state, node, see_store, snapshot, store_view_mut};
use e2d_core::base::id::{Epoch, Revision};
use e2d_core::decision::action::Action;
use e2d_core::observe::{DrillInfo, Process, SnapshotInfo, World};
use e2d_core::plan;
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState};
use e2d_core::state::node_state::EtcdState;
use std::time::Duration;

const HOUR: u64 = 3600;

fn live(size: usize) -> Lineage {
    lineage(size, 2, LineageState::Live, ClaimKind::Restore)
}

/// Gives the world a store with a verified snapshot that has deltas, and with `last` as the last restore drill.
fn with_backups(mut world: World, of: &Lineage, last: Option<DrillInfo>) -> World {
    let newest = SnapshotInfo { reaches: Revision(80), ..snapshot(of, 70, node(2), true) };
    see_store(&mut world, Some(of), vec![snapshot(of, 60, node(2), true), newest]);
    store_view_mut(&mut world).drill = last;
    world
}

fn last_drill(epoch: u64, hours: u64, passed: bool) -> DrillInfo {
    DrillInfo { epoch: Epoch(epoch), ago: Duration::from_secs(hours * HOUR), passed }
}

fn drills(world: &World) -> bool {
    plan::plan(world).drill.is_some()
}

/// S15: one follower runs the restore drill, or the only member of a single-node cluster. It delays neither snapshots
/// nor membership changes.
#[test]
fn one_follower_runs_the_drill() {
    let of = live(3);
    let world = with_backups(worlds::follower(&of), &of, None);
    let newest = snapshot(&of, 70, node(2), true).id;
    let expected = Some(Action::Drill { archive: newest });
    let plan = plan::plan(&world);
    assert_eq!((plan.drill, plan.node, plan.members, plan.backup), (expected, None, None, None), "{}", plan.report);
    assert!(!drills(&with_backups(worlds::leader(&of), &of, None)), "the leader does not run the drill");
    let mut second = world.clone();
    second.identity.as_mut().unwrap().node = node(9);
    assert!(!drills(&second), "node 3 is also a follower, and has a lower ID");
    let alone = live(1);
    let mut alone = with_backups(worlds::leader(&alone), &alone, None);
    alone.archived = None;
    assert!(!drills(&alone), "a snapshot that is due or in progress comes first");
    alone.etcd.status.as_mut().unwrap().value.revision = Revision(70);
    assert!(drills(&alone), "{}", plan::plan(&alone).report);
}

/// S15: a drill is due once in each epoch and then at the configured interval, or sooner if the last one failed.
#[test]
fn a_drill_is_due_when_the_last_drill_is_old() {
    let of = live(3);
    let due = |last| drills(&with_backups(worlds::follower(&of), &of, last));
    assert!(due(None) && due(Some(last_drill(1, 0, true))), "no drill has run in this epoch");
    assert!(!due(Some(last_drill(2, 23, true))) && due(Some(last_drill(2, 24, true))));
    assert!(!due(Some(last_drill(2, 0, false))) && due(Some(last_drill(2, 1, false))));
    let mut world = with_backups(worlds::follower(&of), &of, None);
    let mut after = |interval: u64, runs: u64| {
        world.policy.drill_interval = Duration::from_secs(interval);
        if let Process::Running { since, .. } = &mut world.etcd.process {
            *since = NOW - Duration::from_secs(runs);
        }
        drills(&world)
    };
    assert!(!after(24 * HOUR, 299) && after(24 * HOUR, 300), "the drill waits five minutes after etcd starts");
    assert!(!after(10, 9) && after(10, 10));
    assert!(!after(0, 9999), "an interval of 0 disables drills");
    let mut none = worlds::follower(&of);
    see_store(&mut none, Some(&of), vec![snapshot(&of, 60, node(2), false)]);
    assert!(!drills(&none), "no snapshot is verified");
}

/// S21: a drill is postponed, with a reported reason, while a member is down or disk space is insufficient.
#[test]
fn drill_waits_for_members_and_disk_space() {
    let of = live(3);
    let world = with_backups(worlds::follower(&of), &of, None);
    let waits = |world: &World, what: &str| {
        let plan = plan::plan(world);
        plan.drill.is_none() && plan.report.to_string().contains(what)
    };
    let down = of.initial_member_id(&worlds::initial_member(3));
    let message = format!("drill: waiting (DrillPostponed): restore drill postponed: member {down}");
    let mut dead = world.clone();
    dead.peers.get_mut(&node(3)).unwrap().alive = false;
    assert!(waits(&dead, &message), "{}", plan::plan(&dead).report);
    let mut restores = world.clone();
    let state =
        e2d_core::state::node_state::NodeState { etcd: EtcdState::Stopped, progress: None, ..member_state(&of, 3) };
    restores.peers.get_mut(&node(3)).unwrap().word = Some(state);
    assert!(waits(&restores, &message), "{}", plan::plan(&restores).report);
    let mut undersized = world.clone();
    undersized.policy.size = 5;
    assert!(waits(&undersized, "(NotEnoughNodes): 3 of 5"), "{}", plan::plan(&undersized).report);
    let mut full = world.clone();
    full.free_bytes = Some(plan::drill::required_disk_bytes(1 << 20) - 1);
    assert!(waits(&full, "1026 MiB of disk space, but only 1025 MiB"), "{}", plan::plan(&full).report);
    full.observe_drill_space(Some(2 << 30), 3 << 30);
    assert!(waits(&full, "3072 MiB of disk space, but only 2048 MiB"), "{}", plan::plan(&full).report);
    full.free_bytes = None;
    assert!(!drills(&full), "the free disk space is unknown");
}
