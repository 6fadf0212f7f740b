//! Predicts the snapshot of the next restore, so that its download can overlap the challenge and the claim.
//!
//! A wrong prediction only wastes a download: the claim alone decides what is restored (S7).

use crate::base::id::SnapshotId;
use crate::base::quorum;
use crate::observe::{DataDir, World};
use crate::protocol::query::{candidates, restore_point};
use crate::state::lineage::LineageState;
use crate::state::local_state::Phase;

/// Returns the snapshot to download while this node and a majority are empty, and no visible node has data.
#[must_use]
pub fn snapshot(world: &World) -> Option<SnapshotId> {
    let lineage = world.lineage().filter(|lineage| lineage.state == LineageState::Live && is_useful(world))?;
    let is_cold_start = world.state.phase == Phase::Empty
        && quorum::reached(1 + world.peer_states().count(), world.size())
        && world.peer_states().all(|(_, reported)| reported.is_available());
    is_cold_start.then(|| restore_point::latest(world, lineage).ok())?.map(|(source, _)| source.archive)
}

/// Returns whether a download may still be used. The prediction itself lapses whenever a poll of the store is pending.
#[must_use]
pub fn is_useful(world: &World) -> bool {
    let is_served = || world.peer_states().any(|(_, reported)| reported.serves_clients());
    candidates::is_eligible(world) && world.data == Some(DataDir::Empty) && !world.stopping && !is_served()
}
