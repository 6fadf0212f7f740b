//! The histories of an epoch that are not live, and which one a command reads.

use e2d_backup::catalogue::{Contents, ListedSnapshot, Reader};
use e2d_backup::delta::Stream;
use e2d_core::base::id::SnapshotId;
use e2d_core::observe::StoredBranches;
use e2d_core::state::branches::{Branch, BranchId, Origin};
use e2d_core::state::lineage::Lineage;
use e2d_runtime::store::scope::Wanted;
use jiff::Timestamp;
use std::collections::BTreeSet;

/// What a read of the catalog has found besides the live history's snapshots.
#[derive(Default)]
pub(crate) struct Histories {
    pub(crate) record: StoredBranches,
    /// Whether the store has two histories, and that record is lost or outdated.
    pub(super) lacks_record: bool,
    /// The live history's newest verified snapshot.
    pub(crate) live_snapshot: Option<SnapshotId>,
    /// The snapshots of other histories.
    pub(super) snapshots: Vec<ListedSnapshot>,
    /// The verified snapshots of any history that have a checksum.
    pub(super) with_checksum: BTreeSet<SnapshotId>,
}

impl Histories {
    pub(super) fn of(reader: &Reader, contents: &Contents, lineage: Option<&Lineage>) -> Self {
        let all = contents.archives.iter().chain(reader.other_histories());
        let with_checksum = all.filter(|listed| reader.checksum(listed).is_some()).map(|listed| listed.archive.id);
        let is_restorable = |listed: &&ListedSnapshot| listed.verified.is_some() && !listed.archive.manifest.sealed;

        Self {
            record: reader.branches().clone(),
            lacks_record: lineage.is_some_and(|lineage| reader.lacks_branch_record(lineage)),
            live_snapshot: contents.archives.iter().rfind(is_restorable).map(|listed| listed.archive.id),
            snapshots: reader.other_histories().to_vec(),
            with_checksum: with_checksum.collect(),
        }
    }

    /// Returns each fork, oldest first, with the last branch of the history that it displaced.
    pub(super) fn displaced(&self) -> impl Iterator<Item = (&Branch, &Branch)> {
        let branches = &self.record.branches;
        branches.forks().filter_map(|fork| Some((fork, branches.displaced_by(fork)?)))
    }

    /// Returns the last branch of a history that has a snapshot which is not live.
    pub(super) fn branch_of(&self, listed: &ListedSnapshot) -> Option<BranchId> {
        let Stream { epoch, cluster } = listed.stream();
        let has_snapshot = |id: &BranchId| {
            let history = self.record.branches.history(epoch, cluster, Some(*id));
            history.contains(listed.archive.manifest.nonce, listed.revision())
        };

        let of_epoch = self.record.branches.all().iter().filter(|branch| stream_of(branch) == listed.stream());
        of_epoch.map(|branch| branch.id).rfind(has_snapshot)
    }

    pub(crate) fn branch_of_prefix(&self, prefix: &str) -> Option<BranchId> {
        self.branch_of(self.snapshots.iter().find(|listed| listed.archive.id.to_string().starts_with(prefix))?)
    }

    /// Returns the branch that was live at a wanted time, if a rollback has since discarded that part of its history.
    pub(super) fn branch_for(&self, wanted: Wanted, live: &Contents) -> Option<BranchId> {
        let Wanted::Time(time) = wanted else { return None };

        // Both histories have the snapshot at which they part.
        let parted_at = |fork: &Branch| -> Option<Timestamp> {
            let all = live.archives.iter().chain(&self.snapshots);
            let since_fork = all.filter(|listed| listed.stream() == stream_of(fork) && listed.revision() >= fork.from);
            since_fork.map(|listed| listed.archive.manifest.created_at).min()
        };
        let has_discarded_time = |fork: &Branch| {
            let was_live =
                parted_at(fork).is_some_and(|parted_at| parted_at <= time) && time.as_second() < fork.began_at;
            fork.origin == Origin::Diverged && was_live
        };

        self.displaced().find(|(fork, _)| has_discarded_time(fork)).map(|(_, displaced)| displaced.id)
    }
}

fn stream_of(branch: &Branch) -> Stream {
    Stream { epoch: branch.epoch, cluster: branch.cluster }
}
