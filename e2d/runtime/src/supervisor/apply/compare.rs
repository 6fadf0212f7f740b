//! Compares a final snapshot with the deltas of its epoch.

use super::Executor;
use crate::node::disk::RESTORED_DATABASE;
use crate::supervisor::event::Outcome;
use camino::Utf8Path;
use e2d_backup::catalogue;
use e2d_backup::delta::{self, Compared};
use e2d_backup::snapshot::fetch_for_restore;
use e2d_core::base::id::{Revision, SnapshotId};
use e2d_etcd::durable;
use e2d_support::error::chain;
use std::sync::atomic::AtomicU64;

impl Executor {
    /// Downloads the snapshot into a temporary file, and compares its revisions after `after`.
    pub(super) async fn compare_deltas(&self, snapshot: SnapshotId, after: Revision) -> Outcome {
        let database = self.context.state_dir.join(RESTORED_DATABASE);
        let compared = tokio::select! {
            compared = self.try_compare(snapshot, after, &database) => compared,
            () = self.cancel.cancelled() => Err("this node is stopping".to_owned()),
        };
        match (compared, tokio::task::block_in_place(|| durable::remove(&database))) {
            (Ok(compared), Ok(())) => Outcome::Compared(compared),
            (Err(error), _) => Outcome::Failed(error),
            (_, Err(error)) => Outcome::Failed(format!("failed to delete the temporary copy of the database: {error}")),
        }
    }

    async fn try_compare(
        &self,
        snapshot: SnapshotId,
        after: Revision,
        database: &Utf8Path,
    ) -> Result<Compared, String> {
        let store = self.context.store.as_ref().ok_or("no backup store is configured")?;
        let keys = &self.context.backup_keys;
        let contents = catalogue::read(store, keys).await.map_err(|error| chain(&error))?;
        let listed =
            contents.find(snapshot).ok_or_else(|| format!("snapshot {snapshot} is not in the backup store"))?;
        let read_bytes = AtomicU64::new(0);
        fetch_for_restore(&**store, keys, &listed.archive, database, &read_bytes)
            .await
            .map_err(|error| chain(&error))?;
        delta::compare(store, keys, listed.stream(), database, after).await.map_err(|error| chain(&error))
    }
}
