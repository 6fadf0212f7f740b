//! Takes a snapshot at the start of an epoch, and then at each interval if the data has changed. Under heavy writes it
//! takes one earlier, to bound the deltas that a restore replays.
//!
//! The leader's node takes it. If that e2d is down or cannot read the store, the serving node with the lowest ID does.

use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{StoreView, World};
use crate::protocol::branches;
use crate::protocol::query::backup;
use crate::state::lineage::Lineage;
use crate::state::local_state::Membership;

/// Takes a snapshot if one is due and this node writes the backups. Waits if backups are suspended, or the store holds
/// another lineage.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    if let Some(reason) = backup::suspension(world) {
        return Verdict::Wait(reason);
    }

    if !backup::is_writer(world) || world.status().is_none() {
        return Verdict::Idle;
    }
    let Some(membership) = world.state.place else { return Verdict::Idle };
    let Some(view) = world.store_view() else { return Verdict::Idle };

    if backup::is_snapshot_due(world) {
        return if branches::may_write(world) { Verdict::Act(Action::Archive) } else { Verdict::Idle };
    }

    let Some((stored, _)) = &view.lineage else { return on_missing_lineage(view, &membership) };
    let is_own_epoch = stored.lineage == membership.lineage && stored.claim.nonce == membership.claim;
    if is_own_epoch { Verdict::Idle } else { on_other_lineage(world, &membership, stored) }
}

/// Handles a store without a lineage object, which may hold another cluster's snapshots.
fn on_missing_lineage(view: &StoreView, membership: &Membership) -> Verdict {
    match view.foreign_snapshot(membership.lineage) {
        Some(snapshot) => {
            Verdict::Wait(Reason::OtherLineageStored { ours: membership.lineage, theirs: snapshot.lineage })
        }
        None => Verdict::Idle,
    }
}

/// Handles a store whose lineage or epoch is not this cluster's.
fn on_other_lineage(world: &World, membership: &Membership, stored: &Lineage) -> Verdict {
    let known =
        world.lineage().filter(|known| known.lineage == membership.lineage && known.claim.nonce == membership.claim);
    match known {
        Some(known) if stored.lineage != known.lineage => {
            Verdict::Wait(Reason::OtherLineageStored { ours: known.lineage, theirs: stored.lineage })
        }
        Some(known) if known.is_newer_than(stored) => {
            Verdict::Wait(Reason::StoreLags { stored: stored.seq, known: known.seq })
        }
        _ => Verdict::Idle,
    }
}
