//! The `file://DIR/` backup store, on a local disk or a shared file system.
//!
//! Each object is a file whose path is its key. Writes are staged in `.e2d-store/`, fsynced and renamed atomically;
//! the next writer removes what a crashed one left there. Creation uses `renameat2(RENAME_NOREPLACE)`, or `link`
//! where that is unsupported. Replacement locks `.e2d-store/lock`, which excludes other processes, and other machines
//! if the file system propagates `flock` (NFS 4 does, unless mounted with `nolock` or `local_lock`).
//!
//! Versions are SHA-256 digests of the content. Directories get mode 0700 and files 0600. Anything root creates is
//! chowned to the directory's owner, so running a command as root does not lock the daemon out. Symbolic links inside
//! the directory are never followed. On a shared file system, listings can be as stale as the client's attribute
//! cache (NFS: `acdirmax`, one minute).
//!
//! **Disk reserve.** etcd may share the file system, so snapshots and deltas fail with [`StoreError::Full`] if they
//! would leave less than 1 GiB free, or 10% of a small file system.
//!
//! **Missing is not empty** (S2). The store is [`StoreError::Unreachable`] if the directory does not exist, or if its
//! mount point is not mounted, and is in `/etc/fstab` or [was recorded](DirectoryStore::with_mount_record).

mod listing;
mod location;
mod lock;
mod mount;
mod owner;
mod reserve;
mod staging;
#[cfg(test)]
mod tests;

use super::{BoxFuture, Condition, Download, Key, Object, Page, Prefix, Span, Store, StoreError, Version};
use crate::disk_reserve::DiskSpace;
use crate::pipe::{self, PumpError};
use camino::Utf8PathBuf;
use location::{DirectoryError, Location};
use std::io::{Seek as _, SeekFrom};
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncReadExt};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RootPolicy {
    /// Report the store as unreachable. An operator configured the path, so its disk may just not be mounted.
    MustExist,
    /// Create it on first use. e2d owns the directory, and its parent must exist.
    Create,
}

/// A backup store in a directory. See the module documentation.
#[derive(Clone, Debug)]
pub struct DirectoryStore {
    location: Location,
}

impl DirectoryStore {
    /// Creates a handle. The file system is not accessed until the first request.
    pub fn new(path: impl Into<Utf8PathBuf>, root_policy: RootPolicy) -> Self {
        Self { location: Location::new(path.into(), root_policy) }
    }

    /// Records the directory's mount in this local file. While that mount is gone, the store is unreachable.
    #[must_use]
    pub fn with_mount_record(mut self, file: Utf8PathBuf) -> Self {
        self.location.mount_record = Some(Arc::new(mount::MountRecord::new(file)));
        self
    }

    async fn blocking<T: Send + 'static>(
        &self,
        object: &str,
        join_failed: fn(std::io::Error) -> DirectoryError,
        work: impl FnOnce(&Location) -> Result<T, DirectoryError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let location = self.location.clone();
        let done = tokio::task::spawn_blocking(e2d_pace::inherit(move || work(&location))).await;
        done.unwrap_or_else(|error| Err(join_failed(error.into())))
            .map_err(|failure| failure.for_object(self.location.url(object)))
    }
}

impl Store for DirectoryStore {
    fn describe(&self) -> String {
        self.location.url("")
    }

    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        let wanted = key.clone();
        Box::pin(self.blocking(key.as_str(), DirectoryError::Io, move |location| {
            let Some(file) = location.open_object(&wanted)? else { return Ok(None) };
            let bytes = location::read_at_most(&file, limit_bytes as u64)?;
            Ok(Some(Object { version: Version::of(&bytes), bytes }))
        }))
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        let (wanted, bytes) = (key.clone(), bytes.to_vec());
        Box::pin(self.blocking(key.as_str(), DirectoryError::Ambiguous, move |location| {
            let version = Version::of(&bytes);
            match condition {
                Condition::Absent => {
                    let keeps_reserve = reserve::is_delta(&wanted);
                    staging::create(location, &wanted, &mut bytes.as_slice(), keeps_reserve).map(drop)?;
                }
                Condition::Matches(seen) => staging::replace(location, &wanted, &bytes, &seen)?,
            }
            Ok(version)
        }))
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        let (wanted, after) = (prefix.clone(), after.cloned());
        Box::pin(self.blocking(prefix.as_str(), DirectoryError::Io, move |location| {
            listing::list(location, &wanted, after.as_ref(), limit)
        }))
    }

    fn to_the_last_byte(&self) -> Option<Arc<dyn Store>> {
        let mut all = self.clone();
        all.location.space = |_| Ok(DiskSpace { size_bytes: 0, available_bytes: u64::MAX });
        Some(Arc::new(all))
    }

    /// Creates an object from a stream, and returns its size. Fails with a conflict if the object exists.
    ///
    /// The stream is piped to a blocking thread, which writes a staging file and renames it into place.
    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        let (writer, mut reader) = pipe::into_thread();
        let owned_key = key.clone();
        let mut written = Box::pin(self.blocking(key.as_str(), DirectoryError::Ambiguous, move |location| {
            // Free the space of staging files that crashed writers left behind.
            staging::sweep(location)?;

            let keeps_disk_reserve = true;
            staging::create(location, &owned_key, &mut reader, keeps_disk_reserve)
        }));

        Box::pin(async move {
            let pumped = tokio::select! {
                // If the write fails, return without waiting for a stalled source.
                written = &mut written => return written,
                pumped = writer.pump(source) => pumped,
            };

            // A failed source also fails the write, so its error takes precedence.
            let written = written.await;
            match pumped {
                Err(PumpError::Source(source)) => {
                    Err(StoreError::Source { object: self.location.url(key.as_str()), source })
                }
                Ok(()) | Err(PumpError::Reader) => written,
            }
        })
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        let wanted = key.clone();
        Box::pin(self.blocking(key.as_str(), DirectoryError::Io, move |location| {
            let Some(mut file) = location.open_object(&wanted)? else { return Ok(None) };
            let size_bytes = file.metadata()?.len();
            file.seek(SeekFrom::Start(span.start_bytes.min(size_bytes)))?;
            let body = AsyncReadExt::take(tokio::fs::File::from_std(file), span.length_bytes.unwrap_or(u64::MAX));
            Ok(Some(Download { size_bytes, body: Box::new(body) }))
        }))
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        let wanted = key.clone();
        Box::pin(
            self.blocking(key.as_str(), DirectoryError::Ambiguous, move |location| staging::delete(location, &wanted)),
        )
    }
}
