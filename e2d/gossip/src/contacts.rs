//! Schedules handshakes with seeds and dead peers.
//!
//! Seeds are retried until they are live peers, and dead peers until they are forgotten, so restarts and healed
//! partitions are discovered automatically. Retries start fast, because nodes boot together, then back off, more so
//! when many addresses are unreachable.

use e2d_core::time::Moment;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

/// Seeds beyond this number are ignored.
pub(crate) const MAX_SEEDS: usize = 256;

/// The minimum time between two hellos to one address.
const MIN_GAP: Duration = Duration::from_millis(50);

const FIRST: Duration = Duration::from_millis(100);
/// How many hellos a seed gets at the initial interval before backoff starts: about ten seconds' worth.
const FAST_TRIES: u32 = 100;
const SEED_CAP: Duration = Duration::from_secs(2);
const ALIAS_PAUSE: Duration = Duration::from_secs(10);
const DEAD_FIRST: Duration = Duration::from_secs(1);
const DEAD_CAP: Duration = Duration::from_millis(2_400);
/// The number of unreachable addresses that are retried at the full rate. With more, the intervals grow in proportion.
const AT_FULL_PACE: u32 = 16;

/// Why an address needs a handshake.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reason {
    /// A seed that is not a live peer.
    Seed,
    /// A peer that is marked down.
    Dead,
    /// A live peer that has no session with this node yet. Only applies in small clusters.
    Unmet,
    /// A payload is queued for the address.
    Delivery,
    /// A seed whose process appears to advertise a different address.
    Alias,
}

#[derive(Default)]
struct Asked {
    tries: u32,
    last: Option<Moment>,
}

#[derive(Default)]
pub(crate) struct Contacts {
    seeds: BTreeSet<SocketAddr>,
    /// Seeds whose process advertises another address.
    aliases: BTreeMap<SocketAddr, SocketAddr>,
    /// The addresses that have a retry timer.
    asked: BTreeMap<SocketAddr, Asked>,
}

impl Contacts {
    pub(crate) fn set_seeds(&mut self, seeds: impl IntoIterator<Item = SocketAddr>) -> Vec<SocketAddr> {
        self.seeds = seeds.into_iter().take(MAX_SEEDS).collect();
        self.aliases.retain(|alias, _| self.seeds.contains(alias));
        self.seeds.iter().copied().collect()
    }

    pub(crate) fn is_seed(&self, addr: SocketAddr) -> bool {
        self.seeds.contains(&addr)
    }

    /// Returns the seeds that resolve to `addr`.
    pub(crate) fn seeds_of(&self, addr: SocketAddr) -> Vec<SocketAddr> {
        self.seeds.iter().copied().filter(|seed| self.target(*seed) == addr).collect()
    }

    /// Resolves a seed to the address that its process advertises. Other addresses resolve to themselves.
    pub(crate) fn target(&self, addr: SocketAddr) -> SocketAddr {
        self.aliases.get(&addr).copied().unwrap_or(addr)
    }

    /// Records that the process at `seed` advertises `target`.
    pub(crate) fn alias(&mut self, seed: SocketAddr, target: SocketAddr) {
        if self.seeds.contains(&seed) {
            self.aliases.insert(seed, target);
        }
    }

    /// Records that the process at `addr` advertises `addr` itself.
    pub(crate) fn forget_alias(&mut self, addr: SocketAddr) {
        self.aliases.remove(&addr);
    }

    /// Removes the aliases of a dead process, because another process may now answer at those seeds.
    pub(crate) fn forget_aliases_of(&mut self, target: SocketAddr) {
        self.aliases.retain(|_, to| *to != target);
    }

    /// Starts tracking retries for an address. Returns `true` if it is new, in which case the caller must set a timer.
    pub(crate) fn start(&mut self, addr: SocketAddr) -> bool {
        let is_new = !self.asked.contains_key(&addr);
        self.asked.entry(addr).or_default();
        is_new
    }

    pub(crate) fn stop(&mut self, addr: SocketAddr) {
        self.asked.remove(&addr);
    }

    /// Returns whether a hello may be sent to the address now, and if so records it as sent.
    pub(crate) fn greet(&mut self, addr: SocketAddr, now: Moment) -> bool {
        let Some(asked) = self.asked.get_mut(&addr) else { return true };
        let may = asked.last.is_none_or(|last| now.since(last) >= MIN_GAP);
        if may {
            asked.last = Some(now);
        }
        may
    }

    /// Counts an attempt and returns the delay before the next hello, without jitter.
    pub(crate) fn pause(&mut self, addr: SocketAddr, why: Reason) -> Duration {
        let crowd = 1 + self.asked.len() as u32 / AT_FULL_PACE;
        let Some(asked) = self.asked.get_mut(&addr) else { return SEED_CAP };
        asked.tries = asked.tries.saturating_add(1);
        let backoff = |first: Duration, after: u32, cap: Duration| {
            let steps = asked.tries.saturating_sub(after).min(32);
            (0..steps).fold(first, |pause, _| (pause * 3 / 2).min(cap))
        };
        match why {
            Reason::Delivery | Reason::Unmet => FIRST,
            Reason::Seed => backoff(FIRST, FAST_TRIES, SEED_CAP) * crowd,
            Reason::Alias => ALIAS_PAUSE * crowd,
            Reason::Dead => backoff(DEAD_FIRST, 5, DEAD_CAP) * crowd,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seed_is_retried_quickly_then_with_capped_backoff() {
        let mut contacts = Contacts::default();
        let addr = SocketAddr::from(([10, 0, 0, 1], 7980));
        contacts.set_seeds([addr]);
        assert!(contacts.start(addr) && !contacts.start(addr));
        let pauses: Vec<_> = (0..500).map(|_| contacts.pause(addr, Reason::Seed)).collect();
        assert!(pauses[..100].iter().all(|pause| *pause == FIRST));
        assert!(pauses.is_sorted());
        assert_eq!(pauses[499], SEED_CAP);
    }

    #[test]
    fn retry_interval_grows_with_the_number_of_unreachable_addresses() {
        let mut contacts = Contacts::default();
        let addr = |n: u8| SocketAddr::from(([10, 0, 0, n], 7980));
        for n in 0..160 {
            contacts.start(addr(n));
        }
        assert_eq!(contacts.pause(addr(0), Reason::Dead), DEAD_FIRST * 11);
    }
}
