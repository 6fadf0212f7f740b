//! Writes the decision log, and logs waits when they change.

use super::Reconciler;
use super::grace::Grace;
use crate::code::Code;
use crate::node::journal::{Entry, Journal, Topic};
use crate::proto::StatusReply;
use crate::status::notes::Notes;
use crate::status::stall::{Stall, StallTimer};
use camino::Utf8Path;
use e2d_core::decision::action::Kind;
use e2d_core::decision::report::{Line, Report};
use e2d_core::decision::wait::Blocked;
use e2d_core::plan::Verdict;

/// The decision log, and the state that keeps repeats out of it.
pub(super) struct DecisionLog {
    journal: Journal,
    notes: Notes,
    stall: StallTimer,
    grace: Grace,
    /// The plan that was last written to the decision log.
    last_plan: Vec<(&'static str, Summary)>,
    /// The plan that was last written to the daemon's log, which lacks the waits in their grace period.
    last_logged: Vec<(&'static str, Summary)>,
    /// Whether the last write failed.
    is_failing: bool,
}

impl DecisionLog {
    pub(super) fn new(state_dir: &Utf8Path) -> Self {
        Self {
            journal: Journal::new(state_dir),
            notes: Notes::default(),
            stall: StallTimer::default(),
            grace: Grace::default(),
            last_plan: Vec::new(),
            last_logged: Vec::new(),
            is_failing: false,
        }
    }
}

/// An action or a wait, without its countdowns, counts and error text.
#[derive(Debug, PartialEq, Eq)]
enum Summary {
    Wait { code: String, subject: String },
    Act(Kind),
}

fn summarize(report: &Report, blocked: &[Blocked]) -> Vec<(&'static str, Summary)> {
    let actions = report.lines.iter().filter_map(|Line { decision, verdict }| match verdict {
        Verdict::Act(action) => Some((*decision, Summary::Act(action.kind()))),
        Verdict::Idle | Verdict::Wait(_) => None,
    });
    let waits = blocked.iter().map(|Blocked { decision, wait, .. }| {
        (*decision, Summary::Wait { code: wait.code(), subject: wait.subject() })
    });

    actions.chain(waits).collect()
}

impl Reconciler {
    /// Appends an entry to the decision log.
    pub(super) fn record(&mut self, decision: &str, act: String, outcome: String, reason: Option<String>) {
        self.record_with_topic(None, decision, act, outcome, reason);
    }

    pub(super) fn record_with_topic(
        &mut self,
        topic: Option<Topic>,
        decision: &str,
        act: String,
        outcome: String,
        reason: Option<String>,
    ) {
        let reasons = reason.into_iter().collect();
        let entry = Entry { at: jiff::Timestamp::now(), decision: decision.to_owned(), act, outcome, reasons };
        // A slow disk must not block gossip, which shares this Tokio worker thread.
        let written = tokio::task::block_in_place(|| self.log.journal.append(&entry, topic));
        // Warn only once: on a full disk, every write fails.
        if let Err(error) = &written
            && !self.log.is_failing
        {
            tracing::warn!(%error, reason = %Code::LocalWriteFailed, "failed to write the decision log");
        }
        self.log.is_failing = written.is_err();
    }

    pub(super) fn log_stall(&mut self, status: &StatusReply) {
        let Some(Stall { problem, hint }) = self.log.stall.observe(status, self.world.now) else { return };
        tracing::warn!(
            cause = problem.message,
            hint,
            next = problem.next,
            reason = %problem.reason,
            "this node is still not serving"
        );
    }

    /// Logs the plan's waits if its summary has changed.
    pub(super) fn log_waits(&mut self, report: &Report, blocked: &[Blocked]) {
        self.record_waits(report, blocked);

        let worth_logging = self.log.grace.filter(blocked, self.world.now);
        let plan = summarize(report, &worth_logging);
        if plan == self.log.last_logged {
            return;
        }

        self.log.last_logged = plan;
        for Blocked { decision, wait, .. } in &worth_logging {
            tracing::info!(waits = format!("{decision}: {wait}"), reason = %wait.code(), "waiting");
        }
    }

    /// Writes the plan's waits to the decision log if its summary has changed.
    fn record_waits(&mut self, report: &Report, blocked: &[Blocked]) {
        let plan = summarize(report, blocked);
        let has_changed = plan != self.log.last_plan;
        for note in self.log.notes.next(&self.world, blocked, has_changed) {
            // A note only aids display, and `record` reports an unwritable log.
            let _ = tokio::task::block_in_place(|| self.log.journal.append_note(note));
        }
        if !has_changed {
            return;
        }

        self.log.last_plan = plan;
        tracing::debug!(plan = %report, "plan");
        for Blocked { decision, wait, .. } in blocked {
            let topic = Topic::of_wait(&self.world, &wait.released());
            self.record_with_topic(topic, decision, wait.to_string(), "waits".to_owned(), Some(wait.code()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::base::id::MemberId;
    use e2d_core::decision::reason::Reason;
    use e2d_core::decision::wait::Wait;
    use e2d_core::state::node_details::BootstrapVeto;

    fn summary_of(wait: impl Into<Wait>) -> Vec<(&'static str, Summary)> {
        summarize(&Report::default(), &[Blocked::new("promote", wait.into())])
    }

    fn lag(member: u64, behind: u64) -> Reason {
        Reason::CatchingUp { member: MemberId(member), behind }
    }

    #[test]
    fn wait_summary_changes_only_with_code_or_subject() {
        assert_eq!(summary_of(lag(1, 500)), summary_of(lag(1, 20)));
        assert_ne!(summary_of(lag(1, 500)), summary_of(lag(2, 500)));
        assert_ne!(summary_of(lag(1, 500)), summary_of(Reason::Alive(MemberId(1))));
    }

    #[test]
    fn waits_with_the_same_released_reason_have_different_summaries() {
        let vetoed = |veto| summary_of(Wait::BootstrapVetoed { peer: None, veto });
        assert_ne!(vetoed(BootstrapVeto::ReplicaUnread), vetoed(BootstrapVeto::ReplicaInUse));

        let ambiguous = Wait::NamesAmbiguous { obstacle: "a.etcd and b.etcd share an address".into() };
        assert_ne!(summary_of(ambiguous), summary_of(Reason::Settling));
    }

    #[test]
    fn a_blocked_port_is_a_new_wait_but_another_error_is_not() {
        let blocked = |behind, error: &str| {
            let reason = Box::new(lag(1, behind));
            summary_of(Wait::PeerPortBlocked { reason, peer_url: "http://10.0.0.4:2380".into(), error: error.into() })
        };

        assert_ne!(blocked(500, "refused"), summary_of(lag(1, 500)));
        assert_eq!(blocked(500, "refused"), blocked(20, "timed out"));
    }
}
