//! The branch record: the object in the backup store that decides which of an epoch's backups are the live history.
//!
//! A copy or a rollback of a cluster's disks has the same epoch and cluster ID, and gives the same revisions to other
//! writes. So each backup's name carries the branch that wrote it, and a cluster that starts without a running member
//! begins a new branch by compare-and-swap. See `docs/design/adr/0035-checksums-and-branches.md`.

use crate::base::id::{ClusterId, Epoch, Nonce, Revision};
use crate::state::lineage::{FORKED_FORMAT, Lineage};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The format version of the record.
pub(crate) const FORMAT: u32 = 1;
/// Beyond this many branches, the record forgets the oldest that only continued their parent.
const MAX_BRANCHES: usize = 256;
const UNBOUNDED: Revision = Revision(i64::MAX);

/// The number of a branch. Numbers start at 1, and increase across all epochs of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BranchId(pub u32);

impl BranchId {
    /// Returns the branch in the nonce of a snapshot or a delta writer. The random nonce of an older release has none.
    #[must_use]
    pub fn of(nonce: Nonce) -> Option<Self> {
        u32::try_from(nonce.0 >> 64).ok().filter(|number| *number > 0).map(Self)
    }

    #[must_use]
    pub fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }

    /// Returns the nonce for a new snapshot or delta writer of a branch, or of none.
    #[must_use]
    pub fn nonce(branch: Option<Self>, random: u128) -> Nonce {
        match branch {
            Some(Self(number)) => Nonce(u128::from(number) << 64 | random >> 64),
            None => Nonce(random),
        }
    }
}

impl fmt::Display for BranchId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// How a branch relates to the one that was live before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Origin {
    /// Nothing in the live history contradicted etcd. The parent may precede branches that have no writes of their own.
    Continued,
    /// The backups after `from` were not etcd's history, as after a rollback.
    Diverged,
    /// The parent is an earlier branch than the live one: that of a cluster whose copy had taken over, or one that an
    /// operator restores.
    Reclaimed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Branch {
    pub id: BranchId,
    pub epoch: Epoch,
    pub cluster: ClusterId,
    /// `None` for the first branch of an epoch.
    pub parent: Option<BranchId>,
    /// The last revision of the parent's backups that is part of this branch's history.
    pub from: Revision,
    pub origin: Origin,
    /// A revision that this history is known to have had. A restore that falls short of it needs an operator (S3).
    pub(crate) reached: Revision,
    /// In Unix seconds, by the writer's clock.
    pub began_at: i64,
    /// Whether a stopping member has begun this branch for its last writes, so that it has no running writer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_final: bool,
    /// Whether an operator has deleted the backups that only this branch's history had.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_deleted: bool,
}

impl Branch {
    #[must_use]
    pub fn is_fork(&self) -> bool {
        self.origin != Origin::Continued
    }
}

/// All branches of a store, oldest first. The last one of an epoch is live.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Branches {
    format: u32,
    /// Makes each write unique.
    nonce: Nonce,
    #[serde(rename = "branches")]
    list: Vec<Branch>,
}

impl Default for Branches {
    fn default() -> Self {
        Self { format: FORMAT, nonce: Nonce(0), list: Vec::new() }
    }
}

/// The record was written by a newer e2d.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the branch record has format {0}, but this version supports format {FORMAT}; upgrade e2d")]
pub struct UnknownFormat(u32);

impl Branches {
    /// Decodes the record. A damaged one counts as empty, so that the next branch can replace it.
    pub fn decode(bytes: &[u8]) -> Result<Self, UnknownFormat> {
        #[derive(Deserialize)]
        struct Format {
            format: u32,
        }

        if let Ok(Format { format }) = serde_json::from_slice(bytes)
            && format != FORMAT
        {
            return Err(UnknownFormat(format));
        }

        let is_ordered = |record: &Self| record.list.is_sorted_by(|earlier, later| earlier.id < later.id);
        Ok(serde_json::from_slice(bytes).ok().filter(is_ordered).unwrap_or_default())
    }

    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec_pretty(self).unwrap_or_default()
    }

    #[must_use]
    pub fn all(&self) -> &[Branch] {
        &self.list
    }

    #[must_use]
    pub fn find(&self, id: BranchId) -> Option<&Branch> {
        self.list.iter().find(|branch| branch.id == id)
    }

    #[must_use]
    pub fn live(&self, epoch: Epoch, cluster: ClusterId) -> Option<&Branch> {
        self.of_epoch(epoch, cluster).next_back()
    }

    /// Returns whether a store with two histories has lost this record, or has an outdated one. `named` is the highest
    /// branch in the names of its snapshots.
    #[must_use]
    pub fn is_missing_for(&self, lineage: &Lineage, named: Option<BranchId>) -> bool {
        let last = self.list.last().map(|branch| branch.id);
        let is_outdated = last.is_none() || last < named;

        // A pause names the snapshot that a resume starts from.
        let is_pinned = lineage.pinned.is_some_and(|pinned| pinned.epoch == lineage.epoch);
        lineage.format == FORKED_FORMAT && is_outdated && !is_pinned
    }

    /// Returns the branches that left the history that was live before them.
    pub fn forks(&self) -> impl Iterator<Item = &Branch> {
        self.list.iter().filter(|branch| branch.is_fork())
    }

    /// Returns the branch that was live until this one began.
    #[must_use]
    pub fn displaced_by(&self, branch: &Branch) -> Option<&Branch> {
        self.of_epoch(branch.epoch, branch.cluster).rfind(|earlier| earlier.id < branch.id)
    }

    #[must_use]
    pub fn has_forked(&self, epoch: Epoch, cluster: ClusterId) -> bool {
        self.of_epoch(epoch, cluster).any(Branch::is_fork)
    }

    /// Returns the history of `selected` if that is a branch of this epoch, and otherwise the live history.
    #[must_use]
    pub fn history(&self, epoch: Epoch, cluster: ClusterId, selected: Option<BranchId>) -> History {
        let branches: Vec<&Branch> = self.of_epoch(epoch, cluster).collect();
        let mut history = History {
            bounds: branches.iter().map(|branch| (branch.id, None)).collect(),
            unbranched_bound: UNBOUNDED,
            reached: Revision(0),
        };

        let selected = branches.iter().position(|branch| Some(branch.id) == selected);
        let mut next = selected.or(branches.len().checked_sub(1));
        let mut bound = UNBOUNDED;
        let mut has_passed_fork = false;
        while let Some(index) = next {
            let branch = branches[index];
            history.bounds[index].1 = Some(bound);
            if !has_passed_fork {
                history.reached = history.reached.max(branch.reached);
            }

            // An older release may write while a later branch is live, so only a divergence ends its backups.
            if branch.origin == Origin::Diverged {
                history.unbranched_bound = history.unbranched_bound.min(branch.from);
            }

            has_passed_fork |= branch.is_fork();
            bound = bound.min(branch.from);
            next = branch.parent.and_then(|parent| history.index_of(parent)).filter(|parent| *parent < index);
        }
        history
    }

    /// Returns the record with a new live branch.
    #[must_use]
    pub fn with_branch(&self, branch: Branch, nonce: Nonce) -> Self {
        let mut next = Self { nonce, ..self.clone() };
        next.list.push(branch);

        if next.list.len() > MAX_BRANCHES {
            next.shorten();
        }
        next
    }

    /// Merges a branch into its parent, or else forgets an ended epoch that has one history.
    fn shorten(&mut self) {
        if let Some(index) = (1..self.list.len() - 1).find(|index| self.can_merge(*index)) {
            let merged = self.list.remove(index);
            let parent = &mut self.list[index - 1];
            parent.reached = parent.reached.max(merged.reached);
            return;
        }

        let current = self.list.last().map(|live| live.epoch);
        let is_dispensable = |old: &&Branch| Some(old.epoch) != current && !self.has_forked(old.epoch, old.cluster);
        if let Some(&Branch { epoch, cluster, .. }) = self.list.iter().find(is_dispensable) {
            self.list.retain(|branch| (branch.epoch, branch.cluster) != (epoch, cluster));
        }
    }

    /// Returns the record with a branch that has reached a revision; `None` if it needs no change.
    #[must_use]
    pub fn with_reached(&self, id: BranchId, revision: Revision, nonce: Nonce) -> Option<Self> {
        let mut next = Self { nonce, ..self.clone() };
        next.list.iter_mut().find(|branch| branch.id == id && branch.reached < revision)?.reached = revision;
        Some(next)
    }

    /// Returns the record with a branch whose own backups are deleted; `None` if it needs no change.
    #[must_use]
    pub fn with_deleted(&self, id: BranchId, nonce: Nonce) -> Option<Self> {
        let mut next = Self { nonce, ..self.clone() };
        next.list.iter_mut().find(|branch| branch.id == id && !branch.is_deleted)?.is_deleted = true;
        Some(next)
    }

    /// Returns whether a branch and the one before it are one stretch of history, which the next branch continues.
    fn can_merge(&self, index: usize) -> bool {
        let [previous, branch, next] = [index - 1, index, index + 1].map(|index| &self.list[index]);
        let is_same_epoch =
            [previous, next].iter().all(|other| (other.epoch, other.cluster) == (branch.epoch, branch.cluster));

        // Some branches skip those after their parent, so the numbers of those must stay apart.
        let skips = |other: &Branch, skipped: &Branch| {
            other.parent.is_some_and(|parent| parent < skipped.id) && skipped.id < other.id
        };
        let is_skipped = self.list.iter().any(|other| skips(other, branch));
        is_same_epoch && !branch.is_fork() && !next.is_fork() && !is_skipped && !skips(branch, previous)
    }

    fn of_epoch(&self, epoch: Epoch, cluster: ClusterId) -> impl DoubleEndedIterator<Item = &Branch> {
        self.list.iter().filter(move |branch| branch.epoch == epoch && branch.cluster == cluster)
    }
}

/// The backups of one epoch that belong to a branch and its ancestors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History {
    /// Each branch of the epoch, oldest first, with its last revision in this history.
    bounds: Vec<(BranchId, Option<Revision>)>,
    /// The last revision of the backups that have no branch, or one from before the record.
    unbranched_bound: Revision,
    reached: Revision,
}

impl History {
    /// Returns whether a backup, which has this nonce in its name and ends at `last`, is part of this history.
    #[must_use]
    pub fn contains(&self, nonce: Nonce, last: Revision) -> bool {
        match BranchId::of(nonce).and_then(|id| self.index_of(id)) {
            Some(index) => Some(last) <= self.bounds[index].1,
            None => last <= self.unbranched_bound,
        }
    }

    /// Returns a revision that this history is known to have had. A restore that falls short of it needs an operator.
    #[must_use]
    pub fn reached(&self) -> Revision {
        self.reached
    }

    /// A number that the record lacks belongs to the branch before it: it was merged, or is newer than the record.
    fn index_of(&self, id: BranchId) -> Option<usize> {
        self.bounds.partition_point(|(listed, _)| *listed <= id).checked_sub(1)
    }
}

#[cfg(test)]
mod tests {
    use super::Origin::{Continued, Diverged, Reclaimed};
    use super::*;

    const EPOCH: Epoch = Epoch(1);
    const CLUSTER: ClusterId = ClusterId(7);
    const OLDER_RELEASE: u32 = 0;

    /// Builds a record from each branch's parent, `from` and origin. They are numbered from 1.
    fn record(branches: &[(u32, i64, Origin)]) -> Branches {
        let mut record = Branches::default();
        for (number, &(parent, from, origin)) in (1..).zip(branches) {
            let branch = Branch {
                id: BranchId(number),
                epoch: EPOCH,
                cluster: CLUSTER,
                parent: (parent > 0).then_some(BranchId(parent)),
                from: Revision(from),
                origin,
                reached: Revision(from),
                began_at: 0,
                is_final: false,
                is_deleted: false,
            };
            record = record.with_branch(branch, Nonce(number.into()));
        }
        record
    }

    /// Returns the last revision up to 99 that the history has of a branch.
    fn last_of(history: &History, number: u32) -> Option<i64> {
        let nonce = BranchId::nonce((number > 0).then_some(BranchId(number)), u128::MAX);
        (0..100).rev().find(|last| history.contains(nonce, Revision(*last)))
    }

    #[test]
    fn a_nonce_carries_its_branch() {
        assert_eq!(BranchId::of(BranchId::nonce(Some(BranchId(3)), u128::MAX)), Some(BranchId(3)));
        assert_eq!(BranchId::of(Nonce(u128::MAX)), None);
        assert_eq!(BranchId::of(Nonce(1)), None);
    }

    #[test]
    fn a_late_backup_of_the_parent_is_not_live() {
        let history = record(&[(0, 0, Continued), (1, 10, Continued)]).history(EPOCH, CLUSTER, None);

        assert_eq!(last_of(&history, 1), Some(10));
        assert_eq!(last_of(&history, 2), Some(99));
    }

    #[test]
    fn only_a_divergence_ends_the_backups_of_an_older_release() {
        let continued = record(&[(0, 5, Continued), (1, 10, Continued)]);
        let diverged = record(&[(0, 5, Continued), (1, 10, Diverged)]);

        assert_eq!(last_of(&continued.history(EPOCH, CLUSTER, None), OLDER_RELEASE), Some(99));
        assert_eq!(last_of(&diverged.history(EPOCH, CLUSTER, None), OLDER_RELEASE), Some(10));
    }

    #[test]
    fn a_divergence_also_cuts_the_earlier_ancestors() {
        let history = record(&[(0, 0, Continued), (1, 20, Continued), (2, 4, Diverged)]).history(EPOCH, CLUSTER, None);

        assert_eq!([1, 2, 3].map(|number| last_of(&history, number)), [Some(4), Some(4), Some(99)]);
        assert_eq!(history.reached(), Revision(4), "the discarded history's progress does not count");
    }

    #[test]
    fn a_reclaimed_history_skips_the_copy_which_stays_readable() {
        let record = record(&[(0, 0, Continued), (1, 10, Continued), (1, 15, Reclaimed)]);
        let live = record.history(EPOCH, CLUSTER, None);
        let copy = record.history(EPOCH, CLUSTER, Some(BranchId(2)));

        assert_eq!([1, 2, 3].map(|number| last_of(&live, number)), [Some(15), None, Some(99)]);
        assert_eq!([1, 2, 3].map(|number| last_of(&copy, number)), [Some(10), Some(99), None]);
    }

    #[test]
    fn a_branch_that_is_newer_than_the_record_is_live() {
        let history = record(&[(0, 0, Continued), (1, 4, Diverged)]).history(EPOCH, CLUSTER, None);

        assert_eq!(last_of(&history, 9), Some(99));
    }

    #[test]
    fn another_epoch_is_not_affected() {
        let history = record(&[(0, 0, Continued), (1, 4, Diverged)]).history(Epoch(2), CLUSTER, None);

        assert_eq!(last_of(&history, 1), Some(99));
    }

    #[test]
    fn a_crash_loop_neither_grows_the_record_nor_revives_a_discarded_history() {
        check_crash_loop(Reclaimed);
        check_crash_loop(Continued);
    }

    fn check_crash_loop(origin: Origin) {
        let mut branches = vec![(0, 0, Continued), (1, 10, Continued), (2, 11, Continued), (1, 15, origin)];
        branches.extend((4..1000).map(|parent| (parent, 50, Continued)));

        let record = record(&branches);
        let history = record.history(EPOCH, CLUSTER, None);

        assert_eq!(record.all().len(), MAX_BRANCHES);
        assert_eq!([1, 2, 3, 4].map(|number| last_of(&history, number)), [Some(15), None, None, Some(50)]);
        assert_eq!([9, 999, 1000].map(|number| last_of(&history, number)), [Some(50), Some(50), Some(99)]);
    }

    #[test]
    fn many_epochs_do_not_grow_the_record_or_erase_a_fork() {
        let mut record = record(&[(0, 0, Continued), (1, 4, Diverged)]);
        for number in 3..1000 {
            let branch = Branch { id: BranchId(number), epoch: Epoch(number.into()), ..record.all()[0] };
            record = record.with_branch(branch, Nonce(0));
        }

        assert_eq!(record.all().len(), MAX_BRANCHES);
        assert_eq!(last_of(&record.history(EPOCH, CLUSTER, None), 1), Some(4));
    }

    #[test]
    fn a_damaged_record_is_empty_and_a_newer_one_is_refused() {
        let intact = record(&[(0, 0, Continued)]);
        let bytes = intact.encode();

        assert_eq!(Branches::decode(&bytes), Ok(intact));
        assert_eq!(Branches::decode(&bytes[..20]), Ok(Branches::default()));
        assert_eq!(Branches::decode(br#"{"format": 2}"#), Err(UnknownFormat(2)));
    }
}
