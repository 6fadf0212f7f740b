//! Decides the agent's next step.
//!
//! The agent that holds the lease compares etcd with the backups, and continues their epoch or begins the next. It then
//! begins a branch, which ends that of the previous writer, and opens a session. In that, the core plans the backups as
//! it does for `e2d run`.

mod apply;

use crate::Rival;
use crate::continuity::{Comparison, Verdict};
use crate::lease::{self, Candidacy, Handover};
use crate::lineage::NewEpoch;
use crate::state::{Agent, Opening, Session};
use e2d_core::base::id::{Epoch, MemberId, Revision};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::decision::report::Line;
use e2d_core::decision::step::NewBranch;
use e2d_core::plan::deltas::{self, DeltaStream};
use e2d_core::plan::{self as core, prune};
use e2d_core::protocol::audit::{self, Duty};
use e2d_core::protocol::branches;
use std::time::Duration;

/// How long a writer keeps its lease without etcd. It may only be moving to another member.
const RECONNECT_GRACE: Duration = Duration::from_secs(5);
/// After this many failures in a row to open a session, another agent gets a turn.
const MAX_OPEN_FAILURES: u32 = 4;
/// Long enough for a standby to find the lease released.
const YIELD_TIME: Duration = Duration::from_secs(30);
/// How long an agent without a proof leaves a free lease to a standby that has one.
const UNPROVED_DELAY: Duration = Duration::from_secs(2);
/// After this many snapshots in a row have failed, the writer seeks a successor.
const MAX_SNAPSHOT_FAILURES: u32 = 3;
/// How long after its own failure an agent does not volunteer. All may fail alike.
const VOLUNTEER_DELAY: Duration = Duration::from_hours(1);
/// How often to prune while writes to the store fail, because it may be full.
const URGENT_PRUNE_INTERVAL: Duration = Duration::from_mins(5);
/// How long a shutdown waits for the last writes to be backed up, and then for the release of the lease.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(10);
const RELEASE_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Drop the connection to etcd, and make a new one. See [`Assignments::avoided_member`].
    Reconnect,
    /// Keep this across restarts.
    SaveRival(Option<Rival>),
    /// Answer with [`Agent::on_compared`].
    Compare(Comparison),
    /// Begin the epoch after the one that the last comparison read, and answer with [`Agent::on_epoch_begun`].
    BeginEpoch(NewEpoch),
    /// Add a branch to the record, and answer with [`Agent::on_branch_begun`].
    BeginBranch(Box<NewBranch>),
    /// Cancel one of those three, and discard its result.
    CancelTask,
    /// Start the delta writer, the audit and a round of hashes. `began` says why this agent has begun the epoch.
    StartSession {
        epoch: Epoch,
        began: Option<String>,
    },
    /// Cancel the session's tasks and actions, and discard their results.
    EndSession {
        why: EndCause,
        cancels_snapshot: bool,
    },
    /// Start a snapshot or a drill in the session, and answer with [`Agent::on_action_done`].
    Act {
        decision: &'static str,
        action: Action,
    },
    /// Answer with [`Agent::on_action_done`]. Without the lease, the store is so full that nobody can write that.
    Prune {
        has_lease: bool,
    },
    /// The shutdown waits no longer. `missing` is etcd's last revision, if this writer has not backed it up.
    StopWriting {
        backed_up: Option<Revision>,
        missing: Option<Revision>,
    },
    Exit,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EndCause {
    #[error("the agent is stopping")]
    Stopping,
    #[error("the writer's lease ended")]
    LeaseEnded,
    #[error("the connection to etcd ended")]
    Disconnected,
    #[error("the epoch's backups are not etcd's history")]
    Disproved,
    #[error("the store's lineage object changed")]
    LineageChanged,
    #[error("the store has backups that this writer has not compared with etcd")]
    UnknownBackups,
    #[error("the backups are ahead of etcd")]
    StoreAhead,
}

/// What a driver's background tasks should do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Assignments {
    pub deltas: Option<DeltaStream>,
    pub audit: Option<Duty>,
    /// A change asks for a poll of the store.
    pub polls_requested: u64,
    /// A new connection goes to another member if one serves.
    pub avoided_member: Option<MemberId>,
}

impl Agent {
    /// Returns the next step, and notes that it is taken. Call it until it returns `None`.
    pub fn next_step(&mut self) -> Option<Step> {
        self.refresh();
        let step = self.plan()?;
        self.apply(&step);
        Some(step)
    }

    #[must_use]
    pub fn assignments(&self) -> Assignments {
        Assignments {
            deltas: deltas::stream_to_write(&self.world),
            audit: audit::duty(&self.world),
            polls_requested: self.polls_requested,
            avoided_member: self.suspect.map(|suspect| suspect.member).or(self.shared_member),
        }
    }

    /// Returns the next request for the lease. Call it after the steps, and answer with [`Self::on_lease_response`].
    pub fn next_lease_request(&mut self) -> Option<lease::Request> {
        let candidacy = Candidacy {
            is_eligible: self.wants_lease(),
            delay: self.campaign_delay(),
            handover: self.handover(),
            is_taking_snapshot: self.is_taking_snapshot(),
            report: self.report(),
        };
        self.election.next_request(candidacy, self.world.now)
    }

    /// Returns when the lease needs attention. All other timeouts can wait for a tick of one second.
    #[must_use]
    pub fn wake_at(&self) -> Option<Moment> {
        self.election.wake_at(self.campaign_delay(), self.world.now)
    }

    /// Returns whether the core may plan backups. It needs a poll of the store from after the session began.
    #[must_use]
    pub fn writes(&self) -> bool {
        self.stored.is_some() && self.session.as_ref().is_some_and(|session| self.end_cause(session).is_none())
    }

    fn plan(&self) -> Option<Step> {
        if let Some(session) = &self.session
            && let Some(why) = self.end_cause(session)
        {
            return Some(Step::EndSession { why, cancels_snapshot: self.is_taking_snapshot() });
        }
        if !self.rival_guard.is_saved() {
            return Some(Step::SaveRival(self.rival_guard.rival().cloned()));
        }
        if self.task.as_ref().is_some_and(|task| Some(task.connected_at) != self.connected_at()) {
            return Some(Step::CancelTask);
        }

        if let Some(step) = self.plan_shutdown() {
            return Some(step);
        }
        if self.stop.is_some_and(|stop| stop.flushed_at.is_some()) {
            return None;
        }

        let connection = self.connection.as_ref()?;
        if connection.must_end || self.shares_writers_member() {
            return Some(Step::Reconnect);
        }

        let work = match &self.session {
            Some(session) => self.plan_action(session),
            None if self.task.is_none() => self.plan_opening().or_else(|| self.plan_comparison().map(Step::Compare)),
            None => None,
        };
        work.or_else(|| self.plan_pruning())
    }

    fn end_cause(&self, session: &Session) -> Option<EndCause> {
        if self.stop.is_some_and(|stop| stop.flushed_at.is_some()) {
            return Some(EndCause::Stopping);
        }
        if self.connected_at() != Some(session.connected_at) {
            return Some(EndCause::Disconnected);
        }
        if self.known_break.as_ref().is_some_and(|(claim, _)| *claim == session.claim) {
            return Some(EndCause::Disproved);
        }
        if session.has_unknown_backups {
            return Some(EndCause::UnknownBackups);
        }
        if self.election.term() != Some(session.term) {
            return Some(EndCause::LeaseEnded);
        }

        let stored = self.stored?;
        if stored.value.claim != Some(session.claim) {
            return Some(EndCause::LineageChanged);
        }
        let position = self.position()?;
        let is_store_ahead = position.at > stored.at && position.value.revision < stored.value.reaches;
        is_store_ahead.then_some(EndCause::StoreAhead)
    }

    fn plan_shutdown(&self) -> Option<Step> {
        let stop = self.stop?;
        let now = self.world.now;
        if let Some(flushed_at) = stop.flushed_at {
            let is_done = !self.election.needs_release() || now.since(flushed_at) >= RELEASE_TIMEOUT;
            return is_done.then_some(Step::Exit);
        }

        let is_writer = self.election.term().is_some();
        let backed_up = self.backed_up().filter(|_| self.writes() && !self.is_audit_overdue());
        let missing = stop.revision.filter(|revision| is_writer && backed_up < Some(*revision));
        let can_flush = self.connection.is_some() && now.since(stop.at) < FLUSH_TIMEOUT;
        (missing.is_none() || !can_flush).then_some(Step::StopWriting { backed_up, missing })
    }

    /// A standby on the writer's member would lose its proof if that machine fails, and both with it.
    fn shares_writers_member(&self) -> bool {
        let may_move = self.settings.has_other_endpoints && self.shared_member.is_none() && self.suspect.is_none();
        let has_invested = self.task.is_some() || self.knowledge().is_some();
        let source = self.other_writer().and_then(|writer| writer.report?.source);
        let is_shared = source.zip(self.connection.as_ref()).is_some_and(|(source, own)| source.member == own.member);
        may_move && !has_invested && is_shared
    }

    fn plan_opening(&self) -> Option<Step> {
        let (_, opening) = self.opening.as_ref().filter(|(term, _)| Some(*term) == self.election.term())?;
        Some(match opening {
            Opening::Session { start, .. } => {
                let why = start.lineage.claim.evidence.first().filter(|_| start.checkpoint.is_none());
                Step::StartSession { epoch: start.lineage.epoch, began: why.cloned() }
            }
            Opening::NewBranch(start) => {
                Step::BeginBranch(Box::new(branches::continuation(&start.lineage, &start.comparison)))
            }
            Opening::NewEpoch { why, continues_previous, .. } => Step::BeginEpoch(NewEpoch {
                by: self.settings.node,
                why: why.to_string(),
                position: self.position()?.value,
                continues_previous: *continues_previous,
            }),
        })
    }

    fn plan_comparison(&self) -> Option<Comparison> {
        let connection = self.connection.as_ref().filter(|connection| connection.position.is_some())?;
        if self.election.term().is_some() {
            return (!self.is_backing_off()).then_some(Comparison::LastBackup);
        }

        let (postponed_epoch, compare_at) = connection.compare_at;
        if postponed_epoch == self.epoch() && self.world.now < compare_at {
            return None;
        }

        // Only a comparison can show that the rival's history is this etcd's after all.
        if self.other_writer().is_none() {
            return self.blocking_rival().map(|_| Comparison::LastBackup);
        }

        // The holder may be this agent's own crashed process, so the keys are read while its lease runs out.
        if self.current_report().is_none() {
            let is_unread = self.knowledge().is_none() && self.listed_revision().is_some();
            return is_unread.then_some(Comparison::LastBackup);
        }

        let has_backups = self.backed_up().is_some();
        let report = self.current_report().filter(|report| report.epoch == self.epoch() && has_backups)?;
        let proved = match self.verdict_on(self.epoch()) {
            Some(Verdict::Proved(checkpoint)) => Some(*checkpoint),
            _ => None,
        };
        match report.checkpoint {
            // Only the store's record of etcd's position can clear a rival.
            _ if self.has_rival() => Some(Comparison::LastBackup),
            Some(reported) => (proved != Some(reported)).then_some(Comparison::Reported(reported)),
            None => proved.is_none().then_some(Comparison::LastBackup),
        }
    }

    fn plan_action(&self, session: &Session) -> Option<Step> {
        let is_idle = |kind| self.writes() && !session.running.contains(&kind);
        if self.is_snapshot_requested && is_idle(Kind::Archive) {
            return Some(Step::Act { decision: "operator", action: Action::Archive });
        }

        self.backup_plan.report.lines.iter().find_map(|Line { decision, verdict }| match verdict {
            core::Verdict::Act(action) if action.kind() != Kind::Prune && is_idle(action.kind()) => {
                Some(Step::Act { decision, action: action.clone() })
            }
            _ => None,
        })
    }

    /// Pruning needs no session: a full scratch disk prevents that, and a full store even the lease.
    fn plan_pruning(&self) -> Option<Step> {
        let world = &self.world;
        let has_lease = self.election.valid_until() > Some(world.now) && self.election.error().is_none();
        let may_prune = has_lease || self.election.is_unwritable(world.now);
        let is_possible = world.stored_lineage().is_some() && !world.etcd.accord.alarm;
        if self.is_pruning || self.stop.is_some() || !may_prune || !is_possible {
            return None;
        }

        let may_be_full = !has_lease || world.failures.contains_key(&Kind::Archive);
        let is_urgent = may_be_full && world.pruned_at.is_none_or(|at| world.now.since(at) >= URGENT_PRUNE_INTERVAL);
        (prune::is_due(world) || is_urgent).then_some(Step::Prune { has_lease })
    }

    /// Returns whether the agent should keep the lease, or campaign for it.
    pub(crate) fn wants_lease(&self) -> bool {
        let is_writer = self.election.term().is_some();
        if self.blocking_rival().is_some() {
            return false;
        }
        if let Some(stop) = self.stop {
            return is_writer && stop.flushed_at.is_none();
        }
        if self.connection.is_none() {
            return is_writer && self.world.now.since(self.disconnected_at) < RECONNECT_GRACE;
        }

        let keeps_failing = self.open_failure.as_ref().is_some_and(|failure| failure.count >= MAX_OPEN_FAILURES);
        !(keeps_failing && self.is_backing_off())
    }

    fn campaign_delay(&self) -> Duration {
        let has_seen_others = self.connection.as_ref().is_some_and(|connection| connection.witness.is_some());
        if has_seen_others && !self.has_proof() { UNPROVED_DELAY } else { Duration::ZERO }
    }

    /// A writer whose snapshots fail still writes deltas, so it yields only to a standby that is likely to do better.
    fn handover(&self) -> Handover {
        let world = &self.world;
        let snapshot_failure = world.failures.get(&Kind::Archive);
        if self.election.term().is_some() {
            let keeps_failing = snapshot_failure.is_some_and(|failure| failure.count >= MAX_SNAPSHOT_FAILURES);
            return if keeps_failing && self.writes() { Handover::Seek } else { Handover::Abstain };
        }

        let open_failed_at = self.open_failure.as_ref().map(|failure| failure.at);
        let failed_at = snapshot_failure.map(|failure| failure.at).max(open_failed_at);
        let has_failed_recently = failed_at.is_some_and(|at| world.now.since(at) < VOLUNTEER_DELAY);

        // A verification needs one copy of the database.
        let has_space = world.etcd.space.as_ref().is_some_and(|size| world.free_bytes > Some(size.value.file_bytes));
        let can_work = has_space && self.unreadable_reason().is_none();
        if can_work && !has_failed_recently { Handover::Accept } else { Handover::Abstain }
    }

    fn is_backing_off(&self) -> bool {
        let Some(failure) = &self.open_failure else { return false };
        let delay =
            if failure.count < MAX_OPEN_FAILURES { Duration::from_secs(failure.count.into()) } else { YIELD_TIME };
        self.world.now.since(failure.at) < delay
    }
}
