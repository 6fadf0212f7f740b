//! The backup engine: snapshots, deltas and their packs, verification, the audit, pruning, drills and the replica.
//!
//! The engine schedules nothing. A driver, `run` or `agent`, keeps a `World` and asks the core for a plan. It applies
//! the planned actions with the methods of `Engine`, and steers the background tasks through `watch` channels. It
//! passes their reports to `progress` and `health`, which update the world and the status.

pub(crate) mod allocator;
pub(crate) mod audit;
pub(crate) mod auth_recorder;
mod backlog;
pub(crate) mod branch;
pub(crate) mod bucket_rules;
pub(crate) mod delta_writer;
pub(crate) mod drill;
mod emptied;
pub(crate) mod health;
pub mod legacy_backup;
pub(crate) mod live_checksums;
pub(crate) mod pace;
pub(crate) mod poller;
pub(crate) mod progress;
mod prune;
pub(crate) mod replica;
pub mod restore;
pub(crate) mod restore_from;
pub mod scratch;
pub(crate) mod snapshot;
pub(crate) mod store_risks;
pub mod yielding;

use crate::config::{Schedule, SiteConfig};
use crate::status::degraded::Degraded;
use camino::Utf8PathBuf;
use e2d_backup::keys::Keys;
use e2d_backup::replica::KeyedStore;
use e2d_backup::restorable::Auditor;
use e2d_backup::retention::Pruner;
use e2d_backup::store::Store;
use e2d_core::base::id::Revision;
use e2d_core::base::time::Moment;
use e2d_core::observe::Policy;
use e2d_etcd::client::{CallError, Client};
use live_checksums::LiveChecksums;
use replica::Replicator;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, SemaphorePermit, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// The delta interval while the driver waits for the last delta.
const STOPPING_INTERVAL: Duration = Duration::from_millis(50);

/// The etcd member that is backed up. The engine only reads from it.
pub(crate) trait Etcd: Send + Sync {
    /// Whether another program runs this etcd. The installed binaries may then be of another patch release, and a
    /// change of writer takes longer.
    const IS_FOREIGN: bool = false;

    fn client(&self) -> impl Future<Output = Result<Client, CallError>> + Send;

    /// Returns the other members that a drill can ask, if nothing else compares the members' data.
    fn other_clients(&self) -> impl Future<Output = Vec<Client>> + Send {
        async { Vec::new() }
    }

    /// Returns a permit that the delta writer holds while its watch is open.
    fn watch_permit(&self) -> impl Future<Output = Option<SemaphorePermit<'_>>> + Send {
        async { None }
    }

    /// Returns the revision that the member has applied.
    fn applied(&self) -> impl Future<Output = Result<Revision, CallError>> + Send {
        async { Ok(self.client().await?.status().await?.revision) }
    }
}

/// One backup store, its settings, and the state that the engine's tasks share.
pub(crate) struct Engine {
    pub(crate) store: Arc<dyn Store>,
    pub(crate) keys: Keys,
    pub(crate) replica: Option<Arc<Replicator>>,
    pub(crate) site: SiteConfig,
    snapshots: Schedule,
    pub(crate) state_dir: Utf8PathBuf,
    /// Holds the temporary copies of the database.
    pub(crate) scratch_dir: Utf8PathBuf,
    pub(crate) degraded: Arc<Degraded>,
    /// The origin of [`Self::now`].
    pub(crate) started: Instant,
    /// Cancelled by a driver that waits for the last delta before it exits.
    pub(crate) stopping: CancellationToken,
    auditor: Arc<Auditor>,
    pub(crate) checksums: LiveChecksums,
    /// Keeps the listing cursors between prunes.
    pruner: Mutex<Pruner>,
}

impl Engine {
    pub(crate) fn new(
        KeyedStore { store, keys }: KeyedStore,
        replica: Option<Arc<Replicator>>,
        site: SiteConfig,
        snapshots: Schedule,
        state_dir: Utf8PathBuf,
    ) -> Arc<Self> {
        Arc::new(Self {
            auditor: Arc::new(Auditor::new(store.clone(), keys.clone())),
            checksums: LiveChecksums::new(snapshots.backlog_limit_bytes),
            scratch_dir: crate::node::disk::scratch::of_daemon(&site, &state_dir),
            store,
            keys,
            replica,
            site,
            snapshots,
            state_dir,
            degraded: Arc::default(),
            started: Instant::now(),
            stopping: CancellationToken::new(),
            pruner: Mutex::default(),
        })
    }

    /// Starts the tasks that send no events: the checks of the bucket's rules and protection, and the replica's copiers.
    pub(crate) fn start(self: &Arc<Self>, tasks: &TaskTracker) {
        tasks.spawn(bucket_rules::watch(self.clone()));
        tasks.spawn(store_risks::watch(self.clone()));
        if let Some(replica) = &self.replica {
            replica.start(self.snapshots.interval, tasks);
        }
    }

    pub(crate) fn now(&self) -> Moment {
        Moment::default() + self.started.elapsed()
    }

    pub(crate) fn is_billed_per_request(&self) -> bool {
        self.site.store.is_remote()
    }
}

/// Returns the planner's backup settings, with defaults for all others.
pub(crate) fn policy(snapshots: &Schedule) -> Policy {
    Policy {
        archive_interval: snapshots.interval,
        // Only a new snapshot can change what retention keeps.
        prune_interval: snapshots.interval.clamp(Duration::from_secs(10), Duration::from_hours(1)),
        drill_interval: snapshots.drill_interval,
        records_changes: !snapshots.delta_interval.is_zero(),
        ..Policy::default()
    }
}

/// Stores a value, and wakes the receivers only if it differs from the previous one.
pub(crate) fn send_if_changed<T: PartialEq>(sender: &watch::Sender<T>, value: T) {
    sender.send_if_modified(|current| {
        let has_changed = *current != value;
        *current = value;
        has_changed
    });
}
