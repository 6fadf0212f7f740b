//! What an agent knows.

use crate::continuity::{Comparison, Discontinuity, Knowledge, Verdict};
use crate::lease::{Election, Holder};
use crate::revisions::Revisions;
use crate::rival::{Rival, RivalGuard, Witness};
use crate::{Checkpoint, HashRound, Problem, Report};
use e2d_core::base::id::{ClusterId, Epoch, MemberId, NodeId, Nonce, Revision};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Kind;
use e2d_core::observe::{AgentRole, BackupComparison, Gate, LocalNode, Policy, Process, Seen, StoredBranches, World};
use e2d_core::plan::{BackupSchedule, deltas};
use e2d_core::protocol::audit;
use e2d_core::protocol::backlog::Backlog;
use e2d_core::state::branches::Branch;
use e2d_core::state::epoch_log::Position;
use e2d_core::state::lineage::Lineage;
use e2d_core::state::local_state::{Identity, SavedClusterState, State};
use std::collections::BTreeSet;
use std::time::Duration;

#[derive(Clone, Debug)]
pub struct Settings {
    /// Random for each process.
    pub node: NodeId,
    pub name: String,
    pub policy: Policy,
    pub delta_interval: Duration,
    /// How often the driver polls etcd.
    pub poll_interval: Duration,
    pub has_other_endpoints: bool,
    /// Whether the store charges for requests.
    pub is_metered: bool,
    /// `--replace-epoch`.
    pub replaced_epoch: Option<Epoch>,
}

pub struct Agent {
    pub(crate) settings: Settings,
    /// The input of the core's plan. It shows the connected member as the local etcd.
    pub world: World,
    /// The core's last plan.
    pub(crate) backup_plan: BackupSchedule,
    pub(crate) election: Election,

    pub(crate) connection: Option<Connection>,
    pub(crate) disconnected_at: Moment,
    /// A member that is known or suspected to have corrupt data.
    pub(crate) suspect: Option<Suspect>,
    /// The writer's member, once this standby has tried to get away from it.
    pub(crate) shared_member: Option<MemberId>,

    /// The last poll of the store. Opening a session clears it.
    pub(crate) stored: Option<Seen<Stored>>,
    /// Incrementing it asks for a poll of the store.
    pub(crate) polls_requested: u64,
    /// The epoch and latest snapshot that the writer last reported.
    pub(crate) reported_snapshot: Option<(Epoch, Option<jiff::Timestamp>)>,
    /// When the latest verified snapshot was taken.
    pub(crate) snapshot_at: Option<jiff::Timestamp>,

    pub(crate) task: Option<Task>,
    /// What the last comparison allows this term to do.
    pub(crate) opening: Option<(u64, Opening)>,
    pub(crate) open_failure: Option<OpenFailure>,
    /// The claim of an epoch that must not be continued, whatever a comparison would find.
    pub(crate) known_break: Option<(Nonce, Discontinuity)>,
    pub(crate) rival_guard: RivalGuard,

    pub(crate) session: Option<Session>,
    pub(crate) is_pruning: bool,
    pub(crate) unfinished_snapshot: Option<UnfinishedSnapshot>,
    /// Whether an operator waits for a snapshot to start.
    pub is_snapshot_requested: bool,
    /// The most severe problem in the driver's status, which also covers the replica and the certificates.
    pub status_problem: Option<Problem>,
    pub(crate) stop: Option<Stop>,
}

/// One connection to etcd, and all that was learned through it. The next may reach another history.
#[derive(Clone, Debug)]
pub(crate) struct Connection {
    /// When it was made, which also identifies it.
    pub(crate) at: Moment,
    pub(crate) cluster: ClusterId,
    pub(crate) member: MemberId,
    /// The latest linearizable poll.
    pub(crate) position: Option<Seen<Position>>,
    pub(crate) revisions: Revisions,
    pub(crate) hashes: HashRound,
    pub(crate) backlog: Backlog,
    /// The last epoch that had this etcd's writes. The backlog says nothing about a later one.
    pub(crate) confirmed_epoch: Option<Epoch>,
    pub(crate) knowledge: Option<Knowledge>,
    /// The last writer that was backing up a live etcd during this connection.
    pub(crate) witness: Option<Witness>,
    /// A standby's comparisons in a row that proved nothing.
    pub(crate) fruitless_comparisons: u32,
    /// No standby's comparison of this epoch starts before this time.
    pub(crate) compare_at: (Epoch, Moment),
    pub(crate) must_end: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Suspect {
    pub(crate) member: MemberId,
    /// Whether the backups and another member have contradicted it. A failed drill does not show who is wrong.
    pub(crate) is_outvoted: bool,
}

/// The store's current epoch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stored {
    /// `None` without a lineage object.
    pub(crate) claim: Option<Nonce>,
    pub(crate) reaches: Revision,
}

/// The work that precedes a session. One runs at a time, and it ends with its connection.
#[derive(Clone, Debug)]
pub(crate) struct Task {
    pub(crate) connected_at: Moment,
    pub(crate) started_at: Moment,
    /// The store's epoch at that time.
    pub(crate) epoch: Epoch,
    /// The term in which it started.
    pub(crate) term: Option<u64>,
    pub(crate) work: Work,
}

#[derive(Clone, Debug)]
pub(crate) enum Work {
    Compare(Comparison),
    BeginEpoch(Box<BackupComparison>),
    BeginBranch(Box<Start>, Branch),
}

/// The next step towards a session.
#[derive(Clone, Debug)]
pub(crate) enum Opening {
    NewEpoch { why: Discontinuity, continues_previous: bool, comparison: Box<BackupComparison> },
    NewBranch(Box<Start>),
    Session { start: Box<Start>, branch: Branch, record: StoredBranches },
}

/// Where a session's backups start.
#[derive(Clone, Debug)]
pub(crate) struct Start {
    pub(crate) lineage: Lineage,
    pub(crate) comparison: BackupComparison,
    /// The last backup. `None` if this agent has just begun the epoch.
    pub(crate) checkpoint: Option<Checkpoint>,
}

/// Consecutive attempts that could neither continue an epoch nor begin one.
#[derive(Clone, Debug)]
pub(crate) struct OpenFailure {
    pub(crate) count: u32,
    pub(crate) at: Moment,
    pub(crate) problem: Problem,
}

/// The time in which this agent writes one epoch, through one connection, in one term of the lease.
#[derive(Clone, Debug)]
pub(crate) struct Session {
    pub(crate) connected_at: Moment,
    pub(crate) term: u64,
    pub(crate) claim: Nonce,
    pub(crate) started_at: Moment,
    /// The revision of the last backup when the session began, and etcd's at that time.
    pub(crate) compared: Revision,
    pub(crate) etcd_at_start: Revision,
    /// The revision up to which the last successful audit checked the backups.
    pub(crate) audited: Option<Seen<Revision>>,
    pub(crate) has_audit_failed: bool,
    /// Whether an audit has found backups beyond those that this session has compared or written.
    pub(crate) has_unknown_backups: bool,
    /// The last state that this session has compared, uploaded or audited.
    pub(crate) checkpoint: Option<Checkpoint>,
    pub(crate) running: BTreeSet<Kind>,
    pub(crate) can_drill: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct UnfinishedSnapshot {
    /// When the first attempt started.
    pub(crate) since: Moment,
    pub(crate) cancellations: u32,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Stop {
    pub(crate) at: Moment,
    /// etcd's revision at that time.
    pub(crate) revision: Option<Revision>,
    /// When the agent stopped writing.
    pub(crate) flushed_at: Option<Moment>,
}

impl Agent {
    /// `rival` is what the last [`Step::SaveRival`](crate::Step::SaveRival) of an earlier process had.
    #[must_use]
    pub fn new(settings: Settings, rival: Option<Rival>, now: Moment) -> Self {
        let me = LocalNode { label: settings.name.clone(), ..LocalNode::default() };
        let identity = Identity { node: settings.node, machine: String::new(), mounted: false, former: Vec::new() };
        let policy = settings.policy.clone();
        let mut world = World::new(now, policy, me, Some(identity), State::default(), SavedClusterState::default());
        world.etcd.process = Process::Running { gate: Gate::Open, since: now };
        world.observe_agent_role(AgentRole::Standby);

        Self {
            world,
            backup_plan: BackupSchedule::default(),
            election: Election::new(settings.node, settings.name.clone(), settings.is_metered),
            connection: None,
            disconnected_at: now,
            suspect: None,
            shared_member: None,
            stored: None,
            polls_requested: 0,
            reported_snapshot: None,
            snapshot_at: None,
            task: None,
            opening: None,
            open_failure: None,
            known_break: None,
            rival_guard: RivalGuard::new(rival, settings.replaced_epoch),
            session: None,
            is_pruning: false,
            unfinished_snapshot: None,
            is_snapshot_requested: false,
            status_problem: None,
            stop: None,
            settings,
        }
    }

    #[must_use]
    pub fn election(&self) -> &Election {
        &self.election
    }

    #[must_use]
    pub fn backup_plan(&self) -> &BackupSchedule {
        &self.backup_plan
    }

    #[must_use]
    pub fn is_stopping(&self) -> bool {
        self.stop.is_some()
    }

    /// Returns the epoch that this agent last saw in the store, or 0.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.world.state.place.map_or(Epoch(0), |membership| membership.epoch)
    }

    /// Returns the agent that holds the lease, if that is another one.
    #[must_use]
    pub fn other_writer(&self) -> Option<Holder<'_>> {
        self.election.other_holder(self.world.now)
    }

    /// Returns the other writer's report, unless it may describe etcd as it was before this connection.
    pub(crate) fn current_report(&self) -> Option<&Report> {
        let writer = self.other_writer()?;
        writer.report.filter(|_| writer.seen_at > self.connected_at() && self.connection.is_some())
    }

    pub(crate) fn is_taking_snapshot(&self) -> bool {
        self.session.as_ref().is_some_and(|session| session.running.contains(&Kind::Archive))
    }

    pub(crate) fn connected_at(&self) -> Option<Moment> {
        self.connection.as_ref().map(|connection| connection.at)
    }

    pub(crate) fn position(&self) -> Option<Seen<Position>> {
        self.connection.as_ref()?.position
    }

    pub(crate) fn knowledge(&self) -> Option<&Knowledge> {
        self.connection.as_ref()?.knowledge.as_ref()
    }

    /// Returns what is known about etcd and this epoch.
    pub(crate) fn verdict_on(&self, epoch: Epoch) -> Option<&Verdict> {
        self.knowledge().filter(|known| known.epoch == epoch).map(|known| &known.verdict)
    }

    /// Returns whether this standby's last comparison found that etcd has the current epoch's history.
    #[must_use]
    pub fn has_proof(&self) -> bool {
        matches!(self.verdict_on(self.epoch()), Some(Verdict::Proved(_)))
    }

    pub(crate) fn has_rival(&self) -> bool {
        self.rival_guard.rival().is_some()
    }

    pub(crate) fn blocking_rival(&self) -> Option<&Rival> {
        self.rival_guard.blocking_rival(self.epoch())
    }

    /// Returns a writer that has backed up another etcd during this connection.
    pub(crate) fn witnessed_rival(&self) -> Option<&Rival> {
        let connection = self.connection.as_ref()?;
        let witness = connection.witness.as_ref()?;

        let verdict = self.verdict_on(witness.writer.epoch);
        witness.is_rival_of(connection.position, &connection.revisions, verdict).then_some(&witness.writer)
    }

    /// Returns how far the current epoch's backups reached at the last listing.
    pub(crate) fn listed_revision(&self) -> Option<Revision> {
        let membership = self.world.state.place?;
        let view = &self.world.store.as_ref()?.value;
        view.verified_snapshots(&membership).map(|snapshot| snapshot.reaches).max()
    }

    /// Returns the last revision of this session's deltas, if a snapshot connects to them.
    pub(crate) fn restorable_deltas(&self) -> Option<Revision> {
        // No audit covers a new chain until its snapshot has finished, which may take long.
        let is_audited = self.session.as_ref()?.audited.map(|seen| seen.value) >= self.world.record_begins;
        self.world.upkeep.recorded.filter(|_| is_audited && deltas::are_restorable(&self.world))
    }

    /// Returns the revision that a restore of the current epoch would reach, with the deltas since the last listing.
    #[must_use]
    pub fn backed_up(&self) -> Option<Revision> {
        let listed = self.listed_revision()?;
        if let Some(Holder { report: Some(report), seen_at: Some(_), .. }) = self.other_writer() {
            return if report.epoch == self.epoch() { report.backed_up } else { None };
        }

        match audit::loss(&self.world) {
            Some(loss) => loss.restorable,
            None => self.restorable_deltas().max(Some(listed)),
        }
    }

    /// Returns a time before which all of etcd's writes are backed up, or else when the agent connected.
    #[must_use]
    pub fn complete_at(&self) -> Option<Moment> {
        self.connection.as_ref().map(|connection| connection.backlog.complete_at().unwrap_or(connection.at))
    }

    /// Returns why this agent cannot read the current epoch, if that has only unreadable snapshots.
    #[must_use]
    pub fn unreadable_reason(&self) -> Option<&str> {
        if self.listed_revision().is_some() {
            return None;
        }
        let view = &self.world.store.as_ref()?.value;
        view.closed.iter().find(|snapshot| snapshot.epoch == self.epoch()).map(|snapshot| snapshot.why.as_str())
    }

    /// Returns the last revision at which a majority of the voters had the connected member's keyspace hash.
    #[must_use]
    pub fn quorum_revision(&self) -> Option<Revision> {
        match self.connection.as_ref()?.hashes {
            HashRound::Confirmed(revision) => Some(revision),
            HashRound::Pending | HashRound::Undecided | HashRound::Outvoted => None,
        }
    }

    /// Returns the member whose keys were found to differ from the backups and from another member's.
    #[must_use]
    pub fn outvoted_member(&self) -> Option<MemberId> {
        self.suspect.filter(|suspect| suspect.is_outvoted).map(|suspect| suspect.member)
    }
}
