//! Keeps the backup replica current. It only reads the primary store, so nothing else ever waits for it.
//!
//! One task compares the stores and copies snapshots. Another copies deltas, which a large snapshot must not delay.

use crate::code::Code;
use crate::degraded::Degraded;
use crate::proto;
use e2d_backup::replica::{Copier, DeltaCopier, Plan, Reach, ReplicaError, Route};
use e2d_backup::store::StoreError;
use e2d_core::base::id::Epoch;
use e2d_core::protocol::replica::Duty;
use e2d_support::error::chain;
use jiff::Timestamp;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::task::TaskTracker;

/// How often the stores are compared if the primary has no new snapshot.
const COMPARE_INTERVAL: Duration = Duration::from_mins(15);
const RETRY_INTERVAL: Duration = Duration::from_secs(30);
/// How long to wait before pruning again with credentials that cannot delete.
const DENIED_PRUNE_INTERVAL: Duration = Duration::from_hours(24);
/// With the other steps of a shutdown, this fits the systemd unit's two minutes.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(20);
/// The replica is reported as lagging after this long, or after four intervals if that is longer.
const LAG_LIMIT: Duration = Duration::from_mins(5);

pub(super) struct Replicator {
    pub(super) route: Arc<Route>,
    interval: Duration,
    duty: watch::Sender<Option<Duty>>,
    /// The last comparison; `None` while nothing may be written to the replica.
    plan: watch::Sender<Option<Arc<Plan>>>,
    progress: Mutex<Progress>,
}

#[derive(Default)]
struct Progress {
    /// When the replica last had everything, or this node began to copy. `None` unless this node copies.
    current_at: Option<Instant>,
    reach: Option<Reach>,
    lineage_seq: u64,
    snapshot_error: Option<ReplicaError>,
    delta_error: Option<ReplicaError>,
}

/// The snapshot task's state.
struct Session {
    copier: Copier,
    /// The epoch in which the older deltas were last copied.
    history_epoch: Option<Epoch>,
    next_prune: Instant,
    snapshot_interval: Duration,
}

impl Replicator {
    pub(super) fn new(route: Arc<Route>, interval: Duration) -> Arc<Self> {
        let (duty, plan) = (watch::Sender::default(), watch::Sender::default());
        Arc::new(Self { route, interval, duty, plan, progress: Mutex::default() })
    }

    pub(super) fn start(self: &Arc<Self>, snapshot_interval: Duration, tasks: &TaskTracker) {
        tasks.spawn(Box::pin(self.clone().run_snapshots(snapshot_interval)));
        tasks.spawn(Box::pin(self.clone().run_deltas()));
    }

    /// Starts or ends the copying, and updates the degraded conditions. A copy in progress is completed.
    pub(super) fn assign(&self, duty: Option<Duty>, degraded: &Degraded) {
        self.duty.send_if_modified(|before| std::mem::replace(before, duty) != duty);
        let mut progress = self.progress();
        progress.current_at = duty.map(|_| progress.current_at.unwrap_or_else(Instant::now));
        let error = duty.and(progress.snapshot_error.as_ref().or(progress.delta_error.as_ref()));
        let message = |is_refusal| error.filter(|error| error.is_refusal() == is_refusal).map(|error| chain(error));
        degraded.set(Code::ReplicaRefused, message(true));
        degraded.set(Code::ReplicaFailed, message(false).map(|cause| format!("cannot update the replica: {cause}")));
        let lag = progress.current_at.map(|at| at.elapsed()).filter(|lag| *lag > LAG_LIMIT.max(self.interval * 4));
        degraded
            .set(Code::ReplicaLagging, lag.map(|lag| format!("the replica is {} minutes behind", lag.as_secs() / 60)));
    }

    pub(super) fn status(&self) -> proto::Replica {
        let (url, progress) = (self.route.replica.store.describe(), self.progress());
        let Some(current_at) = progress.current_at else { return proto::Replica { url, ..proto::Replica::default() } };
        let (epoch, revision) = progress.reach.map_or((0, 0), |reach| (reach.epoch.0, reach.revision.0));
        let lag_seconds = Some(current_at.elapsed().as_secs_f64());
        proto::Replica { url, lag_seconds, epoch, revision, lineage_seq: progress.lineage_seq }
    }

    /// Copies the last backups before a shutdown, and logs a failure.
    pub(super) async fn flush(&self, duty: Duty) {
        let copy = async {
            let mut copier = Copier::new(self.route.clone(), duty.node);
            let mut plan = copier.plan(Timestamp::now()).await?;
            copier.copy_lineage(&plan).await?;
            DeltaCopier::new(self.route.clone()).copy_latest(&plan).await?;
            if !plan.has_latest_snapshot() {
                copier.copy_snapshot(&mut plan).await?;
            }
            plan.check_damage()
        };
        let error = match timeout(FLUSH_TIMEOUT, Box::pin(copy)).await {
            Ok(Ok(())) => return tracing::info!("replica flushed"),
            Ok(Err(error)) => chain(&error),
            Err(_) => format!("timed out after {} s", FLUSH_TIMEOUT.as_secs()),
        };
        tracing::warn!(error, reason = %Code::ReplicaFailed, "failed to flush the replica; run `e2d snapshot copy`");
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn run_snapshots(self: Arc<Self>, snapshot_interval: Duration) {
        let (mut duties, mut session) = (self.duty.subscribe(), None);
        let first_retry = RETRY_INTERVAL.min(self.interval);
        let mut retry = first_retry;
        while let Some(duty) = duties.wait_for(Option::is_some).await.ok().and_then(|duty| *duty) {
            let session = session.get_or_insert_with(|| Session {
                copier: Copier::new(self.route.clone(), duty.node),
                history_epoch: None,
                next_prune: Instant::now(),
                snapshot_interval,
            });
            let error = Box::pin(self.synchronize(session, duty)).await.err();
            // Back off, because a retry may transfer a whole snapshot.
            let wait;
            (wait, retry) =
                if error.is_some() { (retry, LAG_LIMIT.min(retry * 2)) } else { (COMPARE_INTERVAL, first_retry) };
            if error.as_ref().is_some_and(ReplicaError::is_refusal) {
                self.plan.send_replace(None);
            }
            self.progress().snapshot_error = error;
            let _ = timeout(wait, duties.changed()).await;
        }
    }

    /// Copies the latest snapshot, then older backups, and prunes. Returns early if the duty changes.
    async fn synchronize(&self, session: &mut Session, duty: Duty) -> Result<(), ReplicaError> {
        let copier = &mut session.copier;
        let mut plan = copier.plan(Timestamp::now()).await?;
        copier.copy_lineage(&plan).await?;
        self.publish(&plan);
        if !plan.has_latest_snapshot() && copier.copy_snapshot(&mut plan).await? {
            self.publish(&plan);
        }
        plan.check_damage()?;
        let secrets = copier.copy_secrets().await;
        // Older backups must not delay a new snapshot or epoch.
        let mut duties = self.duty.subscribe();
        tokio::select! {
            biased;
            _ = duties.wait_for(|current| !duty.maintains || *current != Some(duty)) => return secrets,
            result = Box::pin(self.backfill(session, &mut plan)) => result?,
        }
        session.prune_if_due(&plan).await.and(secrets)
    }

    async fn backfill(&self, session: &mut Session, plan: &mut Plan) -> Result<(), ReplicaError> {
        while session.copier.copy_snapshot(plan).await? {}
        if session.history_epoch != Some(plan.lineage().epoch) {
            DeltaCopier::new(self.route.clone()).copy_history(plan).await?;
            session.history_epoch = Some(plan.lineage().epoch);
        }
        Ok(())
    }

    fn publish(&self, plan: &Plan) {
        if plan.has_latest_snapshot() {
            self.progress().lineage_seq = plan.lineage().seq;
        }
        self.plan.send_replace(Some(Arc::new(plan.clone())));
    }

    async fn run_deltas(self: Arc<Self>) {
        let (mut plans, mut copier) = (self.plan.subscribe(), DeltaCopier::new(self.route.clone()));
        while let Some(plan) = plans.wait_for(Option::is_some).await.ok().and_then(|plan| plan.clone()) {
            // One more copy follows the end of the duty, because after a loss of quorum no other node takes over.
            let (started_at, is_last) = (Instant::now(), self.duty.borrow().is_none());
            self.record(started_at, Box::pin(copier.copy_latest(&plan)).await);
            if is_last {
                self.plan.send_if_modified(|plan| plan.take_if(|_| self.duty.borrow().is_none()).is_some());
            }
            if timeout_at(started_at + self.interval, plans.changed()).await.is_ok() {
                copier.forget_listing();
            }
        }
    }

    fn record(&self, started_at: Instant, copied: Result<Option<Reach>, ReplicaError>) {
        let mut progress = self.progress();
        if let Ok(reach) = copied {
            progress.reach = reach;
            if reach.is_some_and(|reach| reach.is_current) {
                progress.current_at = progress.current_at.map(|at| at.max(started_at));
            }
        }
        progress.delta_error = copied.err();
    }
}

impl Session {
    async fn prune_if_due(&mut self, plan: &Plan) -> Result<(), ReplicaError> {
        if Instant::now() < self.next_prune {
            return Ok(());
        }
        let wait = match self.copier.prune(plan, Timestamp::now(), self.snapshot_interval).await {
            Err(ReplicaError::Store(error @ StoreError::Denied { .. })) => {
                tracing::info!(
                    error = chain(&error),
                    "the replica does not allow deletes, so it keeps expired backups"
                );
                DENIED_PRUNE_INTERVAL
            }
            pruned => pruned.map(|_| self.snapshot_interval.min(Duration::from_hours(1)))?,
        };
        self.next_prune = Instant::now() + wait;
        Ok(())
    }
}
