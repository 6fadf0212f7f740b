//! Keeps an empty node in a copy of the cluster's network from changing the lineage (S1).
//!
//! Such a node would otherwise take part in the real cluster's next pause or restore, which it reads from the store.

use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::protocol::query::challenge;
use crate::state::local_state::Phase;

/// Blocks an empty node if the running cluster has answered its challenge through the backup store.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    if world.state.phase != Phase::Empty {
        return Verdict::Idle;
    }
    let Some(lineage) = world.lineage() else { return Verdict::Idle };

    match challenge::refutation(world, lineage, challenge::declared_lost(lineage)) {
        Some(reason) => Verdict::Wait(reason),
        None => Verdict::Idle,
    }
}
