//! Passes what the observers and tasks report to the agent, and logs it.

use super::{Driver, requests};
use crate::agent::event::{Event, Outcome, SessionEvent, TaskResult};
use crate::agent::saved;
use crate::agent::source::{Connection, Observation};
use crate::code::Code;
use crate::engine::audit::Audited;
use crate::engine::drill::Drilled;
use crate::engine::poller::StorePoll;
use crate::engine::progress::{self, DeltaProgress};
use crate::node::journal::Topic;
use crate::status::stall;
use e2d_agent::continuity::{Compared, Comparison, Discontinuity, Finding};
use e2d_agent::lease::Response;
use e2d_agent::lineage::Recorded;
use e2d_agent::{DeltaEvent, EtcdPoll, HashRound, Problem};
use e2d_backup::restorable::Links;
use e2d_core::base::time::Moment;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::observe::{Member, StorePollError};
use e2d_core::state::node_state::DatabaseSize;
use e2d_etcd::client::{AlarmKind, Consistency};
use e2d_terminal::exit::Failure;
use std::sync::Arc;
use std::time::Duration;

/// How long a shutdown waits for etcd's last revision.
const LAST_READ_TIMEOUT: Duration = Duration::from_secs(2);

impl Driver {
    pub(super) async fn on_event(&mut self, event: Event) -> Result<(), Failure> {
        self.read_clock();
        match event {
            Event::Connected(connection) => self.on_connected(*connection),
            Event::Etcd { at, seen } => self.on_etcd_poll(at, *seen),
            Event::Disconnected(problem) => self.on_disconnected(problem),
            Event::Misconfigured(failure) => return Err(failure),
            // The errors of a stale poll still count.
            Event::Store(polled) if self.agent.is_stale_poll(polled.request_seq) && polled.poll.is_ok() => {}
            Event::Store(polled) => self.on_store_poll(*polled.poll),
            Event::Stop => self.on_stop().await,
        }
        Ok(())
    }

    pub(super) fn on_session_event(&mut self, event: SessionEvent) {
        self.read_clock();
        let Some(session) = &mut self.session else { return };
        match event {
            SessionEvent::DrillTools(tools) => {
                match &tools {
                    Ok(_) => self.agent.allow_drills(),
                    Err(why) => tracing::info!(why, "restore drills are off"),
                }
                session.drill_tools = Some(tools);
            }
            SessionEvent::Auth(state) => {
                if let Ok(state) = &state {
                    self.agent.world.etcd.auth = Some(*state);
                }
                session.auth_error = state.err();
            }
            SessionEvent::Deltas(DeltaProgress::Restarted(at)) => {
                self.agent.on_deltas(DeltaEvent::Restarted(at));
                progress::on_delta(&mut self.agent.world, &mut self.numbers, DeltaProgress::Restarted(at));
            }
            SessionEvent::Deltas(DeltaProgress::Contradicted(at)) => self.agent.on_deltas(DeltaEvent::Contradicted(at)),
            SessionEvent::Deltas(DeltaProgress::Uploaded(upload)) => self.agent.on_deltas(DeltaEvent::Uploaded(upload)),
            SessionEvent::Deltas(report) => progress::on_delta(&mut self.agent.world, &mut self.numbers, report),
            SessionEvent::Audited(audited) => self.on_audit(audited),
            SessionEvent::Done { decision, action, outcome } => {
                if action.kind() == Kind::Archive {
                    requests::answer(std::mem::take(&mut session.saving), &outcome);
                }
                self.on_action_done(decision, &action, outcome);
            }
        }
    }

    fn on_audit(&mut self, audited: Audited) {
        if let Ok(found) = &audited.result {
            let checksum = match found.links {
                Some(Links::Whole { checksum, .. }) => Some(checksum),
                _ => None,
            };
            self.agent.on_audit(&audited.duty, audited.proof, checksum, found.has_other_history);
        } else {
            self.agent.on_audit_failed();
        }

        let needs_poll = self.backups.on_audit(&mut self.agent.world, audited);
        if needs_poll {
            self.agent.request_store_poll();
        }
    }

    pub(super) fn on_lease_response(&mut self, response: Response) {
        self.read_clock();
        self.agent.on_lease_response(response);
    }

    /// Logs a problem with the store that keeps the agent from planning any action, whose failure would be logged.
    pub(super) fn log_blocked_by_store(&mut self) {
        let Some(Problem { reason, message }) = self.unread_store().or_else(|| self.lease_failure()) else {
            self.store_warning_due = None;
            return;
        };

        let now = self.agent.world.now;
        let due = self.store_warning_due.get_or_insert(now + stall::FIRST_WARNING_AFTER);
        if now >= *due {
            *due = now + stall::REPEAT_INTERVAL;
            let hint = "run `e2d doctor` with the agent's --data-dir, which tests the backup store";
            tracing::warn!(error = message, hint, reason, "cannot back up etcd; retrying");
        }
    }

    /// The first poll takes long if the store has many snapshots, is slow, or accepts connections but never replies.
    fn unread_store(&self) -> Option<Problem> {
        let world = &self.agent.world;
        let is_unread = world.store.is_none() && world.trouble.is_none() && self.outage.is_none();
        let message = "the first read of the backup store has not finished";
        is_unread.then(|| Problem::new(e2d_agent::Code::BackupPending, message))
    }

    fn lease_failure(&self) -> Option<Problem> {
        let reason = e2d_agent::Code::WriterLeaseFailed.to_string();
        self.agent.problems().into_iter().find(|problem| problem.reason == reason)
    }

    pub(super) fn on_pruned(&mut self, result: Result<(), String>) {
        self.read_clock();
        self.on_action_done("prune", &Action::Prune, result.map(|()| Outcome::Pruned));
    }

    pub(super) fn on_task_done(&mut self, result: TaskResult) {
        self.read_clock();
        let failure = match result {
            TaskResult::Compared(comparison, result) => {
                let compared = result.map(|(compared, opened)| {
                    if let Some(opened) = opened {
                        self.remember(opened.epochs.latest());
                        self.opened = Some(opened);
                    }
                    compared
                });
                self.log_comparison(comparison, &compared);
                self.agent.on_compared(compared)
            }
            TaskResult::EpochBegun(result) => {
                let failure = result.as_ref().as_ref().err().cloned();
                self.remember(result.as_ref().as_ref().ok());
                self.agent.on_epoch_begun(result.map(|recorded| recorded.lineage));
                failure
            }
            TaskResult::BranchBegun(result) => {
                let failure = result.as_ref().err().cloned();
                self.agent.on_branch_begun(result);
                failure
            }
        };

        if let Some(Problem { reason, message }) = failure {
            tracing::warn!(error = message, reason, "cannot start writing backups; retrying");
            self.interrupt_queued(&message);
            self.record("writer", "start writing backups".to_owned(), message, Some(reason));
        }
    }

    fn remember(&mut self, seen: Option<&Recorded>) {
        let Some(seen) = seen else { return };
        let is_known = self.remembered.as_ref().is_some_and(|known| known.lineage == seen.lineage);
        if !is_known {
            saved::save_epoch(&self.context.engine, seen);
            self.remembered = Some(seen.clone());
        }
    }

    fn log_comparison(&self, comparison: Comparison, result: &Result<Compared, Problem>) {
        let is_standby = self.agent.election().term().is_none();
        match result.as_ref().map(|compared| &compared.finding) {
            Ok(Finding::Continues(checkpoint)) if comparison == Comparison::LastBackup || !self.agent.has_proof() => {
                tracing::info!(revision = %checkpoint.revision, "etcd has the same keys as the backups");
            }
            Ok(Finding::Outvoted) => {
                let (endpoint, reason) = (&self.agent.world.me.client_url, e2d_agent::Code::SourceMemberDiffers);
                tracing::warn!(endpoint, %reason, "this member's keys differ from the backups and from another's");
            }
            Ok(Finding::Broken(Discontinuity::Compacted(revision))) if is_standby => {
                tracing::info!(%revision, "etcd has compacted the revision to compare; trying again later");
            }
            Ok(Finding::Broken(why)) if is_standby => tracing::info!(%why, "etcd does not continue the backups"),
            Err(problem) if is_standby => {
                tracing::info!(error = problem.message, "cannot compare etcd with the backups");
            }
            other => tracing::debug!(?comparison, result = ?other, "compared etcd with the backups"),
        }
    }

    fn on_connected(&mut self, connection: Connection) {
        tracing::info!(endpoint = connection.endpoint(), cluster = %connection.cluster(), "connected to etcd");
        self.record("connect", format!("connect to etcd at {}", connection.endpoint()), "done".to_owned(), None);
        self.outage = None;

        self.agent.on_connected(connection.cluster(), connection.member());
        connection.endpoint().clone_into(&mut self.agent.world.me.client_url);
        self.context.connection.send_replace(Some(connection));
    }

    fn on_disconnected(&mut self, problem: Problem) {
        self.agent.on_disconnected();
        self.context.connection.send_replace(None);

        let is_news = self.outage.as_ref().is_none_or(|known| known.reason != problem.reason);
        if is_news {
            let Problem { reason, message } = problem.clone();
            tracing::warn!(error = message, reason, "cannot back up etcd; retrying");
            self.record("connect", "connect to etcd and the backup store".to_owned(), message, Some(reason));
        }
        self.outage = Some(problem);
    }

    fn on_etcd_poll(&mut self, started_at: Moment, seen: Observation) {
        let position = seen.position();
        let Observation { status, members, quota_bytes, hashes } = seen;
        let alarms = status.alarms();
        let members = members.into_iter().map(|member| Member {
            id: member.id,
            name: member.name,
            peer_url: member.peer_urls.into_iter().next().unwrap_or_default(),
            more_urls: Vec::new(),
            learner: member.learner,
        });

        self.agent.on_etcd_poll(EtcdPoll {
            started_at,
            term: status.term,
            position,
            size: DatabaseSize { file_bytes: status.database_bytes, used_bytes: status.used_bytes, quota_bytes },
            members: members.collect(),
            has_corrupt_alarm: alarms.iter().any(|alarm| alarm.kind == AlarmKind::Corrupt),
            full: alarms.iter().filter(|alarm| alarm.kind == AlarmKind::NoSpace).map(|alarm| alarm.member).collect(),
            hashes,
        });
        self.etcd_version = status.version;

        if hashes == HashRound::Outvoted {
            let (endpoint, reason) = (&self.agent.world.me.client_url, e2d_agent::Code::SourceMemberDiffers);
            tracing::warn!(endpoint, %reason, "this member's keys differ from most others'");
        }
    }

    fn on_store_poll(&mut self, poll: Result<StorePoll, StorePollError>) {
        let numbers = Arc::make_mut(&mut self.numbers);
        match poll {
            Ok(poll) => {
                let view = progress::record_poll(numbers, poll);
                self.agent.on_store_poll(view, numbers.verified_at);
            }
            Err(error) => {
                numbers.store_errors += 1;
                self.agent.on_store_error(error);
            }
        }
    }

    async fn on_stop(&mut self) {
        tracing::info!("stopping");
        self.context.engine.stopping.cancel();

        let mut revision = None;
        let connection = self.context.connection.borrow().clone();
        if let Some(connection) = connection {
            let client = connection.client().with_timeout(LAST_READ_TIMEOUT);
            revision = client.revision(Consistency::Linearizable).await.ok();
        }
        self.agent.on_stop(revision);
    }

    fn on_action_done(&mut self, decision: &str, action: &Action, outcome: Result<Outcome, String>) {
        let kind = action.kind();
        *Arc::make_mut(&mut self.numbers).acts.entry((kind, outcome.is_ok())).or_default() += 1;

        let done = || "done".to_owned();
        let (result, message, reason) = match outcome {
            Ok(Outcome::Snapshot(receipt)) => (Ok(e2d_agent::Outcome::Snapshot(receipt.revision)), done(), None),
            Ok(Outcome::Pruned) => (Ok(e2d_agent::Outcome::Pruned), done(), None),
            Ok(Outcome::Drilled(Drilled { message, passed })) => {
                let reason = (!passed).then(|| Code::BackupUnrestorable.to_string());
                (Ok(e2d_agent::Outcome::Drilled { passed }), message, reason)
            }
            Err(error) => {
                tracing::warn!(act = %action, error, reason = %kind.code(), "action failed");
                (Err(error.clone()), error, Some(kind.code().to_string()))
            }
        };

        self.agent.on_action_done(kind, result);
        self.record_with_topic(Topic::of_action(action), decision, action.to_string(), message, reason);
    }
}
