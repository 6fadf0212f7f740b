//! Derives the state that depends on several observations, and records the steps that are taken.

use super::Step;
use crate::assess::LIVE_POLLS;
use crate::lease::LEASE_DURATION;
use crate::rival::Witness;
use crate::state::{Agent, Opening, Session, Start, Task, UnfinishedSnapshot, Work};
use crate::{HashRound, Report, Rival};
use e2d_core::decision::action::Kind;
use e2d_core::observe::AgentRole;
use e2d_core::plan::{self as core, schedule_backups};
use std::collections::BTreeSet;
use std::time::Duration;

impl Agent {
    pub(super) fn refresh(&mut self) {
        self.follow_writer();
        if let Some(rival) = self.witnessed_rival().cloned() {
            self.rival_guard.on_rival_seen(rival);
        }
        self.election.step_down_unless(self.wants_lease());

        let writes = self.writes();
        let can_drill = self.session.as_ref().is_some_and(|session| session.can_drill);
        self.world.observe_agent_role(if writes { AgentRole::Writer } else { AgentRole::Standby });
        self.world.policy.drill_interval = if can_drill { self.settings.policy.drill_interval } else { Duration::ZERO };
        self.world.track_first_snapshot();
        self.backup_plan = schedule_backups(&self.world);

        self.track_backlog();
        if self.other_writer().is_some() || (writes && !self.wants_snapshot()) {
            self.unfinished_snapshot = None;
        }
    }

    fn follow_writer(&mut self) {
        let Some(writer) = self.election.other_holder(self.world.now) else { return };
        let (Some(report), Some(seen_at)) = (writer.report, writer.seen_at) else { return };
        let Report { cluster, epoch, snapshot_at, source, .. } = *report;

        if self.reported_snapshot.replace((epoch, snapshot_at)) != Some((epoch, snapshot_at)) {
            self.polls_requested += 1;
        }

        // An agent connects to another cluster than the store's only with `--accept-cluster-id`, which is consent.
        if let (Some(connection), Some(source)) = (&mut self.connection, source)
            && let Some(written_after) = writer.written_after.filter(|at| *at >= connection.at)
            && cluster == Some(connection.cluster)
            && connection.witness.as_ref().is_none_or(|known| known.seen_at != seen_at)
        {
            let writer = Rival { name: writer.name.to_owned(), epoch };
            // A report that takes longer than the lease to arrive conflicts with the next writer's.
            let polled_after = written_after - LEASE_DURATION - self.settings.poll_interval * LIVE_POLLS;
            connection.witness = Some(Witness { writer, source, seen_at, polled_after });
        }
    }

    fn track_backlog(&mut self) {
        let (now, epoch) = (self.world.now, self.epoch());
        let confirmed = self.confirmed_revision();
        let Some(connection) = &mut self.connection else { return };

        if let Some(position) = connection.position {
            connection.backlog.observe_etcd(epoch, position.value.revision, position.at);
        }
        if let Some(revision) = confirmed {
            connection.backlog.observe_backups(epoch, revision, now);
            connection.confirmed_epoch = Some(epoch);
        }
    }

    fn wants_snapshot(&self) -> bool {
        let is_planned = self.backup_plan.report.lines.iter().any(|line| match &line.verdict {
            core::Verdict::Act(action) => action.kind() == Kind::Archive,
            _ => self.world.failures.contains_key(&Kind::Archive),
        });
        self.is_taking_snapshot() || is_planned || self.world.store_view().is_none()
    }

    pub(super) fn apply(&mut self, step: &Step) {
        let now = self.world.now;
        match step {
            Step::Reconnect => {
                if let Some(connection) = self.connection.as_ref().filter(|connection| !connection.must_end) {
                    self.shared_member = Some(connection.member);
                }
                self.forget_etcd();
            }
            Step::SaveRival(_) => self.rival_guard.on_saved(),
            Step::Compare(comparison) => self.start_task(Work::Compare(*comparison)),
            Step::BeginEpoch(_) => {
                if let Some((_, Opening::NewEpoch { comparison, .. })) = self.opening.take() {
                    self.start_task(Work::BeginEpoch(comparison));
                }
            }
            Step::BeginBranch(new) => {
                if let Some((_, Opening::NewBranch(start))) = self.opening.take() {
                    self.start_task(Work::BeginBranch(start, new.branch));
                }
            }
            Step::CancelTask => self.task = None,
            Step::StartSession { .. } => self.start_session(),
            Step::EndSession { cancels_snapshot, .. } => self.end_session(*cancels_snapshot),
            Step::Act { action, .. } => self.start_action(action.kind()),
            Step::Prune { .. } => self.is_pruning = true,
            Step::StopWriting { .. } => self.stop.iter_mut().for_each(|stop| stop.flushed_at = Some(now)),
            Step::Exit => {}
        }
    }

    fn start_task(&mut self, work: Work) {
        let (started_at, epoch, term) = (self.world.now, self.epoch(), self.election.term());
        self.task = self.connected_at().map(|connected_at| Task { connected_at, started_at, epoch, term, work });
    }

    fn start_session(&mut self) {
        let Some((term, Opening::Session { start, branch, record })) = self.opening.take() else { return };
        let Start { lineage, comparison, checkpoint } = *start;
        let Some(connection) = &mut self.connection else { return };
        connection.witness = None;
        connection.knowledge = None;
        connection.hashes = HashRound::Pending;

        self.session = Some(Session {
            connected_at: connection.at,
            term,
            claim: lineage.claim.nonce,
            started_at: self.world.now,
            compared: comparison.finding.revision(),
            etcd_at_start: comparison.etcd,
            audited: None,
            has_audit_failed: false,
            has_unknown_backups: false,
            checkpoint,
            running: BTreeSet::new(),
            can_drill: false,
        });
        self.open_failure = None;
        self.known_break = None;
        self.rival_guard.on_session_started();

        // Another agent may have written since this one did, and the failures were those of another session.
        self.follow_epoch(Some(lineage));
        self.world.upkeep.recorded = None;
        self.world.record_begins = None;
        self.world.failures.clear();
        self.stored = None;
        self.request_store_poll();

        self.world.enable_branches();
        self.world.on_backups_compared(comparison, self.world.now);
        self.world.on_branch_begun(&branch, record);
    }

    fn end_session(&mut self, cancels_snapshot: bool) {
        self.session = None;
        self.world.etcd.auth = None;
        self.request_store_poll();

        if let Some(snapshot) = self.unfinished_snapshot.as_mut().filter(|_| cancels_snapshot) {
            snapshot.cancellations += 1;
        }
    }

    fn start_action(&mut self, kind: Kind) {
        if let Some(session) = &mut self.session {
            session.running.insert(kind);
        }
        if kind == Kind::Archive {
            self.is_snapshot_requested = false;
            self.unfinished_snapshot.get_or_insert(UnfinishedSnapshot { since: self.world.now, cancellations: 0 });
        }
    }
}
