//! Decides how many connections a transfer uses.
//!
//! A distant store limits each connection, so more of them are faster. On a thin link they only take bandwidth from
//! deltas and leases. A transfer therefore uses as many as its measured bandwidth can keep at a minimum speed each.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::Instant;

const MAX_CONNECTIONS: usize = 8;
/// The speed that each connection must keep, in bytes per second. A delta's connection then gets about as much.
const MIN_SPEED: u128 = 2 << 20;

/// The bytes that all transfers of this process may buffer, beyond those of their first connections.
static SHARED_MEMORY: Semaphore = Semaphore::const_new(32 << 20);

pub(super) struct Concurrency {
    /// The connections that the transfer may use on any link.
    min: usize,
    limit: AtomicUsize,
    active: AtomicUsize,
    /// How long the last piece took, or 0.
    last_micros: AtomicU64,
}

/// The right to buffer one piece.
pub(super) struct Reservation {
    _permit: Option<SemaphorePermit<'static>>,
}

impl Concurrency {
    pub(super) fn new(min: usize) -> Self {
        Self { min, limit: AtomicUsize::new(min), active: AtomicUsize::new(0), last_micros: AtomicU64::new(0) }
    }

    /// Returns `None` if a transfer that buffers `held` pieces must finish one of them first.
    pub(super) fn reserve(&self, held: usize, piece_bytes: usize) -> Option<Reservation> {
        if held < self.min {
            return Some(Reservation { _permit: None });
        }
        if held >= self.limit.load(Relaxed) {
            return None;
        }

        let permit = SHARED_MEMORY.try_acquire_many(piece_bytes.try_into().ok()?).ok()?;
        Some(Reservation { _permit: Some(permit) })
    }

    /// Runs the transfer of one piece, and adjusts the limit to its speed.
    pub(super) async fn measure<T, E>(&self, bytes: usize, piece: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        let started = Instant::now();
        let active_before = self.active.fetch_add(1, Relaxed) + 1;
        let result = piece.await;
        let active_after = self.active.fetch_sub(1, Relaxed);

        if result.is_ok() {
            let elapsed = started.elapsed();
            let affordable = affordable_connections(bytes, elapsed, active_before.midpoint(active_after));
            self.limit.store(affordable.min(MAX_CONNECTIONS), Relaxed);
            self.last_micros.store(elapsed.as_micros().try_into().unwrap_or(u64::MAX).max(1), Relaxed);
        }
        result
    }

    /// Returns how long the last piece took, once one has finished.
    pub(super) fn last_duration(&self) -> Option<Duration> {
        Some(self.last_micros.load(Relaxed)).filter(|micros| *micros > 0).map(Duration::from_micros)
    }
}

/// Returns how many connections would keep [`MIN_SPEED`], even if the `active` ones have already filled the link.
fn affordable_connections(bytes: usize, elapsed: Duration, active: usize) -> usize {
    let speed = bytes as u128 * 1_000_000 / elapsed.as_micros().max(1);
    (speed * active as u128 / MIN_SPEED).try_into().unwrap_or(usize::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_follow_the_measured_bandwidth() {
        // The milliseconds for 4 MiB, the connections meanwhile, and the connections that this link affords.
        let cases = [(250, 2, 16), (800, 2, 5), (2_000, 5, 5), (8_000, 8, 2), (64_000, 2, 0)];

        for (millis, active, expected) in cases {
            let affordable = affordable_connections(4 << 20, Duration::from_millis(millis), active);
            assert_eq!(affordable, expected, "{active} connections, {millis} ms");
        }
    }
}
