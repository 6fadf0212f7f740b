//! The targets of Network Load Balancers, which are registered by address or by instance ID.
//!
//! On AWS, a change takes minutes to reach the load balancer's nodes. Until then, a new target gets no health checks,
//! and a deregistered one still gets new connections. Here, that time and the deregistration delay are ten times shorter.

use crate::elb::{self, TargetState};
use crate::resource::Resource;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

const SPEEDUP: u32 = 10;
const PROPAGATION: Duration = Duration::from_secs(18);

/// The targets of one target group.
#[derive(Default)]
pub(crate) struct IpTargets(BTreeMap<Ipv4Addr, Target>);

struct Target {
    id: String,
    registered: Instant,
    deregistered: Option<Instant>,
    health: TargetState,
    /// The last result of a health check, and how many times in a row it has occurred.
    streak: (bool, u16),
}

impl IpTargets {
    pub(crate) fn register(&mut self, id: &str, address: Ipv4Addr) {
        let is_registered = self.0.get(&address).is_some_and(|target| target.id == id && target.deregistered.is_none());
        if !is_registered {
            let health = TargetState::Initial;
            self.0.insert(
                address,
                Target { id: id.into(), registered: Instant::now(), deregistered: None, health, streak: (false, 0) },
            );
        }
    }

    pub(crate) fn deregister(&mut self, id: &str) {
        if let Some(target) = self.0.values_mut().find(|target| target.id == id) {
            target.deregistered.get_or_insert_with(Instant::now);
        }
    }

    /// What `DescribeTargetHealth` reports.
    pub(crate) fn describe(&self, group: &Resource) -> Vec<(String, TargetState)> {
        let delay = elb::delay_of(group) / SPEEDUP;
        let states = self.0.values().filter_map(|target| match target.deregistered {
            None => Some((target.id.clone(), target.health)),
            Some(since) if since.elapsed() < delay => Some((target.id.clone(), TargetState::Draining)),
            Some(_) => None,
        });
        states.collect()
    }

    /// The targets that the load balancer's nodes know of.
    pub(crate) fn propagated(&self) -> Vec<Ipv4Addr> {
        let is_known = |target: &Target| {
            let is_removed = target.deregistered.is_some_and(|since| since.elapsed() >= PROPAGATION);
            target.registered.elapsed() >= PROPAGATION && !is_removed
        };
        self.0.iter().filter(|(_, target)| is_known(target)).map(|(address, _)| *address).collect()
    }

    /// The targets that get new connections. If none is healthy, the load balancer uses all.
    pub(crate) fn in_service(&self) -> Vec<Ipv4Addr> {
        let all = self.propagated();
        let healthy: Vec<_> = all.iter().copied().filter(|one| self.0[one].health == TargetState::Healthy).collect();
        if healthy.is_empty() { all } else { healthy }
    }

    pub(crate) fn record_check(&mut self, address: Ipv4Addr, passed: bool, threshold: u16) {
        let Some(target) = self.0.get_mut(&address) else { return };

        let (last, count) = target.streak;
        let count = if last == passed { count.saturating_add(1) } else { 1 };
        target.streak = (passed, count);
        if count >= threshold {
            target.health = if passed { TargetState::Healthy } else { TargetState::Unhealthy };
        }
    }
}
