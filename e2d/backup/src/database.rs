//! Reads etcd's schema from a bbolt file: revisions, keys, leases, members and raft position.
//!
//! No server may have the file open: it is a snapshot, a decoded backup or a stopped member's `member/snap/db`.
//! [`Database::facts`] reads every page and record once and fails on the first invalid one, which is the check that
//! S15 requires. [`Database::latest`] returns the keys as a client would see them at a revision.
//!
//! The WAL is not read; a stopped member may have up to 10,000 more entries there. Sources: etcd
//! `server/storage/schema`, `server/storage/mvcc/{revision,kvstore}.go`.

mod abridged;
mod facts;
mod latest;
mod record;
mod repair;
mod since;
mod skeleton;

pub(crate) use abridged::abridger;
pub use facts::{Alarm, AlarmKind, Facts, Lease, Member};
pub use latest::Latest;
pub use record::{Change, KeyValue, Position, Record};
pub use since::Since;

use crate::bolt::{Bolt, BoltError, Bucket, ReachedPages};
use crate::checksum::{Checksum, KeyIndex};
use e2d_core::base::id::Revision;
use std::collections::BTreeMap;
use std::io::{Read, Seek};

/// Maximum size of a record's value. etcd limits requests to 1.5 MiB by default, and warns above 10 MiB. A larger value
/// could not be stored in a delta either.
pub const MAX_VALUE_BYTES: u64 = 64 * 1024 * 1024;

#[derive(Debug, thiserror::Error)]
pub enum DatabaseError {
    #[error("cannot read the etcd database")]
    Bolt(#[from] BoltError),
    #[error("not an etcd database: bucket {0:?} is missing")]
    NotEtcd(&'static str),
    #[error("corrupt record {position}: {what}")]
    Record {
        position: Position,
        /// The etcd invariant that the record violates.
        what: &'static str,
    },
    /// An entry other than an MVCC record is corrupt.
    #[error("corrupt entry in bucket {bucket:?}: {what}")]
    Entry { bucket: &'static str, what: String },
    /// The requested revision is compacted or in the future.
    #[error("revision {asked} is outside the database's range of {oldest} to {newest}")]
    NotHeld { asked: Revision, oldest: Revision, newest: Revision },
}

#[derive(Debug)]
pub struct Database<R> {
    bolt: Bolt<R>,
    keyspace: Bucket,
    buckets: BTreeMap<Vec<u8>, Bucket>,
    /// The pages of the top-level bucket list.
    reached: ReachedPages,
}

impl<R: Read + Seek> Database<R> {
    /// Opens a database, with or without a snapshot's SHA-256 trailer. The trailer is not checked here: see
    /// [`crate::snapshot`].
    pub fn open(file: R) -> Result<Self, DatabaseError> {
        Self::of_bolt(Bolt::open(file)?)
    }

    fn of_bolt(mut bolt: Bolt<R>) -> Result<Self, DatabaseError> {
        let mut reached = ReachedPages::new(bolt.meta());
        let buckets = bolt.buckets(&mut reached)?;
        let keyspace = buckets.get(b"key".as_slice()).cloned().ok_or(DatabaseError::NotEtcd("key"))?;
        if !buckets.contains_key(b"meta".as_slice()) {
            return Err(DatabaseError::NotEtcd("meta"));
        }
        Ok(Self { bolt, keyspace, buckets, reached })
    }

    /// Returns the underlying bbolt file, for appending to it.
    pub(crate) fn into_bolt(self) -> Bolt<R> {
        self.bolt
    }

    /// Validates the whole database and returns its metadata.
    ///
    /// Fails on a page that is out of bounds, referenced twice or unsorted, and on a record or entry that etcd could
    /// not have written.
    pub fn facts(&mut self) -> Result<Facts, DatabaseError> {
        Ok(self.facts_and_checksum()?.0)
    }

    /// Like [`Self::facts`], with the checksum of the keys at the latest revision.
    pub fn facts_and_checksum(&mut self) -> Result<(Facts, Checksum), DatabaseError> {
        facts::read(self)
    }

    /// Indexes the live keys at a revision, which gives their checksum.
    pub fn index_at(&mut self, revision: Revision) -> Result<KeyIndex, DatabaseError> {
        let (oldest, newest) = self.revisions()?;
        if !(oldest..=newest).contains(&revision) {
            return Err(DatabaseError::NotHeld { asked: revision, oldest, newest });
        }

        let reached = self.reached.clone();
        Ok(facts::keyspace(self, reached, revision)?.index)
    }

    /// Iterates over the records at or after a revision. Records removed by compaction are missing.
    pub fn since(&mut self, from: Revision) -> Result<Since<'_, R>, DatabaseError> {
        since::open(self, &from.0.to_be_bytes())
    }

    /// Reads the value that a put in this database wrote.
    pub fn value(&mut self, change: &Change) -> Result<Vec<u8>, DatabaseError> {
        let position = Position { revision: Revision(change.revision), change: change.sub_revision };
        let key = Record { position, deletion: false, value: Vec::new() }.key();
        let record = since::open(self, &key)?.next().transpose()?.filter(|record| record.position == position);
        Ok(record.ok_or(DatabaseError::Record { position, what: "the record is missing" })?.key_value()?.value)
    }

    /// Iterates over the live keys at a revision, or at the latest one, in no particular order.
    ///
    /// Uses at most 30 MB of memory regardless of the database size, and makes several passes if that is not enough.
    pub fn latest(&mut self, at: Option<Revision>) -> Result<Latest<'_, R>, DatabaseError> {
        latest::open(self, at)
    }
}
