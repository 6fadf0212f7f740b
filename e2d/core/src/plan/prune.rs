//! Periodically deletes expired backups ([`crate::protocol::retention`]).
//!
//! The node that takes snapshots prunes, and only while its epoch is the store's current one (S16).

use crate::decision::action::Action;
use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::protocol::query::backup;

/// Prunes expired backups once per interval, if this node writes the backups of the store's current epoch.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    // The first run is one interval after startup.
    let interval = world.policy.prune_interval;
    let last_run = world.pruned_at.unwrap_or(world.listening_since);
    let is_due = !interval.is_zero() && world.now.since(last_run) >= interval;
    if !is_due || !backup::is_writer(world) {
        return Verdict::Idle;
    }

    let Some(membership) = world.state.place else { return Verdict::Idle };
    let Some((stored, _)) = world.stored_lineage() else { return Verdict::Idle };

    let is_own_epoch = stored.lineage == membership.lineage && stored.claim.nonce == membership.claim;
    if is_own_epoch && backup::suspension(world).is_none() { Verdict::Act(Action::Prune) } else { Verdict::Idle }
}
