//! Separates the snapshots of one history from those of the epoch's other branches.

use super::{Contents, ListedSnapshot};
use crate::delta::Stream;
use crate::snapshot::{SnapshotName, StoredSnapshot};
use e2d_core::base::id::Revision;
use e2d_core::state::branches::{BranchId, Branches};

/// Judges a snapshot by its name alone, which lacks its cluster and has only a lower bound of its revision.
pub(super) fn may_be_in_history(branches: &Branches, selected: Option<BranchId>, name: SnapshotName) -> bool {
    let latest = branches.all().iter().rfind(|branch| branch.epoch == name.epoch);
    latest.is_none_or(|of| branches.history(of.epoch, of.cluster, selected).contains(name.nonce, name.revision))
}

impl Contents {
    /// Removes the snapshots that are not in the history of `selected`, or else in their epoch's live one. Returns those
    /// of them that can be restored.
    pub(crate) fn keep_history(&mut self, branches: &Branches, selected: Option<BranchId>) -> Vec<ListedSnapshot> {
        let is_in_history = |stream: Stream, name: SnapshotName, revision: Revision| {
            branches.history(stream.epoch, stream.cluster, selected).contains(name.nonce, revision)
        };

        // The snapshot of a sealed disk is valid wherever the lineage object names it.
        let keeps = |StoredSnapshot { manifest, .. }: &StoredSnapshot, revision| {
            let stream = Stream { epoch: manifest.epoch, cluster: manifest.cluster_id };
            manifest.sealed || is_in_history(stream, manifest.name(), revision)
        };

        let keeps_name = |name| may_be_in_history(branches, selected, name);

        self.unreadable.retain(|unreadable| keeps_name(unreadable.name));
        self.damaged.retain(|damaged| match &damaged.archive {
            Some(snapshot) => keeps(snapshot, damaged.name.revision),
            None => keeps_name(damaged.name),
        });
        self.archives.extract_if(.., |listed| !keeps(&listed.archive, listed.revision())).collect()
    }
}
