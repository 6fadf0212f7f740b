//! An epoch is over, and the next one is claimed, from one archive for all (S3, S7, S15).
//!
//! Either every member of it is gone: each recorded one must be *gone*, *sealed* or by its own word *empty*, and silence is neither. No visible node may hold
//! data of the epoch. Or it was ended by order, and the object says what to go on from (see [`super::ending`]).

use super::birth::choose;
use super::ending::founders_needed;
use super::{Verdict, nonces, turn};
use crate::action::{Action, Kind};
use crate::ending::{Ending, Next};
use crate::id::{ArchiveId, Epoch, Nonce, Revision};
use crate::lineage::{Claim, ClaimKind, Lineage, LineageState, Recorded, Source, is_fenced};
use crate::memory::Phase;
use crate::observe::{ArchiveSeen, ClosedArchive, DamagedArchive, DataDir, Version, World};
use crate::reason::Reason;
use crate::safety;
use crate::word::{Known, Word};

/// How often it is tried to read an archive back, about two minutes in all.
const TRIES: u32 = 8;

/// Whether this disk may found another epoch.
#[must_use]
pub(super) fn is_free(world: &World) -> bool {
    let empty = world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty);
    empty || (world.state.phase == Phase::Founding && !world.state.opened)
}

/// Considers a restore.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(lineage) = world.lineage() else { return Verdict::Idle };
    let empty = world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty) && world.runs().is_none();
    let ordered = ordered(lineage);
    if !empty || (lineage.state != LineageState::Live && ordered.is_none()) || !world.policy.has_store {
        return Verdict::Idle;
    }
    let Some((stored, version)) = world.stored() else {
        let vanished = world.store_view().is_some_and(|view| view.lineage.is_none());
        let reason = if vanished { Reason::LineageVanished } else { super::birth::store_reason(world) };
        return Verdict::Wait(reason);
    };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::StoreLags { stored: stored.seq, known: lineage.seq });
    }
    let newer = |known: &Known| known.lineage == lineage.lineage && (known.epoch, known.seq) > lineage.version();
    if let Some(known) = world.words().filter_map(|(_, word)| word.known).find(newer) {
        return Verdict::Wait(Reason::StoreLags { stored: stored.seq, known: known.seq });
    }
    let proved = match ordered {
        Some((source, ending)) => {
            all_heard(world).map(|()| (source, vec![format!("epoch {} is paused: {ending}", lineage.epoch)]))
        }
        None => all_gone(world, lineage).and_then(|gone| {
            let (source, said) = chosen(world, lineage)?;
            Ok((source, gone.into_iter().chain(said).collect()))
        }),
    };
    let (source, evidence) = match proved {
        Ok(proved) => proved,
        Err(reason) => return Verdict::Wait(reason),
    };
    claim(world, lineage, Some(version), source, evidence)
}

/// Claims the epoch after this one for the disks that are here, when they are enough, and it is our turn.
pub(super) fn claim(
    world: &World,
    lineage: &Lineage,
    replaces: Option<&Version>,
    source: Source,
    evidence: Vec<String>,
) -> Verdict {
    let founders = choose(world, Word::is_free);
    let Some(position) = founders.iter().position(|founder| Some(founder.node) == world.node()) else {
        return Verdict::Wait(Reason::NoSeat { members: founders.len() });
    };
    let steady = world.visible().map(|(_, peer)| peer.steady_since).max().unwrap_or(world.listening_since);
    let waited = world.now.since(steady.max(world.lineage_since));
    let size = world.policy.size;
    let needed = if waited >= world.policy.restore_patience { founders_needed(world, lineage) } else { size };
    if founders.len() < needed {
        return Verdict::Wait(Reason::NodesMissing { present: founders.len(), needed });
    }
    if let Some(reason) = super::zones::pending(world, &founders) {
        return Verdict::Wait(reason);
    }
    if waited < turn(position) {
        return Verdict::Wait(Reason::AnothersTurn(founders[0].node));
    }
    if ordered(lineage).is_none()
        && let Some(archive) = unread(world, lineage)
    {
        return Verdict::Act(Action::ReadBack { archive });
    }
    let (nonce, random) = nonces(world);
    let claim = Claim {
        nonce: Nonce(random),
        by: founders[position].node,
        kind: ClaimKind::Restore,
        founders,
        source: Some(source),
        evidence,
        adopted: None,
    };
    let next = lineage.succeed(Nonce(nonce), claim);
    Verdict::Act(Action::WriteLineage { replaces: replaces.cloned(), lineage: Box::new(next) })
}

/// What was ordered to be restored, of an epoch that is paused.
fn ordered(lineage: &Lineage) -> Option<(Source, &Ending)> {
    let ending = lineage.ending.as_ref().filter(|_| lineage.state == LineageState::Paused)?;
    if let Next::Restore(source) = ending.next { Some((source, ending)) } else { None }
}

/// What is to be restored where nobody named anything, and what is to be said about it.
pub(super) fn chosen(world: &World, lineage: &Lineage) -> Result<(Source, Option<String>), Reason> {
    let found = newest(world, lineage);
    if let Some(closed) = closed(world, lineage, found.as_ref()) {
        return Err(Reason::ArchiveClosed(closed.clone()));
    }
    if let Some(damaged) = damaged(world, lineage, found.as_ref()) {
        return Err(super::fallback::loss(world, lineage, damaged.id, damaged.epoch, damaged.revision));
    }
    let Found { archive, revision, said, .. } = found.ok_or(Reason::NoArchive)?;
    let bump = bump(world, lineage, archive.epoch, revision);
    Ok((Source { archive: archive.id, epoch: archive.epoch, revision, bump }, said))
}

/// The archive that leads further than all that were verified: it is read back before it is passed over. Where that fails again and again, what is verified
/// counts.
pub(super) fn unread(world: &World, lineage: &Lineage) -> Option<ArchiveId> {
    let has_failed = world.failures.get(&Kind::ReadBack).is_some_and(|failure| failure.count >= TRIES);
    newest(world, lineage)?.unread.filter(|_| !has_failed)
}

/// The proof that the epoch is over: every recorded member gone, sealed or empty, and nobody in sight with
/// its data.
pub(super) fn all_gone(world: &World, lineage: &Lineage) -> Result<Vec<String>, Reason> {
    let own = super::say::word(world);
    let sealed = |member: &Recorded| {
        let me = world.node().map(|node| (node, &own));
        world.words().chain(me).any(|(node, word)| {
            Some(node) == member.node && word.phase == Phase::Sealed && word.seal == Some(lineage.seq)
        })
    };
    let lost = |member: &Recorded| {
        let ending = lineage.ending.as_ref().filter(|ending| ending.lost.contains(&member.member))?;
        Some(format!("declared lost by {}", ending.by))
    };
    let mut evidence = Vec::new();
    let mut alive = Vec::new();
    if lineage.members.is_empty() {
        alive.push("all members (the stored member list is empty)".to_owned());
    }
    for member in &lineage.members {
        if let Some(proof) = safety::prove_gone(world, member.node, &member.peer_url, Some(member)) {
            evidence.push(format!("member {}: {proof}", member.member));
        } else if sealed(member) {
            evidence.push(format!("member {}: paused at seq {}", member.member, lineage.seq));
        } else if let Some(proof) = safety::prove_empty(world, lineage, member) {
            evidence.push(format!("member {}: {proof}", member.member));
        } else if let Some(proof) = safety::has_left(world, lineage, member).or_else(|| lost(member)) {
            evidence.push(format!("member {}: {proof}", member.member));
        } else {
            let node = member.node.map_or_else(|| "not managed by e2d".to_owned(), |node| format!("node {node}"));
            alive.push(format!("member {} ({node}, {})", member.member, member.peer_url));
        }
    }
    let unsealed = world.words().find(|(_, word)| {
        let sealed_now = word.phase == Phase::Sealed && word.seal == Some(lineage.seq);
        word.holds(lineage.lineage, lineage.epoch) && !sealed_now
    });
    if let Some((node, _)) = unsealed {
        return Err(Reason::EpochHasData(node));
    }
    all_heard(world)?;
    if alive.is_empty() { Ok(evidence) } else { Err(Reason::NotProvedGone(alive)) }
}

/// Everybody in sight has said something of itself.
pub(super) fn all_heard(world: &World) -> Result<(), Reason> {
    let unheard: Vec<_> = world.visible().filter(|(_, peer)| peer.word.is_none()).map(|(node, _)| node).collect();
    if unheard.is_empty() { Ok(()) } else { Err(Reason::WordsMissing(unheard)) }
}

/// How far the revision is raised, from where a restore ends: past all that is known here, and once more for each epoch since
/// the archive was taken. An epoch between may have served clients and ended before it had an archive of its own (S9).
#[must_use]
pub fn bump(world: &World, lineage: &Lineage, taken_in: Epoch, ends: Revision) -> u64 {
    let epochs = lineage.epoch.next().0.saturating_sub(taken_in.0);
    let archives = world.store_view().into_iter().flat_map(|view| &view.archives);
    let ours = archives.filter(|archive| archive.lineage == lineage.lineage);
    let shown = ours.map(|archive| archive.reaches.max(archive.revision));
    let newest = shown.chain(world.status().map(|status| status.revision)).max().unwrap_or(ends);
    let undone = u64::try_from(newest.0.saturating_sub(ends.0)).unwrap_or(0);
    world.policy.bump.saturating_mul(epochs).saturating_add(undone)
}

/// An archive that is newer than the one that was `found`, and cannot be opened here. Another node may be able to, and a person is: so
/// nothing older is restored in its place (S3, S15).
fn closed<'a>(world: &'a World, lineage: &Lineage, found: Option<&Found<'_>>) -> Option<&'a ClosedArchive> {
    let closed = world.store_view().into_iter().flat_map(|view| &view.closed);
    let bounds = bounds(world, lineage);
    let may_be_ours = closed.filter(|archive| {
        let is_past = archive.epoch == lineage.epoch || !is_fenced(&bounds, archive.epoch, archive.revision);
        archive.lineage.is_none_or(|of| of == lineage.lineage) && archive.epoch <= lineage.epoch && is_past
    });
    let newest = may_be_ours.max_by_key(|archive| (archive.epoch, archive.revision))?;
    let is_newer = |found: &Found<'_>| (newest.epoch, newest.revision) > (found.archive.epoch, found.revision);
    found.is_none_or(is_newer).then_some(newest)
}

/// Returns a damaged snapshot that held more than `found` reaches.
fn damaged<'a>(world: &'a World, lineage: &Lineage, found: Option<&Found<'_>>) -> Option<&'a DamagedArchive> {
    let reached = found.map(|found| (found.archive.epoch, found.revision))?;
    let bounds = bounds(world, lineage);
    let counted = world.store_view()?.damaged.iter().filter(|archive| {
        let is_past = archive.epoch == lineage.epoch || !is_fenced(&bounds, archive.epoch, archive.revision);
        let was_agreed = !archive.sealed || lineage.named().any(|named| named == archive.id);
        archive.lineage == lineage.lineage && archive.epoch <= lineage.epoch && is_past && was_agreed
    });
    let position = |archive: &&DamagedArchive| (archive.epoch, archive.revision);
    counted.max_by_key(position).filter(|archive| position(archive) > reached)
}

/// Returns the epoch and revision that the sound backups reach.
pub(super) fn furthest(world: &World, lineage: &Lineage) -> Option<(Epoch, Revision)> {
    newest(world, lineage).map(|found| (found.archive.epoch, found.revision))
}

/// Up to where the archives of each earlier epoch are the past of this one.
fn bounds(world: &World, lineage: &Lineage) -> Vec<(Epoch, Revision)> {
    let archives = || world.store_view().into_iter().flat_map(|view| &view.archives);
    lineage.bounds(|id| archives().find(|archive| archive.id == id).map(|archive| archive.revision))
}

/// What is to be restored.
struct Found<'a> {
    /// What it begins with.
    archive: &'a ArchiveSeen,
    /// Up to where.
    revision: Revision,
    /// What is to be said about it.
    said: Option<String>,
    /// The one that leads further, and was never read back.
    unread: Option<ArchiveId>,
}

/// The archive to restore: the one that leads furthest of the verified ones of the ended epoch, else the one that this epoch was restored from, or an older one; where none
/// was verified, the one that leads furthest (S3, S15).
///
/// Of older epochs, nothing newer than what the ended one was restored from is its past: a node that did not know that its
/// epoch had ended may have written it (S16). Archives of other clusters are nobody's past here.
fn newest<'a>(world: &'a World, lineage: &Lineage) -> Option<Found<'a>> {
    let bounds = bounds(world, lineage);
    let usable = |archive: &&ArchiveSeen| {
        let fenced = archive.epoch < lineage.epoch && is_fenced(&bounds, archive.epoch, archive.revision);
        archive.counts_for(lineage) && archive.epoch <= lineage.epoch && !fenced
    };
    let leads_to = |archive: &ArchiveSeen| {
        let bound = bounds.iter().find(|(of, _)| *of == archive.epoch && archive.epoch < lineage.epoch);
        // What an epoch began with leads as far as it did then; the store shows that of the newest archives alone.
        let began = lineage.sources().any(|source| source.archive == archive.id);
        bound.map_or(archive.reaches, |(_, last)| if began { *last } else { archive.reaches.min(*last) })
    };
    let order = |archive: &&ArchiveSeen| (archive.epoch, leads_to(archive), archive.revision);
    let archives = || world.store_view().into_iter().flat_map(|view| &view.archives).filter(usable);
    let newest = archives().max_by_key(order)?;
    let found =
        |archive: &'a ArchiveSeen, said, unread| Some(Found { archive, revision: leads_to(archive), said, unread });
    match archives().filter(|archive| archive.verified).max_by_key(order) {
        None => found(
            newest,
            Some("using an unverified snapshot, because this lineage has no verified one".to_owned()),
            None,
        ),
        Some(verified) if (verified.epoch, leads_to(verified)) < (newest.epoch, leads_to(newest)) => {
            let ArchiveSeen { id, epoch, revision, .. } = newest;
            let said = format!(
                "skipped newer snapshot {id} (epoch {epoch}, revision {revision}), which could not be verified"
            );
            found(verified, Some(said), Some(*id))
        }
        Some(verified) => found(verified, None, None),
    }
}
