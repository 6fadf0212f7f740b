//! Finds the latest version of each key in bounded memory.
//!
//! Records are in revision order, so the latest version is known only at the end. For each key, the scan keeps a
//! randomly keyed 128-bit fingerprint and the position of its latest record. If that exceeds the memory limit, keys
//! are partitioned by fingerprint and each partition gets its own pass.

use super::abridged;
use super::record::{self, Position};
use super::{Database, DatabaseError, KeyValue, MAX_VALUE_BYTES};
use crate::bolt::{Cursor, ReachedPages};
use crate::checksum::hash_record;
use e2d_core::base::id::Revision;
use prost::Message as _;
use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::io::{Read, Seek};

/// Maximum keys tracked at once. It is just below the count at which the map would grow beyond 9 MB.
const MAX_TRACKED: usize = 229_000;

type Fingerprint = (u64, u64);

/// The keys whose fingerprint modulo `of` is `index`.
#[derive(Clone, Copy, Debug)]
struct Partition {
    index: u64,
    of: u64,
}

/// Tracks the latest record of each live key in one partition.
#[derive(Debug)]
struct Tracker {
    /// Randomly keyed, so that fingerprint collisions cannot be crafted.
    hashers: (RandomState, RandomState),
    partition: Partition,
    limit: usize,
    newest: HashMap<Fingerprint, Position>,
}

impl Tracker {
    /// Creates a tracker whose single partition covers all keys.
    fn new() -> Self {
        Self::with_limit(MAX_TRACKED)
    }

    fn with_limit(limit: usize) -> Self {
        // Preallocate, because resizing temporarily takes 50% more memory.
        let newest = HashMap::with_capacity(limit + 1);
        Self { hashers: Default::default(), partition: Partition { index: 0, of: 1 }, limit, newest }
    }

    fn fingerprint(&self, key: &[u8]) -> Fingerprint {
        (self.hashers.0.hash_one(key), self.hashers.1.hash_one(key))
    }

    /// Adds the next record, in revision order.
    fn add(&mut self, key: &[u8], position: Position, deletion: bool) {
        let fingerprint = self.fingerprint(key);
        if fingerprint.0 % self.partition.of != self.partition.index {
            return;
        }
        if deletion {
            self.newest.remove(&fingerprint);
        } else {
            self.newest.insert(fingerprint, position);
        }
    }

    /// Returns whether the number of keys exceeds the memory limit.
    fn is_full(&self) -> bool {
        self.newest.len() > self.limit
    }

    fn is_newest(&self, key: &[u8], position: Position) -> bool {
        self.newest.get(&self.fingerprint(key)) == Some(&position)
    }

    /// Scans the history for one partition. Only partition 0 stops early when it exceeds the limit, since the others
    /// have about as many keys.
    fn fill<R: Read + Seek>(
        &mut self,
        database: &mut Database<R>,
        until: Revision,
        partition: Partition,
    ) -> Result<(), DatabaseError> {
        self.partition = partition;
        self.newest.clear();
        let mut history = History::new(database, until);
        while let Some((position, deletion, head)) = history.next(database)? {
            if let Some(head) = head {
                self.add(&head.key, position, deletion);
            }
            if partition.index == 0 && self.is_full() {
                break;
            }
        }
        Ok(())
    }

    /// Doubles the number of partitions until the first fits in memory, and loads it.
    fn fill_first<R: Read + Seek>(&mut self, database: &mut Database<R>, until: Revision) -> Result<(), DatabaseError> {
        let mut of = 1;
        loop {
            self.fill(database, until, Partition { index: 0, of })?;
            if !self.is_full() {
                return Ok(());
            }
            of *= 2;
        }
    }

    /// Loads the next partition. Returns `false` after the last.
    fn fill_next<R: Read + Seek>(
        &mut self,
        database: &mut Database<R>,
        until: Revision,
    ) -> Result<bool, DatabaseError> {
        let part = Partition { index: self.partition.index + 1, of: self.partition.of };
        if part.index == part.of {
            return Ok(false);
        }
        self.fill(database, until, part).map(|()| true)
    }
}

/// Scans the keyspace's records in order, up to and including a revision.
pub(super) struct History {
    cursor: Cursor,
    reached: ReachedPages,
    until: Revision,
    value: Vec<u8>,
}

impl History {
    fn new<R: Read + Seek>(database: &Database<R>, until: Revision) -> Self {
        Self::with_reached(database, until, database.reached.clone())
    }

    /// Creates a scan that marks the pages it reads in `reached`.
    pub(super) fn with_reached<R: Read + Seek>(database: &Database<R>, until: Revision, reached: ReachedPages) -> Self {
        Self { cursor: Cursor::new(database.keyspace.clone()), reached, until, value: Vec::new() }
    }

    /// Returns the next record's position, whether it is a tombstone, and its metadata. A revision bump marker has no
    /// metadata.
    pub(super) fn next<R: Read + Seek>(
        &mut self,
        database: &mut Database<R>,
    ) -> Result<Option<(Position, bool, Option<record::Head>)>, DatabaseError> {
        if !self.cursor.advance(&mut database.bolt, &mut self.reached)? {
            return Ok(None);
        }
        let Some((position, deletion)) = Position::parse(self.cursor.key()).filter(|_| !self.cursor.is_bucket()) else {
            return Err(DatabaseError::Entry { bucket: "key", what: "invalid revision key".to_owned() });
        };
        if position.revision > self.until {
            return Ok(None);
        }
        self.cursor.value(&mut database.bolt, MAX_VALUE_BYTES, &mut self.value)?;
        Ok(Some((position, deletion, record::head(position, deletion, &self.value)?)))
    }

    /// Returns what the last record, a put, adds to the checksum.
    pub(super) fn hash(&self) -> u64 {
        if self.cursor.is_abridged() { abridged::hash_in(&self.value) } else { hash_record(&self.value) }
    }

    pub(super) fn into_reached(self) -> ReachedPages {
        self.reached
    }
}

/// An iterator over the live keys at one revision. See [`Database::latest`]. It ends after the first error.
pub struct Latest<'a, R> {
    database: &'a mut Database<R>,
    at: Revision,
    tracker: Tracker,
    /// `None` once the iterator has ended.
    history: Option<History>,
}

pub(super) fn open<R: Read + Seek>(
    database: &mut Database<R>,
    at: Option<Revision>,
) -> Result<Latest<'_, R>, DatabaseError> {
    open_with(Tracker::new(), database, at)
}

fn open_with<R: Read + Seek>(
    mut tracker: Tracker,
    database: &mut Database<R>,
    at: Option<Revision>,
) -> Result<Latest<'_, R>, DatabaseError> {
    let (oldest, newest) = database.revisions()?;
    let at = at.unwrap_or(newest);
    if at < oldest || at > newest {
        return Err(DatabaseError::NotHeld { asked: at, oldest, newest });
    }
    tracker.fill_first(database, at)?;
    let history = Some(History::new(database, at));
    Ok(Latest { database, at, tracker, history })
}

impl<R: Read + Seek> Latest<'_, R> {
    fn step(&mut self) -> Result<Option<KeyValue>, DatabaseError> {
        loop {
            let Some(history) = &mut self.history else { return Ok(None) };
            match history.next(self.database)? {
                Some((position, false, Some(head))) if self.tracker.is_newest(&head.key, position) => {
                    let corrupt = |_| DatabaseError::Record { position, what: "invalid KeyValue message" };
                    return KeyValue::decode(history.value.as_slice()).map(Some).map_err(corrupt);
                }
                Some(_) => {}
                None if self.tracker.fill_next(self.database, self.at)? => {
                    self.history = Some(History::new(self.database, self.at));
                }
                None => return Ok(None),
            }
        }
    }
}

impl<R: Read + Seek> Iterator for Latest<'_, R> {
    type Item = Result<KeyValue, DatabaseError>;

    fn next(&mut self) -> Option<Self::Item> {
        let step = self.step();
        if !matches!(step, Ok(Some(_))) {
            self.history = None;
        }
        step.transpose()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// Keys that exceed the memory limit are read in partitions, without losing or duplicating any.
    #[test]
    fn partitioned_scan_returns_the_same_keys() {
        let bytes: &[u8] = include_bytes!("../../tests/data/etcd-3.6/snap.db");
        let mut database = Database::open(std::io::Cursor::new(bytes)).unwrap();
        let facts = database.facts().unwrap();
        let at_once: BTreeSet<Vec<u8>> = database.latest(None).unwrap().map(|kv| kv.unwrap().key).collect();
        assert_eq!((facts.keys, at_once.len()), (135, 135));
        for limit in [134, 50, 7, 1] {
            let latest = open_with(Tracker::with_limit(limit), &mut database, None).unwrap();
            let keys: Vec<Vec<u8>> = latest.map(|kv| kv.unwrap().key).collect();
            assert_eq!(keys.len(), 135, "limit {limit}");
            assert_eq!(keys.into_iter().collect::<BTreeSet<_>>(), at_once, "limit {limit}");
        }
    }
}
