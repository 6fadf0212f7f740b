//! Keeps a clock that has jumped ahead from expiring backups.
//!
//! A long gap between snapshots is either a period without writes or a clock error. Unless this process has seen that
//! time pass on its monotonic clock, the gap does not count towards the age of older backups until a day after it
//! ended. That leaves a day to correct the clock, and delays pruning by a day after a long shutdown.

use jiff::{SignedDuration, Timestamp};
use std::time::Duration;
use tokio::time::Instant;

/// For this long after a gap between snapshots ends, the gap does not count towards the age of older backups.
const GRACE: SignedDuration = SignedDuration::from_hours(24);
/// A gap between snapshots of up to this length, or up to two snapshot intervals, always counts towards the age of
/// backups.
const USUAL_GAP: SignedDuration = SignedDuration::from_hours(1);
/// If the wall clock and the monotonic clock drift apart by more than this, the wall clock counts as stepped.
const STEP: SignedDuration = SignedDuration::from_mins(1);

/// The time since which the wall clock has kept pace with the monotonic one.
#[derive(Debug, Default)]
pub(super) struct SteadyClock(Option<(Timestamp, Instant)>);

impl SteadyClock {
    /// Returns `now`, minus the recent gaps between the `snapshots` timestamps that may be clock errors.
    pub(super) fn discount(&mut self, snapshots: Vec<Timestamp>, now: Timestamp, interval: Duration) -> Timestamp {
        let is_steady = |(wall, monotonic): &(Timestamp, Instant)| {
            now.duration_since(*wall).saturating_sub(signed(monotonic.elapsed())).abs() <= STEP
        };
        let (since, _) = *self.0.insert(self.0.filter(is_steady).unwrap_or_else(|| (now, Instant::now())));
        let mut times: Vec<Timestamp> = snapshots.into_iter().filter(|time| *time < since).chain([since]).collect();
        times.sort_unstable();
        let usual = signed(interval.saturating_mul(2)).max(USUAL_GAP);
        let recent = times.iter().zip(&times[1..]).filter(|(_, end)| now.duration_since(**end) < GRACE);
        let gaps = recent.map(|(start, end)| end.duration_since(*start)).filter(|gap| *gap > usual);
        gaps.fold(now, |time, gap| time.checked_sub(gap).unwrap_or(Timestamp::MIN))
    }
}

fn signed(duration: Duration) -> SignedDuration {
    SignedDuration::try_from(duration).unwrap_or(SignedDuration::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const INTERVAL: Duration = Duration::from_hours(1);

    fn hour(hours: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + SignedDuration::from_hours(hours)
    }

    fn discount(clock: &mut SteadyClock, snapshots: &[i64], now: i64) -> Timestamp {
        clock.discount(snapshots.iter().copied().map(hour).collect(), hour(now), INTERVAL)
    }

    #[tokio::test(start_paused = true)]
    async fn idle_time_seen_on_the_monotonic_clock_counts_as_age() {
        let mut clock = SteadyClock::default();
        assert_eq!(discount(&mut clock, &[8, 9], 10), hour(10));
        tokio::time::advance(Duration::from_hours(500)).await;
        assert_eq!(discount(&mut clock, &[8, 9, 509], 510), hour(510));
    }

    #[tokio::test(start_paused = true)]
    async fn clock_jump_counts_as_age_only_after_a_day() {
        let mut clock = SteadyClock::default();
        assert_eq!(discount(&mut clock, &[8, 9], 10), hour(10));
        assert_eq!(discount(&mut clock, &[8, 9], 9000), hour(9));
        tokio::time::advance(Duration::from_hours(2)).await;
        let snapshots = [8, 9, 9000, 9001];
        assert_eq!(discount(&mut clock, &snapshots, 9002), hour(11));
        assert_eq!(discount(&mut SteadyClock::default(), &snapshots, 9002), hour(11), "after a restart");
        tokio::time::advance(Duration::from_hours(22)).await;
        assert_eq!(discount(&mut clock, &snapshots, 9024), hour(9024));
    }

    #[tokio::test(start_paused = true)]
    async fn future_dated_snapshots_do_not_shift_the_retention_time() {
        assert_eq!(discount(&mut SteadyClock::default(), &[8, 9, 9000], 10), hour(10));
    }
}
