//! Runs a scheduled restore drill, and records the result in the backup store.

use super::yielding::Job;
use super::{Engine, Etcd};
use crate::code::Code;
use crate::engine::restore::Backup;
use crate::engine::restore::drill::{ClusterHash, DrillDir, Original, drill};
use e2d_backup::snapshot::{Drill, DrillResult, record_drill};
use e2d_backup::{catalogue, restorable};
use e2d_core::base::id::{Nonce, SnapshotId};
use e2d_core::observe::World;
use e2d_etcd::programs::Alternatives;
use e2d_support::error::chain;
use std::error::Error;
use std::num::NonZeroU64;
use std::time::Duration;

/// The overall timeout. A trickling download would otherwise never end.
const TIMEOUT: Duration = Duration::from_hours(6);

/// The result of a drill that ran to its end.
pub(crate) struct Drilled {
    pub(crate) message: String,
    pub(crate) passed: bool,
}

impl Engine {
    /// Runs a drill with the selected `binaries`. The restored data is always deleted, even if the future is dropped.
    pub(crate) async fn drill(
        &self,
        cluster: &impl Etcd,
        binaries: &Alternatives,
        snapshot: SnapshotId,
        world: &World,
    ) -> Result<Drilled, String> {
        let drill = Box::pin(self.try_drill(cluster, binaries, snapshot, world));
        let drill = self.watch_drill(Job::Drill.run(cluster.client().await.ok(), drill));

        match tokio::time::timeout(TIMEOUT, drill).await {
            Ok(drilled) => drilled.map_err(|error| chain(&*error)),
            Err(_) => Err(format!("timed out after {} hours", TIMEOUT.as_secs() / 3600)),
        }
    }

    /// Tests a backup: restores snapshot `id` and its deltas into a temporary directory, and compares the keyspace hash
    /// with the running cluster's at the same revision. Records the result in the backup store.
    ///
    /// A backup that fails the test is `Ok`, with `passed: false`. `Err` means that the drill could not be run or
    /// recorded.
    async fn try_drill<E: Etcd>(
        &self,
        cluster: &E,
        binaries: &Alternatives,
        id: SnapshotId,
        world: &World,
    ) -> Result<Drilled, Box<dyn Error + Send + Sync>> {
        let store = &self.store;
        let node = world.node().ok_or("this node has no ID yet")?;
        let etcd = binaries.etcd().await?;
        let binaries = binaries.restore().await?;
        let keys = &self.keys;

        let contents = catalogue::read(store, keys).await?;
        let listed = contents.find(id).ok_or("the snapshot is no longer in the backup store")?;

        // Use the latest backed-up revision, because the one at planning time may have been compacted since.
        let snapshot = &listed.archive;
        let mut revision = contents.reachable_revision(listed);

        // If a delta is missing, target the revision beyond the gap, so that the drill fails as a real restore would.
        // The gap does not matter if there is a later snapshot.
        let is_latest = contents.archives.iter().all(|other| other.revision() <= listed.revision());
        if is_latest && let Some(gap) = restorable::find_gap(&**store, keys, &contents, None, listed).await? {
            revision = gap.written;
        }

        let client = cluster.client().await?;
        let cluster_hash = if E::IS_FOREIGN {
            let others = cluster.other_clients().await;
            ClusterHash::of_members(&client, &others, revision, &etcd.version.to_string()).await?
        } else {
            ClusterHash::fetch(&client, revision).await?
        };
        let dir = DrillDir::new(&self.scratch_dir)?;

        let quota_bytes = world.space().and_then(|space| NonZeroU64::new(space.quota_bytes));
        let original = Original { hash: Some(&cluster_hash), quota_bytes };
        let is_verified = listed.verified.is_some();
        let backup = Backup { store, keys, snapshot, revision, is_verified, purpose: original.purpose() };
        let result = drill(backup, &etcd, &binaries, original, &dir).await;
        dir.remove().await;
        let result = result?;

        let name = snapshot.name();
        let message = match &result {
            DrillResult::Equal(took) => {
                tracing::info!(archive = %name, %revision, ms = took.total_ms(), "restore drill passed");
                format!("passed in {} ms: the restored data matches the cluster", took.total_ms())
            }
            DrillResult::Failed { reason } => {
                tracing::error!(
                    archive = %name,
                    %revision,
                    reason,
                    reason_code = %Code::BackupUnrestorable,
                    "restore drill failed; the backup no longer counts as verified"
                );
                format!("failed: {reason}")
            }
        };

        let drill = Drill { ended_at: jiff::Timestamp::now(), by: node, revision, result };
        record_drill(&**store, snapshot, &drill, Nonce(rand::random())).await?;
        Ok(Drilled { message, passed: drill.failure_reason().is_none() })
    }
}
