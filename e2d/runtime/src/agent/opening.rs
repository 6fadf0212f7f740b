//! The work before a session: comparing etcd with the backups.

use super::writer::{AgentStoreError, Opened};
use super::{Context, continuity, observe, problem};
use crate::agent::source::Connection;
use crate::engine::{Engine, allocator};
use e2d_agent::continuity::{Compared, Comparison, Discontinuity, Finding, StoredEpoch};
use e2d_agent::lineage::{Recorded, ReplicaLineage};
use e2d_agent::{Code, Problem};
use e2d_backup::delta::Stream;
use e2d_backup::restorable::LastBackup;
use e2d_backup::{branches, catalogue};
use e2d_core::state::epoch_log::Position;
use e2d_core::state::lineage::Lineage;
use e2d_support::error::chain;
use std::time::Duration;

/// The replica never delays the backups for longer (S23).
const REPLICA_TIMEOUT: Duration = Duration::from_secs(5);

/// Also returns the store as it was read. `remembered` is the last epoch that this agent has seen there.
pub(super) async fn compare(
    context: &Context,
    connection: &Connection,
    comparison: Comparison,
    remembered: Option<Recorded>,
) -> Result<(Compared, Option<Opened>), Problem> {
    let engine = &context.engine;
    if let Comparison::Reported(reported) = comparison {
        let finding = continuity::compare_reported(engine, connection, reported).await.map_err(undecided)?;
        return Ok((finding.into(), None));
    }

    let mut opened = observe::open_store(context, connection).await.map_err(|error| store_problem(context, &error))?;
    let replica = if opened.epochs.is_empty() { read_replica(context).await } else { ReplicaLineage::None };
    opened.epochs.remember(replica, remembered);

    let mut compared = match opened.epochs.current() {
        Ok(current) => compare_epoch(engine, connection, current).await?,
        Err(why) => {
            let record = branches::read(&*engine.store).await.map_err(undecided)?;
            Compared { record, ..Finding::Broken(why).into() }
        }
    };

    if let Some(latest) = opened.epochs.latest() {
        let position = last_position(context, latest).await.map_err(|error| store_problem(context, &error))?;
        let etcd = connection.observe().await.map_err(undecided)?.position();
        compared.stored = Some(StoredEpoch { lineage: Box::new(latest.lineage.clone()), position, etcd });
    }
    Ok((compared, Some(opened)))
}

async fn compare_epoch(engine: &Engine, connection: &Connection, lineage: &Lineage) -> Result<Compared, Problem> {
    let Engine { store, keys, .. } = engine;
    let (base, _) = catalogue::newest(&**store, keys, lineage.lineage, lineage.epoch).await.map_err(undecided)?;
    let last = Box::pin(LastBackup::find(store, keys, Stream::of(lineage))).await.map_err(undecided)?;

    // A scan of all keys should not add its peak to what earlier work has freed.
    allocator::release_free_pages();
    let finding = match base {
        Some(base) => continuity::compare_last_backup(engine, connection, &base, &last).await,
        None => Ok(Finding::Broken(Discontinuity::NoSnapshot)),
    };
    allocator::release_free_pages();

    let LastBackup { record, highest_branch, .. } = last;
    Ok(Compared { record, highest_branch, ..finding.map_err(undecided)?.into() })
}

fn undecided(error: impl std::error::Error) -> Problem {
    Problem::new(Code::ContinuityUnknown, chain(&error))
}

/// Returns etcd's position at the epoch's newest snapshot, or else at its start.
async fn last_position(context: &Context, latest: &Recorded) -> Result<Option<Position>, AgentStoreError> {
    let (engine, lineage) = (&context.engine, &latest.lineage);
    let (newest, _) = catalogue::newest(&*engine.store, &engine.keys, lineage.lineage, lineage.epoch).await?;

    let at_snapshot = newest.map(|listed| listed.archive.manifest);
    Ok(at_snapshot.map(|manifest| Position::new(manifest.revision, manifest.raft_index)).or(latest.start_position()))
}

/// An emptied store continues its replica's lineage, because the replica would refuse a new one.
async fn read_replica(context: &Context) -> ReplicaLineage {
    let Some(replica) = &context.engine.replica else { return ReplicaLineage::None };
    let Ok(Ok(object)) = tokio::time::timeout(REPLICA_TIMEOUT, replica.route.copied_lineage()).await else {
        return ReplicaLineage::Unreachable;
    };

    match object.map(|object| Recorded::decode(&object)) {
        Some(Ok(copy)) if copy.lineage.is_agent() => ReplicaLineage::Found(Box::new(copy)),
        _ => ReplicaLineage::None,
    }
}

pub(super) fn store_problem(context: &Context, error: &AgentStoreError) -> Problem {
    // The observer then meets the same refusal, which gives up the lease.
    if error.is_refusal() {
        context.reconnect.notify_one();
    }
    problem(error.code(), error, &error.hint())
}
