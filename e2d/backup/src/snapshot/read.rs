//! Downloads a snapshot from the backup store.
//!
//! Interrupted downloads resume. The file appears only after its checksums match, so a failure or crash leaves no
//! partial file.

use super::decode::{Checksums, DecodeError};
use super::temp_file::{Durability, TempFile};
use super::unpack::Source;
use super::{Part, SnapshotForm, StoredSnapshot};
use crate::database::{Database, Position};
use crate::keys::{KeyError, Keys};
use crate::pipe::{self, CHUNK_BYTES, TaskWriter};
use crate::priority::at_low_priority;
use crate::store::{Disposition, Key, Span, Store, StoreError};
use bytes::BytesMut;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pace::Pace;
use std::fs::File;
use std::io::{self, Write as _};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::io::AsyncReadExt as _;

/// A download fails after this many consecutive attempts without progress. The backoff grows by a second each time.
const MAX_STALLED_ATTEMPTS: u32 = 5;

/// A snapshot could not be downloaded. No file is left behind.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    /// A store request failed. This does not indicate corruption.
    #[error("cannot download snapshot {archive}")]
    Store { archive: super::SnapshotName, source: StoreError },
    /// The download was repeatedly interrupted. This does not indicate corruption.
    #[error(
        "download of snapshot {archive} was interrupted {MAX_STALLED_ATTEMPTS} times in a row after {read_bytes} bytes"
    )]
    Broken { archive: super::SnapshotName, read_bytes: u64, source: io::Error },
    /// The data key is unavailable. This does not indicate corruption.
    #[error(transparent)]
    Key(KeyError),
    #[error("snapshot {archive} has a manifest but no data object")]
    NoData { archive: super::SnapshotName },
    /// See [`DecodeError::is_damage`] for whether this indicates corruption.
    #[error("cannot decode snapshot {archive}")]
    Decode { archive: super::SnapshotName, source: DecodeError },
    /// The local disk has no space for the database. This does not indicate corruption.
    #[error("not enough disk space for {path}: need {} MiB, {} MiB available", needed_bytes.div_ceil(1 << 20), available_bytes >> 20)]
    NoSpace {
        /// The file, or the directory of a temporary file.
        path: Utf8PathBuf,
        /// The database size plus a margin.
        needed_bytes: u64,
        available_bytes: u64,
    },
    /// A local I/O error, which does not indicate corruption.
    #[error("cannot write {path}")]
    File {
        /// The file, or the directory of a temporary file.
        path: Utf8PathBuf,
        source: io::Error,
    },
}

impl FetchError {
    /// Returns whether the error proves that the snapshot is corrupt, so that a retry cannot help.
    #[must_use]
    pub fn is_damage(&self) -> bool {
        match self {
            Self::NoData { .. } => true,
            Self::Decode { source, .. } => source.is_damage(),
            Self::Store { .. } | Self::Key(_) | Self::Broken { .. } | Self::NoSpace { .. } | Self::File { .. } => false,
        }
    }

    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Store { source, .. } => source.disposition(),
            Self::Key(error) => error.disposition(),
            Self::Broken { .. } => Disposition::Retry,
            Self::NoData { .. } | Self::Decode { .. } => Disposition::Fatal,
            Self::NoSpace { .. } | Self::File { .. } => Disposition::Wait,
        }
    }
}

/// Writes a snapshot's database to a new file, mode 0600.
///
/// [`SnapshotForm::WithDigest`] appends etcd's SHA-256 trailer, which `etcdutl` checks, and [`SnapshotForm::Bare`]
/// omits it. The file must not exist, and its directory must.
pub async fn fetch(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    form: SnapshotForm,
    path: &Utf8Path,
) -> Result<(), FetchError> {
    fetch_to_file(store, keys, snapshot, (form, Durability::Synced), path, &AtomicU64::new(0)).await
}

/// Writes a snapshot's bare database to a new file, mode 0600, for a restore. Writeback starts during the download, but
/// the caller must fsync the file. Only the stored data's checksums are verified. `read_bytes` counts the download.
pub async fn fetch_for_restore(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    path: &Utf8Path,
    read_bytes: &AtomicU64,
) -> Result<(), FetchError> {
    fetch_to_file(store, keys, snapshot, (SnapshotForm::Bare, Durability::Unsynced), path, read_bytes).await
}

/// The result of [`fetch_for_restore`] in a temporary file, which is deleted on drop.
#[derive(Debug)]
pub struct Prefetched(TempFile);

impl Prefetched {
    pub async fn fetch(
        store: &dyn Store,
        keys: &Keys,
        snapshot: &StoredSnapshot,
        dir: &Utf8Path,
        read_bytes: &AtomicU64,
    ) -> Result<Self, FetchError> {
        fetch_to_temp_with(store, keys, snapshot, dir, (Checksums::StoredOnly, false), read_bytes, Self).await
    }

    /// Gives the file a name. `path` must be in the directory of the download.
    pub fn publish(self, path: &Utf8Path) -> Result<(), FetchError> {
        let published = self.0.publish(path.file_name().unwrap_or_default(), Durability::Unsynced);
        published.map_err(|source| FetchError::File { path: path.to_owned(), source })
    }
}

/// Downloads a snapshot's bare database into a file in `dir` that has no name, so that it cannot outlive the process.
/// Leaves the disk reserve free, because etcd may be running on the same disk.
pub async fn fetch_unnamed(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    dir: &Utf8Path,
) -> Result<File, FetchError> {
    let keep_open = |mut temp_file: TempFile| temp_file.file().try_clone();
    let file =
        fetch_to_temp_with(store, keys, snapshot, dir, (Checksums::StoredOnly, true), &AtomicU64::new(0), keep_open)
            .await?;
    file.map_err(|source| FetchError::File { path: dir.to_owned(), source })
}

/// Like [`fetch_unnamed`], but writes an abridged copy with the values that `keeps_value` selects. Returns what `read`
/// finds in it, or `None` if that takes a whole copy.
pub(crate) async fn read_abridged<T: Send + 'static>(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    dir: &Utf8Path,
    keeps_value: impl Fn(Position, &[u8]) -> bool + Send + 'static,
    read: impl FnOnce(Database<&mut File>) -> Option<T> + Send + 'static,
) -> Result<Option<T>, FetchError> {
    let unpack = move |source: Source| source.read_abridged(keeps_value, read);
    fetch_with(store, keys, snapshot, dir, (Checksums::StoredOnly, true), &AtomicU64::new(0), unpack).await
}

async fn fetch_to_file(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    (form, durability): (SnapshotForm, Durability),
    path: &Utf8Path,
    read_bytes: &AtomicU64,
) -> Result<(), FetchError> {
    let dir = path.parent().filter(|dir| !dir.as_str().is_empty()).unwrap_or(Utf8Path::new("."));
    let failed = |source| FetchError::File { path: path.to_owned(), source };
    let name = path.file_name().ok_or_else(|| failed(io::ErrorKind::InvalidInput.into()))?.to_owned();
    let sha256 = snapshot.manifest.plain.sha256;
    let checksums = if durability == Durability::Synced { Checksums::Both } else { Checksums::StoredOnly };
    fetch_to_temp_with(store, keys, snapshot, dir, (checksums, false), read_bytes, move |mut temp_file| {
        if form == SnapshotForm::WithDigest {
            temp_file.file().write_all(&sha256.0)?;
        }
        temp_file.publish(&name, durability)
    })
    .await?
    .map_err(failed)
}

/// Downloads a snapshot's database into a temporary file, and calls `then` with it on the same blocking thread. The
/// file is positioned at its end. Leaves the disk reserve free, because etcd may be running on the same disk.
pub(crate) async fn fetch_to_temp<T: Send + 'static>(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    dir: &Utf8Path,
    read_bytes: &AtomicU64,
    then: impl FnOnce(TempFile) -> T + Send + 'static,
) -> Result<T, FetchError> {
    fetch_to_temp_with(store, keys, snapshot, dir, (Checksums::Both, true), read_bytes, then).await
}

/// Downloads a snapshot while a blocking thread decodes and verifies it into a temporary file in `dir`. Calls `then`
/// with the file on that thread, and returns its result. `read_bytes` counts the progress.
///
/// Set `protects_etcd` if etcd may be running on this host: the thread then has a low priority, and leaves a reserve of
/// disk space free.
pub(super) async fn fetch_to_temp_with<T: Send + 'static>(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    dir: &Utf8Path,
    (checksums, protects_etcd): (Checksums, bool),
    read_bytes: &AtomicU64,
    then: impl FnOnce(TempFile) -> T + Send + 'static,
) -> Result<T, FetchError> {
    let unpack = move |source: Source| source.unpack().map(then);
    fetch_with(store, keys, snapshot, dir, (checksums, protects_etcd), read_bytes, unpack).await
}

/// Downloads a snapshot while `unpack` consumes it on a blocking thread. A paced job always protects etcd.
pub(super) async fn fetch_with<T: Send + 'static>(
    store: &dyn Store,
    keys: &Keys,
    snapshot: &StoredSnapshot,
    dir: &Utf8Path,
    (checksums, protects_etcd): (Checksums, bool),
    read_bytes: &AtomicU64,
    unpack: impl FnOnce(Source) -> Result<T, FetchError> + Send + 'static,
) -> Result<T, FetchError> {
    let key = keys.load_snapshot_key(store, snapshot).await.map_err(FetchError::Key)?;
    let protects_etcd = protects_etcd || Pace::current().is_some();

    let (pipe_writer, stored) = pipe::into_thread();
    let manifest = snapshot.manifest.clone();
    let source = Source { stored, manifest, key, checksums, protects_etcd, dir: dir.to_owned() };
    let unpack = e2d_pace::inherit(move || unpack(source));
    let mut thread =
        tokio::task::spawn_blocking(move || if protects_etcd { at_low_priority(unpack) } else { unpack() });

    let downloaded = tokio::select! {
        // If the disk is full, fail without waiting for the rest of the download.
        unpacked = &mut thread => return flatten_join(snapshot, unpacked),
        downloaded = download(store, snapshot, pipe_writer, read_bytes) => downloaded,
    };
    let unpacked = flatten_join(snapshot, thread.await);

    // A failed download also fails the thread, so its error is the cause and takes precedence. If the thread fails
    // first, the download returns `Ok`.
    downloaded.and(unpacked)
}

fn flatten_join<T>(
    snapshot: &StoredSnapshot,
    unpacked: Result<Result<T, FetchError>, tokio::task::JoinError>,
) -> Result<T, FetchError> {
    let join_failed = |error: tokio::task::JoinError| {
        let source = DecodeError::Plain(error.into());
        Err(FetchError::Decode { archive: snapshot.name(), source })
    };
    unpacked.unwrap_or_else(join_failed)
}

/// Streams a snapshot's data object into `feed`, the pipe to the thread that decodes it.
///
/// An interrupted download resumes at the offset in `read_bytes`, until `MAX_STALLED_ATTEMPTS` attempts in a row make
/// no progress. Also returns `Ok` if the thread has stopped reading, because that thread reports its own error.
async fn download(
    store: &dyn Store,
    snapshot: &StoredSnapshot,
    mut feed: TaskWriter,
    read_bytes: &AtomicU64,
) -> Result<(), FetchError> {
    let name = snapshot.name();
    let part = if snapshot.manifest.encryption.is_some() { Part::EncryptedData } else { Part::Data };
    let key = name.key(part);
    let mut stalled_attempts = 0;
    read_bytes.store(0, Ordering::Relaxed);

    loop {
        let start_offset = read_bytes.load(Ordering::Relaxed);
        let interruption = match download_from(store, &key, read_bytes, &mut feed).await {
            Ok(Some(DownloadEnd::Complete)) => {
                let _ = feed.finish().await;
                return Ok(());
            }
            Ok(Some(DownloadEnd::ReaderClosed)) => return Ok(()),
            Ok(None) => return Err(FetchError::NoData { archive: name }),
            Err(DownloadError::Store(source)) if source.disposition() != Disposition::Retry => {
                return Err(FetchError::Store { archive: name, source });
            }
            Err(retryable) => retryable,
        };

        let read_bytes = read_bytes.load(Ordering::Relaxed);
        let made_progress = read_bytes > start_offset;
        stalled_attempts = if made_progress { 0 } else { stalled_attempts + 1 };
        if stalled_attempts == MAX_STALLED_ATTEMPTS {
            return Err(match interruption {
                DownloadError::Store(source) => FetchError::Store { archive: name, source },
                DownloadError::Broken(source) => FetchError::Broken { archive: name, read_bytes, source },
            });
        }

        tracing::debug!(archive = %name, read_bytes, error = ?interruption, "resuming interrupted snapshot download");
        tokio::time::sleep(Duration::from_secs(stalled_attempts.into())).await;
    }
}

enum DownloadEnd {
    Complete,
    ReaderClosed,
}

#[derive(Debug)]
enum DownloadError {
    Store(StoreError),
    Broken(io::Error),
}

async fn download_from(
    store: &dyn Store,
    key: &Key,
    read_bytes: &AtomicU64,
    feed: &mut TaskWriter,
) -> Result<Option<DownloadEnd>, DownloadError> {
    let found =
        store.get_stream(key, Span::from(read_bytes.load(Ordering::Relaxed))).await.map_err(DownloadError::Store)?;
    let Some(mut download) = found else { return Ok(None) };
    while read_bytes.load(Ordering::Relaxed) < download.size_bytes {
        let mut chunk = BytesMut::with_capacity(CHUNK_BYTES);
        let read = download.body.read_buf(&mut chunk).await.map_err(DownloadError::Broken)?;
        if read == 0 {
            return Err(DownloadError::Broken(io::ErrorKind::UnexpectedEof.into()));
        }
        read_bytes.fetch_add(read as u64, Ordering::Relaxed);
        if feed.send(chunk.freeze()).await.is_err() {
            return Ok(Some(DownloadEnd::ReaderClosed));
        }
    }
    Ok(Some(DownloadEnd::Complete))
}
