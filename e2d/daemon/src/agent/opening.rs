//! The work before a session: comparing etcd with the backups, and beginning an epoch.

use super::{Context, allocator, observe, problem};
use crate::agent_store::{AgentStoreError, Opened};
use crate::engine::Engine;
use crate::source::Connection;
use crate::source::continuity::{self, Backups, changes};
use e2d_agent::continuity::{Compared, Comparison, Finding, Method, StoredEpoch};
use e2d_agent::lineage::{Recorded, ReplicaLineage};
use e2d_agent::{Code, Problem};
use e2d_backup::catalogue;
use e2d_core::state::epoch_log::Position;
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
    let undecided = |error: &dyn std::error::Error| Problem::new(Code::ContinuityUnknown, chain(error));
    if let (Method::Checksum { after, expected }, Some(until)) = (comparison.method, comparison.until) {
        let finding = changes::compare_checksum(connection, after, until, expected).await;
        return Ok((Compared { stored: None, finding: finding.map_err(|error| undecided(&error))? }, None));
    }

    let mut opened = observe::open_store(context, connection).await.map_err(|error| store_problem(context, &error))?;
    let replica = if opened.epochs.is_empty() { read_replica(context).await } else { ReplicaLineage::None };
    opened.epochs.remember(replica, remembered);

    let finding = match opened.epochs.current() {
        Ok(current) => {
            // A comparison of all keys should not add its peak to what earlier work has freed.
            allocator::release_free_pages();
            let Engine { store, keys, state_dir, .. } = &*context.engine;
            let backups = Backups { store, keys, scratch: state_dir };
            let finding = continuity::compare(connection, backups, current, comparison).await;
            allocator::release_free_pages();
            finding.map_err(|error| undecided(&error))?
        }
        Err(why) => Finding::Broken(why),
    };

    let mut stored = None;
    if let Some(latest) = opened.epochs.latest() {
        let position = last_position(context, latest).await.map_err(|error| store_problem(context, &error))?;
        let etcd = connection.observe().await.map_err(|error| undecided(&error))?.position();
        stored = Some(StoredEpoch { lineage: Box::new(latest.lineage.clone()), position, etcd });
    }
    Ok((Compared { stored, finding }, Some(opened)))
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
