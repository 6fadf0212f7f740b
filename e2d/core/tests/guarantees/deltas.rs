//! T4, S3, S15, S16: which node writes deltas, how gaps are handled, and how far a restore reaches.

use crate::planned::writes;
use crate::worlds::{self, add_replacements, ago, lineage, live_lineage, node, replacement_node, see_store, snapshot};
use e2d_core::base::id::{Epoch, Revision};
use e2d_core::decision::action::Action;
use e2d_core::observe::{Seen, SnapshotInfo, StorePollError, UnreadableSnapshot, World};
use e2d_core::operator::{self, RequestKind};
use e2d_core::plan;
use e2d_core::state::epoch_end::{AfterPause, EpochEndRequest};
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState, PastEpoch, Pinned, Source};
use e2d_core::state::node_state::StoreState;
use std::time::Duration;

fn with_deltas_to(reaches: i64, base: SnapshotInfo) -> SnapshotInfo {
    SnapshotInfo { reaches: Revision(reaches), ..base }
}

/// Returns a leader whose store lists these snapshots.
fn leader(listed: impl FnOnce(&Lineage) -> Vec<SnapshotInfo>) -> (World, Lineage) {
    let live = live_lineage(3);
    let mut world = worlds::leader(&live);
    see_store(&mut world, Some(&live), listed(&live));
    (world, live)
}

#[test]
fn leader_writes_deltas_from_the_end_of_the_chain() {
    let listed = |live: &Lineage| {
        vec![with_deltas_to(75, snapshot(live, 60, node(1), true)), snapshot(live, 90, node(1), false)]
    };
    let (mut world, live) = leader(listed);
    let recording = plan::plan(&world).recording.unwrap();
    assert_eq!((recording.from, Some(recording.place)), (Revision(75), world.state.place));
    // An unreachable store does not stop the deltas, but a store that holds another claim does.
    world.observe_store(Err(StorePollError::Unreachable("no answer".into())));
    assert_eq!(plan::plan(&world).recording, Some(recording));
    let mut other = lineage(3, 2, LineageState::Live, ClaimKind::Restore);
    other.lineage = live.lineage;
    see_store(&mut world, Some(&other), listed(&live));
    assert_eq!(plan::plan(&world).recording, None, "S16: the epoch has ended");

    let (mut follower, _) = leader(listed);
    follower.etcd.status.as_mut().unwrap().value.leader = Some(live.initial_member_id(&worlds::initial_member(3)));
    assert_eq!(plan::plan(&follower).recording, None);
    let (mut off, _) = leader(listed);
    off.policy.records_changes = false;
    assert_eq!(plan::plan(&off).recording, None);
    assert_eq!(plan::plan(&leader(|_| vec![]).0).recording, None, "deltas need a snapshot to start from");
}

#[test]
fn saving_peer_progress_does_not_interrupt_deltas() {
    let (mut world, _) = leader(|live| vec![snapshot(live, 60, node(1), true)]);
    let recording = plan::plan(&world).recording.unwrap();
    world.recall.heard.clear();
    let plan = plan::plan(&world);
    assert!(matches!(plan.node, Some(Action::Recall(_))), "{:?}", plan.node);
    assert_eq!(plan.recording, Some(recording));
}

/// T4: after a gap in the deltas, later writes cannot be restored without a new snapshot, so exactly one is taken
/// immediately.
#[test]
fn gap_in_the_deltas_triggers_one_snapshot() {
    let (mut world, live) = leader(|live| vec![with_deltas_to(75, snapshot(live, 60, node(1), true))]);
    world.archived = Some(Seen { value: Revision(60), at: ago(20) });
    assert_eq!(plan::plan(&world).backup, None);
    world.record_begins = Some(Revision(78));
    assert_eq!(plan::plan(&world).backup, Some(Action::Archive));
    let revision = world.status().unwrap().revision;
    world.archived = Some(Seen { value: revision, at: ago(1) });
    assert_eq!(plan::plan(&world).backup, None, "the snapshot was taken, although the store has not been polled since");
    see_store(&mut world, Some(&live), vec![snapshot(&live, revision.0, node(1), true)]);
    world.archived = None;
    assert_eq!(plan::plan(&world).backup, None);
    // Without new writes, another snapshot would add nothing.
    world.record_begins = Some(revision);
    assert_eq!(plan::plan(&world).backup, None);
}

/// Returns an empty node at member 3's address. New nodes also occupy the other members' addresses, so all members of
/// the epoch are gone.
fn all_members_replaced(live: &Lineage, listed: Vec<SnapshotInfo>) -> World {
    let mut world = replacement_node(live, 3, listed);
    add_replacements(&mut world, live, [1, 2], Duration::from_hours(1));
    crate::worlds::after_unanswered_challenge(&world)
}

fn restores(world: &World) -> Option<(Epoch, i64)> {
    writes(world)?.claim.source.map(|source| (source.epoch, source.revision.0))
}

/// S3: the restore uses the snapshot whose deltas reach the highest revision, and replays all of them.
#[test]
fn restore_uses_the_highest_reachable_revision() {
    let live = live_lineage(3);
    let listed = vec![
        with_deltas_to(75, snapshot(&live, 60, node(1), true)),
        snapshot(&live, 70, node(1), true),
        with_deltas_to(75, snapshot(&live, 72, node(1), false)),
    ];
    let mut world = all_members_replaced(&live, listed);
    assert_eq!(restores(&world), Some((Epoch(1), 75)));
    // An unreadable snapshot blocks the restore only if it has a higher revision.
    for (revision, expected) in [(75, Some((Epoch(1), 75))), (76, None)] {
        let why = "no key".to_owned();
        let unreadable = UnreadableSnapshot { lineage: None, epoch: Epoch(1), revision: Revision(revision), why };
        world.store.as_mut().unwrap().value.closed = vec![unreadable];
        assert_eq!(restores(&world), expected, "{revision}");
    }
}

/// S16: an ended epoch's backups count only up to the revision that the next epoch was restored from.
#[test]
fn backups_written_after_an_epoch_ended_are_not_restored() {
    let first = live_lineage(3);
    let base = snapshot(&first, 60, node(1), true);
    let mut live = lineage(3, 2, LineageState::Live, ClaimKind::Restore);
    live.lineage = first.lineage;
    live.claim.source = Some(Source { archive: base.id, epoch: Epoch(1), revision: Revision(75), bump: 1_000_000_000 });
    live.history =
        vec![PastEpoch { epoch: Epoch(1), kind: ClaimKind::Birth, cluster_id: first.cluster_id(), source: None }];
    let later = with_deltas_to(90, snapshot(&first, 80, node(1), true));
    // The store reports how far the deltas reach only for the newest snapshots.
    for listed in [with_deltas_to(90, base), base] {
        assert_eq!(restores(&all_members_replaced(&live, vec![listed, later])), Some((Epoch(1), 75)));
    }
}

/// T4, S15: weeks of an epoch's writes are not discarded just because no node had the disk space to verify its
/// snapshots.
#[test]
fn unverified_snapshot_of_the_last_epoch_is_verified_first() {
    let first = live_lineage(3);
    let mut live = lineage(3, 2, LineageState::Live, ClaimKind::Restore);
    let base = snapshot(&first, 60, node(1), true);
    live.claim.source =
        Some(Source { archive: base.id, epoch: Epoch(1), revision: base.revision, bump: 1_000_000_000 });
    let later = snapshot(&live, 1_005_000_000, node(1), false);
    let world = all_members_replaced(&live, vec![base, later]);
    assert_eq!(plan::plan(&world).node, Some(Action::ReadBack { archive: later.id }));
    let verified = SnapshotInfo { verified: true, ..later };
    assert_eq!(restores(&all_members_replaced(&live, vec![base, verified])), Some((Epoch(2), 1_005_000_000)));
}

/// S9: restoring a much older snapshot still bumps the revision above any that clients have seen.
#[test]
fn restoring_an_old_snapshot_bumps_above_the_latest_revision() {
    let (world, live) =
        leader(|live| vec![snapshot(live, 100, node(1), true), snapshot(live, 1_500_000_000, node(1), true)]);
    let request = RequestKind::Restore { archive: snapshot(&live, 100, node(1), true).id, revision: None };
    let Ok(Action::WriteLineage { lineage, .. }) = operator::request_epoch_end(&world, request, &[], "me") else {
        panic!()
    };
    let Some(AfterPause::Restore(source)) = lineage.ending.map(|epoch_end| epoch_end.next) else { panic!() };
    assert!(source.revision.0.saturating_add_unsigned(source.bump) > 1_500_000_000, "{source:?}");
}

/// S17: one failed store poll every 100 seconds does not prevent a resume.
#[test]
fn occasional_failed_poll_does_not_block_a_resume() {
    let mut live = lineage(3, 1, LineageState::Paused, ClaimKind::Birth);
    let final_snapshot = snapshot(&live, 60, node(1), true);
    live.ending = Some(EpochEndRequest { next: AfterPause::GoOn, lost: vec![], by: "me".into(), automatic: false });
    live.pinned = Some(Pinned { archive: final_snapshot.id, epoch: Epoch(1), revision: Revision(60) });
    let mut world = all_members_replaced(&live, vec![final_snapshot]);
    // The first machine stays down.
    world.forget_peer(node(41));
    let resumes = (0..3_600_u64).any(|tick| {
        world.now = world.now + Duration::from_millis(500);
        world.store.as_mut().unwrap().at = world.now;
        let mut state = world.peers[&node(42)].word.clone().unwrap();
        state.store = if tick % 200 == 0 { StoreState::Unknown } else { StoreState::Lineage(live.lineage) };
        world.observe_peer_state(node(42), state);
        plan::plan(&world).node.is_some()
    });
    assert!(resumes);
}
