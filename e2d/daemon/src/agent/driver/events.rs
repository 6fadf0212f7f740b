//! Records what the observers, the election and the session report.

use super::{Driver, requests};
use crate::agent::assess::{Problem, Writer};
use crate::agent::event::{Event, Outcome, SessionEvent};
use crate::agent::plan::{Break, OpenFailure, Stored};
use crate::code::Code;
use crate::engine::drill::Drilled;
use crate::engine::poller::StorePoll;
use crate::engine::progress::{self, DeltaProgress};
use crate::source::{Connection, Observation};
use e2d_core::base::id::Epoch;
use e2d_core::base::time::Moment;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::observe::{self, Member, Seen, Status, StorePollError};
use e2d_core::state::lineage::Lineage;
use e2d_core::state::local_state::{self, Membership};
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
            // Discard a poll that predates the last request for one. Its errors still count.
            Event::Store(polled) if polled.request_seq < self.polling.requested && polled.poll.is_ok() => {}
            Event::Store(polled) => self.on_store_poll(*polled.poll),
            Event::Stop => self.on_stop().await,
        }
        Ok(())
    }

    pub(super) async fn on_session_event(&mut self, event: SessionEvent) {
        self.read_clock();
        match event {
            SessionEvent::Opened { lineage, began, proved } => {
                self.state.proved = proved;
                self.state.overlap = None;
                self.on_opened(*lineage, began);
            }
            SessionEvent::OpenFailed(problem) => self.on_open_failed(problem).await,
            SessionEvent::DrillTools(tools) => {
                if let Err(why) = &tools {
                    tracing::info!(why, "restore drills are off");
                }
                if let Some(session) = &mut self.session {
                    session.drill_tools = Some(tools);
                }
            }
            SessionEvent::Auth(state) => {
                if let Ok(state) = &state {
                    self.world.etcd.auth = Some(*state);
                }
                if let Some(session) = &mut self.session {
                    session.auth_error = state.err();
                }
            }
            // `e2d run` starts a new chain in the same epoch, because it knows that nobody has restored its etcd.
            SessionEvent::Deltas(DeltaProgress::Restarted(_, why)) => {
                let claim = self.state.session.and_then(|session| session.claim);
                self.state.known_break = claim.map(|claim| Break { claim, why });
            }
            SessionEvent::Deltas(report) => progress::on_delta(&mut self.world, &mut self.numbers, report),
            SessionEvent::Audited(audited) => {
                self.state.overlap = audited.overlap();
                let needs_poll = self.backups.on_audit(&mut self.world, audited);
                if needs_poll {
                    self.polling.requested += 1;
                }
            }
            SessionEvent::Done { decision, action, outcome } => self.on_action_done(decision, &action, outcome),
        }
    }

    fn on_connected(&mut self, connection: Connection) {
        tracing::info!(endpoint = connection.endpoint(), cluster = %connection.cluster(), "connected to etcd");
        self.forget_etcd();

        self.outage = None;
        self.state.connected_at = Some(self.state.now);
        connection.endpoint().clone_into(&mut self.world.me.client_url);
        self.context.connection.send_replace(Some(connection));
    }

    fn on_disconnected(&mut self, problem: Problem) {
        self.forget_etcd();

        let is_news = self.outage.as_ref().is_none_or(|known| known.reason != problem.reason);
        if is_news {
            let Problem { reason, message } = problem.clone();
            tracing::warn!(error = message, reason, "cannot back up etcd; retrying");
            self.record("connect", "connect to etcd and the backup store".to_owned(), message, Some(reason));
        }
        self.outage = Some(problem);
    }

    /// Drops all that was read through the last connection. The next may reach another history.
    fn forget_etcd(&mut self) {
        if self.state.connected_at.take().is_some() {
            self.state.disconnected_at = self.state.now;
        }
        self.state.revision = None;
        self.world.etcd = observe::Etcd { process: self.world.etcd.process.clone(), ..observe::Etcd::default() };
        self.context.connection.send_replace(None);
    }

    fn on_etcd_poll(&mut self, at: Moment, Observation { status, members }: Observation) {
        // No decision of an agent depends on etcd's leader, and no admin call is relayed to it.
        let raft = Status {
            leader: None,
            term: status.term,
            index: status.applied,
            revision: status.revision,
            learner: status.learner,
        };
        let size = DatabaseSize { file_bytes: status.database_bytes, used_bytes: status.used_bytes, quota_bytes: 0 };
        let etcd = &mut self.world.etcd;
        etcd.status = Some(Seen { value: raft, at });
        etcd.space = Some(Seen { value: size, at });
        etcd.accord.alarm = status.alarms().iter().any(|alarm| alarm.kind == AlarmKind::Corrupt);

        let members = members.into_iter().map(|member| Member {
            id: member.id,
            name: member.name,
            peer_url: member.peer_urls.into_iter().next().unwrap_or_default(),
            more_urls: Vec::new(),
            learner: member.learner,
        });
        self.world.observe_members(members.collect(), at);

        self.state.revision = Some(Seen { value: status.revision, at });
        self.member = status.member;
        self.etcd_version = status.version;
    }

    fn on_store_poll(&mut self, poll: Result<StorePoll, StorePollError>) {
        let poll = match poll {
            Ok(poll) => poll,
            Err(error) => {
                Arc::make_mut(&mut self.numbers).store_errors += 1;
                self.world.observe_store(Err(error));
                return;
            }
        };

        let lineage = poll.view.lineage.as_ref().map(|(lineage, _)| lineage.clone());
        let claim = lineage.as_ref().map(|lineage| lineage.claim.nonce);
        self.follow_epoch(lineage);
        progress::on_poll(&mut self.world, Arc::make_mut(&mut self.numbers), poll);

        let reaches = self.listed_revision().unwrap_or_default();
        self.state.stored = Some(Seen { value: Stored { claim, reaches }, at: self.state.now });
    }

    /// Makes this the world's epoch. The core then forgets the backups of the previous one.
    fn follow_epoch(&mut self, lineage: Option<Lineage>) {
        if let Some(lineage) = &lineage {
            self.state.last_epoch = self.state.last_epoch.max(lineage.epoch);
        }

        let place = lineage.as_ref().map(|lineage| Membership {
            lineage: lineage.lineage,
            epoch: lineage.epoch,
            claim: lineage.claim.nonce,
            cluster: lineage.cluster_id(),
            member: self.member,
            archive: None,
        });
        self.world.on_state_saved(local_state::State { place, ..local_state::State::default() });
        self.world.recall.lineage = lineage;
    }

    async fn on_stop(&mut self) {
        tracing::info!("stopping");
        self.world.on_stop_requested();
        self.context.engine.stopping.cancel();

        let mut revision = self.state.revision.map(|seen| seen.value);
        let connection = self.context.connection.borrow().clone();
        if let Some(connection) = connection {
            let client = connection.client().with_timeout(LAST_READ_TIMEOUT);
            revision = client.revision(Consistency::Linearizable).await.ok().or(revision);
        }
        self.state.stop = Some(Seen { value: revision, at: self.state.now });
    }

    pub(super) fn observe_election(&mut self) {
        let standing = self.standing.borrow_and_update().clone();
        // After a freeze, the lease has expired before the election's task has noticed.
        self.state.term = if self.context.election.holds_lease() { standing.term } else { None };

        let started = self.context.engine.started;
        let reported_at = standing.reported_at.map(|at| Moment::default() + at.duration_since(started.into()));
        let writer = match standing.writer {
            Some(name) if standing.term.is_none() => {
                Some(Writer { name, report: serde_json::from_value(standing.report).ok(), reported_at })
            }
            _ => None,
        };

        let snapshot = |writer: &Writer| writer.report.as_ref().map(|report| (report.epoch, report.snapshot_at));
        let latest = writer.as_ref().and_then(snapshot);
        if latest.is_some() && latest != self.writer.as_ref().and_then(snapshot) {
            self.polling.requested += 1;
        }
        self.writer = writer;
    }

    fn on_opened(&mut self, lineage: Lineage, began: Option<String>) {
        self.log_opened(lineage.epoch, began);
        self.state.open_failure = None;
        self.state.known_break = None;
        if let Some(session) = &mut self.state.session {
            session.claim = Some(lineage.claim.nonce);
        }

        // Another agent may have written since this one did, and the failures were those of another session.
        self.follow_epoch(Some(lineage));
        self.world.upkeep.recorded = None;
        self.world.failures.clear();
        self.state.stored = None;
        self.polling.requested += 1;

        let wants_drills = !self.context.config.snapshots.drill_interval.is_zero();
        if let Some(session) = &mut self.session
            && wants_drills
        {
            session.find_drill_tools(self.etcd_version.clone());
        }
    }

    fn log_opened(&self, epoch: Epoch, began: Option<String>) {
        let Some(why) = began else {
            tracing::info!(%epoch, "writing backups; etcd continues the epoch");
            return self.record("writer", format!("continue the backups of epoch {epoch}"), "done".to_owned(), None);
        };

        let reason = (epoch > Epoch(1)).then(|| Code::ContinuityLost.to_string());
        if let Some(reason) = &reason {
            tracing::warn!(%epoch, why, reason, "started a new epoch");
        } else {
            tracing::info!(%epoch, "writing backups; started the first epoch");
        }
        self.record("epoch", format!("start epoch {epoch}: {why}"), "done".to_owned(), reason);
    }

    async fn on_open_failed(&mut self, problem: Problem) {
        let Problem { reason, message } = problem.clone();
        tracing::warn!(error = message, reason, "cannot start writing backups; retrying");
        self.end_session(&message).await;
        self.record("writer", "start writing backups".to_owned(), message, Some(reason));

        let count = self.state.open_failure.as_ref().map_or(1, |failure| failure.count.saturating_add(1));
        self.state.open_failure = Some(OpenFailure { count, at: self.state.now, problem });
    }

    fn on_action_done(&mut self, decision: &str, action: &Action, outcome: Result<Outcome, String>) {
        let kind = action.kind();
        if let Some(session) = &mut self.session {
            session.running.remove(&kind);
            if kind == Kind::Archive {
                requests::answer(std::mem::take(&mut session.saving), &outcome);
            }
        }

        *Arc::make_mut(&mut self.numbers).acts.entry((kind, outcome.is_ok())).or_default() += 1;
        match &outcome {
            Ok(_) => self.world.on_action_succeeded(kind),
            Err(error) => self.world.on_action_failed(kind, error.clone()),
        }
        if kind != Kind::Prune {
            self.polling.requested += 1;
        }

        let (message, reason) = match outcome {
            Ok(Outcome::Snapshot(receipt)) => {
                progress::on_snapshot(&mut self.world, receipt.revision);
                ("done".to_owned(), None)
            }
            Ok(Outcome::Pruned) => ("done".to_owned(), None),
            Ok(Outcome::Drilled(Drilled { message, passed })) => {
                (message, (!passed).then(|| Code::BackupUnrestorable.to_string()))
            }
            Err(error) => {
                tracing::warn!(act = %action, error, reason = %kind.code(), "action failed");
                (error, Some(kind.code().to_string()))
            }
        };
        self.record(decision, action.to_string(), message, reason);
    }
}
