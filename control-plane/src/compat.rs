//! Released paths and signatures of items that have since moved or changed. Nothing in this crate uses them.

use crate::cli::Cli;
use crate::node::boot::{Boot, BootError, Change, Step};
use crate::node::controller::Controller;
use crate::node::registration::{Registrar, RegistrationError};
use e2d_terminal::exit::Failure;
use jiff::Timestamp;

/// Former name of [`crate::node::restart`].
pub mod turn {
    pub use crate::node::restart::RestartTimeoutError as NotYet;
}

/// Former name of [`crate::node::systemd`].
pub mod units {
    pub use crate::node::systemd::{UnitError, children};
}

/// Former name of [`crate::local::supervisor`].
pub mod tend {
    pub use crate::local::supervisor::run;
}

/// Former name of [`crate::local::commands`].
pub mod verbs {
    pub use crate::local::commands::{delete, down, is_running as is_tended, kill, pause, up, write_kubeconfig};
}

pub use crate::node::tree::diff as plan;

impl Boot<'_> {
    /// Like [`Boot::preview`], with the changes as text.
    pub async fn plan(&self, step: Step, now: Timestamp) -> Result<Vec<String>, BootError> {
        Ok(describe(&self.preview(step, now).await?))
    }

    /// Like [`Boot::run`], with the changes as text.
    pub async fn apply(&self, step: Step, now: Timestamp) -> Result<Vec<String>, BootError> {
        Ok(describe(&self.run(step, now).await?))
    }
}

impl Registrar {
    /// Describes the changes of [`Step::Rights`], and makes them if `apply` is set.
    pub async fn rights(&self, apply: bool) -> Result<Vec<String>, RegistrationError> {
        self.0.rights(apply).await
    }

    /// Describes the changes of [`Step::Node`], and makes them if `apply` is set.
    pub async fn mark(&self, controller: &Controller, apply: bool) -> Result<Vec<String>, RegistrationError> {
        self.0.mark(&controller.to_internal(), apply).await
    }
}

fn describe(changes: &[Change]) -> Vec<String> {
    changes.iter().map(Change::to_string).collect()
}

pub use crate::cluster::machine;
pub use crate::node::{boot, probe, service, systemd};
pub mod controller {
    pub use crate::node::controller::*;
    pub use crate::node::controller::{CONFIG_DIR as FOLDER, SecretReadError as MissingSecret};
}

pub(crate) mod local {
    pub mod place {
        pub use crate::local::state_dir::*;
        pub use crate::local::state_dir::{
            ClusterStatus as Picture, ComponentStatus as ProgramPicture, ControllerStatus as ControllerPicture,
            DESIRED_STATE_FILE as ORDER, DesiredState as Order, OPTIONS_FILE as SETTING, Options as Setting,
            STATUS_FILE as PICTURE, StateDir as Place,
        };
    }
}

pub mod registration {
    pub use crate::node::registration::RBAC_MANIFESTS as RIGHTS;
    pub use crate::node::registration::*;
}

pub mod restart {
    pub use crate::node::restart::RestartTimeoutError as NotYet;
    pub use crate::node::restart::*;
}

pub mod tree {
    pub use crate::node::tree::CONFIG_DIR as FOLDER;
    pub use crate::node::tree::*;
}

#[doc(hidden)]
impl Cli {
    pub fn carry_out(self) -> Result<(), Failure> {
        self.execute()
    }
}

#[doc(hidden)]
impl Controller {
    #[must_use]
    pub fn own_api(&self) -> String {
        self.local_api_url()
    }
}
