//! What the backup store says about processes that share a named member's node ID.

use super::World;
use crate::base::id::BootId;
use crate::base::time::Moment;
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;

/// One node's entry in the liveness record. `protocol::copies` describes the rules.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Processes {
    /// In order of registration.
    pub(crate) serving: Vec<ServingProcess>,
    pub(crate) fenced: Vec<FencedProcess>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ServingProcess {
    pub(crate) boot: BootId,
    /// Only for messages: a copy in another network can have the same address.
    pub(crate) address: SocketAddr,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FencedProcess {
    pub(crate) boot: BootId,
    pub(crate) by: SocketAddr,
}

impl Processes {
    pub(crate) fn position(&self, boot: BootId) -> Option<usize> {
        self.serving.iter().position(|process| process.boot == boot)
    }

    pub(crate) fn fenced_by(&self, boot: BootId) -> Option<SocketAddr> {
        self.fenced.iter().find(|process| process.boot == boot).map(|process| process.by)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Copies {
    pub(crate) own_address: Option<SocketAddr>,
    /// Since when every poll has succeeded, and has listed this process after another.
    pub(crate) queued_since: Option<Moment>,
    /// When a poll first listed this process.
    pub(crate) registered_at: Option<Moment>,
    /// Outlives the record, which may be lost.
    pub(crate) fenced_by: Option<SocketAddr>,
}

impl World {
    pub fn observe_gossip_address(&mut self, address: SocketAddr) {
        self.extension_mut().copies.own_address = Some(address);
    }
}
