//! The store's branch record, the listings that it filters, and the checksums of the backups.

use super::{Conflict, LATEST, SimDelta, SimSnapshot, Store, version};
use crate::raft::{Keyspace, Write};
use e2d_core::base::id::{ClusterId, Epoch, Nonce, Revision};
use e2d_core::base::time::Moment;
use e2d_core::decision::step::NewBranch;
use e2d_core::observe::{BackupComparison, Finding, StoredBranches};
use e2d_core::state::branches::{Branch, BranchId, Branches, History};

/// What a restore of a cluster's latest backups reads.
#[derive(Clone, Debug)]
pub struct RestorePoint {
    /// The snapshot with its deltas applied, whether or not they are one history.
    pub keys: Keyspace,
    /// The checksum that the last backup states.
    pub checksum: u64,
    /// The first revision for which two backups state different checksums.
    pub broken_at: Option<Revision>,
}

fn is_in(history: &History, branch: Option<BranchId>, last: Revision) -> bool {
    history.contains(BranchId::nonce(branch, u128::MAX), last)
}

impl SimDelta {
    pub(crate) fn is_in(&self, history: &History) -> bool {
        is_in(history, self.branch, self.last)
    }
}

impl Store {
    #[must_use]
    pub fn branches(&self) -> StoredBranches {
        let Some((_, branches)) = self.branch_versions.last() else { return StoredBranches::default() };
        StoredBranches::new(branches.clone(), Some(version(self.branch_versions.len())))
    }

    #[must_use]
    pub fn live_branch(&self, cluster: ClusterId) -> Option<Branch> {
        let (_, branches) = self.branch_versions.last()?;
        branches.all().iter().rfind(|branch| branch.cluster == cluster).copied()
    }

    /// Adds a branch, unless the record has changed since it was read.
    pub fn begin_branch(&mut self, new: &NewBranch, now: Moment) -> Result<StoredBranches, Conflict> {
        if self.branches().version != new.replaces {
            return Err(Conflict);
        }

        self.branch_versions.push((now, new.record.with_branch(new.branch, Nonce(0))));
        Ok(self.branches())
    }

    pub fn record_reached(&mut self, branch: BranchId, revision: Revision, now: Moment) {
        let next = self.branches().branches.with_reached(branch, revision, Nonce(0));
        self.branch_versions.extend(next.map(|next| (now, next)));
    }

    /// Returns a cluster's live history at `moment`.
    pub(crate) fn history(&self, cluster: ClusterId, moment: Moment) -> History {
        let none = Branches::default();
        let stored = self.branch_versions.iter().rfind(|(at, _)| *at <= moment);
        let branches = stored.map_or(&none, |(_, branches)| branches);

        let first = branches.all().iter().find(|branch| branch.cluster == cluster);
        branches.history(first.map_or(Epoch(0), |first| first.epoch), cluster, None)
    }

    /// Returns the snapshots that a listing shows at `moment`.
    pub(crate) fn live_snapshots(&self, moment: Moment) -> impl Iterator<Item = &SimSnapshot> {
        self.snapshots.iter().filter(move |snapshot| {
            let is_live = || is_in(&self.history(snapshot.cluster, moment), snapshot.branch, snapshot.seen.revision);
            snapshot.stored_at <= moment && (snapshot.seen.sealed || is_live())
        })
    }

    /// Returns the deltas beyond revision `after` that a listing shows at `moment`, ordered by their last revision.
    pub(crate) fn live_deltas(
        &self,
        cluster: ClusterId,
        after: Revision,
        moment: Moment,
    ) -> impl DoubleEndedIterator<Item = &SimDelta> {
        let deltas = self.deltas.get(&cluster).map_or_default(Vec::as_slice);
        let first = deltas.partition_point(|delta| delta.last <= after);

        let history = self.history(cluster, moment);
        deltas[first..].iter().filter(move |delta| delta.stored_at <= moment && delta.is_in(&history))
    }

    /// Returns whether a cluster has deltas outside its live history.
    pub(crate) fn has_other_history(&self, cluster: ClusterId) -> bool {
        let history = self.history(cluster, LATEST);
        self.deltas.get(&cluster).into_iter().flatten().any(|delta| !delta.is_in(&history))
    }

    /// Returns the checksum that a keyspace had at a revision.
    #[must_use]
    pub fn checksum_at(&self, keys: &Keyspace, revision: Revision) -> u64 {
        self.add_writes(0, keys.writes.iter().map(|(write, at)| (*write, *at)), revision)
    }

    /// Returns the checksum that a delta of the live history states for a revision.
    pub(crate) fn stated_at(&self, cluster: ClusterId, revision: Revision) -> Option<u64> {
        let mut deltas = self.live_deltas(cluster, Revision(revision.0 - 1), LATEST);
        deltas.find(|delta| delta.follows <= revision).map(|delta| self.stated_by(delta, revision))
    }

    fn stated_by(&self, delta: &SimDelta, revision: Revision) -> u64 {
        self.add_writes(delta.checksum, delta.writes.iter().copied(), revision)
    }

    fn add_writes(&self, checksum: u64, writes: impl Iterator<Item = (Write, Revision)>, until: Revision) -> u64 {
        let hash = |(write, at): (Write, Revision)| {
            let mixed = (write << 32 ^ at.0.cast_unsigned()).wrapping_mul(0x9e37_79b9_7f4a_7c15);
            mixed ^ mixed >> 29
        };

        let counted = writes.filter(|(_, at)| *at <= until && !self.ignores_content);
        counted.map(hash).fold(checksum, u64::wrapping_add)
    }

    /// Returns the latest verified snapshot of a cluster at `moment`, with all deltas that follow it without a gap.
    #[must_use]
    pub fn restore_point(&self, cluster: ClusterId, moment: Moment) -> Option<RestorePoint> {
        let usable = self.committed_snapshots(cluster, moment).filter(|one| one.seen.verified && !one.damaged);
        let base = usable.max_by_key(|snapshot| snapshot.seen.revision)?;

        let keys = base.original.clone();
        let mut point = RestorePoint { checksum: self.checksum_at(&keys, keys.revision), keys, broken_at: None };
        for delta in self.live_deltas(cluster, base.seen.revision, moment) {
            let at = point.keys.revision;
            if delta.follows > at {
                continue;
            }

            if self.stated_by(delta, at) != point.checksum {
                point.broken_at.get_or_insert(at);
            }
            point.checksum = self.stated_by(delta, delta.last);
            point.keys.writes.extend(delta.writes.iter().copied().filter(|(_, revision)| *revision > at));
            point.keys.revision = delta.last;
        }
        Some(point)
    }

    /// Returns whether a replay up to revision `wanted` finds the checksum that each delta states.
    pub(crate) fn is_one_history(&self, snapshot: &SimSnapshot, wanted: Revision, moment: Moment) -> bool {
        let mut at = snapshot.original.revision;
        let mut checksum = self.checksum_at(&snapshot.original, at);

        self.delta_chain(snapshot, wanted, moment).all(|delta| {
            let continues = self.stated_by(delta, at) == checksum;
            (at, checksum) = (delta.last, self.stated_by(delta, delta.last));
            continues
        })
    }

    /// Compares a keyspace with the last backup of the live history. Revisions before `compacted` cannot be read.
    #[must_use]
    pub fn compare_with(&self, cluster: ClusterId, keys: &Keyspace, compacted: Revision) -> BackupComparison {
        let snapshots = || self.committed_snapshots(cluster, LATEST);
        let deltas = || self.live_deltas(cluster, Revision(0), LATEST);

        let last_delta = deltas().next_back().map(|delta| (delta.last, Some(self.stated_by(delta, delta.last))));
        let ends = snapshots().map(|snapshot| {
            let (revision, has_checksum) = (snapshot.seen.revision, snapshot.seen.verified && !snapshot.damaged);
            (revision, has_checksum.then(|| self.checksum_at(&snapshot.original, revision)))
        });
        let last = last_delta.into_iter().chain(ends).max_by_key(|(revision, stated)| (*revision, stated.is_some()));

        let finding = match last {
            None => Finding::Empty,
            Some((revision, _)) if revision > keys.revision => Finding::Ahead(revision),
            Some((revision, stated)) if stated.is_none() || revision < compacted => Finding::Unknown(revision),
            Some((revision, stated)) if stated == Some(self.checksum_at(keys, revision)) => Finding::Equal(revision),
            Some((revision, _)) => Finding::Differs(revision),
        };

        let branches = snapshots().map(|snapshot| snapshot.branch).chain(deltas().map(|delta| delta.branch));
        BackupComparison::new(self.branches(), finding, keys.revision, branches.flatten().max())
    }

    fn committed_snapshots(&self, cluster: ClusterId, moment: Moment) -> impl Iterator<Item = &SimSnapshot> {
        self.live_snapshots(moment).filter(move |snapshot| snapshot.cluster == cluster && !snapshot.seen.sealed)
    }
}
