//! What the program before backed up last is made an archive of ours.

use super::Executor;
use crate::old;
use crate::run::describe::chain;
use crate::run::event::Outcome;
use e2d_core::observe::World;

impl Executor {
    /// Imports the newest of the old backups in the store.
    pub(super) async fn import(&self, world: &World) -> Outcome {
        let imported = tokio::select! {
            imported = self.try_import(world) => imported,
            () = self.hurry.cancelled() => Err("this node is stopping".to_owned()),
        };
        imported.map_or_else(Outcome::Failed, |()| Outcome::Done)
    }

    async fn try_import(&self, world: &World) -> Result<(), String> {
        let (site, keys) = (&self.context.config.site, &self.context.archive_keys);
        let store = self.context.store.as_ref().ok_or("there is no store")?;
        let node = world.node().ok_or("this disk has no identity")?;
        let found = old::newest(&site.store, &site.aws).await.map_err(|error| chain(&error))?;
        let backup = found.name.clone();
        let imported = old::import(found, site.ca_key.as_deref(), (&**store, keys), &self.context.home).await;
        let archive = imported.map_err(|error| chain(&error))?;
        self.check(&**store, &archive, node).await.map_err(|error| error.to_string())?;
        tracing::info!(backup, archive = %archive.id, "a backup of the program before is imported");
        Ok(())
    }
}
