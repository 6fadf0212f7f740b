//! Opens the store that a configuration names, and what its archives are encrypted with.

use crate::config::store::StoreUrl;
use crate::config::{KeyKind, Site};
use e2d_aws::{Bucket, KmsKey, S3Store};
use e2d_backup::keys::{FileKey, Keys, MasterKey, MasterKeyError, Passphrase};
use e2d_backup::store::{Base, FolderStore, Store};
use e2d_pki::gossip::{SecretError, load_material, load_passphrase};
use std::io;
use std::sync::Arc;

/// The store of a site, for whoever looks at what is there: a folder that is missing stays missing. `None` if it has none.
///
/// # Errors
///
/// The folder is named relative to a working folder that is gone.
pub(crate) fn open(site: &Site) -> io::Result<Option<Arc<dyn Store>>> {
    Ok(match &site.store {
        StoreUrl::None => None,
        StoreUrl::Folder(folder) => Some(Arc::new(FolderStore::new(camino::absolute_utf8(folder)?, Base::MustExist))),
        StoreUrl::Bucket(name) => Some(Arc::new(bucket(site, name))),
    })
}

/// Opens a bucket with the site's credentials and server-side encryption.
pub(crate) fn bucket(site: &Site, name: &Bucket) -> S3Store {
    S3Store::new(name.clone(), site.aws.clone()).with_sse(site.sse.clone())
}

/// Why a key of archives cannot be used. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum KeysError {
    /// The file.
    #[error(transparent)]
    File(#[from] SecretError),
    /// The passphrase.
    #[error("the passphrase of backups cannot be used")]
    Passphrase(#[from] MasterKeyError),
}

/// Reads the master keys of archives.
pub(crate) fn keys(site: &Site) -> Result<Keys, KeysError> {
    let said = &site.archive_keys;
    let mut masters: Vec<(KeyKind, Arc<dyn MasterKey>)> = Vec::new();
    for path in &said.files {
        masters.push((KeyKind::File, Arc::new(FileKey::new(&load_material(path)?))));
    }
    for path in &said.passphrases {
        masters.push((KeyKind::Passphrase, Arc::new(Passphrase::new(load_passphrase(path)?)?)));
    }
    for arn in &said.kms {
        masters.push((KeyKind::Kms, Arc::new(KmsKey::new(arn.clone(), site.aws.clone()))));
    }
    // The first one encrypts. This keeps the order of all others.
    masters.sort_by_key(|(kind, _)| said.by.is_some() && said.by != Some(*kind));
    let keys = Keys::new(masters.into_iter().map(|(_, master)| master).collect());
    Ok(if said.encrypts { keys } else { keys.only_to_open() })
}
