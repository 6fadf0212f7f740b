//! Finds the branch for a stopped member's last writes, and begins one if it has none.

use super::Executor;
use crate::engine::branch::{judge, stream_of};
use crate::node::disk::DATABASE;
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

const READ_TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_DELAY: Duration = Duration::from_millis(250);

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
    /// Retries until the store has been failing for `timeout`, and waits up to `peer_timeout` for another member's upload.
    pub(super) async fn final_destination(
        &self,
        world: &World,
        timeout: Duration,
        peer_timeout: Duration,
    ) -> Result<Destination, BranchError> {
        let Some(membership) = world.state.place else { return Ok(Destination::default()) };
        let started = Instant::now();

        loop {
            let waits_for_peer = started.elapsed() < peer_timeout;
            let attempt = self.try_final_destination(world, &membership, started + timeout, waits_for_peer);
            match Box::pin(attempt).await {
                Ok(Some(found)) => return found,
                Ok(None) => {}
                Err(_) if started.elapsed() + RETRY_DELAY < timeout => {}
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
            FinalBranch::New(new) if waits_for_peer && new.is_covered() => Ok(None),
            FinalBranch::New(new) => {
                let record = engine.begin_branch(&new).await?;
                Ok(destination(Some(new.branch.id), &record.branches))
            }
            _ => Ok(Some(Err(BranchError::OtherHistory))),
        }
    }

    /// Returns whether another member has begun a branch that lacks this member's last backup.
    pub(super) async fn is_cut_off(&self, membership: &Membership, destination: Destination, last: Revision) -> bool {
        let Some(store) = self.context.store.as_deref().filter(|_| destination.branch.is_some()) else { return false };
        let Ok(Ok(record)) = tokio::time::timeout(READ_TIMEOUT, branches::read(store)).await else { return false };

        let history = record.branches.history(membership.epoch, membership.cluster, None);
        !history.contains(BranchId::nonce(destination.branch, 0), last)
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
