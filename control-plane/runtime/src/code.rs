//! Stable reason codes for every wait and failure.
//!
//! `control-plane/runtime/src/codes.toml` has the meaning of each code, and what to do about it.

use serde::Deserialize;
use std::fmt;
use std::sync::LazyLock;

/// A unit test ensures that the embedded table parses.
static TABLE: LazyLock<Table> = LazyLock::new(|| toml::from_str(include_str!("codes.toml")).unwrap_or_default());

#[derive(Default, Deserialize)]
struct Table {
    section: Vec<Section>,
}

#[derive(Deserialize)]
struct Section {
    rows: Vec<Row>,
}

#[derive(Deserialize)]
struct Row {
    code: String,
    step: String,
}

/// A reason code. Scripts may match on the names, so they never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[non_exhaustive]
pub enum Code {
    InvalidClusterFile,
    SuspiciousValue,
    VolumeTooSmall,
    ClusterNotSelected,
    InvalidMachineFile,
    InstanceIdentityUnavailable,
    InvalidControllerConfig,
    SystemUserNotFound,
    SecretStoreUnavailable,
    SecretNotFound,
    SecretConflict,
    InvalidSecret,
    InvalidClusterCa,
    ClusterCaMismatch,
    CertificateNotIssued,
    CertificatePathConflict,
    UnitNotFound,
    SystemctlFailed,
    UnitArgumentsIgnored,
    ComponentCrashLooping,
    ComponentNotReady,
    ApiRequestFailed,
    NodeNotRegistered,
    InvalidWorkerConfig,
    JoinNotAuthenticated,
    KubeletCsrDenied,
    KubeletCsrPending,
    LeaderElectionFailed,
    NodeInstanceLookupFailed,
    RestartLeaseHeld,
    RestartLeaseUnavailable,
    RestartLeaseNotReleased,
    PeerApiServerNotReady,
    PeerEtcdNotReady,
    RestartWouldLoseQuorum,
    EtcdMembersUnknown,
    ApiServerWithoutEtcd,
    EtcdEpochChanged,
    InvalidContainerdConfig,
    IamAuthenticatorDisabled,
    ApiEndpointUnknown,
    KubeconfigExists,
    InvalidKubeconfig,
    StateDirectoryNotEmpty,
    LocalClusterNotFound,
    LocalClusterAlreadyRunning,
    LocalClusterNotRunning,
    ControllerCountMismatch,
    ControllerNotFound,
    ControllersStopping,
    EtcdPausing,
    E2dCommandFailed,
    ComponentBinaryNotFound,
    LocalNetworkFailed,
    LocalSupervisorFailed,
    ChecksumMismatch,
    DownloadFailed,
    PackageIncompatible,
    PackageNotFound,
    RouteConflict,
    RouteTargetUnhealthy,
    RouteUpdateFailed,
    SystemError,
    TeardownPending,
    SecurityGroupInUse,
    FinalSnapshotFailed,
    ClusterKeyUnusable,
    BucketNotManaged,
    BackupsDeleted,
    BackupsLocked,
    InstanceTypeUnavailable,
    ImageNotFound,
    HostedZoneUnusable,
    NetworkNotFound,
    StackProtected,
    StackDeleteFailed,
    StackRolledBack,
    ChangeRefused,
    ReplicaUnusable,
    RestoreSourceRefused,
    ChangeSetFailed,
    StackInProgress,
    StackOutputInvalid,
    StackLimitExceeded,
    ControllersChanged,
    TooFewZones,
    CidrOverlap,
    InvalidStackConfig,
    InvalidFactsFile,
    ClusterFileExists,
    ApiUnreachable,
    StackNotFound,
    ConfirmationRequired,
    AwsRequestFailed,
    AwsUnreachable,
    AwsThrottled,
    AwsAccessDenied,
    AwsCredentialsInvalid,
    AwsCredentialsExpired,
    AwsCredentialsMissing,
    OperationInProgress,
    OperationLockLost,
    OperationInterrupted,
    InvalidOperationRecord,
    RequestRetrying,
    StackResourceMissing,
    ControllerMissing,
    ControllerUnhealthy,
    EtcdDegraded,
    BackupNotCurrent,
    ScalingSuspended,
    VersionSkew,
    DrainPending,
    InterfaceInUse,
    GroupNotEmpty,
    RollSoaking,
    RollUnfinished,
    ClusterPaused,
    PauseRefused,
    PausedDataMissing,
    ClusterCheckFailed,
    InvalidAdvertiseConfig,
    InvalidPoolKey,
    PoolListenFailed,
    PoolUnreachable,
    PoolKeyMismatch,
    ServiceCheckFailed,
    DatadogNotConfigured,
    DnsListenFailed,
    NodeWatchFailed,
    HostDnsNotConfigured,
    InstanceTypeTooSmall,
    QuotaExceeded,
    SubnetUnusable,
    ReleaseNotFound,
    VersionUntested,
    ControllerBooting,
    QuorumLost,
    WorkerNotReady,
    TargetUnhealthy,
    SnapshotFailed,
    RestoreRefused,
    HistoryUnavailable,
    BrowseStarting,
    BrowseFailed,
    UndoRefused,
    UndoIncomplete,
    GarbageCollectorPending,
    RestorePending,
    InvalidClusterSettings,
    DiskRequestFailed,
    AddonsStarting,
    ApiTargetDraining,
    ApiTargetUnhealthy,
    ServiceTargetPending,
    AdminCaNotUpdated,
    RotationRefused,
    RotationPending,
    CredentialInUse,
    TrialRefused,
    KeyPairNotFound,
}

impl Code {
    /// Returns this code's step in the style of a hint: lowercase, and without a period. Placeholders are kept.
    pub(crate) fn step(self) -> String {
        let name = self.to_string();
        let row = TABLE.section.iter().flat_map(|section| &section.rows).find(|row| row.code == name);
        let step = row.map_or("", |row| row.step.trim_end_matches('.'));
        let (first, rest) = step.split_at_checked(1).unwrap_or(("", step));
        format!("{}{rest}", first.to_lowercase())
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn step_is_read_from_the_table() {
        assert_eq!(Code::BackupNotCurrent.step(), "run `e2d status` on the etcd leader");
    }
}
