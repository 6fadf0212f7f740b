//! Restore drills: restore a backup, start a temporary etcd on it, compare its keyspace hash with the cluster's, and
//! write to it.
//!
//! Hashes are comparable only at the same compaction revision. The cluster is therefore hashed first, at the backup's
//! revision, and the temporary etcd is compacted to match.
//!
//! A drill that fails because of disk space, a missing binary or a store outage is inconclusive, and is not recorded.

use crate::code::Code;
use crate::engine::live_checksums::scan;
use crate::engine::restore::{Backup, Purpose, RestoreBackupError, milliseconds, standalone_launch};
use crate::node::disk::scratch::DRILL_DIR;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_agent::drill::{Votes, members_to_ask};
use e2d_backup::delta::ReplayError;
use e2d_backup::snapshot::{Compaction, DrillResult, DrillTimings};
use e2d_core::base::id::{Digest, Revision};
use e2d_core::protocol::divergence::HashMethod;
use e2d_etcd::client::{CallError, Client, Consistency, Kind, KvHash};
use e2d_etcd::durable;
use e2d_etcd::programs::{Program, RestorePrograms};
use e2d_etcd::restore::RestoreError;
use e2d_etcd::scratch::{Scratch, ScratchError};
use e2d_support::error::chain;
use etcd_client::{Txn, TxnOp};
use std::fs::{File, TryLockError};
use std::io;
use std::num::NonZeroU64;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};

/// The timeout for hashing or compacting a keyspace.
const HASH_TIMEOUT: Duration = Duration::from_mins(30);
/// The key that is written to the temporary etcd.
const PROBE_KEY: &str = "/_e2d/drill";
/// The maximum length of a recorded failure reason, in characters.
const MAX_REASON_CHARS: usize = 500;
/// Error texts which show that the host, not the backup, caused a failure.
const HOST_ERRORS: [&str; 6] =
    ["no space left", "quota exceeded", "cannot allocate memory", "out of memory", "too many open files", "signal: 9"];

/// Why a drill was inconclusive. It does not mean that the backup is damaged.
#[derive(Debug, thiserror::Error)]
pub enum DrillError {
    #[error("another restore drill is already running on this machine")]
    Busy,
    #[error("failed to prepare {folder}")]
    Directory { folder: Utf8PathBuf, source: io::Error },
    #[error("failed to restore the backup")]
    Restore(#[source] Box<RestoreBackupError>),
    #[error("failed to start etcd on the restored data")]
    Start(#[source] ScratchError),
    #[error("failed to hash the cluster's keyspace at revision {revision}")]
    Cluster { revision: Revision, source: CallError },
    #[error("failed to hash the restored keyspace")]
    Hash(#[from] CallError),
    #[error("cannot compare hashes: the cluster runs etcd {cluster}, but {here} is installed here")]
    Version { cluster: String, here: String },
    #[error("cannot compare hashes: the backup is compacted to revision {backup}, the cluster to {cluster}")]
    Compaction { backup: Revision, cluster: Revision },
    #[error("the restored etcd rejects writes, because the data fills etcd's quota of {0} bytes; raise the quota")]
    Quota(u64),
    #[error("failed to write to the restored etcd")]
    Write(#[source] CallError),
}

/// The working directory of a drill, locked so that only one runs at a time. Dropping it deletes the directory,
/// including the unencrypted copies of the database (S19).
pub struct DrillDir {
    path: Utf8PathBuf,
    _lock: File,
}

impl DrillDir {
    /// Locks `home` and creates the directory in it, or fails if another drill holds the lock. Removes the leftovers of
    /// a killed process.
    pub fn new(home: &Utf8Path) -> Result<Self, DrillError> {
        let path = home.join(DRILL_DIR);
        let failed = |source| DrillError::Directory { folder: path.clone(), source };
        let lock = File::open(home).map_err(failed)?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => DrillError::Busy,
            TryLockError::Error(error) => failed(error),
        })?;
        durable::remove_tree(&path).and_then(|()| durable::private_dir(&path)).map_err(failed)?;
        Ok(Self { path, _lock: lock })
    }

    /// Deletes the directory on a blocking thread, because that can be slow.
    pub(crate) async fn remove(self) {
        // The task only deletes the directory, so its result is not needed.
        let _ = tokio::task::spawn_blocking(move || drop(self)).await;
    }
}

impl Drop for DrillDir {
    fn drop(&mut self) {
        // Try twice: a process that was told to stop may have written one more file during the first attempt.
        if durable::remove_tree(&self.path).is_err()
            && let Err(error) = durable::remove_tree(&self.path)
        {
            tracing::warn!(
                folder = %self.path,
                %error,
                reason = %Code::CleanupFailed,
                "failed to delete the drill's copy of the database; will retry at the next start"
            );
        }
    }
}

/// The cluster's keyspace hash at a revision.
#[derive(PartialEq)]
pub enum ClusterHash {
    /// etcd's own hash, and the version that computed it.
    Native { version: String, hash: KvHash },
    /// A digest of the keys, which any version reproduces. It does not cover their earlier revisions.
    Keys(Digest),
}

impl ClusterHash {
    /// Asks members for their hashes until [`Votes`] is decided. `source` is the member that the backup came from.
    pub(crate) async fn of_members(
        source: &Client,
        others: &[Client],
        revision: Revision,
        version: &str,
    ) -> Result<Self, DrillError> {
        let mut members = members_to_ask(source, others);
        let first = Self::for_release(members.next().unwrap_or(source), revision, version).await?;

        let mut votes = Votes::new(first);
        while !votes.is_decided()
            && let Some(member) = members.next()
        {
            if let Ok(hash) = Self::for_release(member, revision, version).await {
                votes.add(hash);
            }
        }
        Ok(votes.trusted())
    }

    /// Returns a hash that a drill with this release of etcd can reproduce. For another release, it reads all keys.
    pub(crate) async fn for_release(client: &Client, revision: Revision, version: &str) -> Result<Self, DrillError> {
        Self::read(client, revision, Some(version)).await.map_err(|source| DrillError::Cluster { revision, source })
    }

    /// Fetches the hash from one member.
    pub async fn fetch(client: &Client, revision: Revision) -> Result<Self, DrillError> {
        Self::read(client, revision, None).await.map_err(|source| DrillError::Cluster { revision, source })
    }

    async fn read(client: &Client, revision: Revision, drill_version: Option<&str>) -> Result<Self, CallError> {
        // After a linearizable read, this member has applied every revision that the backup store can contain.
        client.revision(Consistency::Linearizable).await?;

        let status = client.status().await?;
        let is_other_release = drill_version.is_some_and(|version| version != status.version);
        if is_other_release || HashMethod::for_database(status.database_bytes) == HashMethod::Scan {
            return scan::digest_beside_clients(client, revision).await.map(Self::Keys);
        }

        let (version, hash) = client.with_timeout(HASH_TIMEOUT).comparable_hash(revision).await?;
        Ok(Self::Native { version, hash })
    }
}

/// What is known about the running cluster.
#[derive(Clone, Copy)]
pub struct Original<'a> {
    /// Its hash at the backup's revision.
    pub hash: Option<&'a ClusterHash>,
    pub quota_bytes: Option<NonZeroU64>,
}

impl Original<'_> {
    /// Returns how to restore a backup that can be compared with this cluster.
    pub fn purpose(&self) -> Purpose {
        let compaction = match self.hash {
            // etcd compacts the last revision itself, because its releases differ in which tombstones they keep there.
            Some(ClusterHash::Native { hash, .. }) => Compaction::UpTo(Revision(hash.compacted.0 - 1)),
            Some(ClusterHash::Keys(_)) | None => Compaction::Full,
        };

        let fitting_bytes =
            self.quota_bytes.map_or(u64::MAX, |quota| crate::node::disk::scratch::fitting_bytes(quota.get()));
        Purpose::Drill { compaction, fitting_bytes }
    }
}

/// Restores a backup into a directory, starts a temporary etcd on it, compares that with the cluster, and writes a key.
///
/// Returns `Failed` if the backup is at fault, and otherwise `Equal`, even if there was no hash to compare. An error
/// means that the drill could not be carried out, and says nothing about the backup.
pub async fn drill(
    backup: Backup<'_>,
    etcd: &Program,
    programs: &RestorePrograms,
    original: Original<'_>,
    dir: &DrillDir,
) -> Result<DrillResult, DrillError> {
    let Original { hash: expected, quota_bytes } = original;

    // Keyspace hashes of different etcd releases are not comparable.
    let local_version = etcd.version.to_string();
    if let Some(ClusterHash::Native { version, .. }) = expected
        && *version != local_version
    {
        return Err(DrillError::Version { cluster: version.clone(), here: local_version });
    }

    let path = &dir.path;
    let restore_and_start = async {
        let launch = standalone_launch(&path.join("data")).map_err(|error| DrillError::Directory {
            folder: path.clone(),
            source: io::Error::new(io::ErrorKind::InvalidInput, error),
        })?;
        let database = path.join("restore.db");
        let revision_bump = 0;
        let timings = backup.restore(programs, &launch, &database, revision_bump, &AtomicU64::new(0)).await;
        let timings = timings.map_err(|error| DrillError::Restore(error.into()))?;

        let began = Instant::now();
        let server = Scratch::start_with_quota(etcd, path, quota_bytes).await.map_err(DrillError::Start)?;
        Ok((server, DrillTimings { start_ms: milliseconds(began.elapsed()), ..timings }))
    };

    // Run the child processes at a low priority, so that they do not slow down the real etcd.
    let (server, timings) = match e2d_etcd::in_background(Box::pin(restore_and_start)).await {
        Ok(restored) => restored,
        Err(error) if is_caused_by_backup(&error) => {
            let reason = chain(&error).chars().take(MAX_REASON_CHARS).collect();
            return Ok(DrillResult::Failed { reason });
        }
        Err(error) => return Err(error),
    };

    let differs = match expected {
        Some(ClusterHash::Native { hash, .. }) => hash_differs(server.client(), hash, backup.revision).await?,
        Some(ClusterHash::Keys(digest)) => scan::digest(server.client(), backup.revision).await? != *digest,
        None => false,
    };
    let written = server.client().transaction(Txn::new().and_then([TxnOp::put(PROBE_KEY, "", None)])).await;
    server.kill().await;

    if differs {
        let reason = format!("the restored data differs from the cluster at revision {}", backup.revision);
        return Ok(DrillResult::Failed { reason });
    }
    match (written, quota_bytes) {
        (Ok(_), _) => Ok(DrillResult::Equal(timings)),
        // The backup is intact: the cluster is as full.
        (Err(error), Some(quota_bytes)) if error.kind == Kind::NoSpace => Err(DrillError::Quota(quota_bytes.get())),
        (Err(error), _) => Err(DrillError::Write(error)),
    }
}

/// Returns whether the restored etcd's keyspace hash at `revision` differs from the cluster's.
async fn hash_differs(client: &Client, expected: &KvHash, revision: Revision) -> Result<bool, DrillError> {
    let client = client.with_timeout(HASH_TIMEOUT);
    if expected.compacted > Revision(0) {
        match client.compact(expected.compacted).await {
            // The snapshot was already compacted to that revision.
            Err(error) if error.kind == Kind::Compacted => {}
            other => other?,
        }
    }
    let (_, hash) = client.comparable_hash(revision).await?;
    if hash.compacted != expected.compacted {
        return Err(DrillError::Compaction { backup: hash.compacted, cluster: expected.compacted });
    }
    Ok(hash.hash != expected.hash)
}

/// Returns whether the backup itself caused the error, so that a restore on any host would fail too.
fn is_caused_by_backup(error: &DrillError) -> bool {
    let message = chain(error).to_lowercase();
    let is_data_error = match error {
        DrillError::Restore(error) => match &**error {
            RestoreBackupError::Fetch(error) => return error.is_damage(),
            RestoreBackupError::Replay(error) => {
                return error.is_damage() || matches!(error, ReplayError::Gap { source: None, .. });
            }
            RestoreBackupError::Restore(RestoreError::Io { source, .. }) => {
                source.kind() == std::io::ErrorKind::InvalidData
            }
            RestoreBackupError::Restore(error) => {
                matches!(error, RestoreError::Tool { .. } | RestoreError::Unexpected { .. })
            }
            RestoreBackupError::File(_) => false,
        },
        DrillError::Start(error) => matches!(error, ScratchError::Ended { .. }),
        _ => false,
    };
    is_data_error && !HOST_ERRORS.iter().any(|text| message.contains(text))
}
