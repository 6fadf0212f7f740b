//! Observers: background tasks that poll etcd, the backup store, the disk and the cloud, and send events.

mod auth;
mod cloud_program;
pub(super) mod disk;
mod etcd;
mod names;
mod peer_port;
mod versions;

use super::apply::Executor;
use super::context::Context;
use super::event::{Event, Lifecycle};
use crate::engine::delta_writer::Recording;
use crate::engine::poller::{self, RestoreChecks};
use crate::engine::{self, auth_recorder, delta_writer};
use crate::node::disk::DATABASE;
use e2d_core::protocol::audit;
use e2d_core::protocol::lifecycle::Readiness;
use e2d_core::protocol::liveness::Duty;
use e2d_core::protocol::names::Lookups;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio_util::task::TaskTracker;

/// The channels through which the reconciler controls the background tasks.
pub(super) struct Observers {
    /// The store's polling interval and the latest poll request. Any change triggers a poll.
    pub(super) store: watch::Sender<(Duration, u64)>,
    /// The activity level and the count of membership changes. Any change triggers a poll of etcd.
    pub(super) etcd: watch::Sender<(Activity, u64)>,
    /// What the delta writer should record.
    pub(super) recording: watch::Sender<Option<Recording>>,
    /// What to audit in the backup store.
    pub(super) audit: watch::Sender<Option<audit::Duty>>,
    /// The auth state to record in the backup store.
    pub(super) auth: watch::Sender<Option<auth_recorder::Observed>>,
    /// What to do with the epoch's liveness record.
    pub(super) liveness: watch::Sender<Option<Duty>>,
    /// The machines of unreachable members, whose state is queried from the cloud provider.
    pub(super) machines: watch::Sender<BTreeSet<String>>,
    /// The members' names to resolve.
    pub(super) names: watch::Sender<Lookups>,
    /// The peer URL of the learner.
    pub(super) peer_port: watch::Sender<Option<String>>,
    /// This node's state, for the lifecycle hooks.
    pub(super) lifecycle: watch::Sender<Lifecycle>,
}

/// The cluster's activity level, which sets how often etcd is polled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    /// Nothing has changed recently.
    Idle,
    /// Something changed recently, or the plan is acting or waiting.
    Active,
    /// A new learner is catching up.
    Joining,
}

/// Spawns the background tasks that poll etcd, the backup store and the cloud, and those that write deltas and other
/// records to the store. Their results arrive on `events`.
///
/// Returns the channels through which the reconciler tells each task what to do and how often.
pub(super) fn start(
    context: &Arc<Context>,
    executor: &Arc<Executor>,
    events: &mpsc::Sender<Event>,
    tasks: &TaskTracker,
) -> Observers {
    // The second value of each pair is a counter, which the reconciler increments to trigger a poll.
    let (store, pace) = watch::channel((Duration::from_millis(500), 0));
    let (etcd, activity) = watch::channel((Activity::Active, 0));
    tasks.spawn(versions::run(context.clone(), executor.clone(), events.clone(), activity.clone()));
    let polling = etcd::run(context.clone(), executor.clone(), events.clone(), activity);
    tasks.spawn(executor.stop_polling.clone().run_until_cancelled_owned(Box::pin(polling)));

    let recording = watch::Sender::new(None);
    let audit = watch::Sender::new(None);
    let auth = watch::Sender::new(None);
    if let Some(engine) = &context.engine {
        let checks = RestoreChecks {
            restore_from: context.config.cluster.restore_from.clone(),
            seeks_later_backups: !context.data_dir.join(DATABASE).exists(),
        };
        tasks.spawn(poller::run(engine.clone(), checks, events.clone(), pace));
        tasks.spawn(delta_writer::run(engine.clone(), executor.clone(), events.clone(), recording.subscribe()));
        tasks.spawn(engine::audit::run(engine.clone(), events.clone(), audit.subscribe()));
        tasks.spawn(auth_recorder::run(engine.clone(), auth.subscribe()));
        engine.start(tasks);
    }

    let (liveness, liveness_job) = watch::channel(None);
    tasks.spawn(super::liveness::run(context.clone(), events.clone(), liveness_job));

    let (machines, unreachable_machines) = watch::channel(BTreeSet::new());
    if let Some(program) = context.config.health.cloud_program.clone() {
        tasks.spawn(cloud_program::run(program, events.clone(), unreachable_machines));
    }

    let names = watch::Sender::default();
    tasks.spawn(names::run(context.clone(), events.clone(), names.subscribe()));

    let peer_port = watch::Sender::new(None);
    tasks.spawn(peer_port::run(events.clone(), peer_port.subscribe()));

    let lifecycle = watch::Sender::new(Lifecycle::Running(Readiness::Searching));
    #[cfg(feature = "ec2")]
    super::ec2::start(context, events, machines.subscribe(), lifecycle.subscribe(), tasks);

    Observers { store, etcd, recording, audit, auth, liveness, machines, names, peer_port, lifecycle }
}
