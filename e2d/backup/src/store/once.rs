//! Creates objects that have only one writer.

use super::{Condition, Disposition, Key, Store, StoreError};

/// Maximum number of times to read the object back after an ambiguous or conflicting write.
const MAX_REREADS: usize = 3;

/// Like [`put_once`], but replaces an object of up to `limit_bytes` that has other content.
pub(crate) async fn put_or_repair(
    store: &dyn Store,
    key: &Key,
    bytes: &[u8],
    limit_bytes: usize,
) -> Result<(), StoreError> {
    match store.get(key, limit_bytes).await? {
        None => put_once(store, key, bytes).await,
        Some(found) if found.bytes == bytes => Ok(()),
        Some(found) => store.put(key, bytes, Condition::Matches(found.version)).await.map(drop),
    }
}

/// Creates a small object that no other writer creates with different content. After a lost reply, reads the object to
/// learn whether the write took effect.
pub(crate) async fn put_once(store: &dyn Store, key: &Key, bytes: &[u8]) -> Result<(), StoreError> {
    let mut rereads = 0;
    loop {
        let Err(error) = store.put(key, bytes, Condition::Absent).await else { return Ok(()) };
        rereads += 1;
        if error.disposition() != Disposition::LookAgain || rereads > MAX_REREADS {
            return Err(error);
        }
        match store.get(key, bytes.len()).await {
            Ok(Some(found)) if found.bytes == bytes => return Ok(()),
            Ok(None) => {}
            // The content differs or cannot be read, so the write's error is the most useful one.
            Ok(Some(_)) | Err(_) => return Err(error),
        }
    }
}
