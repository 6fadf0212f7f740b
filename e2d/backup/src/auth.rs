//! Stores a lineage's [`AuthRecord`], which keeps a restore from turning etcd authentication off.
//!
//! The record is separate from the lineage object, because a node that etcd has locked out must still write it, and an
//! older e2d must not drop it.

use crate::catalogue::{Contents, ListedSnapshot};
use crate::snapshot::Outcome;
use crate::store::{Condition, Disposition, Key, Store, StoreError};
use e2d_core::base::id::{Epoch, LineageId, SnapshotId};
use e2d_core::state::auth::{AuthRecord, AuthState};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const PREFIX: &str = "auth/";
const MAX_BYTES: usize = 64 * 1024;
/// Retries of a write that raced with another node's.
const RETRIES: usize = 5;
/// The epoch that `decode` gives to a record that it cannot parse. Such a record counts as newer than every snapshot.
const UNKNOWN: Epoch = Epoch(u64::MAX);

fn key(lineage: LineageId) -> Key {
    Key::trusted(format!("{PREFIX}{lineage}.json"))
}

/// Fails closed: a record that cannot be parsed means that authentication is enabled.
fn decode(bytes: &[u8]) -> AuthRecord {
    let state = AuthState { revision: 0, enabled: true };
    serde_json::from_slice(bytes).unwrap_or(AuthRecord { epoch: UNKNOWN, state, allowed: BTreeSet::new() })
}

/// Reads the lineage's auth record. There is none if etcd authentication was never enabled.
pub async fn read(store: &dyn Store, lineage: LineageId) -> Result<Option<AuthRecord>, StoreError> {
    Ok(store.get(&key(lineage), MAX_BYTES).await?.map(|object| decode(&object.bytes)))
}

/// Saves an observed etcd auth state, unless the store has a later one. Returns whether the stored record changed.
pub async fn record(store: &dyn Store, lineage: LineageId, epoch: Epoch, state: AuthState) -> Result<bool, StoreError> {
    update(store, lineage, |stored| match stored {
        Some(stored) if stored.epoch == UNKNOWN => Some(AuthRecord { epoch, state, allowed: BTreeSet::new() }),
        stored => AuthRecord::advance(stored.as_ref(), epoch, state),
    })
    .await
}

/// Permits nodes to restore this snapshot even though that turns etcd authentication off.
pub async fn allow(store: &dyn Store, lineage: LineageId, snapshot: SnapshotId) -> Result<(), StoreError> {
    let allowed = |mut record: AuthRecord| record.allowed.insert(snapshot).then_some(record);
    update(store, lineage, |stored| stored.and_then(allowed)).await.map(drop)
}

/// Copies the lineage's auth record to a replica, unless the replica has a later one.
pub(crate) async fn copy(source: &dyn Store, replica: &dyn Store, lineage: LineageId) -> Result<(), StoreError> {
    let Some(record) = read(source, lineage).await? else { return Ok(()) };
    let order = |record: &AuthRecord| (record.epoch, record.state, record.allowed.len());
    let is_outdated =
        |stored: AuthRecord| stored != record && (stored.epoch == UNKNOWN || order(&stored) < order(&record));
    update(replica, lineage, |stored| stored.is_none_or(is_outdated).then(|| record.clone())).await.map(drop)
}

async fn update(
    store: &dyn Store,
    lineage: LineageId,
    change: impl Fn(Option<AuthRecord>) -> Option<AuthRecord>,
) -> Result<bool, StoreError> {
    let (key, mut retries) = (key(lineage), 0);
    loop {
        let stored = store.get(&key, MAX_BYTES).await?;
        let Some(next) = change(stored.as_ref().map(|object| decode(&object.bytes))) else { return Ok(false) };
        let condition = stored.map_or(Condition::Absent, |object| Condition::Matches(object.version));
        match store.put(&key, &serde_json::to_vec_pretty(&next).unwrap_or_default(), condition).await {
            Err(error) if error.disposition() == Disposition::LookAgain && retries < RETRIES => retries += 1,
            written => return written.map(|_| true),
        }
    }
}

/// Returns the auth state of each verified snapshot.
#[must_use]
pub fn states(contents: &Contents) -> BTreeMap<SnapshotId, AuthState> {
    let state = |listed: &ListedSnapshot| match &listed.verified.as_ref()?.outcome {
        Outcome::Sound(found) => Some((listed.archive.id, found.auth.unwrap_or_default())),
        Outcome::Damaged { .. } => None,
    };
    contents.archives.iter().filter_map(state).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::MemoryStore;

    #[tokio::test]
    async fn corrupt_auth_record_blocks_restores_until_a_node_rewrites_it() {
        let (store, lineage, off) = (MemoryStore::new(), LineageId(7), AuthState { revision: 5, enabled: false });
        store.insert(key(lineage), "{");
        assert!(read(&store, lineage).await.unwrap().unwrap().is_ahead_of(Epoch(9), off));
        assert!(record(&store, lineage, Epoch(1), off).await.unwrap());
        assert_eq!(read(&store, lineage).await.unwrap().unwrap().state, off);
    }

    #[test]
    fn auth_record_format_is_stable() {
        let record = decode(br#"{"epoch": 2, "state": {"revision": 4, "enabled": true}, "later": 1}"#);
        assert_eq!((record.epoch, record.state), (Epoch(2), AuthState { revision: 4, enabled: true }));
    }
}
