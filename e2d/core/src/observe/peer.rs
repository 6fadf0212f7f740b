//! A peer as seen through gossip.

use crate::base::id::BootId;
use crate::base::time::Moment;
use crate::state::node_state::NodeState;
use std::net::SocketAddr;

/// Another node, as observed through gossip.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Identifies the peer's current e2d process.
    pub boot: BootId,
    /// The peer's gossip address.
    pub addr: SocketAddr,
    /// Whether gossip considers the peer alive. A suspected node still counts as alive.
    pub alive: bool,
    /// When the last packet arrived directly from the peer.
    pub heard_at: Option<Moment>,
    /// The peer's latest gossiped node state.
    pub word: Option<NodeState>,
    /// Since when the peer's liveness, disk state and etcd state have been unchanged.
    pub steady_since: Moment,
    /// Since when the peer has reported the same backup store status.
    pub store_since: Moment,
}
