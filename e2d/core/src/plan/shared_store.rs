//! Detects nodes that do not share one backup store, before etcd starts.
//!
//! Each node publishes the lineage that it reads from the store. A node that has not started refuses to run if it
//! disagrees with a peer, or if no peer confirms its view. Serving members, and nodes that confirm each other,
//! continue. An empty node also refuses a store that another cluster owns (S14); a node with data starts without the
//! store (S17).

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
    let ours = store::lineage_in(view);
    let refuse_or_wait = |is_sure: bool, reason: Reason| {
        let refusal = Action::Refuse { why: Refusal::StoreNotShared(reason.to_string()) };
        if is_sure { Verdict::Act(refusal) } else { Verdict::Wait(reason) }
    };
    let confirmed = |ours| world.peer_states().any(|(_, peer_state)| peer_state.store == StoreState::Lineage(ours));
    if let Some(ours) = ours.filter(|ours| !confirmed(*ours)) {
        let missing =
            |peer: &Peer| peer.word.as_ref().is_some_and(|peer_state| peer_state.store == StoreState::Differs(ours));
        // A peer's report remains valid after it exits.
        let reporters: Vec<_> = world.peers.iter().filter(|(_, peer)| missing(peer)).collect();
        // This node exits last, because the others depend on its published state.
        let is_over = |peer: &Peer| !peer.alive || world.now.since(peer.store_since) >= ANNOUNCE_DELAY * 2;
        if let Some((node, _)) = reporters.first() {
            return refuse_or_wait(
                reporters.iter().all(|(_, peer)| is_over(peer)),
                Reason::StoreNotSharedBy { node: **node, ours },
            );
        }
    }
    match store::disagreement(world) {
        None => Verdict::Idle,
        Some((node, theirs, since)) => {
            let is_sure =
                since >= store::settle_time(world, theirs) + ANNOUNCE_DELAY && !store::is_lineage_deleted(world);
            refuse_or_wait(is_sure, Reason::StoreNotShared { node, theirs })
        }
    }
}
