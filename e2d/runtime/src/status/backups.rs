//! Summarizes the snapshots and the latest restore drill in a backup store.

use crate::proto;
use crate::status::metrics::RecordedDrill;
use e2d_backup::catalogue::{Contents, ListedSnapshot};
use e2d_backup::snapshot::{DrillResult, DrillTimings};
use e2d_core::base::id::LineageId;
use e2d_core::observe::SnapshotInfo;
use e2d_core::state::lineage::Lineage;
use jiff::Timestamp;
use std::time::Duration;

/// The tolerated clock skew between nodes.
const CLOCK_SKEW: Duration = Duration::from_mins(1);

/// The absolute time between two timestamps, so that a clock set back does not postpone periodic work indefinitely.
fn abs_difference(one: Timestamp, other: Timestamp) -> Duration {
    one.duration_since(other).unsigned_abs()
}

/// Returns a drill's age for scheduling. A drill dated in the future has an unknown age, so the next one is due.
pub(crate) fn drill_age(now: Timestamp, ended_at: Timestamp) -> Duration {
    if is_in_future(ended_at, now) { Duration::MAX } else { abs_difference(now, ended_at) }
}

fn is_in_future(time: Timestamp, now: Timestamp) -> bool {
    time > now && abs_difference(time, now) > CLOCK_SKEW
}

/// Finds the latest restore drill of a lineage. A drill dated in the future counts only if it restored newer data.
pub(crate) fn last_drill<'a>(
    snapshots: impl IntoIterator<Item = &'a ListedSnapshot>,
    owner: Option<LineageId>,
    now: Timestamp,
) -> Option<RecordedDrill> {
    let ours = snapshots.into_iter().filter(|listed| owner == Some(listed.archive.manifest.lineage));
    let drilled = ours.filter_map(|listed| {
        let (archive, drill) = (&listed.archive, listed.drill.clone()?);
        Some(RecordedDrill { archive: archive.id, epoch: archive.manifest.epoch, drill })
    });
    let (future, past): (Vec<_>, Vec<_>) = drilled.partition(|drilled| is_in_future(drilled.drill.ended_at, now));
    let latest = past.into_iter().max_by_key(|drilled| drilled.drill.ended_at);
    // Of equal elements, `max_by_key` returns the last.
    future.into_iter().chain(latest).max_by_key(|drilled| (drilled.epoch, drilled.drill.revision))
}

/// Finds the time span of a lineage's verified snapshots and their deltas.
pub(crate) fn restorable(contents: &Contents, owner: Option<&Lineage>) -> Option<proto::Restorable> {
    let counts = |seen: &SnapshotInfo| seen.verified && owner.is_none_or(|lineage| seen.is_usable_for(lineage));
    let all = contents.archives.iter().zip(crate::store::snapshots(contents));
    let usable = all.filter(|(_, seen)| counts(seen));
    // Rounded up, because `restore --at` only uses a snapshot taken at or before that time.
    let taken = |listed: &ListedSnapshot| listed.archive.manifest.created_at.as_second() + 1;
    let (oldest, _) = usable.clone().min_by_key(|(listed, _)| taken(listed))?;
    let (newest, seen) = usable.max_by_key(|(listed, seen)| (seen.epoch, seen.reaches, taken(listed)))?;
    let deltas = contents.ways.get(&newest.stream()).filter(|_| seen.reaches > seen.revision);
    Some(proto::Restorable {
        earliest_seconds: taken(oldest),
        earliest_revision: oldest.revision().0,
        latest_seconds: deltas.and_then(|way| way.written_at).unwrap_or_default().max(taken(newest)),
    })
}

/// Converts a drill to its API message.
pub(super) fn drill_status(drilled: &RecordedDrill, now: Timestamp) -> proto::Drill {
    let RecordedDrill { archive, drill, .. } = drilled;
    let seconds = |part: fn(&DrillTimings) -> u64| match &drill.result {
        DrillResult::Equal(took) => Some(Duration::from_millis(part(took)).as_secs_f64()),
        DrillResult::Failed { .. } => None,
    };
    proto::Drill {
        archive: archive.to_string(),
        revision: drill.revision.0,
        node: drill.by.to_string(),
        age_seconds: abs_difference(now, drill.ended_at).as_secs(),
        fault: drill.failure_reason().unwrap_or_default().to_owned(),
        fetch_seconds: seconds(|took| took.fetch_ms),
        restore_seconds: seconds(|took| took.restore_ms),
        start_seconds: seconds(|took| took.start_ms),
    }
}

/// Summarizes the snapshots of a lineage, or all snapshots if the lineage is unknown.
pub(super) fn summary(archives: &[SnapshotInfo], owner: Option<&Lineage>) -> proto::Store {
    let ours = || archives.iter().filter(|archive| owner.is_none_or(|lineage| archive.is_usable_for(lineage)));
    let verified = || ours().filter(|archive| archive.verified);
    let newest = verified().max_by_key(|archive| (archive.epoch, archive.revision));
    proto::Store {
        verified: u32::try_from(verified().count()).unwrap_or(u32::MAX),
        archives: u32::try_from(ours().count()).unwrap_or(u32::MAX),
        newest_epoch: newest.map_or(0, |archive| archive.epoch.0),
        newest_revision: newest.map_or(0, |archive| archive.revision.0),
        reaches_revision: verified()
            .map(|archive| (archive.epoch, archive.reaches))
            .max()
            .map_or(0, |(_, reaches)| reaches.0),
        ..proto::Store::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_backup::snapshot::{Drill, Manifest};
    use e2d_core::base::id::{NodeId, Revision};

    fn hour(hours: i64) -> Timestamp {
        Timestamp::from_second(hours * 3600).unwrap()
    }

    /// Returns the hour of the drill that `last_drill` selects. Each drill is given as `(revision, hour)`.
    fn last(drills: &[(i64, i64)], now: i64) -> i64 {
        let archive = Manifest::decode(include_bytes!("../../../backup/tests/data/golden/manifest-v1.json")).unwrap();
        let listed = |&(revision, at): &(i64, i64)| {
            let result = DrillResult::Equal(DrillTimings::default());
            let drill = Some(Drill { ended_at: hour(at), by: NodeId(1), revision: Revision(revision), result });
            ListedSnapshot { archive: archive.clone(), verified: None, drill, unread: None }
        };
        let contents = Contents { archives: drills.iter().map(listed).collect(), ..Contents::default() };
        last_drill(&contents.archives, Some(archive.manifest.lineage), hour(now)).unwrap().drill.ended_at.as_second()
            / 3600
    }

    /// S15
    #[test]
    fn future_dated_drill_neither_postpones_nor_hides_the_next() {
        assert_eq!(last(&[(1, 5), (2, 30)], 20), 30);
        assert_eq!(drill_age(hour(20), hour(30)), Duration::MAX);
        assert_eq!(last(&[(1, 5), (2, 30), (2, 20)], 29), 20);
        assert_eq!(drill_age(hour(29), hour(20)), Duration::from_hours(9));
    }
}
