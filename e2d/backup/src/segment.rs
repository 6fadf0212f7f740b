//! Deltas (incremental backups) in a backup store. Storage paths and the API call them segments.
//!
//! A delta holds a few revisions in etcd's database record format. Deltas form a gapless chain after a snapshot,
//! which allows a point-in-time restore to any revision up to the last one recorded. See `docs/design/adr/0011-deltas.md`
//! for the format. Names alone determine how far a chain reaches. Each etcd cluster has its own prefix, so chains
//! never mix, and each delta identifies the history it continues by a digest.
//!
//! * [`Writer`] writes deltas and [`read`] reads one.
//! * [`Chain`] computes how far they reach.
//! * [`replay()`] applies them to a snapshot's database.
//! * [`compare()`] checks that a database has the same history.

mod chain;
mod compare;
mod content;
mod joint;
mod name;
mod replay;
mod write;

pub use chain::Chain;
pub use compare::{Compared, compare};
pub use content::{SegmentError, read};
pub use joint::{End, Joint, end};
pub use name::{SegmentName, Stream, all_segments, key_places, list, usable};
pub use replay::{ReplayError, replay};
pub use write::{Packed, WriteError, Writer};

use crate::database::{Lease, Record};
use e2d_core::id::{Digest, Revision};

/// The folder of all segments, with its slash.
pub const FOLDER: &str = "segments/";
/// The most bytes that a segment holds before it is compressed. etcd itself advises against transactions of more than 10 MiB.
pub const MAX_BYTES: usize = 128 * 1024 * 1024;

/// The changes of some revisions that follow one another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Segment {
    /// The revision before the first.
    pub follows: Revision,
    /// What that revision put: see [`Joint`].
    pub joint: Digest,
    /// The leases that keys in it are bound to.
    pub leases: Vec<Lease>,
    /// The changes, in order. There is at least one.
    pub records: Vec<Record>,
}

impl Segment {
    /// The last revision in it.
    #[must_use]
    pub fn last(&self) -> Revision {
        self.records.last().map_or(self.follows, |record| record.position.revision)
    }
}
