//! Decodes stored snapshot data into a database, in one pass and bounded memory.
//!
//! Sizes and checksums must match the manifest, and the data must be exactly one frame. Output never exceeds the
//! manifest's uncompressed size, and the window is limited to 32 MiB.

use super::manifest::MAX_WINDOW_LOG;
use super::{Extent, Manifest};
use crate::frames::Opener;
use crate::keys::DataKey;
use crate::summed::Summed;
use e2d_core::id::Digest;
use std::io::{self, Read, Write};

const CHUNK_BYTES: usize = 128 * 1024;

/// Why the bytes are not what the manifest says. What was written until then is to be thrown away.
#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    /// The stored bytes cannot be read. This says nothing about the archive.
    #[error("cannot read snapshot data")]
    Stored(#[source] io::Error),
    /// The database cannot be written. This says nothing about the archive.
    #[error("cannot write the database")]
    Plain(#[source] io::Error),
    /// This version cannot decrypt, or was given no key. This says nothing about the archive.
    #[error("cannot decrypt the snapshot (encrypted with {scheme})")]
    Encrypted {
        /// The manifest's scheme.
        scheme: String,
    },
    /// Fewer or more bytes are stored than the manifest says.
    #[error("snapshot size mismatch: found {}{found_bytes} bytes, expected {expected_bytes}", if found_bytes > expected_bytes { "at least " } else { "" })]
    StoredSize {
        /// The manifest's.
        expected_bytes: u64,
        /// How many there are.
        found_bytes: u64,
    },
    /// The stored bytes are not those that were written.
    #[error("snapshot checksum mismatch: found {found}, expected {expected}")]
    StoredDigest {
        /// The manifest's.
        expected: Digest,
        /// Theirs.
        found: Digest,
    },
    /// The stored bytes are those that were written, but not one zstd frame, or not sealed with the archive's key.
    #[error("cannot decompress snapshot data")]
    Compression(#[source] io::Error),
    /// There is more behind the frame.
    #[error("unexpected data after the compressed database")]
    Trailing,
    /// The database is smaller than the manifest says, or goes on where it should end.
    #[error("database size mismatch: found {}{found_bytes} bytes, expected {expected_bytes}", if found_bytes > expected_bytes { "at least " } else { "" })]
    PlainSize {
        /// The manifest's.
        expected_bytes: u64,
        /// How many there are.
        found_bytes: u64,
    },
    /// The database is not the one that was archived.
    #[error("database checksum mismatch: found {found}, expected {expected}")]
    PlainDigest {
        /// The manifest's.
        expected: Digest,
        /// Its own.
        found: Digest,
    },
}

impl DecodeError {
    /// Whether this is something about the archive, which trying again will not change.
    #[must_use]
    pub fn is_damage(&self) -> bool {
        !matches!(self, Self::Stored(_) | Self::Plain(_) | Self::Encrypted { .. })
    }
}

/// Decompresses stored bytes into a database and checks both against the manifest.
///
/// What is written to `plain` may be used only after this has returned without an error.
pub fn decode(
    stored: impl Read,
    manifest: &Manifest,
    key: Option<&DataKey>,
    plain: &mut impl Write,
) -> Result<(), DecodeError> {
    decode_by(stored, manifest, key, Proof::Both, plain)
}

/// By which digests a database is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Proof {
    /// By that of the stored bytes, and by its own.
    Both,
    /// By that of the stored bytes, which leave nothing open, and zstd's own checksum. A database is many times larger, and whoever restores waits for
    /// its digest, which was made of the very bytes that were compressed.
    Stored,
}

/// The same, by fewer digests if there is a reason.
pub(super) fn decode_by(
    stored: impl Read,
    manifest: &Manifest,
    key: Option<&DataKey>,
    proof: Proof,
    plain: &mut impl Write,
) -> Result<(), DecodeError> {
    let opens = match &manifest.encryption {
        None => None,
        Some(encryption) => {
            let frames = key.filter(|_| encryption.is_known()).and_then(DataKey::frames);
            Some(frames.ok_or_else(|| DecodeError::Encrypted { scheme: encryption.scheme.clone() })?)
        }
    };
    // One byte more than there should be shows that there is more; the rest of it is of no interest.
    let limit = manifest.stored.size_bytes.saturating_add(1);
    let mut source = Source { summed: Summed::new(stored.take(limit)), failure: None };
    let decoded = match opens {
        None => decompress(&mut source, manifest.plain, proof, plain),
        Some(key) => decompress(&mut Opener::new(key, &mut source), manifest.plain, proof, plain),
    };
    if matches!(decoded, Err(DecodeError::Plain(_))) {
        return decoded;
    }
    // What is wrong with the stored bytes comes first: it explains what is wrong with the database.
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

fn decompress(
    source: &mut impl Read,
    expected: Extent,
    proof: Proof,
    plain: &mut impl Write,
) -> Result<(), DecodeError> {
    let mut frame = zstd::Decoder::new(source).map_err(DecodeError::Compression)?.single_frame();
    frame.window_log_max(u32::from(MAX_WINDOW_LOG)).map_err(DecodeError::Compression)?;
    let (mut plain, mut found_bytes) = (Summed::new(plain), 0);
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
        match proof {
            Proof::Both => plain.write_all(&chunk[..read]),
            Proof::Stored => plain.unsummed().write_all(&chunk[..read]),
        }
        .map_err(DecodeError::Plain)?;
    }
    // The reader has read ahead: what it holds now lies behind the frame.
    let mut rest = frame.finish();
    if rest.read(&mut chunk[..1]).map_err(DecodeError::Compression)? > 0 {
        return Err(DecodeError::Trailing);
    }
    if found_bytes != expected.size_bytes {
        return Err(DecodeError::PlainSize { expected_bytes: expected.size_bytes, found_bytes });
    }
    let (found, _) = plain.finish();
    if proof == Proof::Both && found.sha256 != expected.sha256 {
        return Err(DecodeError::PlainDigest { expected: expected.sha256, found: found.sha256 });
    }
    Ok(())
}

/// The stored bytes; remembers an error of theirs, which the decompressor reports as one of its own.
struct Source<R: Read> {
    summed: Summed<io::Take<R>>,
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
