//! Downloads the likely snapshot of a restore while the epoch is still being claimed.

use super::Executor;
use e2d_backup::catalogue;
use e2d_backup::snapshot::Prefetched;
use e2d_core::base::id::SnapshotId;
use e2d_core::observe::World;
use e2d_core::protocol::prefetch;
use std::sync::{Arc, PoisonError};
use tokio_util::task::AbortOnDropHandle;

/// A download, which yields `None` if it fails. The restore then repeats it, and reports the error.
pub(super) type Prefetch = (SnapshotId, AbortOnDropHandle<Option<Prefetched>>);

impl Executor {
    /// Starts, replaces or discards the download.
    pub(in crate::supervisor) fn prefetch(self: &Arc<Self>, world: &World) {
        let mut current = self.prefetch.lock().unwrap_or_else(PoisonError::into_inner);
        current.take_if(|_| !prefetch::is_useful(world));
        if let Some(id) = prefetch::snapshot(world).filter(|id| current.as_ref().is_none_or(|(other, _)| other != id)) {
            *current = Some((id, AbortOnDropHandle::new(tokio::spawn(Box::pin(self.clone().download(id))))));
        }
    }

    async fn download(self: Arc<Self>, id: SnapshotId) -> Option<Prefetched> {
        let (store, keys) = (self.context.store.as_ref()?, &self.context.backup_keys);
        let contents = catalogue::read(store, keys).await.ok()?;
        let snapshot = &contents.find(id)?.archive;
        Prefetched::fetch(&**store, keys, snapshot, &self.context.state_dir, &self.fetched_bytes).await.ok()
    }

    /// Waits for the download of this snapshot, and discards that of another one.
    pub(super) async fn take_prefetched(&self, id: SnapshotId) -> Option<Prefetched> {
        let current = self.prefetch.lock().unwrap_or_else(PoisonError::into_inner).take();
        current.filter(|(other, _)| *other == id)?.1.await.ok()?
    }
}
