//! Configuration and node identity, which are fixed while the process runs.

use crate::base::id::{BootId, LineageId};
use crate::state::lineage::LaunchInfo;
use std::time::Duration;

/// The settings that the planner uses.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "the settings are independent")]
pub struct Policy {
    /// The configured number of voting members: 1, 3 or 5. Other comments call it N.
    pub size: usize,
    pub has_store: bool,
    /// How long a voter must be unreachable by both gossip and raft to be removed without other proof that it is gone.
    pub replace_after: Duration,
    /// The maximum age of an etcd observation or a peer's packet that a decision may use.
    pub observation_ttl: Duration,
    /// The maximum age of a store poll that a decision may use. It must exceed the longest poll interval. Writes based
    /// on the poll are still conditional on the object's version.
    pub store_ttl: Duration,
    /// How long a claim's initial members may make no progress before another claim may replace it.
    pub claim_patience: Duration,
    /// How long a restore waits for all N nodes before it starts with a majority.
    pub restore_patience: Duration,
    /// How long a learner may take to start and catch up before it is removed.
    pub learner_patience: Duration,
    /// How long a node waits for its first poll of the backup store before it starts etcd on existing data.
    pub look_patience: Duration,
    /// The interval between snapshots; zero disables them.
    pub archive_interval: Duration,
    /// The interval between deletions of expired backups; zero disables pruning.
    pub prune_interval: Duration,
    /// The interval between restore drills; zero disables them.
    pub drill_interval: Duration,
    /// Whether deltas are written between snapshots.
    pub records_changes: bool,
    /// The minimum space that an automatic defragmentation must reclaim; zero disables automatic defragmentation.
    pub defrag_gain_bytes: u64,
    /// Whether to automatically resume a cluster that was paused before this process started.
    pub resumes: bool,
    /// Whether a bootstrap automatically imports the backups of Go e2d.
    pub imports: bool,
    /// The lineage that empty nodes should restore (`--lineage`), even though its lineage object is lost, or the gossip
    /// key that marks its owner is.
    pub follows: Option<LineageId>,
    /// Whether to recover automatically once a majority of members is proved lost.
    pub recovers: bool,
    /// Whether peers are discovered through EC2.
    pub discovers: bool,
    /// How much a restore adds to the revision for each epoch since the snapshot. It must exceed the revisions that any
    /// epoch writes.
    pub bump: u64,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            size: 1,
            has_store: true,
            replace_after: Duration::from_mins(5),
            observation_ttl: Duration::from_secs(10),
            store_ttl: Duration::from_secs(45),
            claim_patience: Duration::from_secs(30),
            restore_patience: Duration::from_secs(10),
            learner_patience: Duration::from_mins(5),
            look_patience: Duration::from_secs(2),
            archive_interval: Duration::from_hours(1),
            prune_interval: Duration::from_hours(1),
            drill_interval: Duration::from_hours(24),
            records_changes: true,
            defrag_gain_bytes: 100 << 20,
            resumes: false,
            imports: false,
            follows: None,
            recovers: false,
            discovers: false,
            bump: 1_000_000_000,
        }
    }
}

/// The local node's name, addresses and host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LocalNode {
    /// The prefix of the etcd member name, which the node ID follows.
    pub label: String,
    pub boot: BootId,
    pub peer_url: String,
    pub client_url: String,
    /// The host's `/etc/machine-id`.
    pub machine: String,
    /// Whether the data directory is currently a separate mount.
    pub mounted: bool,
    pub instance: Option<String>,
    pub zone: Option<String>,
    /// Where and when the instance was launched.
    pub launch: Option<LaunchInfo>,
}
