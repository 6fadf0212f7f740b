//! Deletes the backups that no rule keeps.

use super::Executor;
use crate::run::describe::chain;
use crate::run::event::Outcome;
use e2d_backup::lineage;
use e2d_core::lineage::Lineage;
use e2d_core::observe::World;
use std::error::Error;

impl Executor {
    pub(super) async fn prune(&self, world: &World) -> Outcome {
        match self.try_prune(world).await {
            Ok(()) => Outcome::Done,
            Err(error) => Outcome::Failed(chain(&*error)),
        }
    }

    async fn try_prune(&self, world: &World) -> Result<(), Box<dyn Error + Send + Sync>> {
        let store = self.context.store.as_ref().ok_or("there is no store")?;
        let place = world.state.place.ok_or("no place in any cluster")?;
        let mut pruner = self.pruner.lock().await;
        let contents = pruner.snapshots(store, &self.context.archive_keys).await?;
        // Read last: whoever has claimed another epoch since may need what looks superfluous.
        let object = lineage::read(&**store).await?.ok_or("the lineage is gone")?;
        let (lineage, _) = Lineage::decode(&object.bytes)?;
        if (lineage.lineage, lineage.claim.nonce) != (place.lineage, place.claim) {
            return Err("another epoch has begun".into());
        }
        let (now, rules) = (jiff::Timestamp::now(), &self.context.config.site.keep);
        let found = pruner.prune(store, &contents, &lineage, now, rules).await?;
        if !found.is_empty() {
            let (archives, segments) = (found.archives.len() + found.remains.len(), found.segments.len());
            tracing::info!(archives, segments, "backups deleted that no rule keeps");
        }
        Ok(())
    }
}
