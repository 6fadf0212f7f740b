//! Polls and updates the epoch's liveness record in the backup store, as [`e2d_core::protocol::liveness`] decides.
//!
//! This task is independent of the plan's actions, so that a member answers a challenge however busy it is. On the
//! node that writes the backups, it also reads the branch record.

use super::context::Context;
use super::event::Event;
use crate::code::Code;
use crate::engine::poller::report_poll;
use crate::store::classify_error;
use e2d_backup::branches;
use e2d_backup::delta::Stream;
use e2d_backup::store::Store;
use e2d_core::base::id::Revision;
use e2d_core::observe::{StorePollError, World};
use e2d_core::protocol::liveness::{self, BranchReads, Duty, LivenessRecord};
use e2d_support::error::chain;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::{mpsc, watch};

/// How long a shutdown waits for its entry in the liveness record to be written. Without the entry, a later restore
/// only takes longer.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);

/// Polls the record that `wanted` names, until the reconciler exits.
pub(super) async fn run(context: Arc<Context>, events: mpsc::Sender<Event>, mut wanted: watch::Receiver<Option<Duty>>) {
    let Some(store) = context.store.clone() else { return };
    let branch_reads = Arc::new(Mutex::new(BranchReads::default()));

    loop {
        let Some(duty) = wanted.borrow_and_update().clone() else {
            if wanted.changed().await.is_err() {
                return;
            }
            continue;
        };
        let (at, cluster, every) = (context.now(), duty.cluster, duty.every);
        let (store, branch_events, branch_reads) = (store.clone(), events.clone(), branch_reads.clone());
        let task = tokio::spawn(async move {
            let polled = poll(&*store, &duty).await?;
            let is_due = branch_reads.lock().unwrap_or_else(PoisonError::into_inner).is_due(&duty, &polled, at);

            // The polls of the store report an unreadable record.
            if is_due && let Ok(record) = branches::read(&*store).await {
                let _ = branch_events.send(Event::Branches { record: Box::new(record), at }).await;
            }
            Ok(polled)
        });
        if !report_poll(task, &events, |poll| Event::Liveness { cluster, at, poll }).await {
            return;
        }
        if let Ok(Err(_)) = tokio::time::timeout(every, wanted.changed()).await {
            return;
        }
    }
}

async fn poll(store: &dyn Store, duty: &Duty) -> Result<LivenessRecord, StorePollError> {
    let stream = Stream { epoch: duty.epoch, cluster: duty.cluster };
    let before = std::sync::OnceLock::new();
    let change = |stored: &LivenessRecord| {
        before.get_or_init(|| stored.clone());
        duty.update(stored)
    };
    let record = e2d_backup::liveness::update(store, stream, change).await.map_err(|error| classify_error(&error))?;
    for challenge in record.challenges.iter().filter(|challenge| challenge.answered.contains(&duty.node)) {
        let earlier = before.get().and_then(|before| before.challenge_by(challenge.by));
        if earlier.is_none_or(|earlier| !earlier.answered.contains(&duty.node)) {
            tracing::warn!(
                node = %challenge.by,
                reason = %Code::ChallengeAnswered,
                "answered a challenge: a node in another network uses this cluster's addresses and backup store"
            );
        }
    }
    Ok(record)
}

/// Records that this member has stopped at `revision` and stored its last writes, so that a restore need not challenge
/// it. A restore that falls short of `restorable` then needs an operator.
pub(super) async fn record_shutdown(
    context: &Context,
    world: &World,
    revision: Revision,
    restorable: Option<Revision>,
) {
    let (Some(store), Some(membership)) = (&context.store, world.state.place) else { return };
    if world.stored_lineage().is_none_or(|(stored, _)| stored.claim.nonce != membership.claim) {
        return;
    }
    let stream = Stream { epoch: membership.epoch, cluster: membership.cluster };
    let change = |stored: &LivenessRecord| {
        let mut record = liveness::with_shutdown(world, revision, stored).unwrap_or_else(|| stored.clone());
        record.restorable_revision = record.restorable_revision.max(restorable.unwrap_or_default());
        (record != *stored).then_some(record)
    };
    let written = e2d_backup::liveness::update(&**store, stream, change);
    let error = match tokio::time::timeout(SHUTDOWN_TIMEOUT, written).await {
        Ok(Ok(_)) => return,
        Ok(Err(error)) => chain(&error),
        Err(elapsed) => elapsed.to_string(),
    };
    tracing::info!(error, "failed to record the shutdown; a restore at this address will challenge this member");
}
