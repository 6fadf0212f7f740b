//! Copies one lineage's backups to a second store, under that store's own master key and retention.
//!
//! A replica has the format of a primary store, except that its lineage object has [another key](lineage::REPLICA_KEY).
//! Every step is idempotent, so a copy can be interrupted, and several nodes can copy at once. See
//! `docs/design/adr/0028-replica.md`.
//!
//! [`Copier::plan`] compares the stores. The [`Copier`] then copies snapshots, and a [`DeltaCopier`] deltas, so that a
//! large snapshot does not delay them.

mod coverage;
mod deltas;
mod error;
mod extent;
mod owner;
mod plan;
mod snapshots;
mod updates;

pub use deltas::{DeltaCopier, Reach};
pub use error::ReplicaError;
pub use owner::has_backups;
pub use plan::Plan;
pub use updates::follow_updates;

use crate::catalogue::{MAX_SNAPSHOTS, Reader};
use crate::delta::RecentDeltas;
use crate::keys::Keys;
use crate::restorable::Auditor;
use crate::retention::{PrunableBackups, Pruner};
use crate::snapshot::SnapshotName;
use crate::store::{Condition, Key, Object, Store, StoreError, Version};
use crate::{branches, lineage, secrets};
use camino::Utf8PathBuf;
use e2d_core::base::id::{LineageId, NodeId, Nonce};
use e2d_core::protocol::retention::Rules;
use e2d_core::state::branches::{BranchId, Branches};
use e2d_core::state::lineage::Lineage;
use e2d_core::state::node_details::Fingerprint;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// How often a snapshot is copied before a damaged copy is left in place. The source itself may be damaged.
const MAX_COPY_ATTEMPTS: u32 = 2;

/// A backup store and its master keys.
#[derive(Clone, Debug)]
pub struct KeyedStore {
    pub store: Arc<dyn Store>,
    pub keys: Keys,
}

/// Where backups are copied from and to.
#[non_exhaustive]
pub struct Route {
    pub source: KeyedStore,
    pub replica: KeyedStore,
    /// The replica's retention policy.
    pub keep: Rules,
    /// The directory in which snapshots are verified.
    pub scratch: Utf8PathBuf,
    /// Deltas that need not be downloaded from the source.
    pub recent: RecentDeltas,
    /// Audits the replica.
    auditor: Auditor,
    /// Other URLs of the source.
    aliases: Mutex<BTreeSet<Fingerprint>>,
}

impl Route {
    #[must_use]
    pub fn new(source: KeyedStore, replica: KeyedStore, keep: Rules, scratch: Utf8PathBuf) -> Arc<Self> {
        let replica = KeyedStore { store: updates::with_updates(replica.store), ..replica };
        let auditor = Auditor::new(replica.store.clone(), replica.keys.clone());
        Arc::new(Self {
            source,
            replica,
            keep,
            scratch,
            recent: RecentDeltas::default(),
            auditor,
            aliases: Mutex::default(),
        })
    }

    /// Copies the branch record, unless the replica's is as recent.
    async fn copy_branches(&self, source: &Branches) -> Result<(), StoreError> {
        let last_id = |record: &Branches| record.all().last().map(|branch| branch.id);
        if source.all().is_empty() {
            return Ok(());
        }

        let copy = branches::read(&*self.replica.store).await?;
        if copy.branches == *source || last_id(&copy.branches) > last_id(source) {
            return Ok(());
        }

        // Only live backups are copied, so a replica needs the record only once the source has discarded some.
        let has_same_forks = fork_ids(&copy.branches) == fork_ids(source);
        match branches::write(&*self.replica.store, source, copy.version.as_ref()).await {
            Err(_) if has_same_forks => Ok(()),
            written => written.map(drop),
        }
    }

    /// Reads the replica's lineage object, and fails if it is another lineage's.
    async fn marker(&self, expected: LineageId) -> Result<Marker, ReplicaError> {
        let Some(object) = lineage::read_copy(&*self.replica.store).await? else { return Ok(Marker::default()) };
        if lineage::is_truncated(&object.bytes) {
            return Ok(Marker { lineage: None, version: Some(object.version) });
        }

        let stored = decode(&self.replica, &object)?;
        if stored.lineage != expected {
            let store = self.replica.store.describe();
            return Err(ReplicaError::OtherLineage { store, found: stored.lineage, expected });
        }
        Ok(Marker { lineage: Some(stored), version: Some(object.version) })
    }
}

/// The replica's copy of the lineage object.
#[derive(Default)]
struct Marker {
    /// `None` if the object is missing or truncated.
    lineage: Option<Lineage>,
    /// `None` if the object is missing.
    version: Option<Version>,
}

impl Marker {
    /// Returns whether the plan's lineage object should replace this one.
    fn is_outdated(&self, plan: &Plan) -> bool {
        self.lineage.as_ref().is_none_or(|stored| plan.has_latest_snapshot() && plan.lineage.is_newer_than(stored))
    }
}

/// Compares the two stores, and copies everything but deltas.
pub struct Copier {
    route: Arc<Route>,
    /// The node that verification results name.
    node: NodeId,
    source: Reader,
    /// Also caches the replica's catalogue.
    pruner: Pruner,
    /// How often the copy of a snapshot has failed verification, or could not be replaced.
    failed_copies: Mutex<BTreeMap<SnapshotName, u32>>,
}

impl Copier {
    #[must_use]
    pub fn new(route: Arc<Route>, node: NodeId) -> Self {
        let source = Reader::new(route.source.store.clone(), route.source.keys.clone(), MAX_SNAPSHOTS);
        Self { route, node, source, pruner: Pruner::default(), failed_copies: Mutex::default() }
    }

    /// Checks that the replica, a second backup store, can take the source store's backups, and finds those that it
    /// lacks. Writes nothing.
    ///
    /// Fails if only one of the stores is encrypted, if the replica belongs to another cluster or source or is in a
    /// later epoch, or if the latest snapshot cannot be opened.
    pub async fn plan(&mut self, now: Timestamp) -> Result<Plan, ReplicaError> {
        let Route { source, replica, .. } = &*self.route;
        let replica_url = replica.store.describe();
        match (source.keys.encrypts(), replica.keys.encrypts()) {
            (true, false) => return Err(ReplicaError::NoKey(replica_url)),
            (false, true) => return Err(ReplicaError::UnencryptedSource(source.store.describe())),
            _ => {}
        }

        // Read the lineage object before the listing, which then has every snapshot that the object references.
        let object = lineage::read_original_or_copy(&*source.store).await?;
        let object = object.ok_or_else(|| ReplicaError::NoLineage(source.store.describe()))?;
        let lineage = decode(source, &object)?;

        // A replica keeps its lineage object under another key. One under the normal key marks a primary store.
        if let Some(primary) = lineage::read(&*replica.store).await? {
            return Err(match decode(replica, &primary)?.lineage {
                id if id == lineage.lineage => ReplicaError::SameStore(replica_url),
                id => ReplicaError::OtherPrimary(replica_url, id),
            });
        }

        let mut replica_contents = self.pruner.snapshots(&replica.store, &replica.keys).await?;
        let source_contents = self.source.snapshots().await?;
        if self.source.has_mixed_histories(&lineage) {
            return Err(ReplicaError::NoBranchRecord(source.store.describe()));
        }

        // The replica may not know yet that the source has discarded some of its backups.
        let record = self.source.branches().branches.clone();
        replica_contents.keep_history(&record, None);

        let replica_lineage = self.route.marker(lineage.lineage).await?.lineage;
        match replica_lineage {
            // The store is not marked as a replica, and holds another cluster's backups.
            None if owner::is_foreign(&*replica.store, &replica_contents, &source_contents, &lineage).await? => {
                return Err(ReplicaError::NotEmpty(replica_url));
            }
            Some(stored) if stored.epoch > lineage.epoch => {
                return Err(ReplicaError::LaterEpoch {
                    store: replica_url,
                    found: stored.epoch,
                    expected: lineage.epoch,
                });
            }
            _ => {}
        }

        // A clone of the source has the same lineage, so also check the source URL that the replica has recorded.
        self.route.check_primary().await?;

        if let Some(reason) = plan::newest_unreadable(&source_contents) {
            return Err(ReplicaError::Unreadable { store: source.store.describe(), reason: reason.to_owned() });
        }

        // Never overwrite a copy that the replica's master keys cannot open: the configured key may be the wrong one.
        let source_contents = plan::without_locked(source_contents, &replica_contents, &lineage)
            .map_err(|reason| ReplicaError::Unreadable { store: replica_url, reason })?;

        let failure_counts = self.failed_copies();
        let is_out_of_attempts = |name| failure_counts.get(&name).is_some_and(|count| *count >= MAX_COPY_ATTEMPTS);
        let mut plan =
            Plan::new(lineage, object.bytes, &source_contents, &replica_contents, &self.route, now, is_out_of_attempts);
        plan.branches = record;
        Ok(plan)
    }

    /// Marks an empty store as this lineage's replica, which must precede any copy. Later it updates the replica's
    /// lineage object, but only once the replica has the snapshot that a restore by that object needs.
    pub async fn copy_lineage(&self, plan: &Plan) -> Result<(), ReplicaError> {
        if !self.route.check_primary().await? {
            self.route.record_primary().await?;
        }

        let marker = self.route.marker(plan.lineage.lineage).await?;
        if plan.lineage.is_agent() {
            lineage::guard_replica(&*self.route.replica.store).await?;
        }
        self.route.copy_branches(&plan.branches).await?;
        if !marker.is_outdated(plan) {
            return Ok(());
        }

        let condition = marker.version.map_or(Condition::Absent, Condition::Matches);
        match self.route.replica.store.put(&Key::trusted(lineage::REPLICA_KEY), &plan.lineage_bytes, condition).await {
            Ok(_) => Ok(()),
            Err(error @ StoreError::Conflict { .. }) => match self.route.marker(plan.lineage.lineage).await?.lineage {
                Some(stored) if !plan.lineage.is_newer_than(&stored) => Ok(()),
                _ => Err(error.into()),
            },
            Err(error) => Err(error.into()),
        }
    }

    /// Copies and verifies the plan's next snapshot, and updates the plan. Returns `false` if none is left.
    pub async fn copy_snapshot(&self, plan: &mut Plan) -> Result<bool, ReplicaError> {
        let Some(listed) = plan.missing.pop() else { return Ok(false) };
        let name = listed.archive.name();

        let copied = Box::pin(snapshots::copy(&self.route, &listed.archive, self.node)).await;
        if matches!(copied, Err(ReplicaError::Damaged(..))) {
            *self.failed_copies().entry(name).or_default() += 1;
        }
        copied?;
        self.failed_copies().remove(&name);

        if plan.mark_copied(&listed) {
            self.copy_lineage(plan).await?;
        }
        Ok(true)
    }

    /// Copies the latest backup of `e2d pki backup`.
    pub async fn copy_secrets(&self) -> Result<(), ReplicaError> {
        let Route { source, replica, .. } = &*self.route;
        if replica.keys.encrypts() {
            secrets::copy_newest((&*source.store, &source.keys), &*replica.store, &replica.keys).await?;
        }
        Ok(())
    }

    /// Applies the replica's retention policy, regardless of what the source still has. `interval` is the snapshot
    /// interval.
    pub async fn prune(
        &mut self,
        plan: &Plan,
        now: Timestamp,
        interval: Duration,
    ) -> Result<PrunableBackups, ReplicaError> {
        let Route { replica, keep, .. } = &*self.route;
        let contents = self.pruner.snapshots(&replica.store, &replica.keys).await?;
        let Some(lineage) = self.route.marker(plan.lineage.lineage).await?.lineage else {
            return Ok(PrunableBackups::default());
        };
        let now = self.pruner.retention_time(&contents, &lineage, now, interval);
        Ok(self.pruner.prune(&replica.store, &contents, &lineage, now, keep).await?)
    }

    fn failed_copies(&self) -> MutexGuard<'_, BTreeMap<SnapshotName, u32>> {
        self.failed_copies.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn decode(side: &KeyedStore, object: &Object) -> Result<Lineage, ReplicaError> {
    let decoded = Lineage::decode(&object.bytes).map(|(lineage, _)| lineage);
    decoded.map_err(|error| ReplicaError::Unreadable { store: side.store.describe(), reason: error.to_string() })
}

fn fork_ids(record: &Branches) -> Vec<BranchId> {
    record.forks().map(|fork| fork.id).collect()
}

fn nonce() -> Nonce {
    Nonce(rand::random())
}
