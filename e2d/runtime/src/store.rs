//! Opens the configured backup store and its encryption keys, and converts its results for the core.

pub mod agent_store;
pub mod audit;
pub mod incidents;
pub mod misuse;
pub mod remedy;
pub mod scope;
pub mod versions;

use crate::config::store::Location;
use crate::config::{KeyKind, SiteConfig, StoreAccess};
use camino::Utf8Path;
use e2d_aws::{Bucket, KmsArn, KmsKey, S3Store};
use e2d_backup::catalogue::{self, Contents, ListedSnapshot};
use e2d_backup::keys::{FileKey, Keys, MasterKey, MasterKeyError, Passphrase};
use e2d_backup::replica::KeyedStore;
use e2d_backup::snapshot::{Manifest, StoredSnapshot};
use e2d_backup::store::{DirectoryStore, RootPolicy, Store, StoreError};
use e2d_backup::transfer::Link;
use e2d_cloud::{CloudStore, CloudUrl, Variables};
use e2d_core::observe::{DamagedSnapshot, SnapshotInfo, StorePollError, UnreadableSnapshot};
use e2d_pki::ReadError;
use e2d_pki::gossip::{SecretError, load_key_material, load_passphrase};
use e2d_support::error::chain;
use std::io;
use std::sync::{Arc, LazyLock};

const MOUNT_RECORD: &str = "store-mount";
const REPLICA_MOUNT_RECORD: &str = "replica-mount";

/// Opens the backup store without creating its directory. Returns `None` if none is configured.
///
/// Fails if the path is relative and the working directory no longer exists.
pub fn open(site: &SiteConfig) -> io::Result<Option<Arc<dyn Store>>> {
    connect(&site.store_access())
}

/// Like [`open`], for an agent: uploads use less memory, and a store must be configured.
pub(crate) fn open_for_agent(site: &SiteConfig, state_dir: &Utf8Path) -> io::Result<Arc<dyn Store>> {
    let access = site.store_access();
    match &access.url {
        Location::None => Err(io::ErrorKind::NotFound.into()),
        Location::Directory(dir) => {
            Ok(daemon_directory(&camino::absolute_utf8(dir)?, RootPolicy::MustExist, state_dir))
        }
        Location::S3(name) => Ok(Arc::new(bucket(&access, name).with_low_memory())),
        Location::Cloud(url) => Ok(Arc::new(cloud(&access, url))),
    }
}

/// Opens the directory store of a daemon, which remembers the directory's mount in its state directory.
pub(crate) fn daemon_directory(dir: &Utf8Path, root_policy: RootPolicy, state_dir: &Utf8Path) -> Arc<dyn Store> {
    Arc::new(DirectoryStore::new(dir, root_policy).with_mount_record(state_dir.join(MOUNT_RECORD)))
}

/// Opens a replica or the source of a restore, and loads its master keys.
pub fn open_secondary(access: &StoreAccess) -> Result<KeyedStore, KeysError> {
    let store =
        connect(access).and_then(|store| store.ok_or(io::ErrorKind::NotFound.into())).map_err(KeysError::Path)?;
    Ok(KeyedStore { store, keys: master_keys(access)? })
}

/// Like [`open_secondary`], for a daemon's replica. It remembers a directory's mount in the state directory.
pub(crate) fn open_replica(access: &StoreAccess, state_dir: &Utf8Path) -> Result<KeyedStore, KeysError> {
    let Location::Directory(dir) = &access.url else { return open_secondary(access) };
    let directory = DirectoryStore::new(camino::absolute_utf8(dir).map_err(KeysError::Path)?, RootPolicy::MustExist);

    let store = Arc::new(directory.with_mount_record(state_dir.join(REPLICA_MOUNT_RECORD)));
    Ok(KeyedStore { store, keys: master_keys(access)? })
}

pub(crate) fn connect(access: &StoreAccess) -> io::Result<Option<Arc<dyn Store>>> {
    Ok(match &access.url {
        Location::None => None,
        Location::Directory(dir) => {
            Some(Arc::new(DirectoryStore::new(camino::absolute_utf8(dir)?, RootPolicy::MustExist)))
        }
        Location::S3(name) => Some(Arc::new(bucket(access, name))),
        Location::Cloud(url) => Some(Arc::new(cloud(access, url))),
    })
}

/// Opens a bucket with its credentials and server-side encryption.
pub(crate) fn bucket(access: &StoreAccess, name: &Bucket) -> S3Store {
    S3Store::new(name.clone(), access.aws.clone())
        .with_sse(access.sse.clone())
        .with_profile(access.profile.clone())
        .with_link(link(access))
}

pub(crate) fn cloud(access: &StoreAccess, url: &CloudUrl) -> CloudStore {
    CloudStore::new(url.clone(), Variables::from_environment(), link(access))
}

/// All stores of a process share the machine's network.
fn link(access: &StoreAccess) -> Link {
    static LINK: LazyLock<Link> = LazyLock::new(Link::default);

    let link = LINK.clone().with_upload_limit(access.upload_limit);
    if access.is_primary { link } else { link.in_background() }
}

pub(crate) fn kms_key(access: &StoreAccess, arn: &KmsArn) -> KmsKey {
    KmsKey::new(arn.clone(), access.aws.clone()).with_profile(access.profile.clone())
}

/// Why a store cannot be opened with its master keys.
#[derive(Debug, thiserror::Error)]
pub enum KeysError {
    #[error(transparent)]
    File(#[from] SecretError),
    #[error("invalid backup passphrase")]
    Passphrase(#[from] MasterKeyError),
    #[error("cannot resolve the store's relative path")]
    Path(#[source] io::Error),
}

impl KeysError {
    /// Returns what to do. Only a missing key gets a command that creates one, and that overwrites no file.
    #[must_use]
    pub fn hint(&self) -> &'static str {
        match self {
            Self::File(SecretError::Read(ReadError::Missing(_))) => {
                "set --snapshot-key-file or --snapshot-passphrase-file to the path of the existing backups' key; for a \
                 new store, create one with `(umask 077; set -C; openssl rand -base64 32 > FILE)`; nothing was changed"
            }
            Self::File(SecretError::Read(ReadError::Io { source, .. }))
                if source.kind() == io::ErrorKind::PermissionDenied =>
            {
                "keep this key, and let e2d's user read it; the packages' e2d.service needs `chown etcd: FILE`; nothing \
                 was changed"
            }
            _ => {
                "check --snapshot-key-file and --snapshot-passphrase-file, and keep any key that existing backups \
                 use; nothing was changed"
            }
        }
    }
}

/// Loads the master keys for backup encryption.
pub fn keys(site: &SiteConfig) -> Result<Keys, KeysError> {
    master_keys(&site.store_access())
}

pub(crate) fn master_keys(access: &StoreAccess) -> Result<Keys, KeysError> {
    let config = &access.keys;
    let mut masters: Vec<(KeyKind, Arc<dyn MasterKey>)> = Vec::new();
    for path in &config.files {
        masters.push((KeyKind::File, Arc::new(FileKey::new(&load_key_material(path)?))));
    }
    for path in &config.passphrases {
        masters.push((KeyKind::Passphrase, Arc::new(Passphrase::new(load_passphrase(path)?)?)));
    }
    for arn in &config.kms {
        masters.push((KeyKind::Kms, Arc::new(kms_key(access, arn))));
    }
    // The first key encrypts. The sort is stable, so the other keys keep their order.
    masters.sort_by_key(|(kind, _)| config.by.is_some() && config.by != Some(*kind));
    let keys = Keys::new(masters.into_iter().map(|(_, master)| master).collect());
    Ok(if config.encrypts { keys } else { keys.decrypt_only() })
}

/// Classifies a store error for the core.
pub fn classify_error(error: &StoreError) -> StorePollError {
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

/// The maximum number of unreadable snapshots reported to the core.
const MAX_UNREADABLE: usize = 16;

/// Lists the newest snapshots that this node cannot decrypt or parse.
pub(crate) fn unreadable(contents: &Contents) -> Vec<UnreadableSnapshot> {
    let seen = |closed: &catalogue::UnreadableSnapshot| UnreadableSnapshot {
        lineage: closed.lineage,
        epoch: closed.name.epoch,
        revision: closed.name.revision,
        why: closed.reason.clone(),
    };
    let mut newest: Vec<&catalogue::UnreadableSnapshot> = contents.unreadable.iter().collect();
    newest.sort_by_key(|closed| std::cmp::Reverse(closed.name));
    newest.into_iter().take(MAX_UNREADABLE).map(seen).collect()
}

/// Lists the damaged snapshots whose manifest is readable.
pub(crate) fn damaged(contents: &Contents) -> Vec<DamagedSnapshot> {
    let snapshots = contents.damaged.iter().filter_map(|damaged| damaged.archive.as_deref());
    let convert = |StoredSnapshot { id, manifest, .. }: &StoredSnapshot| {
        let Manifest { lineage, epoch, revision, sealed, .. } = *manifest;
        DamagedSnapshot { id: *id, lineage, epoch, revision, sealed }
    };
    snapshots.map(convert).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_missing_key_gets_a_command_that_creates_one() {
        let creates_key = |error: SecretError| KeysError::File(error).hint().contains("openssl rand");
        let denied = ReadError::Io { path: "a.key".into(), source: io::ErrorKind::PermissionDenied.into() };

        assert!(creates_key(ReadError::Missing("a.key".into()).into()));
        assert!(!creates_key(denied.into()));
        assert!(!creates_key(SecretError::Exposed { path: "a.key".into(), mode: 0o644 }));
    }
}
