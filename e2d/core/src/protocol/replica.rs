//! Decides which nodes copy the backups to the replica.
//!
//! A copy only reads the primary store and is idempotent, so a stale or duplicate copier is harmless.

use crate::base::id::{NodeId, SnapshotId};
use crate::observe::World;
use crate::protocol::query::backup;
use crate::state::lineage::LineageState;

/// A node's task to keep the replica current. It changes whenever there is more than deltas to copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Duty {
    pub node: NodeId,
    /// Whether this node also copies older backups, and prunes the replica.
    pub maintains: bool,
    lineage_seq: u64,
    latest_snapshot: SnapshotId,
    /// An idle cluster can have several snapshots of the latest revision.
    equal_snapshots: usize,
}

/// Returns the duty of the node that writes the backups. A paused cluster has no such node, so every member copies.
#[must_use]
pub fn duty(world: &World) -> Option<Duty> {
    let maintains = backup::is_writer(world);
    let is_paused = world.lineage().is_some_and(|lineage| lineage.state == LineageState::Paused);
    (maintains || is_paused).then(|| Some(Duty { maintains, ..final_duty(world)? }))?
}

/// Returns the duty of a member that shuts down. Every member has it, because any may have uploaded the last delta.
#[must_use]
pub fn final_duty(world: &World) -> Option<Duty> {
    let (view, membership) = (world.last_store_view()?, world.state.place?);
    let (lineage, _) = view.lineage.as_ref().filter(|(lineage, _)| lineage.lineage == membership.lineage)?;
    let verified = view.archives.iter().filter(|snapshot| snapshot.verified && snapshot.is_usable_for(lineage));
    let latest = verified.clone().max_by_key(|snapshot| (snapshot.epoch, snapshot.revision, snapshot.index))?;
    let equal_snapshots = verified.filter(|snapshot| snapshot.revision == latest.revision).count();
    Some(Duty {
        node: world.node()?,
        maintains: false,
        lineage_seq: lineage.seq,
        latest_snapshot: latest.id,
        equal_snapshots,
    })
}
