//! Released methods that have since been renamed or replaced. Nothing in this crate uses them.
//!
//! The package `control-plane` cannot add methods to the types that it re-exports, so they are here.

use crate::cluster::machine::Machine;
use crate::local::state_dir::{ClusterStatus, ComponentStatus, Options, StateDir};
use crate::node::boot::Change;
use crate::node::boot::plan::{node_labels, rbac};
use crate::node::controller::{Controller, SharedSecrets};
use crate::node::registration::{Registrar, RegistrationError};
use crate::node::service::Service;
use camino::Utf8PathBuf;
use control_plane_aws::Identity;
use e2d_pki::cluster::ClusterCa;
use e2d_pki::{Ca, CaError};

impl Registrar {
    /// Describes the changes of the RBAC step, and makes them if `apply` is set.
    pub async fn rights(&self, apply: bool) -> Result<Vec<String>, RegistrationError> {
        self.apply_if(apply, &rbac(self.observe_rbac().await?)).await
    }

    /// Describes the changes of the Node step, and makes them if `apply` is set.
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
        Ok(changes.iter().map(Change::to_string).collect())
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
