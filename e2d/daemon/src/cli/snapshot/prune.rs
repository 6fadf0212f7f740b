//! `snapshot prune`: what no rule keeps.

use super::catalog::{Shelf, exit_of};
use crate::cli::exit::{Exit, Failure};
use crate::cli::output::{Format, json, print};
use crate::config::Site;
use e2d_backup::retention;
use e2d_backup::store::StoreError;
use serde::Serialize;

/// Why nothing was deleted, or not everything.
#[derive(Debug, thiserror::Error)]
enum PruneError {
    #[error("{0} holds no lineage, so that nobody can tell what is still needed")]
    NoLineage(String),
    #[error("the store of backups cannot be read")]
    Find(#[source] StoreError),
    #[error("not everything was deleted")]
    Delete(#[source] StoreError),
    #[error("nothing was deleted")]
    NotTold,
}

/// What may go, and whether it went.
#[derive(Serialize)]
struct Picture {
    archives: Vec<String>,
    /// What writers that died have left.
    remains: Vec<String>,
    /// How many pieces of recorded changes.
    segments: usize,
    done: bool,
}

/// Shows what may go, and deletes it if it is told to.
pub(super) async fn prune(site: &Site, yes: bool, dry_run: bool, format: Format) -> Result<(), Failure> {
    let shelf = Shelf::open(site).await?;
    let Some(lineage) = shelf.lineage()? else {
        let hint = "`e2d snapshot list` shows what there is";
        return Err(Failure::with_hint(Exit::Failed, PruneError::NoLineage(shelf.store.describe()), hint));
    };
    let (now, hint) = (jiff::Timestamp::now(), "say it again: what is gone is gone, and the rest is found anew");
    let found = retention::find(&*shelf.store, &shelf.contents, lineage, now, &site.keep).await;
    let found =
        found.map_err(|error| Failure::with_hint(exit_of(error.disposition()), PruneError::Find(error), hint))?;
    if yes {
        let deleted = retention::delete(&shelf.store, &found, lineage).await;
        deleted.map_err(|error| Failure::with_hint(exit_of(error.disposition()), PruneError::Delete(error), hint))?;
    }
    let names = |names: &[e2d_backup::archive::ArchiveName]| names.iter().map(ToString::to_string).collect();
    let picture = Picture {
        archives: names(&found.archives),
        remains: names(&found.remains),
        segments: found.segments.len(),
        done: yes,
    };
    print(&match format {
        Format::Json => json(&picture)?,
        Format::Table => table(&picture),
    })?;
    if yes || dry_run || found.is_empty() {
        return Ok(());
    }
    Err(Failure::advise(PruneError::NotTold, "say --yes to do it, or --dry-run to only look"))
}

fn table(picture: &Picture) -> String {
    let goes = if picture.done { "deleted" } else { "may go" };
    let archives = picture.archives.iter().map(|name| format!("{goes}  {name}\n"));
    let remains = picture.remains.iter().map(|name| format!("{goes}  {name}, which was never finished\n"));
    let segments = format!("{goes}  {} pieces of recorded changes\n", picture.segments);
    archives.chain(remains).chain([segments]).collect()
}
