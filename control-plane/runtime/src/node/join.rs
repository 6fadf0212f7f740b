//! Converges a machine to a [`Worker`], with the planner and the changes of [`crate::node::boot`].

mod capacity;
mod verify;
mod worker;

pub use capacity::max_pods;
pub use worker::{Credential, Worker};

use crate::code::Code;
use crate::node::boot::{self, Cause, Change, apply, observe, plan};
use crate::node::controller::host::RESOLVERS;
use crate::node::tree::{self, CurrentUser};
use crate::node::{probe, session_manager, systemd};
use anyhow::{Result, ensure};
use camino::Utf8Path;
use e2d_terminal::exit::Exit;
use std::time::Duration;

/// A file that only boot writes.
const CONTROLLER_MARKER: &str = "etc/kubernetes/kube-apiserver.env";

/// The inputs of one join.
pub struct Join<'a> {
    pub worker: &'a Worker,
    /// The directory to write under. Unless it is `/`, only files are written.
    pub root: &'a Utf8Path,
    /// Whether to report the changes without applying them.
    pub is_dry_run: bool,
    /// The limit for each wait for the API server.
    pub timeout: Duration,
}

impl Join<'_> {
    /// Configures the worker. Appends each change to `changes`, so that the caller can also report them after a
    /// failure.
    pub async fn run(&self, changes: &mut Vec<Change>) -> Result<()> {
        self.check_machine()?;
        let is_live = self.root == "/" && !self.is_dry_run;
        // The SSM agent comes first, so that an operator can log in to a worker that fails to join.
        if self.root == "/" && self.worker.cluster.session_manager {
            self.apply(session_manager::changes().await, changes).await.map_err(failure)?;
        }
        if is_live {
            verify::credential(self.worker, self.timeout).await?;
        }
        self.converge(changes).await.map_err(failure)?;
        if is_live {
            verify::registration(self.worker, self.timeout).await?;
        }
        Ok(())
    }

    /// Refuses a controller, and a worker of another cluster.
    fn check_machine(&self) -> Result<()> {
        let marker = self.root.join(CONTROLLER_MARKER);
        let message = format!("this machine is a controller ({marker} exists); run join on another machine");
        ensure!(!marker.exists(), Code::InvalidWorkerConfig.error(message).exit(Exit::BadConfiguration));
        let path = self.root.join(worker::CA);
        let installed = std::fs::read_to_string(&path).ok();
        let message = format!("{path} holds another CA; to change clusters, delete it and /var/lib/kubelet/pki");
        Ok(plan::check_ca(&path, &self.worker.ca, installed.as_deref())
            .map_err(|_| Code::ClusterCaMismatch.error(message))?)
    }

    /// Brings this worker's files, hostname, DNS resolvers and services up to date, in that order. Under a root other
    /// than `/`, handles only the files.
    ///
    /// Appends each change to `changes`, so that the caller can report them even after an error. A dry run appends them
    /// without applying them.
    async fn converge(&self, changes: &mut Vec<Change>) -> Result<(), Cause> {
        let Self { worker, root, .. } = self;
        for file in worker.files() {
            let difference = tree::diff(root, &file, &CurrentUser);
            let difference = difference.map_err(|source| Cause::File { path: root.join(&file.path), source })?;
            self.apply(plan::file(&file, difference), changes).await?;
        }

        let is_host_root = *root == "/";
        if !is_host_root {
            return Ok(());
        }

        self.apply(plan::hostname(&worker.machine.node, &observe::hostname()), changes).await?;
        for name in RESOLVERS {
            let unit = systemd::observe(name).await?;
            let config_age = observe::resolver_config_age(root, &worker.resolver_files());
            self.apply(plan::resolver(name, &unit, config_age), changes).await?;
        }

        // A dry run has not written the configuration that this would check.
        if !self.is_dry_run {
            boot::check_containerd(&worker.cluster, root).await?;
        }
        for service in worker.services() {
            let unit = systemd::observe(service.name).await?;
            let is_ready = probe::is_ready(&service.ready, &root.join(worker::CA)).await;
            self.apply(plan::service(&service, &unit, is_ready)?, changes).await?;
        }

        Ok(())
    }

    async fn apply(&self, planned: impl IntoIterator<Item = Change>, changes: &mut Vec<Change>) -> Result<(), Cause> {
        for change in planned {
            if !self.is_dry_run {
                apply::host_change(self.root, &CurrentUser, &change).await?;
            }
            changes.push(change);
        }
        Ok(())
    }
}

fn failure(cause: Cause) -> anyhow::Error {
    let context = cause.code().error("cannot configure this worker").hint("fix the cause and rerun join");
    anyhow::Error::new(cause).context(context)
}
