//! Observations that decide whether an epoch may end, and which data the next epoch starts from.

use super::StorePollError;
use super::copies::Processes;
use super::extension::Extension;
use crate::base::id::{ClusterId, NodeId, Revision, SnapshotId};
use crate::base::time::Moment;
use crate::state::node_details::Fingerprint;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// An epoch's liveness record in the backup store. [`crate::protocol::liveness`] describes the protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct LivenessRecord {
    /// One entry for each challenging node, oldest first.
    pub challenges: Vec<Challenge>,
    /// Members that stopped gracefully, stored their last delta, and have not started since.
    pub shutdowns: BTreeSet<NodeId>,
    /// The highest revision at which a member stopped.
    pub shutdown_revision: Revision,
    /// The highest revision that a stopping member found restorable. It reveals the loss of the last deltas.
    pub restorable_revision: Revision,
    /// The kernel boot ID under which each member last ran.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub kernel_boots: BTreeMap<NodeId, Fingerprint>,
    /// The processes that have served as each member with a name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) processes: BTreeMap<NodeId, Processes>,
}

/// One node's request that members prove they are still running, because new machines have taken their addresses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Challenge {
    /// The challenging node.
    pub by: NodeId,
    /// The nodes that should answer.
    pub suspects: BTreeSet<NodeId>,
    /// The nodes that have answered. An answer does not expire.
    pub answered: BTreeSet<NodeId>,
    /// How often a suspect that is still storing its last writes has restarted the timeout.
    pub extensions: u64,
}

impl LivenessRecord {
    /// Returns whether `node` is known to be stopped. `backed_up` is the last revision in the epoch's backups.
    ///
    /// A revision after the shutdown shows that the epoch has run since. Its members may run e2d 0.1.0, which never
    /// removes a shutdown entry.
    #[must_use]
    pub fn has_shut_down(&self, node: NodeId, backed_up: Revision) -> bool {
        self.shutdowns.contains(&node) && backed_up <= self.shutdown_revision
    }

    /// Returns whether `node` last ran under the kernel with this boot ID.
    pub(crate) fn ran_under(&self, node: NodeId, kernel_boot: Option<Fingerprint>) -> bool {
        kernel_boot.is_some() && self.kernel_boots.get(&node).copied() == kernel_boot
    }

    /// Removes `members` and their answers from a node's challenge.
    pub(crate) fn withdraw(&mut self, challenger: NodeId, members: &BTreeSet<NodeId>) {
        let Some(challenge) = self.challenges.iter_mut().find(|challenge| challenge.by == challenger) else { return };
        challenge.suspects.retain(|node| !members.contains(node));
        challenge.answered.retain(|node| !members.contains(node));

        if challenge.suspects.is_empty() {
            self.challenges.retain(|challenge| challenge.by != challenger);
        }
    }

    #[must_use]
    pub fn challenge_by(&self, node: NodeId) -> Option<&Challenge> {
        self.challenges.iter().find(|challenge| challenge.by == node)
    }
}

/// The last successful poll of a liveness record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LivenessSeen {
    pub(crate) cluster: ClusterId,
    pub(crate) record: LivenessRecord,
    /// When the poll started.
    pub(crate) at: Moment,
    /// Since when every poll has succeeded and shown this node's challenge unchanged, apart from its answers.
    pub(crate) open_since: Option<Moment>,
    /// When the epoch's backups were last seen to grow during the challenge.
    pub(crate) written_at: Option<Moment>,
    /// Whether the epoch's backups kept growing for longer than a dead cluster's last uploads can explain.
    pub(crate) is_writing: bool,
}

/// The result of comparing a final snapshot with the epoch's deltas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Comparison {
    pub(crate) snapshot: SnapshotId,
    /// The first revision at which the snapshot and the deltas differ.
    pub(crate) conflict: Option<Revision>,
    /// The highest revision in any delta, including deltas after a gap in the chain.
    pub(crate) last_delta: Revision,
}

/// What this process has observed about the end of its epoch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EpochEnd {
    pub(crate) liveness: Option<LivenessSeen>,
    /// Why the last poll of the liveness record failed.
    pub(crate) liveness_error: Option<StorePollError>,
    pub(crate) comparison: Option<Comparison>,
    /// The revision in the stopped etcd's database, if it is readable.
    pub(crate) disk_revision: Option<Revision>,
    /// Whether etcd had quorum, or may have had it, when this process learned of a newer epoch.
    pub(crate) had_quorum: bool,
    /// Not specific to the end of an epoch, but this is the one field of `World` that can grow.
    pub(crate) extension: Extension,
}
