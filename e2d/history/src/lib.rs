//! Reads past keys and their changes from the backup store alone.
//!
//! `inventory` decides which backups answer a question, `state` reads the keys at a revision, and `log` reads the changes
//! after one. Revisions increase across restores (S9), so a revision identifies a point in any epoch. That
//! does not hold for the backups of `e2d agent`, so a history covers only one of their epochs.

#![allow(clippy::must_use_candidate, reason = "not a public API")]
#![allow(clippy::should_implement_trait, reason = "the cursors' `next` can fail")]

pub mod clock;
mod code;
mod error;
mod inventory;
pub mod key;
mod log;
pub mod sort;
mod state;

pub use error::HistoryError;
pub use inventory::Point;
pub use log::{Detail, Event};
pub use state::State;

use camino::Utf8PathBuf;
use e2d_backup::catalogue::{Contents, ListedSnapshot};
use e2d_backup::delta::{self, Stream};
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{Outcome, StoredSnapshot};
use e2d_backup::store::{Store, StoreError, with_retries};
use e2d_core::base::id::{Epoch, LineageId, Revision};
use e2d_core::protocol::retention::Rules;
use e2d_core::state::branches::BranchId;
use e2d_core::state::lineage::Lineage;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use inventory::{Inventory, Snapshot};
use jiff::Timestamp;
use std::sync::Arc;

const CONCURRENT_LISTINGS: usize = 8;
const END: Revision = Revision(i64::MAX);

/// The backups of one lineage.
pub struct History {
    store: Arc<dyn Store>,
    keys: Keys,
    pub lineage: LineageId,
    /// The only epoch that is read, if these are an agent's backups.
    pub agent_epoch: Option<Epoch>,
    /// Whether that epoch has ended, so that etcd's state after its last backup is unknown.
    pub has_ended: bool,
    /// The directory for temporary files, which have no names.
    pub scratch: Utf8PathBuf,
    /// In the order of the inventory's snapshots.
    snapshots: Vec<StoredSnapshot>,
    inventory: Inventory,
    /// The inventory has all deltas that extend past this revision.
    listed_after: Revision,
}

impl History {
    /// Returns the branch whose history is read, unless that is the live one by default.
    #[must_use]
    pub fn branch(&self) -> Option<BranchId> {
        self.store.selected_branch()
    }

    /// Indexes one cluster's restorable snapshots in the store listing `contents`, for reading past keys. Deltas are
    /// listed later, on demand.
    ///
    /// Fails if there is no such snapshot, or if the store has several clusters and no lineage `object` to select one.
    pub fn new(
        (store, keys): (Arc<dyn Store>, Keys),
        contents: &Contents,
        object: Option<&Lineage>,
        retention: &Rules,
        scratch: Utf8PathBuf,
    ) -> Result<Self, HistoryError> {
        // Without a lineage object, all snapshots must belong to one lineage.
        let mut lineages = contents.archives.iter().map(|listed| listed.archive.manifest.lineage);
        let sole_lineage = lineages.next().filter(|first| lineages.all(|other| other == *first));
        let lineage = object.map(|object| object.lineage).or(sole_lineage);

        let mut usable = lineage.map_or_default(|lineage| restorable_snapshots(contents, lineage, object));
        let agent_epoch = object.filter(|object| object.is_agent()).map(|object| object.epoch);
        usable.retain(|listed| agent_epoch.is_none_or(|epoch| listed.stream().epoch == epoch));
        usable.sort_by_key(|listed| (listed.stream(), listed.revision(), listed.archive.manifest.raft_index));
        let lineage = match lineage {
            Some(lineage) if !usable.is_empty() => lineage,
            _ => {
                let cause = contents.unreadable.last().map(|snapshot| snapshot.reason.clone());
                return Err(HistoryError::NoSnapshot { store: store.describe(), cause });
            }
        };

        // The backup that each epoch, past or current, was restored from.
        let past = object.iter().flat_map(|object| &object.history).map(|past| (past.epoch, past.source));
        let sources = past.chain(object.map(|object| (object.epoch, object.claim.source)));

        // Unreadable snapshots and the current epoch still show how far the cluster got. That keeps an older backup
        // from being taken for the latest state.
        let unreadable = contents.unreadable.iter().filter(|other| other.lineage.is_none_or(|id| id == lineage));
        let unreadable = unreadable.map(|snapshot| (snapshot.name.epoch, snapshot.name.revision));
        let inventory = Inventory {
            snapshots: usable.iter().copied().map(describe).collect(),
            sources: sources.filter_map(|(epoch, source)| Some((epoch, source?))).collect(),
            known_position: unreadable.chain(object.map(|object| (object.epoch, Revision(0)))).max(),
            retained_since: Timestamp::now().checked_sub(retention.keep_all_age()).unwrap_or(Timestamp::MIN),
            ..Inventory::default()
        };

        let snapshots = usable.iter().map(|listed| listed.archive.clone()).collect();
        Ok(Self {
            store,
            keys,
            lineage,
            agent_epoch,
            has_ended: false,
            scratch,
            snapshots,
            inventory,
            listed_after: END,
        })
    }

    /// Returns the last point that was backed up by `time`, or the latest one.
    pub async fn point_at(&mut self, time: Option<Timestamp>) -> Result<Point, HistoryError> {
        let snapshots = &self.inventory.snapshots;
        let early = snapshots.iter().take_while(|snapshot| time.is_none_or(|time| snapshot.time <= time)).count();
        // For a time, one more snapshot reveals a clock step shortly before the last one.
        let first = early.checked_sub(if time.is_some() { 2 } else { 1 });
        self.list_after(first.map_or(Revision(0), |first| snapshots[first].revision)).await?;

        let Some(time) = time else { return self.inventory.latest() };
        let point = self.inventory.point_at(time, Timestamp::now())?;
        if self.has_ended && time > point.time && self.inventory.latest().is_ok_and(|latest| latest == point) {
            let wanted = format!("{time:.0}, which is after the last backup of an ended epoch");
            return Err(HistoryError::NotCovered { wanted, nearest: vec![point] });
        }
        Ok(point)
    }

    /// Checks from the listing alone that the backups have the keys at a revision.
    pub async fn check_revision(&mut self, revision: Revision) -> Result<(), HistoryError> {
        let base = self.inventory.snapshots.iter().rfind(|snapshot| snapshot.revision <= revision).copied();
        if let Some(base) = base.filter(|base| base.revision < revision.min(self.listed_after)) {
            self.list(vec![(base.stream, base.revision, revision)]).await?;
            if self.inventory.bases(revision).is_err() {
                self.list_after(base.revision).await?;
            }
        }
        self.inventory.bases(revision).map(drop)
    }

    /// Adds to the inventory the names of all deltas that extend past revision `after`.
    ///
    /// A day of deltas fills 87 pages of a store listing, so the ranges between snapshots are listed concurrently.
    async fn list_after(&mut self, after: Revision) -> Result<(), HistoryError> {
        // Earlier calls have already listed everything after this revision.
        let until = self.listed_after;
        if after >= until {
            return Ok(());
        }

        // A stream has the deltas of one epoch. Epochs before the last snapshot up to `after` are irrelevant.
        let mut streams = self.inventory.streams();
        let base = self.inventory.snapshots.iter().rfind(|snapshot| snapshot.revision <= after);
        streams.retain(|stream| base.is_none_or(|base| *stream >= base.stream));

        // An empty range lists just one page. That shows where each stream's deltas begin, so that no request is spent
        // on snapshots whose deltas have expired.
        let first_pages = self.list(streams.into_iter().map(|stream| (stream, after, after)).collect()).await?;

        // Split the rest of each stream at the revisions of its snapshots.
        let mut ranges = Vec::new();
        for (stream, last) in first_pages {
            // Overlap by one revision: another writer's delta that also ends at `last` may be on the next page.
            let mut from = Revision(last.0 - 1);
            let snapshots = self.inventory.snapshots.iter().filter(|snapshot| snapshot.stream == stream);
            for to in snapshots.map(|snapshot| snapshot.revision.min(until)).chain([until]) {
                if to > from {
                    ranges.push((stream, from, to));
                    from = to;
                }
            }
        }

        self.list(ranges).await?;
        self.listed_after = after;
        Ok(())
    }

    /// Adds ranges of deltas to the inventory. Returns the last listed revision of each range that is not empty.
    async fn list(&mut self, ranges: Vec<(Stream, Revision, Revision)>) -> Result<Vec<(Stream, Revision)>, StoreError> {
        let (store, keys) = (self.store.clone(), self.keys.clone());
        let list = move |(stream, from, to)| {
            let (store, keys) = (store.clone(), keys.clone());
            async move {
                with_retries(StoreError::disposition, || delta::list_between(&*store, &keys, stream, from, to)).await
            }
        };
        let mut listings = stream::iter(ranges).map(list).buffer_unordered(CONCURRENT_LISTINGS);
        let mut ends = Vec::new();
        while let Some(deltas) = listings.try_next().await? {
            ends.extend(deltas.last_key_value().map(|(name, _)| (name.stream, name.last)));
            self.inventory.deltas.extend(deltas);
        }
        Ok(ends)
    }
}

/// Returns a lineage's verified snapshots, except those of a pause that has since ended.
pub fn restorable_snapshots<'a>(
    contents: &'a Contents,
    lineage: LineageId,
    object: Option<&Lineage>,
) -> Vec<&'a ListedSnapshot> {
    let is_restorable = |listed: &&ListedSnapshot| {
        let StoredSnapshot { id, manifest } = &listed.archive;
        let is_referenced = object.is_none_or(|object| object.referenced_snapshots().any(|other| other == *id));
        listed.verified.is_some() && manifest.lineage == lineage && (is_referenced || !manifest.sealed)
    };
    contents.archives.iter().filter(is_restorable).collect()
}

fn describe(listed: &ListedSnapshot) -> Snapshot {
    let StoredSnapshot { id, manifest } = &listed.archive;
    let compacted = match listed.verified.as_ref().map(|check| &check.outcome) {
        Some(Outcome::Sound(database)) => database.compact_revision,
        _ => listed.revision(),
    };
    let (stream, revision) = (listed.stream(), listed.revision());
    Snapshot {
        id: *id,
        stream,
        revision,
        compacted,
        raft_index: manifest.raft_index,
        is_final: manifest.sealed,
        time: manifest.created_at,
    }
}
