//! Reason codes of health checks and of the commands that call the daemon.
//!
//! `e2d/runtime/src/codes.toml` has the meaning of each code, and what to do about it.

use std::fmt;

/// A stable reason code. Never rename or remove one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    DaemonDown,
    DaemonStalled,
    SocketAccessDenied,
    RequestFailed,
    RequestSuperseded,
    PeerUnreachable,
    PeerTooOld,
    RequestTimedOut,
    EtcdNotServing,
    MemberUnsupervised,
    MembersMissing,
    NameUnconfirmed,
    NodeOfOtherCluster,
    BranchRecordMissing,
    CopyCheckPending,
    OtherHistoryLive,
    RestoreAbandoned,
    CorruptAlarmStuck,
    DeltasStalled,
    StoreUnknown,
    StoreInDataDir,
    CertificateExpiring,
    CertificateExpired,
    CertificateNotYetValid,
    ClientCertificateMissing,
    ConfigWarning,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
