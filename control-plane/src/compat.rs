//! Released paths and signatures of items that have since moved or changed. Nothing in this crate uses them.

/// Former name of [`crate::restart`].
pub mod turn {
    pub use crate::restart::NotYet;
}

/// Former name of [`crate::systemd`].
pub mod units {
    pub use crate::systemd::{UnitError, children};
}

/// Former name of [`crate::local::supervisor`].
pub mod tend {
    pub use crate::local::supervisor::run;
}

/// Former name of [`crate::local::commands`].
pub mod verbs {
    pub use crate::local::commands::{delete, down, is_running as is_tended, kill, pause, up, write_kubeconfig};
}

pub use crate::tree::diff as plan;
