//! Stable reason codes for waits, refusals and failed actions.
//!
//! Alerts and scripts match these names, so a code is never renamed or removed. Messages may change in any release.

use std::fmt;

/// A reason code. `Display` prints the variant's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Code {
    // Local disk
    /// The data directory has not been inspected yet.
    DataDirPending,
    DataDirInaccessible,
    DataDirWrongOwner,
    /// The local etcd data is unreadable, and there is no quorum to resync from.
    DataCorrupt,
    /// The local data was written by a newer etcd.
    DataTooNew,
    /// The local data belongs to a different etcd member than this node's.
    DataMismatch,
    /// The data directory holds etcd data that this node has no record of.
    UnexpectedData,
    /// The adopted data belongs to a different etcd cluster than the lineage.
    ClusterIdMismatch,
    /// The local data is older than the raft position that a peer last saw on this node, or that a snapshot recorded.
    DiskRolledBack,
    /// Another machine is running a copy of this disk.
    DiskCloned,
    /// The disk is not at its member's address, and there is no quorum to resync from.
    DiskMoved,

    // Backup store
    /// No recent read of the backup store has completed.
    StorePending,
    StoreUnreachable,
    StoreAccessDenied,
    /// The backup store holds an unreadable object or has an unexpected layout.
    StoreInvalid,
    /// The backup store belongs to a cluster with a different gossip key.
    StoreOwnerMismatch,
    /// The nodes see different backup stores.
    StoreNotShared,
    StoreNotConfigured,
    /// The last read of the backup store does not show the latest lineage object.
    StoreStale,
    /// The backup store does not hold this cluster's lineage and epoch.
    LineageMismatch,
    /// The lineage object has disappeared from the backup store.
    LineageMissing,
    /// The backup store has no backups of the lineage given by `--lineage`.
    LineageNotFound,
    /// The backup store has backups but no lineage object.
    OrphanedBackups,
    /// The backup store has backups from Go e2d or another tool, which must be imported first.
    ImportRequired,
    /// All members are lost, and there is no snapshot to restore.
    NoSnapshot,
    SnapshotNotFound,
    /// This node cannot open the latest snapshot.
    SnapshotUnreadable,
    /// The snapshot to restore is damaged, and any other would lose data.
    SnapshotDamaged,

    // Bootstrap, restore and pause
    NotEnoughNodes,
    /// Instances in other availability zones have not joined gossip yet.
    ZonesPending,
    /// A peer has not published its node state yet.
    PeerStatePending,
    /// A peer still has data, which blocks a bootstrap, restore or pause.
    PeerHasData,
    /// Several nodes could take the next step, and another node goes first.
    WaitingForPeer,
    /// Some initial members have not confirmed the bootstrap.
    BootstrapPending,
    /// Bootstrap votes conflict, in a cluster without a backup store.
    BootstrapConflict,
    /// A bootstrap or restore is in progress.
    EpochForming,
    /// The epoch is live, so there is nothing to resume or bootstrap.
    EpochLive,
    /// A peer knows of a newer epoch than this node's.
    EpochSuperseded,
    /// Two different clusters were started for the same epoch.
    EpochConflict,
    /// Too few initial members have finished restoring.
    RestorePending,
    /// Members that restored the same snapshot have different keyspace hashes.
    RestoreHashMismatch,
    /// Unreachable members may still hold newer data.
    MemberLossUnconfirmed,
    /// A majority is permanently lost, and automatic recovery is about to start.
    RecoveryScheduled,
    /// Recovery was requested, but the cluster has quorum.
    RecoveryNotNeeded,
    /// Recovery waits so that members declared lost, if still running, can read the backup store and stop.
    FencingDelay,
    /// The cluster is stopping and taking its final snapshot.
    Pausing,
    Paused,

    // etcd and membership
    EtcdStarting,
    /// etcd authentication is enabled, which e2d does not support.
    EtcdAuthEnabled,
    /// A restore would turn etcd authentication off.
    AuthRollback,
    /// A snapshot has authentication enabled, and e2d has no credentials.
    AuthCredentialsMissing,
    ShuttingDown,
    /// Linearizable reads fail: etcd has no quorum or is not responding.
    QuorumLost,
    /// etcd starts only after a majority of members has answered the startup check.
    QuorumPending,
    /// The change would leave too few healthy voters for quorum.
    QuorumAtRisk,
    NoLeader,
    /// Only the leader's node can handle the request.
    NotLeader,
    /// No other voter can take over leadership.
    NoTransferTarget,
    /// The etcd leader is running, but its e2d is down.
    LeaderUnsupervised,
    /// A member is unreachable but not yet confirmed dead.
    MemberUnreachable,
    /// An unhealthy member blocks other membership changes.
    MemberUnhealthy,
    /// The member to remove is still running.
    MemberAlive,
    MemberNotFound,
    /// This member was removed, and no other member is serving.
    MemberRemoved,
    /// The member list in the backup store has not been updated yet.
    MemberListStale,
    /// The leader has not added this node as a learner yet.
    JoinPending,
    /// All member slots are taken, so this node is a spare.
    ClusterFull,
    LearnerNotStarted,
    LearnerCatchingUp,
    /// The members' keyspace hashes differ.
    DataDiverged,
    /// etcd raised the CORRUPT alarm and rejects writes.
    CorruptAlarm,

    // Maintenance
    /// History was compacted after a NOSPACE alarm.
    ReclaimingSpace,
    /// Live data fills the etcd quota, so the NOSPACE alarm stays.
    QuotaExceeded,
    /// A member's state makes defragmentation unsafe.
    DefragBlocked,
    /// Automatic defragmentation is postponed because the last one was slow.
    DefragSlow,
    /// The restore drill waits for all members to be healthy.
    DrillPostponed,
    /// There is too little free disk space for a restore drill.
    InsufficientDiskSpace,
    HoldActive,
    RetryBackoff,

    // EC2
    /// EC2 could not be queried about an unreachable member.
    InstanceLookupFailed,
    /// A member's instance is running, but its e2d is unreachable.
    InstanceUnreachable,
    /// A member's instance is stopped and can return with its data.
    InstanceStopped,
    /// A member's instance is changing state, or EC2 does not list it yet.
    InstanceStatePending,
    /// A member's instance ran in another or an unrecorded account or region.
    InstanceUnverifiable,
    /// A member's instance is terminated, but its data volume may have survived.
    VolumeReattachPending,
    /// The epoch has no snapshot yet, so the instance's termination hook is delayed.
    FirstSnapshotPending,
    /// A terminating member waits for its turn to leave.
    TerminationQueued,
    /// A terminating member keeps serving until the other voters are healthy.
    ReplacementPending,

    // Failed actions
    /// Writing e2d's state to the data directory failed.
    StateWriteFailed,
    /// Querying the other members before starting etcd failed.
    StartupCheckFailed,
    LineageWriteFailed,
    RestoreFailed,
    /// etcd failed to start or exited unexpectedly.
    EtcdStartFailed,
    EtcdStopFailed,
    QuarantineFailed,
    MemberAddFailed,
    MemberPromoteFailed,
    MemberRemoveFailed,
    AlarmDisarmFailed,
    ImportFailed,
    CompactionFailed,
    DefragFailed,
    SnapshotFailed,
    SnapshotVerifyFailed,
    PruneFailed,
    DrillFailed,
    /// e2d refused to run and exits with code 78.
    StartupRefused,

    // etcd versions
    /// A rolling change of the etcd version is running.
    UpgradeInProgress,
    /// A version change needs all members to be healthy.
    UpgradeBlocked,
    /// The target version failed on a node.
    UpgradeHalted,
    /// etcd does not support the requested version change.
    UpgradeUnsupported,
    /// etcd rejected a request that prepares a version change.
    UpgradeStepFailed,
    /// A node cannot run the target version.
    EtcdVersionMissing,
    /// No installed etcd can run in this cluster.
    EtcdVersionIncompatible,
    NodeDrained,
    /// A resize or drain is unfinished.
    ResizeInProgress,
    /// The requested size is not 1, 3 or 5.
    ResizeInvalid,
    /// A resize or drain was refused: the cluster is degraded, or a node runs an older e2d.
    ResizeBlocked,
    /// Too few empty nodes share the backup store.
    ResizeNeedsSpares,
    /// A leader that is to be removed failed to transfer leadership.
    DrainTransferFailed,
    /// New machines have the members' addresses. The original members get time to prove, through the backup store, that
    /// they are still running.
    ChallengePending,
    /// New machines have the members' addresses, but the original members are still running in another network.
    ClusterAlive,
    /// A fenced member keeps its data, because the newer epoch lacks some of its writes.
    FencedWithWrites,
    /// The surviving disk contradicts the stored deltas, and the chain of deltas has a gap.
    BackupsConflict,
    /// etcd was started without a reply from the backup store, so a restore may have superseded its data.
    EpochUnconfirmed,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
