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
///
/// `None` means that there is nothing new to save. `world.copies` are the copies that peers have gossiped.
fn newest(world: &World) -> Option<&Lineage> {
    let stored = world.stored_lineage().map(|(lineage, _)| lineage);
    let Some(saved) = world.lineage() else {
        // Nothing is saved yet. Prefer the store, then the cluster that this node voted to bootstrap, then any peer.
        return stored.or_else(|| voted_lineage(world)).or_else(|| latest(world.copies.values()));
    };

    // An older e2d relays the lineage object without the fields that it does not know, so the store's full copy
    // replaces it.
    if let Some(stored) = stored
        && stored.nonce == saved.nonce
        && is_stripped(saved, stored)
    {
        return Some(stored);
    }

    // An empty node belongs to no cluster, so it may switch to a different lineage.
    if is_unbound(world) {
        let is_other_lineage = |copy: &&Lineage| copy.lineage != saved.lineage;

        // An empty node follows the lineage in its backup store rather than a different one that it saved earlier.
        if let Some(stored) = stored.filter(is_other_lineage) {
            return Some(stored);
        }

        // An empty node follows the lineage of the bootstrap that it voted for, if that bootstrap succeeded.
        if let Some(voted) = voted_lineage(world).filter(is_other_lineage) {
            return Some(voted);
        }

        // Without a backup store, a lineage ends with its disks, and another lineage may have been bootstrapped since.
        if !world.policy.has_store && loss::all_gone(world, saved).is_ok() {
            let others = world.copies.values().filter(is_other_lineage);
            return latest(others.filter(|copy| is_served(world, copy.lineage)));
        }
    }

    // If the saved copy is of a different lineage than this member's, any copy of the member's own lineage replaces it.
    let copies = world.copies.values().chain(stored);
    if let Some(membership) = world.state.place
        && membership.lineage != LineageId(0)
        && membership.lineage != saved.lineage
    {
        return latest(copies.filter(|copy| copy.lineage == membership.lineage));
    }

    // The normal case: a later version of the same lineage.
    latest(copies.filter(|copy| copy.is_newer_than(saved)))
}

fn latest<'a>(copies: impl Iterator<Item = &'a Lineage>) -> Option<&'a Lineage> {
    copies.max_by_key(|copy| (copy.version(), copy.nonce))
}

/// Returns the lineage that resulted from this node's last bootstrap vote.
fn voted_lineage(world: &World) -> Option<&Lineage> {
    if world.policy.has_store {
        return None;
    }

    let voted = world.state.vows.last()?.bootstrap_ids();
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
