//! Finds out whether and how the server supports conditional writes.
//!
//! Only a rejected conditional write stops two nodes from bootstrapping two clusters (S1). A server without
//! `If-None-Match` and `If-Match` support ignores them and reports success, so they are tested once on a probe
//! object. The probe is sequential and cannot prove that the server handles races correctly.

use super::S3Store;
use super::error::not_implemented;
use crate::retry::retry_transient;
use e2d_backup::store::{Condition, StoreError, Version};
use e2d_core::base::code::Code;
use std::hash::{BuildHasher as _, RandomState};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::sync::Mutex;
use tokio::time::Instant;

/// The name prefix of probe objects. A name that starts with a dot is not a valid store key, so listings omit it.
pub(super) const PROBE_PREFIX: &str = ".probe";
/// The read limit for a probe object, which is always smaller.
const MAX_BYTES: usize = 16;
const NONEXISTENT_ETAG: &str = "\"00000000000000000000000000000000\"";
/// The first and the longest delay before an unsuitable server is probed again.
const MIN_RETRY_DELAY: Duration = Duration::from_secs(2);
const MAX_RETRY_DELAY: Duration = Duration::from_mins(5);

/// How a suitable server differs from S3.
#[derive(Clone, Copy, Default)]
pub(super) struct Dialect {
    /// It matches an `ETag` only without its quotes, as Ceph does.
    needs_bare_etags: bool,
    /// It accepts `If-Match` on a missing object, as older versions of `MinIO` do.
    pub(super) recreates_missing: bool,
}

impl Dialect {
    pub(super) fn translate(self, condition: Condition) -> Condition {
        match condition {
            Condition::Matches(Version(etag)) if self.needs_bare_etags => {
                Condition::Matches(Version(etag.trim_matches('"').to_owned()))
            }
            other => other,
        }
    }
}

/// The result of the last probe.
#[derive(Default)]
pub(super) struct Support(Mutex<Option<Result<Dialect, Refusal>>>);

struct Refusal {
    why: Unsuitable,
    at: Instant,
    delay: Duration,
}

#[derive(Clone, Debug, thiserror::Error)]
#[error(
    "the S3 server does not support conditional writes (If-None-Match, If-Match): {0}; e2d needs them to prevent \
     split brain, so use another server"
)]
struct Unsuitable(String);

enum ProbeError {
    Unsuitable(Unsuitable),
    /// The server rejected a write whose condition held.
    Rejected,
    /// The probe showed nothing.
    Store(StoreError),
}

impl From<StoreError> for ProbeError {
    fn from(error: StoreError) -> Self {
        match not_implemented(&error) {
            Some(response) => Self::Unsuitable(Unsuitable(response)),
            None => Self::Store(error),
        }
    }
}

impl Support {
    /// Probes the server unless the answer is known. It never fails with a conflict, which would look like a lost race.
    pub(super) async fn dialect(&self, store: &S3Store) -> Result<Dialect, StoreError> {
        let refuse = |why: Unsuitable| StoreError::Malformed { object: store.url(""), source: why.into() };
        let mut known = self.0.lock().await;

        let delay = match &*known {
            Some(Ok(dialect)) => return Ok(*dialect),
            Some(Err(refusal)) if refusal.at.elapsed() < refusal.delay => return Err(refuse(refusal.why.clone())),
            Some(Err(refusal)) => MAX_RETRY_DELAY.min(refusal.delay * 2),
            None => MIN_RETRY_DELAY,
        };

        let why = match find_dialect(store).await {
            Ok(dialect) => {
                *known = Some(Ok(dialect));
                return Ok(dialect);
            }
            Err(ProbeError::Store(error)) => return Err(error),
            Err(ProbeError::Unsuitable(why)) => why,
            Err(ProbeError::Rejected) => Unsuitable("it rejects a write whose condition holds".into()),
        };
        if known.is_none() {
            tracing::warn!(store = store.url(""), reason = %Code::StoreInvalid, error = %why, "cannot write backups");
        }

        *known = Some(Err(Refusal { why: why.clone(), at: Instant::now(), delay }));
        Err(refuse(why))
    }
}

async fn find_dialect(store: &S3Store) -> Result<Dialect, ProbeError> {
    let mut dialect = Dialect::default();
    match probe(store, dialect).await {
        Err(ProbeError::Rejected) => {
            dialect.needs_bare_etags = true;
            probe(store, dialect).await?;
        }
        other => other?,
    }
    dialect.recreates_missing = recreates_missing(store, dialect).await?;

    let Dialect { needs_bare_etags, recreates_missing } = dialect;
    tracing::info!(store = store.url(""), needs_bare_etags, recreates_missing, "S3 server supports conditional writes");
    Ok(dialect)
}

/// Tests conditional writes on a temporary object.
async fn probe(store: &S3Store, dialect: Dialect) -> Result<(), ProbeError> {
    let key = probe_key();
    let first = put(store, &key, b"first", &Condition::Absent).await?;
    let result = test_conditions(store, dialect, &key, first).await;

    // If the delete fails or is cancelled, it only leaves an unused six-byte object.
    let _ = store.delete_object(&key).await;
    result
}

/// Sends two writes that the server must reject, and one that it must accept.
async fn test_conditions(store: &S3Store, dialect: Dialect, key: &str, version: Version) -> Result<(), ProbeError> {
    for condition in [Condition::Absent, wrong_version(dialect)] {
        match retry_transient(is_transient, || store.put_once(key, b"never", &condition)).await {
            Err(StoreError::Conflict { .. }) => {}
            Ok(_) => return Err(ProbeError::Unsuitable(Unsuitable("it ignores them".into()))),
            Err(error) => return Err(error.into()),
        }
    }

    put(store, key, b"second", &dialect.translate(Condition::Matches(version))).await.map(drop)
}

async fn recreates_missing(store: &S3Store, dialect: Dialect) -> Result<bool, ProbeError> {
    let (key, condition) = (probe_key(), wrong_version(dialect));

    match retry_transient(is_transient, || store.put_once(&key, b"never", &condition)).await {
        Ok(_) => {
            let _ = store.delete_object(&key).await;
            Ok(true)
        }
        Err(error) if is_transient(&error) => Err(ProbeError::Store(error)),
        Err(_) => Ok(false),
    }
}

fn wrong_version(dialect: Dialect) -> Condition {
    dialect.translate(Condition::Matches(Version(NONEXISTENT_ETAG.to_owned())))
}

/// Writes the probe object, with retries. The object has no other writer, so a conflict may mean that an earlier
/// attempt succeeded.
async fn put(store: &S3Store, key: &str, bytes: &[u8], condition: &Condition) -> Result<Version, ProbeError> {
    match retry_transient(is_transient, || store.put_once(key, bytes, condition)).await {
        Err(StoreError::Conflict { .. }) => {
            let found = retry_transient(is_transient, || store.get_once(key, MAX_BYTES)).await?;
            found.filter(|found| found.bytes == bytes).map(|found| found.version).ok_or(ProbeError::Rejected)
        }
        outcome => Ok(outcome?),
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
