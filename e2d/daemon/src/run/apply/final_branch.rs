//! Finds the branch for a stopped member's last writes, and begins one if it has none.

use super::Executor;
use crate::disk::DATABASE;
use crate::engine::branch::{judge, stream_of};
use camino::Utf8PathBuf;
use e2d_backup::branches;
use e2d_backup::checksum::Checksum;
use e2d_backup::database::Database;
use e2d_backup::restorable::checksum_at;
use e2d_core::base::id::Revision;
use e2d_core::observe::{BackupComparison, Finding, World};
use e2d_core::protocol::branches::{FinalBranch, final_branch, known_final_branch, may_lag};
use e2d_core::state::branches::{BranchId, Branches};
use e2d_core::state::local_state::Membership;
use e2d_support::error::chain;
use std::error::Error;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

const RETRY_DELAY: Duration = Duration::from_millis(250);
/// How long a member waits for the delta of another one, which has begun a branch for all of its writes.
const PEER_UPLOAD_TIMEOUT: Duration = Duration::from_secs(3);

type Cause = Box<dyn Error + Send + Sync>;

/// Where the last writes go.
#[derive(Clone, Copy, Default)]
pub(super) struct Destination {
    /// `None` if the epoch has no branches.
    pub(super) branch: Option<BranchId>,
    /// Whether the epoch has several histories, so that the liveness record cannot say how far this one has come.
    pub(super) has_forked: bool,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum BranchError {
    #[error("the backups are of another history than this member's data, which was rolled back or is a copy")]
    OtherHistory,
    #[error("{0}")]
    Unknown(String),
}

impl Executor {
    /// Retries until the store has been failing for `patience`.
    pub(super) async fn final_destination(
        &self,
        world: &World,
        patience: Duration,
    ) -> Result<Destination, BranchError> {
        let Some(membership) = world.state.place else { return Ok(Destination::default()) };
        let started = Instant::now();

        loop {
            let waits_for_peer = started.elapsed() < PEER_UPLOAD_TIMEOUT;
            let attempt = self.try_final_destination(world, &membership, started + patience, waits_for_peer);
            match Box::pin(attempt).await {
                Ok(Some(found)) => return found,
                Ok(None) => {}
                Err(_) if started.elapsed() + RETRY_DELAY < patience => {}
                Err(error) => return Err(BranchError::Unknown(chain(&*error))),
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Returns `None` while another stopping member is uploading all that this one has.
    async fn try_final_destination(
        &self,
        world: &World,
        membership: &Membership,
        deadline: Instant,
        waits_for_peer: bool,
    ) -> Result<Option<Result<Destination, BranchError>>, Cause> {
        let engine = self.context.engine()?;
        let destination = |branch, record: &Branches| {
            Some(Ok(Destination { branch, has_forked: record.has_forked(membership.epoch, membership.cluster) }))
        };

        let read = timeout_at(deadline.max(Instant::now() + RETRY_DELAY), branches::read(&*engine.store)).await;
        let record = read.map_err(|_| "reading the backup store timed out")??;
        let choice = match known_final_branch(world, &record) {
            Some(known) => known,
            None => final_branch(world, membership, &self.compare_stopped(world, membership).await?),
        };

        match choice {
            FinalBranch::Existing(branch) => Ok(destination(branch, &record.branches)),
            FinalBranch::New(new) => {
                // A new branch would cut off the other member's delta, which may have more writes.
                let live = new.record.live(membership.epoch, membership.cluster);
                let is_covered = live.is_some_and(|live| live.reached >= new.branch.reached);
                if is_covered && waits_for_peer && !new.branch.is_fork() {
                    return Ok(None);
                }

                let record = engine.begin_branch(&new).await?;
                Ok(destination(Some(new.branch.id), &record.branches))
            }
            _ => Ok(Some(Err(BranchError::OtherHistory))),
        }
    }

    async fn compare_stopped(&self, world: &World, membership: &Membership) -> Result<BackupComparison, Cause> {
        let engine = self.context.engine()?;
        let last = engine.last_backup(membership).await?;

        let path = self.context.data_dir.join(DATABASE);
        let compared = last.revision.filter(|_| last.checksum.is_some());
        let (local, checksum) = tokio::task::spawn_blocking(move || read_checksum(path, compared)).await??;

        let mut comparison = judge(last, local, checksum);
        if compared > Some(local) && may_lag(world) {
            let stated = checksum_at(&*engine.store, &engine.keys, stream_of(membership), local).await?;
            comparison.finding = if stated == checksum { Finding::Equal(local) } else { Finding::Differs(local) };
        }
        Ok(comparison)
    }
}

/// Returns a database's latest revision, and its checksum at `wanted` or at the latest, whichever is earlier.
fn read_checksum(path: Utf8PathBuf, wanted: Option<Revision>) -> Result<(Revision, Option<Checksum>), Cause> {
    let mut database = Database::open(fs_err::File::open(path)?.into_file())?;
    let (oldest, newest) = database.revisions()?;

    match wanted.map(|wanted| wanted.min(newest)).filter(|revision| *revision >= oldest) {
        Some(revision) => Ok((newest, Some(database.index_at(revision)?.checksum()))),
        None => Ok((newest, None)),
    }
}
