//! Decides whether etcd's history continues the backups of an epoch.
//!
//! IDs, the term, the revision and any number of recent events can all match after a restore. So this rebuilds the keys
//! at the last backed-up revision, and compares every one with etcd's at that revision. If they are equal, the backups
//! and a watch on the same connection reproduce each later state of etcd.
//!
//! `HashKV` would not do: its result changes with each compaction.

mod page;

use super::{Connection, SourceError};
use camino::Utf8Path;
use e2d_backup::bolt::BoltError;
use e2d_backup::database::{Database, DatabaseError};
use e2d_backup::delta::{self, ReplayError, Stream};
use e2d_backup::keys::{KeyError, Keys, MasterKeyError};
use e2d_backup::snapshot::{self, FetchError};
use e2d_backup::store::{Disposition, Store, StoreError};
use e2d_core::base::id::{ClusterId, Revision};
use e2d_core::state::lineage::Lineage;
use e2d_etcd::client::Kind;
use e2d_history::key::{KeyRange, escape};
use e2d_history::{HistoryError, State};
use e2d_support::error::chain;
use etcd_client::{GetOptions, GetResponse};
use page::Page;
use std::fs::File;
use std::sync::Arc;
use tokio::sync::mpsc;

pub(crate) enum Verdict {
    /// etcd had the backups' keys at this revision, which is their last.
    Continuous(Revision),
    Broken(Discontinuity),
}

/// Why a new epoch is required. It is stored unencrypted, so it names no key.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Discontinuity {
    #[error("etcd's cluster ID changed from {stored} to {current}")]
    OtherCluster { stored: ClusterId, current: ClusterId },
    #[error("etcd is behind the backups, which reach revision {0}, so it was restored or emptied")]
    Behind(Revision),
    #[error("etcd has compacted revision {0}, the last in the backups, or was restored with a revision bump")]
    Compacted(Revision),
    #[error("etcd's keys at revision {0} differ from the backups, so it was restored or replaced")]
    Diverged(Revision),
    #[error("the epoch has no usable snapshot to compare etcd with")]
    NoSnapshot,
    #[error("the latest backups cannot be compared with etcd: {0}")]
    Unreadable(String),
}

/// The proof is undecided. Write nothing, and try again.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ProofError {
    #[error(transparent)]
    Etcd(#[from] SourceError),
    #[error(transparent)]
    Backups(Box<HistoryError>),
    #[error("a previous writer's delta arrived during the comparison with etcd")]
    LateDelta,
}

/// Why the proof ended early.
enum Stop {
    Broken(Discontinuity),
    Undecided(ProofError),
}

/// Compares etcd with the end of the current epoch's backups. `scratch` needs space for one database.
pub(crate) async fn prove(
    connection: &Connection,
    store: &Arc<dyn Store>,
    keys: &Keys,
    lineage: &Lineage,
    scratch: &Utf8Path,
) -> Result<Verdict, ProofError> {
    match Box::pin(check(connection, store, keys, lineage, scratch)).await {
        Ok(revision) => Ok(Verdict::Continuous(revision)),
        Err(Stop::Broken(why)) => Ok(Verdict::Broken(why)),
        Err(Stop::Undecided(error)) => Err(error),
    }
}

async fn check(
    connection: &Connection,
    store: &Arc<dyn Store>,
    keys: &Keys,
    lineage: &Lineage,
    scratch: &Utf8Path,
) -> Result<Revision, Stop> {
    let stream = Stream::of(lineage);
    let current = connection.cluster();
    if current != stream.cluster {
        return Err(Stop::Broken(Discontinuity::OtherCluster { stored: stream.cluster, current }));
    }

    // The proof must cover every stored revision, even behind a gap: new deltas could close that gap.
    let (newest, damaged) = e2d_backup::catalogue::newest(&**store, keys, lineage.lineage, lineage.epoch).await?;
    let base = newest.ok_or(Stop::Broken(Discontinuity::NoSnapshot))?;
    let last_delta = delta::list(&**store, stream, base.revision()).await?.pop().map(|name| name.last);
    let listed =
        damaged.iter().map(|snapshot| snapshot.name.revision).chain(last_delta).fold(base.revision(), Ord::max);

    // Skip the download if etcd lacks the revision. An unverified snapshot may be further than its manifest says.
    if base.verified.is_some() {
        read(connection, &[0], GetOptions::new().with_count_only(), listed, page::BYTES).await?;
    }

    let file = Box::pin(snapshot::fetch_unnamed(&**store, keys, &base.archive, scratch)).await?;
    let target = (file.try_clone().map_err(HistoryError::from)?, scratch);
    let revision = Box::pin(delta::replay_with_low_memory(store, keys, stream, target, listed)).await?;
    compare(connection, file, revision, scratch).await?;

    if !delta::list(&**store, stream, revision).await?.is_empty() {
        return Err(Stop::Undecided(ProofError::LateDelta));
    }
    Ok(revision)
}

/// Compares all keys of a database with etcd's, one page at a time.
async fn compare(connection: &Connection, file: File, revision: Revision, scratch: &Utf8Path) -> Result<(), Stop> {
    let scratch = scratch.to_owned();
    let (sender, mut pages) = mpsc::channel(1);
    let reader = tokio::task::spawn_blocking(move || -> Result<(), HistoryError> {
        let mut state = State::read(Database::open(file)?, revision, &KeyRange::ALL, &scratch)?;
        let mut next = Some(vec![0]);
        while let Some(start) = next.take() {
            let page = Page::read(&mut state, start)?;
            next.clone_from(&page.end);
            if sender.blocking_send(page).is_err() {
                break;
            }
        }
        Ok(())
    });

    while let Some(page) = pages.recv().await {
        let response = read(connection, &page.start, page.options(), revision, page.max_response_bytes()).await?;
        if !response.is_some_and(|response| page.matches(response)) {
            tracing::debug!(from = escape(&page.start), "a range of keys differs from the backups");
            return Err(Stop::Broken(Discontinuity::Diverged(revision)));
        }
    }

    // The pages also end if the reader fails.
    Ok(reader.await.map_err(|error| HistoryError::from(std::io::Error::from(error)))??)
}

/// Reads linearizably, so that a lagging member is not taken for a restored one. Returns `None` above `max_bytes`.
async fn read(
    connection: &Connection,
    key: &[u8],
    options: GetOptions,
    revision: Revision,
    max_bytes: usize,
) -> Result<Option<GetResponse>, Stop> {
    let member = &connection.0.member;
    let options = options.with_revision(revision.0);

    let response = member.retry(|| member.client.range(key, options.clone(), max_bytes)).await;
    response.map_err(|error| match error.kind {
        Kind::FutureRevision => Stop::Broken(Discontinuity::Behind(revision)),
        Kind::Compacted => Stop::Broken(Discontinuity::Compacted(revision)),
        _ => Stop::Undecided(ProofError::Etcd(error.into())),
    })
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

impl From<StoreError> for Stop {
    fn from(error: StoreError) -> Self {
        HistoryError::from(error).into()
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
