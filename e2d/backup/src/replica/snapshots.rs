//! Copies a snapshot byte for byte, so that it keeps the ID by which the lineage object references it.

use super::{ReplicaError, Route, nonce};
use crate::auth;
use crate::snapshot::{self, MAX_MANIFEST_BYTES, Outcome, Part, StoredSnapshot};
use crate::store::{Span, StoreError, put_once};
use e2d_core::base::id::NodeId;
use jiff::Timestamp;
use std::time::Duration;

/// Writes the objects that the replica lacks, and verifies the copy with the replica's keys alone.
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

async fn copy_objects(Route { source, replica, .. }: &Route, snapshot: &StoredSnapshot) -> Result<(), ReplicaError> {
    let (name, is_encrypted) = (snapshot.name(), snapshot.manifest.encryption.is_some());
    let manifest = source.store.get(&name.key(Part::Manifest), MAX_MANIFEST_BYTES).await?;
    let manifest = manifest.ok_or(ReplicaError::Deleted(name))?;
    auth::copy(&*source.store, &*replica.store, snapshot.manifest.lineage).await?;
    if is_encrypted {
        replica.keys.import_data_key(&*replica.store, (&*source.store, &source.keys), &name.into()).await?;
    }
    let data = name.key(if is_encrypted { Part::EncryptedData } else { Part::Data });
    if replica.store.get_stream(&data, Span { start_bytes: 0, length_bytes: Some(0) }).await?.is_none() {
        let mut download = source.store.get_stream(&data, Span::ALL).await?.ok_or(ReplicaError::Deleted(name))?;
        match replica.store.put_stream(&data, &mut *download.body).await {
            // After a conflict, another node has copied the same object.
            Ok(_) | Err(StoreError::Conflict { .. }) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(put_once(&*replica.store, &name.key(Part::Manifest), &manifest.bytes).await?)
}
