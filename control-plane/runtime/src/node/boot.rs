//! Converges a machine to its [`Controller`]: observe, plan, apply.
//!
//! Each [`Step`] manages a list of resources. For each in turn, `observe` reads its state, `plan` derives typed
//! [`Change`]s without IO, and `apply` performs them. A resource is observed only after the previous one has converged,
//! which can take minutes.
//!
//! Boot keeps no record of its progress. An interrupted boot resumes when run again, a boot of a converged machine
//! changes nothing, and the first failure stops it.

pub(crate) mod apply;
mod change;
mod containerd;
mod error;
pub(crate) mod observe;
pub(crate) mod plan;

pub use change::{Change, RestartReason, ServiceAction};
pub(crate) use containerd::check_containerd;
pub use error::{BootError, Cause};

use crate::code::Code;
use crate::node::controller::{CONFIG_DIR, Controller};
use crate::node::registration::{Registrar, RegistrationError};
use crate::node::restart::RestartLock;
use crate::node::tree::Owners;
use crate::node::{session_manager, systemd};
use crate::support::progress::Progress;
use camino::{Utf8Path, Utf8PathBuf};
use clap::ValueEnum;
use e2d_pki::cluster::ClusterCa;
use jiff::Timestamp;
use plan::Resource;
use std::fmt;
use std::time::Duration;

/// How long a ready kubelet may take to register its Node.
const NODE_TIMEOUT: Duration = Duration::from_mins(1);

/// A phase of boot, in execution order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Step {
    /// Install the cluster's CAs and shared keys.
    Secrets,
    /// Issue this machine's certificates.
    Certificates,
    /// Write configuration files and set the hostname.
    Files,
    /// Enable and start each component, and wait until it is ready.
    #[value(name = "components", alias = "programs")]
    Programs,
    /// Apply the components' RBAC roles and bindings.
    #[value(name = "rbac", alias = "rights")]
    Rights,
    /// Label this machine's Node as a control plane node.
    Node,
}

impl Step {
    /// All steps, in order.
    pub const ALL: [Self; 6] =
        [Self::Secrets, Self::Certificates, Self::Files, Self::Programs, Self::Rights, Self::Node];
    /// The steps that only write files, and so can prepare another machine's disk.
    pub const DISK: [Self; 3] = [Self::Secrets, Self::Certificates, Self::Files];
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Secrets => "secrets",
            Self::Certificates => "certificates",
            Self::Files => "files",
            Self::Programs => "components",
            Self::Rights => "rbac",
            Self::Node => "node",
        })
    }
}

/// The inputs of one boot.
pub struct Boot<'a> {
    /// The desired state.
    pub controller: &'a Controller,
    /// The directory to write under: `/` for the running machine.
    pub root: &'a Utf8Path,
    /// The owner of each component's files.
    pub owners: &'a dyn Owners,
}

impl Boot<'_> {
    /// Returns the changes that a step would make, without making them.
    pub async fn preview(&self, step: Step, now: Timestamp) -> Result<Vec<Change>, BootError> {
        let mut changes = Vec::new();
        for resource in plan::resources(self.controller, self.root, step) {
            changes.extend(self.changes(&resource, now).await.map_err(|source| BootError { step, source })?);
        }
        Ok(changes)
    }

    /// Runs a step and returns the changes it made. Waits are reported on standard error.
    pub async fn run(&self, step: Step, now: Timestamp) -> Result<Vec<Change>, BootError> {
        let step_error = |source| BootError { step, source };
        let ca = self.ca_path(ClusterCa::Kubernetes);
        let mut lock = RestartLock::new(self.controller, self.root, &ca);
        let mut applied = Vec::new();
        for resource in plan::resources(self.controller, self.root, step) {
            for change in self.changes_once_registered(&resource, now).await.map_err(step_error)? {
                apply::change(self, &change, &mut lock, now).await.map_err(step_error)?;
                applied.push(change);
            }
        }
        // After a failure the Lease stays held, which keeps the change from reaching the other controllers.
        if step == Step::Programs {
            lock.release().await;
        }
        Ok(applied)
    }

    /// Observes one resource of this controller, and returns the changes that it needs, without applying them.
    ///
    /// An empty list means that it is up to date. The CA and the containerd configuration are only checked: they yield
    /// an error or no changes.
    async fn changes(&self, resource: &Resource, now: Timestamp) -> Result<Vec<Change>, Cause> {
        let node = &self.controller.machine.node;
        Ok(match resource {
            Resource::Ca { trust, bundle } => {
                plan::check_ca(&self.ca_path(*trust), bundle, observe::ca_bundle(self, *trust).as_deref())?;
                Vec::new()
            }
            Resource::File(file) => Vec::from_iter(plan::file(file, observe::file(self, file)?)),
            Resource::Hostname => Vec::from_iter(plan::hostname(node, &observe::hostname())),
            Resource::Resolver(name) => {
                let unit = systemd::observe(name).await?;
                let config_age = observe::resolver_config_age(self.root, &self.controller.resolver_files());
                Vec::from_iter(plan::resolver(name, &unit, config_age))
            }
            Resource::SessionManager => session_manager::changes().await,
            Resource::Certificate(wanted) => {
                let (ca, existing) = observe::certificate(self, wanted)?;
                plan::certificate(wanted, &existing, &ca, now)?
            }
            Resource::KeyOwner { path, program } => {
                Vec::from_iter(plan::key_owner(path, *program, self.owners.of(*program), observe::owner(path)))
            }
            Resource::ContainerdConfig => {
                check_containerd(&self.controller.cluster, self.root).await?;
                Vec::new()
            }
            Resource::Timer(name) => plan::timer(name, &systemd::observe(name).await?)?,
            Resource::Service(service) => {
                let state = systemd::observe(service.name).await?;
                plan::service(service, &state, observe::is_ready(self, service).await)?
            }
            Resource::Rbac => plan::rbac(self.registrar(now).await?.observe_rbac().await?),
            Resource::NodeLabels => {
                let labels = self.registrar(now).await?.observe_labels(node).await?;
                Vec::from_iter(plan::node_labels(node, self.controller.labels(), &labels))
            }
        })
    }

    /// Like [`Self::changes`], but gives the kubelet time to register a missing Node.
    async fn changes_once_registered(&self, resource: &Resource, now: Timestamp) -> Result<Vec<Change>, Cause> {
        let mut progress = Progress::start();
        loop {
            match self.changes(resource, now).await {
                Err(Cause::Registration(RegistrationError::NoNode(node))) if progress.elapsed() < NODE_TIMEOUT => {
                    let message = format!("waiting for the kubelet to register Node {node}");
                    progress.report(Code::NodeNotRegistered, &message);
                }
                outcome => return outcome,
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    async fn registrar(&self, now: Timestamp) -> Result<Registrar, RegistrationError> {
        Registrar::new(self.controller, self.root, now).await
    }

    fn config_dir(&self) -> Utf8PathBuf {
        self.root.join(CONFIG_DIR)
    }

    fn ca_path(&self, trust: ClusterCa) -> Utf8PathBuf {
        trust.files(&self.config_dir()).certificate
    }
}
