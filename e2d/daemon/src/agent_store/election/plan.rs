//! Decides what an agent does about the writer's lease. Does no I/O, and compares only its own monotonic times.

use e2d_backup::store::Version;
use e2d_core::base::id::{NodeId, Nonce};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::time::Duration;
use tokio::time::Instant;

pub(super) const RENEW_INTERVAL: Duration = Duration::from_secs(12);
/// The holder counts this from before its write, and the others from after their read, so the holder stops first.
pub(super) const LEASE_DURATION: Duration = Duration::from_secs(16);
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long a standby can skip its polls after a renewal, and still poll once before the next.
const QUIET_PERIOD: Duration = Duration::from_millis(10_500);

/// The object `writer`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Lease {
    pub(super) node: NodeId,
    pub(super) name: String,
    /// Makes each write unique.
    pub(super) nonce: Nonce,
    /// Identifies the last renewal. A write that keeps it does not extend the lease, and so delays no takeover.
    #[serde(default)]
    pub(super) renewal: Option<Nonce>,
    pub(super) released: bool,
    #[serde(default)]
    pub(super) report: Value,
    #[serde(default)]
    pub(super) seeks_successor: bool,
    /// The standby that has volunteered. The holder then releases the lease, and it is reserved for that standby.
    #[serde(default)]
    pub(super) successor: Option<NodeId>,
}

/// An agent's part in moving the lease away from a writer that can do only some of its work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Handover {
    #[default]
    Abstain,
    /// As the writer, keep the lease only until a standby volunteers.
    Seek,
    /// As a standby, volunteer if the writer seeks a successor.
    Accept,
}

/// One version of the lease.
#[derive(Debug)]
pub(super) struct Seen {
    pub(super) version: Version,
    /// `None` if the object cannot be parsed. It then expires like any other.
    pub(super) lease: Option<Lease>,
    pub(super) since: Instant,
    /// The `since` of the first version with the same renewal.
    pub(super) renewed_at: Instant,
    /// Whether this agent saw the version appear. Otherwise it can be of any age.
    pub(super) is_fresh: bool,
}

impl Seen {
    pub(super) fn is_held_by(&self, node: NodeId) -> bool {
        self.lease.as_ref().is_some_and(|lease| lease.node == node && !lease.released)
    }

    pub(super) fn is_free(&self, now: Instant) -> bool {
        let is_released = self.lease.as_ref().is_some_and(|lease| lease.released);
        is_released || self.has_expired(now)
    }

    fn has_expired(&self, now: Instant) -> bool {
        now >= self.expires_at()
    }

    pub(super) fn expires_at(&self) -> Instant {
        self.renewed_at + LEASE_DURATION
    }

    /// Returns whether the holder's next write should extend the lease. Before that, a standby may not be polling.
    pub(super) fn is_renewal_due(&self, now: Instant) -> bool {
        !self.is_fresh || now + POLL_INTERVAL >= self.renewed_at + RENEW_INTERVAL
    }

    pub(super) fn renewal(&self) -> Option<Nonce> {
        self.lease.as_ref()?.renewal
    }

    /// Keeps the expiry of the previous version, unless this one is a renewal.
    pub(super) fn following(mut self, previous: Option<&Self>) -> Self {
        if let Some(previous) = previous
            && self.renewal().is_some()
            && self.renewal() == previous.renewal()
        {
            self.renewed_at = previous.renewed_at;
        }
        self
    }

    pub(super) fn successor(&self) -> Option<NodeId> {
        self.lease.as_ref()?.successor
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// Acquire or renew the lease.
    Hold,
    Release,
    /// Name this agent as the successor in another agent's lease.
    Volunteer,
    Wait,
}

/// `seen` is `None` if the store has no lease.
pub(super) fn plan(seen: Option<&Seen>, node: NodeId, is_eligible: bool, handover: Handover, now: Instant) -> Action {
    let successor = seen.and_then(Seen::successor);
    if seen.is_some_and(|seen| seen.is_held_by(node)) {
        return if is_eligible && successor.is_none() { Action::Hold } else { Action::Release };
    }
    if !is_eligible {
        return Action::Wait;
    }

    let Some(seen) = seen else { return Action::Hold };
    if seen.is_free(now) {
        let is_reserved = successor.is_some_and(|successor| successor != node) && !seen.has_expired(now);
        return if is_reserved { Action::Wait } else { Action::Hold };
    }

    let is_offered = successor.is_none() && seen.lease.as_ref().is_some_and(|lease| lease.seeks_successor);
    if is_offered && handover == Handover::Accept { Action::Volunteer } else { Action::Wait }
}

/// Returns how long a standby that pays for its requests waits, after the poll that found a new version.
///
/// A renewal that was on schedule, and was noticed at once, predicts the next one.
pub(super) fn pause_after_renewal(since_last_renewal: Duration, since_last_poll: Duration) -> Duration {
    let is_on_schedule = since_last_renewal.abs_diff(RENEW_INTERVAL) < 2 * POLL_INTERVAL;
    let is_noticed_at_once = since_last_poll < 2 * POLL_INTERVAL;
    if is_on_schedule && is_noticed_at_once { QUIET_PERIOD } else { POLL_INTERVAL }
}
