//! A model of the backup store: the lineage object and the branch record under compare-and-swap, snapshots and deltas.
//!
//! Writes are strongly consistent and reads may be stale. The caller injects outages, denials, latency, lost replies
//! and late writes. Each snapshot also keeps its correct contents for the invariants.

mod branches;

pub use branches::RestorePoint;

use crate::raft::{Keyspace, Write};
use e2d_core::base::id::{ClusterId, Digest, Epoch, Nonce, Revision, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::observe::{OtherBackups, SnapshotInfo, StorePollError, StoreView, Version};
use e2d_core::protocol::liveness::LivenessRecord;
use e2d_core::protocol::retention::{DeltaEntry, Rules, SnapshotEntry, expired_snapshots, is_delta_expired};
use e2d_core::state::branches::{BranchId, Branches};
use e2d_core::state::lineage::{Lineage, Source};
use std::collections::BTreeMap;

/// A moment at which all writes to the store are visible.
pub(crate) const LATEST: Moment = Moment(u64::MAX);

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
    pub branch: Option<BranchId>,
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
    /// The checksum of its writer's keys at `follows`.
    pub checksum: u64,
    pub branch: Option<BranchId>,
    /// When it was written.
    pub stored_at: Moment,
}

/// The contents of one backup store.
#[derive(Clone, Debug, Default)]
pub struct Store {
    /// Every version of the lineage object with its write time, oldest first. `None` records a deletion.
    pub versions: Vec<(Moment, Option<Lineage>)>,
    /// Every version of the branch record with its write time, oldest first.
    pub branch_versions: Vec<(Moment, Branches)>,
    /// The snapshots of all histories, oldest first.
    pub snapshots: Vec<SimSnapshot>,
    /// The latest verified snapshot that each cluster ever had. This is ground truth, against which pruning is checked.
    pub newest_verified: BTreeMap<ClusterId, SnapshotId>,
    /// The deltas of all histories of each cluster, ordered by last revision.
    pub deltas: BTreeMap<ClusterId, Vec<SimDelta>>,
    /// The liveness record of each cluster.
    pub liveness: BTreeMap<ClusterId, LivenessRecord>,
    /// Whether all checksums are equal, as for a mutant that compares only revisions.
    pub ignores_content: bool,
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
        let existing = self.live_snapshots(moment);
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
        let history = self.history(lineage.cluster_id(), moment);
        self.deltas.entry(lineage.cluster_id()).or_default().retain(|delta| {
            let SimDelta { follows, last, .. } = *delta;
            let changes = DeltaEntry { epoch, follows, last, written_at: seconds(delta.stored_at) };
            !delta.is_in(&history) || !is_delta_expired(&changes, &kept, lineage, now, rules)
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
        let live: Vec<&SimSnapshot> = self.live_snapshots(moment).collect();
        let kept = || live.iter().copied();
        let readable = kept().filter(|snapshot| !snapshot.damaged).map(|snapshot| SnapshotInfo {
            reaches: self.restorable_revision(snapshot, &live, moment),
            ..snapshot.seen
        });
        let of = |snapshot: &SimSnapshot| {
            if snapshot.seen.epoch > Epoch(0) { OtherBackups::Ours } else { OtherBackups::Old }
        };
        let damaged = kept().filter(|snapshot| snapshot.damaged).map(of).max().unwrap_or_default();
        let imported = if self.go_backup.is_some() { OtherBackups::Old } else { OtherBackups::Nothing };
        let has_only_other_histories = live.is_empty() && self.snapshots.iter().any(|other| other.stored_at <= moment);
        let others = if has_only_other_histories { OtherBackups::Ours } else { damaged.max(imported) };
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
        (cluster, claim, branch): (ClusterId, Nonce, Option<BranchId>),
        now: Moment,
    ) -> SnapshotId {
        // A snapshot that replaces a damaged one can have the same contents.
        let damaged = self.snapshots.iter().filter(|snapshot| snapshot.damaged).count();
        let contents = format!("{seen:?}{:?}{:?}{damaged}{branch:?}", keys.revision, keys.writes);
        let id = SnapshotId(Digest::of(contents.as_bytes()));
        if self.snapshot(id).is_none() {
            let original = keys.clone();
            let seen = SnapshotInfo { id, ..seen };
            self.snapshots.push(SimSnapshot {
                seen,
                keys,
                original,
                cluster,
                claim,
                branch,
                damaged: false,
                stored_at: now,
            });
        }
        id
    }

    /// Stores a delta with a keyspace's writes after revision `follows`.
    pub fn put_delta(
        &mut self,
        (cluster, branch): (ClusterId, Option<BranchId>),
        follows: Revision,
        keys: &Keyspace,
        now: Moment,
    ) {
        let writes = keys.writes.clone().into_iter().filter(|(_, revision)| *revision > follows).collect();
        let checksum = self.checksum_at(keys, follows);
        let delta = SimDelta { follows, last: keys.revision, writes, checksum, branch, stored_at: now };

        let deltas = self.deltas.entry(cluster).or_default();
        let position = deltas.partition_point(|other| other.last <= delta.last);
        deltas.insert(position, delta);
    }

    /// Returns the gapless chain of deltas from a snapshot up to revision `wanted`, using only those stored by
    /// `moment`.
    fn delta_chain(&self, snapshot: &SimSnapshot, wanted: Revision, moment: Moment) -> impl Iterator<Item = &SimDelta> {
        let mut at = snapshot.original.revision;
        self.live_deltas(snapshot.cluster, at, moment).filter(move |delta| {
            let continues = delta.follows <= at && delta.last > at && delta.last <= wanted;
            at = if continues { delta.last } else { at };
            continues
        })
    }

    /// Returns the revision that a snapshot and its deltas reach. As in the real catalog, deltas are not followed from
    /// a snapshot that is older than a verified one.
    fn restorable_revision(&self, snapshot: &SimSnapshot, live: &[&SimSnapshot], moment: Moment) -> Revision {
        let own = snapshot.seen.revision;
        let supersedes = |other: &SimSnapshot| {
            let is_newer = other.seen.revision > own && other.cluster == snapshot.cluster;
            is_newer && other.seen.verified && !other.damaged && !other.seen.sealed
        };
        if snapshot.seen.sealed {
            return own;
        }
        // Search from the end, where the latest snapshots are.
        if live.iter().copied().rev().any(supersedes) {
            return own;
        }
        self.delta_chain(snapshot, Revision(i64::MAX), moment).last().map_or(own, |delta| delta.last)
    }

    /// Returns the last revision that a cluster's live history is known to have had at `moment`, even beyond a gap.
    #[must_use]
    pub fn last_delta(&self, cluster: ClusterId, moment: Moment) -> Revision {
        let last = self.live_deltas(cluster, Revision(0), moment).next_back().map(|delta| delta.last);
        last.unwrap_or_default().max(self.history(cluster, moment).reached())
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
        Some(self.replay(snapshot, snapshot.original.clone(), pinned.revision, LATEST))
    }

    /// Returns whether a delta or a readable snapshot of a cluster's committed data has this write.
    #[must_use]
    pub fn holds(&self, cluster: ClusterId, write: Write) -> bool {
        let is_usable =
            |snapshot: &&SimSnapshot| snapshot.cluster == cluster && !snapshot.damaged && !snapshot.seen.sealed;
        let deltas = self.live_deltas(cluster, Revision(0), LATEST);
        self.live_snapshots(LATEST).filter(is_usable).any(|snapshot| snapshot.original.writes.contains_key(&write))
            || deltas.flat_map(|delta| &delta.writes).any(|(stored, _)| *stored == write)
    }

    /// Returns the first revision after `after` at which a snapshot and a delta differ, and the last revision in a delta.
    #[must_use]
    pub fn compare(&self, snapshot: &SimSnapshot, after: Revision) -> (Option<Revision>, Revision) {
        let deltas = || self.live_deltas(snapshot.cluster, after, LATEST);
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
        self.restore_point(cluster, moment).map(|point| point.keys)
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
        let find_live = |id: SnapshotId| self.live_snapshots(LATEST).find(|snapshot| snapshot.seen.id == id);
        let before = self.newest_verified.get(&cluster).copied().and_then(find_live);
        if find_live(id).is_some() && before.is_none_or(|before| before.seen.revision <= revision) {
            self.newest_verified.insert(cluster, id);
        }
    }
}

fn version(count: usize) -> Version {
    Version(count.to_string())
}
