//! Which deltas this node writes between snapshots.
//!
//! The node that takes snapshots also writes deltas. Each etcd cluster has its own prefix, so a stale or duplicate
//! writer is harmless (S16). After a gap, deltas restart at once and a new snapshot is due.

use crate::base::id::Revision;
use crate::observe::World;
use crate::protocol::query::backup;
use crate::state::local_state::Membership;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeltaStream {
    /// The cluster that the deltas come from.
    pub place: Membership,
    /// The revision that the stored backups already reach.
    pub from: Revision,
}

/// Returns the delta stream that this node should write continuously; `None` unless it is the backup writer.
#[must_use]
pub fn stream_to_write(world: &World) -> Option<DeltaStream> {
    stream_to_flush(world).filter(|_| backup::is_writer(world))
}

/// Returns whether a snapshot connects to the current deltas, so that they can be restored.
#[must_use]
pub fn are_restorable(world: &World) -> bool {
    let taken = world.archived.as_ref().map(|last| last.value);
    stream_to_flush(world).is_some_and(|stream| !backup::has_delta_gap(world, taken.max(Some(stream.from))))
}

/// Returns the delta stream to flush when etcd stops. Every member flushes, because it may have the latest writes.
#[must_use]
pub fn stream_to_flush(world: &World) -> Option<DeltaStream> {
    let is_wanted = world.policy.has_store && world.policy.records_changes && backup::suspension(world).is_none();
    let membership = world.state.place.filter(|_| is_wanted)?;
    // A store outage does not stop the stream; deltas are buffered.
    let view = &world.store.as_ref()?.value;
    let is_live = |membership: &Membership| {
        let stored = view.lineage.as_ref().map(|(stored, _)| (stored.lineage, stored.claim.nonce));
        stored == Some((membership.lineage, membership.claim))
    };
    let from = view.verified_snapshots(&membership).map(|snapshot| snapshot.reaches).max()?;
    is_live(&membership).then_some(DeltaStream { place: membership, from })
}
