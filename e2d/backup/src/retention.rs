//! Finds and deletes expired backups, by the rules of [`e2d_core::retention`].
//!
//! Only backups proven to belong to this lineage are touched: snapshots by their manifest, deltas by their etcd
//! cluster ID. The manifest is deleted last, so a snapshot left by an interrupted prune is listed as corrupt and
//! deleted on the next run.

mod clock;
mod pruner;
mod scan;

pub use pruner::Pruner;

use crate::archive::{Archive, ArchiveName, Part};
use crate::catalogue::{Contents, Listed};
use crate::lineage;
use crate::segment::{SegmentName, Stream, key_places};
use crate::store::{Key, LIST_LIMIT, Store, StoreError};
use e2d_core::id::{ArchiveId, Epoch, Revision};
use e2d_core::lineage::Lineage;
use e2d_core::retention::{Kept, Recorded, Rules, is_over, superfluous};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::task::JoinSet;

/// The number of concurrent delete requests.
const AT_ONCE: usize = 16;
/// The number of deltas deleted between two checks of the lineage object.
const BETWEEN_LOOKS: usize = LIST_LIMIT;

type Cursors = BTreeMap<Stream, scan::Cursor>;

/// The backups that no retention rule keeps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Superfluous {
    /// Snapshots, oldest first.
    pub archives: Vec<ArchiveName>,
    /// Incomplete snapshots left by crashed writers.
    pub remains: Vec<ArchiveName>,
    /// Deltas, oldest first.
    pub segments: Vec<SegmentName>,
    /// Data keys that no remaining delta uses.
    keys: Vec<Key>,
}

impl Superfluous {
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
) -> Result<Superfluous, StoreError> {
    find_from(store, contents, lineage, now, rules, &mut Cursors::new()).await
}

/// Like [`find`], but lists deltas from the cursors and advances them.
async fn find_from(
    store: &dyn Store,
    contents: &Contents,
    lineage: &Lineage,
    now: Timestamp,
    rules: &Rules,
    cursors: &mut Cursors,
) -> Result<Superfluous, StoreError> {
    let now = now.as_second();
    let archives = kept(contents, lineage);
    let gone: BTreeSet<ArchiveId> = superfluous(&archives, lineage, now, rules).into_iter().collect();
    // Keep a snapshot whose verification result is unreadable, because it may be sound.
    let named = contents.archives.iter().filter(|listed| listed.unread.is_none()).map(|listed| &listed.archive);
    let damaged = contents.damaged.iter().filter_map(|damaged| damaged.archive.as_deref());
    let named = named.chain(damaged).filter(|archive| gone.contains(&archive.id));
    let mut found = Superfluous { archives: named.map(Archive::name).collect(), ..Superfluous::default() };
    found.archives.sort_unstable();

    let past = lineage.history.iter().map(|past| Stream { epoch: past.epoch, cluster: past.cluster_id });
    let current = Stream { epoch: lineage.epoch, cluster: lineage.cluster_id() };
    let ours: BTreeSet<Stream> = past.chain([current]).collect();
    let recent = now.saturating_sub_unsigned(rules.everything().as_secs())..=now;
    let is_expired = |&SegmentName { stream, follows, last, written_at, .. }: &SegmentName| {
        is_over(&Recorded { epoch: stream.epoch, follows, last, written_at }, &archives, lineage, now, rules)
    };
    let places = key_places(store).await?;
    cursors.retain(|stream, _| ours.contains(stream));
    for stream in ours {
        let cursor = cursors.entry(stream).or_default();
        // A data key is deleted only after a fresh listing of its stream.
        if stream == current || !cursor.is_empty || places.iter().any(|(owner, _)| *owner == stream) {
            found.segments.extend(cursor.scan(store, stream, &recent, &is_expired).await?);
        }
    }
    // Keep the current stream's keys: a new writer may not have uploaded its first delta yet.
    let is_unused = |stream: &Stream| *stream != current && cursors.get(stream).is_some_and(|cursor| cursor.is_empty);
    found.keys = places.into_iter().filter(|(stream, _)| is_unused(stream)).map(|(_, place)| place.object()).collect();
    found.remains = remains(contents, &archives, lineage);
    Ok(found)
}

fn kept(contents: &Contents, lineage: &Lineage) -> Vec<Kept> {
    let good =
        contents.archives.iter().map(|listed| (&listed.archive, listed.revision(), listed.verified.is_some(), false));
    let damaged = contents.damaged.iter().filter_map(|damaged| damaged.archive.as_deref());
    let damaged = damaged.map(|archive| (archive, archive.manifest.revision, false, true));
    let ours = good.chain(damaged).filter(|(archive, ..)| archive.manifest.lineage == lineage.lineage);
    let counts = |archive: &Archive| !archive.manifest.sealed || lineage.named().any(|named| named == archive.id);
    // A sealed disk's snapshot is not part of the cluster's history once the epoch resumes.
    ours.map(|(archive, revision, verified, damaged)| Kept {
        id: archive.id,
        epoch: archive.manifest.epoch,
        revision,
        taken_at: archive.manifest.created_at.as_second(),
        verified: verified && counts(archive),
        unusable: damaged || !counts(archive),
    })
    .collect()
}

/// Returns the incomplete snapshots that are abandoned. An upload may still be in progress, unless three newer
/// snapshots have been verified. Returns none if another lineage shares the store, because data without a manifest has
/// no known owner.
fn remains(contents: &Contents, archives: &[Kept], lineage: &Lineage) -> Vec<ArchiveName> {
    let is_anothers = |listed: &Listed| listed.archive.manifest.lineage != lineage.lineage;
    let mut verified: Vec<(Epoch, Revision)> =
        archives.iter().filter(|kept| kept.verified).map(|kept| (kept.epoch, kept.revision)).collect();
    verified.sort_unstable();
    let Some(third) = verified.iter().rev().nth(2).filter(|_| !contents.archives.iter().any(is_anothers)) else {
        return Vec::new();
    };
    contents.incomplete.iter().copied().filter(|name| (name.epoch, name.revision) < *third).collect()
}

/// Deletes the backups that were found for this version of the lineage object.
///
/// Stops with a conflict if that object changes, because a new operator request may need one of them. After an error or
/// cancellation, the next run finds the remaining ones again.
pub async fn delete(store: &Arc<dyn Store>, found: &Superfluous, lineage: &Lineage) -> Result<(), StoreError> {
    for name in found.archives.iter().chain(&found.remains) {
        stands(&**store, lineage).await?;
        // Delete the manifest last, so that a partly deleted snapshot still shows its lineage and is listed as damaged.
        for part in [Part::Check, Part::Data, Part::EncryptedData, Part::Key, Part::Manifest] {
            store.delete(&name.key(part)).await?;
        }
    }
    let keys: Vec<Key> = found.segments.iter().map(SegmentName::key).chain(found.keys.iter().cloned()).collect();
    for some in keys.chunks(BETWEEN_LOOKS) {
        stands(&**store, lineage).await?;
        if !store.delete_batch(some).await? {
            delete_all(store, some).await?;
        }
    }
    Ok(())
}

/// Fails with a conflict if the lineage object has changed since it was read.
async fn stands(store: &dyn Store, lineage: &Lineage) -> Result<(), StoreError> {
    let object = lineage::read(store).await?;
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
        while deleting.len() < AT_ONCE
            && let Some(key) = keys.next()
        {
            let store = store.clone();
            deleting.spawn(async move { store.delete(&key).await });
        }
        match deleting.join_next().await {
            None => return Ok(()),
            Some(Ok(deleted)) => deleted?,
            Some(Err(lost)) => {
                return Err(StoreError::Unreachable { object: store.describe(), source: lost.into() });
            }
        }
    }
}
