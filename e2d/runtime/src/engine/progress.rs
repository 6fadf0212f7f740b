//! Records the engine's progress in the world, for the planner, and in the metrics.

use super::poller::StorePoll;
use crate::code::Code;
use crate::status::metrics::{DeltaCoverage, Stats};
use crate::store::remedy::FREE_SPACE;
use e2d_agent::Upload;
use e2d_core::base::id::Revision;
use e2d_core::observe::{Proof, StoreView, World};
use e2d_core::plan::deltas::{self, DeltaStream};
use e2d_core::protocol::audit;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How long backups must lag before an upload error is reported, unless the store is full.
const LAG_WARNING: Duration = Duration::from_secs(30);

/// The progress of the delta writer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DeltaProgress {
    /// The store has all changes up to this revision.
    Through(Revision),
    Uploaded(Upload),
    /// The writer fell too far behind, for this reason, and waits for a burst of writes to end.
    Paused(String),
    /// The chain broke, and a new one starts at this revision.
    Restarted(Revision),
    /// The branch's backups are not etcd's history at this revision.
    Contradicted(Revision),
    /// Uploads after this revision are failing with this error.
    Stalled(Revision, String),
    /// Like `Stalled`, but retries are unlikely to help.
    StoreFull(Revision, String),
}

/// Records a poll of a store that the driver has accepted as its own.
pub(crate) fn on_poll(world: &mut World, stats: &mut Stats, poll: StorePoll) {
    if let Some((lineage, _)) = &poll.view.lineage {
        world.observe_last_written(lineage.cluster_id(), poll.last_written);
    }
    world.observe_missing_branches(poll.lacks_branch_record);
    world.observe_emptied_store(poll.emptied_advice.is_some());
    world.observe_store(Ok(record_poll(stats, poll)));
}

/// Records what only the status shows of a poll, and returns the rest.
pub(crate) fn record_poll(stats: &mut Stats, poll: StorePoll) -> StoreView {
    stats.verified_at = poll.verified_at;
    stats.left_out = poll.omitted_snapshots;
    stats.restorable = poll.restorable;
    stats.drilled = poll.drilled;
    poll.view
}

/// Records a report from the delta writer in the world, for the planner, and in the metrics.
///
/// In the metrics, `changes` has the backed-up revision and when the backups last had every write. `not_recorded`
/// is the upload error in the node's status, and is empty while uploads work.
pub(crate) fn on_delta(world: &mut World, stats: &mut Arc<Stats>, progress: DeltaProgress) {
    match progress {
        // The stored deltas now reach this revision.
        DeltaProgress::Through(through) => {
            world.upkeep.recorded = Some(through);
            if !stats.not_recorded.is_empty() {
                Arc::make_mut(stats).not_recorded.clear();
            }

            // Deltas cannot be restored without a base snapshot.
            if deltas::are_restorable(world) {
                set_backed_up_revision(stats, through);
            }
        }
        // Tracks how much a restore would have to replay on top of the last snapshot.
        DeltaProgress::Uploaded(upload) => world.upkeep.replay_bytes += upload.replay_bytes,
        DeltaProgress::Paused(why) => Arc::make_mut(stats).not_recorded = why,
        // The chain of deltas broke. The new one needs a snapshot at or after this revision.
        // The status reports that gap from now on.
        DeltaProgress::Restarted(at) => {
            world.record_begins = Some(at);
            Arc::make_mut(stats).not_recorded.clear();
        }
        DeltaProgress::Contradicted(revision) => world.observe_proof(Proof::Fails(revision), false, world.now),
        DeltaProgress::Stalled(through, why) => {
            start_measuring_lag(world, stats, through);

            let is_brief = stats.changes.is_some_and(|changes| changes.complete_at.elapsed() < LAG_WARNING);
            if !is_brief {
                report_stall(stats, why, "run `e2d doctor`, which tests the backup store");
            }
        }
        DeltaProgress::StoreFull(through, why) => {
            start_measuring_lag(world, stats, through);
            report_stall(stats, why, FREE_SPACE);
        }
    }
}

/// Has an effect only if no upload has succeeded yet.
fn start_measuring_lag(world: &World, stats: &mut Arc<Stats>, through: Revision) {
    if stats.changes.is_none() && deltas::are_restorable(world) {
        set_backed_up_revision(stats, through);
    }
}

/// Puts the error into the status, and logs it once for each stall.
fn report_stall(stats: &mut Arc<Stats>, error: String, hint: &str) {
    let is_new_stall = stats.not_recorded.is_empty();
    if is_new_stall && let Some(DeltaCoverage { through, .. }) = stats.changes {
        tracing::warn!(
            %through,
            error,
            hint,
            reason = %Code::DeltaUploadFailed,
            "delta uploads are failing; recent writes are not backed up"
        );
    }

    Arc::make_mut(stats).not_recorded = error;
}

fn set_backed_up_revision(stats: &mut Arc<Stats>, through: Revision) {
    let complete_at = stats.changes.map_or_else(Instant::now, |changes| changes.complete_at);
    Arc::make_mut(stats).changes = Some(DeltaCoverage { through, complete_at });
}

/// Tracks when the store last had all of etcd's revisions, while this node writes deltas.
pub(crate) fn track_lag(world: &World, stats: &mut Arc<Stats>, recording: Option<DeltaStream>) {
    if recording.is_none() && !stats.not_recorded.is_empty() {
        Arc::make_mut(stats).not_recorded.clear();
    }
    // The writer reports nothing until its watch delivers a change, which an idle cluster may never do.
    if stats.changes.is_none()
        && let Some(DeltaStream { from, .. }) = recording
        && world.status().is_some_and(|status| status.revision <= from)
        && deltas::are_restorable(world)
    {
        set_backed_up_revision(stats, from);
    }
    let Some(mut changes) = stats.changes else { return };
    if recording.is_none() {
        Arc::make_mut(stats).changes = None;
    } else if world.status().is_some_and(|status| status.revision <= changes.through) && audit::loss(world).is_none() {
        changes.complete_at = Instant::now();
        Arc::make_mut(stats).changes = Some(changes);
    }
}
