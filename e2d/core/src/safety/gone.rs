//! Proofs that a member is permanently lost or never had data, without waiting for a failure timeout.

use super::host;
use crate::id::{LineageId, NodeId};
use crate::lineage::{Lineage, Recorded};
use crate::memory::Phase;
use crate::observe::{DataDir, Peer, World};
use crate::quorum;
use crate::time::Moment;
use crate::word::{Past, Word};
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

/// Returns proof that a member's node ID is permanently gone, without waiting for a failure timeout: the ID was
/// retired, a new disk answers at its address, or its EC2 instance is terminated.
#[must_use]
pub fn prove_gone(world: &World, node: Option<NodeId>, peer_url: &str, before: Option<&Recorded>) -> Option<String> {
    succeed(world, node, peer_url, before).map(|(proof, _)| proof)
}

/// Returns since when a stored member has been proved gone.
#[must_use]
pub(crate) fn gone_since(world: &World, member: &Recorded) -> Option<Moment> {
    succeed(world, member.node, &member.peer_url, Some(member)).map(|(_, since)| since)
}

/// Returns the proof that a member is gone, and since when it has held. `stored` is its entry in the stored member
/// list.
pub(super) fn succeed(
    world: &World,
    node: Option<NodeId>,
    listed: &str,
    before: Option<&Recorded>,
) -> Option<(String, Moment)> {
    let node = node?;
    // etcd's member list may use a different URL for the machine than e2d does.
    let peer_url = before.map_or(listed, |before| &before.peer_url);
    let former_of_mine = world.identity.as_ref().is_some_and(|identity| identity.former.contains(&node));
    if former_of_mine {
        return Some((format!("this node retired its former ID {node}"), world.listening_since));
    }
    if let Some((successor, _)) = world.words().find(|(_, word)| word.former.contains(&node)) {
        let since = world.peers.get(&successor).map_or(world.now, |peer| peer.steady_since);
        return Some((format!("node {successor} retired its former ID {node}"), since));
    }
    let replaced = replaced(world, node, peer_url, before);
    let Some((machine, since)) = ended(world, node, before) else { return replaced };
    let since = replaced.map_or(since, |(_, earlier)| since.min(earlier));
    Some((format!("EC2 instance {machine} of node {node} is terminated"), since))
}

/// Returns the proof that another disk has taken over the member's address, and since when.
fn replaced(world: &World, node: NodeId, peer_url: &str, before: Option<&Recorded>) -> Option<(String, Moment)> {
    // A VPC in another account or region can have the same private addresses.
    let launches = before.and_then(|before| before.launch.as_ref()).zip(world.me.launch.as_ref());
    if launches.is_some_and(|(recorded, own)| !recorded.shares_region(own)) {
        return None;
    }
    if stands_here(world, peer_url, before) && world.node().is_some_and(|me| me != node) {
        let proof = format!("this node replaced node {node} at {peer_url}");
        return Some((proof, world.listening_since));
    }
    let (successor, peer) = standing_at(world, peer_url, before).find(|(id, _)| *id != node)?;
    Some((format!("node {successor} replaced node {node} at {peer_url}"), peer.steady_since))
}

/// Returns whether a member is proved gone only by another machine at its address. A copy of the network would look the
/// same, so a new epoch needs a challenge too (see [`crate::liveness`]).
pub(crate) fn rests_on_address(world: &World, member: &Recorded) -> bool {
    prove_gone(world, member.node, &member.peer_url, Some(member)).is_some() && !is_gone_without_address(world, member)
}

/// Returns whether a member's ID is retired, its instance is terminated, or its own machine runs another disk.
pub(crate) fn is_gone_without_address(world: &World, member: &Recorded) -> bool {
    let Some(node) = member.node else { return false };
    let is_retired = world.identity.as_ref().is_some_and(|identity| identity.former.contains(&node))
        || world.words().any(|(_, word)| word.former.contains(&node));
    let is_terminated = member.instance.as_ref().is_some_and(|instance| world.ended.contains_key(instance));
    // Instances that were launched from one image can share a machine ID.
    let is_same_machine = |machine: &str, instance: Option<&String>| match &member.instance {
        Some(recorded) => instance == Some(recorded),
        None => !machine.is_empty() && member.machine.as_deref() == Some(machine),
    };
    let me = &world.me;
    let is_here = world.node() != Some(node)
        && stands_here(world, &member.peer_url, Some(member))
        && is_same_machine(&me.machine, me.instance.as_ref());
    let mut others = standing_at(world, &member.peer_url, Some(member)).filter(|(other, _)| *other != node);
    let shares_machine =
        |peer: &Peer| peer.word.as_ref().is_some_and(|word| is_same_machine(&word.machine, word.instance.as_ref()));
    is_retired || is_terminated || is_here || others.any(|(_, peer)| shares_machine(peer))
}

/// Returns the instance ID and since when it is known to be terminated, if the member's node is also unreachable. A
/// mounted volume can outlive its instance, so it first gets time to be attached to another.
fn ended<'a>(world: &World, node: NodeId, before: Option<&'a Recorded>) -> Option<(&'a str, Moment)> {
    let before = before?;
    let machine = before.instance.as_deref()?;
    let since = *world.ended.get(machine)?;
    let is_silent = world.peers.get(&node).is_none_or(|peer| !peer.alive);
    let is_lost = !before.mounted || world.now.since(since) >= ATTACHED;
    (is_silent && is_lost).then_some((machine, since))
}

/// Returns the instance IDs to look up in EC2: those of stored members whose nodes are unreachable, unless they are
/// already known to be terminated.
#[must_use]
pub fn doubted_machines(world: &World) -> BTreeSet<String> {
    let members = world.lineage().into_iter().flat_map(|lineage| &lineage.members);
    let is_silent = |node: NodeId| Some(node) != world.node() && world.peers.get(&node).is_none_or(|peer| !peer.alive);
    let doubted =
        members.filter(|member| member.node.is_none_or(is_silent)).filter_map(|member| member.instance.clone());
    doubted.filter(|machine| !world.ended.contains_key(machine)).collect()
}

/// Returns the peers that recently sent packets directly from this peer URL's address. Excludes a peer that may only be
/// missing the mount of the member's volume.
fn standing_at<'a>(
    world: &'a World,
    peer_url: &'a str,
    before: Option<&'a Recorded>,
) -> impl Iterator<Item = (NodeId, &'a Peer)> {
    world.visible().filter(move |(_, peer)| {
        let Some(told) = &peer.word else { return false };
        let direct = peer.heard_at.is_some_and(|at| world.now.since(at) <= world.policy.observation_ttl);
        let from_there = host(peer_url).is_some_and(|host| host == peer.addr.ip().to_string());
        let unmounted = is_unmounted(world, before, told.mounted, &told.machine, peer.steady_since);
        told.peer_url == peer_url && direct && from_there && !unmounted && is_one_place(peer_url, before, &told.machine)
    })
}

/// How long a volume may take to be attached and mounted on another machine.
const ATTACHED: Duration = Duration::from_mins(5);

/// Returns whether the node at a member's address may only be missing the mount of that member's volume. On the same
/// machine this is always possible. On another machine, to which the volume may be moving, it is assumed for a limited
/// time.
fn is_unmounted(world: &World, before: Option<&Recorded>, mounted: bool, machine: &str, since: Moment) -> bool {
    let Some(before) = before.filter(|before| before.mounted && !mounted) else { return false };
    before.machine.as_deref() == Some(machine) || world.now.since(since.max(world.listening_since)) < ATTACHED
}

/// Returns whether this node has the given peer URL, unless it may only be missing the mount of the member's volume.
fn stands_here(world: &World, peer_url: &str, before: Option<&Recorded>) -> bool {
    let me = &world.me;
    me.peer_url == peer_url
        && is_one_place(peer_url, before, &me.machine)
        && !is_unmounted(world, before, me.mounted, &me.machine, world.listening_since)
}

/// Returns whether a node on `machine` with this peer URL occupies the stored member's address. Every machine has a
/// loopback address, so for those the machine ID must match too.
fn is_one_place(peer_url: &str, before: Option<&Recorded>, machine: &str) -> bool {
    let is_loopback = |host: &str| host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
    let same = !machine.is_empty() && before.and_then(|before| before.machine.as_deref()) == Some(machine);
    same || !host(peer_url).is_some_and(is_loopback)
}

/// Returns the proof that a member reports belonging to another lineage, so that it will never take part in this one
/// again. This happens without a backup store, when bootstrap votes diverge. A different lineage ID for the same etcd
/// cluster does not count, because the member is still running in it.
#[must_use]
pub(crate) fn has_left(world: &World, lineage: &Lineage, member: &Recorded) -> Option<String> {
    let (node, told) = world.words().find(|(node, _)| Some(*node) == member.node)?;
    let place = told.place.filter(|_| !world.policy.has_store)?;
    let other_name = place.lineage != LineageId(0) && place.lineage != lineage.lineage;
    let elsewhere = other_name && place.cluster != lineage.cluster_id();
    elsewhere.then(|| format!("node {node} reports that it belongs to lineage {}", place.lineage))
}

/// Returns whether a majority of the voters has left the lineage, so that the rest can never reach quorum.
#[must_use]
pub(crate) fn is_outvoted(world: &World, lineage: &Lineage) -> bool {
    let voters = || lineage.members.iter().filter(|member| !member.learner);
    let left = voters().filter(|member| has_left(world, lineage, member).is_some()).count();
    quorum::reached(left, voters().count())
}

/// Returns whether only this node can have data of the epoch: each other member is gone, has left, or never ran in it.
#[must_use]
pub(crate) fn others_have_nothing(world: &World, lineage: &Lineage) -> bool {
    let has_nothing = |member: &&Recorded| {
        let gone = || prove_gone(world, member.node, &member.peer_url, Some(*member));
        has_left(world, lineage, member).or_else(gone).or_else(|| prove_empty(world, lineage, member)).is_some()
    };
    let mut others = lineage.members.iter().filter(|member| member.node != world.node()).peekable();
    others.peek().is_some() && others.all(|member| has_nothing(&member))
}

/// How long a stored member must have reported an empty disk before a restore relies on that.
const EMPTY_FOR: Duration = Duration::from_secs(10);

/// Returns the proof that a member has no data of the epoch, according to its own gossiped state. This applies to a
/// joining or late initial member that was added to the stored member list before its first start.
///
/// The proof is valid only for a restore, when no member is left that could still send it data. A member that is listed
/// as started instead retires its node ID when it finds its disk empty.
#[must_use]
pub(crate) fn prove_empty(world: &World, lineage: &Lineage, member: &Recorded) -> Option<String> {
    let node = member.node.filter(|_| !member.started)?;
    let since = if world.node() == Some(node) {
        let vowed = world.state.vows.last().is_some_and(|vow| vow.founds().0 == lineage.lineage);
        let empty = world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty) && !vowed;
        (empty && stands_here(world, &member.peer_url, Some(member))).then_some(world.listening_since)?
    } else {
        let (_, peer) = standing_at(world, &member.peer_url, Some(member)).find(|(id, _)| *id == node)?;
        peer.word.as_ref().is_some_and(|word| is_idle(word, lineage)).then_some(peer.steady_since)?
    };
    let steady = world.now.since(since.max(world.listening_since));
    let said = || format!("node {node} has reported for {} s that it never ran in this epoch", steady.as_secs());
    (steady >= EMPTY_FOR).then(said)
}

/// Returns whether a node reports an empty disk and no bootstrap vote for this lineage, or that it is an initial member
/// of this claim and never started etcd.
fn is_idle(word: &Word, lineage: &Lineage) -> bool {
    let vowed = word.vow.as_ref().is_some_and(|vow| vow.founds().0 == lineage.lineage);
    let waits = word.phase == Phase::Founding && word.founds(lineage.claim.nonce) && word.past == Past::NeverRan;
    (word.holds_nothing() && !vowed) || waits
}
