//! Restores a snapshot and its deltas into a data directory, for the daemon, `e2d restore` and restore drills.

pub mod drill;

use camino::Utf8Path;
use e2d_backup::bolt::BoltError;
use e2d_backup::database::{Database, DatabaseError};
use e2d_backup::delta::{self, Packs, ReplayError, Stream};
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{self, Compaction, DrillTimings, FetchError, Prefetched, StoredSnapshot, fetch_for_restore};
use e2d_backup::store::Store;
use e2d_core::base::id::{Nonce, Revision};
use e2d_etcd::durable;
use e2d_etcd::launch::{Extra, Gate, Launch, Start, Tuning, Url, UrlError, Urls};
use e2d_etcd::programs::RestorePrograms;
use e2d_etcd::restore::{self, RestoreError, Skeleton};
use std::fs::File;
use std::io;
use std::os::unix::fs::OpenOptionsExt as _;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};

/// etcd's default member name and peer URL.
const NAME: &str = "default";
const PEER_URL: &str = "http://localhost:2380";

/// A snapshot, and the revision to reach by replaying the deltas after it.
#[derive(Clone, Copy)]
pub struct Backup<'a> {
    pub store: &'a Arc<dyn Store>,
    pub keys: &'a Keys,
    pub snapshot: &'a StoredSnapshot,
    pub revision: Revision,
    /// Whether the snapshot has passed verification. If not, the restore checks every page.
    pub is_verified: bool,
    pub purpose: Purpose,
}

#[derive(Clone, Copy)]
pub enum Purpose {
    /// This node's own etcd, which is stopped. The supervisor repairs it once it runs.
    Member,
    /// An etcd without a supervisor.
    Standalone,
    /// A drill, which ignores the packs, to prove that each delta's own object is intact.
    Drill {
        /// As for `Standalone`, but the drill may need history to compare hashes.
        compaction: Compaction,
        /// A database of up to this size needs no compaction, and so no second copy.
        fitting_bytes: u64,
    },
}

/// Why a restore created no data directory. Existing data is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum RestoreBackupError {
    #[error("failed to download the snapshot")]
    Fetch(#[from] FetchError),
    #[error("failed to replay deltas")]
    Replay(#[from] ReplayError),
    /// Building the data directory failed.
    #[error(transparent)]
    Restore(#[from] RestoreError),
    /// The temporary database could not be deleted, so an unencrypted copy may remain.
    #[error("failed to delete the temporary database")]
    File(#[source] io::Error),
}

impl Backup<'_> {
    /// Restores the backup into the data directory of `launch`, and bumps its revision by `bump`.
    ///
    /// The unencrypted database is staged in the file `database`, which the caller must remove if it drops the future.
    /// `read_bytes` counts the downloaded bytes.
    pub async fn restore(
        &self,
        binaries: &RestorePrograms,
        launch: &Launch,
        database: &Utf8Path,
        bump: u64,
        read_bytes: &AtomicU64,
    ) -> Result<DrillTimings, RestoreBackupError> {
        self.restore_with(None, binaries, launch, database, bump, read_bytes).await
    }

    /// Builds the etcd data directory of `launch` from this backup, with its revision increased by `bump`. Returns how
    /// long the download and the restore took.
    ///
    /// The snapshot is downloaded to the temporary file `database`, unless it is `prefetched`, and the deltas are
    /// replayed into that file. `read_bytes` counts the downloaded bytes.
    pub(crate) async fn restore_with(
        &self,
        prefetched: Option<Prefetched>,
        binaries: &RestorePrograms,
        launch: &Launch,
        database: &Utf8Path,
        bump: u64,
        read_bytes: &AtomicU64,
    ) -> Result<DrillTimings, RestoreBackupError> {
        let Self { store, keys, snapshot, is_verified, .. } = *self;

        let began = Instant::now();
        remove(database).await?;
        match prefetched {
            Some(file) => file.publish(database)?,
            None => fetch_for_restore(&**store, keys, snapshot, database, read_bytes).await?,
        }

        let replay_and_restore = async {
            self.replay(database, read_bytes).await?;
            let fetch_time = began.elapsed();
            self.repair(database).await?;

            // To avoid copying the database, etcdutl restores only a small extract of it, which is then merged back. So
            // an unverified database must be checked here.
            let extract = if is_verified { extract } else { verify_and_extract };
            restore::restore_in_place(binaries, launch, database, bump, Skeleton { extract, merge }).await?;
            Ok::<_, RestoreBackupError>(fetch_time)
        };

        // The temporary database is unencrypted, so it is removed even if the restore fails.
        let restored = replay_and_restore.await;
        remove(database).await?;
        let fetch_time = restored?;

        let restore_ms = milliseconds(began.elapsed().saturating_sub(fetch_time));
        Ok(DrillTimings { fetch_ms: milliseconds(fetch_time), restore_ms, start_ms: 0 })
    }

    async fn replay(&self, database: &Utf8Path, read_bytes: &AtomicU64) -> Result<Revision, RestoreBackupError> {
        let Self { store, keys, snapshot, revision, purpose, .. } = *self;
        let stream = Stream { epoch: snapshot.manifest.epoch, cluster: snapshot.manifest.cluster_id };
        let file = File::options().read(true).write(true).open(database);
        let target = (file.map_err(|source| FetchError::File { path: database.into(), source })?, database);

        let packs = match purpose {
            Purpose::Member => {
                return Ok(delta::replay_using_reserve(store, keys, stream, target, revision, read_bytes).await?);
            }
            Purpose::Standalone => Packs::Use,
            Purpose::Drill { .. } => Packs::Ignore,
        };
        Ok(delta::replay_into(store, keys, stream, target, revision, packs, read_bytes).await?)
    }

    async fn repair(&self, database: &Utf8Path) -> Result<(), RestoreError> {
        let snapshot_bytes = self.snapshot.manifest.plain.size_bytes;
        let (compaction, fitting_bytes) = match self.purpose {
            Purpose::Member => return Ok(()),
            Purpose::Standalone => (Compaction::Full, snapshot_bytes),
            Purpose::Drill { compaction, fitting_bytes } => (compaction, fitting_bytes.max(snapshot_bytes)),
        };

        let path = database.to_owned();
        let repair =
            e2d_pace::inherit(move || snapshot::repair(&path, fitting_bytes, compaction).map(drop).map_err(to_io));
        let repaired = tokio::task::spawn_blocking(repair).await.unwrap_or_else(|lost| Err(lost.into()));
        repaired.map_err(|source| RestoreError::Io { path: database.to_owned(), source })
    }
}

/// Reports a malformed database as `InvalidData`, so that a drill blames the backup and not the machine.
fn to_io(error: DatabaseError) -> io::Error {
    match error {
        DatabaseError::Bolt(BoltError::Io(error)) => error,
        malformed => io::Error::new(io::ErrorKind::InvalidData, malformed),
    }
}

fn open(path: &Utf8Path) -> io::Result<Database<File>> {
    Database::open(File::options().read(true).write(true).open(path)?).map_err(to_io)
}

fn extract(database: &Utf8Path, skeleton: &Utf8Path) -> io::Result<()> {
    let file = File::options().read(true).write(true).create_new(true).mode(0o600).open(skeleton)?;
    open(database)?.write_skeleton(file).map(drop).map_err(to_io)
}

fn verify_and_extract(database: &Utf8Path, skeleton: &Utf8Path) -> io::Result<()> {
    open(database)?.facts().map_err(to_io)?;
    extract(database, skeleton)
}

fn merge(database: &Utf8Path, skeleton: &Utf8Path) -> io::Result<()> {
    open(database)?.merge_skeleton(&mut open(skeleton)?).map_err(to_io)?.sync_all()
}

/// Removes a file on a blocking thread, because deleting a large database is slow.
async fn remove(database: &Utf8Path) -> Result<(), RestoreBackupError> {
    let database = database.to_owned();
    let removed = tokio::task::spawn_blocking(move || durable::remove(&database)).await;
    removed.unwrap_or_else(|lost| Err(lost.into())).map_err(RestoreBackupError::File)
}

pub(crate) fn milliseconds(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

/// Returns the launch settings of a single-member cluster that `etcd --data-dir DIR` can start without other flags.
pub fn standalone_launch(data_dir: &Utf8Path) -> Result<Launch, UrlError> {
    let peer: Url = PEER_URL.parse()?;
    let client: Url = "http://localhost:2379".parse()?;
    let urls = |url: &Url| Urls { listen: vec![url.clone()], advertise: vec![url.clone()] };
    Ok(Launch {
        name: NAME.to_owned(),
        data_dir: data_dir.to_owned(),
        wal_dir: None,
        peer: urls(&peer),
        client: urls(&client),
        gate: Gate::Gated,
        compares: false,
        start: Start::Found {
            founders: vec![(NAME.to_owned(), vec![peer])],
            token: format!("e2d-restore-{}", Nonce(rand::random())),
        },
        client_tls: None,
        tls_socket: false,
        peer_tls: None,
        metrics: Vec::new(),
        tuning: Tuning::default(),
        extra: Extra::default(),
    })
}

#[cfg(test)]
mod tests;
