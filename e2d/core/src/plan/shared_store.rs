//! Detects nodes that do not share one backup store, before etcd starts.
//!
//! Each node publishes the lineage that it reads from the store. A node that has not started refuses to run if it
//! disagrees with a peer, or if no peer confirms its view. Serving members, and nodes that confirm each other,
//! continue. An empty node also refuses a store that another cluster owns (S14); a node with data starts without the
//! store (S17).

use crate::base::id::LineageId;
use crate::decision::action::{Action, Refusal};
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{Peer, StorePollError, World};
use crate::protocol::query::store;
use crate::state::local_state::Phase;
use crate::state::node_state::StoreState;
use std::time::Duration;

/// How long a node gossips that the backup stores differ before it exits, so that the peer learns of it and exits too.
const ANNOUNCE_DELAY: Duration = Duration::from_secs(3);

/// Refuses to run, before etcd starts, if the backup store belongs to another cluster or differs from the peers' store.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    if let Some(StorePollError::ForeignOwner(what)) = world.trouble.as_ref().map(|seen| &seen.value)
        && world.state.phase == Phase::Empty
    {
        return Verdict::Act(Action::Refuse { why: Refusal::ForeignStore(what.clone()) });
    }

    let Some(view) = store::view_before_start(world) else { return Verdict::Idle };
    if let Some(ours) = store::lineage_in(view)
        && let Some(verdict) = check_peers_see(world, ours)
    {
        return verdict;
    }

    let Some((node, theirs, elapsed)) = store::disagreement(world) else { return Verdict::Idle };
    let reason = Reason::StoreNotShared { node, theirs };
    let is_announced = elapsed >= store::settle_time(world, theirs) + ANNOUNCE_DELAY;
    if is_announced && !store::is_lineage_deleted(world) { refuse(&reason) } else { Verdict::Wait(reason) }
}

/// Returns a wait or refusal if a peer reports that its store lacks the lineage `ours`, and no peer confirms it.
fn check_peers_see(world: &World, ours: LineageId) -> Option<Verdict> {
    let is_confirmed = world.peer_states().any(|(_, state)| state.store == StoreState::Lineage(ours));
    if is_confirmed {
        return None;
    }

    // A peer's report remains valid after it exits.
    let lacks_ours = |peer: &Peer| peer.word.as_ref().is_some_and(|state| state.store == StoreState::Differs(ours));
    let reporters: Vec<_> = world.peers.iter().filter(|(_, peer)| lacks_ours(peer)).collect();
    let (node, _) = reporters.first()?;
    let reason = Reason::StoreNotSharedBy { node: **node, ours };

    // This node exits last, because the others depend on its published state.
    let had_time_to_exit = |peer: &Peer| !peer.alive || world.now.since(peer.store_since) >= ANNOUNCE_DELAY * 2;
    let may_exit = reporters.iter().all(|(_, peer)| had_time_to_exit(peer));
    Some(if may_exit { refuse(&reason) } else { Verdict::Wait(reason) })
}

fn refuse(reason: &Reason) -> Verdict {
    Verdict::Act(Action::Refuse { why: Refusal::StoreNotShared(reason.to_string()) })
}
