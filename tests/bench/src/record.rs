//! A benchmark's samples, safety checks and verdicts, stored as one JSON file.

use crate::host::Host;
use anyhow::{Result, ensure};
use camino::Utf8Path;
use serde::{Deserialize, Serialize};

/// The goal of the verdict that a failed safety check adds.
const SAFETY_GOAL: &str = "all safety checks pass";

/// The results of one execution of a benchmark.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Record {
    /// The benchmark's ID, such as `T1`.
    pub(crate) name: String,
    /// A description of what was measured and how.
    pub(crate) what: String,
    /// The performance goal.
    pub(crate) goal: String,
    /// The command that reproduces the benchmark.
    pub(crate) command: String,
    /// A description of the data in the clusters.
    pub(crate) data_set: String,
    /// When the benchmark finished.
    pub(crate) at: jiff::Timestamp,
    /// The hardware and software versions.
    pub(crate) host: Host,
    pub(crate) series: Vec<Series>,
    /// Messages of the failed safety checks. Any entry invalidates the timings.
    pub(crate) red: Vec<String>,
    /// A description of the safety checks made in each run.
    pub(crate) checked: String,
    /// One verdict for each part of the goal.
    pub(crate) verdicts: Vec<Verdict>,
    /// e2d's log lines from the slowest run, with the seconds since its start.
    pub(crate) timeline: Vec<String>,
}

/// Samples of one quantity.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Series {
    pub(crate) name: String,
    pub(crate) unit: String,
    /// In run order.
    pub(crate) samples: Vec<Sample>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Sample {
    pub(crate) value: f64,
    /// Anything unusual about this run, or empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) note: String,
}

/// The result for one part of a goal.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Verdict {
    pub(crate) goal: String,
    pub(crate) measured: String,
    pub(crate) met: bool,
}

impl Series {
    pub(crate) fn new(name: &str, unit: &str) -> Self {
        Self { name: name.into(), unit: unit.into(), samples: Vec::new() }
    }

    /// Adds a sample, rounded to four decimal places.
    pub(crate) fn add(&mut self, value: f64, note: impl Into<String>) {
        self.samples.push(Sample { value: (value * 1e4).round() / 1e4, note: note.into() });
    }

    pub(crate) fn newest_is_largest(&self) -> bool {
        self.samples.last().is_some_and(|newest| self.samples.iter().all(|sample| sample.value <= newest.value))
    }

    /// Returns the latest sample, or 0 if there is none.
    pub(crate) fn latest(&self) -> f64 {
        self.samples.last().map_or(0.0, |sample| sample.value)
    }

    /// Returns this median divided by that of `baseline`.
    pub(crate) fn ratio_to(&self, baseline: &Self) -> Option<f64> {
        Some(self.median()? / baseline.median()?)
    }

    pub(crate) fn median(&self) -> Option<f64> {
        let sorted = self.sorted();
        let half = sorted.len() / 2;
        let upper = *sorted.get(half)?;
        Some(if sorted.len().is_multiple_of(2) { f64::midpoint(sorted[half - 1], upper) } else { upper })
    }

    /// Returns the value that nine samples of ten do not exceed.
    pub(crate) fn p90(&self) -> Option<f64> {
        self.percentile(90)
    }

    /// Returns the nearest-rank 95th percentile, which is the maximum if there are fewer than 20 samples.
    pub(crate) fn p95(&self) -> Option<f64> {
        self.percentile(95)
    }

    /// Returns the nearest-rank 99th percentile, which is the maximum if there are fewer than 100 samples.
    pub(crate) fn p99(&self) -> Option<f64> {
        self.percentile(99)
    }

    fn percentile(&self, percent: usize) -> Option<f64> {
        let sorted = self.sorted();
        let rank = (sorted.len() * percent).div_ceil(100);
        sorted.get(rank.checked_sub(1)?).copied()
    }

    /// Returns the largest sample, or the smallest of a rate.
    pub(crate) fn worst(&self) -> Option<f64> {
        let sorted = self.sorted();
        let is_rate = self.unit.ends_with("/s");
        if is_rate { sorted.first().copied() } else { sorted.last().copied() }
    }

    fn sorted(&self) -> Vec<f64> {
        let mut values: Vec<f64> = self.samples.iter().map(|sample| sample.value).collect();
        values.sort_by(f64::total_cmp);
        values
    }
}

impl Verdict {
    /// Compares a measurement with its upper bound. A missing measurement does not meet the goal.
    pub(crate) fn at_most(goal: &str, measured: Option<f64>, bound: f64, unit: &str) -> Self {
        Self {
            goal: goal.into(),
            measured: measured.map_or("not measured".into(), |value| format!("{} {unit}", format_number(value))),
            met: measured.is_some_and(|value| value <= bound),
        }
    }
}

/// Formats a number with about three significant figures.
pub(crate) fn format_number(value: f64) -> String {
    match value.abs() {
        0.0..10.0 => format!("{value:.2}"),
        10.0..100.0 => format!("{value:.1}"),
        _ => format!("{value:.0}"),
    }
}

impl Record {
    /// Returns whether every goal was met and every safety check passed.
    pub(crate) fn passed(&self) -> bool {
        self.red.is_empty() && self.verdicts.iter().all(|verdict| verdict.met)
    }

    /// Adds a verdict that lists the failed safety checks, if there are any.
    pub(crate) fn judge_safety(&mut self) {
        self.verdicts.retain(|verdict| verdict.goal != SAFETY_GOAL);
        if !self.red.is_empty() {
            self.verdicts.push(Verdict { goal: SAFETY_GOAL.into(), measured: self.red.join("; "), met: false });
        }
    }

    /// Completes the results of one case with the others of an earlier record. Each result starts with its case's name.
    pub(crate) fn keep_other_cases(&mut self, mut earlier: Self, case: &str) -> Result<()> {
        let setup = |host: &Host| [&host.e2d, &host.etcd, &host.processor, &host.kernel].map(String::clone);
        ensure!(
            setup(&earlier.host) == setup(&self.host),
            "the recorded cases are of another build or machine ({}); run all cases",
            setup(&earlier.host).join("; ")
        );

        earlier.series.retain(|series| !series.name.starts_with(case));
        earlier.verdicts.retain(|verdict| !verdict.goal.starts_with(case));
        earlier.red.retain(|failure| !failure.starts_with(case));

        self.series.splice(..0, earlier.series);
        self.verdicts.splice(..0, earlier.verdicts);
        self.red.splice(..0, earlier.red);
        self.judge_safety();
        Ok(())
    }

    pub(crate) fn read(path: &Utf8Path) -> Result<Self> {
        Ok(serde_json::from_slice(&fs_err::read(path)?)?)
    }

    pub(crate) fn write(&self, path: &Utf8Path) -> Result<()> {
        Ok(fs_err::write(path, serde_json::to_string_pretty(self)? + "\n")?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn series(values: &[f64]) -> Series {
        let mut series = Series::new("x", "s");
        for value in values {
            series.add(*value, "");
        }
        series
    }

    #[test]
    fn percentiles_use_the_nearest_rank() {
        let hundred: Vec<f64> = (1..=100).rev().map(f64::from).collect();
        assert_eq!(series(&hundred).p95(), Some(95.0));
        assert_eq!(series(&hundred).p99(), Some(99.0));
        assert_eq!(series(&hundred[..20]).p95(), Some(99.0));
        assert_eq!(series(&[1.0, 3.0, 2.0]).p95(), Some(3.0));
        assert_eq!(series(&[]).p95(), None);
    }

    #[test]
    fn median_of_an_even_count_averages_the_middle_samples() {
        assert_eq!(series(&[4.0, 1.0]).median(), Some(2.5));
        assert_eq!(series(&[9.0, 1.0, 2.0]).median(), Some(2.0));
        assert_eq!(series(&[]).median(), None);
    }

    #[test]
    fn worst_rate_is_the_lowest() {
        let times = series(&[2.0, 1.0, 3.0]);
        assert_eq!(times.worst(), Some(3.0));

        let rates = Series { unit: "puts/s".into(), ..times };
        assert_eq!(rates.worst(), Some(1.0));
    }

    #[test]
    fn missing_measurement_does_not_meet_the_goal() {
        assert!(!Verdict::at_most("fast", None, 1.0, "s").met);
        assert!(Verdict::at_most("fast", Some(1.0), 1.0, "s").met);
        assert!(!Verdict::at_most("fast", Some(1.01), 1.0, "s").met);
    }
}
