//! S3: a survivor's final snapshot is restored only if it agrees with the deltas.

use crate::pauses::{sealed, with_request};
use crate::planned::{waits, writes};
use crate::worlds::{add_peer, empty_state, node, see_store, snapshot};
use e2d_core::base::id::{Revision, SnapshotId};
use e2d_core::decision::action::Action;
use e2d_core::decision::reason::Reason;
use e2d_core::observe::{SnapshotInfo, World};
use e2d_core::plan;
use e2d_core::protocol::recovery;
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::{LineageState, Source};
use std::time::Duration;

/// A sole survivor with a final snapshot at revision 90, and a snapshot at revision 80 whose deltas reach `reaches`.
fn survivor(next: AfterPause, reaches: i64) -> (World, SnapshotInfo, SnapshotInfo) {
    let pausing = with_request(LineageState::Pausing, next);
    let mut world = sealed(&pausing, 900);
    for n in 2..=3 {
        add_peer(&mut world, n, empty_state(n, node(40 + n)), Duration::from_mins(1));
    }
    let last = SnapshotInfo { term: 3, index: 900, sealed: true, ..snapshot(&pausing, 90, node(1), true) };
    let backup = SnapshotInfo { reaches: Revision(reaches), ..snapshot(&pausing, 80, node(2), true) };
    see_store(&mut world, Some(&pausing), vec![backup, last]);
    (world, last, backup)
}

fn pinned(world: &World) -> Option<(SnapshotId, i64)> {
    writes(world)?.pinned.map(|pinned| (pinned.archive, pinned.revision.0))
}

#[test]
fn deltas_win_a_conflict_with_a_survivor_even_at_a_lower_revision() {
    for reaches in [83, 90] {
        let (mut world, last, backup) = survivor(AfterPause::GoOn, reaches);
        let compare = Action::CompareDeltas { snapshot: last.id, after: Revision(80), listed: Revision(reaches) };
        assert_eq!(plan::plan(&world).node, Some(compare));
        world.on_deltas_compared(last.id, Some(Revision(81)), Revision(reaches));
        assert_eq!(pinned(&world), Some((backup.id, reaches)));
        world.on_deltas_compared(last.id, None, Revision(reaches));
        assert_eq!(pinned(&world), Some((last.id, 90)));
    }
}

#[test]
fn a_late_delta_is_also_compared_with_the_final_snapshot() {
    let (mut world, last, _) = survivor(AfterPause::GoOn, 83);
    world.on_deltas_compared(last.id, None, Revision(82));
    assert!(matches!(plan::plan(&world).node, Some(Action::CompareDeltas { .. })));
}

#[test]
fn an_unverified_snapshot_of_a_later_term_rules_out_the_survivor() {
    let (mut world, _, _) = survivor(AfterPause::GoOn, 80);
    let later = SnapshotInfo { term: 4, ..snapshot(world.lineage().unwrap(), 85, node(2), false) };
    world.store.as_mut().unwrap().value.archives.push(later);
    assert_eq!(plan::plan(&world).node, Some(Action::ReadBack { archive: later.id }));
}

#[test]
fn a_conflict_after_a_gap_in_the_deltas_waits_for_an_operator() {
    let (mut world, last, backup) = survivor(AfterPause::GoOn, 83);
    world.on_deltas_compared(last.id, Some(Revision(86)), Revision(87));
    assert!(matches!(waits(&world), Some(Reason::BackupsConflict { left: Some(Revision(83)), .. })));
    let suggested = recovery::suggest(&world, &plan::plan(&world).report);
    assert_eq!(suggested.and_then(|recovery| recovery.revision), Some(Revision(83)));
    let source = Source { archive: backup.id, epoch: backup.epoch, revision: Revision(83), bump: 1 };
    let (mut world, ..) = survivor(AfterPause::Restore(source), 83);
    world.on_deltas_compared(last.id, Some(Revision(86)), Revision(87));
    assert_eq!(pinned(&world), Some((backup.id, 83)));
}
