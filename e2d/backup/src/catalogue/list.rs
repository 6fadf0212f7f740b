//! Finds snapshots in store listings, without reading any object.

use crate::archive::{ArchiveName, Part};
use crate::store::{Entry, Key, Stamp, Store, StoreError, each};
use std::collections::BTreeMap;

/// The most names of other objects that are kept.
const MAX_OTHERS: usize = 1000;
/// How the keys of the program before begin: `etcd.snapshot`, `etcd.snapshot.<time>`,
/// `etcd.snapshot.LATEST`.
pub(super) const OLD: &str = "etcd.snapshot";

/// One state of one object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct State {
    size_bytes: u64,
    stamp: Stamp,
}

/// What lists show of one archive.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Parts {
    /// The data's size.
    pub(super) data_bytes: Option<u64>,
    pub(super) manifest: Option<State>,
    pub(super) key: Option<State>,
    pub(super) check: Option<State>,
}

impl Parts {
    fn add(&mut self, part: Part, entry: &Entry) {
        let state = State { size_bytes: entry.size_bytes, stamp: entry.stamp };
        match part {
            Part::Data | Part::EncryptedData => self.data_bytes = Some(entry.size_bytes),
            Part::Manifest => self.manifest = Some(state),
            Part::Check => self.check = Some(state),
            Part::Key => self.key = Some(state),
        }
    }
}

/// The folder of archives.
#[derive(Debug, Default)]
pub(super) struct Archives {
    /// The newest.
    pub(super) named: BTreeMap<ArchiveName, Parts>,
    /// How many there are besides, all of them older.
    pub(super) left_out: usize,
    /// Other objects in it. At most 1000 are named.
    pub(super) foreign: Vec<Key>,
}

/// Lists archives whose keys begin like this, and keeps the newest `keep`.
pub(super) async fn archives(store: &dyn Store, prefix: &str, keep: usize) -> Result<Archives, StoreError> {
    let mut found = Archives::default();
    each(store, prefix, None, |entry| {
        match ArchiveName::parse(&entry.key) {
            Some((name, part)) => found.named.entry(name).or_default().add(part, &entry),
            None if found.foreign.len() < MAX_OTHERS => found.foreign.push(entry.key),
            None => {}
        }
        // Keys come in the order of names, so what goes is complete.
        if found.named.len() > keep {
            found.named.pop_first();
            found.left_out += 1;
        }
    })
    .await?;
    Ok(found)
}

/// Lists backups of the program before.
pub(super) async fn old(store: &dyn Store) -> Result<Vec<Entry>, StoreError> {
    let mut old = Vec::new();
    each(store, OLD, None, |entry| {
        if old.len() < MAX_OTHERS {
            old.push(entry);
        }
    })
    .await?;
    Ok(old)
}
