//! The format of a delta object.
//!
//! A one-line JSON header identifies the delta, followed by records in etcd's database format. The object is
//! compressed and, if a key is configured, encrypted with a key bound to the object's name.

use super::{CheckedDelta, Delta, DeltaName, MAX_BYTES};
use crate::checksum::Checksum;
use crate::database::{Lease, Position, Record};
use crate::frames::{Decryptor, Encryptor};
use crate::keys::{DataKey, KeyError, Keys, MasterKeyError};
use crate::snapshot::{Extent, FORMAT};
use crate::store::{Disposition, Store, StoreError};
use e2d_core::base::id::{Digest, Revision};
use serde::{Deserialize, Serialize};
use std::io::{self, Read, Write as _};

/// The fastest zstd level, which has a 512 KiB window.
const LEVEL: i32 = 1;
/// Base-2 logarithm of the largest zstd window accepted: 8 MiB, as RFC 8878 recommends (3.1.1.1.2).
const MAX_WINDOW_LOG: u32 = 23;

#[derive(Serialize, Deserialize)]
struct Header {
    format: u32,
    /// The object's own key, which detects content copied from another delta.
    name: String,
    joint: Digest,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    checksums: Vec<Checksum>,
    leases: Vec<Lease>,
    /// The size and checksum of everything after the header.
    records: Extent,
}

#[derive(Debug, thiserror::Error)]
pub enum DeltaError {
    #[error("cannot list deltas")]
    List(#[source] StoreError),
    #[error("cannot download delta {segment}")]
    Store { segment: DeltaName, source: StoreError },
    /// The writer's data key is unavailable.
    #[error("cannot decrypt delta {segment}")]
    Key { segment: DeltaName, source: KeyError },
    /// The delta was deleted after it was listed.
    #[error("delta {0} no longer exists")]
    Gone(DeltaName),
    #[error("delta {segment} is corrupt: {what}")]
    Damaged { segment: DeltaName, what: String },
    /// The delta continues a different history than the preceding snapshot or delta.
    #[error("delta {segment} does not continue from revision {at}: the cluster's history diverged there")]
    Parted {
        segment: DeltaName,
        /// The revision at which the digests differ.
        at: Revision,
    },
}

impl DeltaError {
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
    pub fn is_unusable(&self) -> bool {
        self.is_damage() || matches!(self, Self::Key { source, .. } if source.is_permanent())
    }

    /// Returns whether this error shows that `name` is unusable: it is the delta that failed, or shares the data key
    /// that failed. An unreachable store or denied access rules out no delta.
    #[must_use]
    pub fn rules_out(&self, name: &DeltaName) -> bool {
        let is_specific =
            |source: &StoreError| source.is_object_specific() && !matches!(source, StoreError::Denied { .. });
        match self {
            // The master key is disabled or access to it is denied. The delta is readable again once an operator fixes
            // that.
            Self::List(_) | Self::Key { source: KeyError::Master { source: MasterKeyError::Refused(_), .. }, .. } => {
                false
            }
            Self::Store { segment, source } => segment == name && is_specific(source),
            Self::Key { segment, source: KeyError::Store { source, .. } } => {
                segment.writer == name.writer && is_specific(source)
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
pub async fn read(store: &dyn Store, key: Option<&DataKey>, name: DeltaName) -> Result<Delta, DeltaError> {
    Ok(read_checked(store, key, name).await?.delta)
}

async fn read_checked(store: &dyn Store, key: Option<&DataKey>, name: DeltaName) -> Result<CheckedDelta, DeltaError> {
    let stored = download(store, name).await?;
    decode(&stored, &name, key).map_err(|what| DeltaError::Damaged { segment: name, what })
}

/// Downloads and decodes a single delta, after loading its writer's data key.
pub(crate) async fn download_checked(
    store: &dyn Store,
    keys: &Keys,
    name: DeltaName,
) -> Result<CheckedDelta, DeltaError> {
    let location = name.stream.key_location(name.writer);
    let key = if name.encrypted {
        Some(keys.load_data_key(store, &location).await.map_err(|source| DeltaError::Key { segment: name, source })?)
    } else {
        None
    };
    read_checked(store, key.as_ref(), name).await
}

pub(super) async fn download(store: &dyn Store, name: DeltaName) -> Result<Vec<u8>, DeltaError> {
    let found = store.get(&name.key(), MAX_BYTES).await;
    let found = found.map_err(|source| DeltaError::Store { segment: name, source })?;
    found.map(|object| object.bytes).ok_or(DeltaError::Gone(name))
}

/// Returns the key derivation label that gives each delta its own frame key.
fn key_label(name: &DeltaName) -> Vec<u8> {
    format!("e2d segment frames 1 {}", name.key()).into_bytes()
}

/// Encodes a delta for storage. Rejects an incomplete one, which could not be decoded.
pub(super) fn encode(delta: &CheckedDelta, name: &DeltaName, key: Option<&DataKey>) -> io::Result<Vec<u8>> {
    if is_complete(delta, name) { pack(delta, name, key) } else { Err(io::ErrorKind::InvalidData.into()) }
}

fn pack(checked: &CheckedDelta, name: &DeltaName, key: Option<&DataKey>) -> io::Result<Vec<u8>> {
    let CheckedDelta { delta, checksums } = checked;
    let mut records = Vec::new();
    for record in &delta.records {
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
    let header = Header {
        format: FORMAT,
        name: name.key().to_string(),
        joint: delta.joint,
        checksums: checksums.clone(),
        leases: delta.leases.clone(),
        records: extent,
    };
    compress_and_encrypt(&[&serde_json::to_vec(&header)?, b"\n", &records], key, &key_label(name))
}

/// Encodes the concatenation of `parts`. No other content may ever be encrypted with the same key and label.
pub(super) fn compress_and_encrypt(parts: &[&[u8]], key: Option<&DataKey>, label: &[u8]) -> io::Result<Vec<u8>> {
    let mut packed = zstd::Encoder::new(Vec::new(), LEVEL)?;
    packed.include_checksum(true)?;
    parts.iter().try_for_each(|part| packed.write_all(part))?;
    let packed = packed.finish()?;
    let Some(key) = key else { return Ok(packed) };
    let frames = key.frame_key_for(label).ok_or(io::ErrorKind::Other)?;
    let mut encryptor = Encryptor::new(frames, Vec::with_capacity(packed.len() + packed.len() / 1024 + 64));
    encryptor.write_all(&packed)?;
    encryptor.finish()
}

/// Decodes and validates a stored delta. The error describes the corruption.
pub(super) fn decode(stored: &[u8], name: &DeltaName, key: Option<&DataKey>) -> Result<CheckedDelta, String> {
    // Allow for a large header, which lists the leases.
    let plain =
        decrypt_and_decompress(stored, key, &key_label(name), 2 * MAX_BYTES).map_err(|error| error.to_string())?;
    let end = plain.iter().position(|byte| *byte == b'\n').ok_or("header is missing")?;
    let (line, records) = (&plain[..end], &plain[end + 1..]);
    let header: Header = serde_json::from_slice(line).map_err(|error| error.to_string())?;
    if header.format != FORMAT {
        return Err(format!(
            "unsupported delta format {} (this version reads format {FORMAT}); upgrade e2d",
            header.format
        ));
    }
    if header.name != name.key().as_str() {
        return Err(format!("header belongs to delta {}", header.name.chars().take(200).collect::<String>()));
    }
    if (header.records.size_bytes, header.records.sha256) != (records.len() as u64, Digest::of(records)) {
        return Err("size or checksum mismatch".to_owned());
    }
    let records = parse(records).ok_or("cannot parse records")?;
    let delta = Delta { follows: name.follows, joint: header.joint, leases: header.leases, records };
    let delta = CheckedDelta::new(delta, header.checksums);
    is_complete(&delta, name).then_some(delta).ok_or_else(|| "records are incomplete".to_owned())
}

pub(super) fn decrypt_and_decompress(
    stored: &[u8],
    key: Option<&DataKey>,
    label: &[u8],
    limit_bytes: usize,
) -> io::Result<Vec<u8>> {
    let Some(key) = key else { return unpack(stored, limit_bytes as u64) };
    let frames = key.frame_key_for(label).ok_or_else(|| io::Error::other("cannot derive the decryption key"))?;
    unpack(Decryptor::new(frames, stored), limit_bytes as u64)
}

fn unpack(stored: impl Read, limit: u64) -> io::Result<Vec<u8>> {
    let mut plain = Vec::new();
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

/// Returns whether the delta has every revision and sub-revision of its range, in order, and all checksums or none.
fn is_complete(CheckedDelta { delta, checksums }: &CheckedDelta, name: &DeltaName) -> bool {
    let revisions = name.last.0.abs_diff(name.follows.0);
    if !checksums.is_empty() && checksums.len() as u64 != revisions + 1 {
        return false;
    }

    let mut before = Position { revision: delta.follows, change: i64::MAX };
    let is_consecutive = |record: &Record| {
        let at = std::mem::replace(&mut before, record.position);
        record.position.directly_follows(at)
    };
    delta.last() == name.last && delta.records.iter().all(is_consecutive)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::delta::Stream;
    use e2d_core::base::id::{ClusterId, Epoch, Nonce};

    fn delta(positions: &[(i64, i64)]) -> (DeltaName, CheckedDelta) {
        let record = |(revision, change): &(i64, i64)| Record {
            position: Position { revision: Revision(*revision), change: *change },
            deletion: change % 2 == 1,
            value: vec![b'v'; *revision as usize],
        };
        let records: Vec<Record> = positions.iter().map(record).collect();
        let leases = vec![Lease { id: 7, ttl_seconds: 60 }];
        let delta = Delta { follows: Revision(4), joint: Digest([1; 32]), leases, records };
        let stream = Stream { epoch: Epoch(1), cluster: ClusterId(1) };
        let (last, follows) = (delta.last(), delta.follows);
        let name = DeltaName { stream, last, follows, written_at: 9, writer: Nonce(1), encrypted: false };
        let checksums = (follows.0..=last.0).map(|revision| Checksum(revision.cast_unsigned())).collect();
        (name, CheckedDelta::new(delta, checksums))
    }

    #[test]
    fn delta_round_trips_with_and_without_encryption() {
        let (name, original) = delta(&[(5, 0), (5, 1), (5, 2), (6, 0)]);
        for key in [None, Some(DataKey::random().unwrap())] {
            let stored = encode(&original, &name, key.as_ref()).unwrap();
            assert_eq!(decode(&stored, &name, key.as_ref()).unwrap(), original);
            // Decoding fails under another name, and if any byte is modified or cut off.
            let other = DeltaName { writer: Nonce(2), ..name };
            assert!(decode(&stored, &other, key.as_ref()).is_err());
            for at in 0..stored.len() {
                let mut flipped = stored.clone();
                flipped[at] ^= 4;
                assert!(decode(&flipped, &name, key.as_ref()).is_err_or(&original), "byte {at}");
                assert!(decode(&stored[..at], &name, key.as_ref()).is_err(), "cut at {at}");
            }
        }
    }

    #[test]
    fn delta_has_a_checksum_for_each_revision_or_none() {
        let (name, mut original) = delta(&[(5, 0), (6, 0)]);
        assert_eq!(original.checksum_at(Revision(5)), Some(Checksum(5)));

        original.checksums.pop();
        assert!(decode(&pack(&original, &name, None).unwrap(), &name, None).is_err());

        original.checksums.clear();
        assert_eq!(decode(&encode(&original, &name, None).unwrap(), &name, None).unwrap(), original);
    }

    /// The window size comes from untrusted data, and determines the decoder's memory use.
    #[test]
    fn oversized_zstd_window_is_rejected() {
        for (window_log, is_read) in [(MAX_WINDOW_LOG, true), (MAX_WINDOW_LOG + 1, false)] {
            let mut packed = zstd::Encoder::new(Vec::new(), LEVEL).unwrap();
            packed.window_log(window_log).unwrap();
            packed.write_all(b"a few bytes").unwrap();
            packed.flush().unwrap();
            assert_eq!(unpack(&*packed.finish().unwrap(), MAX_BYTES as u64).is_ok(), is_read, "{window_log}");
        }
    }

    /// S19: one data key encrypts many deltas, and reusing a keystream would expose their content.
    #[test]
    fn each_delta_is_encrypted_with_its_own_frame_key() {
        let (name, original) = delta(&[(5, 0)]);
        let key = DataKey::random().unwrap();
        let encrypted = |written_at| encode(&original, &DeltaName { written_at, ..name }, Some(&key)).unwrap();
        assert_ne!(encrypted(1)[..8], encrypted(2)[..8]);
    }

    trait ErrOr {
        /// Returns whether decoding failed or produced the original delta. Flipping an unused bit of the zstd header
        /// changes nothing.
        fn is_err_or(&self, good: &CheckedDelta) -> bool;
    }

    impl ErrOr for Result<CheckedDelta, String> {
        fn is_err_or(&self, good: &CheckedDelta) -> bool {
            self.as_ref().map_or(true, |found| found == good)
        }
    }

    /// S15: a delta with a missing change is rejected by both the writer and the reader.
    #[test]
    fn delta_with_a_missing_change_is_rejected() {
        for positions in
            [&[(6, 0)][..], &[(5, 1)], &[(5, 0), (7, 0)], &[(5, 0), (5, 2)], &[(5, 0), (6, 1)], &[(5, 0), (5, 0)]]
        {
            let (name, incomplete) = delta(positions);
            assert!(encode(&incomplete, &name, None).is_err(), "{positions:?}");
            let stored = pack(&incomplete, &name, None).unwrap();
            assert_eq!(decode(&stored, &name, None).unwrap_err(), "records are incomplete", "{positions:?}");
        }
    }
}
