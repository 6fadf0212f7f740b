//! Uploads a snapshot to the backup store.
//!
//! Compression runs on a blocking thread, concurrently with the upload, with a buffer of a few MiB between them.
//! Nothing is staged on local disk.

use super::encode::{EncodeError, Encoded, encode};
use super::{Compression, Encryption, FORMAT, Manifest, Part, SnapshotForm, StoredSnapshot};
use crate::database::Facts;
use crate::keys::{DataKey, KeyError, Keys};
use crate::pipe::{self, PumpError};
use crate::priority::at_low_priority;
use crate::store::{Disposition, Key, Store, StoreError, put_once};
use e2d_core::base::id::{ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision, SnapshotId};
use jiff::Timestamp;
use std::io;
use tokio::io::AsyncRead;

/// The [`Manifest`] fields that are known before the snapshot starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotMetadata {
    pub lineage: LineageId,
    /// The writer's epoch, which determines the snapshot's key prefix (S16).
    pub epoch: Epoch,
    /// Must be fresh for each attempt.
    pub nonce: Nonce,
    pub cluster_id: ClusterId,
    /// The member that provides the snapshot.
    pub member_id: MemberId,
    pub node_id: NodeId,
    pub etcd_version: String,
    /// The member's revision before the snapshot.
    pub revision: Revision,
    /// The member's Raft term before the snapshot.
    pub raft_term: u64,
    /// The member's applied Raft index before the snapshot.
    pub raft_index: u64,
    /// Whether the snapshot is the complete content of a sealed disk.
    pub sealed: bool,
    /// The current time on the writer's clock.
    pub created_at: Timestamp,
}

/// A snapshot could not be written. A data object without a manifest may remain, but is not a snapshot.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// The metadata would make an invalid manifest. Nothing was written.
    #[error("invalid snapshot metadata: {0}")]
    Statement(&'static str),
    /// The snapshot stream was invalid or interrupted. Nothing was written.
    #[error("cannot encode the snapshot")]
    Snapshot(#[from] EncodeError),
    /// The data key could not be created.
    #[error("cannot encrypt the snapshot")]
    Key(#[source] KeyError),
    #[error("cannot upload snapshot data")]
    Data(#[source] StoreError),
    /// The data was uploaded, but the manifest was not.
    #[error("cannot upload the snapshot manifest")]
    Manifest(#[source] StoreError),
}

impl WriteError {
    /// Returns how to handle the error. After anything but [`Disposition::Fatal`], a new attempt needs a new nonce.
    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Data(error) | Self::Manifest(error) => error.disposition(),
            Self::Key(error) => error.disposition(),
            Self::Snapshot(EncodeError::Compression(_)) | Self::Statement(_) => Disposition::Fatal,
            Self::Snapshot(_) => Disposition::Retry,
        }
    }
}

/// Uploads etcd's snapshot stream, and then its manifest.
///
/// Memory use is a few chunks plus the compression window ([`Compression::window_log`]), regardless of the database
/// size. If the future is dropped, the snapshot is either complete or absent.
pub async fn write(
    store: &dyn Store,
    keys: &Keys,
    metadata: &SnapshotMetadata,
    form: SnapshotForm,
    compression: Compression,
    source: &mut (dyn AsyncRead + Send + Unpin),
) -> Result<StoredSnapshot, WriteError> {
    write_sized(store, keys, metadata, form, compression, source, 0).await
}

/// Like [`write()`], for a database of about `size_bytes`. A store can then accept more than 52 GB.
#[doc(hidden)]
pub async fn write_sized(
    store: &dyn Store,
    keys: &Keys,
    metadata: &SnapshotMetadata,
    form: SnapshotForm,
    compression: Compression,
    source: &mut (dyn AsyncRead + Send + Unpin),
    size_bytes: u64,
) -> Result<StoredSnapshot, WriteError> {
    // Validate the metadata first, to avoid a wasted upload.
    let placeholder = super::Extent { size_bytes: 4096, sha256: Digest([0; 32]) };
    let mut manifest = metadata.manifest(Encoded { plain: placeholder, stored: placeholder }, compression);
    manifest.validate().map_err(WriteError::Statement)?;

    // With encryption on, each snapshot gets its own data key, which is stored next to it. Otherwise this is `None`.
    let key = keys.create_data_key(store, manifest.name().into()).await.map_err(WriteError::Key)?;
    manifest.encryption = key.as_ref().map(|key| Encryption::new(key.id()));
    let key = key.map(|key| key.bind_to(&manifest));

    let part = if key.is_some() { Part::EncryptedData } else { Part::Data };
    let uploaded = upload(store, &manifest.name().key(part), form, compression, key, source, size_bytes).await;
    if uploaded.is_err() && manifest.encryption.is_some() {
        // Best effort: pruning removes an orphaned key later.
        let _ = store.delete(&manifest.name().key(Part::Key)).await;
    }
    let encoded = uploaded?;

    // Replace the placeholders. The snapshot is complete once its manifest is stored, and the manifest's hash is its
    // ID.
    manifest.plain = encoded.plain;
    manifest.stored = encoded.stored;
    let bytes = manifest.encode();
    put_once(store, &manifest.name().key(Part::Manifest), &bytes).await.map_err(WriteError::Manifest)?;
    Ok(StoredSnapshot { id: SnapshotId(Digest::of(&bytes)), manifest })
}

impl SnapshotMetadata {
    /// Describes an imported database as epoch 0 of a new lineage. `lineage` and `nonce` must be fresh.
    #[must_use]
    pub fn of_import(facts: &Facts, lineage: LineageId, nonce: Nonce, now: Timestamp) -> Self {
        let Facts { revision, raft_index, raft_term, cluster_version, .. } = facts;
        Self {
            lineage,
            epoch: Epoch(0),
            nonce,
            // The backup does not record where it was taken.
            cluster_id: ClusterId(0),
            member_id: MemberId(0),
            node_id: NodeId(0),
            etcd_version: cluster_version.clone().unwrap_or_else(|| "unknown".to_owned()),
            revision: *revision,
            raft_term: raft_term.unwrap_or_default(),
            raft_index: *raft_index,
            sealed: false,
            created_at: now,
        }
    }

    fn manifest(&self, encoded: Encoded, compression: Compression) -> Manifest {
        Manifest {
            format: FORMAT,
            lineage: self.lineage,
            epoch: self.epoch,
            nonce: self.nonce,
            cluster_id: self.cluster_id,
            member_id: self.member_id,
            node_id: self.node_id,
            etcd_version: self.etcd_version.clone(),
            revision: self.revision,
            raft_term: self.raft_term,
            raft_index: self.raft_index,
            sealed: self.sealed,
            created_at: self.created_at,
            plain: encoded.plain,
            stored: encoded.stored,
            compression,
            encryption: None,
            parent: None,
        }
    }
}

/// Uploads the data object: snapshot stream → pipe → compression thread → pipe → store.
///
/// Returns the size and SHA-256 of the database and of the stored object. The stages run concurrently, and one that
/// fails breaks the others' pipes, so this returns the error of the stage that caused the failure.
async fn upload(
    store: &dyn Store,
    key: &Key,
    form: SnapshotForm,
    compression: Compression,
    encryption: Option<DataKey>,
    snapshot: &mut (dyn AsyncRead + Send + Unpin),
    size_bytes: u64,
) -> Result<Encoded, WriteError> {
    let (to_encoder, mut encoder_input) = pipe::into_thread();
    let (encoder_output, mut from_encoder) = pipe::out_of_thread();
    let encode = move || {
        let (encoded, encoder_output) =
            encode(&mut encoder_input, form, compression, encryption.as_ref(), encoder_output)?;
        // Signal EOF to the store only after encoding has succeeded.
        encoder_output.finish().map_err(EncodeError::Sink)?;
        Ok(encoded)
    };
    let mut thread = tokio::task::spawn_blocking(|| at_low_priority(encode));

    let mut encoding = Box::pin(async {
        let pumped = tokio::select! {
            // If the thread fails, return without waiting for a stalled snapshot stream.
            encoded = &mut thread => return flatten_join(encoded),
            pumped = to_encoder.pump(snapshot) => pumped,
        };
        let encoded = flatten_join(thread.await);
        match pumped {
            Err(PumpError::Source(error)) => Err(EncodeError::Source(error)),
            // If the thread closed the pipe, its result says why.
            Ok(()) | Err(PumpError::Reader) => encoded,
        }
    });

    let mut storing = store.put_sized_stream(key, &mut from_encoder, size_bytes);
    let (encoded, stored) = tokio::select! {
        stored = &mut storing => match stored {
            // The store saw EOF or a broken pipe. Either way, the thread has finished.
            Ok(_) | Err(StoreError::Source { .. }) => (encoding.await, stored),
            // If the store fails, return without waiting for the snapshot stream.
            Err(error) => return Err(WriteError::Data(error)),
        },
        encoded = &mut encoding => (encoded, storing.await),
    };

    match (encoded, stored) {
        (Ok(encoded), Ok(_)) => Ok(encoded),
        (Ok(_), Err(error)) => Err(WriteError::Data(error)),
        // Any store error here is only a consequence of the missing EOF.
        (Err(error), _) => Err(error.into()),
    }
}

fn flatten_join(encoded: Result<Result<Encoded, EncodeError>, tokio::task::JoinError>) -> Result<Encoded, EncodeError> {
    encoded.unwrap_or_else(|error| Err(EncodeError::Source(io::Error::from(error))))
}
