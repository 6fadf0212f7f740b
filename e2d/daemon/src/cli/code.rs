//! Reason codes of command failures. Conditions that the daemon also reports use its codes.

pub(super) use crate::code::Code as RunCode;
pub(super) use e2d_core::base::code::Code as CoreCode;

use super::exit::Failure;
use std::error::Error;
use std::fmt;

/// A stable reason code. `Display` prints the variant's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Code {
    /// A flag, environment variable or configuration file value is invalid or unsupported.
    ConfigInvalid,
    /// This host's address cannot be detected from the default route.
    HostAddressUnknown,
    /// The configuration does not use AWS, so there is no IAM policy to generate.
    AwsNotConfigured,
    /// At least one `e2d doctor` check failed.
    ChecksFailed,
    /// The command printed a preview and changed nothing.
    ConfirmationRequired,
    /// The command received SIGINT or SIGTERM.
    Interrupted,
    /// This binary cannot parse the daemon's backup store URL.
    StoreUnsupported,
    /// The import target already has an e2d lineage or snapshots.
    StoreNotEmpty,
    /// The ID prefix matches several snapshots, or `newest` matches several clusters.
    SnapshotAmbiguous,
    /// The backup store has no verified snapshot that `newest` can select.
    NoVerifiedSnapshot,
    /// The backups do not cover the requested time or revision.
    RestorePointUnavailable,
    /// A clock step in the backups hides which revision the requested time means.
    RestoreTimeAmbiguous,
    /// `e2d restore --into` names the node's own data directory, where e2d could not run on the copy.
    RestoreIntoDataDir,
    /// The export file exists, or the restore directory is not empty.
    DestinationExists,
    /// Downloading or writing an exported snapshot failed.
    ExportFailed,
    /// A manual restore drill could not finish, so the backup is untested.
    DrillAborted,
    /// The command needs a backup master key, and none is configured.
    MasterKeyRequired,
    /// Some data keys were not re-encrypted with the new master key.
    RewrapIncomplete,
    /// `e2d pki init` found an existing CA.
    CaExists,
    /// The CA certificate or key is missing or invalid.
    CaUnusable,
    /// A CA rotation step failed or was run out of order.
    CaRotationFailed,
    /// A CA or certificate could not be issued.
    CertificateIssueFailed,
    /// The given paths contain no certificates or keys.
    CertificateNotFound,
    /// `e2d pki verify` found invalid or expiring certificates, or unsafe key permissions.
    CertificateCheckFailed,
    /// The directory lacks a cluster secret, or the backup store has no secrets backup.
    SecretsNotFound,
    /// A secret file or the secrets backup cannot be read or decrypted.
    SecretsUnreadable,
    /// The secrets backup does not match the files already in the directory.
    SecretsMismatch,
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
