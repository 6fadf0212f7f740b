//! The reconcile loop: applies events to the world, plans, and dispatches actions.

mod backups;
mod details;
mod etcd;
mod grace;
mod hashes;
mod holds;
mod logging;
mod metrics;
mod outcomes;
mod polling;
mod quota;
mod requests;
mod startup_check;
mod steps;
mod store;
mod termination;
mod trust;

use super::apply::Executor;
use super::context::Context;
use super::convert;
use super::event::Event;
use super::gossip::{self, GossipHandle};
use super::observe::{self, Observers};
use super::signals::Signals;
use crate::code::Code;
use crate::code::remedy::{self, Row};
use crate::engine::delta_writer::Recording;
use crate::engine::health::BackupHealth;
use crate::engine::poller::{self, Polled};
use crate::engine::{progress, send_if_changed};
use crate::node::disk::files::StateFiles;
use crate::status::metrics::PublishedState;
use crate::store::agent_store;
use e2d_core::base::id::NodeId;
use e2d_core::base::time::Moment;
use e2d_core::decision::action::{Action, Kind, Refusal};
use e2d_core::decision::safety;
use e2d_core::observe::{Process, World};
use e2d_core::plan::{self, Plan, Schedule, TRACKS, Track, Verdict};
use e2d_core::protocol::peer_port;
use hashes::Hashes;
use holds::Holds;
use logging::DecisionLog;
use metrics::Metrics;
use polling::{EtcdPolling, StorePolling};
use quota::Forecast;
use requests::Requests;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};

/// The longest time between plans. Timeouts and backoffs expire without an event.
const TICK: Duration = Duration::from_millis(250);
/// As [`TICK`], while the cluster is idle.
const IDLE_TICK: Duration = Duration::from_secs(1);
/// As [`TICK`], during a shutdown.
const STOPPING_TICK: Duration = Duration::from_millis(50);

/// The maximum number of queued events handled between two plans.
const EVENT_BATCH: usize = 64;
/// The interval of systemd watchdog pings. The unit's timeout is one minute.
const WATCHDOG_INTERVAL: Duration = Duration::from_secs(10);

/// Why the reconcile loop returned.
pub(super) enum LoopExit {
    /// A graceful shutdown finished, and etcd is stopped.
    Stopped,
    /// A re-exec was requested. etcd keeps running.
    Reexec,
    /// Operator action is required.
    Refused(RefusedRunError),
    /// Gossip failed to start.
    GossipFailed(e2d_gossip::StartError),
}

/// A refusal to run, which exits with code 78.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct RefusedRunError(pub(super) Refusal);

impl RefusedRunError {
    /// Returns the next step for the operator.
    pub(super) fn hint(&self) -> String {
        let specific = match &self.0 {
            Refusal::ForeignStore(what) if what.contains(poller::IS_REPLICA) => {
                "nothing was changed; pass the replica as --restore-from, and set --snapshot-url to an empty store"
            }
            Refusal::ForeignStore(what) if what == agent_store::AGENT_STORE => agent_store::AGENT_STORE_HINT,
            Refusal::ForeignStore(_) => {
                "nothing was changed; if the store is this cluster's, put its original key back into --gossip-key-file or \
                 --ca-key; otherwise give this cluster its own --snapshot-url, or pass --lineage to take over the lineage \
                 of a cluster whose machines and keys are all lost"
            }
            other => {
                let step = remedy::of(&other.code().to_string()).map_or_default(Row::step);
                return format!("nothing was changed; {step}");
            }
        };
        specific.to_owned()
    }
}

/// Applies events to the world, plans, and dispatches actions.
pub(super) struct Reconciler {
    context: Arc<Context>,
    /// Everything this node knows: the planner's only input.
    world: World,
    executor: Arc<Executor>,
    /// For each track, the decision whose action is running.
    busy: [Option<String>; TRACKS.len()],
    observers: Observers,
    store_polling: StorePolling,
    etcd_polling: EtcdPolling,
    gossip: GossipHandle,
    gossip_cache: gossip::PayloadCache,
    service: Service,
    log: DecisionLog,
    metrics: Metrics,
    holds: Holds,
    requests: Requests,
    hashes: Hashes,
    hash_task: Option<tokio_util::task::AbortOnDropHandle<()>>,
    forecast: Forecast,
    backups: BackupHealth,
    steps: steps::Steps,
    ca_change: trust::CaChange,
    /// Each peer's latest unanswered startup check.
    startup_checks: BTreeMap<NodeId, e2d_gossip::IncomingRequest>,
}

/// Signals received from the service manager, and notifications sent to it.
#[derive(Default)]
struct Service {
    /// Whether readiness was announced.
    ready: bool,
    /// Whether a signal requested a re-exec.
    reexec: bool,
    /// Whether a signal requested an exit.
    exiting: bool,
    /// When the watchdog was last pinged.
    pinged_at: Moment,
}

impl Reconciler {
    /// Creates a reconciler from the persisted state.
    pub(super) fn new(
        context: Arc<Context>,
        files: StateFiles,
        executor: Arc<Executor>,
        observers: Observers,
        gossip: GossipHandle,
        published: watch::Sender<Arc<PublishedState>>,
    ) -> Self {
        let StateFiles { identity, state, recall, hold } = files;
        let mut world = World::new(context.now(), context.policy.clone(), context.me.clone(), identity, state, recall);
        *world.local_details_mut() = details::at_startup(&context);
        world.observe_gossip_address(context.config.network.gossip());
        world.enable_branches();

        // A previous e2d process left etcd running, and the executor has adopted it.
        if let Some(child) = executor.child() {
            let gate = convert::gate(child.gate());
            world.on_etcd_started(Process::Running { gate, since: context.now() });
        }

        Self {
            world,
            executor,
            busy: Default::default(),
            observers,
            store_polling: StorePolling::default(),
            etcd_polling: EtcdPolling::default(),
            gossip,
            gossip_cache: gossip::PayloadCache::new(),
            service: Service::default(),
            log: DecisionLog::new(&context.state_dir),
            metrics: Metrics::new(&context.policy, published),
            holds: Holds::new(hold, context.now()),
            requests: Requests::default(),
            hashes: Hashes::default(),
            hash_task: None,
            forecast: Forecast::default(),
            backups: BackupHealth::default(),
            steps: steps::Steps::default(),
            ca_change: trust::CaChange::default(),
            startup_checks: BTreeMap::new(),
            context,
        }
    }

    /// Runs the loop until the process should exit or re-exec. Each iteration waits for an event or a tick, applies the
    /// queued events to the world, plans, and starts actions in the background.
    ///
    /// A track runs one action at a time, and is idle if it has none. The loop ends after a requested shutdown has
    /// stopped etcd, on a re-exec request, if gossip cannot start, or if the planner refuses to run.
    pub(super) async fn run(mut self, mut inbox: mpsc::Receiver<Event>, signals: Signals) -> LoopExit {
        self.inspect_disk();

        loop {
            let tick = if self.world.stopping {
                STOPPING_TICK
            } else if self.is_cluster_idle() {
                IDLE_TICK
            } else {
                TICK
            };
            let event = tokio::time::timeout(tick, inbox.recv()).await;
            self.world.set_time(self.context.now());
            match event {
                Ok(Some(event)) => self.on_event(event).await,
                Ok(None) => return LoopExit::Stopped,
                // Plan anyway, because timeouts and backoffs expire without an event.
                Err(_) => {}
            }

            // The batch is bounded, so that a flood of events or a slow disk cannot starve planning.
            for _ in 0..EVENT_BATCH {
                let Ok(event) = inbox.try_recv() else { break };
                self.on_event(event).await;
            }

            // Wait for a cancelled drill to delete its copy of the database.
            let is_idle = self.is_idle(Track::Node) && self.is_idle(Track::Drill);
            let is_etcd_running = self.world.runs().is_some();
            let has_stopped = self.world.stopping && !is_etcd_running;
            if has_stopped && is_idle {
                self.gossip.leave().await;
                return self.await_shutdown(&mut inbox).await;
            }

            // Snapshots need not finish: a partial one is never listed, and is retried.
            let wants_reexec = self.service.reexec && !self.world.stopping;
            if wants_reexec && self.is_idle(Track::Node) && self.is_idle(Track::Members) {
                self.gossip.leave().await;
                // A queued stop signal would be lost in the re-exec.
                while let Ok(event) = inbox.try_recv() {
                    self.on_event(event).await;
                }
                if !self.service.exiting && !signals.has_received_stop() {
                    return LoopExit::Reexec;
                }
            }

            self.ping_watchdog();
            self.answer_startup_checks().await;
            self.update_hold().await;
            self.compare_hashes();
            match self.gossip.ensure_session(&mut self.world).await {
                // A new gossip session has started, under a new boot ID.
                Ok(Some(boot)) => self.world.me.boot = boot,
                Ok(None) => {}
                Err(error) => return LoopExit::GossipFailed(error),
            }

            self.follow_tls_files().await;

            // The steps above may have blocked.
            self.world.set_time(self.context.now());
            if let Some(refusal) = self.reconcile().await {
                self.gossip.leave().await;
                return LoopExit::Refused(RefusedRunError(refusal));
            }
        }
    }

    /// Pings the systemd watchdog if it is due.
    fn ping_watchdog(&mut self) {
        if self.world.now.since(self.service.pinged_at) >= WATCHDOG_INTERVAL {
            self.service.pinged_at = self.world.now;
            if let Err(error) = sd_notify::notify(&[sd_notify::NotifyState::Watchdog]) {
                tracing::warn!(%error, reason = %Code::SystemdNotifyFailed, "failed to notify systemd");
            }
        }
    }

    /// Records an event in the world, or passes it to its handler. Planning follows separately, after a batch of
    /// events.
    async fn on_event(&mut self, event: Event) {
        match event {
            Event::Etcd(poll) => self.on_etcd_poll(*poll),
            Event::Versions(event) => self.on_versions(event),
            Event::Exited(cause) => self.on_etcd_exited(cause),

            // Discard a poll that predates this node's last write or an operator's request. Its errors still count.
            Event::Store(Polled { request_seq, poll })
                if request_seq < self.store_polling.valid_from && poll.is_ok() => {}
            Event::Store(Polled { request_seq, poll }) => {
                if poll.is_ok() {
                    self.store_polling.completed = request_seq;
                }
                self.on_store_poll(*poll);
            }
            Event::Audited(audited) => self.on_audit(audited),
            Event::Liveness { cluster, at, poll } => self.world.observe_liveness(cluster, at, poll),
            Event::PeerPort { url, result } => self.world.observe_peer_port(url, result),
            Event::Branches { record, at } => self.world.observe_branches(*record, at),
            Event::StepDone { step, at, outcome } => self.on_step_done(&step, at, *outcome),

            Event::DiskRevision(revision) => self.world.observe_disk_revision(revision),
            Event::Data(data) => self.world.observe_data_dir(data),

            Event::Name { name, addresses, at } => self.world.observe_name(&name, addresses, at),
            Event::Machine(name) => self.world.me.instance = Some(name),
            Event::Terminated(machines) => self.world.observe_terminated(machines),
            Event::Zone(zone) => self.world.me.zone = Some(zone),
            Event::Zones(zones) => self.world.cloud.zones = Some(zones),
            Event::Launch(launch) => self.world.me.launch = Some(launch),
            Event::Instances(listing) => self.world.observe_instances(listing),
            Event::Terminating { cause, grace } => self.notice_termination(cause, grace),
            Event::TerminationCancelled => self.world.terminating = None,

            Event::Gossip(view) => {
                self.count_gossip(&view);
                let received = gossip::ingest(&mut self.world, &view, &mut self.gossip_cache);
                for hold in received.holds {
                    self.on_peer_hold(hold);
                }
                for (node, hash) in received.hashes {
                    self.on_peer_hash(node, hash);
                }
            }

            Event::Request(request) => self.on_request(request).await,
            Event::LeaderMoved { request, successor, outcome } => self.on_leader_moved(request, successor, outcome),
            Event::StartupReply(peer, reply) => self.world.observe_startup_reply(peer, reply),
            // Queued for the main loop to answer. It replaces any earlier check from the same peer.
            Event::StartupCheck(check) => drop(self.startup_checks.insert(check.from.node, check)),
            Event::Done { track, action, outcome } => self.on_action_done(track, &action, &outcome),
            Event::Hashed { hash, took } => self.on_hashed(hash, took),
            Event::DeltaProgress(report) => progress::on_delta(&mut self.world, &mut self.metrics.numbers, report),

            Event::Reload => self.reload().await,
            Event::Restoring(bytes) => self.world.on_restore_progress(Some(bytes)),
            // A requested exit takes precedence.
            Event::Reexec => self.service.reexec = !self.service.exiting,
            // A stop that no signal or termination has requested ends in a re-exec.
            Event::AddressChanged => self.stop(),
            Event::Stop => self.exit(),
        }
    }

    /// Inspects the data directory in the background.
    fn inspect_disk(&self) {
        tokio::spawn(observe::disk::inspect(self.context.clone(), self.executor.events()));
    }

    /// Reloads certificates and gossip keys.
    async fn reload(&mut self) {
        let context = self.context.clone();
        match tokio::task::spawn_blocking(move || context.reload()).await {
            Ok(()) => {
                tracing::info!("reloaded certificates and gossip keys; any other setting needs a restart");
                self.gossip.rekey().await;
                // The lineage object may now be signed with the previous key.
                self.store_polling.requested += 1;
            }
            Err(error) => tracing::error!(%error, reason = %Code::InternalError, "failed to reload keys"),
        }
    }

    fn stop(&mut self) {
        tracing::info!("stopping");
        self.world.on_stop_requested();
        self.executor.cancel();
    }

    fn is_idle(&self, track: Track) -> bool {
        self.busy[track as usize].is_none()
    }

    /// Starts an action on an idle track.
    fn begin(&mut self, track: Track, decision: &str, action: Action) {
        self.busy[track as usize] = Some(decision.to_owned());
        self.world.upkeep.archives |= action.kind() == Kind::Archive;
        self.executor.begin(track, action, &self.world);
    }

    /// Runs the planner once, publishes the result to peers, the status and the background tasks, and starts the
    /// planned actions. Returns `Some` if the node must refuse to run, which ends the process.
    ///
    /// Each track runs one action at a time. An action that cannot start now is dropped, and the next plan repeats it
    /// if it is still needed.
    async fn reconcile(&mut self) -> Option<Refusal> {
        // The planner is pure, so even its randomness is an input.
        self.world.entropy = rand::random();
        self.follow_lifecycle();
        details::update_reached_seeds(&mut self.world, &self.context);
        self.world.confirm_restored_hash();
        if self.world.track_branch() {
            self.store_polling.invalidate();
        }
        self.world.track_first_snapshot();
        self.context.binaries.select(e2d_core::protocol::upgrade::select(&self.world));
        let Schedule { plan, step, waits, blocked, .. } = plan::schedule(&self.world);
        self.follow_schedule(step, &waits);

        let hold = self.holds.current(self.world.now);
        let hash = self.own_hash();
        self.gossip.publish(&self.world, &plan, hold.as_ref(), hash.as_ref()).await;
        self.gossip.send_startup_check(&self.world);
        self.executor.prefetch(&self.world);

        self.count_verdicts(&plan.report);
        progress::track_lag(&self.world, &mut self.metrics.numbers, plan.recording);
        self.supervise_backups();
        if self.world.stopping {
            self.executor.leaving_voters.send_replace(plan::stop::leaving_voters(&self.world));
        }
        self.update_degraded(&plan.report);
        self.publish(&plan.report, &blocked);

        let actions: Vec<(Track, Action)> = plan.actions().map(|(track, action)| (track, action.clone())).collect();
        // Tell the delta writer which stream to write, if any.
        send_if_changed(&self.observers.recording, plan.recording.map(|stream| Recording::of(stream, &self.world)));
        // An action that chooses a backup waits for a fresh listing, which may show another member's final delta.
        let awaits_listing = self.awaits_listing(plan.node.as_ref());
        let Plan { look_every: store_poll_interval, report, .. } = plan;

        self.log_waits(&report, &blocked);
        self.log_quota_exceeded(&report);

        self.poll_for_new_lineage();
        self.pace_etcd_polling(&report);
        send_if_changed(&self.observers.machines, safety::suspect_instances(&self.world));
        send_if_changed(&self.observers.names, e2d_core::protocol::names::lookups(&self.world));
        send_if_changed(&self.observers.peer_port, peer_port::url_to_probe(&self.world).map(str::to_owned));
        self.pace_store_polling(store_poll_interval);
        send_if_changed(&self.observers.liveness, e2d_core::protocol::liveness::duty(&self.world));

        // These name the decision behind each action, in the order of `actions`.
        let decisions = report.lines.into_iter().filter(|line| matches!(line.verdict, Verdict::Act(_)));
        let mut decision_names = decisions.map(|line| line.decision);

        // Operator requests take precedence over planned actions.
        self.start_requests();
        for (track, action) in actions {
            let name = decision_names.next().unwrap_or_default();

            // Before exiting, let the running action finish: it may be starting etcd, which would be left unsupervised.
            if let Action::Refuse { why } = action {
                if !self.is_idle(track) {
                    continue;
                }
                tracing::error!(%why, reason = %why.code(), "refusing to run");
                self.record(
                    name,
                    format!("refuse to run: {why}"),
                    "exited with code 78".to_owned(),
                    Some(why.code().to_string()),
                );
                return Some(why);
            }

            let is_deferred = track == Track::Node && awaits_listing;
            let wants_reexec = self.service.reexec && !self.world.stopping;
            if self.is_idle(track) && !is_deferred && !wants_reexec {
                // Saving the cluster state to disk is too routine to log.
                if !matches!(action, Action::Recall(_)) {
                    tracing::info!(decision = name, act = %action, "starting action");
                }
                self.begin(track, name, action);
            }
        }

        None
    }
}
