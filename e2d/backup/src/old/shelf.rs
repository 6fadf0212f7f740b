//! Go e2d's backup layout, and which backup it would restore.
//!
//! Each backup is an object named `etcd.snapshot.<Unix time>`. A pointer next to them names the latest: a symbolic
//! link in a directory, or a JSON object in a bucket. The earliest versions wrote a single `etcd.snapshot`.

use crate::archive::{Archive, FetchError, bring};
use crate::keys::Keys;
use crate::store::{Base, Condition, Download, FolderStore, Key, Span, Store, StoreError};
use camino::{Utf8Path, Utf8PathBuf};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::io::{self, Seek as _};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

const POINTER: &str = "etcd.snapshot.LATEST";
/// The only backup that there is in the older form, and how all others begin.
const ONLY: &str = "etcd.snapshot";
/// The largest pointer that is read, in bytes. One has less than 200, and no database is so small.
const MAX_POINTER_BYTES: usize = 4096;

/// A folder or a bucket with backups of the program before.
#[derive(Clone, Debug)]
pub struct OldShelf {
    store: Arc<dyn Store>,
    form: Form,
}

#[derive(Clone, Debug)]
enum Form {
    /// The pointer is a link in this folder.
    Folder(Utf8PathBuf),
    /// The pointer is an object, which names others with what their keys begin with in the bucket.
    Bucket(String),
}

/// The pointer in a bucket.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Pointer {
    path: String,
    #[serde(default)]
    timestamp: String,
}

/// Why no backup was found. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum FindError {
    /// The store cannot be asked.
    #[error("cannot look up Go e2d backups")]
    Store(#[from] StoreError),
    /// There is none.
    #[error("no Go e2d backup in {store}: found neither {POINTER} nor {ONLY}")]
    Nothing {
        /// Where.
        store: String,
    },
    /// The pointer names something else than a backup beside it.
    #[error("{store}{POINTER} does not point to a backup in the same location")]
    Pointer {
        /// Where.
        store: String,
    },
    /// The pointer names a backup that is not there.
    #[error("{0} does not exist")]
    Missing(String),
}

/// Why no backup was written for the program before. At worst there is one that no pointer names.
#[derive(Debug, thiserror::Error)]
pub enum PutError {
    /// The archive cannot be had.
    #[error("cannot extract the snapshot")]
    Fetch(#[from] FetchError),
    /// The store does not take it.
    #[error("cannot write the backup for Go e2d")]
    Store(#[from] StoreError),
    /// The link cannot be made.
    #[error("cannot point {0} at the exported backup")]
    Link(Utf8PathBuf, #[source] io::Error),
}

impl OldShelf {
    /// A folder, which must be there when it is used.
    #[must_use]
    pub fn folder(folder: &Utf8Path) -> Self {
        let store = Arc::new(FolderStore::new(folder, Base::MustExist));
        Self { store, form: Form::Folder(folder.to_owned()) }
    }

    /// A bucket. `prefix` is what its keys begin with there.
    pub fn bucket(store: Arc<dyn Store>, prefix: impl Into<String>) -> Self {
        Self { store, form: Form::Bucket(prefix.into()) }
    }

    /// What a backup is called in messages.
    #[must_use]
    pub fn describe(&self, key: &Key) -> String {
        format!("{}{key}", self.store.describe())
    }

    /// Opens a backup.
    pub async fn open(&self, key: &Key) -> Result<Download, FindError> {
        self.store.get_stream(key, Span::ALL).await?.ok_or_else(|| FindError::Missing(self.describe(key)))
    }

    /// Finds the backup that the program before would restore.
    pub async fn newest(&self) -> Result<Key, FindError> {
        if let Form::Folder(folder) = &self.form
            && let Ok(target) = folder.join(POINTER).read_link_utf8()
        {
            return self.beside(target.as_str());
        }
        match self.store.get(&Key::known(POINTER), MAX_POINTER_BYTES).await {
            Ok(Some(pointer)) => {
                let pointer = serde_json::from_slice(&pointer.bytes).map(|pointer: Pointer| pointer.path);
                self.beside(&pointer.unwrap_or_default())
            }
            // A copy that was made by following the link.
            Err(StoreError::TooLarge { .. }) => Ok(Key::known(POINTER)),
            Err(error) => Err(error.into()),
            Ok(None) => {
                let (only, nothing) = (Key::known(ONLY), Span { start_bytes: 0, length_bytes: Some(0) });
                let found = self.store.get_stream(&only, nothing).await?;
                found.map(|_| only).ok_or_else(|| FindError::Nothing { store: self.store.describe() })
            }
        }
    }

    /// Whatever folder a pointer names, its backup lies beside it: both may have been copied.
    fn beside(&self, path: &str) -> Result<Key, FindError> {
        let name = path.rsplit('/').next().filter(|name| name.starts_with(ONLY) && *name != POINTER);
        name.and_then(|name| Key::new(name).ok()).ok_or_else(|| FindError::Pointer { store: self.store.describe() })
    }

    /// Writes an archive so that the program before restores it: the database as it is, which that takes whatever it is told of
    /// encryption, and then the pointer. The database goes through a file without a name in `scratch`.
    pub async fn put(
        &self,
        (from, keys): (&dyn Store, &Keys),
        archive: &Archive,
        scratch: &Utf8Path,
        now: Timestamp,
    ) -> Result<Key, PutError> {
        let read_bytes = AtomicU64::new(0);
        let unpacked = bring(from, keys, archive, scratch, &read_bytes, |mut unnamed| {
            unnamed.file().rewind().and_then(|()| unnamed.file().try_clone()).map(|file| (unnamed, file))
        });
        let failed = |source| FetchError::File { path: scratch.to_owned(), source };
        let (_unnamed, file) = unpacked.await?.map_err(failed)?;
        let key = Key::known(format!("{ONLY}.{}", now.as_second().max(0)));
        self.store.put_stream(&key, &mut tokio::fs::File::from_std(file)).await?;
        match &self.form {
            Form::Folder(folder) => {
                let (pointer, new) = (folder.join(POINTER), folder.join(format!(".{key}.link")));
                let linked =
                    std::os::unix::fs::symlink(key.as_str(), &new).and_then(|()| std::fs::rename(&new, &pointer));
                linked.map_err(|error| PutError::Link(pointer, error))?;
            }
            Form::Bucket(prefix) => {
                let timestamp = now.strftime("%Y-%m-%dT%H:%M:%S+0000").to_string();
                let bytes =
                    serde_json::to_vec(&Pointer { path: format!("{prefix}{key}"), timestamp }).unwrap_or_default();
                let pointer = Key::known(POINTER);
                let before = self.store.get(&pointer, MAX_POINTER_BYTES).await?;
                let condition = before.map_or(Condition::Absent, |before| Condition::Matches(before.version));
                self.store.put(&pointer, &bytes, condition).await?;
            }
        }
        Ok(key)
    }
}
