//! `e2d snapshot save FILE`: writes a snapshot of the local etcd to a file, as etcdctl does. It needs no backup store.

use super::progress::with_progress;
use super::stream::{self, Spool};
use crate::code::CoreCode;
use crate::exit::{Exit, Failure};
use crate::output::{Format, json, note};
use crate::rpc;
use camino::Utf8Path;
use e2d_backup::database::{Database, DatabaseError, Facts};
use e2d_etcd::client::{CallError, Client, Kind, MemberAddress};
use e2d_etcd::{datadir, socket};
use e2d_runtime::config::SiteConfig;
use e2d_runtime::node::auth;
use e2d_runtime::store::agent_store;
use std::io::{self, Write as _};
use std::time::Duration;
use tempfile::NamedTempFile;

/// The timeout for each chunk of etcd's snapshot stream.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, thiserror::Error)]
enum SaveError {
    #[error("cannot get a snapshot from the local etcd")]
    Etcd(#[from] CallError),
    #[error("the destination is a URL, and not a local file")]
    Url,
    #[error("cannot write the snapshot file")]
    File(#[from] io::Error),
    #[error("the snapshot failed verification")]
    Database(#[from] DatabaseError),
}

pub(super) async fn save(site: &SiteConfig, path: &Utf8Path, format: Format) -> Result<(), Failure> {
    if agent_store::is_data_dir(&site.data_dir) {
        return Err(rpc::unsupported_by_agent("use `e2d snapshot export`, or `etcdctl snapshot save`"));
    }

    let spool = Spool::for_destination(path, site)?;
    let (file, name) = spool.as_ref().map_or((path, path.as_str()), |spool| (spool.path(), "standard output"));

    let report = |span: &str| note(&format!("saving the snapshot ({span} elapsed)"));
    let Facts { revision, keys, .. } = with_progress(Box::pin(write(site, file)), report).await.map_err(|error| {
        let (exit, hint) = match &error {
            SaveError::Etcd(error) if error.kind == Kind::AuthRequired => {
                (Exit::Failed, "check --etcd-password-file, or use `e2d snapshot save` and `e2d snapshot export`")
            }
            SaveError::Etcd(_) if !datadir::state_dir(&site.data_dir).exists() => (
                Exit::TryAgain,
                "no e2d has run in this --data-dir; for any other etcd, use `etcdctl snapshot save` or `e2d agent`",
            ),
            SaveError::Etcd(_) => (Exit::TryAgain, "check --data-dir, and that `e2d status` shows a running etcd"),
            SaveError::Url => (Exit::Failed, "name a local file, or omit it to save to the cluster's backup store"),
            SaveError::File(_) => (Exit::Failed, "name a file in a writable directory with enough free space"),
            SaveError::Database(_) => (Exit::Failed, "take the snapshot on another member"),
        };
        Failure::with_hint(exit, error, format!("{name} was not written; {hint}")).reason(CoreCode::SnapshotFailed)
    })?;
    if let Some(spool) = spool {
        spool.send().await?;
    }

    let result = match format {
        Format::Json => json(&serde_json::json!({ "file": path, "revision": revision, "keys": keys }))?,
        Format::Table => format!("Snapshot saved at {name}: {keys} keys at revision {revision}\n"),
    };
    stream::report(path, &result)
}

/// Replaces `path` atomically with a verified snapshot of mode 0600.
async fn write(site: &SiteConfig, path: &Utf8Path) -> Result<Facts, SaveError> {
    if path.as_str().contains("://") {
        return Err(SaveError::Url);
    }

    let path = camino::absolute_utf8(path)?;
    // The rename would replace a device or a link, such as /dev/stdout.
    if path.symlink_metadata().is_ok_and(|existing| !existing.is_file()) {
        return Err(io::Error::other("the path exists and is not a regular file").into());
    }
    let directory = path.parent().unwrap_or(&path);
    let mut file = NamedTempFile::new_in(directory)?;
    let client =
        Client::new(MemberAddress::Unix(datadir::state_dir(&site.data_dir).join(socket::CLIENT)), None, None).await?;
    let client = client.with_session(auth::password_session(&site.etcd_auth)).await?;
    let mut snapshot = client.with_timeout(CHUNK_TIMEOUT).snapshot().await?;
    while let Some(chunk) = snapshot.next().await? {
        file.write_all(&chunk.bytes)?;
    }
    file.as_file().sync_all()?;
    let facts = Database::open(file.reopen()?)?.facts()?;
    file.persist(&path).map_err(io::Error::from)?;
    std::fs::File::open(directory)?.sync_all()?;
    Ok(facts)
}
