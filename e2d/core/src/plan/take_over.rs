//! Takes leadership from a member whose e2d is down, because only the leader's node replaces members.

use crate::base::quorum;
use crate::decision::action::Action;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{Member, World};
use crate::protocol::query::{health, roster};
use std::time::Duration;

/// How long the leader's e2d must be down. A restart or an upgrade of e2d takes less.
const TIMEOUT: Duration = Duration::from_secs(20);
/// The minimum time between two takeovers by a node that gossip may have cut off from the other voters.
const MINORITY_INTERVAL: Duration = Duration::from_mins(10);

/// Moves leadership to the local member, if it is the serving voter with the lowest node ID.
pub(super) fn consider(world: &World) -> Verdict {
    let Some(members) = world.members() else { return Verdict::Idle };
    let Some(membership) = world.state.place else { return Verdict::Idle };
    if safety::leader_unsupervised_for(world, TIMEOUT).is_none() {
        return Verdict::Idle;
    }

    let is_voter = members.iter().any(|member| member.id == membership.member && !member.learner);
    let is_first = world.peer_states().all(|(node, state)| !state.serves_clients() || Some(node) > world.node());
    if is_voter && is_first && world.serves() && cannot_flap(world, members) {
        Verdict::Act(Action::TransferLeadership { to: membership.member })
    } else {
        Verdict::Idle
    }
}

/// In a gossip partition, each side takes the other's e2d for dead. Only one side can have a majority. The other acts
/// rarely, and only if it has a spare with which to replace a member.
fn cannot_flap(world: &World, members: &[Member]) -> bool {
    let supervised = health::other_voters(world, |_| true) + 1;
    let voters = members.iter().filter(|member| !member.learner).count();
    if quorum::reached(supervised, voters) {
        return true;
    }

    let moved_recently =
        world.extension().leadership_moved_at.is_some_and(|at| world.now.since(at) < MINORITY_INTERVAL);
    let has_spare =
        world.peer_states().any(|(node, state)| state.is_empty() && !roster::is_drained(world, node, &state.former));
    has_spare && !moved_recently
}
