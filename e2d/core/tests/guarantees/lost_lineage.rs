//! S2, S3: `--lineage` restores the latest backup after the lineage object and all disks are lost.

use crate::choices::{Choices, Scene, cases, scenes_of};
use crate::planned::{assert_reports, report};
use crate::situations::EPOCH_STARTS;
use crate::worlds::{self, add_peer, empty_state, lineage, node, snapshot, store_view_mut};
use e2d_core::base::id::{Digest, Epoch, LineageId, Revision, SnapshotId};
use e2d_core::decision::action::Action;
use e2d_core::observe::{Seen, SnapshotInfo, UnreadableSnapshot, World};
use e2d_core::plan;
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState, Pinned};
use e2d_core::state::node_state::{NodeState, StoreState};
use proptest::prelude::*;
use std::time::Duration;

const MINUTE: Duration = Duration::from_mins(1);

/// Returns empty nodes with `--lineage` set. The store has no lineage object, but has snapshots of two epochs; the last
/// is the final snapshot of a pause.
pub(crate) fn lost_lineage(choices: &mut Choices<'_>, size: usize) -> World {
    let [older, past] = [3, 4].map(|epoch| lineage(size, epoch, LineageState::Live, ClaimKind::Restore));
    let final_snapshot = SnapshotInfo { sealed: true, ..snapshot(&past, 60, node(1), true) };
    let mut world = worlds::empty_node(size, true);
    let snapshots = vec![snapshot(&older, 900, node(1), true), snapshot(&past, 50, node(1), true), final_snapshot];
    worlds::see_store(&mut world, None, snapshots);
    world.on_deltas_compared(final_snapshot.id, None, Revision(50));
    for n in 2..=size {
        let peer_state = NodeState { store: StoreState::ArchivesOnly, ..empty_state(n, node(n)) };
        add_peer(&mut world, n, peer_state, Duration::from_secs(30));
    }
    world.policy.follows = (!choices.chance(10)).then_some(past.lineage);
    let shown_for = if choices.chance(20) { choices.age() } else { MINUTE };
    world.store_shows = Some(Seen { value: None, at: world.now - shown_for });
    if choices.chance(20) {
        let state = choices.one_of(&[LineageState::Live, LineageState::Forming, LineageState::Paused]);
        world.recall.lineage = Some(Lineage { state, members: vec![], ..past });
        world.lineage_since = world.now - choices.age();
    }
    world
}

fn lost() -> (World, SnapshotInfo) {
    let world = lost_lineage(&mut Choices::new(&[]), 3);
    let final_snapshot = world.store_view().unwrap().archives[2];
    (world, final_snapshot)
}

/// Returns the lineage object if the node plans to create it with a restore claim.
fn restore_claim(world: &World) -> Option<Box<Lineage>> {
    match plan::plan(world).node {
        Some(Action::WriteLineage { replaces: None, lineage }) if lineage.claim.kind == ClaimKind::Restore => {
            Some(lineage)
        }
        _ => None,
    }
}

proptest! {
    #![proptest_config(cases(8_000))]

    /// S1, S2, S3, S9: checks each part of the proof independently of the planner.
    #[test]
    fn lost_lineage_is_not_restored_while_it_may_be_running(scene in scenes_of(EPOCH_STARTS)) {
        let Scene(world) = &scene;
        let Some(next) = restore_claim(world) else { return Ok(()) };
        let Some(view) = world.store_view() else { return Err(TestCaseError::fail("the store was not polled")) };
        prop_assert!(view.lineage.is_none() && world.policy.follows == Some(next.lineage));
        let since = world.store_shows.as_ref().map(|shows| shows.at);
        prop_assert!(since.is_some_and(|since| world.now.since(since) >= MINUTE), "a running leader may still rewrite the lineage object");
        if let Some(known) = world.lineage() {
            prop_assert!(known.lineage == next.lineage && known.epoch < next.epoch);
            prop_assert!(world.now.since(world.lineage_since) >= MINUTE, "the saved lineage object may be newer than the last poll");
        }
        for (node, peer) in world.live_peers() {
            prop_assert!(peer.word.as_ref().is_some_and(NodeState::is_available), "{node} has data, or has not reported its state");
        }
        let ours = view.archives.iter().filter(|snapshot| snapshot.lineage == next.lineage);
        prop_assert!(ours.clone().all(|snapshot| snapshot.epoch.0 + 100_000 < next.epoch.0));
        let Some(source) = next.claim.source else { return Err(TestCaseError::fail("no source")) };
        prop_assert!(ours.clone().any(|snapshot| snapshot.id == source.archive));
        prop_assert!(source.bump > 100_000 * world.policy.bump);
    }
}

/// S3, S9, S15, S16: the restore skips far ahead in epochs, uses the newest snapshot, including that of a pause, and
/// bumps the revision above any that a client saw. Other lineages' snapshots are ignored.
#[test]
fn lost_lineage_is_restored_only_on_request() {
    let (mut world, final_snapshot) = lost();
    store_view_mut(&mut world).archives.push(SnapshotInfo { lineage: LineageId(1), epoch: Epoch(9), ..final_snapshot });
    let next = restore_claim(&world).unwrap();
    assert_eq!((next.lineage, next.epoch, next.state), (final_snapshot.lineage, Epoch(100_005), LineageState::Forming));
    assert_eq!(next.claim.source.map(|source| source.archive), Some(final_snapshot.id));
    assert!(Lineage::decode(&next.encode("")).is_ok());
    world.policy.follows = None;
    assert_reports(&world, "(OrphanedBackups)");
}

/// S3: if a pause was cancelled, the uncommitted writes in its final snapshot can differ from the writes that the
/// cluster later committed at the same revisions.
#[test]
fn final_snapshot_that_contradicts_the_deltas_is_not_restored() {
    let (mut world, final_snapshot) = lost();
    world.on_deltas_compared(final_snapshot.id, Some(Revision(50)), Revision(50));
    assert!(restore_claim(&world).unwrap().claim.source.is_some_and(|source| source.archive != final_snapshot.id));
}

/// S2: if the requested lineage has no backups, no empty cluster is bootstrapped instead.
#[test]
fn missing_requested_lineage_blocks_bootstrap() {
    let (mut world, _) = lost();
    store_view_mut(&mut world).archives.clear();
    assert_reports(&world, "(LineageNotFound)");
}

/// S3: a snapshot from a later term wins over a sealed disk's final snapshot. An unreadable snapshot that may be newer
/// blocks the restore.
#[test]
fn lost_lineage_is_restored_from_the_newest_snapshot() {
    let (mut world, final_snapshot) = lost();
    let id = SnapshotId(Digest([5; 32]));
    let (revision, term) = (Revision(55), final_snapshot.term + 1);
    store_view_mut(&mut world).archives.push(SnapshotInfo {
        id,
        revision,
        reaches: revision,
        term,
        sealed: false,
        ..final_snapshot
    });
    assert_eq!(restore_claim(&world).unwrap().claim.source.map(|source| source.archive), Some(id));
    let why = "its key is lost".to_owned();
    store_view_mut(&mut world).closed =
        vec![UnreadableSnapshot { lineage: None, epoch: Epoch(5), revision: Revision(2), why }];
    assert_reports(&world, "its key is lost");
}

/// S13: nodes that still have a copy of the lineage object also restore the lineage, whatever the copy's state. The new
/// epoch number is based on the copy's.
#[test]
fn nodes_with_a_lineage_copy_also_restore_it() {
    let (world, final_snapshot) = lost();
    for state in [LineageState::Live, LineageState::Forming, LineageState::Pausing, LineageState::Paused] {
        let mut remembers = world.clone();
        let known = lineage(3, 70, state, ClaimKind::Restore);
        let pinned =
            Some(Pinned { archive: final_snapshot.id, epoch: final_snapshot.epoch, revision: final_snapshot.revision });
        remembers.recall.lineage = Some(Lineage { members: vec![], pinned, ..known });
        remembers.lineage_since = remembers.now - MINUTE;
        let next = restore_claim(&remembers).unwrap_or_else(|| panic!("{state}: {}", report(&remembers)));
        assert_eq!(next.epoch, Epoch(100_071));
    }
}
