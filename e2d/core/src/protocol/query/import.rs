//! The initial data of a cluster whose store has no lineage object.
//!
//! Only an operator can know that another tool's cluster is gone, and confirms it by importing its backup. The import
//! is a snapshot of epoch 0, from which epoch 1 starts. Snapshots of any other epoch mean that the lineage object was
//! lost, and block the bootstrap.

use crate::base::id::Epoch;
use crate::decision::reason::Reason;
use crate::observe::{OtherBackups, SnapshotInfo, StoreView, World};

/// The initial data of a new cluster.
#[derive(Clone, Copy)]
pub(crate) enum Origin<'a> {
    /// Nothing: the store is empty.
    Nothing,
    /// An imported snapshot.
    Imported(&'a SnapshotInfo),
    /// A backup that must be imported first.
    Old,
}

/// Determines the initial data from a store without a lineage object.
pub(crate) fn origin<'a>(world: &World, view: &'a StoreView) -> Result<Origin<'a>, Reason> {
    if view.others == OtherBackups::Ours || view.archives.iter().any(|snapshot| snapshot.epoch != Epoch(0)) {
        return Err(Reason::BackupsWithoutLineage);
    }
    let verified = view.archives.iter().filter(|snapshot| snapshot.verified);
    let newest = verified.max_by_key(|snapshot| (snapshot.revision, snapshot.id));
    // Another node may be able to open it.
    let closed = view.closed.iter().max_by_key(|closed| closed.revision);
    if let Some(closed) = closed.filter(|closed| newest.is_none_or(|newest| closed.revision > newest.revision)) {
        return Err(Reason::ArchiveClosed(closed.clone()));
    }
    match (newest, view.others) {
        (Some(newest), _) => Ok(Origin::Imported(newest)),
        (None, OtherBackups::Nothing) if view.archives.is_empty() => Ok(Origin::Nothing),
        (None, OtherBackups::Old) if world.policy.imports => Ok(Origin::Old),
        (None, _) => Err(Reason::OldBackups),
    }
}
