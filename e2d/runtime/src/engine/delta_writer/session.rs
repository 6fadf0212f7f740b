//! One session of the delta writer: watches etcd, batches its changes, and uploads each batch as a delta.

use super::start::{Start, check_start, find_start};
use super::{RETRY_DELAY, Recording, RecordingReceiver};
use crate::engine::backlog::{Watch, WatchError};
use crate::engine::branch::stream_of;
use crate::engine::live_checksums::{Follower, records};
use crate::engine::progress::DeltaProgress;
use crate::engine::{Engine, Etcd, STOPPING_INTERVAL};
use e2d_agent::{Checkpoint, Upload};
use e2d_backup::catalogue;
use e2d_backup::checksum::Checksum;
use e2d_backup::database::{Lease, Record};
use e2d_backup::delta::{CheckedDelta, Delta, EncodedDelta, RevisionDigest, WriteError, Writer};
use e2d_backup::replica::Route;
use e2d_backup::restorable::Auditor;
use e2d_backup::store::{Disposition, StoreError};
use e2d_core::base::id::{Digest, Revision};
use e2d_core::state::branches::BranchId;
use e2d_core::state::local_state::Membership;
use e2d_etcd::client::{Change, Client, Kind};
use e2d_support::error::chain;
use jiff::Timestamp;
use std::collections::HashSet;
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

/// The timeout for uploading the pending batch when the writer is stopped.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the first delta collects changes that are already overdue.
const CATCH_UP_INTERVAL: Duration = Duration::from_millis(100);
/// The size limit of the cache of leases that are already stored.
const MAX_LEASES: usize = 100_000;
/// The TTL in seconds stored for a lease that expired before it was queried.
const EXPIRED_TTL: i64 = 1;
/// The amount of data that takes about as long to restore as etcd takes to index one change.
const CHANGE_COST_BYTES: usize = 1024;

/// Why a session ended.
pub(super) enum SessionEnd {
    /// The plan stopped the writer, or moved it to another cluster.
    Cancelled,
    /// The deltas up to this revision cannot be decrypted.
    Unreadable(Revision, String),
    /// The chain cannot continue after this revision.
    Broken(Revision, String),
    /// The changes after this revision exceed `delta-backlog-limit`.
    FellBehind(Revision, String),
    /// etcd's history after this revision is not that of the stored deltas.
    Diverged(Revision, String),
    /// A request to etcd or the backup store failed.
    Failed(String),
    /// The backup store has no space for a delta.
    StoreFull(String),
}

impl SessionEnd {
    /// Returns whether the chain of deltas broke before it reached a revision.
    pub(super) fn breaks_before(&self, revision: Revision) -> bool {
        match self {
            Self::Unreadable(after, _)
            | Self::Broken(after, _)
            | Self::FellBehind(after, _)
            | Self::Diverged(after, _) => *after < revision,
            Self::Cancelled | Self::Failed(_) | Self::StoreFull(_) => false,
        }
    }

    /// Classifies the error of a watch. The stored deltas end at `stored`.
    fn of_watch(error: WatchError, stored: Revision) -> Self {
        match error {
            WatchError::TooFarBehind { .. } => Self::FellBehind(stored, error.to_string()),
            WatchError::Etcd(error) if error.kind == Kind::Compacted => {
                Self::Broken(stored, "later revisions were compacted".to_owned())
            }
            WatchError::Etcd(error) => error.into(),
        }
    }
}

impl<E: Error> From<E> for SessionEnd {
    fn from(error: E) -> Self {
        Self::Failed(chain(&error))
    }
}

/// One uninterrupted watch and its uploads.
pub(super) struct Session {
    client: Client,
    changes: Watch,
    follower: Follower,
    writer: Writer,
    auditor: Arc<Auditor>,
    replica: Option<Arc<Route>>,
    recording: Recording,
    /// The stored digest of the revision at which this session resumes.
    stored: Option<Digest>,
    interval: Duration,
    /// Whether the batch has changes that already waited for an agent's election and proof.
    is_overdue: bool,
    /// Whether something else than this process can restore etcd.
    is_foreign: bool,
    stopping: CancellationToken,
    size_bytes: usize,
    leases: HashSet<i64>,
    batch: Batch,
    /// The encoded batch, frozen until its upload succeeds.
    encoded: Option<EncodedDelta>,
    pack_upload: Option<AbortOnDropHandle<()>>,
    /// The latest revision received, and a digest of its changes, which links the next delta to this one.
    joint: RevisionDigest,
    /// The checksum of etcd's keys at that revision.
    checksum: Checksum,
}

/// Changes that are not uploaded yet.
struct Batch {
    follows: Revision,
    joint: Digest,
    records: Vec<Record>,
    bytes: usize,
    /// The checksum of etcd's keys at `follows`, and at each revision of `records`.
    checksums: Vec<Checksum>,
    /// When the first change arrived.
    since: Option<Instant>,
    /// When the last change arrived.
    last_change_at: Timestamp,
}

impl Batch {
    fn after(joint: &RevisionDigest, checksum: Checksum) -> Self {
        let (follows, joint, last_change_at) = (joint.revision(), joint.digest(), Timestamp::default());
        Self { follows, joint, records: Vec::new(), bytes: 0, checksums: vec![checksum], since: None, last_change_at }
    }
}

impl Session {
    /// Starts a session: finds the revision to continue from, and watches etcd from there.
    pub(super) async fn begin<E: Etcd>(
        engine: &Engine,
        etcd: &E,
        recording: Recording,
        start: Start,
    ) -> Result<Self, SessionEnd> {
        let Engine { store, keys, snapshots, .. } = engine;
        let stream = stream_of(&recording.place);
        let end = find_start(engine, stream, recording.from, start).await?;

        let client = etcd.client().await?;
        let is_overdue = E::IS_FOREIGN && client.status().await?.revision > end.revision;
        let mut follower = engine.checksums.follow().await;
        let checksum = check_start(engine, &client, &mut follower, stream, end).await?;

        let Membership { lineage, epoch, .. } = recording.place;
        let newest_snapshot = async { Ok::<_, SessionEnd>(catalogue::newest(&**store, keys, lineage, epoch).await?.0) };
        let backlog = &engine.checksums.backlog;
        Box::pin(backlog.measure_since(&client, end.revision, newest_snapshot)).await?;

        let changes = backlog.watch(&client, end.revision).await;
        let changes = changes.map_err(|error| SessionEnd::of_watch(error, end.revision))?;

        let nonce = BranchId::nonce(recording.branch, rand::random());
        let writer = Writer::new(store.clone(), keys, stream, nonce).await?;
        // Audits then detect if the store loses the key that encrypts this session's deltas.
        engine.auditor.watch_writer(&writer);

        // The watch first replays the last stored revision. `joint` collects that revision's digest from etcd, and
        // `end.joint` is its digest in the last delta. They match if etcd's history continues the stored deltas.
        let joint = RevisionDigest::at(end.revision);
        Ok(Self {
            auditor: engine.auditor.clone(),
            replica: engine.replica.as_ref().map(|replica| replica.route.clone()),
            client,
            changes,
            follower,
            writer,
            recording,
            stored: end.joint,
            interval: snapshots.delta_interval,
            is_overdue,
            is_foreign: E::IS_FOREIGN,
            stopping: engine.stopping.clone(),
            size_bytes: snapshots.delta_bytes,
            leases: HashSet::new(),
            batch: Batch::after(&joint, checksum),
            checksum,
            encoded: None,
            pack_upload: None,
            joint,
        })
    }

    /// Batches etcd's changes, and uploads the batch when it is full or its oldest change has waited for `interval`.
    /// Reports the backed-up revision to the driver.
    ///
    /// Returns when the plan cancels the session through `wanted`, the watch fails, or the chain of deltas breaks.
    pub(super) async fn run(
        &mut self,
        events: &mpsc::Sender<impl From<DeltaProgress>>,
        wanted: &mut RecordingReceiver,
    ) -> SessionEnd {
        loop {
            let interval = if self.is_overdue { self.interval.min(CATCH_UP_INTERVAL) } else { self.interval };
            let upload_at = self.batch.since.map(|since| since + interval);
            let upload_timer = async {
                match upload_at {
                    Some(upload_at) => tokio::time::sleep_until(upload_at).await,
                    None => std::future::pending().await,
                }
            };

            let step = tokio::select! {
                biased;
                () = cancelled(wanted, self.recording) => {
                    // Best effort: the next writer uploads whatever is missing.
                    let _ = tokio::time::timeout(FLUSH_TIMEOUT, self.upload_once()).await;
                    return SessionEnd::Cancelled;
                }
                () = self.stopping.cancelled(), if self.interval > STOPPING_INTERVAL => {
                    self.interval = STOPPING_INTERVAL;
                    continue;
                }
                () = upload_timer => self.upload(events, wanted).await,
                revision = self.changes.next() => match revision {
                    Ok(revision) => self.add_revision(revision),
                    Err(error) => Err(SessionEnd::of_watch(error, self.batch.follows)),
                },
            };

            // Progress is reported only when no change is waiting for its upload.
            let is_batch_full = self.batch.bytes >= self.size_bytes;
            let is_batch_empty = self.batch.since.is_none();
            let stored = match step {
                Ok(()) if is_batch_full => self.upload(events, wanted).await,
                Ok(()) if is_batch_empty => Ok(()),
                Ok(()) => continue,
                Err(end) => Err(end),
            };
            if let Err(end) = stored {
                return end;
            }

            // The batch is empty here, so the revision that it follows is the last one in the store.
            let progress = DeltaProgress::Through(self.batch.follows);
            if events.send(progress.into()).await.is_err() {
                return SessionEnd::Cancelled;
            }
        }
    }

    /// Adds the changes of one revision from etcd's watch to the batch.
    ///
    /// Fails with [`SessionEnd::Diverged`] if the watch skipped a revision, or etcd's history differs from the stored
    /// deltas. `self.joint` is the digest of the latest revision received, and `self.batch.joint` that of the revision
    /// before the batch, which links it to the previous delta.
    fn add_revision(&mut self, changes: Vec<Change>) -> Result<(), SessionEnd> {
        let Some(revision) = changes.first().map(|change| change.revision) else { return Ok(()) };
        let previous = self.joint.revision();
        let records = records(changes);

        let is_replay = revision <= previous && self.batch.records.is_empty();
        if is_replay {
            // The last stored revision is replayed to compute its digest. Some etcd versions wrongly send older ones
            // too.
            for record in records.filter(|record| record.position.revision == previous) {
                self.joint.add(&record);
            }
            self.batch.joint = self.joint.digest();
            return Ok(());
        }

        if revision.0 != previous.0 + 1 {
            // An agent's etcd may have been restored behind a proxy. A node restores its etcd itself.
            let end = if self.is_foreign { SessionEnd::Diverged } else { SessionEnd::Broken };
            return Err(end(self.batch.follows, format!("the watch jumped from revision {previous} to {revision}")));
        }

        // Checked once per session: the replayed revision must have the same digest as in the last stored delta.
        let has_diverged = self.stored.take().is_some_and(|stored| stored != self.batch.joint);
        if has_diverged {
            return Err(SessionEnd::Diverged(previous, format!("revision {previous} differs from the stored delta")));
        }

        let records: Vec<Record> = records.collect();
        let checksum = self.follower.apply(revision, &records)?;
        self.checksum = checksum.ok_or_else(|| SessionEnd::Failed(format!("revision {revision} has no checksum")))?;
        self.batch.checksums.push(self.checksum);

        for record in records {
            self.joint.add(&record);
            self.batch.bytes += record.value.len();
            self.batch.records.push(record);
        }
        self.batch.since.get_or_insert_with(Instant::now);
        self.batch.last_change_at = Timestamp::now();
        Ok(())
    }

    /// Uploads the batch, retrying until it succeeds or until [`FLUSH_TIMEOUT`] after the writer is stopped.
    async fn upload(
        &mut self,
        events: &mpsc::Sender<impl From<DeltaProgress>>,
        wanted: &mut RecordingReceiver,
    ) -> Result<(), SessionEnd> {
        let recording = self.recording;
        let end = Checkpoint { revision: self.joint.revision(), checksum: self.checksum };
        let replay_bytes = (self.batch.bytes + self.batch.records.len() * CHANGE_COST_BYTES) as u64;
        let upload = Upload { end, replay_bytes };

        let deadline = async {
            cancelled(wanted, recording).await;
            tokio::time::sleep(FLUSH_TIMEOUT).await;
        };
        let stored = async {
            let mut delay = Duration::from_millis(100);
            while let Err(end) = self.upload_once().await {
                let progress = match end {
                    SessionEnd::Failed(error) => DeltaProgress::Stalled(self.batch.follows, error),
                    SessionEnd::StoreFull(error) => DeltaProgress::StoreFull(self.batch.follows, error),
                    end => return Err(end),
                };
                tracing::debug!(?progress, "failed to upload delta; retrying");
                let _ = events.send(progress.into()).await;

                tokio::time::sleep(delay).await;
                delay = (delay * 2).min(RETRY_DELAY);
            }
            let _ = events.send(DeltaProgress::Uploaded(upload).into()).await;
            Ok(())
        };
        tokio::select! {
            stored = stored => stored,
            () = deadline => Err(SessionEnd::Cancelled),
        }
    }

    /// Makes one attempt to upload the batch as a delta, and starts an empty batch if it succeeds.
    ///
    /// After a failed upload, the encoded delta stays in `self.encoded`, so that a retry sends the same object.
    async fn upload_once(&mut self) -> Result<(), SessionEnd> {
        if self.batch.records.is_empty() && self.encoded.is_none() {
            return Ok(());
        }

        // If the store has lost this session's encryption key, further deltas could never be decrypted.
        if self.auditor.has_lost_key_of(&self.writer) {
            return Err(SessionEnd::Broken(
                self.batch.follows,
                "the deltas' data key is lost or unreadable".to_owned(),
            ));
        }

        if self.encoded.is_none() {
            self.encoded = Some(self.encode_batch().await?);
        }
        if let Some(encoded) = &self.encoded {
            self.writer.put(encoded).await.map_err(|error| self.classify(&error))?;
            self.auditor.on_uploaded(encoded);
            if let Some(replica) = &self.replica {
                // The copy to the replica then needs no download.
                self.writer.cache(encoded, &replica.recent);
            }
        }

        // Deltas are also bundled into packs, so that a restore needs fewer requests. Upload a pack once it is full.
        if let Some(uploaded) = self.encoded.take()
            && let Some(pack) = self.writer.add_to_pack(uploaded)
        {
            // A pack must not delay the next delta. Replacing the task cancels an upload that has stalled.
            self.pack_upload = Some(AbortOnDropHandle::new(tokio::spawn(async {
                if let Err(error) = pack.upload().await {
                    tracing::debug!(error = chain(&error), "failed to upload a pack; readers will use its deltas");
                }
            })));
        }

        self.batch = Batch::after(&self.joint, self.checksum);
        self.is_overdue = false;
        Ok(())
    }

    async fn encode_batch(&mut self) -> Result<EncodedDelta, SessionEnd> {
        let leases = self.new_leases().await?;
        self.leases.extend(leases.iter().map(|lease| lease.id));
        let Batch { follows, joint, last_change_at: known_at, .. } = self.batch;
        let delta = Delta { follows, joint, leases, records: std::mem::take(&mut self.batch.records) };
        let delta = CheckedDelta::new(delta, std::mem::take(&mut self.batch.checksums));
        self.writer.pack_checked(delta, known_at).await.map_err(|error| self.classify(&error))
    }

    fn classify(&self, error: &WriteError) -> SessionEnd {
        let is_store_full = matches!(error, WriteError::Store { source: StoreError::Full { .. }, .. });
        match error.disposition() {
            Disposition::Fatal => SessionEnd::Broken(self.batch.follows, chain(error)),
            _ if is_store_full => SessionEnd::StoreFull(chain(error)),
            _ => SessionEnd::Failed(chain(error)),
        }
    }

    /// Returns the leases that the batch refers to and that are not stored yet.
    async fn new_leases(&mut self) -> Result<Vec<Lease>, SessionEnd> {
        // Revoking a lease deletes its keys, and its ID can then be reused.
        if self.leases.len() > MAX_LEASES || self.batch.records.iter().any(|record| record.deletion) {
            self.leases.clear();
        }
        let mut ids = HashSet::new();
        for record in &self.batch.records {
            ids.extend(Some(record.lease()?).filter(|id| *id != 0 && !self.leases.contains(id)));
        }
        let mut leases = Vec::with_capacity(ids.len());
        for id in ids {
            let ttl_seconds = self.client.lease_ttl(id).await?.unwrap_or(EXPIRED_TTL);
            leases.push(Lease { id, ttl_seconds });
        }
        Ok(leases)
    }
}

/// Waits until the plan stops the writer, or moves it to another cluster or branch.
pub(super) async fn cancelled(wanted: &mut RecordingReceiver, recording: Recording) {
    let is_other = |now: &Option<Recording>| now.is_none_or(|now| !now.has_same_destination(&recording));
    let _ = wanted.wait_for(is_other).await;
}
