//! Applies deltas to a snapshot's database without running etcd.
//!
//! Records are written where etcd would write them, preserving revisions, versions and leases at any target revision.
//! The raft position and later compactions are not replayed; clients do not depend on them.

use super::reader::{CONCURRENCY, DeltaReader, Prefetch};
use super::{Chain, CheckedDelta, DeltaError, DeltaName, Packs, RevisionDigest, Stream, list_between, list_usable};
use crate::bolt::{BoltError, Extension, Tail};
use crate::checksum::KeyIndex;
use crate::database::{Database, DatabaseError, Lease, Position, Record};
use crate::disk_reserve::ReservedFile;
use crate::keys::Keys;
use crate::priority::in_current_job;
use crate::store::{Disposition, Store};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::Revision;
use e2d_support::code::Code;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read, Seek};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

const KEYSPACE: &[u8] = b"key";
const LEASES: &[u8] = b"lease";
/// Maximum total size of the decoded deltas that wait to be applied. A larger one waits alone.
const MAX_DECODED_BYTES: u32 = 4 << 20;

/// Deltas could not be applied. The caller must discard the database file.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// The deltas cannot currently be listed or read.
    #[error(transparent)]
    Segment(#[from] DeltaError),
    #[error("deltas cover revisions {from} to {reaches}, but not {wanted}; {}", gap_advice(*reaches, source.as_ref()))]
    Gap {
        /// The snapshot's revision.
        from: Revision,
        /// The last reachable revision.
        reaches: Revision,
        wanted: Revision,
        /// The error of the delta that would have continued the chain, if there is one.
        source: Option<DeltaError>,
    },
    #[error("cannot apply deltas to database {path}")]
    Database { path: Utf8PathBuf, source: DatabaseError },
}

/// A delta that cannot be read now, such as an archived one, is not lost.
fn gap_advice(reaches: Revision, cause: Option<&DeltaError>) -> String {
    let earlier = format!(
        "`e2d restore --revision {reaches}`, with --into or --cluster, to restore the latest reachable revision"
    );

    match cause {
        Some(DeltaError::Store { .. } | DeltaError::Key { .. }) => {
            format!("make the next delta readable and retry; only if that is impossible, run {earlier}")
        }
        _ => format!("run {earlier}"),
    }
}

impl ReplayError {
    /// Returns whether a delta is corrupt or has diverged, so that a retry cannot help.
    #[must_use]
    pub fn is_damage(&self) -> bool {
        matches!(self, Self::Gap { source: Some(cause), .. } if cause.is_damage())
    }

    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Segment(error) | Self::Gap { source: Some(error), .. } => error.disposition(),
            Self::Gap { source: None, .. } => Disposition::LookAgain,
            Self::Database { .. } => Disposition::Wait,
        }
    }
}

/// Applies a stream's deltas, up to revision `wanted`, to a database file without a SHA-256 trailer.
///
/// Returns the resulting revision: `wanted`, or the database's own if that is higher. `added_bytes` counts the
/// progress.
///
/// An unusable delta is skipped and another chain is tried from the current revision, because another writer may have
/// stored the same changes.
pub async fn replay(
    store: &Arc<dyn Store>,
    keys: &Keys,
    stream: Stream,
    database: &Utf8Path,
    wanted: Revision,
    added_bytes: &AtomicU64,
) -> Result<Revision, ReplayError> {
    let file = tokio::fs::File::options().read(true).write(true).open(database).await;
    let file =
        file.map_err(|error| ReplayError::Database { path: database.to_owned(), source: BoltError::Io(error).into() })?;
    replay_into(store, keys, stream, (file.into_std().await, database), wanted, Packs::Use, added_bytes).await
}

/// Applies a stream's deltas to an open etcd database file, up to revision `wanted`. Returns the resulting revision:
/// `wanted`, or the database's own if that is higher. `path` is used only in errors, and `added_bytes` counts the
/// progress.
///
/// Several writers may have stored the same revisions. So if a delta is unusable or diverges from the database, the
/// replay continues with another chain of deltas. It fails with [`ReplayError::Gap`] if none reaches `wanted`.
///
/// Leaves the disk reserve free, because etcd may be running on the same disk.
pub async fn replay_into(
    store: &Arc<dyn Store>,
    keys: &Keys,
    stream: Stream,
    database: (File, &Utf8Path),
    wanted: Revision,
    packs: Packs,
    added_bytes: &AtomicU64,
) -> Result<Revision, ReplayError> {
    let options = FetchOptions { packs, prefetch: Prefetch::Fast };
    let (file, path) = database;
    apply_to_file(store, keys, stream, (ReservedFile::new(file), path), wanted, options, added_bytes).await
}

/// Like [`replay_into`], but may use the disk reserve. For a node's own restore, during which its etcd is stopped.
pub async fn replay_using_reserve(
    store: &Arc<dyn Store>,
    keys: &Keys,
    stream: Stream,
    (file, path): (File, &Utf8Path),
    wanted: Revision,
    added_bytes: &AtomicU64,
) -> Result<Revision, ReplayError> {
    let options = FetchOptions { packs: Packs::Use, prefetch: Prefetch::Fast };
    apply_to_file(store, keys, stream, (ReservedFile::unlimited(file), path), wanted, options, added_bytes).await
}

/// Like [`replay_into`], but downloads only one pack ahead.
pub async fn replay_with_low_memory(
    store: &Arc<dyn Store>,
    keys: &Keys,
    stream: Stream,
    database: (File, &Utf8Path),
    wanted: Revision,
) -> Result<Revision, ReplayError> {
    let options = FetchOptions { packs: Packs::Use, prefetch: Prefetch::LowMemory };
    let (file, path) = database;
    apply_to_file(store, keys, stream, (ReservedFile::new(file), path), wanted, options, &AtomicU64::new(0)).await
}

async fn apply_to_file(
    store: &Arc<dyn Store>,
    keys: &Keys,
    stream: Stream,
    (file, path): (ReservedFile, &Utf8Path),
    wanted: Revision,
    options: FetchOptions,
    added_bytes: &AtomicU64,
) -> Result<Revision, ReplayError> {
    let failed = |source| ReplayError::Database { path: path.to_owned(), source };
    let replay = in_thread(move || DatabaseFile::open(file, wanted)).await.map_err(failed)?;
    if replay.is_complete() {
        return Ok(replay.revision());
    }

    let replay = apply_chains(store, keys, stream, (replay, path), options, added_bytes).await?;
    in_thread(move || replay.target.finish()).await.map_err(failed)?;
    Ok(wanted)
}

/// Applies deltas until the replay is complete. `path` is used only in errors.
pub(super) async fn apply_chains<T: Target>(
    store: &Arc<dyn Store>,
    keys: &Keys,
    stream: Stream,
    (mut replay, path): (Replay<T>, &Utf8Path),
    options: FetchOptions,
    added_bytes: &AtomicU64,
) -> Result<Replay<T>, ReplayError> {
    let failed = |source| ReplayError::Database { path: path.to_owned(), source };
    let (from, wanted) = (replay.revision(), replay.until);

    // Maps each delta to its size. To save requests, the listing stops at the first page that goes beyond `wanted`.
    let mut candidates = list_between(&**store, keys, stream, from, wanted).await.map_err(DeltaError::List)?;
    let mut is_fully_listed = candidates.keys().all(|name| name.last <= wanted);
    let mut last_error = None;
    let mut earlier_errors = Vec::new();

    loop {
        let Chain { segments: deltas, reaches } =
            Chain::find(candidates.keys().copied().collect(), replay.revision(), wanted);
        let has_gap = reaches < wanted;
        if has_gap && !is_fully_listed {
            // Deltas are listed by their last revision, so one that closes the gap may be on a later page.
            candidates = list_usable(&**store, keys, stream, from).await.map_err(DeltaError::List)?;
            candidates.retain(|name, _| {
                let mut errors = earlier_errors.iter().chain(&last_error);
                !errors.any(|error: &DeltaError| error.rules_out(name))
            });
            is_fully_listed = true;
            continue;
        }
        if has_gap {
            return Err(ReplayError::Gap { from, reaches, wanted, source: last_error });
        }

        // Download the chain while a blocking thread applies it. The thread hands `replay` back with its progress.
        let deltas = deltas.into_iter().map(|name| (name, candidates[&name])).collect();
        let (sender, receiver) = mpsc::channel(CONCURRENCY);
        let applying = in_thread(move || replay.add_all(receiver));
        let (fetched, applied) = tokio::join!(fetch(store, keys, deltas, options, sender, added_bytes), applying);
        let divergence;
        (replay, divergence) = applied.map_err(failed)?;
        let Some(error) = divergence.or(fetched.err()) else { return Ok(replay) };

        // Drop the deltas that the error shows to be unusable. If there are none, as when the store is unreachable,
        // another chain would not help.
        let count_before = candidates.len();
        candidates.retain(|name, _| !error.rules_out(name));
        if candidates.len() == count_before {
            return Err(error.into());
        }
        tracing::warn!(reason = %Code::DeltaSkipped, %error, "skipping unusable delta; trying another delta chain");
        earlier_errors.extend(last_error.replace(error));
    }
}

pub(super) async fn in_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, DatabaseError> + Send + 'static,
) -> Result<T, DatabaseError> {
    let join_failed = |error: tokio::task::JoinError| Err(BoltError::Io(error.into()).into());
    tokio::task::spawn_blocking(in_current_job(work)).await.unwrap_or_else(join_failed)
}

/// A decoded delta that is waiting to be applied.
pub(super) struct DecodedDelta {
    name: DeltaName,
    pub(super) checked: CheckedDelta,
    /// The delta's share of the memory budget, released once it is applied.
    permit: OwnedSemaphorePermit,
}

#[derive(Clone, Copy)]
pub(super) struct FetchOptions {
    pub(super) packs: Packs,
    pub(super) prefetch: Prefetch,
}

/// Downloads deltas concurrently, and sends them decoded and in order until one fails. Returns `Ok` early if the
/// receiver is dropped.
pub(super) async fn fetch(
    store: &Arc<dyn Store>,
    keys: &Keys,
    deltas: Vec<(DeltaName, u64)>,
    options: FetchOptions,
    sender: mpsc::Sender<DecodedDelta>,
    added_bytes: &AtomicU64,
) -> Result<(), DeltaError> {
    let memory = Arc::new(Semaphore::new(MAX_DECODED_BYTES as usize));
    let mut reader = DeltaReader::new(store, keys, &deltas, options.packs).await.with_prefetch(options.prefetch);
    while let Some((name, checked)) = reader.next_checked().await? {
        let bytes: usize = checked.delta.records.iter().map(|record| size_of::<Record>() + record.value.len()).sum();
        let taken = u32::try_from(bytes).unwrap_or(u32::MAX).min(MAX_DECODED_BYTES);
        let Ok(permit) = memory.clone().acquire_many_owned(taken).await else { return Ok(()) };
        if sender.send(DecodedDelta { name, checked, permit }).await.is_err() {
            return Ok(());
        }
        added_bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }
    Ok(())
}

/// Takes the changes of the deltas that continue a database's history.
pub(super) trait Target: Send + 'static {
    fn push(&mut self, record: &Record) -> Result<(), DatabaseError>;
    fn add_leases(&mut self, leases: &[Lease]);
}

/// A database file that is being extended.
struct DatabaseFile {
    file: Extension<ReservedFile>,
    keyspace: Tail,
    leases: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl DatabaseFile {
    fn open(file: ReservedFile, until: Revision) -> Result<Replay<Self>, DatabaseError> {
        let mut database = Database::open(file)?;
        let replay = Replay::after(&mut database, until)?;

        let mut file = Extension::new(database.into_bolt())?;
        let keyspace = file.begin_append(KEYSPACE)?;
        Ok(replay.writing_to(Self { file, keyspace, leases: BTreeMap::new() }))
    }

    /// Commits the applied records and leases.
    fn finish(mut self) -> Result<(), DatabaseError> {
        self.file.attach(KEYSPACE, self.keyspace)?;
        self.file.merge(LEASES, &self.leases)?;
        self.file.finish()?;
        Ok(())
    }
}

impl Target for DatabaseFile {
    fn push(&mut self, record: &Record) -> Result<(), DatabaseError> {
        Ok(self.file.push(&mut self.keyspace, &record.key(), &record.value)?)
    }

    fn add_leases(&mut self, leases: &[Lease]) {
        // A lease that no longer has keys simply expires after the restore.
        self.leases.extend(leases.iter().map(Lease::entry));
    }
}

/// A database's history, which deltas are being checked against and added to.
pub(super) struct Replay<T> {
    pub(super) target: T,
    /// The current revision and its digest.
    head: RevisionDigest,
    /// The current keys. Empty if no delta is needed.
    index: KeyIndex,
    until: Revision,
}

impl Replay<()> {
    /// Starts at a database's last revision.
    pub(super) fn after<R: Read + Seek>(database: &mut Database<R>, until: Revision) -> Result<Self, DatabaseError> {
        let (_, last) = database.revisions()?;
        let mut head = RevisionDigest::at(last);
        for record in database.since(last)? {
            head.add(&record?);
        }

        let index = if last < until { database.index_at(last)? } else { KeyIndex::default() };
        Ok(Self { target: (), head, index, until })
    }

    pub(super) fn writing_to<T>(self, target: T) -> Replay<T> {
        Replay { target, head: self.head, index: self.index, until: self.until }
    }
}

impl<T: Target> Replay<T> {
    pub(super) fn revision(&self) -> Revision {
        self.head.revision()
    }

    pub(super) fn is_complete(&self) -> bool {
        self.revision() >= self.until
    }

    /// Applies deltas until the channel closes or one diverges from the database. Returns that delta's error.
    fn add_all(
        mut self,
        mut deltas: mpsc::Receiver<DecodedDelta>,
    ) -> Result<(Self, Option<DeltaError>), DatabaseError> {
        while let Some(DecodedDelta { name, checked: decoded, permit: memory_permit }) = deltas.blocking_recv() {
            if !self.matches_history(&decoded) {
                let diverged = DeltaError::Parted { segment: name, at: self.head.revision() };
                return Ok((self, Some(diverged)));
            }
            self.add(&decoded)?;
            drop((decoded, memory_permit));
        }
        Ok((self, None))
    }

    /// Returns whether a delta has the database's checksum and digest for the database's current revision.
    fn matches_history(&self, checked: &CheckedDelta) -> bool {
        let at = self.head.revision();
        if checked.checksum_at(at).is_some_and(|stated| stated != self.index.checksum()) {
            return false;
        }

        let delta = &checked.delta;
        if delta.follows == at {
            return delta.joint == self.head.digest();
        }
        let mut theirs = RevisionDigest::at(at);
        delta.records.iter().filter(|record| record.position.revision == at).for_each(|record| theirs.add(record));
        theirs.digest() == self.head.digest()
    }

    fn add(&mut self, checked: &CheckedDelta) -> Result<(), DatabaseError> {
        let delta = &checked.delta;
        let (from, until) = (self.head.revision(), self.until);
        let is_new = |record: &&Record| record.position.revision > from && record.position.revision <= until;
        for record in delta.records.iter().filter(is_new) {
            self.head.add(record);
            record.apply_to(&mut self.index)?;
            self.target.push(record)?;
        }

        let revision = self.head.revision();
        if checked.checksum_at(revision).is_some_and(|stated| stated != self.index.checksum()) {
            let what = "the keys do not have the checksum that the delta states";
            return Err(DatabaseError::Record { position: Position { revision, change: 0 }, what });
        }

        self.target.add_leases(&delta.leases);
        Ok(())
    }
}
