//! Polls the catalogue, reading each version of an object only once.
//!
//! Manifests are immutable, and a listing shows when a verification result changes ([`Stamp`]). A poll that finds
//! nothing new therefore costs only the listings. Failed reads are retried on every poll. Memory is bounded by the
//! number of retained snapshots.
//!
//! [`Stamp`]: crate::store::Stamp

use super::deltas::Deltas;
use super::list::{self, Archives, Parts};
use super::objects::{Objects, Wanted, chain};
use super::{Contents, Listed, Unreadable};
use crate::archive::{ArchiveName, FOLDER};
use crate::keys::{KeyError, Keys};
use crate::lineage;
use crate::segment;
use crate::store::{Entry, Prefix, Store, StoreError};
use e2d_core::id::{ArchiveId, Epoch};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// The number of snapshots whose metadata is read concurrently.
const AT_ONCE: usize = 16;
/// How often Go e2d's backups are listed once the store has a verified snapshot of a running cluster.
const OLD_EVERY: Duration = Duration::from_hours(1);

/// Polls a store's catalogue, with a cache of the objects already read.
#[derive(Debug)]
pub struct Reader {
    store: Arc<dyn Store>,
    keys: Keys,
    keep: usize,
    known: BTreeMap<ArchiveName, Objects>,
    /// The last snapshot whose data key was successfully unwrapped.
    opened: Option<ArchiveId>,
    deltas: Deltas,
    /// Go e2d's backups, and when they were listed.
    old: Option<(Vec<Entry>, Instant)>,
}

impl Reader {
    /// Creates a reader with an empty cache, which reads only the newest `keep` snapshots.
    #[must_use]
    pub fn new(store: Arc<dyn Store>, keys: Keys, keep: usize) -> Self {
        Self { store, keys, keep, known: BTreeMap::new(), opened: None, deltas: Deltas::default(), old: None }
    }

    #[must_use]
    pub fn store(&self) -> &Arc<dyn Store> {
        &self.store
    }

    /// Reads the current catalogue. Objects read before an error stay cached for the next call.
    pub async fn read(&mut self) -> Result<Contents, StoreError> {
        let mut contents = self.snapshots().await?;
        contents.old = self.old_backups(&contents).await?;
        contents.ways = self.deltas.follow(&*self.store, &self.keys, &contents).await?;
        Ok(contents)
    }

    /// Reads everything except Go e2d's backups and the reach of the deltas.
    pub(crate) async fn snapshots(&mut self) -> Result<Contents, StoreError> {
        let Archives { named, left_out, foreign } = list::archives(&*self.store, FOLDER, self.keep).await?;
        self.known.retain(|name, _| named.contains_key(name));
        self.learn(&named).await?;
        if self.known.values().any(Objects::is_closed) {
            // If the lineage object is unreadable too, access to the whole store was lost: fail instead of blaming
            // single objects.
            lineage::read(&*self.store).await?;
        }
        let mut contents = Contents { left_out, foreign, ..Contents::default() };
        let nothing = Objects::default();
        for (name, parts) in &named {
            self.known.get(name).unwrap_or(&nothing).sort_into(&mut contents, &self.keys, *name, parts);
        }
        self.open_newest(&mut contents).await?;
        contents.has_only_segments = named.is_empty() && self.has_segments().await?;
        Ok(contents)
    }

    async fn has_segments(&self) -> Result<bool, StoreError> {
        Ok(!self.store.list(&Prefix::known(segment::FOLDER), None, 1).await?.entries.is_empty())
    }

    /// Lists Go e2d's backups. They decide whether a store is empty, so the cache is used only when it clearly is not.
    async fn old_backups(&mut self, contents: &Contents) -> Result<Vec<Entry>, StoreError> {
        let is_ours = |listed: &Listed| listed.verified.is_some() && listed.archive.manifest.epoch > Epoch(0);
        if let Some((old, listed_at)) = &self.old
            && listed_at.elapsed() < OLD_EVERY
            && contents.archives.iter().any(is_ours)
        {
            return Ok(old.clone());
        }
        let old = list::old(&*self.store).await?;
        self.old = Some((old.clone(), Instant::now()));
        Ok(old)
    }

    /// Unwraps the data key of the newest encrypted snapshot. A matching master key ID does not prove that the key is
    /// correct, or that its provider is reachable.
    async fn open_newest(&mut self, contents: &mut Contents) -> Result<(), StoreError> {
        let is_encrypted = |listed: &Listed| listed.archive.manifest.encryption.is_some();
        let Some(newest) = contents.archives.iter().rposition(is_encrypted) else { return Ok(()) };
        let archive = &contents.archives[newest].archive;
        if self.opened == Some(archive.id) {
            return Ok(());
        }
        match self.keys.open(&*self.store, archive).await {
            Ok(_) => self.opened = Some(archive.id),
            Err(KeyError::Store { source, .. }) if !source.is_of_the_object() => return Err(source),
            Err(error) => {
                let Listed { archive, .. } = contents.archives.remove(newest);
                contents.unreadable.push(Unreadable {
                    name: archive.name(),
                    lineage: Some(archive.manifest.lineage),
                    reason: chain(&error),
                });
            }
        }
        Ok(())
    }

    /// Reads the listed objects that are not cached, 16 snapshots at a time.
    async fn learn(&mut self, named: &BTreeMap<ArchiveName, Parts>) -> Result<(), StoreError> {
        let nothing = Objects::default();
        let wanted = |(name, parts): (&ArchiveName, &Parts)| {
            Some((*name, self.known.get(name).unwrap_or(&nothing).wanted(parts)?))
        };
        let all: Vec<(ArchiveName, Wanted)> = named.iter().filter_map(wanted).collect();
        let mut all = all.into_iter();
        let mut readers: JoinSet<Result<(ArchiveName, Objects), StoreError>> = JoinSet::new();
        loop {
            while readers.len() < AT_ONCE
                && let Some((name, wanted)) = all.next()
            {
                let store = self.store.clone();
                readers.spawn(async move { Ok((name, Objects::read(&*store, name, wanted).await?)) });
            }
            let Some(reader) = readers.join_next().await else { return Ok(()) };
            let lost = |error: tokio::task::JoinError| {
                Err(StoreError::Unreachable { object: self.store.describe() + FOLDER, source: error.into() })
            };
            let (name, read) = reader.unwrap_or_else(lost)?;
            self.known.entry(name).or_default().take(read);
        }
    }
}
