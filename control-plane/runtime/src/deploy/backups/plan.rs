//! Decides whether `restore` starts a restore or finishes an earlier one. Pure.
//!
//! A relative time is a different point on every run. A restore is therefore recorded before it is requested, and the
//! lineage object shows how far it got.

#[cfg(test)]
mod tests;

use super::e2d::Selector;
use e2d_core::base::id::{Epoch, LineageId, Revision, SnapshotId};
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::{Lineage, LineageState, Source};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

/// For how long the same arguments count as a rerun. Later, `--at '5 minutes ago'` may well be about a new incident.
const RERUN_WINDOW: SignedDuration = SignedDuration::from_hours(1);

/// A restore whose command has not finished. Stored as JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The operator's arguments.
    pub(super) selector: Selector,
    pub(super) point: Point,
    pub(super) lineage: LineageId,
    /// The epoch that the restore ends.
    pub(super) epoch: Epoch,
    pub(super) confirmed_at: Timestamp,
    /// The point that undoes the restore.
    pub(super) undo: Selector,
    /// An unfinished restore of another revision that this one replaces. Both may start from the same snapshot.
    pub(super) replaces: Option<Source>,
}

/// A resolved restore point. Revisions are unique within a lineage, because each restore bumps them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Point {
    pub(super) revision: Revision,
    /// The snapshot, if the operator chose it. Otherwise e2d may use any that leads to the revision.
    pub(super) snapshot: Option<SnapshotId>,
}

impl Point {
    /// Returns arguments that always select this point.
    pub(super) fn selector(self) -> Selector {
        self.snapshot.map_or(Selector::Revision(self.revision.0), |id| Selector::Snapshot(id.to_string()))
    }

    fn matches(self, source: &Source) -> bool {
        source.revision == self.revision || Some(source.archive) == self.snapshot
    }
}

/// How far a recorded restore has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// The request never reached the backup store, or was cancelled.
    NotRequested,
    Restoring,
    Restored,
    /// The current epoch was started by something else.
    Superseded,
}

impl Record {
    fn is_own(&self, source: &Source) -> bool {
        self.point.matches(source) && self.replaces != Some(*source)
    }

    /// Returns whether the same arguments still count as a rerun.
    pub(super) fn is_recent(&self, now: Timestamp) -> bool {
        now.duration_since(self.confirmed_at) < RERUN_WINDOW
    }

    pub(super) fn stage(&self, lineage: &Lineage) -> Stage {
        let request = lineage.ending.as_ref().map(|request| &request.next);
        if lineage.lineage != self.lineage {
            Stage::Superseded
        } else if matches!(request, Some(AfterPause::Restore(source)) if self.is_own(source)) {
            Stage::Restoring
        } else if lineage.epoch == self.epoch {
            Stage::NotRequested
        } else if !lineage.claim.source.is_some_and(|source| self.is_own(&source)) {
            Stage::Superseded
        } else if lineage.state == LineageState::Live {
            Stage::Restored
        } else {
            Stage::Restoring
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Plan {
    /// Preview, confirm and request a restore.
    Start {
        /// The operator's arguments.
        selector: Selector,
        /// The point to which an interrupted run has already resolved them.
        resolved: Option<Point>,
    },
    /// Wait for a restore that was already requested.
    Finish(Record),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Refusal {
    /// An operator has paused etcd.
    Paused,
    /// There are no arguments, and no restore to finish.
    NoPoint,
    /// The arguments are those of an earlier restore that is over, so it is unclear whether this is a rerun.
    Ambiguous(Box<Record>),
}

/// Decides whether `restore` starts a new restore, or finishes the one of an interrupted run.
///
/// `selector` is the restore point on the command line, and `record` is what the interrupted run saved. Repeating a
/// completed restore would discard all writes since, so a rerun must not be mistaken for a new request.
pub(super) fn plan(
    selector: Option<&Selector>,
    record: Option<&Record>,
    lineage: &Lineage,
    now: Timestamp,
) -> Result<Plan, Refusal> {
    // `Rest` means that an operator asked for etcd to stay stopped after the epoch ends.
    let is_paused = lineage.ending.as_ref().is_some_and(|request| request.next == AfterPause::Rest);
    if is_paused {
        return Err(Refusal::Paused);
    }

    let start_new = || match selector {
        Some(selector) => Ok(Plan::Start { selector: selector.clone(), resolved: None }),
        None => Err(Refusal::NoPoint),
    };

    // A different restore point replaces an unfinished restore, which may be stuck on an unusable backup.
    let is_same_restore = |record: &&Record| selector.is_none_or(|selector| *selector == record.selector);
    let Some(record) = record.filter(is_same_restore) else {
        return start_new();
    };

    let is_recent = record.is_recent(now);
    match record.stage(lineage) {
        // Reuse the point that was confirmed, because a relative time would now select a later one.
        Stage::NotRequested if is_recent => {
            Ok(Plan::Start { selector: record.selector.clone(), resolved: Some(record.point) })
        }
        Stage::NotRequested => start_new(),
        Stage::Restoring => Ok(Plan::Finish(record.clone())),
        // So soon after the confirmation, assume a rerun even if it repeats the arguments.
        Stage::Restored if is_recent => Ok(Plan::Finish(record.clone())),
        // That restore is over. Without arguments, report its result. With the same ones, the intent is unclear.
        Stage::Restored | Stage::Superseded if selector.is_none() => Ok(Plan::Finish(record.clone())),
        Stage::Restored | Stage::Superseded => Err(Refusal::Ambiguous(Box::new(record.clone()))),
    }
}
