//! The snapshot manifest: metadata written after the upload completes.
//!
//! It is immutable JSON, and its digest is the snapshot's ID. Unknown fields are ignored but covered by the digest. A
//! manifest does not prove that the data is intact; see [`super::Check`].

use super::{SnapshotName, StoredSnapshot};
use crate::frames::FRAME_BYTES;
use crate::keys::Wrapped;
use e2d_core::base::id::{ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision, SnapshotId};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// The only format that this version writes and reads.
pub const FORMAT: u32 = 1;
/// The STREAM construction over AES-256-GCM. See `docs/reference/backup-format.md`.
pub const SCHEME: &str = "aes-256-gcm-stream";
/// Maximum size of a manifest. Those that this version writes are under 1 KiB.
pub const MAX_MANIFEST_BYTES: usize = 64 * 1024;
/// Base-2 logarithm of the largest zstd window that a reader accepts: 32 MiB.
pub(super) const MAX_WINDOW_LOG: u8 = 25;
const MIN_WINDOW_LOG: u8 = 20;
const MAX_LEVEL: i32 = 19;
/// Every bbolt page size, and so every database size, is a multiple of this.
const MIN_PAGE_BYTES: u64 = 512;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extent {
    pub size_bytes: u64,
    pub sha256: Digest,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compression {
    pub codec: Codec,
    /// The zstd level, from 1 to 19. The snapshot performance goal (T5) is measured at level 1.
    pub level: i32,
    /// Enables zstd's long-distance matching with a window of this base-2 logarithm, from 20 to 25 (32 MiB). The window
    /// takes that much more memory. It helps if the database holds many versions of the same large objects, and
    /// otherwise doubles the time for no gain. `None` uses the level's default window.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window_log: Option<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Codec {
    /// RFC 8878, one frame with a checksum.
    Zstd,
}

impl Default for Compression {
    fn default() -> Self {
        Self { codec: Codec::Zstd, level: 1, window_log: None }
    }
}

/// How a snapshot is encrypted after compression.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Encryption {
    /// The cipher and construction. This version supports only [`SCHEME`].
    pub scheme: String,
    /// The plaintext size of one frame.
    pub frame_bytes: u32,
    /// A commitment to the data key, which is stored wrapped in the snapshot's `.key` object.
    pub data_key_id: Digest,
}

/// A `.key` object: a data key wrapped by a master key.
///
/// Key rotation replaces only this object, so the manifest and the snapshot's ID do not change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrappedKey {
    /// The format version, currently [`FORMAT`].
    pub format: u32,
    /// The writer's epoch.
    pub epoch: Epoch,
    /// Unique to each version of the object, as compare-and-swap requires.
    pub nonce: Nonce,
    /// Matches [`Encryption::data_key_id`].
    pub data_key_id: Digest,
    pub master_key_id: String,
    /// The key that `master_key_id` pointed to at the time, if that is an alias.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resolved_key_id: Option<String>,
    /// The wrapping algorithm and its parameters.
    pub wrapping: String,
    /// The wrapped key, hex-encoded.
    pub wrapped: String,
}

impl Encryption {
    pub(super) fn new(data_key_id: Digest) -> Self {
        Self { scheme: SCHEME.to_owned(), frame_bytes: FRAME_BYTES as u32, data_key_id }
    }

    /// Returns whether this version can decrypt the scheme.
    #[must_use]
    pub fn is_supported(&self) -> bool {
        self.scheme == SCHEME && self.frame_bytes == FRAME_BYTES as u32
    }
}

impl WrappedKey {
    pub(crate) fn new(
        epoch: Epoch,
        nonce: Nonce,
        data_key_id: Digest,
        master_key_id: String,
        wrapped: &Wrapped,
    ) -> Self {
        let hex = hex::encode(&wrapped.bytes);
        let (wrapping, resolved_key_id) = (wrapped.wrapping.clone(), wrapped.resolved_key_id.clone());
        Self { format: FORMAT, epoch, nonce, data_key_id, master_key_id, resolved_key_id, wrapping, wrapped: hex }
    }

    /// Returns the master key's ID, preferring the resolved ID to an alias.
    pub(crate) fn master_id(&self) -> &str {
        self.resolved_key_id.as_deref().unwrap_or(&self.master_key_id)
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut bytes = serde_json::to_vec_pretty(self).unwrap_or_default();
        bytes.push(b'\n');
        bytes
    }

    /// Parses a `.key` object. Returns `None` if it is invalid or has an unsupported format.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes).ok().filter(|key: &Self| key.format == FORMAT)
    }

    /// The wrapped key; `None` if it is not valid hex.
    pub(crate) fn bytes(&self) -> Option<Vec<u8>> {
        hex::decode(&self.wrapped).ok()
    }
}

/// A snapshot's immutable metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The format version, currently [`FORMAT`].
    pub format: u32,
    pub lineage: LineageId,
    /// The epoch in which the snapshot was taken, from 1. An imported backup has epoch 0 ([`crate::legacy`]).
    pub epoch: Epoch,
    /// Distinguishes snapshots of the same revision.
    pub nonce: Nonce,
    pub cluster_id: ClusterId,
    /// The member whose database this is.
    pub member_id: MemberId,
    /// The node ID of the member whose database this is.
    pub node_id: NodeId,
    /// The member's etcd version, such as `3.5.35`.
    pub etcd_version: String,
    /// The member's revision just before the snapshot, from 1. It is a lower bound for the database's revision.
    pub revision: Revision,
    /// The member's Raft term just before the snapshot.
    pub raft_term: u64,
    /// The member's applied Raft index just before the snapshot.
    pub raft_index: u64,
    /// Whether the snapshot was made from a sealed disk, that of a permanently stopped member. Such a snapshot may end
    /// with uncommitted Raft entries, so it is valid only if the lineage object references it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sealed: bool,
    /// The time on the writer's clock. Used for display and retention, never to select a snapshot to restore.
    pub created_at: Timestamp,
    /// The uncompressed database, without etcd's SHA-256 trailer.
    pub plain: Extent,
    /// The data object in the backup store.
    pub stored: Extent,
    pub compression: Compression,
    /// `null` if the snapshot is not encrypted.
    pub encryption: Option<Encryption>,
    /// The snapshot that this one extends. This version writes only full snapshots, which have `null`.
    pub parent: Option<SnapshotId>,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ManifestError {
    #[error("manifest is too large: {0} bytes, limit is {MAX_MANIFEST_BYTES}")]
    TooLarge(usize),
    #[error("cannot parse manifest: {0}")]
    Malformed(String),
    /// Written by a newer e2d. The snapshot may be intact.
    #[error("unsupported manifest format {0} (this version reads format {FORMAT}); upgrade e2d")]
    UnknownFormat(u32),
    /// A field violates a rule of the format, or contradicts another field.
    #[error("invalid manifest: {0}")]
    Inconsistent(&'static str),
}

impl Manifest {
    /// Returns the name that the snapshot's object keys derive from.
    #[must_use]
    pub fn name(&self) -> SnapshotName {
        SnapshotName { epoch: self.epoch, revision: self.revision, nonce: self.nonce }
    }

    /// Returns the fields that are known before the upload, as input for deriving the frame key. If they are modified
    /// in the store, or another snapshot's data is substituted, decryption fails.
    pub(crate) fn key_context(&self) -> String {
        let Self { lineage, epoch, nonce, cluster_id, member_id, node_id, etcd_version, .. } = self;
        let Self { revision, raft_term, raft_index, sealed, created_at, .. } = self;
        format!(
            "{lineage} {epoch} {nonce} {cluster_id} {member_id} {node_id} {etcd_version} {revision} {raft_term} {raft_index} {sealed} {created_at}"
        )
    }

    /// Serializes the manifest. The snapshot's ID is the SHA-256 of these bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        // Serialization cannot fail: there are no maps or floats.
        let mut bytes = serde_json::to_vec_pretty(self).unwrap_or_default();
        bytes.push(b'\n');
        bytes
    }

    /// Parses and validates a manifest, and computes the snapshot's ID.
    pub fn decode(bytes: &[u8]) -> Result<StoredSnapshot, ManifestError> {
        #[derive(Deserialize)]
        struct Format {
            format: u32,
        }
        if bytes.len() > MAX_MANIFEST_BYTES {
            return Err(ManifestError::TooLarge(bytes.len()));
        }
        let malformed = |error: serde_json::Error| ManifestError::Malformed(error.to_string());
        let Format { format } = serde_json::from_slice(bytes).map_err(malformed)?;
        if format != FORMAT {
            return Err(ManifestError::UnknownFormat(format));
        }
        let manifest: Self = serde_json::from_slice(bytes).map_err(malformed)?;
        manifest.validate().map_err(ManifestError::Inconsistent)?;
        Ok(StoredSnapshot { id: SnapshotId(Digest::of(bytes)), manifest })
    }

    /// Checks the rules of the format, and returns the first violation.
    pub(super) fn validate(&self) -> Result<(), &'static str> {
        let ensure = |holds: bool, rule| if holds { Ok(()) } else { Err(rule) };
        ensure(self.revision.0 >= 1, "revision must be at least 1")?;
        ensure(self.epoch.0 >= 1 || self.cluster_id.0 == 0, "epoch 0 cannot have a cluster ID")?;
        let printable = |text: &str| text.len() <= 64 && text.bytes().all(|byte| byte.is_ascii_graphic());
        ensure(printable(&self.etcd_version), "invalid etcd version")?;
        ensure(
            self.plain.size_bytes > 0 && self.plain.size_bytes.is_multiple_of(MIN_PAGE_BYTES),
            "database size must be a positive multiple of the page size",
        )?;
        ensure(self.stored.size_bytes > 0, "stored size is zero")?;
        ensure(
            self.encryption.as_ref().is_none_or(|encryption| printable(&encryption.scheme)),
            "invalid encryption scheme",
        )?;
        self.compression.validate()
    }
}

impl Compression {
    /// Checks that readers accept these settings.
    pub(super) fn validate(self) -> Result<(), &'static str> {
        if !(1..=MAX_LEVEL).contains(&self.level) {
            return Err("compression level must be between 1 and 19");
        }
        match self.window_log {
            Some(log) if !(MIN_WINDOW_LOG..=MAX_WINDOW_LOG).contains(&log) => {
                Err("compression window must be between 2^20 and 2^25 bytes")
            }
            _ => Ok(()),
        }
    }
}
