//! Finds snapshots in store listings, without reading any object.

use super::histories::may_be_in_history;
use crate::snapshot::{Part, SnapshotName};
use crate::store::{Entry, Key, Stamp, Store, StoreError, for_each_entry};
use e2d_core::state::branches::Branches;
use std::collections::BTreeMap;

/// Maximum number of unrecognized objects, and of Go e2d backups, that a listing keeps.
const MAX_OTHERS: usize = 1000;
/// The key prefix of Go e2d's objects: `etcd.snapshot`, `etcd.snapshot.<time>` and `etcd.snapshot.LATEST`.
pub(super) const LEGACY_PREFIX: &str = "etcd.snapshot";

/// Identifies one version of an object in a listing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ListedVersion {
    size_bytes: u64,
    stamp: Stamp,
}

/// The objects of one snapshot that a listing shows.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Parts {
    pub(super) data_bytes: Option<u64>,
    pub(super) manifest: Option<ListedVersion>,
    pub(super) key: Option<ListedVersion>,
    pub(super) check: Option<ListedVersion>,
}

impl Parts {
    fn add(&mut self, part: Part, entry: &Entry) {
        let state = ListedVersion { size_bytes: entry.size_bytes, stamp: entry.stamp };
        match part {
            // The catalogue tries to read data that the listing lacks, and reports why it cannot.
            Part::Data | Part::EncryptedData if entry.stamp == Stamp::ARCHIVED => {}
            Part::Data | Part::EncryptedData => self.data_bytes = Some(entry.size_bytes),
            Part::Manifest => self.manifest = Some(state),
            Part::Check => self.check = Some(state),
            Part::Key => self.key = Some(state),
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct SnapshotListing {
    /// Only the newest snapshots, up to the caller's limit.
    pub(super) named: BTreeMap<SnapshotName, Parts>,
    /// The number of older snapshots omitted.
    pub(super) left_out: usize,
    /// Unrecognized objects, up to 1000.
    pub(super) foreign: Vec<Key>,
}

/// Lists the snapshots under a key prefix. Returns the newest `keep` that are in the wanted history, and the newest
/// `keep` of the others.
pub(super) async fn snapshots(
    store: &dyn Store,
    prefix: &str,
    keep: usize,
    branches: &Branches,
) -> Result<SnapshotListing, StoreError> {
    let mut found = SnapshotListing::default();
    let mut others: BTreeMap<SnapshotName, Parts> = BTreeMap::new();

    for_each_entry(store, prefix, None, |entry| {
        match SnapshotName::parse(&entry.key) {
            Some((name, part)) if may_be_in_history(branches, store.selected_branch(), name) => {
                found.named.entry(name).or_default().add(part, &entry);
            }
            Some((name, part)) => others.entry(name).or_default().add(part, &entry),
            None if found.foreign.len() < MAX_OTHERS => found.foreign.push(entry.key),
            None => {}
        }

        // Keys sort like snapshot names, so all parts of the evicted snapshot have already been listed.
        if found.named.len() > keep {
            found.named.pop_first();
            found.left_out += 1;
        }
        if others.len() > keep {
            others.pop_first();
        }
    })
    .await?;

    found.named.append(&mut others);
    Ok(found)
}

pub(super) async fn legacy_backups(store: &dyn Store) -> Result<Vec<Entry>, StoreError> {
    let mut old = Vec::new();
    for_each_entry(store, LEGACY_PREFIX, None, |entry| {
        if old.len() < MAX_OTHERS {
            old.push(entry);
        }
    })
    .await?;
    Ok(old)
}
