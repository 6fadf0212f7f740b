//! Validates a database and collects its metadata in one pass.

use super::latest::History;
use super::{Database, DatabaseError, record};
use crate::bolt::{Cursor, ReachedPages};
use crate::checksum::{Checksum, KeyIndex};
use e2d_core::base::id::{MemberId, Revision};
use e2d_core::state::auth::AuthState;
use prost::Message;
use serde::{Deserialize, Serialize};
use std::io::{Read, Seek};

/// Maximum size of an entry outside the keyspace. The largest are auth roles, which can list many keys.
const MAX_ENTRY_BYTES: u64 = 4 * 1024 * 1024;
/// Maximum number of members to parse. etcd recommends at most seven.
const MAX_MEMBERS: usize = 1000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Facts {
    /// The revision of the latest record, or of the latest compaction if that is higher.
    pub revision: Revision,
    /// The revision of the latest compaction, finished or only scheduled. 0 if there was none.
    pub compact_revision: Revision,
    /// The number of live keys.
    pub keys: u64,
    /// The number of MVCC records, including tombstones and superseded versions.
    pub changes: u64,
    /// The index of the last applied Raft entry. 0 if no server has used the database.
    pub raft_index: u64,
    /// The term of the last applied Raft entry. etcd 3.4 does not store it.
    pub raft_term: Option<u64>,
    /// Empty before etcd 3.5, which added the Raft configuration to the database.
    pub voters: Vec<MemberId>,
    /// Empty before etcd 3.5.
    pub learners: Vec<MemberId>,
    /// The version of the stored schema, such as `3.6.0` (since etcd 3.6).
    pub storage_version: Option<String>,
    /// The cluster's version, such as `3.5.0`.
    pub cluster_version: Option<String>,
    /// Sorted by ID.
    pub members: Vec<Member>,
    pub alarms: Vec<Alarm>,
    /// The number of leases.
    pub leases: u64,
    pub auth_enabled: bool,
    /// The revision of etcd's auth store (users and roles).
    pub auth_revision: u64,
    /// The database size, including free pages.
    pub size_bytes: u64,
    /// The database size, excluding free pages.
    pub in_use_bytes: u64,
}

/// An entry of the `members` bucket.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Member {
    #[serde(deserialize_with = "id")]
    pub id: MemberId,
    /// Empty until the member first starts.
    #[serde(default)]
    pub name: String,
    #[serde(rename = "peerURLs", default)]
    pub peer_urls: Vec<String>,
    /// Empty until the member first starts.
    #[serde(rename = "clientURLs", default)]
    pub client_urls: Vec<String>,
    #[serde(rename = "isLearner", default)]
    pub is_learner: bool,
}

fn id<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<MemberId, D::Error> {
    u64::deserialize(deserializer).map(MemberId)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Alarm {
    pub member: MemberId,
    pub kind: AlarmKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AlarmKind {
    /// NOSPACE: the database has reached its quota.
    NoSpace,
    /// CORRUPT: the members' data has diverged.
    Corrupt,
    /// An alarm type that this version does not know.
    Other(i32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    pub id: i64,
    /// The granted TTL, not the remaining one.
    pub ttl_seconds: i64,
}

impl Lease {
    /// Returns the lease's key and value in the `lease` bucket (etcd `lease/leasepb/lease.proto`), with its full TTL
    /// remaining.
    pub(crate) fn entry(&self) -> (Vec<u8>, Vec<u8>) {
        let entry = LeaseEntry { id: self.id, ttl: self.ttl_seconds, remaining_ttl: 0 };
        (self.id.to_be_bytes().to_vec(), entry.encode_to_vec())
    }
}

#[derive(Clone, PartialEq, Eq, Message)]
struct LeaseEntry {
    #[prost(int64, tag = "1")]
    id: i64,
    #[prost(int64, tag = "2")]
    ttl: i64,
    #[prost(int64, tag = "3")]
    remaining_ttl: i64,
}

#[derive(Clone, PartialEq, Eq, Message)]
struct AlarmEntry {
    #[prost(uint64, tag = "1")]
    member: u64,
    #[prost(int32, tag = "2")]
    alarm: i32,
}

#[derive(Deserialize)]
struct ConfState {
    #[serde(default)]
    voters: Vec<u64>,
    #[serde(default)]
    learners: Vec<u64>,
}

#[derive(Debug, Default)]
pub(super) struct Meta {
    raft_index: u64,
    raft_term: Option<u64>,
    voters: Vec<MemberId>,
    learners: Vec<MemberId>,
    storage_version: Option<String>,
    pub(super) compact_revision: Revision,
    pub(super) finished_compaction: Revision,
}

impl<R: Read + Seek> Database<R> {
    /// Returns all leases. Uses 16 bytes of memory for each.
    pub fn leases(&mut self) -> Result<Vec<Lease>, DatabaseError> {
        let mut leases = Vec::new();
        let mut reached = self.reached.clone();
        self.walk("lease", &mut reached, |key, value| {
            let id = i64::from_be_bytes(*key.first_chunk().ok_or("invalid lease ID")?);
            let LeaseEntry { ttl, .. } = LeaseEntry::decode(value).map_err(|error| error.to_string())?;
            leases.push(Lease { id, ttl_seconds: ttl });
            Ok(())
        })?;
        Ok(leases)
    }

    /// Returns the oldest and the newest readable revision.
    pub fn revisions(&mut self) -> Result<(Revision, Revision), DatabaseError> {
        let mut reached = self.reached.clone();
        let compacted = self.meta(&mut reached)?.compact_revision;
        let keyspace = self.keyspace.clone();
        let last = Cursor::last(&mut self.bolt, keyspace, &mut reached)?;
        let last = last.and_then(|key| record::Position::parse(&key)).map_or(Revision(1), |(last, _)| last.revision);
        Ok((compacted.max(Revision(1)), last.max(compacted).max(Revision(1))))
    }

    pub fn auth(&mut self) -> Result<AuthState, DatabaseError> {
        self.read_auth(&mut self.reached.clone())
    }

    fn read_auth(&mut self, reached: &mut ReachedPages) -> Result<AuthState, DatabaseError> {
        let mut auth = AuthState::default();
        self.walk("auth", reached, |key, value| {
            match key {
                b"authEnabled" => auth.enabled = value == [1],
                b"authRevision" => auth.revision = number(value)?,
                _ => {}
            }
            Ok(())
        })?;
        Ok(auth)
    }

    fn walk(
        &mut self,
        bucket: &'static str,
        reached: &mut ReachedPages,
        mut each: impl FnMut(&[u8], &[u8]) -> Result<(), String>,
    ) -> Result<(), DatabaseError> {
        let Some(root) = self.buckets.get(bucket.as_bytes()).cloned() else { return Ok(()) };
        let corrupt = |what| DatabaseError::Entry { bucket, what };
        let mut cursor = Cursor::new(root);
        let mut value = Vec::new();
        while cursor.advance(&mut self.bolt, reached)? {
            if cursor.is_bucket() {
                return Err(corrupt("unexpected nested bucket".to_owned()));
            }
            if cursor.is_abridged() {
                return Err(corrupt("unexpected record of the keyspace".to_owned()));
            }
            cursor.value(&mut self.bolt, MAX_ENTRY_BYTES, &mut value)?;
            each(cursor.key(), &value).map_err(corrupt)?;
        }
        Ok(())
    }

    /// Reads etcd's `meta` bucket: the raft position and membership, the storage version and the compaction revisions.
    /// A compaction that was scheduled but has not finished also counts for `compact_revision`. Marks the bucket's
    /// pages in `reached`.
    pub(super) fn meta(&mut self, reached: &mut ReachedPages) -> Result<Meta, DatabaseError> {
        let mut meta = Meta::default();
        self.walk("meta", reached, |key, value| {
            match key {
                b"consistent_index" => meta.raft_index = number(value)?,
                b"term" => meta.raft_term = Some(number(value)?),
                b"storageVersion" => meta.storage_version = Some(text(value)?),
                b"scheduledCompactRev" | b"finishedCompactRev" => {
                    let (position, _) = record::Position::parse(value).ok_or("invalid compaction revision")?;
                    meta.compact_revision = meta.compact_revision.max(position.revision);
                    if key == b"finishedCompactRev" {
                        meta.finished_compaction = position.revision;
                    }
                }
                b"confState" => {
                    let state: ConfState = json(value)?;
                    meta.voters = state.voters.into_iter().map(MemberId).collect();
                    meta.learners = state.learners.into_iter().map(MemberId).collect();
                }
                _ => {}
            }
            Ok(())
        })?;

        Ok(meta)
    }

    fn members(&mut self, reached: &mut ReachedPages) -> Result<Vec<Member>, DatabaseError> {
        let mut members = Vec::new();
        self.walk("members", reached, |key, value| {
            let member: Member = json(value)?;
            if members.len() == MAX_MEMBERS || text(key)?.parse() != Ok(member.id) {
                return Err("invalid member list".to_owned());
            }
            members.push(member);
            Ok(())
        })?;
        members.sort_by_key(|member| member.id);
        Ok(members)
    }

    pub(super) fn alarms(&mut self, reached: &mut ReachedPages) -> Result<Vec<Alarm>, DatabaseError> {
        let mut alarms = Vec::new();
        self.walk("alarm", reached, |key, _| {
            let entry = AlarmEntry::decode(key).map_err(|error| error.to_string())?;
            let kind = match entry.alarm {
                1 => AlarmKind::NoSpace,
                2 => AlarmKind::Corrupt,
                other => AlarmKind::Other(other),
            };
            if alarms.len() == 2 * MAX_MEMBERS {
                return Err("too many alarms".to_owned());
            }
            alarms.push(Alarm { member: MemberId(entry.member), kind });
            Ok(())
        })?;
        Ok(alarms)
    }
}

/// Walks the buckets of an etcd database to validate them, and returns a summary of its contents.
///
/// All walks mark their pages in one bitmap, `reached`. That detects a page that belongs to two buckets, and yields the
/// size in use.
pub(super) fn read<R: Read + Seek>(database: &mut Database<R>) -> Result<(Facts, Checksum), DatabaseError> {
    let mut reached = database.reached.clone();
    let meta = database.meta(&mut reached)?;
    let members = database.members(&mut reached)?;
    let alarms = database.alarms(&mut reached)?;

    let mut leases = 0;
    database.walk("lease", &mut reached, |_, _| {
        leases += 1;
        Ok(())
    })?;

    let auth = database.read_auth(&mut reached)?;

    let mut cluster_version = None;
    database.walk("cluster", &mut reached, |key, value| {
        if key == b"clusterVersion" {
            cluster_version = Some(text(value)?);
        }
        Ok(())
    })?;

    // These buckets are walked only to validate and count their pages.
    for bucket in ["members_removed", "authUsers", "authRoles"] {
        database.walk(bucket, &mut reached, |_, _| Ok(()))?;
    }

    let keyspace = keyspace(database, reached, Revision(i64::MAX))?;
    // Compaction can remove the newest record if it is a deletion, and an empty etcd is at revision 1.
    let revision = keyspace.last.max(meta.compact_revision).max(Revision(1));

    let page_bytes = u64::from(database.bolt.meta().page_size_bytes);
    let facts = Facts {
        revision,
        compact_revision: meta.compact_revision,
        keys: keyspace.index.key_count(),
        changes: keyspace.changes,
        raft_index: meta.raft_index,
        raft_term: meta.raft_term,
        voters: meta.voters,
        learners: meta.learners,
        storage_version: meta.storage_version,
        cluster_version,
        members,
        alarms,
        leases,
        auth_enabled: auth.enabled,
        auth_revision: auth.revision,
        size_bytes: database.size_bytes(),
        // bbolt's two meta pages belong to no bucket.
        in_use_bytes: (keyspace.reached.count() + 2) * page_bytes,
    };
    Ok((facts, keyspace.index.checksum()))
}

pub(super) struct Keyspace {
    last: Revision,
    changes: u64,
    pub(super) index: KeyIndex,
    reached: ReachedPages,
}

/// Scans the `key` bucket up to a revision, and indexes the keys that are live there.
pub(super) fn keyspace<R: Read + Seek>(
    database: &mut Database<R>,
    reached: ReachedPages,
    until: Revision,
) -> Result<Keyspace, DatabaseError> {
    let mut history = History::with_reached(database, until, reached);
    let (mut last, mut changes) = (Revision(0), 0);
    let mut index = KeyIndex::default();

    while let Some((position, deletion, head)) = history.next(database)? {
        last = position.revision;
        changes += 1;
        match head {
            Some(head) if deletion => index.delete(&head.key),
            Some(head) => index.put_hash(&head.key, history.hash()),
            None => {}
        }
    }
    Ok(Keyspace { last, changes, index, reached: history.into_reached() })
}

fn number(value: &[u8]) -> Result<u64, String> {
    value.try_into().map(u64::from_be_bytes).map_err(|_| "expected an 8-byte integer".to_owned())
}

fn text(value: &[u8]) -> Result<String, String> {
    std::str::from_utf8(value).map(str::to_owned).map_err(|error| error.to_string())
}

fn json<'a, T: Deserialize<'a>>(value: &'a [u8]) -> Result<T, String> {
    serde_json::from_slice(value).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    const DATABASES: [&[u8]; 4] = [
        include_bytes!("../../tests/data/etcd-3.4/snap.db"),
        include_bytes!("../../tests/data/etcd-3.6/snap.db"),
        include_bytes!("../../tests/data/etcd-3.6-raised/db"),
        include_bytes!("../../tests/data/old-etcdctl/snap.db"),
    ];

    /// A scan of etcd encodes the keys that a client sees again, and must get the checksum of the stored records.
    #[test]
    fn checksum_of_a_database_is_that_of_its_keys_at_each_revision() {
        for bytes in DATABASES {
            let mut database = Database::open(std::io::Cursor::new(bytes)).unwrap();
            let (oldest, newest) = database.revisions().unwrap();

            for revision in (oldest.0..=newest.0).rev().take(10).map(Revision) {
                let mut scanned = KeyIndex::default();
                for key_value in database.latest(Some(revision)).unwrap().map(Result::unwrap) {
                    scanned.put(&key_value.key, &key_value.encode_to_vec());
                }

                let indexed = database.index_at(revision).unwrap();
                assert_eq!(indexed.checksum(), scanned.checksum(), "revision {revision}");
                assert_eq!(indexed.key_count(), scanned.key_count(), "revision {revision}");
            }
        }
    }
}
