//! Reason codes of the daemon's runtime. The codes of waits, refusals and failed actions are in the core.
//!
//! `e2d/runtime/src/codes.toml` has the meaning of each code, and what to do about it.

pub(crate) mod remedy;

use std::fmt;

/// The stable name of a startup failure, a denied request, a degraded condition or a logged failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Code {
    EtcdCrashLoop,
    LifecycleRuleDangerous,
    LifecycleRulesUnreadable,
    DiscoveryFailed,
    LifecycleHookFailed,
    InternalError,
    ReexecFailed,
    ListenFailed,
    DataDirLocked,
    DataDiskMissing,
    StateFileUnreadable,
    EtcdBinaryUnusable,
    EtcdArgRejected,
    EtcdAdoptionFailed,
    EtcdConfigDrift,
    EtcdHung,
    RestoreToolUnavailable,
    StorePathInvalid,
    StoreOfSupervisor,
    StoreOfOtherCluster,
    StoreNotUsable,
    CloudProgramFailed,
    CertificateInvalid,
    CertificateWarning,
    CertificateRenewalFailed,
    PeerCertificateRejected,
    GossipKeyInvalid,
    GossipPublishFailed,
    BackupKeyInvalid,
    AuthCredentialsInvalid,
    AuthRecordFailed,
    AuthChangesLost,
    InvalidRequest,
    PermissionDenied,
    TooManyRequests,
    AdminApiFailed,
    LeadershipTransferFailed,
    LocalWriteFailed,
    CleanupFailed,
    SystemdNotifyFailed,
    DeltaChainBroken,
    DeltaUploadFailed,
    FinalDeltaFailed,
    FinalDeltaSkipped,
    TooManySnapshots,
    RestoredAlarmDisarmed,
    QuotaForecast,
    NoSpaceAlarm,
    BackupUnrestorable,
    ChallengeAnswered,
    KeyRequestFailed,
    SourceAuthFailed,
    SourceClustersDiffer,
    SourceFull,
    SourceMembersDisagree,
    SourceNoLeader,
    SourcePermissionDenied,
    SourceTlsFailed,
    SourceUnreachable,
    SourceUnsupported,
    WritesNotAllowed,
    ReplicaRefused,
    ReplicaFailed,
    ReplicaLagging,
    BackupsIncomplete,
    BackupsAhead,
    BackupAuditFailed,
    AgentUnsupported,
    BackupKeyChanged,
    ContinuityLost,
    NotBackupWriter,
    BackupSettingsDiffer,
    RestoreFromIgnored,
    WritesNotBackedUp,
    ConfigInvalid,
    HostAddressUnknown,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
