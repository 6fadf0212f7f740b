//! Publishes the agent's status: to the admin API and the metrics, and through the lease to the standbys.

use super::Driver;
use crate::agent::assess::{self, Problem, WriterReport};
use crate::agent::plan;
use crate::agent::session::Session;
use crate::code::Code;
use crate::metrics::PublishedState;
use crate::proto::{AGENT_PHASE, AGENT_WRITER, Health, StatusReply};
use crate::source::Connection;
use crate::status::{health, live};
use e2d_core::base::id::{Epoch, Revision};
use e2d_core::decision::report::Report;
use e2d_core::protocol::audit;
use std::sync::Arc;
use tokio::time::Instant;

/// Keeps the lease object small.
const MAX_REPORTED_CHARS: usize = 500;

impl Driver {
    /// Returns how far the current epoch's backups reached at the last listing.
    pub(super) fn listed_revision(&self) -> Option<Revision> {
        let membership = self.world.state.place?;
        let view = &self.world.store.as_ref()?.value;
        view.verified_snapshots(&membership).map(|snapshot| snapshot.reaches).max()
    }

    /// Returns the revision that a restore of the current epoch would reach, with the deltas since the last listing.
    pub(super) fn backed_up(&self) -> Option<Revision> {
        let listed = self.listed_revision()?;
        if let Some(report) = self.writer.as_ref().and_then(|writer| writer.report.as_ref()) {
            return if report.epoch == self.epoch() { report.backed_up } else { None };
        }

        match (audit::loss(&self.world), self.numbers.changes) {
            (Some(loss), _) => loss.restorable,
            (None, Some(deltas)) if plan::writes(&self.state) => Some(listed.max(deltas.through)),
            (None, _) => Some(listed),
        }
    }

    /// Returns why this agent cannot read the current epoch, if that has only unreadable snapshots.
    pub(super) fn unreadable_reason(&self) -> Option<&str> {
        if self.listed_revision().is_some() {
            return None;
        }
        let view = &self.world.store.as_ref()?.value;
        view.closed.iter().find(|snapshot| snapshot.epoch == self.epoch()).map(|snapshot| snapshot.why.as_str())
    }

    fn epoch(&self) -> Epoch {
        self.world.state.place.map_or(Epoch(0), |membership| membership.epoch)
    }

    pub(super) fn publish(&mut self, report: &Report) {
        self.backlog.update(&self.state);

        let mut status = self.status(report);
        let health = health::assess(&status, jiff::Timestamp::now());
        self.report_to_standbys(&health);
        status.health = Some(health);

        let numbers = self.numbers.clone();
        self.published.send_replace(Arc::new(PublishedState {
            at: Instant::now(),
            status,
            numbers,
            verdicts: Vec::new(),
        }));
    }

    fn status(&self, report: &Report) -> StatusReply {
        let engine = &self.context.engine;
        let mut degraded = engine.degraded.conditions();
        degraded.extend(self.problems().into_iter().map(Into::into));

        let daemon = live::Daemon {
            config: None,
            etcd_version: self.etcd_version.clone(),
            store_url: Some(engine.store.describe()),
            replica: engine.replica.as_ref().map(|replica| replica.status()),
            degraded,
            certificates: self.certificates.clone(),
            advice: Vec::new(),
        };
        let mut status = StatusReply {
            name: self.context.name.clone(),
            phase: AGENT_PHASE.to_owned(),
            role: if self.state.term.is_some() { AGENT_WRITER } else { "standby" }.to_owned(),
            leader: self.writer.as_ref().map(|writer| writer.name.clone()).unwrap_or_default(),
            members_wanted: 0,
            advice: self.advice(),
            ..live::collect(daemon, &self.world, report, &self.numbers)
        };

        // The first wait is reported as the cause of an outage.
        if !status.serves {
            let connecting = || Problem::new(Code::BackupPending, "waiting for a reply from etcd and the backup store");
            let outage = self.outage.clone().unwrap_or_else(connecting);
            status.waits.insert(0, format!("connect: {}", outage.message));
            status.waiting.insert(0, outage.into());
        }
        if let (Some(store), Some(backed_up)) = (&mut status.store, self.state.backed_up) {
            store.reaches_revision = backed_up.0;
        }
        status
    }

    /// Lists the problems that only an agent has. Without a connection, that is the only one.
    fn problems(&self) -> Vec<Problem> {
        let Some(cluster) = self.context.connection.borrow().as_ref().map(Connection::cluster) else {
            return Vec::new();
        };

        let election = self.standing.borrow().error.clone().map(|error| Problem::new(Code::WriterLeaseFailed, error));
        let role = match self.state.term {
            Some(_) => assess::as_writer(&self.state).or_else(|| self.auth_problem()),
            None => assess::as_standby(&self.state, cluster, self.writer.as_ref()),
        };
        let lag = self.backlog.problem(self.state.now, self.context.config.snapshots.delta_interval);
        [election, role, lag, self.key_problem.clone()].into_iter().flatten().collect()
    }

    fn auth_problem(&self) -> Option<Problem> {
        let current = self.world.etcd.auth?;
        let membership = self.world.state.place?;
        let view = &self.world.store.as_ref()?.value;

        let states = view.verified_snapshots(&membership).filter_map(|snapshot| view.auth.snapshots.get(&snapshot.id));
        let saved = states.max().copied().unwrap_or_default();
        let is_unsaved = (current.enabled || saved.enabled) && current > saved;
        is_unsaved.then(|| {
            Problem::new(Code::BackupPending, "no snapshot has etcd's current users, roles and auth setting yet")
        })
    }

    fn advice(&self) -> Vec<String> {
        let mut advice = Vec::new();
        if let Some(why) = self.world.lineage().and_then(|lineage| lineage.claim.evidence.first())
            && self.epoch() > Epoch(1)
        {
            advice.push(format!(
                "epoch {} began because {why}; `e2d snapshot list` shows the stored epochs",
                self.epoch()
            ));
        }
        if let Some(why) = self.unreadable_reason() {
            advice.push(format!("this agent cannot read the latest snapshot: {why}"));
        }
        if let Some(Session { drill_tools: Some(Err(why)), .. }) = &self.session {
            advice.push(format!("restore drills are off: {why}"));
        }
        if let Some(Session { auth_error: Some(why), .. }) = &self.session {
            advice.push(format!("run `e2d snapshot save` after changing etcd's users, roles or auth setting: {why}"));
        }
        advice
    }

    fn report_to_standbys(&mut self, health: &Health) {
        // A standby's report is published if it wins the lease, which is before it has checked anything.
        let problem = match self.state.term {
            None => assess::as_writer(&self.state),
            Some(_) if health.state == health::HEALTHY => None,
            Some(_) => {
                Some(Problem::new(&health.reason, health.message.chars().take(MAX_REPORTED_CHARS).collect::<String>()))
            }
        };
        let report = WriterReport {
            cluster: self.world.state.place.map(|membership| membership.cluster),
            epoch: self.epoch(),
            backed_up: self.state.backed_up,
            snapshot_at: self.numbers.verified_at,
            problem,
        };
        if report == self.own_report {
            return;
        }

        let summary =
            |report: &WriterReport| (report.epoch, report.problem.as_ref().map(|problem| problem.reason.clone()));
        let is_urgent = summary(&report) != summary(&self.own_report);
        self.context.election.set_report(serde_json::json!(report), is_urgent);
        self.own_report = report;
    }
}
