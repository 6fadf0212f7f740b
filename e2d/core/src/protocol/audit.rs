//! Compares what a restore would get with what has been backed up (S25).
//!
//! The node that writes the backups audits the store periodically. If the store has lost something, the node reports
//! it, and `query::backup` schedules a snapshot. Only a later audit clears the report.

use crate::base::id::{ClusterId, Revision};
use crate::base::time::Moment;
use crate::observe::{BackupLoss, Version, World};
use crate::protocol::branches;
use crate::protocol::query::backup;
use crate::state::local_state::Membership;

pub use crate::protocol::query::backup::loss;

/// What an audit checks. It must be determined before the audit lists the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Duty {
    pub membership: Membership,
    /// The highest revision that was restorable at some time.
    pub expected: Revision,
    /// When this process last finished a snapshot. A change calls for an audit at once.
    pub snapshot_at: Option<Moment>,
    /// When this process last compared etcd with the backups. A change also calls for an audit.
    pub compared_at: Option<Moment>,
}

/// Returns what to audit; `None` unless this node writes the backups, and the epoch has had one.
#[must_use]
pub fn duty(world: &World) -> Option<Duty> {
    if !backup::is_writer(world) || !branches::may_write(world) {
        return None;
    }
    let membership = world.state.place?;
    let view = &world.store.as_ref()?.value;

    let listed = view.verified_snapshots(&membership).map(|snapshot| snapshot.reaches).max();
    let taken = world.archived.map(|snapshot| snapshot.value);
    let base = listed.max(taken);
    let uploaded = world.upkeep.recorded.filter(|_| base.is_some() && !backup::has_delta_gap(world, base));
    let missing = loss(world).map(|loss| loss.expected);
    let expected = [listed, taken, uploaded, missing].into_iter().flatten().max()?;

    let snapshot_at = world.archived.map(|snapshot| snapshot.at);
    let compared_at = branches::state(world).and_then(|state| Some(state.comparison.as_ref()?.at));
    Some(Duty { membership, expected, snapshot_at, compared_at })
}

impl World {
    /// Applies an audit that started at `at`, and found the epoch restorable up to this revision.
    pub fn observe_audit(&mut self, duty: &Duty, at: Moment, restorable: Option<Revision>) {
        // After a rollback of the disks, the backups can be ahead of etcd. No snapshot would bring those writes back.
        let current = self.status().map(|status| status.revision).max(self.upkeep.recorded);
        let expected = current.map_or(duty.expected, |current| current.min(duty.expected));

        let loss = BackupLoss { cluster: duty.membership.cluster, at, expected, restorable };
        self.extension_mut().backup_loss = (restorable < Some(expected)).then_some(loss);
    }

    /// Records the highest revision in any of a cluster's backups, as of the latest poll. A restore that
    /// falls short of it needs an operator's consent (S3).
    pub fn observe_last_written(&mut self, cluster: ClusterId, revision: Revision) {
        self.extension_mut().last_written = Some((cluster, revision));
    }

    /// Records that the poll that was just applied failed because this version of the lineage object is truncated, and
    /// that the store has no backup of another lineage or a later epoch.
    pub fn observe_truncated_lineage(&mut self, version: Version) {
        self.extension_mut().truncated_lineage = Some(version);
    }
}
