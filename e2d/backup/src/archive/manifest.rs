//! The snapshot manifest: metadata written after the upload completes.
//!
//! It is immutable JSON, and its digest is the snapshot's ID. Unknown fields are ignored but covered by the digest. A
//! manifest does not prove that the data is intact; see [`super::Check`].

use super::{Archive, ArchiveName};
use crate::frames::FRAME_BYTES;
use crate::keys::Wrapped;
use e2d_core::id::{ArchiveId, ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// The only format that this version writes and reads.
pub const FORMAT: u32 = 1;
/// AES-256-GCM in frames: `docs/reference/backup-format.md`.
pub const SCHEME: &str = "aes-256-gcm-stream";
/// The largest manifest that is read, in bytes. One that this version writes has less than 1 KiB.
pub const MAX_MANIFEST_BYTES: usize = 64 * 1024;
/// The largest window that a reader keeps, as a power of two: 32 MiB.
pub(super) const MAX_WINDOW_LOG: u8 = 25;
const MIN_WINDOW_LOG: u8 = 20;
const MAX_LEVEL: i32 = 19;
/// The smallest and the largest bolt page, which is what a database's size is a multiple of.
const MIN_PAGE_BYTES: u64 = 512;

/// A number of bytes and their digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extent {
    /// How many.
    pub size_bytes: u64,
    /// Their SHA-256.
    pub sha256: Digest,
}

/// How the database is compressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compression {
    /// By what.
    pub codec: Codec,
    /// How hard, from 1 to 19. Level 1 is what T5 is measured with.
    pub level: i32,
    /// Looks for repetitions within so many bytes, as a power of two from 20 to 25 (32 MiB), with as much
    /// more memory. Worth it where many versions of the same large objects are kept; else it costs twice
    /// the time for nothing. `None` leaves it to the level.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window_log: Option<u8>,
}

/// A compression.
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

/// How the compressed database is encrypted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Encryption {
    /// Cipher and construction: [`SCHEME`] is the only one that this version writes and reads.
    pub scheme: String,
    /// The size of one frame's plain bytes.
    pub frame_bytes: u32,
    /// Commits to the data key, which lies wrapped in the archive's `.key` object.
    pub data_key_id: Digest,
}

/// The archive's `.key` object: the data key, wrapped by a master key. Re-wrapping replaces it and
/// leaves the manifest, and so the archive's id, as they are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrappedKey {
    /// [`FORMAT`].
    pub format: u32,
    /// The epoch of the writer.
    pub epoch: Epoch,
    /// Unlike that of any other state of the object.
    pub nonce: Nonce,
    /// Which data key: [`Encryption::data_key_id`].
    pub data_key_id: Digest,
    /// Which master key unwraps it.
    pub master_key_id: String,
    /// The key that `master_key_id` pointed to at the time, if that is an alias.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resolved_key_id: Option<String>,
    /// How it is wrapped.
    pub wrapping: String,
    /// The wrapped key, in hexadecimal digits.
    pub wrapped: String,
}

impl Encryption {
    pub(super) fn new(data_key_id: Digest) -> Self {
        Self { scheme: SCHEME.to_owned(), frame_bytes: FRAME_BYTES as u32, data_key_id }
    }

    /// Whether this version can undo it, given the key.
    #[must_use]
    pub fn is_known(&self) -> bool {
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

    /// The most exact name of the master key.
    pub(crate) fn master(&self) -> &str {
        self.resolved_key_id.as_deref().unwrap_or(&self.master_key_id)
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut bytes = serde_json::to_vec_pretty(self).unwrap_or_default();
        bytes.push(b'\n');
        bytes
    }

    /// Reads one; `None` if this version cannot.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes).ok().filter(|key: &Self| key.format == FORMAT)
    }

    /// The wrapped key; `None` if it is not valid hex.
    pub(crate) fn bytes(&self) -> Option<Vec<u8>> {
        hex::decode(&self.wrapped).ok()
    }
}

/// What is known of an archive when it is written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// [`FORMAT`].
    pub format: u32,
    /// The logical cluster.
    pub lineage: LineageId,
    /// The epoch in which it was taken, from 1; 0 for a backup of another program ([`crate::old`]).
    pub epoch: Epoch,
    /// Tells it from other archives of the same revision.
    pub nonce: Nonce,
    /// etcd's cluster.
    pub cluster_id: ClusterId,
    /// The member whose database it is.
    pub member_id: MemberId,
    /// The disk of that member.
    pub node_id: NodeId,
    /// The version of the etcd that it was taken from, such as `3.5.35`.
    pub etcd_version: String,
    /// The member's revision just before the snapshot, from 1: the database holds at least this.
    pub revision: Revision,
    /// The member's raft term at that moment.
    pub raft_term: u64,
    /// The raft index that the member had applied at that moment.
    pub raft_index: u64,
    /// Whether it was made of the disk of a member that had stopped for good, and may end with entries that no majority had agreed to. Such an archive counts
    /// where the lineage object names it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sealed: bool,
    /// When it was taken, by the writer's clock. For people and for retention; never for choosing.
    pub created_at: Timestamp,
    /// The database, without the digest that ends etcd's snapshot.
    pub plain: Extent,
    /// What lies in the store.
    pub stored: Extent,
    /// How the one became the other.
    pub compression: Compression,
    /// How it was encrypted after that; `null` if it was not.
    pub encryption: Option<Encryption>,
    /// The archive that this one continues; `null` for a full one. This version writes only those.
    pub parent: Option<ArchiveId>,
}

/// Why bytes are not a manifest that this version can act on. Nothing was changed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ManifestError {
    /// Larger than [`MAX_MANIFEST_BYTES`].
    #[error("manifest is too large: {0} bytes, limit is {MAX_MANIFEST_BYTES}")]
    TooLarge(usize),
    /// Not JSON, or not this JSON.
    #[error("cannot parse manifest: {0}")]
    Malformed(String),
    /// Written by a newer e2d. It may be a good archive.
    #[error("unsupported manifest format {0} (this version reads format {FORMAT}); upgrade e2d")]
    UnknownFormat(u32),
    /// Its parts contradict one another, or a rule of the format.
    #[error("invalid manifest: {0}")]
    Inconsistent(&'static str),
}

impl Manifest {
    /// Where the archive lies.
    #[must_use]
    pub fn name(&self) -> ArchiveName {
        ArchiveName { epoch: self.epoch, revision: self.revision, nonce: self.nonce }
    }

    /// All that was said of the archive before it was written, which its encryption rests on: whoever changes it in the store, or puts another archive
    /// behind it, makes data that nobody opens.
    pub(crate) fn statement(&self) -> String {
        let Self { lineage, epoch, nonce, cluster_id, member_id, node_id, etcd_version, .. } = self;
        let Self { revision, raft_term, raft_index, sealed, created_at, .. } = self;
        format!(
            "{lineage} {epoch} {nonce} {cluster_id} {member_id} {node_id} {etcd_version} {revision} {raft_term} {raft_index} {sealed} {created_at}"
        )
    }

    /// Writes the manifest; the bytes are what the archive's id is the digest of.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        // Nothing in it can fail to be written: there are no maps and no floating numbers.
        let mut bytes = serde_json::to_vec_pretty(self).unwrap_or_default();
        bytes.push(b'\n');
        bytes
    }

    /// Reads a manifest and names its archive.
    pub fn decode(bytes: &[u8]) -> Result<Archive, ManifestError> {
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
        Ok(Archive { id: ArchiveId(Digest::of(bytes)), manifest })
    }

    /// Whether it keeps the rules of the format, and if not, which one it breaks.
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
    /// Whether it is one that readers accept, and if not, why.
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
