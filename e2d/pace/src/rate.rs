//! Derives a job's speed limit from etcd's latency. Pure.
//!
//! Like a TCP sender that reacts to delay (LEDBAT, RFC 6817), the limit grows while the latency is near the lowest that
//! was seen, and is cut when it rises. It grows slowly after a cut, and faster the longer etcd has coped.

use std::time::Duration;

const MIB: f64 = (1 << 20) as f64;
/// The lowest limit, in bytes a second. A database of 8 GiB then takes nine minutes.
const FLOOR: f64 = 16.0 * MIB;
/// The limit when the first write is seen.
const START: f64 = 32.0 * MIB;
const CUT_FACTOR: f64 = 0.7;
/// A queue needs time to drain, so the slow probes that follow a cut have the same cause.
const CUT_INTERVAL: Duration = Duration::from_millis(200);
/// The relative growth a second is this much after a cut, and gains as much with each second.
const GROWTH: f64 = 0.1;
/// Doubles the limit twice a second.
const MAX_GROWTH: f64 = 1.4;
/// How far the latency may rise above the lowest, at first.
const TOLERANCE: Duration = Duration::from_millis(10);
const TOLERANCE_FACTOR: f64 = 1.25;
/// Without a write for this long, etcd is idle.
const IDLE_AFTER: Duration = Duration::from_secs(5);
/// The time over which the job's throughput is averaged.
const AVERAGING_TIME: Duration = Duration::from_millis(200);

/// A linearizable read, which waits for whatever delays etcd's writes.
#[derive(Clone, Copy, Debug)]
pub enum Probe {
    Answered {
        latency: Duration,
        /// Whether the revision has changed since the previous answer.
        has_writes: bool,
    },
    /// The read has waited this long so far.
    Pending(Duration),
}

#[derive(Debug)]
pub(crate) struct RateLimit {
    /// `None` while etcd is idle.
    bytes_per_second: Option<f64>,
    throughput: f64,
    lowest_latency: Option<Duration>,
    tolerance: Duration,
    since_cut: Duration,
    since_write: Duration,
}

impl Default for RateLimit {
    fn default() -> Self {
        Self {
            bytes_per_second: None,
            throughput: 0.0,
            lowest_latency: None,
            tolerance: TOLERANCE,
            since_cut: Duration::MAX,
            since_write: Duration::MAX,
        }
    }
}

impl RateLimit {
    pub(crate) fn bytes_per_second(&self) -> Option<f64> {
        self.bytes_per_second
    }

    /// Returns whether probes have shown that etcd takes no writes.
    pub(crate) fn is_etcd_idle(&self) -> bool {
        self.lowest_latency.is_some() && self.bytes_per_second.is_none()
    }

    /// Takes a probe. The job has moved `bytes` in the `interval` since the previous one.
    pub(crate) fn observe(&mut self, interval: Duration, bytes: u64, probe: Probe) {
        self.advance(interval, bytes);

        let latency = match probe {
            Probe::Answered { latency, has_writes } => {
                self.on_answer(latency, has_writes);
                latency
            }
            Probe::Pending(waited) => waited,
        };
        let (Some(limit), Some(lowest)) = (self.bytes_per_second, self.lowest_latency) else { return };

        // A job that waits for something else is not the cause of the latency, and has not tested its limit.
        let is_moving = self.throughput >= FLOOR / 2.0;
        let is_near_limit = self.throughput >= limit / 2.0;
        let has_risen = latency > lowest.saturating_add(self.tolerance);
        let is_answered = matches!(probe, Probe::Answered { .. });

        if has_risen && is_moving && self.since_cut >= CUT_INTERVAL {
            self.cut(limit);
        } else if !has_risen && is_answered && is_near_limit {
            self.grow(limit, interval);
        }
    }

    fn advance(&mut self, interval: Duration, bytes: u64) {
        self.since_cut = self.since_cut.saturating_add(interval);
        self.since_write = self.since_write.saturating_add(interval);

        let span = interval.max(AVERAGING_TIME).as_secs_f64();
        self.throughput += (bytes as f64 - self.throughput * interval.as_secs_f64()) / span;
    }

    fn on_answer(&mut self, latency: Duration, has_writes: bool) {
        self.lowest_latency = Some(self.lowest_latency.map_or(latency, |lowest| lowest.min(latency)));

        if has_writes {
            self.since_write = Duration::ZERO;
            self.bytes_per_second.get_or_insert(START);
        } else if self.since_write >= IDLE_AFTER {
            self.bytes_per_second = None;
        }
    }

    fn cut(&mut self, limit: f64) {
        self.since_cut = Duration::ZERO;
        self.bytes_per_second = Some(FLOOR.max(limit.min(self.throughput) * CUT_FACTOR));

        // An etcd that is slow beside the slowest job is slow by itself.
        if limit * CUT_FACTOR < FLOOR {
            self.tolerance = self.tolerance.mul_f64(TOLERANCE_FACTOR);
        }
    }

    fn grow(&mut self, limit: f64, interval: Duration) {
        let growth = MAX_GROWTH.min(GROWTH * (1.0 + self.since_cut.as_secs_f64()));
        let seconds = interval.min(AVERAGING_TIME).as_secs_f64();
        self.bytes_per_second = Some(limit * (1.0 + growth * seconds));
    }
}

#[cfg(test)]
mod tests;
