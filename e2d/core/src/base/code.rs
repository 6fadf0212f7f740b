//! Stable reason codes for waits, refusals and failed actions.
//!
//! Alerts and scripts match these names, so a code is never renamed or removed. Messages may change in any release.
//!
//! `e2d/runtime/src/codes.toml` has the meaning of each code, and what to do about it.

use std::fmt;

/// A reason code. `Display` prints the variant's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Code {
    // Local disk
    DataDirPending,
    DataDirInaccessible,
    DataDirWrongOwner,
    DataCorrupt,
    DataTooNew,
    DataMismatch,
    UnexpectedData,
    ClusterIdMismatch,
    DiskRolledBack,
    DiskCloned,
    DiskMoved,

    // Backup store
    StorePending,
    StoreUnreachable,
    StoreAccessDenied,
    StoreInvalid,
    StoreOwnerMismatch,
    StoreNotShared,
    StoreNotConfigured,
    StoreStale,
    LineageMismatch,
    LineageMissing,
    LineageNotFound,
    OrphanedBackups,
    ImportRequired,
    NoSnapshot,
    SnapshotNotFound,
    SnapshotUnreadable,
    SnapshotDamaged,

    // Bootstrap, restore and pause
    NotEnoughNodes,
    ZonesPending,
    PeerStatePending,
    PeerHasData,
    WaitingForPeer,
    BootstrapPending,
    BootstrapConflict,
    EpochForming,
    EpochLive,
    EpochSuperseded,
    EpochConflict,
    RestorePending,
    RestoreHashMismatch,
    MemberLossUnconfirmed,
    RecoveryScheduled,
    RecoveryNotNeeded,
    FencingDelay,
    Pausing,
    Paused,

    // etcd and membership
    EtcdStarting,
    EtcdAuthEnabled,
    AuthRollback,
    AuthCredentialsMissing,
    ShuttingDown,
    QuorumLost,
    QuorumPending,
    QuorumAtRisk,
    NoLeader,
    NotLeader,
    NoTransferTarget,
    LeaderUnsupervised,
    MemberUnreachable,
    MemberUnhealthy,
    MemberAlive,
    MemberNotFound,
    MemberRemoved,
    MemberListStale,
    JoinPending,
    ClusterFull,
    LearnerNotStarted,
    LearnerCatchingUp,
    DataDiverged,
    CorruptAlarm,

    // Maintenance
    ReclaimingSpace,
    QuotaExceeded,
    DefragBlocked,
    DefragSlow,
    DrillPostponed,
    InsufficientDiskSpace,
    HoldActive,
    RetryBackoff,

    // EC2
    InstanceLookupFailed,
    InstanceUnreachable,
    InstanceStopped,
    InstanceStatePending,
    InstanceUnverifiable,
    VolumeReattachPending,
    FirstSnapshotPending,
    TerminationQueued,
    ReplacementPending,

    // Failed actions
    StateWriteFailed,
    StartupCheckFailed,
    LineageWriteFailed,
    RestoreFailed,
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
    StartupRefused,

    // etcd versions
    UpgradeInProgress,
    UpgradeBlocked,
    UpgradeHalted,
    UpgradeUnsupported,
    UpgradeStepFailed,
    EtcdVersionMissing,
    EtcdVersionIncompatible,
    NodeDrained,
    ResizeInProgress,
    ResizeInvalid,
    ResizeBlocked,
    ResizeNeedsSpares,
    DrainTransferFailed,
    ChallengePending,
    ClusterAlive,
    FencedWithWrites,
    BackupsConflict,
    EpochUnconfirmed,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
