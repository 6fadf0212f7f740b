//! Polls the catalogue, reading each version of an object only once.
//!
//! Manifests are immutable, and a listing shows when a verification result changes ([`Stamp`]). A poll that finds
//! nothing new therefore costs only the listings. Failed reads are retried on every poll. Memory is bounded by the
//! number of retained snapshots.
//!
//! [`Stamp`]: crate::store::Stamp

use super::deltas::Deltas;
use super::list::{self, Parts, SnapshotListing};
use super::objects::{Objects, PendingReads, chain};
use super::{Contents, ListedSnapshot, UnreadableSnapshot};
use crate::branches;
use crate::checksum::Checksum;
use crate::delta::{self, Stream};
use crate::keys::{KeyError, Keys};
use crate::lineage;
use crate::restorable;
use crate::snapshot::{PREFIX, SnapshotName};
use crate::store::{Entry, Prefix, Store, StoreError};
use e2d_core::base::id::{Epoch, Revision, SnapshotId};
use e2d_core::observe::StoredBranches;
use e2d_core::state::branches::BranchId;
use e2d_core::state::lineage::Lineage;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// The number of snapshots whose metadata is read concurrently.
const CONCURRENCY: usize = 16;
/// How often Go e2d's backups are listed once the store has a verified snapshot of a running cluster.
const LEGACY_LIST_INTERVAL: Duration = Duration::from_hours(1);

/// Polls a store's catalogue, with a cache of the objects already read.
#[derive(Debug)]
pub struct Reader {
    store: Arc<dyn Store>,
    keys: Keys,
    keep: usize,
    cache: BTreeMap<SnapshotName, Objects>,
    /// The last snapshot whose data key was successfully unwrapped.
    unwrapped: Option<SnapshotId>,
    deltas: Deltas,
    /// Go e2d's backups, and when they were listed.
    legacy: Option<(Vec<Entry>, Instant)>,
    record: StoredBranches,
    other_histories: Vec<ListedSnapshot>,
}

impl Reader {
    /// Creates a reader with an empty cache, which reads only the newest `keep` snapshots.
    #[must_use]
    pub fn new(store: Arc<dyn Store>, keys: Keys, keep: usize) -> Self {
        Self {
            store,
            keys,
            keep,
            cache: BTreeMap::new(),
            unwrapped: None,
            deltas: Deltas::default(),
            legacy: None,
            record: StoredBranches::default(),
            other_histories: Vec::new(),
        }
    }

    /// Creates a reader of the newest 20,000 snapshots.
    #[must_use]
    pub fn of_all(store: Arc<dyn Store>, keys: Keys) -> Self {
        Self::new(store, keys, super::MAX_SNAPSHOTS)
    }

    /// Returns the branch record, as of the last read.
    #[must_use]
    pub fn branches(&self) -> &StoredBranches {
        &self.record
    }

    /// Returns whether the last read could not tell which of the store's histories is live.
    #[must_use]
    pub fn lacks_branch_record(&self, lineage: &Lineage) -> bool {
        self.record.branches.is_missing_for(lineage, self.highest_branch())
    }

    /// Returns whether the last read may have listed the snapshots of two histories as one.
    pub(crate) fn has_mixed_histories(&self, lineage: &Lineage) -> bool {
        self.highest_branch().is_some() && self.lacks_branch_record(lineage)
    }

    /// Returns the highest branch in the names of the last read's snapshots.
    pub(crate) fn highest_branch(&self) -> Option<BranchId> {
        self.cache.keys().filter_map(|name| BranchId::of(name.nonce)).max()
    }

    /// Returns the restorable snapshots that the last read left out, because they are of another history.
    #[must_use]
    pub fn other_histories(&self) -> &[ListedSnapshot] {
        &self.other_histories
    }

    /// Returns the checksum of a verified snapshot of the last read; `None` if an older release verified it.
    #[must_use]
    pub fn checksum(&self, listed: &ListedSnapshot) -> Option<Checksum> {
        self.cache.get(&listed.archive.name())?.checksum().filter(|_| listed.verified.is_some())
    }

    #[must_use]
    pub fn store(&self) -> &Arc<dyn Store> {
        &self.store
    }

    /// Reads the current catalogue. Objects read before an error stay cached for the next call.
    pub async fn read(&mut self) -> Result<Contents, StoreError> {
        let mut contents = if self.cache.is_empty() {
            // No earlier listing of Go e2d's backups can be reused, so this one need not wait for the snapshots.
            let store = self.store.clone();
            let (contents, old) = tokio::join!(self.snapshots(), list::legacy_backups(&*store));

            let (contents, old) = (contents?, old?);
            self.legacy = Some((old.clone(), Instant::now()));
            Contents { old, ..contents }
        } else {
            let contents = self.snapshots().await?;
            Contents { old: self.legacy_backups(&contents).await?, ..contents }
        };

        contents.ways = self.deltas.follow(&*self.store, &self.keys, &contents, &self.record.branches).await?;
        Ok(contents)
    }

    /// Returns the highest revision that a stream is known to have backed up, whether or not it can be restored.
    /// `contents` is the result of the last [`Self::read`].
    pub async fn last_written(&self, contents: &Contents, stream: Stream) -> Result<Revision, StoreError> {
        let (store, record) = (&*self.store, &self.record.branches);
        let last_delta = match self.deltas.last(stream) {
            Some(last_delta) => last_delta,
            None => self.list_last_delta(stream).await?.unwrap_or_default(),
        };

        Ok(last_delta.max(restorable::last_recorded(store, contents, record, stream).await?))
    }

    async fn list_last_delta(&self, stream: Stream) -> Result<Option<Revision>, StoreError> {
        let history = branches::history_in(&*self.store, &self.record.branches, stream);
        let listing =
            delta::list_versions(&*self.store, &self.keys, stream, &history, Revision(0), Revision(i64::MAX)).await?;

        Ok(listing.deltas.last_key_value().map(|(name, _)| name.last))
    }

    /// Reads everything except Go e2d's backups and the reach of the deltas.
    pub async fn snapshots(&mut self) -> Result<Contents, StoreError> {
        let record = branches::read(&*self.store).await?;
        let SnapshotListing { named, left_out, foreign } =
            list::snapshots(&*self.store, PREFIX, self.keep, &record.branches).await?;

        // A new branch can end the chains that were followed so far.
        if record.branches != self.record.branches {
            self.deltas = Deltas::default();
        }
        self.record = record;

        self.cache.retain(|name, _| named.contains_key(name));
        self.refresh_cache(&named).await?;
        if self.cache.values().any(Objects::has_unreadable) {
            // If the lineage object is unreadable too, access to the whole store was lost: fail instead of blaming
            // single objects.
            lineage::read(&*self.store).await?;
        }
        let mut contents = Contents { left_out, foreign, ..Contents::default() };
        let uncached = Objects::default();
        for (name, parts) in &named {
            self.cache.get(name).unwrap_or(&uncached).classify_into(&mut contents, &self.keys, *name, parts);
        }
        self.other_histories = contents.keep_history(&self.record.branches, self.store.selected_branch());
        self.probe_newest_key(&mut contents).await?;

        // A store with the backups of another history is not empty either (S2).
        let has_only_other_histories = contents.archives.is_empty() && !self.other_histories.is_empty();
        contents.has_only_segments = has_only_other_histories || (named.is_empty() && self.has_deltas().await?);
        Ok(contents)
    }

    async fn has_deltas(&self) -> Result<bool, StoreError> {
        Ok(!self.store.list(&Prefix::trusted(delta::PREFIX), None, 1).await?.entries.is_empty())
    }

    /// Lists Go e2d's backups. They decide whether a store is empty, so the cache is used only when it clearly is not.
    async fn legacy_backups(&mut self, contents: &Contents) -> Result<Vec<Entry>, StoreError> {
        let is_ours = |listed: &ListedSnapshot| listed.verified.is_some() && listed.archive.manifest.epoch > Epoch(0);
        if let Some((old, listed_at)) = &self.legacy
            && listed_at.elapsed() < LEGACY_LIST_INTERVAL
            && contents.archives.iter().any(is_ours)
        {
            return Ok(old.clone());
        }
        let old = list::legacy_backups(&*self.store).await?;
        self.legacy = Some((old.clone(), Instant::now()));
        Ok(old)
    }

    /// Unwraps the data key of the newest encrypted snapshot. A matching master key ID does not prove that the key is
    /// correct, or that its provider is reachable.
    async fn probe_newest_key(&mut self, contents: &mut Contents) -> Result<(), StoreError> {
        let is_encrypted = |listed: &ListedSnapshot| listed.archive.manifest.encryption.is_some();
        let Some(newest) = contents.archives.iter().rposition(is_encrypted) else { return Ok(()) };
        let snapshot = &contents.archives[newest].archive;
        if self.unwrapped == Some(snapshot.id) {
            return Ok(());
        }
        match self.keys.load_snapshot_key(&*self.store, snapshot).await {
            Ok(_) => self.unwrapped = Some(snapshot.id),
            Err(KeyError::Store { source, .. }) if !source.is_object_specific() => return Err(source),
            Err(error) => {
                let ListedSnapshot { archive: snapshot, .. } = contents.archives.remove(newest);
                contents.unreadable.push(UnreadableSnapshot {
                    name: snapshot.name(),
                    lineage: Some(snapshot.manifest.lineage),
                    reason: chain(&error),
                });
            }
        }
        Ok(())
    }

    /// Reads the listed objects that are not cached, 16 snapshots at a time.
    async fn refresh_cache(&mut self, named: &BTreeMap<SnapshotName, Parts>) -> Result<(), StoreError> {
        let uncached = Objects::default();
        let wanted = |(name, parts): (&SnapshotName, &Parts)| {
            Some((*name, self.cache.get(name).unwrap_or(&uncached).pending_reads(parts)?))
        };
        let all: Vec<(SnapshotName, PendingReads)> = named.iter().filter_map(wanted).collect();
        let mut all = all.into_iter();
        let mut readers: JoinSet<Result<(SnapshotName, Objects), StoreError>> = JoinSet::new();
        loop {
            while readers.len() < CONCURRENCY
                && let Some((name, wanted)) = all.next()
            {
                let store = self.store.clone();
                readers.spawn(async move { Ok((name, Objects::read(&*store, name, wanted).await?)) });
            }
            let Some(reader) = readers.join_next().await else { return Ok(()) };
            let join_failed = |error: tokio::task::JoinError| {
                Err(StoreError::Unreachable { object: self.store.describe() + PREFIX, source: error.into() })
            };
            let (name, read) = reader.unwrap_or_else(join_failed)?;
            self.cache.entry(name).or_default().merge(read);
        }
    }
}
