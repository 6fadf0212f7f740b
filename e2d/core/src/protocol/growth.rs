//! Forecasts when a database will reach its quota.
//!
//! Usage rises with writes and falls with each compaction, so the forecast takes each hour's minimum and compares the
//! later half of those hours with the earlier half.

use crate::base::time::Moment;
use crate::state::node_state::DatabaseSize;
use std::collections::VecDeque;
use std::time::Duration;

const HOUR: Duration = Duration::from_hours(1);
/// The number of hourly samples to keep: one week, so that each weekday counts once.
const MAX_SAMPLES: usize = 7 * 24;
/// The number of hourly samples that a forecast needs.
const MIN_SAMPLES: usize = 6;
/// Maximum forecast horizon.
const HORIZON: Duration = Duration::from_hours(24 * 365);

/// The minimum in-use size of a database in each recent hour.
#[derive(Clone, Debug, Default)]
pub struct Growth {
    hours: VecDeque<(Moment, u64)>,
}

impl Growth {
    /// Records the current in-use size. Returns whether this completes an hourly sample.
    pub fn record(&mut self, now: Moment, used_bytes: u64) -> bool {
        if let Some((_, lowest)) = self.hours.back_mut().filter(|(since, _)| now.since(*since) < HOUR) {
            *lowest = used_bytes.min(*lowest);
            return false;
        }
        self.hours.push_back((now, used_bytes));
        if self.hours.len() > MAX_SAMPLES + 1 {
            self.hours.pop_front();
        }
        self.hours.len() > 1
    }

    /// Returns the time until the database reaches its quota at the current growth rate. Returns `None` if there are
    /// too few samples, no quota or no growth, or if the result is beyond the forecast horizon.
    #[must_use]
    pub fn time_left(&self, space: DatabaseSize) -> Option<Duration> {
        // The latest sample is still incomplete.
        let half = self.hours.len().saturating_sub(1) / 2;
        if half < MIN_SAMPLES / 2 || space.quota_bytes == 0 {
            return None;
        }
        let sum = |from: usize| {
            let hours = self.hours.iter().skip(from).take(half);
            hours.fold((0u128, 0u128), |(at, used), hour| (at + u128::from(hour.0.0), used + u128::from(hour.1)))
        };
        let (earlier, later) = (sum(0), sum(half));
        let (micros, grown) = (later.0.checked_sub(earlier.0)?, later.1.checked_sub(earlier.1)?);
        let free = u128::from(space.quota_bytes.saturating_sub(space.used_bytes));
        let left = Duration::from_micros(u64::try_from((free * micros).checked_div(grown)?).ok()?);
        (left <= HORIZON).then_some(left)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GB: u64 = 1_000_000_000;

    /// Simulates a 1 GB database that grows by `per_hour` bytes an hour. It also accumulates 100 MB of history each
    /// hour, which is then compacted.
    fn simulate(hours: u64, per_hour: i64) -> (Growth, DatabaseSize) {
        let mut growth = Growth::default();
        let mut used_bytes = 0;
        for minute in 0..=hours * 60 {
            let lasting = GB.saturating_add_signed(per_hour * minute.cast_signed() / 60);
            used_bytes = lasting + minute % 60 * 100_000_000 / 60;
            growth.record(Moment::default() + Duration::from_mins(minute), used_bytes);
        }
        (growth, DatabaseSize { file_bytes: 2 * GB, used_bytes, quota_bytes: 8 * GB })
    }

    fn days_left(hours: u64, per_hour: i64) -> Option<u64> {
        let (growth, space) = simulate(hours, per_hour);
        growth.time_left(space).map(|left| left.as_secs() / 86_400)
    }

    #[test]
    fn forecast_follows_the_growth_rate() {
        // 7 GB are free at the start. The first case grows by 10 MB an hour, and has already used two days' worth.
        assert_eq!(days_left(48, 10_000_000), Some(27));
        assert_eq!(days_left(24 * 30, 1_000_000), Some(261));
    }

    #[test]
    fn no_forecast_without_enough_samples_growth_or_quota() {
        assert_eq!(days_left(5, 10_000_000), None, "too few samples");
        assert_eq!(days_left(48, 0), None, "history that is compacted is not growth");
        assert_eq!(days_left(48, -10_000_000), None, "the database is shrinking");
        assert_eq!(days_left(48, 10_000), None, "beyond the forecast horizon");
        let (growth, space) = simulate(48, 10_000_000);
        assert_eq!(growth.time_left(DatabaseSize { quota_bytes: 0, ..space }), None, "without a quota");
        assert_eq!(
            growth.time_left(DatabaseSize { used_bytes: 9 * GB, ..space }),
            Some(Duration::ZERO),
            "the quota is already exceeded"
        );
    }

    #[test]
    fn sample_count_is_bounded() {
        let (growth, _) = simulate(24 * 90, 1);
        assert_eq!(growth.hours.len(), MAX_SAMPLES + 1);
    }
}
