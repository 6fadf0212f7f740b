//! Configuration and node identity, which are fixed while the process runs.

use crate::id::{BootId, LineageId};
use crate::lineage::LaunchInfo;
use std::time::Duration;

/// What the operator set.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each is a choice of its own")]
pub struct Policy {
    /// N: how many members the cluster has; 1, 3 or 5.
    pub size: usize,
    /// Whether a store is configured.
    pub has_store: bool,
    /// Silence in gossip and in etcd after which a voter without other proof of death is removed.
    pub replace_after: Duration,
    /// How old an observation of etcd, or a packet of a peer, may be to act on.
    pub observation_ttl: Duration,
    /// How old a look at the store may be to act on; above the longest pause between two looks.
    /// What is written to the store after it is guarded by its version all the same.
    pub store_ttl: Duration,
    /// How long the founders of a claim may make no progress before anybody may replace it.
    pub claim_patience: Duration,
    /// How long a restore waits for all N nodes before it begins with a majority.
    pub restore_patience: Duration,
    /// How long a learner may take to start and to catch up before it is removed.
    pub learner_patience: Duration,
    /// How long a node waits for its first look at the store before it starts on old data.
    pub look_patience: Duration,
    /// How often a full archive is due; zero: never.
    pub archive_interval: Duration,
    /// How often backups that no rule keeps are deleted; zero: never.
    pub prune_interval: Duration,
    /// How often a backup is restored for practice; zero: never.
    pub drill_interval: Duration,
    /// Whether what changes between archives is recorded.
    pub records_changes: bool,
    /// How many bytes a member's database must become smaller by for it to be defragmented without anybody's order; zero: it never is.
    pub defrag_gain_bytes: u64,
    /// Whether a cluster that was paused before this node started goes on without anybody's order.
    pub resumes: bool,
    /// Whether a new cluster begins with the backups of another program, without anybody's order.
    pub imports: bool,
    /// The lineage that empty nodes go on with although its object, or the key that marked it, is lost.
    pub follows: Option<LineageId>,
    /// Whether a majority that is proved lost is given up without anybody's order.
    pub recovers: bool,
    /// Whether peers are discovered through EC2.
    pub discovers: bool,
    /// How far a restore raises the revision, for each epoch since the archive: more than an epoch ever
    /// writes.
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

/// This node as its configuration and its process name it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Me {
    /// The label before the node id in the member's name.
    pub label: String,
    /// This run of the process.
    pub boot: BootId,
    /// Where other members reach our etcd.
    pub peer_url: String,
    /// Where clients reach our etcd.
    pub client_url: String,
    /// The machine's own id.
    pub machine: String,
    /// Whether the data directory is a mount of its own now.
    pub mounted: bool,
    /// The cloud's name of the machine.
    pub instance: Option<String>,
    /// The zone it stands in.
    pub zone: Option<String>,
    /// Where and when its instance was launched.
    pub launch: Option<LaunchInfo>,
}
