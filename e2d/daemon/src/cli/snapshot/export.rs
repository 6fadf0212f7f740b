//! `e2d snapshot export`.

use super::catalog::{Shelf, exit_of, short};
use super::{ArchiveRef, scratch};
use crate::cli::exit::{Exit, Failure};
use crate::cli::output::{Format, json, print};
use crate::config::{Site, store};
use crate::old;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::archive::{self, FetchError, SnapshotForm};
use e2d_backup::old::PutError;
use jiff::Timestamp;

#[derive(Debug, thiserror::Error)]
enum ExportError {
    #[error("archive {0} could not be exported")]
    Fetch(String, #[source] FetchError),
    #[error("{0} exists, and is never overwritten")]
    Exists(Utf8PathBuf),
    #[error("{0:?} names no folder or bucket: {1}")]
    Place(String, String),
    #[error("archive {0} could not be exported")]
    Put(String, #[source] PutError),
}

/// Exports a snapshot to a new file, or to a URL in Go e2d's format.
pub(super) async fn export(
    shelf: &Shelf,
    archive: &ArchiveRef,
    to: &Utf8Path,
    site: &Site,
    format: Format,
) -> Result<(), Failure> {
    if to.as_str().contains("://") {
        return to_url(shelf, &shelf.find_good(archive)?.archive, to.as_str(), site, format).await;
    }
    if to.symlink_metadata().is_ok() {
        return Err(Failure::advise(ExportError::Exists(to.to_owned()), "name another file with --to"));
    }
    to_file(shelf, &shelf.find_good(archive)?.archive, to, format).await
}

async fn to_file(shelf: &Shelf, archive: &archive::Archive, to: &Utf8Path, format: Format) -> Result<(), Failure> {
    let done = archive::fetch(&*shelf.store, &shelf.keys, archive, SnapshotForm::WithDigest, to).await;
    done.map_err(|error| {
        let exit = match &error {
            FetchError::NoSpace { .. } | FetchError::File { .. } => Exit::Failed,
            other => exit_of(other.disposition()),
        };
        let hint = "nothing was left behind; --to names a new file in a folder that is there and has room";
        Failure::with_hint(exit, ExportError::Fetch(short(archive), error), hint)
    })?;
    let size_bytes = std::fs::metadata(to).map_err(Failure::failed)?.len();
    print(&match format {
        Format::Json => json(&serde_json::json!({
            "id": archive.id, "file": to, "size_bytes": size_bytes, "revision": archive.manifest.revision,
        }))?,
        Format::Table => format!("{}  written to {to}, {size_bytes} bytes\n", short(archive)),
    })
}

/// Writes an archive for the program before, into a folder or a bucket.
async fn to_url(
    shelf: &Shelf,
    archive: &archive::Archive,
    to: &str,
    site: &Site,
    format: Format,
) -> Result<(), Failure> {
    let hint = "name a folder that is there as file://DIR/, or a bucket as s3://BUCKET/FOLDER/";
    let url =
        store::parse(to).map_err(|fault| Failure::advise(ExportError::Place(to.to_owned(), fault.reason), hint))?;
    let target = old::shelf(&url, &site.aws).map_err(|error| Failure::advise(error, hint))?;
    let done = target.put((&*shelf.store, &shelf.keys), archive, &scratch(site), Timestamp::now()).await;
    let key = done.map_err(|error| Failure::advise(ExportError::Put(short(archive), error), hint))?;
    let name = target.describe(&key);
    print(&match format {
        Format::Json => json(&serde_json::json!({ "id": archive.id, "object": name }))?,
        Format::Table => format!("{}  written to {name}, where the program before finds it\n", short(archive)),
    })
}
