//! Refuses a restore that would turn etcd authentication off, unless `--allow-auth-rollback` is set.

use crate::auth;
use crate::cli::code::{CoreCode, RunCode};
use crate::cli::exit::Failure;
use crate::cli::output::note;
use crate::cli::snapshot::{Catalog, scratch, short};
use crate::config::Site;
use e2d_backup::archive::Archive;
use e2d_core::auth::AuthVeto;

#[derive(Debug, thiserror::Error)]
#[error("snapshot {0} {1}")]
struct Vetoed(String, AuthVeto);

/// Checks a snapshot, and warns about auth changes that it lacks. Returns whether the override was needed.
pub(super) async fn check(catalog: &Catalog, site: &Site, archive: &Archive, allow: bool) -> Result<bool, Failure> {
    let view = auth::inspect((&*catalog.store, &catalog.keys), &catalog.contents, archive, &scratch(site)).await;
    let hint = "nothing was changed; check the snapshot with `e2d snapshot verify`, and retry";
    let view = view.map_err(|error| Failure::advise(error, hint).reason(CoreCode::RestoreFailed))?;
    let Some(veto) = view.veto(archive.id, archive.manifest.epoch) else {
        if auth::is_outdated(&view, archive) {
            note(auth::OLDER_USERS);
        }
        return Ok(false);
    };
    let error = Vetoed(short(archive), veto);
    if !allow {
        let hint = "choose a later snapshot, or block client access and add --allow-auth-rollback";
        return Err(Failure::advise(error, hint).reason(CoreCode::AuthRollback));
    }
    note(&error.to_string());
    Ok(true)
}

/// Records `--allow-auth-rollback` for this snapshot in the backup store. The nodes do not restore it until then.
pub(super) async fn allow(catalog: &Catalog, archive: &Archive) -> Result<(), Failure> {
    let allowed = e2d_backup::auth::allow(&*catalog.store, archive.manifest.lineage, archive.id).await;
    let hint = "the restore waits for this override; repeat the command with write access to the backup store";
    allowed.map_err(|error| Failure::advise(error, hint).reason(RunCode::AuthRecordFailed))
}
