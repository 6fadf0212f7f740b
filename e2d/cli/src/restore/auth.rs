//! Refuses a restore that would turn etcd authentication off, unless `--allow-auth-rollback` is set.

use crate::code::{CoreCode, RunCode};
use crate::exit::Failure;
use crate::output::note;
use crate::snapshot::{Catalog, scratch_dir, short_id};
use e2d_backup::snapshot::StoredSnapshot;
use e2d_core::state::auth::AuthVeto;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::node::auth;

#[derive(Debug, thiserror::Error)]
#[error("snapshot {0} {1}")]
struct AuthRollbackError(String, AuthVeto);

/// Checks a snapshot, and warns about auth changes that it lacks. Returns whether the override was needed.
pub(crate) async fn check(
    catalog: &Catalog,
    site: &SiteConfig,
    snapshot: &StoredSnapshot,
    allow: bool,
) -> Result<bool, Failure> {
    let view = auth::inspect((&*catalog.store, &catalog.keys), &catalog.contents, snapshot, &scratch_dir(site)).await;
    let hint = "nothing was changed; check the snapshot with `e2d snapshot verify`, and retry";
    let view = view.map_err(|error| Failure::failed_with_hint(error, hint).reason(CoreCode::RestoreFailed))?;
    let Some(veto) = view.veto(snapshot.id, snapshot.manifest.epoch) else {
        if auth::is_outdated(&view, snapshot) {
            note(auth::OUTDATED_USERS_WARNING);
        }
        return Ok(false);
    };
    let error = AuthRollbackError(short_id(snapshot), veto);
    if !allow {
        let hint = "choose a later snapshot, or block client access and add --allow-auth-rollback";
        return Err(Failure::failed_with_hint(error, hint).reason(CoreCode::AuthRollback));
    }
    note(&error.to_string());
    Ok(true)
}

/// Records `--allow-auth-rollback` for this snapshot in the backup store. The nodes do not restore it until then.
pub(super) async fn allow(catalog: &Catalog, snapshot: &StoredSnapshot) -> Result<(), Failure> {
    let allowed = e2d_backup::auth::allow(&*catalog.store, snapshot.manifest.lineage, snapshot.id).await;
    let hint = "the restore waits for this override; repeat the command with write access to the backup store";
    allowed.map_err(|error| Failure::failed_with_hint(error, hint).reason(RunCode::AuthRecordFailed))
}
