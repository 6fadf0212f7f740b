//! What a stopped etcd leaves: its database may hold changes that no segment has yet.
//!
//! A cluster whose machines all go, disks and all, is stopped node by node. The last changes are in the database of whoever led last, and nobody is left to
//! record them: so each node looks into its own, and stores what is missing.

use super::Executor;
use crate::run::describe::chain;
use camino::Utf8PathBuf;
use e2d_backup::database::{Database, DatabaseError, Lease, Record};
use e2d_backup::keys::{KeyError, Keys};
use e2d_backup::segment::{self, End, Joint, Segment, SegmentError, Stream, WriteError, Writer};
use e2d_backup::store::{Disposition, Store};
use e2d_core::id::{Nonce, Revision};
use e2d_core::observe::World;
use e2d_core::plan::changes;
use std::collections::BTreeSet;
use std::error::Error;
use std::fs::File;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How long it may take: whoever stops this process is waiting.
const STORED_WITHIN: Duration = Duration::from_secs(20);
/// Delay between attempts.
const RETRY_DELAY: Duration = Duration::from_millis(250);

impl Executor {
    /// Stores what etcd, which has ended, holds beyond the record.
    ///
    /// Returns `false` if changes may be missing from the store and a later call could still store them.
    pub(in crate::run) async fn store_rest(&self, world: &World) -> bool {
        let Some(recording) = changes::rest(world) else { return true };
        let Some(store) = self.context.store.clone() else { return true };
        let flush = Flush {
            store,
            keys: self.context.archive_keys.clone(),
            stream: Stream { epoch: recording.place.epoch, cluster: recording.place.cluster },
            from: recording.from,
            database: self.context.data_dir.join("member/snap/db"),
            delta_bytes: self.context.config.snapshots.delta_bytes,
        };
        let outcome = flush.run().await;
        match &outcome {
            Ok(Some(through)) => tracing::info!(%through, "the last changes are stored"),
            Ok(None) => {}
            Err(error) => tracing::warn!(error = chain(error), "the last changes are not stored"),
        }
        !matches!(outcome, Err(RestError::Store(_) | RestError::Transient(_) | RestError::Timeout))
    }
}

/// The final flush of a stopped member's database to the backup store.
struct Flush {
    store: Arc<dyn Store>,
    keys: Keys,
    stream: Stream,
    /// The revision that the store is known to reach.
    from: Revision,
    database: Utf8PathBuf,
    delta_bytes: usize,
}

impl Flush {
    /// Retries transient failures until the deadline. Returns the last revision stored, if any was missing.
    async fn run(&self) -> Result<Option<Revision>, RestError> {
        let deadline = Instant::now() + STORED_WITHIN;
        let mut last = RestError::Timeout;
        loop {
            match tokio::time::timeout_at(deadline, self.attempt()).await {
                Ok(Err(error @ RestError::Transient(_))) if Instant::now() + RETRY_DELAY < deadline => last = error,
                Ok(outcome) => return outcome,
                Err(_) => return Err(last),
            }
            tracing::debug!(error = chain(&last), "retrying the final flush");
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Continues after the last delta in the store, so it is safe to repeat.
    async fn attempt(&self) -> Result<Option<Revision>, RestError> {
        // A node with nothing to flush must not wait for a store that is down.
        if matches!(self.portion(self.from).await, Ok(None)) {
            return Ok(None);
        }
        let End { revision: reached, joint } = segment::end(&*self.store, &self.keys, self.stream, self.from)
            .await
            .map_err(classify(SegmentError::disposition))?;
        let Some(first) = self.portion(reached).await? else { return Ok(None) };
        if joint.is_some_and(|joint| joint != first.joint) {
            return Err(RestError::Parted(reached));
        }
        let writer = Writer::new(self.store.clone(), &self.keys, self.stream, Nonce(rand::random()))
            .await
            .map_err(classify(KeyError::disposition))?;
        let (mut through, mut next) = (reached, Some(first));
        while let Some(segment) = next {
            let packed =
                writer.pack(segment, jiff::Timestamp::now()).await.map_err(classify(WriteError::disposition))?;
            through = writer.put(&packed).await.map_err(classify(WriteError::disposition))?.last;
            next = self.portion(through).await?;
        }
        Ok(Some(through))
    }

    /// The next changes behind a revision in etcd's database, of about the size of a segment.
    async fn portion(&self, follows: Revision) -> Result<Option<Segment>, RestError> {
        let (path, bytes) = (self.database.clone(), self.delta_bytes);
        let read = tokio::task::spawn_blocking(move || portion(File::open(path)?, follows, bytes));
        read.await.map_err(std::io::Error::from)?
    }
}

/// What is in the way of storing the rest.
#[derive(Debug, thiserror::Error)]
enum RestError {
    #[error("etcd's database cannot be read")]
    Database(#[from] DatabaseError),
    #[error("etcd's database cannot be opened")]
    File(#[from] std::io::Error),
    #[error("revision {0} is not what was recorded of it")]
    Parted(Revision),
    #[error("what follows revision {0} was compacted before it was stored")]
    Compacted(Revision),
    #[error(transparent)]
    Store(Box<dyn Error + Send + Sync>),
    #[error(transparent)]
    Transient(Box<dyn Error + Send + Sync>),
    #[error("the final flush timed out after {} s", STORED_WITHIN.as_secs())]
    Timeout,
}

/// Classifies a failure of the backup store or of KMS.
fn classify<E: Error + Send + Sync + 'static>(disposition: fn(&E) -> Disposition) -> impl Fn(E) -> RestError {
    move |error| match disposition(&error) {
        Disposition::Retry | Disposition::LookAgain => RestError::Transient(error.into()),
        Disposition::Wait | Disposition::Fatal => RestError::Store(error.into()),
    }
}

/// The next changes behind a revision, whole revisions of about so many bytes; `None` if there are none.
fn portion(file: File, follows: Revision, size_bytes: usize) -> Result<Option<Segment>, RestError> {
    let mut database = Database::open(file)?;
    // A compaction leaves some changes of a revision and drops others: no number tells.
    let (oldest, _) = database.revisions()?;
    if oldest > follows {
        return Err(RestError::Compacted(follows));
    }
    let (mut joint, mut bytes) = (Joint::at(follows), 0);
    let mut records: Vec<Record> = Vec::new();
    for record in database.since(follows)? {
        let record = record?;
        if record.position.revision == follows {
            joint.note(&record);
            continue;
        }
        let at = records.last().map_or(follows, |last| last.position.revision);
        if bytes >= size_bytes && record.position.revision > at {
            break;
        }
        bytes += record.value.len();
        records.push(record);
    }
    if records.is_empty() {
        return Ok(None);
    }
    let mut bound = BTreeSet::new();
    for record in &records {
        bound.insert(record.lease()?);
    }
    let leases: Vec<Lease> = database.leases()?.into_iter().filter(|lease| bound.contains(&lease.id)).collect();
    Ok(Some(Segment { follows, joint: joint.digest(), leases, records }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_backup::keys::FileKey;
    use e2d_backup::store::{Fault, MemoryStore};
    use e2d_core::id::{ClusterId, Epoch};

    /// A flush of a database at revision 14, one delta per revision.
    fn flush(store: &MemoryStore, from: i64) -> Flush {
        Flush {
            store: Arc::new(store.clone()),
            keys: Keys::new(vec![Arc::new(FileKey::new(&[7; 32]))]),
            stream: Stream { epoch: Epoch(1), cluster: ClusterId(1) },
            from: Revision(from),
            database: concat!(env!("CARGO_MANIFEST_DIR"), "/../backup/tests/data/etcd-3.6/snap.db").into(),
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
                let end = segment::end(&store, &flush.keys, flush.stream, flush.from).await.unwrap();
                assert_eq!(end.revision, Revision(14), "{fault:?} on {suffix:?}");
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn final_flush_ends_when_the_store_stays_down() {
        let store = MemoryStore::new();
        store.fail(Fault::Down, usize::MAX);
        assert!(matches!(flush(&store, 8).run().await, Err(RestError::Transient(_))));
        assert_eq!(flush(&store, 14).run().await.unwrap(), None, "there is nothing to flush");
    }

    /// S15: a real database that was compacted at revision 8. What it still holds of that revision and of those before is not all that they changed.
    #[test]
    fn what_was_compacted_is_not_stored() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../backup/tests/data/etcd-3.6/snap.db");
        let portion = |follows| portion(File::open(path).unwrap(), Revision(follows), usize::MAX);
        for follows in 1..8 {
            let refused = portion(follows);
            assert!(matches!(refused, Err(RestError::Compacted(Revision(at))) if at == follows), "{refused:?}");
        }
        assert_eq!(portion(8).unwrap().unwrap().last(), Revision(14));
        assert_eq!(portion(14).unwrap(), None);
    }
}
