//! Packs: a disposable cache that lets readers get many deltas with one request.
//!
//! A pack is two objects. One holds copies of a writer's consecutive deltas, and the other, its index, holds their
//! [`Summary`]. The listing of the deltas alone decides what exists, and a reader falls back to the delta whenever a pack
//! is missing or unreadable. See `docs/design/adr/0026-key-history.md`.

use super::content::{compress_and_encrypt, decrypt_and_decompress};
use super::{CheckedDelta, DeltaName, PREFIX, RevisionDigest, Stream};
use crate::checksum::Checksum;
use crate::database::{Change, DatabaseError};
use crate::keys::DataKey;
use crate::store::{Key, Store, StoreError, for_each_entry, put_once};
use bytes::Bytes;
use e2d_core::base::id::Revision;
use prost::Message as _;
use std::collections::HashMap;
use std::sync::Arc;

/// Below the deltas' prefix, so that their lifecycle rules and IAM policies apply.
const PACK_PREFIX: &str = "segments/packs/";
/// A pack is complete at this many deltas, or at [`TARGET_BYTES`].
const MAX_DELTAS: usize = 256;
const TARGET_BYTES: usize = 4 << 20;
/// A pack that takes longer to fill is discarded, because it would keep values long after their deltas have expired.
const MAX_SPAN_SECONDS: i64 = 3600;
/// A larger delta is indexed but not copied, because its transfer costs more than its request.
const MAX_COPY_BYTES: usize = 64 << 10;
/// The largest object of a pack that a reader accepts, also after decompression.
pub(super) const MAX_PACK_BYTES: usize = 3 * TARGET_BYTES;

/// A delta's changes without their values.
#[derive(Clone, PartialEq, Eq, prost::Message)]
#[non_exhaustive]
pub struct Summary {
    /// The [`RevisionDigest`] of the revision before the delta.
    #[prost(bytes = "vec", tag = "1")]
    pub previous_digest: Vec<u8>,
    /// The [`RevisionDigest`] of the delta's last revision.
    #[prost(bytes = "vec", tag = "2")]
    pub last_digest: Vec<u8>,
    #[prost(message, repeated, tag = "3")]
    pub changes: Vec<Change>,
    /// See [`CheckedDelta::checksums`].
    #[prost(fixed64, repeated, tag = "4")]
    checksums: Vec<u64>,
}

impl Summary {
    pub(super) fn of(CheckedDelta { delta, checksums }: &CheckedDelta) -> Result<Self, DatabaseError> {
        let mut last = RevisionDigest::at(delta.last());
        let mut changes = Vec::with_capacity(delta.records.len());
        for record in &delta.records {
            changes.extend(record.change()?);
            if record.position.revision == last.revision() {
                last.add(record);
            }
        }

        let checksums = checksums.iter().map(|checksum| checksum.0).collect();
        Ok(Self { previous_digest: delta.joint.0.into(), last_digest: last.digest().0.into(), changes, checksums })
    }

    /// Returns the checksum of etcd's keys at a revision, if the delta with this name states it.
    #[must_use]
    pub fn checksum_at(&self, name: &DeltaName, revision: Revision) -> Option<Checksum> {
        let index = usize::try_from(revision.0.checked_sub(name.follows.0)?).ok()?;
        self.checksums.get(index).copied().map(Checksum)
    }
}

/// Whether a reader may take deltas from packs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Packs {
    Use,
    /// Reads each delta's own object, which proves that it is intact.
    Ignore,
}

/// One of a pack's two objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Copies,
    Index,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct PackName {
    /// The name that one delta with all of the pack's revisions would have.
    pub(crate) range: DeltaName,
    pub(super) part: Part,
}

impl PackName {
    pub(crate) fn key(&self) -> Key {
        let suffix = if self.part == Part::Index { "index" } else { "pack" };
        Key::trusted(format!("{}.{suffix}", self.range.key().as_str().replacen(PREFIX, PACK_PREFIX, 1)))
    }

    fn parse(key: &Key) -> Option<Self> {
        let (name, part) = match key.as_str().strip_prefix(PACK_PREFIX)?.rsplit_once('.')? {
            (name, "pack") => (name, Part::Copies),
            (name, "index") => (name, Part::Index),
            _ => return None,
        };
        Some(Self { range: DeltaName::parse(&Key::new(format!("{PREFIX}{name}")).ok()?)?, part })
    }

    pub(super) fn covers(&self, delta: &DeltaName) -> bool {
        let range = &self.range;
        (range.stream, range.writer, range.encrypted) == (delta.stream, delta.writer, delta.encrypted)
            && range.follows <= delta.follows
            && delta.last <= range.last
    }

    fn key_label(&self) -> Vec<u8> {
        format!("e2d index frames 1 {}", self.key()).into_bytes()
    }

    /// Returns the object's entries by their delta's last revision and stored size, or `None` if it is corrupt.
    pub(super) fn decode(&self, stored: Bytes, key: Option<&DataKey>) -> Option<HashMap<(Revision, u64), Bytes>> {
        let plain = match self.part {
            Part::Copies => stored,
            Part::Index => decrypt_and_decompress(&stored, key, &self.key_label(), MAX_PACK_BYTES).ok()?.into(),
        };
        let entries = Entries::decode(plain).ok()?.entries.into_iter();
        Some(entries.map(|entry| ((Revision(entry.last), entry.stored_bytes), entry.content)).collect())
    }
}

#[derive(prost::Message)]
struct Entries {
    #[prost(message, repeated, tag = "1")]
    entries: Vec<Entry>,
}

#[derive(prost::Message)]
struct Entry {
    #[prost(int64, tag = "1")]
    last: i64,
    #[prost(uint64, tag = "2")]
    stored_bytes: u64,
    /// The stored delta, or its encoded [`Summary`].
    #[prost(bytes = "bytes", tag = "3")]
    content: Bytes,
}

/// A pack that a [`super::Writer`] fills with the deltas that it has uploaded.
pub struct Pack {
    store: Arc<dyn Store>,
    key: Option<Arc<DataKey>>,
    range: DeltaName,
    /// The time of the first delta, in Unix seconds.
    started_at: i64,
    count: usize,
    /// Encoded [`Entries`]. Concatenating two such messages appends their entries.
    copies: Vec<u8>,
    index: Vec<u8>,
}

impl Pack {
    pub(super) fn starting_at(first: DeltaName, store: Arc<dyn Store>, key: Option<Arc<DataKey>>) -> Self {
        Self { store, key, range: first, started_at: first.written_at, count: 0, copies: Vec::new(), index: Vec::new() }
    }

    pub(super) fn add(&mut self, name: DeltaName, stored: Vec<u8>, summary: Option<Vec<u8>>) {
        let (last, stored_bytes) = (name.last.0, stored.len() as u64);
        let encode = |content: Vec<u8>| {
            Entries { entries: vec![Entry { last, stored_bytes, content: content.into() }] }.encode_to_vec()
        };
        if let Some(summary) = summary.filter(|summary| summary.len() <= TARGET_BYTES) {
            self.index.extend(encode(summary));
        }
        if stored.len() <= MAX_COPY_BYTES {
            self.copies.extend(encode(stored));
        }
        self.range = DeltaName { follows: self.range.follows, ..name };
        self.count += 1;
    }

    pub(super) fn is_too_old_for(&self, next: &DeltaName) -> bool {
        next.written_at - self.started_at > MAX_SPAN_SECONDS
    }

    pub(super) fn is_complete(&self) -> bool {
        self.count >= MAX_DELTAS || self.copies.len() + self.index.len() >= TARGET_BYTES
    }

    /// Uploads the pack. A failure only makes readers slower.
    pub async fn upload(self) -> Result<(), StoreError> {
        let Self { store, key, range, copies, index, .. } = self;
        let name = PackName { range, part: Part::Index };
        let encode = move || compress_and_encrypt(&[&index], key.as_deref(), &name.key_label());
        let index = tokio::task::spawn_blocking(encode).await.unwrap_or_else(|error| Err(error.into()));
        let index = index.map_err(|source| StoreError::Source { object: name.key().to_string(), source })?;
        put_once(&*store, &name.key(), &index).await?;
        if copies.is_empty() {
            return Ok(());
        }
        put_once(&*store, &PackName { range, part: Part::Copies }.key(), &copies).await
    }
}

/// Lists the packs' objects with their sizes: all of them, or those of one stream that extend past a revision.
pub(crate) async fn list_packs(
    store: &dyn Store,
    beyond: Option<(Stream, Revision)>,
) -> Result<Vec<(PackName, u64)>, StoreError> {
    let prefix = beyond.map_or_else(|| PACK_PREFIX.into(), |(stream, _)| stream.prefix(PACK_PREFIX));
    let after = beyond.map(|(stream, revision)| stream.key_after(PACK_PREFIX, revision));
    let mut found = Vec::new();
    for_each_entry(store, &prefix, after, |entry| {
        found.extend(PackName::parse(&entry.key).map(|name| (name, entry.size_bytes)));
    })
    .await?;
    Ok(found)
}
