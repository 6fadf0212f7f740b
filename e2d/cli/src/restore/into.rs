//! `e2d restore --into`: creates a single-member data directory for a standalone etcd.
//!
//! As in a node's own restore, the revision is bumped, older history is compacted (S9) and the cluster ID is new (S16).
//! The directory must be empty. A failed or interrupted restore removes its files.
//!
//! The new cluster ID does not match the lineage object, so e2d can run on the copy only with another backup store.

use super::preview::Preview;
use super::source::Source;
use super::{RestoreArgs, auth};
use crate::code::{Code, CoreCode, RunCode, failure};
use crate::exit::{Exit, Failure};
use crate::output::print;
use crate::rpc;
use crate::snapshot::{Catalog, exit_of, short_id};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::snapshot::FetchError;
use e2d_core::observe::Policy;
use e2d_etcd::launch::{Launch, UrlError};
use e2d_etcd::programs::{FindError, RestorePrograms};
use e2d_etcd::{datadir, durable};
use e2d_runtime::config::SiteConfig;
use e2d_runtime::engine::restore::{Backup, Purpose, RestoreBackupError, standalone_launch};
use e2d_runtime::node::disk::RESTORED_DATABASE;
use std::io;
use std::sync::atomic::AtomicU64;

#[derive(Debug, thiserror::Error)]
enum IntoError {
    #[error("{directory} is not empty: it contains {first}")]
    NotEmpty { directory: Utf8PathBuf, first: String },
    #[error("{directory} is this node's data directory, and a copy would not belong to the cluster in {store}")]
    DataDir { directory: Utf8PathBuf, store: String },
    #[error("cannot read directory {directory}")]
    Read { directory: Utf8PathBuf, source: io::Error },
    #[error("cannot create directory {directory}")]
    Create { directory: Utf8PathBuf, source: io::Error },
    #[error("cannot find usable etcd and etcdutl binaries")]
    Binaries(#[source] FindError),
    #[error("cannot restore snapshot {0}")]
    Restore(String, #[source] RestoreBackupError),
    #[error("cannot build the URLs of the restored member")]
    Url(#[from] UrlError),
    #[error("nothing was restored")]
    NotConfirmed,
}

const DATA_DIR_HINT: &str = "if this node has lost its data, start e2d with an empty data directory: it rejoins, or \
    restores the latest backup; to roll back a running cluster, use --cluster; for a copy, choose another directory";

/// Runs `e2d restore --into`: restores a backup into `directory`, as the data of a new, separate single-member cluster.
///
/// The running cluster and its backups are not changed, and etcd is not started. All checks run first, whatever the
/// flags. If they pass, a before-and-after report is printed in each of these cases:
///
/// * `--yes` writes the directory, and then prints the report.
/// * `--dry-run` only prints the report, and succeeds.
/// * With neither flag, it prints the report and fails, so that a script cannot mistake a preview for a restore.
pub(super) async fn restore(
    args: &RestoreArgs,
    site: &SiteConfig,
    catalog: &Catalog,
    directory: &Utf8Path,
) -> Result<(), Failure> {
    let directory = camino::absolute_utf8(directory).map_err(|error| {
        Failure::with_hint(Exit::BadConfiguration, error, "use an absolute path in --into")
            .reason(CoreCode::RestoreFailed)
    })?;

    // The target must be empty or absent, even if it is this node's data directory. Only the hint differs.
    let is_data_dir = is_same_directory(&directory, &site.data_dir);
    let hint = if is_data_dir { DATA_DIR_HINT } else { "set --into to a new or empty directory" };
    let initial_state = check_empty(&directory, hint)?;

    // The copy gets a new cluster ID, so e2d cannot run on it while the node's backup store has the original cluster's
    // lineage object. An explicit --snapshot-url skips this check, because the node may use another store.
    let conflicts_with_cluster = is_data_dir && !args.store.has_url_flag() && catalog.lineage()?.is_some();
    if conflicts_with_cluster {
        let error = IntoError::DataDir { directory, store: catalog.store.describe() };
        return Err(Failure::failed_with_hint(error, DATA_DIR_HINT).reason(Code::RestoreIntoDataDir));
    }

    // Select the snapshot and the revision. Turning etcd authentication off needs --allow-auth-rollback.
    let source = args.source(catalog).await?;
    auth::check(catalog, site, &source.listed.archive, args.allow_auth_rollback).await?;

    let installed = catalog.find_binaries(site).await;
    let binaries = installed.and_then(|binaries| binaries.restore);
    let hint = "install etcd and etcdutl (3.5.10 or newer, even for an older etcd) in PATH or --etcd-bin-dir";
    let binaries = binaries.map_err(|error| {
        Failure::with_hint(Exit::BadConfiguration, IntoError::Binaries(error), hint)
            .reason(RunCode::RestoreToolUnavailable)
    })?;

    // The daemon is optional: its status only adds the running cluster's revision to the report.
    let daemon_status = rpc::status(&args.store.site.socket_path(site)).await.ok();

    // The copy starts at a higher revision than the backup, so that clients never see revisions go backwards (S9).
    let bump = revision_bump(catalog, source)?;
    let bumped_revision = source.revision.0.saturating_add(i64::try_from(bump).unwrap_or(i64::MAX));

    let mut preview = Preview::new(args, catalog, &source, daemon_status.as_ref());
    let state = if initial_state == InitialState::Absent { "does not exist" } else { "is empty" };
    preview.before = vec![format!("{directory} {state}")];
    preview.after = vec![
        format!(
            "{directory} contains a new single-member cluster at revision {bumped_revision}, with history compacted"
        ),
        format!("start it with `etcd --data-dir {directory}`"),
        "`e2d run` on this directory needs a new, empty backup store, because the copy is a separate cluster"
            .to_owned(),
    ];

    if args.yes {
        create_data_dir(catalog, &source, &binaries, &directory, initial_state, bump).await?;
        preview.done = true;
    }

    print(&preview.render(args.output)?)?;

    if args.yes || args.dry_run {
        return Ok(());
    }
    Err(Failure::failed_with_hint(IntoError::NotConfirmed, "add --yes to restore, or --dry-run to only preview")
        .reason(Code::ConfirmationRequired))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum InitialState {
    Absent,
    Empty,
}

/// Compares two paths, which need not exist.
fn is_same_directory(one: &Utf8Path, other: &Utf8Path) -> bool {
    let resolve = |path: &Utf8Path| {
        let path = camino::absolute_utf8(path).ok()?;
        path.ancestors().find_map(|base| Some(base.canonicalize_utf8().ok()?.join(path.strip_prefix(base).ok()?)))
    };
    resolve(one).is_some_and(|one| Some(one) == resolve(other))
}

fn check_empty(directory: &Utf8Path, hint: &str) -> Result<InitialState, Failure> {
    let failed = |source| {
        Failure::failed_with_hint(IntoError::Read { directory: directory.to_owned(), source }, hint)
            .reason(CoreCode::RestoreFailed)
    };
    let entries = match directory.read_dir_utf8() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(InitialState::Absent),
        other => other.map_err(failed)?,
    };
    for entry in entries {
        let name = entry.map_err(failed)?.file_name().to_owned();
        // A fresh file system contains this directory.
        if name != "lost+found" {
            let error = IntoError::NotEmpty { directory: directory.to_owned(), first: name };
            return Err(Failure::failed_with_hint(error, hint).reason(Code::DestinationExists));
        }
    }
    Ok(InitialState::Empty)
}

/// Returns the revision bump of a cluster restore: one step per epoch since the snapshot.
fn revision_bump(catalog: &Catalog, source: Source<'_>) -> Result<u64, Failure> {
    // An agent's epochs can start at any revision.
    if let Some(scope) = &catalog.scope {
        return Ok(Policy::default().bump.saturating_add(scope.lead_over(source.revision)));
    }

    let manifest = &source.listed.archive.manifest;
    let lineage = catalog.lineage()?.filter(|lineage| lineage.lineage == manifest.lineage);
    let epochs = lineage.map_or(1, |lineage| lineage.epoch.next().0.saturating_sub(manifest.epoch.0)).max(1);
    Ok(Policy::default().bump.saturating_mul(epochs))
}

/// Removes a restore's temporary files, and the target directory if it is new and still empty.
struct Cleanup<'a> {
    launch: &'a Launch,
    database: Utf8PathBuf,
    before: InitialState,
}

impl Drop for Cleanup<'_> {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.database);
        let _ = e2d_etcd::restore::clear(self.launch);
        let _ = std::fs::remove_dir(datadir::state_dir(&self.launch.data_dir));
        if self.before == InitialState::Absent {
            let _ = std::fs::remove_dir(&self.launch.data_dir);
        }
    }
}

/// Downloads the snapshot of `source`, replays its deltas, and builds an etcd data directory from it in `directory`,
/// with the revision increased by `bump`.
///
/// Temporary files are always removed. After a failure, so is `directory`, unless it existed `before` the command.
async fn create_data_dir(
    catalog: &Catalog,
    source: &Source<'_>,
    binaries: &RestorePrograms,
    directory: &Utf8Path,
    before: InitialState,
    bump: u64,
) -> Result<(), Failure> {
    let snapshot = &source.listed.archive;
    let launch = standalone_launch(directory).map_err(IntoError::Url).map_err(failure(CoreCode::RestoreFailed))?;
    let state_dir = datadir::state_dir(directory);
    // This guard cleans up when it is dropped, which includes a cancellation by a signal.
    let cleanup = Cleanup { launch: &launch, database: state_dir.join(RESTORED_DATABASE), before };

    let created = datadir::create(directory).and_then(|()| durable::private_dir(&state_dir));
    created.map_err(|source| {
        let hint = "check the permissions of the parent directory";
        Failure::failed_with_hint(IntoError::Create { directory: directory.to_owned(), source }, hint)
            .reason(CoreCode::RestoreFailed)
    })?;

    let is_verified = source.listed.verified.is_some();
    let backup = Backup {
        store: &catalog.store,
        keys: &catalog.keys,
        snapshot,
        revision: source.revision,
        is_verified,
        purpose: Purpose::Standalone,
    };
    let downloaded_bytes = AtomicU64::new(0);
    let restored = backup.restore(binaries, &launch, &cleanup.database, bump, &downloaded_bytes).await;

    restored.map(drop).map_err(|error| {
        // Local errors are final. For a download or replay error, the exit code says whether a retry may help.
        let exit = match &error {
            RestoreBackupError::Fetch(FetchError::NoSpace { .. } | FetchError::File { .. })
            | RestoreBackupError::Restore(_)
            | RestoreBackupError::File(_) => Exit::Failed,
            RestoreBackupError::Fetch(error) => exit_of(error.disposition()),
            RestoreBackupError::Replay(error) => exit_of(error.disposition()),
        };
        let hint = match &error {
            RestoreBackupError::Fetch(FetchError::Store { .. } | FetchError::Broken { .. }) => {
                "partial files were removed; fix the access to the backup store, and retry"
            }
            RestoreBackupError::Fetch(_) => {
                "partial files were removed; check the snapshot with `e2d snapshot verify ID`, and that the disk has \
                 space for twice the database and its deltas, or three times with etcd 3.4"
            }
            RestoreBackupError::Replay(_) => {
                "partial files were removed; fix the cause and retry, or pass a snapshot ID to restore without deltas"
            }
            RestoreBackupError::Restore(_) | RestoreBackupError::File(_) => {
                "partial files were removed; fix the cause and retry"
            }
        };
        Failure::with_hint(exit, IntoError::Restore(short_id(snapshot), error), hint).reason(CoreCode::RestoreFailed)
    })
}
