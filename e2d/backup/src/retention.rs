//! Finds and deletes expired backups, by the rules of [`e2d_core::protocol::retention`].
//!
//! Only backups proven to belong to this lineage are touched: snapshots by their manifest, deltas by their etcd
//! cluster ID. Those of another history than the live one never expire. The manifest is deleted last, so a snapshot left by an interrupted prune is listed as corrupt and
//! deleted on the next run.

mod clock;
mod pruner;
mod scan;

pub use pruner::Pruner;

use crate::branches;
use crate::catalogue::{Contents, ListedSnapshot};
use crate::delta::{DeltaName, Stream, key_locations, list_packs};
use crate::lineage;
use crate::snapshot::{Part, SnapshotName, StoredSnapshot};
use crate::store::{Key, LIST_LIMIT, Store, StoreError};
use e2d_core::base::id::{Epoch, Revision, SnapshotId};
use e2d_core::protocol::retention::{DeltaEntry, Retention, Rules, SnapshotEntry};
use e2d_core::state::branches::{Branches, Origin};
use e2d_core::state::epoch_log::EpochLog;
use e2d_core::state::lineage::Lineage;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::task::JoinSet;

#[doc(hidden)]
pub use crate::compat::retention::*;

/// The number of concurrent delete requests.
const CONCURRENCY: usize = 16;
/// The number of deltas deleted between two checks of the lineage object.
const DELETE_BATCH_SIZE: usize = LIST_LIMIT;

type Cursors = BTreeMap<Stream, scan::Cursor>;

/// The backups that no retention rule keeps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PrunableBackups {
    /// Snapshots, oldest first.
    pub archives: Vec<SnapshotName>,
    /// Incomplete snapshots left by crashed writers.
    pub remains: Vec<SnapshotName>,
    /// Deltas, oldest first.
    pub segments: Vec<DeltaName>,
    /// Data keys and packs that no remaining delta uses.
    keys: Vec<Key>,
}

impl PrunableBackups {
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.archives.is_empty() && self.remains.is_empty() && self.segments.is_empty() && self.keys.is_empty()
    }
}

/// Finds the backups to prune, without deleting anything.
pub async fn find(
    store: &dyn Store,
    contents: &Contents,
    lineage: &Lineage,
    now: Timestamp,
    rules: &Rules,
) -> Result<PrunableBackups, StoreError> {
    find_from(store, contents, lineage, now, rules, &mut Cursors::new()).await
}

/// Finds what the retention `rules` no longer keep of this lineage: snapshots, deltas, packs of deltas, unused data
/// keys and abandoned uploads. Deletes nothing.
///
/// A stream is the deltas of one epoch's etcd cluster. `cursors` records where the listing of each stream resumes, and
/// is advanced on the assumption that the caller deletes the result.
async fn find_from(
    store: &dyn Store,
    contents: &Contents,
    lineage: &Lineage,
    now: Timestamp,
    rules: &Rules,
    cursors: &mut Cursors,
) -> Result<PrunableBackups, StoreError> {
    let now = now.as_second();
    let snapshots = retention_candidates(contents, lineage);
    let log = if lineage.is_agent() { lineage::read_epoch_log(store).await? } else { EpochLog::default() };
    let retention = Retention::new(&snapshots, lineage, &log, now, rules);
    let record = branches::read(store).await?.branches;
    let mut expired: BTreeSet<SnapshotId> = retention.expired_snapshots().into_iter().collect();
    for base in contents.archives.iter().filter(|listed| is_base_of_other_history(listed, &record)) {
        expired.remove(&base.archive.id);
    }

    // Keep a snapshot whose verification result is unreadable, because the snapshot may be intact.
    let readable = contents.archives.iter().filter(|listed| listed.unread.is_none()).map(|listed| &listed.archive);
    let damaged = contents.damaged.iter().filter_map(|damaged| damaged.archive.as_deref());
    let prunable = readable.chain(damaged).filter(|snapshot| expired.contains(&snapshot.id));
    let mut to_delete =
        PrunableBackups { archives: prunable.map(StoredSnapshot::name).collect(), ..PrunableBackups::default() };
    to_delete.archives.sort_unstable();

    let current = Stream { epoch: lineage.epoch, cluster: lineage.cluster_id() };
    let lineage_streams = streams(contents, lineage);

    let recent = now.saturating_sub_unsigned(rules.keep_all_age().as_secs())..=now;
    let is_expired = |&DeltaName { stream, follows, last, written_at, .. }: &DeltaName| {
        let delta = DeltaEntry { epoch: stream.epoch, follows, last, written_at };
        retention.is_delta_expired(&delta)
    };

    let data_keys = key_locations(store).await?;
    cursors.retain(|stream, _| lineage_streams.contains(stream));
    for stream in lineage_streams.iter().copied() {
        let cursor = cursors.entry(stream).or_default();

        // An agent's ended epoch keeps its last deltas at any age. Listing them at every run would only cost requests.
        let is_kept_forever = |name: DeltaName| !is_expired(&DeltaName { written_at: 0, ..name });
        if lineage.is_agent() && stream != current && cursor.first_kept.is_some_and(is_kept_forever) {
            continue;
        }

        // Skip a past stream that is known to be empty, unless it still has a data key: that is deleted only after a
        // fresh listing.
        let has_data_key = || data_keys.iter().any(|(owner, _)| *owner == stream);
        if stream == current || !cursor.is_empty || has_data_key() {
            // Without a fork, an ended branch has only a former writer's late deltas, which expire with their base.
            let history = branches::history_in(store, &record, stream);
            let has_forked = record.has_forked(stream.epoch, stream.cluster);
            let is_kept_apart = |name: &DeltaName| has_forked && !history.contains(name.writer, name.last);
            let is_prunable = |name: &DeltaName| is_expired(name) && !is_kept_apart(name);
            to_delete.segments.extend(cursor.scan(store, stream, &recent, is_prunable).await?);
        }
    }

    // Keep the current stream's keys: a new writer may not have uploaded its first delta yet.
    let is_unused = |stream: &Stream| *stream != current && cursors.get(stream).is_some_and(|cursor| cursor.is_empty);
    let unused_keys = data_keys.into_iter().filter(|(stream, _)| is_unused(stream));
    to_delete.keys = unused_keys.map(|(_, location)| location.object()).collect();

    // `to_delete.keys` lists object names, so it holds the expired packs as well as the data keys.
    let packs = list_packs(store, None).await?.into_iter().map(|(pack, _)| pack);
    let expired_packs = packs.filter(|pack| lineage_streams.contains(&pack.range.stream) && is_expired(&pack.range));
    to_delete.keys.extend(expired_packs.map(|pack| pack.key()));

    to_delete.remains = abandoned_uploads(contents, &snapshots, lineage);
    Ok(to_delete)
}

/// Returns whether the deltas that a divergence has left behind follow this snapshot.
fn is_base_of_other_history(listed: &ListedSnapshot, record: &Branches) -> bool {
    let mut divergences = record.forks().filter(|fork| {
        fork.origin == Origin::Diverged && record.displaced_by(fork).is_some_and(|displaced| !displaced.is_deleted)
    });
    divergences.any(|fork| {
        Stream { epoch: fork.epoch, cluster: fork.cluster } == listed.stream() && fork.from == listed.revision()
    })
}

/// Returns the delta streams that are known to belong to a lineage.
fn streams(contents: &Contents, lineage: &Lineage) -> BTreeSet<Stream> {
    let past = lineage.history.iter().map(|past| Stream { epoch: past.epoch, cluster: past.cluster_id });
    let mut streams: BTreeSet<Stream> = past.chain([Stream::of(lineage)]).collect();

    // An agent can start more epochs in a day than the lineage object lists.
    if lineage.is_agent() {
        let own = contents.archives.iter().filter(|listed| listed.archive.manifest.lineage == lineage.lineage);
        streams.extend(own.map(ListedSnapshot::stream).filter(|stream| stream.epoch < lineage.epoch));
    }
    streams
}

pub(crate) fn retention_candidates(contents: &Contents, lineage: &Lineage) -> Vec<SnapshotEntry> {
    let good =
        contents.archives.iter().map(|listed| (&listed.archive, listed.revision(), listed.verified.is_some(), false));
    let damaged = contents.damaged.iter().filter_map(|damaged| damaged.archive.as_deref());
    let damaged = damaged.map(|snapshot| (snapshot, snapshot.manifest.revision, false, true));
    let ours = good.chain(damaged).filter(|(snapshot, ..)| snapshot.manifest.lineage == lineage.lineage);
    let is_in_history = |snapshot: &StoredSnapshot| {
        !snapshot.manifest.sealed || lineage.referenced_snapshots().any(|named| named == snapshot.id)
    };
    // A sealed disk's snapshot is not part of the cluster's history once the epoch resumes.
    ours.map(|(snapshot, revision, verified, damaged)| SnapshotEntry {
        id: snapshot.id,
        epoch: snapshot.manifest.epoch,
        revision,
        taken_at: snapshot.manifest.created_at.as_second(),
        verified: verified && is_in_history(snapshot),
        unusable: damaged || !is_in_history(snapshot),
    })
    .collect()
}

/// Returns the incomplete snapshots that are abandoned. An upload may still be in progress, unless three newer
/// snapshots have been verified. Returns none if another lineage shares the store, because data without a manifest has
/// no known owner.
fn abandoned_uploads(contents: &Contents, snapshots: &[SnapshotEntry], lineage: &Lineage) -> Vec<SnapshotName> {
    let is_other_lineage = |listed: &ListedSnapshot| listed.archive.manifest.lineage != lineage.lineage;
    let mut verified: Vec<(Epoch, Revision)> =
        snapshots.iter().filter(|kept| kept.verified).map(|kept| (kept.epoch, kept.revision)).collect();
    verified.sort_unstable();
    let Some(third) = verified.iter().rev().nth(2).filter(|_| !contents.archives.iter().any(is_other_lineage)) else {
        return Vec::new();
    };
    contents.incomplete.iter().copied().filter(|name| (name.epoch, name.revision) < *third).collect()
}

/// Deletes the backups that were found for this version of the lineage object.
///
/// Stops with a conflict if that object changes, because a new operator request may need one of them. After an error or
/// cancellation, the next run finds the remaining ones again.
pub async fn delete(store: &Arc<dyn Store>, found: &PrunableBackups, lineage: &Lineage) -> Result<(), StoreError> {
    for name in found.archives.iter().chain(&found.remains) {
        ensure_lineage_unchanged(&**store, lineage).await?;
        // Delete the manifest last, so that a partly deleted snapshot still shows its lineage and is listed as damaged.
        for part in [Part::Check, Part::Data, Part::EncryptedData, Part::Key, Part::Manifest] {
            store.delete(&name.key(part)).await?;
        }
    }
    let keys: Vec<Key> = found.segments.iter().map(DeltaName::key).chain(found.keys.iter().cloned()).collect();
    for batch in keys.chunks(DELETE_BATCH_SIZE) {
        ensure_lineage_unchanged(&**store, lineage).await?;
        if !store.delete_batch(batch).await? {
            delete_all(store, batch).await?;
        }
    }
    Ok(())
}

/// Fails with a conflict if the lineage object has changed since it was read.
async fn ensure_lineage_unchanged(store: &dyn Store, lineage: &Lineage) -> Result<(), StoreError> {
    let object = lineage::read_original_or_copy(store).await?;
    let stored = object.and_then(|object| Lineage::decode(&object.bytes).ok());
    match stored {
        Some((stored, _)) if stored.nonce == lineage.nonce => Ok(()),
        _ => Err(StoreError::Conflict { object: store.describe() + lineage::KEY }),
    }
}

async fn delete_all(store: &Arc<dyn Store>, keys: &[Key]) -> Result<(), StoreError> {
    let mut keys = keys.iter().cloned();
    let mut deleting = JoinSet::new();
    loop {
        while deleting.len() < CONCURRENCY
            && let Some(key) = keys.next()
        {
            let store = store.clone();
            deleting.spawn(async move { store.delete(&key).await });
        }
        match deleting.join_next().await {
            None => return Ok(()),
            Some(Ok(deleted)) => deleted?,
            Some(Err(error)) => {
                return Err(StoreError::Unreachable { object: store.describe(), source: error.into() });
            }
        }
    }
}
