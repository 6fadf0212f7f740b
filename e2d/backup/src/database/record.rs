//! An MVCC record: one change to one key.
//!
//! The bbolt key is an 8-byte revision, `_`, an 8-byte sub-revision, and `t` for a tombstone. The value is etcd's
//! `mvccpb.KeyValue`; a tombstone's has only the key.

use super::DatabaseError;
use crate::checksum::KeyIndex;
use e2d_core::base::id::Revision;
use prost::Message as _;
use std::fmt;

/// A record's position in the MVCC history: its revision and sub-revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Position {
    pub revision: Revision,
    /// The sub-revision: the index of the change within its transaction, from 0.
    pub change: i64,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.revision, self.change)
    }
}

impl Position {
    /// Returns whether this is the next sub-revision after `before`, or the first change of the next revision.
    #[must_use]
    pub fn directly_follows(self, before: Self) -> bool {
        let same = self.revision == before.revision && before.change.checked_add(1) == Some(self.change);
        same || (before.revision.0.checked_add(1) == Some(self.revision.0) && self.change == 0)
    }

    /// Parses a bbolt key into its position and whether it marks a tombstone.
    pub(crate) fn parse(bytes: &[u8]) -> Option<(Self, bool)> {
        let (revision, rest) = bytes.split_first_chunk::<8>()?;
        let (change, rest) = rest.strip_prefix(b"_")?.split_first_chunk::<8>()?;
        let deletion = match rest {
            b"" => false,
            b"t" => true,
            _ => return None,
        };
        let position = Self { revision: Revision(i64::from_be_bytes(*revision)), change: i64::from_be_bytes(*change) };
        (position.revision.0 >= 0 && position.change >= 0).then_some((position, deletion))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    pub position: Position,
    /// Whether the record is a tombstone.
    pub deletion: bool,
    /// An encoded `mvccpb.KeyValue`. A tombstone's has only the key.
    pub value: Vec<u8>,
}

impl Record {
    /// Returns the record's bbolt key, which encodes its position.
    #[must_use]
    pub fn key(&self) -> Vec<u8> {
        let Position { revision, change } = self.position;
        let mark: &[u8] = if self.deletion { b"t" } else { b"" };
        [&revision.0.to_be_bytes(), b"_".as_slice(), &change.to_be_bytes(), mark].concat()
    }

    /// Validates the record, and returns the ID of the key's lease, or 0 if it has none.
    pub fn lease(&self) -> Result<i64, DatabaseError> {
        Ok(head(self.position, self.deletion, &self.value)?.map_or(0, |head| head.lease))
    }

    /// Validates the record, and applies it to an index of the keys before it.
    pub fn apply_to(&self, index: &mut KeyIndex) -> Result<(), DatabaseError> {
        match head(self.position, self.deletion, &self.value)? {
            Some(head) if self.deletion => index.delete(&head.key),
            Some(head) => index.put(&head.key, &self.value),
            None => {}
        }
        Ok(())
    }

    pub fn key_value(&self) -> Result<KeyValue, DatabaseError> {
        KeyValue::decode(&self.value[..])
            .map_err(|_| DatabaseError::Record { position: self.position, what: "invalid KeyValue message" })
    }

    /// Describes the record. Returns `None` for the marker of a revision bump, which changes no key.
    pub fn change(&self) -> Result<Option<Change>, DatabaseError> {
        let KeyValue { key, create_revision, version, value, lease, .. } = self.key_value()?;
        Ok((!key.is_empty()).then_some(Change {
            key,
            revision: self.position.revision.0,
            sub_revision: self.position.change,
            is_delete: self.deletion,
            create_revision,
            version,
            lease,
            value_bytes: value.len() as u64,
        }))
    }

    /// Like [`Self::change`], but validates the record, and copies its value only if its key is wanted.
    pub fn change_if(&self, is_wanted: impl FnOnce(&[u8]) -> bool) -> Result<Option<Change>, DatabaseError> {
        match head(self.position, self.deletion, &self.value)? {
            Some(head) if is_wanted(&head.key) => self.change(),
            _ => Ok(None),
        }
    }
}

/// A put or delete without its value. Changes sort by key, then in the order in which they were made.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, prost::Message)]
#[non_exhaustive]
pub struct Change {
    #[prost(bytes = "vec", tag = "1")]
    pub key: Vec<u8>,
    #[prost(int64, tag = "2")]
    pub revision: i64,
    #[prost(int64, tag = "3")]
    pub sub_revision: i64,
    /// If set, the following fields are 0.
    #[prost(bool, tag = "4")]
    pub is_delete: bool,
    #[prost(int64, tag = "5")]
    pub create_revision: i64,
    #[prost(int64, tag = "6")]
    pub version: i64,
    #[prost(int64, tag = "7")]
    pub lease: i64,
    #[prost(uint64, tag = "8")]
    pub value_bytes: u64,
}

/// A key and its value at some revision, as etcd's API shows them.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct KeyValue {
    /// The key; never empty for a client's key.
    #[prost(bytes = "vec", tag = "1")]
    pub key: Vec<u8>,
    #[prost(int64, tag = "2")]
    pub create_revision: i64,
    #[prost(int64, tag = "3")]
    pub mod_revision: i64,
    /// 1 when the key is created, and incremented by each put.
    #[prost(int64, tag = "4")]
    pub version: i64,
    #[prost(bytes = "vec", tag = "5")]
    pub value: Vec<u8>,
    /// The ID of the key's lease, or 0 if it has none.
    #[prost(int64, tag = "6")]
    pub lease: i64,
}

/// A [`KeyValue`] without its value, so that inspecting a record does not copy it.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(super) struct Head {
    #[prost(bytes = "vec", tag = "1")]
    pub(super) key: Vec<u8>,
    #[prost(int64, tag = "2")]
    pub(super) create_revision: i64,
    #[prost(int64, tag = "3")]
    pub(super) mod_revision: i64,
    #[prost(int64, tag = "4")]
    pub(super) version: i64,
    #[prost(int64, tag = "6")]
    pub(super) lease: i64,
}

/// Parses a record's metadata and checks that etcd could have written it.
///
/// Returns `None` for the marker that `etcdutl snapshot restore --bump-revision` leaves: a record with neither key nor
/// value, which only bumps the revision.
pub(super) fn head(position: Position, deletion: bool, value: &[u8]) -> Result<Option<Head>, DatabaseError> {
    let corrupt = |what| Err(DatabaseError::Record { position, what });
    if value.is_empty() && !deletion {
        return Ok(None);
    }
    let Ok(head) = Head::decode(value) else { return corrupt("invalid KeyValue message") };
    if head.key.is_empty() {
        return corrupt("empty key");
    }
    if !deletion {
        if head.mod_revision != position.revision.0 {
            return corrupt("mod_revision does not match the revision key");
        }
        if head.create_revision > head.mod_revision || head.version < 1 {
            return corrupt("invalid create_revision or version");
        }
    }
    Ok(Some(head))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn revision_keys_are_parsed_strictly() {
        let key = |tail: &[u8]| [&5_i64.to_be_bytes()[..], b"_", &2_i64.to_be_bytes()[..], tail].concat();
        let position = Position { revision: Revision(5), change: 2 };
        assert_eq!(Position::parse(&key(b"")), Some((position, false)));
        assert_eq!(Position::parse(&key(b"t")), Some((position, true)));
        assert_eq!(position.to_string(), "5.2");
        let record = |deletion| Record { position, deletion, value: vec![] }.key();
        assert_eq!((record(false), record(true)), (key(b""), key(b"t")));
        for wrong in [key(b"x"), key(b"tt"), key(b"")[1..].to_vec(), vec![], [0xff; 17].to_vec()] {
            assert_eq!(Position::parse(&wrong), None, "{wrong:?}");
        }
    }

    #[test]
    fn only_a_record_of_a_wanted_key_is_described() {
        let position = Position { revision: Revision(5), change: 0 };
        let put =
            KeyValue { key: b"k".into(), create_revision: 4, mod_revision: 5, version: 2, value: vec![7; 9], lease: 3 };
        let tombstone = KeyValue { key: b"k".into(), ..KeyValue::default() };

        for (deletion, key_value) in [(false, put), (true, tombstone)] {
            let record = Record { position, deletion, value: key_value.encode_to_vec() };
            let change = record.change().unwrap().unwrap();

            assert_eq!(record.change_if(|key| key == b"k").unwrap(), Some(change));
            assert_eq!(record.change_if(|key| key == b"other").unwrap(), None);
        }
    }

    #[test]
    fn inconsistent_record_is_rejected() {
        let position = Position { revision: Revision(5), change: 0 };
        let good =
            KeyValue { key: b"k".into(), create_revision: 4, mod_revision: 5, version: 2, ..KeyValue::default() };
        let read = |kv: &KeyValue| head(position, false, &kv.encode_to_vec());
        assert_eq!(read(&good).unwrap().unwrap().key, b"k");
        for wrong in [
            KeyValue { key: vec![], ..good.clone() },
            KeyValue { mod_revision: 6, ..good.clone() },
            KeyValue { create_revision: 6, ..good.clone() },
            KeyValue { version: 0, ..good },
        ] {
            assert!(read(&wrong).is_err(), "{wrong:?}");
        }
        assert_eq!(head(position, false, b"").unwrap(), None);
        assert!(head(position, true, b"").is_err());
        assert!(head(position, false, b"\xff\xff").is_err());
    }
}
