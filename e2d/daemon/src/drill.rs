//! Restore drills: restore a backup, start a temporary etcd on it, and compare its keyspace hash with the cluster's.
//!
//! Hashes are comparable only at the same compaction revision. The cluster is therefore hashed first, at the backup's
//! revision, and the temporary etcd is compacted to match.
//!
//! A drill that fails because of disk space, a missing binary or a store outage is inconclusive, and is not recorded.

use crate::restore::{Backup, BackupError, alone, milliseconds};
use crate::run::code::Code;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::archive::{DrillResult, Took};
use e2d_core::id::Revision;
use e2d_etcd::client::{CallError, Client, Kind, KvHash, Reading};
use e2d_etcd::durable;
use e2d_etcd::programs::{Program, RestorePrograms};
use e2d_etcd::restore::RestoreError;
use e2d_etcd::scratch::{Scratch, ScratchError};
use e2d_support::error::chain;
use rustix::fs::FlockOperation;
use std::fs::File;
use std::io;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};

/// Where a drill works, in our folder of a node.
pub(crate) const FOLDER: &str = "drill";
/// How long summing a keyspace up may take, and compacting one.
const SUM_WITHIN: Duration = Duration::from_mins(30);
/// The longest reason that is recorded, in characters.
const MAX_REASON: usize = 500;
/// What is said where the machine is to blame, and not the backup.
const OF_THE_MACHINE: [&str; 6] =
    ["no space left", "quota exceeded", "cannot allocate memory", "out of memory", "too many open files", "signal: 9"];

/// Why there is no result. It says nothing of the backup.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DrillError {
    #[error("another restore drill is already running on this machine")]
    Busy,
    #[error("failed to prepare {folder}")]
    Folder { folder: Utf8PathBuf, source: io::Error },
    #[error("failed to restore the backup")]
    Restore(#[source] Box<BackupError>),
    #[error("failed to start etcd on the restored data")]
    Start(#[source] ScratchError),
    #[error("failed to hash the cluster's keyspace at revision {revision}")]
    Cluster { revision: Revision, source: CallError },
    #[error("failed to hash the restored keyspace")]
    Ask(#[from] CallError),
    #[error("cannot compare hashes: the cluster runs etcd {cluster}, but {here} is installed here")]
    Version { cluster: String, here: String },
    #[error("cannot compare hashes: the backup is compacted to revision {backup}, the cluster to {cluster}")]
    Compaction { backup: Revision, cluster: Revision },
}

/// The folder in which one drill at a time works. It goes with this, and with all plain copies of the database in it (S19).
pub(crate) struct Folder {
    path: Utf8PathBuf,
    _lock: File,
}

impl Folder {
    /// Makes it in another one, once nobody else works there. What a killed process left is removed.
    pub(crate) fn new(home: &Utf8Path) -> Result<Self, DrillError> {
        let path = home.join(FOLDER);
        let failed = |source| DrillError::Folder { folder: path.clone(), source };
        let lock = File::open(home).map_err(failed)?;
        match rustix::fs::flock(&lock, FlockOperation::NonBlockingLockExclusive) {
            Err(errno) if errno == rustix::io::Errno::WOULDBLOCK => return Err(DrillError::Busy),
            other => other.map_err(|errno| failed(errno.into()))?,
        }
        durable::remove_tree(&path).and_then(|()| durable::private_dir(&path)).map_err(failed)?;
        Ok(Self { path, _lock: lock })
    }

    /// Removes it with all that is in it. That may take a while, and holds up nobody else.
    pub(crate) async fn clear(self) {
        // It can only have been removed.
        let _ = tokio::task::spawn_blocking(move || drop(self)).await;
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        // Whoever worked there was told to end, and may have written once more.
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

/// What a cluster held at a revision.
pub(crate) struct Held {
    version: String,
    hash: KvHash,
}

impl Held {
    /// Asks one of its members.
    pub(crate) async fn by(client: &Client, revision: Revision) -> Result<Self, DrillError> {
        let failed = |source| DrillError::Cluster { revision, source };
        // Then this member has all that the store can have.
        client.revision(Reading::Linearizable).await.map_err(failed)?;
        let (version, hash) = client.within(SUM_WITHIN).sum(revision).await.map_err(failed)?;
        Ok(Self { version, hash })
    }
}

/// Restores a backup into a folder, starts a server on it, and compares that with what the cluster held at its revision, if that is known.
pub(crate) async fn drill(
    backup: Backup<'_>,
    etcd: &Program,
    programs: &RestorePrograms,
    held: Option<&Held>,
    folder: &Folder,
) -> Result<DrillResult, DrillError> {
    let here = etcd.version.to_string();
    if let Some(Held { version, .. }) = held.filter(|held| held.version != here) {
        return Err(DrillError::Version { cluster: version.clone(), here });
    }
    let path = &folder.path;
    let restored = async {
        let launch = alone(&path.join("data")).map_err(|error| DrillError::Folder {
            folder: path.clone(),
            source: io::Error::new(io::ErrorKind::InvalidInput, error),
        })?;
        let database = path.join("restore.db");
        let took = backup.restore(programs, &launch, &database, 0, &AtomicU64::new(0)).await;
        let took = took.map_err(|error| DrillError::Restore(error.into()))?;
        let began = Instant::now();
        let server = Scratch::start(etcd, path).await.map_err(DrillError::Start)?;
        Ok((server, Took { start_ms: milliseconds(began.elapsed()), ..took }))
    };
    let (server, took) = match e2d_etcd::in_background(Box::pin(restored)).await {
        Ok(restored) => restored,
        Err(error) if is_of_the_backup(&error) => {
            let reason = chain(&error).chars().take(MAX_REASON).collect();
            return Ok(DrillResult::Failed { reason });
        }
        Err(error) => return Err(error),
    };
    let differs = match held {
        Some(held) => differs(server.client(), &held.hash, backup.revision).await?,
        None => false,
    };
    server.end().await;
    Ok(if differs {
        let revision = backup.revision;
        DrillResult::Failed { reason: format!("the restored data differs from the cluster at revision {revision}") }
    } else {
        DrillResult::Equal(took)
    })
}

/// Whether a server holds something else at a revision than was held elsewhere.
async fn differs(client: &Client, held: &KvHash, revision: Revision) -> Result<bool, DrillError> {
    let client = client.within(SUM_WITHIN);
    if held.compacted > Revision(0) {
        match client.compact(held.compacted).await {
            // It was when it was archived.
            Err(error) if error.kind == Kind::Compacted => {}
            other => other?,
        }
    }
    let (_, hash) = client.sum(revision).await?;
    if hash.compacted != held.compacted {
        return Err(DrillError::Compaction { backup: hash.compacted, cluster: held.compacted });
    }
    Ok(hash.hash != held.hash)
}

/// Whether it is the backup that cannot be restored, by whomever.
fn is_of_the_backup(error: &DrillError) -> bool {
    let said = chain(error).to_lowercase();
    let is_of_the_data = match error {
        DrillError::Restore(error) => match &**error {
            BackupError::Fetch(error) => return error.is_damage(),
            BackupError::Replay(error) => return error.is_damage(),
            BackupError::Restore(RestoreError::Io { source, .. }) => source.kind() == std::io::ErrorKind::InvalidData,
            BackupError::Restore(error) => {
                matches!(error, RestoreError::Tool { .. } | RestoreError::Unexpected { .. })
            }
            BackupError::File(_) => false,
        },
        DrillError::Start(error) => matches!(error, ScratchError::Ended { .. }),
        _ => false,
    };
    is_of_the_data && !OF_THE_MACHINE.iter().any(|blame| said.contains(blame))
}
