//! The extension point of [`World`], whose public fields are fixed by the released API. New observations go here.

use super::branches::Branching;
use super::copies::Copies;
use super::names::Names;
use super::{Version, World};
use crate::base::id::{ClusterId, NodeId, Revision};
use crate::base::time::Moment;
use crate::state::node_details::NodeDetails;
use crate::state::trust::TlsFiles;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Extension {
    /// The part of this node's details that the daemon observes. `node_state::own_details` derives the rest.
    pub(crate) local: NodeDetails,
    pub(crate) peers: BTreeMap<NodeId, NodeDetails>,
    pub(super) names: Names,
    pub(crate) copies: Copies,
    /// `None` unless the driver applies the steps of `plan::schedule`.
    pub(crate) branching: Option<Branching>,
    /// Whether the store has forked, and has lost its branch record.
    pub(crate) lacks_branch_record: bool,
    /// Whether the store has no lineage object, but an old version of one, and no operator has accepted that.
    pub(crate) is_store_emptied: bool,
    /// When this process last went on after it had been frozen or starved.
    pub(crate) resumed_at: Option<Moment>,
    /// When e2d was asked to shut down.
    pub(crate) stopping_since: Option<Moment>,
    /// The highest revision in any of a cluster's backups at the last poll, whether or not it can be restored.
    pub(crate) last_written: Option<(ClusterId, Revision)>,
    /// The version of the lineage object, if the last poll found it truncated.
    pub(crate) truncated_lineage: Option<Version>,
    /// What the last audit of the backups found missing.
    pub(crate) backup_loss: Option<BackupLoss>,
    /// When this node or a peer last saw that the members' data differs.
    pub(crate) diverged_at: Option<Moment>,
    /// When the plan last moved leadership to or from this node.
    pub(crate) leadership_moved_at: Option<Moment>,
    /// Since when this node has been the writer of an epoch that has no verified snapshot.
    pub(crate) awaits_snapshot_since: Option<Moment>,
    /// When the recent snapshots would have been taken, had they kept the shortest regular interval.
    pub(crate) snapshots_paced_until: Moment,
    /// The free space that the daemon has calculated for a drill, from the size of its file system and etcd's quota.
    pub(crate) drill_bytes: u64,
    /// The last learner's peer port that this node could not connect to.
    pub(crate) blocked_port: Option<BlockedPort>,
    /// `None` unless this process is an agent.
    pub(crate) agent: Option<AgentRole>,
    /// `None` without TLS.
    pub(crate) tls: Option<TlsFiles>,
    pub(crate) restart_turn: Turn,
}

/// This node's progress towards a restart of etcd for a changed CA.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Turn {
    #[default]
    Unclaimed,
    /// Gossip has announced the restart since then.
    Claimed(Moment),
    /// etcd is being stopped.
    Taken,
}

/// Consecutive failures to connect to a peer URL, from `since` to `at`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BlockedPort {
    pub(crate) url: String,
    pub(crate) error: String,
    pub(crate) since: Moment,
    pub(crate) at: Moment,
}

/// The role of an agent, which backs up an etcd that it does not run. It does not depend on etcd's leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AgentRole {
    /// The agent holds the writer's lease, and etcd is proved to continue the epoch's backups.
    Writer,
    Standby,
}

/// Writes that were backed up, but that a restore would no longer get.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BackupLoss {
    pub cluster: ClusterId,
    /// When the audit started.
    pub at: Moment,
    /// The revision that the backups should reach.
    pub expected: Revision,
    /// The revision that they reach; `None` if the epoch has no usable snapshot.
    pub restorable: Option<Revision>,
}

impl World {
    pub(crate) fn extension(&self) -> &Extension {
        &self.epoch_end.extension
    }

    pub(crate) fn extension_mut(&mut self) -> &mut Extension {
        &mut self.epoch_end.extension
    }

    /// Records whether the store looks new only because its objects were deleted. That blocks an empty cluster (S2).
    pub fn observe_emptied_store(&mut self, is_emptied: bool) {
        self.extension_mut().is_store_emptied = is_emptied;
    }

    pub fn observe_agent_role(&mut self, role: AgentRole) {
        self.extension_mut().agent = Some(role);
    }

    #[must_use]
    pub fn local_details(&self) -> &NodeDetails {
        &self.extension().local
    }

    /// Returns this node's details, so that the daemon can record what it observes about its host and settings.
    pub fn local_details_mut(&mut self) -> &mut NodeDetails {
        &mut self.extension_mut().local
    }

    /// Records the free space for a drill, and how much of it a drill of the current database needs.
    pub fn observe_drill_space(&mut self, free_bytes: Option<u64>, needed_bytes: u64) {
        self.free_bytes = free_bytes;
        self.extension_mut().drill_bytes = needed_bytes;
    }

    /// Returns the details that a peer's current or last process has published.
    #[must_use]
    pub fn peer_details(&self, node: NodeId) -> Option<&NodeDetails> {
        self.peers.get(&node)?.word.as_ref()?;
        self.extension().peers.get(&node)
    }

    /// Returns the details of each live peer.
    pub fn live_peer_details(&self) -> impl Iterator<Item = (NodeId, &NodeDetails)> {
        self.live_peers().filter_map(|(node, _)| Some((node, self.peer_details(node)?)))
    }
}
