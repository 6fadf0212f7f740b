//! Operator holds, which suspend automatic actions until they are released or expire.
//!
//! A hold is gossiped and stored on every node. It carries its remaining time, which each node counts down on its
//! monotonic clock. The later of two requests wins, and a release is a request with zero duration. Between two copies
//! of one request the shorter remaining time wins, so a stale copy cannot extend a hold.

use crate::base::time::Moment;
use crate::observe::Hold;
use crate::state::local_state;
use serde::{Deserialize, Serialize};
use std::time::Duration;

pub const MAX_DURATION: Duration = Duration::from_hours(24 * 365);
/// The maximum length of a hold's reason, in characters.
pub const MAX_REASON: usize = 200;
/// The gossiped and stored remaining time is rounded up to this, so that it rarely changes. A node that learns of the
/// hold late, or was down in the meantime, may keep it up to this much longer.
pub const GRANULARITY: Duration = Duration::from_mins(1);

/// A hold or release request, as stored on disk and gossiped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HoldRequest {
    /// A cluster-wide sequence number, higher than that of any request known to the issuing node.
    pub issue: u64,
    /// A random tie-breaker between concurrent requests.
    pub nonce: u64,
    /// The operator's reason; empty for a release.
    pub reason: String,
    /// The hold's remaining duration.
    pub millis: u64,
}

impl HoldRequest {
    /// Returns the precedence of this request; the highest wins. If a hold and a release are concurrent, the hold wins.
    fn rank(&self) -> (u64, bool, u64) {
        (self.issue, !self.reason.is_empty(), self.nonce)
    }

    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        local_state::encode(self)
    }

    /// Decodes a request, and validates its reason and duration.
    pub fn decode(bytes: &[u8]) -> Result<Self, local_state::DecodeError> {
        let request: Self = local_state::decode(bytes)?;
        let malformed = |what: &str| Err(local_state::DecodeError::Malformed(what.to_owned()));
        if request.reason.chars().count() > MAX_REASON || request.reason.chars().any(char::is_control) {
            return malformed("the hold reason is too long or contains control characters");
        }
        if Duration::from_millis(request.millis) > MAX_DURATION {
            return malformed("the hold is longer than a year");
        }
        Ok(request)
    }
}

/// The winning hold request on this node, and when it expires.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HoldState {
    request: Option<HoldRequest>,
    until: Moment,
}

impl HoldState {
    /// Merges a request that was read from disk or received by gossip. Returns whether it became the winning request.
    pub fn merge(&mut self, request: HoldRequest, now: Moment) -> bool {
        let until = now + Duration::from_millis(request.millis);
        match &self.request {
            Some(known) if known.rank() > request.rank() => false,
            Some(known) if known.rank() == request.rank() => {
                self.until = self.until.min(until);
                false
            }
            _ => {
                (self.request, self.until) = (Some(request), until);
                true
            }
        }
    }

    /// Issues a hold for `span`, or a release if `reason` is empty. It supersedes every request known to this node.
    pub fn issue(&mut self, nonce: u64, reason: &str, span: Duration, now: Moment) {
        let issue = self.request.as_ref().map_or(0, |request| request.issue).saturating_add(1);
        let span = if reason.is_empty() { Duration::ZERO } else { span.min(MAX_DURATION) };
        let millis = u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        self.merge(HoldRequest { issue, nonce, reason: reason.to_owned(), millis }, now);
    }

    #[must_use]
    pub fn hold(&self, now: Moment) -> Option<Hold> {
        let request = self.request.as_ref()?;
        let remaining = self.until.since(now);
        (!remaining.is_zero()).then(|| Hold { reason: request.reason.clone(), remaining })
    }

    /// Returns the request to store and gossip now, with its remaining time rounded up.
    #[must_use]
    pub fn to_publish(&self, now: Moment) -> Option<HoldRequest> {
        let units = self.until.since(now).as_millis().div_ceil(GRANULARITY.as_millis());
        let millis = u64::try_from(units * GRANULARITY.as_millis()).unwrap_or(u64::MAX);
        self.request.clone().map(|request| HoldRequest { millis: millis.min(request.millis), ..request })
    }
}

#[cfg(test)]
mod tests;
