//! S2, S3: `--lineage` restores the latest backup after the lineage object and all disks are lost.

use crate::choices::{Choices, Scene, cases, scenes_of};
use crate::situations::BEGINNINGS;
use crate::worlds::{self, archive, lineage, meet, node, word};
use e2d_core::action::Action;
use e2d_core::id::{ArchiveId, Digest, Epoch, LineageId, Revision};
use e2d_core::lineage::{ClaimKind, Lineage, LineageState, Pinned};
use e2d_core::observe::{ArchiveSeen, ClosedArchive, Seen, StoreView, World};
use e2d_core::plan;
use e2d_core::word::{StoreWord, Word};
use proptest::prelude::*;
use std::time::Duration;

const MINUTE: Duration = Duration::from_mins(1);

/// Returns empty nodes with `--lineage` set. The store has no lineage object, but has snapshots of two epochs; the last
/// is the final snapshot of a pause.
pub(crate) fn lost_lineage(choices: &mut Choices<'_>, size: usize) -> World {
    let [older, past] = [3, 4].map(|epoch| lineage(size, epoch, LineageState::Live, ClaimKind::Restore));
    let kept = ArchiveSeen { sealed: true, ..archive(&past, 60, node(1), true) };
    let mut world = worlds::quiet(size, true);
    let archives = vec![archive(&older, 900, node(1), true), archive(&past, 50, node(1), true), kept];
    worlds::see_store(&mut world, None, archives);
    world.compared(kept.id, None, Revision(50));
    for n in 2..=size {
        let told = Word { store: StoreWord::ArchivesOnly, ..word(n, node(n)) };
        meet(&mut world, n, told, Duration::from_secs(30));
    }
    world.policy.follows = Some(past.lineage).filter(|_| !choices.chance(10));
    let shown_for = if choices.chance(20) { choices.age() } else { MINUTE };
    world.store_shows = Some(Seen { value: None, at: world.now - shown_for });
    if choices.chance(20) {
        let state = choices.one_of(&[LineageState::Live, LineageState::Forming, LineageState::Paused]);
        world.recall.lineage = Some(Lineage { state, members: vec![], ..past });
        world.lineage_since = world.now - choices.age();
    }
    world
}

fn lost() -> (World, ArchiveSeen) {
    let world = lost_lineage(&mut Choices::new(&[]), 3);
    let kept = world.store_view().unwrap().archives[2];
    (world, kept)
}

fn view(world: &mut World) -> &mut StoreView {
    &mut world.store.as_mut().unwrap().value
}

/// Returns the lineage object if the node plans to create it with a restore claim.
fn follows(world: &World) -> Option<Box<Lineage>> {
    match plan::plan(world).node {
        Some(Action::WriteLineage { replaces: None, lineage }) if lineage.claim.kind == ClaimKind::Restore => {
            Some(lineage)
        }
        _ => None,
    }
}

fn does(world: &World) -> String {
    plan::plan(world).report.to_string()
}

proptest! {
    #![proptest_config(cases(8_000))]

    /// S1, S2, S3, S9: checks each part of the proof independently of the planner.
    #[test]
    fn lost_lineage_is_not_restored_while_it_may_be_running(scene in scenes_of(BEGINNINGS)) {
        let Scene(world) = &scene;
        let Some(next) = follows(world) else { return Ok(()) };
        let Some(view) = world.store_view() else { return Err(TestCaseError::fail("the store was not seen")) };
        prop_assert!(view.lineage.is_none() && world.policy.follows == Some(next.lineage));
        let since = world.store_shows.as_ref().map(|shows| shows.at);
        prop_assert!(since.is_some_and(|since| world.now.since(since) >= MINUTE), "it may be written again");
        if let Some(known) = world.lineage() {
            prop_assert!(known.lineage == next.lineage && known.epoch < next.epoch);
            prop_assert!(world.now.since(world.lineage_since) >= MINUTE, "it may be newer than the look");
        }
        for (node, peer) in world.visible() {
            prop_assert!(peer.word.as_ref().is_some_and(Word::is_free), "{node} has data, or was not heard");
        }
        let ours = view.archives.iter().filter(|archive| archive.lineage == next.lineage);
        prop_assert!(ours.clone().all(|archive| archive.epoch.0 + 100_000 < next.epoch.0));
        let Some(source) = next.claim.source else { return Err(TestCaseError::fail("no source")) };
        prop_assert!(ours.clone().any(|archive| archive.id == source.archive));
        prop_assert!(source.bump > 100_000 * world.policy.bump);
    }
}

/// S3, S9, S15, S16: the restore skips far ahead in epochs, uses the newest snapshot, including that of a pause, and
/// bumps the revision above any that a client saw. Other lineages' snapshots are ignored.
#[test]
fn lost_lineage_is_restored_only_on_request() {
    let (mut world, kept) = lost();
    view(&mut world).archives.push(ArchiveSeen { lineage: LineageId(1), epoch: Epoch(9), ..kept });
    let next = follows(&world).unwrap();
    assert_eq!((next.lineage, next.epoch, next.state), (kept.lineage, Epoch(100_005), LineageState::Forming));
    assert_eq!(next.claim.source.map(|source| source.archive), Some(kept.id));
    assert!(Lineage::decode(&next.encode("")).is_ok());
    world.policy.follows = None;
    assert!(does(&world).contains("(OrphanedBackups)"));
}

/// S3: the epoch may have continued after that final snapshot, with other writes at the same revisions.
#[test]
fn final_snapshot_that_contradicts_the_deltas_is_not_restored() {
    let (mut world, kept) = lost();
    world.compared(kept.id, Some(Revision(50)), Revision(50));
    assert!(follows(&world).unwrap().claim.source.is_some_and(|source| source.archive != kept.id));
}

/// S2: if the requested lineage has no backups, no empty cluster is bootstrapped instead.
#[test]
fn missing_requested_lineage_blocks_bootstrap() {
    let (mut world, _) = lost();
    view(&mut world).archives.clear();
    assert!(does(&world).contains("(LineageNotFound)"), "{}", does(&world));
}

/// S3: a snapshot from a later term wins over a sealed disk's final snapshot. An unreadable snapshot that may be newer
/// blocks the restore.
#[test]
fn lost_lineage_is_restored_from_the_newest_snapshot() {
    let (mut world, kept) = lost();
    let id = ArchiveId(Digest([5; 32]));
    let (revision, term) = (Revision(55), kept.term + 1);
    view(&mut world).archives.push(ArchiveSeen { id, revision, reaches: revision, term, sealed: false, ..kept });
    assert_eq!(follows(&world).unwrap().claim.source.map(|source| source.archive), Some(id));
    let why = "its key is lost".to_owned();
    view(&mut world).closed = vec![ClosedArchive { lineage: None, epoch: Epoch(5), revision: Revision(2), why }];
    assert!(does(&world).contains("its key is lost"), "{}", does(&world));
}

/// S13: nodes that still have a copy of the lineage object restore too, whatever its state, and count on from its
/// epoch.
#[test]
fn nodes_with_a_lineage_copy_also_restore_it() {
    let (world, kept) = lost();
    for state in [LineageState::Live, LineageState::Forming, LineageState::Pausing, LineageState::Paused] {
        let mut remembers = world.clone();
        let known = lineage(3, 70, state, ClaimKind::Restore);
        let pinned = Some(Pinned { archive: kept.id, epoch: kept.epoch, revision: kept.revision });
        remembers.recall.lineage = Some(Lineage { members: vec![], pinned, ..known });
        remembers.lineage_since = remembers.now - MINUTE;
        let next = follows(&remembers).unwrap_or_else(|| panic!("{state}: {}", does(&remembers)));
        assert_eq!(next.epoch, Epoch(100_071));
    }
}
