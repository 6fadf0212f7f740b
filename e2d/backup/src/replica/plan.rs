//! Decides which backups a replica lacks. Does no I/O.

use super::{ReplicaError, Route};
use crate::catalogue::{Contents, DamagedSnapshot, ListedSnapshot};
use crate::choice::{SelectionCriteria, Trust, choose};
use crate::delta::{DeltaName, Stream};
use crate::retention::retention_candidates;
use crate::snapshot::SnapshotName;
use e2d_core::base::id::{Revision, SnapshotId};
use e2d_core::protocol::retention::{DeltaEntry, Retention, Rules, SnapshotEntry};
use e2d_core::state::branches::Branches;
use e2d_core::state::epoch_log::EpochLog;
use e2d_core::state::lineage::Lineage;
use jiff::Timestamp;
use std::collections::BTreeSet;

/// The snapshot that a restore from one store would start with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Base {
    pub(super) id: SnapshotId,
    pub(super) name: SnapshotName,
    pub(super) stream: Stream,
    pub(super) revision: Revision,
}

impl From<&ListedSnapshot> for Base {
    fn from(listed: &ListedSnapshot) -> Self {
        Self {
            id: listed.archive.id,
            name: listed.archive.name(),
            stream: listed.stream(),
            revision: listed.revision(),
        }
    }
}

/// The difference between a store and its replica.
#[derive(Clone, Debug)]
pub struct Plan {
    pub(super) lineage: Lineage,
    pub(super) lineage_bytes: Vec<u8>,
    /// The source's branch record.
    pub(super) branches: Branches,
    /// The snapshots to copy, with the most urgent one last.
    pub(super) missing: Vec<ListedSnapshot>,
    pub(super) source_base: Option<Base>,
    pub(super) replica_base: Option<Base>,
    /// Whether the replica has verified the source's base. Its own base can be another snapshot of that revision.
    has_latest: bool,
    /// The streams that the source has snapshots of.
    pub(super) streams: BTreeSet<Stream>,
    /// The replica's copy of the latest snapshot, if copying it again has not repaired it.
    damaged: Option<DamagedSnapshot>,
    /// The snapshots that the replica will have.
    kept: Vec<SnapshotEntry>,
    epoch_log: EpochLog,
    now: Timestamp,
}

impl Plan {
    /// Compares the listings of a backup store (`source`) and its replica, and decides which snapshots to copy.
    ///
    /// A verified snapshot is copied if the replica has no verified copy of it, and the replica's retention policy
    /// would keep it. `is_out_of_attempts` says whether copying a snapshot has failed too often to try again. `lineage`
    /// and `lineage_bytes` are the source's lineage object, decoded and as stored.
    pub(super) fn new(
        lineage: Lineage,
        lineage_bytes: Vec<u8>,
        source: &Contents,
        replica: &Contents,
        route: &Route,
        now: Timestamp,
        is_out_of_attempts: impl Fn(SnapshotName) -> bool,
    ) -> Self {
        // Find the snapshot that a restore from each store would start with.
        let criteria = SelectionCriteria::of(&lineage, source, Trust::Verified);
        let source_latest = choose(source, &criteria).chosen.map(|latest| prefer_pinned(latest, source, &lineage));
        let replica_latest = choose(replica, &criteria).chosen;

        // Apply the replica's retention policy as if everything had been copied, to copy nothing that it would delete.
        let mut kept = verified_snapshots(replica, &lineage);
        let already_copied: BTreeSet<SnapshotId> = kept.iter().map(|entry| entry.id).collect();
        let in_source = verified_snapshots(source, &lineage);
        kept.extend(in_source.into_iter().filter(|entry| !already_copied.contains(&entry.id)));
        let epoch_log = EpochLog::decode(&lineage_bytes);
        let retention = Retention::new(&kept, &lineage, &epoch_log, now.as_second(), &route.keep);
        let expired: BTreeSet<_> = retention.expired_snapshots().into_iter().collect();
        kept.retain(|entry| !expired.contains(&entry.id));

        // Returns the replica's damaged copy of a snapshot if it will not be retried. Partial copies are retried.
        // A complete but corrupt copy suggests a corrupt source, so it is retried only for the latest snapshot.
        let unrepairable_copy = |snapshot: &ListedSnapshot| {
            let copy = replica.damaged.iter().find(|copy| copy.name == snapshot.archive.name())?;
            let is_worth_retrying = copy.is_incomplete() || Some(snapshot) == source_latest;
            if is_worth_retrying && !is_out_of_attempts(copy.name) { None } else { Some(copy) }
        };

        let mut missing: Vec<ListedSnapshot> = Vec::new();
        for entry in kept.iter().filter(|entry| !already_copied.contains(&entry.id)) {
            let Some(snapshot) = source.find(entry.id) else { continue };

            // Snapshots are copied byte for byte, so a copy cannot add or remove encryption.
            let is_encrypted = snapshot.archive.manifest.encryption.is_some();
            if unrepairable_copy(snapshot).is_none() && is_encrypted == route.replica.keys.encrypts() {
                missing.push(snapshot.clone());
            }
        }

        // The copier pops from the end, so it copies the latest snapshot first.
        missing.sort_by_key(|snapshot| (Some(snapshot) == source_latest, snapshot.archive.name()));

        let of_this_lineage =
            source.archives.iter().filter(|listed| listed.archive.manifest.lineage == lineage.lineage);
        Self {
            streams: of_this_lineage.map(ListedSnapshot::stream).collect(),
            source_base: source_latest.map(Base::from),
            replica_base: replica_latest.map(Base::from),
            has_latest: source_latest.is_some_and(|latest| already_copied.contains(&latest.archive.id)),
            damaged: source_latest.and_then(unrepairable_copy).cloned(),
            lineage,
            lineage_bytes,
            branches: Branches::default(),
            missing,
            kept,
            epoch_log,
            now,
        }
    }

    /// Returns the source's lineage object.
    #[must_use]
    pub fn lineage(&self) -> &Lineage {
        &self.lineage
    }

    #[must_use]
    pub fn missing_snapshots(&self) -> usize {
        self.missing.len()
    }

    /// Returns whether the replica has verified the source's latest snapshot, or a later one.
    #[must_use]
    pub fn has_latest_snapshot(&self) -> bool {
        let position = |base: Base| (base.stream, base.revision);
        let bases = self.source_base.zip(self.replica_base);
        bases.is_some_and(|(source, replica)| self.has_latest || position(replica) > position(source))
    }

    /// Fails if the replica's copy of the latest snapshot is damaged beyond repair. A new snapshot replaces it.
    pub fn check_damage(&self) -> Result<(), ReplicaError> {
        self.damaged.clone().map_or(Ok(()), |damaged| Err(ReplicaError::Damaged(damaged.name, damaged.reason)))
    }

    /// Returns whether the copied snapshot is the latest.
    pub(super) fn mark_copied(&mut self, listed: &ListedSnapshot) -> bool {
        let is_latest = self.source_base == Some(listed.into());
        if is_latest {
            self.has_latest = true;
            self.replica_base =
                self.replica_base.into_iter().chain(self.source_base).max_by_key(|base| (base.stream, base.revision));
        }
        is_latest
    }

    pub(super) fn keeps(&self, &DeltaName { stream, follows, last, written_at, .. }: &DeltaName, keep: &Rules) -> bool {
        let entry = DeltaEntry { epoch: stream.epoch, follows, last, written_at };
        !Retention::new(&self.kept, &self.lineage, &self.epoch_log, self.now.as_second(), keep).is_delta_expired(&entry)
    }
}

/// Returns the snapshot that a pause has pinned if it is as recent as `latest`. A restore of a paused cluster takes no
/// other, and a periodic snapshot that ended during the pause can have the same revision.
fn prefer_pinned<'a>(latest: &'a ListedSnapshot, contents: &'a Contents, lineage: &Lineage) -> &'a ListedSnapshot {
    let pinned = lineage.pinned.and_then(|pinned| contents.find(pinned.archive));
    let is_as_recent =
        |other: &ListedSnapshot| (other.stream(), other.revision()) == (latest.stream(), latest.revision());

    pinned.filter(|pinned| pinned.verified.is_some() && is_as_recent(pinned)).unwrap_or(latest)
}

/// Returns a store's verified snapshots of this lineage, in the form that the retention policy takes.
fn verified_snapshots(contents: &Contents, lineage: &Lineage) -> Vec<SnapshotEntry> {
    let mut entries = retention_candidates(contents, lineage);
    entries.retain(|entry| entry.verified);
    entries
}

/// Returns why a store's latest snapshot cannot be opened, usually for lack of its master key.
pub(super) fn newest_unreadable(contents: &Contents) -> Option<&str> {
    let readable = contents.archives.last().map(|listed| listed.archive.name());
    let newest = contents.unreadable.iter().max_by_key(|snapshot| snapshot.name)?;
    let is_newer = readable.is_none_or(|name| (newest.name.epoch, newest.name.revision) > (name.epoch, name.revision));
    is_newer.then_some(&newest.reason)
}

/// Removes the snapshots whose copies the replica's master keys cannot open. Those copies are never overwritten, because
/// the configured key may be the wrong one. Fails with the reason if no other snapshot is as recent.
pub(super) fn without_locked(mut source: Contents, replica: &Contents, lineage: &Lineage) -> Result<Contents, String> {
    let criteria = SelectionCriteria::of(lineage, &source, Trust::Verified);
    let latest = |contents: &Contents| choose(contents, &criteria).chosen.map(Base::from);
    let locked = |name| replica.unreadable.iter().find(|copy| copy.name == name && !copy.has_lost_its_key());

    let wanted = latest(&source);
    source.archives.retain(|listed| locked(listed.archive.name()).is_none());

    let position = |base: Base| (base.stream, base.revision);
    match wanted.and_then(|wanted| locked(wanted.name)) {
        Some(copy) if latest(&source).map(position) < wanted.map(position) => Err(copy.reason.clone()),
        _ => Ok(source),
    }
}
