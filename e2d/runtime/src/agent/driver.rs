//! The agent's loop: records events, and applies the steps of [`e2d_agent`].

mod events;
mod requests;
mod status;
mod steps;

use super::event::{Event, SessionEvent, TaskResult};
use super::master_keys::KeyFiles;
use super::session::Session;
use super::writer::{self, Opened, Standing};
use super::{Context, notify_systemd, observe, saved};
use crate::admin::request::Request;
use crate::agent::source;
use crate::code::Code;
use crate::engine::delta_writer::Recording;
use crate::engine::health::BackupHealth;
use crate::engine::pace::SETTLED_POLL_INTERVAL;
use crate::engine::poller::{self, RestoreChecks};
use crate::engine::{self, send_if_changed};
use crate::node::journal::{Entry, Journal, Topic};
use crate::proto::Certificate;
use crate::status::metrics::{PublishedState, Stats};
use e2d_agent::lease::Response;
use e2d_agent::lineage::Recorded;
use e2d_agent::{Agent, Problem, Settings, Step};
use e2d_core::base::id::Revision;
use e2d_core::base::time::Moment;
use e2d_terminal::exit::Failure;
use sd_notify::NotifyState;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

/// The longest time between plans. Timeouts and backoffs expire without an event.
const TICK: Duration = Duration::from_secs(1);
/// How often the watchdog is pinged, and the host's free space, keys and certificates are read.
const HOUSEKEEPING_INTERVAL: Duration = Duration::from_secs(10);
/// The store's polling interval after an error.
const STORE_RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// A task of which one runs at a time. Dropping it cancels the task.
type Slot<T> = Option<AbortOnDropHandle<T>>;

pub(super) struct Driver {
    context: Arc<Context>,
    agent: Agent,
    session: Option<Session>,
    lease_request: Slot<Response>,
    /// A comparison, or the start of an epoch.
    task: Slot<TaskResult>,
    pruning: Slot<Result<(), String>>,
    /// The store as the last comparison read it.
    opened: Option<Opened>,
    /// The last epoch that this agent has seen in the store, which may lose it.
    remembered: Option<Recorded>,
    /// What the shutdown has backed up.
    flushed: Option<Revision>,
    etcd_version: String,
    /// Why there is no connection.
    outage: Option<Problem>,
    /// When the current problem with the store or the lease is next logged.
    store_warning_due: Option<Moment>,
    /// The store's polling interval, and the number of the last request for a poll.
    store_pace: watch::Sender<(Duration, u64)>,
    backups: BackupHealth,
    /// The operators who wait for a snapshot to start.
    queued: Vec<Request>,
    /// The requests that arrived before the agent knew its role.
    early: Vec<Request>,
    certificates: Vec<Certificate>,
    key_files: KeyFiles,
    key_problem: Option<Problem>,
    housekeeping_due: Moment,
    numbers: Arc<Stats>,
    published: watch::Sender<Arc<PublishedState>>,
}

impl Driver {
    /// Starts polling the store, and publishes the first status.
    pub(super) fn new(
        context: Arc<Context>,
        events: mpsc::Sender<Event>,
        published: watch::Sender<Arc<PublishedState>>,
    ) -> Self {
        let store_pace = watch::Sender::new((SETTLED_POLL_INTERVAL, 0));
        tokio::spawn(poller::run(context.engine.clone(), RestoreChecks::default(), events, store_pace.subscribe()));

        let numbers = Stats { started: jiff::Timestamp::now(), records_changes: true, ..Stats::default() };
        let mut driver = Self {
            agent: Agent::new(settings(&context), saved::load_rival(&context.engine), context.engine.now()),
            session: None,
            lease_request: None,
            task: None,
            pruning: None,
            opened: None,
            remembered: saved::load_epoch(&context.engine),
            flushed: None,
            etcd_version: String::new(),
            outage: None,
            store_warning_due: None,
            store_pace,
            backups: BackupHealth::default(),
            queued: Vec::new(),
            early: Vec::new(),
            certificates: Vec::new(),
            key_files: KeyFiles::read(&context.config),
            key_problem: None,
            housekeeping_due: Moment::default(),
            numbers: Arc::new(numbers),
            published,
            context,
        };
        driver.publish();
        driver
    }

    pub(super) async fn run(
        mut self,
        mut inbox: mpsc::Receiver<Event>,
        mut requests: mpsc::Receiver<Request>,
    ) -> Result<(), Failure> {
        loop {
            self.read_clock();
            self.keep_house();
            self.log_blocked_by_store();
            self.handle_early_requests();

            while let Some(step) = self.agent.next_step() {
                // Writes must stop before anything else, such as the release of the lease.
                self.update_fence();
                if step == Step::Exit {
                    self.flush_replica().await;
                    return Ok(());
                }
                self.apply(step).await;
            }

            self.update_fence();
            self.assign_work();
            self.publish();
            self.send_lease_request();

            let delay = self.agent.wake_at().map_or(TICK, |at| at.since(self.agent.world.now).min(TICK));
            tokio::select! {
                Some(event) = inbox.recv() => self.on_event(event).await?,
                Some(event) = session_event(self.session.as_mut()) => self.on_session_event(event),
                Some(request) = requests.recv() => self.on_request(request),
                response = finished(&mut self.lease_request) => self.on_lease_response(response),
                result = finished(&mut self.task) => self.on_task_done(result),
                result = finished(&mut self.pruning) => self.on_pruned(result),
                () = tokio::time::sleep(delay) => {}
            }
        }
    }

    fn read_clock(&mut self) {
        self.agent.set_time(self.context.engine.now());
    }

    fn instant(&self, moment: Moment) -> Instant {
        Instant::from_std(self.context.engine.started) + moment.since(Moment::default())
    }

    fn keep_house(&mut self) {
        let now = self.agent.world.now;
        if now < self.housekeeping_due {
            return;
        }
        self.housekeeping_due = now + HOUSEKEEPING_INTERVAL;

        notify_systemd(NotifyState::Watchdog);
        let (world, scratch_dir) = (&mut self.agent.world, &self.context.engine.scratch_dir);
        let drill_bytes = crate::status::space::drill_bytes(scratch_dir, world.space());
        world.observe_drill_space(e2d_etcd::durable::free_bytes(scratch_dir).ok(), drill_bytes);

        self.certificates = source::certificates(&self.context.config.source);
        self.key_problem = self.key_files.check();
    }

    fn update_fence(&self) {
        let election = self.agent.election();
        let standing = Standing {
            term: election.term(),
            valid_until: election.valid_until().map(|until| self.instant(until)),
            error: election.error().map(str::to_owned),
        };
        send_if_changed(&self.context.standing, standing);
    }

    fn assign_work(&mut self) {
        let assignments = self.agent.assignments();
        self.backups.supervise(&self.context.engine, &mut self.agent.world);
        self.context.avoided_member.send_replace(assignments.avoided_member);

        let interval = if self.agent.world.trouble.is_some() { STORE_RETRY_INTERVAL } else { SETTLED_POLL_INTERVAL };
        send_if_changed(&self.store_pace, (interval, assignments.polls_requested));

        if let Some(session) = &self.session {
            send_if_changed(
                &session.recording,
                assignments.deltas.map(|stream| Recording::of(stream, &self.agent.world)),
            );
            send_if_changed(&session.audit, assignments.audit);
        }
        if self.agent.election().term().is_none() {
            self.interrupt_queued("this agent does not hold the writer's lease");
        }
    }

    fn send_lease_request(&mut self) {
        let Some(request) = self.agent.next_lease_request() else { return };
        let store = self.context.unfenced_store.clone();
        self.lease_request = spawn(async move { writer::lease::send(&*store, request).await });
    }

    async fn flush_replica(&self) {
        if let Some(replica) = &self.context.engine.replica
            && self.flushed.is_some()
        {
            notify_systemd(NotifyState::Watchdog);
            replica.flush(self.context.node, self.flushed).await;
        }
    }

    /// Appends an entry to the decision log, which `e2d why` shows.
    fn record(&self, decision: &str, act: String, outcome: String, reason: Option<String>) {
        self.record_with_topic(None, decision, act, outcome, reason);
    }

    fn record_with_topic(
        &self,
        topic: Option<Topic>,
        decision: &str,
        act: String,
        outcome: String,
        reason: Option<String>,
    ) {
        let reasons = reason.into_iter().collect();
        let entry = Entry { at: jiff::Timestamp::now(), decision: decision.to_owned(), act, outcome, reasons };

        let journal = Journal::new(&self.context.engine.state_dir);
        if let Err(error) = tokio::task::block_in_place(|| journal.append(&entry, topic)) {
            tracing::warn!(%error, reason = %Code::LocalWriteFailed, "failed to write the decision log");
        }
    }
}

fn settings(context: &Context) -> Settings {
    let config = &context.config;
    Settings {
        node: context.node,
        name: context.name.clone(),
        policy: engine::policy(&config.snapshots),
        delta_interval: config.snapshots.delta_interval,
        poll_interval: observe::POLL_INTERVAL,
        has_other_endpoints: config.source.endpoints.len() > 1,
        is_metered: context.engine.is_billed_per_request(),
        replaced_epoch: config.replaced_epoch,
    }
}

#[expect(clippy::unnecessary_wraps, reason = "the result fills a slot")]
fn spawn<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> Slot<T> {
    Some(AbortOnDropHandle::new(tokio::spawn(Box::pin(task))))
}

/// Waits for the slot's task, and empties the slot. Waits for ever if it is empty.
async fn finished<T>(slot: &mut Slot<T>) -> T {
    let Some(task) = slot else { return std::future::pending().await };
    let result = task.await;

    *slot = None;
    // Only dropping the handle cancels a task.
    result.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()))
}

async fn session_event(session: Option<&mut Session>) -> Option<SessionEvent> {
    session?.inbox.recv().await
}
