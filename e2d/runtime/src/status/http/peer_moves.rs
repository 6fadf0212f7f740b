//! Tracks when a peer last appeared at a new address.
//!
//! Until DNS caches have that address, some members may reject the peer, and quorum depends on all the others. A Pod's
//! `preStop` hook therefore waits for the caches to expire.

use crate::proto::Peer;
use crate::status::metrics::PublishedState;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::watch;
use tokio::time::Instant;

/// `None` until a peer appears.
pub(crate) type LastMove = watch::Receiver<Option<Instant>>;

/// Follows the published status until the daemon exits. This process cannot know how long a peer has had the address at
/// which it first appears, so that counts as a move.
pub(crate) fn follow(mut published: watch::Receiver<Arc<PublishedState>>) -> LastMove {
    let (sender, last_move) = watch::channel(None);

    tokio::spawn(async move {
        let mut addresses = Addresses::default();
        while published.changed().await.is_ok() {
            if addresses.update(&published.borrow_and_update().status.peers) {
                sender.send_replace(Some(Instant::now()));
            }
        }
    });
    last_move
}

/// Each peer's gossip address, by its node ID.
#[derive(Default)]
struct Addresses(BTreeMap<String, String>);

impl Addresses {
    /// Returns whether a peer is new, or has another address.
    fn update(&mut self, peers: &[Peer]) -> bool {
        let has_moved = peers.iter().any(|peer| self.0.get(&peer.node) != Some(&peer.address));

        self.0 = peers.iter().map(|peer| (peer.node.clone(), peer.address.clone())).collect();
        has_moved
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(node: &str, address: &str) -> Peer {
        Peer { node: node.into(), address: address.into(), ..Peer::default() }
    }

    #[test]
    fn a_new_peer_or_address_is_a_move_but_a_departure_is_not() {
        let mut addresses = Addresses::default();

        assert!(addresses.update(&[peer("a", "10.0.0.1:7980"), peer("b", "10.0.0.2:7980")]));
        assert!(!addresses.update(&[peer("a", "10.0.0.1:7980")]));
        assert!(addresses.update(&[peer("a", "10.0.0.3:7980")]));
    }
}
