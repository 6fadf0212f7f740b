//! The public peer table, synchronized with foca's membership.

use crate::fnv::Fnv;
use crate::identity::{Identity, Peer};
use e2d_core::base::id::NodeId;
use e2d_core::base::time::Moment;
use std::collections::BTreeMap;
use std::hash::Hasher as _;
use std::net::{IpAddr, SocketAddr};

/// A peer's SWIM state. Alone, it is no proof that the peer has failed or is healthy (S12).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    /// The peer responds to this node, or another node reports that it does.
    Alive,
    /// The peer missed a probe and has not refuted the suspicion yet.
    Suspect,
    /// The peer left, or did not refute a suspicion in time.
    Down,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PeerStatus {
    pub peer: Peer,
    pub state: State,
    /// When the peer entered this state.
    pub since: Moment,
    /// When this node last received an authentic, non-replayed packet from the peer, if ever. With up to nine nodes,
    /// that happens about every second. In larger clusters it happens only when one probes the other; send a request to
    /// find out sooner.
    pub last_heard: Option<Moment>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Row {
    pub(crate) identity: Identity,
    pub(crate) state: State,
    pub(crate) since: Moment,
}

impl Row {
    pub(crate) fn is_live(&self) -> bool {
        self.state != State::Down
    }

    fn hash(&self) -> u64 {
        if self.is_live() { identity_hash(&self.identity) } else { 0 }
    }
}

fn identity_hash(identity: &Identity) -> u64 {
    let Peer { node, boot, addr } = identity.peer;
    let mut hasher = Fnv::default();
    match addr.ip() {
        IpAddr::V4(ip) => hasher.write(&ip.octets()),
        IpAddr::V6(ip) => hasher.write(&ip.octets()),
    }
    hasher.write(&addr.port().to_be_bytes());
    hasher.write(&node.0.to_be_bytes());
    hasher.write(&boot.0.to_be_bytes());
    hasher.write(&identity.bump.to_be_bytes());
    hasher.finish()
}

/// The peer table, with one row per address.
#[derive(Default)]
pub(crate) struct Peers {
    rows: BTreeMap<SocketAddr, Row>,
    live_hash: u64,
}

impl Peers {
    pub(crate) fn at(&self, addr: SocketAddr) -> Option<&Row> {
        self.rows.get(&addr)
    }

    /// Inserts or replaces a row, and returns the previous one. `since` is kept if the process and state are unchanged.
    pub(crate) fn set(&mut self, identity: Identity, state: State, now: Moment) -> Option<Row> {
        let addr = identity.peer.addr;
        let unchanged = |row: &&Row| row.state == state && row.identity.is_same_process(&identity);
        let since = self.rows.get(&addr).filter(unchanged).map_or(now, |row| row.since);
        let row = Row { identity, state, since };
        self.live_hash ^= row.hash();
        let former = self.rows.insert(addr, row);
        self.live_hash ^= former.as_ref().map_or(0, Row::hash);
        former
    }

    pub(crate) fn remove(&mut self, addr: SocketAddr) {
        self.live_hash ^= self.rows.remove(&addr).as_ref().map_or(0, Row::hash);
    }

    /// Returns a hash of all live members, including `me`. Nodes with equal hashes need not exchange member lists.
    pub(crate) fn live_hash(&self, me: Identity) -> u64 {
        self.live_hash ^ identity_hash(&me)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Row> {
        self.rows.values()
    }

    pub(crate) fn live(&self) -> impl Iterator<Item = &Row> {
        self.rows.values().filter(|row| row.is_live())
    }

    /// Returns whether any process of the node is alive.
    pub(crate) fn has_live(&self, node: NodeId) -> bool {
        self.live().any(|row| row.identity.peer.node == node)
    }
}
