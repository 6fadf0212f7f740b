//! Limits open connections in total and per address, so that one client cannot starve the others.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

/// Counts open connections per address. IPv6 is counted per /64, because one machine can have a whole one (RFC 4291).
#[derive(Clone, Debug)]
pub struct ConnectionLimiter {
    max_total: usize,
    max_per_address: usize,
    open: Arc<Mutex<BTreeMap<IpAddr, usize>>>,
}

/// Holds one connection's slot in a `ConnectionLimiter`, and releases it on drop.
#[derive(Debug)]
pub struct ConnectionPermit(ConnectionLimiter, IpAddr);

impl ConnectionLimiter {
    #[must_use]
    pub fn new(max_total: usize, max_per_address: usize) -> Self {
        Self { max_total, max_per_address, open: Arc::default() }
    }

    /// Returns a permit for a connection from this address. If it returns `None`, the caller must close the connection.
    #[must_use]
    pub fn try_acquire(&self, from: IpAddr) -> Option<ConnectionPermit> {
        let from = match from {
            IpAddr::V6(ip) if ip.to_ipv4_mapped().is_none() => IpAddr::V6((ip.to_bits() >> 64 << 64).into()),
            other => other,
        };
        let mut open = self.open.lock().unwrap_or_else(PoisonError::into_inner);
        if open.values().sum::<usize>() >= self.max_total {
            return None;
        }
        let count = open.entry(from).or_default();
        if *count >= self.max_per_address {
            return None;
        }
        *count += 1;
        Some(ConnectionPermit(self.clone(), from))
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        let mut open = self.0.open.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(count) = open.get_mut(&self.1) {
            *count -= 1;
            if *count == 0 {
                open.remove(&self.1);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_are_limited_in_total_and_per_address() {
        let limiter = ConnectionLimiter::new(128, 16);
        let from = |text: &str| text.parse::<IpAddr>().unwrap();
        let mut held: Vec<ConnectionPermit> = (0..100).filter_map(|_| limiter.try_acquire(from("10.0.0.1"))).collect();
        assert_eq!(held.len(), 16);
        held.extend((0..100).filter_map(|n| limiter.try_acquire(from(&format!("2001:db8::{n}")))));
        assert_eq!(held.len(), 32, "addresses in one IPv6 /64 share a limit");
        held.extend((0..200).filter_map(|n| limiter.try_acquire(from(&format!("10.0.1.{n}")))));
        assert_eq!(held.len(), 128);
        assert!(limiter.try_acquire(from("10.0.2.1")).is_none());
        held.clear();
        assert!(limiter.try_acquire(from("10.0.0.1")).is_some());
        assert!(limiter.open.lock().unwrap().is_empty(), "dropped permits are released");
    }
}
