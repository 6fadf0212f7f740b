//! Persists the latest lineage object before any decision uses it.

use crate::base::id::LineageId;
use crate::decision::action::Action;
use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::protocol::query::loss;
use crate::state::lineage::Lineage;
use crate::state::local_state::{Phase, SavedClusterState};

/// Saves a copy of the lineage object to disk if it is newer than the saved one.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(newest) = newest(world) else { return Verdict::Idle };
    let saved = SavedClusterState { lineage: Some(newest.clone()), ..world.recall.clone() };
    Verdict::Act(Action::Recall(Box::new(saved)))
}

/// Returns the copy of the lineage object, from the backup store or a peer, that supersedes the one saved on disk.
fn newest(world: &World) -> Option<&Lineage> {
    let stored = world.stored_lineage().map(|(lineage, _)| lineage);
    let seen = world.copies.values().chain(stored);
    let order = |copy: &&Lineage| (copy.version(), copy.nonce);
    if let Some(known) = world.lineage() {
        // An older e2d relays the lineage object without the fields that it does not know, so the store's full copy
        // replaces it.
        if let Some(stored) = stored.filter(|stored| stored.nonce == known.nonce && is_stripped(known, stored)) {
            return Some(stored);
        }
        // An empty node follows the lineage in its backup store rather than a different one that it saved earlier.
        if let Some(stored) = stored.filter(|stored| stored.lineage != known.lineage && is_unbound(world)) {
            return Some(stored);
        }
        // An empty node follows the lineage of the bootstrap that it voted for, if that bootstrap succeeded.
        if let Some(own) = voted_lineage(world).filter(|own| own.lineage != known.lineage && is_unbound(world)) {
            return Some(own);
        }
        // Without a backup store, a lineage ends with its disks, and another lineage may have been bootstrapped since.
        if !world.policy.has_store && is_unbound(world) && loss::all_gone(world, known).is_ok() {
            let served = |copy: &&Lineage| copy.lineage != known.lineage && is_served(world, copy.lineage);
            return world.copies.values().filter(served).max_by_key(order);
        }
        // If the saved copy is of a different lineage than this member's, any copy of the member's own lineage replaces
        // it.
        let bound = world.state.place.map(|membership| membership.lineage).filter(|bound| *bound != LineageId(0));
        return match bound.filter(|bound| *bound != known.lineage) {
            Some(bound) => seen.filter(|copy| copy.lineage == bound).max_by_key(order),
            None => seen.filter(|copy| copy.is_newer_than(known)).max_by_key(order),
        };
    }
    stored.or_else(|| voted_lineage(world)).or_else(|| world.copies.values().max_by_key(order))
}

/// Returns the lineage that resulted from this node's last bootstrap vote.
fn voted_lineage(world: &World) -> Option<&Lineage> {
    let voted = world.state.vows.last().filter(|_| !world.policy.has_store)?.bootstrap_ids();
    world.copies.values().find(|copy| (copy.lineage, copy.claim.nonce) == voted)
}

fn is_stripped(copy: &Lineage, stored: &Lineage) -> bool {
    (&copy.layout, &copy.etcd) != (&stored.layout, &stored.etcd)
}

fn is_served(world: &World, lineage: LineageId) -> bool {
    world.peer_states().any(|(_, peer_state)| {
        peer_state.serves() && peer_state.place.is_some_and(|membership| membership.lineage == lineage)
    })
}

fn is_unbound(world: &World) -> bool {
    world.state.phase == Phase::Empty && world.state.place.is_none()
}
