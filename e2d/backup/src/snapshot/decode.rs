//! Decodes stored snapshot data into a database, in one pass and bounded memory.
//!
//! Sizes and checksums must match the manifest, and the data must be exactly one frame. Output never exceeds the
//! manifest's uncompressed size, and the window is limited to 32 MiB.

use super::manifest::MAX_WINDOW_LOG;
use super::{Extent, Manifest};
use crate::frames::Decryptor;
use crate::hashed::Hashed;
use crate::keys::DataKey;
use e2d_core::base::id::Digest;
use std::io::{self, Read, Write};

const CHUNK_BYTES: usize = 128 * 1024;

/// Decoding failed. The caller must discard any output.
#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    /// Reading the stored data failed. This does not indicate corruption.
    #[error("cannot read snapshot data")]
    Stored(#[source] io::Error),
    /// Writing the output failed. This does not indicate corruption.
    #[error("cannot write the database")]
    Plain(#[source] io::Error),
    /// The key is missing or the scheme is unsupported. This does not indicate corruption.
    #[error("cannot decrypt the snapshot (encrypted with {scheme})")]
    Encrypted { scheme: String },
    #[error("snapshot size mismatch: found {}{found_bytes} bytes, expected {expected_bytes}", if found_bytes > expected_bytes { "at least " } else { "" })]
    StoredSize { expected_bytes: u64, found_bytes: u64 },
    #[error("snapshot checksum mismatch: found {found}, expected {expected}")]
    StoredDigest { expected: Digest, found: Digest },
    /// The stored data matches its checksum, but is not a zstd frame or was not encrypted with the snapshot's key.
    #[error("cannot decompress snapshot data")]
    Compression(#[source] io::Error),
    #[error("unexpected data after the compressed database")]
    Trailing,
    /// The size of the decompressed database differs from the manifest's.
    #[error("database size mismatch: found {}{found_bytes} bytes, expected {expected_bytes}", if found_bytes > expected_bytes { "at least " } else { "" })]
    PlainSize { expected_bytes: u64, found_bytes: u64 },
    /// The checksum of the decompressed database differs from the manifest's.
    #[error("database checksum mismatch: found {found}, expected {expected}")]
    PlainDigest { expected: Digest, found: Digest },
}

impl DecodeError {
    /// Returns whether the error proves that the snapshot is corrupt, so that a retry cannot help.
    #[must_use]
    pub fn is_damage(&self) -> bool {
        !matches!(self, Self::Stored(_) | Self::Plain(_) | Self::Encrypted { .. })
    }
}

/// Decrypts and decompresses stored data into a database, and checks both against the manifest.
///
/// The output in `plain` must not be used unless this returns `Ok`.
pub fn decode(
    stored: impl Read,
    manifest: &Manifest,
    key: Option<&DataKey>,
    plain: &mut impl Write,
) -> Result<(), DecodeError> {
    decode_with(stored, manifest, key, Checksums::Both, plain)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Checksums {
    /// The SHA-256 of the stored data and that of the database.
    Both,
    /// The SHA-256 of the stored data, and zstd's frame checksum. The stored data fully determines the database, whose
    /// SHA-256 was computed from the compressor's input. Hashing the much larger database again would only delay a
    /// restore.
    StoredOnly,
}

/// Decrypts a snapshot's `stored` data if it is encrypted, and decompresses it into `plain`, the etcd database.
///
/// Both sizes and the SHA-256 of the stored data must match the manifest. `checksums` says whether the database is
/// hashed too. The output must not be used unless this returns `Ok`.
pub(super) fn decode_with(
    stored: impl Read,
    manifest: &Manifest,
    key: Option<&DataKey>,
    checksums: Checksums,
    plain: &mut impl Write,
) -> Result<(), DecodeError> {
    let frame_key = match &manifest.encryption {
        None => None,
        Some(encryption) => {
            let frame_key = if encryption.is_supported() { key.and_then(DataKey::frame_key) } else { None };
            Some(frame_key.ok_or_else(|| DecodeError::Encrypted { scheme: encryption.scheme.clone() })?)
        }
    };

    // One extra byte is enough to detect oversized data.
    let limit = manifest.stored.size_bytes.saturating_add(1);
    let mut source = Source { summed: Hashed::new(stored.take(limit)), failure: None };
    let decoded = match frame_key {
        None => decompress(&mut source, manifest.plain, checksums, plain),
        Some(key) => decompress(&mut Decryptor::new(key, &mut source), manifest.plain, checksums, plain),
    };

    // A failure to write the output says nothing about the snapshot, so there is no need to read the rest.
    let has_write_failed = matches!(decoded, Err(DecodeError::Plain(_)));
    if has_write_failed {
        return decoded;
    }

    // Read the rest to complete the hash, even if decoding failed. A read error or a mismatch in the stored data is
    // reported first, since it would explain that failure.
    let drained = io::copy(&mut source, &mut io::sink());
    if let Some(failure) = source.failure {
        return Err(DecodeError::Stored(failure));
    }
    drained.map_err(DecodeError::Stored)?;

    let (Extent { size_bytes: found_bytes, sha256: found }, _) = source.summed.finish();
    let Extent { size_bytes: expected_bytes, sha256: expected } = manifest.stored;
    if found_bytes != expected_bytes {
        return Err(DecodeError::StoredSize { expected_bytes, found_bytes });
    }
    if found != expected {
        return Err(DecodeError::StoredDigest { expected, found });
    }

    decoded
}

/// Decompresses `source`, which must be exactly one zstd frame, into `plain`. The output must have the `expected` size
/// and, with [`Checksums::Both`], the expected SHA-256.
///
/// The window and the output are limited, so that a corrupt snapshot cannot exhaust memory or fill the disk.
fn decompress(
    source: &mut impl Read,
    expected: Extent,
    checksums: Checksums,
    plain: &mut impl Write,
) -> Result<(), DecodeError> {
    let mut frame = zstd::Decoder::new(source).map_err(DecodeError::Compression)?.single_frame();
    frame.window_log_max(u32::from(MAX_WINDOW_LOG)).map_err(DecodeError::Compression)?;

    let mut plain = Hashed::new(plain);
    let mut found_bytes = 0;
    let mut chunk = vec![0; CHUNK_BYTES];
    loop {
        let read = match frame.read(&mut chunk) {
            Ok(0) => break,
            Ok(read) => read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            Err(error) => return Err(DecodeError::Compression(error)),
        };

        found_bytes += read as u64;
        if found_bytes > expected.size_bytes {
            return Err(DecodeError::PlainSize { expected_bytes: expected.size_bytes, found_bytes });
        }

        let written = match checksums {
            Checksums::Both => plain.write_all(&chunk[..read]),
            // Bypass the hasher.
            Checksums::StoredOnly => plain.inner_mut().write_all(&chunk[..read]),
        };
        written.map_err(DecodeError::Plain)?;
    }

    // The decoder reads ahead, so anything left in its buffer is trailing data.
    let mut rest = frame.finish();
    let trailing_bytes = rest.read(&mut chunk[..1]).map_err(DecodeError::Compression)?;
    if trailing_bytes > 0 {
        return Err(DecodeError::Trailing);
    }

    if found_bytes != expected.size_bytes {
        return Err(DecodeError::PlainSize { expected_bytes: expected.size_bytes, found_bytes });
    }
    let (found, _) = plain.finish();
    if checksums == Checksums::Both && found.sha256 != expected.sha256 {
        return Err(DecodeError::PlainDigest { expected: expected.sha256, found: found.sha256 });
    }

    Ok(())
}

/// Hashes the stored data and saves any read error, which the decompressor would report as its own.
struct Source<R: Read> {
    summed: Hashed<io::Take<R>>,
    failure: Option<io::Error>,
}

impl<R: Read> Read for Source<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.failure.is_some() {
            return Err(io::ErrorKind::Other.into());
        }
        match self.summed.read(buffer) {
            Err(error) if error.kind() != io::ErrorKind::Interrupted => {
                let kind = error.kind();
                self.failure = Some(error);
                Err(kind.into())
            }
            read => read,
        }
    }
}
