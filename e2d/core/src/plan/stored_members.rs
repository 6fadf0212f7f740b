//! Keeps the lineage object's member list and owner mark up to date.
//!
//! A later epoch must prove these members lost, so the leader writes the list after every change. It reads etcd's list
//! *after* the version that it replaces.

pub use crate::protocol::query::member_list::build;

use crate::base::id::Nonce;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{Version, World};
use crate::protocol::query::{member_list, nonces};
use crate::state::lineage::{Lineage, LineageState};
use std::time::Duration;

/// How long a write may take to become visible to all readers.
const VISIBILITY_DELAY: Duration = Duration::from_secs(15);

/// Rewrites the lineage object on the leader if etcd's member list has changed, or the owner mark is from an older
/// gossip key.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    if !world.leads() || !world.policy.has_store {
        return Verdict::Idle;
    }
    let (Some(members), Some(membership)) = (world.members(), world.state.place) else { return Verdict::Idle };
    let Some((stored, version)) = world.stored_lineage() else { return rewrite(world) };
    if world.lineage().is_some_and(|known| known.is_newer_than(stored)) {
        // Just after another node's write, this node's last poll is merely stale, so the object is not rewritten yet.
        let polled_at = world.store.as_ref().map_or(world.lineage_since, |seen| seen.at);
        return if polled_at.since(world.lineage_since) >= VISIBILITY_DELAY { rewrite(world) } else { Verdict::Idle };
    }
    let mine = stored.lineage == membership.lineage && stored.claim.nonce == membership.claim;
    if !mine || stored.state != LineageState::Live {
        return Verdict::Idle;
    }
    let current = member_list::build(world, members);
    let former_mark = world.store_view().is_some_and(|view| view.former_mark);
    if member_list::is_same(&current, &stored.members) && !former_mark {
        return Verdict::Idle;
    }
    let listed_at = world.etcd.members.as_ref().map(|seen| seen.at);
    let stored_at = world.store.as_ref().map(|seen| seen.at);
    if listed_at < stored_at {
        return Verdict::Wait(Reason::ListTooOld);
    }
    let (nonce, _) = nonces(world);
    let lineage = Lineage { members: current, ..stored.next(Nonce(nonce)) };
    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(lineage) })
}

/// Rewrites a lineage object that was deleted, truncated or rolled back while the cluster has quorum.
fn rewrite(world: &World) -> Verdict {
    if let Some(truncated) = &world.extension().truncated_lineage
        && !world.store_is_outdated
    {
        return replace(world, Some(truncated.clone()));
    }
    let (Some(view), Some(membership)) = (world.store_view(), world.state.place) else { return Verdict::Idle };

    // Never claim a store with another cluster's backups; the snapshot decision reports the conflict.
    if view.lineage.is_none() && view.foreign_snapshot(membership.lineage).is_some() {
        return Verdict::Idle;
    }
    replace(world, view.lineage.as_ref().map(|(_, version)| version.clone()))
}

/// Writes this node's copy of the lineage object in place of the given version, if its epoch is live.
fn replace(world: &World, replaces: Option<Version>) -> Verdict {
    let (Some(known), Some(membership)) = (world.lineage(), world.state.place) else { return Verdict::Idle };
    let mine = known.lineage == membership.lineage
        && known.claim.nonce == membership.claim
        && known.state == LineageState::Live;
    let Some(members) = world.members().filter(|_| mine) else { return Verdict::Idle };

    let (nonce, _) = nonces(world);
    let lineage = Lineage { members: member_list::build(world, members), ..known.next(Nonce(nonce)) };
    Verdict::Act(Action::WriteLineage { replaces, lineage: Box::new(lineage) })
}

#[cfg(test)]
mod tests;
