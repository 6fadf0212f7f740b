//! Decides whether an agent may call the backups restorable and current (S25). Pure.
//!
//! A standby neither audits nor lists the deltas. It repeats what the writer reports with its lease, and checks that
//! report against its own polls of etcd.

use super::plan::{self, State};
use crate::code::Code;
use crate::proto::Condition;
use e2d_core::base::id::{ClusterId, Epoch, Revision};
use e2d_core::base::time::Moment;
use e2d_core::observe::Seen;
use e2d_support::error::chain;
use serde::{Deserialize, Serialize};
use std::fmt::Display;
use std::time::Duration;

/// How long a write may stay out of the backups, in addition to the delta interval. It covers two lease renewals.
const MAX_LAG: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Problem {
    pub(super) reason: String,
    pub(super) message: String,
}

impl Problem {
    pub(super) fn new(reason: impl Display, message: impl Into<String>) -> Self {
        Self { reason: format!("{reason}"), message: message.into() }
    }

    pub(super) fn of(reason: impl Display, error: &dyn std::error::Error, hint: &str) -> Self {
        Self::new(reason, format!("{}; {hint}", chain(error)))
    }
}

impl From<Problem> for Condition {
    fn from(Problem { reason, message }: Problem) -> Self {
        Self { reason, message }
    }
}

/// What the writer stores with its lease.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct WriterReport {
    pub(super) cluster: Option<ClusterId>,
    pub(super) epoch: Epoch,
    pub(super) backed_up: Option<Revision>,
    /// When the latest verified snapshot was taken. A change makes the standbys list the store.
    pub(super) snapshot_at: Option<jiff::Timestamp>,
    /// The most severe problem in the writer's status.
    pub(super) problem: Option<Problem>,
}

/// The other agent that holds the lease.
#[derive(Clone, Debug)]
pub(super) struct Writer {
    pub(super) name: String,
    pub(super) report: Option<WriterReport>,
    /// When this agent last saw the lease change. Until then, its holder may be dead.
    pub(super) reported_at: Option<Moment>,
}

/// Returns why the agent that holds the lease has no backups of the etcd that it sees.
pub(super) fn as_writer(state: &State) -> Option<Problem> {
    if let Some(failure) = &state.open_failure {
        return Some(failure.problem.clone());
    }
    if !plan::writes(state) {
        return Some(Problem::new(Code::BackupPending, "checking that etcd continues the backups"));
    }
    state.backed_up.is_none().then(|| Problem::new(Code::BackupPending, "this epoch has no verified snapshot yet"))
}

/// Returns why a standby that is connected to `cluster` cannot rely on the writer.
pub(super) fn as_standby(state: &State, cluster: ClusterId, writer: Option<&Writer>) -> Option<Problem> {
    let Some(Writer { name, report, reported_at }) = writer else {
        let own_failure = state.open_failure.as_ref().map(|failure| failure.problem.clone());
        return own_failure.or(Some(Problem::new(Code::BackupWriterMissing, "no agent holds the writer's lease")));
    };

    // An older report may describe etcd as it was before a restore.
    let report = match report {
        Some(report) if *reported_at > state.connected_at => report,
        _ => return Some(Problem::new(Code::BackupPending, format!("waiting for a report from the writer, {name}"))),
    };

    if let Some(Problem { reason, message }) = &report.problem {
        return Some(Problem::new(reason, format!("on the writer, {name}: {message}")));
    }

    let is_ahead = |seen: Seen<Revision>| Some(seen.at) > *reported_at && Some(seen.value) < report.backed_up;
    if report.cluster != Some(cluster) || state.revision.is_some_and(is_ahead) {
        let message = format!("the writer, {name}, reports the backups of another cluster or history");
        return Some(Problem::new(Code::BackupWriterMissing, message));
    }
    state
        .backed_up
        .is_none()
        .then(|| Problem::new(Code::BackupPending, "this agent has read no snapshot of the writer's epoch"))
}

/// A revision that is not backed up yet, and when etcd first had it. It reveals a watch that stalls without an error.
#[derive(Debug, Default)]
pub(super) struct Backlog(Option<Seen<Revision>>);

impl Backlog {
    pub(super) fn update(&mut self, state: &State) {
        // A restored etcd may never reach the awaited revision.
        let is_pending = |awaited: &Seen<Revision>| {
            Some(awaited.value) > state.backed_up && state.revision.is_none_or(|current| current.value >= awaited.value)
        };
        self.0 = self.0.into_iter().chain(state.revision).find(is_pending);
    }

    pub(super) fn problem(&self, now: Moment, delta_interval: Duration) -> Option<Problem> {
        let Seen { value, at } = self.0?;
        let lag = now.since(at);
        let message = || format!("revision {value} is not backed up after {} s", lag.as_secs());
        (lag > MAX_LAG + delta_interval).then(|| Problem::new(Code::BackupsBehind, message()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::agent::plan::tests::{second, writer};

    fn reason(problem: Option<Problem>) -> String {
        problem.map(|problem| problem.reason).unwrap_or_default()
    }

    /// S25
    #[test]
    fn writer_is_healthy_only_with_a_proof_and_a_snapshot() {
        assert_eq!(as_writer(&writer()), None);
        assert_eq!(reason(as_writer(&State { session: None, ..writer() })), "BackupPending");
        assert_eq!(reason(as_writer(&State { backed_up: None, ..writer() })), "BackupPending");
    }

    /// S25
    #[test]
    fn standby_is_healthy_only_with_a_current_report_about_its_own_etcd() {
        let standby = State { term: None, session: None, ..writer() };
        let good =
            || WriterReport { cluster: Some(ClusterId(1)), backed_up: Some(Revision(50)), ..WriterReport::default() };
        let assess = |report, reported_at: Option<u64>| {
            let writer = Writer { name: "a".into(), report: Some(report), reported_at: reported_at.map(second) };
            reason(as_standby(&standby, ClusterId(1), Some(&writer)))
        };

        assert_eq!(assess(good(), Some(95)), "");
        assert_eq!(assess(good(), None), "BackupPending");
        assert_eq!(assess(good(), Some(0)), "BackupPending");
        assert_eq!(
            assess(WriterReport { problem: Some(Problem::new("BackupsIncomplete", "")), ..good() }, Some(95)),
            "BackupsIncomplete"
        );
        assert_eq!(assess(WriterReport { cluster: Some(ClusterId(2)), ..good() }, Some(95)), "BackupWriterMissing");
        assert_eq!(assess(WriterReport { backed_up: Some(Revision(51)), ..good() }, Some(95)), "BackupWriterMissing");
        assert_eq!(reason(as_standby(&standby, ClusterId(1), None)), "BackupWriterMissing");
    }

    #[test]
    fn backlog_reports_a_stall_but_not_a_busy_or_restored_cluster() {
        let mut backlog = Backlog::default();
        let mut observe = |at, revision, backed_up| {
            let revision = Some(Seen { value: Revision(revision), at: second(at) });
            backlog.update(&State { revision, backed_up: Some(Revision(backed_up)), ..writer() });
            reason(backlog.problem(second(at), Duration::from_secs(1)))
        };

        assert_eq!(observe(0, 60, 50), "");
        assert_eq!(observe(40, 90, 80), "");
        assert_eq!(observe(71, 95, 80), "");
        assert_eq!(observe(72, 99, 80), "BackupsBehind");
        assert_eq!(observe(73, 10, 10), "");
    }
}
