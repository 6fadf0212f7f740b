//! The typed changes that make up a boot plan.
//!
//! `Display` is the line that `control-plane boot` prints. Neither it nor `Debug` shows file contents.

use crate::node::registration::Update;
use crate::node::service::Service;
use crate::node::tree::{Difference, File};
use camino::Utf8PathBuf;
use e2d_pki::cluster::{Component, DesiredCertificate};
use e2d_pki::{Owner, issue};
use std::fmt;

/// One change to the machine or the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Change {
    /// Write a file with its owner and mode.
    WriteFile(File, Difference),
    /// Set the running kernel's hostname.
    SetHostname(String),
    /// Restart a DNS resolver, without waiting for it.
    RestartResolver(&'static str),
    /// Issue a certificate, or finish an interrupted replacement.
    IssueCertificate(Box<DesiredCertificate>, issue::Action),
    /// Make a component's user the owner of its private key.
    ChownKey(Utf8PathBuf, Component, Owner),
    /// Enable a systemd unit.
    EnableUnit(&'static str),
    /// Start a systemd timer.
    StartTimer(&'static str),
    /// Start a systemd service, without waiting for it.
    StartUnit(&'static str),
    /// Act on a component, then wait until it is ready.
    Service {
        /// The component.
        service: Box<Service>,
        /// What to do before waiting.
        action: ServiceAction,
        /// The unit's restart count when it was observed: the baseline for detecting a crash loop.
        restarts: u32,
    },
    /// Create or update a Kubernetes object.
    Api(Update),
}

/// What a component needs in order to become ready with its current configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceAction {
    /// Start it.
    Start,
    /// Restart it.
    Restart {
        /// Why the running process is outdated.
        reason: RestartReason,
        /// The outdated process, whose readiness does not count.
        pid: u32,
        /// Whether to coordinate with the other controllers first; see [`crate::node::restart`].
        needs_lock: bool,
    },
    /// Only wait: it is running and up to date.
    Wait,
}

/// Why a running component is outdated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestartReason {
    /// Its arguments, environment or configuration files changed.
    ConfigurationChanged,
    /// Its binary, or that of a child process, was replaced on disk.
    BinaryReplaced,
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::WriteFile(file, Difference::Missing) => write!(f, "create /{}", file.path),
            Self::WriteFile(file, difference) => write!(f, "update /{} ({difference})", file.path),
            Self::SetHostname(name) => write!(f, "set hostname to {name}"),
            Self::RestartResolver(name) => write!(f, "restart {name} ({})", RestartReason::ConfigurationChanged),
            Self::IssueCertificate(_, action) => write!(f, "{action}"),
            Self::ChownKey(path, program, _) => write!(f, "set owner of {path} to {}", program.user()),
            Self::EnableUnit(name) => write!(f, "enable {name}"),
            Self::StartTimer(name) | Self::StartUnit(name) => write!(f, "start {name}"),
            Self::Service { service, action, .. } => match action {
                ServiceAction::Start => write!(f, "start {}", service.name),
                ServiceAction::Restart { reason, .. } => write!(f, "restart {} ({reason})", service.name),
                ServiceAction::Wait => write!(f, "wait for {} to become ready", service.name),
            },
            Self::Api(update) => write!(f, "{update}"),
        }
    }
}

impl fmt::Display for RestartReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::ConfigurationChanged => "configuration changed",
            Self::BinaryReplaced => "binary replaced",
        })
    }
}
