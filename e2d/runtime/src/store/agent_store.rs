//! Recognizes the backup store and the data directory of `e2d agent`.

use crate::config::SiteConfig;
use camino::Utf8Path;
use e2d_agent::lineage::{claim, first_epoch};
use e2d_backup::catalogue::Contents;
use e2d_backup::lineage;
use e2d_backup::store::{InvalidKeyError, Key, Object, Prefix, Store, StoreError};
use e2d_core::base::id::Nonce;
use e2d_core::state::lineage::Lineage;
use std::time::Duration;

/// Why `e2d run` refuses an agent's store, and what to do instead.
pub(crate) const AGENT_STORE: &str = "it has the backups of `e2d agent`, which `e2d run` cannot continue";
pub(crate) const AGENT_STORE_HINT: &str =
    "set --snapshot-url to an empty store; to start from the agent's backups, also pass them as --restore-from";

/// An empty file by which commands recognize the data directory of a stopped agent.
pub(crate) const DATA_DIR_MARKER: &str = "e2d/agent";

const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
pub(crate) const LEASE_KEY: &str = "writer";
const MAX_LEASE_BYTES: usize = 256 * 1024;

/// Returns whether an agent has used this data directory, and `e2d run` has not.
pub fn is_data_dir(directory: &Utf8Path) -> bool {
    directory.join(DATA_DIR_MARKER).exists() && !directory.join("e2d/identity").exists()
}

/// Returns whether the configured store can be read, and is an agent's.
pub async fn is_store_of(site: &SiteConfig) -> bool {
    let Ok(Some(store)) = crate::store::open(site) else { return false };
    let Ok(Ok(Some(object))) = tokio::time::timeout(PROBE_TIMEOUT, lineage::read(&*store)).await else { return false };
    Lineage::decode(&object.bytes).is_ok_and(|(stored, _)| stored.is_agent())
}

/// Returns whether an agent has written to this store, even if its lineage object is lost.
pub(crate) async fn has_lease(store: &dyn Store) -> Result<bool, StoreError> {
    match read_lease(store).await {
        Ok(lease) => Ok(lease.is_some()),
        // A policy for `e2d run` need not allow this key.
        Err(error) if error.is_object_specific() => Ok(false),
        Err(error) => Err(error),
    }
}

/// Rebuilds an agent's lost lineage object from its snapshots. Returns `None` unless they are all of one lineage.
pub(crate) fn infer_lineage(contents: &Contents) -> Option<Lineage> {
    let newest = &contents.archives.last()?.archive.manifest;
    if contents.archives.iter().any(|listed| listed.archive.manifest.lineage != newest.lineage) {
        return None;
    }

    let claim = claim(Nonce(rand::random()), newest.cluster_id, newest.node_id, "inferred from the snapshots");
    Some(Lineage { epoch: newest.epoch, ..first_epoch(newest.lineage, claim) })
}

pub(crate) async fn read_lease(store: &dyn Store) -> Result<Option<Object>, StoreError> {
    store.get(&key(LEASE_KEY)?, MAX_LEASE_BYTES).await
}

pub(crate) fn key(text: &str) -> Result<Key, StoreError> {
    Key::new(text).map_err(invalid_name)
}

pub fn prefix(text: &str) -> Result<Prefix, StoreError> {
    Prefix::new(text).map_err(invalid_name)
}

fn invalid_name(error: InvalidKeyError) -> StoreError {
    StoreError::Malformed { object: error.text.clone(), source: error.into() }
}
