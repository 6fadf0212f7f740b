//! Executes a pause, resume, recovery or cluster restore (S1, S3).
//!
//! While `pausing`, every member stops and seals its disk, and the one with the latest log takes a final snapshot.
//! `paused` pins that snapshot, after which the lineage object alone proves that the epoch is over.
//!
//! Seals act as votes. A disk whose log is as recent as a majority of its own voters' would win an election, so it has
//! every acknowledged write and no other majority can form (Raft, section 5.4). Without such a majority, every stored
//! member must be sealed or lost, and the backups may be newer than the disks.

mod sealed;

use self::sealed::{SealedDisk, can_resume_in_place, has_sealed_majority, is_rolled_back, newest, sealed_disks};
use crate::base::id::{MemberId, Nonce, SnapshotId};
use crate::decision::action::{Action, Kind, StopReason};
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, SnapshotInfo, Version, World};
use crate::protocol::query::{challenge, loss, node_state, nonces, restore_point, store};
use crate::protocol::step::{retire, stagger, survivor};
use crate::state::epoch_end::{AfterPause, EpochEndRequest};
use crate::state::lineage::{Lineage, LineageState, Pinned, Source, StoredMember};
use crate::state::local_state::{Phase, State};
use crate::state::node_state::{DataFault, EtcdState, NodeState};
use std::time::Duration;

/// How long to wait for the remaining reachable members once a majority is sealed.
const SEAL_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a resume waits for missing disks to boot before it restores the final snapshot.
const BOOT_TIMEOUT: Duration = Duration::from_mins(2);

/// How long the leader waits for the followers to stop first.
const FOLLOWER_STOP_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a member that was declared lost may keep running before it fences itself: two polls of the backup store.
const FENCING_DELAY: Duration = Duration::from_mins(1);

/// Takes this node's next step in a pause, resume, recovery or cluster restore: seals or unseals its disk, or advances
/// the request.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(lineage) = world.lineage() else {
        let is_sealed = world.state.phase == Phase::Sealed;
        return if is_sealed { Verdict::Wait(Reason::StoreNotSeen) } else { Verdict::Idle };
    };

    let is_own_epoch =
        world.state.place.is_some_and(|own| own.lineage == lineage.lineage && own.claim == lineage.claim.nonce);
    let is_ending = matches!(lineage.state, LineageState::Pausing | LineageState::Paused);
    let is_empty = world.data == Some(DataDir::Empty) && world.runs().is_none();

    match world.state.phase {
        Phase::Founding | Phase::Joining | Phase::Member if is_own_epoch && is_ending => seal(world, lineage),
        Phase::Sealed if is_own_epoch && is_ending => advance(world, lineage),
        Phase::Sealed if is_own_epoch && lineage.state == LineageState::Live => unseal(world, lineage),
        Phase::Sealed => Verdict::Wait(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state }),
        Phase::Empty if is_ending && is_empty && world.policy.has_store && store::lost_lineage(world).is_none() => {
            advance(world, lineage)
        }
        _ => Verdict::Idle,
    }
}

/// Unseals the disk only for a live lineage object that is newer than the seal.
fn unseal(world: &World, lineage: &Lineage) -> Verdict {
    if world.state.seal.is_none_or(|seal| lineage.seq <= seal) {
        return Verdict::Wait(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state });
    }
    let state = State { phase: Phase::Member, seal: None, ..world.state.clone() };
    Verdict::Act(Action::Remember(Box::new(state)))
}

/// Takes this node's next step towards *sealing* its disk, after a pause, restore or recovery was requested.
///
/// Sealing takes two planning rounds: the first stops etcd, and the second records on disk that etcd must stay stopped
/// until the epoch is live again. Other nodes rely on that record to conclude that this member accepts no more writes.
/// A new member that has no data yet is not sealed: it retires its node ID, which makes it an empty node again, or
/// waits.
fn seal(world: &World, lineage: &Lineage) -> Verdict {
    // `lineage` may have come from gossip. Act only once this node has read the same version from the backup store, so
    // that etcd keeps running during a store outage.
    let is_request_stored = world.stored_lineage().is_some_and(|(stored, _)| stored.nonce == lineage.nonce);
    if !is_request_stored {
        return Verdict::Wait(store::wait_reason(world));
    }

    let is_etcd_running = world.runs().is_some();
    if is_etcd_running {
        return stop_followers_first(world, lineage);
    }

    match (world.state.phase, &world.data) {
        // A learner without a raft log has nothing to preserve, and cannot finish joining a stopped cluster.
        (Phase::Joining, Some(DataDir::Empty | DataDir::Unlogged(_))) => {
            let because =
                format!("epoch {} is {}, and this node had not finished joining", lineage.epoch, lineage.state);
            retire(world, because)
        }

        // An initial member of the epoch that has not restored or written any data yet.
        (Phase::Founding, Some(DataDir::Empty)) => {
            let is_only_member = lineage.members.iter().all(|member| member.node == world.node());
            let no_member_has_data = is_only_member || safety::others_have_no_data(world, lineage);
            if no_member_has_data {
                // Only sealed or empty nodes carry out the request. None will be sealed, so this one becomes empty.
                retire(world, format!("epoch {} is {}, and no member has data", lineage.epoch, lineage.state))
            } else {
                // The members with data carry out the request. Gossip already tells them that this disk is empty.
                Verdict::Wait(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state })
            }
        }

        // The normal case: write the seal to the local state file.
        _ => Verdict::Act(Action::Remember(Box::new(sealed_state(world, lineage)))),
    }
}

/// Stops the local etcd. A leader briefly waits for its followers, or it would spend seconds on a leadership transfer.
fn stop_followers_first(world: &World, lineage: &Lineage) -> Verdict {
    let awaits_followers = world.leads() && world.now.since(world.lineage_since) < FOLLOWER_STOP_TIMEOUT;
    let is_running =
        |state: &NodeState| state.has_epoch_data(lineage.lineage, lineage.epoch) && state.etcd != EtcdState::Stopped;
    if awaits_followers && let Some((follower, _)) = world.peer_states().find(|(_, state)| is_running(state)) {
        return Verdict::Wait(Reason::StopsFirst(follower));
    }

    Verdict::Act(Action::Stop { why: StopReason::Sealing(lineage.epoch) })
}

fn sealed_state(world: &World, lineage: &Lineage) -> State {
    State { phase: Phase::Sealed, seal: Some(lineage.seq), ..world.state.clone() }
}

/// Advances the pause, restore or recovery request. Runs on sealed and empty nodes.
fn advance(world: &World, lineage: &Lineage) -> Verdict {
    let Some((stored, version)) = world.stored_lineage() else { return Verdict::Wait(store::wait_reason(world)) };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::StoreLags { stored: stored.seq, known: lineage.seq });
    }

    if lineage.state == LineageState::Pausing {
        return finish_pause(world, lineage, version);
    }

    let Some(request) = &lineage.ending else {
        return Verdict::Wait(Reason::Paused { epoch: lineage.epoch, by: "an unknown user".to_owned() });
    };
    let is_sealed = world.state.phase == Phase::Sealed;
    let resumes_on_start = world.policy.resumes && !world.store_showed_life;

    match request.next {
        AfterPause::GoOn => resume(world, lineage, request, version),
        AfterPause::Restore(source) if is_sealed => retire_for_restore(world, lineage, request, source),
        // The `restore` decision takes over on empty nodes.
        AfterPause::Restore(_) => Verdict::Idle,
        AfterPause::Rest if resumes_on_start => request_resume(world, lineage, request, version),
        AfterPause::Rest => Verdict::Wait(Reason::Paused { epoch: lineage.epoch, by: request.by.clone() }),
    }
}

/// Retires a sealed disk's node ID, provided that the store has both the pinned snapshot and the one to restore.
fn retire_for_restore(world: &World, lineage: &Lineage, request: &EpochEndRequest, source: Source) -> Verdict {
    if let Some(pinned) = lineage.pinned
        && !is_in_store(world, pinned.archive)
    {
        return Verdict::Wait(Reason::ArchiveMissing(pinned.archive));
    }
    if !is_in_store(world, source.archive) {
        return Verdict::Wait(Reason::ArchiveMissing(source.archive));
    }

    retire(world, format!("epoch {} has ended and its data is backed up; {request}", lineage.epoch))
}

fn is_in_store(world: &World, snapshot: SnapshotId) -> bool {
    world.store_view().is_some_and(|view| view.archives.iter().any(|listed| listed.id == snapshot))
}

/// Turns a pause into a resume on behalf of `--resume`.
fn request_resume(world: &World, lineage: &Lineage, pause: &EpochEndRequest, version: &Version) -> Verdict {
    if let Some(hold) = &world.hold {
        return Verdict::Wait(Reason::Held(hold.reason.clone()));
    }

    let (nonce, _) = nonces(world);
    let request =
        EpochEndRequest { next: AfterPause::GoOn, by: "--resume".to_owned(), automatic: true, ..pause.clone() };
    let next = Lineage { ending: Some(request), ..lineage.next(Nonce(nonce)) };
    write_staggered(world, version, next)
}

/// Takes the next step on a sealed or empty node while the lineage object is `pausing`.
///
/// Once the epoch can accept no more writes, this writes `paused` and *pins* the backup with the latest data: the
/// object names it as the one to continue from. `version` is the stored version that the write replaces.
fn finish_pause(world: &World, lineage: &Lineage, version: &Version) -> Verdict {
    // The lineage object has changed since this disk was sealed, so the seal is renewed for the newer request.
    let is_seal_outdated = world.state.phase == Phase::Sealed && world.state.seal != Some(lineage.seq);
    if is_seal_outdated {
        return Verdict::Act(Action::Remember(Box::new(sealed_state(world, lineage))));
    }

    // A resume or recovery goes straight back to `live` if the existing members can continue without a restore.
    if let Some(live) = cancel_pause(world, lineage) {
        return write_staggered(world, version, live);
    }

    // Wait until a majority is sealed for this request, or every member is sealed or lost.
    let own_state = node_state::own_state(world);
    let sealed = sealed_disks(world, lineage, &own_state, |seal| seal == lineage.seq);
    if let Err(reason) = check_epoch_over(world, lineage, &sealed) {
        return Verdict::Wait(reason);
    }

    // `Err` is a step that must come first, such as taking the final snapshot or waiting for the node that takes it.
    let pinned = match choose_snapshot_to_pin(world, lineage, &sealed) {
        Ok(pinned) => pinned,
        Err(verdict) => match requested_snapshot(lineage) {
            // Damaged or conflicting backups need an operator's choice, which a restore request has already made.
            Some(requested) if needs_operator(world, &verdict) => requested,
            _ => return verdict,
        },
    };

    let (nonce, _) = nonces(world);
    let paused = Lineage { state: LineageState::Paused, pinned: Some(pinned), ..lineage.next(Nonce(nonce)) };
    write_staggered(world, version, paused)
}

/// Returns the live lineage object, if a resume or recovery is requested and the epoch can continue without a restore.
fn cancel_pause(world: &World, lineage: &Lineage) -> Option<Lineage> {
    let request = lineage.ending.as_ref()?;
    if request.next != AfterPause::GoOn {
        return None;
    }

    // Members that never read the request may still be serving.
    if world.peer_states().any(|(_, peer_state)| serves(peer_state, lineage)) {
        let (nonce, _) = nonces(world);
        return Some(Lineage { state: LineageState::Live, ending: None, pinned: None, ..lineage.next(Nonce(nonce)) });
    }

    if can_resume_in_place(world, lineage) { Some(resumed_lineage(world, lineage)) } else { None }
}

/// Chooses the snapshot with the epoch's latest data. `Err` is the wait or action that must come first.
fn choose_snapshot_to_pin(world: &World, lineage: &Lineage, sealed: &[SealedDisk<'_>]) -> Result<Pinned, Verdict> {
    let Some(newest) = newest(sealed) else {
        // No disk is readable, so only the backups remain.
        return latest_restore_point(world, lineage, None);
    };

    // The node with the latest raft log takes the final snapshot.
    if Some(newest.node) != world.node() {
        return Err(Verdict::Wait(Reason::Keeps(newest.node)));
    }
    let Some(snapshot) = matching_snapshot(world, newest) else { return Err(Verdict::Act(Action::Conserve)) };

    let has_all_writes = has_sealed_majority(sealed) && !is_rolled_back(world, lineage, newest);
    if has_all_writes {
        return Ok(survivor::pin(snapshot));
    }

    // The backups may be newer than this disk.
    let covers_backups = survivor::covers_backups(world, lineage, snapshot)?;
    let candidate = if covers_backups { Some(survivor::pin(snapshot)) } else { None };
    latest_restore_point(world, lineage, candidate)
}

/// Returns the snapshot that the request asks to restore.
fn requested_snapshot(lineage: &Lineage) -> Option<Pinned> {
    let AfterPause::Restore(source) = lineage.ending.as_ref()?.next else { return None };
    Some(Pinned { archive: source.archive, epoch: source.epoch, revision: source.revision })
}

/// Returns the latest restore point among the backups and the final snapshot `kept`. `Err` is the verdict that the
/// caller must return instead.
fn latest_restore_point(world: &World, lineage: &Lineage, kept: Option<Pinned>) -> Result<Pinned, Verdict> {
    let lineage = Lineage { pinned: kept, ..lineage.clone() };
    let (Source { archive: snapshot, epoch, revision, .. }, _) =
        restore_point::latest(world, &lineage).map_err(Verdict::Wait)?;
    match restore_point::unverified(world, &lineage) {
        Some(snapshot) => Err(Verdict::Act(Action::ReadBack { archive: snapshot })),
        None => Ok(Pinned { archive: snapshot, epoch, revision }),
    }
}

/// Returns whether the latest restore point cannot be chosen without an operator.
fn needs_operator(world: &World, verdict: &Verdict) -> bool {
    match verdict {
        Verdict::Wait(Reason::ArchiveClosed(_) | Reason::SnapshotDamaged { .. } | Reason::BackupsConflict { .. }) => {
            true
        }
        Verdict::Act(Action::CompareDeltas { .. }) => {
            world.failures.get(&Kind::CompareDeltas).is_some_and(|failure| failure.count >= 3)
        }
        _ => false,
    }
}

/// Resumes a paused epoch in place if a majority of its disks is available, otherwise from its final snapshot.
fn resume(world: &World, lineage: &Lineage, request: &EpochEndRequest, version: &Version) -> Verdict {
    if can_resume_in_place(world, lineage) {
        return write_staggered(world, version, resumed_lineage(world, lineage));
    }
    if let Some(reason) = wait_for_missing_nodes(world, lineage, request) {
        return Verdict::Wait(reason);
    }

    let Some(pinned) = lineage.pinned else { return Verdict::Wait(Reason::NoArchive) };
    let Pinned { archive, epoch, revision } = pinned;
    let bump = restore_point::bump(world, lineage, epoch, revision);
    let source = match restore_point::restorable(world, lineage, Source { archive, epoch, revision, bump }) {
        Ok(source) => source,
        Err(reason) => return Verdict::Wait(reason),
    };
    if !is_in_store(world, source.archive) {
        return Verdict::Wait(Reason::ArchiveMissing(archive));
    }

    // The request becomes a restore of that snapshot.
    let (nonce, _) = nonces(world);
    let request = EpochEndRequest { next: AfterPause::Restore(source), ..request.clone() };
    let pinned = Some(Pinned { archive: source.archive, ..pinned });
    write_staggered(world, version, Lineage { ending: Some(request), pinned, ..lineage.next(Nonce(nonce)) })
}

/// Returns a wait while fewer nodes than the cluster size are present. It lasts [`BOOT_TIMEOUT`] if a member's disk may
/// still return.
fn wait_for_missing_nodes(world: &World, lineage: &Lineage, request: &EpochEndRequest) -> Option<Reason> {
    let usable_peers = world.peer_states().filter(|(_, state)| state.is_available() || state.log.is_some());
    let present = usable_peers.count() + 1;
    let needed = world.size();
    if present >= needed {
        return None;
    }

    let is_reachable = |node| Some(node) == world.node() || world.peer_states().any(|(other, _)| other == node);
    let may_return = |member: &StoredMember| {
        let is_present = member.node.is_some_and(is_reachable);
        let is_declared_lost = request.lost.contains(&member.member);
        !is_present
            && !is_declared_lost
            && safety::prove_gone(world, member.node, &member.peer_url, Some(member)).is_none()
    };

    let timeout = if lineage.members.iter().any(may_return) { BOOT_TIMEOUT } else { world.policy.restore_patience };
    if time_since_change(world) < timeout { Some(Reason::NodesMissing { present, needed }) } else { None }
}

/// Builds the lineage object for an in-place resume. The final snapshot is unpinned, because its last entries may never
/// commit.
fn resumed_lineage(world: &World, lineage: &Lineage) -> Lineage {
    let (nonce, _) = nonces(world);
    let members = voters(world, lineage).unwrap_or_else(|| lineage.members.clone());
    Lineage { state: LineageState::Live, members, ending: None, pinned: None, ..lineage.next(Nonce(nonce)) }
}

/// Returns the voters according to the sealed disk with the latest raft log. Startup checks use the stored member list,
/// which may be older.
fn voters(world: &World, lineage: &Lineage) -> Option<Vec<StoredMember>> {
    let own = node_state::own_state(world);
    let sealed = sealed_disks(world, lineage, &own, |_| true);

    let known = || lineage.members.iter().chain(&world.recall.members);
    let recorded = |voter: &MemberId| match sealed.iter().find(|disk| disk.member == *voter) {
        None => known().find(|member| member.member == *voter).cloned(),
        Some(SealedDisk { node, state: peer, .. }) => Some(StoredMember {
            node: Some(*node),
            member: *voter,
            peer_url: peer.peer_url.clone(),
            instance: peer.instance.clone(),
            launch: peer.launch.clone(),
            machine: Some(peer.machine.clone()),
            mounted: peer.mounted,
            learner: false,
            started: true,
        }),
    };

    newest(&sealed)?.log.voters.iter().map(recorded).collect()
}

/// Returns whether a node is a member of the epoch and has quorum.
fn serves(peer_state: &NodeState, lineage: &Lineage) -> bool {
    peer_state.has_epoch_data(lineage.lineage, lineage.epoch) && peer_state.serves()
}

/// Checks that the epoch can accept no more writes and that all its surviving data is available.
fn check_epoch_over(world: &World, lineage: &Lineage, sealed: &[SealedDisk<'_>]) -> Result<(), Reason> {
    if !has_sealed_majority(sealed) {
        return check_all_sealed_or_lost(world, lineage);
    }

    let is_late = |state: &NodeState| {
        state.has_epoch_data(lineage.lineage, lineage.epoch)
            && (state.seal != Some(lineage.seq) || awaits_inspection(state, lineage))
    };
    match world.peer_states().find(|(_, state)| is_late(state)) {
        Some((node, _)) if time_since_change(world) < SEAL_TIMEOUT => Err(Reason::EpochHasData(node)),
        _ => Ok(()),
    }
}

/// Checks that an epoch without a sealed majority is over.
fn check_all_sealed_or_lost(world: &World, lineage: &Lineage) -> Result<(), Reason> {
    // A disk that has not been inspected may have the latest data.
    if let Some((node, _)) = world.peer_states().find(|(_, state)| awaits_inspection(state, lineage)) {
        return Err(Reason::WordsMissing(vec![node]));
    }

    loss::all_gone(world, lineage)?;
    challenge::confirm(world, lineage, challenge::declared_lost(lineage))?;

    // A member that is only declared lost may be running, and stops when it reads the store.
    let without_declarations = Lineage { ending: None, ..lineage.clone() };
    let is_loss_proved =
        loss::all_gone(world, &without_declarations).is_ok() && challenge::confirm(world, lineage, &[]).is_ok();
    let remaining = FENCING_DELAY.saturating_sub(world.now.since(world.lineage_since));
    if is_loss_proved || remaining.is_zero() { Ok(()) } else { Err(Reason::LostMayLive { remaining }) }
}

/// Returns whether a node is sealed for the current request, but has not reported its raft log yet.
fn awaits_inspection(state: &NodeState, lineage: &Lineage) -> bool {
    state.phase == Phase::Sealed && state.seal == Some(lineage.seq) && state.log.is_none()
}

/// Returns the verified snapshot that has exactly this disk's raft log.
fn matching_snapshot<'a>(world: &'a World, disk: &SealedDisk<'_>) -> Option<&'a SnapshotInfo> {
    let membership = world.state.place?;
    let holds_all = |snapshot: &&SnapshotInfo| {
        let log = (snapshot.term, snapshot.index) == (disk.log.term, disk.log.index);
        // After a crash loop, only a final snapshot shows that etcd still starts on this data.
        let is_tested = snapshot.sealed || disk.state.data_fault != DataFault::Suspected;
        snapshot.node == disk.node && snapshot.is_from_epoch(&membership) && snapshot.verified && log && is_tested
    };
    world.store_view()?.archives.iter().rev().find(holds_all)
}

/// Returns the time since the lineage object or any peer last changed.
fn time_since_change(world: &World) -> Duration {
    let steady = world.live_peers().map(|(_, peer)| peer.steady_since).max().unwrap_or(world.listening_since);
    world.now.since(steady.max(world.lineage_since).max(world.listening_since))
}

/// Writes the lineage object. Every node would write the same, so the writes are staggered.
fn write_staggered(world: &World, version: &Version, next: Lineage) -> Verdict {
    let earlier_nodes = || world.peer_states().map(|(node, _)| node).filter(|node| Some(*node) < world.node());
    if let Some(first) = earlier_nodes().min()
        && time_since_change(world) < stagger(earlier_nodes().count())
    {
        return Verdict::Wait(Reason::AnothersTurn(first));
    }

    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(next) })
}
