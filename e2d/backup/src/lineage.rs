//! Reads and conditionally writes the lineage object as bytes. `e2d_core` defines its content.
//!
//! Writes are not retried, because only the caller knows their intent. After [`StoreError::Conflict`] or
//! [`StoreError::Ambiguous`], the caller rereads the object and checks for its own nonce.

use crate::store::{Condition, Key, Object, Store, StoreError, Version};
use e2d_core::state::epoch_log::EpochLog;

pub const KEY: &str = "lineage";
/// Where a [replica](crate::replica) keeps its copy of the lineage object. No cluster can run on that copy.
pub const REPLICA_KEY: &str = "replica";
pub const MAX_BYTES: usize = 256 * 1024;
/// What an agent's replica has under [`KEY`]. Releases that predate replicas would otherwise take the store for one that
/// has lost its lineage object. They reject this format.
const REPLICA_GUARD: &[u8] = br#"{"format":101,"note":"a replica of the backups of e2d agent"}"#;

/// Reads the lineage object. `None` means that the store was reached and has none.
pub async fn read(store: &dyn Store) -> Result<Option<Object>, StoreError> {
    let object = store.get(&Key::trusted(KEY), MAX_BYTES).await?;
    Ok(object.filter(|object| object.bytes != REPLICA_GUARD))
}

/// Keeps every release of `e2d run` from using an agent's replica as its own store.
pub(crate) async fn guard_replica(store: &dyn Store) -> Result<(), StoreError> {
    if store.get(&Key::trusted(KEY), MAX_BYTES).await?.is_some() {
        return Ok(());
    }

    match write(store, REPLICA_GUARD, Condition::Absent).await {
        Ok(_) | Err(StoreError::Conflict { .. }) => Ok(()),
        Err(error) => Err(error),
    }
}

/// Reads a replica's copy of the lineage object. `None` means that the store is not a replica.
pub async fn read_copy(store: &dyn Store) -> Result<Option<Object>, StoreError> {
    store.get(&Key::trusted(REPLICA_KEY), MAX_BYTES).await
}

/// Reads the lineage object of a primary store, or else a replica's copy of it.
pub async fn read_original_or_copy(store: &dyn Store) -> Result<Option<Object>, StoreError> {
    match read(store).await? {
        None => read_copy(store).await,
        original => Ok(original),
    }
}

/// Reads when the epochs of an agent's store, or of its replica, began.
pub async fn read_epoch_log(store: &dyn Store) -> Result<EpochLog, StoreError> {
    Ok(read_original_or_copy(store).await?.map_or_default(|object| EpochLog::decode(&object.bytes)))
}

/// Writes the lineage object if the condition holds.
pub async fn write(store: &dyn Store, bytes: &[u8], condition: Condition) -> Result<Version, StoreError> {
    store.put(&Key::trusted(KEY), bytes, condition).await
}

/// Returns whether a lineage object is empty or ends early. Other invalid content may be another program's.
#[must_use]
pub fn is_truncated(bytes: &[u8]) -> bool {
    serde_json::from_slice::<serde::de::IgnoredAny>(bytes).is_err_and(|error| error.is_eof())
}
