//! `e2d snapshot import`: imports a Go e2d or etcdctl snapshot to bootstrap a cluster.

use super::catalog::{Catalog, exit_of, short_id};
use super::{scratch_dir, stream};
use crate::code::{Code, CoreCode};
use crate::exit::Failure;
use crate::output::{Format, json, print};
use camino::Utf8Path;
use e2d_backup::legacy::BackupImportError;
use e2d_backup::snapshot::{self, CheckError, Outcome};
use e2d_core::base::id::{LineageId, NodeId, Nonce};
use e2d_core::observe::OtherBackups;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::config::mounted::is_in_chart;
use e2d_runtime::engine::legacy_backup::{self, ImportError};
use e2d_runtime::status::disk;
use jiff::Timestamp;

#[derive(Debug, thiserror::Error)]
enum ImportCommandError {
    #[error("{store} is already used by the cluster with lineage {lineage}")]
    Lineage { store: String, lineage: LineageId },
    #[error("{0} already contains e2d snapshots")]
    HasSnapshots(String),
    #[error("cannot verify the imported snapshot")]
    Check(#[source] CheckError),
    #[error("the imported snapshot is damaged: {0}")]
    Damaged(String),
}

/// Runs `e2d snapshot import`: copies a Go e2d or etcdctl snapshot into the backup store and verifies it, so that empty
/// nodes bootstrap a new cluster from it.
///
/// `source` defaults to the latest Go e2d snapshot in the store. `old_ca_key` decrypts a Go e2d snapshot, and defaults
/// to the configured CA key. Refuses a store that already has an e2d cluster's lineage object or backups.
pub(super) async fn import(
    site: &SiteConfig,
    source: Option<&str>,
    old_ca_key: Option<&Utf8Path>,
    format: Format,
) -> Result<(), Failure> {
    let catalog = Catalog::open(site).await?;
    let store = || catalog.store.describe();
    if let Some(lineage) = catalog.lineage()? {
        let error = ImportCommandError::Lineage { store: store(), lineage: lineage.lineage };
        let hint = if is_in_chart() {
            "a snapshot only starts a new cluster; install another release with `--set restoreFrom=upload` and an empty \
             prefix as snapshotUrl, and import the file there"
        } else {
            "set --snapshot-url to a backup store that is empty or has only Go e2d backups"
        };
        return Err(Failure::failed_with_hint(error, hint).reason(Code::StoreNotEmpty));
    }

    // An interrupted import leaves an unverified snapshot of epoch 0, which must not block another attempt.
    let has_snapshots =
        catalog.contents.archives.iter().any(|listed| listed.verified.is_some() || listed.stream().epoch.0 > 0);
    if has_snapshots || catalog.contents.others() == OtherBackups::Ours {
        let hint = "use another --snapshot-url, or, if the snapshots come from an earlier import, move archives/ out \
            of this store";
        return Err(
            Failure::failed_with_hint(ImportCommandError::HasSnapshots(store()), hint).reason(Code::StoreNotEmpty)
        );
    }

    let opened = match source {
        Some(stream::NAME) => Ok(stream::input()?),
        Some(source) => legacy_backup::open_source(source, &site.aws).await,
        None => legacy_backup::open_newest(&site.store, &site.aws).await,
    };
    let original = opened.map_err(failed)?;

    let name = original.name.clone();
    let scratch = scratch_dir(site);
    let key = old_ca_key.or(site.ca_key.as_deref());
    let snapshot = legacy_backup::import(original, key, &site.etcd_auth, (&*catalog.store, &catalog.keys), &scratch)
        .await
        .map_err(failed)?;

    // Nodes ignore an unverified import, so read it back and record the result. Outside a node, the verifier's ID is 0.
    let node = disk::identity(&site.data_dir)?.map_or(NodeId(0), |identity| identity.node);
    let nonce = Nonce(rand::random());
    let now = Timestamp::now();
    let check = snapshot::check(&*catalog.store, &catalog.keys, &snapshot, &scratch, node, nonce, now).await;
    let check = check.map_err(|error| {
        let exit = exit_of(error.disposition());
        let hint = "retry the import; nodes ignore an unverified import";
        Failure::with_hint(exit, ImportCommandError::Check(error), hint).reason(CoreCode::SnapshotVerifyFailed)
    })?;

    let database = match check.outcome {
        Outcome::Sound(database) => database,
        Outcome::Damaged { reason } => {
            let hint = "retry the import, or import another snapshot";
            return Err(
                Failure::failed_with_hint(ImportCommandError::Damaged(reason), hint).reason(CoreCode::SnapshotDamaged)
            );
        }
    };

    print(&match format {
        Format::Json => json(&serde_json::json!({
            "id": snapshot.id, "from": name, "revision": database.revision, "keys": database.keys,
        }))?,
        Format::Table => format!(
            "{}  imported from {name}: {} keys at revision {}; empty nodes will bootstrap from it\n",
            short_id(&snapshot),
            database.keys,
            database.revision
        ),
    })
}

/// Converts an import error to a command failure, with an exit code, a reason code and a hint for the operator.
fn failed(error: ImportError) -> Failure {
    let hint = match &error {
        ImportError::NoCredentials(_) => {
            let hint = "nothing was imported; give this command and every node the root password that the snapshot \
                has, with --etcd-password-file, or set E2D_ETCD_CERT_AUTH=true";
            return Failure::failed_with_hint(error, hint).reason(CoreCode::AuthCredentialsMissing);
        }
        ImportError::Empty(_) => {
            "nothing was imported; check the file's size, and give `kubectl exec` or `docker exec` the flag -i, without \
             which they pass no input"
        }
        ImportError::Key { .. }
        | ImportError::Read { source: BackupImportError::NoKey | BackupImportError::OtherKey, .. } => {
            "pass the old cluster's etcd CA key with --old-ca-key"
        }
        ImportError::Read { source: BackupImportError::Scratch { .. }, .. } => {
            "free up space for one copy of the database, in the node's data directory or else in TMPDIR"
        }
        ImportError::Read {
            source:
                BackupImportError::UnknownFormat
                | BackupImportError::Encrypted(_)
                | BackupImportError::Ambiguous(..)
                | BackupImportError::TooDeep(_),
            ..
        } => "nothing was imported; decrypt or extract the snapshot file yourself, and import that",
        _ => "nothing was imported; pass a snapshot file, or the URL of Go e2d's backups",
    };

    Failure::with_hint(exit_of(error.disposition()), error, hint).reason(CoreCode::ImportFailed)
}
