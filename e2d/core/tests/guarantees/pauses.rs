//! S1, S3, S14: after a pause, restore or recovery, the old epoch never runs alongside the new one, and no data is
//! lost.

use crate::planned::{retires_id, waits, writes};
use crate::worlds::{
    self, LINEAGE, add_peer, add_replacements, ago, empty_state, healthy_leader, know_lineage, lineage, live_lineage,
    membership, node, operator_request, peer_state_mut, replacement_node, see_store, snapshot, url,
};
use e2d_core::base::id::{MemberId, Revision};
use e2d_core::decision::action::Action;
use e2d_core::decision::reason::Reason;
use e2d_core::observe::{DataDir, ExitCause, Gate, Hold, Process, SnapshotInfo, UnreadableSnapshot, World};
use e2d_core::operator::{self, RequestKind, RequestRefusedError};
use e2d_core::plan::{self, Verdict};
use e2d_core::state::auth::{AuthState, AuthView};
use e2d_core::state::epoch_end::{AfterPause, EpochEndRequest};
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState, Pinned, Source};
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_state::{LogTail, NodeState, StoreState};
use std::time::Duration;

const MINUTE: Duration = Duration::from_mins(1);

/// Returns the lineage object of a three-member epoch with a pause, restore or recovery request.
pub(crate) fn with_request(state: LineageState, next: AfterPause) -> Lineage {
    let mut lineage = lineage(3, 1, state, ClaimKind::Birth);
    lineage.ending = Some(operator_request(next));
    let final_snapshot = snapshot(&lineage, 80, node(2), true);
    let pinned = Pinned { archive: final_snapshot.id, epoch: final_snapshot.epoch, revision: final_snapshot.revision };
    lineage.pinned = (state == LineageState::Paused).then_some(pinned);
    lineage
}

fn request(world: &World, kind: RequestKind, lost: &[MemberId]) -> Result<Action, RequestRefusedError> {
    operator::request_epoch_end(world, kind, lost, "me")
}

fn members(lineage: &Lineage) -> Vec<MemberId> {
    lineage.members.iter().map(|member| member.member).collect()
}

/// Returns node 1 with a sealed disk whose log ends at `index`.
pub(crate) fn sealed(lineage: &Lineage, index: u64) -> World {
    let mut world = worlds::node_with_data(lineage, Phase::Sealed);
    world.state.seal = Some(lineage.seq);
    if let Some(DataDir::Member(data)) = &mut world.data {
        (data.index, data.voters, data.electors) = (index, members(lineage), members(lineage));
    }
    see_store(&mut world, Some(lineage), vec![snapshot(lineage, 80, node(2), true)]);
    world
}

/// Adds node `n` as a peer with a sealed disk whose log ends at `index`.
fn add_sealed_peer(world: &mut World, lineage: &Lineage, n: usize, index: u64) {
    let state = NodeState {
        phase: Phase::Sealed,
        place: Some(membership(lineage, n)),
        seal: Some(lineage.seq),
        has_data: true,
        store: StoreState::Lineage(LINEAGE),
        log: Some(LogTail { term: 3, index, voters: members(lineage), electors: members(lineage) }),
        ..empty_state(n, node(n))
    };
    add_peer(world, n, state, MINUTE);
}

/// Adds an empty node that has replaced node `n`, and sees the lineage object in the store.
fn add_empty_peer(world: &mut World, n: usize) {
    add_peer(world, n, NodeState { store: StoreState::Lineage(LINEAGE), ..empty_state(n, node(n + 40)) }, MINUTE);
}

/// Once a majority is sealed, the node with the newest log entry takes the final snapshot. That snapshot is pinned only
/// after verification.
#[test]
fn newest_disk_of_a_sealed_majority_takes_the_final_snapshot() {
    let pausing = with_request(LineageState::Pausing, AfterPause::Rest);
    let mut world = sealed(&pausing, 900);
    assert!(matches!(waits(&world), Some(Reason::NotProvedGone(_))), "one of three is no majority");
    add_sealed_peer(&mut world, &pausing, 2, 901);
    assert_eq!(waits(&world), Some(Reason::Keeps(node(2))));
    add_sealed_peer(&mut world, &pausing, 2, 899);
    assert_eq!(plan::plan(&world).node, Some(Action::Conserve));
    for (verified, is_enough) in [(false, false), (true, true)] {
        let mut final_snapshot = snapshot(&pausing, 90, node(1), verified);
        (final_snapshot.term, final_snapshot.index) = (3, 900);
        see_store(&mut world, Some(&pausing), vec![final_snapshot]);
        let paused = writes(&world);
        assert_eq!(paused.is_some(), is_enough, "{paused:?}");
        if let Some(paused) = paused {
            assert_eq!((paused.state, paused.epoch), (LineageState::Paused, pausing.epoch));
            assert_eq!(paused.pinned.map(|pinned| pinned.archive), Some(final_snapshot.id));
        }
    }
}

#[test]
fn an_undamaged_disk_takes_the_final_snapshot_if_the_logs_are_equal() {
    let pausing = with_request(LineageState::Pausing, AfterPause::Rest);
    let mut world = sealed(&pausing, 900);
    add_sealed_peer(&mut world, &pausing, 2, 900);
    assert_eq!(plan::plan(&world).node, Some(Action::Conserve));
    world.etcd.process = Process::Exited { cause: ExitCause::Corrupt("hash mismatch".to_owned()), at: ago(1) };
    assert_eq!(plan::pause::consider(&world), Verdict::Wait(Reason::Keeps(node(2))));
}

#[test]
fn a_crash_looping_member_does_not_reuse_a_periodic_snapshot() {
    let pausing = with_request(LineageState::Pausing, AfterPause::Rest);
    let mut world = sealed(&pausing, 900);
    add_sealed_peer(&mut world, &pausing, 2, 899);
    let data = world.data.clone();
    for _ in 0..3 {
        world.on_etcd_exited(Process::Exited { cause: ExitCause::Crashed("panic".to_owned()), at: ago(0) });
    }
    world.data = data;
    for sealed in [false, true] {
        let snapshot = SnapshotInfo { term: 3, index: 900, sealed, ..snapshot(&pausing, 90, node(1), true) };
        see_store(&mut world, Some(&pausing), vec![snapshot]);
        assert_eq!(plan::pause::consider(&world) == Verdict::Act(Action::Conserve), !sealed);
    }
}

#[test]
fn a_restore_that_needs_missing_credentials_does_not_stop_the_cluster() {
    let live = live_lineage(3);
    let (mut world, snapshot) = (worlds::leader(&live), snapshot(&live, 70, node(1), true));
    see_store(&mut world, Some(&live), vec![snapshot]);
    for has_credentials in [false, true] {
        let snapshots = [(snapshot.id, AuthState { revision: 4, enabled: true })].into();
        world.store.as_mut().unwrap().value.auth = AuthView { record: None, snapshots, has_credentials };
        let result = request(&world, RequestKind::Restore { archive: snapshot.id, revision: None }, &[]);
        assert_eq!(result.is_ok(), has_credentials, "{result:?}");
    }
}

/// A seal that was made under another version of the lineage object may have been lifted since.
#[test]
fn seal_counts_only_for_the_current_request() {
    let pausing = with_request(LineageState::Pausing, AfterPause::Rest);
    let mut world = sealed(&pausing, 900);
    add_sealed_peer(&mut world, &pausing, 2, 899);
    peer_state_mut(&mut world, 2).seal = Some(pausing.seq - 1);
    assert_ne!(plan::plan(&world).node, Some(Action::Conserve));
}

/// A paused epoch resumes from its disks if a majority of them is present, and is otherwise restored from the store.
/// One write of the lineage object decides which.
#[test]
fn paused_epoch_resumes_from_a_majority_of_its_disks() {
    let paused = with_request(LineageState::Paused, AfterPause::GoOn);
    let mut world = sealed(&paused, 900);
    for n in [2, 3] {
        add_empty_peer(&mut world, n);
    }
    let next = writes(&world).unwrap();
    assert_eq!((next.state, next.epoch), (LineageState::Paused, paused.epoch));
    assert!(
        matches!(next.ending.unwrap().next, AfterPause::Restore(source) if source.archive == paused.pinned.unwrap().archive)
    );
    world.forget_peer(node(42));
    add_sealed_peer(&mut world, &paused, 2, 899);
    let next = writes(&world).unwrap();
    assert_eq!((next.state, next.epoch, next.ending, next.pinned), (LineageState::Live, paused.epoch, None, None));
}

/// S14: a sealed disk is retired only while the store has the final snapshot.
#[test]
fn sealed_disk_is_kept_until_the_final_snapshot_is_listed() {
    let source = lineage(3, 2, LineageState::Live, ClaimKind::Restore).claim.source.unwrap();
    let mut paused = with_request(LineageState::Paused, AfterPause::Rest);
    let final_snapshot = snapshot(&paused, 80, node(2), true);
    let source = Source { archive: final_snapshot.id, epoch: final_snapshot.epoch, ..source };
    paused.ending.as_mut().unwrap().next = AfterPause::Restore(source);
    let mut world = sealed(&paused, 900);
    assert!(retires_id(&world));
    see_store(&mut world, Some(&paused), vec![]);
    assert_eq!(waits(&world), Some(Reason::ArchiveMissing(final_snapshot.id)));
}

/// S17: while the store is unreachable, a node does not stop etcd for a pause that it knows only through gossip.
#[test]
fn pause_known_only_through_gossip_does_not_stop_etcd() {
    let pausing = with_request(LineageState::Pausing, AfterPause::Rest);
    let mut world = worlds::node_with_data(&pausing, Phase::Member);
    world.etcd.process = Process::Running { gate: Gate::Open, since: ago(900) };
    assert!(matches!(plan::plan(&world).node, Some(Action::Stop { .. })));
    world.store = None;
    assert_eq!(plan::plan(&world).node, None);
}

/// Two of three members are replaced. With `--quorum-loss-policy auto`, the third requests a recovery after a delay. It
/// keeps waiting for a member that is only unreachable.
#[test]
fn majority_proved_lost_triggers_automatic_recovery() {
    let live = live_lineage(3);
    let mut world = worlds::node_with_data(&live, Phase::Member);
    world.policy.recovers = true;
    for n in [2, 3] {
        add_peer(&mut world, n, empty_state(n, node(n + 40)), MINUTE);
    }
    let pausing = writes(&world).unwrap();
    assert_eq!((pausing.state, pausing.ending.unwrap().next), (LineageState::Pausing, AfterPause::GoOn));
    world.peers.get_mut(&node(42)).unwrap().steady_since = ago(2);
    assert!(matches!(waits(&world), Some(Reason::MajorityLost { .. })));
    world.forget_peer(node(42));
    assert!(writes(&world).is_none(), "an unreachable member is not proved lost");
    world.policy.recovers = false;
    add_peer(&mut world, 2, empty_state(2, node(42)), MINUTE);
    assert!(writes(&world).is_none(), "automatic recovery is not enabled");
}

#[test]
fn unsafe_pause_resume_and_recover_requests_are_refused() {
    let live = live_lineage(3);
    let mut world = worlds::leader(&live);
    assert!(request(&world, RequestKind::Pause, &[]).is_ok());
    assert_eq!(request(&world, RequestKind::Recover, &[]), Err(RequestRefusedError::Serves));
    assert!(matches!(request(&world, RequestKind::Resume, &[]), Err(RequestRefusedError::Stands { .. })));
    assert_eq!(request(&world, RequestKind::Pause, &[MemberId(7)]), Err(RequestRefusedError::NoMember(MemberId(7))));
    world.store.as_mut().unwrap().at = ago(9);
    assert_eq!(request(&world, RequestKind::Pause, &[]), Err(RequestRefusedError::NotLooked));
    let mut world = worlds::node_with_data(&live, Phase::Member);
    assert_eq!(request(&world, RequestKind::Pause, &[]), Err(RequestRefusedError::NoQuorum));
    let missing = |world: &World, lost: &[MemberId]| match request(world, RequestKind::Recover, lost) {
        Err(RequestRefusedError::Missing(members)) => members.len(),
        other => panic!("{other:?}"),
    };
    assert_eq!(missing(&world, &[]), 2);
    let others: Vec<MemberId> =
        live.members.iter().filter(|member| member.peer_url != url(1)).map(|member| member.member).collect();
    assert_eq!(missing(&world, &others[..1]), 1);
    let Ok(Action::WriteLineage { lineage, .. }) = request(&world, RequestKind::Recover, &others) else {
        panic!("refused")
    };
    assert_eq!(lineage.ending.unwrap().lost.len(), 2);
    world.policy.has_store = false;
    assert_eq!(request(&world, RequestKind::Recover, &others), Err(RequestRefusedError::NoStore));
}

/// S3, S14: the snapshot that the pause pinned is restored even if another has a higher revision, because that one may
/// hold a sealed disk's uncommitted entries.
#[test]
fn paused_epoch_is_restored_from_the_pinned_snapshot() {
    let paused = with_request(LineageState::Paused, AfterPause::GoOn);
    let pinned = paused.pinned.unwrap();
    let mut world = sealed(&paused, 900);
    for n in [2, 3] {
        add_empty_peer(&mut world, n);
    }
    let of_an_earlier_pause = SnapshotInfo { sealed: true, ..snapshot(&paused, 95, node(3), true) };
    let later = snapshot(&paused, 99, node(3), true);
    see_store(&mut world, Some(&paused), vec![snapshot(&paused, 80, node(2), true), of_an_earlier_pause, later]);
    let next = writes(&world).unwrap().ending.unwrap().next;
    assert!(
        matches!(next, AfterPause::Restore(source) if (source.archive, source.revision) == (pinned.archive, pinned.revision))
    );
    see_store(&mut world, Some(&paused), vec![later]);
    assert_eq!(waits(&world), Some(Reason::ArchiveMissing(pinned.archive)));
}

/// S3, T4: an epoch that resumed from its disks may have dropped one disk's last entries, so that disk's final snapshot
/// is no longer part of its history.
#[test]
fn final_snapshot_counts_only_while_the_lineage_object_names_it() {
    let live = live_lineage(3);
    let taken = snapshot(&live, 70, node(1), true);
    let obsolete = SnapshotInfo { sealed: true, index: 9999, ..snapshot(&live, 85, node(1), true) };
    let mut world = worlds::leader(&live);
    world.archived = None;
    see_store(&mut world, Some(&live), vec![taken, obsolete]);
    let plan = plan::plan(&world);
    assert_eq!(plan.recording.map(|recording| recording.from), Some(taken.revision));
    assert_eq!(plan.backup, Some(Action::Archive), "the obsolete final snapshot does not postpone the next snapshot");
}

/// A pause can be cancelled at any time, even before the final snapshot, which may be impossible for lack of disk space
/// or store access.
#[test]
fn pause_can_be_cancelled_before_the_final_snapshot() {
    let pausing = with_request(LineageState::Pausing, AfterPause::GoOn);
    let mut world = sealed(&pausing, 900);
    add_sealed_peer(&mut world, &pausing, 2, 901);
    let next = writes(&world).unwrap();
    assert_eq!((next.state, next.epoch, &next.ending), (LineageState::Live, pausing.epoch, &None));
    assert_eq!(members(&next), members(&pausing));
}

/// Members that return at other addresses cannot find each other, so the epoch is restored from its final snapshot.
#[test]
fn resume_restores_the_snapshot_if_the_disks_moved() {
    let paused = with_request(LineageState::Paused, AfterPause::GoOn);
    let mut world = sealed(&paused, 900);
    for n in [2, 3] {
        add_sealed_peer(&mut world, &paused, n, 900);
        peer_state_mut(&mut world, n).peer_url = url(n + 10);
    }
    assert_eq!(writes(&world).unwrap().state, LineageState::Paused);
    add_sealed_peer(&mut world, &paused, 2, 900);
    assert_eq!(
        writes(&world).unwrap().state,
        LineageState::Live,
        "two of three members are at their original addresses"
    );
}

/// S3, S11: disks that were rolled back or declared lost are not used instead of the final snapshot.
#[test]
fn resume_restores_the_snapshot_if_the_disks_were_rolled_back() {
    let mut paused = with_request(LineageState::Paused, AfterPause::GoOn);
    let final_snapshot = SnapshotInfo { sealed: true, term: 3, index: 900, ..snapshot(&paused, 80, node(2), true) };
    for (index, state) in [(900, LineageState::Live), (899, LineageState::Paused)] {
        let mut world = sealed(&paused, index);
        add_sealed_peer(&mut world, &paused, 2, 500);
        add_empty_peer(&mut world, 3);
        see_store(&mut world, Some(&paused), vec![final_snapshot]);
        assert_eq!(writes(&world).unwrap().state, state, "{index}");
    }
    paused.ending.as_mut().unwrap().lost = vec![members(&paused)[1]];
    let mut world = sealed(&paused, 900);
    add_sealed_peer(&mut world, &paused, 2, 900);
    assert!(writes(&world).is_none(), "one of the two was declared lost");
}

/// S3, S11: a sealed majority does not count if all its disks are behind a backup, whether the epoch is pausing or
/// already paused.
#[test]
fn backups_win_over_a_rolled_back_majority() {
    let pausing = with_request(LineageState::Pausing, AfterPause::GoOn);
    let final_snapshot = SnapshotInfo { sealed: true, term: 3, index: 900, ..snapshot(&pausing, 90, node(1), true) };
    let paused = with_request(LineageState::Paused, AfterPause::GoOn);
    for (index, resumes) in [(900, true), (901, false)] {
        let ahead = SnapshotInfo { term: 3, index, ..snapshot(&pausing, 120, node(3), true) };
        for lineage in [&pausing, &paused] {
            let mut world = sealed(lineage, 900);
            add_sealed_peer(&mut world, lineage, 2, 899);
            add_empty_peer(&mut world, 3);
            see_store(&mut world, Some(lineage), vec![snapshot(lineage, 80, node(2), true), final_snapshot, ahead]);
            let next = writes(&world).unwrap();
            assert_eq!(next.state == LineageState::Live, resumes, "{next:?}");
            if !resumes && lineage.state == LineageState::Pausing {
                assert_eq!(next.pinned.unwrap().archive, ahead.id);
            }
        }
    }
}

/// A resume cancels a pause that some members missed, so that they still serve. The sealed members would otherwise wait
/// for them forever.
#[test]
fn pause_that_serving_members_missed_is_cancelled() {
    let pausing = with_request(LineageState::Pausing, AfterPause::GoOn);
    let mut world = sealed(&pausing, 900);
    for n in [2, 3] {
        add_peer(&mut world, n, worlds::member_state(&pausing, n), MINUTE);
    }
    let next = writes(&world).unwrap();
    assert_eq!((next.state, &next.ending, &next.members), (LineageState::Live, &None, &pausing.members));
}

/// S3, S20: a sealed disk that has not been inspected may have the newest entries, so the final snapshot waits for it.
/// An unreadable disk is not waited for.
#[test]
fn final_snapshot_waits_until_sealed_disks_are_inspected() {
    let pausing = with_request(LineageState::Pausing, AfterPause::GoOn);
    let mut world = sealed(&pausing, 900);
    add_sealed_peer(&mut world, &pausing, 2, 950);
    add_empty_peer(&mut world, 3);
    let set_log = |world: &mut World, log| peer_state_mut(world, 2).log = log;
    set_log(&mut world, None);
    assert_eq!(waits(&world), Some(Reason::WordsMissing(vec![node(2)])));
    set_log(&mut world, Some(LogTail::default()));
    assert_eq!(plan::plan(&world).node, Some(Action::Conserve));
}

/// S15: a newer unreadable snapshot blocks the automatic choice of a restore source, but not a snapshot that an
/// operator named.
#[test]
fn requested_snapshot_is_restored_despite_a_newer_unreadable_one() {
    let readable = snapshot(&with_request(LineageState::Pausing, AfterPause::GoOn), 70, node(2), true);
    let source = Source { archive: readable.id, epoch: readable.epoch, revision: readable.revision, bump: 1 };
    for (next, pinned) in [(AfterPause::GoOn, None), (AfterPause::Restore(source), Some(readable.id))] {
        let pausing = with_request(LineageState::Pausing, next);
        let mut world = replacement_node(&pausing, 1, vec![readable]);
        add_replacements(&mut world, &pausing, [2, 3], MINUTE);
        let (epoch, revision, why) = (readable.epoch, Revision(99), "its key is lost".to_owned());
        world.store.as_mut().unwrap().value.closed = vec![UnreadableSnapshot { lineage: None, epoch, revision, why }];
        let chosen = writes(&world).and_then(|next| next.pinned).map(|pinned| pinned.archive);
        assert_eq!(chosen, pinned, "{:?}", waits(&world));
    }
}

/// A hold blocks automatic actions, but lets a restore that an operator requested complete.
#[test]
fn hold_does_not_interrupt_a_requested_restore() {
    let final_snapshot = snapshot(&with_request(LineageState::Paused, AfterPause::Rest), 80, node(2), true);
    let source =
        Source { archive: final_snapshot.id, epoch: final_snapshot.epoch, revision: final_snapshot.revision, bump: 1 };
    let mut paused = with_request(LineageState::Paused, AfterPause::Restore(source));
    for automatic in [false, true] {
        paused.ending.as_mut().unwrap().automatic = automatic;
        let mut world = sealed(&paused, 900);
        world.hold = Some(Hold { reason: "hands off".to_owned(), remaining: MINUTE });
        let retires = retires_id(&world);
        assert_eq!(retires, !automatic);
    }
}

/// S3: machines that are started together boot at different times, so the first waits for the others' disks.
#[test]
fn resume_waits_for_late_disks() {
    let paused = with_request(LineageState::Paused, AfterPause::GoOn);
    let mut world = sealed(&paused, 900);
    world.listening_since = ago(60);
    world.lineage_since = ago(60);
    assert_eq!(waits(&world), Some(Reason::NodesMissing { present: 1, needed: 3 }));
    (world.listening_since, world.lineage_since) = (ago(121), ago(121));
    let restoring = writes(&world).unwrap();
    assert!(matches!(restoring.ending.as_ref().unwrap().next, AfterPause::Restore(_)));
    // Disks are retired from this point on, so a late node does not reverse the decision.
    let mut late = sealed(&restoring, 900);
    add_sealed_peer(&mut late, &restoring, 2, 900);
    assert!(writes(&late).is_none());
}

/// Without a majority, it is unknown which entries of a disk were committed. A snapshot from a later term holds
/// committed data, and shows that the disk's last entries were dropped.
#[test]
fn snapshot_from_a_later_term_wins_over_a_sole_survivor() {
    let mut pausing = with_request(LineageState::Pausing, AfterPause::GoOn);
    pausing.ending.as_mut().unwrap().lost = members(&pausing)[1..].to_vec();
    let final_snapshot = SnapshotInfo { sealed: true, term: 3, index: 900, ..snapshot(&pausing, 90, node(1), true) };
    for (term, wins) in [(3, final_snapshot), (4, SnapshotInfo { term: 4, ..snapshot(&pausing, 88, node(2), true) })] {
        let mut world = sealed(&pausing, 900);
        let other = SnapshotInfo { term, ..snapshot(&pausing, 88, node(2), true) };
        see_store(&mut world, Some(&pausing), vec![other, final_snapshot]);
        world.on_deltas_compared(final_snapshot.id, None, other.revision);
        let pinned = writes(&world).unwrap().pinned.unwrap();
        assert_eq!((pinned.archive, pinned.revision), (wins.id, wins.revision), "term {term}");
    }
}

/// S13: the sole survivor of a recovery claims the next epoch alone if its first claim stalls, because no other member
/// will return.
#[test]
fn sole_survivor_retries_a_stalled_recovery_alone() {
    let mut forming = lineage(1, 2, LineageState::Forming, ClaimKind::Restore);
    let lost = vec![MemberId(7), MemberId(8)];
    forming.ending = Some(EpochEndRequest { lost, ..operator_request(AfterPause::GoOn) });
    let mut world = worlds::node_with_data(&forming, Phase::Founding);
    (world.policy.size, world.data, world.state.ran) = (3, Some(DataDir::Empty), false);
    let next = writes(&world).unwrap();
    assert_eq!((next.state, next.epoch.0, next.claim.founders.len()), (LineageState::Forming, 3, 1));
    forming.ending = None;
    know_lineage(&mut world, &forming, vec![]);
    assert_eq!(waits(&world), Some(Reason::NodesMissing { present: 1, needed: 2 }));
}

/// S3: an operator who set a hold may be about to reattach the disks, so no recovery or resume starts automatically.
#[test]
fn hold_blocks_automatic_recovery_and_resume() {
    let live = live_lineage(3);
    let mut world = worlds::node_with_data(&live, Phase::Member);
    world.policy.recovers = true;
    for n in [2, 3] {
        add_peer(&mut world, n, empty_state(n, node(n + 40)), MINUTE);
    }
    let mut paused = sealed(&with_request(LineageState::Paused, AfterPause::Rest), 900);
    paused.policy.resumes = true;
    for world in [&mut world, &mut paused] {
        assert!(writes(world).is_some());
        world.hold = Some(Hold { reason: "disks are on their way".to_owned(), remaining: MINUTE });
        assert_eq!(waits(world), Some(Reason::Held("disks are on their way".to_owned())));
    }
}

/// A resume request recreates a lost lineage object. Nothing else would, because no member runs while the epoch is
/// paused.
#[test]
fn resume_recreates_a_lost_lineage_object() {
    let paused = with_request(LineageState::Paused, AfterPause::Rest);
    let mut world = sealed(&paused, 900);
    let earlier =
        Lineage { state: LineageState::Live, seq: paused.seq - 1, ending: None, pinned: None, ..paused.clone() };
    for stored in [None, Some(&earlier)] {
        see_store(&mut world, stored, vec![snapshot(&paused, 80, node(2), true)]);
        let result = request(&world, RequestKind::Resume, &[]);
        let Ok(Action::WriteLineage { lineage, replaces }) = result else { panic!("{result:?}") };
        assert_eq!(
            (lineage.state, lineage.seq, replaces.is_some()),
            (LineageState::Paused, paused.seq + 1, stored.is_some())
        );
        assert!(request(&world, RequestKind::Pause, &[]).is_err());
    }
    see_store(&mut world, None, vec![snapshot(&paused, 81, node(2), true)]);
    assert!(request(&world, RequestKind::Resume, &[]).is_err(), "the cluster continued without this node");
    let mut others = snapshot(&paused, 80, node(2), true);
    others.lineage = e2d_core::base::id::LineageId(7);
    see_store(&mut world, None, vec![others]);
    assert!(request(&world, RequestKind::Resume, &[]).is_err(), "the store holds another cluster's backups");
}

/// S1, S3: no node writes the lineage object of an epoch that has lost quorum, so a recovery request does. The object
/// may have been deleted, or the nodes may have had no store before.
#[test]
fn recover_recreates_a_lost_lineage_object() {
    let live = live_lineage(3);
    let mut world = worlds::node_with_data(&live, Phase::Member);
    see_store(&mut world, None, vec![]);
    let lost: Vec<MemberId> = [2, 3].map(|n| live.initial_member_id(&worlds::initial_member(n))).to_vec();
    let refused = request(&world, RequestKind::Recover, &lost);
    assert!(
        matches!(refused, Err(RequestRefusedError::Unreached(missing)) if missing.len() == 2),
        "the other members may be running without this store"
    );
    for n in [2, 3] {
        add_peer(&mut world, n, empty_state(n, node(n + 40)), MINUTE);
    }
    let result = request(&world, RequestKind::Recover, &[]);
    let Ok(Action::WriteLineage { lineage, replaces: None }) = result else { panic!("{result:?}") };
    assert_eq!((lineage.state, lineage.seq, lineage.epoch), (LineageState::Pausing, live.seq + 1, live.epoch));
    let mut next = snapshot(&live, 1, node(2), false);
    next.epoch.0 += 1;
    let final_snapshot = SnapshotInfo { sealed: true, term: 9, ..snapshot(&live, 1, node(2), true) };
    for later in [next, final_snapshot] {
        see_store(&mut world, None, vec![later]);
        assert!(request(&world, RequestKind::Recover, &[]).is_err(), "the cluster continued without this node");
    }
}

/// S16: a request for one cluster never affects another cluster whose store this node was configured with.
#[test]
fn request_is_refused_if_the_store_holds_another_lineage() {
    let mut world = healthy_leader(3);
    assert!(request(&world, RequestKind::Pause, &[]).is_ok());
    let others = Lineage { lineage: e2d_core::base::id::LineageId(7), ..live_lineage(3) };
    see_store(&mut world, Some(&others), vec![]);
    assert_eq!(request(&world, RequestKind::Pause, &[]), Err(RequestRefusedError::NotCurrent));
}
