//! Released paths and signatures of items that have since moved or changed. Nothing in this crate uses them.

use crate::boot::plan::{node_labels, rbac};
use crate::boot::{Boot, BootError, Change, Step};
use crate::controller::Controller;
use crate::registration::{Registrar, RegistrationError};
use jiff::Timestamp;

/// Former name of [`crate::restart`].
pub mod turn {
    pub use crate::restart::RestartTimeoutError;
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
        self.apply_if(apply, &rbac(self.observe_rbac().await?)).await
    }

    /// Describes the changes of [`Step::Node`], and makes them if `apply` is set.
    pub async fn mark(&self, controller: &Controller, apply: bool) -> Result<Vec<String>, RegistrationError> {
        let node = &controller.machine.node;
        let observed = self.observe_labels(node).await?;
        self.apply_if(apply, node_labels(node, controller.labels(), &observed).as_slice()).await
    }

    async fn apply_if(&self, apply: bool, changes: &[Change]) -> Result<Vec<String>, RegistrationError> {
        for change in changes {
            if apply && let Change::Api(update) = change {
                self.apply(update).await?;
            }
        }
        Ok(describe(changes))
    }
}

fn describe(changes: &[Change]) -> Vec<String> {
    changes.iter().map(Change::to_string).collect()
}
