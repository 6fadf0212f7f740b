//! Decides when a backlog is too large, when it has to be measured, and when a burst of writes is over.

use super::growth::{MAX_REVISION_BYTES, Sample, revisions_between};
use e2d_core::base::id::Revision;
use std::num::NonZeroU64;
use std::time::Duration;

/// Writes of more bytes a second than this are a burst, such as an import.
const BURST_RATE: u64 = 4 << 20;
/// How long the deltas wait for a burst to end.
const MAX_BURST_WAIT: Duration = Duration::from_mins(1);

/// Raises the limit until a watch has caught up on the writes during the last read of all keys. Starting over takes
/// such a read, so a large and busy database would otherwise never get deltas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Allowance {
    bytes: u64,
}

impl Allowance {
    pub(super) fn after_scan(scan_time: Duration) -> Self {
        Self { bytes: scan_time.as_secs() * BURST_RATE }
    }
}

/// How far a watch is behind etcd.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lag {
    /// The allowance is no longer needed.
    CaughtUp,
    Tolerable,
    TooFar,
}

pub(super) fn lag(backlog_bytes: u64, limit_bytes: NonZeroU64, allowance: Allowance) -> Lag {
    if backlog_bytes > limit_bytes.get().saturating_add(allowance.bytes) {
        Lag::TooFar
    } else if backlog_bytes < limit_bytes.get() / 2 {
        Lag::CaughtUp
    } else {
        Lag::Tolerable
    }
}

/// Returns the most that the changes after a revision can amount to, by their number and the size of the database.
pub(super) fn most_written(after: Revision, now: Sample) -> u64 {
    revisions_between(after, now.revision).saturating_mul(MAX_REVISION_BYTES).min(now.used_bytes)
}

/// Returns by how much the database may have grown since revision `after`.
pub(super) fn most_growth(newest_snapshot: Option<Sample>, after: Revision, now: Sample) -> u64 {
    match newest_snapshot {
        // The deltas start with the epoch's first snapshot, which has just begun.
        None => 0,
        Some(snapshot) if snapshot.revision > after => now.used_bytes,
        Some(snapshot) => now.used_bytes.saturating_sub(snapshot.used_bytes),
    }
}

/// `last_second_bytes` is unknown until a second has passed.
pub(super) fn waits_for_burst(waited: Duration, last_second_bytes: Option<u64>) -> bool {
    let may_be_in_burst = last_second_bytes.is_none_or(|bytes| bytes > BURST_RATE);
    may_be_in_burst && waited < MAX_BURST_WAIT
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;
    const LIMIT: NonZeroU64 = NonZeroU64::new(128 * MIB).unwrap();

    fn sample(revision: i64, used_mib: u64) -> Sample {
        Sample { revision: Revision(revision), used_bytes: used_mib * MIB }
    }

    #[test]
    fn a_long_scan_raises_the_limit_but_not_what_counts_as_caught_up() {
        // The seconds of the last scan, the backlog in MiB, and the result.
        let cases = [
            (0, 63, Lag::CaughtUp),
            (0, 64, Lag::Tolerable),
            (0, 128, Lag::Tolerable),
            (0, 129, Lag::TooFar),
            (100, 63, Lag::CaughtUp),
            (100, 64, Lag::Tolerable),
            (100, 528, Lag::Tolerable),
            (100, 529, Lag::TooFar),
        ];

        for (scan_seconds, backlog_mib, expected) in cases {
            let allowance = Allowance::after_scan(Duration::from_secs(scan_seconds));
            let found = lag(backlog_mib * MIB, LIMIT, allowance);
            assert_eq!(found, expected, "{backlog_mib} MiB after a scan of {scan_seconds} s");
        }
    }

    #[test]
    fn the_largest_limit_is_never_exceeded() {
        let allowance = Allowance::after_scan(Duration::from_secs(1));

        assert_eq!(lag(u64::MAX, NonZeroU64::MAX, allowance), Lag::Tolerable);
    }

    #[test]
    fn few_revisions_or_a_small_database_bound_the_backlog() {
        assert_eq!(most_written(Revision(990), sample(1000, 4000)), 10 * MAX_REVISION_BYTES);
        assert_eq!(most_written(Revision(0), sample(1000, 50)), 50 * MIB);
        assert_eq!(most_written(Revision(2000), sample(1000, 50)), 0);
    }

    #[test]
    fn only_a_snapshot_from_before_the_backlog_bounds_its_growth() {
        let (after, now) = (Revision(500), sample(1000, 900));
        // The newest snapshot, and the most growth in MiB.
        let cases =
            [(None, 0), (Some(sample(500, 800)), 100), (Some(sample(400, 950)), 0), (Some(sample(501, 800)), 900)];

        for (snapshot, expected_mib) in cases {
            assert_eq!(most_growth(snapshot, after, now), expected_mib * MIB, "{snapshot:?}");
        }
    }

    #[test]
    fn the_deltas_wait_until_a_burst_ends_or_has_lasted_a_minute() {
        // The seconds waited, the bytes of the last second, and whether to keep waiting.
        let cases = [
            (0, None, true),
            (1, Some(BURST_RATE + 1), true),
            (1, Some(BURST_RATE), false),
            (59, Some(u64::MAX), true),
            (60, Some(u64::MAX), false),
        ];

        for (seconds, bytes, expected) in cases {
            assert_eq!(waits_for_burst(Duration::from_secs(seconds), bytes), expected, "{bytes:?} after {seconds} s");
        }
    }
}
