//! Sums the checksums of etcd's changes, which a standby compares with the writer's after each renewal of the lease.
//!
//! etcd sends a watch that is behind 1,000 revisions at a time. For each such batch it decodes all later changes too,
//! and applies no write meanwhile. Under a high write rate, a standby therefore reads ahead in short strides.

use super::continuity::changes::{checksum, records};
use e2d_agent::Checksum;
use e2d_core::base::id::Revision;
use e2d_etcd::client::{CallError, Client};
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::watch;

/// How long etcd may take to send a change that it has.
const WATCH_TIMEOUT: Duration = Duration::from_secs(30);
/// `watchBatchMaxRevs` in etcd's `mvcc` package.
const STRIDE: i64 = 1000;
/// Limits the read-ahead to 4 MiB while the writer reports no progress.
const MAX_REVISIONS: usize = 128 << 10;

pub(super) struct ChangeSums {
    client: Client,
    /// `None` while no comparison is expected.
    ahead: Mutex<Option<ReadAhead>>,
}

/// The checksum of each revision after `base`, without a gap.
#[derive(Default)]
struct ReadAhead {
    base: Revision,
    checksums: VecDeque<(Revision, Checksum)>,
}

impl ChangeSums {
    pub(super) fn new(client: Client) -> Self {
        Self { client, ahead: Mutex::new(None) }
    }

    /// Returns the checksum of the changes in `after + 1 ..= until`, or `None` if the watch stalls. The changes after
    /// `until` are then read ahead.
    pub(super) async fn sum(&self, after: Revision, until: Revision) -> Result<Option<Checksum>, CallError> {
        let (mut sum, summed) = self.ahead().get_or_insert_default().take(after, until);
        let is_complete = self.read(summed, until, |_, _, checksum| sum += checksum).await?;
        Ok(is_complete.then_some(sum))
    }

    /// Reads ahead for a comparison of the changes after a revision.
    pub(super) fn start_after(&self, revision: Revision) {
        self.ahead().get_or_insert_default().take(revision, revision);
    }

    pub(super) fn stop(&self) {
        *self.ahead() = None;
    }

    /// Reads ahead whenever etcd's revision is a stride further. Runs until the sender is dropped.
    pub(super) async fn follow(self: Arc<Self>, mut revisions: watch::Receiver<Revision>) {
        while revisions.changed().await.is_ok() {
            let current = *revisions.borrow_and_update();
            let Some((after, until)) = self.ahead().as_ref().and_then(|ahead| ahead.next_stride(current)) else {
                continue;
            };

            let keep = |previous, revision, checksum| {
                if let Some(ahead) = self.ahead().as_mut() {
                    ahead.push(previous, revision, checksum);
                }
            };
            // The next comparison reads these changes itself, and reports an error.
            if !self.read(after, until, keep).await.unwrap_or(false) {
                self.stop();
            }
        }
    }

    /// Calls `each` with the predecessor, number and checksum of each revision in `after + 1 ..= until`. Returns `false`
    /// if the watch stalls.
    async fn read(
        &self,
        after: Revision,
        until: Revision,
        mut each: impl FnMut(Revision, Revision, Checksum),
    ) -> Result<bool, CallError> {
        if until <= after {
            return Ok(true);
        }

        // Some releases omit a deletion at the first revision of a watch, if that is the compacted one.
        let mut watch = self.client.follow(after).await?;
        let mut previous = after;
        while previous < until {
            let Ok(changes) = tokio::time::timeout(WATCH_TIMEOUT, watch.next()).await else { return Ok(false) };
            let changes = changes?;
            let revision = changes.first().map(|change| change.revision);
            let Some(revision) = revision.filter(|revision| *revision > previous) else { continue };

            let mut sum = Checksum::default();
            records(changes).for_each(|record| sum += checksum(&record));
            each(previous, revision, sum);
            previous = revision;
        }
        Ok(true)
    }

    fn ahead(&self) -> MutexGuard<'_, Option<ReadAhead>> {
        self.ahead.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ReadAhead {
    fn last(&self) -> Revision {
        self.checksums.back().map_or(self.base, |(revision, _)| *revision)
    }

    /// Returns the range to read next, if it is worth a watch.
    fn next_stride(&self, current: Revision) -> Option<(Revision, Revision)> {
        let room = i64::try_from(MAX_REVISIONS.saturating_sub(self.checksums.len())).ok()?;
        let length = (current.0 - self.last().0).min(room);
        (length >= STRIDE).then(|| (self.last(), Revision(self.last().0 + length)))
    }

    /// Ignores a revision that a comparison has overtaken.
    fn push(&mut self, previous: Revision, revision: Revision, checksum: Checksum) {
        if previous == self.last() {
            self.checksums.push_back((revision, checksum));
        }
    }

    /// Removes the revisions up to `until`. Returns the checksum of those that directly follow `after`, and the last.
    fn take(&mut self, after: Revision, until: Revision) -> (Checksum, Revision) {
        let has_start = self.base <= after;
        let mut sum = Checksum::default();
        let mut summed = after;

        while let Some((revision, checksum)) = self.checksums.pop_front_if(|(revision, _)| *revision <= until) {
            if has_start && revision > after {
                sum += checksum;
                summed = revision;
            }
        }

        self.base = self.base.max(until);
        (sum, summed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::ops::RangeInclusive;

    fn sum_of(revisions: RangeInclusive<i64>) -> Checksum {
        let mut sum = Checksum::default();
        revisions.for_each(|revision| sum += Checksum::of(&revision.to_le_bytes(), b""));
        sum
    }

    fn read_ahead(revisions: RangeInclusive<i64>) -> ReadAhead {
        let mut ahead = ReadAhead { base: Revision(revisions.start() - 1), ..ReadAhead::default() };
        for revision in revisions {
            ahead.push(Revision(revision - 1), Revision(revision), sum_of(revision..=revision));
        }
        ahead
    }

    #[test]
    fn a_comparison_gets_only_the_revisions_that_continue_its_start() {
        for (case, after, until, summed) in [
            ("a part", 10, 15, 15),
            ("a later part", 12, 15, 15),
            ("more than was read", 10, 30, 20),
            ("an earlier start", 9, 15, 9),
            ("a later start", 25, 30, 25),
        ] {
            let taken = read_ahead(11..=20).take(Revision(after), Revision(until));
            assert_eq!(taken, (sum_of(after + 1..=summed), Revision(summed)), "{case}");
        }
    }

    #[test]
    fn a_repeated_comparison_reads_its_changes_again() {
        let mut ahead = read_ahead(11..=20);
        ahead.take(Revision(10), Revision(15));

        assert_eq!(ahead.take(Revision(10), Revision(18)), (Checksum::default(), Revision(10)));
        assert_eq!(ahead.take(Revision(18), Revision(20)), (sum_of(19..=20), Revision(20)));
    }

    #[test]
    fn a_stride_that_a_comparison_overtook_continues_after_it() {
        let mut ahead = read_ahead(11..=20);
        ahead.take(Revision(10), Revision(25));

        for revision in 21..=30 {
            ahead.push(Revision(revision - 1), Revision(revision), sum_of(revision..=revision));
        }
        assert_eq!(ahead.take(Revision(25), Revision(30)), (sum_of(26..=30), Revision(30)));
    }

    #[test]
    fn strides_are_neither_short_nor_unbounded() {
        let ahead = read_ahead(1..=10);
        let limit = Revision(i64::try_from(MAX_REVISIONS).unwrap());

        assert_eq!(ahead.next_stride(Revision(1009)), None);
        assert_eq!(ahead.next_stride(Revision(1010)), Some((Revision(10), Revision(1010))));
        assert_eq!(ahead.next_stride(Revision(1 << 40)), Some((Revision(10), limit)));
    }
}
