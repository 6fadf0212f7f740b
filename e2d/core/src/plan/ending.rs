//! An epoch ends by order: its disks are sealed, what they hold is kept, and what was ordered follows (S1, S3).
//!
//! Seals are votes. A disk whose log is as new as those of a majority of the members that it names itself would be elected by them, so it has
//! everything that was ever acknowledged, and no other majority can form (raft, section 5.4). Where so many are not there, each recorded member must be
//! sealed or gone, and what the store has may lead further than the disks.
//!
//! `pausing`: every disk of the epoch stops and seals itself; the one with the newest log makes an archive of all that it holds. `paused`: with
//! that archive named, the object is all the proof that anybody needs.

use super::disk::abandon;
use super::{Verdict, birth, follow, nonces, restore, turn};
use crate::action::{Action, StopReason};
use crate::ending::{Ending, Next};
use crate::id::{ArchiveId, MemberId, NodeId, Nonce};
use crate::lineage::{Lineage, LineageState, Pinned, Recorded, Source};
use crate::memory::{Phase, State};
use crate::observe::{ArchiveSeen, DataDir, Version, World};
use crate::quorum::{self, majority};
use crate::reason::Reason;
use crate::safety;
use crate::word::{EtcdWord, Log, Word};
use std::cmp::Reverse;
use std::net::IpAddr;
use std::time::Duration;

/// How long others that are here are waited for until they have sealed their disks, where a majority has.
const LATE: Duration = Duration::from_secs(10);

/// How long disks that are not here are waited for before the epoch is given up for its archive: machines that are started together do not come up together.
const COMES_BACK: Duration = Duration::from_mins(2);

/// How long the leader waits for the others to stop.
const LEADER_WAITS: Duration = Duration::from_secs(3);

/// How long a member that was said to be lost may run on, if it reads the store: two looks.
const STOPS_WITHIN: Duration = Duration::from_mins(1);

/// Considers an epoch that ends, or goes on.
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
        Phase::Sealed if ends && is_ours => carry_on(world, lineage),
        Phase::Empty if ends && is_empty && world.policy.has_store && !follow::is_missed(world) => {
            carry_on(world, lineage)
        }
        Phase::Sealed => Verdict::Wait(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state }),
        _ => Verdict::Idle,
    }
}

/// A sealed disk goes on only when the epoch was said to be live again, after its seal.
fn unseal(world: &World, lineage: &Lineage) -> Verdict {
    if world.state.seal.is_none_or(|seal| lineage.seq <= seal) {
        return Verdict::Wait(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state });
    }
    let state = State { phase: Phase::Member, seal: None, ..world.state.clone() };
    Verdict::Act(Action::Remember(Box::new(state)))
}

/// Stops, and promises durably not to run before the epoch is live again. Only what the store itself shows ends anything: while that is away, an etcd that runs goes on, and
/// nobody changes its members.
fn seal(world: &World, lineage: &Lineage) -> Verdict {
    if world.stored().is_none_or(|(stored, _)| stored.nonce != lineage.nonce) {
        return Verdict::Wait(birth::store_reason(world));
    }
    if world.runs().is_some() {
        // Etcd looks for an heir for seconds when its leader stops before the others.
        let runs = |word: &Word| word.holds(lineage.lineage, lineage.epoch) && word.etcd != EtcdWord::Stopped;
        let others = || world.words().find(|(_, word)| runs(word)).map(|(node, _)| node);
        return match others().filter(|_| world.leads() && world.now.since(world.lineage_since) < LEADER_WAITS) {
            Some(other) => Verdict::Wait(Reason::StopsFirst(other)),
            None => Verdict::Act(Action::Stop { why: StopReason::Sealing(lineage.epoch) }),
        };
    }
    match (world.state.phase, &world.data) {
        (Phase::Joining, Some(DataDir::Empty | DataDir::Unlogged(_))) => abandon(
            world,
            format!("epoch {} is {}, and this node had not finished joining", lineage.epoch, lineage.state),
        ),
        // It has nothing, and says so.
        (Phase::Founding, Some(DataDir::Empty)) => {
            Verdict::Wait(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state })
        }
        _ => Verdict::Act(Action::Remember(Box::new(sealed_at(world, lineage)))),
    }
}

fn sealed_at(world: &World, lineage: &Lineage) -> State {
    State { phase: Phase::Sealed, seal: Some(lineage.seq), ..world.state.clone() }
}

/// What a sealed or an empty disk does about it.
fn carry_on(world: &World, lineage: &Lineage) -> Verdict {
    let Some((stored, version)) = world.stored() else { return Verdict::Wait(birth::store_reason(world)) };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::StoreLags { stored: stored.seq, known: lineage.seq });
    }
    if lineage.state == LineageState::Pausing {
        return keep(world, lineage, version);
    }
    match lineage.ending.as_ref().map(|ending| (&ending.next, ending)) {
        Some((Next::GoOn, ending)) => go_on(world, lineage, ending, version),
        Some((Next::Restore(source), ending)) if world.state.phase == Phase::Sealed => {
            let is_there =
                |id: &ArchiveId| world.store_view().is_some_and(|view| view.archives.iter().any(|seen| seen.id == *id));
            let needed = lineage.pinned.map(|pinned| pinned.archive).into_iter().chain([source.archive]);
            if let Some(missing) = needed.into_iter().find(|id| !is_there(id)) {
                return Verdict::Wait(Reason::ArchiveMissing(missing));
            }
            abandon(world, format!("epoch {} has ended and its data is backed up; {ending}", lineage.epoch))
        }
        // The empty disks found what comes next (see `restore`).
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

/// `pausing` → `paused`: what the disks hold is kept.
fn keep(world: &World, lineage: &Lineage, version: &Version) -> Verdict {
    // A later order counts as well.
    if world.state.phase == Phase::Sealed && world.state.seal != Some(lineage.seq) {
        return Verdict::Act(Action::Remember(Box::new(sealed_at(world, lineage))));
    }
    let own = super::say::word(world);
    let sealed = sealed(world, lineage, &own, |seal| seal == lineage.seq);
    // The order was taken back before anything came of it.
    if lineage.ending.as_ref().is_some_and(|ending| ending.next == Next::GoOn) {
        // Some may never have read it, and serve on.
        if world.words().any(|(_, word)| serves(word, lineage)) {
            let (nonce, _) = nonces(world);
            let next = Lineage { state: LineageState::Live, ending: None, pinned: None, ..lineage.next(Nonce(nonce)) };
            return write(world, version, next);
        }
        if is_whole(world, lineage) {
            return write(world, version, goes_on(world, lineage));
        }
    }
    if let Err(reason) = is_over(world, lineage, &sealed) {
        return Verdict::Wait(reason);
    }
    let archive = match newest(&sealed) {
        Some(newest) if Some(newest.node) != world.node() => return Verdict::Wait(Reason::Keeps(newest.node)),
        Some(newest) => match kept(world, newest) {
            Some(archive) if has_won(&sealed) && !went_back(world, lineage, newest) => Ok(archive),
            Some(archive) => furthest(world, lineage, Some(archive).filter(|_| !is_outvoted(world, newest.log))),
            None => return Verdict::Act(Action::Conserve),
        },
        // No disk holds anything that can be read: there is what the store has.
        None => furthest(world, lineage, None),
    };
    let archive = match (archive, lineage.ending.as_ref().map(|ending| &ending.next)) {
        (Ok(archive), _) => archive,
        // Somebody has named another one.
        (
            Err(Verdict::Wait(Reason::ArchiveClosed(_) | Reason::SnapshotDamaged { .. })),
            Some(Next::Restore(Source { archive, epoch, revision, .. })),
        ) => Pinned { archive: *archive, epoch: *epoch, revision: *revision },
        (Err(verdict), _) => return verdict,
    };
    let (nonce, _) = nonces(world);
    write(world, version, Lineage { state: LineageState::Paused, pinned: Some(archive), ..lineage.next(Nonce(nonce)) })
}

/// What leads furthest of what the store has, with what was `kept` of a disk.
///
/// # Errors
/// What to do first, or what is waited for.
fn furthest(world: &World, lineage: &Lineage, kept: Option<Pinned>) -> Result<Pinned, Verdict> {
    let lineage = Lineage { pinned: kept, ..lineage.clone() };
    let (Source { archive, epoch, revision, .. }, _) = restore::chosen(world, &lineage).map_err(Verdict::Wait)?;
    match restore::unread(world, &lineage) {
        Some(archive) => Err(Verdict::Act(Action::ReadBack { archive })),
        None => Ok(Pinned { archive, epoch, revision }),
    }
}

/// Whether an archive was taken after a later election than any that this disk knows of: it holds all that was agreed on till then, and what else the disk
/// holds was refused.
fn is_outvoted(world: &World, log: &Log) -> bool {
    let place = world.state.place;
    let taken = place.iter().flat_map(|place| world.store_view().into_iter().flat_map(|view| view.taken_of(place)));
    taken.map(|archive| archive.term).any(|term| term > log.term)
}

/// `paused`, and it is to go on: as it is, if a majority of its disks is here; else from the archive that was made of them.
fn go_on(world: &World, lineage: &Lineage, ending: &Ending, version: &Version) -> Verdict {
    if is_whole(world, lineage) {
        return write(world, version, goes_on(world, lineage));
    }
    let is_here = |word: &Word| word.is_free() || word.log.is_some();
    let (present, size) = (world.words().filter(|(_, word)| is_here(word)).count() + 1, world.policy.size);
    let is_away = |member: &Recorded| {
        let here = |node| Some(node) == world.node() || world.words().any(|(other, _)| other == node);
        let lost = ending.lost.contains(&member.member);
        !member.node.is_some_and(here)
            && !lost
            && safety::prove_gone(world, member.node, &member.peer_url, Some(member)).is_none()
    };
    let patience = if lineage.members.iter().any(is_away) { COMES_BACK } else { world.policy.restore_patience };
    if present < size && waited(world) < patience {
        return Verdict::Wait(Reason::NodesMissing { present, needed: size });
    }
    let Some(pinned) = lineage.pinned else { return Verdict::Wait(Reason::NoArchive) };
    let Pinned { archive, epoch, revision } = pinned;
    let source = Source { archive, epoch, revision, bump: restore::bump(world, lineage, epoch, revision) };
    let source = match super::fallback::sound(world, lineage, source) {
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

/// The object of an epoch that goes on as it is. What was archived of its sealed disks counts no more: they may not agree on the last of it.
fn goes_on(world: &World, lineage: &Lineage) -> Lineage {
    let (nonce, _) = nonces(world);
    let members = voters(world, lineage).unwrap_or_else(|| lineage.members.clone());
    Lineage { state: LineageState::Live, members, ending: None, pinned: None, ..lineage.next(Nonce(nonce)) }
}

/// Who votes by the newest disk: the record may be older, and whoever starts asks those whom it names.
fn voters(world: &World, lineage: &Lineage) -> Option<Vec<Recorded>> {
    let own = super::say::word(world);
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

/// Whether a majority of the epoch's disks is here, which can elect one of them, each where its member belongs: elsewhere the others would not find it.
fn is_whole(world: &World, lineage: &Lineage) -> bool {
    let own = super::say::word(world);
    let mut sealed = sealed(world, lineage, &own, |_| true);
    // What was declared lost may be there, and of no use.
    let is_lost = |member: &MemberId| lineage.ending.as_ref().is_some_and(|ending| ending.lost.contains(member));
    sealed.retain(|disk| is_at_home(lineage, disk) && !is_lost(&disk.member));
    // Etcd does not count a change of its members before it knows that to be committed.
    let can_elect = |newest: &Sealed<'_>| are_most(&sealed, &newest.log.electors) && !went_back(world, lineage, newest);
    has_won(&sealed) && newest(&sealed).is_some_and(can_elect)
}

/// Whether the store has more of this epoch than the newest disk that is here: they are older copies, or the newest is missing. What was made of a sealed disk
/// says so where it is pinned, and any other archive always: all agreed to what it holds.
fn went_back(world: &World, lineage: &Lineage, newest: &Sealed<'_>) -> bool {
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

/// Whether a member of the epoch has a quorum.
fn serves(word: &Word, lineage: &Lineage) -> bool {
    word.holds(lineage.lineage, lineage.epoch) && word.serves()
}

/// Of a member that is listed by a name nobody knows it; an only one needs nobody to find it.
fn is_at_home(lineage: &Lineage, disk: &Sealed<'_>) -> bool {
    let host = |url| safety::host(url).and_then(|host| host.parse::<IpAddr>().ok());
    let home =
        lineage.members.iter().find(|member| member.member == disk.member).and_then(|member| host(&member.peer_url));
    disk.log.voters.len() == 1 || home.is_none_or(|home| host(&disk.word.peer_url) == Some(home))
}

/// A disk that was sealed, and how its log ends.
struct Sealed<'a> {
    node: NodeId,
    member: MemberId,
    word: &'a Word,
    log: &'a Log,
    /// Whether its node has tried in vain to make an archive of it.
    failed: bool,
}

/// The disks of the epoch that are here, were sealed under such a `seq`, and can be read.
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

/// The disk that would be elected. Of equal ones, one that can make an archive.
fn newest<'a, 'b>(sealed: &'b [Sealed<'a>]) -> Option<&'b Sealed<'a>> {
    sealed.iter().max_by_key(|disk| (disk.log.term, disk.log.index, !disk.failed, Reverse(disk.node)))
}

/// Whether the newest disk would be elected: by a majority of those that vote by its own log.
fn has_won(sealed: &[Sealed<'_>]) -> bool {
    newest(sealed).is_some_and(|newest| are_most(sealed, &newest.log.voters))
}

fn are_most(sealed: &[Sealed<'_>], voters: &[MemberId]) -> bool {
    let here = voters.iter().filter(|voter| sealed.iter().any(|disk| disk.member == **voter));
    quorum::reached(here.count(), voters.len())
}

/// Whether nothing of the epoch can ever be written again, and all that can be had of it is here.
fn is_over(world: &World, lineage: &Lineage, sealed: &[Sealed<'_>]) -> Result<(), Reason> {
    // It may hold the newest.
    let is_unread = |word: &Word| word.phase == Phase::Sealed && word.seal == Some(lineage.seq) && word.log.is_none();
    if !has_won(sealed) {
        if let Some((node, _)) = world.words().find(|(_, word)| is_unread(word)) {
            return Err(Reason::WordsMissing(vec![node]));
        }
        restore::all_gone(world, lineage)?;
        // Who was only said to be lost may live, and stops when it reads that its epoch ends.
        let proved = restore::all_gone(world, &Lineage { ending: None, ..lineage.clone() }).is_ok();
        let remaining = STOPS_WITHIN.saturating_sub(world.now.since(world.lineage_since));
        return if proved || remaining.is_zero() { Ok(()) } else { Err(Reason::LostMayLive { remaining }) };
    }
    let is_late =
        |word: &Word| word.holds(lineage.lineage, lineage.epoch) && (word.seal != Some(lineage.seq) || is_unread(word));
    match world.words().find(|(_, word)| is_late(word)) {
        Some((node, _)) if waited(world) < LATE => Err(Reason::EpochHasData(node)),
        _ => Ok(()),
    }
}

/// The archive that holds just what this disk does.
fn kept(world: &World, disk: &Sealed<'_>) -> Option<Pinned> {
    let place = world.state.place?;
    let holds_all = |archive: &&ArchiveSeen| {
        let log = (archive.term, archive.index) == (disk.log.term, disk.log.index);
        archive.node == disk.node && archive.is_of(&place) && archive.verified && log
    };
    let archive = world.store_view()?.archives.iter().rev().find(holds_all)?;
    Some(Pinned { archive: archive.id, epoch: archive.epoch, revision: archive.revision })
}

/// Since when nothing has changed: neither the object, nor who is here.
fn waited(world: &World) -> Duration {
    let steady = world.visible().map(|(_, peer)| peer.steady_since).max().unwrap_or(world.listening_since);
    world.now.since(steady.max(world.lineage_since).max(world.listening_since))
}

/// All who are here would write the same: one after the other, so that mostly one does.
fn write(world: &World, version: &Version, next: Lineage) -> Verdict {
    let before = || world.words().map(|(node, _)| node).filter(|node| Some(*node) < world.node());
    match before().min().filter(|_| waited(world) < turn(before().count())) {
        Some(first) => Verdict::Wait(Reason::AnothersTurn(first)),
        None => Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(next) }),
    }
}

/// How many disks are needed to found what follows, when enough time has passed: who is lost for good is not waited for.
#[must_use]
pub(super) fn founders_needed(world: &World, lineage: &Lineage) -> usize {
    let lost = lineage.ending.as_ref().map_or(0, |ending| ending.lost.len());
    majority(world.policy.size).saturating_sub(lost).max(1)
}
