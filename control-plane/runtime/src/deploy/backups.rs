//! Saves, lists and restores the backups of a cluster on AWS or a local one. Start at `restore`.
//!
//! The `e2d` binary on this machine does the work, so its restore points and safety checks apply unchanged. This module
//! connects it to the cluster, makes a restore resumable, and gets Kubernetes running again.

mod aws;
mod e2d;
mod local;
mod nodes;
mod plan;
mod repair;
mod restore;
mod volumes;

pub use aws::AwsSite;
pub(crate) use e2d::E2dCli;
pub use e2d::{Selector, Snapshot};
pub use local::LocalSite;
pub use restore::Restore;

use crate::code::Code;
use crate::deploy::operation::Lock;
use crate::node::controller::SharedSecrets;
use anyhow::{Context as _, Result};
use camino::Utf8PathBuf;
use e2d_core::base::id::SnapshotId;
use jiff::Timestamp;
use std::time::Duration;

/// The name of the lineage object in a backup store.
pub(crate) const LINEAGE_OBJECT: &str = "lineage";
/// The name of the object or file that records an unfinished restore.
const RECORD: &str = "restore.json";

/// What a restore waits for.
#[derive(Clone, Copy)]
pub struct Waits {
    pub timeout: Duration,
    pub for_addons: bool,
}

/// What a restore leaves to the operator.
#[derive(Default)]
pub struct NextSteps {
    /// Steps that the command could not take, and after which a rerun can finish.
    required: Vec<String>,
    advice: Vec<String>,
}

/// Where a cluster runs.
pub trait Site {
    /// Returns the command line that runs `verb` on this kind of cluster, for hints.
    fn command(verb: &str) -> String;

    /// Names the cluster, for prompts and errors.
    fn describe(&self) -> String;

    /// Returns an `e2d` that can read the backup store, even if no controller runs.
    fn e2d(&self) -> Result<E2dCli>;

    /// Returns an `e2d` that can also call a controller's admin API.
    async fn connect(&self) -> Result<E2dCli>;

    /// Returns a cluster-admin client of the Kubernetes API.
    async fn api(&self) -> Result<kube::Client>;

    async fn secrets(&self) -> Result<SharedSecrets>;

    /// Returns the directories on this machine that have the cluster's binaries.
    fn bin_dirs(&self) -> Result<Vec<Utf8PathBuf>>;

    async fn read_lineage(&self) -> Result<Option<Vec<u8>>>;

    async fn read_record(&self) -> Result<Option<Vec<u8>>>;

    /// Replaces the record of an unfinished restore. Requires the lock.
    async fn write_record(&self, record: &serde_json::Value) -> Result<()>;

    /// Fails if the cluster is paused or in the middle of a roll.
    async fn check_running(&self) -> Result<()>;

    /// Runs `work` under the cluster's operation lock. `work` gets the lock if it is a lease, which can be lost.
    async fn locked(&self, work: impl AsyncFnOnce(Option<&Lock>) -> Result<()>) -> Result<()>;

    /// Checks that etcd and the API server serve on every controller. The error names what does not.
    async fn check_serving(&self) -> Result<()>;

    /// Describes what [`Self::repair`] does.
    async fn preview_repair(&self) -> Vec<String>;

    /// Brings the restored objects in line with the machines and what is deployed. Requires a serving API.
    async fn repair(&self, lock: Option<&Lock>, requested_at: Timestamp, waits: Waits) -> Result<NextSteps>;
}

/// Saves a snapshot, and returns it once it is verified and in the backup store.
pub async fn save(site: &impl Site) -> Result<Snapshot> {
    let e2d = site.connect().await?;
    let id = e2d.save().await?;
    e2d.show(id).await.with_context(|| format!("snapshot {id} was saved, but this machine cannot read it"))
}

/// Lists the snapshots, newest first.
pub async fn list(site: &impl Site) -> Result<Vec<Snapshot>> {
    site.e2d()?.list().await
}

/// Abbreviates a snapshot ID as e2d does.
pub fn short_id(id: SnapshotId) -> String {
    id.to_string().chars().take(12).collect()
}

fn refused(message: impl Into<String>, hint: impl Into<String>) -> anyhow::Error {
    Code::RestoreRefused.error(message).hint(hint).into()
}
