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
    let interval = world.policy.prune_interval;
    // The first run is one interval after startup.
    let due = !interval.is_zero() && world.now.since(world.pruned_at.unwrap_or(world.listening_since)) >= interval;
    let (true, Some(membership), Some(view)) = (due && backup::is_writer(world), world.state.place, world.store_view())
    else {
        return Verdict::Idle;
    };
    let stored = view.lineage.as_ref().map(|(stored, _)| (stored.lineage, stored.claim.nonce));
    let may_prune = stored == Some((membership.lineage, membership.claim)) && backup::suspension(world).is_none();
    if may_prune { Verdict::Act(Action::Prune) } else { Verdict::Idle }
}
