//! Checks that the server supports conditional writes.
//!
//! Only a rejected conditional write stops two nodes from bootstrapping two clusters (S1). A server without
//! `If-None-Match` and `If-Match` support ignores them and reports success, so they are tested once on a probe
//! object. The probe is sequential and cannot prove that the server handles races correctly.

use super::S3Store;
use crate::retry::retry;
use e2d_backup::store::{Condition, StoreError, Version};
use std::hash::{BuildHasher as _, RandomState};
use std::time::{SystemTime, UNIX_EPOCH};

/// How these objects are called. A name that begins with a dot is no key, so that no list of the store shows it.
const NAME: &str = ".probe";
/// More than a probe object ever holds.
const MAX_BYTES: usize = 16;
/// The version of no object.
const STRANGE: &str = "\"00000000000000000000000000000000\"";

/// Writes an object that nobody reads: twice as the server has to let it, and twice as it must not.
pub(super) async fn probe(store: &S3Store) -> Result<(), StoreError> {
    let key = probe_key();
    let first = put(store, &key, b"first", &Condition::Absent).await?;
    let mut kept = true;
    for condition in [Condition::Absent, Condition::Matches(Version(STRANGE.to_owned()))] {
        match retry(is_transient, || store.put_at_once(&key, b"never", &condition)).await {
            Err(StoreError::Conflict { .. }) => {}
            Ok(_) => kept = false,
            Err(error) => return Err(error),
        }
    }
    let replaced = put(store, &key, b"second", &Condition::Matches(first)).await;
    // Should this fail, or nobody wait for it, six bytes are left that nobody reads.
    let _ = store.delete_at_once(&key).await;
    if kept {
        replaced?;
        tracing::info!(store = store.url(""), "S3 server supports conditional writes");
        return Ok(());
    }
    let why = "the S3 server ignores conditional writes (If-None-Match, If-Match), which e2d needs to prevent \
     split brain; use a server that supports them";
    Err(StoreError::Malformed { object: store.url(""), source: why.into() })
}

/// Writes the probe object, with retries. It has no other writer, so a conflict may mean that an earlier attempt succeeded.
async fn put(store: &S3Store, key: &str, bytes: &[u8], condition: &Condition) -> Result<Version, StoreError> {
    match retry(is_transient, || store.put_at_once(key, bytes, condition)).await {
        Err(conflict @ StoreError::Conflict { .. }) => {
            let found = retry(is_transient, || store.get_once(key, MAX_BYTES)).await?;
            found.filter(|found| found.bytes == bytes).map(|found| found.version).ok_or(conflict)
        }
        outcome => outcome,
    }
}

fn is_transient(error: &StoreError) -> bool {
    matches!(error, StoreError::Ambiguous { .. } | StoreError::Unreachable { .. })
}

/// A new key that no listing of the store shows.
pub(super) fn probe_key() -> String {
    format!("{NAME}-{}", unique())
}

/// What no other process makes at the same time, and this one never again.
pub(super) fn unique() -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
    let random = RandomState::new().hash_one(now);
    format!("{now:032x}-{random:016x}")
}
