//! Released paths and signatures of items that have since moved or changed. Nothing in this crate uses them.

use crate::node::boot::plan::{node_labels, rbac};
use crate::node::boot::{Boot, BootError, Change, Step};
use crate::node::controller::Controller;
use crate::node::registration::{Registrar, RegistrationError};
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

mod methods {
    use crate::cli::Cli;
    use crate::cluster::machine::Machine;
    use crate::local::state_dir::ClusterStatus;
    use crate::local::state_dir::ComponentStatus;
    use crate::local::state_dir::Options;
    use crate::local::state_dir::StateDir;
    use crate::node::controller::Controller;
    use crate::node::controller::SharedSecrets;
    use crate::node::service::Service;
    use camino::Utf8PathBuf;
    use control_plane_aws::Identity;
    use e2d_pki::Ca;
    use e2d_pki::CaError;
    use e2d_pki::cluster::ClusterCa;
    use e2d_terminal::exit::Failure;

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

    #[doc(hidden)]
    impl SharedSecrets {
        pub fn authority(&self, trust: ClusterCa) -> Result<Ca, CaError> {
            self.ca(trust)
        }
    }

    #[doc(hidden)]
    impl ClusterStatus {
        pub fn programs(&self) -> impl Iterator<Item = (u8, &ComponentStatus)> {
            self.components()
        }
    }

    #[doc(hidden)]
    impl StateDir {
        #[must_use]
        pub fn vault(&self) -> Utf8PathBuf {
            self.secret_store()
        }

        #[must_use]
        pub fn death(&self, number: u8) -> Utf8PathBuf {
            self.kill_request(number)
        }

        pub fn setting(&self) -> anyhow::Result<Options> {
            self.options()
        }
    }

    #[doc(hidden)]
    impl Machine {
        #[must_use]
        pub fn of(identity: Identity, tag_namespace: &str, tag_separator: &str) -> Self {
            Self::from_ec2(identity, tag_namespace, tag_separator)
        }
    }

    #[doc(hidden)]
    impl Service {
        #[must_use]
        pub fn told(&self) -> Vec<(String, String)> {
            self.unit_environment()
        }
    }
}
