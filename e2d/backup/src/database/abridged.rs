//! Reads a streamed database from a copy in which the records have a hash instead of their value.
//!
//! Each record is checked before it is abridged, and the copy is then read by the code that reads a whole database.

use super::record::{self, Position};
use super::{Database, DatabaseError};
use crate::bolt::{Abridged, Abridger, Fate};
use crate::checksum::hash_record;
use prost::Message as _;
use std::io::{Read, Seek, Write};

/// The protobuf tag of 64 bits in field 5, which is a `KeyValue`'s value. A [`record::Head`] skips that field.
const HASH_TAG: u8 = 5 << 3 | 1;

/// Returns a sink for a database that writes its abridged copy. `keeps_value` selects the records that stay as they are,
/// by their position and etcd key.
pub(crate) fn abridger<W: Write>(
    copy: W,
    keeps_value: impl Fn(Position, &[u8]) -> bool,
) -> Abridger<W, impl Fn(&[u8], &[u8]) -> Fate> {
    Abridger::new(copy, move |key: &[u8], value: &[u8]| abridge_record(key, value, &keeps_value))
}

fn abridge_record(key: &[u8], value: &[u8], keeps_value: impl Fn(Position, &[u8]) -> bool) -> Fate {
    let Some((position, deletion)) = Position::parse(key) else { return Fate::Keep };

    match record::head(position, deletion, value) {
        Ok(Some(head)) if keeps_value(position, &head.key) => Fate::Keep,
        Ok(Some(head)) => {
            let mut replacement = head.encode_to_vec();
            replacement.push(HASH_TAG);
            replacement.extend(hash_record(value).to_le_bytes());
            Fate::Replace(replacement)
        }
        Ok(None) => Fate::Replace(Vec::new()),
        Err(_) => Fate::Omit,
    }
}

/// Returns the hash of the record that was replaced with this one.
pub(super) fn hash_in(replacement: &[u8]) -> u64 {
    replacement.last_chunk().copied().map_or(0, u64::from_le_bytes)
}

impl Abridged {
    /// Opens the copy. It has the original's facts, checksum and keys, but only the values that were kept. No error in
    /// reading it proves that the original is invalid.
    pub(crate) fn database<R: Read + Seek>(self, copy: R) -> Result<Database<R>, DatabaseError> {
        Database::of_bolt(self.open(copy))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bolt::Extension;
    use crate::checksum::Checksum;
    use crate::database::{Facts, KeyValue, Record};
    use e2d_core::base::id::Revision;
    use proptest::prelude::*;
    use std::io::Cursor;
    use std::sync::LazyLock;

    const PAGE_BYTES: usize = 4096;
    const WRITTEN_BY_ETCD: [&[u8]; 4] = [
        include_bytes!("../../tests/data/etcd-3.4/snap.db"),
        include_bytes!("../../tests/data/etcd-3.6/snap.db"),
        include_bytes!("../../tests/data/etcd-3.6-raised/db"),
        include_bytes!("../../tests/data/old-etcdctl/snap.db"),
    ];

    /// Has overflow pages, and free pages from before its last transaction.
    static WITH_LARGE_VALUES: LazyLock<Vec<u8>> =
        LazyLock::new(|| extended((0..40).map(|number| vec![number; 500 * usize::from(number)])));

    /// Returns a database of etcd with a further put for each value.
    fn extended(values: impl Iterator<Item = Vec<u8>>) -> Vec<u8> {
        let mut database = Database::open(Cursor::new(WRITTEN_BY_ETCD[2].to_vec())).unwrap();
        let (_, newest) = database.revisions().unwrap();
        let mut file = Extension::new(database.into_bolt()).unwrap();
        let mut keyspace = file.begin_append(b"key").unwrap();

        for (value, revision) in values.zip(newest.0 + 1..) {
            let key = format!("large/{}", revision % 30).into_bytes();
            let put = KeyValue { key, create_revision: 2, mod_revision: revision, version: 1, value, lease: 0 };
            let position = Position { revision: Revision(revision), change: 0 };
            let record = Record { position, deletion: false, value: put.encode_to_vec() };
            file.push(&mut keyspace, &record.key(), &record.value).unwrap();
        }

        file.attach(b"key", keyspace).unwrap();
        file.finish().unwrap().into_inner()
    }

    fn databases() -> Vec<&'static [u8]> {
        WRITTEN_BY_ETCD.into_iter().chain([WITH_LARGE_VALUES.as_slice()]).collect()
    }

    fn read_whole(bytes: &[u8]) -> Option<(Facts, Checksum)> {
        Database::open(Cursor::new(bytes)).ok()?.facts_and_checksum().ok()
    }

    /// Returns the copy, and what is read from it.
    fn read_abridged(bytes: &[u8], chunk_bytes: usize) -> (Vec<u8>, Option<(Facts, Checksum)>) {
        let mut copy = Vec::new();
        let mut sink = abridger(&mut copy, |_, _| false);
        let written = bytes.chunks(chunk_bytes).try_for_each(|chunk| sink.write_all(chunk));
        let abridged = written.and_then(|()| sink.finish()).ok();
        drop(sink);

        let database = abridged.and_then(|abridged| abridged.database(Cursor::new(&copy)).ok());
        let found = database.and_then(|mut database| database.facts_and_checksum().ok());
        (copy, found)
    }

    #[test]
    fn an_abridged_copy_has_the_facts_and_checksum_of_the_database() {
        for bytes in databases() {
            let whole = read_whole(bytes).unwrap();

            for chunk_bytes in [1000, PAGE_BYTES, 128 << 10, usize::MAX] {
                assert_eq!(read_abridged(bytes, chunk_bytes).1.as_ref(), Some(&whole), "chunks of {chunk_bytes} bytes");
            }
        }
    }

    #[test]
    fn values_of_5_kb_are_abridged_to_less_than_a_twentieth() {
        let bytes = extended(std::iter::repeat_n(vec![7; 5000], 2000));

        let (copy, found) = read_abridged(&bytes, 128 << 10);

        assert_eq!(found, Some(read_whole(&bytes).unwrap()));
        assert!(copy.len() < bytes.len() / 20, "{} of {} bytes", copy.len(), bytes.len());
    }

    #[test]
    fn a_page_that_is_too_large_to_buffer_is_left_to_a_whole_copy() {
        let bytes = extended([vec![7; 17 << 20]].into_iter());
        let mut sink = abridger(std::io::sink(), |_, _| false);

        sink.write_all(&bytes).unwrap_err();

        assert!(sink.has_given_up());
    }

    /// Most of a page is values, and the structure is at its start.
    fn offset_in_page() -> impl Strategy<Value = usize> {
        prop_oneof![0..16_usize, 16..80_usize, 0..PAGE_BYTES]
    }

    #[derive(Clone, Debug)]
    enum Damage {
        Byte {
            page: prop::sample::Index,
            offset: usize,
            value: u8,
        },
        /// One page's content under another's ID, as after a lost or misdirected write.
        Page {
            from: prop::sample::Index,
            to: prop::sample::Index,
        },
        Truncation(prop::sample::Index),
    }

    fn damage() -> impl Strategy<Value = Damage> {
        let index = any::<prop::sample::Index>;
        let value = prop_oneof![0..4_u8, any::<u8>()];
        prop_oneof![
            12 => (index(), offset_in_page(), value).prop_map(|(page, offset, value)| Damage::Byte { page, offset, value }),
            4 => (index(), index()).prop_map(|(from, to)| Damage::Page { from, to }),
            1 => index().prop_map(Damage::Truncation),
        ]
    }

    impl Damage {
        fn apply(&self, bytes: &mut Vec<u8>) {
            let pages = bytes.len() / PAGE_BYTES;
            let start = |page: &prop::sample::Index| page.index(pages) * PAGE_BYTES;

            match self {
                Self::Byte { page, offset, value } => bytes[start(page) + offset] = *value,
                Self::Page { from, to } => bytes.copy_within(start(from) + 8..start(from) + PAGE_BYTES, start(to) + 8),
                Self::Truncation(page) => bytes.truncate(start(page) + PAGE_BYTES),
            }
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 1000, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

        /// S15
        #[test]
        fn an_abridged_copy_accepts_only_what_the_whole_database_yields(
            database in 0..databases().len(),
            damages in prop::collection::vec(damage(), 1..4),
        ) {
            let mut bytes = databases()[database].to_vec();
            for damage in &damages {
                damage.apply(&mut bytes);
            }

            if let (_, Some(found)) = read_abridged(&bytes, 128 << 10) {
                prop_assert_eq!(Some(found), read_whole(&bytes));
            }
        }
    }
}
