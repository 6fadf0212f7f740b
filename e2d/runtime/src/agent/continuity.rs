//! Compares etcd's checksum with that of the backups, as [`e2d_agent::continuity`] asks.
//!
//! IDs, the term, the revision and any number of recent events can all match after a restore, but not the checksum of
//! all keys. If that is equal, the backups and a watch on the same connection reproduce each later state of etcd.

use crate::agent::source::{Connection, SourceError};
use crate::engine::Engine;
use crate::engine::live_checksums::scan_checksum;
use crate::engine::yielding::Job;
use e2d_agent::Checkpoint;
use e2d_agent::continuity::{Discontinuity, Finding, Opinion, judge_difference};
use e2d_backup::bolt::BoltError;
use e2d_backup::catalogue::ListedSnapshot;
use e2d_backup::checksum::Checksum;
use e2d_backup::database::{Database, DatabaseError};
use e2d_backup::delta::{self, ReplayError};
use e2d_backup::keys::{KeyError, MasterKeyError};
use e2d_backup::restorable::LastBackup;
use e2d_backup::snapshot::{self, FetchError};
use e2d_backup::store::Disposition;
use e2d_core::base::id::Revision;
use e2d_etcd::client::{CallError, Client, Kind};
use e2d_history::HistoryError;
use e2d_support::error::chain;

/// The proof is undecided. Write nothing, and try again.
#[derive(Debug, thiserror::Error)]
pub(super) enum ProofError {
    #[error(transparent)]
    Etcd(#[from] SourceError),
    #[error(transparent)]
    Backups(Box<HistoryError>),
}

/// Why the comparison ended early.
enum Stop {
    Broken(Discontinuity),
    Undecided(ProofError),
}

impl Stop {
    fn into_finding(self) -> Result<Finding, ProofError> {
        match self {
            Self::Broken(why) => Ok(Finding::Broken(why)),
            Self::Undecided(error) => Err(error),
        }
    }
}

/// Compares etcd with the last backup of an epoch, whose newest snapshot is `base`.
///
/// The next delta waits for this, so it does not yield to etcd's clients.
pub(super) async fn compare_last_backup(
    engine: &Engine,
    connection: &Connection,
    base: &ListedSnapshot,
    last: &LastBackup,
) -> Result<Finding, ProofError> {
    let revision = last.revision.unwrap_or_default().max(base.revision());
    let compare = async {
        if let Some(checksum) = last.checksum.filter(|_| last.revision == Some(revision)) {
            return judge(engine, connection, Checkpoint { revision, checksum }, Some(base)).await;
        }

        // Skip the download if etcd lacks the revision. An unverified snapshot may be further than its manifest says.
        if base.verified.is_some() {
            checksum_at(engine, connection, revision, Some(base)).await?;
        }
        judge(engine, connection, rebuild(engine, base, revision).await?, Some(base)).await
    };
    Box::pin(compare).await.or_else(Stop::into_finding)
}

/// Compares etcd with the state that the writer has reported.
pub(super) async fn compare_reported(
    engine: &Engine,
    connection: &Connection,
    reported: Checkpoint,
) -> Result<Finding, ProofError> {
    let judged = Box::pin(judge(engine, connection, reported, None));
    Job::Proof.run(Some(connection.client().clone()), judged).await.or_else(Stop::into_finding)
}

/// Starts the running checksum at etcd's current revision, so that a standby can compare the writer's later backups.
pub(super) async fn track_from_now(engine: &Engine, connection: &Connection) {
    if let Ok(revision) = connection.revision().await {
        // The next comparison meets the same error, and reports it.
        let scan = Box::pin(checksum_at(engine, connection, revision, None));
        let _ = Job::Proof.run(Some(connection.client().clone()), scan).await;
    }
}

async fn judge(
    engine: &Engine,
    connection: &Connection,
    backups: Checkpoint,
    base: Option<&ListedSnapshot>,
) -> Result<Finding, Stop> {
    let own = checksum_at(engine, connection, backups.revision, base).await?;
    if own == backups.checksum {
        return Ok(Finding::Continues(backups));
    }

    let mut opinions = Vec::new();
    for other in connection.current_others().await {
        opinions.push(match checksum_of_other(other, backups.revision).await {
            Some(checksum) if checksum == backups.checksum => Opinion::AsBackups,
            Some(checksum) if checksum == own => Opinion::AsConnectedMember,
            Some(_) => Opinion::Neither,
            None => Opinion::NoAnswer,
        });
    }
    Ok(judge_difference(backups.revision, &opinions))
}

/// Returns the connected member's checksum at a revision, and keeps it current from there on.
///
/// `base` is the newest snapshot, if the revision is that of the last backup, which may be far behind.
async fn checksum_at(
    engine: &Engine,
    connection: &Connection,
    revision: Revision,
    base: Option<&ListedSnapshot>,
) -> Result<Checksum, Stop> {
    let undecided = |error: SourceError| Stop::Undecided(error.into());

    // The read is linearizable, so that a lagging member is not taken for a restored one.
    if connection.revision().await.map_err(undecided)? < revision {
        return Err(Stop::Broken(Discontinuity::Behind(revision)));
    }

    connection.begin_tracking(&engine.checksums).await;
    let mut follower = engine.checksums.follow().await;
    let checksum = follower.start_at(connection.client(), revision).await;

    if let Some(base) = base.filter(|_| checksum.is_ok()) {
        let snapshot = async { Ok::<_, CallError>(Some(base.clone())) };
        let measured = Box::pin(engine.checksums.backlog.measure_since(connection.client(), revision, snapshot)).await;
        measured.map_err(|error| undecided(error.into()))?;
    }
    engine.checksums.keep_current(follower, connection.client().clone());

    checksum.map_err(|error| match error.kind {
        Kind::Compacted => Stop::Broken(Discontinuity::Compacted(revision)),
        _ => undecided(error.into()),
    })
}

async fn checksum_of_other(other: Option<Client>, revision: Revision) -> Option<Checksum> {
    scan_checksum(&other?, revision).await.ok()
}

/// Computes the checksum of backups that state none, because an older release wrote them or the last one is damaged.
///
/// The result is at `target`, or at the revision of `base` if that is later.
async fn rebuild(engine: &Engine, base: &ListedSnapshot, target: Revision) -> Result<Checkpoint, Stop> {
    let Engine { store, keys, scratch_dir: scratch, .. } = engine;
    let file = Box::pin(snapshot::fetch_unnamed(&**store, keys, &base.archive, scratch)).await?;
    let database = (file.try_clone().map_err(HistoryError::from)?, scratch.as_path());
    let revision = Box::pin(delta::replay_with_low_memory(store, keys, base.stream(), database, target)).await?;

    let read = tokio::task::spawn_blocking(move || Database::open(file)?.facts_and_checksum()).await;
    let read = read.map_err(|error| HistoryError::from(std::io::Error::from(error)))?;
    let (_, checksum) = read.map_err(HistoryError::from)?;
    Ok(Checkpoint { revision, checksum })
}

impl From<HistoryError> for Stop {
    /// Damage breaks the epoch, because waiting would stop the backups for good. An outage decides nothing.
    fn from(error: HistoryError) -> Self {
        let is_permanent = match &error {
            HistoryError::DeltasEnd { source, .. } => {
                source.as_ref().is_none_or(|cause| cause.disposition() != Disposition::Retry)
            }
            HistoryError::Snapshot(cause) => match &**cause {
                FetchError::Key(key) => !matches!(
                    key,
                    KeyError::Store { .. }
                        | KeyError::Master { source: MasterKeyError::Unreachable(_) | MasterKeyError::Refused(_), .. }
                ),
                other => other.is_damage(),
            },
            HistoryError::Database(cause) => !matches!(cause, DatabaseError::Bolt(BoltError::Io(_))),
            _ => false,
        };

        if is_permanent {
            Self::Broken(Discontinuity::Unreadable(chain(&error)))
        } else {
            Self::Undecided(ProofError::Backups(error.into()))
        }
    }
}

impl From<FetchError> for Stop {
    fn from(error: FetchError) -> Self {
        HistoryError::Snapshot(error.into()).into()
    }
}

impl From<ReplayError> for Stop {
    fn from(error: ReplayError) -> Self {
        HistoryError::from(error).into()
    }
}
