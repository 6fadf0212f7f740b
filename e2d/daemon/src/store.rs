//! Opens the configured backup store and its encryption keys, and converts its results for the core.

use crate::config::store::StoreUrl;
use crate::config::{KeyKind, Site};
use e2d_aws::{Bucket, KmsKey, S3Store};
use e2d_backup::catalogue::{Contents, ListedSnapshot};
use e2d_backup::keys::{FileKey, Keys, MasterKey, MasterKeyError, Passphrase};
use e2d_backup::store::{DirectoryStore, RootPolicy, Store, StoreError};
use e2d_core::observe::{SnapshotInfo, StorePollError};
use e2d_pki::gossip::{SecretError, load_key_material, load_passphrase};
use e2d_support::error::chain;
use std::io;
use std::sync::Arc;

/// Opens the backup store without creating its directory. Returns `None` if none is configured.
///
/// Fails if the path is relative and the working directory no longer exists.
pub(crate) fn open(site: &Site) -> io::Result<Option<Arc<dyn Store>>> {
    Ok(match &site.store {
        StoreUrl::None => None,
        StoreUrl::Folder(dir) => {
            Some(Arc::new(DirectoryStore::new(camino::absolute_utf8(dir)?, RootPolicy::MustExist)))
        }
        StoreUrl::Bucket(name) => Some(Arc::new(bucket(site, name))),
    })
}

/// Opens a bucket with the site's credentials and server-side encryption.
pub(crate) fn bucket(site: &Site, name: &Bucket) -> S3Store {
    S3Store::new(name.clone(), site.aws.clone()).with_sse(site.sse.clone())
}

/// Why a backup encryption key cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum KeysError {
    #[error(transparent)]
    File(#[from] SecretError),
    #[error("invalid backup passphrase")]
    Passphrase(#[from] MasterKeyError),
}

/// Loads the master keys for backup encryption.
pub(crate) fn keys(site: &Site) -> Result<Keys, KeysError> {
    let config = &site.archive_keys;
    let mut masters: Vec<(KeyKind, Arc<dyn MasterKey>)> = Vec::new();
    for path in &config.files {
        masters.push((KeyKind::File, Arc::new(FileKey::new(&load_key_material(path)?))));
    }
    for path in &config.passphrases {
        masters.push((KeyKind::Passphrase, Arc::new(Passphrase::new(load_passphrase(path)?)?)));
    }
    for arn in &config.kms {
        masters.push((KeyKind::Kms, Arc::new(KmsKey::new(arn.clone(), site.aws.clone()))));
    }
    // The first key encrypts. The sort is stable, so the other keys keep their order.
    masters.sort_by_key(|(kind, _)| config.by.is_some() && config.by != Some(*kind));
    let keys = Keys::new(masters.into_iter().map(|(_, master)| master).collect());
    Ok(if config.encrypts { keys } else { keys.decrypt_only() })
}

/// Classifies a store error for the core.
pub(crate) fn classify_error(error: &StoreError) -> StorePollError {
    let text = chain(error);
    match error {
        StoreError::Denied { .. } => StorePollError::Denied(text),
        StoreError::Malformed { .. } | StoreError::TooLarge { .. } => StorePollError::Malformed(text),
        _ => StorePollError::Unreachable(text),
    }
}

/// Converts a listing of snapshots for the core.
pub(crate) fn snapshots(contents: &Contents) -> Vec<SnapshotInfo> {
    let seen = |listed: &ListedSnapshot| {
        let manifest = &listed.archive.manifest;
        SnapshotInfo {
            id: listed.archive.id,
            lineage: manifest.lineage,
            epoch: manifest.epoch,
            revision: listed.revision(),
            reaches: contents.reachable_revision(listed),
            term: manifest.raft_term,
            index: manifest.raft_index,
            node: manifest.node_id,
            verified: listed.verified.is_some(),
            etcd_minor: manifest.etcd_version.split('.').nth(1).and_then(|minor| minor.parse().ok()),
            size_bytes: manifest.plain.size_bytes,
            sealed: manifest.sealed,
        }
    };
    contents.archives.iter().map(seen).collect()
}
