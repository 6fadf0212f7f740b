//! The extensible part of a node's gossiped state.
//!
//! It follows the [`NodeState`] in the same payload, so a peer never sees one without the other. An older e2d ignores
//! it, and publishes none. Append new fields, with a default that encodes as zero.

use crate::base::id::{Digest, NodeId};
use crate::state::branches::BranchId;
use crate::state::node_state::NodeState;
use crate::state::trust::Trust;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Zero bytes appended before decoding, which stand for the fields that an older e2d lacks.
const PADDING_BYTES: usize = 128;

/// A short hash of a value that is only compared for equality.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Fingerprint(u64);

impl Fingerprint {
    #[must_use]
    pub fn of(text: &str) -> Self {
        let Digest(digest) = Digest::of(text.as_bytes());
        Self(u64::from_be_bytes(digest.first_chunk().copied().unwrap_or_default()))
    }
}

/// Why a node objects to the bootstrap of an empty cluster (S2).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum BootstrapVeto {
    /// The node has `--restore-from`.
    RestoreFrom,
    /// The node has not been able to read its replica.
    ReplicaUnread,
    /// The node's replica holds a cluster's backups.
    ReplicaInUse,
}

/// What a node gossips about itself besides its [`NodeState`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent fields of a wire format")]
#[non_exhaustive]
pub struct NodeDetails {
    /// The kernel's boot ID. Unlike the machine ID, it differs between machines that started from one image.
    pub kernel_boot: Option<Fingerprint>,
    /// Whether e2d is shutting down.
    pub is_stopping: bool,
    /// Whether etcd cannot run because the data disk is full.
    pub is_disk_full: bool,
    /// Whether the node has found that the members' data differs.
    pub sees_divergence: bool,
    /// Whether the node writes the backups, and has found that the store lost some.
    pub sees_backup_loss: bool,
    pub bootstrap_veto: Option<BootstrapVeto>,
    /// The URL of the backup store.
    pub store_url: Option<Fingerprint>,
    /// The backup settings that all nodes should share, in an order that the daemon defines.
    pub backup_settings: Vec<Fingerprint>,
    /// When the replica last had all of etcd's writes, in Unix seconds. Only the node that copies to it sets this.
    pub replica_current_at: Option<i64>,
    /// Whether the node's URLs have a DNS name, which its peers must confirm.
    pub advertises_name: bool,
    /// The live nodes at the addresses of this node's seeds. `None` if it has no seed but itself, or if a gossip key or
    /// pool already keeps other clusters out.
    pub reached_seeds: Option<BTreeSet<NodeId>>,
    /// Whether the node begins a branch, and proves the backups, when it becomes their writer.
    pub(crate) proves_backups: bool,
    /// The branch that the node's cluster writes. It is never saved to disk, so that a copy of the disks lacks it.
    pub(crate) branch: Option<BranchId>,
    /// Whether the backups are proved to be etcd's. Only the node that writes them sets this.
    pub(crate) are_backups_proved: Option<bool>,
    /// The gossip pool that the node is configured with, even if it does not use that yet.
    pub pool: Option<Fingerprint>,
    /// Whether the node still reads packets without that pool.
    pub awaits_pool: bool,
    /// `None` without TLS.
    pub(crate) trust: Option<Trust>,
    /// Whether the data disk cannot hold the copy of the database that a defragmentation writes.
    pub lacks_space_to_defragment: bool,
    /// Whether the node leads, and cannot clear a NOSPACE alarm because the current keys fill the quota.
    pub sees_quota_exceeded: bool,
}

impl NodeDetails {
    /// Encodes a node's whole state for gossip.
    #[must_use]
    pub fn encode_with(&self, state: &NodeState) -> Vec<u8> {
        [state.encode(), postcard::to_vec(self).unwrap_or_default()].concat()
    }

    /// Decodes the details of a payload that [`NodeState::decode`] has accepted. Returns the defaults if it has none.
    #[must_use]
    pub fn decode(payload: &[u8]) -> Self {
        let without_version = payload.get(1..).unwrap_or_default();
        let padded = [without_version, &[0; PADDING_BYTES]].concat();
        postcard::from_bytes::<(NodeState, Self)>(&padded).map_or_default(|(_, details)| details)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn payloads_with_and_without_details_are_compatible() {
        let state = NodeState { name: "a-01".into(), start: 7, ..NodeState::default() };
        let details = NodeDetails {
            kernel_boot: Some(Fingerprint::of("boot")),
            replica_current_at: Some(1_800_000_000),
            ..NodeDetails::default()
        };

        let payload = details.encode_with(&state);
        assert_eq!(NodeDetails::decode(&payload), details);
        assert_eq!(NodeDetails::decode(&state.encode()), NodeDetails::default());
        assert_eq!(NodeState::decode(&payload), Ok(state));
    }
}
