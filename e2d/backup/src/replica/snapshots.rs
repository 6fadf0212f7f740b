//! Copies a snapshot byte for byte, so that it keeps the ID by which the lineage object references it.

use super::plan::Base;
use super::{ReplicaError, Route, nonce};
use crate::auth;
use crate::keys::KeyError;
use crate::snapshot::{
    self, MAX_CHECK_BYTES, MAX_MANIFEST_BYTES, Manifest, Outcome, Part, SnapshotName, StoredCheck, StoredSnapshot,
};
use crate::store::{Key, Span, Store, StoreError, put_or_repair};
use e2d_core::base::id::NodeId;
use e2d_support::error::chain;
use jiff::Timestamp;
use std::time::Duration;

/// Writes the objects that the replica lacks or has damaged, and verifies the copy with the replica's keys alone.
pub(super) async fn copy(route: &Route, snapshot: &StoredSnapshot, node: NodeId) -> Result<(), ReplicaError> {
    let (Route { replica, scratch, .. }, manifest) = (route, &snapshot.manifest);
    let work = async {
        copy_objects(route, snapshot).await?;
        let check =
            snapshot::check_written(&*replica.store, &replica.keys, snapshot, scratch, node, nonce(), Timestamp::now());
        match check.await?.outcome {
            Outcome::Sound(_) => Ok(()),
            Outcome::Damaged { reason } => Err(ReplicaError::Damaged(snapshot.name(), reason)),
        }
    };
    // Allow for the upload and the download, plus reading the database at 1 MiB/s.
    let timeout =
        replica.store.patience(manifest.stored.size_bytes) * 2 + Duration::from_secs(manifest.plain.size_bytes >> 20);
    tokio::time::timeout(timeout, work).await.unwrap_or(Err(ReplicaError::Timeout(snapshot.name())))
}

/// Copies a snapshot's objects from the source store to the replica. The manifest goes last, because it marks the
/// snapshot as complete.
///
/// A data object that the replica already has is kept, unless it has the wrong size or failed verification. Fails with
/// [`ReplicaError::Deleted`] if the source no longer has the snapshot.
async fn copy_objects(Route { source, replica, .. }: &Route, snapshot: &StoredSnapshot) -> Result<(), ReplicaError> {
    let name = snapshot.name();
    let is_encrypted = snapshot.manifest.encryption.is_some();
    let manifest = source.store.get(&name.key(Part::Manifest), MAX_MANIFEST_BYTES).await?;
    let manifest = manifest.ok_or(ReplicaError::Deleted(name))?;

    // Copy the record of etcd's authentication state first, so that no restore serves protected data without it.
    auth::copy(&*source.store, &*replica.store, snapshot.manifest.lineage).await?;
    if is_encrypted {
        // The data stays encrypted as it is. Only its key is wrapped again, with the replica's master key.
        replica.keys.import_data_key(&*replica.store, (&*source.store, &source.keys), &name.into()).await?;
    }

    let data_object = data_object_key(snapshot);
    let replica_bytes = stored_size(&*replica.store, &data_object).await?;
    let has_failed_check = matches!(stored_outcome(&*replica.store, name).await?, Some(Outcome::Damaged { .. }));
    let is_intact = replica_bytes == Some(snapshot.manifest.stored.size_bytes) && !has_failed_check;
    if !is_intact {
        let mut download =
            source.store.get_stream(&data_object, Span::ALL).await?.ok_or(ReplicaError::Deleted(name))?;

        // `put_stream` never overwrites, so the damaged copy must be deleted first.
        if replica_bytes.is_some() {
            replica.store.delete(&data_object).await.map_err(|error| match error {
                StoreError::Denied { .. } => {
                    ReplicaError::Damaged(name, format!("cannot replace it: {}", chain(&error)))
                }
                error => error.into(),
            })?;
        }

        match replica.store.put_sized_stream(&data_object, &mut *download.body, download.size_bytes).await {
            // After a conflict, another node has copied the same object.
            Ok(_) | Err(StoreError::Conflict { .. }) => {}
            Err(error) => return Err(error.into()),
        }
    }

    Ok(put_or_repair(&*replica.store, &name.key(Part::Manifest), &manifest.bytes, MAX_MANIFEST_BYTES).await?)
}

/// Checks that the replica still has each object of a snapshot. This takes four GET requests, which cost less than one
/// listing.
pub(super) async fn check_present(route: &Route, Base { id, name, .. }: Base) -> Result<(), ReplicaError> {
    let store = &*route.replica.store;
    let lost =
        |part: &str| Err(ReplicaError::Incomplete(format!("the {part} of snapshot {name} is missing or damaged")));

    let manifest = store.get(&name.key(Part::Manifest), MAX_MANIFEST_BYTES).await?;
    let snapshot = manifest.and_then(|object| Manifest::decode(&object.bytes).ok());
    let Some(snapshot) = snapshot.filter(|snapshot| snapshot.id == id) else { return lost("manifest") };

    if stored_size(store, &data_object_key(&snapshot)).await? != Some(snapshot.manifest.stored.size_bytes) {
        return lost("data");
    }
    if !matches!(stored_outcome(store, name).await?, Some(Outcome::Sound(_))) {
        return lost("verification result");
    }
    if snapshot.manifest.encryption.is_none() {
        return Ok(());
    }
    match route.auditor.check_key(&name.into()).await {
        Err(KeyError::Missing { .. } | KeyError::Malformed { .. } | KeyError::Unknown { .. }) => lost("data key"),
        checked => Ok(checked?),
    }
}

fn data_object_key(snapshot: &StoredSnapshot) -> Key {
    snapshot.name().key(if snapshot.manifest.encryption.is_some() { Part::EncryptedData } else { Part::Data })
}

async fn stored_size(store: &dyn Store, key: &Key) -> Result<Option<u64>, StoreError> {
    let found = store.get_stream(key, Span { start_bytes: 0, length_bytes: Some(0) }).await?;
    Ok(found.map(|download| download.size_bytes))
}

async fn stored_outcome(store: &dyn Store, name: SnapshotName) -> Result<Option<Outcome>, StoreError> {
    let found = store.get(&name.key(Part::Check), MAX_CHECK_BYTES).await?;
    Ok(found.and_then(|object| StoredCheck::decode(&object.bytes)).map(|stored| stored.check.outcome))
}
