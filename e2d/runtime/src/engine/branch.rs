//! Compares etcd with the last backup, and begins branches, as `e2d_core::plan::schedule` decides.

use super::yielding::Job;
use super::{Engine, Etcd};
use e2d_backup::branches;
use e2d_backup::checksum::Checksum;
use e2d_backup::delta::Stream;
use e2d_backup::restorable::LastBackup;
use e2d_backup::snapshot::Manifest;
use e2d_core::base::id::{Nonce, Revision};
use e2d_core::decision::step::NewBranch;
use e2d_core::observe::{BackupComparison, Finding, StoredBranches, World};
use e2d_core::protocol::branches::own;
use e2d_core::state::branches::BranchId;
use e2d_core::state::local_state::Membership;
use e2d_etcd::client::{Client, Consistency, Kind};
use e2d_support::error::chain;
use std::time::Duration;
use tokio::time::timeout;

const STORE_TIMEOUT: Duration = Duration::from_secs(30);
/// How often a comparison is repeated because another writer has added to the backups meanwhile.
const MAX_REPEATS: usize = 3;

pub(crate) fn stream_of(membership: &Membership) -> Stream {
    Stream { epoch: membership.epoch, cluster: membership.cluster }
}

/// Judges the last backup by the checksum of the local data at its revision, which is `None` if that was compacted.
/// `local` is the latest local revision.
pub(crate) fn judge(last: LastBackup, local: Revision, checksum: Option<Checksum>) -> BackupComparison {
    let finding = match (last.revision, last.checksum.zip(checksum)) {
        (None, _) => Finding::Empty,
        (Some(revision), _) if revision > local => Finding::Ahead(revision),
        (Some(revision), None) => Finding::Unknown(revision),
        (Some(revision), Some((stated, found))) if stated == found => Finding::Equal(revision),
        (Some(revision), Some(_)) => Finding::Differs(revision),
    };
    BackupComparison::new(last.record, finding, local, last.highest_branch)
}

impl Engine {
    /// Reads all of etcd's keys at the revision of the last backup, and compares their checksum with that backup's.
    pub(crate) async fn compare_backups(&self, etcd: &impl Etcd, world: &World) -> Result<BackupComparison, String> {
        let membership = world.state.place.ok_or("this node is not a cluster member")?;
        let client = etcd.client().await.map_err(|error| chain(&error))?;

        let mut follower = self.checksums.follow().await;
        follower.clear();

        let mut listed = self.last_backup(&membership).await?;
        let mut repeats = 0;
        let comparison = loop {
            let mut last = listed.clone();
            if own(world).is_none() {
                self.correct_by_content(&mut last, &membership, &client).await;
            }

            // This read follows the listing, so a backup beyond it is not of this history.
            let local = client.revision(Consistency::Linearizable).await.map_err(|error| chain(&error))?;

            let mut checksum = None;
            if let Some(revision) = last.revision.filter(|revision| *revision <= local) {
                match follower.start_at(&client, revision).await {
                    Ok(found) => checksum = Some(found),
                    Err(error) if error.kind == Kind::Compacted => {}
                    Err(error) => return Err(chain(&error)),
                }
            }

            // A new branch would cut off what was uploaded during the scan, which may be an original's writes.
            let comparison = judge(last, local, checksum);
            let begins_branch =
                own(world).is_none() && matches!(comparison.finding, Finding::Equal(_) | Finding::Unknown(_));
            if !begins_branch || repeats == MAX_REPEATS {
                break comparison;
            }

            let compared = std::mem::replace(&mut listed, self.last_backup(&membership).await?);
            if compared == listed {
                break comparison;
            }
            repeats += 1;
        };

        drop(follower);
        if self.snapshots.delta_interval.is_zero() {
            self.checksums.release_index();
        }
        Ok(comparison)
    }

    /// An unverified snapshot states no checksum, and can have later writes than its name says. A branch that began at
    /// the named revision would cut that snapshot off.
    async fn correct_by_content(&self, last: &mut LastBackup, membership: &Membership, client: &Client) {
        if last.revision.is_none() || last.checksum.is_some() {
            return;
        }

        let examined = Job::Snapshot.run(Some(client.clone()), Box::pin(self.examine_unverified(membership))).await;
        if let Some((revision, checksum)) = examined
            && Some(revision) >= last.revision
        {
            (last.revision, last.checksum) = (Some(revision), Some(checksum));
        }
    }

    pub(crate) async fn last_backup(&self, membership: &Membership) -> Result<LastBackup, String> {
        within_timeout(Box::pin(LastBackup::find(&self.store, &self.keys, stream_of(membership)))).await
    }

    /// Makes a new branch the live one, and returns the record that has it.
    pub(crate) async fn begin_branch(&self, new: &NewBranch) -> Result<StoredBranches, String> {
        // No backup can be written without it, so it may use the store's reserved disk space.
        let store = self.store.to_the_last_byte().unwrap_or_else(|| self.store.clone());
        within_timeout(branches::begin(&*store, new)).await
    }

    /// Makes the next writer scan etcd again, because the running checksum may be what was wrong.
    pub(crate) async fn forget_checksums(&self) {
        self.checksums.follow().await.clear();
    }

    /// Returns whether a snapshot that holds `revision` is part of the live history. An earlier writer's may not be,
    /// because a branch begins at the lower bound in the manifest of one that is not verified yet.
    pub(crate) async fn is_in_live_history(&self, manifest: &Manifest, revision: Revision) -> Result<bool, String> {
        let record = within_timeout(branches::read(&*self.store)).await?;
        Ok(record.branches.history(manifest.epoch, manifest.cluster_id, None).contains(manifest.nonce, revision))
    }

    /// Returns the nonce of a new snapshot. A node without a branch, as beside an older leader, adds to the live one.
    pub(crate) async fn snapshot_nonce(&self, world: &World, membership: &Membership) -> Result<Nonce, String> {
        let mut branch = own(world);
        if branch.is_none() {
            let record = within_timeout(branches::read(&*self.store)).await?;
            branch = record.branches.live(membership.epoch, membership.cluster).map(|live| live.id);
        }
        Ok(BranchId::nonce(branch, rand::random()))
    }
}

async fn within_timeout<T>(request: impl Future<Output = Result<T, impl std::error::Error>>) -> Result<T, String> {
    match timeout(STORE_TIMEOUT, request).await {
        Ok(result) => result.map_err(|error| chain(&error)),
        Err(_) => Err(format!("the backup store did not respond within {} s", STORE_TIMEOUT.as_secs())),
    }
}
