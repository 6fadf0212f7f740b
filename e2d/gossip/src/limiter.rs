//! Rate-limits responses to unauthenticated or possibly replayed packets.
//!
//! A hash of the recipient selects one of a fixed number of token buckets. Memory is constant, and a flood of one
//! sender's replayed hellos does not starve the others.

use crate::fnv::Fnv;
use e2d_core::base::time::Moment;
use std::hash::{Hash, Hasher as _};
use std::time::Duration;

const BURST: u32 = 20;
const REFILL_INTERVAL: Duration = Duration::from_millis(50);
const SLOTS: usize = 512;

/// A token bucket, stored as the time at which it will be full again. For an empty bucket, that is `burst` refill
/// intervals ahead.
#[derive(Clone, Copy, Default)]
pub(crate) struct Bucket(Moment);

impl Bucket {
    /// Takes a token if one is available. The bucket starts with `burst` tokens and regains one per `refill`.
    pub(crate) fn take(&mut self, now: Moment, burst: u32, refill: Duration) -> bool {
        let full_at = self.0.max(now);
        let has_token = full_at.since(now) <= refill * (burst - 1);
        if has_token {
            self.0 = full_at + refill;
        }
        has_token
    }
}

/// A fixed set of token buckets, selected by a hash of the recipient.
pub(crate) struct Limiter {
    buckets: Vec<Bucket>,
    seed: u64,
}

impl Limiter {
    pub(crate) fn new(seed: u64) -> Self {
        Self { buckets: vec![Bucket::default(); SLOTS], seed }
    }

    /// Returns whether one more packet may be sent to this recipient now.
    pub(crate) fn allow(&mut self, now: Moment, recipient: impl Hash) -> bool {
        let mut hasher = Fnv::seeded(self.seed);
        recipient.hash(&mut hasher);
        self.buckets[hasher.finish() as usize % SLOTS].take(now, BURST, REFILL_INTERVAL)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limiter_allows_a_burst_and_then_the_refill_rate() {
        let mut limiter = Limiter::new(1);
        let now = Moment(5_000_000);
        assert_eq!((0..100).filter(|_| limiter.allow(now, 7)).count(), BURST as usize);
        let later = now + Duration::from_millis(500);
        assert_eq!((0..100).filter(|_| limiter.allow(later, 7)).count(), BURST as usize / 2);
        assert!(limiter.allow(now, 8), "another recipient is not limited");
    }
}
