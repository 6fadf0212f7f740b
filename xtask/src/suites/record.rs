//! The result of a suite on a build.

use super::progress::Progress;
use crate::test::Baseline;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;
use std::time::{SystemTime, UNIX_EPOCH};

#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct Record {
    /// The commit that the build was frozen at. Other commits can have the same build.
    pub(super) commit: String,
    /// The CPU model and the number of cores, on which `seconds` depends.
    #[serde(default)]
    pub(super) cpu: String,
    /// When the run began, in milliseconds since 1970. It orders the runs of different machines.
    #[serde(default)]
    pub(super) started_at: u128,
    /// How many tests the suite has.
    pub(super) tests: u64,
    pub(super) passed: u64,
    /// Each failed test, and anything else that failed the run.
    pub(super) failures: BTreeSet<String>,
    /// The tests that lack a prerequisite, and why. A resumed run can make up for them.
    pub(super) left_out: Vec<String>,
    /// The etcd versions that tests have run without, and why. Only a new run can make up for them.
    pub(super) missing_versions: BTreeSet<String>,
    /// The failures of earlier runs on the same build. A flaky test stays visible after a rerun has passed.
    pub(super) earlier_failures: BTreeSet<String>,
    /// How long the tests ran, without building and installing.
    pub(super) seconds: u64,
    /// Whether the run has ended by itself.
    pub(super) is_finished: bool,
    /// Kept until the host is found unchanged, so that a later run does not take a changed sysctl for the original.
    pub(super) baseline: Option<Baseline>,
}

impl Record {
    /// Returns the record that a new run on the same build starts with. It counts as later than this one, even if
    /// another machine's clock is ahead.
    pub(super) fn for_rerun(self, now: SystemTime) -> Self {
        let now = now.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
        Self {
            started_at: now.max(self.started_at + 1),
            earlier_failures: &self.earlier_failures | &self.failures,
            baseline: self.baseline,
            ..Self::default()
        }
    }

    /// Adds the failures of another run on the same build, so that a pass on one machine hides no failure on another.
    pub(super) fn with_failures_of(mut self, other: &Self) -> Self {
        let other_failures = &other.failures | &other.earlier_failures;
        self.earlier_failures.extend(&other_failures - &self.failures);
        self
    }

    pub(super) fn follow(&mut self, progress: &Progress) {
        self.passed = progress.passed();
        self.failures.extend(progress.failures());
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Passed,
    Failed,
    /// It is still running, was interrupted, or left tests out.
    Incomplete,
    Missing,
}

impl Verdict {
    pub(super) fn of(record: Option<&Record>) -> Self {
        let Some(record) = record else { return Self::Missing };
        let has_run_everything =
            record.is_finished && record.missing_versions.is_empty() && record.passed == record.tests;

        if !record.failures.is_empty() {
            Self::Failed
        } else if has_run_everything {
            Self::Passed
        } else {
            Self::Incomplete
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::Incomplete => "incomplete",
            Self::Missing => "not run",
        })
    }
}

#[cfg(test)]
impl Record {
    pub(super) fn passing() -> Self {
        Self { commit: "ef5e2d80c0ff".into(), tests: 2, passed: 2, seconds: 90, is_finished: true, ..Self::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_suite_passes_only_if_every_test_has_run_and_nothing_failed() {
        let cases = [
            (Record::passing(), Verdict::Passed),
            (Record { passed: 1, ..Record::passing() }, Verdict::Incomplete),
            (Record { is_finished: false, ..Record::passing() }, Verdict::Incomplete),
            (Record { missing_versions: ["etcd 3.7".into()].into(), ..Record::passing() }, Verdict::Incomplete),
            (Record { failures: ["kernel.panic changed".into()].into(), ..Record::passing() }, Verdict::Failed),
            (Record { failures: ["a".into()].into(), is_finished: false, ..Record::passing() }, Verdict::Failed),
        ];

        for (record, verdict) in cases {
            assert_eq!(Verdict::of(Some(&record)), verdict, "{record:?}");
        }
    }

    #[test]
    fn a_rerun_is_later_than_a_run_whose_clock_was_ahead() {
        let ahead = Record { started_at: 5_000, ..Record::passing() };

        assert_eq!(ahead.for_rerun(UNIX_EPOCH).started_at, 5_001);
    }

    #[test]
    fn a_rerun_remembers_every_earlier_failure() {
        let first = Record { failures: ["a".into()].into(), ..Record::passing() };
        let second = Record { failures: ["b".into()].into(), ..first.for_rerun(UNIX_EPOCH) };

        let third = second.for_rerun(UNIX_EPOCH);

        assert_eq!(third.earlier_failures, ["a".into(), "b".into()].into());
        assert_eq!(Verdict::of(Some(&third)), Verdict::Incomplete);
    }
}
