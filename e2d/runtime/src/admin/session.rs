//! Shares the current gossip session with the admin API. A node starts a new session whenever its ID changes.

use e2d_gossip::Gossip;
use std::fmt;
use tokio::sync::watch;

/// A shared handle to the current gossip session.
#[derive(Clone, Default)]
pub struct GossipSession(watch::Sender<Option<Gossip>>);

impl GossipSession {
    pub(crate) fn set(&self, gossip: Gossip) {
        self.0.send_replace(Some(gossip));
    }

    pub(super) fn get(&self) -> Option<Gossip> {
        self.0.borrow().clone()
    }
}

impl fmt::Debug for GossipSession {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("GossipSession").field(&self.get().map(|gossip| gossip.me())).finish()
    }
}
