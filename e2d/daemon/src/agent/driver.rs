//! The agent's loop: records events, plans, and applies the plan.

mod events;
mod requests;
mod status;

use super::assess::{Backlog, Problem, Writer, WriterReport};
use super::event::{Event, SessionEvent};
use super::master_keys::KeyFiles;
use super::plan::{self, State, Step};
use super::session::Session;
use super::{Context, notify_systemd};
use crate::admin::request::Request;
use crate::agent_store::Standing;
use crate::code::Code;
use crate::engine::health::BackupHealth;
use crate::engine::pace::SETTLED_POLL_INTERVAL;
use crate::engine::poller::{self, RestoreChecks};
use crate::engine::{self, progress, send_if_changed};
use crate::journal::{Entry, Journal};
use crate::metrics::{PublishedState, Stats};
use crate::proto::Certificate;
use crate::source;
use e2d_core::base::id::MemberId;
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Kind;
use e2d_core::decision::report::{Line, Report};
use e2d_core::observe::{AgentRole, Gate, LocalNode, Process, World};
use e2d_core::plan::{Verdict, deltas, plan_backups};
use e2d_core::state::local_state::{self, Identity, SavedClusterState};
use e2d_terminal::exit::Failure;
use sd_notify::NotifyState;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};

/// The longest time between plans. Timeouts and backoffs expire without an event.
const TICK: Duration = Duration::from_secs(1);
/// How often the watchdog is pinged, and the host's free space, keys and certificates are read.
const HOUSEKEEPING_INTERVAL: Duration = Duration::from_secs(10);
/// The store's polling interval after an error.
const STORE_RETRY_INTERVAL: Duration = Duration::from_secs(1);
const RESIGN_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) struct Driver {
    context: Arc<Context>,
    /// The input of the agent's own plan.
    state: State,
    /// The input of the core's plan. It shows the connected member as the local etcd.
    world: World,
    session: Option<Session>,
    standing: watch::Receiver<Standing>,
    /// The lease's holder, if that is another agent.
    writer: Option<Writer>,
    /// What this agent last gave the election to publish.
    own_report: WriterReport,
    member: MemberId,
    etcd_version: String,
    /// Why there is no connection.
    outage: Option<Problem>,
    polling: StorePolling,
    backups: BackupHealth,
    backlog: Backlog,
    /// The operators who wait for a snapshot to start.
    queued: Vec<Request>,
    certificates: Vec<Certificate>,
    key_files: KeyFiles,
    key_problem: Option<Problem>,
    housekeeping_due: Moment,
    numbers: Arc<Stats>,
    published: watch::Sender<Arc<PublishedState>>,
}

/// Requests polls of the store by sequence number.
struct StorePolling {
    pace: watch::Sender<(Duration, u64)>,
    /// Incrementing it triggers a poll, and discards the result of one that is in flight.
    requested: u64,
}

impl Driver {
    /// Starts polling the store, and publishes the first status.
    pub(super) fn new(
        context: Arc<Context>,
        events: mpsc::Sender<Event>,
        published: watch::Sender<Arc<PublishedState>>,
    ) -> Self {
        let pace = watch::Sender::new((SETTLED_POLL_INTERVAL, 0));
        tokio::spawn(poller::run(context.engine.clone(), RestoreChecks::default(), events, pace.subscribe()));

        let numbers = Stats { started: jiff::Timestamp::now(), records_changes: true, ..Stats::default() };
        let mut driver = Self {
            state: State::default(),
            world: initial_world(&context),
            session: None,
            standing: context.election.subscribe(),
            writer: None,
            own_report: WriterReport::default(),
            member: MemberId(0),
            etcd_version: String::new(),
            outage: None,
            polling: StorePolling { pace, requested: 0 },
            backups: BackupHealth::default(),
            backlog: Backlog::default(),
            queued: Vec::new(),
            certificates: Vec::new(),
            key_files: KeyFiles::read(&context.config),
            key_problem: None,
            housekeeping_due: Moment::default(),
            numbers: Arc::new(numbers),
            published,
            context,
        };
        driver.publish(&Report::default());
        driver
    }

    pub(super) async fn run(
        mut self,
        mut inbox: mpsc::Receiver<Event>,
        mut requests: mpsc::Receiver<Request>,
    ) -> Result<(), Failure> {
        loop {
            tokio::select! {
                Some(event) = inbox.recv() => self.on_event(event).await?,
                Some(event) = session_event(self.session.as_mut()) => self.on_session_event(event).await,
                Some(request) = requests.recv() => self.on_request(request),
                Ok(()) = self.standing.changed() => {}
                () = tokio::time::sleep(TICK) => {}
            }

            self.read_clock();
            self.keep_house();
            self.observe_election();
            self.state.backed_up = self.backed_up();

            while let Some(step) = plan::next_step(&self.state) {
                match step {
                    Step::StartSession(session) => {
                        let Some(connection) = self.context.connection.borrow().clone() else { break };
                        self.session = Some(Session::start(
                            self.context.clone(),
                            connection,
                            self.state.known_break.clone(),
                            self.state.last_epoch,
                        ));
                        self.state.session = Some(session);
                    }
                    Step::EndSession(why) => self.end_session(why).await,
                    Step::Exit => {
                        self.shut_down().await;
                        return Ok(());
                    }
                }
            }

            let report = self.drive_engine();
            self.publish(&report);
            self.drive_election();
        }
    }

    fn drive_election(&self) {
        // A proof and a verification each need one copy of the database.
        let has_space =
            self.world.etcd.space.as_ref().is_some_and(|size| self.world.free_bytes > Some(size.value.file_bytes));
        let can_prove = has_space && self.unreadable_reason().is_none();
        let snapshot_failure = self.world.failures.get(&Kind::Archive);

        let election = &self.context.election;
        election.set_handover(plan::handover(&self.state, snapshot_failure, can_prove));
        election.set_eligible(plan::wants_lease(&self.state));
    }

    fn read_clock(&mut self) {
        self.state.now = self.context.engine.now();
        self.world.now = self.state.now;
    }

    fn keep_house(&mut self) {
        if self.state.now < self.housekeeping_due {
            return;
        }
        self.housekeeping_due = self.state.now + HOUSEKEEPING_INTERVAL;

        notify_systemd(NotifyState::Watchdog);
        self.world.free_bytes = e2d_etcd::durable::free_bytes(&self.context.engine.state_dir).ok();
        self.certificates = source::certificates(&self.context.config.source);
        self.key_problem = self.key_files.check();
    }

    /// Asks the core for its plan, and passes that to the engine.
    fn drive_engine(&mut self) -> Report {
        let role = if plan::writes(&self.state) { AgentRole::Writer } else { AgentRole::Standby };
        self.world.observe_agent_role(role);
        let can_drill = matches!(self.session, Some(Session { drill_tools: Some(Ok(_)), .. }));
        self.world.policy.drill_interval =
            if can_drill { self.context.config.snapshots.drill_interval } else { Duration::ZERO };

        let report = plan_backups(&self.world);
        let recording = deltas::stream_to_write(&self.world);
        let audit = self.backups.supervise(&self.context.engine, &mut self.world);
        progress::track_lag(&self.world, &mut self.numbers, recording);

        let interval = if self.world.trouble.is_some() { STORE_RETRY_INTERVAL } else { SETTLED_POLL_INTERVAL };
        send_if_changed(&self.polling.pace, (interval, self.polling.requested));

        // Operator requests take precedence over planned actions.
        self.start_requests();
        let Some(session) = &mut self.session else { return report };
        send_if_changed(&session.recording, recording);
        send_if_changed(&session.audit, audit);
        for Line { decision, verdict } in &report.lines {
            if let Verdict::Act(action) = verdict
                && session.can_begin(action)
            {
                session.begin(decision, action.clone(), self.world.clone());
            }
        }
        report
    }

    async fn end_session(&mut self, why: &str) {
        let was_open = self.state.session.take().is_some_and(|session| session.claim.is_some());
        let Some(session) = self.session.take() else { return };
        self.world.etcd.auth = None;

        for request in session.end().await.into_iter().chain(self.queued.drain(..)) {
            requests::interrupt(request, why);
        }

        if was_open {
            tracing::info!(why, "stopped writing backups");
            self.record("writer", format!("stop writing backups: {why}"), "done".to_owned(), None);
            self.polling.requested += 1;
        }
    }

    /// Flushes the replica and releases the lease, so that a standby need not wait for it to expire.
    async fn shut_down(&mut self) {
        let was_writing = plan::writes(&self.state);
        let backed_up = if was_writing { self.state.backed_up } else { None };
        let last_revision = self.state.stop.and_then(|stop| stop.value);
        if let Some(revision) = last_revision
            && self.state.term.is_some()
            && backed_up < last_revision
        {
            tracing::warn!(%revision, reason = %Code::WritesNotBackedUp, "stopping before etcd's revision is backed up");
        }
        self.end_session("the agent is stopping").await;

        if tokio::time::timeout(RESIGN_TIMEOUT, self.context.election.resign()).await.is_err() {
            tracing::info!("releasing the writer's lease timed out; it expires by itself");
        }
        if let Some(replica) = &self.context.engine.replica
            && backed_up.is_some()
        {
            notify_systemd(NotifyState::Watchdog);
            replica.flush(self.context.node, backed_up).await;
        }
    }

    /// Appends an entry to the decision log, which `e2d why` shows.
    fn record(&self, decision: &str, act: String, outcome: String, reason: Option<String>) {
        let reasons = reason.into_iter().collect();
        let entry = Entry { at: jiff::Timestamp::now(), decision: decision.to_owned(), act, outcome, reasons };

        let journal = Journal::new(&self.context.engine.state_dir);
        if let Err(error) = tokio::task::block_in_place(|| journal.append(&entry)) {
            tracing::warn!(%error, reason = %Code::LocalWriteFailed, "failed to write the decision log");
        }
    }
}

async fn session_event(session: Option<&mut Session>) -> Option<SessionEvent> {
    session?.inbox.recv().await
}

fn initial_world(context: &Context) -> World {
    let now = context.engine.now();
    let policy = engine::policy(&context.config.snapshots);
    let me = LocalNode { label: context.name.clone(), ..LocalNode::default() };
    let identity = Identity { node: context.node, machine: String::new(), mounted: false, former: Vec::new() };

    let mut world =
        World::new(now, policy, me, Some(identity), local_state::State::default(), SavedClusterState::default());
    world.etcd.process = Process::Running { gate: Gate::Open, since: now };
    world.observe_agent_role(AgentRole::Standby);
    world
}
