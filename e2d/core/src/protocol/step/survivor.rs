//! Chooses between the backups and the final snapshot of a disk that has no majority (S3).
//!
//! Such a disk can end in entries that were never committed, while the other members gave the same revisions to writes
//! that they acknowledged. Revision numbers therefore do not show which history is right. Deltas hold only committed
//! writes, so the final snapshot is used only if it agrees with every delta that it overlaps.

use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{Comparison, SnapshotInfo, World};
use crate::protocol::query::restore_point;
use crate::state::lineage::{Lineage, Pinned};

/// Returns whether `snapshot` has every write that the epoch's other backups have. If not, those are restored instead.
///
/// This matters for a `sealed` snapshot, which was taken from a stopped member's disk. That member may have lagged, or
/// have raft entries that never committed. `Err` means that there is no answer yet: it is the action that compares the
/// snapshot with the deltas, or a wait for an operator.
pub(crate) fn covers_backups(world: &World, lineage: &Lineage, snapshot: &SnapshotInfo) -> Result<bool, Verdict> {
    // A regular snapshot has only committed writes, so it cannot contradict the deltas.
    if !snapshot.sealed {
        return Ok(true);
    }

    let listed = world.store_view().into_iter().flat_map(|view| &view.archives);
    let same_epoch = |other: &&SnapshotInfo| other.lineage == snapshot.lineage && other.epoch == snapshot.epoch;
    let committed: Vec<&SnapshotInfo> = listed.filter(same_epoch).filter(|other| !other.sealed).collect();

    // A snapshot from a later term has every entry committed before that term, so any extra entries on the disk were
    // never committed.
    if committed.iter().any(|other| other.term > snapshot.term) {
        return Ok(false);
    }

    // The disk lagged if the verified snapshots and their deltas reach a later revision.
    let verified = || committed.iter().filter(|other| other.verified);
    let restorable_revision = verified().map(|other| other.reaches).max().unwrap_or_default();
    if restorable_revision > snapshot.revision {
        return Ok(false);
    }

    // No snapshot is from a later term, so the disk agrees with each of them. Only later deltas need comparing.
    let after = verified().map(|other| other.revision).max().unwrap_or_default();
    let is_current = |comparison: &Comparison| {
        comparison.snapshot == snapshot.id && comparison.last_delta.max(after) >= restorable_revision
    };
    let Some(Comparison { conflict, last_delta, .. }) = world.epoch_end.comparison.filter(is_current) else {
        return Err(Verdict::Act(Action::CompareDeltas { snapshot: snapshot.id, after, listed: restorable_revision }));
    };

    match conflict {
        None => Ok(true),
        // The disk conflicts with a delta, and the backups can restore every delta.
        Some(_) if last_delta <= restorable_revision => Ok(false),
        // Neither the disk nor the backups can restore every committed write, so an operator must decide.
        Some(revision) => {
            let backups = Lineage { pinned: None, ..lineage.clone() };
            let left = restore_point::furthest(world, &backups).map(|(_, revision)| revision);
            Err(Verdict::Wait(Reason::BackupsConflict { snapshot: snapshot.id, revision, last_delta, left }))
        }
    }
}

/// Returns the lineage object's reference to a snapshot.
pub(crate) fn pin(snapshot: &SnapshotInfo) -> Pinned {
    Pinned { archive: snapshot.id, epoch: snapshot.epoch, revision: snapshot.revision }
}
