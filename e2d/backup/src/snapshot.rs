//! Snapshots (full backups of one member) in a backup store. Storage paths and some field names call them archives.
//!
//! `docs/reference/backup-format.md` has the format. The data object is written first, then an immutable manifest,
//! then the latest verification result. A snapshot exists only with a manifest, and counts only once verified as
//! `sound` (S15).
//!
//! * [`write()`] uploads etcd's snapshot stream, using [`encode`].
//! * [`fetch`] downloads a snapshot to a file, using [`decode`].
//! * [`check`] reads a snapshot back, opens it as a database and saves the result.
//! * [`record_drill`] adds the result of a restore drill.
//!
//! Callers decide when to take, restore or delete a snapshot. [`crate::choice`] selects the one to restore.

mod check;
mod decode;
mod encode;
mod manifest;
mod name;
mod plain;
mod read;
mod replayed;
mod temp_file;
mod unpack;
mod write;

pub use check::{
    Check, CheckError, DatabaseSummary, Drill, DrillResult, DrillTimings, Examined, Outcome, check, check_written,
    examine, mark_damaged, read_back, record_check, record_drill, record_examined, recorded_checksum,
};
pub(crate) use check::{MAX_CHECK_BYTES, StoredCheck, truncate_reason};
pub use decode::{DecodeError, decode};
pub use encode::{EncodeError, Encoded, SnapshotForm, encode};
pub(crate) use encode::{fill, is_database};
pub use manifest::{
    Codec, Compression, Encryption, Extent, FORMAT, MAX_MANIFEST_BYTES, Manifest, ManifestError, SCHEME, WrappedKey,
};
pub use name::{PREFIX, Part, SnapshotName};
pub use plain::{Compaction, Repairs, repair};
pub use read::{FetchError, Prefetched, fetch, fetch_for_restore, fetch_unnamed};
pub(crate) use read::{fetch_to_temp, read_abridged};
pub use replayed::{Export, Replayed, ReplayedError};
pub(crate) use temp_file::TempFile;
pub use temp_file::remove_stale_temp_files;
pub use write::{SnapshotMetadata, WriteError, write, write_sized};

use e2d_core::base::id::SnapshotId;

/// A stored snapshot, identified by its parsed manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredSnapshot {
    /// The SHA-256 of the manifest's stored bytes.
    pub id: SnapshotId,
    pub manifest: Manifest,
}

impl StoredSnapshot {
    /// Returns the name that the snapshot's object keys derive from.
    #[must_use]
    pub fn name(&self) -> SnapshotName {
        self.manifest.name()
    }
}
