//! A digest of the item store, for anti-entropy.
//!
//! Each node maps to one of 64 buckets. A bucket's hash is the XOR of its item heads' hashes, updated incrementally.
//! It finds differences between trusted nodes and is not cryptographic.

use super::Head;
use crate::fnv::Fnv;
use e2d_core::base::id::NodeId;
use std::hash::Hasher as _;

pub(crate) const BUCKETS: usize = 64;

/// Returns the index of the anti-entropy hash bucket that covers a node's items.
pub(crate) fn bucket(node: NodeId) -> usize {
    let mut hasher = Fnv::default();
    hasher.write(&node.0.to_be_bytes());
    hasher.finish() as usize % BUCKETS
}

fn hash(head: &Head) -> u64 {
    let mut hasher = Fnv::default();
    hasher.write(&head.origin.0.to_be_bytes());
    hasher.write(&[head.topic]);
    hasher.write(&head.version.bump.to_be_bytes());
    hasher.write(&head.version.boot.0.to_be_bytes());
    hasher.write(&head.version.counter.to_be_bytes());
    hasher.finish()
}

/// One hash per bucket of nodes, over the keys and versions of their items. Peers compare them to find differences.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct BucketHashes([u64; BUCKETS]);

impl Default for BucketHashes {
    fn default() -> Self {
        Self([0; BUCKETS])
    }
}

impl BucketHashes {
    /// XORs an item's key and version into its bucket's hash. A second call with the same `head` removes it again.
    pub(crate) fn toggle(&mut self, head: &Head) {
        self.0[bucket(head.origin)] ^= hash(head);
    }

    /// Returns the XOR of all bucket hashes, which is zero for an empty store.
    pub(crate) fn root(&self) -> u64 {
        self.0.iter().fold(0, |root, sum| root ^ sum)
    }

    /// Returns a bit mask of the buckets that differ.
    pub(crate) fn differing(&self, other: &Self) -> u64 {
        let differs = |at: &usize| self.0[*at] != other.0[*at];
        (0..BUCKETS).filter(differs).fold(0, |mask, at| mask | 1 << at)
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        self.0.iter().flat_map(|sum| sum.to_be_bytes()).collect()
    }

    /// Returns `None` unless `bytes` holds exactly one hash per bucket.
    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (chunks, rest) = bytes.as_chunks::<8>();
        let hashes: Vec<u64> = chunks.iter().map(|chunk| u64::from_be_bytes(*chunk)).collect();
        rest.is_empty().then_some(())?;
        hashes.try_into().ok().map(Self)
    }
}
