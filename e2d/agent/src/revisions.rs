//! When etcd had reached which revision, on one connection.
//!
//! A revision never decreases, so a writer that later reports a lower one reads another etcd (S30).

use e2d_core::base::id::Revision;
use e2d_core::base::time::Moment;
use e2d_core::observe::Seen;
use std::time::Duration;

/// The samples of a busy etcd cover five minutes, which is longer than a writer's report takes to arrive.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(5);
const MAX_SAMPLES: usize = 60;

/// The first poll and the recent ones, oldest first, each with the time at which it ended.
#[derive(Clone, Debug, Default)]
pub(crate) struct Revisions(Vec<Seen<Revision>>);

impl Revisions {
    pub(crate) fn record(&mut self, revision: Revision, now: Moment) {
        let is_due = self.0.last().is_none_or(|last| revision > last.value && now.since(last.at) >= SAMPLE_INTERVAL);
        if !is_due {
            return;
        }

        if self.0.len() == MAX_SAMPLES {
            self.0.remove(1);
        }
        self.0.push(Seen { value: revision, at: now });
    }

    /// Returns the revision of the first poll. Only later revisions of a copy can differ from the original's.
    pub(crate) fn first(&self) -> Option<Revision> {
        self.0.first().map(|seen| seen.value)
    }

    /// Returns a revision that etcd had reached before this time.
    pub(crate) fn before(&self, time: Moment) -> Option<Revision> {
        self.0.iter().rfind(|seen| seen.at < time).map(|seen| seen.value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> Moment {
        Moment(0) + Duration::from_secs(seconds)
    }

    #[test]
    fn a_busy_etcd_keeps_its_first_and_its_recent_revisions() {
        let mut revisions = Revisions::default();
        for second in 1..=1001_u64 {
            revisions.record(Revision(second.cast_signed()), at(second));
        }

        assert_eq!(revisions.first(), Some(Revision(1)));
        assert_eq!(revisions.before(at(1)), None);
        assert_eq!(revisions.before(at(900)), Some(Revision(896)));
        assert_eq!(revisions.0.len(), MAX_SAMPLES);
    }
}
