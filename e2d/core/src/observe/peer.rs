//! A peer as seen through gossip.

use crate::base::id::BootId;
use crate::base::time::Moment;
use crate::state::node_state::NodeState;
use std::net::SocketAddr;

/// Another node, as observed through gossip.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Identifies its current e2d process.
    pub boot: BootId,
    /// Its gossip address.
    pub addr: SocketAddr,
    /// Whether gossip considers it alive. A suspected node still counts as alive.
    pub alive: bool,
    /// When the last packet arrived directly from it.
    pub heard_at: Option<Moment>,
    /// Its latest gossiped state.
    pub word: Option<NodeState>,
    /// Since when its liveness, disk state and etcd state have been unchanged.
    pub steady_since: Moment,
    /// Since when it has reported the same backup store status.
    pub store_since: Moment,
}
