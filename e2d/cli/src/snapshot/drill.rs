//! `e2d snapshot verify --drill`: runs the daemon's restore drill on demand.
//!
//! Without a local etcd to compare with, the drill only shows that the backup restores and how long that takes.

use super::catalog::{Catalog, short_id};
use crate::code::{Code, CoreCode, RunCode};
use crate::exit::{Exit, Failure};
use crate::rpc;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::snapshot::{DrillResult, StoredSnapshot};
use e2d_core::base::id::Revision;
use e2d_core::plan::drill::disk_bytes;
use e2d_core::state::node_state::DatabaseSize;
use e2d_etcd::client::Kind;
use e2d_etcd::durable;
use e2d_etcd::programs::{FindError, Programs};
use e2d_runtime::config::SiteConfig;
use e2d_runtime::engine::restore::Backup;
use e2d_runtime::engine::restore::drill::{ClusterHash, DrillDir, DrillError, Original, drill};
use e2d_runtime::engine::scratch;
use e2d_runtime::store::agent_store;
use e2d_support::error::chain;
use indicatif::BinaryBytes;
use serde::Serialize;
use std::io;
use std::num::NonZeroU64;

/// The result of a restore drill.
#[derive(Debug, Serialize)]
pub(super) struct DrillReport {
    /// The restored revision.
    pub(super) revision: Revision,
    #[serde(flatten)]
    pub(super) result: DrillResult,
    /// Why the data was not compared with the cluster; `None` if it was.
    pub(super) uncompared: Option<String>,
}

#[derive(Debug, thiserror::Error)]
enum CommandError {
    #[error("cannot find usable etcd and etcdutl binaries")]
    Binaries(#[from] FindError),
    #[error("cannot prepare a directory for the restore drill in {0}")]
    Directory(Utf8PathBuf, #[source] io::Error),
    #[error("{directory} has {} free, but the restore drill needs {}", BinaryBytes(*free_bytes), BinaryBytes(*needed_bytes))]
    NoSpace { directory: Utf8PathBuf, free_bytes: u64, needed_bytes: u64 },
    #[error("the restore drill of snapshot {0} did not finish")]
    Drill(String, #[source] DrillError),
}

/// Runs a restore drill: restores a verified snapshot and its deltas up to `revision` into a temporary etcd, and
/// compares its keyspace hash with that of the local etcd.
///
/// A bad backup is reported in the `DrillReport`. An error means that the drill could not be carried out.
pub(super) async fn restore(
    catalog: &Catalog,
    snapshot: &StoredSnapshot,
    revision: Revision,
    site: &SiteConfig,
) -> Result<DrillReport, Failure> {
    let tool_unavailable = |error: CommandError| {
        let hint = "install etcd and etcdutl (3.5.10 or newer, even for an older etcd) in PATH or --etcd-bin-dir";
        Failure::with_hint(Exit::BadConfiguration, error, hint).reason(RunCode::RestoreToolUnavailable)
    };
    let installed = catalog.find_binaries(site).await;
    let Programs { etcd, restore } = installed.map_err(|error| tool_unavailable(error.into()))?;
    let binaries = restore.map_err(|error| tool_unavailable(error.into()))?;

    // If the hash is unavailable, the drill runs without the comparison, and the report says why.
    let expected = if agent_store::is_data_dir(&site.data_dir) {
        agent_hash(catalog, site, snapshot, revision, etcd.version.to_string()).await
    } else {
        expected_hash(site, snapshot, revision).await
    };
    let database = rpc::try_status(&site.socket()).await.ok().and_then(|status| status.database);
    let used_bytes = database.as_ref().map(|database| database.used_bytes);
    let quota_bytes = database.and_then(|database| NonZeroU64::new(database.quota_bytes));
    let original = Original { hash: expected.as_ref().ok(), quota_bytes };

    let hint = "check the free space and permissions of that directory, or set --scratch-dir to another";
    let failed = |error: CommandError| Failure::failed_with_hint(error, hint).reason(Code::DrillAborted);
    let scratch_dir = super::scratch_dir(site);
    let unusable = |error| failed(CommandError::Directory(scratch_dir.clone(), error));

    // Work in the daemon's directory, or else in a temporary one that is removed when this function returns.
    let has_daemon = scratch::existing(site).is_some();
    let temporary = if has_daemon { None } else { Some(tempfile::tempdir_in(&scratch_dir).map_err(unusable)?) };
    let temporary = temporary.as_ref().and_then(|directory| Utf8Path::from_path(directory.path()));
    let work_dir = camino::absolute_utf8(temporary.unwrap_or(&scratch_dir)).map_err(unusable)?;

    let aborted = |error| {
        let hint = "retry; this error does not mean that the backup is damaged";
        Failure::with_hint(Exit::TryAgain, CommandError::Drill(short_id(snapshot), error), hint)
            .reason(Code::DrillAborted)
    };
    // This deletes the copy of a killed drill, so it comes before the free space is measured.
    let directory = DrillDir::new(&work_dir).map_err(aborted)?;

    let free_bytes = durable::free_bytes(&work_dir).map_err(unusable)?;
    let etcd_minor = etcd.version.to_string().split('.').nth(1).and_then(|minor| minor.parse().ok());
    let file_bytes = snapshot.manifest.plain.size_bytes;
    let database = DatabaseSize {
        file_bytes,
        used_bytes: used_bytes.unwrap_or(file_bytes),
        quota_bytes: quota_bytes.map_or(0, NonZeroU64::get),
    };
    let needed_bytes = disk_bytes(file_bytes, etcd_minor).max(scratch::drill_bytes(&work_dir, Some(database)));
    if free_bytes < needed_bytes {
        let error = CommandError::NoSpace { directory: work_dir, free_bytes, needed_bytes };
        return Err(Failure::failed_with_hint(error, hint).reason(CoreCode::InsufficientDiskSpace));
    }

    let backup = Backup {
        store: &catalog.store,
        keys: &catalog.keys,
        snapshot,
        revision,
        is_verified: true,
        purpose: original.purpose(),
    };
    let result = drill(backup, &etcd, &binaries, original, &directory).await.map_err(aborted)?;
    Ok(DrillReport { revision, result, uncompared: expected.err() })
}

/// Returns the hash of the etcd that the local agent backs up, or why it is unavailable.
async fn agent_hash(
    catalog: &Catalog,
    site: &SiteConfig,
    snapshot: &StoredSnapshot,
    revision: Revision,
    etcd_version: String,
) -> Result<ClusterHash, String> {
    // An earlier epoch can have the same cluster ID and revision, and other keys.
    let status = rpc::try_status(&site.socket()).await.map_err(|_| "the agent is not running".to_owned())?;
    let is_same_store = status.store.is_some_and(|store| store.url == catalog.store.describe());
    if !is_same_store || status.lineage.is_none_or(|lineage| lineage.epoch != snapshot.manifest.epoch.0) {
        return Err("the agent's etcd belongs to another store or epoch".to_owned());
    }
    e2d_runtime::agent::api::fetch_hash(&site.socket(), snapshot.manifest.cluster_id, revision, etcd_version).await
}

/// Returns the local etcd's keyspace hash at `revision`, or why it is unavailable.
async fn expected_hash(
    site: &SiteConfig,
    snapshot: &StoredSnapshot,
    revision: Revision,
) -> Result<ClusterHash, String> {
    let client = super::local_etcd::client(site).await.map_err(|error| chain(&error))?;
    match client.status().await {
        Err(error) if error.kind == Kind::AuthRequired => Err(format!("{error}; check --etcd-password-file")),
        Err(_) => Err("no local etcd is running".to_owned()),
        Ok(status) if status.cluster != snapshot.manifest.cluster_id => {
            Err("the local etcd belongs to another cluster or epoch".to_owned())
        }
        Ok(_) => ClusterHash::fetch(&client, revision).await.map_err(|error| chain(&error)),
    }
}
