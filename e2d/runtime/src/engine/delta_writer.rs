//! Streams etcd's changes to the backup store as deltas, while the plan assigns that job to this node.
//!
//! Watch events are batched for `delta-interval` or up to `delta-size`, and uploaded as one delta, with the checksum of
//! etcd's keys at each revision. While uploads fail the watch is not read, so etcd's history is the buffer.
//!
//! The chain breaks if the writer is more than `delta-backlog-limit` behind, if a compaction overtakes it, or if the
//! store loses the deltas' data key. The writer then starts a new chain at the current revision, and the plan takes a
//! snapshot as its base. If etcd's history differs from the stored deltas, the plan begins a new branch, or an agent's
//! next epoch.
//!
//! Limitation: etcd before 3.4.34 and 3.5.16 can omit a delete from a watch that starts at the compacted revision, so a
//! writer exactly one revision behind a compaction could miss it. This was observed with plain etcd, never in a delta.

mod session;
mod start;

use super::branch::stream_of;
use super::progress::DeltaProgress;
use super::{Engine, Etcd};
use crate::code::Code;
use e2d_backup::delta;
use e2d_core::base::id::Revision;
use e2d_core::observe::World;
use e2d_core::plan::deltas::DeltaStream;
use e2d_core::protocol::branches;
use e2d_core::state::branches::BranchId;
use e2d_core::state::local_state::Membership;
use e2d_support::error::chain;
use session::{Session, SessionEnd, cancelled};
use start::Start;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

/// The shortest delay before a failed session restarts, and the longest between upload attempts.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// The longest delay between attempts to start recording. Each attempt costs a LIST request.
const MAX_START_DELAY: Duration = Duration::from_secs(30);
/// How long stored deltas may be undecryptable before a new chain is started. A stale read can miss the newest keys.
const UNREADABLE_GRACE: Duration = Duration::from_secs(5);
/// How long the index of etcd's keys outlives the job of writing deltas, which often returns after an election.
const INDEX_LINGER: Duration = Duration::from_mins(1);

type RecordingReceiver = watch::Receiver<Option<Recording>>;

/// The deltas that a driver wants written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Recording {
    pub(crate) place: Membership,
    /// The revision that the stored backups already reach.
    pub(crate) from: Revision,
    pub(crate) branch: Option<BranchId>,
    /// Whether the deltas start at `from` because the history before it was discarded.
    is_new_history: bool,
}

impl Recording {
    pub(crate) fn of(DeltaStream { place, from }: DeltaStream, world: &World) -> Self {
        let diverged_at = branches::diverged_at(world).filter(|diverged_at| *diverged_at > from);
        Self {
            place,
            from: diverged_at.unwrap_or(from),
            branch: branches::own(world),
            is_new_history: diverged_at.is_some(),
        }
    }

    fn has_same_destination(&self, other: &Self) -> bool {
        (self.place, self.branch) == (other.place, other.branch)
    }
}

/// Supervises the delta writer until the driver exits.
///
/// `wanted` names the cluster and the revision to back up from, or is `None` while this node should write no deltas.
/// Each session watches etcd and uploads its changes. A failed session is reported and retried. If the stored chain of
/// deltas cannot be continued, the next session starts a new chain, usually at etcd's current revision.
pub(crate) async fn run(
    engine: Arc<Engine>,
    etcd: Arc<impl Etcd>,
    events: mpsc::Sender<impl From<DeltaProgress>>,
    mut wanted: RecordingReceiver,
) {
    // Where the new chain starts, after a chain broke.
    let mut new_chain: Option<Recording> = None;
    // A stream whose deltas cannot catch up with the snapshot that it starts from.
    let mut beyond_deltas: Option<Recording> = None;
    let mut unreadable_since: Option<Instant> = None;
    let mut failing_since: Option<Instant> = None;

    loop {
        let Some(recording) = *wanted.borrow_and_update() else {
            failing_since = None;
            if !await_recording(&engine, &mut wanted).await {
                return;
            }
            continue;
        };

        // The start of a new chain overrides the plan's, until the plan moves past it or to another membership.
        let is_current =
            |new_chain: &Recording| new_chain.has_same_destination(&recording) && new_chain.from >= recording.from;
        let (recording, start) = match new_chain {
            Some(new_chain) if is_current(&new_chain) => (new_chain, Start::NewChain),
            _ if recording.is_new_history => (recording, Start::NewChain),
            _ if beyond_deltas == Some(recording) => (recording, Start::LastBackup),
            _ => (recording, Start::LastDelta),
        };

        let end = {
            // Stopping etcd waits for this permit, because an open watch would delay its shutdown.
            let _permit = etcd.watch_permit().await;
            let begun = tokio::select! {
                begun = Box::pin(Session::begin(&engine, &*etcd, recording, start)) => begun,
                () = cancelled(&mut wanted, recording) => Err(SessionEnd::Cancelled),
            };
            match begun {
                Ok(mut session) => {
                    failing_since = None;
                    session.run(&events, &mut wanted).await
                }
                Err(end) => end,
            }
        };

        // The snapshot has the state that these deltas did not reach, so the chain can continue from it.
        if start == Start::LastDelta && end.breaks_before(recording.from) {
            beyond_deltas = Some(recording);
            continue;
        }

        // A stale read of the store can miss a new encryption key, so undecryptable deltas break the chain only after a
        // grace period.
        if matches!(end, SessionEnd::Unreadable(..)) {
            unreadable_since.get_or_insert_with(Instant::now);
        } else {
            unreadable_since = None;
        }
        let may_be_transient = unreadable_since.is_some_and(|since| since.elapsed() < UNREADABLE_GRACE);

        // During a burst of writes, a new chain would fall behind too, and its snapshot would be outdated at once.
        if let SessionEnd::FellBehind(_, why) = &end {
            let _ = events.send(DeltaProgress::Paused(why.clone()).into()).await;
            tokio::select! {
                () = Box::pin(wait_for_burst_to_end(&engine, &*etcd)) => {}
                () = engine.stopping.cancelled() => {}
                () = cancelled(&mut wanted, recording) => {}
            }
        }

        let is_gap = matches!(end, SessionEnd::Broken(..) | SessionEnd::FellBehind(..));
        let progress = match end {
            SessionEnd::Cancelled if wanted.has_changed().is_err() => return,
            SessionEnd::Cancelled => continue,
            SessionEnd::Diverged(revision, why) => {
                tracing::info!(why, "etcd does not continue the stored deltas");
                DeltaProgress::Contradicted(revision)
            }
            SessionEnd::Unreadable(after, why) if may_be_transient => DeltaProgress::Stalled(after, why),
            SessionEnd::Broken(after, why)
            | SessionEnd::FellBehind(after, why)
            | SessionEnd::Unreadable(after, why) => match etcd.applied().await {
                Ok(current_revision) => {
                    tracing::warn!(
                        %after,
                        why,
                        reason = %Code::DeltaChainBroken,
                        "delta chain is broken; a new snapshot is required"
                    );

                    let later_end = if is_gap { end_of_later_chain(&engine, recording, after).await } else { None };
                    let from = later_end.map_or(current_revision, |end| end.min(current_revision));
                    new_chain = Some(Recording { from, ..recording });
                    DeltaProgress::Restarted(from)
                }
                Err(error) => DeltaProgress::Stalled(after, chain(&error)),
            },
            SessionEnd::StoreFull(error) => DeltaProgress::StoreFull(recording.from, error),
            SessionEnd::Failed(error) => {
                tracing::debug!(error, "restarting the delta writer");
                DeltaProgress::Stalled(recording.from, error)
            }
        };
        if events.send(progress.into()).await.is_err() {
            return;
        }

        // Back off while sessions fail to start, because each attempt costs a LIST request.
        let failing_for = failing_since.get_or_insert_with(Instant::now).elapsed();
        let delay = (failing_for / 30).clamp(RETRY_DELAY, MAX_START_DELAY);
        let _ = tokio::time::timeout(delay, wanted.changed()).await;
    }
}

/// Waits until the driver wants other deltas. Returns `false` if it has exited.
async fn await_recording(engine: &Engine, wanted: &mut RecordingReceiver) -> bool {
    loop {
        match tokio::time::timeout(INDEX_LINGER, wanted.changed()).await {
            Ok(changed) => return changed.is_ok(),
            Err(_) => engine.checksums.release_index(),
        }
    }
}

async fn wait_for_burst_to_end(engine: &Engine, etcd: &impl Etcd) {
    if let Ok(client) = etcd.client().await {
        engine.checksums.backlog.wait_for_burst_to_end(&client).await;
    }
}

/// Returns the end of a chain that an earlier writer began after the same gap, and that still lacks its snapshot.
async fn end_of_later_chain(engine: &Engine, recording: Recording, gap: Revision) -> Option<Revision> {
    let stream = stream_of(&recording.place);
    let later = delta::list_usable(&*engine.store, &engine.keys, stream, gap).await.ok()?;
    later.last_key_value().map(|(name, _)| name.last)
}
