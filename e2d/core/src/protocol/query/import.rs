//! Determines the initial data of a cluster whose backup store has no lineage object.

use crate::base::id::{Epoch, NodeId};
use crate::decision::reason::Reason;
use crate::observe::{OtherBackups, SnapshotInfo, StoreView, World};
use crate::state::node_details::BootstrapVeto;

#[derive(Clone, Copy)]
pub(crate) enum Origin<'a> {
    /// The backup store is empty.
    Nothing,
    Imported(&'a SnapshotInfo),
    /// A Go e2d backup, which must be imported first.
    Old,
}

pub(crate) fn origin<'a>(world: &World, view: &'a StoreView) -> Result<Origin<'a>, Reason> {
    if view.others == OtherBackups::Ours || view.archives.iter().any(|snapshot| snapshot.epoch != Epoch(0)) {
        return Err(Reason::BackupsWithoutLineage);
    }
    let verified = view.archives.iter().filter(|snapshot| snapshot.verified);
    let newest = verified.max_by_key(|snapshot| (snapshot.revision, snapshot.id));
    // A newer snapshot that this node cannot open blocks the bootstrap, because another node may be able to open it.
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

/// Returns a node that objects to an empty cluster although the backup store is empty, and why (S2).
#[must_use]
pub fn bootstrap_veto(world: &World) -> Option<(NodeId, BootstrapVeto)> {
    if !matches!(origin(world, world.store_view()?), Ok(Origin::Nothing)) {
        return None;
    }
    let own = world.node().zip(world.extension().local.bootstrap_veto);
    own.or_else(|| world.live_peer_details().find_map(|(node, details)| Some((node, details.bootstrap_veto?))))
}
