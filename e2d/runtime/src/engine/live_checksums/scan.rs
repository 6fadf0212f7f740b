//! Reads all of etcd's keys at one revision, a page at a time.
//!
//! etcd walks its index to the end of a range whatever the limit, so pages that all end at the last key take quadratic
//! time. Each page therefore ends with the prefix that the previous page's keys share.

use crate::engine::yielding::Job;
use e2d_backup::checksum::KeyIndex;
use e2d_core::base::id::{Digest, Revision};
use e2d_etcd::client::{CallError, Client};
use etcd_client::GetOptions;
use prost::Message as _;
use std::time::Duration;

const TARGET_PAGE_BYTES: usize = 1 << 20;
/// A larger response is requested again with fewer keys. A single key may have any size.
const MAX_PAGE_BYTES: usize = 8 << 20;
/// etcd builds a whole response in memory, so the first page is short, and the next ones grow gradually.
const FIRST_LIMIT: usize = 16;
const MAX_LIMIT: usize = 1000;
const LIMIT_FACTOR: usize = 4;
/// A digest's page may wait for a defragmentation, or for the compaction of a temporary etcd.
const DIGEST_PAGE_TIMEOUT: Duration = Duration::from_mins(5);

pub(super) async fn all_keys(client: &Client, revision: Revision) -> Result<KeyIndex, CallError> {
    let mut index = KeyIndex::default();
    for_each_key(client, revision, |key, _, record| index.put(key, record)).await?;
    Ok(index)
}

/// Hashes all keys at a revision, with their values and metadata.
pub(crate) async fn digest(client: &Client, revision: Revision) -> Result<Digest, CallError> {
    let client = client.with_timeout(DIGEST_PAGE_TIMEOUT);
    let mut digest = Digest::of(&[]);

    let add = |_: &[u8], _: Revision, record: &[u8]| digest = Digest::of(&[digest.0, Digest::of(record).0].concat());
    Box::pin(for_each_key(&client, revision, add)).await?;
    Ok(digest)
}

/// Like [`digest`], but yields to the member's other clients.
pub(crate) async fn digest_beside_clients(client: &Client, revision: Revision) -> Result<Digest, CallError> {
    Job::Proof.run(Some(client.clone()), digest(client, revision)).await
}

/// Returns the size of the keys at revision `through` that were written after revision `after`.
pub(crate) async fn bytes_changed_between(
    client: &Client,
    after: Revision,
    through: Revision,
) -> Result<u64, CallError> {
    let mut bytes = 0;
    let add = |_: &[u8], modified: Revision, record: &[u8]| {
        if modified > after {
            bytes += record.len() as u64;
        }
    };

    for_each_key(client, through, add).await?;
    Ok(bytes)
}

/// Passes each key, the revision of its last change and its encoded `mvccpb.KeyValue` to `visit`, in key order. The
/// member must have applied `revision`.
async fn for_each_key(
    client: &Client,
    revision: Revision,
    mut visit: impl FnMut(&[u8], Revision, &[u8]),
) -> Result<(), CallError> {
    let mut next = Some(Page::first());
    let mut record = Vec::new();

    while let Some(page) = next {
        // A past revision is the same on every member that has it, so the read need not go through Raft.
        let options = GetOptions::new().with_serializable().with_revision(revision.0);
        let options = options.with_range(page.end()).with_limit(i64::try_from(page.limit).unwrap_or(1));
        let max_bytes = if page.limit == 1 { usize::MAX } else { MAX_PAGE_BYTES };
        let Some(response) = client.range(&page.start, options, max_bytes).await? else {
            next = Some(page.shortened());
            continue;
        };

        let mut bytes = 0;
        for key_value in &response.0.kvs {
            record.clear();
            key_value.encode_raw(&mut record);
            visit(&key_value.key, Revision(key_value.mod_revision), &record);
            bytes += record.len();
        }

        let keys: Vec<&[u8]> = response.0.kvs.iter().map(|key_value| key_value.key.as_slice()).collect();
        next = page.next(&keys, bytes, response.more());
        e2d_pace::spend(bytes).await;
    }
    Ok(())
}

/// The request for up to `limit` keys from `start` on that have `prefix`.
#[derive(Debug)]
struct Page {
    start: Vec<u8>,
    prefix: Vec<u8>,
    limit: usize,
    /// How many bytes the last widening dropped from the prefix. It doubles while pages are empty.
    step: usize,
}

impl Page {
    fn first() -> Self {
        Self { start: vec![0], prefix: Vec::new(), limit: FIRST_LIMIT, step: 1 }
    }

    /// Returns the first key after all that have the prefix; `None` if there is none.
    fn key_after_prefix(&self) -> Option<Vec<u8>> {
        let last = self.prefix.iter().rposition(|byte| *byte < u8::MAX)?;
        Some([&self.prefix[..last], &[self.prefix[last] + 1]].concat())
    }

    /// Returns etcd's `range_end`, in which a zero byte stands for the end of all keys.
    fn end(&self) -> Vec<u8> {
        self.key_after_prefix().unwrap_or_else(|| vec![0])
    }

    fn shortened(self) -> Self {
        Self { limit: self.limit.div_ceil(LIMIT_FACTOR), ..self }
    }

    /// Returns the page after one that had these `keys`, of this size; `None` after the last.
    fn next(self, keys: &[&[u8]], bytes: usize, has_more: bool) -> Option<Self> {
        let fitting = (TARGET_PAGE_BYTES * keys.len()).checked_div(bytes).unwrap_or(self.limit);
        let limit = fitting.clamp(1, MAX_LIMIT.min(self.limit * LIMIT_FACTOR));

        if has_more && let (Some(first), Some(last)) = (keys.first(), keys.last()) {
            // A single key shares its whole length with itself, which would make every other page empty.
            let shared = first.iter().zip(*last).take_while(|(a, b)| a == b).count().min(last.len() - 1);
            return Some(Self { start: [last, &[0][..]].concat(), prefix: last[..shared].to_vec(), limit, step: 0 });
        }

        let start = self.key_after_prefix()?;
        let step = if keys.is_empty() { (self.step * 2).max(1) } else { 1 };
        let prefix = start[..start.len().saturating_sub(step)].to_vec();
        Some(Self { start, prefix, limit, step })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;
    use std::ops::Bound;

    #[derive(Default)]
    struct Scanned {
        keys: Vec<Vec<u8>>,
        requests: usize,
        /// The entries of its index that etcd has visited.
        visits: usize,
    }

    fn scan(stored: &BTreeSet<Vec<u8>>, value_bytes: usize) -> Scanned {
        let mut scanned = Scanned::default();
        let mut next = Some(Page::first());

        while let Some(page) = next {
            let end = page.key_after_prefix().map_or(Bound::Unbounded, Bound::Excluded);
            let in_range: Vec<&[u8]> =
                stored.range((Bound::Included(page.start.clone()), end)).map(Vec::as_slice).collect();
            let returned = &in_range[..page.limit.min(in_range.len())];

            scanned.keys.extend(returned.iter().map(|key| key.to_vec()));
            scanned.requests += 1;
            scanned.visits += in_range.len();
            next = page.next(returned, returned.len() * value_bytes, returned.len() < in_range.len());
        }
        scanned
    }

    #[test]
    fn a_scan_takes_linear_time() {
        const KEYS: usize = 200_000;
        let sequential = (0..KEYS).map(|number| format!("/registry/pods/default/{number:09}").into_bytes());
        let random =
            (0..KEYS as u64).map(|number| format!("{:016x}", number.wrapping_mul(0x9e37_79b9_7f4a_7c15)).into_bytes());

        for stored in [sequential.collect::<BTreeSet<_>>(), random.collect()] {
            let scanned = scan(&stored, 100);

            assert_eq!(scanned.keys.len(), KEYS);
            assert!(scanned.requests < 3 * KEYS / MAX_LIMIT, "{} requests", scanned.requests);
            assert!(scanned.visits < 25 * KEYS, "{} visits", scanned.visits);
        }
    }

    proptest! {
        #[test]
        fn a_scan_reads_each_key_once(
            stored in prop::collection::btree_set(prop::collection::vec(prop_oneof![0..3_u8, 253..=255_u8], 1..6), 0..300),
            value_bytes in prop_oneof![Just(1), Just(300_000), Just(2 * TARGET_PAGE_BYTES)],
        ) {
            prop_assert_eq!(scan(&stored, value_bytes).keys, stored.into_iter().collect::<Vec<_>>());
        }
    }
}
