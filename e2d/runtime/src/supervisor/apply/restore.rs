//! Restores a backup into the data directory, and reports the progress.

use super::Executor;
use crate::engine::restore::{Backup, Purpose, RestoreBackupError};
use crate::node::disk::RESTORED_DATABASE;
use crate::supervisor::convert;
use crate::supervisor::event::{Event, Outcome};
use e2d_backup::delta::ReplayError;
use e2d_backup::store::Store;
use e2d_backup::{catalogue, snapshot};
use e2d_core::base::code::Code as CoreCode;
use e2d_core::base::id::Nonce;
use e2d_core::decision::action::Launch;
use e2d_core::observe::World;
use e2d_core::state::lineage::Source;
use e2d_support::error::chain;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

impl Executor {
    /// Restores the backup that the epoch's claim names into the empty data directory.
    pub(super) async fn restore(&self, source: &Source, launch: &Launch, world: &World) -> Outcome {
        match self.try_restore(source, launch, world).await {
            Ok(()) => Outcome::Done,
            Err(error) => Outcome::Failed(error),
        }
    }

    /// Downloads the snapshot that `source` names, replays deltas up to its revision, and builds etcd's data directory
    /// from the result. Does not start etcd.
    async fn try_restore(&self, source: &Source, launch: &Launch, world: &World) -> Result<(), String> {
        let store: &Arc<dyn Store> = self.context.store.as_ref().ok_or("no backup store is configured")?;
        let binaries = self.context.binaries.restore().await.map_err(|error| chain(&error))?;

        let contents = catalogue::read(store, &self.context.backup_keys).await.map_err(|error| chain(&error))?;
        let listed = contents
            .find(source.archive)
            .ok_or_else(|| format!("snapshot {} is not in the backup store", source.archive))?;

        // Fails if the restore would turn etcd's authentication off without an operator's consent.
        self.check_auth(&**store, &contents, &listed.archive, world).await?;

        let launch = convert::launch(&self.context, launch).map_err(|error| chain(&error))?;
        let database = self.context.state_dir.join(RESTORED_DATABASE);
        let keys = &self.context.backup_keys;
        let snapshot = &listed.archive;
        let backup = Backup {
            store,
            keys,
            snapshot,
            revision: source.revision,
            is_verified: listed.verified.is_some(),
            purpose: Purpose::Member,
        };

        // The snapshot may already have been downloaded in the background.
        let prefetched = self.take_prefetched(snapshot.id).await;
        let restored =
            backup.restore_with(prefetched, &binaries, &launch, &database, source.bump, &self.fetched_bytes).await;

        match (&restored, world.node()) {
            // Record the damage in the store, so that no node chooses this snapshot again. The restore still fails.
            (Err(RestoreBackupError::Fetch(error)), Some(node)) if error.is_damage() => {
                let marked = snapshot::mark_damaged(
                    &**store,
                    snapshot,
                    error,
                    node,
                    Nonce(rand::random()),
                    jiff::Timestamp::now(),
                );
                if let Err(error) = marked.await {
                    tracing::warn!(
                        error = chain(&error),
                        reason = %CoreCode::SnapshotDamaged,
                        "failed to mark the snapshot as damaged"
                    );
                }
            }
            // A gap without a cause is a missing delta. Only an operator may accept the loss of the later writes.
            (Err(RestoreBackupError::Replay(error @ ReplayError::Gap { reaches, source: cause, .. })), _)
                if error.is_damage() || cause.is_none() =>
            {
                let next = format!("`e2d restore --revision {reaches} --cluster --yes`");
                return Err(format!("a delta is damaged or missing: {}; to accept the loss: {next}", chain(error)));
            }
            _ => {}
        }

        restored.map(drop).map_err(|error| chain(&error))
    }

    /// Reports the bytes restored so far, until the reconciler exits.
    pub(super) async fn report_progress(&self) {
        loop {
            let restored_bytes = e2d_etcd::restore::bytes_written(&self.context.data_dir, None);
            let bytes = self.fetched_bytes.load(Ordering::Relaxed).saturating_add(restored_bytes);
            if self.events.send(Event::Restoring(bytes)).await.is_err() {
                return;
            }
            tokio::time::sleep(PROGRESS_INTERVAL).await;
        }
    }

    /// Deletes the unencrypted database that a cancelled restore leaves (S19).
    pub(super) fn discard_restore(&self) -> Outcome {
        let database = self.context.state_dir.join(RESTORED_DATABASE);
        let cleared = e2d_etcd::restore::clear_at(&self.context.data_dir, None);
        let cleanup = match cleared.and_then(|()| e2d_etcd::durable::remove(&database)) {
            Ok(()) => "was deleted".to_owned(),
            Err(error) => format!("will be deleted at the next start: {error}"),
        };
        Outcome::Failed(format!("this node is stopping; the partial restore {cleanup}"))
    }
}
