//! Applies planned actions and reports their outcomes. All decisions are made in the core.
//!
//! Limitation: membership changes are rejected if the process was frozen between planning and applying them. Actions on
//! the local disk have no such deadline.

mod adopt;
mod auth;
mod backups;
mod compare;
mod damage;
mod etcd;
mod final_branch;
mod final_delta;
mod final_snapshot;
mod import;
mod lineage;
mod maintenance;
mod prefetch;
mod restore;
mod shutdown;
mod take_over;
mod upgrade;

use super::context::Context;
use super::convert::exit;
use super::event::{Event, Outcome, StepOutcome};
use crate::code::Code;
use crate::engine::Etcd;
use crate::node::disk::files;
use e2d_core::base::id::MemberId;
use e2d_core::decision::action::{Action, StopReason};
use e2d_core::decision::step::Step;
use e2d_core::observe::{ExitCause, World};
use e2d_core::plan::Track;
use e2d_etcd::child::{self, Cause, Child, FindError, Found};
use e2d_etcd::client::{CallError, Client, MemberAddress};
use e2d_etcd::datadir::quarantine;
use e2d_etcd::socket;
use e2d_support::error::chain;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit, mpsc, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Retention of quarantined data.
const QUARANTINE_RETENTION: quarantine::QuarantineLimits =
    quarantine::QuarantineLimits { count: 3, age: Duration::from_hours(24 * 30) };

/// Runs actions, and owns the etcd child process.
pub(super) struct Executor {
    context: Arc<Context>,
    events: mpsc::Sender<Event>,
    tasks: TaskTracker,
    child: Mutex<Option<Arc<Child>>>,
    cancel: CancellationToken,
    /// Held while the delta writer watches etcd, so that a stop can wait for the watch to close. An open watch delays
    /// etcd's shutdown by seconds.
    watch_permit: Semaphore,
    /// Ends the polling of etcd at shutdown. Without quorum, a poll would delay etcd's exit until it times out.
    pub(super) stop_polling: CancellationToken,
    /// The voters that are shutting down, while this node is too.
    pub(super) leaving_voters: watch::Sender<BTreeSet<MemberId>>,
    /// Whether this process has tried to back up its last writes.
    has_tried_final_backup: AtomicBool,
    /// Held during a snapshot. A snapshot would block a defragmentation, which in turn blocks all of etcd's clients.
    snapshot_lock: tokio::sync::Mutex<()>,
    /// Bytes downloaded by the current restore.
    fetched_bytes: AtomicU64,
    prefetch: Mutex<Option<prefetch::Prefetch>>,
}

impl Etcd for Executor {
    async fn client(&self) -> Result<Client, CallError> {
        Executor::client(self).await
    }

    async fn watch_permit(&self) -> Option<SemaphorePermit<'_>> {
        self.watch_permit.acquire().await.ok()
    }
}

impl Executor {
    /// Creates the executor, and adopts an etcd that a previous process left running.
    pub(super) fn new(
        context: Arc<Context>,
        events: mpsc::Sender<Event>,
        tasks: TaskTracker,
    ) -> Result<Arc<Self>, FindError> {
        let executor = Arc::new(Self {
            context,
            events,
            tasks,
            child: Mutex::new(None),
            cancel: CancellationToken::new(),
            watch_permit: Semaphore::new(1),
            stop_polling: CancellationToken::new(),
            leaving_voters: watch::Sender::default(),
            has_tried_final_backup: AtomicBool::new(false),
            snapshot_lock: tokio::sync::Mutex::new(()),
            fetched_bytes: AtomicU64::new(0),
            prefetch: Mutex::default(),
        });

        match child::find(&executor.context.data_dir)? {
            Found::Running(child) => {
                tracing::info!(pid = child.pid(), "adopted running etcd");
                executor.report_drift(&child);
                executor.set_child(*child);
                executor.watch();
            }
            Found::Ended(end) => tracing::info!(cause = ?end.cause, "etcd exited while e2d was down"),
            Found::Nothing => {}
        }

        Ok(executor)
    }

    /// Returns the etcd process, if it is running.
    pub(super) fn child(&self) -> Option<Arc<Child>> {
        self.child.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Cancels long actions, such as a restore, because the process is shutting down.
    pub(super) fn cancel(&self) {
        self.cancel.cancel();
    }

    /// Returns a sender for the reconciler's event queue.
    pub(super) fn events(&self) -> mpsc::Sender<Event> {
        self.events.clone()
    }

    /// Connects to the local etcd over its Unix socket.
    pub(super) async fn client(&self) -> Result<Client, CallError> {
        let client = Client::new(MemberAddress::Unix(self.context.state_dir.join(socket::CLIENT)), None, None).await?;
        client.with_session(self.context.etcd_session.clone()).await
    }

    fn set_child(&self, child: Child) {
        if let Some(session) = &self.context.etcd_session {
            session.reset();
        }
        *self.child.lock().unwrap_or_else(PoisonError::into_inner) = Some(Arc::new(child));
    }

    /// Sends an event when etcd exits. Call this only after the reconciler has recorded the start.
    pub(super) fn watch(self: &Arc<Self>) {
        let Some(child) = self.child() else { return };
        let executor = self.clone();
        self.tasks.spawn(async move {
            let ended = child.wait_for_exit().await;
            if ended.cause == Cause::Stopped && !child.was_signaled() {
                tracing::info!(
                    hint =
                        "a running e2d starts it again, so stop e2d instead, or run `e2d pause` for the whole cluster",
                    "etcd was stopped outside e2d"
                );
            }

            // A kill by e2d itself, deliberate or after a stop timeout, is not a failure.
            let is_ours = ended.cause == Cause::Killed && child.was_signaled();
            let cause = if is_ours { ExitCause::Stopped } else { exit(ended) };
            executor.clear_child(&child);
            executor.context.set_config_drift(None);
            let _ = executor.events.send(Event::Exited(cause)).await;
        });
    }

    fn clear_child(&self, child: &Arc<Child>) {
        let mut current = self.child.lock().unwrap_or_else(PoisonError::into_inner);
        if current.as_ref().is_some_and(|current| Arc::ptr_eq(current, child)) {
            *current = None;
        }
    }

    /// Starts an action in the background. Its outcome arrives as [`Event::Done`].
    pub(super) fn begin(self: &Arc<Self>, track: Track, action: Action, world: &World) {
        let executor = self.clone();
        let world = world.clone();
        self.tasks.spawn(async move {
            let outcome = executor.apply(&action, &world).await;
            let _ = executor.events.send(Event::Done { track, action: Box::new(action), outcome }).await;
        });
    }

    /// Runs one step to completion.
    pub(super) async fn apply_step(self: &Arc<Self>, step: &Step, world: &World) -> Result<StepOutcome, String> {
        match step {
            Step::StopForCa => {
                self.stop(&StopReason::Shutdown, world).await;
                Ok(StepOutcome::Done)
            }
            Step::Action(action) => match Box::pin(self.apply(action, world)).await {
                Outcome::Conflict(error) | Outcome::Failed(error) => Err(error),
                _ => Ok(StepOutcome::Done),
            },
            Step::CompareBackups => {
                Box::pin(self.context.engine()?.compare_backups(&**self, world)).await.map(StepOutcome::Compared)
            }
            Step::BeginBranch(new) => {
                let engine = self.context.engine()?;
                if new.branch.is_fork() {
                    engine.forget_checksums().await;
                }
                engine.begin_branch(new).await.map(StepOutcome::BranchBegun)
            }
            _ => Err(format!("this version cannot {step}")),
        }
    }

    /// Runs one action to completion. Errors are returned as [`Outcome::Failed`], and the planner decides on a retry.
    ///
    /// `world` is the state from which the action was planned, so `world.now` is the time of planning. Requests to etcd
    /// use it to reject a stale plan.
    async fn apply(self: &Arc<Self>, action: &Action, world: &World) -> Outcome {
        match action {
            // These persist the node ID, this node's own state, and the last known cluster state.
            Action::Identify(identity) => {
                let identity = identity.clone();
                self.write_state_file(move |state_dir| files::write_identity(state_dir, &identity)).await
            }
            Action::Remember(state) => {
                let state = state.clone();
                self.write_state_file(move |state_dir| files::write_state(state_dir, &state)).await
            }
            Action::Recall(saved) => {
                let saved = saved.clone();
                self.write_state_file(move |state_dir| files::write_cluster_state(state_dir, &saved)).await
            }
            // The reconciler itself sends startup checks, and exits on a refusal.
            Action::Interview { .. } | Action::Refuse { .. } => Outcome::Done,

            Action::WriteLineage { replaces, lineage } => self.write_lineage(replaces.as_ref(), lineage).await,
            Action::Restore { source, launch } => tokio::select! {
                outcome = self.restore(source, launch, world) => outcome,
                () = self.cancel.cancelled() => self.discard_restore(),
                // This runs alongside the restore, and returns only if the reconciler has exited.
                () = self.report_progress() => Outcome::Failed("this node is stopping".into()),
            },
            Action::Archive => self.snapshot(world).await,
            Action::Conserve => self.final_snapshot(world).await,
            Action::ReadBack { archive } => self.verify_stored(*archive, world).await,
            Action::CompareDeltas { snapshot, after, .. } => Box::pin(self.compare_deltas(*snapshot, *after)).await,
            Action::Import => self.import(world).await,
            Action::Prune => self.prune(world).await,
            Action::Drill { archive } => Box::pin(self.drill(*archive, world)).await,

            Action::Start(launch) => self.start(launch, world).await,
            Action::OpenGate => self.open_gate(),
            Action::Stop { why } => self.stop(why, world).await,
            Action::Quarantine(evidence) => self.quarantine(evidence.because()).await,
            Action::MarkRestored { archive } => self.mark_restored(*archive, world).await,

            Action::AddLearner { peer_url, .. } => self.add_learner(peer_url, world.now).await,
            Action::Promote { member } => self.promote(*member, world.now).await,
            Action::Remove(evidence) => self.remove(evidence.subject().member, world.now).await,
            Action::Upgrade(step) => self.upgrade_step(*step, world.now).await,
            Action::TransferLeadership { to } => self.transfer_leadership(*to, world).await,

            Action::Disarm => self.disarm(world.now).await,
            Action::Compact { to } => self.compact(*to, world.now).await,
            Action::Defragment { member, url, heir } => self.defragment(*member, url, *heir, world).await,
            Action::LiftAlarm { members } => self.disarm_nospace(members, world.now).await,
        }
    }

    async fn write_state_file(
        &self,
        write: impl FnOnce(&camino::Utf8Path) -> std::io::Result<()> + Send + 'static,
    ) -> Outcome {
        let state_dir = self.context.state_dir.clone();
        match tokio::task::spawn_blocking(move || write(&state_dir)).await {
            Ok(Ok(())) => Outcome::Done,
            Ok(Err(error)) => Outcome::Failed(format!("{}: {error}", self.context.state_dir)),
            Err(error) => Outcome::Failed(error.to_string()),
        }
    }

    async fn quarantine(&self, because: &str) -> Outcome {
        let (data_dir, because) = (self.context.data_dir.clone(), because.to_owned());
        let moved = tokio::task::spawn_blocking(move || {
            quarantine::quarantine_data(&data_dir, None, &because)?;
            // An operator may have write-protected expired data, so this is not fatal.
            if let Err(error) = quarantine::prune(&data_dir, None, QUARANTINE_RETENTION, std::time::SystemTime::now()) {
                tracing::warn!(
                    error = chain(&error),
                    reason = %Code::CleanupFailed,
                    "failed to delete expired quarantined data"
                );
            }
            Ok::<_, quarantine::QuarantineError>(())
        });
        match moved.await {
            Ok(Ok(())) => Outcome::Done,
            Ok(Err(error)) => Outcome::Failed(chain(&error)),
            Err(error) => Outcome::Failed(error.to_string()),
        }
    }
}
