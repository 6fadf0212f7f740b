//! Decides when the agent wants the writer's lease, when a session starts and ends, and when the agent exits. Pure.

use super::assess::Problem;
use crate::agent_store::Handover;
use e2d_core::base::id::{Epoch, Nonce, Revision};
use e2d_core::base::time::Moment;
use e2d_core::observe::{Failure, Seen};
use std::time::Duration;

/// How long a writer keeps its lease without etcd. It may only be moving to another member.
const RECONNECT_GRACE: Duration = Duration::from_secs(5);
/// After this many sessions in a row have failed to open, another agent gets a turn.
const MAX_OPEN_FAILURES: u32 = 4;
/// Long enough for a standby to find the lease released.
const YIELD_TIME: Duration = Duration::from_secs(30);
/// After this many snapshots in a row have failed, the writer seeks a successor.
const MAX_SNAPSHOT_FAILURES: u32 = 3;
/// How long after its own failure an agent does not volunteer. All may fail alike, and each handover costs a proof.
const VOLUNTEER_DELAY: Duration = Duration::from_hours(1);
/// How long a shutdown waits for the last writes to be backed up.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(10);

/// The input of the plan, and of the assessment.
#[derive(Clone, Debug, Default)]
pub(super) struct State {
    pub(super) now: Moment,
    /// When the current connection was made, which also identifies it.
    pub(super) connected_at: Option<Moment>,
    pub(super) disconnected_at: Moment,
    /// The latest linearizable revision on the current connection.
    pub(super) revision: Option<Seen<Revision>>,
    /// The term of the lease, while this agent holds it.
    pub(super) term: Option<u64>,
    pub(super) session: Option<SessionState>,
    /// The last poll of the store. Opening an epoch clears it.
    pub(super) stored: Option<Seen<Stored>>,
    /// The revision that a restore of the current epoch would reach.
    pub(super) backed_up: Option<Revision>,
    /// The revision at which the session compared etcd with the backups. `None` if it began the epoch.
    pub(super) proved: Option<Revision>,
    /// The highest revision that the session's last audit found in two deltas.
    pub(super) overlap: Option<Revision>,
    /// The highest epoch that this process has seen in the store.
    pub(super) last_epoch: Epoch,
    pub(super) known_break: Option<Break>,
    pub(super) open_failure: Option<OpenFailure>,
    /// When a stop was requested, and etcd's revision at that time.
    pub(super) stop: Option<Seen<Option<Revision>>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SessionState {
    pub(super) connected_at: Moment,
    pub(super) term: u64,
    /// The claim of the epoch that the session has opened.
    pub(super) claim: Option<Nonce>,
}

/// The store's current epoch.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Stored {
    /// `None` without a lineage object.
    pub(super) claim: Option<Nonce>,
    pub(super) reaches: Revision,
}

/// An epoch that must not be continued, whatever a proof would find.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Break {
    pub(super) claim: Nonce,
    pub(super) why: String,
}

/// Consecutive sessions that could neither continue an epoch nor begin one.
#[derive(Clone, Debug)]
pub(super) struct OpenFailure {
    pub(super) count: u32,
    pub(super) at: Moment,
    pub(super) problem: Problem,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    StartSession(SessionState),
    EndSession(&'static str),
    Exit,
}

/// Returns whether the agent should keep the lease, or campaign for it.
pub(super) fn wants_lease(state: &State) -> bool {
    let holds_lease = state.term.is_some();
    if state.stop.is_some() {
        return holds_lease;
    }
    if state.connected_at.is_none() {
        return holds_lease && state.now.since(state.disconnected_at) < RECONNECT_GRACE;
    }

    let keeps_failing = state.open_failure.as_ref().is_some_and(|failure| failure.count >= MAX_OPEN_FAILURES);
    !(keeps_failing && is_backing_off(state))
}

/// A writer whose snapshots fail still writes deltas, so it yields only to a standby that is likely to do better.
pub(super) fn handover(state: &State, snapshot_failure: Option<&Failure>, can_prove: bool) -> Handover {
    if state.term.is_some() {
        let keeps_failing = snapshot_failure.is_some_and(|failure| failure.count >= MAX_SNAPSHOT_FAILURES);
        return if keeps_failing && writes(state) { Handover::Seek } else { Handover::Abstain };
    }

    let open_failed_at = state.open_failure.as_ref().map(|failure| failure.at);
    let failed_at = snapshot_failure.map(|failure| failure.at).max(open_failed_at);
    let has_failed_recently = failed_at.is_some_and(|at| state.now.since(at) < VOLUNTEER_DELAY);
    if can_prove && !has_failed_recently { Handover::Accept } else { Handover::Abstain }
}

/// Returns whether the core may plan backups. It needs a poll of the store from after the epoch was opened.
pub(super) fn writes(state: &State) -> bool {
    let is_open = state.session.is_some_and(|session| session.claim.is_some() && end_cause(state, session).is_none());
    is_open && state.stored.is_some()
}

pub(super) fn next_step(state: &State) -> Option<Step> {
    if let Some(stop) = state.stop {
        let can_write = state.term.is_some() && state.connected_at.is_some();
        let is_flushed = writes(state) && state.backed_up >= stop.value;
        if !can_write || is_flushed || state.now.since(stop.at) >= FLUSH_TIMEOUT {
            return Some(Step::Exit);
        }
    }

    if let Some(session) = state.session {
        return end_cause(state, session).map(Step::EndSession);
    }
    if state.revision.is_none() || is_backing_off(state) {
        return None;
    }
    Some(Step::StartSession(SessionState { connected_at: state.connected_at?, term: state.term?, claim: None }))
}

fn end_cause(state: &State, session: SessionState) -> Option<&'static str> {
    if state.term != Some(session.term) {
        return Some("the writer's lease ended");
    }
    if state.connected_at != Some(session.connected_at) {
        return Some("the connection to etcd ended");
    }

    let claim = session.claim?;
    if state.known_break.as_ref().is_some_and(|known| known.claim == claim) {
        return Some("the delta chain broke");
    }

    let stored = state.stored?;
    if stored.value.claim != Some(claim) {
        return Some("the store's lineage object changed");
    }

    // A former writer's upload can arrive after the proof, with revisions that a restore of etcd has discarded.
    if state.overlap > state.proved {
        return Some("another writer's delta arrived after the comparison with etcd");
    }
    let revision = state.revision?;
    let is_store_ahead = revision.at > stored.at && revision.value < stored.value.reaches;
    is_store_ahead.then_some("the backups are ahead of etcd")
}

fn is_backing_off(state: &State) -> bool {
    let Some(failure) = &state.open_failure else { return false };
    let delay = if failure.count < MAX_OPEN_FAILURES { Duration::from_secs(failure.count.into()) } else { YIELD_TIME };
    state.now.since(failure.at) < delay
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(in crate::agent) fn second(count: u64) -> Moment {
        Moment::default() + Duration::from_secs(count)
    }

    /// A writer whose backups have all of etcd's 50 revisions.
    pub(in crate::agent) fn writer() -> State {
        State {
            now: second(100),
            connected_at: Some(second(1)),
            revision: Some(Seen { value: Revision(50), at: second(99) }),
            term: Some(3),
            session: Some(SessionState { connected_at: second(1), term: 3, claim: Some(Nonce(7)) }),
            stored: Some(stored(Some(7), 50, 90)),
            backed_up: Some(Revision(50)),
            ..State::default()
        }
    }

    fn stored(claim: Option<u128>, reaches: i64, at: u64) -> Seen<Stored> {
        Seen { value: Stored { claim: claim.map(Nonce), reaches: Revision(reaches) }, at: second(at) }
    }

    /// S28, S29
    #[test]
    fn session_ends_with_its_lease_connection_or_epoch() {
        assert!(writes(&writer()));
        assert_eq!(next_step(&writer()), None);

        for changed in [
            State { term: None, ..writer() },
            State { term: Some(5), ..writer() },
            State { connected_at: None, ..writer() },
            State { connected_at: Some(second(98)), ..writer() },
            State { stored: Some(stored(None, 0, 90)), ..writer() },
            State { stored: Some(stored(Some(8), 50, 90)), ..writer() },
            State { stored: Some(stored(Some(7), 51, 90)), ..writer() },
            State { known_break: Some(Break { claim: Nonce(7), why: String::new() }), ..writer() },
        ] {
            assert!(matches!(next_step(&changed), Some(Step::EndSession(_))), "{changed:?}");
            assert!(!writes(&changed), "{changed:?}");
        }
    }

    #[test]
    fn listing_may_be_ahead_of_an_older_poll_of_etcd() {
        assert!(writes(&State { stored: Some(stored(Some(7), 51, 100)), ..writer() }));
    }

    #[test]
    fn nothing_is_written_before_the_proof_and_a_later_poll() {
        let Some(Step::StartSession(session)) = next_step(&State { session: None, ..writer() }) else {
            panic!("no session")
        };

        assert!(!writes(&State { session: Some(session), ..writer() }));
        assert!(!writes(&State { stored: None, ..writer() }));
        assert_eq!(next_step(&State { session: None, term: None, ..writer() }), None);
    }

    #[test]
    fn writer_without_etcd_releases_the_lease_after_a_grace_period() {
        let disconnected = |at| State { connected_at: None, disconnected_at: second(at), ..writer() };

        assert!(wants_lease(&disconnected(96)));
        assert!(!wants_lease(&disconnected(95)));
        assert!(!wants_lease(&State { term: None, ..disconnected(99) }));
    }

    #[test]
    fn writer_that_cannot_open_an_epoch_backs_off_and_then_yields() {
        let failed = |count, at| {
            let failure =
                OpenFailure { count, at: second(at), problem: Problem::new("ContinuityUnknown", "disk full") };
            State { session: None, open_failure: Some(failure), ..writer() }
        };

        assert!(wants_lease(&failed(3, 99)));
        assert_eq!(next_step(&failed(3, 99)), None);
        assert!(next_step(&failed(3, 97)).is_some());
        assert!(!wants_lease(&failed(4, 71)));
        assert!(wants_lease(&failed(4, 70)));
    }

    #[test]
    fn stopping_writer_waits_a_limited_time_for_the_last_writes() {
        let stopped =
            |revision, at| State { stop: Some(Seen { value: Some(Revision(revision)), at: second(at) }), ..writer() };

        assert_eq!(next_step(&stopped(50, 99)), Some(Step::Exit));
        assert_eq!(next_step(&stopped(51, 99)), None);
        assert_eq!(next_step(&stopped(51, 90)), Some(Step::Exit));
        assert_eq!(next_step(&State { term: None, ..stopped(51, 99) }), Some(Step::Exit));
    }

    /// S28
    #[test]
    fn overlapping_deltas_end_the_session_unless_the_proof_covered_them() {
        let step = |overlap| next_step(&State { proved: Some(Revision(40)), overlap, ..writer() });

        assert_eq!(step(None), None);
        assert_eq!(step(Some(Revision(40))), None);
        assert!(matches!(step(Some(Revision(41))), Some(Step::EndSession(_))));
    }
}
