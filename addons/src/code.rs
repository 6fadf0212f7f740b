//! Stable reason codes for add-on failures.
//!
//! `control-plane/runtime/src/codes.toml` has the meaning of each code, and what to do about it.

use std::fmt;

/// The reason an add-on operation failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    AddonConfigInvalid,
    AddonAccessDenied,
    AddonApiUnreachable,
    AddonObjectRejected,
    AddonConflict,
    AddonInventoryMismatch,
    AddonNotReady,
    AddonPruneUnconfirmed,
    AddonCertificateFailed,
    HelmUnavailable,
    HelmFailed,
    HelmReleaseBusy,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
