//! Restores the lineage given by `--lineage` after its object and all disks were lost (S3).
//!
//! The object is reconstructed from the nodes' copies or from the snapshots. The loss cannot be verified, so a running
//! cluster first gets time to rewrite its object.

use crate::action::Action;
use crate::id::{ClusterId, Epoch, LineageId, Nonce};
use crate::layout::Layout;
use crate::lineage::{Claim, ClaimKind, FORMAT, Lineage, LineageState, Source};
use crate::observe::{StoreView, World};
use crate::query::store::LostLineage;
use crate::query::{candidates, loss, restore_point, store};
use crate::reason::Reason;
use crate::step::{next_epoch, survivor};
use crate::verdict::Verdict;
use crate::word::{StoreWord, Word};

/// Epochs to skip. Stalled claims may have used many, and their leftovers must not look newer.
const SKIPPED_EPOCHS: u64 = 100_000;

/// Considers restoring a lineage whose object is lost.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(LostLineage { view, id, since }) = store::lost_lineage(world) else { return Verdict::Idle };
    if !candidates::is_free(world) || world.runs().is_some() {
        return Verdict::Idle;
    }
    let remaining = store::REWRITTEN_WITHIN.saturating_sub(world.now.since(since));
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
    let Some(mut past) = past(world, view, id) else { return Verdict::Wait(Reason::NothingToFollow(id)) };
    let pinned = past.pinned.and_then(|pinned| view.archives.iter().find(|archive| archive.id == pinned.archive));
    match pinned.map(|snapshot| survivor::covers_backups(world, &past, snapshot)) {
        Some(Err(verdict)) => return verdict,
        Some(Ok(false)) => past.pinned = None,
        Some(Ok(true)) | None => {}
    }
    let found = loss::all_reported(world).and_then(|()| restore_point::latest(world, &past));
    let (source, warning) = match found {
        Ok(found) => found,
        Err(reason) => return Verdict::Wait(reason),
    };
    let bump = source.bump.saturating_add(world.policy.bump.saturating_mul(SKIPPED_EPOCHS));
    let told = "--lineage declares the lineage object and all disks lost";
    let evidence = std::iter::once(told.to_owned()).chain(warning).collect();
    match next_epoch::claim(world, &past, None, Source { bump, ..source }, evidence) {
        Verdict::Act(Action::WriteLineage { replaces, mut lineage }) => {
            lineage.epoch = Epoch(lineage.epoch.0.saturating_add(SKIPPED_EPOCHS));
            Verdict::Act(Action::WriteLineage { replaces, lineage })
        }
        verdict => verdict,
    }
}

/// Reconstructs the lost lineage object.
fn past(world: &World, view: &StoreView, id: LineageId) -> Option<Lineage> {
    let ours = view.archives.iter().filter(|archive| archive.lineage == id && archive.epoch != Epoch(0));
    // Uncommitted entries that only a sealed disk had were discarded if a snapshot from a later term exists.
    let newest =
        ours.max_by_key(|archive| (archive.epoch, archive.term, archive.reaches, !archive.sealed, archive.index));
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
        layout: Layout::default(),
        etcd: None,
    };
    // A final snapshot counts only if it is pinned.
    let pinned = newest.map(survivor::pin);
    Some(Lineage { epoch, ending: None, pinned, ..known.unwrap_or_else(told) })
}
