//! A lineage whose object is lost with all its disks, and that somebody names: another epoch of it begins with the newest of its archives (S3).
//!
//! What the nodes remember of the object, or else the archives tell, stands for it. Nobody can see that the disks are lost; so a cluster that lives is given
//! the time to write its object again.

use super::shared::REWRITTEN;
use super::{Verdict, restore};
use crate::action::Action;
use crate::id::{ClusterId, Epoch, LineageId, Nonce};
use crate::lineage::{Claim, ClaimKind, FORMAT, Lineage, LineageState, Pinned, Source};
use crate::observe::{ArchiveSeen, StoreView, World};
use crate::reason::Reason;
use crate::time::Moment;
use crate::word::{StoreWord, Word};

/// How many epochs are left out. Claims that got stuck may have raised the epoch every few seconds, and nobody must take what is left of those for newer.
const LEFT_OUT: u64 = 100_000;

/// Considers going on with a lineage that is lost.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(Missed { view, id, since }) = missed(world) else { return Verdict::Idle };
    if !restore::is_free(world) || world.runs().is_some() {
        return Verdict::Idle;
    }
    let remaining = REWRITTEN.saturating_sub(world.now.since(since));
    if !remaining.is_zero() {
        return Verdict::Wait(Reason::MayBeRewritten { remaining });
    }
    if let Some((node, _)) = world.words().find(|(_, word)| !word.is_free()) {
        return Verdict::Wait(Reason::SomebodyHasData(node));
    }
    let theirs = |word: &Word| if let StoreWord::Lineage(theirs) = word.store { Some(theirs) } else { None };
    if let Some((node, theirs)) = world.words().find_map(|(node, word)| Some((node, theirs(word)?))) {
        return Verdict::Wait(Reason::StoreNotShared { node, theirs });
    }
    let Some(past) = past(world, view, id) else { return Verdict::Wait(Reason::NothingToFollow(id)) };
    let found = restore::all_heard(world).and_then(|()| restore::chosen(world, &past));
    let (source, said) = match found {
        Ok(found) => found,
        Err(reason) => return Verdict::Wait(reason),
    };
    let bump = source.bump.saturating_add(world.policy.bump.saturating_mul(LEFT_OUT));
    let told = "--lineage declares the lineage object and all disks lost";
    let evidence = std::iter::once(told.to_owned()).chain(said).collect();
    match restore::claim(world, &past, None, Source { bump, ..source }, evidence) {
        Verdict::Act(Action::WriteLineage { replaces, mut lineage }) => {
            lineage.epoch = Epoch(lineage.epoch.0.saturating_add(LEFT_OUT));
            Verdict::Act(Action::WriteLineage { replaces, lineage })
        }
        verdict => verdict,
    }
}

struct Missed<'a> {
    view: &'a StoreView,
    id: LineageId,
    since: Moment,
}

/// The lineage that is to be gone on with, where the store shows none, and since when it is known to be missed.
fn missed(world: &World) -> Option<Missed<'_>> {
    let id = world.policy.follows.filter(|_| world.policy.has_store)?;
    let view = world.store_view().filter(|view| view.lineage.is_none())?;
    let shown_since = world.store_shows.as_ref()?.at;
    let since = match world.lineage() {
        // What was heard since may be newer than the look.
        Some(known) if known.lineage == id => shown_since.max(world.lineage_since),
        Some(_) => return None,
        None => shown_since,
    };
    Some(Missed { view, id, since })
}

/// Whether an ended epoch is no longer waited for, since its object is lost.
pub(super) fn is_missed(world: &World) -> bool {
    missed(world).is_some()
}

/// The object as it may have been.
fn past(world: &World, view: &StoreView, id: LineageId) -> Option<Lineage> {
    let ours = view.archives.iter().filter(|archive| archive.lineage == id && archive.epoch != Epoch(0));
    // What a sealed disk alone had was refused if a later election came.
    let newest = ours.max_by_key(|archive| (archive.epoch, archive.term, archive.reaches, !archive.sealed));
    let closed = view.closed.iter().filter(|closed| closed.lineage.is_none_or(|of| of == id));
    let epochs = newest.map(|newest| newest.epoch).into_iter().chain(closed.map(|closed| closed.epoch));
    let epoch = epochs.chain(world.lineage().map(|known| known.epoch)).max()?;
    let known = world.lineage().filter(|known| known.epoch == epoch).cloned();
    let told = || Lineage {
        format: FORMAT,
        lineage: id,
        seq: 1,
        nonce: Nonce(0),
        epoch,
        state: LineageState::Live,
        claim: Claim {
            nonce: Nonce(0),
            by: newest.map(|newest| newest.node).unwrap_or_default(),
            kind: ClaimKind::Adopt,
            founders: vec![],
            source: None,
            evidence: vec![],
            adopted: Some(ClusterId(0)),
        },
        members: vec![],
        ending: None,
        pinned: None,
        history: vec![],
    };
    // What a pause has kept counts where the object names it.
    let pinned = newest.map(|&ArchiveSeen { id, epoch, revision, .. }| Pinned { archive: id, epoch, revision });
    Some(Lineage { epoch, ending: None, pinned, ..known.unwrap_or_else(told) })
}
