//! Boot failures and their reason codes.

use super::Step;
use crate::code::Code;
use crate::node::registration::RegistrationError;
use crate::node::systemd::UnitError;
use camino::Utf8PathBuf;
use e2d_pki::LoadError;
use e2d_pki::issue::{IssueError, Verdict};
use std::io;

/// A failed boot. Earlier changes stay applied, and it is safe to retry.
#[derive(Debug, thiserror::Error)]
#[error("step {step} failed")]
pub struct BootError {
    pub step: Step,
    pub source: Cause,
}

/// Why a step failed.
#[derive(Debug, thiserror::Error)]
pub enum Cause {
    /// A CA cannot be loaded.
    #[error(transparent)]
    Authority(#[from] LoadError),
    /// A certificate could not be issued.
    #[error(transparent)]
    Issue(#[from] IssueError),
    /// A certificate's path holds a file that must not be overwritten.
    #[error("cannot replace a certificate ({0}); delete the file if it is no longer needed")]
    NotIssued(Verdict),
    /// A certificate is needed, but its CA is expired or not yet valid.
    #[error("certificate {0}; check the clock, or rotate the CA")]
    CaNotValid(Verdict),
    /// A component did not become ready.
    #[error(transparent)]
    Unit(#[from] UnitError),
    /// RBAC objects or Node labels could not be applied.
    #[error(transparent)]
    Registration(#[from] RegistrationError),
    /// The installed CA is not in the secret store: the store belongs to another cluster, or this machine missed a CA
    /// rotation.
    #[error(
        "{0} does not match the CA in the secret store; check --secrets, or delete the file if this machine missed a CA rotation"
    )]
    Stranger(Utf8PathBuf),
    /// containerd is missing, or rejects its configuration.
    #[error("`containerd config dump` failed: {0}; check that containerd is installed, and /etc/containerd/conf.d")]
    ContainerdConfigUnreadable(String),
    /// A drop-in erases these containerd settings.
    #[error(
        "containerd's effective configuration lacks {0}; a drop-in replaces a plugin's whole section in containerd 1.x, so copy the CRI settings from /etc/containerd/config.toml into your file in /etc/containerd/conf.d"
    )]
    ContainerdConfigOverridden(String),
    /// A file cannot be read or written.
    #[error("cannot read or update {path}")]
    File { path: Utf8PathBuf, source: io::Error },
}

impl Cause {
    /// Returns the reason code.
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::Authority(_) | Self::CaNotValid(_) => Code::InvalidClusterCa,
            Self::Issue(_) => Code::CertificateNotIssued,
            Self::NotIssued(_) => Code::CertificatePathConflict,
            Self::Unit(error) => error.code(),
            Self::Registration(error) => error.code(),
            Self::Stranger(_) => Code::ClusterCaMismatch,
            Self::ContainerdConfigUnreadable(_) | Self::ContainerdConfigOverridden(_) => Code::InvalidContainerdConfig,
            Self::File { .. } => Code::SystemError,
        }
    }
}
