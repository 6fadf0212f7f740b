//! Handles polls of the backup store.

use super::Reconciler;
use crate::engine::poller::StorePoll;
use crate::engine::progress;
use crate::store::agent_store::AGENT_STORE;
use crate::supervisor::owner::{OwnerKey, foreign_owner_error, owner_key};
use e2d_core::observe::{DataDir, StorePollError, StoreView, Version};
use e2d_core::state::lineage::Lineage;
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_details::BootstrapVeto;
use std::sync::Arc;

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

        let trusted = poll.and_then(|mut poll| {
            if poll.is_agent_store {
                return Err(StorePollError::ForeignOwner(AGENT_STORE.to_owned()));
            }

            let Some((lineage, _)) = &poll.view.lineage else { return Ok(poll) };
            let signed_with = owner_key(&self.context.keyring(), lineage, &poll.owner);
            if !is_trusted(signed_with, lineage) {
                return Err(foreign_owner_error(lineage));
            }

            // Tells the planner to sign the object again with the current key.
            poll.view.former_mark = signed_with != OwnerKey::Newest;
            Ok(poll)
        });

        match trusted {
            Ok(StorePoll { truncated_lineage: Some(version), view, .. }) => self.on_truncated_lineage(version, &view),
            Ok(poll) => {
                if let Some(in_use) = &poll.replica_in_use {
                    self.on_replica_read(in_use);
                }
                self.backups.on_poll(&poll);
                progress::on_poll(&mut self.world, Arc::make_mut(&mut self.metrics.numbers), poll);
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
}
