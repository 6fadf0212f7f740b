//! Schedules handshakes with seeds and dead peers.
//!
//! Seeds are retried until they are live peers, and dead peers until they are forgotten, so restarts and healed
//! partitions are discovered automatically. Retries start fast, because nodes boot together, then back off, more so
//! when many addresses are unreachable.

use e2d_core::base::time::Moment;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

/// Seeds beyond this number are ignored.
pub(crate) const MAX_SEEDS: usize = 256;

/// The minimum time between two hellos (handshake requests) to one address.
const MIN_HELLO_INTERVAL: Duration = Duration::from_millis(50);

const INITIAL_INTERVAL: Duration = Duration::from_millis(100);
/// How many handshake attempts a seed gets at the initial interval before backoff starts: about ten seconds' worth.
const FAST_TRIES: u32 = 100;
const MAX_SEED_INTERVAL: Duration = Duration::from_secs(2);
const ALIAS_INTERVAL: Duration = Duration::from_secs(10);
const INITIAL_DEAD_INTERVAL: Duration = Duration::from_secs(1);
const MAX_DEAD_INTERVAL: Duration = Duration::from_millis(2_400);
/// The number of unreachable addresses that are retried at the full rate. With more, the intervals grow in proportion.
const FULL_RATE_ADDRESSES: u32 = 16;

/// Why an address needs a handshake.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reason {
    /// A seed that is not a live peer.
    Seed,
    /// A peer that is marked down.
    Dead,
    /// A live peer that has no session with this node yet. Only applies in small clusters.
    NoSession,
    /// A payload is queued for the address.
    Delivery,
    /// A seed whose process appears to advertise a different address.
    Alias,
}

#[derive(Default)]
struct RetryState {
    tries: u32,
    last: Option<Moment>,
}

#[derive(Default)]
pub(crate) struct Contacts {
    seeds: BTreeSet<SocketAddr>,
    /// Maps a seed address to the different address that the process there advertises.
    aliases: BTreeMap<SocketAddr, SocketAddr>,
    /// The backoff state of each address that has a handshake retry timer.
    retries: BTreeMap<SocketAddr, RetryState>,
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

    /// Returns the seed addresses that are `addr` or an alias of it.
    pub(crate) fn seeds_of(&self, addr: SocketAddr) -> Vec<SocketAddr> {
        self.seeds.iter().copied().filter(|seed| self.target(*seed) == addr).collect()
    }

    /// Resolves a seed to the address that its process advertises. Other addresses resolve to themselves.
    pub(crate) fn target(&self, addr: SocketAddr) -> SocketAddr {
        self.aliases.get(&addr).copied().unwrap_or(addr)
    }

    /// Records that the process at `seed` advertises `target`.
    pub(crate) fn set_alias(&mut self, seed: SocketAddr, target: SocketAddr) {
        if self.seeds.contains(&seed) {
            self.aliases.insert(seed, target);
        }
    }

    /// Removes the alias for `addr`, because the process there advertises `addr` itself.
    pub(crate) fn forget_alias(&mut self, addr: SocketAddr) {
        self.aliases.remove(&addr);
    }

    /// Removes the aliases of a dead process, because another process may now answer at those seeds.
    pub(crate) fn forget_aliases_of(&mut self, target: SocketAddr) {
        self.aliases.retain(|_, to| *to != target);
    }

    /// Starts tracking retries for an address. Returns `true` if it is new, in which case the caller must set a timer.
    pub(crate) fn start(&mut self, addr: SocketAddr) -> bool {
        let is_new = !self.retries.contains_key(&addr);
        self.retries.entry(addr).or_default();
        is_new
    }

    pub(crate) fn stop(&mut self, addr: SocketAddr) {
        self.retries.remove(&addr);
    }

    /// Returns whether the rate limit allows a hello (handshake request) to the address now, and if so records it as
    /// sent.
    pub(crate) fn try_hello(&mut self, addr: SocketAddr, now: Moment) -> bool {
        let Some(retry) = self.retries.get_mut(&addr) else { return true };
        let allowed = retry.last.is_none_or(|last| now.since(last) >= MIN_HELLO_INTERVAL);
        if allowed {
            retry.last = Some(now);
        }
        allowed
    }

    /// Counts a handshake attempt and returns the delay before the next one, without jitter.
    pub(crate) fn next_delay(&mut self, addr: SocketAddr, reason: Reason) -> Duration {
        let slowdown = 1 + self.retries.len() as u32 / FULL_RATE_ADDRESSES;
        let Some(retry) = self.retries.get_mut(&addr) else { return MAX_SEED_INTERVAL };
        retry.tries = retry.tries.saturating_add(1);
        let backoff = |first: Duration, after: u32, cap: Duration| {
            let steps = retry.tries.saturating_sub(after).min(32);
            (0..steps).fold(first, |pause, _| (pause * 3 / 2).min(cap))
        };
        match reason {
            Reason::Delivery | Reason::NoSession => INITIAL_INTERVAL,
            Reason::Seed => backoff(INITIAL_INTERVAL, FAST_TRIES, MAX_SEED_INTERVAL) * slowdown,
            Reason::Alias => ALIAS_INTERVAL * slowdown,
            Reason::Dead => backoff(INITIAL_DEAD_INTERVAL, 5, MAX_DEAD_INTERVAL) * slowdown,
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
        let pauses: Vec<_> = (0..500).map(|_| contacts.next_delay(addr, Reason::Seed)).collect();
        assert!(pauses[..100].iter().all(|pause| *pause == INITIAL_INTERVAL));
        assert!(pauses.is_sorted());
        assert_eq!(pauses[499], MAX_SEED_INTERVAL);
    }

    #[test]
    fn retry_interval_grows_with_the_number_of_unreachable_addresses() {
        let mut contacts = Contacts::default();
        let addr = |n: u8| SocketAddr::from(([10, 0, 0, n], 7980));
        for n in 0..160 {
            contacts.start(addr(n));
        }
        assert_eq!(contacts.next_delay(addr(0), Reason::Dead), INITIAL_DEAD_INTERVAL * 11);
    }
}
