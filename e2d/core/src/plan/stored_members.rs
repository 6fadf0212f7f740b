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
use crate::protocol::copies;
use crate::protocol::query::{member_list, nonces};
use crate::state::lineage::{Lineage, LineageState};
use std::time::Duration;

/// How long a write may take to become visible to all readers.
const VISIBILITY_DELAY: Duration = Duration::from_secs(15);

/// Rewrites the lineage object on the leader if etcd's member list has changed, or the gossip key was rotated. The
/// object's *owner mark*, which identifies the cluster that owns the store, is derived from that key.
///
/// A later restore must prove the listed members lost, so the list has to stay current. An object that was deleted or
/// rolled back in the backup store is rewritten from this node's saved copy.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    if !world.leads() || !world.policy.has_store {
        return Verdict::Idle;
    }
    let Some(members) = world.members() else { return Verdict::Idle };
    let Some(membership) = world.state.place else { return Verdict::Idle };

    let Some((stored, version)) = world.stored_lineage() else { return rewrite(world) };
    let store_polled_at = world.store.as_ref().map(|seen| seen.at);
    let is_store_behind = world.lineage().is_some_and(|saved| saved.is_newer_than(stored));
    if is_store_behind {
        // Just after another node's write, this node's last poll is merely stale, so the object is not rewritten yet.
        let is_rolled_back = store_polled_at.is_some_and(|at| at.since(world.lineage_since) >= VISIBILITY_DELAY);
        return if is_rolled_back { rewrite(world) } else { Verdict::Idle };
    }

    let is_own_epoch = stored.lineage == membership.lineage && stored.claim.nonce == membership.claim;
    if !is_own_epoch || stored.state != LineageState::Live {
        return Verdict::Idle;
    }

    let current_members = member_list::build(world, members);
    let is_mark_outdated = world.store_view().is_some_and(|view| view.former_mark);
    if member_list::is_same(&current_members, &stored.members) && !is_mark_outdated {
        return Verdict::Idle;
    }

    // A copy's members are not those that a restore has to prove lost.
    if copies::is_contested(world) {
        return Verdict::Idle;
    }

    // A list that was read before the stored object could overwrite a newer one.
    let members_polled_at = world.etcd.members.as_ref().map(|seen| seen.at);
    if members_polled_at < store_polled_at {
        return Verdict::Wait(Reason::ListTooOld);
    }

    let (nonce, _) = nonces(world);
    let lineage = Lineage { members: current_members, ..stored.next(Nonce(nonce)) };
    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(lineage) })
}

/// Rewrites a lineage object that was deleted, truncated or rolled back while the cluster has quorum.
fn rewrite(world: &World) -> Verdict {
    if let Some(truncated) = &world.extension().truncated_lineage
        && !world.store_is_outdated
    {
        return replace(world, Some(truncated.clone()));
    }

    let Some(view) = world.store_view() else { return Verdict::Idle };
    let Some(membership) = world.state.place else { return Verdict::Idle };

    // Never claim a store with another cluster's backups; the snapshot decision reports the conflict.
    if view.lineage.is_none() && view.foreign_snapshot(membership.lineage).is_some() {
        return Verdict::Idle;
    }
    replace(world, view.lineage.as_ref().map(|(_, version)| version.clone()))
}

/// Writes this node's copy of the lineage object in place of the given version, if its epoch is live.
fn replace(world: &World, replaces: Option<Version>) -> Verdict {
    let Some(known) = world.lineage() else { return Verdict::Idle };
    let Some(membership) = world.state.place else { return Verdict::Idle };
    let Some(members) = world.members() else { return Verdict::Idle };

    let is_own_epoch = known.lineage == membership.lineage && known.claim.nonce == membership.claim;
    if !is_own_epoch || known.state != LineageState::Live {
        return Verdict::Idle;
    }

    let (nonce, _) = nonces(world);
    let lineage = Lineage { members: member_list::build(world, members), ..known.next(Nonce(nonce)) };
    Verdict::Act(Action::WriteLineage { replaces, lineage: Box::new(lineage) })
}

#[cfg(test)]
mod tests;
