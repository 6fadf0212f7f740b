//! Executes a pause, resume, recovery or cluster restore (S1, S3).
//!
//! While `pausing`, every member stops and seals its disk, and the one with the latest log takes a final snapshot.
//! `paused` pins that snapshot, after which the lineage object alone proves that the epoch is over.
//!
//! Seals act as votes. A disk whose log is as recent as a majority of its own voters' would win an election, so it has
//! every acknowledged write and no other majority can form (Raft, section 5.4). Without such a majority, every stored
//! member must be sealed or lost, and the backups may be newer than the disks.

use crate::base::id::{MemberId, NodeId, Nonce, SnapshotId};
use crate::base::quorum;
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
use crate::state::node_state::{DataFault, EtcdState, LogTail, NodeState};
use std::cmp::Reverse;
use std::net::IpAddr;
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
        let sealed = world.state.phase == Phase::Sealed;
        return if sealed { Verdict::Wait(Reason::StoreNotSeen) } else { Verdict::Idle };
    };
    let ours = (lineage.lineage, lineage.claim.nonce);
    let is_ours = world.state.place.is_some_and(|membership| (membership.lineage, membership.claim) == ours);
    let ends = matches!(lineage.state, LineageState::Pausing | LineageState::Paused);
    let is_empty = world.data == Some(DataDir::Empty) && world.runs().is_none();
    match world.state.phase {
        Phase::Sealed if is_ours && lineage.state == LineageState::Live => unseal(world, lineage),
        Phase::Founding | Phase::Joining | Phase::Member if ends && is_ours => seal(world, lineage),
        Phase::Sealed if ends && is_ours => advance(world, lineage),
        Phase::Empty if ends && is_empty && world.policy.has_store && store::lost_lineage(world).is_none() => {
            advance(world, lineage)
        }
        Phase::Sealed => Verdict::Wait(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state }),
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

/// Stops etcd and durably commits not to start it until the epoch is live. This requires reading the request from the
/// store; during an outage etcd keeps running with its membership frozen.
fn seal(world: &World, lineage: &Lineage) -> Verdict {
    if world.stored_lineage().is_none_or(|(stored, _)| stored.nonce != lineage.nonce) {
        return Verdict::Wait(store::wait_reason(world));
    }
    if world.runs().is_some() {
        // A leader that stops first spends seconds on a leadership transfer.
        let runs = |peer_state: &NodeState| {
            peer_state.has_epoch_data(lineage.lineage, lineage.epoch) && peer_state.etcd != EtcdState::Stopped
        };
        let others = || world.peer_states().find(|(_, peer_state)| runs(peer_state)).map(|(node, _)| node);
        return match others().filter(|_| world.leads() && world.now.since(world.lineage_since) < FOLLOWER_STOP_TIMEOUT)
        {
            Some(other) => Verdict::Wait(Reason::StopsFirst(other)),
            None => Verdict::Act(Action::Stop { why: StopReason::Sealing(lineage.epoch) }),
        };
    }
    let is_alone = lineage.members.iter().all(|member| member.node == world.node());
    match (world.state.phase, &world.data) {
        (Phase::Joining, Some(DataDir::Empty | DataDir::Unlogged(_))) => retire(
            world,
            format!("epoch {} is {}, and this node had not finished joining", lineage.epoch, lineage.state),
        ),
        // Only sealed or empty nodes advance the request.
        (Phase::Founding, Some(DataDir::Empty)) if is_alone || safety::others_have_no_data(world, lineage) => {
            retire(world, format!("epoch {} is {}, and no member has data", lineage.epoch, lineage.state))
        }
        // An initial member with an empty disk has no data to seal, and its gossiped state already shows that.
        (Phase::Founding, Some(DataDir::Empty)) => {
            Verdict::Wait(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state })
        }
        _ => Verdict::Act(Action::Remember(Box::new(sealed_state(world, lineage)))),
    }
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
    match lineage.ending.as_ref().map(|request| (&request.next, request)) {
        Some((AfterPause::GoOn, request)) => resume(world, lineage, request, version),
        Some((AfterPause::Restore(source), request)) if world.state.phase == Phase::Sealed => {
            let is_there = |id: &SnapshotId| {
                world.store_view().is_some_and(|view| view.archives.iter().any(|seen| seen.id == *id))
            };
            let needed = lineage.pinned.map(|pinned| pinned.archive).into_iter().chain([source.archive]);
            if let Some(missing) = needed.into_iter().find(|id| !is_there(id)) {
                return Verdict::Wait(Reason::ArchiveMissing(missing));
            }
            retire(world, format!("epoch {} has ended and its data is backed up; {request}", lineage.epoch))
        }
        // The `restore` decision takes over on empty nodes.
        Some((AfterPause::Restore(_), _)) => Verdict::Idle,
        Some((AfterPause::Rest, request)) if world.policy.resumes && !world.store_showed_life => {
            if let Some(hold) = &world.hold {
                return Verdict::Wait(Reason::Held(hold.reason.clone()));
            }
            let (nonce, _) = nonces(world);
            let request = EpochEndRequest {
                next: AfterPause::GoOn,
                by: "--resume".to_owned(),
                automatic: true,
                ..request.clone()
            };
            let next = Lineage { ending: Some(request), ..lineage.next(Nonce(nonce)) };
            write_staggered(world, version, next)
        }
        request => Verdict::Wait(Reason::Paused {
            epoch: lineage.epoch,
            by: request.map_or_else(|| "an unknown user".to_owned(), |(_, request)| request.by.clone()),
        }),
    }
}

/// Moves from `pausing` to `paused` by pinning a final snapshot.
fn finish_pause(world: &World, lineage: &Lineage, version: &Version) -> Verdict {
    // The lineage object has changed since this disk was sealed, so the seal is renewed for the newer request.
    if world.state.phase == Phase::Sealed && world.state.seal != Some(lineage.seq) {
        return Verdict::Act(Action::Remember(Box::new(sealed_state(world, lineage))));
    }
    let own = node_state::own_state(world);
    let sealed = sealed_disks(world, lineage, &own, |seal| seal == lineage.seq);
    // The pause was cancelled before it completed.
    if lineage.ending.as_ref().is_some_and(|request| request.next == AfterPause::GoOn) {
        // Members that never read the request may still be serving.
        if world.peer_states().any(|(_, peer_state)| serves(peer_state, lineage)) {
            let (nonce, _) = nonces(world);
            let next = Lineage { state: LineageState::Live, ending: None, pinned: None, ..lineage.next(Nonce(nonce)) };
            return write_staggered(world, version, next);
        }
        if can_resume_in_place(world, lineage) {
            return write_staggered(world, version, resumed_lineage(world, lineage));
        }
    }
    if let Err(reason) = check_epoch_over(world, lineage, &sealed) {
        return Verdict::Wait(reason);
    }
    let snapshot = match newest(&sealed) {
        Some(newest) if Some(newest.node) != world.node() => return Verdict::Wait(Reason::Keeps(newest.node)),
        Some(newest) => match matching_snapshot(world, newest) {
            Some(snapshot) if has_sealed_majority(&sealed) && !is_rolled_back(world, lineage, newest) => {
                Ok(survivor::pin(snapshot))
            }
            Some(snapshot) => survivor::covers_backups(world, lineage, snapshot)
                .and_then(|covers| latest_restore_point(world, lineage, covers.then(|| survivor::pin(snapshot)))),
            None => return Verdict::Act(Action::Conserve),
        },
        // No disk is readable, so only the backups remain.
        None => latest_restore_point(world, lineage, None),
    };
    let snapshot = match (snapshot, lineage.ending.as_ref().map(|request| &request.next)) {
        (Ok(snapshot), _) => snapshot,
        // The operator has chosen another snapshot.
        (Err(verdict), Some(AfterPause::Restore(Source { archive: snapshot, epoch, revision, .. })))
            if needs_operator(world, &verdict) =>
        {
            Pinned { archive: *snapshot, epoch: *epoch, revision: *revision }
        }
        (Err(verdict), _) => return verdict,
    };
    let (nonce, _) = nonces(world);
    write_staggered(
        world,
        version,
        Lineage { state: LineageState::Paused, pinned: Some(snapshot), ..lineage.next(Nonce(nonce)) },
    )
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
    let is_here = |peer_state: &NodeState| peer_state.is_available() || peer_state.log.is_some();
    let (present, size) = (world.peer_states().filter(|(_, peer_state)| is_here(peer_state)).count() + 1, world.size());
    let may_return = |member: &StoredMember| {
        let here = |node| Some(node) == world.node() || world.peer_states().any(|(other, _)| other == node);
        let lost = request.lost.contains(&member.member);
        !member.node.is_some_and(here)
            && !lost
            && safety::prove_gone(world, member.node, &member.peer_url, Some(member)).is_none()
    };
    let timeout = if lineage.members.iter().any(may_return) { BOOT_TIMEOUT } else { world.policy.restore_patience };
    if present < size && time_since_change(world) < timeout {
        return Verdict::Wait(Reason::NodesMissing { present, needed: size });
    }
    let Some(pinned) = lineage.pinned else { return Verdict::Wait(Reason::NoArchive) };
    let Pinned { archive, epoch, revision } = pinned;
    let source = Source { archive, epoch, revision, bump: restore_point::bump(world, lineage, epoch, revision) };
    let source = match restore_point::restorable(world, lineage, source) {
        Ok(source) => source,
        Err(reason) => return Verdict::Wait(reason),
    };
    if !world.store_view().is_some_and(|view| view.archives.iter().any(|seen| seen.id == source.archive)) {
        return Verdict::Wait(Reason::ArchiveMissing(archive));
    }
    let (nonce, _) = nonces(world);
    let request = EpochEndRequest { next: AfterPause::Restore(source), ..request.clone() };
    let pinned = Some(Pinned { archive: source.archive, ..pinned });
    write_staggered(world, version, Lineage { ending: Some(request), pinned, ..lineage.next(Nonce(nonce)) })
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

/// Returns whether enough sealed disks are at their members' addresses to elect a leader, so that no restore is needed.
fn can_resume_in_place(world: &World, lineage: &Lineage) -> bool {
    let own = node_state::own_state(world);
    let mut sealed = sealed_disks(world, lineage, &own, |_| true);
    // A member declared lost may be reachable but unusable.
    let is_lost = |member: &MemberId| lineage.ending.as_ref().is_some_and(|request| request.lost.contains(member));
    let is_automatic = lineage.ending.as_ref().is_some_and(|request| request.automatic);
    let can_start = |disk: &SealedDisk<'_>| match disk.state.data_fault {
        DataFault::None => true,
        // etcd was crash-looping. If the final snapshot succeeded, or failed for a reason other than the data, an
        // automatic recovery keeps using this disk; only an operator may replace it.
        DataFault::Suspected => is_automatic && (lineage.pinned.is_some() || disk.failed),
        DataFault::Corrupt => false,
    };
    sealed.retain(|disk| is_at_own_address(lineage, disk) && !is_lost(&disk.member) && can_start(disk));
    // etcd applies a membership change only once it is committed.
    let can_elect =
        |newest: &SealedDisk<'_>| is_majority(&sealed, &newest.log.electors) && !is_rolled_back(world, lineage, newest);
    has_sealed_majority(&sealed) && newest(&sealed).is_some_and(can_elect)
}

/// Returns whether a snapshot is ahead of the latest available disk, so that disks are rolled back or missing. A final
/// snapshot counts only if it is pinned.
fn is_rolled_back(world: &World, lineage: &Lineage, newest: &SealedDisk<'_>) -> bool {
    let is_ahead = |snapshot: &SnapshotInfo| {
        if snapshot.sealed {
            let is_pinned = lineage.pinned.is_some_and(|pinned| pinned.archive == snapshot.id);
            is_pinned && (snapshot.term, snapshot.index) > (newest.log.term, newest.log.index)
        } else {
            snapshot.verified && snapshot.index > newest.log.index
        }
    };
    let snapshots = world.store_view().into_iter().flat_map(|view| &view.archives);
    let mut taken = snapshots.filter(|snapshot| (snapshot.lineage, snapshot.epoch) == (lineage.lineage, lineage.epoch));
    taken.any(is_ahead)
}

/// Returns whether a node is a member of the epoch and has quorum.
fn serves(peer_state: &NodeState, lineage: &Lineage) -> bool {
    peer_state.has_epoch_data(lineage.lineage, lineage.epoch) && peer_state.serves()
}

/// Returns whether a disk is at its member's IP address. A single member, or one listed under a DNS name, always is.
fn is_at_own_address(lineage: &Lineage, disk: &SealedDisk<'_>) -> bool {
    let host = |url| safety::host(url).and_then(|host| host.parse::<IpAddr>().ok());
    let listed_ip =
        lineage.members.iter().find(|member| member.member == disk.member).and_then(|member| host(&member.peer_url));
    disk.log.voters.len() == 1 || listed_ip.is_none_or(|listed_ip| host(&disk.state.peer_url) == Some(listed_ip))
}

struct SealedDisk<'a> {
    node: NodeId,
    member: MemberId,
    state: &'a NodeState,
    log: &'a LogTail,
    /// Whether taking this disk's final snapshot keeps failing.
    failed: bool,
}

/// Returns the reachable, readable disks that are sealed at a lineage `seq` which satisfies `under`.
fn sealed_disks<'a>(
    world: &'a World,
    lineage: &Lineage,
    own: &'a NodeState,
    under: impl Fn(u64) -> bool,
) -> Vec<SealedDisk<'a>> {
    let own = world.node().map(|node| (node, own));
    let of = |(node, peer_state): (NodeId, &'a NodeState)| {
        let membership = peer_state
            .place
            .filter(|membership| membership.claim == lineage.claim.nonce && peer_state.phase == Phase::Sealed)?;
        let failed = peer_state.failed == Some(membership.claim);
        let log =
            peer_state.log.as_ref().filter(|log| peer_state.seal.is_some_and(&under) && !log.voters.is_empty())?;
        Some(SealedDisk { node, member: membership.member, state: peer_state, log, failed })
    };
    world.peer_states().chain(own).filter_map(of).collect()
}

/// Returns the disk that would win an election, preferring an undamaged one that can take a snapshot.
fn newest<'a, 'b>(sealed: &'b [SealedDisk<'a>]) -> Option<&'b SealedDisk<'a>> {
    sealed.iter().max_by_key(|disk| {
        let is_intact = disk.state.data_fault == DataFault::None;
        (disk.log.term, disk.log.index, !disk.failed, is_intact, Reverse(disk.node))
    })
}

/// Returns whether a majority is sealed, counted over the voters that the disk with the latest raft log lists.
fn has_sealed_majority(sealed: &[SealedDisk<'_>]) -> bool {
    newest(sealed).is_some_and(|newest| is_majority(sealed, &newest.log.voters))
}

fn is_majority(sealed: &[SealedDisk<'_>], voters: &[MemberId]) -> bool {
    let here = voters.iter().filter(|voter| sealed.iter().any(|disk| disk.member == **voter));
    quorum::reached(here.count(), voters.len())
}

/// Checks that the epoch can accept no more writes and that all its surviving data is available.
fn check_epoch_over(world: &World, lineage: &Lineage, sealed: &[SealedDisk<'_>]) -> Result<(), Reason> {
    // A disk that has not been inspected may have the latest data.
    let is_unread = |peer_state: &NodeState| {
        peer_state.phase == Phase::Sealed && peer_state.seal == Some(lineage.seq) && peer_state.log.is_none()
    };
    if !has_sealed_majority(sealed) {
        if let Some((node, _)) = world.peer_states().find(|(_, peer_state)| is_unread(peer_state)) {
            return Err(Reason::WordsMissing(vec![node]));
        }
        loss::all_gone(world, lineage)?;
        challenge::confirm(world, lineage, challenge::declared_lost(lineage))?;
        // A member declared lost may be running, and stops when it reads the store.
        let proved = loss::all_gone(world, &Lineage { ending: None, ..lineage.clone() }).is_ok()
            && challenge::confirm(world, lineage, &[]).is_ok();
        let remaining = FENCING_DELAY.saturating_sub(world.now.since(world.lineage_since));
        return if proved || remaining.is_zero() { Ok(()) } else { Err(Reason::LostMayLive { remaining }) };
    }
    let is_late = |peer_state: &NodeState| {
        peer_state.has_epoch_data(lineage.lineage, lineage.epoch)
            && (peer_state.seal != Some(lineage.seq) || is_unread(peer_state))
    };
    match world.peer_states().find(|(_, peer_state)| is_late(peer_state)) {
        Some((node, _)) if time_since_change(world) < SEAL_TIMEOUT => Err(Reason::EpochHasData(node)),
        _ => Ok(()),
    }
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
    let before = || world.peer_states().map(|(node, _)| node).filter(|node| Some(*node) < world.node());
    match before().min().filter(|_| time_since_change(world) < stagger(before().count())) {
        Some(first) => Verdict::Wait(Reason::AnothersTurn(first)),
        None => Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(next) }),
    }
}
