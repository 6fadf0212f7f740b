//! S3, S6: damaged data triggers automatic recovery only if no quorum is left, and never in a loop.

use crate::worlds::{NOW, ago, leader, live_lineage, node, see_store, snapshot};
use e2d_core::decision::action::{Action, Kind};
use e2d_core::observe::{ExitCause, Failure, Process, SnapshotInfo, World};
use e2d_core::plan::{Verdict, recover};
use e2d_core::state::node_state::DataFault;

fn failing(size: usize, cause: fn(String) -> ExitCause) -> World {
    let lineage = live_lineage(size);
    let mut world = leader(&lineage);
    (world.policy.recovers, world.lineage_since, world.listening_since) = (true, ago(60), ago(60));
    see_store(&mut world, Some(&lineage), vec![snapshot(&lineage, 5, node(1), true)]);
    for _ in 0..3 {
        world.on_etcd_exited(Process::Exited { cause: cause("panic".to_owned()), at: NOW });
    }
    world
}

fn recovers(world: &World) -> bool {
    matches!(recover::consider(world), Verdict::Act(Action::WriteLineage { .. }))
}

#[test]
fn a_crash_loop_triggers_recovery_only_until_a_final_snapshot_succeeds() {
    assert!(!recovers(&failing(1, ExitCause::Failed)), "a bad flag or a full disk");
    let mut world = failing(1, ExitCause::Crashed);
    assert!(recovers(&world));
    let snapshots = &mut world.store.as_mut().unwrap().value.archives;
    let live = live_lineage(1);
    snapshots.push(SnapshotInfo { sealed: true, ..snapshot(&live, 5, node(1), true) });
    assert!(!recovers(&world));
}

#[test]
fn recovery_is_not_retried_after_repeated_final_snapshot_failures() {
    let mut world = failing(1, ExitCause::Crashed);
    world.failures.insert(Kind::Conserve, Failure { count: 3, at: NOW, message: "no space left".to_owned() });
    assert_eq!(recover::consider(&world), Verdict::Idle);
}

#[test]
fn recovery_needs_a_corrupt_majority_and_all_other_members_reachable() {
    let mut world = failing(3, ExitCause::Corrupt);
    for (fault, expected) in [(DataFault::None, false), (DataFault::Suspected, false), (DataFault::Corrupt, true)] {
        let peer = world.peers.get_mut(&node(2)).unwrap();
        (peer.steady_since, peer.word.as_mut().unwrap().data_fault) = (ago(60), fault);
        assert_eq!(recovers(&world), expected, "{fault:?}");
    }
    world.peers.get_mut(&node(3)).unwrap().alive = false;
    assert!(!recovers(&world));
}
