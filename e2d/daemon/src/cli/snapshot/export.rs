//! `e2d snapshot export`.

use super::catalog::{Catalog, exit_of, short_id};
use super::{SnapshotRef, scratch_dir};
use crate::cli::code::{Code, failure};
use crate::cli::exit::{Exit, Failure};
use crate::cli::output::{Format, json, print};
use crate::config::{Site, store};
use crate::legacy_backup;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::legacy::PutError;
use e2d_backup::snapshot::{self, FetchError, SnapshotForm};
use jiff::Timestamp;

#[derive(Debug, thiserror::Error)]
enum ExportError {
    #[error("cannot export snapshot {0}")]
    Fetch(String, #[source] FetchError),
    #[error("{0} already exists")]
    Exists(Utf8PathBuf),
    #[error("invalid destination {0:?}: {1}")]
    Destination(String, String),
    #[error("cannot export snapshot {0}")]
    Put(String, #[source] PutError),
}

/// Exports a snapshot to a new file, or to a URL in Go e2d's format.
pub(super) async fn export(
    catalog: &Catalog,
    snapshot: &SnapshotRef,
    to: &Utf8Path,
    site: &Site,
    format: Format,
) -> Result<(), Failure> {
    if to.as_str().contains("://") {
        return to_url(catalog, &catalog.find_good(snapshot)?.archive, to.as_str(), site, format).await;
    }
    if to.symlink_metadata().is_ok() {
        let hint = "choose another file with --to; e2d does not overwrite files";
        return Err(Failure::failed_with_hint(ExportError::Exists(to.to_owned()), hint).reason(Code::DestinationExists));
    }
    to_file(catalog, &catalog.find_good(snapshot)?.archive, to, format).await
}

async fn to_file(
    catalog: &Catalog,
    snapshot: &snapshot::StoredSnapshot,
    to: &Utf8Path,
    format: Format,
) -> Result<(), Failure> {
    let done = snapshot::fetch(&*catalog.store, &catalog.keys, snapshot, SnapshotForm::WithDigest, to).await;
    done.map_err(|error| {
        let exit = match &error {
            FetchError::NoSpace { .. } | FetchError::File { .. } => Exit::Failed,
            other => exit_of(other.disposition()),
        };
        let hint = "no file was written; check that the directory of --to exists and has free space";
        Failure::with_hint(exit, ExportError::Fetch(short_id(snapshot), error), hint).reason(Code::ExportFailed)
    })?;
    let size_bytes = std::fs::metadata(to).map_err(failure(Code::ExportFailed))?.len();
    print(&match format {
        Format::Json => json(&serde_json::json!({
            "id": snapshot.id, "file": to, "size_bytes": size_bytes, "revision": snapshot.manifest.revision,
        }))?,
        Format::Table => format!("{}  written to {to}, {size_bytes} bytes\n", short_id(snapshot)),
    })
}

/// Writes a snapshot to a directory or bucket in Go e2d's format.
async fn to_url(
    catalog: &Catalog,
    snapshot: &snapshot::StoredSnapshot,
    to: &str,
    site: &Site,
    format: Format,
) -> Result<(), Failure> {
    let hint = "set --to to an existing directory (file://DIR/) or bucket (s3://BUCKET/PREFIX/)";
    let failed = |error| Failure::failed_with_hint(error, hint).reason(Code::ExportFailed);
    let url = store::parse(to).map_err(|fault| failed(ExportError::Destination(to.to_owned(), fault.reason)))?;
    let target = legacy_backup::open_store(&url, &site.aws)
        .map_err(|error| Failure::failed_with_hint(error, hint).reason(Code::ExportFailed))?;
    let done = target.put((&*catalog.store, &catalog.keys), snapshot, &scratch_dir(site), Timestamp::now()).await;
    let key = done.map_err(|error| failed(ExportError::Put(short_id(snapshot), error)))?;
    let name = target.describe(&key);
    print(&match format {
        Format::Json => json(&serde_json::json!({ "id": snapshot.id, "object": name }))?,
        Format::Table => format!("{}  written to {name} in Go e2d's format\n", short_id(snapshot)),
    })
}
