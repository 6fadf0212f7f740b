//! What the writer tells the standbys. It is stored with the lease, unencrypted.

use e2d_core::base::id::{ClusterId, Epoch, MemberId, Revision};
use e2d_core::state::checksum::Checksum;
use e2d_core::state::epoch_log::Position;
use serde::{Deserialize, Serialize};
use std::fmt::Display;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Problem {
    pub reason: String,
    pub message: String,
}

impl Problem {
    pub fn new(reason: impl Display, message: impl Into<String>) -> Self {
        Self { reason: format!("{reason}"), message: message.into() }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub cluster: Option<ClusterId>,
    pub epoch: Epoch,
    pub backed_up: Option<Revision>,
    /// When the latest verified snapshot was taken. A change makes the standbys list the store.
    pub snapshot_at: Option<jiff::Timestamp>,
    /// The most severe problem in the writer's status.
    pub problem: Option<Problem>,
    /// Set only while the writer is backing up an etcd that has just answered it.
    #[serde(default)]
    pub source: Option<Source>,
    /// The last state that the writer has backed up. 0.4.0 and older releases report none.
    #[serde(default)]
    pub checkpoint: Option<Checkpoint>,
}

impl Report {
    /// Returns whether the standbys should learn of this report before the next renewal.
    pub(crate) fn is_urgent_after(&self, earlier: &Self) -> bool {
        self.epoch != earlier.epoch || self.reason() != earlier.reason()
    }

    fn reason(&self) -> Option<&str> {
        self.problem.as_ref().map(|problem| problem.reason.as_str())
    }
}

/// The member that the writer reads from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    pub member: MemberId,
    pub position: Position,
}

/// The checksum of all keys at one revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkpoint {
    pub revision: Revision,
    pub checksum: Checksum,
}
