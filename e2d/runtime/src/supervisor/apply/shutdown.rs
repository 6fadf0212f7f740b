//! Makes a stopped member's writes restorable before e2d exits, because its disk may be deleted next (S26).
//!
//! The final delta is usually enough. If an audit shows that it was not, as before an epoch's first snapshot or after a
//! gap in the deltas, the stopped database is uploaded as a snapshot. It holds only committed writes. No member can know
//! that it is not the last one, so each does this.

use super::Executor;
use super::final_branch::{BranchError, Destination};
use super::final_delta::{FinalDelta, UPLOAD_TIMEOUT};
use crate::code::Code;
use crate::engine::audit::AuditedStore;
use crate::node::disk::DATABASE;
use crate::supervisor::liveness;
use crate::supervisor::observe::disk;
use e2d_backup::database::Database;
use e2d_backup::restorable::Depth;
use e2d_backup::snapshot::{self, Compression, SnapshotForm, SnapshotMetadata};
use e2d_backup::store::Store;
use e2d_backup::{branches, lineage};
use e2d_core::base::id::Revision;
use e2d_core::observe::World;
use e2d_core::plan::deltas;
use e2d_core::protocol::branches::{FINAL_BACKUP_RETRIES, PEER_UPLOAD_TIMEOUT};
use e2d_core::protocol::shutdown;
use e2d_core::state::branches::BranchId;
use e2d_core::state::lineage::Lineage;
use e2d_core::state::local_state::Membership;
use e2d_support::error::chain;
use sd_notify::NotifyState;
use std::error::Error;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// How long a shutdown waits for a read of the store.
const READ_TIMEOUT: Duration = Duration::from_secs(10);
/// As [`READ_TIMEOUT`], if every write was already backed up.
const RECHECK_TIMEOUT: Duration = Duration::from_secs(3);
/// The time that systemd is asked to allow after the snapshot, for the replica.
const EXIT_TIMEOUT: Duration = Duration::from_mins(1);

type Cause = Box<dyn Error + Send + Sync>;

impl Executor {
    pub(in crate::supervisor) fn has_tried_final_backup(&self) -> bool {
        self.has_tried_final_backup.load(Ordering::Relaxed)
    }

    /// Makes the stopped etcd's last writes restorable, because this disk may be deleted after the shutdown.
    ///
    /// Uploads the final delta, checks which revision a restore would reach, and uploads a full snapshot if that falls
    /// short. On success, records the clean shutdown in the store. Otherwise, logs the revisions at risk.
    ///
    /// Returns `false` if the caller should retry. `true` does not imply success: it may also mean giving up.
    pub(in crate::supervisor) async fn back_up_last_writes(&self, world: &World) -> bool {
        let is_retry = self.has_tried_final_backup.swap(true, Ordering::Relaxed);
        self.record_auth(world).await;
        let Some(local_revision) = disk::read_revision(&self.context).await else { return true };

        // The member that has cut this one off needs about as long for its own snapshot.
        let mut peer_timeout = PEER_UPLOAD_TIMEOUT;
        for _ in 0..=FINAL_BACKUP_RETRIES {
            let started = Instant::now();
            if let Some(is_done) = Box::pin(self.try_last_backup(world, local_revision, is_retry, peer_timeout)).await {
                return is_done;
            }
            peer_timeout = PEER_UPLOAD_TIMEOUT + 2 * started.elapsed();
        }

        report_loss(world, None, local_revision, "other members keep ending this member's branch");
        true
    }

    /// Returns `None` if another member's branch has cut off this member's snapshot.
    async fn try_last_backup(
        &self,
        world: &World,
        local_revision: Revision,
        is_retry: bool,
        peer_timeout: Duration,
    ) -> Option<bool> {
        let log_loss_once = |restorable, error: &str| {
            if !is_retry {
                report_loss(world, restorable, local_revision, error);
            }
        };

        let membership = match self.membership_to_back_up(world).await {
            Ok(membership) => membership,
            Err(error) => {
                log_loss_once(None, &chain(&*error));
                return Some(true);
            }
        };

        let known_restorable = shutdown::backed_up(world);
        let was_backed_up = known_restorable >= Some(local_revision);
        let has_backups = membership.is_some() || deltas::stream_to_flush(world).is_some();
        let found = match (has_backups, was_backed_up) {
            (false, _) => Ok(Destination::default()),
            (true, true) => self.final_destination(world, RECHECK_TIMEOUT, peer_timeout).await,
            (true, false) => self.final_destination(world, UPLOAD_TIMEOUT, peer_timeout).await,
        };
        let destination = match found {
            Ok(destination) => destination,
            Err(error @ BranchError::OtherHistory) => {
                log_loss_once(None, &error.to_string());
                return Some(true);
            }
            Err(BranchError::Unknown(error)) if was_backed_up => {
                log_unchecked(&error, local_revision);
                return Some(true);
            }
            Err(BranchError::Unknown(error)) => {
                log_loss_once(known_restorable, &error);
                return Some(false);
            }
        };

        let final_delta = self.upload_final_delta(world, destination.branch).await;
        let store = self.context.engine.as_deref().map(AuditedStore::open);
        let (Some(membership), Some(mut store)) = (membership, store) else {
            // No snapshot is required: snapshots are off, this node never served clients, or its epoch has ended.
            if final_delta == FinalDelta::Done {
                liveness::record_shutdown(&self.context, world, local_revision, None).await;
            }
            return Some(!matches!(final_delta, FinalDelta::Unreachable | FinalDelta::Incomplete));
        };

        // Check the store even if all writes were backed up earlier, because it may have lost objects since.
        let audit = match final_delta {
            FinalDelta::Unreachable => Err("the backup store is unreachable".to_owned()),
            _ if was_backed_up => store.audit(&membership, Depth::Quick, RECHECK_TIMEOUT).await,
            _ => store.audit(&membership, Depth::Quick, READ_TIMEOUT).await,
        };
        let restorable = match audit {
            Ok(audit) => audit.revision,
            Err(error) if was_backed_up => {
                log_unchecked(&error, local_revision);
                return Some(true);
            }
            Err(error) => {
                log_loss_once(known_restorable, &error);
                return Some(false);
            }
        };

        // `None`, which means that nothing is restorable, also compares as less.
        if restorable < Some(local_revision) {
            // A database that may be corrupt must not become the newest backup.
            let contradicts_deltas = final_delta == FinalDelta::Diverged;
            if let Some(obstacle) = shutdown::snapshot_obstacle(world, contradicts_deltas) {
                log_loss_once(restorable, obstacle);
                return Some(true);
            }
            if let Err(error) = Box::pin(self.snapshot_stopped(world, &membership, destination.branch)).await {
                log_loss_once(restorable, &chain(&*error));
                return Some(false);
            }
            if self.is_cut_off(&membership, destination, local_revision).await {
                return None;
            }
        }

        // A replacement that missed this node's extensions of its challenge may have restored an older state meanwhile.
        if !was_backed_up
            && let Some(store) = self.context.store.as_deref()
            && let Ok(Some(stored)) = read_lineage(store).await
            && let Some(restored) = shutdown::restored_before(&stored, &membership, local_revision)
        {
            log_loss_once(Some(restored), "a new epoch was restored before this node had stored its last writes");
            return Some(true);
        }

        tokio::join!(
            liveness::record_shutdown(&self.context, world, local_revision, Some(local_revision)),
            self.record_reached(destination, local_revision),
        );
        Some(true)
    }

    /// Without this record, a restore cannot notice that the last backups were lost.
    async fn record_reached(&self, destination: Destination, revision: Revision) {
        if let Destination { branch: Some(branch), has_forked: true } = destination
            && let Some(store) = self.context.store.as_deref()
            && !matches!(timeout(RECHECK_TIMEOUT, branches::record_reached(store, branch, revision)).await, Ok(Ok(())))
        {
            tracing::info!(%revision, "failed to record the last backed-up revision in the branch record");
        }
    }

    /// Returns the membership whose writes must be restorable. Fails for adopted data that cannot be backed up yet.
    async fn membership_to_back_up(&self, world: &World) -> Result<Option<Membership>, Cause> {
        let Some(store) = self.context.store.as_deref().filter(|_| shutdown::is_adopting(world)) else {
            return Ok(shutdown::duty(world));
        };

        let duty = read_lineage(store).await?.and_then(|stored| shutdown::adopted_duty(world, &stored));
        Ok(Some(duty.ok_or("the backup store has no lineage object of the adopted cluster")?))
    }

    /// Uploads and verifies the stopped database, within a time that depends on its size.
    async fn snapshot_stopped(
        &self,
        world: &World,
        membership: &Membership,
        branch: Option<BranchId>,
    ) -> Result<(), Cause> {
        let store = self.context.store.clone().ok_or("no backup store is configured")?;
        let store = store.to_the_last_byte().unwrap_or(store);
        check_epoch(&*store, world, membership).await?;

        let path = self.context.data_dir.join(DATABASE);
        let size_bytes = path.metadata()?.len();
        let limit = store.patience(size_bytes);
        tracing::info!(size_bytes, "the backups lack the last writes; taking a snapshot of the stopped database");
        let extension = u32::try_from((2 * limit + EXIT_TIMEOUT).as_micros()).unwrap_or(u32::MAX);
        let _ = sd_notify::notify(&[NotifyState::ExtendTimeoutUsec(extension)]);

        let metadata = self.describe_stopped(world, membership, branch).await?;
        let mut file = tokio::fs::File::open(path).await?;
        let (keys, compression) = (&self.context.backup_keys, Compression::default());
        let upload =
            snapshot::write_sized(&*store, keys, &metadata, SnapshotForm::Bare, compression, &mut file, size_bytes);
        let snapshot = timeout(limit, upload).await.map_err(|_| "uploading the snapshot timed out")??;

        self.context.engine()?.verify(&*store, &snapshot, metadata.node_id).await?;
        Ok(())
    }

    async fn describe_stopped(
        &self,
        world: &World,
        membership: &Membership,
        branch: Option<BranchId>,
    ) -> Result<SnapshotMetadata, Cause> {
        let file = fs_err::File::open(self.context.data_dir.join(DATABASE))?.into_file();
        let facts = tokio::task::spawn_blocking(move || Database::open(file)?.facts()).await??;

        Ok(SnapshotMetadata {
            lineage: membership.lineage,
            epoch: membership.epoch,
            nonce: BranchId::nonce(branch, rand::random()),
            cluster_id: membership.cluster,
            member_id: membership.member,
            node_id: world.node().ok_or("this node has no ID yet")?,
            etcd_version: self.context.binaries.last_checked().version.to_string(),
            revision: facts.revision,
            // etcd 3.4 does not store the term in its database.
            raft_term: facts.raft_term.or(world.status().map(|status| status.term)).unwrap_or_default(),
            raft_index: facts.raft_index,
            sealed: false,
            created_at: jiff::Timestamp::now(),
        })
    }
}

/// Checks that the store still belongs to this member's epoch (S16), or did before it lost its lineage object.
async fn check_epoch(store: &dyn Store, world: &World, membership: &Membership) -> Result<(), Cause> {
    let is_current = match read_lineage(store).await? {
        Some(stored) => stored.claim.nonce == membership.claim,
        None => world.store_showed == Some(membership.lineage),
    };
    if is_current { Ok(()) } else { Err("the backup store does not belong to this node's epoch".into()) }
}

/// Returns `None` if the lineage object is missing or truncated.
async fn read_lineage(store: &dyn Store) -> Result<Option<Lineage>, Cause> {
    let object =
        timeout(READ_TIMEOUT, lineage::read(store)).await.map_err(|_| "reading the backup store timed out")??;
    let Some(object) = object.filter(|object| !lineage::is_truncated(&object.bytes)) else { return Ok(None) };

    let (stored, _) = Lineage::decode(&object.bytes)?;
    if stored.is_agent() {
        return Err("the backup store belongs to `e2d agent`".into());
    }
    Ok(Some(stored))
}

fn log_unchecked(error: &str, revision: Revision) {
    tracing::info!(error, %revision, "all writes were backed up, but the store cannot be checked");
}

fn report_loss(world: &World, restorable: Option<Revision>, local: Revision, error: &str) {
    let revisions = match restorable {
        Some(Revision(last)) => format!("{} to {local}", last + 1),
        None => format!("all of this epoch, up to {local}"),
    };

    if shutdown::others_keep_quorum(world) {
        tracing::warn!(revisions, error, reason = %Code::WritesNotBackedUp, "stopping with writes that may be in no backup; the other members have them");
    } else {
        tracing::error!(revisions, error, reason = %Code::WritesNotBackedUp, "these revisions may be only on this disk; keep it, and start e2d again to back them up");
    }
}
