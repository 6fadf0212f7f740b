//! Lays out the puts and deletes on the time axis of the restorable range. Pure.

use super::activity::Counts;
use crate::status::text::duration;
use jiff::Timestamp;
use serde::Serialize;

const MAX_BARS: i64 = 120;
/// In SVG units. One horizontal unit is a second.
const HEIGHT: u64 = 40;
/// The longest time without changes that is always drawn to scale at the start of the axis.
const MAX_LEAD_SECONDS: i64 = 3600;

#[derive(Debug, Serialize)]
pub(super) struct Chart {
    /// Where the scale begins, if the older part of the range is compressed.
    axis_break: Option<String>,
    width: i64,
    bar_width: i64,
    /// Where the time begins that has not been counted yet.
    counted_width: i64,
    /// The time that one bar covers.
    step: String,
    puts: Series,
    deletes: Series,
}

/// Each series has its own scale, so that a mass delete stands out among many more puts.
#[derive(Debug, Serialize)]
struct Series {
    total: u64,
    peak: Option<Bar>,
    bars: Vec<Bar>,
}

#[derive(Clone, Debug, Serialize)]
struct Bar {
    x: i64,
    height: u64,
    count: u64,
    /// A restorable time just before the bar's changes, in the format of `--at` and `--since`.
    after: String,
}

impl Chart {
    /// Groups the puts and deletes per second into the bars of a chart from `earliest` to `latest`. `read_at` is when
    /// they were counted. All times are Unix seconds, and one horizontal unit is a second.
    ///
    /// Returns `None` if nothing changed in the range.
    pub(super) fn of(counts: &Counts, earliest: i64, latest: i64, read_at: i64) -> Option<Self> {
        // A delta's time is rounded up, so the newest ones can be dated after the end of the range.
        let last_change = *counts.keys().next_back()?;
        let latest = latest.max(last_change);
        let read_at = read_at.max(last_change);

        let first_change = *counts.keys().find(|second| (earliest..=latest).contains(*second))?;
        let time = |second: i64| Timestamp::from_second(second.max(earliest)).unwrap_or_default().to_string();

        // Cut a long empty start off the axis. By default, snapshots are kept for a year and deltas for a day, so all
        // changes would otherwise share one bar.
        let has_break = first_change - earliest > (latest - first_change).max(MAX_LEAD_SECONDS);
        let start = if has_break { first_change } else { earliest };
        let step = (latest - start) / MAX_BARS + 1;

        // `kind` is an index into each second's counts: 0 for puts, 1 for deletes.
        let series = |kind: usize| {
            let mut bars: Vec<Bar> = Vec::new();
            for (second, counts) in counts.range(start..=latest).filter(|(_, counts)| counts[kind] > 0) {
                let x = (second - start) / step * step;
                match bars.last_mut() {
                    Some(bar) if bar.x == x => bar.count += counts[kind],
                    _ => bars.push(Bar { x, height: 0, count: counts[kind], after: time(second - 1) }),
                }
            }
            Series::scaled(bars)
        };

        Some(Self {
            axis_break: has_break.then(|| time(start)),
            width: latest + 1 - start,
            bar_width: step,
            counted_width: read_at.clamp(start, latest) + 1 - start,
            step: duration(step as u64),
            puts: series(0),
            deletes: series(1),
        })
    }
}

impl Series {
    fn scaled(mut bars: Vec<Bar>) -> Self {
        let peak = bars.iter().max_by_key(|bar| bar.count).cloned();
        for bar in &mut bars {
            bar.height = (bar.count * HEIGHT).div_ceil(peak.as_ref().map_or(1, |peak| peak.count));
        }
        Self { total: bars.iter().map(|bar| bar.count).sum(), peak, bars }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mass_delete_is_the_tallest_bar_of_a_busy_day_after_a_year_of_snapshots() {
        let mut counts: Counts = (1..=86_400).map(|second| (second, [5, u64::from(second % 60 == 0)])).collect();
        counts.insert(43_201, [5, 900]);

        let Chart { puts, deletes, axis_break, .. } = Chart::of(&counts, -365 * 86_400, 86_400, 86_400).unwrap();
        assert_eq!(axis_break.as_deref(), Some("1970-01-01T00:00:01Z"));
        assert_eq!((puts.total, deletes.total), (432_000, 2340));
        let tall: Vec<_> =
            deletes.bars.iter().filter(|bar| bar.height > 1).map(|bar| (bar.height, bar.after.as_str())).collect();
        assert_eq!(tall, [(HEIGHT, "1970-01-01T12:00:00Z")]);
    }

    #[test]
    fn the_changes_of_the_current_second_are_counted() {
        let counts = Counts::from([(199, [2, 0]), (200, [2, 1])]);

        let chart = Chart::of(&counts, 100, 199, 199).unwrap();
        assert_eq!((chart.puts.total, chart.deletes.total), (4, 1));
        assert_eq!(chart.counted_width, chart.width);
    }

    #[test]
    fn the_axis_is_the_restorable_range() {
        let counts = Counts::from([(175, [1, 0])]);
        let chart = Chart::of(&counts, 100, 199, 189).unwrap();
        assert_eq!((chart.width, chart.puts.bars[0].x, chart.counted_width), (100, 75, 90));
        assert!(chart.axis_break.is_none() && Chart::of(&counts, 176, 175, 189).is_none());
    }
}
