//! The inventory of a backup store: snapshots, partial snapshots and objects written by other tools.
//!
//! Nothing is omitted silently (S2). An unreachable store or a failed listing is an error. A single unreadable
//! object, such as another user's file, does not fail the listing: its snapshot appears as unreadable or unverified,
//! with the reason. Corrupt, unsupported and incomplete snapshots are listed as such.
//!
//! [`Contents`] has only the live history of each epoch. [`Reader::other_histories`] has the remaining snapshots.

mod deltas;
mod histories;
mod list;
mod objects;
mod reader;

pub use reader::Reader;

use crate::branches;
use crate::delta::Stream;
use crate::keys::Keys;
use crate::snapshot::{Check, Drill, SnapshotName, StoredSnapshot};
use crate::store::{Entry, Key, Store, StoreError};
use e2d_core::base::id::{Epoch, LineageId, Revision, SnapshotId};
use e2d_core::observe::OtherBackups;
use objects::Objects;
use std::collections::BTreeMap;
use std::sync::Arc;

#[doc(hidden)]
pub use crate::compat::catalogue::*;

/// Maximum number of snapshots in one catalogue read. Retention keeps about 300.
pub(crate) const MAX_SNAPSHOTS: usize = 20_000;
/// Maximum number of unusable snapshots to skip when searching for the newest usable one.
const MAX_SKIPPED: usize = 16;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Contents {
    /// Snapshots with a valid manifest and data of the right size, sorted by ascending epoch and revision.
    pub archives: Vec<ListedSnapshot>,
    /// Snapshots that have a manifest but cannot be restored.
    pub damaged: Vec<DamagedSnapshot>,
    /// Snapshots that this version or this user cannot read. They may be intact.
    pub unreadable: Vec<UnreadableSnapshot>,
    /// Snapshots without a manifest: uploads in progress, or left by a crashed writer.
    pub incomplete: Vec<SnapshotName>,
    /// The number of older snapshots omitted because of the reader's limit.
    pub left_out: usize,
    /// Go e2d's backups, up to 1000.
    pub old: Vec<Entry>,
    /// Unrecognized objects under the snapshot prefix, up to 1000.
    pub foreign: Vec<Key>,
    /// The revisions that deltas cover, starting from the newest snapshots of the most recent etcd clusters.
    pub ways: BTreeMap<Stream, DeltaRange>,
    /// Whether the store has deltas but no snapshot.
    pub has_only_segments: bool,
}

/// A range of revisions that deltas cover without a gap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeltaRange {
    /// The revision of the snapshot that the range starts from.
    pub from: Revision,
    /// The last revision covered.
    pub reaches: Revision,
    /// When the last delta was written, in Unix time; `None` without deltas.
    pub written_at: Option<i64>,
}

/// A restorable snapshot and its verification status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedSnapshot {
    pub archive: StoredSnapshot,
    /// The latest verification result, if the snapshot passed it. `None` if there is none or a restore drill failed
    /// (S15).
    pub verified: Option<Check>,
    /// The latest restore drill of this snapshot.
    pub drill: Option<Drill>,
    /// The error, if a verification result exists but cannot be read. The snapshot then counts as unverified.
    pub unread: Option<String>,
}

impl ListedSnapshot {
    /// Returns the delta stream that continues this snapshot.
    #[must_use]
    pub fn stream(&self) -> Stream {
        Stream { epoch: self.archive.manifest.epoch, cluster: self.archive.manifest.cluster_id }
    }
}

/// A snapshot that has a manifest but cannot be restored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DamagedSnapshot {
    pub name: SnapshotName,
    /// The snapshot, if its manifest is valid. Such a snapshot can be verified again.
    pub archive: Option<Box<StoredSnapshot>>,
    pub reason: String,
}

/// A snapshot that this version or this user cannot read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnreadableSnapshot {
    pub name: SnapshotName,
    /// `None` if the manifest cannot be read either.
    pub lineage: Option<LineageId>,
    pub reason: String,
}

impl Contents {
    /// Classifies everything other than restorable snapshots: unusable or partial backups, Go e2d's backups, and
    /// unrecognized objects under the snapshot prefix.
    #[must_use]
    pub fn others(&self) -> OtherBackups {
        let unusable = self.damaged.iter().map(|damaged| damaged.name);
        let unusable =
            unusable.chain(self.unreadable.iter().map(|other| other.name)).chain(self.incomplete.iter().copied());
        let unusable = unusable.map(|name| if name.epoch == Epoch(0) { OtherBackups::Old } else { OtherBackups::Ours });
        let has_other_objects = !self.foreign.is_empty() || self.left_out > 0 || self.has_only_segments;
        let old = if self.old.is_empty() { OtherBackups::Nothing } else { OtherBackups::Old };
        unusable.max().unwrap_or_default().max(if has_other_objects { OtherBackups::Ours } else { old })
    }

    /// Returns the latest revision that can be restored from a snapshot and its deltas.
    ///
    /// Deltas are followed from the newest verified snapshot or, if a newer one is damaged, from the three newest
    /// remaining ones. For an older snapshot this returns the snapshot's own revision. The same holds for the snapshot
    /// of a sealed disk, because no delta follows it.
    #[must_use]
    pub fn reachable_revision(&self, listed: &ListedSnapshot) -> Revision {
        let own = listed.revision();
        if listed.archive.manifest.sealed {
            return own;
        }
        let range = self.ways.get(&listed.stream()).filter(|range| range.from <= own);
        range.map_or(own, |range| range.reaches.max(own))
    }

    #[must_use]
    pub fn find(&self, id: SnapshotId) -> Option<&ListedSnapshot> {
        self.archives.iter().find(|listed| listed.archive.id == id)
    }
}

/// Reads the catalogue once. Fetches each snapshot's manifest and verification result, 16 snapshots at a time, for the
/// newest 20,000 snapshots.
pub async fn read(store: &Arc<dyn Store>, keys: &Keys) -> Result<Contents, StoreError> {
    Reader::of_all(store.clone(), keys.clone()).read().await
}

/// Like [`read`], but lists neither the deltas nor Go e2d's backups.
pub async fn read_snapshots(store: &Arc<dyn Store>, keys: &Keys) -> Result<Contents, StoreError> {
    Reader::of_all(store.clone(), keys.clone()).snapshots().await
}

/// Returns the newest restorable snapshot of an epoch, verified or not, and this lineage's newer damaged ones, newest
/// first.
///
/// Skips up to 16 snapshots that are incomplete, damaged or from another lineage.
pub async fn newest(
    store: &dyn Store,
    keys: &Keys,
    lineage: LineageId,
    epoch: Epoch,
) -> Result<(Option<ListedSnapshot>, Vec<DamagedSnapshot>), StoreError> {
    let record = branches::read(store).await?;
    let found = list::snapshots(store, &SnapshotName::epoch_prefix(epoch), MAX_SKIPPED + 1, &record.branches).await?;
    let mut contents = Contents::default();
    let mut newest = None;
    for (name, parts) in found.named.iter().rev() {
        let mut objects = Objects::default();
        if let Some(wanted) = objects.pending_reads(parts) {
            objects = Objects::read(store, *name, wanted).await?;
        }
        objects.classify_into(&mut contents, keys, *name, parts);
        contents.keep_history(&record.branches, store.selected_branch());
        newest = contents.archives.pop().filter(|listed| listed.archive.manifest.lineage == lineage);
        if newest.is_some() {
            break;
        }
    }
    let is_ours = |damaged: &DamagedSnapshot| damaged.archive.as_ref().is_some_and(|of| of.manifest.lineage == lineage);
    Ok((newest, contents.damaged.into_iter().filter(is_ours).collect()))
}
