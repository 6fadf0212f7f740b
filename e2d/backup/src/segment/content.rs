//! The format of a delta object.
//!
//! A one-line JSON header identifies the delta, followed by records in etcd's database format. The object is
//! compressed and, if a key is configured, encrypted with a key bound to the object's name.

use super::{MAX_BYTES, Segment, SegmentName};
use crate::archive::{Extent, FORMAT};
use crate::database::{Lease, Position, Record};
use crate::frames::{Opener, Sealer};
use crate::keys::{DataKey, KeyError, MasterKeyError};
use crate::store::{Disposition, Store, StoreError};
use e2d_core::id::{Digest, Revision};
use serde::{Deserialize, Serialize};
use std::io::{self, Read, Write as _};

/// The fastest zstd level, which has a 512 KiB window.
const LEVEL: i32 = 1;
/// Base-2 logarithm of the largest zstd window accepted: 8 MiB, as RFC 8878 recommends (3.1.1.1.2).
const MAX_WINDOW_LOG: u32 = 23;

/// The JSON header on a delta's first line.
#[derive(Serialize, Deserialize)]
struct Label {
    format: u32,
    /// The object's own key, which detects content copied from another delta.
    name: String,
    joint: Digest,
    leases: Vec<Lease>,
    /// The size and checksum of everything after the header.
    records: Extent,
}

#[derive(Debug, thiserror::Error)]
pub enum SegmentError {
    #[error("cannot list deltas")]
    List(#[source] StoreError),
    #[error("cannot download delta {segment}")]
    Store { segment: SegmentName, source: StoreError },
    /// The writer's data key is unavailable.
    #[error("cannot decrypt delta {segment}")]
    Key { segment: SegmentName, source: KeyError },
    /// The delta was deleted after it was listed.
    #[error("delta {0} no longer exists")]
    Gone(SegmentName),
    #[error("delta {segment} is corrupt: {what}")]
    Damaged { segment: SegmentName, what: String },
    /// The delta continues a different history than the preceding snapshot or delta.
    #[error("delta {segment} does not continue from revision {at}: the cluster's history diverged there")]
    Parted {
        segment: SegmentName,
        /// The revision at which the digests differ.
        at: Revision,
    },
}

impl SegmentError {
    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::List(source) | Self::Store { source, .. } => source.disposition(),
            Self::Key { source, .. } => source.disposition(),
            Self::Gone(_) => Disposition::LookAgain,
            Self::Damaged { .. } | Self::Parted { .. } => Disposition::Fatal,
        }
    }

    /// Returns whether the delta is corrupt or has diverged, so that a retry cannot help.
    #[must_use]
    pub fn is_damage(&self) -> bool {
        matches!(self, Self::Damaged { .. } | Self::Parted { .. })
    }

    /// Returns whether the delta is permanently unusable: it is corrupt, has diverged, or cannot be decrypted with the
    /// configured keys.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        let is_unfit =
            |source: &KeyError| !matches!(source, KeyError::Store { .. }) && source.disposition() != Disposition::Retry;
        self.is_damage() || matches!(self, Self::Key { source, .. } if is_unfit(source))
    }

    /// Returns whether this error shows that `name` is unusable: it is the delta that failed, or shares the data key
    /// that failed. An unreachable store or denied access rules out no delta.
    pub(super) fn rules_out(&self, name: &SegmentName) -> bool {
        let is_of_one = |source: &StoreError| source.is_of_the_object() && !matches!(source, StoreError::Denied { .. });
        match self {
            // Once the key is enabled or permitted again, nothing is lost.
            Self::List(_) | Self::Key { source: KeyError::Master { source: MasterKeyError::Refused(_), .. }, .. } => {
                false
            }
            Self::Store { segment, source } => segment == name && is_of_one(source),
            Self::Key { segment, source: KeyError::Store { source, .. } } => {
                segment.writer == name.writer && is_of_one(source)
            }
            Self::Key { segment, source } => {
                segment.writer == name.writer && source.disposition() != Disposition::Retry
            }
            Self::Gone(segment) | Self::Damaged { segment, .. } | Self::Parted { segment, .. } => segment == name,
        }
    }
}

/// Downloads and decodes a delta. `key` is its writer's data key.
///
/// Needs memory for the stored object and for its records, which are at most [`MAX_BYTES`].
pub async fn read(store: &dyn Store, key: Option<&DataKey>, name: SegmentName) -> Result<Segment, SegmentError> {
    let stored = stored(store, name).await?;
    decode(&stored, &name, key).map_err(|what| SegmentError::Damaged { segment: name, what })
}

/// Downloads a delta without decoding it.
pub(super) async fn stored(store: &dyn Store, name: SegmentName) -> Result<Vec<u8>, SegmentError> {
    let found = store.get(&name.key(), MAX_BYTES).await;
    let found = found.map_err(|source| SegmentError::Store { segment: name, source })?;
    found.map(|object| object.bytes).ok_or(SegmentError::Gone(name))
}

/// Returns the key derivation label that gives each delta its own frame key.
fn label(name: &SegmentName) -> Vec<u8> {
    format!("e2d segment frames 1 {}", name.key()).into_bytes()
}

/// Encodes a delta for storage. Rejects an incomplete one, which could not be decoded.
pub(super) fn encode(segment: &Segment, name: &SegmentName, key: Option<&DataKey>) -> io::Result<Vec<u8>> {
    if is_whole(segment, name) { pack(segment, name, key) } else { Err(io::ErrorKind::InvalidData.into()) }
}

fn pack(segment: &Segment, name: &SegmentName, key: Option<&DataKey>) -> io::Result<Vec<u8>> {
    let mut records = Vec::new();
    for record in &segment.records {
        let key = record.key();
        records.push(key.len() as u8);
        records.extend_from_slice(&key);
        records.extend_from_slice(&(record.value.len() as u32).to_be_bytes());
        records.extend_from_slice(&record.value);
    }
    if records.len() > MAX_BYTES {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    let extent = Extent { size_bytes: records.len() as u64, sha256: Digest::of(&records) };
    let (name_text, leases) = (name.key().to_string(), segment.leases.clone());
    let label_line = Label { format: FORMAT, name: name_text, joint: segment.joint, leases, records: extent };
    let mut packed = zstd::Encoder::new(Vec::new(), LEVEL)?;
    packed.include_checksum(true)?;
    serde_json::to_writer(&mut packed, &label_line)?;
    packed.write_all(b"\n")?;
    packed.write_all(&records)?;
    let packed = packed.finish()?;
    let Some(key) = key else { return Ok(packed) };
    let frames = key.frames_of(&label(name)).ok_or(io::ErrorKind::Other)?;
    let mut sealer = Sealer::new(frames, Vec::with_capacity(packed.len() + packed.len() / 1024 + 64));
    sealer.write_all(&packed)?;
    sealer.finish()
}

/// Decodes and validates a stored delta. The error describes the corruption.
pub(super) fn decode(stored: &[u8], name: &SegmentName, key: Option<&DataKey>) -> Result<Segment, String> {
    let text = |error: io::Error| error.to_string();
    let plain = match key {
        None => unpack(stored).map_err(text)?,
        Some(key) => {
            unpack(Opener::new(key.frames_of(&label(name)).ok_or("cannot derive the decryption key")?, stored))
                .map_err(text)?
        }
    };
    let end = plain.iter().position(|byte| *byte == b'\n').ok_or("header is missing")?;
    let (line, records) = (&plain[..end], &plain[end + 1..]);
    let label: Label = serde_json::from_slice(line).map_err(|error| error.to_string())?;
    if label.format != FORMAT {
        return Err(format!(
            "unsupported delta format {} (this version reads format {FORMAT}); upgrade e2d",
            label.format
        ));
    }
    if label.name != name.key().as_str() {
        return Err(format!("header belongs to delta {}", label.name.chars().take(200).collect::<String>()));
    }
    if (label.records.size_bytes, label.records.sha256) != (records.len() as u64, Digest::of(records)) {
        return Err("size or checksum mismatch".to_owned());
    }
    let records = parse(records).ok_or("cannot parse records")?;
    let segment = Segment { follows: name.follows, joint: label.joint, leases: label.leases, records };
    is_whole(&segment, name).then_some(segment).ok_or_else(|| "records are incomplete".to_owned())
}

fn unpack(stored: impl Read) -> io::Result<Vec<u8>> {
    let mut plain = Vec::new();
    // Allow for a large header, which lists the leases.
    let limit = 2 * MAX_BYTES as u64;
    let mut packed = zstd::Decoder::new(stored)?;
    packed.window_log_max(MAX_WINDOW_LOG)?;
    packed.take(limit + 1).read_to_end(&mut plain)?;
    if plain.len() as u64 > limit { Err(io::ErrorKind::FileTooLarge.into()) } else { Ok(plain) }
}

fn parse(mut bytes: &[u8]) -> Option<Vec<Record>> {
    let mut records = Vec::new();
    while let Some((key_bytes, rest)) = bytes.split_first() {
        let (key, rest) = rest.split_at_checked(usize::from(*key_bytes))?;
        let (value_bytes, rest) = rest.split_first_chunk::<4>()?;
        let (value, rest) = rest.split_at_checked(u32::from_be_bytes(*value_bytes) as usize)?;
        let (position, deletion) = Position::parse(key)?;
        records.push(Record { position, deletion, value: value.to_vec() });
        bytes = rest;
    }
    Some(records)
}

/// Returns whether the delta has every revision and sub-revision of its range, in order.
fn is_whole(segment: &Segment, name: &SegmentName) -> bool {
    let mut before = Position { revision: segment.follows, change: i64::MAX };
    let follows_on = |record: &Record| {
        let at = std::mem::replace(&mut before, record.position);
        record.position.is_next_to(at)
    };
    segment.last() == name.last && segment.records.iter().all(follows_on)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::segment::Stream;
    use e2d_core::id::{ClusterId, Epoch, Nonce};

    fn segment(places: &[(i64, i64)]) -> (SegmentName, Segment) {
        let record = |(revision, change): &(i64, i64)| Record {
            position: Position { revision: Revision(*revision), change: *change },
            deletion: change % 2 == 1,
            value: vec![b'v'; *revision as usize],
        };
        let records: Vec<Record> = places.iter().map(record).collect();
        let leases = vec![Lease { id: 7, ttl_seconds: 60 }];
        let segment = Segment { follows: Revision(4), joint: Digest([1; 32]), leases, records };
        let stream = Stream { epoch: Epoch(1), cluster: ClusterId(1) };
        let (last, follows) = (segment.last(), segment.follows);
        (SegmentName { stream, last, follows, written_at: 9, writer: Nonce(1), encrypted: false }, segment)
    }

    #[test]
    fn delta_round_trips_with_and_without_encryption() {
        let (name, segment) = segment(&[(5, 0), (5, 1), (5, 2), (6, 0)]);
        for key in [None, Some(DataKey::random().unwrap())] {
            let stored = encode(&segment, &name, key.as_ref()).unwrap();
            assert_eq!(decode(&stored, &name, key.as_ref()).unwrap(), segment);
            // Decoding fails under another name, and if any byte is modified or cut off.
            let other = SegmentName { writer: Nonce(2), ..name };
            assert!(decode(&stored, &other, key.as_ref()).is_err());
            for at in 0..stored.len() {
                let mut flipped = stored.clone();
                flipped[at] ^= 4;
                assert!(decode(&flipped, &name, key.as_ref()).is_err_or(&segment), "byte {at}");
                assert!(decode(&stored[..at], &name, key.as_ref()).is_err(), "cut at {at}");
            }
        }
    }

    /// The window size comes from untrusted data, and determines the decoder's memory use.
    #[test]
    fn oversized_zstd_window_is_rejected() {
        for (window_log, is_read) in [(MAX_WINDOW_LOG, true), (MAX_WINDOW_LOG + 1, false)] {
            let mut packed = zstd::Encoder::new(Vec::new(), LEVEL).unwrap();
            packed.window_log(window_log).unwrap();
            packed.write_all(b"a few bytes").unwrap();
            packed.flush().unwrap();
            assert_eq!(unpack(&*packed.finish().unwrap()).is_ok(), is_read, "{window_log}");
        }
    }

    /// S19: one data key encrypts many deltas, and reusing a keystream would expose their content.
    #[test]
    fn each_delta_is_encrypted_with_its_own_frame_key() {
        let (name, segment) = segment(&[(5, 0)]);
        let key = DataKey::random().unwrap();
        let sealed = |written_at| encode(&segment, &SegmentName { written_at, ..name }, Some(&key)).unwrap();
        assert_ne!(sealed(1)[..8], sealed(2)[..8]);
    }

    trait ErrOr {
        /// Also accepts an unchanged delta, because the zstd header has unused bits.
        fn is_err_or(&self, good: &Segment) -> bool;
    }

    impl ErrOr for Result<Segment, String> {
        fn is_err_or(&self, good: &Segment) -> bool {
            self.as_ref().map_or(true, |found| found == good)
        }
    }

    /// S15: a delta with a missing change is rejected by both the writer and the reader.
    #[test]
    fn delta_with_a_missing_change_is_rejected() {
        for places in
            [&[(6, 0)][..], &[(5, 1)], &[(5, 0), (7, 0)], &[(5, 0), (5, 2)], &[(5, 0), (6, 1)], &[(5, 0), (5, 0)]]
        {
            let (name, segment) = segment(places);
            assert!(encode(&segment, &name, None).is_err(), "{places:?}");
            let stored = pack(&segment, &name, None).unwrap();
            assert_eq!(decode(&stored, &name, None).unwrap_err(), "records are incomplete", "{places:?}");
        }
    }
}
