//! Chooses one writer among the agents, with a lease in the backup store that changes only by compare-and-swap.
//!
//! Limitation: in a directory, a compare-and-swap needs the store's file lock. An agent that is frozen while it holds
//! that lock blocks a takeover until it continues or is killed. The others report that as their error.

mod plan;
#[cfg(test)]
mod tests;

pub(crate) use plan::Handover;

use super::fence::FencedStore;
use super::{LEASE_KEY, key, read_lease};
use e2d_backup::store::{Condition, Store, StoreError};
use e2d_core::base::id::{NodeId, Nonce};
use e2d_support::error::chain;
use plan::{Action, LEASE_DURATION, Lease, POLL_INTERVAL, RENEW_INTERVAL, Seen};
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::{Mutex, Notify, watch};
use tokio::time::{Instant, timeout, timeout_at};

/// Exceeds the lock timeout of a directory store, whose error names the cause.
const ROUND_TIMEOUT: Duration = Duration::from_secs(12);
/// How long a write waits for a late renewal, and a shutdown for the release.
const GRACE: Duration = Duration::from_secs(5);

/// What this agent knows about the election.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Standing {
    /// Set while this agent is the writer. It changes if another agent may have written in between.
    pub(crate) term: Option<u64>,
    /// The name of the lease's holder.
    pub(crate) writer: Option<String>,
    /// The writer's last report; null until this agent has seen a renewal.
    pub(crate) report: Value,
    pub(crate) reported_at: Option<Instant>,
    expires_at: Option<Instant>,
    /// Why the lease cannot be read or written.
    pub(crate) error: Option<String>,
}

impl Standing {
    fn holds_lease(&self) -> bool {
        self.term.is_some() && self.expires_at.is_some_and(|at| Instant::now() < at)
    }
}

#[derive(Debug)]
pub(crate) struct Election {
    store: Arc<dyn Store>,
    node: NodeId,
    name: String,
    is_metered: bool,
    is_eligible: AtomicBool,
    handover: watch::Sender<Handover>,
    report: watch::Sender<Value>,
    standing: watch::Sender<Standing>,
    wake: Notify,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    seen: Option<Seen>,
    polled_at: Option<Instant>,
    /// Whether the last request wrote the lease as its holder, so that the next renewal needs no read.
    has_renewed: bool,
    is_writer: bool,
    terms: u64,
}

impl Election {
    /// `node` must be unique to this process. `is_metered` says whether the store charges for requests.
    pub(crate) fn new(store: Arc<dyn Store>, node: NodeId, name: String, is_metered: bool) -> Arc<Self> {
        Arc::new(Self {
            store,
            node,
            name,
            is_metered,
            is_eligible: AtomicBool::new(false),
            handover: watch::Sender::default(),
            report: watch::Sender::default(),
            standing: watch::Sender::default(),
            wake: Notify::new(),
            state: Mutex::default(),
        })
    }

    /// Takes part in the election until the future is dropped.
    pub(crate) async fn run(self: Arc<Self>) {
        loop {
            let next_round = self.round().await;
            let _ = timeout_at(next_round, self.wake.notified()).await;
        }
    }

    /// An agent that is not eligible releases the lease, and does not acquire it.
    pub(crate) fn set_eligible(&self, is_eligible: bool) {
        if self.is_eligible.swap(is_eligible, Ordering::SeqCst) != is_eligible {
            self.wake.notify_one();
        }
    }

    pub(crate) fn set_handover(&self, handover: Handover) {
        let has_changed = self.handover.send_replace(handover) != handover;
        if has_changed && handover == Handover::Seek {
            self.wake.notify_one();
        }
    }

    /// Sets what the next renewal tells the standbys. An urgent report costs an extra write.
    pub(crate) fn set_report(&self, report: Value, is_urgent: bool) {
        self.report.send_replace(report);
        if is_urgent && self.holds_lease() {
            self.wake.notify_one();
        }
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Standing> {
        self.standing.subscribe()
    }

    pub(crate) fn holds_lease(&self) -> bool {
        self.standing.borrow().holds_lease()
    }

    /// Returns a handle that changes `store` only while this agent holds the lease.
    pub(crate) fn fence(self: &Arc<Self>, store: Arc<dyn Store>) -> Arc<dyn Store> {
        Arc::new(FencedStore { store, election: self.clone() })
    }

    /// Releases the lease, so that a standby need not wait for it to expire.
    pub(crate) async fn resign(&self) {
        self.set_eligible(false);
        let _ = timeout(GRACE, self.round()).await;
    }

    /// Fails unless this agent holds the lease, or renews it shortly within the same term.
    pub(super) async fn confirm(&self) -> Result<(), String> {
        let mut standings = self.subscribe();
        let term = standings.borrow().term;
        let is_decided = |now: &Standing| term.is_none() || now.term != term || now.holds_lease();
        let _ = timeout(GRACE, standings.wait_for(is_decided)).await;

        let standing = standings.borrow();
        if standing.term == term && standing.holds_lease() {
            return Ok(());
        }
        Err(standing.error.clone().unwrap_or_else(|| "this agent does not hold the writer's lease".to_owned()))
    }

    /// Acts once, publishes the result, and returns when the next round is due.
    async fn round(&self) -> Instant {
        let started = Instant::now();
        let mut state = self.state.lock().await;
        let outcome = match timeout(ROUND_TIMEOUT, self.act(&mut state)).await {
            Ok(Ok(pause)) => Ok(pause),
            Ok(Err(error)) => Err(format!("cannot access the writer's lease: {}", chain(&error))),
            Err(_) => Err(format!("accessing the writer's lease timed out after {} s", ROUND_TIMEOUT.as_secs())),
        };

        self.publish(&state, outcome.clone().err());

        let next_round = started + outcome.unwrap_or(POLL_INTERVAL);
        match &state.seen {
            Some(seen) if state.has_renewed => seen.renewed_at + RENEW_INTERVAL,
            Some(seen) if seen.expires_at() > started => next_round.min(seen.expires_at()),
            _ => next_round,
        }
    }

    async fn act(&self, state: &mut State) -> Result<Duration, StoreError> {
        // Writes must stop before the release lets another agent start.
        let is_eligible = self.is_eligible.load(Ordering::SeqCst);
        if state.is_writer && !is_eligible {
            state.is_writer = false;
            self.publish(state, None);
        }

        let needs_read = !std::mem::take(&mut state.has_renewed);
        let pause = if needs_read { self.observe(state).await? } else { POLL_INTERVAL };

        let handover = *self.handover.borrow();
        let action = plan::plan(state.seen.as_ref(), self.node, is_eligible, handover, Instant::now());
        if action == Action::Wait {
            return Ok(pause);
        }
        if action == Action::Release {
            state.is_writer = false;
            self.publish(state, None);
        }

        match self.write(state, action).await {
            Ok(()) => Ok(POLL_INTERVAL),
            Err(StoreError::Conflict { .. }) => self.observe(state).await,
            Err(error) => Err(error),
        }
    }

    /// Reads the lease, and returns how long the next read can wait.
    async fn observe(&self, state: &mut State) -> Result<Duration, StoreError> {
        let object = read_lease(&*self.store).await?;
        let now = Instant::now();
        let since_last_poll = state.polled_at.replace(now).map_or(Duration::MAX, |at| now - at);

        let mut pause = POLL_INTERVAL;
        state.seen = match (object, state.seen.take()) {
            (None, _) => None,
            (Some(object), Some(seen)) if seen.version == object.version => Some(seen),
            (Some(object), previous) => {
                // An own write whose reply was lost does not extend the lease: others may have seen it much earlier.
                let lease: Option<Lease> = serde_json::from_slice(&object.bytes).ok();
                let is_own_write = lease.as_ref().is_some_and(|lease| lease.node == self.node);
                let is_fresh = since_last_poll < LEASE_DURATION && !is_own_write;
                let seen = Seen { version: object.version, lease, since: now, renewed_at: now, is_fresh };
                let seen = seen.following(previous.as_ref());

                if let Some(previous) = previous
                    && self.is_metered
                {
                    pause = plan::pause_after_renewal(seen.renewed_at - previous.renewed_at, since_last_poll);
                }
                Some(seen)
            }
        };

        state.is_writer &= state.seen.as_ref().is_some_and(|seen| seen.is_held_by(self.node));
        Ok(pause)
    }

    async fn write(&self, state: &mut State, action: Action) -> Result<(), StoreError> {
        let lease = self.next_lease(state, action);
        let bytes = serde_json::to_vec(&lease).unwrap_or_default();
        let condition = state.seen.as_ref().map_or(Condition::Absent, |seen| Condition::Matches(seen.version.clone()));

        let since = Instant::now();
        let version = self.store.put(&key(LEASE_KEY)?, &bytes, condition).await?;
        let seen = Seen { version, lease: Some(lease), since, renewed_at: since, is_fresh: true };
        state.seen = Some(seen.following(state.seen.as_ref()));
        state.polled_at = Some(since);

        if action == Action::Hold {
            state.terms += u64::from(!state.is_writer);
            state.is_writer = true;
            state.has_renewed = true;
        }
        Ok(())
    }

    fn next_lease(&self, state: &State, action: Action) -> Lease {
        let current = state.seen.as_ref().and_then(|seen| seen.lease.as_ref());
        let nonce = Nonce(rand::random());
        let successor = match (action, current) {
            (Action::Volunteer, Some(current)) => {
                return Lease { nonce, successor: Some(self.node), ..current.clone() };
            }
            (Action::Release, Some(current)) => current.successor,
            _ => None,
        };

        let renewal = match &state.seen {
            Some(seen) if state.is_writer && !seen.is_renewal_due(Instant::now()) => seen.renewal(),
            _ => Some(nonce),
        };

        Lease {
            node: self.node,
            name: self.name.clone(),
            nonce,
            renewal,
            released: action == Action::Release,
            report: self.report.borrow().clone(),
            seeks_successor: *self.handover.borrow() == Handover::Seek,
            successor,
        }
    }

    fn publish(&self, state: &State, error: Option<String>) {
        let mut standing = Standing { term: state.is_writer.then_some(state.terms), error, ..Standing::default() };
        if let Some(seen) = &state.seen
            && let Some(lease) = &seen.lease
            && !seen.is_free(Instant::now())
        {
            standing.writer = Some(lease.name.clone());
            // A volunteer's write is not a renewal.
            if seen.is_fresh && lease.successor.is_none() {
                standing.report = lease.report.clone();
                standing.reported_at = Some(seen.since);
                standing.expires_at = Some(seen.expires_at());
            }
        }

        if *self.standing.borrow() != standing {
            self.standing.send_replace(standing);
        }
    }
}
