//! Applies deltas to a snapshot's database without running etcd.
//!
//! Records are written where etcd would write them, preserving revisions, versions and leases at any target revision.
//! The raft position and later compactions are not replayed; clients do not depend on them.

use super::content::{decode, download};
use super::{Chain, Delta, DeltaError, DeltaName, RevisionDigest, Stream, list_usable};
use crate::bolt::{BoltError, Extension, Tail};
use crate::database::{Database, DatabaseError, Lease, Record};
use crate::keys::{DataKey, KeyError, Keys};
use crate::store::{Disposition, Store, StoreError, with_retries};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::{Nonce, Revision};
use e2d_support::code::Code;
use std::collections::{BTreeMap, HashMap};
use std::fs::File;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinSet;

/// Maximum number of concurrent delta downloads.
pub(super) const CONCURRENCY: usize = 16;
/// Maximum total stored size of concurrent downloads. The same limit applies to decoded deltas that wait to be applied
/// while the next is decoded. In both cases, a larger delta is handled alone.
const MAX_BUFFERED_BYTES: u32 = 32 * 1024 * 1024;
const KEYSPACE: &[u8] = b"key";
const LEASES: &[u8] = b"lease";

/// Deltas could not be applied. The caller must discard the database file.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// The deltas cannot currently be listed or read.
    #[error(transparent)]
    Segment(#[from] DeltaError),
    #[error(
        "deltas cover revisions {from} to {reaches}, but not {wanted}; run `e2d restore --revision \
         {reaches}` to restore the latest reachable revision"
    )]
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
    let failed = |source| ReplayError::Database { path: database.to_owned(), source };
    let path = database.to_owned();
    let mut replay = in_thread(move || Replay::open(&path, wanted)).await.map_err(failed)?;
    let from = replay.head.revision();
    if from >= wanted {
        return Ok(from);
    }
    let mut sizes = list_usable(&**store, keys, stream, from).await.map_err(DeltaError::List)?;
    let mut last_error = None;
    loop {
        let Chain { segments: deltas, reaches } =
            Chain::find(sizes.keys().copied().collect(), replay.head.revision(), wanted);
        if reaches < wanted {
            return Err(ReplayError::Gap { from, reaches, wanted, source: last_error });
        }
        let deltas = deltas.into_iter().map(|name| (name, sizes[&name])).collect();
        let (sender, receiver) = mpsc::channel(CONCURRENCY);
        let adding = in_thread(move || replay.add_all(receiver));
        let (fetched, added) = tokio::join!(fetch(store, keys, deltas, sender, added_bytes), adding);
        let diverged;
        (replay, diverged) = added.map_err(failed)?;
        let Some(error) = diverged.or(fetched.err()) else { break };
        let known = sizes.len();
        sizes.retain(|name, _| !error.rules_out(name));
        if sizes.len() == known {
            return Err(error.into());
        }
        tracing::warn!(reason = %Code::DeltaSkipped, %error, "skipping unusable delta; trying another delta chain");
        last_error = Some(error);
    }
    in_thread(move || replay.finish()).await.map_err(failed)?;
    Ok(wanted)
}

pub(super) async fn in_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, DatabaseError> + Send + 'static,
) -> Result<T, DatabaseError> {
    let join_failed = |error: tokio::task::JoinError| Err(BoltError::Io(error.into()).into());
    tokio::task::spawn_blocking(work).await.unwrap_or_else(join_failed)
}

/// A decoded delta that is waiting to be applied.
pub(super) struct DecodedDelta {
    name: DeltaName,
    pub(super) delta: Delta,
    /// The delta's share of the memory budget, released once it is applied.
    permit: OwnedSemaphorePermit,
}

/// Returns the exclusive end of the range of deltas to prefetch while waiting for the one at index `next`.
fn prefetch_end(deltas: &[(DeltaName, u64)], next: usize) -> usize {
    let mut bytes = 0_u64;
    let fits = |(_, size_bytes): &&(DeltaName, u64)| {
        bytes = bytes.saturating_add(*size_bytes);
        bytes <= MAX_BUFFERED_BYTES.into()
    };
    next + deltas[next..].iter().take(CONCURRENCY).take_while(fits).count().max(1)
}

/// Decides whether to retry a download. An error specific to the object, such as a disk read error, is not retried,
/// because another chain may bypass that delta.
fn download_disposition(error: &DeltaError) -> Disposition {
    match error {
        DeltaError::Store { source, .. } if source.is_object_specific() => Disposition::Fatal,
        error => error.disposition(),
    }
}

/// Downloads deltas concurrently, and sends them decoded and in order until one fails. Returns `Ok` early if the
/// receiver is dropped.
pub(super) async fn fetch(
    store: &Arc<dyn Store>,
    keys: &Keys,
    deltas: Vec<(DeltaName, u64)>,
    sender: mpsc::Sender<DecodedDelta>,
    added_bytes: &AtomicU64,
) -> Result<(), DeltaError> {
    let mut data_keys: HashMap<Nonce, Arc<DataKey>> = HashMap::new();
    let memory = Arc::new(Semaphore::new(MAX_BUFFERED_BYTES as usize));
    let mut readers = JoinSet::new();
    let (mut started, mut downloaded) = (0, BTreeMap::new());
    for (next, (name, _)) in deltas.iter().copied().enumerate() {
        while started < prefetch_end(&deltas, next) {
            let (at, (name, _), store) = (started, deltas[started], store.clone());
            readers.spawn(async move { (at, with_retries(download_disposition, || download(&*store, name)).await) });
            started += 1;
        }
        let task_failed = |why: String| {
            let source = StoreError::Unreachable { object: store.describe(), source: why.into() };
            DeltaError::Store { segment: name, source }
        };
        let stored = loop {
            if let Some(stored) = downloaded.remove(&next) {
                break stored?;
            }
            match readers.join_next().await {
                Some(Ok((at, stored))) => downloaded.insert(at, stored),
                ended => return Err(task_failed(format!("download task exited unexpectedly: {ended:?}"))),
            };
        };
        let key = match data_keys.get(&name.writer) {
            _ if !name.encrypted => None,
            Some(key) => Some(key.clone()),
            None => {
                let location = name.stream.key_location(name.writer);
                let found = with_retries(KeyError::disposition, || keys.load_data_key(&**store, &location)).await;
                let key = Arc::new(found.map_err(|source| DeltaError::Key { segment: name, source })?);
                data_keys.insert(name.writer, key.clone());
                Some(key)
            }
        };
        let opened = tokio::task::spawn_blocking(move || decode(&stored, &name, key.as_deref())).await;
        let delta = opened.map_err(|error| task_failed(error.to_string()))?;
        let delta = delta.map_err(|what| DeltaError::Damaged { segment: name, what })?;
        let bytes: usize = delta.records.iter().map(|record| size_of::<Record>() + record.value.len()).sum();
        let taken = u32::try_from(bytes).unwrap_or(u32::MAX).min(MAX_BUFFERED_BYTES);
        let Ok(permit) = memory.clone().acquire_many_owned(taken).await else { return Ok(()) };
        if sender.send(DecodedDelta { name, delta, permit }).await.is_err() {
            return Ok(());
        }
        added_bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }
    Ok(())
}

/// A database that deltas are being applied to.
struct Replay {
    file: Extension<File>,
    keyspace: Tail,
    leases: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The database's current revision and its digest.
    head: RevisionDigest,
    until: Revision,
}

impl Replay {
    fn open(path: &Utf8Path, until: Revision) -> Result<Self, DatabaseError> {
        let file = File::options().read(true).write(true).open(path).map_err(BoltError::Io)?;
        let mut database = Database::open(file)?;
        let (_, last) = database.revisions()?;
        let mut head = RevisionDigest::at(last);
        for record in database.since(last)? {
            head.add(&record?);
        }
        let mut file = Extension::new(database.into_bolt())?;
        let keyspace = file.begin_append(KEYSPACE)?;
        Ok(Self { file, keyspace, leases: BTreeMap::new(), head, until })
    }

    /// Applies deltas until the channel closes or one diverges from the database. Returns that delta's error.
    fn add_all(
        mut self,
        mut deltas: mpsc::Receiver<DecodedDelta>,
    ) -> Result<(Self, Option<DeltaError>), DatabaseError> {
        while let Some(DecodedDelta { name, delta: decoded, permit: memory_permit }) = deltas.blocking_recv() {
            if !self.matches_history(&decoded) {
                let diverged = DeltaError::Parted { segment: name, at: self.head.revision() };
                return Ok((self, Some(diverged)));
            }
            self.add(&decoded)?;
            drop((decoded, memory_permit));
        }
        Ok((self, None))
    }

    /// Commits the applied records and leases.
    fn finish(mut self) -> Result<(), DatabaseError> {
        self.file.attach(KEYSPACE, self.keyspace)?;
        self.file.merge(LEASES, &self.leases)?;
        self.file.finish()?;
        Ok(())
    }

    /// Returns whether a delta has the same digest as the database for the database's current revision.
    fn matches_history(&self, delta: &Delta) -> bool {
        let at = self.head.revision();
        if delta.follows == at {
            return delta.joint == self.head.digest();
        }
        let mut theirs = RevisionDigest::at(at);
        delta.records.iter().filter(|record| record.position.revision == at).for_each(|record| theirs.add(record));
        theirs.digest() == self.head.digest()
    }

    fn add(&mut self, delta: &Delta) -> Result<(), DatabaseError> {
        let (from, until) = (self.head.revision(), self.until);
        let is_new = |record: &&Record| record.position.revision > from && record.position.revision <= until;
        for record in delta.records.iter().filter(is_new) {
            self.head.add(record);
            self.file.push(&mut self.keyspace, &record.key(), &record.value)?;
        }
        // A lease that no longer has keys simply expires after the restore.
        self.leases.extend(delta.leases.iter().map(Lease::entry));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::base::id::{ClusterId, Epoch};
    use proptest::prelude::*;

    fn sized(sizes: Vec<u64>) -> Vec<(DeltaName, u64)> {
        let stream = Stream { epoch: Epoch(1), cluster: ClusterId(1) };
        let (last, follows) = (Revision(2), Revision(1));
        let name = DeltaName { stream, last, follows, written_at: 0, writer: Nonce(1), encrypted: false };
        sizes.into_iter().map(|size_bytes| (name, size_bytes)).collect()
    }

    proptest! {
        /// Prefetched deltas stay within the byte limit, unless there is only one.
        #[test]
        fn prefetch_is_bounded_in_bytes(
            sizes in prop::collection::vec(prop_oneof![0..2_u64 << 20, 0..200_u64 << 20, Just(u64::MAX)], 1..60),
        ) {
            let deltas = sized(sizes);
            let mut before = 0;
            for next in 0..deltas.len() {
                let until = prefetch_end(&deltas, next);
                prop_assert!(until > next && until <= deltas.len() && until >= before);
                let bytes = deltas[next..until].iter().fold(0, |sum: u64, (_, size)| sum.saturating_add(*size));
                prop_assert!(bytes <= MAX_BUFFERED_BYTES.into() || until == next + 1);
                before = until;
            }
        }
    }

    #[test]
    fn default_size_deltas_are_fetched_at_full_concurrency() {
        assert_eq!(prefetch_end(&sized(vec![1 << 20; 40]), 3), 3 + CONCURRENCY);
    }
}
