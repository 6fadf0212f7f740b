//! Selects the snapshot and revision to restore (S3, S9, S15).
//!
//! An older snapshot replaces a damaged one only if its deltas reach the same revision, and a gap in the deltas
//! counts as damage. Accepting data loss is the operator's decision.

use crate::base::id::{Epoch, Revision, SnapshotId};
use crate::decision::action::Kind;
use crate::decision::reason::Reason;
use crate::observe::{DamagedSnapshot, SnapshotInfo, StoreView, UnreadableSnapshot, World};
use crate::protocol::branches;
use crate::state::epoch_end::{AfterPause, EpochEndRequest};
use crate::state::lineage::{Lineage, LineageState, Source, is_fenced};

/// The maximum number of attempts to verify a snapshot, which take about two minutes in total.
const VERIFY_ATTEMPTS: u32 = 8;

/// Returns the restore point requested for a paused epoch.
pub(crate) fn requested(lineage: &Lineage) -> Option<(Source, &EpochEndRequest)> {
    let request = lineage.ending.as_ref().filter(|_| lineage.state == LineageState::Paused)?;
    if let AfterPause::Restore(source) = request.next { Some((source, request)) } else { None }
}

/// Returns the default restore point, with an optional warning for the claim's evidence.
pub(crate) fn latest(world: &World, lineage: &Lineage) -> Result<(Source, Option<String>), Reason> {
    // The pause before a requested restore only notes a way back.
    let has_operator_chosen =
        lineage.ending.as_ref().is_some_and(|request| matches!(request.next, AfterPause::Restore(_)));
    if branches::is_record_missing(world) && !has_operator_chosen {
        return Err(Reason::NoArchive);
    }

    let found = newest(world, lineage);
    if let Some(unreadable_snapshot) = unreadable(world, lineage, found.as_ref()) {
        return Err(Reason::ArchiveClosed(unreadable_snapshot.clone()));
    }
    if let Some(damaged) = damaged(world, lineage, found.as_ref()) {
        return Err(data_loss(world, lineage, damaged.id, damaged.epoch, damaged.revision));
    }
    let Candidate { archive: snapshot, revision, warning, .. } = found.ok_or(Reason::NoArchive)?;

    // A snapshot that is about to be verified may bridge a gap in the deltas.
    let is_final = unverified(world, lineage).is_none();
    if let Some(written) = last_written(world, lineage)
        && is_final
        && (lineage.epoch, written) > (snapshot.epoch, revision)
    {
        return Err(data_loss(world, lineage, snapshot.id, lineage.epoch, written));
    }

    let bump = bump(world, lineage, snapshot.epoch, revision);
    Ok((Source { archive: snapshot.id, epoch: snapshot.epoch, revision, bump }, warning))
}

/// Returns the highest revision that the store shows the current epoch to have backed up, restorable or not.
fn last_written(world: &World, lineage: &Lineage) -> Option<Revision> {
    let (cluster, revision) = world.extension().last_written?;
    (cluster == lineage.cluster_id() && revision > Revision(0)).then_some(revision)
}

/// Returns a snapshot that is newer than all verified ones and should be verified before the restore. Returns `None`
/// after repeated verification failures.
pub(crate) fn unverified(world: &World, lineage: &Lineage) -> Option<SnapshotId> {
    newest(world, lineage)?.unverified.filter(|_| can_verify(world))
}

/// Returns the snapshot of a restore point if it is not verified. Returns `None` after repeated verification failures.
pub(crate) fn unverified_source(world: &World, source: Source) -> Option<SnapshotId> {
    let snapshot = world.store_view()?.archives.iter().find(|snapshot| snapshot.id == source.archive)?;
    (!snapshot.verified && can_verify(world)).then_some(snapshot.id)
}

fn can_verify(world: &World) -> bool {
    world.failures.get(&Kind::ReadBack).is_none_or(|failure| failure.count < VERIFY_ATTEMPTS)
}

/// Returns the revision bump: enough to pass every known revision, plus the configured bump for each epoch since the
/// snapshot. An epoch may have served clients and ended without a snapshot (S9).
#[must_use]
pub fn bump(world: &World, lineage: &Lineage, taken_in: Epoch, ends: Revision) -> u64 {
    let epochs = lineage.epoch.next().0.saturating_sub(taken_in.0);
    let snapshots = world.store_view().into_iter().flat_map(|view| &view.archives);
    let ours = snapshots.filter(|snapshot| snapshot.lineage == lineage.lineage);
    let shown = ours.map(|snapshot| snapshot.reaches.max(snapshot.revision));
    let newest = shown.chain(world.status().map(|status| status.revision)).max().unwrap_or(ends);
    let undone = u64::try_from(newest.0.saturating_sub(ends.0)).unwrap_or(0);
    world.policy.bump.saturating_mul(epochs).saturating_add(undone)
}

/// Like [`undamaged`], but also fails if a delta that `source` needs is missing.
pub(crate) fn restorable(world: &World, lineage: &Lineage, source: Source) -> Result<Source, Reason> {
    let source = undamaged(world, lineage, source)?;
    let Some(view) = world.last_store_view() else { return Ok(source) };
    let Some(reached) = gap_before(view, lineage, source) else { return Ok(source) };

    equivalent(view, lineage, source).ok_or(Reason::SnapshotDamaged {
        snapshot: source.archive,
        wanted: (source.epoch, source.revision),
        left: Some((source.epoch, reached)),
    })
}

/// Returns `source` if its snapshot is not known to be damaged, else an equivalent source. Fails if every other
/// snapshot would lose data.
pub(crate) fn undamaged(world: &World, lineage: &Lineage, source: Source) -> Result<Source, Reason> {
    let Some(view) = world.last_store_view() else { return Ok(source) };
    if !view.damaged.iter().any(|damaged| damaged.id == source.archive) {
        return Ok(source);
    }

    equivalent(view, lineage, source)
        .ok_or_else(|| data_loss(world, lineage, source.archive, source.epoch, source.revision))
}

/// Returns the same restore point, from a snapshot whose deltas reach it.
fn equivalent(view: &StoreView, lineage: &Lineage, source: Source) -> Option<Source> {
    let candidates = view.archives.iter().filter(|snapshot| {
        let covers = (snapshot.revision..=snapshot.reaches).contains(&source.revision);
        snapshot.is_usable_for(lineage) && snapshot.epoch == source.epoch && covers
    });
    let best = candidates.max_by_key(|snapshot| (snapshot.verified, snapshot.revision, snapshot.index))?;
    Some(Source { archive: best.id, ..source })
}

/// Returns the revision at which the deltas end, if one has been lost since `source` was chosen.
fn gap_before(view: &StoreView, lineage: &Lineage, source: Source) -> Option<Revision> {
    // A listing from before this lineage object may lack deltas that its author saw.
    let (listed_lineage, _) = view.lineage.as_ref()?;
    if listed_lineage.nonce != lineage.nonce {
        return None;
    }

    // The store follows the deltas of the newest verified snapshot only.
    let can_have_deltas =
        |snapshot: &&SnapshotInfo| snapshot.lineage == lineage.lineage && snapshot.verified && !snapshot.sealed;
    let mut bases = view.archives.iter().filter(can_have_deltas);
    let newest = bases.clone().map(|snapshot| (snapshot.epoch, snapshot.revision)).max()?;
    let base = bases.find(|snapshot| snapshot.id == source.archive)?;

    let is_followed = (base.epoch, base.revision) == newest;
    (is_followed && base.reaches < source.revision).then_some(base.reaches)
}

/// Returns why etcd's authentication state forbids restoring `source`, if it does.
pub(crate) fn auth_veto(world: &World, source: Source) -> Option<Reason> {
    let veto = world.last_store_view()?.auth.veto(source.archive, source.epoch)?;
    Some(Reason::SnapshotAuth(source.archive, veto))
}

/// Returns the wait for a damaged `snapshot`, with the restore point that the remaining backups reach.
fn data_loss(world: &World, lineage: &Lineage, snapshot: SnapshotId, epoch: Epoch, revision: Revision) -> Reason {
    let left = furthest(world, lineage);
    Reason::SnapshotDamaged { snapshot, wanted: (epoch, revision), left }
}

/// Returns a snapshot newer than `found` that this node cannot open. It blocks the restore, because another node or an
/// operator may be able to open it (S3, S15).
fn unreadable<'a>(
    world: &'a World,
    lineage: &Lineage,
    found: Option<&Candidate<'_>>,
) -> Option<&'a UnreadableSnapshot> {
    let unreadable = world.store_view().into_iter().flat_map(|view| &view.closed);
    let bounds = bounds(world, lineage);
    let may_be_ours = unreadable.filter(|snapshot| {
        let is_past = snapshot.epoch == lineage.epoch || !is_fenced(&bounds, snapshot.epoch, snapshot.revision);
        snapshot.lineage.is_none_or(|of| of == lineage.lineage) && snapshot.epoch <= lineage.epoch && is_past
    });
    let newest = may_be_ours.max_by_key(|snapshot| (snapshot.epoch, snapshot.revision))?;
    let is_newer = |found: &Candidate<'_>| (newest.epoch, newest.revision) > (found.archive.epoch, found.revision);
    found.is_none_or(is_newer).then_some(newest)
}

/// Returns a damaged snapshot that is newer than the revision that `found` reaches.
fn damaged<'a>(world: &'a World, lineage: &Lineage, found: Option<&Candidate<'_>>) -> Option<&'a DamagedSnapshot> {
    let reached = found.map(|found| (found.archive.epoch, found.revision))?;
    let bounds = bounds(world, lineage);
    let counted = world.store_view()?.damaged.iter().filter(|snapshot| {
        let is_past = snapshot.epoch == lineage.epoch || !is_fenced(&bounds, snapshot.epoch, snapshot.revision);
        let is_committed = !snapshot.sealed || lineage.referenced_snapshots().any(|named| named == snapshot.id);
        snapshot.lineage == lineage.lineage && snapshot.epoch <= lineage.epoch && is_past && is_committed
    });
    let position = |snapshot: &&DamagedSnapshot| (snapshot.epoch, snapshot.revision);
    counted.max_by_key(position).filter(|snapshot| position(snapshot) > reached)
}

/// Returns the epoch and revision that the undamaged backups reach.
pub(crate) fn furthest(world: &World, lineage: &Lineage) -> Option<(Epoch, Revision)> {
    newest(world, lineage).map(|found| (found.archive.epoch, found.revision))
}

/// Returns, for each earlier epoch, the last revision that is part of this epoch's history.
fn bounds(world: &World, lineage: &Lineage) -> Vec<(Epoch, Revision)> {
    let snapshots = || world.store_view().into_iter().flat_map(|view| &view.archives);
    lineage.bounds(|id| snapshots().find(|snapshot| snapshot.id == id).map(|snapshot| snapshot.revision))
}

struct Candidate<'a> {
    archive: &'a SnapshotInfo,
    /// The revision that the snapshot's deltas reach.
    revision: Revision,
    /// A caveat about this restore point, which is added to the explanation of the claim.
    warning: Option<String>,
    /// A newer snapshot that has not been verified.
    unverified: Option<SnapshotId>,
}

/// Chooses the backup to restore: the verified snapshot whose deltas reach the latest revision, or an unverified one if
/// none is verified (S3, S15). Returns `None` without a usable snapshot or a current listing of the store.
///
/// Backups of an earlier epoch count only up to the point that its successor was restored from, because a fenced node
/// may have kept writing (S16). Other lineages never count.
fn newest<'a>(world: &'a World, lineage: &Lineage) -> Option<Candidate<'a>> {
    let bounds = bounds(world, lineage);
    let is_usable = |snapshot: &&SnapshotInfo| {
        let fenced = snapshot.epoch < lineage.epoch && is_fenced(&bounds, snapshot.epoch, snapshot.revision);
        snapshot.is_usable_for(lineage) && snapshot.epoch <= lineage.epoch && !fenced
    };
    let usable = world.store_view()?.archives.iter().filter(is_usable);

    // Of two snapshots at one revision, the later one has the current users and storage version.
    let reach = |snapshot: &SnapshotInfo| reach_within(&bounds, lineage, snapshot);
    let order = |snapshot: &&SnapshotInfo| (snapshot.epoch, reach(snapshot), snapshot.revision, snapshot.index);
    let newest = usable.clone().max_by_key(order)?;

    let Some(verified) = usable.filter(|snapshot| snapshot.verified).max_by_key(order) else {
        let warning = "using an unverified snapshot, because this lineage has no verified one".to_owned();
        return Some(Candidate { archive: newest, revision: reach(newest), warning: Some(warning), unverified: None });
    };

    // If an unverified snapshot would restore more, name it too, so that the caller can try to verify it first.
    let mut candidate = Candidate { archive: verified, revision: reach(verified), warning: None, unverified: None };
    let skips_newer = (verified.epoch, candidate.revision) < (newest.epoch, reach(newest));
    if skips_newer {
        let SnapshotInfo { id, epoch, revision, .. } = newest;
        let warning =
            format!("skipped newer snapshot {id} (epoch {epoch}, revision {revision}), which could not be verified");
        candidate.warning = Some(warning);
        candidate.unverified = Some(*id);
    }
    Some(candidate)
}

/// Returns the last revision of the current epoch's history that `snapshot` and its deltas reach.
fn reach_within(bounds: &[(Epoch, Revision)], lineage: &Lineage, snapshot: &SnapshotInfo) -> Revision {
    let bound = bounds.iter().find(|(epoch, _)| *epoch == snapshot.epoch && *epoch < lineage.epoch);
    let Some(&(_, last)) = bound else { return snapshot.reaches };

    // A snapshot that an epoch was restored from still reaches that restore point, although the store reports
    // `reaches` only for recent snapshots.
    let was_restored = lineage.sources().any(|source| source.archive == snapshot.id);
    if was_restored { last } else { snapshot.reaches.min(last) }
}
