//! Configures the machine that this runs on. Start at [`controller`], the desired state, and [`boot`], which converges
//! the machine to it.

pub mod boot;
pub mod controller;
pub mod registration;

/// Readiness probes.
pub mod probe {
    pub use control_plane_runtime::node::probe::is_ready;
}

/// Restarts components on one controller at a time.
pub mod restart {
    pub use control_plane_runtime::node::restart::RestartTimeoutError;
}

/// A component's arguments, files and readiness probe.
pub mod service {
    pub use control_plane_runtime::node::service::{Ready, Service};
}

/// Runs components as systemd units.
pub mod systemd {
    pub use control_plane_runtime::node::systemd::{UnitError, children};
}

/// Compares and writes generated files.
pub mod tree {
    pub use control_plane_runtime::node::tree::{CONFIG_DIR, Difference, File, Owners, Private, apply, diff};

    #[doc(hidden)]
    pub use crate::compat::plan;
}
