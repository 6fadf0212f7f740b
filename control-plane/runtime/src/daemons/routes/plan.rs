//! Decides whether this controller should point a route at itself. No IO, and no comparison of clocks.
//!
//! A peer's silence is counted in this controller's own successful renewals, not in seconds. An outage that stops all
//! renewals, such as an etcd election, therefore moves no route.

#[cfg(test)]
mod tests;

use std::time::{Duration, Instant};

pub(super) const ROUND_INTERVAL: Duration = Duration::from_secs(1);
pub(super) const ROUND_TIMEOUT: Duration = Duration::from_secs(2);
/// Missed renewals after which a controller counts as down.
const DOWN_AFTER: usize = 7;
/// Additional rounds to wait for each healthy controller that is earlier in the failover order, in case it cannot reach
/// EC2.
const TAKEOVER_DELAY: usize = 10;
/// How long after a round this controller may still change a route. Peers need longer than this to count it as down.
const ROUND_VALIDITY: Duration = Duration::from_secs(3);
/// How long a controller must have been healthy to take its routes back from a healthy peer.
const FAILBACK_AFTER: Duration = Duration::from_secs(30);
/// A longer gap between renewals restarts the failback delay.
const MAX_GAP: Duration = Duration::from_secs(5);

/// Where a table sends the Service CIDR.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hop {
    Missing,
    Controller(usize),
    /// A dead target that is not a controller, such as the ENI of a deleted stack.
    Abandoned,
    /// A live target that is not a controller.
    Foreign,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Table {
    /// The controller of the table's zone.
    pub(super) home: usize,
    pub(super) hop: Hop,
}

/// A successful exchange with the API server.
pub(super) struct Round {
    /// When the exchange began.
    pub(super) at: Instant,
    /// Whether this controller was healthy and renewed its Lease.
    pub(super) renewed: bool,
    /// The resource version of each controller's Lease.
    pub(super) versions: Vec<Option<String>>,
}

/// One controller's view of all controllers.
pub(super) struct Liveness {
    own: usize,
    latest: Option<Round>,
    /// Each controller's consecutive missed renewals.
    missed: Vec<usize>,
    /// The start of this controller's current unbroken series of renewals.
    healthy_since: Option<Instant>,
}

impl Liveness {
    pub(super) fn new(own: usize, controllers: usize) -> Self {
        Self { own, latest: None, missed: vec![0; controllers], healthy_since: None }
    }

    pub(super) fn record(&mut self, round: Round) {
        if let Some(previous) = &self.latest {
            for (missed, (old, new)) in self.missed.iter_mut().zip(previous.versions.iter().zip(&round.versions)) {
                *missed = if old == new { *missed + usize::from(round.renewed) } else { 0 };
            }
            if round.at.duration_since(previous.at) > MAX_GAP {
                self.healthy_since = None;
            }
        }
        self.healthy_since = round.renewed.then_some(self.healthy_since.unwrap_or(round.at));
        self.latest = Some(round);
    }

    pub(super) fn should_claim(&self, Table { home, hop }: Table, now: Instant) -> bool {
        let Some(round) = self.latest.as_ref().filter(|round| now.duration_since(round.at) <= ROUND_VALIDITY) else {
            return false;
        };
        let holder = match hop {
            Hop::Foreign => return false,
            // Does not wait for kube-proxy, so that a new cluster starts with each route in its own zone.
            Hop::Missing | Hop::Abandoned if home == self.own => return true,
            Hop::Missing | Hop::Abandoned => home,
            Hop::Controller(holder) => holder,
        };
        let Some(since) = self.healthy_since.filter(|_| holder != self.own) else { return false };
        let fails_over = self.missed[holder] >= DOWN_AFTER + TAKEOVER_DELAY * self.ahead_in_line(home);
        let fails_back = home == self.own && round.at.duration_since(since) >= FAILBACK_AFTER;
        fails_over || fails_back
    }

    /// Counts the healthy controllers that precede this one in a table's failover order, which starts at the table's
    /// home.
    fn ahead_in_line(&self, home: usize) -> usize {
        let line = (0..self.missed.len()).cycle().skip(home);
        line.take_while(|index| *index != self.own).filter(|index| self.missed[*index] < DOWN_AFTER).count()
    }
}
