//! The compactions, defragmentations and alarm changes that this process has made.

use super::Seen;
use crate::base::id::{MemberId, Revision};
use crate::base::time::Moment;
use crate::state::node_state::DatabaseSize;
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Defragmented {
    /// How long the member was blocked.
    pub took: Duration,
    /// The member's database size after the defragmentation.
    pub left: DatabaseSize,
}

/// The progress of this process's database maintenance and backups.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MaintenanceState {
    /// The members that this process defragmented, and when each finished.
    pub defragmented: BTreeMap<MemberId, Seen<Defragmented>>,
    /// The revision that this process has compacted to during the current NOSPACE alarm.
    pub compacted: Option<Seen<Revision>>,
    /// When this process last disarmed NOSPACE alarms. An earlier poll may still show them.
    pub lifted_at: Option<Moment>,
    /// The revision up to which the backup store is known to have all deltas.
    pub recorded: Option<Revision>,
    /// The cost of replaying the deltas that this process has uploaded since its last snapshot, as the size of a
    /// database that takes as long to restore.
    pub replay_bytes: u64,
    /// Whether a snapshot of the local etcd is being taken.
    pub archives: bool,
}
