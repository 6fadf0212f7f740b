//! Downloads a snapshot from the backup store.
//!
//! Interrupted downloads resume. The file appears only after its checksums match, so a failure or crash leaves no
//! partial file.

use super::decode::{DecodeError, Proof, decode_by};
use super::unnamed::{Lasts, Unnamed};
use super::{Archive, Manifest, Part, SnapshotForm};
use crate::keys::{DataKey, KeyError, Keys};
use crate::page_cache;
use crate::pipe::{self, CHUNK_BYTES, TaskWriter};
use crate::polite::politely;
use crate::room::Space;
use crate::store::{Disposition, Key, Span, Store, StoreError};
use bytes::BytesMut;
use camino::{Utf8Path, Utf8PathBuf};
use rustix::fs::Advice;
use std::fs::File;
use std::io::{self, BufWriter, Seek as _, Write as _};
use std::num::NonZeroU64;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::io::AsyncReadExt as _;

/// A download fails after this many consecutive attempts without progress. The backoff grows by a second each time.
const BREAKS: u32 = 5;
/// Allowance for file system overhead.
const SPARE_BYTES: u64 = 1024 * 1024;
/// How much is written between requests for writeback.
const WRITEBACK_BYTES: u64 = 4 * 1024 * 1024;

/// A snapshot could not be downloaded. No file is left behind.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    /// A store request failed. This does not indicate corruption.
    #[error("cannot download snapshot {archive}")]
    Store { archive: super::ArchiveName, source: StoreError },
    /// The download was repeatedly interrupted. This does not indicate corruption.
    #[error("download of snapshot {archive} was interrupted {BREAKS} times in a row after {read_bytes} bytes")]
    Broken { archive: super::ArchiveName, read_bytes: u64, source: io::Error },
    /// The data key is unavailable. This does not indicate corruption.
    #[error(transparent)]
    Key(KeyError),
    #[error("snapshot {archive} has a manifest but no data object")]
    NoData { archive: super::ArchiveName },
    /// See [`DecodeError::is_damage`] for whether this indicates corruption.
    #[error("cannot decode snapshot {archive}")]
    Decode { archive: super::ArchiveName, source: DecodeError },
    /// The local disk has no space for the database. This does not indicate corruption.
    #[error("not enough disk space for {path}: need {needed_bytes} bytes, {available_bytes} available")]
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
    archive: &Archive,
    form: SnapshotForm,
    path: &Utf8Path,
) -> Result<(), FetchError> {
    fetch_as(store, keys, archive, (form, Lasts::Yes), path, &AtomicU64::new(0)).await
}

/// Writes a snapshot's bare database to a new file, mode 0600, for a restore. Writeback starts during the download, but
/// the caller must fsync the file. Only the stored data's checksums are verified. `read_bytes` counts the download.
pub async fn fetch_for_now(
    store: &dyn Store,
    keys: &Keys,
    archive: &Archive,
    path: &Utf8Path,
    read_bytes: &AtomicU64,
) -> Result<(), FetchError> {
    fetch_as(store, keys, archive, (SnapshotForm::Bare, Lasts::No), path, read_bytes).await
}

async fn fetch_as(
    store: &dyn Store,
    keys: &Keys,
    archive: &Archive,
    (form, lasts): (SnapshotForm, Lasts),
    path: &Utf8Path,
    read_bytes: &AtomicU64,
) -> Result<(), FetchError> {
    let folder = path.parent().filter(|folder| !folder.as_str().is_empty()).unwrap_or(Utf8Path::new("."));
    let failed = |source| FetchError::File { path: path.to_owned(), source };
    let name = path.file_name().ok_or_else(|| failed(io::ErrorKind::InvalidInput.into()))?.to_owned();
    let sha256 = archive.manifest.plain.sha256;
    let proof = if lasts == Lasts::Yes { Proof::Both } else { Proof::Stored };
    bring_by(store, keys, archive, folder, (proof, false), read_bytes, move |mut unnamed| {
        if form == SnapshotForm::WithDigest {
            unnamed.file().write_all(&sha256.0)?;
        }
        unnamed.publish(&name, lasts)
    })
    .await?
    .map_err(failed)
}

/// Downloads a snapshot's database into a temporary file, and calls `then` with it on the same blocking thread. The
/// file is positioned at its end. Leaves the disk reserve free, because etcd may be running on the same disk.
pub(crate) async fn bring<T: Send + 'static>(
    store: &dyn Store,
    keys: &Keys,
    archive: &Archive,
    folder: &Utf8Path,
    read_bytes: &AtomicU64,
    then: impl FnOnce(Unnamed) -> T + Send + 'static,
) -> Result<T, FetchError> {
    bring_by(store, keys, archive, folder, (Proof::Both, true), read_bytes, then).await
}

async fn bring_by<T: Send + 'static>(
    store: &dyn Store,
    keys: &Keys,
    archive: &Archive,
    folder: &Utf8Path,
    (proof, leaves_room): (Proof, bool),
    read_bytes: &AtomicU64,
    then: impl FnOnce(Unnamed) -> T + Send + 'static,
) -> Result<T, FetchError> {
    let key = keys.open(store, archive).await.map_err(FetchError::Key)?;
    let (feed, stored) = pipe::into_thread();
    let (manifest, folder) = (archive.manifest.clone(), folder.to_owned());
    let unpack = move || unpack(stored, &manifest, key.as_ref(), (proof, leaves_room), &folder).map(then);
    let mut thread = tokio::task::spawn_blocking(move || if leaves_room { politely(unpack) } else { unpack() });
    let downloaded = tokio::select! {
        // If the disk is full, fail without waiting for the rest of the download.
        unpacked = &mut thread => return joined(archive, unpacked),
        downloaded = download(store, archive, feed, read_bytes) => downloaded,
    };
    let unpacked = joined(archive, thread.await);
    // A failed download also fails the thread, so its error is the cause and takes precedence. If the thread fails
    // first, the download returns `Ok`.
    downloaded.and(unpacked)
}

fn joined<T>(
    archive: &Archive,
    unpacked: Result<Result<T, FetchError>, tokio::task::JoinError>,
) -> Result<T, FetchError> {
    let lost = |error: tokio::task::JoinError| {
        let source = DecodeError::Plain(error.into());
        Err(FetchError::Decode { archive: archive.name(), source })
    };
    unpacked.unwrap_or_else(lost)
}

fn unpack(
    stored: impl io::Read,
    manifest: &Manifest,
    key: Option<&DataKey>,
    (proof, leaves_room): (Proof, bool),
    folder: &Utf8Path,
) -> Result<Unnamed, FetchError> {
    let failed = |source| FetchError::File { path: folder.to_owned(), source };
    let mut unnamed = Unnamed::new(folder).map_err(failed)?;
    let space = unnamed.space().map_err(failed)?;
    let kept_bytes = if leaves_room { space.kept_bytes() } else { 0 };
    let needed_bytes = manifest.plain.size_bytes.saturating_add(SPARE_BYTES.max(kept_bytes));
    if space.left_bytes < needed_bytes {
        let available_bytes = space.left_bytes;
        return Err(FetchError::NoSpace { path: folder.to_owned(), needed_bytes, available_bytes });
    }
    // A small copy for verification is deleted before it reaches the disk. The kernel would write a large one in
    // bursts that delay etcd's fsyncs.
    let unflushed = (!leaves_room || !page_cache::can_hold(manifest.plain.size_bytes)).then_some(0..0);
    let mut file = BufWriter::with_capacity(CHUNK_BYTES, Considerate { file: unnamed.file(), kept_bytes, unflushed });
    let decoded =
        decode_by(stored, manifest, key, proof, &mut file).and_then(|()| file.flush().map_err(DecodeError::Plain));
    drop(file);
    if let Err(source) = decoded {
        // Measure again, because other processes also write to this disk.
        let available_bytes = unnamed.space().map_or(0, |space| space.left_bytes);
        return Err(undecoded(manifest, folder, available_bytes, source));
    }
    unnamed.file().seek(io::SeekFrom::End(0)).map_err(failed)?;
    Ok(unnamed)
}

/// A file writer that fails once the free disk space drops below the reserve.
struct Considerate<'a> {
    file: &'a mut File,
    kept_bytes: u64,
    /// The bytes whose writeback has not started, if the file will reach the disk.
    unflushed: Option<Range<u64>>,
}

impl io::Write for Considerate<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.kept_bytes > 0 && Space::of(self.file)?.left_bytes < self.kept_bytes {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let written = self.file.write(bytes)?;
        if let Some(range) = &mut self.unflushed {
            range.end += written as u64;
            if let Some(length) = NonZeroU64::new(range.end - range.start).filter(|of| of.get() >= WRITEBACK_BYTES) {
                // Linux starts writing these pages without waiting, and keeps them cached because they are dirty.
                let _ = rustix::fs::fadvise(&*self.file, range.start, Some(length), Advice::DontNeed);
                range.start = range.end;
            }
        }
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Converts a decode error. A local write failure is reported with its path, and not as a corrupt snapshot.
fn undecoded(manifest: &Manifest, folder: &Utf8Path, available_bytes: u64, source: DecodeError) -> FetchError {
    let path = folder.to_owned();
    match source {
        DecodeError::Plain(source)
            if matches!(source.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) =>
        {
            let needed_bytes = manifest.plain.size_bytes.saturating_add(SPARE_BYTES);
            FetchError::NoSpace { path, needed_bytes, available_bytes }
        }
        DecodeError::Plain(source) => FetchError::File { path, source },
        source => FetchError::Decode { archive: manifest.name(), source },
    }
}

/// Streams the data object into `feed`, resuming after interruptions. Returns `Ok` if the reading thread has stopped,
/// because that thread reports its own error.
async fn download(
    store: &dyn Store,
    archive: &Archive,
    mut feed: TaskWriter,
    read_bytes: &AtomicU64,
) -> Result<(), FetchError> {
    let name = archive.name();
    let key = name.key(if archive.manifest.encryption.is_some() { Part::EncryptedData } else { Part::Data });
    let mut breaks = 0;
    read_bytes.store(0, Ordering::Relaxed);
    loop {
        let before = read_bytes.load(Ordering::Relaxed);
        let broken = match download_from(store, &key, read_bytes, &mut feed).await {
            Ok(Some(Ended::Whole)) => {
                let _ = feed.finish().await;
                return Ok(());
            }
            Ok(Some(Ended::Unwanted)) => return Ok(()),
            Ok(None) => return Err(FetchError::NoData { archive: name }),
            Err(Failed::Store(source)) if source.disposition() != Disposition::Retry => {
                return Err(FetchError::Store { archive: name, source });
            }
            Err(failed) => failed,
        };
        let read_bytes = read_bytes.load(Ordering::Relaxed);
        breaks = if read_bytes > before { 0 } else { breaks + 1 };
        if breaks == BREAKS {
            return Err(match broken {
                Failed::Store(source) => FetchError::Store { archive: name, source },
                Failed::Broken(source) => FetchError::Broken { archive: name, read_bytes, source },
            });
        }
        tracing::debug!(archive = %name, read_bytes, error = ?broken, "resuming interrupted snapshot download");
        tokio::time::sleep(Duration::from_secs(breaks.into())).await;
    }
}

enum Ended {
    Whole,
    Unwanted,
}

#[derive(Debug)]
enum Failed {
    Store(StoreError),
    Broken(io::Error),
}

async fn download_from(
    store: &dyn Store,
    key: &Key,
    read_bytes: &AtomicU64,
    feed: &mut TaskWriter,
) -> Result<Option<Ended>, Failed> {
    let found = store.get_stream(key, Span::from(read_bytes.load(Ordering::Relaxed))).await.map_err(Failed::Store)?;
    let Some(mut download) = found else { return Ok(None) };
    while read_bytes.load(Ordering::Relaxed) < download.size_bytes {
        let mut chunk = BytesMut::with_capacity(CHUNK_BYTES);
        let read = download.body.read_buf(&mut chunk).await.map_err(Failed::Broken)?;
        if read == 0 {
            return Err(Failed::Broken(io::ErrorKind::UnexpectedEof.into()));
        }
        read_bytes.fetch_add(read as u64, Ordering::Relaxed);
        if feed.send(chunk.freeze()).await.is_err() {
            return Ok(Some(Ended::Unwanted));
        }
    }
    Ok(Some(Ended::Whole))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::io::Errno;

    /// S15 S21: the error for a disk that fills up during extraction gives the path and the space needed.
    #[test]
    fn full_disk_error_reports_path_and_needed_space() {
        let manifest = include_bytes!("../../tests/data/golden/manifest-v1.json");
        let manifest = Manifest::decode(manifest).unwrap().manifest;
        let undecoded = |errno: Errno| undecoded(&manifest, "/scratch".into(), 9, DecodeError::Plain(errno.into()));
        for errno in [Errno::NOSPC, Errno::DQUOT] {
            let error = undecoded(errno);
            let needed = manifest.plain.size_bytes + SPARE_BYTES;
            assert_eq!(
                error.to_string(),
                format!("not enough disk space for /scratch: need {needed} bytes, 9 available")
            );
            assert!(!error.is_damage());
        }
        assert_eq!(undecoded(Errno::IO).to_string(), "cannot write /scratch");
    }
}
