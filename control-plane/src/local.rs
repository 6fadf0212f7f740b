//! A development control plane on one machine.

/// Starts, stops and deletes the control plane.
pub mod commands {
    pub use control_plane_runtime::local::commands::{delete, down, is_running, kill, pause, up, write_kubeconfig};
}

/// The files through which commands and the supervisor communicate.
pub mod state_dir {
    pub use control_plane_runtime::local::state_dir::{
        ClusterStatus, ComponentStatus, ControllerStatus, DESIRED_STATE_FILE, DesiredState, OPTIONS_FILE, Options,
        STATUS_FILE, StateDir,
    };
}

/// The process that stands in for systemd and the cloud.
pub mod supervisor {
    pub use control_plane_runtime::local::supervisor::run;
}

#[doc(hidden)]
pub use crate::compat::{tend, verbs};

#[doc(hidden)]
pub use crate::compat::local::*;
