//! Deletes backups according to the retention policy.

use super::Engine;
use e2d_backup::lineage;
use e2d_backup::store::Store;
use e2d_core::observe::World;
use e2d_core::state::lineage::Lineage;
use std::error::Error;
use std::sync::Arc;

impl Engine {
    pub(crate) async fn prune(&self, world: &World) -> Result<(), Box<dyn Error + Send + Sync>> {
        self.prune_through(&self.store, world).await
    }

    /// Prunes through another handle of the same store.
    pub(crate) async fn prune_through(
        &self,
        store: &Arc<dyn Store>,
        world: &World,
    ) -> Result<(), Box<dyn Error + Send + Sync>> {
        let membership = world.state.place.ok_or("this node is not a cluster member")?;
        let mut pruner = self.pruner.lock().await;
        let contents = pruner.snapshots(store, &self.keys).await?;
        // Read the lineage object after the listing: an epoch claimed in the meantime may need backups that appear
        // expired.
        let object = lineage::read(&**store).await?.ok_or("the lineage object is missing")?;
        let (lineage, _) = Lineage::decode(&object.bytes)?;
        if lineage.lineage != membership.lineage {
            return Err("the backup store has another lineage now".into());
        }
        if lineage.claim.nonce != membership.claim {
            tracing::info!("skipped pruning, because a new epoch has started");
            return Ok(());
        }

        let now = pruner.retention_time(&contents, &lineage, jiff::Timestamp::now(), world.policy.archive_interval);
        let found = pruner.prune(store, &contents, &lineage, now, &self.site.keep).await?;
        if !found.is_empty() {
            let (archives, segments) = (found.archives.len() + found.remains.len(), found.segments.len());
            tracing::info!(archives, segments, "pruned expired backups");
        }
        Ok(())
    }
}
