//! Estimates how many bytes etcd has written after a revision, from the growth of its database.

use e2d_core::base::id::Revision;
use std::collections::VecDeque;

/// The least that a revision counts for, because a compaction can hide the growth that it caused.
const MIN_REVISION_BYTES: u64 = 256;
/// The most that a revision counts for: etcd's default request limit of 1.5 MiB, and its pages' overhead. The database
/// also grows without writes, while a snapshot keeps freed pages in use.
pub(super) const MAX_REVISION_BYTES: u64 = 2 << 20;
/// Beyond this, the oldest periods are merged.
const MAX_PERIODS: usize = 512;

/// The state of a member's database.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sample {
    pub(super) revision: Revision,
    pub(super) used_bytes: u64,
}

/// What the revisions between two samples added to the database.
#[derive(Clone, Copy, Debug)]
struct Period {
    after: Revision,
    through: Revision,
    bytes: u64,
}

impl Period {
    /// Assumes that the period's revisions have the same size.
    fn bytes_after(&self, revision: Revision) -> u64 {
        let later = u128::from(revisions_between(revision.max(self.after), self.through));
        let all = u128::from(revisions_between(self.after, self.through));
        (u128::from(self.bytes) * later).checked_div(all).unwrap_or_default() as u64
    }
}

#[derive(Debug, Default)]
pub(super) struct Growth {
    /// Consecutive, and ending at `latest`.
    periods: VecDeque<Period>,
    latest: Option<Sample>,
}

impl Growth {
    pub(super) fn observe(&mut self, sample: Sample) {
        let Some(previous) = self.latest.replace(sample) else { return };

        // The member has other data now.
        if sample.revision < previous.revision {
            self.periods.clear();
            return;
        }

        let revisions = revisions_between(previous.revision, sample.revision);
        let growth = sample.used_bytes.saturating_sub(previous.used_bytes);
        let bytes = growth.min(revisions.saturating_mul(MAX_REVISION_BYTES));
        if revisions > 0 {
            self.push(Period { after: previous.revision, through: sample.revision, bytes });
        }
    }

    fn push(&mut self, period: Period) {
        self.periods.push_back(period);

        if self.periods.len() > MAX_PERIODS
            && let Some(oldest) = self.periods.pop_front()
            && let Some(next) = self.periods.front_mut()
        {
            next.after = oldest.after;
            next.bytes += oldest.bytes;
        }
    }

    /// Replaces all samples with a measurement: the revisions from `after` up to `sample` have this many bytes.
    pub(super) fn replace(&mut self, after: Revision, sample: Sample, bytes: u64) {
        self.periods = VecDeque::from([Period { after, through: sample.revision, bytes }]);
        self.latest = Some(sample);
    }

    /// Returns whether the samples reach back to a revision.
    pub(super) fn covers(&self, revision: Revision) -> bool {
        let first = self.periods.front().map(|period| period.after);
        first.or(self.latest.map(|sample| sample.revision)).is_some_and(|first| first <= revision)
    }

    /// Estimates the size of all changes after a revision, up to the latest sample.
    pub(super) fn bytes_after(&self, revision: Revision) -> u64 {
        let revisions = self.latest.map_or(0, |latest| revisions_between(revision, latest.revision));
        let growth: u64 = self.periods.iter().map(|period| period.bytes_after(revision)).sum();
        growth.max(revisions.saturating_mul(MIN_REVISION_BYTES))
    }
}

pub(super) fn revisions_between(after: Revision, through: Revision) -> u64 {
    u64::try_from(through.0.saturating_sub(after.0)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const MIB: u64 = 1 << 20;

    /// Each sample is a revision, and the MiB in use.
    fn growth_of(samples: &[(i64, u64)]) -> Growth {
        let mut growth = Growth::default();
        for &(revision, used_mib) in samples {
            growth.observe(Sample { revision: Revision(revision), used_bytes: used_mib * MIB });
        }
        growth
    }

    #[test]
    fn an_import_counts_only_for_the_revisions_before_its_end() {
        let growth = growth_of(&[(1000, 10), (1400, 410), (1500, 410)]);

        assert_eq!(growth.bytes_after(Revision(1000)), 400 * MIB);
        assert_eq!(growth.bytes_after(Revision(1300)), 100 * MIB);
        assert_eq!(growth.bytes_after(Revision(1400)), 100 * MIN_REVISION_BYTES);
        assert_eq!(growth.bytes_after(Revision(1500)), 0);
    }

    #[test]
    fn a_compaction_does_not_offset_the_growth_of_other_periods() {
        let growth = growth_of(&[(0, 500), (1000, 600), (2000, 100), (3000, 200)]);

        assert_eq!(growth.bytes_after(Revision(0)), 200 * MIB);
    }

    #[test]
    fn growth_without_writes_is_no_backlog() {
        let growth = growth_of(&[(7, 100), (7, 500), (8, 900)]);

        assert_eq!(growth.bytes_after(Revision(7)), MAX_REVISION_BYTES);
    }

    #[test]
    fn revisions_before_the_first_sample_count_for_the_minimum() {
        let growth = growth_of(&[(1_000_000, 900)]);

        assert!(!growth.covers(Revision(0)));
        assert_eq!(growth.bytes_after(Revision(0)), 1_000_000 * MIN_REVISION_BYTES);
    }

    #[test]
    fn a_lower_revision_discards_the_earlier_samples() {
        let growth = growth_of(&[(0, 0), (1000, 900), (500, 900)]);

        assert!(!growth.covers(Revision(499)));
        assert_eq!(growth.bytes_after(Revision(500)), 0);
    }

    #[test]
    fn later_samples_add_to_a_measurement() {
        let mut growth = Growth::default();
        growth.replace(Revision(100), Sample { revision: Revision(200), used_bytes: 900 * MIB }, 50 * MIB);

        growth.observe(Sample { revision: Revision(300), used_bytes: 920 * MIB });

        assert!(growth.covers(Revision(100)));
        assert_eq!(growth.bytes_after(Revision(100)), 70 * MIB);
    }

    proptest! {
        #[test]
        fn the_estimate_is_exact_at_the_first_and_each_recent_sample(
            periods in prop::collection::vec((1..500_u64, MIN_REVISION_BYTES..=MAX_REVISION_BYTES), 1..2 * MAX_PERIODS),
        ) {
            let mut samples = vec![Sample { revision: Revision(1), used_bytes: MIB }];
            for (revisions, revision_bytes) in periods {
                let last = samples[samples.len() - 1];
                let revision = Revision(last.revision.0 + revisions.cast_signed());
                samples.push(Sample { revision, used_bytes: last.used_bytes + revisions * revision_bytes });
            }

            let mut growth = Growth::default();
            for sample in &samples {
                growth.observe(*sample);
            }

            let used_bytes = samples[samples.len() - 1].used_bytes;
            let recent = samples.iter().rev().take(MAX_PERIODS).step_by(50);
            for sample in recent.chain(samples.first()) {
                prop_assert_eq!(growth.bytes_after(sample.revision), used_bytes - sample.used_bytes);
            }
            prop_assert!(growth.periods.len() <= MAX_PERIODS);
        }
    }
}
