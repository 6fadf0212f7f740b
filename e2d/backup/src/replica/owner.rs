//! Decides whose replica a store is.
//!
//! A copy of a primary store has the same lineage as the original, so a replica also records its primary's URL.

use super::{ReplicaError, Route};
use crate::catalogue::Contents;
use crate::delta::{self, DeltaName};
use crate::lineage;
use crate::store::{Key, Prefix, Store, StoreError, put_or_repair};
use e2d_core::observe::OtherBackups;
use e2d_core::state::lineage::Lineage;
use e2d_core::state::node_details::Fingerprint;
use serde::{Deserialize, Serialize};
use std::sync::PoisonError;

pub(super) const PRIMARY_KEY: &str = "replica-of";
const MAX_BYTES: usize = 16 * 1024;

#[derive(Serialize, Deserialize)]
struct Primary {
    url: String,
}

/// Returns whether a store has a lineage object or any snapshot. It needs no master key.
pub async fn has_backups(store: &dyn Store) -> Result<bool, StoreError> {
    if lineage::read_original_or_copy(store).await?.is_some() {
        return Ok(true);
    }
    Ok(!store.list(&Prefix::trusted(crate::snapshot::PREFIX), None, 1).await?.entries.is_empty())
}

impl Route {
    /// Accepts a replica that records this URL as its primary. Another node of the cluster may mount the same store at
    /// another path.
    pub fn accept_primary(&self, url: Fingerprint) {
        self.aliases.lock().unwrap_or_else(PoisonError::into_inner).insert(url);
    }

    /// Records the source as the replica's primary store, in place of any other.
    pub async fn record_primary(&self) -> Result<(), StoreError> {
        let record = serde_json::to_vec_pretty(&Primary { url: self.source.store.describe() }).unwrap_or_default();
        put_or_repair(&*self.replica.store, &Key::trusted(PRIMARY_KEY), &record, MAX_BYTES).await
    }

    /// Reads the replica's copy of the lineage object. Returns `None` if it has none, or is another store's replica.
    pub async fn copied_lineage(&self) -> Result<Option<Vec<u8>>, ReplicaError> {
        match self.check_primary().await {
            Err(ReplicaError::OtherSource { .. }) | Ok(false) => Ok(None),
            Err(error) => Err(error),
            Ok(true) => Ok(lineage::read_copy(&*self.replica.store).await?.map(|object| object.bytes)),
        }
    }

    /// Returns whether the replica records its primary store, and fails if that is not the source.
    pub(super) async fn check_primary(&self) -> Result<bool, ReplicaError> {
        let object = self.replica.store.get(&Key::trusted(PRIMARY_KEY), MAX_BYTES).await?;
        let Some(Primary { url }) = object.and_then(|object| serde_json::from_slice(&object.bytes).ok()) else {
            return Ok(false);
        };

        let offered = self.source.store.describe();
        let is_alias = self.aliases.lock().unwrap_or_else(PoisonError::into_inner).contains(&Fingerprint::of(&url));
        if url == offered || is_alias {
            return Ok(true);
        }
        Err(ReplicaError::OtherSource { store: self.replica.store.describe(), primary: url, offered })
    }
}

/// Returns whether a store without a lineage object holds backups that are not what remains of this lineage's replica.
pub(super) async fn is_foreign(
    store: &dyn Store,
    found: &Contents,
    source: &Contents,
    lineage: &Lineage,
) -> Result<bool, StoreError> {
    let readable = found.archives.iter().map(|listed| listed.archive.manifest.lineage);
    let damaged = found.damaged.iter().filter_map(|damaged| Some(damaged.archive.as_ref()?.manifest.lineage));
    let owners: Vec<_> =
        readable.chain(damaged).chain(found.unreadable.iter().filter_map(|other| other.lineage)).collect();
    if !owners.is_empty() {
        return Ok(owners.iter().any(|owner| *owner != lineage.lineage));
    }

    // Without a manifest, only a name shows the owner: a snapshot's has a nonce, and a delta's the cluster ID.
    let mut remains = found.incomplete.iter().copied().chain(found.damaged.iter().map(|damaged| damaged.name));
    let has_own_remains = remains.any(|name| source.archives.iter().any(|listed| listed.archive.name() == name));
    if has_own_remains || found.others() == OtherBackups::Nothing {
        return Ok(false);
    }

    let page = store.list(&Prefix::trusted(delta::PREFIX), None, 1).await?;
    let cluster = page.entries.first().and_then(|entry| DeltaName::parse(&entry.key)).map(|name| name.stream.cluster);
    let mut own_clusters = lineage.history.iter().map(|past| past.cluster_id).chain([lineage.cluster_id()]);
    Ok(!own_clusters.any(|own| Some(own) == cluster))
}
