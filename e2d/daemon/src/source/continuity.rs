//! Compares etcd with the backups of an epoch, as [`e2d_agent::continuity`] asks.
//!
//! IDs, the term, the revision and any number of recent events can all match after a restore. So this rebuilds the keys
//! at the last backed-up revision, and compares every one with etcd's at that revision. If they are equal, the backups
//! and a watch on the same connection reproduce each later state of etcd.
//!
//! `HashKV` would not do: its result changes with each compaction.

pub(crate) mod changes;
mod page;

use super::member::Member;
use super::{Connection, SourceError};
use camino::Utf8Path;
use e2d_agent::continuity::{Comparison, Discontinuity, Finding, Method, Opinion, judge_difference};
use e2d_backup::bolt::BoltError;
use e2d_backup::catalogue::ListedSnapshot;
use e2d_backup::database::{Database, DatabaseError, KeyValue};
use e2d_backup::delta::{self, ReplayError, Stream};
use e2d_backup::keys::{KeyError, Keys, MasterKeyError};
use e2d_backup::snapshot::{self, FetchError};
use e2d_backup::store::{Disposition, Store, StoreError};
use e2d_core::base::id::Revision;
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

/// A backup store, and a directory for a copy of the database.
#[derive(Clone, Copy)]
pub(crate) struct Backups<'a> {
    pub(crate) store: &'a Arc<dyn Store>,
    pub(crate) keys: &'a Keys,
    pub(crate) scratch: &'a Utf8Path,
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

/// Why the comparison ended early.
enum Stop {
    Found(Finding),
    Undecided(ProofError),
}

impl From<Discontinuity> for Stop {
    fn from(why: Discontinuity) -> Self {
        Self::Found(Finding::Broken(why))
    }
}

/// Compares etcd with the backups of the current epoch.
pub(crate) async fn compare(
    connection: &Connection,
    backups: Backups<'_>,
    lineage: &Lineage,
    comparison: Comparison,
) -> Result<Finding, ProofError> {
    match Box::pin(check(connection, backups, lineage, comparison)).await {
        Ok(finding) | Err(Stop::Found(finding)) => Ok(finding),
        Err(Stop::Undecided(error)) => Err(error),
    }
}

async fn check(
    connection: &Connection,
    backups: Backups<'_>,
    lineage: &Lineage,
    Comparison { method, until }: Comparison,
) -> Result<Finding, Stop> {
    let Backups { store, keys, .. } = backups;
    let stream = Stream::of(lineage);
    let (newest, damaged) = e2d_backup::catalogue::newest(&**store, keys, lineage.lineage, lineage.epoch).await?;
    let base = newest.ok_or(Discontinuity::NoSnapshot)?;

    let proved = match method {
        Method::Deltas { claim, after } if claim == lineage.claim.nonce => Some(after),
        _ => None,
    };
    let target = if let Some(until) = until {
        until
    } else {
        // A writer's proof must cover every stored revision, even behind a gap: new deltas could close that gap.
        let known = base.revision().max(proved.unwrap_or_default());
        let last_delta = delta::list(&**store, stream, known).await?.pop().map(|name| name.last);
        damaged.iter().map(|snapshot| snapshot.name.revision).chain(last_delta).fold(known, Ord::max)
    };

    let is_standby = until.is_some();
    if is_standby && method == Method::AllKeys {
        connection.0.change_sums.start_after(target);
    }

    let finding = match (proved, method) {
        (Some(after), _) => {
            changes::compare_deltas(connection, (store, keys), stream, after, target).await.map_err(Stop::Undecided)?
        }
        (None, Method::AllKeys) => Finding::Continues(compare_all_keys(connection, backups, &base, target).await?),
        (None, _) => Finding::ChangesDiffer,
    };

    if let (Finding::Continues(revision), None) = (&finding, until)
        && !delta::list(&**store, stream, *revision).await?.is_empty()
    {
        return Err(Stop::Undecided(ProofError::LateDelta));
    }
    Ok(finding)
}

/// Returns the revision that was compared: `target`, or that of `base` if it is later.
async fn compare_all_keys(
    connection: &Connection,
    Backups { store, keys, scratch }: Backups<'_>,
    base: &ListedSnapshot,
    target: Revision,
) -> Result<Revision, Stop> {
    // Skip the download if etcd lacks the revision. An unverified snapshot may be further than its manifest says.
    if base.verified.is_some() {
        let count_only = GetOptions::new().with_count_only();
        read(&connection.0.member, &[0], count_only, target.max(base.revision()), page::BYTES).await?;
    }

    let file = Box::pin(snapshot::fetch_unnamed(&**store, keys, &base.archive, scratch)).await?;
    let database = (file.try_clone().map_err(HistoryError::from)?, scratch);
    let revision = Box::pin(delta::replay_with_low_memory(store, keys, base.stream(), database, target)).await?;
    compare_pages(connection, file, revision, scratch).await?;
    Ok(revision)
}

/// Compares all keys of a database with etcd's, one page at a time.
async fn compare_pages(
    connection: &Connection,
    file: File,
    revision: Revision,
    scratch: &Utf8Path,
) -> Result<(), Stop> {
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
        let found = read_page(&connection.0.member, &page, revision).await?;
        if !page.matches(found.as_deref()) {
            tracing::debug!(from = escape(&page.start), "a range of keys differs from the backups");
            let opinions = ask_others(connection, &page, revision, found.as_deref()).await;
            return Err(Stop::Found(judge_difference(revision, &opinions)));
        }
    }

    // The pages also end if the reader fails.
    Ok(reader.await.map_err(|error| HistoryError::from(std::io::Error::from(error)))??)
}

/// Reads a page on the other members. `own` is what the connected member has.
async fn ask_others(
    connection: &Connection,
    page: &Page,
    revision: Revision,
    own: Option<&[KeyValue]>,
) -> Vec<Opinion> {
    let mut opinions = Vec::new();
    for other in connection.others().await {
        let found = match other {
            Some(member) => read_page(&member, page, revision).await.ok(),
            None => None,
        };

        opinions.push(match found {
            Some(keys) if page.matches(keys.as_deref()) => Opinion::AsBackups,
            Some(keys) if keys.as_deref() == own => Opinion::AsConnectedMember,
            Some(_) => Opinion::Neither,
            None => Opinion::NoAnswer,
        });
    }
    opinions
}

/// Returns `None` if the member has much more in the page's range.
async fn read_page(member: &Member, page: &Page, revision: Revision) -> Result<Option<Vec<KeyValue>>, Stop> {
    let response = read(member, &page.start, page.options(), revision, page.max_response_bytes()).await?;
    Ok(response.map(page::keys_of))
}

/// Reads linearizably, so that a lagging member is not taken for a restored one. Returns `None` above `max_bytes`.
async fn read(
    member: &Member,
    key: &[u8],
    options: GetOptions,
    revision: Revision,
    max_bytes: usize,
) -> Result<Option<GetResponse>, Stop> {
    let options = options.with_revision(revision.0);

    let response = member.retry(|| member.client.range(key, options.clone(), max_bytes)).await;
    response.map_err(|error| match error.kind {
        Kind::FutureRevision => Discontinuity::Behind(revision).into(),
        Kind::Compacted => Discontinuity::Compacted(revision).into(),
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
            Discontinuity::Unreadable(chain(&error)).into()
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
