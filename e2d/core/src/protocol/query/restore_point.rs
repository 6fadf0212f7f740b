//! Selects the snapshot and revision to restore (S3, S9, S15).
//!
//! An older snapshot replaces a damaged one only if its deltas reach the same revision, and a gap in the deltas
//! counts as damage. Accepting data loss is the operator's decision.

use crate::base::id::{Epoch, Revision, SnapshotId};
use crate::decision::action::Kind;
use crate::decision::reason::Reason;
use crate::observe::{DamagedSnapshot, SnapshotInfo, UnreadableSnapshot, World};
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
    let has_failed = world.failures.get(&Kind::ReadBack).is_some_and(|failure| failure.count >= VERIFY_ATTEMPTS);
    newest(world, lineage)?.unverified.filter(|_| !has_failed)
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

/// Returns `source` if it is not known to be damaged, else an equivalent source. Fails if every other snapshot would
/// lose data.
pub(crate) fn undamaged(world: &World, lineage: &Lineage, source: Source) -> Result<Source, Reason> {
    let Some(view) = world.last_store_view() else { return Ok(source) };
    if !view.damaged.iter().any(|damaged| damaged.id == source.archive) {
        return Ok(source);
    }
    let is_equivalent = |snapshot: &&SnapshotInfo| {
        let covers = (snapshot.revision..=snapshot.reaches).contains(&source.revision);
        snapshot.is_usable_for(lineage) && snapshot.epoch == source.epoch && covers
    };
    match view
        .archives
        .iter()
        .filter(is_equivalent)
        .max_by_key(|snapshot| (snapshot.verified, snapshot.revision, snapshot.index))
    {
        Some(older) => Ok(Source { archive: older.id, ..source }),
        None => Err(data_loss(world, lineage, source.archive, source.epoch, source.revision)),
    }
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

/// Returns the verified snapshot that reaches furthest, or an unverified one if none is verified (S3, S15).
///
/// Backups of an earlier epoch count only up to the point that its successor was restored from, because a fenced node
/// may have kept writing (S16). Other lineages never count.
fn newest<'a>(world: &'a World, lineage: &Lineage) -> Option<Candidate<'a>> {
    let bounds = bounds(world, lineage);
    let usable = |snapshot: &&SnapshotInfo| {
        let fenced = snapshot.epoch < lineage.epoch && is_fenced(&bounds, snapshot.epoch, snapshot.revision);
        snapshot.is_usable_for(lineage) && snapshot.epoch <= lineage.epoch && !fenced
    };
    let reach = |snapshot: &SnapshotInfo| {
        let bound = bounds.iter().find(|(of, _)| *of == snapshot.epoch && snapshot.epoch < lineage.epoch);
        // A snapshot that an epoch was restored from still reaches that restore point, although the store reports
        // `reaches` only for recent snapshots.
        let began = lineage.sources().any(|source| source.archive == snapshot.id);
        bound.map_or(snapshot.reaches, |(_, last)| if began { *last } else { snapshot.reaches.min(*last) })
    };
    // Of two snapshots at one revision, the later one has the current users and storage version.
    let order = |snapshot: &&SnapshotInfo| (snapshot.epoch, reach(snapshot), snapshot.revision, snapshot.index);
    let snapshots = || world.store_view().into_iter().flat_map(|view| &view.archives).filter(usable);
    let newest = snapshots().max_by_key(order)?;
    let found = |snapshot: &'a SnapshotInfo, warning, newer_unverified| {
        Some(Candidate { archive: snapshot, revision: reach(snapshot), warning, unverified: newer_unverified })
    };
    match snapshots().filter(|snapshot| snapshot.verified).max_by_key(order) {
        None => found(
            newest,
            Some("using an unverified snapshot, because this lineage has no verified one".to_owned()),
            None,
        ),
        Some(verified) if (verified.epoch, reach(verified)) < (newest.epoch, reach(newest)) => {
            let SnapshotInfo { id, epoch, revision, .. } = newest;
            let warning = format!(
                "skipped newer snapshot {id} (epoch {epoch}, revision {revision}), which could not be verified"
            );
            found(verified, Some(warning), Some(*id))
        }
        Some(verified) => found(verified, None, None),
    }
}
