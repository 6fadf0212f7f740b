//! Members that are known by a DNS name: which names to resolve, and what waits for them (S31).
//!
//! A name that is not confirmed delays a start, a join or a replacement. It never stops etcd or retires a disk.

use crate::base::id::NodeId;
use crate::decision::safety::address;
use crate::observe::{Peer, World};
use crate::protocol::query::membership;
use crate::state::node_state::{Invitation, NodeState};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// Three lookups fit into the time for which an answer is valid.
const SETTLED_INTERVAL: Duration = Duration::from_secs(3);
const UNCONFIRMED_INTERVAL: Duration = Duration::from_millis(250);
const SEED_INTERVAL: Duration = Duration::from_secs(10);
/// Gossip limits the size of a node's state.
const MAX_REACHED_SEEDS: usize = 16;

/// What the daemon must resolve, and report with [`World::observe_name`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lookups {
    pub names: BTreeSet<String>,
    pub every: Duration,
}

/// Why a node cannot start etcd, or take a member's place.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Obstacle {
    /// A name does not resolve.
    Unresolved { name: String },
    /// A peer's name has other addresses than the peer.
    Elsewhere { name: String, addresses: BTreeSet<IpAddr>, peer: IpAddr },
    /// Two members' names have the same address.
    SharedAddress { names: [String; 2], address: IpAddr },
    /// Two processes have the same node ID.
    Duplicate(NodeId),
}

#[must_use]
pub fn lookups(world: &World) -> Lookups {
    let of_peers = world.live_peers().filter_map(|(node, _)| address::advertised_name(world, node));
    let invited = pending_invitation(world).into_iter().flat_map(invited_names);

    let is_settled = peer_obstacles(world).next().is_none() && join_obstacle(world).is_none();
    let every = if is_settled { SETTLED_INTERVAL } else { UNCONFIRMED_INTERVAL };
    Lookups { names: of_peers.chain(invited).map(str::to_owned).collect(), every }
}

/// Returns how often to resolve the seeds. A node with a name has no other way to find a member that has moved.
#[must_use]
pub fn seed_interval(has_name: bool, live_nodes: usize, size: usize) -> Duration {
    if has_name && live_nodes < size { UNCONFIRMED_INTERVAL } else { SEED_INTERVAL }
}

/// Returns the live peers at the addresses of this node's seeds. If there are too many, members come first.
#[must_use]
pub fn reached_seeds(world: &World, seeds: &BTreeSet<SocketAddr>) -> BTreeSet<NodeId> {
    let at_seeds = world.live_peers().filter(|(_, peer)| seeds.contains(&peer.addr));
    let (members, spares): (Vec<_>, Vec<_>) =
        at_seeds.partition(|(_, peer)| peer.word.as_ref().is_some_and(|state| state.place.is_some()));

    members.into_iter().chain(spares).map(|(node, _)| node).take(MAX_REACHED_SEEDS).collect()
}

pub fn peer_obstacles(world: &World) -> impl Iterator<Item = Obstacle> {
    world.live_peers().filter_map(|(node, _)| peer_obstacle(world, node))
}

/// Returns the addresses of the empty nodes that a member ignores, because they are another cluster's.
pub fn strangers(world: &World) -> impl Iterator<Item = IpAddr> {
    let is_ignored = |(node, peer): &(NodeId, &Peer)| {
        let is_empty = peer.word.as_ref().is_some_and(NodeState::is_empty);
        world.state.place.is_some() && is_empty && address::is_stranger(world, *node)
    };
    world.live_peers().filter(is_ignored).map(|(_, peer)| peer.addr.ip())
}

/// Returns why a named peer may be a deleted Pod, or a copy of one.
pub(crate) fn peer_obstacle(world: &World, node: NodeId) -> Option<Obstacle> {
    let name = address::advertised_name(world, node)?;
    if world.duplicated_since(node).is_some() {
        return Some(Obstacle::Duplicate(node));
    }
    if address::holds_name(world, node) {
        return None;
    }

    let peer = world.peers.get(&node)?.addr.ip();
    Some(match world.addresses_of(name) {
        Some(addresses) => Obstacle::Elsewhere { name: name.to_owned(), addresses: addresses.clone(), peer },
        None => Obstacle::Unresolved { name: name.to_owned() },
    })
}

/// A joining etcd matches the members by their resolved addresses. If two are equal, it can take the wrong member ID.
#[must_use]
pub fn join_obstacle(world: &World) -> Option<Obstacle> {
    let invitation = pending_invitation(world)?;

    let mut owners: BTreeMap<IpAddr, &str> = BTreeMap::new();
    for name in invited_names(invitation) {
        let Some(addresses) = world.addresses_of(name) else {
            return Some(Obstacle::Unresolved { name: name.to_owned() });
        };

        for address in addresses {
            if let Some(other) = owners.insert(*address, name) {
                return Some(Obstacle::SharedAddress { names: [other, name].map(str::to_owned), address: *address });
            }
        }
    }
    None
}

fn pending_invitation(world: &World) -> Option<&Invitation> {
    membership::received_invitation(world).filter(|_| world.advertises_name() && world.runs().is_none())
}

fn invited_names(invitation: &Invitation) -> BTreeSet<&str> {
    invitation.members.iter().filter_map(|(_, url)| address::dns_name(url)).collect()
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unresolved { name } => write!(f, "{name} does not resolve"),
            Self::Elsewhere { name, addresses, peer } => {
                let addresses: Vec<String> = addresses.iter().map(ToString::to_string).collect();
                write!(f, "{name} resolves to {}, but the node that advertises it is at {peer}", addresses.join(", "))
            }
            Self::SharedAddress { names: [one, other], address } => {
                write!(f, "both {one} and {other} resolve to {address}")
            }
            Self::Duplicate(node) => write!(f, "gossip shows two processes of node {node}"),
        }
    }
}
