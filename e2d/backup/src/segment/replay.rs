//! Applies deltas to a snapshot's database without running etcd.
//!
//! Records are written where etcd would write them, preserving revisions, versions and leases at any target revision.
//! The raft position and later compactions are not replayed; clients do not depend on them.

use super::content::{decode, stored};
use super::{Chain, Joint, Segment, SegmentError, SegmentName, Stream, usable};
use crate::bolt::{BoltError, Extension, Tail};
use crate::database::{Database, DatabaseError, Lease, Record};
use crate::keys::{DataKey, KeyError, Keys};
use crate::store::{Disposition, Store, StoreError, again};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::id::{Nonce, Revision};
use e2d_support::code::Code;
use std::collections::{BTreeMap, HashMap};
use std::fs::File;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinSet;

/// Maximum number of concurrent delta downloads.
pub(super) const AT_ONCE: usize = 16;
/// Maximum total stored size of concurrent downloads. The same limit applies to decoded deltas that wait to be applied
/// while the next is decoded. In both cases, a larger delta is handled alone.
const AT_ONCE_BYTES: u32 = 32 * 1024 * 1024;
const KEYSPACE: &[u8] = b"key";
const LEASES: &[u8] = b"lease";

/// Deltas could not be applied. The caller must discard the database file.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// The deltas cannot currently be listed or read.
    #[error(transparent)]
    Segment(#[from] SegmentError),
    /// No chain of deltas reaches the target revision.
    #[error(
        "deltas cover revisions {from} to {reaches}, but not {wanted}; run `e2d restore --revision \
         {reaches}` to restore the latest reachable revision"
    )]
    Gap {
        /// The snapshot's revision.
        from: Revision,
        /// The last reachable revision.
        reaches: Revision,
        /// The target revision.
        wanted: Revision,
        /// The error of the delta that would have continued the chain, if there is one.
        source: Option<SegmentError>,
    },
    #[error("cannot apply deltas to database {path}")]
    Database { path: Utf8PathBuf, source: DatabaseError },
}

impl ReplayError {
    /// Returns whether a delta is corrupt or has diverged, so that a retry cannot help.
    #[must_use]
    pub fn is_damage(&self) -> bool {
        matches!(self, Self::Gap { source: Some(unfit), .. } if unfit.is_damage())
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
    let from = replay.joint.revision();
    if from >= wanted {
        return Ok(from);
    }
    let mut sizes = usable(&**store, keys, stream, from).await.map_err(SegmentError::List)?;
    let mut unfit = None;
    loop {
        let Chain { segments, reaches } = Chain::find(sizes.keys().copied().collect(), replay.joint.revision(), wanted);
        if reaches < wanted {
            return Err(ReplayError::Gap { from, reaches, wanted, source: unfit });
        }
        let segments = segments.into_iter().map(|name| (name, sizes[&name])).collect();
        let (sender, receiver) = mpsc::channel(AT_ONCE);
        let adding = in_thread(move || replay.add_all(receiver));
        let (fetched, added) = tokio::join!(fetch(store, keys, segments, sender, added_bytes), adding);
        let parted;
        (replay, parted) = added.map_err(failed)?;
        let Some(error) = parted.or(fetched.err()) else { break };
        let known = sizes.len();
        sizes.retain(|name, _| !error.rules_out(name));
        if sizes.len() == known {
            return Err(error.into());
        }
        tracing::warn!(reason = %Code::DeltaSkipped, %error, "skipping unusable delta; trying another delta chain");
        unfit = Some(error);
    }
    in_thread(move || replay.finish()).await.map_err(failed)?;
    Ok(wanted)
}

pub(super) async fn in_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, DatabaseError> + Send + 'static,
) -> Result<T, DatabaseError> {
    let lost = |error: tokio::task::JoinError| Err(BoltError::Io(error.into()).into());
    tokio::task::spawn_blocking(work).await.unwrap_or_else(lost)
}

/// A decoded delta that is waiting to be applied.
pub(super) struct Unpacked {
    name: SegmentName,
    pub(super) segment: Segment,
    /// The delta's share of the memory budget, released once it is applied.
    room: OwnedSemaphorePermit,
}

/// Returns the exclusive end of the range of deltas to prefetch while waiting for the one at index `next`.
fn ahead(segments: &[(SegmentName, u64)], next: usize) -> usize {
    let mut bytes = 0_u64;
    let fits = |(_, size_bytes): &&(SegmentName, u64)| {
        bytes = bytes.saturating_add(*size_bytes);
        bytes <= AT_ONCE_BYTES.into()
    };
    next + segments[next..].iter().take(AT_ONCE).take_while(fits).count().max(1)
}

/// Decides whether to retry a download. An error specific to the object, such as a disk read error, is not retried,
/// because another chain may bypass that delta.
fn passes(error: &SegmentError) -> Disposition {
    match error {
        SegmentError::Store { source, .. } if source.is_of_the_object() => Disposition::Fatal,
        error => error.disposition(),
    }
}

/// Downloads deltas concurrently, and sends them decoded and in order until one fails. Returns `Ok` early if the
/// receiver is dropped.
pub(super) async fn fetch(
    store: &Arc<dyn Store>,
    keys: &Keys,
    segments: Vec<(SegmentName, u64)>,
    sender: mpsc::Sender<Unpacked>,
    added_bytes: &AtomicU64,
) -> Result<(), SegmentError> {
    let mut data_keys: HashMap<Nonce, Arc<DataKey>> = HashMap::new();
    let memory = Arc::new(Semaphore::new(AT_ONCE_BYTES as usize));
    let mut readers = JoinSet::new();
    let (mut begun, mut early) = (0, BTreeMap::new());
    for (next, (name, _)) in segments.iter().copied().enumerate() {
        while begun < ahead(&segments, next) {
            let (at, (name, _), store) = (begun, segments[begun], store.clone());
            readers.spawn(async move { (at, again(passes, || stored(&*store, name)).await) });
            begun += 1;
        }
        let lost = |why: String| {
            let source = StoreError::Unreachable { object: store.describe(), source: why.into() };
            SegmentError::Store { segment: name, source }
        };
        let stored = loop {
            if let Some(stored) = early.remove(&next) {
                break stored?;
            }
            match readers.join_next().await {
                Some(Ok((at, stored))) => early.insert(at, stored),
                ended => return Err(lost(format!("download task exited unexpectedly: {ended:?}"))),
            };
        };
        let key = match data_keys.get(&name.writer) {
            _ if !name.encrypted => None,
            Some(key) => Some(key.clone()),
            None => {
                let place = name.stream.key_place(name.writer);
                let found = again(KeyError::disposition, || keys.find(&**store, &place)).await;
                let key = Arc::new(found.map_err(|source| SegmentError::Key { segment: name, source })?);
                data_keys.insert(name.writer, key.clone());
                Some(key)
            }
        };
        let opened = tokio::task::spawn_blocking(move || decode(&stored, &name, key.as_deref())).await;
        let segment = opened.map_err(|error| lost(error.to_string()))?;
        let segment = segment.map_err(|what| SegmentError::Damaged { segment: name, what })?;
        let bytes: usize = segment.records.iter().map(|record| size_of::<Record>() + record.value.len()).sum();
        let taken = u32::try_from(bytes).unwrap_or(u32::MAX).min(AT_ONCE_BYTES);
        let Ok(room) = memory.clone().acquire_many_owned(taken).await else { return Ok(()) };
        if sender.send(Unpacked { name, segment, room }).await.is_err() {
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
    joint: Joint,
    until: Revision,
}

impl Replay {
    fn open(path: &Utf8Path, until: Revision) -> Result<Self, DatabaseError> {
        let file = File::options().read(true).write(true).open(path).map_err(BoltError::Io)?;
        let mut database = Database::open(file)?;
        let (_, last) = database.revisions()?;
        let mut joint = Joint::at(last);
        for record in database.since(last)? {
            joint.note(&record?);
        }
        let mut file = Extension::new(database.into_bolt())?;
        let keyspace = file.behind(KEYSPACE)?;
        Ok(Self { file, keyspace, leases: BTreeMap::new(), joint, until })
    }

    /// Applies deltas until the channel closes or one diverges from the database. Returns that delta's error.
    fn add_all(
        mut self,
        mut segments: mpsc::Receiver<Unpacked>,
    ) -> Result<(Self, Option<SegmentError>), DatabaseError> {
        while let Some(Unpacked { name, segment, room }) = segments.blocking_recv() {
            if !self.goes_on(&segment) {
                let parted = SegmentError::Parted { segment: name, at: self.joint.revision() };
                return Ok((self, Some(parted)));
            }
            self.add(&segment)?;
            drop((segment, room));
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
    fn goes_on(&self, segment: &Segment) -> bool {
        let at = self.joint.revision();
        if segment.follows == at {
            return segment.joint == self.joint.digest();
        }
        let mut theirs = Joint::at(at);
        segment.records.iter().filter(|record| record.position.revision == at).for_each(|record| theirs.note(record));
        theirs.digest() == self.joint.digest()
    }

    fn add(&mut self, segment: &Segment) -> Result<(), DatabaseError> {
        let (from, until) = (self.joint.revision(), self.until);
        let is_new = |record: &&Record| record.position.revision > from && record.position.revision <= until;
        for record in segment.records.iter().filter(is_new) {
            self.joint.note(record);
            self.file.push(&mut self.keyspace, &record.key(), &record.value)?;
        }
        // A lease that no longer has keys simply expires after the restore.
        self.leases.extend(segment.leases.iter().map(Lease::entry));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::id::{ClusterId, Epoch};
    use proptest::prelude::*;

    fn sized(sizes: Vec<u64>) -> Vec<(SegmentName, u64)> {
        let stream = Stream { epoch: Epoch(1), cluster: ClusterId(1) };
        let (last, follows) = (Revision(2), Revision(1));
        let name = SegmentName { stream, last, follows, written_at: 0, writer: Nonce(1), encrypted: false };
        sizes.into_iter().map(|size_bytes| (name, size_bytes)).collect()
    }

    proptest! {
        /// Prefetched deltas stay within the byte limit, unless there is only one.
        #[test]
        fn prefetch_is_bounded_in_bytes(
            sizes in prop::collection::vec(prop_oneof![0..2_u64 << 20, 0..200_u64 << 20, Just(u64::MAX)], 1..60),
        ) {
            let segments = sized(sizes);
            let mut before = 0;
            for next in 0..segments.len() {
                let until = ahead(&segments, next);
                prop_assert!(until > next && until <= segments.len() && until >= before);
                let bytes = segments[next..until].iter().fold(0, |sum: u64, (_, size)| sum.saturating_add(*size));
                prop_assert!(bytes <= AT_ONCE_BYTES.into() || until == next + 1);
                before = until;
            }
        }
    }

    #[test]
    fn default_size_deltas_are_fetched_at_full_concurrency() {
        assert_eq!(ahead(&sized(vec![1 << 20; 40]), 3), 3 + AT_ONCE);
    }
}
