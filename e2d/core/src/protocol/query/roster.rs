//! Which nodes may join, which members leave in a resize or drain, and whether the cluster is healthy enough for it.

use crate::base::id::{MemberId, NodeId};
use crate::base::time::Moment;
use crate::decision::reason::Reason;
use crate::decision::safety::{self, address};
use crate::observe::{Member, World};
use crate::protocol::query::{member_list, zones};
use crate::protocol::upgrade;
use crate::state::node_state::{Departure, NodeState};
use std::time::Duration;

/// How long etcd requires its members to have been connected before it accepts a membership change (`HealthInterval` in
/// etcd's `server.go`).
const HEALTH_INTERVAL: Duration = Duration::from_secs(5);
/// How long the last traffic of a failed member may take to appear in etcd's polled counters.
pub(crate) const CONFIRM_DELAY: Duration = Duration::from_millis(1_500);

/// Returns whether a node was drained under its current ID or a former one.
pub(crate) fn is_drained(world: &World, node: NodeId, former: &[NodeId]) -> bool {
    world.layout().is_some_and(|layout| layout.drained_as(node, former).is_some())
}

/// Returns whether a member runs on a drained node.
pub(crate) fn is_draining(world: &World, member: &Member) -> bool {
    let Some(node) = safety::node_of(world, member) else { return false };
    let former = match &world.identity {
        Some(identity) if identity.node == node => identity.former.as_slice(),
        _ => state_of(world, member).map_or_default(|state| state.former.as_slice()),
    };
    is_drained(world, node, former)
}

/// Counts the members that occupy a member slot. A draining one does not, so that its replacement joins first.
pub(crate) fn occupied(world: &World, members: &[Member]) -> usize {
    members.iter().filter(|member| !is_draining(world, member)).count()
}

/// Returns the empty nodes that may be added as learners.
pub(crate) fn spares<'a>(world: &'a World, members: &[Member]) -> Vec<(NodeId, &'a NodeState)> {
    let Some(membership) = world.state.place else { return Vec::new() };
    let may_join = |(node, state): &(NodeId, &NodeState)| {
        let informed =
            state.known.is_some_and(|known| (known.lineage, known.epoch) == (membership.lineage, membership.epoch));
        let taken = members.iter().any(|member| member.peer_url == state.peer_url);
        let stays = state.departure == Departure::Staying && !is_drained(world, *node, &state.former);
        let selected = state.versions.as_ref().and_then(|versions| versions.selected);
        let is_compatible = selected.is_none_or(|release| upgrade::check_join(world, release).is_ok());
        let has_space = world.peer_details(*node).is_none_or(|details| !details.is_disk_full);
        state.is_empty()
            && informed
            && is_compatible
            && !taken
            && stays
            && has_space
            && address::may_take_slot(world, *node)
    };
    world.peer_states().filter(may_join).collect()
}

/// Chooses the members to remove so that `keep` remain. Learners and draining members go first, then those already
/// `named`, then followers in the most crowded zone. With DNS names, the last names go instead, because a `StatefulSet`
/// can drop only its last Pods.
pub(crate) fn leaving(world: &World, members: &[Member], keep: usize, named: &[MemberId]) -> Vec<Member> {
    let mut rest = members.to_vec();
    let mut leaving = Vec::new();
    while rest.len() > keep {
        let priority = |member: &&Member| {
            let zone_members = member.node().map(|node| zones::count_in_zone(world, &rest, node));
            let is_named = named.contains(&member.id);
            let dns_name = world.advertises_name().then(|| member.peer_url.clone());
            let is_follower = !is_own(world, member);
            (member.learner, is_draining(world, member), is_named, dns_name, is_follower, zone_members, member.id)
        };
        let Some(next) = rest.iter().max_by_key(priority).cloned() else { break };
        rest.retain(|member| member.id != next.id);
        leaving.push(next);
    }
    leaving
}

pub(crate) fn is_own(world: &World, member: &Member) -> bool {
    world.state.place.is_some_and(|membership| membership.member == member.id)
}

/// Returns whether the backup store and this disk both hold etcd's current member list.
pub(crate) fn is_list_stored(world: &World, members: &[Member]) -> bool {
    world.stored_lineage().zip(world.lineage()).is_some_and(|((stored, _), known)| {
        stored.nonce == known.nonce && member_list::is_same(&member_list::build(world, members), &stored.members)
    })
}

/// Returns whether every member has sent raft traffic well after `since`. Without this check, a member that failed just
/// before would look healthy.
pub(crate) fn all_heard_after(world: &World, members: &[Member], since: Moment) -> bool {
    let is_heard =
        |member: &Member| world.etcd.heard.get(&member.id).is_some_and(|at| at.since(since) >= CONFIRM_DELAY);
    members.iter().all(|member| is_own(world, member) || is_heard(member))
}

/// During a resize or drain, returns a reason to wait while etcd would reject the next step as "unhealthy cluster".
pub(crate) fn settling(world: &World, members: &[Member]) -> Option<Reason> {
    world.layout()?.pending.as_ref()?;
    let is_new = |member: &&Member| {
        let peer = member.node().and_then(|node| world.peers.get(&node));
        peer.is_some_and(|peer| world.now.since(peer.steady_since) < HEALTH_INTERVAL)
    };
    let id = members.iter().find(is_new)?.id;
    Some(Reason::Resizing(format!("member {id} must be up for {} s before the next step", HEALTH_INTERVAL.as_secs())))
}

/// Describes how the cluster is degraded, as seen by its leader.
pub(crate) fn degradation(world: &World, members: &[Member]) -> Option<String> {
    let agreement = &world.etcd.accord;
    if agreement.alarm || agreement.is_split || members.iter().any(|member| agreement.strays.contains(&member.id)) {
        return Some("the members' data differs".to_owned());
    }
    if !world.etcd.full.is_empty() {
        return Some("etcd has raised the NOSPACE alarm".to_owned());
    }
    members
        .iter()
        .find_map(|member| Some(format!("member {} ({}) {}", member.id, member.peer_url, problem(world, member)?)))
}

fn problem(world: &World, member: &Member) -> Option<&'static str> {
    const TERMINATING: &str = "is being terminated";
    match state_of(world, member) {
        _ if is_own(world, member) => world.terminating.map(|_| TERMINATING),
        _ if member.learner => Some("is still a learner"),
        _ if !safety::is_present(world, member) => Some("is unreachable"),
        None => Some("has no reachable e2d"),
        Some(state) if !state.serves_clients() => Some("is not serving"),
        Some(state) => (state.departure != Departure::Staying).then_some(TERMINATING),
    }
}

fn state_of<'a>(world: &'a World, member: &Member) -> Option<&'a NodeState> {
    world.peers.get(&safety::node_of(world, member)?).filter(|peer| peer.alive)?.word.as_ref()
}
