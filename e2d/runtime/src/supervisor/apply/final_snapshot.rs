//! Takes the final snapshot of an epoch from a stopped member's disk, including uncommitted entries.

use super::{Executor, damage};
use crate::engine::snapshot::{VerifyError, write};
use crate::node::disk::SCRATCH;
use crate::supervisor::event::Outcome;
use e2d_backup::catalogue::{self, ListedSnapshot};
use e2d_backup::snapshot::{Manifest, SnapshotMetadata, StoredSnapshot};
use e2d_backup::store::Store;
use e2d_core::base::id::{NodeId, Nonce};
use e2d_core::decision::action::Kind;
use e2d_core::observe::{DataDir, DiskData, World};
use e2d_core::plan::node_state;
use e2d_core::state::local_state::Membership;
use e2d_core::state::node_state::DataFault;
use e2d_etcd::scratch::Scratch;
use e2d_etcd::{datadir, durable};
use e2d_support::error::chain;

impl Executor {
    /// Snapshots the data directory by running a temporary etcd on a copy of it.
    pub(super) async fn final_snapshot(&self, world: &World) -> Outcome {
        let taken = tokio::select! {
            taken = self.try_final_snapshot(world) => taken,
            () = self.cancel.cancelled() => Err("this node is stopping".to_owned()),
        };
        let cleared = durable::remove_tree(&self.context.state_dir.join(SCRATCH));
        match (taken, cleared) {
            (Ok(outcome), Ok(())) => outcome,
            (Err(error), _) => Outcome::Failed(error),
            (_, Err(error)) => Outcome::Failed(format!("failed to delete the temporary copy of the database: {error}")),
        }
    }

    /// Uploads and verifies a snapshot of this member's disk, after etcd has stopped for a pause, restore or recovery.
    ///
    /// Reuses a snapshot of the same Raft position from an earlier attempt, so that retries do not fill the store.
    async fn try_final_snapshot(&self, world: &World) -> Result<Outcome, String> {
        let store = self.context.store.as_ref().ok_or("no backup store is configured")?;
        let (membership, node) = world.state.place.zip(world.node()).ok_or("this node is not a cluster member")?;
        let Some(DataDir::Member(data)) = &world.data else { return Err("the data directory has no etcd data".into()) };

        // The cluster cannot continue without this snapshot, so it may use the store's reserved disk space, if any.
        let store_with_reserve = store.to_the_last_byte();
        let store = store_with_reserve.as_ref().unwrap_or(store);
        let contents = catalogue::read(store, &self.context.backup_keys).await.map_err(|error| chain(&error))?;

        let is_reusable = |listed: &&ListedSnapshot| {
            let Manifest { lineage, epoch, node_id, raft_term, raft_index, sealed, .. } = listed.archive.manifest;
            let is_own_final_snapshot =
                sealed && lineage == membership.lineage && epoch == membership.epoch && node_id == node;
            let matches_disk = raft_term == data.last_term && raft_index == data.index;
            let has_unreadable_verification = listed.unread.is_some();
            is_own_final_snapshot && matches_disk && !has_unreadable_verification
        };
        let snapshot = match contents.archives.iter().find(is_reusable) {
            Some(stored) => stored.archive.clone(),
            None => Box::pin(self.store_copy(&**store, membership, node, data, world)).await?,
        };

        let verified = self.context.engine()?.verify(&**store, &snapshot, node).await;

        // One damaged snapshot may be the store's fault. Blame the local data only if a final snapshot has failed
        // before, and that data also keeps etcd from starting.
        let has_failed_before = world.failures.contains_key(&Kind::Conserve);
        if let Err(error @ VerifyError::Damaged { .. }) = &verified
            && has_failed_before
            && node_state::own_state(world).data_fault != DataFault::None
        {
            self.report_damage(world, error.to_string()).await;
        }

        let receipt = verified.map_err(|error| error.to_string())?;
        Ok(Outcome::SnapshotTaken(Box::new(receipt)))
    }

    /// Copies the stopped member's data, starts a temporary etcd on the copy, and uploads that etcd's snapshot.
    ///
    /// All WAL entries in the copy are marked as committed, so the snapshot has every write that reached this disk. The
    /// caller verifies the snapshot, and deletes the copy after an error.
    async fn store_copy(
        &self,
        store: &dyn Store,
        membership: Membership,
        node: NodeId,
        data: &DiskData,
        world: &World,
    ) -> Result<StoredSnapshot, String> {
        let etcd = self.context.binaries.etcd().await.map_err(|error| chain(&error))?;

        let data_dir = self.context.data_dir.clone();
        let scratch = self.context.state_dir.join(SCRATCH);
        durable::remove_tree(&scratch).map_err(|error| error.to_string())?;
        let copy = scratch.join("data");
        let copied = tokio::task::spawn_blocking(move || datadir::copy_as_committed(&data_dir, None, &copy)).await;
        copied.map_err(|error| error.to_string())?.map_err(|error| chain(&error))?;

        // If the data keeps etcd from starting, report that, so that a recovery can use another member or the backups.
        let server = Scratch::start(&etcd, &scratch).await;
        if let Err(error) = &server
            && damage::is_caused_by_data(error, &etcd, &scratch).await
        {
            self.report_damage(world, chain(error)).await;
        }
        let server = server.map_err(|error| chain(&error))?;

        let status = server.client().status().await.map_err(|error| chain(&error))?;
        let metadata = SnapshotMetadata {
            lineage: membership.lineage,
            epoch: membership.epoch,
            nonce: Nonce(rand::random()),
            cluster_id: membership.cluster,
            member_id: membership.member,
            node_id: node,
            etcd_version: status.version,
            revision: status.revision,
            // Record the original disk's Raft position, so that the disk matches this snapshot and does not appear
            // rolled back.
            raft_term: data.last_term,
            raft_index: data.index,
            sealed: true,
            created_at: jiff::Timestamp::now(),
        };
        let snapshot =
            write(store, &self.context.backup_keys, server.client(), &metadata, status.database_bytes).await?;

        // Verification needs the disk space.
        server.kill().await;
        durable::remove_tree(&scratch).map_err(|error| error.to_string())?;
        Ok(snapshot)
    }
}
