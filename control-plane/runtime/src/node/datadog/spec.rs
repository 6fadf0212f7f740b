//! The settings that `boot` and `join` pass to `control-plane datadog`.

use crate::cluster::ClusterFile;
use crate::cluster::machine::Machine;
use crate::node::controller::Controller;
use crate::node::join::Worker;
use crate::node::tree::File;
use anyhow::{Context, Result};
use camino::Utf8PathBuf;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// While this file exists, `control-plane` owns the agent's configuration.
pub(super) const PATH: &str = "etc/kubernetes/datadog.json";

/// One machine's Datadog settings, without secrets.
#[derive(Serialize, Deserialize)]
pub struct Spec {
    /// The store that holds the keys: `ssm:/PATH` or a directory.
    pub secrets: String,
    pub machine: Machine,
    pub(super) cluster: String,
    pub(super) site: String,
    /// The API server's URL.
    pub(super) server: String,
    pub(super) role: Role,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Role {
    Controller { forward_audit_logs: bool },
    Worker { kubelet_kubeconfig: Utf8PathBuf },
}

impl Spec {
    /// Returns `None` if Datadog is disabled.
    pub fn controller(file: &ClusterFile, controller: &Controller) -> Option<Self> {
        Some(Self {
            secrets: file.datadog_secrets(&controller.cluster)?,
            machine: controller.machine.clone(),
            cluster: controller.name.clone(),
            site: controller.cluster.addons.datadog_site.clone(),
            server: controller.local_api_url(),
            role: Role::Controller { forward_audit_logs: controller.cluster.dd_forward_audit_logs },
        })
    }

    /// Returns `None` if Datadog is disabled.
    pub fn worker(file: &ClusterFile, worker: &Worker) -> Option<Self> {
        let kubelet_kubeconfig =
            worker.issued_kubeconfig().unwrap_or_else(|| "/etc/kubernetes/kubelet/kubeconfig.yaml".into());
        Some(Self {
            secrets: file.datadog_secrets(&worker.cluster)?,
            machine: worker.machine.clone(),
            cluster: worker.cluster_name.clone(),
            site: worker.cluster.addons.datadog_site.clone(),
            server: worker.server.clone(),
            role: Role::Worker { kubelet_kubeconfig },
        })
    }

    /// Reads this machine's spec.
    pub fn read() -> Result<Self> {
        let read = || anyhow::Ok(serde_json::from_slice(&std::fs::read(format!("/{PATH}"))?)?);
        read().with_context(|| format!("cannot load /{PATH}, which `boot` and `join` write if Datadog is enabled"))
    }

    pub(super) fn file(&self) -> File {
        File::public(PATH, format!("{:#}\n", json!(self)))
    }

    pub(super) fn is_controller(&self) -> bool {
        matches!(self.role, Role::Controller { .. })
    }

    pub(super) fn forwards_audit_logs(&self) -> bool {
        matches!(self.role, Role::Controller { forward_audit_logs: true })
    }
}
