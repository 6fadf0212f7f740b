//! The health of the local etcd and the other voters.

use crate::base::id::{MemberId, NodeId};
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::observe::{Gate, Member, World};
use crate::state::lineage::StoredMember;
use crate::state::local_state::Membership;
use crate::state::node_state::{Departure, NodeState};
use std::time::Duration;

/// The maximum lag, in raft entries, of a member that counts as caught up: less than a busy cluster writes between two
/// polls. etcd's own 90% rule passes while a snapshot is still being installed.
pub(crate) const MAX_LAG: u64 = 500;
/// The timeout for a restore step that scales with the data and reports no progress, such as loading or hashing it.
pub(crate) const SLOW_STEP_TIMEOUT: Duration = Duration::from_mins(5);

/// Returns whether another member serves clients. A gated one does not count, because it is about to restart.
pub(crate) fn others_serve(world: &World, membership: &Membership) -> bool {
    let same = |peer_state: &NodeState| peer_state.place.is_some_and(|theirs| theirs.cluster == membership.cluster);
    world.peer_states().any(|(_, peer_state)| same(peer_state) && peer_state.serves_clients())
}

/// Returns why the running etcd has not reported its status.
pub(crate) fn no_status_reason(world: &World) -> Reason {
    if world.etcd.locked { Reason::EtcdLocked } else { Reason::Settling }
}

/// Returns why reads through the running etcd fail.
pub(crate) fn no_read_reason(world: &World) -> Reason {
    if world.etcd.locked { Reason::EtcdLocked } else { Reason::NoQuorum }
}

pub(crate) fn voters(world: &World) -> impl Iterator<Item = &StoredMember> {
    // etcd's own list is the newer one, but only while etcd answers.
    let recorded = world.lineage().map_or_default(|lineage| lineage.members.as_slice());
    let members = if world.serves() { world.recall.last_members() } else { recorded };
    members.iter().filter(|member| !member.learner)
}

/// Returns the number of voters that quorum checks assume. During a shrink or drain, it exceeds the configured size.
pub(crate) fn expected_voters(world: &World) -> usize {
    world.size().max(voters(world).count())
}

/// Counts the other voters that serve clients and satisfy `fit`.
pub(crate) fn other_voters(world: &World, fit: impl Fn(&NodeState) -> bool) -> usize {
    let is_healthy = |member: &&StoredMember| {
        world
            .peer_states()
            .any(|(node, peer_state)| Some(node) == member.node && peer_state.serves_clients() && fit(peer_state))
    };
    voters(world).filter(is_healthy).count()
}

/// Returns whether a peer's e2d is shutting down. One that has just left gossip may not have had time to say so.
pub(crate) fn is_leaving(world: &World, node: NodeId) -> bool {
    let has_announced = world.peer_details(node).is_some_and(|details| details.is_stopping);
    let has_just_left = world
        .peers
        .get(&node)
        .is_some_and(|peer| !peer.alive && world.now.since(peer.steady_since) <= safety::PRESENCE_TIMEOUT);
    has_announced || has_just_left
}

/// Returns the voter best suited to take over from the local leader.
pub(crate) fn transfer_target(world: &World, members: &[Member]) -> Option<MemberId> {
    let me = world.state.place.map(|membership| membership.member);
    let other = |member: &&Member| Some(member.id) != me && !member.learner;
    let state = |member: &Member| world.peers.get(&member.node()?)?.word.as_ref();
    let progress = |member| state(member)?.progress.map(|progress| (progress.serves, progress.index));
    // After a restore, gated members are about to restart, and one that has restarted may still be loading.
    let is_gated = world.runs() == Some(Gate::Gated);
    let stays = |member: &&Member| {
        let is_stopping = state(member).is_some_and(|peer_state| peer_state.departure == Departure::Stopping)
            || member.node().is_some_and(|node| is_leaving(world, node));
        !is_stopping && (!is_gated || state(member).is_some_and(NodeState::serves_clients))
    };
    let fit = members.iter().filter(other).filter(stays).filter(|member| safety::is_present(world, member));
    let is_staying = |member| state(member).is_none_or(|peer_state| peer_state.departure == Departure::Staying);
    fit.max_by_key(|member| (is_staying(member), progress(member), member.id)).map(|member| member.id)
}
