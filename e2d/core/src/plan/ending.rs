//! Executes a pause, resume, recovery or cluster restore (S1, S3).
//!
//! While `pausing`, every member stops and seals its disk, and the one with the latest log takes a final snapshot.
//! `paused` pins that snapshot, after which the lineage object alone proves that the epoch is over.
//!
//! Seals act as votes. A disk whose log is as recent as a majority of its own voters' would win an election, so it has
//! every acknowledged write and no other majority can form (Raft, section 5.4). Without such a majority, every stored
//! member must be sealed or lost, and the backups may be newer than the disks.

use crate::action::{Action, Kind, StopReason};
use crate::ending::{Ending, Next};
use crate::id::{ArchiveId, MemberId, NodeId, Nonce};
use crate::lineage::{Lineage, LineageState, Pinned, Recorded, Source};
use crate::memory::{Phase, State};
use crate::observe::{ArchiveSeen, DataDir, Version, World};
use crate::query::{challenge, loss, node_state, nonces, restore_point, store};
use crate::reason::Reason;
use crate::step::{retire, stagger, survivor};
use crate::verdict::Verdict;
use crate::word::{DataFault, EtcdWord, Log, Word};
use crate::{quorum, safety};
use std::cmp::Reverse;
use std::net::IpAddr;
use std::time::Duration;

/// How long to wait for the remaining reachable members once a majority is sealed.
const SEAL_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a resume waits for missing disks to boot before it restores the final snapshot.
const BOOT_TIMEOUT: Duration = Duration::from_mins(2);

/// How long the leader waits for the followers to stop first.
const LEADER_WAITS: Duration = Duration::from_secs(3);

/// How long a member declared lost may keep running: two store polls.
const STOPS_WITHIN: Duration = Duration::from_mins(1);

/// Considers an epoch that is pausing, paused or resuming.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(lineage) = world.lineage() else {
        let sealed = world.state.phase == Phase::Sealed;
        return if sealed { Verdict::Wait(Reason::StoreNotSeen) } else { Verdict::Idle };
    };
    let ours = (lineage.lineage, lineage.claim.nonce);
    let is_ours = world.state.place.is_some_and(|place| (place.lineage, place.claim) == ours);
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
    if world.stored().is_none_or(|(stored, _)| stored.nonce != lineage.nonce) {
        return Verdict::Wait(store::wait_reason(world));
    }
    if world.runs().is_some() {
        // A leader that stops first spends seconds on a leadership transfer.
        let runs = |word: &Word| word.holds(lineage.lineage, lineage.epoch) && word.etcd != EtcdWord::Stopped;
        let others = || world.words().find(|(_, word)| runs(word)).map(|(node, _)| node);
        return match others().filter(|_| world.leads() && world.now.since(world.lineage_since) < LEADER_WAITS) {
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
        (Phase::Founding, Some(DataDir::Empty)) if is_alone || safety::others_have_nothing(world, lineage) => {
            retire(world, format!("epoch {} is {}, and no member has data", lineage.epoch, lineage.state))
        }
        // There is no data to seal, as the node state already shows.
        (Phase::Founding, Some(DataDir::Empty)) => {
            Verdict::Wait(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state })
        }
        _ => Verdict::Act(Action::Remember(Box::new(sealed_at(world, lineage)))),
    }
}

fn sealed_at(world: &World, lineage: &Lineage) -> State {
    State { phase: Phase::Sealed, seal: Some(lineage.seq), ..world.state.clone() }
}

/// Advances the request on a sealed or empty node.
fn advance(world: &World, lineage: &Lineage) -> Verdict {
    let Some((stored, version)) = world.stored() else { return Verdict::Wait(store::wait_reason(world)) };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::StoreLags { stored: stored.seq, known: lineage.seq });
    }
    if lineage.state == LineageState::Pausing {
        return finish_pause(world, lineage, version);
    }
    match lineage.ending.as_ref().map(|ending| (&ending.next, ending)) {
        Some((Next::GoOn, ending)) => resume(world, lineage, ending, version),
        Some((Next::Restore(source), ending)) if world.state.phase == Phase::Sealed => {
            let is_there =
                |id: &ArchiveId| world.store_view().is_some_and(|view| view.archives.iter().any(|seen| seen.id == *id));
            let needed = lineage.pinned.map(|pinned| pinned.archive).into_iter().chain([source.archive]);
            if let Some(missing) = needed.into_iter().find(|id| !is_there(id)) {
                return Verdict::Wait(Reason::ArchiveMissing(missing));
            }
            retire(world, format!("epoch {} has ended and its data is backed up; {ending}", lineage.epoch))
        }
        // The `restore` decision takes over on empty nodes.
        Some((Next::Restore(_), _)) => Verdict::Idle,
        Some((Next::Rest, ending)) if world.policy.resumes && !world.store_showed_life => {
            if let Some(hold) = &world.hold {
                return Verdict::Wait(Reason::Held(hold.reason.clone()));
            }
            let (nonce, _) = nonces(world);
            let ending = Ending { next: Next::GoOn, by: "--resume".to_owned(), automatic: true, ..ending.clone() };
            let next = Lineage { ending: Some(ending), ..lineage.next(Nonce(nonce)) };
            write(world, version, next)
        }
        ending => Verdict::Wait(Reason::Paused {
            epoch: lineage.epoch,
            by: ending.map_or_else(|| "an unknown user".to_owned(), |(_, ending)| ending.by.clone()),
        }),
    }
}

/// Moves from `pausing` to `paused` by pinning a final snapshot.
fn finish_pause(world: &World, lineage: &Lineage, version: &Version) -> Verdict {
    // Renew the seal for a newer request.
    if world.state.phase == Phase::Sealed && world.state.seal != Some(lineage.seq) {
        return Verdict::Act(Action::Remember(Box::new(sealed_at(world, lineage))));
    }
    let own = node_state::word(world);
    let sealed = sealed(world, lineage, &own, |seal| seal == lineage.seq);
    // The pause was cancelled before it completed.
    if lineage.ending.as_ref().is_some_and(|ending| ending.next == Next::GoOn) {
        // Members that never read the request may still be serving.
        if world.words().any(|(_, word)| serves(word, lineage)) {
            let (nonce, _) = nonces(world);
            let next = Lineage { state: LineageState::Live, ending: None, pinned: None, ..lineage.next(Nonce(nonce)) };
            return write(world, version, next);
        }
        if can_resume_in_place(world, lineage) {
            return write(world, version, resumed(world, lineage));
        }
    }
    if let Err(reason) = is_over(world, lineage, &sealed) {
        return Verdict::Wait(reason);
    }
    let archive = match newest(&sealed) {
        Some(newest) if Some(newest.node) != world.node() => return Verdict::Wait(Reason::Keeps(newest.node)),
        Some(newest) => match kept(world, newest) {
            Some(archive) if has_won(&sealed) && !is_rolled_back(world, lineage, newest) => Ok(survivor::pin(archive)),
            Some(archive) => survivor::covers_backups(world, lineage, archive)
                .and_then(|covers| furthest(world, lineage, covers.then(|| survivor::pin(archive)))),
            None => return Verdict::Act(Action::Conserve),
        },
        // No disk is readable, so only the backups remain.
        None => furthest(world, lineage, None),
    };
    let archive = match (archive, lineage.ending.as_ref().map(|ending| &ending.next)) {
        (Ok(archive), _) => archive,
        // The operator has chosen another snapshot.
        (Err(verdict), Some(Next::Restore(Source { archive, epoch, revision, .. }))) if is_stuck(world, &verdict) => {
            Pinned { archive: *archive, epoch: *epoch, revision: *revision }
        }
        (Err(verdict), _) => return verdict,
    };
    let (nonce, _) = nonces(world);
    write(world, version, Lineage { state: LineageState::Paused, pinned: Some(archive), ..lineage.next(Nonce(nonce)) })
}

/// Returns the latest restore point among the backups and the final snapshot `kept`. `Err` is the verdict that the
/// caller must return instead.
fn furthest(world: &World, lineage: &Lineage, kept: Option<Pinned>) -> Result<Pinned, Verdict> {
    let lineage = Lineage { pinned: kept, ..lineage.clone() };
    let (Source { archive, epoch, revision, .. }, _) = restore_point::latest(world, &lineage).map_err(Verdict::Wait)?;
    match restore_point::unverified(world, &lineage) {
        Some(archive) => Err(Verdict::Act(Action::ReadBack { archive })),
        None => Ok(Pinned { archive, epoch, revision }),
    }
}

/// Returns whether the latest restore point cannot be chosen without an operator.
fn is_stuck(world: &World, verdict: &Verdict) -> bool {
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
fn resume(world: &World, lineage: &Lineage, ending: &Ending, version: &Version) -> Verdict {
    if can_resume_in_place(world, lineage) {
        return write(world, version, resumed(world, lineage));
    }
    let is_here = |word: &Word| word.is_free() || word.log.is_some();
    let (present, size) = (world.words().filter(|(_, word)| is_here(word)).count() + 1, world.size());
    let is_away = |member: &Recorded| {
        let here = |node| Some(node) == world.node() || world.words().any(|(other, _)| other == node);
        let lost = ending.lost.contains(&member.member);
        !member.node.is_some_and(here)
            && !lost
            && safety::prove_gone(world, member.node, &member.peer_url, Some(member)).is_none()
    };
    let patience = if lineage.members.iter().any(is_away) { BOOT_TIMEOUT } else { world.policy.restore_patience };
    if present < size && waited(world) < patience {
        return Verdict::Wait(Reason::NodesMissing { present, needed: size });
    }
    let Some(pinned) = lineage.pinned else { return Verdict::Wait(Reason::NoArchive) };
    let Pinned { archive, epoch, revision } = pinned;
    let source = Source { archive, epoch, revision, bump: restore_point::bump(world, lineage, epoch, revision) };
    let source = match restore_point::undamaged(world, lineage, source) {
        Ok(source) => source,
        Err(reason) => return Verdict::Wait(reason),
    };
    if !world.store_view().is_some_and(|view| view.archives.iter().any(|seen| seen.id == source.archive)) {
        return Verdict::Wait(Reason::ArchiveMissing(archive));
    }
    let (nonce, _) = nonces(world);
    let ending = Ending { next: Next::Restore(source), ..ending.clone() };
    let pinned = Some(Pinned { archive: source.archive, ..pinned });
    write(world, version, Lineage { ending: Some(ending), pinned, ..lineage.next(Nonce(nonce)) })
}

/// Builds the lineage object for an in-place resume. The final snapshot is unpinned, because its last entries may never
/// commit.
fn resumed(world: &World, lineage: &Lineage) -> Lineage {
    let (nonce, _) = nonces(world);
    let members = voters(world, lineage).unwrap_or_else(|| lineage.members.clone());
    Lineage { state: LineageState::Live, members, ending: None, pinned: None, ..lineage.next(Nonce(nonce)) }
}

/// Returns the voters according to the latest disk. Startup checks use the stored list, which may be older.
fn voters(world: &World, lineage: &Lineage) -> Option<Vec<Recorded>> {
    let own = node_state::word(world);
    let sealed = sealed(world, lineage, &own, |_| true);
    let known = || lineage.members.iter().chain(&world.recall.members);
    let recorded = |voter: &MemberId| match sealed.iter().find(|disk| disk.member == *voter) {
        None => known().find(|member| member.member == *voter).cloned(),
        Some(Sealed { node, word, .. }) => Some(Recorded {
            node: Some(*node),
            member: *voter,
            peer_url: word.peer_url.clone(),
            instance: word.instance.clone(),
            launch: word.launch.clone(),
            machine: Some(word.machine.clone()),
            mounted: word.mounted,
            learner: false,
            started: true,
        }),
    };
    newest(&sealed)?.log.voters.iter().map(recorded).collect()
}

/// Returns whether enough disks are at their own addresses to elect a leader.
fn can_resume_in_place(world: &World, lineage: &Lineage) -> bool {
    let own = node_state::word(world);
    let mut sealed = sealed(world, lineage, &own, |_| true);
    // A member declared lost may be reachable but unusable.
    let is_lost = |member: &MemberId| lineage.ending.as_ref().is_some_and(|ending| ending.lost.contains(member));
    let is_automatic = lineage.ending.as_ref().is_some_and(|ending| ending.automatic);
    let can_start = |disk: &Sealed<'_>| match disk.word.data_fault {
        DataFault::None => true,
        // The final snapshot succeeded, or failed without blaming the data, so only an operator may replace it.
        DataFault::Suspected => is_automatic && (lineage.pinned.is_some() || disk.failed),
        DataFault::Corrupt => false,
    };
    sealed.retain(|disk| is_at_home(lineage, disk) && !is_lost(&disk.member) && can_start(disk));
    // etcd applies a membership change only once it is committed.
    let can_elect =
        |newest: &Sealed<'_>| is_majority(&sealed, &newest.log.electors) && !is_rolled_back(world, lineage, newest);
    has_won(&sealed) && newest(&sealed).is_some_and(can_elect)
}

/// Returns whether a snapshot is ahead of the latest available disk, so that disks are rolled back or missing. A final
/// snapshot counts only if it is pinned.
fn is_rolled_back(world: &World, lineage: &Lineage, newest: &Sealed<'_>) -> bool {
    let is_ahead = |archive: &ArchiveSeen| {
        if archive.sealed {
            let is_pinned = lineage.pinned.is_some_and(|pinned| pinned.archive == archive.id);
            is_pinned && (archive.term, archive.index) > (newest.log.term, newest.log.index)
        } else {
            archive.verified && archive.index > newest.log.index
        }
    };
    let archives = world.store_view().into_iter().flat_map(|view| &view.archives);
    let mut taken = archives.filter(|archive| (archive.lineage, archive.epoch) == (lineage.lineage, lineage.epoch));
    taken.any(is_ahead)
}

/// Returns whether a node is a member of the epoch and has quorum.
fn serves(word: &Word, lineage: &Lineage) -> bool {
    word.holds(lineage.lineage, lineage.epoch) && word.serves()
}

/// Returns whether a disk is at its member's address. Single members and DNS names always pass.
fn is_at_home(lineage: &Lineage, disk: &Sealed<'_>) -> bool {
    let host = |url| safety::host(url).and_then(|host| host.parse::<IpAddr>().ok());
    let home =
        lineage.members.iter().find(|member| member.member == disk.member).and_then(|member| host(&member.peer_url));
    disk.log.voters.len() == 1 || home.is_none_or(|home| host(&disk.word.peer_url) == Some(home))
}

/// A sealed disk and the end of its raft log.
struct Sealed<'a> {
    node: NodeId,
    member: MemberId,
    word: &'a Word,
    log: &'a Log,
    /// Whether its final snapshot keeps failing.
    failed: bool,
}

/// Returns the reachable, readable disks whose seal satisfies `under`.
fn sealed<'a>(world: &'a World, lineage: &Lineage, own: &'a Word, under: impl Fn(u64) -> bool) -> Vec<Sealed<'a>> {
    let own = world.node().map(|node| (node, own));
    let of = |(node, word): (NodeId, &'a Word)| {
        let place = word.place.filter(|place| place.claim == lineage.claim.nonce && word.phase == Phase::Sealed)?;
        let failed = word.failed == Some(place.claim);
        let log = word.log.as_ref().filter(|log| word.seal.is_some_and(&under) && !log.voters.is_empty())?;
        Some(Sealed { node, member: place.member, word, log, failed })
    };
    world.words().chain(own).filter_map(of).collect()
}

/// Returns the disk that would win an election, preferring an undamaged one that can take a snapshot.
fn newest<'a, 'b>(sealed: &'b [Sealed<'a>]) -> Option<&'b Sealed<'a>> {
    sealed.iter().max_by_key(|disk| {
        let is_sound = disk.word.data_fault == DataFault::None;
        (disk.log.term, disk.log.index, !disk.failed, is_sound, Reverse(disk.node))
    })
}

/// Returns whether a majority of the latest disk's own voters is sealed.
fn has_won(sealed: &[Sealed<'_>]) -> bool {
    newest(sealed).is_some_and(|newest| is_majority(sealed, &newest.log.voters))
}

fn is_majority(sealed: &[Sealed<'_>], voters: &[MemberId]) -> bool {
    let here = voters.iter().filter(|voter| sealed.iter().any(|disk| disk.member == **voter));
    quorum::reached(here.count(), voters.len())
}

/// Checks that the epoch can accept no more writes and that all its surviving data is available.
fn is_over(world: &World, lineage: &Lineage, sealed: &[Sealed<'_>]) -> Result<(), Reason> {
    // A disk that has not been inspected may have the latest data.
    let is_unread = |word: &Word| word.phase == Phase::Sealed && word.seal == Some(lineage.seq) && word.log.is_none();
    if !has_won(sealed) {
        if let Some((node, _)) = world.words().find(|(_, word)| is_unread(word)) {
            return Err(Reason::WordsMissing(vec![node]));
        }
        loss::all_gone(world, lineage)?;
        challenge::confirm(world, lineage, challenge::declared_lost(lineage))?;
        // A member declared lost may be running, and stops when it reads the store.
        let proved = loss::all_gone(world, &Lineage { ending: None, ..lineage.clone() }).is_ok()
            && challenge::confirm(world, lineage, &[]).is_ok();
        let remaining = STOPS_WITHIN.saturating_sub(world.now.since(world.lineage_since));
        return if proved || remaining.is_zero() { Ok(()) } else { Err(Reason::LostMayLive { remaining }) };
    }
    let is_late =
        |word: &Word| word.holds(lineage.lineage, lineage.epoch) && (word.seal != Some(lineage.seq) || is_unread(word));
    match world.words().find(|(_, word)| is_late(word)) {
        Some((node, _)) if waited(world) < SEAL_TIMEOUT => Err(Reason::EpochHasData(node)),
        _ => Ok(()),
    }
}

/// Returns the verified snapshot that matches this disk exactly.
fn kept<'a>(world: &'a World, disk: &Sealed<'_>) -> Option<&'a ArchiveSeen> {
    let place = world.state.place?;
    let holds_all = |archive: &&ArchiveSeen| {
        let log = (archive.term, archive.index) == (disk.log.term, disk.log.index);
        // Only a final snapshot shows that etcd still starts on this data.
        let is_tested = archive.sealed || disk.word.data_fault != DataFault::Suspected;
        archive.node == disk.node && archive.is_of(&place) && archive.verified && log && is_tested
    };
    world.store_view()?.archives.iter().rev().find(holds_all)
}

/// Returns the time since the lineage object or any peer last changed.
fn waited(world: &World) -> Duration {
    let steady = world.visible().map(|(_, peer)| peer.steady_since).max().unwrap_or(world.listening_since);
    world.now.since(steady.max(world.lineage_since).max(world.listening_since))
}

/// Writes the lineage object. Every node would write the same, so the writes are staggered.
fn write(world: &World, version: &Version, next: Lineage) -> Verdict {
    let before = || world.words().map(|(node, _)| node).filter(|node| Some(*node) < world.node());
    match before().min().filter(|_| waited(world) < stagger(before().count())) {
        Some(first) => Verdict::Wait(Reason::AnothersTurn(first)),
        None => Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(next) }),
    }
}
