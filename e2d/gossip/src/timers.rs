//! A deterministic timer queue.

use crate::identity::Identity;
use e2d_core::base::time::Moment;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Timer {
    /// A timer that foca scheduled.
    Swim(foca::Timer<Identity>),
    /// Gossip foca's pending membership updates, if there still are any.
    Gossip,
    /// Resend the ping if the probed peer has not responded.
    RetryPing,
    /// Resend the handshake request if the address still needs a session.
    RetryHandshake(SocketAddr),
    /// Start an anti-entropy round with one peer.
    Digest,
    /// Remove expired sessions, dead peers, items and queued packets.
    Sweep,
}

/// Timers ordered by due time, and then by insertion order.
#[derive(Default)]
pub(crate) struct Timers {
    queue: BTreeMap<(Moment, u64), Timer>,
    sequence: u64,
}

impl Timers {
    pub(crate) fn set(&mut self, due: Moment, timer: Timer) {
        self.sequence += 1;
        self.queue.insert((due, self.sequence), timer);
    }

    /// Returns the earliest due time.
    pub(crate) fn first(&self) -> Option<Moment> {
        self.queue.first_key_value().map(|((due, _), _)| *due)
    }

    /// Removes and returns the earliest timer that is due by `now`.
    pub(crate) fn pop(&mut self, now: Moment) -> Option<Timer> {
        let first = self.queue.first_entry()?;
        (first.key().0 <= now).then(|| first.remove())
    }

    /// Removes and returns the earliest timer that matches `wanted`, whether or not it is due.
    pub(crate) fn take(&mut self, wanted: impl Fn(&Timer) -> bool) -> Option<Timer> {
        let found = self.queue.iter().find(|(_, timer)| wanted(timer)).map(|(at, _)| *at)?;
        self.queue.remove(&found)
    }

    pub(crate) fn delay(&mut self, by: Duration) {
        self.queue = std::mem::take(&mut self.queue).into_iter().map(|((due, n), t)| ((due + by, n), t)).collect();
    }

    pub(crate) fn clear(&mut self) {
        self.queue.clear();
    }
}
