//! The keyspace hash that a node publishes through gossip.

use crate::base::id::{Nonce, Revision};
use crate::state::local_state;
use serde::{Deserialize, Serialize};

/// One member's keyspace hash for one round of comparison.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HashReport {
    /// The nonce of the epoch's claim, which identifies the cluster.
    pub claim: Nonce,
    /// A random ID of the round, because one revision may be hashed repeatedly.
    #[serde(default)]
    pub round: u64,
    /// The etcd version. Different versions may hash the same data differently.
    #[serde(default)]
    pub etcd: String,
    pub revision: Revision,
    /// The compaction revision.
    pub compacted: Revision,
    /// The result of etcd's `HashKV`.
    pub hash: u32,
}

impl HashReport {
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        local_state::encode(self)
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, local_state::DecodeError> {
        local_state::decode(bytes)
    }

    /// Returns the claim, round and revision of the hash request that this report answers.
    pub(super) fn request(&self) -> (Nonce, u64, Revision) {
        (self.claim, self.round, self.revision)
    }

    /// Returns whether equal data would give both reports the same hash.
    pub(super) fn is_comparable(&self, other: &Self) -> bool {
        (self.request(), self.compacted, &self.etcd) == (other.request(), other.compacted, &other.etcd)
    }
}
