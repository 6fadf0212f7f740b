//! Imports the latest Go e2d backup as a snapshot.

use super::Executor;
use crate::legacy_backup;
use crate::run::event::Outcome;
use e2d_core::observe::World;
use e2d_support::error::chain;

impl Executor {
    /// Runs the import until it finishes or the node stops.
    pub(super) async fn import(&self, world: &World) -> Outcome {
        let imported = tokio::select! {
            imported = self.try_import(world) => imported,
            () = self.cancel.cancelled() => Err("this node is stopping".to_owned()),
        };
        imported.map_or_else(Outcome::Failed, |()| Outcome::Done)
    }

    async fn try_import(&self, world: &World) -> Result<(), String> {
        let (site, keys) = (&self.context.config.site, &self.context.backup_keys);
        let store = self.context.store.as_ref().ok_or("no backup store is configured")?;
        let node = world.node().ok_or("this node has no ID yet")?;
        let found = legacy_backup::open_newest(&site.store, &site.aws).await.map_err(|error| chain(&error))?;
        let backup = found.name.clone();
        let imported = legacy_backup::import(
            found,
            site.ca_key.as_deref(),
            &site.etcd_auth,
            (&**store, keys),
            &self.context.state_dir,
        )
        .await;
        let snapshot = imported.map_err(|error| chain(&error))?;
        self.verify(&**store, &snapshot, node).await.map_err(|error| error.to_string())?;
        tracing::info!(backup, archive = %snapshot.id, "imported Go e2d backup");
        Ok(())
    }
}
