//! Reason codes of command failures. Conditions that the daemon also reports use its codes.
//!
//! `e2d/runtime/src/codes.toml` has the meaning of each code, and what to do about it.

pub(super) use e2d_core::base::code::Code as CoreCode;
pub(super) use e2d_runtime::code::Code as RunCode;

use super::exit::Failure;
use std::error::Error;
use std::fmt;

/// A stable reason code. `Display` prints the variant's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Code {
    AwsNotConfigured,
    ChecksFailed,
    ServiceUnknown,
    ConfirmationRequired,
    Interrupted,
    StoreUnsupported,
    StoreNotEmpty,
    SnapshotAmbiguous,
    NoVerifiedSnapshot,
    RestorePointUnavailable,
    RestoreTimeAmbiguous,
    RevisionAmbiguous,
    EpochUnavailable,
    BranchUnavailable,
    OldVersionsUnavailable,
    RestoreIntoDataDir,
    KeyNotFound,
    KeyRestoreRefused,
    KeyConflict,
    DestinationExists,
    ExportFailed,
    DrillAborted,
    MasterKeyRequired,
    RewrapIncomplete,
    CaExists,
    CaUnusable,
    CaRotationFailed,
    CertificateIssueFailed,
    CertificateNotFound,
    CertificateCheckFailed,
    SecretsNotFound,
    SecretsUnreadable,
    SecretsMismatch,
    KubernetesRequestFailed,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// Returns a `map_err` adapter for a failure with exit code 1, this reason code and no hint.
pub(super) fn failure<E: Error + Send + Sync + 'static>(code: impl fmt::Display) -> impl FnOnce(E) -> Failure {
    move |error| Failure::failed(error).reason(code)
}
