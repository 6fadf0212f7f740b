//! A model of the backup store: the lineage object under compare-and-swap, snapshots and deltas.
//!
//! Writes are strongly consistent and reads may be stale. The caller injects outages, denials, latency, lost replies
//! and late writes. Each snapshot also keeps its correct contents for the invariants.

use crate::raft::{Keyspace, Write};
use e2d_core::base::id::{ClusterId, Digest, Epoch, Nonce, Revision, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::observe::{OtherBackups, SnapshotInfo, StorePollError, StoreView, Version};
use e2d_core::protocol::liveness::LivenessRecord;
use e2d_core::protocol::retention::{DeltaEntry, Rules, SnapshotEntry, expired_snapshots, is_delta_expired};
use e2d_core::state::lineage::{Lineage, Source};
use std::collections::BTreeMap;

/// How the store responds to one node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Access {
    /// Requests succeed.
    #[default]
    Open,
    /// Requests succeed after a delay of seconds.
    Slow,
    /// The store is unreachable.
    Down,
    /// Requests fail with HTTP 403.
    Denied,
}

impl Access {
    /// Returns whether requests succeed.
    #[must_use]
    pub fn is_available(self) -> bool {
        matches!(self, Self::Open | Self::Slow)
    }
}

/// A snapshot in the simulated store.
#[derive(Clone, Debug)]
pub struct SimSnapshot {
    /// The metadata that a listing shows.
    pub seen: SnapshotInfo,
    /// The stored contents, which a mutant may leave incomplete.
    pub keys: Keyspace,
    /// The correct contents, as read from etcd.
    pub original: Keyspace,
    /// The cluster that it was taken from.
    pub cluster: ClusterId,
    /// The claim for which the source disk's data was created.
    pub claim: Nonce,
    /// Whether it is corrupt and cannot be read.
    pub damaged: bool,
    /// When it was written.
    pub stored_at: Moment,
}

impl SimSnapshot {
    /// Returns whether a restore may use this snapshot. One from a sealed disk is usable only if the lineage object
    /// names it.
    pub(crate) fn is_eligible(&self, lineage: &Lineage) -> bool {
        !self.seen.sealed || lineage.referenced_snapshots().any(|named| named == self.seen.id)
    }
}

/// A delta in the simulated store.
#[derive(Clone, Debug)]
pub struct SimDelta {
    /// The revision that precedes its first write.
    pub follows: Revision,
    /// Its last revision.
    pub last: Revision,
    /// Its writes, each with its revision.
    pub writes: Vec<(Write, Revision)>,
    /// When it was written.
    pub stored_at: Moment,
}

/// The contents of one backup store.
#[derive(Clone, Debug, Default)]
pub struct Store {
    /// Every version of the lineage object with its write time, oldest first. `None` records a deletion.
    pub versions: Vec<(Moment, Option<Lineage>)>,
    /// The snapshots, oldest first.
    pub snapshots: Vec<SimSnapshot>,
    /// The latest verified snapshot that each cluster ever had. This is ground truth, against which pruning is checked.
    pub newest_verified: BTreeMap<ClusterId, SnapshotId>,
    /// The deltas of each cluster, ordered by last revision.
    pub deltas: BTreeMap<ClusterId, Vec<SimDelta>>,
    /// The liveness record of each cluster.
    pub liveness: BTreeMap<ClusterId, LivenessRecord>,
    /// The latest Go e2d backup.
    pub go_backup: Option<Keyspace>,
}

/// The result of a successful poll.
#[derive(Clone, Debug)]
pub struct StorePoll {
    pub view: StoreView,
    /// The stored epoch's cluster, and the last revision in any of its deltas.
    pub last_delta: Option<(ClusterId, Revision)>,
}

/// A conditional write failed because the object had changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Conflict;

impl Store {
    /// Returns the current lineage object.
    #[must_use]
    pub fn lineage(&self) -> Option<&Lineage> {
        self.versions.last().and_then(|(_, lineage)| lineage.as_ref())
    }

    /// Returns the lineage object as it was at `moment`.
    #[must_use]
    pub fn lineage_at(&self, moment: Moment) -> Option<&Lineage> {
        let count = self.versions.partition_point(|(at, _)| *at <= moment);
        self.versions[..count].last().and_then(|(_, lineage)| lineage.as_ref())
    }

    /// Applies the retention rules to the backups that existed at `moment`, using a clock that is skewed by the given
    /// number of seconds.
    pub fn prune(&mut self, lineage: &Lineage, moment: Moment, skew_secs: i64, rules: &Rules) {
        let seconds = |moment: Moment| i64::try_from(moment.0 / 1_000_000).unwrap_or(i64::MAX);
        let existing = self.snapshots.iter().filter(|snapshot| snapshot.stored_at <= moment);
        let kept = existing.filter(|snapshot| snapshot.seen.lineage == lineage.lineage).map(|snapshot| SnapshotEntry {
            id: snapshot.seen.id,
            epoch: snapshot.seen.epoch,
            revision: snapshot.seen.revision,
            taken_at: seconds(snapshot.stored_at),
            verified: snapshot.seen.verified && snapshot.is_eligible(lineage),
            unusable: snapshot.damaged || !snapshot.is_eligible(lineage),
        });
        let kept: Vec<SnapshotEntry> = kept.collect();
        let now = seconds(moment).saturating_add(skew_secs);
        let expired = expired_snapshots(&kept, lineage, now, rules);
        self.snapshots.retain(|snapshot| !expired.contains(&snapshot.seen.id));
        let epoch = lineage.epoch;
        self.deltas.entry(lineage.cluster_id()).or_default().retain(|delta| {
            let SimDelta { follows, last, .. } = *delta;
            let changes = DeltaEntry { epoch, follows, last, written_at: seconds(delta.stored_at) };
            !is_delta_expired(&changes, &kept, lineage, now, rules)
        });
    }

    /// Returns the result of polling the store as it was at `moment`.
    pub fn poll(&self, access: Access, moment: Moment) -> Result<StoreView, StorePollError> {
        match access {
            Access::Down => return Err(StorePollError::Unreachable("no answer".into())),
            Access::Denied => return Err(StorePollError::Denied("403".into())),
            Access::Open | Access::Slow => {}
        }
        let count = self.versions.partition_point(|(at, _)| *at <= moment);
        let last = count.checked_sub(1).and_then(|last| self.versions[last].1.clone());
        let lineage = last.map(|lineage| (lineage, version(count)));
        let kept = || self.snapshots.iter().filter(|snapshot| snapshot.stored_at <= moment);
        let readable = kept()
            .filter(|snapshot| !snapshot.damaged)
            .map(|snapshot| SnapshotInfo { reaches: self.restorable_revision(snapshot, moment), ..snapshot.seen });
        let of = |snapshot: &SimSnapshot| {
            if snapshot.seen.epoch > Epoch(0) { OtherBackups::Ours } else { OtherBackups::Old }
        };
        let damaged = kept().filter(|snapshot| snapshot.damaged).map(of).max().unwrap_or_default();
        let others = damaged.max(if self.go_backup.is_some() { OtherBackups::Old } else { OtherBackups::Nothing });
        Ok(StoreView { lineage, archives: readable.collect(), others, ..StoreView::default() })
    }

    /// Writes the lineage object if it still has the version `replaces`. Otherwise it writes nothing.
    pub fn compare_and_swap(
        &mut self,
        replaces: Option<&Version>,
        lineage: &Lineage,
        now: Moment,
    ) -> Result<(), Conflict> {
        let current = self.lineage().map(|_| version(self.versions.len()));
        if current.as_ref() != replaces {
            return Err(Conflict);
        }
        self.put(lineage, now);
        Ok(())
    }

    /// Writes the lineage object unconditionally. Outside this module, only a mutant does that.
    pub fn put(&mut self, lineage: &Lineage, now: Moment) {
        self.versions.push((now, Some(lineage.clone())));
    }

    pub fn delete_lineage(&mut self, now: Moment) {
        self.versions.push((now, None));
    }

    /// Stores a snapshot under an ID that is derived from its contents.
    pub fn put_snapshot(
        &mut self,
        seen: SnapshotInfo,
        keys: Keyspace,
        (cluster, claim): (ClusterId, Nonce),
        now: Moment,
    ) -> SnapshotId {
        // A snapshot that replaces a damaged one can have the same contents.
        let damaged = self.snapshots.iter().filter(|snapshot| snapshot.damaged).count();
        let id = SnapshotId(Digest::of(format!("{seen:?}{:?}{:?}{damaged}", keys.revision, keys.writes).as_bytes()));
        if self.snapshot(id).is_none() {
            let original = keys.clone();
            let seen = SnapshotInfo { id, ..seen };
            self.snapshots.push(SimSnapshot { seen, keys, original, cluster, claim, damaged: false, stored_at: now });
        }
        id
    }

    /// Stores a delta with the writes between two states of a cluster's keyspace.
    pub fn put_delta(&mut self, cluster: ClusterId, before: &Keyspace, after: &Keyspace, now: Moment) {
        let is_new = |(_, revision): &(Write, Revision)| *revision > before.revision;
        let writes = after.writes.clone().into_iter().filter(is_new).collect();
        let delta = SimDelta { follows: before.revision, last: after.revision, writes, stored_at: now };
        let deltas = self.deltas.entry(cluster).or_default();
        let position = deltas.partition_point(|other| other.last <= delta.last);
        deltas.insert(position, delta);
    }

    /// Returns the gapless chain of deltas from a snapshot up to revision `wanted`, using only those stored by
    /// `moment`.
    fn delta_chain(&self, snapshot: &SimSnapshot, wanted: Revision, moment: Moment) -> impl Iterator<Item = &SimDelta> {
        let deltas = self.deltas.get(&snapshot.cluster).map(Vec::as_slice).unwrap_or_default();
        let mut at = snapshot.original.revision;
        let first = deltas.partition_point(|delta| delta.last <= at);
        deltas[first..].iter().filter(move |delta| {
            let continues = delta.follows <= at && delta.last > at && delta.last <= wanted && delta.stored_at <= moment;
            at = if continues { delta.last } else { at };
            continues
        })
    }

    /// Returns the revision that a snapshot and its deltas reach. As in the real catalog, deltas are not followed from
    /// a snapshot that is older than a verified one.
    fn restorable_revision(&self, snapshot: &SimSnapshot, moment: Moment) -> Revision {
        let own = snapshot.seen.revision;
        let supersedes = |other: &SimSnapshot| {
            let is_newer = other.seen.revision > own && other.cluster == snapshot.cluster;
            is_newer && other.seen.verified && !other.damaged && !other.seen.sealed
        };
        if snapshot.seen.sealed {
            return own;
        }
        // Search from the end, where the latest snapshots are.
        if self.snapshots.iter().rev().any(supersedes) {
            return own;
        }
        self.delta_chain(snapshot, Revision(i64::MAX), moment).last().map_or(own, |delta| delta.last)
    }

    /// Returns the last revision in any of a cluster's deltas at `moment`, even beyond a gap.
    #[must_use]
    pub fn last_delta(&self, cluster: ClusterId, moment: Moment) -> Revision {
        let mut deltas = self.deltas.get(&cluster).into_iter().flatten();
        deltas.rfind(|delta| delta.stored_at <= moment).map(|delta| delta.last).unwrap_or_default()
    }

    /// Applies a snapshot's deltas to `keys`, up to revision `wanted`.
    #[must_use]
    pub fn replay(&self, snapshot: &SimSnapshot, mut keys: Keyspace, wanted: Revision, moment: Moment) -> Keyspace {
        for delta in self.delta_chain(snapshot, wanted, moment) {
            keys.writes.extend(delta.writes.iter().copied());
            keys.revision = delta.last;
        }
        keys
    }

    /// Returns the keyspace that a correct restore of `expected_restore` produces.
    #[must_use]
    pub fn expected_restore(&self, pinned: &Source) -> Option<Keyspace> {
        let snapshot = self.snapshot(pinned.archive)?;
        Some(self.replay(snapshot, snapshot.original.clone(), pinned.revision, Moment(u64::MAX)))
    }

    /// Returns whether a delta or a readable snapshot of a cluster's committed data has this write.
    #[must_use]
    pub fn holds(&self, cluster: ClusterId, write: Write) -> bool {
        let is_usable =
            |snapshot: &&SimSnapshot| snapshot.cluster == cluster && !snapshot.damaged && !snapshot.seen.sealed;
        let deltas = self.deltas.get(&cluster).into_iter().flatten();
        self.snapshots.iter().filter(is_usable).any(|snapshot| snapshot.original.writes.contains_key(&write))
            || deltas.flat_map(|delta| &delta.writes).any(|(stored, _)| *stored == write)
    }

    /// Returns the first revision after `after` at which a snapshot and a delta differ, and the last revision in a delta.
    #[must_use]
    pub fn compare(&self, snapshot: &SimSnapshot, after: Revision) -> (Option<Revision>, Revision) {
        let deltas = || self.deltas.get(&snapshot.cluster).into_iter().flatten();
        let differs = |(write, revision): &&(Write, Revision)| {
            *revision > after
                && *revision <= snapshot.keys.revision
                && snapshot.keys.writes.get(write) != Some(revision)
        };
        let conflict = deltas().flat_map(|delta| &delta.writes).filter(differs).map(|(_, revision)| *revision).min();
        (conflict, deltas().map(|delta| delta.last).fold(after, Revision::max))
    }

    /// Returns the latest keyspace of a cluster that verified snapshots and deltas could restore at `moment`.
    #[must_use]
    pub fn latest_restorable(&self, cluster: ClusterId, moment: Moment) -> Option<Keyspace> {
        let counts = |snapshot: &&SimSnapshot| {
            snapshot.seen.verified && !snapshot.damaged && !snapshot.seen.sealed && snapshot.stored_at <= moment
        };
        let ours = self.snapshots.iter().filter(|snapshot| snapshot.cluster == cluster).filter(counts);
        let newest = ours.max_by_key(|snapshot| snapshot.seen.revision)?;
        Some(self.replay(newest, newest.original.clone(), Revision(i64::MAX), moment))
    }

    #[must_use]
    pub fn snapshot(&self, id: SnapshotId) -> Option<&SimSnapshot> {
        self.snapshots.iter().find(|snapshot| snapshot.seen.id == id)
    }

    /// Marks a snapshot as verified after it was read back.
    pub fn mark_verified(&mut self, id: SnapshotId) {
        let Some(snapshot) = self.snapshots.iter_mut().find(|snapshot| snapshot.seen.id == id) else { return };
        snapshot.seen.verified = true;
        if snapshot.seen.sealed {
            return;
        }
        let (cluster, revision) = (snapshot.cluster, snapshot.seen.revision);
        let before = self.newest_verified.get(&cluster).and_then(|id| self.snapshot(*id));
        if before.is_none_or(|before| before.seen.revision <= revision) {
            self.newest_verified.insert(cluster, id);
        }
    }
}

fn version(count: usize) -> Version {
    Version(count.to_string())
}
