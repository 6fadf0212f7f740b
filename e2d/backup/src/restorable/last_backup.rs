//! Finds the last backup of a history and its checksum, which a writer compares with etcd before it adds to it.

use crate::catalogue::{ListedSnapshot, Reader};
use crate::checksum::Checksum;
use crate::delta::{self, DeltaError, DeltaName, Stream, download_checked};
use crate::keys::Keys;
use crate::store::Store;
use e2d_core::base::id::Revision;
use e2d_core::observe::StoredBranches;
use e2d_core::state::branches::BranchId;
use std::sync::Arc;

/// How many of the newest snapshots are read.
const RECENT_SNAPSHOTS: usize = 32;

/// The end of a stream's live history, whether or not a restore can reach it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LastBackup {
    /// The branch record, read with the listing.
    pub record: StoredBranches,
    /// `None` if the history has no backup.
    pub revision: Option<Revision>,
    /// `None` if no readable backup states it.
    pub checksum: Option<Checksum>,
    /// The highest branch in the names of the last backups, of any epoch.
    pub highest_branch: Option<BranchId>,
}

impl LastBackup {
    pub async fn find(store: &Arc<dyn Store>, keys: &Keys, stream: Stream) -> Result<Self, DeltaError> {
        let mut reader = Reader::new(store.clone(), keys.clone(), RECENT_SNAPSHOTS);
        let contents = reader.snapshots().await.map_err(DeltaError::List)?;

        // The snapshot of a sealed disk may hold writes that were never committed.
        let is_committed = |listed: &&ListedSnapshot| listed.stream() == stream && !listed.archive.manifest.sealed;
        let snapshots = || contents.archives.iter().filter(is_committed);
        let newest = snapshots().max_by_key(|listed| {
            let manifest = &listed.archive.manifest;
            (listed.revision(), manifest.raft_index, BranchId::of(manifest.nonce))
        });

        let after = newest.map_or(Revision(0), |listed| Revision(listed.revision().0 - 1));
        let deltas = delta::list_usable(&**store, keys, stream, after).await.map_err(DeltaError::List)?;
        let last_delta = deltas.last_key_value().map(|(name, _)| *name);

        let mut revision = newest.map(ListedSnapshot::revision).max(last_delta.map(|name| name.last));
        let mut checksum = match (newest, last_delta) {
            (Some(listed), _) if Some(listed.revision()) == revision => reader.checksum(listed),
            _ => None,
        };
        if let Some(name) = last_delta.filter(|_| checksum.is_none()) {
            checksum = stated_by(&**store, keys, name, name.last).await?;
        }

        // A snapshot that this node cannot use still belongs to the history that a new branch continues.
        let damaged = contents.damaged.iter().filter(|bad| bad.archive.as_ref().is_none_or(|of| !of.manifest.sealed));
        let unreadable = contents.unreadable.iter().filter(|other| BranchId::of(other.name.nonce).is_some());
        let unusable = damaged.map(|bad| bad.name).chain(unreadable.map(|other| other.name));
        let last_unusable = unusable.filter(|name| name.epoch == stream.epoch).map(|name| name.revision).max();
        if last_unusable > revision {
            (revision, checksum) = (last_unusable, None);
        }

        let of_deltas = deltas.keys().filter_map(|name| BranchId::of(name.writer)).max();
        let highest_branch = reader.highest_branch().max(of_deltas);
        Ok(Self { record: reader.branches().clone(), revision, checksum, highest_branch })
    }
}

/// Returns the checksum that a delta of the live history states for a revision that it has.
pub async fn checksum_at(
    store: &dyn Store,
    keys: &Keys,
    stream: Stream,
    revision: Revision,
) -> Result<Option<Checksum>, DeltaError> {
    let before = Revision(revision.0.saturating_sub(1));
    let deltas = delta::list_between(store, keys, stream, before, before).await.map_err(DeltaError::List)?;

    match deltas.into_keys().find(|name| name.follows <= revision) {
        Some(name) => stated_by(store, keys, name, revision).await,
        None => Ok(None),
    }
}

/// A delta that cannot be read states nothing. The audit reports it.
pub(super) async fn stated_by(
    store: &dyn Store,
    keys: &Keys,
    name: DeltaName,
    revision: Revision,
) -> Result<Option<Checksum>, DeltaError> {
    match download_checked(store, keys, name).await {
        Ok(checked) => Ok(checked.checksum_at(revision)),
        Err(error) if error.is_unusable() || error.rules_out(&name) => Ok(None),
        Err(error) => Err(error),
    }
}
