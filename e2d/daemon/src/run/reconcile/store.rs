//! Handles polls of the backup store, and the delta writer's progress.

use super::Reconciler;
use crate::code::Code;
use crate::metrics::DeltaCoverage;
use crate::run::event::{DeltaProgress, OwnerKey, StorePoll};
use crate::run::observe::store::foreign_owner_error;
use e2d_core::base::id::Revision;
use e2d_core::observe::{DataDir, StorePollError, StoreView, Version};
use e2d_core::plan::deltas::{self, DeltaStream};
use e2d_core::protocol::audit;
use e2d_core::state::lineage::Lineage;
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_details::BootstrapVeto;
use std::time::Duration;
use tokio::time::Instant;

/// How long backups must lag before the upload error is reported.
const LAG_WARNING: Duration = Duration::from_secs(30);

impl Reconciler {
    /// Records a poll of the backup store in the world and the metrics.
    ///
    /// The lineage object is signed with its cluster's gossip key. If that signature is not trusted, the store belongs
    /// to another cluster, and the poll counts as failed. So does a poll that found the object truncated.
    pub(super) fn on_store_poll(&mut self, poll: Result<StorePoll, StorePollError>) {
        let own_lineage_id = self.world.lineage().map(|lineage| lineage.lineage);
        let has_no_data = matches!(self.world.data, None | Some(DataDir::Empty | DataDir::Unseen(_)));
        let is_new_node = has_no_data && self.world.state.phase == Phase::Empty;
        let is_trusted = |owner_key, lineage: &Lineage| match owner_key {
            OwnerKey::Newest | OwnerKey::Previous => true,
            // `--lineage` overrides the check: the CA key may have been lost with the machines.
            _ if is_new_node && self.world.policy.follows == Some(lineage.lineage) => true,
            // Clusters without TLS sign with a well-known key, so trust it only for this node's own lineage.
            OwnerKey::Keyless => own_lineage_id == Some(lineage.lineage),
            OwnerKey::Unknown => false,
        };

        let trusted = poll.and_then(|mut poll| match &poll.view.lineage {
            Some((lineage, _)) if !is_trusted(poll.owner_key, lineage) => Err(foreign_owner_error(lineage)),
            _ => {
                // Tells the planner to sign the object again with the current key.
                poll.view.former_mark = poll.owner_key != OwnerKey::Newest;
                Ok(poll)
            }
        });

        match trusted {
            Ok(StorePoll { truncated_lineage: Some(version), view, .. }) => self.on_truncated_lineage(version, &view),
            Ok(poll) => {
                // `numbers_mut` may clone the metrics.
                let has_changed = self.metrics.numbers.verified_at != poll.verified_at
                    || self.metrics.numbers.left_out != poll.omitted_snapshots;
                if has_changed {
                    let stats = self.numbers_mut();
                    stats.verified_at = poll.verified_at;
                    stats.left_out = poll.omitted_snapshots;
                }
                self.numbers_mut().restorable = poll.restorable;
                if self.metrics.numbers.drilled != poll.drilled {
                    self.numbers_mut().drilled = poll.drilled;
                }

                if let Some(in_use) = &poll.replica_in_use {
                    self.on_replica_read(in_use);
                }
                if let Some((lineage, _)) = &poll.view.lineage {
                    self.world.observe_last_written(lineage.cluster_id(), poll.last_written);
                }
                self.world.observe_store(Ok(poll.view));
            }
            Err(error) => {
                self.numbers_mut().store_errors += 1;
                self.world.observe_store(Err(error));
            }
        }
    }

    /// Fails the poll. The leader may rewrite the object, unless the backups show that it was another epoch's.
    fn on_truncated_lineage(&mut self, version: Version, view: &StoreView) {
        self.numbers_mut().store_errors += 1;
        let error = StorePollError::Malformed(
            "cannot parse the lineage object: it is truncated; delete it unless a running cluster rewrites it"
                .to_owned(),
        );
        self.world.observe_store(Err(error));

        let Some(own) = self.world.state.place else { return };
        let has_later_epoch = view.archives.iter().any(|snapshot| snapshot.epoch > own.epoch);
        let was_ours = self.world.store_showed == Some(own.lineage)
            || view.archives.iter().any(|snapshot| snapshot.lineage == own.lineage);
        let may_be_foreign = !was_ours && !view.closed.is_empty();
        if !may_be_foreign && !has_later_epoch && view.foreign_snapshot(own.lineage).is_none() {
            self.world.observe_truncated_lineage(version);
        }
    }

    /// Allows an empty bootstrap only if the replica is known to be empty too (S2).
    fn on_replica_read(&mut self, in_use: &Result<bool, String>) {
        self.world.local_details_mut().bootstrap_veto = match in_use {
            Ok(false) => None,
            Ok(true) => Some(BootstrapVeto::ReplicaInUse),
            Err(_) => Some(BootstrapVeto::ReplicaUnread),
        };
        let error = in_use.as_ref().err().map(|error| format!("cannot read the replica: {error}"));
        self.backups.replica_error = error;
    }

    /// Records a report from the delta writer in the world, for the planner, and in the metrics.
    ///
    /// In the metrics, `changes` has the backed-up revision and when the backups last had every write. `not_recorded`
    /// is the upload error in the node's status, and is empty while uploads work.
    pub(super) fn on_delta_progress(&mut self, progress: DeltaProgress) {
        match progress {
            // The stored deltas now reach this revision.
            DeltaProgress::Through(through) => {
                self.world.upkeep.recorded = Some(through);
                if !self.metrics.numbers.not_recorded.is_empty() {
                    self.numbers_mut().not_recorded.clear();
                }

                // Deltas cannot be restored without a base snapshot.
                if deltas::are_restorable(&self.world) {
                    self.set_backed_up_revision(through);
                }
            }
            // Tracks how much a restore would have to replay on top of the last snapshot.
            DeltaProgress::Uploaded(cost) => self.world.upkeep.replay_bytes += cost,
            // The chain of deltas broke. The new one needs a snapshot at or after this revision.
            DeltaProgress::Restarted(at) => self.world.record_begins = Some(at),
            DeltaProgress::Stalled(through, why) => {
                // If no upload has succeeded yet, start measuring the lag now.
                if self.metrics.numbers.changes.is_none() && deltas::are_restorable(&self.world) {
                    self.set_backed_up_revision(through);
                }

                // A brief stall is not reported, and a long one is logged once.
                let is_new_stall = self.metrics.numbers.not_recorded.is_empty();
                match self.metrics.numbers.changes {
                    Some(DeltaCoverage { complete_at, .. }) if complete_at.elapsed() < LAG_WARNING => return,
                    Some(DeltaCoverage { through, .. }) if is_new_stall => {
                        tracing::warn!(
                            %through,
                            error = why,
                            reason = %Code::DeltaUploadFailed,
                            "delta uploads are failing; recent writes are not backed up"
                        );
                    }
                    _ => {}
                }
                self.numbers_mut().not_recorded = why;
            }
        }
    }

    fn set_backed_up_revision(&mut self, through: Revision) {
        let complete_at = self.metrics.numbers.changes.map_or_else(Instant::now, |changes| changes.complete_at);
        self.numbers_mut().changes = Some(DeltaCoverage { through, complete_at });
    }

    /// Tracks when the store last had all of etcd's revisions, while this node writes deltas.
    pub(super) fn track_backup_lag(&mut self, recording: Option<DeltaStream>) {
        if recording.is_none() && !self.metrics.numbers.not_recorded.is_empty() {
            self.numbers_mut().not_recorded.clear();
        }
        // The writer reports nothing until its watch delivers a change, which an idle cluster may never do.
        if self.metrics.numbers.changes.is_none()
            && let Some(DeltaStream { from, .. }) = recording
            && self.world.status().is_some_and(|status| status.revision <= from)
            && deltas::are_restorable(&self.world)
        {
            self.set_backed_up_revision(from);
        }
        let Some(mut changes) = self.metrics.numbers.changes else { return };
        if recording.is_none() {
            self.numbers_mut().changes = None;
        } else if self.world.status().is_some_and(|status| status.revision <= changes.through)
            && audit::loss(&self.world).is_none()
        {
            changes.complete_at = Instant::now();
            self.numbers_mut().changes = Some(changes);
        }
    }
}
