//! Deltas (incremental backups) in a backup store. Storage paths and some field names call them segments.
//!
//! A delta holds a few revisions in etcd's database record format. Deltas form a gapless chain after a snapshot, which
//! allows a point-in-time restore to any revision up to the last one recorded. `docs/reference/backup-format.md` has the
//! format. Names alone determine how far a chain reaches. Each etcd cluster has its own prefix, so chains never mix,
//! and each delta states the [checksum](crate::checksum) of etcd's keys before and after each of its revisions.
//!
//! * [`Writer`] writes deltas and [`read`] reads one.
//! * [`DeltaReader`] and [`SummaryReader`] read many, from a [`Pack`] where possible.
//! * [`Chain`] computes how far they reach.
//! * [`replay()`] applies them to a snapshot's database.
//! * [`KeyLookup`] reads one key from a snapshot and its deltas.
//! * [`compare()`] checks that a database has the same history.

mod chain;
mod compare;
mod content;
mod lookup;
mod name;
mod pack;
mod reader;
mod recent;
mod replay;
mod revision_digest;
mod write;

pub use chain::Chain;
pub use compare::{Compared, compare};
pub(crate) use content::download_checked;
pub use content::{DeltaError, read};
pub use lookup::KeyLookup;
pub use name::{DeltaName, Stream, all_deltas, key_locations, list, list_between, list_usable};
pub(crate) use name::{Listing, list_versions};
pub(crate) use pack::list_packs;
pub use pack::{Pack, Packs, Summary};
pub(crate) use reader::Prefetch;
pub use reader::{DeltaReader, SummaryReader};
pub use recent::RecentDeltas;
pub use replay::{ReplayError, replay, replay_into, replay_using_reserve, replay_with_low_memory};
pub use revision_digest::{ChainEnd, RevisionDigest, find_chain_end, find_overtaken_end};
pub use write::{EncodedDelta, WriteError, Writer};

use crate::checksum::{Checksum, KeyIndex};
use crate::database::{DatabaseError, Lease, Record};
use e2d_core::base::id::{Digest, Revision};

/// The key prefix of all deltas.
pub const PREFIX: &str = "segments/";
/// Maximum uncompressed size of a delta. etcd advises against transactions over 10 MiB.
pub const MAX_BYTES: usize = 128 * 1024 * 1024;

/// The changes of a range of consecutive revisions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delta {
    /// The revision just before the delta's first.
    pub follows: Revision,
    /// The digest of the puts at revision `follows`: see [`RevisionDigest`].
    pub joint: Digest,
    /// The leases that the delta's keys are attached to.
    pub leases: Vec<Lease>,
    /// The changes, in order. Never empty.
    pub records: Vec<Record>,
}

impl Delta {
    #[must_use]
    pub fn last(&self) -> Revision {
        self.records.last().map_or(self.follows, |record| record.position.revision)
    }
}

/// A delta, and the checksums of etcd's keys that its writer has stated.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CheckedDelta {
    pub(crate) delta: Delta,
    /// One for each revision from `follows` to the last. Empty if an older release wrote the delta.
    pub(crate) checksums: Vec<Checksum>,
}

impl CheckedDelta {
    #[must_use]
    pub fn new(delta: Delta, checksums: Vec<Checksum>) -> Self {
        Self { delta, checksums }
    }

    /// Computes a delta's checksums from an index of the keys before it, and applies the delta to that index.
    pub fn applied_to(index: &mut KeyIndex, delta: Delta) -> Result<Self, DatabaseError> {
        let mut checksums = vec![index.checksum()];
        for revision in delta.records.chunk_by(|a, b| a.position.revision == b.position.revision) {
            revision.iter().try_for_each(|record| record.apply_to(index))?;
            checksums.push(index.checksum());
        }
        Ok(Self { delta, checksums })
    }

    #[must_use]
    pub(crate) fn checksum_at(&self, revision: Revision) -> Option<Checksum> {
        let index = usize::try_from(revision.0.checked_sub(self.delta.follows.0)?).ok()?;
        self.checksums.get(index).copied()
    }
}

impl From<Delta> for CheckedDelta {
    fn from(delta: Delta) -> Self {
        Self::new(delta, Vec::new())
    }
}
