//! `snapshot verify --drill`: a backup is restored for practice, here and now.
//!
//! It is what a node does by itself now and then. Where there is no cluster beside it, as on a machine that only has the store, there is nothing to
//! compare with: then it shows that the backup restores, and how long that takes.

use super::catalog::{Shelf, short};
use crate::cli::exit::{Exit, Failure};
use crate::config::Site;
use crate::drill::{DrillError, Folder, Held, drill};
use crate::restore::Backup;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::archive::{Archive, DrillResult};
use e2d_core::id::Revision;
use e2d_core::plan::drill::room_bytes;
use e2d_etcd::client::{Client, Place};
use e2d_etcd::programs::{self, FindError, Programs};
use e2d_etcd::{durable, socket};
use e2d_support::error::chain;
use serde::Serialize;
use std::io;

/// What came of it.
#[derive(Debug, Serialize)]
pub(super) struct Practice {
    /// Up to which revision it was restored.
    pub(super) revision: Revision,
    #[serde(flatten)]
    pub(super) result: DrillResult,
    /// Why it was compared with nothing; `None` if it was.
    pub(super) uncompared: Option<String>,
}

/// Why there is no result. Nothing was changed.
#[derive(Debug, thiserror::Error)]
enum PracticeError {
    #[error("no restore is possible with the programs here")]
    Programs(#[from] FindError),
    #[error("no folder can be made for it")]
    Folder(#[from] io::Error),
    #[error("{folder} has room for {free_bytes} bytes, and this takes {needed_bytes}")]
    Room { folder: Utf8PathBuf, free_bytes: u64, needed_bytes: u64 },
    #[error("archive {0} was not restored for practice")]
    Drill(String, #[source] DrillError),
}

/// Restores an archive, with what was recorded up to a revision.
pub(super) async fn restore(
    shelf: &Shelf,
    archive: &Archive,
    revision: Revision,
    site: &Site,
) -> Result<Practice, Failure> {
    let bad = |error: PracticeError| {
        let hint = "etcdutl 3.5.10 or newer restores, also for an older etcd; name its folder with --etcd-bin-dir";
        Failure::with_hint(Exit::BadConfiguration, error, hint)
    };
    let path = std::env::var_os("PATH").unwrap_or_default();
    let found = programs::find(site.etcd_bin_dir.as_deref(), &path).await;
    let Programs { etcd, restore } = found.map_err(|error| bad(error.into()))?;
    let programs = restore.map_err(|error| bad(error.into()))?;

    let node = e2d_etcd::datadir::home(&site.data_dir);
    let held = held(&node, archive, revision).await;
    let failed = |error: PracticeError| Failure::advise(error, "on a node its data folder needs room, else TMPDIR");
    // It goes with this.
    let elsewhere = if node.is_dir() { None } else { Some(tempfile::tempdir().map_err(|error| failed(error.into()))?) };
    let elsewhere = elsewhere.as_ref().and_then(|folder| Utf8Path::from_path(folder.path()));
    let home = camino::absolute_utf8(elsewhere.unwrap_or(&node)).map_err(|error| failed(error.into()))?;
    let free_bytes = durable::free_bytes(&home).map_err(|error| failed(error.into()))?;
    let needed_bytes = room_bytes(archive.manifest.plain.size_bytes);
    if free_bytes < needed_bytes {
        return Err(failed(PracticeError::Room { folder: home, free_bytes, needed_bytes }));
    }
    let stopped = |error| {
        let hint = "that says nothing of the backup, and nothing was left behind: try again";
        Failure::with_hint(Exit::TryAgain, PracticeError::Drill(short(archive), error), hint)
    };
    let folder = Folder::new(&home).map_err(stopped)?;
    let backup = Backup { store: &shelf.store, keys: &shelf.keys, archive, revision };
    let result = drill(backup, &etcd, &programs, held.as_ref().ok(), &folder).await.map_err(stopped)?;
    Ok(Practice { revision, result, uncompared: held.err() })
}

/// What the cluster of this node held at a revision, or why nobody can say.
async fn held(node: &Utf8Path, archive: &Archive, revision: Revision) -> Result<Held, String> {
    let client = Client::new(Place::Unix(node.join(socket::CLIENT)), None, None).await;
    let client = client.map_err(|error| chain(&error))?;
    match client.status().await {
        Err(_) => Err("no etcd runs beside it".to_owned()),
        Ok(status) if status.cluster != archive.manifest.cluster_id => {
            Err("the etcd beside it is of another cluster, or of another epoch".to_owned())
        }
        Ok(_) => Held::by(&client, revision).await.map_err(|error| chain(&error)),
    }
}
