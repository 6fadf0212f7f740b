//! Checks that the objects of the latest restore point still exist, are whole, and are one history.
//!
//! A delta is downloaded only if this process neither uploaded it nor has read the listed version before. A snapshot's
//! data is checked by its size. Corruption that changes neither a size nor a listing is left to restore drills.

use super::last_backup::stated_by;
use super::links::{Links, Walk};
use crate::branches;
use crate::catalogue::{Contents, ListedSnapshot};
use crate::checksum::Checksum;
use crate::choice::{SelectionCriteria, Trust, choose};
use crate::delta::{
    self, Chain, DeltaError, DeltaName, DeltaReader, EncodedDelta, Listing, Packs, Prefetch, Stream, Writer,
};
use crate::keys::{KeyError, KeyLocation, Keys};
use crate::snapshot::{MAX_MANIFEST_BYTES, recorded_checksum};
use crate::store::{Key, Stamp, Store, Version};
use e2d_core::base::id::{LineageId, Revision, SnapshotId};
use e2d_core::state::branches::Branches;
use e2d_support::error::chain;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The number of data keys beyond which the cache of checked ones is emptied.
const MAX_CHECKED_KEYS: usize = 1024;

/// What a restore of one epoch would get.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Audit {
    /// The restorable revision; `None` if the epoch has no verified snapshot.
    pub revision: Option<Revision>,
    /// Why a later backup that the store lists cannot be used.
    pub damage: Option<String>,
    /// The highest revision after the snapshot that is in two deltas.
    pub overlap: Option<Revision>,
    /// What the checksums show; `None` without a verified snapshot, and after a [`Depth::Quick`] audit.
    pub links: Option<Links>,
    /// Whether an ended branch has a delta after the snapshot, with changes that the live history lacks.
    pub has_other_history: bool,
}

/// How thoroughly deltas are checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Depth {
    /// Reads every delta that this process has not checked yet.
    Full,
    /// Trusts the listing for the deltas that this process does not know.
    Quick,
}

/// Audits one store, and remembers which objects were intact.
pub struct Auditor {
    store: Arc<dyn Store>,
    keys: Keys,
    checked: Mutex<Checked>,
}

#[derive(Default)]
struct Checked {
    deltas: BTreeMap<DeltaName, IntactDelta>,
    /// The checksum of the last snapshot that had one. An older release drops it when it records a drill.
    snapshot: Option<(SnapshotId, Checksum)>,
    /// The last delta of an ended branch that was found to repeat the live history.
    duplicate: Option<DeltaName>,
    /// The version of each data key that could be unwrapped.
    keys: BTreeMap<Key, Version>,
    /// The data key of this process's next deltas, until an audit finds it unusable.
    writer_key: Option<KeyLocation>,
}

#[derive(Clone, Copy)]
struct IntactDelta {
    size_bytes: u64,
    /// `None` until a listing has shown the delta.
    stamp: Option<Stamp>,
    /// The checksums before and after it; `None` if an older release wrote it.
    ends: Option<(Checksum, Checksum)>,
    /// Its checksum where the snapshot or another delta ends, once that was needed.
    inner: Option<(Revision, Checksum)>,
}

/// The readable deltas that extend past a revision.
pub(crate) struct Intact {
    /// Sorted by their last revision.
    pub(crate) deltas: Vec<DeltaName>,
    /// The error of a delta that is not readable.
    unusable: Option<DeltaError>,
    last_left_out: Option<DeltaName>,
}

impl Auditor {
    #[must_use]
    pub fn new(store: Arc<dyn Store>, keys: Keys) -> Self {
        Self { store, keys, checked: Mutex::default() }
    }

    /// Notes the size of a delta that this process has uploaded, which saves its download.
    pub fn on_uploaded(&self, delta: &EncodedDelta) {
        let (name, size_bytes) = delta.name_and_size();
        self.checked().deltas.insert(name, IntactDelta { size_bytes, stamp: None, ends: delta.ends, inner: None });
    }

    /// Makes every audit check this writer's data key, which must outlast the deltas that have used it so far.
    pub fn watch_writer(&self, writer: &Writer) {
        self.checked().writer_key = writer.key_location();
    }

    /// Returns whether the store has lost the watched writer's data key, so that its deltas cannot be restored.
    #[must_use]
    pub fn has_lost_key_of(&self, writer: &Writer) -> bool {
        self.checked().writer_key != writer.key_location()
    }

    /// Finds the revision that a restore of this stream's epoch would reach. `snapshots` must be a current listing.
    pub async fn audit(
        &self,
        snapshots: &Contents,
        lineage: LineageId,
        stream: Stream,
        depth: Depth,
    ) -> Result<Audit, DeltaError> {
        let record = branches::read(&*self.store).await.map_err(DeltaError::List)?;
        self.audit_with_record(snapshots, &record.branches, lineage, stream, depth).await
    }

    /// Like [`Self::audit`], with the branch record that was read with the listing. That saves a request.
    pub async fn audit_with_record(
        &self,
        snapshots: &Contents,
        record: &Branches,
        lineage: LineageId,
        stream: Stream,
        depth: Depth,
    ) -> Result<Audit, DeltaError> {
        self.check_writer_key().await;

        // No delta follows the final snapshot of a sealed disk, so none is named.
        let named = Some(Vec::new());
        let criteria =
            SelectionCriteria { lineage, epoch: stream.epoch, bounds: Vec::new(), named, trust: Trust::Verified };
        let choice = choose(snapshots, &criteria);
        let skipped = choice.passed_over.first().map(|skipped| format!("snapshot {}: {}", skipped.name, skipped.why));
        let Some(base) = choice.chosen.filter(|listed| listed.stream() == stream) else {
            return Ok(Audit { revision: None, damage: skipped, overlap: None, links: None, has_other_history: false });
        };

        let Intact { deltas, unusable, last_left_out } =
            self.intact_deltas(record, stream, base.revision(), depth).await?;
        let links = match depth {
            Depth::Full => Some(self.follow_checksums(base, &deltas).await?),
            Depth::Quick => None,
        };
        let has_other_history = match last_left_out {
            Some(left_out) => depth == Depth::Quick || !self.is_duplicate(left_out, &deltas).await?,
            None => false,
        };

        let overlap = deltas.windows(2).filter(|pair| pair[1].follows < pair[0].last).map(|pair| pair[0].last).max();
        let reaches = Chain::find(deltas, base.revision(), Revision(i64::MAX)).reaches;
        let damage = unusable.map(|error| chain(&error)).or(skipped);
        Ok(Audit { revision: Some(reaches), damage, overlap, links, has_other_history })
    }

    /// Holds each delta against the end of the one before it, so that two overlapping ones are compared too.
    async fn follow_checksums(&self, base: &ListedSnapshot, deltas: &[DeltaName]) -> Result<Links, DeltaError> {
        let mut walk = Walk::from_snapshot(base.revision(), self.snapshot_checksum(base).await?);

        for name in deltas {
            if name.follows > walk.revision {
                continue;
            }

            let here = self.delta_checksum(*name, walk.revision).await?;
            let after = self.delta_checksum(*name, name.last).await?;
            if !walk.extend(here, name.last, after) {
                return Ok(Links::Broken { revision: walk.revision });
            }
        }
        Ok(walk.finish())
    }

    /// Returns whether a delta of an ended branch ends in a state of the live history, as a former writer's last does.
    async fn is_duplicate(&self, left_out: DeltaName, live: &[DeltaName]) -> Result<bool, DeltaError> {
        if self.checked().duplicate == Some(left_out) {
            return Ok(true);
        }
        let revision = left_out.last;
        let Some(covering) = live.iter().find(|name| name.follows < revision && revision <= name.last) else {
            return Ok(false);
        };

        let stated = stated_by(&*self.store, &self.keys, left_out, revision).await?;
        let is_duplicate = stated.is_some() && stated == self.delta_checksum(*covering, revision).await?;
        self.checked().duplicate = is_duplicate.then_some(left_out);
        Ok(is_duplicate)
    }

    async fn snapshot_checksum(&self, listed: &ListedSnapshot) -> Result<Option<Checksum>, DeltaError> {
        let id = listed.archive.id;
        if let Some((_, checksum)) = self.checked().snapshot.filter(|(known, _)| *known == id) {
            return Ok(Some(checksum));
        }

        let checksum = recorded_checksum(&*self.store, &listed.archive).await.map_err(DeltaError::List)?;
        self.checked().snapshot = checksum.map(|checksum| (id, checksum));
        Ok(checksum)
    }

    /// Returns the checksum that an intact delta states for a revision. One between its ends takes a download.
    async fn delta_checksum(&self, name: DeltaName, revision: Revision) -> Result<Option<Checksum>, DeltaError> {
        let known = self.checked().deltas.get(&name).copied();
        match known {
            Some(IntactDelta { ends: None, .. }) => return Ok(None),
            Some(IntactDelta { ends: Some((before, _)), .. }) if revision == name.follows => return Ok(Some(before)),
            Some(IntactDelta { ends: Some((_, after)), .. }) if revision == name.last => return Ok(Some(after)),
            Some(IntactDelta { inner: Some((at, checksum)), .. }) if at == revision => return Ok(Some(checksum)),
            _ => {}
        }

        let checksum = delta::download_checked(&*self.store, &self.keys, name).await?.checksum_at(revision);
        if let Some(intact) = self.checked().deltas.get_mut(&name) {
            intact.inner = checksum.map(|checksum| (revision, checksum));
        }
        Ok(checksum)
    }

    pub(crate) async fn intact_deltas(
        &self,
        record: &Branches,
        stream: Stream,
        after: Revision,
        depth: Depth,
    ) -> Result<Intact, DeltaError> {
        let history = branches::history_in(&*self.store, record, stream);
        let listing = delta::list_versions(&*self.store, &self.keys, stream, &history, after, Revision(i64::MAX)).await;
        let Listing { deltas: mut listed, last_left_out } = listing.map_err(DeltaError::List)?;
        self.checked().deltas.retain(|name, _| name.stream == stream && name.last > after);

        let mut unusable = None;
        while let Err(error) = self.check_deltas(&listed, depth).await {
            let count = listed.len();
            listed.retain(|name, _| !error.rules_out(name));
            if listed.len() == count {
                return Err(error);
            }
            unusable.get_or_insert(error);
        }
        Ok(Intact { deltas: listed.into_keys().collect(), unusable, last_left_out })
    }

    /// Checks deltas and their data keys, up to the first that cannot be read.
    async fn check_deltas(&self, listed: &BTreeMap<DeltaName, (u64, Stamp)>, depth: Depth) -> Result<(), DeltaError> {
        let unchecked = self.unchecked(listed, depth);
        let mut reader = DeltaReader::new(&self.store, &self.keys, &unchecked, Packs::Ignore)
            .await
            .with_prefetch(Prefetch::LowMemory);
        while let Some((name, read)) = reader.next_checked().await? {
            let (size_bytes, stamp) = listed[&name];
            let ends = read.checksum_at(name.follows).zip(read.checksum_at(name.last));
            self.checked().deltas.insert(name, IntactDelta { size_bytes, stamp: Some(stamp), ends, inner: None });
        }

        let by_writer: BTreeMap<_, _> =
            listed.keys().filter(|name| name.encrypted).map(|name| (name.writer, *name)).collect();
        for (writer, name) in by_writer {
            let checked = self.check_key(&name.stream.key_location(writer)).await;
            checked.map_err(|source| DeltaError::Key { segment: name, source })?;
        }
        Ok(())
    }

    /// Returns the deltas that have to be read, with their sizes.
    fn unchecked(&self, listed: &BTreeMap<DeltaName, (u64, Stamp)>, depth: Depth) -> Vec<(DeltaName, u64)> {
        let mut checked = self.checked();
        let mut unchecked = Vec::new();
        for (name, &(size_bytes, stamp)) in listed {
            let is_trusted = match checked.deltas.get_mut(name) {
                Some(known) => known.size_bytes == size_bytes && *known.stamp.get_or_insert(stamp) == stamp,
                None => depth == Depth::Quick,
            };
            if !is_trusted {
                unchecked.push((*name, size_bytes));
            }
        }
        unchecked
    }

    async fn check_writer_key(&self) {
        let Some(location) = self.checked().writer_key.clone() else { return };
        if self.check_key(&location).await.is_err_and(|error| error.is_permanent()) {
            self.checked().writer_key.take_if(|watched| *watched == location);
        }
    }

    /// Checks that a data key exists. It is unwrapped only if it has changed, because that can be a KMS request.
    pub(crate) async fn check_key(&self, location: &KeyLocation) -> Result<(), KeyError> {
        let key = location.object();
        let found = self.store.get(&key, MAX_MANIFEST_BYTES).await;
        let found = found.map_err(|source| KeyError::Store { place: location.clone(), source })?;
        let version = found.ok_or_else(|| KeyError::Missing { place: location.clone() })?.version;
        if self.checked().keys.get(&key) == Some(&version) {
            return Ok(());
        }

        self.keys.load_data_key(&*self.store, location).await?;
        let mut checked = self.checked();
        if checked.keys.len() >= MAX_CHECKED_KEYS {
            checked.keys.clear();
        }
        checked.keys.insert(key, version);
        Ok(())
    }

    fn checked(&self) -> MutexGuard<'_, Checked> {
        self.checked.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
