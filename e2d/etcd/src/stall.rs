//! Distinguishes a hung etcd from one that is slow, partitioned or defragmenting.
//!
//! An etcd that serves no reads is *blocked* if its metrics endpoint does not respond or it does not apply committed
//! entries. A partitioned etcd does both, so it is not blocked. Time spent blocked counts as a stall unless the process
//! is reading its disk, waiting for I/O, stopped by a signal, defragmenting, or using no more CPU time than its
//! database size explains.

use crate::scrape::Metrics;
use camino::Utf8Path;
use e2d_core::base::time::Moment;
use std::time::Duration;

/// The minimum interval between process samples. Each sample adds at most this much to the stall time.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);
/// The CPU time that a blocked etcd may use before it counts as stalled, in `/proc`'s ticks of 10 ms.
const BASE_TICKS: u64 = 1_000;
/// Additional CPU ticks allowed per MiB of database: two minutes per GiB.
const TICKS_PER_MIB: u64 = 12;

/// The activity of the etcd process at one moment, read from `/proc` and the data directory.
#[derive(Clone, Debug, Default)]
struct Sample {
    cpu_ticks: u64,
    read_bytes: u64,
    log_bytes: u64,
    database_bytes: u64,
    /// The `/proc` state letter of each thread, such as `R` for running or `D` for waiting on I/O.
    threads: String,
    defragments: bool,
}

/// Measures for how long one etcd process has been stalled.
#[derive(Debug, Default)]
pub struct Stall {
    pid: i32,
    applied: Option<u64>,
    last: Option<(Moment, Sample)>,
    cpu_ticks: u64,
    stalled: Duration,
}

impl Stall {
    /// Updates the stall time from one poll of etcd, and returns the duration of the current stall.
    pub fn poll(
        &mut self,
        pid: i32,
        data_dir: &Utf8Path,
        now: Moment,
        serves: bool,
        metrics: Option<&Metrics>,
    ) -> Duration {
        if pid != self.pid {
            *self = Self { pid, ..Self::default() };
        }
        self.update(now, serves, metrics, || sample(pid, data_dir))
    }

    fn update(
        &mut self,
        now: Moment,
        serves: bool,
        metrics: Option<&Metrics>,
        sample: impl FnOnce() -> Option<Sample>,
    ) -> Duration {
        let is_blocked = metrics.is_none_or(|of| of.applied == self.applied && of.committed > of.applied);
        if serves || !is_blocked {
            let applied = metrics.map_or(self.applied, |metrics| metrics.applied);
            *self = Self { pid: self.pid, applied, ..Self::default() };
        } else if self.last.as_ref().is_none_or(|(at, _)| now.since(*at) >= SAMPLE_INTERVAL)
            && let Some(sample) = sample()
            && let Some((_, before)) = self.last.replace((now, sample.clone()))
        {
            self.count(&before, &sample);
        }
        self.stalled
    }

    fn count(&mut self, before: &Sample, now: &Sample) {
        // Before its metrics are available, a starting etcd shows progress by logging each peer that timed out.
        let is_starting = self.applied.is_none() && now.log_bytes != before.log_bytes;
        if now.read_bytes != before.read_bytes || now.defragments || is_starting {
            (self.stalled, self.cpu_ticks) = (Duration::ZERO, 0);
            return;
        }
        self.cpu_ticks += now.cpu_ticks.saturating_sub(before.cpu_ticks);
        let budget = BASE_TICKS + (now.database_bytes >> 20) * TICKS_PER_MIB;
        let computes = now.threads.contains('R') && self.cpu_ticks < budget;
        if !computes && !now.threads.contains(['D', 'T', 't']) {
            self.stalled += SAMPLE_INTERVAL;
        }
    }
}

fn sample(pid: i32, data_dir: &Utf8Path) -> Option<Sample> {
    let mut sample = Sample::default();
    for task in std::fs::read_dir(format!("/proc/{pid}/task")).ok()?.flatten() {
        let stat = std::fs::read_to_string(task.path().join("stat")).ok()?;
        // proc_pid_stat(5): after the name come the state, ten other fields, utime and stime.
        let mut fields = stat.rsplit_once(')')?.1.split_whitespace();
        sample.threads.push_str(fields.next()?);
        sample.cpu_ticks += fields.skip(10).take(2).filter_map(|ticks| ticks.parse::<u64>().ok()).sum::<u64>();
    }
    let io = std::fs::read_to_string(format!("/proc/{pid}/io")).unwrap_or_default();
    sample.read_bytes = io.lines().find_map(|line| line.strip_prefix("read_bytes: ")?.parse().ok()).unwrap_or(0);
    let size = |path: &str| data_dir.join(path).metadata().map_or(0, |found| found.len());
    (sample.log_bytes, sample.database_bytes) = (size("e2d/etcd.log"), size("member/snap/db"));
    let mut files = data_dir.join("member/snap").read_dir_utf8().into_iter().flatten().flatten();
    sample.defragments = files.any(|file| file.file_name().starts_with("db.tmp"));
    Some(sample)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates one poll a second for a minute, and returns the measured stall time in seconds.
    fn stalled(metrics: impl Fn(u64) -> Option<Metrics>, sample: impl Fn(u64) -> Sample) -> u64 {
        let mut stall = Stall::default();
        for second in 0..=60 {
            stall.update(Moment(second * 1_000_000), false, metrics(second).as_ref(), || Some(sample(second)));
        }
        stall.stalled.as_secs()
    }

    fn threads(states: &str) -> Sample {
        Sample { threads: states.to_owned(), ..Sample::default() }
    }

    fn raft(applied: u64, committed: u64) -> Metrics {
        Metrics { applied: Some(applied), committed: Some(committed), ..Metrics::default() }
    }

    #[test]
    fn a_deadlock_a_spin_and_a_stuck_apply_loop_are_stalls() {
        assert_eq!(stalled(|_| None, |_| threads("SS")), 60);
        assert_eq!(stalled(|_| None, |n| Sample { cpu_ticks: n * 100, ..threads("SR") }), 51);
        assert_eq!(stalled(|n| Some(raft(5, 6 + n)), |n| Sample { log_bytes: n, ..threads("SS") }), 59);
    }

    #[test]
    fn a_slow_partitioned_or_defragmenting_etcd_is_not_stalled() {
        assert_eq!(stalled(|_| Some(raft(5, 5)), |_| threads("SS")), 0, "partitioned");
        assert_eq!(stalled(|n| Some(raft(n, 999)), |_| threads("SS")), 0, "catching up");
        assert_eq!(stalled(|_| None, |n| Sample { log_bytes: n / 6, ..threads("SS") }), 0, "waiting for peers");
        assert_eq!(stalled(|_| None, |n| Sample { read_bytes: n, ..threads("SS") }), 0, "reading");
        assert_eq!(stalled(|_| None, |_| threads("SD")), 0, "waiting for the disk");
        assert_eq!(stalled(|_| None, |n| Sample { cpu_ticks: n, ..threads("SR") }), 0, "starved of CPU");
        assert_eq!(stalled(|_| None, |_| Sample { defragments: true, ..threads("SS") }), 0, "defragmenting");
        let loading = |n| Sample { cpu_ticks: n * 100, database_bytes: 1 << 30, ..threads("SR") };
        assert_eq!(stalled(|_| None, loading), 0, "indexing a large database");
    }

    #[test]
    fn sample_of_this_process_shows_a_running_thread() {
        let own = sample(std::process::id().cast_signed(), Utf8Path::new("/nonexistent")).unwrap();
        assert!(own.threads.contains('R'), "{own:?}");
    }
}
