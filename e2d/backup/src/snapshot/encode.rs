//! Encodes etcd's snapshot stream for storage, in one pass and constant memory.
//!
//! The stream ends with a SHA-256 of the preceding bytes, which etcd detects by a size of 32 modulo 512 (etcd
//! `client/v3/snapshot`). The trailer is verified and stripped, and becomes the database checksum in the manifest. It
//! detects corruption in transit only; corruption on the member's disk takes a full scan (see [`super::check()`]).

use super::{Codec, Compression, Extent};
use crate::frames::Encryptor;
use crate::hashed::Hashed;
use crate::keys::DataKey;
use e2d_core::base::id::Digest;
use std::io::{self, Read, Write};

const DIGEST_BYTES: usize = 32;
const PAGE_MULTIPLE: u64 = 512;
const CHUNK_BYTES: usize = 128 * 1024;
/// The offset of bbolt's magic number.
const MAGIC_OFFSET: usize = 16;
const MAGIC: [u8; 4] = crate::bolt::MAGIC.to_le_bytes();

/// Whether a database has etcd's SHA-256 trailer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotForm {
    /// With the trailer, as in etcd's snapshot stream and the output of `etcdctl snapshot save`.
    WithDigest,
    /// Without the trailer, as in `member/snap/db` and Go e2d's backups.
    Bare,
}

/// The sizes and checksums of the encoder's input and output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Encoded {
    /// The uncompressed database.
    pub plain: Extent,
    /// The compressed, and possibly encrypted, data.
    pub stored: Extent,
}

/// Encoding failed. The caller must discard any output.
#[derive(Debug, thiserror::Error)]
pub enum EncodeError {
    #[error("cannot read the snapshot stream")]
    Source(#[source] io::Error),
    #[error("cannot write the compressed snapshot")]
    Sink(#[source] io::Error),
    #[error("the snapshot is not an etcd database")]
    NotADatabase,
    #[error("invalid snapshot size of {size_bytes} bytes: expected a multiple of {PAGE_MULTIPLE}{}", match form {
        SnapshotForm::WithDigest => " plus a 32-byte checksum",
        SnapshotForm::Bare => "",
    })]
    Size { size_bytes: u64, form: SnapshotForm },
    /// The SHA-256 trailer does not match the preceding bytes.
    #[error("snapshot was corrupted in transit: checksum is {found}, expected {expected}")]
    Digest {
        /// The checksum in the stream's trailer.
        expected: Digest,
        /// The checksum computed from the received bytes.
        found: Digest,
    },
    /// The settings are outside the range that readers accept.
    #[error("invalid compression settings: {0}")]
    Compression(&'static str),
}

/// Compresses an etcd database into `sink`, and encrypts it if there is a key. Returns the size and SHA-256 of both the
/// database and the output, and the sink.
///
/// `form` says whether `source` ends in etcd's SHA-256 trailer, which is verified but not stored. The output must not
/// be used unless this returns `Ok`.
pub fn encode<W: Write>(
    source: &mut impl Read,
    form: SnapshotForm,
    compression: Compression,
    key: Option<&DataKey>,
    sink: W,
) -> Result<(Encoded, W), EncodeError> {
    compression.validate().map_err(EncodeError::Compression)?;

    // What is written to `plain` is hashed, compressed, encrypted, and hashed again.
    let stored = MaybeEncrypted::new(key, Hashed::new(sink)).map_err(EncodeError::Sink)?;
    let mut plain = Hashed::new(compressor(compression, stored).map_err(EncodeError::Sink)?);

    let mut chunk = vec![0; CHUNK_BYTES];
    let mut held_back = 0;
    loop {
        // Hold back the last 32 bytes, which may be the trailer.
        let read = fill(source, &mut chunk[held_back..]).map_err(EncodeError::Source)?;
        let is_first_chunk = plain.size_bytes() == 0;
        if is_first_chunk && !is_database(&chunk) {
            return Err(EncodeError::NotADatabase);
        }

        let end = held_back + read;
        if read == 0 || end <= DIGEST_BYTES {
            held_back = end;
            break;
        }

        plain.write_all(&chunk[..end - DIGEST_BYTES]).map_err(EncodeError::Sink)?;
        chunk.copy_within(end - DIGEST_BYTES..end, 0);
        held_back = DIGEST_BYTES;
    }

    let size_bytes = plain.size_bytes() + held_back as u64;
    if form == SnapshotForm::Bare {
        // There is no trailer, so the last bytes are part of the database.
        plain.write_all(&chunk[..held_back]).map_err(EncodeError::Sink)?;
    }

    // A database consists of whole pages.
    if plain.size_bytes() == 0 || !plain.size_bytes().is_multiple_of(PAGE_MULTIPLE) {
        return Err(EncodeError::Size { size_bytes, form });
    }

    let (extent, compressor) = plain.finish();
    let trailer: Option<[u8; DIGEST_BYTES]> = chunk[..held_back].try_into().ok();
    match (form, trailer.map(Digest)) {
        (SnapshotForm::WithDigest, Some(expected)) if expected != extent.sha256 => {
            return Err(EncodeError::Digest { expected, found: extent.sha256 });
        }
        (SnapshotForm::WithDigest, None) => return Err(EncodeError::Size { size_bytes, form }),
        _ => {}
    }

    let stored = compressor.finish().and_then(MaybeEncrypted::finish).map_err(EncodeError::Sink)?;
    let (stored, sink) = stored.finish();
    Ok((Encoded { plain: extent, stored }, sink))
}

enum MaybeEncrypted<W> {
    Plaintext(W),
    Encrypted(Encryptor<W>),
}

impl<W: Write> MaybeEncrypted<W> {
    fn new(key: Option<&DataKey>, sink: W) -> io::Result<Self> {
        Ok(match key {
            None => Self::Plaintext(sink),
            Some(key) => Self::Encrypted(Encryptor::new(key.frame_key().ok_or(io::ErrorKind::Other)?, sink)),
        })
    }

    fn finish(self) -> io::Result<W> {
        match self {
            Self::Plaintext(sink) => Ok(sink),
            Self::Encrypted(encryptor) => encryptor.finish(),
        }
    }
}

impl<W: Write> Write for MaybeEncrypted<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::Plaintext(sink) => sink.write(bytes),
            Self::Encrypted(encryptor) => encryptor.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::Plaintext(sink) => sink.flush(),
            Self::Encrypted(encryptor) => encryptor.flush(),
        }
    }
}

fn compressor<W: Write>(compression: Compression, sink: W) -> io::Result<zstd::Encoder<'static, W>> {
    let Compression { codec: Codec::Zstd, level, window_log } = compression;
    let mut encoder = zstd::Encoder::new(sink, level)?;
    encoder.include_checksum(true)?;
    encoder.include_contentsize(false)?;
    if let Some(log) = window_log {
        encoder.window_log(u32::from(log))?;
        encoder.long_distance_matching(true)?;
    }
    Ok(encoder)
}

/// Returns whether `head` has bbolt's magic number.
pub(crate) fn is_database(head: &[u8]) -> bool {
    head.get(MAGIC_OFFSET..MAGIC_OFFSET + MAGIC.len()) == Some(&MAGIC)
}

/// Reads until the buffer is full or the source ends.
pub(crate) fn fill(source: &mut (impl Read + ?Sized), buffer: &mut [u8]) -> io::Result<usize> {
    let mut filled = 0;
    while filled < buffer.len() {
        match source.read(&mut buffer[filled..]) {
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(filled)
}
