//! What can be restored from a store, computed from its contents with the selection and the chain that a restore uses.
//!
//! An [`Auditor`] finds the revision that a restore would reach. [`find_gap`] tells a restore that the store once had
//! more. See `docs/design/adr/0031-backup-audit.md`.

mod auditor;
mod last_backup;
mod links;

pub use auditor::{Audit, Auditor, Depth};
pub use last_backup::{LastBackup, checksum_at};
pub use links::Links;

use crate::branches;
use crate::catalogue::{Contents, ListedSnapshot};
use crate::choice::{SelectionCriteria, Trust};
use crate::delta::{self, Chain, Stream};
use crate::keys::Keys;
use crate::liveness;
use crate::store::{Store, StoreError};
use e2d_core::base::id::Revision;
use e2d_core::state::branches::Branches;
use e2d_core::state::lineage::Lineage;

/// Revisions that were backed up, but that a restore cannot reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a backup is missing: revision {written} was backed up, but a restore reaches only revision {reaches}")]
#[non_exhaustive]
pub struct Gap {
    pub reaches: Revision,
    pub written: Revision,
}

/// Returns the revision at which the lineage left this snapshot's epoch; `None` for the current epoch. Later deltas of
/// that epoch hold writes that a restore has discarded.
#[must_use]
pub fn epoch_end(contents: &Contents, lineage: &Lineage, listed: &ListedSnapshot) -> Option<Revision> {
    let bounds = SelectionCriteria::of(lineage, contents, Trust::Verified).bounds;
    bounds.into_iter().find(|(epoch, _)| *epoch == listed.stream().epoch).map(|(_, last)| last)
}

/// Returns the revision that a restore from `latest`, the store's latest usable snapshot, is to reach.
#[must_use]
pub fn latest_revision(contents: &Contents, lineage: Option<&Lineage>, latest: &ListedSnapshot) -> Revision {
    let end = lineage.and_then(|lineage| epoch_end(contents, lineage, latest));
    end.unwrap_or_else(|| contents.reachable_revision(latest))
}

/// Returns a later snapshot than `latest` that lacks only its verification, and so may bridge a gap.
#[must_use]
pub fn unverified_after<'a>(contents: &'a Contents, latest: &ListedSnapshot) -> Option<&'a ListedSnapshot> {
    let is_candidate = |listed: &&ListedSnapshot| {
        let is_later =
            listed.archive.manifest.lineage == latest.archive.manifest.lineage && listed.revision() > latest.revision();
        let has_failed = listed.drill.as_ref().is_some_and(|drill| drill.failure_reason().is_some());
        let is_earlier_epoch = listed.stream().epoch < latest.stream().epoch;
        is_later && !is_earlier_epoch && listed.verified.is_none() && !has_failed
    };
    contents.archives.iter().filter(is_candidate).max_by_key(|listed| listed.revision())
}

/// Checks whether a restore from `latest` would leave out later backups.
pub async fn find_gap(
    store: &dyn Store,
    keys: &Keys,
    contents: &Contents,
    lineage: Option<&Lineage>,
    latest: &ListedSnapshot,
) -> Result<Option<Gap>, StoreError> {
    let current = lineage.map_or(latest.stream(), Stream::of);
    let is_current = current == latest.stream();
    let mut reaches = latest_revision(contents, lineage, latest);

    let written = last_written(store, keys, contents, current, reaches).await?;
    let written =
        written.max(lineage.and_then(|lineage| last_required_snapshot(contents, lineage)).unwrap_or_default());

    // A running cluster has written more since `contents` was read. This listing has all that the one above showed.
    if written > reaches && is_current {
        let names = delta::list_usable(store, keys, current, reaches).await?;
        reaches = Chain::find(names.into_keys().collect(), reaches, written).reaches;
    }
    Ok((written > reaches).then_some(Gap { reaches, written }))
}

/// Returns the highest revision of the current epoch's damaged snapshots, and of the final snapshot of its pause.
fn last_required_snapshot(contents: &Contents, lineage: &Lineage) -> Option<Revision> {
    let damaged = contents.damaged.iter().filter_map(|damaged| Some(&damaged.archive.as_ref()?.manifest));
    let committed = damaged.filter(|manifest| {
        Stream { epoch: manifest.epoch, cluster: manifest.cluster_id } == Stream::of(lineage) && !manifest.sealed
    });
    let pinned = lineage.pinned.filter(|pinned| pinned.epoch == lineage.epoch);
    committed.map(|manifest| manifest.revision).chain(pinned.map(|pinned| pinned.revision)).max()
}

/// Returns the highest revision that a stream is known to have backed up, whether or not it can be restored. Deltas up
/// to `after` are not listed.
pub async fn last_written(
    store: &dyn Store,
    keys: &Keys,
    contents: &Contents,
    stream: Stream,
    after: Revision,
) -> Result<Revision, StoreError> {
    let record = branches::read(store).await?.branches;
    let history = branches::history_in(store, &record, stream);

    let (listing, recorded) = tokio::join!(
        delta::list_versions(store, keys, stream, &history, after, Revision(i64::MAX)),
        last_recorded(store, contents, &record, stream),
    );

    let last_delta = listing?.deltas.last_key_value().map_or(after, |(name, _)| name.last);
    Ok(last_delta.max(recorded?))
}

/// Returns the highest revision for which there is evidence other than a delta: the record of a graceful shutdown or
/// of a branch, or the name of a snapshot whose manifest is damaged.
pub(crate) async fn last_recorded(
    store: &dyn Store,
    contents: &Contents,
    branches: &Branches,
    stream: Stream,
) -> Result<Revision, StoreError> {
    // The liveness record does not say which history a member stopped in.
    let has_one_history = !branches.has_forked(stream.epoch, stream.cluster) && store.selected_branch().is_none();
    let at_shutdown = match liveness::update(store, stream, |_| None).await {
        Ok(_) if !has_one_history => Revision(0),
        Ok(record) => record.restorable_revision,
        // Credentials that only restore need no access to the liveness record.
        Err(error) if error.is_object_specific() => Revision(0),
        Err(error) => return Err(error),
    };

    let without_manifest = contents.damaged.iter().filter(|damaged| damaged.archive.is_none());
    let names = without_manifest.map(|damaged| damaged.name).filter(|name| name.epoch == stream.epoch);
    let reached = branches::history_in(store, branches, stream).reached();
    Ok(names.map(|name| name.revision).fold(at_shutdown.max(reached), Revision::max))
}
