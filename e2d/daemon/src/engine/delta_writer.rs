//! Streams etcd's changes to the backup store as deltas, while the plan assigns that job to this node.
//!
//! Watch events are batched for `delta-interval` or up to `delta-size`, and uploaded as one delta. While uploads fail
//! the watch is not read, so etcd's history is the buffer. The chain breaks if a compaction overtakes the writer, if
//! etcd's history differs from the stored deltas, or if the store loses their data key. The writer then starts a new
//! chain at the current revision, and the plan takes a snapshot as its base.
//!
//! Limitation: etcd before 3.4.34 and 3.5.16 can omit a delete from a watch that starts at the compacted revision, so a
//! writer exactly one revision behind a compaction could miss it. This was observed with plain etcd, never in a delta.

mod session;

use super::progress::DeltaProgress;
use super::{Engine, Etcd};
use crate::code::Code;
use e2d_agent::ChainBreak;
use e2d_backup::delta::{self, Stream};
use e2d_core::base::id::Revision;
use e2d_core::plan::deltas::DeltaStream;
use e2d_support::error::chain;
use session::{Session, SessionEnd, Start};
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

type RecordingReceiver = watch::Receiver<Option<DeltaStream>>;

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
    let mut new_chain: Option<DeltaStream> = None;
    // A stream whose deltas cannot catch up with the snapshot that it starts from.
    let mut beyond_deltas: Option<DeltaStream> = None;
    let mut unreadable_since: Option<Instant> = None;
    let mut failing_since: Option<Instant> = None;

    loop {
        let Some(recording) = *wanted.borrow_and_update() else {
            failing_since = None;
            if wanted.changed().await.is_err() {
                return;
            }
            continue;
        };

        // The start of a new chain overrides the plan's, until the plan moves past it or to another membership.
        let is_current =
            |new_chain: &DeltaStream| new_chain.place == recording.place && new_chain.from >= recording.from;
        let (recording, start) = match new_chain {
            Some(new_chain) if is_current(&new_chain) => (new_chain, Start::NewChain),
            _ if beyond_deltas == Some(recording) => (recording, Start::LastBackup),
            _ => (recording, Start::LastDelta),
        };

        let end = {
            // Stopping etcd waits for this permit, because an open watch would delay its shutdown.
            let _permit = etcd.watch_permit().await;
            match Session::begin(&engine, &*etcd, recording, start).await {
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

        let cause = match &end {
            SessionEnd::Diverged(_, why) => ChainBreak::Diverged(why.clone()),
            _ => ChainBreak::Gap,
        };
        let is_gap = matches!(end, SessionEnd::Broken(..));
        let progress = match end {
            SessionEnd::Cancelled => continue,
            SessionEnd::Unreadable(after, why) if may_be_transient => DeltaProgress::Stalled(after, why),
            SessionEnd::Broken(after, why) | SessionEnd::Diverged(after, why) | SessionEnd::Unreadable(after, why) => {
                match etcd.applied().await {
                    Ok(current_revision) => {
                        tracing::warn!(
                            %after,
                            why,
                            reason = %Code::DeltaChainBroken,
                            "delta chain is broken; a new snapshot is required"
                        );

                        let later_end = if is_gap { end_of_later_chain(&engine, recording, after).await } else { None };
                        let from = later_end.map_or(current_revision, |end| end.min(current_revision));
                        new_chain = Some(DeltaStream { from, ..recording });
                        DeltaProgress::Restarted(from, cause)
                    }
                    Err(error) => DeltaProgress::Stalled(after, chain(&error)),
                }
            }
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

/// Returns the end of a chain that an earlier writer began after the same gap, and that still lacks its snapshot.
async fn end_of_later_chain(engine: &Engine, recording: DeltaStream, gap: Revision) -> Option<Revision> {
    let stream = Stream { epoch: recording.place.epoch, cluster: recording.place.cluster };
    let later = delta::list_usable(&*engine.store, &engine.keys, stream, gap).await.ok()?;
    later.last_key_value().map(|(name, _)| name.last)
}
