//! Derives the state that depends on several observations, and records the steps that are taken.

use super::{EndCause, Step};
use crate::assess::LIVE_POLLS;
use crate::continuity::{Knowledge, Proof, Trail, Verdict};
use crate::lease::LEASE_DURATION;
use crate::state::{Agent, Opening, Session, Task, UnfinishedSnapshot, Witness};
use crate::{Report, Rival};
use e2d_core::decision::action::Kind;
use e2d_core::observe::AgentRole;
use e2d_core::plan::{self as core, plan_backups};
use std::collections::BTreeSet;
use std::time::Duration;

impl Agent {
    pub(super) fn refresh(&mut self) {
        self.follow_writer();
        self.start_trail();
        if let Some(rival) = self.rival_evidence() {
            self.rival = Some(rival.clone());
        }
        self.election.step_down_unless(self.wants_lease());

        let writes = self.writes();
        let can_drill = self.session.as_ref().is_some_and(|session| session.can_drill);
        self.world.observe_agent_role(if writes { AgentRole::Writer } else { AgentRole::Standby });
        self.world.policy.drill_interval = if can_drill { self.settings.policy.drill_interval } else { Duration::ZERO };
        self.world.track_first_snapshot();
        self.backup_plan = plan_backups(&self.world);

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

    fn start_trail(&mut self) {
        let Some(trail) = self.trail().filter(|_| self.task.is_none()) else { return };
        let Some((_, Some(reported))) = self.reported_progress() else { return };
        if trail.checksum.is_none_or(|earlier| earlier.chain != reported.chain) {
            self.learn(None, Verdict::Unprovable(Trail { checksum: Some(reported), ..trail }));
        }
    }

    /// Returns a writer that has backed up another etcd while this agent's etcd was running.
    pub(crate) fn rival_evidence(&self) -> Option<&Rival> {
        let connection = self.connection.as_ref()?;
        let Witness { writer, source, seen_at, polled_after } = connection.witness.as_ref()?;

        let is_elsewhere =
            connection.position.is_some_and(|own| own.at > *seen_at && !own.value.may_follow(source.position));
        let is_writer_behind = connection.revisions.before(*polled_after) > Some(source.position.revision);
        let has_other_keys =
            matches!(self.verdict_on(writer.epoch), Some(Verdict::Broken(why)) if why.is_other_history());
        (is_elsewhere || is_writer_behind || has_other_keys).then_some(writer)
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
        let is_planned = self.backup_plan.lines.iter().any(|line| match &line.verdict {
            core::Verdict::Act(action) => action.kind() == Kind::Archive,
            _ => self.world.failures.contains_key(&Kind::Archive),
        });
        self.is_taking_snapshot() || is_planned || self.world.store_view().is_none()
    }

    pub(super) fn apply(&mut self, step: &Step) {
        let now = self.world.now;
        let task = |comparison, checksum| {
            let connected_at = self.connected_at()?;
            Some(Task {
                connected_at,
                started_at: now,
                epoch: self.epoch(),
                term: self.election.term(),
                comparison,
                checksum,
            })
        };

        match step {
            Step::Reconnect => {
                if let Some(connection) = self.connection.as_ref().filter(|connection| !connection.must_end) {
                    self.shared_member = Some(connection.member);
                }
                self.forget_etcd();
            }
            Step::SaveRival(rival) => self.saved_rival.clone_from(rival),
            Step::Compare(comparison) => {
                self.task = task(Some(*comparison), self.reported_progress().and_then(|(_, checksum)| checksum));
            }
            Step::BeginEpoch(_) => {
                self.task = task(None, None);
                self.opening = None;
            }
            Step::CancelTask => self.task = None,
            Step::StartSession { .. } => self.start_session(),
            Step::EndSession { why, cancels_snapshot } => self.end_session(*why, *cancels_snapshot),
            Step::Act { action, .. } => self.start_action(action.kind()),
            Step::Prune { .. } => self.is_pruning = true,
            Step::StopWriting { .. } => self.stop.iter_mut().for_each(|stop| stop.flushed_at = Some(now)),
            Step::Exit => {}
        }
    }

    fn start_session(&mut self) {
        let Some((term, Opening::Session { lineage, proof, .. })) = self.opening.take() else { return };
        let Some(connection) = &mut self.connection else { return };
        connection.witness = None;
        connection.knowledge = None;

        self.session = Some(Session {
            connected_at: connection.at,
            term,
            claim: lineage.claim.nonce,
            started_at: self.world.now,
            proof,
            audited: None,
            has_audit_failed: false,
            overlap: None,
            checksum: None,
            running: BTreeSet::new(),
            can_drill: false,
        });
        (self.open_failure, self.known_break, self.rival) = (None, None, None);

        // Another agent may have written since this one did, and the failures were those of another session.
        self.follow_epoch(Some(*lineage));
        self.world.upkeep.recorded = None;
        self.world.record_begins = None;
        self.world.failures.clear();
        self.stored = None;
        self.request_store_poll();
    }

    fn end_session(&mut self, why: EndCause, cancels_snapshot: bool) {
        let (epoch, written) = (self.epoch(), self.written_revision());
        let Some(session) = self.session.take() else { return };
        self.world.etcd.auth = None;
        self.request_store_poll();

        if let Some(snapshot) = self.unfinished_snapshot.as_mut().filter(|_| cancels_snapshot) {
            snapshot.cancellations += 1;
        }

        // What this session has written is etcd's history, so a former writer needs no new comparison of all keys.
        let is_same_epoch = self.world.state.place.is_some_and(|membership| membership.claim == session.claim);
        if let (EndCause::LeaseEnded, Some(revision), Some(connection)) = (why, written, &mut self.connection)
            && is_same_epoch
        {
            let verdict = Verdict::Proved(Proof { revision, checksum: None, ..session.proof });
            connection.knowledge = Some(Knowledge { claim: session.claim, epoch, verdict });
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
