//! Maps a point in time to a revision, even if a clock was wrong while the backups were written. Does no I/O.
//!
//! Epochs and revisions give the true order of the backups. A timestamp that decreases along that order shows that a
//! clock was stepped back, but not which side of the step was wrong: the clock may have jumped ahead earlier, or may
//! jump ahead later. Such a jump leaves a gap at least as long as the step. Timestamps between the step and the nearest
//! such gap are unreliable, and a time that falls among them is refused.
//!
//! Limitation: a clock that was only ever set forward looks like a period without writes.

use e2d_backup::delta::DeltaName;
use e2d_core::base::id::{Epoch, Revision, SnapshotId};
use jiff::{SignedDuration, Timestamp};
use std::fmt;

/// Backward clock steps up to this size are ignored, because delta timestamps are rounded up and a snapshot is
/// timestamped before its upload.
const TOLERANCE: SignedDuration = SignedDuration::from_secs(5);
/// Backward clock steps up to this size count as ordinary drift, and make only the overlapping timestamps unreliable.
const DRIFT: SignedDuration = SignedDuration::from_mins(1);

/// A snapshot, or the end of a delta.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backup {
    pub epoch: Epoch,
    pub revision: Revision,
    /// The ID and Raft index of a snapshot; `None` for a delta.
    pub snapshot: Option<(SnapshotId, u64)>,
    /// The time by the writer's clock.
    pub time: Timestamp,
}

impl Backup {
    pub fn position(&self) -> (Epoch, Revision) {
        (self.epoch, self.revision)
    }
}

impl From<&DeltaName> for Backup {
    fn from(name: &DeltaName) -> Self {
        Self { epoch: name.stream.epoch, revision: name.last, snapshot: None, time: name.timestamp() }
    }
}

/// A backward clock step: a backup whose timestamp is later than the next backup's, or than the current time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockStep {
    before: Backup,
    /// `None` if no backup follows.
    next: Option<Backup>,
    /// The next backup's timestamp, or else the current time.
    next_time: Timestamp,
}

impl fmt::Display for ClockStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { before: Backup { revision, time, snapshot, .. }, next, next_time } = self;
        let size = duration(time.duration_since(*next_time).unsigned_abs().as_secs());
        // A delta is dated when e2d reads its changes, which an outage of the backup store delays.
        let may_be_late = snapshot.is_none() && next.is_some_and(|next| next.snapshot.is_some());
        let alternative = if may_be_late { ", or deltas were written that late" } else { "" };
        write!(
            f,
            "a clock was set back by at least {size}{alternative}: revision {revision} is dated {time:.0}, but "
        )?;
        match next {
            Some(next) => write!(f, "the next backup (revision {}) is dated {next_time:.0}", next.revision),
            None => write!(f, "this machine's clock shows {next_time:.0}"),
        }
    }
}

/// Why a time does not identify one revision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ambiguity {
    pub step: ClockStep,
    /// The oldest and the newest revision that the cluster may have been at.
    pub range: (Revision, Revision),
    /// The most likely revisions, judging by the unreliable timestamps.
    pub likely: Vec<Revision>,
}

impl Ambiguity {
    /// Describes the possible revisions, for a hint.
    pub fn candidates(&self) -> String {
        let (oldest, newest) = self.range;
        let likely: Vec<String> = self.likely.iter().map(ToString::to_string).collect();
        let likely = if likely.is_empty() { String::new() } else { format!(", probably {}", likely.join(" or ")) };
        format!("the cluster was at a revision from {oldest} to {newest}{likely}")
    }
}

/// A backup's estimated true time, and whether a clock step makes it unreliable.
#[derive(Clone, Copy)]
struct Reading {
    /// The timestamp, minus the size of the step if the clock is known to have been ahead.
    estimate: Timestamp,
    suspect_step: Option<ClockStep>,
}

/// Formats a duration with at most two units.
pub fn duration(seconds: u64) -> String {
    let (days, hours, minutes) = (seconds / 86_400, seconds / 3600 % 24, seconds / 60 % 60);
    match (days, hours, minutes) {
        (0, 0, 0) => format!("{seconds} s"),
        (0, 0, _) => format!("{minutes} min"),
        (0, _, _) => format!("{hours} h {minutes} min"),
        _ => format!("{days} d {hours} h"),
    }
}

/// Sorts backups into the order in which they were written.
pub fn sort(backups: &mut [Backup]) {
    backups.sort_by_key(|backup| (backup.position(), backup.snapshot.map(|(_, index)| index), backup.time));
}

/// Returns the prefix of the sorted `backups` that was written up to `at`.
pub fn until(backups: &[Backup], at: Timestamp, now: Timestamp) -> Result<&[Backup], Box<Ambiguity>> {
    let readings = readings(backups, now);
    let is_reliable = |reading: &Reading| reading.suspect_step.is_none();
    let count =
        readings.iter().rposition(|reading| is_reliable(reading) && reading.estimate <= at).map_or(0, |i| i + 1);
    let end = readings[count..].iter().position(is_reliable).map_or(readings.len(), |offset| count + offset);
    let known = &backups[..count];
    let changes_data = |i: &usize| known.last().is_none_or(|last| last.position() != backups[*i].position());
    let Some(step) = (count..end).filter(changes_data).find_map(|i| readings[i].suspect_step) else { return Ok(known) };
    let first = count.saturating_sub(1);
    let is_match = |i: &usize| readings[*i].estimate <= at && readings.get(i + 1).is_none_or(|next| next.estimate > at);
    let mut likely: Vec<Revision> = (first..end).filter(is_match).map(|i| backups[i].revision).collect();
    likely.dedup();
    Err(Box::new(Ambiguity { step, range: (backups[first].revision, backups[end - 1].revision), likely }))
}

/// Returns, for each backup, its estimated true time and the clock step, if any, that makes its timestamp unreliable.
///
/// `backups` is in the order of writing, so a decreasing timestamp means that a clock was set back. Either the clock
/// was ahead before that step, or it was behind afterwards. The matching forward jump would look like a gap at least as
/// long as the step, so the backups between the step and the nearest such gaps are suspect.
fn readings(backups: &[Backup], now: Timestamp) -> Vec<Reading> {
    let mut readings: Vec<_> =
        backups.iter().map(|backup| Reading { estimate: backup.time, suspect_step: None }).collect();
    let next_time = |i: usize| backups.get(i + 1).map_or(now, |next| next.time);
    let gap_after = |i: usize| next_time(i).duration_since(backups[i].time);

    for (step_at, before) in backups.iter().enumerate() {
        // How far the clock stepped back after this backup.
        let step_size = -gap_after(step_at);
        if step_size <= TOLERANCE {
            continue;
        }
        let step =
            ClockStep { before: *before, next: backups.get(step_at + 1).copied(), next_time: next_time(step_at) };
        let may_be_forward_jump = |i: &usize| gap_after(*i) >= step_size - TOLERANCE;

        // Find the nearest forward jump on each side. A timestamp in the future proves that the clock was ahead before
        // the step, so later gaps do not count.
        let is_in_future = before.time.duration_since(now) > TOLERANCE;
        let later_jump = if is_in_future { None } else { (step_at + 1..backups.len()).find(may_be_forward_jump) };
        let first_suspect = (0..step_at).rev().find(may_be_forward_jump).map_or(0, |jump| jump + 1);

        for i in first_suspect..=later_jump.unwrap_or(step_at) {
            // A small step is ordinary drift, and affects only the times that the clock showed twice.
            let is_in_repeated_range = (step.next_time..=before.time).contains(&backups[i].time);
            if step_size > DRIFT || is_in_repeated_range {
                let reading = &mut readings[i];
                reading.suspect_step.get_or_insert(step);
                // No later jump undid the step, so the step corrected a clock that was ahead.
                if later_jump.is_none() {
                    reading.estimate = reading.estimate.checked_sub(step_size).unwrap_or(Timestamp::MIN);
                }
            }
        }
    }

    readings
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const HOUR: i64 = 3600;

    fn time(second: i64) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + second).unwrap()
    }

    /// Builds one delta for each timestamp, with revisions from 1.
    fn deltas(seconds: impl IntoIterator<Item = i64>) -> Vec<Backup> {
        let delta = |(revision, second)| Backup {
            epoch: Epoch(1),
            revision: Revision(revision),
            snapshot: None,
            time: time(second),
        };
        (1..).zip(seconds).map(delta).collect()
    }

    /// Returns the revision at time `at`, or the likely revisions if that time is ambiguous.
    fn revision(backups: &[Backup], at: i64, now: i64) -> Result<i64, Vec<i64>> {
        match until(backups, time(at), time(now)) {
            Ok(known) => Ok(known.last().map_or(0, |last| last.revision.0)),
            Err(ambiguity) => Err(ambiguity.likely.iter().map(|revision| revision.0).collect()),
        }
    }

    #[test]
    fn a_steady_clock_gives_the_last_backup_up_to_the_time() {
        let backups = deltas([10, 20, 18, 9 * HOUR]);
        for (at, expected) in [(9, 0), (10, 1), (17, 1), (20, 3), (8 * HOUR, 3), (9 * HOUR, 4)] {
            assert_eq!(revision(&backups, at, 9 * HOUR), Ok(expected), "{at}");
        }
    }

    #[test]
    fn backups_dated_in_the_future_do_not_hide_later_ones() {
        let backups = deltas([10, 20 + 2 * HOUR, 30, 40]);
        assert_eq!(revision(&backups, 35, 50), Ok(3));
        assert_eq!(revision(&backups, 45, 50), Ok(4));
        assert_eq!(revision(&backups, 25, 50), Err(vec![1]), "revision 2 may be before or after");
        let refusal = until(&backups, time(25), time(50)).unwrap_err();
        assert_eq!(refusal.range, (Revision(1), Revision(2)));
        assert!(refusal.step.to_string().contains("set back by at least 1 h 59 min"), "{}", refusal.step);
    }

    #[test]
    fn clock_step_after_the_last_backup_is_detected() {
        assert_eq!(revision(&deltas([10, 15, 20 + 2 * HOUR]), 30, 40), Err(vec![2]));
        assert_eq!(revision(&deltas([10, 15, 20 + 2 * HOUR]), 12, 40), Ok(1));
    }

    #[test]
    fn clock_ahead_on_a_busy_cluster_affects_only_that_period() {
        // One write a minute, and a clock that is two hours ahead from minute 100 to minute 299.
        let offset = |minute| if (100..300).contains(&minute) { 2 * HOUR } else { 0 };
        let backups = deltas((1..=1000).map(|minute| minute * 60 + offset(minute)));
        assert_eq!(revision(&backups, 50 * 60, 1001 * 60), Ok(50));
        assert_eq!(revision(&backups, 310 * 60, 1001 * 60), Ok(310));
        assert_eq!(revision(&backups, 150 * 60, 1001 * 60), Err(vec![149]));
    }

    #[test]
    fn backdated_backup_is_not_mistaken_for_an_early_one() {
        let backups = deltas([0, 10 * HOUR, 10 * HOUR + 60, 8 * HOUR, 11 * HOUR]);
        assert_eq!(revision(&backups, 10 * HOUR + 30, 12 * HOUR), Err(vec![2, 4]));
        assert_eq!(revision(&backups, 11 * HOUR, 12 * HOUR), Ok(5));
    }

    #[test]
    fn drift_affects_only_the_overlapping_timestamps() {
        let backups = deltas((1..=100).chain(80..=200));
        assert_eq!(revision(&backups, 50, 201), Ok(50));
        assert!(revision(&backups, 79, 201).is_err());
        assert_eq!(revision(&backups, 150, 201), Ok(171));
    }

    #[test]
    fn misdated_snapshot_of_unchanged_data_is_not_ambiguous() {
        let mut backups = deltas([10, 20 + 2 * HOUR]);
        let snapshot = Some((SnapshotId(e2d_core::base::id::Digest([1; 32])), 5));
        (backups[1].revision, backups[1].snapshot) = (Revision(1), snapshot);
        assert_eq!(revision(&backups, 30, 40), Ok(1));
    }

    proptest! {
        /// If a clock is ahead or behind for a while, the result is the right revision, or an ambiguity whose range
        /// includes it.
        #[test]
        fn a_wrong_clock_never_gives_a_wrong_revision(
            pauses in prop::collection::vec(1_i64..600, 3..60),
            (first, length) in (any::<prop::sample::Index>(), 1_usize..40),
            offset in prop_oneof![-1_000_000_i64..-1300, 1300_i64..1_000_000],
            asked: prop::sample::Index,
        ) {
            let seconds: Vec<i64> = pauses.iter().scan(0, |sum, pause| { *sum += pause; Some(*sum) }).collect();
            let first = 1 + first.index(seconds.len() - 1);
            let wrong = first..first + length;
            let dated = |(i, second): (usize, &i64)| second + if wrong.contains(&i) { offset } else { 0 };
            let backups = deltas(seconds.iter().enumerate().map(dated));
            let now = seconds[seconds.len() - 1] + 1;
            let at = seconds[0] + i64::try_from(asked.index(usize::try_from(now - seconds[0]).unwrap())).unwrap();
            let right = i64::try_from(seconds.iter().filter(|second| **second <= at).count()).unwrap();
            match until(&backups, time(at), time(now)) {
                Ok(known) => prop_assert_eq!(known.last().map(|last| last.revision.0), Some(right)),
                Err(ambiguity) => prop_assert!((ambiguity.range.0.0..=ambiguity.range.1.0).contains(&right)),
            }
        }
    }
}
