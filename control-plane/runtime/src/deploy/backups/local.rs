//! The backups of a local control plane, in its state directory.

use super::e2d::E2dCli;
use super::{LINEAGE_OBJECT, NextSteps, RECORD, Site, Waits};
use crate::deploy::operation::Lock;
use crate::local::commands;
use crate::local::state_dir::{ClusterStatus, ControllerStatus, STATUS_FILE, StateDir};
use crate::node::controller::SharedSecrets;
use crate::support::kube_client;
use anyhow::{Result, anyhow, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::secret_store::DirectorySecretStore;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{Api, ListParams};
use std::io::ErrorKind;

pub struct LocalSite<'a>(pub &'a StateDir);

impl LocalSite<'_> {
    fn status(&self) -> Result<ClusterStatus> {
        Ok(self.0.read(STATUS_FILE)?.unwrap_or_default())
    }
}

impl Site for LocalSite<'_> {
    fn command(verb: &str) -> String {
        match verb {
            "status" | "resume" => format!("control-plane local {verb}"),
            _ => format!("control-plane {verb} --local"),
        }
    }

    fn describe(&self) -> String {
        format!("the local control plane in {}", self.0.0)
    }

    fn e2d(&self) -> Result<E2dCli> {
        Ok(E2dCli::new(commands::e2d_binary(self.0)?, &self.0.backup_url(), Self::command))
    }

    async fn connect(&self) -> Result<E2dCli> {
        self.check_running().await?;
        let rank = |controller: &&ControllerStatus| {
            let e2d = controller.programs.iter().find(|program| program.name == "e2d");
            e2d.map(|e2d| (e2d.is_ready, e2d.pid.is_some()))
        };
        let number = self.status()?.controllers.iter().max_by_key(rank).map_or(1, |controller| controller.number);
        Ok(self.e2d()?.with_data_dir(&self.0.etcd_data(number)))
    }

    async fn api(&self) -> Result<kube::Client> {
        kube_client::connect(&self.0.kubeconfig()).await
    }

    async fn secrets(&self) -> Result<SharedSecrets> {
        Ok(SharedSecrets::read(&DirectorySecretStore(self.0.secret_store())).await?)
    }

    fn bin_dirs(&self) -> Result<Vec<Utf8PathBuf>> {
        Ok(self.0.options()?.programs)
    }

    async fn read_lineage(&self) -> Result<Option<Vec<u8>>> {
        read(&self.0.backups().join(LINEAGE_OBJECT))
    }

    async fn read_record(&self) -> Result<Option<Vec<u8>>> {
        read(&self.0.0.join(RECORD))
    }

    async fn write_record(&self, record: &serde_json::Value) -> Result<()> {
        Ok(self.0.write(RECORD, record)?)
    }

    async fn check_running(&self) -> Result<()> {
        self.0.options()?;
        commands::require_running(self.0)
    }

    async fn locked(&self, work: impl AsyncFnOnce(Option<&Lock>) -> Result<()>) -> Result<()> {
        let _lock = commands::lock_operations(self.0)?;
        work(None).await
    }

    async fn check_serving(&self) -> Result<()> {
        self.check_running().await?;
        let status = self.status()?;
        ensure!(status.is_ready(), "waiting for {}", commands::pending(&status));
        // The supervisor's last probes may be from before the restore.
        let namespaces = Api::<Namespace>::all(self.api().await?);
        let listed = namespaces.list_metadata(&ListParams::default().limit(1)).await;
        listed.map(drop).map_err(|error| anyhow!("the API is not ready: {}", kube_client::describe(&error)))
    }

    async fn preview_repair(&self) -> Vec<String> {
        Vec::new()
    }

    async fn repair(&self, _: Option<&Lock>, _: Timestamp, _: Waits) -> Result<NextSteps> {
        Ok(NextSteps::default())
    }
}

fn read(path: &Utf8Path) -> Result<Option<Vec<u8>>> {
    match fs_err::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        content => Ok(Some(content?)),
    }
}
