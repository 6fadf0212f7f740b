//! Imports the latest Go e2d backup, or one from the store of `--restore-from`, as a snapshot.

use super::Executor;
use crate::code::Code;
use crate::engine::legacy_backup;
use crate::engine::restore_from;
use crate::node::auth;
use crate::status::pod;
use crate::supervisor::event::Outcome;
use e2d_core::observe::World;
use e2d_support::error::chain;

impl Executor {
    /// Runs the import until it finishes or the node stops.
    pub(super) async fn import(&self, world: &World) -> Outcome {
        let imported = tokio::select! {
            imported = Box::pin(self.try_import(world)) => imported,
            () = self.cancel.cancelled() => Err("this node is stopping".to_owned()),
        };
        imported.map_or_else(Outcome::Failed, |()| Outcome::Done)
    }

    /// Copies an external backup into this cluster's backup store as a snapshot, and verifies it. Restoring it is a
    /// separate action.
    ///
    /// The source is a snapshot file or another cluster's store if `--restore-from` is set, and otherwise the newest backup written by the
    /// legacy Go implementation of e2d.
    async fn try_import(&self, world: &World) -> Result<(), String> {
        let site = &self.context.config.site;
        let keys = &self.context.backup_keys;
        let scratch = &self.context.state_dir;
        let store = self.context.store.as_ref().ok_or("no backup store is configured")?;
        let node = world.node().ok_or("this node has no ID yet")?;

        let source = self.context.config.cluster.restore_from.as_ref();
        if let Some(advice) = source.and_then(|settings| pod::upload_advice(&settings.access.url.to_string())) {
            return Err(advice);
        }

        let file = match source {
            Some(settings) => restore_from::open_file(settings).await,
            None => Some(legacy_backup::open_newest(&site.store, &site.aws).await.map_err(|error| chain(&error))?),
        };

        if let (Some(settings), None) = (source, &file) {
            let flag = if settings.as_of.is_some() { "--restore-as-of" } else { "--restore-from" };
            let failed = |error| format!("{flag}: {}", chain(&error));
            let selected = restore_from::select(settings, site, scratch).await.map_err(failed)?;
            let snapshot = selected.import((&**store, keys), scratch).await.map_err(failed)?;
            self.context.engine()?.verify(&**store, &snapshot, node).await.map_err(|error| error.to_string())?;

            if selected.has_outdated_users {
                tracing::warn!(reason = %Code::AuthChangesLost, "{}", auth::OUTDATED_USERS_WARNING);
            }
            let from = selected.source.store.describe();
            let revision = selected.revision;
            tracing::info!(from, %revision, archive = %snapshot.id, "imported another cluster's backup");
            return Ok(());
        }

        let legacy = file.ok_or("there is nothing to import")?;
        let backup = legacy.name.clone();
        let imported =
            legacy_backup::import(legacy, site.ca_key.as_deref(), &site.etcd_auth, (&**store, keys), scratch).await;
        let snapshot = imported.map_err(|error| chain(&error))?;
        self.context.engine()?.verify(&**store, &snapshot, node).await.map_err(|error| error.to_string())?;

        if source.is_some() {
            tracing::info!(backup, archive = %snapshot.id, "imported a snapshot file");
        } else {
            tracing::info!(backup, archive = %snapshot.id, "imported Go e2d backup");
        }
        Ok(())
    }
}
