//! Which deltas this node writes between snapshots.
//!
//! The node that takes snapshots also writes deltas. Each etcd cluster has its own prefix, so a stale or duplicate
//! writer is harmless (S16). After a gap, deltas restart at once and a new snapshot is due.

use crate::base::id::Revision;
use crate::observe::World;
use crate::protocol::query::backup;
use crate::protocol::{branches, copies};
use crate::state::local_state::Membership;
use std::time::Duration;

/// How long deltas wait for an epoch's first snapshot. Most finish sooner, and deltas that are lost with their only
/// snapshot make a restore wait for an operator (S3).
const FIRST_SNAPSHOT_GRACE: Duration = Duration::from_secs(3);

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
    if !backup::is_writer(world) || !branches::may_write(world) {
        return None;
    }
    stream_to_flush(world).or_else(|| first_stream(world))
}

/// Returns the deltas that an epoch's first snapshot will connect to. etcd may compact them before it has finished.
fn first_stream(world: &World) -> Option<DeltaStream> {
    let since = world.extension().awaits_snapshot_since?;
    let stream = DeltaStream { place: recorded_epoch(world)?, from: world.record_begins? };
    (world.now.since(since) >= FIRST_SNAPSHOT_GRACE).then_some(stream)
}

impl World {
    /// Notes etcd's revision before an epoch's first snapshot starts. Call it before each plan.
    pub fn track_first_snapshot(&mut self) {
        let writes = backup::is_writer(self) && branches::may_write(self);
        let awaits_snapshot = writes && recorded_epoch(self).is_some() && stream_to_flush(self).is_none();
        if !awaits_snapshot {
            self.extension_mut().awaits_snapshot_since = None;
            return;
        }

        let has_begun = self.extension().awaits_snapshot_since.is_some() && self.record_begins.is_some();
        if !has_begun && let Some(status) = self.status() {
            // A snapshot that this process has just taken may not be listed yet.
            self.record_begins = Some(self.archived.map_or(status.revision, |taken| taken.value));
            self.extension_mut().awaits_snapshot_since = Some(self.now);
        }
    }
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
    let membership = recorded_epoch(world)?;
    let view = &world.store.as_ref()?.value;
    let from = view.verified_snapshots(&membership).map(|snapshot| snapshot.reaches).max()?;
    Some(DeltaStream { place: membership, from })
}

/// Returns this node's epoch if it is the store's current one, and should have deltas.
fn recorded_epoch(world: &World) -> Option<Membership> {
    let is_wanted = world.policy.has_store && world.policy.records_changes && backup::suspension(world).is_none();
    let membership = world.state.place.filter(|_| is_wanted && copies::fenced_by(world).is_none())?;

    // A store outage does not stop the stream; deltas are buffered.
    let (stored, _) = world.store.as_ref()?.value.lineage.as_ref()?;
    let is_current = (stored.lineage, stored.claim.nonce) == (membership.lineage, membership.claim);
    is_current.then_some(membership)
}
