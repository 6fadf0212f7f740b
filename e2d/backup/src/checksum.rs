//! The checksum of etcd's keys at one revision, which a snapshot, a chain of deltas and a live etcd all yield.
//!
//! It is the wrapping sum of a hash of each live key's record, so it depends neither on the order in which the keys are
//! read, nor on compactions or the boundaries of deltas. It detects accidents, not forgery. See
//! `docs/design/adr/0035-checksums-and-branches.md`.

pub use e2d_core::state::checksum::Checksum;
use twox_hash::{XxHash3_64, XxHash3_128};

/// Keeps the sorted lists short enough to insert into: 2,500 entries each with ten million keys.
const SHARDS: usize = 4096;

/// The hash of each live key's record, from which the checksum follows after each change. It takes about 18 bytes a key.
#[derive(Debug)]
pub struct KeyIndex {
    /// Random, so that no client can choose keys whose fingerprints collide.
    seed: u64,
    /// Each is sorted by fingerprint. A hash table would take up to twice the memory.
    shards: Vec<Vec<Entry>>,
    sum: u64,
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    fingerprint: u64,
    hash: u64,
}

pub(crate) fn hash_record(record: &[u8]) -> u64 {
    XxHash3_64::oneshot(record)
}

impl Default for KeyIndex {
    fn default() -> Self {
        Self { seed: rand::random(), shards: vec![Vec::new(); SHARDS], sum: 0 }
    }
}

impl KeyIndex {
    #[must_use]
    pub fn checksum(&self) -> Checksum {
        Checksum(self.sum)
    }

    #[must_use]
    pub(crate) fn key_count(&self) -> u64 {
        self.shards.iter().map(|shard| shard.len() as u64).sum()
    }

    /// Adds or replaces a key. `record` is its encoded `mvccpb.KeyValue`.
    pub fn put(&mut self, key: &[u8], record: &[u8]) {
        self.put_hash(key, hash_record(record));
    }

    /// Like [`Self::put`], with the result of [`hash_record`].
    pub(crate) fn put_hash(&mut self, key: &[u8], hash: u64) {
        let (shard, fingerprint) = self.locate(key);

        let replaced = match shard.binary_search_by_key(&fingerprint, |entry| entry.fingerprint) {
            Ok(position) => std::mem::replace(&mut shard[position].hash, hash),
            Err(position) => {
                // The default growth would leave up to half of the memory unused.
                if shard.len() == shard.capacity() {
                    shard.reserve_exact(shard.len() / 8 + 2);
                }
                shard.insert(position, Entry { fingerprint, hash });
                0
            }
        };
        self.sum = self.sum.wrapping_add(hash).wrapping_sub(replaced);
    }

    /// Removes a key. A compacted database can have the deletion of a key without its put.
    pub(crate) fn delete(&mut self, key: &[u8]) {
        let (shard, fingerprint) = self.locate(key);
        let Ok(position) = shard.binary_search_by_key(&fingerprint, |entry| entry.fingerprint) else { return };

        let removed = shard.remove(position);
        if shard.len() < shard.capacity() / 2 {
            shard.shrink_to_fit();
        }
        self.sum = self.sum.wrapping_sub(removed.hash);
    }

    fn locate(&mut self, key: &[u8]) -> (&mut Vec<Entry>, u64) {
        let hash = XxHash3_128::oneshot_with_seed(self.seed, key);
        (&mut self.shards[(hash >> 64) as usize % SHARDS], hash as u64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    /// The format reference names the hash function, so a new release of the library must not change it.
    #[test]
    fn checksum_is_the_sum_of_xxh3() {
        let mut index = KeyIndex::default();
        index.put(b"a", b"");
        assert_eq!(index.checksum().to_string(), "2d06800538d394c2");

        index.put(b"b", b"");
        assert_eq!(index.checksum().to_string(), "5a0d000a71a72984");
    }

    #[test]
    fn index_takes_less_than_24_bytes_a_key() {
        let mut index = KeyIndex::default();
        for number in 0..100_000_u32 {
            index.put(&number.to_be_bytes(), b"value");
        }

        let entries: usize = index.shards.iter().map(Vec::capacity).sum();
        let bytes = entries * size_of::<Entry>() + SHARDS * size_of::<Vec<Entry>>();
        assert!(bytes < 24 * 100_000, "{bytes} bytes");
    }

    proptest! {
        /// Following the changes, as a delta writer does, and reading the final keys, as a scan of etcd does, agree.
        #[test]
        fn checksum_depends_only_on_the_final_keys(changes in prop::collection::vec((0_u8..20, any::<Option<u8>>()), 0..200)) {
            let mut followed = KeyIndex::default();
            let mut keys = BTreeMap::new();
            for (key, value) in changes {
                if let Some(value) = value {
                    followed.put(&[key], &[key, value]);
                    keys.insert(key, value);
                } else {
                    followed.delete(&[key]);
                    keys.remove(&key);
                }
            }

            let mut scanned = KeyIndex::default();
            keys.iter().rev().for_each(|(key, value)| scanned.put(&[*key], &[*key, *value]));

            prop_assert_eq!(followed.checksum(), scanned.checksum());
            prop_assert_eq!(followed.key_count(), keys.len() as u64);
        }
    }
}
