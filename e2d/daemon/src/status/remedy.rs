//! Maps each reason code to the way its condition is resolved (S21). A missing code is a compile error.

use Operation::{Abort, Disarm, Import, Quarantine, Recover, Release, Remove, Resume, RetryRestore, TakeOver, Undrain};
use Remedy::{Automatic, Command, External, NotInStatus};

/// How a condition is resolved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Remedy {
    /// It clears without an operator, unless another reported condition blocks it.
    Automatic,
    /// An operator runs a command. The text is the alternative for states in which the command would not help.
    Command(Operation, &'static str),
    /// An operator makes a change that e2d cannot: to a machine, a permission, a key or a setting.
    External(&'static str),
    /// The code appears only in logs and in command errors, which carry their own hint.
    NotInStatus,
}

/// A command that `e2d status` prints. End-to-end tests run each one as printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    Recover,
    RetryRestore,
    Quarantine,
    TakeOver,
    Remove,
    Resume,
    Release,
    Import,
    Undrain,
    Abort,
    Disarm,
}

/// Returns the remedy for a reason code, or `None` for an unknown code from a newer daemon.
pub(super) fn of(reason: &str) -> Option<Remedy> {
    of_core(reason).or_else(|| of_runtime(reason)).or_else(|| of_health(reason))
}

/// Defines a lookup by name, and has the compiler check that it covers the whole enum.
macro_rules! remedies {
    ($name:ident, $codes:ty; $($($code:ident)+ => $remedy:expr,)+) => {
        fn $name(reason: &str) -> Option<Remedy> {
            type Code = $codes;
            const _: fn(Code) = |code| match code { $($(Code::$code)|+)|+ => {} };
            match reason {
                $($(stringify!($code))|+ => Some($remedy),)+
                _ => None,
            }
        }
    };
}

remedies! { of_core, e2d_core::base::code::Code;
    DataDirPending StorePending StoreStale ZonesPending PeerStatePending WaitingForPeer BootstrapPending
    EpochForming EpochLive EpochSuperseded RestorePending RestoreHashMismatch RecoveryScheduled FencingDelay Pausing
    EtcdStarting ShuttingDown MemberListStale JoinPending ClusterFull LearnerNotStarted LearnerCatchingUp
    CorruptAlarm ReclaimingSpace DefragBlocked DefragSlow DrillPostponed RetryBackoff InstanceStatePending
    VolumeReattachPending FirstSnapshotPending TerminationQueued ReplacementPending StartupCheckFailed
    MemberAddFailed MemberPromoteFailed MemberRemoveFailed AlarmDisarmFailed CompactionFailed => Automatic,
    QuorumLost QuorumPending MemberLossUnconfirmed PeerHasData DataCorrupt DiskRolledBack DiskMoved MemberRemoved =>
        Command(Recover, "start the other members, and follow `e2d status` on each"),
    ChallengePending => Automatic,
    ClusterAlive => External("stop this node, or set --snapshot-url to a copy of the backup store"),
    FencedWithWrites => Command(Quarantine, "start e2d, and follow `e2d status`"),
    BackupsConflict => Command(Recover, "put the missing deltas back into the backup store"),
    EpochUnconfirmed => External("restore access to the backup store; if this disk is an old image, stop e2d first"),
    SnapshotDamaged => Command(Recover, "put an intact copy of the snapshot back into the backup store"),
    LeaderUnsupervised => Command(TakeOver, "start e2d on the leader's node"),
    MemberUnreachable => Command(Remove, "start the member, or wait for its automatic removal"),
    Paused => Command(Resume, "start e2d, then run `e2d resume`"),
    HoldActive => Command(Release, "start e2d, then run `e2d release`"),
    ImportRequired => Command(Import, "set --snapshot-url to an empty backup store"),
    DataDirInaccessible InsufficientDiskSpace StateWriteFailed QuarantineFailed DefragFailed EtcdStopFailed =>
        External("free disk space, or fix the mount and permissions of the data directory"),
    StoreUnreachable StoreAccessDenied StoreInvalid LineageWriteFailed PruneFailed InstanceLookupFailed =>
        External("fix the access or configuration problem that `e2d doctor` reports"),
    RestoreFailed EtcdStartFailed ImportFailed SnapshotFailed SnapshotVerifyFailed DrillFailed =>
        External("fix the error in the message; e2d keeps retrying"),
    StoreOwnerMismatch StoreNotShared LineageMismatch =>
        External("set --snapshot-url on every node to this cluster's own backup store"),
    LineageMissing LineageNotFound OrphanedBackups =>
        External("start a node that has its disk, or restart all nodes with --lineage or an empty --snapshot-url"),
    NoSnapshot SnapshotNotFound =>
        External("put the snapshot back into the backup store, or start a node that has its disk"),
    SnapshotUnreadable => External("give this node the snapshot's key"),
    UnexpectedData ClusterIdMismatch DiskCloned EpochConflict =>
        External("decide which data to keep; on the other nodes, stop e2d and move the data directory away"),
    DataDiverged =>
        External("wait for the resync; if no majority agrees, choose a backup with `e2d restore --cluster`"),
    NotEnoughNodes BootstrapConflict => External("start another empty node"),
    QuorumAtRisk MemberUnhealthy => External("follow `e2d status` on the node of each unhealthy member"),
    QuotaExceeded => External("delete keys, or raise --etcd-quota-bytes with a rolling restart"),
    InstanceUnreachable InstanceStopped => External("start the instance and its e2d, or terminate the instance"),
    InstanceUnverifiable => Command(Recover, "start the instance, or remove its member with `e2d members remove`"),
    AuthRollback => External("block client access before you restore with --allow-auth-rollback"),
    EtcdAuthEnabled AuthCredentialsMissing =>
        External("give e2d credentials for etcd with --etcd-password-file or --etcd-cert-auth"),
    NodeDrained => Command(Undrain, "shut this node down"),
    UpgradeInProgress UpgradeBlocked UpgradeStepFailed ResizeInProgress DrainTransferFailed => Automatic,
    UpgradeHalted => Command(Abort, "start e2d, then run `e2d upgrade --abort --yes`"),
    EtcdVersionMissing EtcdVersionIncompatible => External("install the etcd version that the message names"),
    UpgradeUnsupported ResizeInvalid ResizeBlocked ResizeNeedsSpares => NotInStatus,
    DataDirWrongOwner DataTooNew DataMismatch StoreNotConfigured RecoveryNotNeeded NoLeader NotLeader
    NoTransferTarget MemberAlive MemberNotFound StartupRefused => NotInStatus,
}

remedies! { of_runtime, crate::code::Code;
    NoSpaceAlarm BackupUnrestorable => Automatic,
    EtcdCrashLoop => Command(Recover, "fix the error in the message or in e2d/etcd.log; e2d keeps restarting etcd"),
    LifecycleRuleDangerous LifecycleRulesUnreadable DiscoveryFailed LifecycleHookFailed =>
        External("fix the access or configuration problem that `e2d doctor` reports"),
    PeerCertificateRejected => External(
        "reissue that peer certificate from the cluster's CA with `e2d pki gencerts --hosts`, listing every address \
         that its node listens on or connects from; no restart is needed"
    ),
    DataDiskMissing => External("mount the data disk"),
    StateFileUnreadable => External("fix the disk or its permissions, or upgrade e2d"),
    InternalError ReexecFailed ListenFailed DataDirLocked EtcdBinaryUnusable EtcdArgRejected EtcdAdoptionFailed
    EtcdConfigDrift EtcdHung RestoreToolUnavailable StorePathInvalid CloudProgramFailed CertificateInvalid
    CertificateWarning CertificateRenewalFailed GossipKeyInvalid GossipPublishFailed BackupKeyInvalid InvalidRequest
    PermissionDenied TooManyRequests AdminApiFailed LeadershipTransferFailed LocalWriteFailed CleanupFailed
    SystemdNotifyFailed DeltaChainBroken DeltaUploadFailed FinalDeltaFailed FinalDeltaSkipped TooManySnapshots
    ChallengeAnswered
    RestoredAlarmDisarmed QuotaForecast AuthCredentialsInvalid AuthRecordFailed AuthChangesLost => NotInStatus,
}

remedies! { of_health, super::code::Code;
    EtcdNotServing DeltasStalled => Automatic,
    DaemonDown => External("start e2d on this node"),
    MemberUnsupervised => External("start e2d on the member's node"),
    DaemonStalled RequestFailed => External("check the disk, then restart e2d"),
    SocketAccessDenied => External("run this command as root or as the daemon's user"),
    StoreUnknown => External("pass the daemon's --config"),
    MembersMissing => External("start a replacement node, unless one is already joining"),
    CorruptAlarmStuck => Command(Disarm, "run the same etcd release on every member"),
    RestoreAbandoned => Command(RetryRestore, "start the missing nodes, or empty ones"),
    CertificateExpiring CertificateExpired =>
        External("renew the certificate with `e2d pki renew`, where its CA key is"),
    CertificateNotYetValid =>
        External("correct the clock; if it is right, run `e2d pki renew` where the CA key is"),
    RequestSuperseded PeerUnreachable PeerTooOld RequestTimedOut ClientCertificateMissing ConfigWarning =>
        NotInStatus,
}
