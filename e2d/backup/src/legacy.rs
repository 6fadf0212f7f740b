//! Imports backups made by Go e2d, `etcdctl snapshot save` or other etcd backup tools.
//!
//! A backup is a bbolt file with an optional SHA-256 trailer, optionally encrypted ([`LegacyKey`]) and then optionally
//! compressed or put in tar or zip archives.
//! The format is detected from the content. Input is untrusted: it goes through an unnamed file in bounded
//! memory, declared sizes are not relied on, and nothing is used until all checks pass.
//!
//! [`LegacyStore`] finds the backup that Go e2d would restore, [`read`] extracts it, and [`ExtractedBackup::write_snapshot`] stores
//! it as a snapshot. That snapshot has epoch 0, which no cluster uses, and a new lineage, which the restored cluster
//! adopts. [`LegacyStore::put`] exports in the other direction.

mod decrypt;
mod format;
mod layout;
mod lzw;
mod unpack;

pub use decrypt::LegacyKey;
pub use layout::{FindError, LegacyStore, PutError};

use crate::database::{DatabaseError, Facts};
use crate::keys::Keys;
use crate::pipe::{self, PumpError};
use crate::snapshot::{self, Compression, SnapshotForm, SnapshotMetadata, StoredSnapshot, TempFile, WriteError};
use crate::store::Store;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::{LineageId, Nonce};
use jiff::Timestamp;
use std::io::{self, Seek as _};
use tokio::io::AsyncRead;

/// A backup cannot be imported. Nothing is left on the local disk.
#[derive(Debug, thiserror::Error)]
pub enum BackupImportError {
    #[error("cannot read the backup")]
    Source(#[source] io::Error),
    /// The compression, archive or encryption layer is corrupt.
    #[error("backup is corrupt or truncated")]
    Packed(#[source] io::Error),
    #[error("unknown format: expected an etcd snapshot, plain or in zip, tar, gzip, zstd, xz, bzip2, zlib or LZW")]
    UnknownFormat,
    /// A tar or zip archive contains no database.
    #[error("unknown format: no file in the archive is an etcd snapshot")]
    NoDatabase,
    /// The named tool encrypted the file.
    #[error("unknown format: the file is encrypted with {0}")]
    Encrypted(&'static str),
    #[error("the archive contains more than one database, including {0:?} and {1:?}")]
    Ambiguous(String, String),
    #[error("unknown format: more than {0} layers of compression or archives")]
    TooDeep(usize),
    #[error("backup is encrypted with a key derived from the CA key, which was not provided")]
    NoKey,
    #[error("backup is encrypted with a key derived from a different CA key")]
    OtherKey,
    /// The trailing checksum or HMAC does not match.
    #[error("backup is corrupt: checksum mismatch")]
    Changed,
    /// The size differs from the one in the encryption header.
    #[error("backup is corrupt or truncated: found {found_bytes} bytes, expected {claimed_bytes}")]
    Size { claimed_bytes: u64, found_bytes: u64 },
    #[error("backup does not contain a complete etcd database")]
    Database(#[source] DatabaseError),
    /// A local I/O error, which does not indicate a corrupt backup.
    #[error("cannot extract the database into {folder}")]
    Scratch { folder: Utf8PathBuf, source: io::Error },
    #[error("the cryptographic library failed to decrypt the backup")]
    Library,
}

/// Another tool's backup, extracted to a temporary file that is deleted on drop.
#[derive(Debug)]
pub struct ExtractedBackup {
    temp_file: TempFile,
    pub facts: Facts,
}

/// Extracts and validates a backup. `scratch` needs enough disk space for a temporary copy of the database.
pub async fn read(
    source: &mut (dyn AsyncRead + Send + Unpin),
    key: Option<&LegacyKey>,
    scratch: &Utf8Path,
) -> Result<ExtractedBackup, BackupImportError> {
    let (feed, packed) = pipe::into_thread();
    let (key, dir) = (key.cloned(), scratch.to_owned());
    let thread = tokio::task::spawn_blocking(move || unpack::unpack(packed, key.as_ref(), &dir));
    let pumped = feed.pump(source).await;
    let unpacked = thread.await.unwrap_or_else(|lost| Err(BackupImportError::Source(lost.into())));
    match pumped {
        Err(PumpError::Source(error)) => Err(BackupImportError::Source(error)),
        Ok(()) | Err(PumpError::Reader) => unpacked,
    }
}

impl ExtractedBackup {
    /// Stores the backup as a snapshot of epoch 0. `lineage` and `nonce` must be fresh.
    pub async fn write_snapshot(
        &mut self,
        store: &dyn Store,
        keys: &Keys,
        lineage: LineageId,
        nonce: Nonce,
        now: Timestamp,
    ) -> Result<StoredSnapshot, WriteError> {
        let metadata = SnapshotMetadata::of_import(&self.facts, lineage, nonce, now);
        let file = self.temp_file.file();
        let size_bytes = file.metadata().map_err(snapshot::EncodeError::Source)?.len();
        let rewound = file.rewind().and_then(|()| file.try_clone());
        let mut source = tokio::fs::File::from_std(rewound.map_err(snapshot::EncodeError::Source)?);

        let compression = Compression::default();
        snapshot::write_sized(store, keys, &metadata, SnapshotForm::Bare, compression, &mut source, size_bytes).await
    }
}
