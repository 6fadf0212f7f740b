//! Stable reason codes for add-on failures. `docs/troubleshooting.md` has a row for each.

use std::fmt;

/// The reason an add-on operation failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// A value in the cluster file or facts file is invalid or missing.
    AddonConfigInvalid,
    /// The kubeconfig is unusable, or its user lacks permission.
    AddonAccessDenied,
    /// The API server is unreachable or unavailable.
    AddonApiUnreachable,
    /// The API server rejected an object.
    AddonObjectRejected,
    /// Another tool owns a field or a Helm release.
    AddonConflict,
    /// The inventory belongs to another cluster or tool.
    AddonInventoryMismatch,
    /// An object is missing or not ready.
    AddonNotReady,
    /// A prune was not confirmed.
    AddonPruneUnconfirmed,
    /// A serving certificate could not be generated.
    AddonCertificateFailed,
    /// The helm binary is missing or unsupported.
    HelmUnavailable,
    /// A helm command failed.
    HelmFailed,
    /// Another operation on the release may be running.
    HelmReleaseBusy,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
