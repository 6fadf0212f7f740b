//! Verifies a snapshot by downloading it and opening it as a database.
//!
//! The result is stored next to the manifest and replaced by each later check. `sound` means that the checksums
//! matched the stored bytes and every page and record was read (S15). An unreachable store or a full disk says
//! nothing about the snapshot, so it returns an error and stores no result.

use super::decode::Checksums;
use super::read::{FetchError, fetch_to_temp_with, fetch_with};
use super::temp_file::TempFile;
use super::unpack::Source;
use super::{Part, SnapshotName, StoredSnapshot};
use crate::checksum::Checksum;
use crate::database::{Database, DatabaseError, Facts};
use crate::keys::Keys;
use crate::store::{Condition, Disposition, Store, StoreError};
use camino::Utf8Path;
use e2d_core::base::id::{Epoch, NodeId, Nonce, Revision, SnapshotId};
use e2d_core::state::auth::AuthState;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::error::Error;
use std::sync::atomic::AtomicU64;

/// The only `.check` object format that this version reads and writes.
const FORMAT: u32 = 1;
/// Maximum size of a `.check` object.
pub(crate) const MAX_CHECK_BYTES: usize = 16 * 1024;
const MAX_REASON_CHARS: usize = 500;
/// Retries of a `.check` write that raced with another node's, or whose reply was lost.
const RETRIES: usize = 5;

/// The result of a snapshot's latest verification, stored as its `.check` object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    /// The format version, currently 1.
    pub format: u32,
    /// The ID of the snapshot that was checked.
    pub archive: SnapshotId,
    pub epoch: Epoch,
    /// Unique to each version of the object, as compare-and-swap requires.
    pub nonce: Nonce,
    /// The time on the verifying node's clock. Informational only.
    pub checked_at: Timestamp,
    /// The node that verified the snapshot.
    pub by: NodeId,
    #[serde(flatten)]
    pub outcome: Outcome,
    /// The latest restore drill of this snapshot. Later checks preserve it, because they test something else.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drill: Option<Drill>,
}

/// A `.check` object, which also has what the released [`Check`] cannot take.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct StoredCheck {
    #[serde(flatten)]
    pub(crate) check: Check,
    /// The checksum of a sound snapshot's keys. Older releases neither write nor keep it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) checksum: Option<Checksum>,
}

/// What reading a snapshot back has found.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Examined {
    pub outcome: Outcome,
    /// The checksum of a sound snapshot's keys.
    pub checksum: Option<Checksum>,
}

impl From<Outcome> for Examined {
    fn from(outcome: Outcome) -> Self {
        Self { outcome, checksum: None }
    }
}

/// A restore drill: the snapshot and its deltas were restored as a test, and compared with the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Drill {
    /// The time on the clock of the node that ran the drill. Informational only.
    pub ended_at: Timestamp,
    /// The node that ran the drill.
    pub by: NodeId,
    /// The revision that was restored.
    pub revision: Revision,
    #[serde(flatten)]
    pub result: DrillResult,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "result", rename_all = "lowercase")]
pub enum DrillResult {
    /// The restored etcd had the same data as the cluster at that revision.
    Equal(DrillTimings),
    /// The data differed or the restore failed. The snapshot does not count as verified.
    Failed { reason: String },
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrillTimings {
    /// Downloading the snapshot and the deltas.
    pub fetch_ms: u64,
    /// Building the data directory.
    pub restore_ms: u64,
    /// Starting etcd, until it served requests.
    pub start_ms: u64,
}

impl DrillTimings {
    #[must_use]
    pub fn total_ms(&self) -> u64 {
        self.fetch_ms.saturating_add(self.restore_ms).saturating_add(self.start_ms)
    }
}

impl Drill {
    #[must_use]
    pub fn failure_reason(&self) -> Option<&str> {
        match &self.result {
            DrillResult::Equal(_) => None,
            DrillResult::Failed { reason } => Some(reason),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "outcome", rename_all = "lowercase")]
pub enum Outcome {
    /// The snapshot is a valid database, at the manifest's revision or later.
    Sound(DatabaseSummary),
    /// The snapshot cannot be restored.
    Damaged { reason: String },
}

/// What verification read from a snapshot's database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseSummary {
    /// The exact revision. The manifest's is only a lower bound.
    pub revision: Revision,
    /// 0 if the database was never compacted.
    pub compact_revision: Revision,
    /// The number of live keys.
    pub keys: u64,
    /// The index of the last applied Raft entry.
    pub raft_index: u64,
    /// The term of the last applied Raft entry. etcd 3.4 does not store it.
    pub raft_term: Option<u64>,
    /// The database size, excluding free pages.
    pub in_use_bytes: u64,
    /// The state of etcd's auth store; `None` if an older e2d verified the snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auth: Option<AuthState>,
}

/// A snapshot could not be verified. No result was stored.
#[derive(Debug, thiserror::Error)]
pub enum CheckError {
    /// The download failed for a reason that does not indicate corruption.
    #[error("cannot verify the snapshot")]
    Fetch(#[source] FetchError),
    /// A local I/O error, which does not indicate corruption.
    #[error("cannot read the downloaded snapshot from local disk")]
    Scratch(#[source] DatabaseError),
    #[error("cannot save the verification result for {archive}")]
    Record { archive: SnapshotName, source: StoreError },
}

impl CheckError {
    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Fetch(error) => error.disposition(),
            Self::Scratch(_) => Disposition::Wait,
            Self::Record { source, .. } => source.disposition(),
        }
    }
}

/// Verifies a snapshot and stores the result.
///
/// The database is extracted to an unlinked file in `scratch`, usually without its values. A damaged one needs disk
/// space for a whole copy. A crash leaves nothing there. `nonce` must be fresh for each check.
pub async fn check(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    scratch: &Utf8Path,
    by: NodeId,
    nonce: Nonce,
    checked_at: Timestamp,
) -> Result<Check, CheckError> {
    let examined = examine(store, keys, snapshot, scratch).await?;
    record_examined(store, snapshot, examined, by, nonce, checked_at).await
}

/// Like [`check`], for a snapshot that the caller has just written, or copied from a verified one.
///
/// It skips the second SHA-256 of the database. The first was computed from the compressor's input, and the stored
/// data's SHA-256 and zstd's checksum of that same input show that the input is what comes back.
pub async fn check_written(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    scratch: &Utf8Path,
    by: NodeId,
    nonce: Nonce,
    checked_at: Timestamp,
) -> Result<Check, CheckError> {
    let examined = read_back_with(store, keys, snapshot, scratch, Checksums::StoredOnly).await?;
    record_examined(store, snapshot, examined, by, nonce, checked_at).await
}

/// Verifies a snapshot without storing the result, for callers with read-only access.
pub async fn read_back(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    scratch: &Utf8Path,
) -> Result<Outcome, CheckError> {
    Ok(examine(store, keys, snapshot, scratch).await?.outcome)
}

/// Like [`read_back`], with the checksum of the snapshot's keys.
pub async fn examine(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    scratch: &Utf8Path,
) -> Result<Examined, CheckError> {
    read_back_with(store, keys, snapshot, scratch, Checksums::Both).await
}

/// Returns the checksum that the verification of a snapshot has recorded.
pub async fn recorded_checksum(store: &dyn Store, snapshot: &StoredSnapshot) -> Result<Option<Checksum>, StoreError> {
    let object = store.get(&snapshot.name().key(Part::Check), MAX_CHECK_BYTES).await?;
    let stored = object.and_then(|object| StoredCheck::decode(&object.bytes));
    Ok(stored.filter(|stored| stored.check.archive == snapshot.id).and_then(|stored| stored.checksum))
}

async fn read_back_with(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    scratch: &Utf8Path,
    checksums: Checksums,
) -> Result<Examined, CheckError> {
    let claimed = snapshot.manifest.revision;
    let (options, read_bytes) = ((checksums, true), AtomicU64::new(0));

    // An abridged copy can prove that the database is valid. Anything else takes a second download, into a whole copy.
    let verified = match Box::pin(fetch_with(store, keys, snapshot, scratch, options, &read_bytes, read_abridged)).await
    {
        Ok(Some((facts, checksum))) => Ok(Ok(judge(facts, checksum, claimed))),
        Ok(None) => {
            let verify = move |temp_file| verify_database(temp_file, claimed);
            Box::pin(fetch_to_temp_with(store, keys, snapshot, scratch, options, &read_bytes, verify)).await
        }
        Err(error) => Err(error),
    };

    match verified {
        Ok(examined) => examined.map_err(CheckError::Scratch),
        Err(error) if error.is_damage() => Ok(damaged(&error).into()),
        Err(error) => Err(CheckError::Fetch(error)),
    }
}

/// Stores an outcome that [`read_back`] has just returned. An earlier drill result is preserved.
pub async fn record_check(
    store: &dyn Store,
    snapshot: &StoredSnapshot,
    outcome: Outcome,
    by: NodeId,
    nonce: Nonce,
    checked_at: Timestamp,
) -> Result<Check, CheckError> {
    record_examined(store, snapshot, outcome.into(), by, nonce, checked_at).await
}

/// Like [`record_check`], for the result of [`examine`].
pub async fn record_examined(
    store: &dyn Store,
    snapshot: &StoredSnapshot,
    Examined { outcome, checksum }: Examined,
    by: NodeId,
    nonce: Nonce,
    checked_at: Timestamp,
) -> Result<Check, CheckError> {
    let epoch = snapshot.manifest.epoch;
    let check = Check { format: FORMAT, archive: snapshot.id, epoch, nonce, checked_at, by, outcome, drill: None };

    let merge = |before: Option<StoredCheck>| {
        let earlier_checksum = before.as_ref().filter(|before| before.check.outcome == check.outcome);
        let checksum = checksum.or(earlier_checksum.and_then(|before| before.checksum));
        let drill = before.and_then(|before| before.check.drill);
        Some(StoredCheck { check: Check { drill, ..check.clone() }, checksum })
    };
    update_check(store, snapshot, merge).await.map(|written| written.unwrap_or(check))
}

/// Marks a snapshot as damaged, replacing any earlier check. Every catalogue reader sees it at its next read.
///
/// Call it only for an error that proves damage: see [`FetchError::is_damage`].
pub async fn mark_damaged(
    store: &dyn Store,
    snapshot: &StoredSnapshot,
    error: &(dyn Error + Sync),
    by: NodeId,
    nonce: Nonce,
    checked_at: Timestamp,
) -> Result<Check, CheckError> {
    let outcome = damaged(error);
    record_check(store, snapshot, outcome, by, nonce, checked_at).await
}

/// Adds a restore drill's result to a snapshot's verification result.
///
/// Returns `false`, and stores nothing, if the snapshot no longer has a verification result.
pub async fn record_drill(
    store: &dyn Store,
    snapshot: &StoredSnapshot,
    drill: &Drill,
    nonce: Nonce,
) -> Result<bool, CheckError> {
    let with_drill = |StoredCheck { check, checksum }| StoredCheck {
        check: Check { drill: Some(drill.clone()), nonce, ..check },
        checksum,
    };
    update_check(store, snapshot, |before| before.map(with_drill)).await.map(|written| written.is_some())
}

fn read_abridged(source: Source) -> Result<Option<(Facts, Checksum)>, FetchError> {
    source.read_abridged(|_, _| false, |mut database| database.facts_and_checksum().ok())
}

fn verify_database(mut temp_file: TempFile, claimed: Revision) -> Result<Examined, DatabaseError> {
    match Database::open(temp_file.file()).and_then(|mut database| database.facts_and_checksum()) {
        Ok((facts, checksum)) => Ok(judge(facts, checksum, claimed)),
        Err(error @ DatabaseError::Bolt(crate::bolt::BoltError::Io(_))) => Err(error),
        Err(error) => Ok(damaged(&error).into()),
    }
}

/// Holds a valid database against the revision that its manifest has `claimed`.
fn judge(facts: Facts, checksum: Checksum, claimed: Revision) -> Examined {
    if facts.revision < claimed {
        let reason = format!("revision mismatch: database has {}, manifest has {claimed}", facts.revision);
        return Outcome::Damaged { reason }.into();
    }
    Examined { outcome: Outcome::Sound(facts.into()), checksum: Some(checksum) }
}

impl From<Facts> for DatabaseSummary {
    fn from(facts: Facts) -> Self {
        Self {
            revision: facts.revision,
            compact_revision: facts.compact_revision,
            keys: facts.keys,
            raft_index: facts.raft_index,
            raft_term: facts.raft_term,
            in_use_bytes: facts.in_use_bytes,
            auth: Some(AuthState { revision: facts.auth_revision, enabled: facts.auth_enabled }),
        }
    }
}

fn damaged(error: &dyn Error) -> Outcome {
    Outcome::Damaged { reason: truncate_reason(&e2d_support::error::chain(error)) }
}

/// Limits the length of a reason, which may come from an untrusted object.
pub(crate) fn truncate_reason(reason: &str) -> String {
    reason.chars().take(MAX_REASON_CHARS).collect()
}

impl StoredCheck {
    /// Parses a `.check` object. Returns `None` if it is invalid or has an unsupported format, so that it is ignored.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        if bytes.len() > MAX_CHECK_BYTES {
            return None;
        }
        serde_json::from_slice(bytes).ok().filter(|stored: &Self| stored.check.format == FORMAT)
    }

    fn encode(&self) -> Vec<u8> {
        let mut bytes = serde_json::to_vec_pretty(self).unwrap_or_default();
        bytes.push(b'\n');
        bytes
    }
}

/// Updates a snapshot's verification result, its `.check` object, by compare-and-swap, and returns the stored value.
///
/// `update` receives the current value, unless that is missing, invalid or another snapshot's. If it returns `None`,
/// nothing is written and the result is `None`. Of two concurrent checks, the later write wins.
async fn update_check(
    store: &dyn Store,
    snapshot: &StoredSnapshot,
    update: impl Fn(Option<StoredCheck>) -> Option<StoredCheck>,
) -> Result<Option<Check>, CheckError> {
    let name = snapshot.name();
    let key = name.key(Part::Check);
    let failed = |source| CheckError::Record { archive: name, source };

    let mut attempts = 0;
    loop {
        let object = store.get(&key, MAX_CHECK_BYTES).await.map_err(failed)?;
        let stored = object.as_ref().and_then(|object| StoredCheck::decode(&object.bytes));
        let current = stored.filter(|stored| stored.check.archive == snapshot.id);
        let Some(updated) = update(current) else { return Ok(None) };

        let bytes = updated.encode();
        let check = updated.check;
        let condition = match object {
            Some(object) if object.bytes == bytes => return Ok(Some(check)),
            Some(object) => Condition::Matches(object.version),
            None => Condition::Absent,
        };

        match store.put(&key, &bytes, condition).await {
            Ok(_) => return Ok(Some(check)),
            // Another writer came first, or it is unknown whether the write took effect.
            Err(error) if error.disposition() == Disposition::LookAgain && attempts < RETRIES => attempts += 1,
            Err(error) => return Err(failed(error)),
        }
    }
}
