//! Peer identity: a node's process at an address.
//!
//! SWIM identifies members by socket address. Identities at one address are ordered by their bump, a generation
//! number that a new process picks after learning which value to exceed. This needs no clock or durable counter. This
//! module defines the order; the engine's handshake picks the value.

use e2d_core::base::id::{BootId, NodeId};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::SocketAddr;

/// One process of one node, at the address where it listens for UDP and TCP.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Peer {
    /// The node ID, which identifies its data directory.
    pub node: NodeId,
    /// Identifies this run of the process.
    pub boot: BootId,
    /// The advertised address.
    pub addr: SocketAddr,
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {} (boot {})", self.node, self.addr, self.boot)
    }
}

/// A peer and its bump (generation number), which together form a foca identity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) peer: Peer,
    pub(crate) bump: u32,
}

impl Identity {
    /// Returns whether both identities are the same process, ignoring the bump (generation number).
    pub(crate) fn is_same_process(&self, other: &Self) -> bool {
        self.peer == other.peer
    }

    /// Returns whether this identity supersedes `other` at the same address. The higher bump (generation number) wins.
    /// The tie-break is arbitrary, but the same on every node.
    pub(crate) fn supersedes(&self, other: &Self) -> bool {
        (self.bump, self.peer.boot, self.peer.node) > (other.bump, other.peer.boot, other.peer.node)
    }
}

impl foca::Identity for Identity {
    type Addr = SocketAddr;

    fn renew(&self) -> Option<Self> {
        Some(Self { bump: self.bump.checked_add(1)?, ..*self })
    }

    fn addr(&self) -> SocketAddr {
        self.peer.addr
    }

    fn win_addr_conflict(&self, adversary: &Self) -> bool {
        self.supersedes(adversary)
    }
}
