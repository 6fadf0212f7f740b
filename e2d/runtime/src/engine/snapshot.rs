//! Takes snapshots, uploads them, and verifies them by reading them back.

use super::yielding::Job;
use super::{Engine, Etcd, allocator};
use crate::admin::request::SnapshotReceipt;
use e2d_backup::catalogue::{self, DamagedSnapshot, ListedSnapshot};
use e2d_backup::checksum::Checksum;
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{self, Compression, Manifest, SnapshotForm, SnapshotMetadata, SnapshotName, StoredSnapshot};
use e2d_backup::store::Store;
use e2d_core::base::code::Code as CoreCode;
use e2d_core::base::id::{NodeId, Nonce, Revision, SnapshotId};
use e2d_core::decision::action::Kind;
use e2d_core::observe::World;
use e2d_core::state::local_state::Membership;
use e2d_etcd::client::{Client, Snapshot};
use e2d_support::error::chain;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncWriteExt as _, DuplexStream};
use tokio::task::JoinHandle;

/// The timeout for completing an upload after its last byte.
const UPLOAD_TIMEOUT: Duration = Duration::from_mins(10);
/// How long to wait for the error of `pump`, which reads from etcd, after the upload has ended.
const PUMP_ERROR_GRACE: Duration = Duration::from_secs(1);
/// The timeout for each chunk of etcd's snapshot stream.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(30);
/// The capacity of the pipe from etcd to the upload. HTTP/2 and the encoder have their own buffers.
const PIPE_BYTES: usize = 256 << 10;

impl Engine {
    /// Returns the receipt of a verified snapshot of the running etcd (S15). Uploads a new one and reads it back,
    /// unless an earlier attempt left one that is intact and current.
    ///
    /// Fails without uploading while a new snapshot would probably fail as the last ones did. Uploads are then limited
    /// to one per snapshot interval.
    pub(crate) async fn snapshot<E: Etcd>(&self, etcd: &E, world: &World) -> Result<SnapshotReceipt, String> {
        let client = etcd.client().await.map_err(|error| chain(&error))?;
        let snapshot = Job::Snapshot.run(Some(client.clone()), Box::pin(self.take_snapshot(&client, world)));

        // An agent also counts the attempts that were cancelled.
        if E::IS_FOREIGN { snapshot.await } else { self.watch_snapshot(snapshot).await }
    }

    async fn take_snapshot(&self, client: &Client, world: &World) -> Result<SnapshotReceipt, String> {
        let store = &self.store;
        let (membership, node) = world.state.place.zip(world.node()).ok_or("this node is not a cluster member")?;

        // An earlier attempt may have left an unverified snapshot. If it is intact and current, no new one is needed.
        let (unverified, damaged) = find_unverified(&**store, &self.keys, &membership).await?;
        let previous = match &unverified {
            Some(snapshot) => Some((&snapshot.manifest, self.verify(&**store, snapshot, node).await)),
            None => None,
        };
        let status = client.status().await.map_err(|error| chain(&error))?;
        match previous {
            Some((manifest, Ok(receipt))) if receipt.revision >= status.revision => {
                if self.is_in_live_history(manifest, receipt.revision).await? {
                    return Ok(receipt);
                }
            }
            None | Some((_, Ok(_))) => {}
            Some((_, Err(error @ VerifyError::Damaged { .. }))) => tracing::warn!(
                %error,
                reason = %CoreCode::SnapshotDamaged,
                "previous snapshot failed verification; taking a new one"
            ),
            // Verification did not finish, usually for lack of disk space, which would affect a new snapshot too.
            // So take a new one only after a full snapshot interval, and fail until then.
            Some((manifest, Err(error))) if has_elapsed(manifest.created_at, world.policy.archive_interval) => {
                tracing::info!(%error, "previous snapshot failed verification; taking a new one");
            }
            Some((_, Err(error))) => return Err(error.to_string()),
        }

        // Two damaged snapshots in a row suggest a damaged database, but only if this node's last attempt failed.
        // Otherwise they may have been damaged in the store, after their verification.
        let has_failed = world.failures.contains_key(&Kind::Archive);
        if has_failed && let Some(error) = damage_backoff(&damaged, world.policy.archive_interval) {
            return Err(error);
        }

        let metadata = SnapshotMetadata {
            lineage: membership.lineage,
            epoch: membership.epoch,
            nonce: self.snapshot_nonce(world, &membership).await?,
            cluster_id: membership.cluster,
            member_id: membership.member,
            node_id: node,
            etcd_version: status.version.clone(),
            revision: status.revision,
            raft_term: status.term,
            raft_index: status.applied,
            sealed: false,
            created_at: jiff::Timestamp::now(),
        };
        let keys = &self.keys;
        let snapshot = write(&**store, keys, client, &metadata, status.database_bytes).await?;

        let scratch = &self.scratch_dir;
        let nonce = Nonce(rand::random());
        let check = snapshot::check_written(&**store, keys, &snapshot, scratch, node, nonce, jiff::Timestamp::now());
        let receipt = await_check(&**store, &snapshot, Box::pin(check)).await.map_err(|error| error.to_string())?;

        // Without deltas, nothing else tells the audit etcd's checksum at this revision. It compares etcd if this fails.
        let recorded = tokio::time::timeout(store.patience(0), snapshot::recorded_checksum(&**store, &snapshot)).await;
        if let Ok(Ok(Some(checksum))) = recorded {
            self.checksums.on_snapshot(receipt.revision, checksum);
        }
        Ok(receipt)
    }

    /// Verifies a stored snapshot that a restore would otherwise skip. Damage is recorded in the store.
    pub(crate) async fn verify_stored(&self, snapshot: SnapshotId, world: &World) -> Result<(), String> {
        let store = &self.store;
        let node = world.node().ok_or("this node has no ID yet")?;
        let contents = catalogue::read(store, &self.keys).await.map_err(|error| chain(&error))?;
        let listed =
            contents.find(snapshot).ok_or_else(|| format!("snapshot {snapshot} is not in the backup store"))?;
        match self.verify(&**store, &listed.archive, node).await {
            Ok(_) => Ok(()),
            Err(error @ VerifyError::Damaged { .. }) => {
                tracing::warn!(%error, reason = %CoreCode::SnapshotDamaged, "skipping damaged snapshot");
                Ok(())
            }
            Err(error) => Err(error.to_string()),
        }
    }

    /// Returns the revision and checksum of the newest snapshot's content, if it is unverified and can be read. Writes
    /// nothing to the store, because this node may be a copy.
    pub(super) async fn examine_unverified(&self, membership: &Membership) -> Option<(Revision, Checksum)> {
        let store = &*self.store;
        let (unverified, _) = find_unverified(store, &self.keys, membership).await.ok()?;
        let snapshot = unverified?;

        let examine = Box::pin(snapshot::examine(store, &self.keys, &snapshot, &self.scratch_dir));
        let examined = tokio::time::timeout(read_timeout(store, &snapshot), examine).await;
        allocator::release_free_pages();

        // The verification that follows reports any failure.
        let examined = examined.ok()?.ok()?;
        let snapshot::Outcome::Sound(found) = examined.outcome else { return None };
        Some((found.revision, examined.checksum?))
    }

    /// Reads a snapshot back, and stores the verification result.
    pub(crate) async fn verify(
        &self,
        store: &dyn Store,
        snapshot: &StoredSnapshot,
        node: NodeId,
    ) -> Result<SnapshotReceipt, VerifyError> {
        let nonce = Nonce(rand::random());
        let check =
            snapshot::check(store, &self.keys, snapshot, &self.scratch_dir, node, nonce, jiff::Timestamp::now());
        await_check(store, snapshot, Box::pin(check)).await
    }
}

/// Allows for the download, plus decompressing and reading at 1 MiB/s.
fn read_timeout(store: &dyn Store, snapshot: &StoredSnapshot) -> Duration {
    let Manifest { stored, plain, .. } = &snapshot.manifest;
    store.patience(stored.size_bytes) + Duration::from_secs(plain.size_bytes >> 20)
}

async fn await_check(
    store: &dyn Store,
    snapshot: &StoredSnapshot,
    check: impl Future<Output = Result<snapshot::Check, snapshot::CheckError>>,
) -> Result<SnapshotReceipt, VerifyError> {
    let timeout = read_timeout(store, snapshot);
    let checked = tokio::time::timeout(timeout, check).await;
    allocator::release_free_pages();

    let why = match checked {
        Ok(Ok(check)) => return to_receipt(snapshot, check.outcome),
        Ok(Err(error)) => chain(&error),
        Err(_) => format!("verification timed out after {} s", timeout.as_secs()),
    };
    Err(VerifyError::NotRead { name: snapshot.name(), why })
}

/// Why a snapshot is not verified.
#[derive(Debug, thiserror::Error)]
pub(crate) enum VerifyError {
    /// Verification found damage, and recorded it in the store.
    #[error("{name} is damaged: {reason}")]
    Damaged { name: SnapshotName, reason: String },
    /// Verification did not finish. The snapshot can still be restored as a last resort.
    #[error("{name} was uploaded but not verified: {why}")]
    NotRead { name: SnapshotName, why: String },
}

/// Converts a verification result into a receipt or an error.
fn to_receipt(snapshot: &StoredSnapshot, outcome: snapshot::Outcome) -> Result<SnapshotReceipt, VerifyError> {
    let (name, manifest) = (snapshot.name(), &snapshot.manifest);
    match outcome {
        snapshot::Outcome::Sound(found) => {
            tracing::info!(archive = %name, revision = %found.revision, keys = found.keys, "snapshot verified");
            Ok(SnapshotReceipt {
                id: snapshot.id,
                name: name.to_string(),
                epoch: manifest.epoch,
                revision: found.revision,
                keys: found.keys,
                plain_bytes: manifest.plain.size_bytes,
                stored_bytes: manifest.stored.size_bytes,
            })
        }
        snapshot::Outcome::Damaged { reason } => Err(VerifyError::Damaged { name, reason }),
    }
}

/// Returns the epoch's newest snapshot if it is unverified, and any newer damaged ones. A snapshot with an unreadable
/// verification record is skipped, because that record cannot be replaced.
async fn find_unverified(
    store: &dyn Store,
    keys: &Keys,
    membership: &Membership,
) -> Result<(Option<StoredSnapshot>, Vec<DamagedSnapshot>), String> {
    let found = catalogue::newest(store, keys, membership.lineage, membership.epoch).await;
    let (newest, damaged) = found.map_err(|error| chain(&error))?;
    // Verifying again cannot clear a failed drill, and a final snapshot is not a backup of the running cluster.
    let is_unverified =
        |listed: &ListedSnapshot| listed.verified.is_none() && listed.unread.is_none() && listed.drill.is_none();
    let unverified =
        newest.filter(is_unverified).map(|listed| listed.archive).filter(|snapshot| !snapshot.manifest.sealed);
    Ok((unverified, damaged))
}

/// Returns why the next snapshot must wait, if the last two were damaged.
fn damage_backoff(damaged: &[DamagedSnapshot], interval: Duration) -> Option<String> {
    let [DamagedSnapshot { name, archive: Some(snapshot), reason }, _, ..] = damaged else { return None };
    let is_recent = !interval.is_zero() && !has_elapsed(snapshot.manifest.created_at, interval);
    let message =
        || format!("{name} is the second damaged snapshot in a row; retrying once per snapshot interval: {reason}");
    is_recent.then(message)
}

/// Returns whether `interval` has elapsed since `then`, or the clock was set back by as much.
fn has_elapsed(then: jiff::Timestamp, interval: Duration) -> bool {
    !interval.is_zero() && jiff::Timestamp::now().duration_since(then).unsigned_abs() >= interval
}

/// Streams a snapshot from etcd to the backup store.
pub(crate) async fn write(
    store: &dyn Store,
    keys: &Keys,
    client: &Client,
    statement: &SnapshotMetadata,
    size_bytes: u64,
) -> Result<StoredSnapshot, String> {
    let snapshot = client.with_timeout(CHUNK_TIMEOUT).snapshot().await.map_err(|error| chain(&error))?;
    let (sink, source) = tokio::io::duplex(PIPE_BYTES);
    let etcd_reader = tokio::spawn(e2d_pace::inherit_async(pump(snapshot, sink, store.patience(0))));
    write_from(store, keys, statement, source, size_bytes, etcd_reader).await
}

/// Uploads a snapshot from the pipe `source`, while the task `etcd_reader` copies etcd's snapshot stream into that
/// pipe.
///
/// The upload alone decides success. The reader's error only helps to explain a failure. There is no overall timeout:
/// the reader times out on each chunk, and once it has ended, the upload has a limited time to complete.
async fn write_from(
    store: &dyn Store,
    keys: &Keys,
    metadata: &SnapshotMetadata,
    mut source: DuplexStream,
    size_bytes: u64,
    mut etcd_reader: JoinHandle<Result<(), String>>,
) -> Result<StoredSnapshot, String> {
    let (form, compression) = (SnapshotForm::WithDigest, Compression::default());
    let upload = snapshot::write_sized(store, keys, metadata, form, compression, &mut source, size_bytes);
    let mut upload = std::pin::pin!(upload);

    let in_flight_data_timeout = store.patience(0);
    let completion_timeout = in_flight_data_timeout + UPLOAD_TIMEOUT;

    // When one side ends, wait a limited time for the other. A result is `None` if that wait timed out.
    let (upload_result, reader_result) = tokio::select! {
        upload_result = &mut upload => {
            // The upload sees a failed reader only as EOF. The reader's own error follows shortly.
            let reader_result = tokio::time::timeout(PUMP_ERROR_GRACE, &mut etcd_reader).await.ok();
            (Some(upload_result), reader_result)
        }
        reader_result = &mut etcd_reader => {
            let upload_result = tokio::time::timeout(completion_timeout, upload).await.ok();
            (upload_result, Some(reader_result))
        }
    };

    // A reader that is still running keeps etcd's snapshot open, which makes the database file grow.
    etcd_reader.abort();

    let reader_error = match reader_result {
        Some(Ok(Err(error))) => Some(error),
        // The reader succeeded, panicked or was still running.
        _ => None,
    };
    let Some(upload_result) = upload_result else {
        let timed_out = format!("completing the upload timed out after {} s", completion_timeout.as_secs());
        return Err(reader_error.unwrap_or(timed_out));
    };

    upload_result.map_err(|upload_error| match reader_error {
        Some(reader_error) => format!("{}: {reader_error}", chain(&upload_error)),
        None => chain(&upload_error),
    })
}

/// Copies etcd's snapshot stream into a pipe. Each chunk has a timeout, because an open snapshot pins database pages
/// and makes the file grow.
async fn pump(mut snapshot: Snapshot, mut sink: DuplexStream, chunk_timeout: Duration) -> Result<(), String> {
    while let Some(chunk) = snapshot.next().await.map_err(|error| chain(&error))? {
        if !write_chunk(&mut sink, &chunk.bytes, chunk_timeout).await? {
            return Ok(());
        }
        e2d_pace::spend(chunk.bytes.len()).await;
    }
    sink.shutdown().await.map_err(|error| error.to_string())
}

/// Writes one chunk. Returns `false` if the upload has already ended.
async fn write_chunk(sink: &mut DuplexStream, chunk: &[u8], timeout: Duration) -> Result<bool, String> {
    let taken = tokio::time::timeout(timeout, sink.write_all(chunk)).await;
    match taken.map_err(|_| format!("the upload stalled for {} s", timeout.as_secs()))? {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
        other => other.map(|()| true).map_err(|error| error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_backup::store::{Fault, MemoryStore};

    /// An unverifiable snapshot is replaced at most once per interval, even with clock skew.
    #[test]
    fn interval_elapses_in_either_clock_direction() {
        let (now, hour) = (jiff::Timestamp::now(), Duration::from_hours(1));
        let minutes = |n: i64| jiff::SignedDuration::from_mins(n);
        for (then, over) in [(-59, false), (-61, true), (59, false), (61, true)] {
            assert_eq!(has_elapsed(now + minutes(then), hour), over, "{then} minutes");
        }
        assert!(!has_elapsed(now - minutes(9999), Duration::ZERO), "none are taken by the plan");
    }

    /// Persistent damage must not cause a full upload every few minutes.
    #[test]
    fn two_damaged_snapshots_delay_the_next_by_an_interval() {
        let hour = Duration::from_hours(1);
        let damaged = |minutes: i64| {
            let manifest = include_bytes!("../../../backup/tests/data/golden/manifest-v1.json");
            let mut snapshot = Manifest::decode(manifest).unwrap();
            snapshot.manifest.created_at = jiff::Timestamp::now() - jiff::SignedDuration::from_mins(minutes);
            DamagedSnapshot { name: snapshot.name(), archive: Some(Box::new(snapshot)), reason: "spoilt".to_owned() }
        };
        assert_eq!(damage_backoff(&[damaged(5)], hour), None, "once may be the line's fault");
        assert!(damage_backoff(&[damaged(5), damaged(9)], hour).unwrap().ends_with("spoilt"));
        assert_eq!(damage_backoff(&[damaged(61), damaged(70)], hour), None);
    }

    /// A snapshot upload times out whether it stalls midway or at completion, so etcd can release the snapshot.
    #[tokio::test(start_paused = true)]
    async fn stalled_upload_times_out() {
        let store = MemoryStore::new();
        for (parts, message) in [(1_u32, "upload timed out after 660 s"), (100, "upload stalled for 60 s")] {
            store.fail(Fault::Silent, 1);
            let (mut sink, source) = tokio::io::duplex(1 << 20);
            let chunk_timeout = store.patience(0);
            let pump = tokio::spawn(async move {
                for part in 0..parts {
                    // Incompressible data.
                    let noise: Vec<u8> =
                        (0..1_u32 << 18).map(|n| ((n ^ part).wrapping_mul(0x9e37_79b9) >> 13) as u8).collect();
                    write_chunk(&mut sink, &noise, chunk_timeout).await?;
                }
                sink.shutdown().await.map_err(|error| error.to_string())
            });
            let store = store.clone();
            let mut written =
                tokio::spawn(async move { write_from(&store, &Keys::default(), &statement(), source, 0, pump).await });
            // The paused clock does not auto-advance while a blocking thread compresses.
            let failed = loop {
                tokio::select! {
                    biased;
                    written = &mut written => break written.unwrap().unwrap_err(),
                    () = tokio::time::advance(Duration::from_secs(1)) => tokio::task::yield_now().await,
                }
            };
            assert!(failed.contains(message), "{failed}");
        }
    }

    /// An upload that ends early reports its own error, so the writer must not add a broken pipe error.
    #[tokio::test]
    async fn write_chunk_returns_false_after_the_upload_ends() {
        let (mut sink, source) = tokio::io::duplex(1 << 20);
        assert_eq!(write_chunk(&mut sink, &[0], Duration::MAX).await, Ok(true));
        drop(source);
        assert_eq!(write_chunk(&mut sink, &[0], Duration::MAX).await, Ok(false));
    }

    fn statement() -> SnapshotMetadata {
        SnapshotMetadata {
            lineage: e2d_core::base::id::LineageId(1),
            epoch: e2d_core::base::id::Epoch(1),
            nonce: Nonce(1),
            cluster_id: e2d_core::base::id::ClusterId(1),
            member_id: e2d_core::base::id::MemberId(1),
            node_id: NodeId(1),
            etcd_version: "3.6.0".to_owned(),
            revision: e2d_core::base::id::Revision(1),
            raft_term: 1,
            raft_index: 1,
            sealed: false,
            created_at: jiff::Timestamp::UNIX_EPOCH,
        }
    }
}
