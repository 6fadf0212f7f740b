//! Uploads the final delta from a stopped member's database.
//!
//! When a whole cluster is terminated with its disks, no later leader can back up the last writes. Each node therefore
//! reads its own database after stopping etcd, and uploads what the store is missing.

use super::Executor;
use crate::code::Code;
use crate::engine::auth_recorder;
use crate::engine::branch::stream_of;
use crate::engine::delta_writer::Recording;
use crate::node::disk::DATABASE;
use camino::Utf8PathBuf;
use e2d_backup::checksum::KeyIndex;
use e2d_backup::database::{Database, DatabaseError, Lease, Record};
use e2d_backup::delta::{self, ChainEnd, CheckedDelta, Delta, DeltaError, RevisionDigest, Stream, WriteError, Writer};
use e2d_backup::keys::{KeyError, Keys};
use e2d_backup::restorable;
use e2d_backup::store::{Disposition, Store};
use e2d_core::base::id::Revision;
use e2d_core::observe::World;
use e2d_core::plan::deltas;
use e2d_core::protocol::branches::PEER_UPLOAD_TIMEOUT;
use e2d_core::state::branches::BranchId;
use e2d_core::state::local_state::Phase;
use e2d_support::error::chain;
use std::collections::BTreeSet;
use std::error::Error;
use std::fs::File;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// The overall timeout, which delays shutdown.
pub(super) const UPLOAD_TIMEOUT: Duration = Duration::from_secs(20);
/// Delay between attempts.
const RETRY_DELAY: Duration = Duration::from_millis(250);
/// How long a pause waits to find its branch. Its final snapshot has the last writes anyway.
const PAUSE_TIMEOUT: Duration = Duration::from_secs(3);

/// How the upload of the final delta ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FinalDelta {
    /// The store has all that a delta can add.
    Done,
    /// The local history differs from the stored deltas.
    Diverged,
    /// The store responded, but there were too many changes to upload in time.
    Incomplete,
    /// The store did not respond.
    Unreachable,
}

impl Executor {
    /// Uploads the last writes of a member that has stopped for a pause, restore or recovery.
    pub(super) async fn upload_before_final_snapshot(&self, world: &World) {
        self.record_auth(world).await;
        if deltas::stream_to_flush(world).is_none() {
            return;
        }

        match self.final_destination(world, PAUSE_TIMEOUT, PEER_UPLOAD_TIMEOUT).await {
            Ok(destination) => drop(self.upload_final_delta(world, destination.branch).await),
            Err(error) => tracing::info!(%error, "skipping the final delta"),
        }
    }

    /// Authentication may have been enabled since the last poll of etcd, and deltas do not record that.
    pub(super) async fn record_auth(&self, world: &World) {
        if let Some(engine) = &self.context.engine {
            auth_recorder::flush(engine, world, self.context.data_dir.join(DATABASE)).await;
        }
    }

    /// Uploads the revisions in the stopped etcd's database that follow the last delta.
    ///
    /// `Done` only means that another attempt would add nothing. It is also returned if there is nothing to upload, and
    /// after a permanent error such as compacted revisions, which is logged.
    pub(super) async fn upload_final_delta(&self, world: &World, branch: Option<BranchId>) -> FinalDelta {
        // There is no stream if deltas are off or suspended, or if the epoch has ended or has no verified snapshot.
        let Some(stream) = deltas::stream_to_flush(world) else { return FinalDelta::Done };
        let recording = Recording::of(stream, world);
        let Some(store) = self.context.store.clone() else { return FinalDelta::Done };
        let flush = Flush {
            store,
            keys: self.context.backup_keys.clone(),
            stream: stream_of(&recording.place),
            branch,
            from: recording.from,
            database: self.context.data_dir.join(DATABASE),
            delta_bytes: self.context.config.snapshots.delta_bytes,
        };

        // A learner can be stopped before etcd has created its database.
        if world.state.phase == Phase::Joining && !flush.database.exists() {
            return FinalDelta::Done;
        }

        let outcome = flush.run().await;
        match &outcome {
            Ok(Some(through)) => tracing::info!(%through, "final delta uploaded"),
            Ok(None) => {}
            Err(error) => tracing::warn!(
                error = chain(error),
                reason = %Code::FinalDeltaFailed,
                "failed to upload the final delta"
            ),
        }

        match outcome {
            Err(FlushError::Transient(_) | FlushError::Timeout) => FinalDelta::Unreachable,
            Err(FlushError::Incomplete(_)) => FinalDelta::Incomplete,
            Err(FlushError::Diverged(_)) => FinalDelta::Diverged,
            _ => FinalDelta::Done,
        }
    }
}

/// The final flush of a stopped member's database to the backup store.
struct Flush {
    store: Arc<dyn Store>,
    keys: Keys,
    stream: Stream,
    branch: Option<BranchId>,
    /// The latest revision that is known to be in the backup store.
    from: Revision,
    database: Utf8PathBuf,
    delta_bytes: usize,
}

impl Flush {
    /// Retries transient failures until the deadline. Returns the last revision stored, if any was missing.
    async fn run(&self) -> Result<Option<Revision>, FlushError> {
        let deadline = Instant::now() + UPLOAD_TIMEOUT;
        let mut last = FlushError::Timeout;
        loop {
            let mut uploaded = None;
            let attempt = tokio::time::timeout_at(deadline, self.attempt(&mut uploaded)).await;
            match attempt {
                Ok(Err(error @ FlushError::Transient(_))) if Instant::now() + RETRY_DELAY < deadline => last = error,
                Ok(outcome) => return outcome,
                Err(_) => return Err(uploaded.map_or(last, FlushError::Incomplete)),
            }
            tracing::debug!(error = chain(&last), "retrying the final flush");
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Uploads the revisions after the last delta in the store. It finds that delta first, so it is safe to repeat.
    ///
    /// Keeps the last revision that it has stored in `uploaded`, for a caller that cancels it.
    async fn attempt(&self, uploaded: &mut Option<Revision>) -> Result<Option<Revision>, FlushError> {
        // A node with nothing to flush must not wait for a store that is down.
        if matches!(self.read_delta(self.from).await, Ok(None)) {
            return Ok(None);
        }
        let ChainEnd { revision: reached, joint } =
            delta::find_chain_end(&*self.store, &self.keys, self.stream, self.from)
                .await
                .map_err(classify(DeltaError::disposition))?;
        let Some(first) = self.read_delta(reached).await? else { return Ok(None) };

        let stated = restorable::checksum_at(&*self.store, &self.keys, self.stream, reached);
        let (stated, index) = tokio::join!(stated, self.index_at(reached));
        let (stated, mut index) = (stated.map_err(classify(DeltaError::disposition))?, index?);
        let has_other_checksum = stated.is_some_and(|stated| stated != index.checksum());
        if has_other_checksum || joint.is_some_and(|joint| joint != first.joint) {
            return Err(FlushError::Diverged(reached));
        }

        let writer =
            Writer::new(self.store.clone(), &self.keys, self.stream, BranchId::nonce(self.branch, rand::random()))
                .await
                .map_err(classify(KeyError::disposition))?;
        let mut next = Some(first);
        while let Some(delta) = next {
            let delta = CheckedDelta::applied_to(&mut index, delta)?;
            let packed =
                writer.pack_checked(delta, jiff::Timestamp::now()).await.map_err(classify(WriteError::disposition))?;
            let through = writer.put(&packed).await.map_err(classify(WriteError::disposition))?.last;
            *uploaded = Some(through);
            next = self.read_delta(through).await?;
        }
        Ok(*uploaded)
    }

    async fn index_at(&self, revision: Revision) -> Result<KeyIndex, FlushError> {
        let path = self.database.clone();
        let read = tokio::task::spawn_blocking(move || Ok(Database::open(File::open(path)?)?.index_at(revision)?));
        read.await.map_err(std::io::Error::from)?
    }

    /// Reads the next delta after `follows` from etcd's database.
    async fn read_delta(&self, follows: Revision) -> Result<Option<Delta>, FlushError> {
        let (path, bytes) = (self.database.clone(), self.delta_bytes);
        let read = tokio::task::spawn_blocking(move || read_delta(File::open(path)?, follows, bytes));
        read.await.map_err(std::io::Error::from)?
    }
}

/// Why the final delta was not uploaded.
#[derive(Debug, thiserror::Error)]
enum FlushError {
    #[error("failed to read etcd's database")]
    Database(#[from] DatabaseError),
    #[error("failed to open etcd's database")]
    File(#[from] std::io::Error),
    #[error("revision {0} differs from the stored delta")]
    Diverged(Revision),
    #[error("revisions after {0} were compacted before they were backed up")]
    Compacted(Revision),
    #[error(transparent)]
    Store(Box<dyn Error + Send + Sync>),
    #[error(transparent)]
    Transient(Box<dyn Error + Send + Sync>),
    #[error("the final flush timed out after {} s", UPLOAD_TIMEOUT.as_secs())]
    Timeout,
    #[error("the deltas reached only revision {0} within {seconds} s", seconds = UPLOAD_TIMEOUT.as_secs())]
    Incomplete(Revision),
}

/// Classifies a failure of the backup store or of KMS.
fn classify<E: Error + Send + Sync + 'static>(disposition: fn(&E) -> Disposition) -> impl Fn(E) -> FlushError {
    move |error| match disposition(&error) {
        Disposition::Retry | Disposition::LookAgain => FlushError::Transient(error.into()),
        Disposition::Wait | Disposition::Fatal => FlushError::Store(error.into()),
    }
}

/// Builds a delta from the etcd database in `file`, with the changes after revision `follows` and their leases.
///
/// The delta ends at the first revision boundary after `size_bytes`. Returns `None` if there are no later changes, and
/// fails if etcd has compacted beyond `follows`.
fn read_delta(file: File, follows: Revision, size_bytes: usize) -> Result<Option<Delta>, FlushError> {
    let mut database = Database::open(file)?;

    // Compaction can drop part of a revision, which consecutive revision numbers would not reveal.
    let (oldest, _) = database.revisions()?;
    if oldest > follows {
        return Err(FlushError::Compacted(follows));
    }

    // The digest of revision `follows` links this delta to the previous one.
    let mut previous_digest = RevisionDigest::at(follows);
    let mut bytes = 0;
    let mut records: Vec<Record> = Vec::new();
    for record in database.since(follows)? {
        let record = record?;
        if record.position.revision == follows {
            previous_digest.add(&record);
            continue;
        }

        // A revision is one transaction, so it must not be split between deltas.
        let last_revision = records.last().map_or(follows, |last| last.position.revision);
        let starts_revision = record.position.revision > last_revision;
        if bytes >= size_bytes && starts_revision {
            break;
        }

        bytes += record.value.len();
        records.push(record);
    }
    if records.is_empty() {
        return Ok(None);
    }

    let mut lease_ids = BTreeSet::new();
    for record in &records {
        lease_ids.insert(record.lease()?);
    }
    let leases: Vec<Lease> = database.leases()?.into_iter().filter(|lease| lease_ids.contains(&lease.id)).collect();

    Ok(Some(Delta { follows, joint: previous_digest.digest(), leases, records }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_backup::keys::FileKey;
    use e2d_backup::store::{Fault, MemoryStore};
    use e2d_core::base::id::{ClusterId, Epoch};

    /// Builds a flush of a fixture database at revision 14 that writes one delta per revision.
    fn flush(store: &MemoryStore, from: i64) -> Flush {
        Flush {
            store: Arc::new(store.clone()),
            keys: Keys::new(vec![Arc::new(FileKey::new(&[7; 32]))]),
            stream: Stream { epoch: Epoch(1), cluster: ClusterId(1) },
            branch: Some(BranchId(1)),
            from: Revision(from),
            database: "../backup/tests/data/etcd-3.6/snap.db".into(),
            delta_bytes: 1,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn final_flush_retries_every_step() {
        for fault in [Fault::Down, Fault::LostReply { written: false }, Fault::LostReply { written: true }] {
            for suffix in ["", ".key", ".enc"] {
                let store = MemoryStore::new();
                store.fail_on(suffix, fault, 20);
                let flush = flush(&store, 8);
                flush.run().await.unwrap();
                let end = delta::find_chain_end(&store, &flush.keys, flush.stream, flush.from).await.unwrap();
                assert_eq!(end.revision, Revision(14), "{fault:?} on {suffix:?}");
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn final_flush_ends_when_the_store_stays_down() {
        let store = MemoryStore::new();
        store.fail(Fault::Down, usize::MAX);
        assert!(matches!(flush(&store, 8).run().await, Err(FlushError::Transient(_))));
        assert_eq!(flush(&store, 14).run().await.unwrap(), None, "there is nothing to flush");
    }

    /// S15: the fixture was compacted at revision 8, so revisions up to 8 are incomplete.
    #[test]
    fn compacted_revisions_are_not_uploaded() {
        let path = "../backup/tests/data/etcd-3.6/snap.db";
        let read_delta = |follows| read_delta(File::open(path).unwrap(), Revision(follows), usize::MAX);
        for follows in 1..8 {
            let refused = read_delta(follows);
            assert!(matches!(refused, Err(FlushError::Compacted(Revision(at))) if at == follows), "{refused:?}");
        }
        assert_eq!(read_delta(8).unwrap().unwrap().last(), Revision(14));
        assert_eq!(read_delta(14).unwrap(), None);
    }
}
