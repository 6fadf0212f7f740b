//! Repeats the planner's check for an etcd authentication rollback just before a restore, because the snapshot may be
//! unverified or the stored auth record newer.

use super::Executor;
use crate::code::Code;
use crate::node::auth::{self, InspectError};
use e2d_backup::catalogue::Contents;
use e2d_backup::snapshot::StoredSnapshot;
use e2d_backup::store::Store;
use e2d_core::observe::World;
use e2d_support::error::chain;

impl Executor {
    /// Fails if restoring the snapshot would turn authentication off without an operator's consent.
    pub(super) async fn check_auth(
        &self,
        store: &dyn Store,
        contents: &Contents,
        snapshot: &StoredSnapshot,
        world: &World,
    ) -> Result<(), String> {
        let view = auth::inspect((store, &self.context.backup_keys), contents, snapshot, &self.context.state_dir).await;
        if matches!(view, Err(InspectError::Damaged(_))) {
            // Record the damage in the backup store, so that the planner can fall back to another snapshot.
            self.verify_stored(snapshot.id, world).await;
        }
        let view = view.map_err(|error| chain(&error))?;
        let id = snapshot.id;
        if let Some(veto) = view.veto(id, snapshot.manifest.epoch) {
            let next = "e2d restore --cluster --allow-auth-rollback";
            return Err(format!("snapshot {id} {veto}; to accept that: `{next}`"));
        }
        if auth::is_outdated(&view, snapshot) {
            tracing::warn!(snapshot = %id, reason = %Code::AuthChangesLost, "{}", auth::OUTDATED_USERS_WARNING);
        }
        Ok(())
    }
}
