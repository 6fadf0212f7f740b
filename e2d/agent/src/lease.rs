//! Chooses one writer among the agents, with a lease in the backup store that changes only by compare-and-swap.
//!
//! An agent compares only its own monotonic times. The holder counts the lease from before its write, and the others from
//! after their read, so the holder stops first.

mod object;
mod states;
#[cfg(test)]
mod tests;

pub use object::Lease;

use crate::Report;
use e2d_core::base::id::{NodeId, Nonce};
use e2d_core::base::time::Moment;
use e2d_core::observe::Version;
use object::Seen;
use states::{Access, Basis, Role};
use std::time::Duration;

pub const LEASE_DURATION: Duration = Duration::from_secs(16);
/// After this long without a response, a driver sends the same write again. The first success counts.
pub const RESEND_DELAY: Duration = Duration::from_secs(2);
/// How long a driver waits for a response. It exceeds the lock timeout of a directory store, whose error names the cause.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(12);

const RENEW_INTERVAL: Duration = Duration::from_secs(12);
/// The interval during a snapshot, whose upload can delay a renewal by seconds.
const BUSY_RENEW_INTERVAL: Duration = Duration::from_secs(4);
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long a standby can skip its polls after a renewal, and still poll once before the next.
const QUIET_PERIOD: Duration = Duration::from_millis(10_500);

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

/// What an agent wants of the election.
#[derive(Clone, Debug, Default)]
pub(crate) struct Candidacy {
    /// An agent that is not eligible releases the lease, and does not acquire it.
    pub(crate) is_eligible: bool,
    /// How long to leave a free lease to better candidates.
    pub(crate) delay: Duration,
    pub(crate) handover: Handover,
    pub(crate) is_taking_snapshot: bool,
    pub(crate) report: Report,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    Read,
    /// `expected` is `None` if the object must not exist.
    Write {
        lease: Box<Lease>,
        expected: Option<Version>,
    },
}

#[derive(Clone, Debug)]
pub enum Response {
    Missing,
    /// The lease is `None` if it cannot be parsed.
    Found(Version, Option<Box<Lease>>),
    Written(Version),
    Conflict,
    Failed(String),
}

/// Another agent that holds the lease.
#[derive(Clone, Copy, Debug)]
pub struct Holder<'a> {
    pub name: &'a str,
    /// Its report, which may be of any age unless `seen_at` is set.
    pub(crate) report: Option<&'a Report>,
    /// When this agent saw the lease change. Until it has, the holder may be dead.
    pub(crate) seen_at: Option<Moment>,
    pub(crate) written_after: Option<Moment>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    /// Acquire or renew the lease.
    Hold,
    Release,
    /// Name this agent as the successor in another agent's lease.
    Volunteer,
    Wait,
}

#[derive(Clone, Debug)]
struct Sent {
    at: Moment,
    action: Action,
    /// `None` for a read.
    lease: Option<Lease>,
}

#[derive(Clone, Debug)]
pub struct Election {
    node: NodeId,
    name: String,
    /// Whether the store charges for requests.
    is_metered: bool,

    role: Role,
    access: Access,
    basis: Basis,

    seen: Option<Seen>,
    in_flight: Option<Sent>,
    /// The last write that may have been applied without a reply.
    unconfirmed: Option<Sent>,
    /// When the last successful request was sent, and when it ended.
    checked: Option<(Moment, Moment)>,

    next_poll: Moment,
    /// No write is sent, and no failed request is repeated, before this time.
    retry_at: Moment,
    write_latency: Duration,
    renew_interval: Duration,
    writes: u64,
}

impl Election {
    /// `node` must be unique to this process.
    pub(crate) fn new(node: NodeId, name: String, is_metered: bool) -> Self {
        Self {
            node,
            name,
            is_metered,
            role: Role::Standby { last_term: 0 },
            access: Access::Working,
            basis: Basis::Unknown,
            seen: None,
            in_flight: None,
            unconfirmed: None,
            checked: None,
            next_poll: Moment::default(),
            retry_at: Moment::default(),
            write_latency: Duration::ZERO,
            renew_interval: RENEW_INTERVAL,
            writes: 0,
        }
    }

    /// Returns the term while this agent is the writer. It outlasts a late renewal, and changes only if another agent
    /// may have written in between.
    #[must_use]
    pub fn term(&self) -> Option<u64> {
        self.role.term()
    }

    /// Returns until when this agent may change the store (S29).
    #[must_use]
    pub fn valid_until(&self) -> Option<Moment> {
        self.seen.as_ref().filter(|seen| self.role.is_writer() && seen.is_fresh()).map(Seen::expires_at)
    }

    /// Returns why the lease cannot be read or written.
    #[must_use]
    pub fn error(&self) -> Option<&str> {
        self.access.error()
    }

    #[must_use]
    pub fn other_holder(&self, now: Moment) -> Option<Holder<'_>> {
        let seen = self.seen.as_ref().filter(|seen| now < seen.free_at())?;
        let lease = seen.lease.as_ref().filter(|lease| lease.node != self.node)?;
        Some(Holder {
            name: &lease.name,
            report: lease.report.as_ref(),
            seen_at: seen.is_fresh().then_some(seen.since),
            written_after: seen.written_after.filter(|_| seen.is_fresh()),
        })
    }

    /// Returns whether nobody can hold the lease, because the store refuses to write it.
    pub(crate) fn is_unwritable(&self, now: Moment) -> bool {
        self.access.has_write_failed() && self.other_holder(now).is_none()
    }

    /// Returns whether the store may show this agent as the holder.
    pub(crate) fn needs_release(&self) -> bool {
        let is_writing = self.in_flight.as_ref().is_some_and(|sent| sent.lease.is_some());
        is_writing || self.seen.as_ref().is_some_and(|seen| seen.is_held_by(self.node))
    }

    /// Ends the term. Writes must stop before the release lets another agent start.
    pub(crate) fn step_down_unless(&mut self, is_eligible: bool) {
        let has_successor = self.seen.as_ref().is_some_and(|seen| seen.successor().is_some());
        if !is_eligible || has_successor {
            self.role.step_down();
        }
    }

    /// Returns the next request, if one is due, and notes that it is sent.
    pub(crate) fn next_request(&mut self, candidacy: Candidacy, now: Moment) -> Option<Request> {
        self.renew_interval = if candidacy.is_taking_snapshot { BUSY_RENEW_INTERVAL } else { RENEW_INTERVAL };
        if self.in_flight.is_some() {
            return None;
        }

        let action = self.plan(&candidacy, now);
        let is_renewal = self.role.is_writer() && self.basis == Basis::Renewal;
        let is_due = match action {
            Action::Wait => now >= self.next_poll,
            Action::Hold if is_renewal => now >= self.renew_at() || self.has_news(&candidacy),
            _ => now >= self.retry_at,
        };
        if !is_due {
            return None;
        }

        let has_just_checked = self.checked.is_some_and(|(_, at)| now.since(at) < POLL_INTERVAL);
        if action == Action::Wait || !self.basis.allows_write(has_just_checked) {
            self.in_flight = Some(Sent { at: now, action, lease: None });
            return Some(Request::Read);
        }

        self.writes += 1;
        let lease = self.next_lease(action, candidacy, now);
        self.in_flight = Some(Sent { at: now, action, lease: Some(lease.clone()) });
        self.basis = Basis::Unknown;
        Some(Request::Write { lease: Box::new(lease), expected: self.seen.as_ref().map(|seen| seen.version.clone()) })
    }

    /// Returns the next time after `now` at which a request may become due.
    pub(crate) fn wake_at(&self, delay: Duration, now: Moment) -> Option<Moment> {
        let free_at = self.seen.as_ref().map(|seen| seen.free_at() + delay);
        let times = if self.basis == Basis::Renewal {
            [Some(self.renew_at()), None, None]
        } else {
            [Some(self.next_poll), Some(self.retry_at), free_at]
        };
        times.into_iter().flatten().filter(|time| *time > now).min()
    }

    fn plan(&self, candidacy: &Candidacy, now: Moment) -> Action {
        let Some(seen) = &self.seen else {
            return if candidacy.is_eligible { Action::Hold } else { Action::Wait };
        };

        let successor = seen.successor();
        if seen.is_held_by(self.node) {
            return if candidacy.is_eligible && successor.is_none() { Action::Hold } else { Action::Release };
        }
        if !candidacy.is_eligible {
            return Action::Wait;
        }

        if now >= seen.free_at() {
            let may_acquire = match successor {
                Some(successor) if successor == self.node => true,
                Some(_) => now >= seen.expires_at(),
                None => now >= seen.free_at() + candidacy.delay,
            };
            return if may_acquire { Action::Hold } else { Action::Wait };
        }

        let is_offered = successor.is_none() && seen.lease.as_ref().is_some_and(|lease| lease.seeks_successor);
        if is_offered && candidacy.handover == Handover::Accept { Action::Volunteer } else { Action::Wait }
    }

    /// A slow store gets an earlier start, so that the renewal ends before the lease does.
    fn renew_at(&self) -> Moment {
        let interval = self.renew_interval.min(LEASE_DURATION.saturating_sub(2 * self.write_latency));
        self.seen.as_ref().map_or(Moment::default(), |seen| seen.renewed_at + interval)
    }

    fn has_news(&self, candidacy: &Candidacy) -> bool {
        let Some(lease) = self.seen.as_ref().and_then(|seen| seen.lease.as_ref()) else { return false };
        let begins_to_seek = candidacy.handover == Handover::Seek && !lease.seeks_successor;
        begins_to_seek || lease.report.as_ref().is_none_or(|written| candidacy.report.is_urgent_after(written))
    }

    fn next_lease(&self, action: Action, candidacy: Candidacy, now: Moment) -> Lease {
        let nonce = Nonce(u128::from(self.node.0) << 64 | u128::from(self.writes));
        let current = self.seen.as_ref().and_then(|seen| seen.lease.as_ref());
        let successor = match (action, current) {
            (Action::Volunteer, Some(current)) => {
                return Lease { nonce, successor: Some(self.node), ..current.clone() };
            }
            (Action::Release, Some(current)) => current.successor,
            _ => None,
        };

        // Until a renewal is due, a standby may not be polling, and would see a new one late.
        let renewal = match &self.seen {
            Some(seen) if self.valid_until().is_some() && now + POLL_INTERVAL < self.renew_at() => seen.renewal(),
            _ => Some(nonce),
        };

        Lease {
            node: self.node,
            name: self.name.clone(),
            nonce,
            renewal,
            released: action == Action::Release,
            report: Some(candidacy.report),
            seeks_successor: candidacy.handover == Handover::Seek,
            successor,
        }
    }

    pub(crate) fn on_response(&mut self, response: Response, now: Moment) {
        let Some(sent) = self.in_flight.take() else { return };
        self.next_poll = sent.at + POLL_INTERVAL;

        match response {
            Response::Missing => self.on_read(None, &sent, now),
            Response::Found(version, lease) => self.on_read(Some((version, lease.map(|lease| *lease))), &sent, now),
            Response::Written(version) => {
                self.write_latency = now.since(sent.at);
                self.on_written(version, sent, now);
            }
            Response::Conflict => self.schedule_retry(sent, now),
            Response::Failed(error) if sent.lease.is_some() => {
                self.access.on_write_failed(error);
                self.schedule_retry(sent, now);
            }
            Response::Failed(error) => {
                self.access.on_read_failed(error);
                self.schedule_retry(sent, now);
            }
        }
    }

    fn schedule_retry(&mut self, sent: Sent, now: Moment) {
        // A lone conflict calls for a read at once: this agent may have lost the lease.
        let is_repeated = sent.at.since(self.retry_at) < POLL_INTERVAL;
        self.retry_at = if is_repeated || self.error().is_some() { sent.at + POLL_INTERVAL } else { now };

        if sent.lease.is_some() {
            self.unconfirmed = Some(sent);
        }
    }

    fn on_written(&mut self, version: Version, sent: Sent, now: Moment) {
        let Sent { at, action, lease } = sent;
        let seen = Seen { version, lease, since: at, renewed_at: at, written_after: Some(at) };
        self.seen = Some(seen.following(self.seen.as_ref()));
        self.checked = Some((at, now));
        self.unconfirmed = None;
        self.access.on_written();

        if action == Action::Hold {
            self.role.on_lease_held();
            self.basis = Basis::Renewal;
        }
    }

    fn on_read(&mut self, found: Option<(Version, Option<Lease>)>, sent: &Sent, now: Moment) {
        // A write whose reply was lost counts from when it was sent, because nobody can have seen it earlier.
        if let Some((version, lease @ Some(_))) = &found
            && let Some(write) = self.unconfirmed.take_if(|write| write.lease == *lease)
        {
            return self.on_written(version.clone(), write, now);
        }

        let previous_check = self.checked.replace((sent.at, now));
        self.basis = Basis::Read;
        self.seen = match (found, self.seen.take()) {
            (None, _) => None,
            (Some((version, _)), Some(seen)) if seen.version == version => Some(seen),
            (Some((version, lease)), previous) => {
                // An own write of unknown age does not extend the lease.
                let is_own_write = lease.as_ref().is_some_and(|lease| lease.node == self.node);
                let recent_check = previous_check.filter(|(_, at)| now.since(*at) < LEASE_DURATION && !is_own_write);
                let written_after = recent_check.map(|(sent_at, _)| sent_at);
                let seen = Seen { version, lease, since: now, renewed_at: now, written_after };
                let seen = seen.following(previous.as_ref());

                if let (Some(previous), Some((_, checked_at))) = (previous, previous_check)
                    && self.is_metered
                    && predicts_next_renewal(seen.renewed_at.since(previous.renewed_at), now.since(checked_at))
                {
                    self.next_poll = sent.at + QUIET_PERIOD;
                }
                Some(seen)
            }
        };

        let is_holder = self.seen.as_ref().is_some_and(|seen| seen.is_held_by(self.node));
        if !is_holder {
            self.role.step_down();
        }

        let needs_write = sent.action != Action::Wait && self.other_holder(now).is_none();
        self.access.on_read(needs_write);
    }
}

/// A renewal that was on schedule, and was noticed at once, predicts the next one.
fn predicts_next_renewal(since_last_renewal: Duration, since_last_poll: Duration) -> bool {
    let is_on_schedule = since_last_renewal.abs_diff(RENEW_INTERVAL) < 2 * POLL_INTERVAL;
    let is_noticed_at_once = since_last_poll < 2 * POLL_INTERVAL;
    is_on_schedule && is_noticed_at_once
}
