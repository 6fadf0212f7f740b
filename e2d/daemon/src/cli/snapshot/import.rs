//! `snapshot import`: what another program backed up becomes the beginning of a cluster.

use super::catalog::{Shelf, exit_of, short};
use super::scratch;
use crate::cli::exit::Failure;
use crate::cli::output::{Format, json, print};
use crate::config::Site;
use crate::old::{self, ImportError};
use crate::status::disk;
use camino::Utf8Path;
use e2d_backup::archive::{self, CheckError, Outcome};
use e2d_backup::old::OldError;
use e2d_core::id::{LineageId, NodeId, Nonce};
use e2d_core::observe::Others;
use jiff::Timestamp;

/// Why nothing was imported. What was in the store is as it was.
#[derive(Debug, thiserror::Error)]
enum RefusedError {
    #[error("{store} holds lineage {lineage}: a cluster lives by it")]
    Lineage { store: String, lineage: LineageId },
    #[error("{0} holds archives")]
    Archives(String),
    #[error("what was imported could not be read back")]
    Check(#[source] CheckError),
    #[error("what was imported is damaged: {0}")]
    Damaged(String),
}

/// Imports the backup that was named, or the newest beside which the archive will lie.
pub(super) async fn import(
    site: &Site,
    source: Option<&str>,
    old_ca_key: Option<&Utf8Path>,
    format: Format,
) -> Result<(), Failure> {
    let shelf = Shelf::open(site).await?;
    let store = || shelf.store.describe();
    if let Some(lineage) = shelf.lineage()? {
        let error = RefusedError::Lineage { store: store(), lineage: lineage.lineage };
        return Err(Failure::advise(
            error,
            "name an empty store, or one with nothing but old backups, by --snapshot-url",
        ));
    }
    // One that was broken off is no obstacle.
    let is_taken =
        shelf.contents.archives.iter().any(|listed| listed.verified.is_some() || listed.stream().epoch.0 > 0);
    if is_taken || shelf.contents.others() == Others::Ours {
        let hint = "name another store by --snapshot-url; or, if they were only imported, move the folder archives/ out of this one";
        return Err(Failure::advise(RefusedError::Archives(store()), hint));
    }
    let found = match source {
        Some(source) => old::find(source, &site.aws).await,
        None => old::newest(&site.store, &site.aws).await,
    };
    let found = found.map_err(failed)?;
    let (name, scratch) = (found.name.clone(), scratch(site));
    let key = old_ca_key.or(site.ca_key.as_deref());
    let archive = old::import(found, key, (&*shelf.store, &shelf.keys), &scratch).await.map_err(failed)?;
    let by = disk::identity(&site.data_dir)?.map_or(NodeId(0), |identity| identity.node);
    let (nonce, now) = (Nonce(rand::random()), Timestamp::now());
    let check = archive::check(&*shelf.store, &shelf.keys, &archive, &scratch, by, nonce, now).await;
    let check = check.map_err(|error| {
        let exit = exit_of(error.disposition());
        Failure::with_hint(exit, RefusedError::Check(error), "say it again: what is not verified counts for nothing")
    })?;
    let found = match check.outcome {
        Outcome::Sound(found) => found,
        Outcome::Damaged { reason } => {
            return Err(Failure::advise(RefusedError::Damaged(reason), "say it again, or name another backup"));
        }
    };
    print(&match format {
        Format::Json => json(&serde_json::json!({
            "id": archive.id, "from": name, "revision": found.revision, "keys": found.keys,
        }))?,
        Format::Table => format!(
            "{}  imported from {name}: {} keys at revision {}; empty nodes begin with it\n",
            short(&archive),
            found.keys,
            found.revision
        ),
    })
}

fn failed(error: ImportError) -> Failure {
    let hint = match &error {
        ImportError::Key { .. } | ImportError::Read { source: OldError::NoKey | OldError::OtherKey, .. } => {
            "name the key of the etcd authority that the old cluster had, by --old-ca-key"
        }
        ImportError::Read { source: OldError::Scratch { .. }, .. } => {
            "it takes as much room as the database has: in the data folder of a node, else in TMPDIR"
        }
        _ => "nothing was left behind; name a file, or a folder or bucket with backups of the program before",
    };
    Failure::with_hint(exit_of(error.disposition()), error, hint)
}
