//! Decides which backups a replica lacks. Does no I/O.

use super::ReplicaError;
use crate::catalogue::{Contents, DamagedSnapshot, ListedSnapshot};
use crate::choice::{SelectionCriteria, Trust, choose};
use crate::delta::{DeltaName, Stream};
use crate::retention::retention_candidates;
use crate::snapshot::SnapshotName;
use e2d_core::base::id::{Revision, SnapshotId};
use e2d_core::protocol::retention::{DeltaEntry, Rules, SnapshotEntry, expired_snapshots, is_delta_expired};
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
    now: Timestamp,
}

impl Plan {
    pub(super) fn new(
        (lineage, lineage_bytes): (Lineage, Vec<u8>),
        source: &Contents,
        replica: &Contents,
        (keep, now): (&Rules, Timestamp),
        encrypts: bool,
        is_given_up: impl Fn(SnapshotName) -> bool,
    ) -> Self {
        let criteria = SelectionCriteria::of(&lineage, source, Trust::Verified);
        let latest = choose(source, &criteria).chosen;
        let copied = choose(replica, &criteria).chosen;

        // A whole copy that failed verification probably has a corrupt source, so only the latest is tried again.
        let damaged = |listed: &ListedSnapshot| {
            let copy = replica.damaged.iter().find(|copy| copy.name == listed.archive.name())?;
            let is_worth_retrying = (copy.is_incomplete() || Some(listed) == latest) && !is_given_up(copy.name);
            if is_worth_retrying { None } else { Some(copy) }
        };

        // Copy nothing that the replica's own retention would delete again.
        let mut kept = retention_candidates(replica, &lineage);
        kept.retain(|entry| entry.verified);
        let present: BTreeSet<SnapshotId> = kept.iter().map(|entry| entry.id).collect();
        let offered = retention_candidates(source, &lineage).into_iter();
        kept.extend(offered.filter(|entry| entry.verified && !present.contains(&entry.id)));
        let expired: BTreeSet<_> = expired_snapshots(&kept, &lineage, now.as_second(), keep).into_iter().collect();
        kept.retain(|entry| !expired.contains(&entry.id));

        let wanted = kept.iter().filter(|entry| !present.contains(&entry.id)).filter_map(|entry| source.find(entry.id));
        let can_copy = |listed: &&ListedSnapshot| {
            damaged(listed).is_none() && listed.archive.manifest.encryption.is_some() == encrypts
        };
        let mut missing: Vec<ListedSnapshot> = wanted.filter(can_copy).cloned().collect();
        missing.sort_by_key(|listed| (Some(listed) == latest, listed.archive.name()));

        let own = source.archives.iter().filter(|listed| listed.archive.manifest.lineage == lineage.lineage);
        Self {
            streams: own.map(ListedSnapshot::stream).collect(),
            source_base: latest.map(Base::from),
            replica_base: copied.map(Base::from),
            has_latest: latest.is_some_and(|latest| present.contains(&latest.archive.id)),
            damaged: latest.and_then(damaged).cloned(),
            lineage,
            lineage_bytes,
            missing,
            kept,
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
        !is_delta_expired(&entry, &self.kept, &self.lineage, self.now.as_second(), keep)
    }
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
