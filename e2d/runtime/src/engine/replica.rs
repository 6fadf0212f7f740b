//! Keeps the backup replica current. It only reads the primary store, so nothing else ever waits for it.
//!
//! One task compares the stores and copies snapshots. Another copies deltas, which a large snapshot must not delay.
//! Each copy of deltas also audits the replica, and has the first task repair what it cannot.

mod lag;

use crate::code::Code;
use crate::config::{Replica, Schedule, SiteConfig};
use crate::proto;
use crate::status::degraded::Degraded;
use crate::store::{self, KeysError};
use camino::Utf8Path;
use e2d_backup::replica::{Copier, DeltaCopier, KeyedStore, Plan, Reach, ReplicaError, Route};
use e2d_backup::store::StoreError;
use e2d_core::base::id::{Epoch, NodeId, Revision};
use e2d_core::observe::World;
use e2d_core::protocol::audit;
use e2d_core::protocol::replica::{self, Duty};
use e2d_support::error::chain;
use e2d_versions::Probes;
use jiff::Timestamp;
use lag::Lag;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::task::TaskTracker;

/// How often the stores are compared if the primary has no new snapshot.
const COMPARE_INTERVAL: Duration = Duration::from_mins(15);
/// Limits the request rate if a repair does not last.
const REPAIR_DELAY: Duration = Duration::from_secs(1);
const RETRY_INTERVAL: Duration = Duration::from_secs(30);
/// How long to wait before pruning again with credentials that cannot delete.
const DENIED_PRUNE_INTERVAL: Duration = Duration::from_hours(24);
/// With the other steps of a shutdown, this fits the systemd unit's two minutes.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(20);
/// The replica is reported as lagging after this long, or after four intervals if that is longer.
const LAG_LIMIT: Duration = Duration::from_mins(5);

pub(crate) struct Replicator {
    pub(crate) route: Arc<Route>,
    /// `None` for a directory.
    pub(super) probes: Option<Arc<dyn Probes>>,
    interval: Duration,
    /// The lag beyond which the node is degraded.
    lag_limit: Duration,
    /// Signals that the replica has lost its marker or its snapshot.
    needs_repair: Notify,
    duty: watch::Sender<Option<Duty>>,
    /// The last comparison; `None` while nothing may be written to the replica.
    plan: watch::Sender<Option<Arc<Plan>>>,
    progress: Mutex<Progress>,
}

#[derive(Default)]
struct Progress {
    /// `None` unless this node copies.
    copying_since: Option<Instant>,
    lag: Lag,
    /// When the replica last had all writes, in Unix seconds, as this node gossips it.
    current_at: Option<i64>,
    reach: Option<Reach>,
    lineage_seq: u64,
    /// Whether the older deltas may have to be copied again.
    has_lost_objects: bool,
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
    /// Loads the replica's master keys. Sends no request.
    pub(crate) fn open(
        settings: &Replica,
        source: KeyedStore,
        snapshots: &Schedule,
        site: &SiteConfig,
        state_dir: &Utf8Path,
    ) -> Result<Arc<Self>, KeysError> {
        let replica = store::open_replica(&settings.access, state_dir)?;
        let scratch = crate::node::disk::scratch::of_daemon(site, state_dir);
        let route = Route::new(source, replica, settings.keep.clone(), scratch);

        let backup_interval =
            if snapshots.delta_interval.is_zero() { snapshots.interval } else { snapshots.delta_interval };
        let probes = store::versions::probes(&settings.access);
        Ok(Arc::new(Self { probes, ..Self::new(route, settings.interval, backup_interval) }))
    }

    /// `backup_interval` is how long a write normally takes to reach the primary store.
    fn new(route: Arc<Route>, interval: Duration, backup_interval: Duration) -> Self {
        // Without automatic backups, the replica has no deadline either.
        let lag_limit =
            if backup_interval.is_zero() { Duration::MAX } else { LAG_LIMIT.max(interval * 4) + backup_interval };
        Self {
            route,
            probes: None,
            interval,
            lag_limit,
            needs_repair: Notify::new(),
            duty: watch::Sender::default(),
            plan: watch::Sender::default(),
            progress: Mutex::default(),
        }
    }

    pub(crate) fn url(&self) -> String {
        self.route.replica.store.describe()
    }

    pub(crate) fn start(self: &Arc<Self>, snapshot_interval: Duration, tasks: &TaskTracker) {
        tasks.spawn(Box::pin(self.clone().run_snapshots(snapshot_interval)));
        tasks.spawn(Box::pin(self.clone().run_deltas()));
    }

    /// Starts or ends the copying, and updates the degraded conditions. A copy in progress is completed.
    pub(crate) fn assign(&self, world: &World, degraded: &Degraded) {
        for url in world.live_peer_details().filter_map(|(_, details)| details.store_url) {
            self.route.accept_primary(url);
        }
        let duty = replica::duty(world);
        self.duty.send_if_modified(|before| std::mem::replace(before, duty) != duty);

        // A failed poll of the primary store ends the copying, but the replica keeps falling behind.
        let is_responsible = duty.is_some() || audit::duty(world).is_some();
        let mut progress = self.progress();
        progress.observe(world, is_responsible);

        let error = duty.and(progress.snapshot_error.as_ref().or(progress.delta_error.as_ref()));
        let message = |is_refusal| error.filter(|error| error.is_refusal() == is_refusal).map(|error| chain(error));
        degraded.set(Code::ReplicaRefused, message(true));
        degraded.set(Code::ReplicaFailed, message(false).map(|cause| format!("cannot update the replica: {cause}")));

        // The lag that a node inherits after an outage ends with its first copy.
        let has_had_time = progress.copying_since.is_some_and(|since| since.elapsed() >= RETRY_INTERVAL);
        let lag = progress.lag.get();
        let is_lagging = has_had_time && lag > self.lag_limit;
        degraded.set(
            Code::ReplicaLagging,
            is_lagging.then(|| format!("the replica is {} minutes behind", lag.as_secs() / 60)),
        );
    }

    /// Returns when the replica last had all of etcd's writes, in Unix seconds; `None` unless this node copies.
    pub(crate) fn current_at(&self) -> Option<i64> {
        self.progress().current_at
    }

    pub(crate) fn status(&self) -> proto::Replica {
        let url = self.url();
        let progress = self.progress();
        if progress.copying_since.is_none() {
            return proto::Replica { url, ..proto::Replica::default() };
        }

        let (epoch, revision) = progress.reach.map_or((0, 0), |reach| (reach.epoch.0, reach.revision.0));
        let lag_seconds = Some(progress.lag.get().as_secs_f64());
        proto::Replica { url, lag_seconds, epoch, revision, lineage_seq: progress.lineage_seq }
    }

    /// Copies the last backups before a shutdown, and logs whether the replica then has the `local` etcd's revision.
    pub(crate) async fn flush(&self, node: NodeId, local: Option<Revision>) {
        let copied = timeout(FLUSH_TIMEOUT, Box::pin(self.copy_last_backups(node))).await;
        let error = match copied {
            Ok(Ok(revision)) => match local.filter(|local| *local > revision) {
                None => return tracing::info!(%revision, "replica flushed"),
                Some(local) => format!("it reaches revision {revision} of {local}, and the primary store has no more"),
            },
            Ok(Err(error)) => chain(&error),
            Err(_) => format!("timed out after {} s", FLUSH_TIMEOUT.as_secs()),
        };
        tracing::warn!(error, reason = %Code::ReplicaFailed, "failed to flush the replica; run `e2d snapshot copy`");
    }

    /// Returns the revision that the replica then reaches.
    async fn copy_last_backups(&self, node: NodeId) -> Result<Revision, ReplicaError> {
        let mut copier = Copier::new(self.route.clone(), node);
        let mut deltas = DeltaCopier::quick(self.route.clone());
        let mut plan = copier.plan(Timestamp::now()).await?;
        copier.copy_lineage(&plan).await?;

        let mut reach = deltas.copy_latest(&plan).await?;
        if !plan.has_latest_snapshot() && copier.copy_snapshot(&mut plan).await? {
            reach = deltas.copy_latest(&plan).await?;
        }

        let Some(reach) = reach else { return Ok(Revision(0)) };
        if let Err(error) = self.route.record_shutdown(&plan, reach).await {
            tracing::info!(error = chain(&error), "cannot record the shutdown in the replica");
        }
        Ok(reach.revision)
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Copies snapshots and the lineage object from the backup store to its replica, whenever `self.duty` assigns that
    /// job to this node.
    ///
    /// Repeats periodically, when the assignment changes, and when the task that copies deltas finds objects missing
    /// from the replica. The last error is kept for the node's status.
    async fn run_snapshots(self: Arc<Self>, snapshot_interval: Duration) {
        let mut assignments = self.duty.subscribe();
        let mut session = None;
        let first_retry_delay = RETRY_INTERVAL.min(self.interval);
        let mut retry_delay = first_retry_delay;

        while let Some(assignment) = assignments.wait_for(Option::is_some).await.ok().and_then(|guard| *guard) {
            let session = session.get_or_insert_with(|| Session {
                copier: Copier::new(self.route.clone(), assignment.node),
                history_epoch: None,
                next_prune: Instant::now(),
                snapshot_interval,
            });
            let error = Box::pin(self.synchronize(session, assignment)).await.err();

            // Back off, because a retry may transfer a whole snapshot.
            let has_failed = error.is_some();
            let wait = if has_failed { retry_delay } else { COMPARE_INTERVAL };
            retry_delay = if has_failed { LAG_LIMIT.min(retry_delay * 2) } else { first_retry_delay };

            // A refusal means that the replica's URL or keys are wrong. Stop the copying of deltas too, and forget
            // which revision the replica had reached.
            if error.as_ref().is_some_and(ReplicaError::is_refusal) {
                self.plan.send_replace(None);
                self.progress().reach = None;
            }
            self.progress().snapshot_error = error;

            tokio::select! {
                _ = timeout(wait, assignments.changed()) => {}
                () = self.needs_repair.notified() => tokio::time::sleep(REPAIR_DELAY).await,
            }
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
        if std::mem::take(&mut self.progress().has_lost_objects) {
            session.history_epoch = None;
        }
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
            let _ = timeout_at(started_at + self.interval, plans.changed()).await;
        }
    }

    fn record(&self, started_at: Instant, copied: Result<Option<Reach>, ReplicaError>) {
        let mut progress = self.progress();
        match copied {
            Ok(Some(reach)) => {
                progress.lag.observe_copy(started_at, (reach.epoch, reach.revision), reach.is_current);
                progress.current_at = None;
                progress.reach = Some(reach);
                progress.delta_error = None;
            }
            // A replica that has lost its snapshot stays reported until it has one again.
            Ok(None) if progress.reach.take().is_some() => {
                progress.delta_error = Some(ReplicaError::Incomplete("it has lost its snapshots".to_owned()));
            }
            Ok(None) => drop(progress.delta_error.take_if(|error| !matches!(error, ReplicaError::Incomplete(_)))),
            Err(error) => {
                if matches!(error, ReplicaError::Incomplete(_)) {
                    progress.reach = None;
                    progress.has_lost_objects = true;
                    self.needs_repair.notify_one();
                }
                progress.delta_error = Some(error);
            }
        }
    }
}

impl Progress {
    /// Follows etcd's revision on the node that copies, and that node's lag on the others.
    fn observe(&mut self, world: &World, is_responsible: bool) {
        let now = Timestamp::now().as_second();
        if is_responsible {
            self.copying_since.get_or_insert_with(Instant::now);
            let epoch = world.state.place.map(|membership| membership.epoch);
            self.lag.observe_etcd(epoch.zip(world.status().map(|status| status.revision)));
            self.current_at.get_or_insert(now.saturating_sub_unsigned(self.lag.get().as_secs()));
            return;
        }

        self.copying_since = None;
        self.current_at = None;
        if let Some(reported) = world.live_peer_details().filter_map(|(_, details)| details.replica_current_at).max() {
            self.lag.inherit(Duration::from_secs(now.saturating_sub(reported).try_into().unwrap_or_default()));
        }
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
