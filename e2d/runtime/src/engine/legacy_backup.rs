//! Finds backups made by Go e2d or `etcdctl`, and imports them as snapshots.
//!
//! Shared by the CLI and the daemon. Callers decide whether an import is safe.

use crate::config::store::Location;
use crate::config::{EtcdAuth, StoreAccess};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_aws::{AwsOptions, S3Store};
use e2d_backup::keys::Keys;
use e2d_backup::legacy::{self, BackupImportError, FindError, LegacyKey, LegacyStore};
use e2d_backup::snapshot::{StoredSnapshot, WriteError};
use e2d_backup::store::{Disposition, Key, Store};
use e2d_backup::transfer::Link;
use e2d_cloud::{CloudStore, Variables};
use e2d_core::base::id::{LineageId, Nonce};
use e2d_pki::gossip::{SecretError, load_ca_key_der};
use jiff::Timestamp;
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt as _, AsyncRead, BufReader};

/// Why a backup was not imported. Existing data is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error("{text:?} is not a valid file, directory or bucket: {reason}")]
    InvalidSource { text: String, reason: String },
    #[error("no backup store is configured")]
    NoStore,
    #[error(transparent)]
    Find(#[from] FindError),
    #[error("failed to open {path}")]
    File { path: Utf8PathBuf, source: io::Error },
    #[error("{name} is encrypted, and the CA key failed to load")]
    Key { name: String, source: SecretError },
    #[error("{0} is empty")]
    Empty(String),
    #[error("failed to import {name}")]
    Read { name: String, source: BackupImportError },
    #[error("{0} has etcd authentication enabled, and e2d has no etcd credentials (--etcd-password-file)")]
    NoCredentials(String),
    #[error("failed to upload {name} as a snapshot")]
    Write { name: String, source: WriteError },
}

impl ImportError {
    /// Classifies the error as retryable or not.
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Find(FindError::Store(error)) => error.disposition(),
            Self::Read { source: BackupImportError::Source(_), .. } => Disposition::Retry,
            Self::Write { source, .. } => source.disposition(),
            _ => Disposition::Fatal,
        }
    }
}

/// An open backup to import.
pub struct ImportSource {
    /// The path or URL to show in messages.
    pub name: String,
    body: Box<dyn AsyncRead + Send + Unpin>,
}

impl ImportSource {
    #[must_use]
    pub fn stdin() -> Self {
        Self { name: "standard input".to_owned(), body: Box::new(tokio::io::stdin()) }
    }
}

/// Opens a directory or bucket of Go e2d backups.
pub fn open_store(url: &Location, login: &AwsOptions) -> Result<LegacyStore, ImportError> {
    match url {
        Location::None => Err(ImportError::NoStore),
        Location::Directory(path) => {
            let dir = camino::absolute_utf8(path);
            let dir = dir.map_err(|source| ImportError::File { path: path.clone(), source })?;
            Ok(LegacyStore::directory(&dir))
        }
        Location::S3(bucket) => {
            let store = Arc::new(S3Store::new(bucket.clone(), login.clone()));
            Ok(LegacyStore::bucket(store, bucket.prefix()))
        }
        Location::Cloud(url) => {
            let store = Arc::new(CloudStore::new(url.clone(), Variables::from_environment(), Link::default()));
            Ok(LegacyStore::bucket(store, url.prefix()))
        }
    }
}

/// Opens the newest Go e2d backup in a directory or bucket.
pub async fn open_newest(url: &Location, login: &AwsOptions) -> Result<ImportSource, ImportError> {
    let backups = open_store(url, login)?;
    let key = backups.newest().await?;
    Ok(ImportSource { name: backups.describe(&key), body: backups.open(&key).await?.body })
}

/// Opens the source that the operator named: a file, an S3 object, or the newest backup in a directory or bucket.
pub async fn open_source(text: &str, login: &AwsOptions) -> Result<ImportSource, ImportError> {
    let url = if text.contains("://") { text.to_owned() } else { format!("file://{text}") };
    let named = Location::parse(&url);
    let named = named.map_err(|fault| ImportError::InvalidSource {
        text: crate::config::hide_credentials(text),
        reason: [Some(fault.reason), fault.hint].into_iter().flatten().collect::<Vec<_>>().join("; "),
    })?;
    if let Location::Directory(path) = &named
        && !path.is_dir()
    {
        let file = tokio::fs::File::open(path).await;
        let file = file.map_err(|source| ImportError::File { path: path.clone(), source })?;
        return Ok(ImportSource { name: path.to_string(), body: Box::new(file) });
    }
    if named.is_remote()
        && let Some((parent, name)) = url.rsplit_once('/')
        && let (Ok(parent), Ok(key)) = (Location::parse(parent), Key::new(name))
    {
        let backups = open_store(&parent, login)?;
        match backups.open(&key).await {
            Ok(download) => return Ok(ImportSource { name: backups.describe(&key), body: download.body }),
            // There is no such object, so treat the name as a prefix.
            Err(FindError::Missing(_)) => {}
            Err(error) => return Err(error.into()),
        }
    }
    open_newest(&named, login).await
}

/// Opens a location that is one file or object. Returns `None` for a directory or a prefix, and if it cannot be read.
pub(crate) async fn open_single(access: &StoreAccess) -> Option<ImportSource> {
    if let Location::Directory(path) = &access.url {
        let file = tokio::fs::File::open(path).await.ok().filter(|_| path.is_file())?;
        return Some(ImportSource { name: path.to_string(), body: Box::new(file) });
    }

    let url = access.url.to_string();
    let (parent, name) = url.trim_end_matches('/').rsplit_once('/')?;
    let parent = StoreAccess { url: Location::parse(parent).ok()?, ..access.clone() };
    let prefix = match &parent.url {
        Location::S3(bucket) => bucket.prefix(),
        Location::Cloud(url) => url.prefix(),
        Location::Directory(_) | Location::None => return None,
    };

    let backups = LegacyStore::bucket(crate::store::connect(&parent).ok()??, prefix);
    let key = Key::new(name).ok()?;

    let download = backups.open(&key).await.ok()?;
    Some(ImportSource { name: backups.describe(&key), body: download.body })
}

/// Uploads a backup as an e2d snapshot, which is not verified yet. The database is staged in an unnamed file in
/// `scratch`.
pub async fn import(
    input: ImportSource,
    ca_key: Option<&Utf8Path>,
    auth: &EtcdAuth,
    (store, keys): (&dyn Store, &Keys),
    scratch: &Utf8Path,
) -> Result<StoredSnapshot, ImportError> {
    let ImportSource { name, body } = input;
    let mut body = BufReader::new(body);
    match body.fill_buf().await {
        Ok([]) => return Err(ImportError::Empty(name)),
        Ok(_) => {}
        Err(error) => return Err(ImportError::Read { name, source: BackupImportError::Source(error) }),
    }

    let key = ca_key.map(load_ca_key_der).transpose();
    let usable = key.as_ref().ok().and_then(|der| der.as_ref()).map(|der| LegacyKey::from_ca_key(der));
    let read = legacy::read(&mut body, usable.as_ref(), scratch).await;
    let mut backup = match (read, key) {
        (Ok(backup), _) => backup,
        // A CA key that failed to load matters only if the backup is encrypted.
        (Err(BackupImportError::NoKey), Err(source)) => return Err(ImportError::Key { name, source }),
        (Err(source), _) => return Err(ImportError::Read { name, source }),
    };
    if backup.facts.auth_enabled && !auth.is_configured() {
        return Err(ImportError::NoCredentials(name));
    }
    let (lineage, nonce) = (LineageId(rand::random::<u128>().max(1)), Nonce(rand::random()));
    let written = backup.write_snapshot(store, keys, lineage, nonce, Timestamp::now()).await;
    written.map_err(|source| ImportError::Write { name, source })
}
