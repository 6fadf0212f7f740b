//! Fuzz targets for backup store objects, local state files and gossiped node state.

use crate::ensure;
use e2d_backup::database::Database;
use e2d_backup::snapshot::Manifest;
use e2d_core::state::lineage::Lineage;
use e2d_core::state::local_state::{self, Identity, SavedClusterState, State};
use e2d_core::state::node_state::NodeState;
use std::io::Cursor;

/// The size limit for database inputs: large enough for every bbolt structure, and small enough to be fast.
const MAX_DATABASE_BYTES: usize = 256 * 1024;

/// Checks that a snapshot manifest round-trips.
pub(crate) fn manifest(bytes: &[u8]) {
    let Ok(snapshot) = Manifest::decode(bytes) else { return };
    let reparsed = Manifest::decode(&snapshot.manifest.encode());
    ensure(reparsed.is_ok_and(|reparsed| reparsed.manifest == snapshot.manifest), "manifest does not round-trip");
}

/// Checks that the lineage object round-trips.
pub(crate) fn lineage(bytes: &[u8]) {
    let Ok((lineage, owner)) = Lineage::decode(bytes) else { return };
    let reparsed = Lineage::decode(&lineage.encode(&owner));
    ensure(reparsed == Ok((lineage, owner)), "lineage object does not round-trip");
}

/// Checks that gossiped node state round-trips.
pub(crate) fn node_state(bytes: &[u8]) {
    let Ok(state) = NodeState::decode(bytes) else { return };
    ensure(NodeState::decode(&state.encode()) == Ok(state), "node state does not round-trip");
}

/// Checks that a node's three local state files round-trip.
pub(crate) fn state_files(bytes: &[u8]) {
    if let Ok(identity) = local_state::decode::<Identity>(bytes) {
        ensure(local_state::decode(&local_state::encode(&identity)) == Ok(identity), "identity does not round-trip");
    }
    if let Ok(state) = local_state::decode::<State>(bytes) {
        ensure(local_state::decode(&local_state::encode(&state)) == Ok(state), "state does not round-trip");
    }
    if let Ok(saved) = local_state::decode::<SavedClusterState>(bytes) {
        ensure(
            local_state::decode(&local_state::encode(&saved)) == Ok(saved),
            "saved cluster state does not round-trip",
        );
    }
}

/// Opens the input as an etcd database, as snapshot verification does.
pub(crate) fn database(bytes: &[u8]) {
    if bytes.len() <= MAX_DATABASE_BYTES
        && let Ok(mut database) = Database::open(Cursor::new(bytes))
    {
        let _ = database.facts();
    }
}
