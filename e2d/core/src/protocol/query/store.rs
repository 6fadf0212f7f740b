//! Whether the backup store is readable, is shared with the peers and has its lineage object.

use crate::base::id::{Epoch, LineageId, NodeId};
use crate::base::time::Moment;
use crate::decision::reason::Reason;
use crate::observe::{OtherBackups, StoreView, World};
use crate::state::local_state::Phase;
use crate::state::node_state::StoreState;
use std::time::Duration;

/// How long a write may take to become visible everywhere. A slow read takes ten seconds, and NFS caches results.
const VISIBILITY_DELAY: Duration = Duration::from_secs(15);
/// How long a running cluster may take to rewrite a deleted lineage object. Its leader polls every 30 s.
pub(crate) const REWRITE_TIMEOUT: Duration = Duration::from_mins(1);

/// Returns why the lineage object is not available from the store.
pub(crate) fn wait_reason(world: &World) -> Reason {
    if world.store_view().is_some_and(|view| view.lineage.is_none()) && world.lineage().is_some() {
        return Reason::LineageVanished;
    }
    world.trouble.as_ref().map_or(Reason::StoreNotSeen, |seen| Reason::from(&seen.value))
}

/// Returns a lineage that a peer sees in its store and this node persistently does not.
#[must_use]
pub(crate) fn unshared_lineage(world: &World) -> Option<LineageId> {
    let (_, theirs, since) = disagreement(world)?;
    (since >= settle_time(world, theirs) && !is_lineage_deleted(world)).then_some(theirs)
}

/// Returns how long this node's backup store must disagree with a peer's before they count as different: longer if this
/// store once held the peer's lineage.
pub(crate) fn settle_time(world: &World, theirs: LineageId) -> Duration {
    if world.store_showed == Some(theirs) { REWRITE_TIMEOUT } else { VISIBILITY_DELAY }
}

/// Returns the store's contents while this node has not started etcd.
pub(crate) fn view_before_start(world: &World) -> Option<&StoreView> {
    let idle =
        world.policy.has_store && world.runs().is_none() && matches!(world.state.phase, Phase::Empty | Phase::Founding);
    world.store_view().filter(|_| idle)
}

pub(crate) fn lineage_in(view: &StoreView) -> Option<LineageId> {
    view.lineage.as_ref().map(|(lineage, _)| lineage.lineage)
}

/// Returns a peer that sees a different lineage, that lineage, and how long the disagreement has lasted.
pub(crate) fn disagreement(world: &World) -> Option<(NodeId, LineageId, Duration)> {
    let ours = lineage_in(view_before_start(world)?);
    let polled_at = world.store.as_ref().map_or(world.now, |seen| seen.at);
    let shown_since = world.store_shows.as_ref().map_or_default(|shows| shows.at);
    let others = world.live_peers().filter_map(|(node, peer)| match peer.word.as_ref()?.store {
        StoreState::Lineage(theirs) if ours != Some(theirs) => {
            Some((node, theirs, polled_at.since(peer.store_since.max(shown_since))))
        }
        _ => None,
    });
    others.max_by_key(|(node, _, since)| (*since, *node))
}

/// Returns whether the store has backups but no lineage object. The store then counts as shared, and a cluster with
/// quorum will rewrite the object.
pub(crate) fn is_lineage_deleted(world: &World) -> bool {
    let has_backups = |view: &StoreView| !view.archives.is_empty() || view.others != OtherBackups::Nothing;
    world.store_view().is_some_and(|view| view.lineage.is_none() && has_backups(view))
}

impl World {
    /// Returns a later epoch than this member's that has snapshots, if the store has lost the lineage object.
    #[must_use]
    pub fn newer_epoch_in_backups(&self) -> Option<Epoch> {
        let membership = self.state.place.filter(|_| self.state.phase == Phase::Member)?;
        // The evidence does not expire when a poll fails.
        let view = self.store.as_ref().map(|seen| &seen.value).filter(|view| view.lineage.is_none())?;

        let ours = view.archives.iter().filter(|snapshot| snapshot.lineage == membership.lineage);
        ours.map(|snapshot| snapshot.epoch).max().filter(|newest| *newest > membership.epoch)
    }
}

/// A lineage given by `--lineage` whose lineage object is missing from the backup store, and since when.
pub(crate) struct LostLineage<'a> {
    pub(crate) view: &'a StoreView,
    pub(crate) id: LineageId,
    pub(crate) since: Moment,
}

/// Returns the lineage that `--lineage` names, if the backup store has no lineage object.
pub(crate) fn lost_lineage(world: &World) -> Option<LostLineage<'_>> {
    let id = world.policy.follows.filter(|_| world.policy.has_store)?;
    let view = world.store_view().filter(|view| view.lineage.is_none())?;
    let shown_since = world.store_shows.as_ref()?.at;
    let since = match world.lineage() {
        // A gossiped copy may be newer than the last read.
        Some(known) if known.lineage == id => shown_since.max(world.lineage_since),
        Some(_) => return None,
        None => shown_since,
    };
    Some(LostLineage { view, id, since })
}
