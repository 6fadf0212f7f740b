//! Go e2d's backup layout, and which backup it would restore.
//!
//! Each backup is an object named `etcd.snapshot.<Unix time>`. A pointer next to them names the latest: a symbolic
//! link in a directory, or a JSON object in a bucket. The earliest versions wrote a single `etcd.snapshot`.

use crate::keys::Keys;
use crate::snapshot::{FetchError, Replayed, StoredSnapshot, fetch_to_temp};
use crate::store::{Condition, DirectoryStore, Download, Key, RootPolicy, Span, Store, StoreError};
use camino::{Utf8Path, Utf8PathBuf};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::io::{self, Seek as _};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

const POINTER: &str = "etcd.snapshot.LATEST";
/// The key of the single backup that the earliest versions wrote, and the prefix of all later keys.
const BASE_NAME: &str = "etcd.snapshot";
/// Maximum size of the pointer object. A real one is under 200 bytes, and every database is larger than this limit.
const MAX_POINTER_BYTES: usize = 4096;

/// A directory or bucket in Go e2d's backup layout.
#[derive(Clone, Debug)]
pub struct LegacyStore {
    store: Arc<dyn Store>,
    backend: Backend,
}

#[derive(Clone, Debug)]
enum Backend {
    /// The pointer is a symbolic link in this directory.
    Directory(Utf8PathBuf),
    /// The pointer is a JSON object, whose path includes this key prefix.
    Bucket(String),
}

/// The JSON content of `etcd.snapshot.LATEST` in a bucket.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Pointer {
    path: String,
    #[serde(default)]
    timestamp: String,
}

#[derive(Debug, thiserror::Error)]
pub enum FindError {
    #[error("cannot look up Go e2d backups")]
    Store(#[from] StoreError),
    #[error("no Go e2d backup in {store}: found neither {POINTER} nor {BASE_NAME}")]
    Nothing { store: String },
    #[error("{store}{POINTER} does not point to a backup in the same location")]
    Pointer { store: String },
    /// `etcd.snapshot.LATEST` refers to a backup that does not exist.
    #[error("{0} does not exist")]
    Missing(String),
}

/// A snapshot could not be exported for Go e2d. The backup object may remain, without `etcd.snapshot.LATEST` pointing
/// to it.
#[derive(Debug, thiserror::Error)]
pub enum PutError {
    #[error("cannot extract the snapshot")]
    Fetch(#[from] FetchError),
    #[error("cannot write the backup for Go e2d")]
    Store(#[from] StoreError),
    #[error("cannot point {0} at the exported backup")]
    Link(Utf8PathBuf, #[source] io::Error),
}

impl LegacyStore {
    /// Creates a handle to Go e2d's backups in a directory, which must exist by the time of the first request.
    #[must_use]
    pub fn directory(directory: &Utf8Path) -> Self {
        let store = Arc::new(DirectoryStore::new(directory, RootPolicy::MustExist));
        Self { store, backend: Backend::Directory(directory.to_owned()) }
    }

    /// Creates a handle to Go e2d's backups in a bucket. `prefix` is the store's key prefix within the bucket.
    pub fn bucket(store: Arc<dyn Store>, prefix: impl Into<String>) -> Self {
        Self { store, backend: Backend::Bucket(prefix.into()) }
    }

    /// Returns a backup's URL, for messages.
    #[must_use]
    pub fn describe(&self, key: &Key) -> String {
        format!("{}{key}", self.store.describe())
    }

    /// Starts downloading a backup.
    pub async fn open(&self, key: &Key) -> Result<Download, FindError> {
        self.store.get_stream(key, Span::ALL).await?.ok_or_else(|| FindError::Missing(self.describe(key)))
    }

    /// Finds the backup that Go e2d would restore.
    pub async fn newest(&self) -> Result<Key, FindError> {
        if let Backend::Directory(dir) = &self.backend
            && let Ok(target) = dir.join(POINTER).read_link_utf8()
        {
            return self.resolve_pointer(target.as_str());
        }
        match self.store.get(&Key::trusted(POINTER), MAX_POINTER_BYTES).await {
            Ok(Some(pointer)) => {
                let pointer = serde_json::from_slice(&pointer.bytes).map(|pointer: Pointer| pointer.path);
                self.resolve_pointer(&pointer.unwrap_or_default())
            }
            // The directory was copied with links dereferenced, so the pointer is the backup itself.
            Err(StoreError::TooLarge { .. }) => Ok(Key::trusted(POINTER)),
            Err(error) => Err(error.into()),
            Ok(None) => {
                let (single, size_only) = (Key::trusted(BASE_NAME), Span { start_bytes: 0, length_bytes: Some(0) });
                let found = self.store.get_stream(&single, size_only).await?;
                found.map(|_| single).ok_or_else(|| FindError::Nothing { store: self.store.describe() })
            }
        }
    }

    /// Converts a pointer's path to a key. The directory part is ignored, because the pointer and the backup may have
    /// been copied elsewhere together.
    fn resolve_pointer(&self, path: &str) -> Result<Key, FindError> {
        let name = path.rsplit('/').next().filter(|name| name.starts_with(BASE_NAME) && *name != POINTER);
        name.and_then(|name| Key::new(name).ok()).ok_or_else(|| FindError::Pointer { store: self.store.describe() })
    }

    /// Exports a snapshot so that Go e2d restores it.
    ///
    /// Writes the plain database, which Go e2d accepts regardless of its encryption setting, and then the pointer. The
    /// database passes through a temporary file in `scratch`.
    pub async fn put(
        &self,
        (from, keys): (&dyn Store, &Keys),
        snapshot: &StoredSnapshot,
        scratch: &Utf8Path,
        now: Timestamp,
    ) -> Result<Key, PutError> {
        let read_bytes = AtomicU64::new(0);
        let unpacked = fetch_to_temp(from, keys, snapshot, scratch, &read_bytes, |mut temp_file| {
            temp_file.file().rewind().and_then(|()| temp_file.file().try_clone()).map(|file| (temp_file, file))
        });
        let failed = |source| FetchError::File { path: scratch.to_owned(), source };
        let (_temp_file, file) = unpacked.await?.map_err(failed)?;
        self.put_database(file, now).await
    }

    /// Like [`Self::put`], for a snapshot with its deltas that was downloaded into `scratch`.
    pub async fn put_replayed(
        &self,
        mut database: Replayed,
        scratch: &Utf8Path,
        now: Timestamp,
    ) -> Result<Key, PutError> {
        let file = database.rewound().map_err(|source| FetchError::File { path: scratch.to_owned(), source })?;
        self.put_database(file, now).await
    }

    async fn put_database(&self, file: std::fs::File, now: Timestamp) -> Result<Key, PutError> {
        let key = Key::trusted(format!("{BASE_NAME}.{}", now.as_second().max(0)));
        self.store.put_stream(&key, &mut tokio::fs::File::from_std(file)).await?;
        match &self.backend {
            Backend::Directory(dir) => {
                let (pointer, new) = (dir.join(POINTER), dir.join(format!(".{key}.link")));
                let linked =
                    std::os::unix::fs::symlink(key.as_str(), &new).and_then(|()| std::fs::rename(&new, &pointer));
                linked.map_err(|error| PutError::Link(pointer, error))?;
            }
            Backend::Bucket(prefix) => {
                let timestamp = now.strftime("%Y-%m-%dT%H:%M:%S+0000").to_string();
                let bytes =
                    serde_json::to_vec(&Pointer { path: format!("{prefix}{key}"), timestamp }).unwrap_or_default();
                let pointer = Key::trusted(POINTER);
                let before = self.store.get(&pointer, MAX_POINTER_BYTES).await?;
                let condition = before.map_or(Condition::Absent, |before| Condition::Matches(before.version));
                self.store.put(&pointer, &bytes, condition).await?;
            }
        }
        Ok(key)
    }
}
