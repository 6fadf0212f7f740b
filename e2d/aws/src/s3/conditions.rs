//! Checks that the server supports conditional writes.
//!
//! Only a rejected conditional write stops two nodes from bootstrapping two clusters (S1). A server without
//! `If-None-Match` and `If-Match` support ignores them and reports success, so they are tested once on a probe
//! object. The probe is sequential and cannot prove that the server handles races correctly.

use super::S3Store;
use crate::retry::retry_transient;
use e2d_backup::store::{Condition, StoreError, Version};
use std::hash::{BuildHasher as _, RandomState};
use std::time::{SystemTime, UNIX_EPOCH};

/// The name prefix of probe objects. A name that starts with a dot is not a valid store key, so listings omit it.
const PROBE_PREFIX: &str = ".probe";
/// The read limit for a probe object, which is always smaller.
const MAX_BYTES: usize = 16;
const NONEXISTENT_ETAG: &str = "\"00000000000000000000000000000000\"";

/// Tests conditional writes on a temporary object: two writes that the server must accept, and two that it must reject.
pub(super) async fn probe(store: &S3Store) -> Result<(), StoreError> {
    let key = probe_key();
    let first = put(store, &key, b"first", &Condition::Absent).await?;
    let mut is_enforced = true;
    for condition in [Condition::Absent, Condition::Matches(Version(NONEXISTENT_ETAG.to_owned()))] {
        match retry_transient(is_transient, || store.put_once(&key, b"never", &condition)).await {
            Err(StoreError::Conflict { .. }) => {}
            Ok(_) => is_enforced = false,
            Err(error) => return Err(error),
        }
    }
    let replaced = put(store, &key, b"second", &Condition::Matches(first)).await;
    // If the delete fails or is cancelled, it only leaves an unused six-byte object.
    let _ = store.delete_object(&key).await;
    if is_enforced {
        replaced?;
        tracing::info!(store = store.url(""), "S3 server supports conditional writes");
        return Ok(());
    }
    let why = "the S3 server ignores conditional writes (If-None-Match, If-Match), which e2d needs to prevent \
     split brain; use a server that supports them";
    Err(StoreError::Malformed { object: store.url(""), source: why.into() })
}

/// Writes the probe object, with retries. The object has no other writer, so a conflict may mean that an earlier
/// attempt succeeded.
async fn put(store: &S3Store, key: &str, bytes: &[u8], condition: &Condition) -> Result<Version, StoreError> {
    match retry_transient(is_transient, || store.put_once(key, bytes, condition)).await {
        Err(conflict @ StoreError::Conflict { .. }) => {
            let found = retry_transient(is_transient, || store.get_once(key, MAX_BYTES)).await?;
            found.filter(|found| found.bytes == bytes).map(|found| found.version).ok_or(conflict)
        }
        outcome => outcome,
    }
}

fn is_transient(error: &StoreError) -> bool {
    matches!(error, StoreError::Ambiguous { .. } | StoreError::Unreachable { .. })
}

/// Returns a unique key that store listings omit.
pub(super) fn probe_key() -> String {
    format!("{PROBE_PREFIX}-{}", unique_suffix())
}

/// Returns a suffix that is unique across processes and calls.
pub(super) fn unique_suffix() -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
    let random = RandomState::new().hash_one(now);
    format!("{now:032x}-{random:016x}")
}
