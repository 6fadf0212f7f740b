//! `e2d snapshot copy`: brings a replica up to date once.

use super::{AsOfFlag, exit_of, open_for_reading, scratch_dir};
use crate::code::{Code, RunCode};
use crate::exit::{Exit, Failure};
use crate::output::{Format, json, note, print};
use crate::site::{SiteArgs, given_flags};
use clap::Args;
use e2d_backup::replica::{Copier, DeltaCopier, KeyedStore, Reach, ReplicaError, Route, follow_updates};
use e2d_core::base::id::NodeId;
use e2d_runtime::config::{self, InvalidConfigError, RawConfig, Replica, SiteConfig};
use e2d_runtime::status::code::Code as StatusCode;
use e2d_runtime::store;
use jiff::Timestamp;
use std::ffi::OsString;
use std::sync::Arc;

/// Arguments of `snapshot copy`.
#[derive(Debug, Clone, Args)]
pub struct CopyArgs {
    /// Replica: a `file://`, `s3://`, `az://` or `gs://` URL [env: `E2D_SNAPSHOT_REPLICA_URL`]
    #[arg(long, alias = "snapshot-replica-url", value_name = "URL")]
    to: Option<OsString>,
    /// Master key files of the replica [env: `E2D_SNAPSHOT_REPLICA_KEY_FILE`]
    #[arg(long, value_name = "FILE,...")]
    snapshot_replica_key_file: Option<OsString>,
    /// Passphrase files of the replica [env: `E2D_SNAPSHOT_REPLICA_PASSPHRASE_FILE`]
    #[arg(long, value_name = "FILE,...")]
    snapshot_replica_passphrase_file: Option<OsString>,
    /// AWS KMS keys of the replica [env: `E2D_SNAPSHOT_REPLICA_KMS_KEY`]
    #[arg(long, value_name = "ARN,...")]
    snapshot_replica_kms_key: Option<OsString>,
    /// AWS profile of the replica [env: `E2D_SNAPSHOT_REPLICA_PROFILE`]
    #[arg(long, value_name = "NAME")]
    snapshot_replica_profile: Option<OsString>,
    /// Copy only what this retention policy keeps [env: `E2D_SNAPSHOT_REPLICA_KEEP`]
    #[arg(long, value_name = "AGE/INTERVAL,...")]
    snapshot_replica_keep: Option<OsString>,
    /// Make this backup store the replica's primary; the replica then refuses the previous one
    #[arg(long)]
    move_primary: bool,
    #[command(flatten)]
    pub(super) as_of: AsOfFlag,
}

#[derive(Debug, thiserror::Error)]
enum CopyError {
    #[error("no replica is configured")]
    NoReplica,
    #[error("the backup store has no verified snapshot to copy")]
    NoSnapshot,
}

impl CopyArgs {
    pub(super) async fn copy(&self, node: &SiteArgs, site: &SiteConfig, format: Format) -> Result<(), Failure> {
        let ((store, keys), settings) = (open_for_reading(site).await?, self.settings(node, site)?);
        let replica = store::open_secondary(&settings.access).map_err(|error| {
            Failure::with_hint(Exit::BadConfiguration, error, "check the replica's key files")
                .reason(RunCode::BackupKeyInvalid)
        })?;

        // The source may be a replica itself.
        let store = follow_updates(store).await.map_err(|error| failed(error.into()))?;
        let url = replica.store.describe();
        let route = Route::new(KeyedStore { store, keys }, replica, settings.keep, scratch_dir(site));
        if self.move_primary {
            move_primary(&route).await.map_err(failed)?;
        }

        let (snapshots, deltas, reach) = copy_all(route).await.map_err(failed)?;
        let Reach { epoch, revision, .. } = reach.ok_or_else(|| {
            Failure::failed_with_hint(CopyError::NoSnapshot, "run `e2d snapshot save`").reason(Code::NoVerifiedSnapshot)
        })?;
        print(&match format {
            Format::Json => json(&serde_json::json!({
                "to": url, "snapshots": snapshots, "deltas": deltas, "epoch": epoch, "revision": revision,
            }))?,
            Format::Table => format!(
                "copied snapshots: {snapshots}, merged deltas: {deltas}\n{url} reaches revision {revision} of epoch {epoch}\n"
            ),
        })
    }

    fn settings(&self, node: &SiteArgs, site: &SiteConfig) -> Result<Replica, Failure> {
        let own = given_flags([
            ("snapshot-replica-url", &self.to),
            ("snapshot-replica-key-file", &self.snapshot_replica_key_file),
            ("snapshot-replica-passphrase-file", &self.snapshot_replica_passphrase_file),
            ("snapshot-replica-kms-key", &self.snapshot_replica_kms_key),
            ("snapshot-replica-profile", &self.snapshot_replica_profile),
            ("snapshot-replica-keep", &self.snapshot_replica_keep),
        ]);
        let given = RawConfig::new(node.flags().into_iter().chain(own), std::env::vars_os());
        config::replica(&given.read_file().map_err(InvalidConfigError::from)?, site)?.ok_or_else(|| {
            Failure::with_hint(Exit::BadConfiguration, CopyError::NoReplica, "pass --to").reason(RunCode::ConfigInvalid)
        })
    }
}

/// Changes the replica's primary store, unless the replica is also refused for its lineage or epoch.
async fn move_primary(route: &Arc<Route>) -> Result<(), ReplicaError> {
    let planned = Copier::new(route.clone(), NodeId(0)).plan(Timestamp::now()).await;
    if let Err(ReplicaError::OtherSource { primary, offered, .. }) = planned {
        route.record_primary().await?;
        note(&format!("moved the replica's primary store from {primary} to {offered}"));
    }
    Ok(())
}

/// Returns the numbers of snapshots and deltas that were uploaded, and what the replica then holds.
async fn copy_all(route: Arc<Route>) -> Result<(usize, usize, Option<Reach>), ReplicaError> {
    let (mut copier, mut deltas) = (Copier::new(route.clone(), NodeId(0)), DeltaCopier::new(route));
    let mut plan = copier.plan(Timestamp::now()).await?;
    copier.copy_lineage(&plan).await?;
    copier.copy_secrets().await?;
    // The latest deltas come first, so that the replica is useful as soon as it has one snapshot.
    deltas.copy_latest(&plan).await?;
    let count = plan.missing_snapshots();
    for number in 1..=count {
        note(&format!("copying snapshot {number} of {count}"));
        copier.copy_snapshot(&mut plan).await?;
    }
    deltas.copy_history(&plan).await?;
    let reach = deltas.copy_latest(&plan).await?;
    plan.check_damage().map(|()| (count, deltas.uploaded(), reach))
}

fn failed(error: ReplicaError) -> Failure {
    if matches!(error, ReplicaError::NoBranchRecord(_)) {
        let hint = "nothing was copied; a running cluster writes that object again within a minute; otherwise put back \
                    its latest version, from the bucket's old versions or the replica";
        return Failure::failed_with_hint(error, hint).reason(StatusCode::BranchRecordMissing);
    }

    if error.is_refusal() {
        let hint = match error {
            ReplicaError::OtherSource { .. } => {
                "nothing was copied; add --move-primary only if the cluster has permanently moved to this backup store"
            }
            ReplicaError::Unreadable { .. } => {
                "nothing was copied; pass the master keys of both stores, or if one is lost, run `e2d snapshot save` first"
            }
            _ => {
                "nothing was copied; pass an empty store or this cluster's replica, and the master keys of both stores"
            }
        };
        return Failure::with_hint(Exit::BadConfiguration, error, hint).reason(RunCode::ReplicaRefused);
    }
    let hint = match error {
        ReplicaError::Damaged(..) => "take a new snapshot with `e2d snapshot save`, and repeat the command",
        _ => "check that both stores exist and are accessible; repeating the command resumes the copy",
    };
    Failure::with_hint(exit_of(error.disposition()), error, hint).reason(RunCode::ReplicaFailed)
}
