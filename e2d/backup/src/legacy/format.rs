//! Recognizes a database, a compressed stream or an archive by its first bytes.

use super::decrypt::ENCRYPTED_MAGIC;
use super::lzw::LzwDecoder;
use flate2::read::ZlibDecoder;
use std::io::Read;

/// The number of leading bytes that format detection reads: enough for both of bbolt's meta pages.
pub(super) const HEAD_BYTES: u64 = 8192;
const BOLT_MAGIC: [u8; 4] = crate::bolt::MAGIC.to_le_bytes();

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    Database,
    GoEncrypted,
    Gzip,
    Zlib,
    Zstd,
    Xz,
    Bzip2,
    Lzw,
    Tar,
    Zip,
    /// Encrypted by the named tool.
    Encrypted(&'static str),
    Unknown,
}

impl Format {
    pub(super) fn of(head: &[u8]) -> Self {
        let has = |offset: usize, magic: &[u8]| head.get(offset..).is_some_and(|rest| rest.starts_with(magic));
        match head {
            _ if has(16, &BOLT_MAGIC) => Self::Database,
            [0x1f, 0x8b, ..] => Self::Gzip,
            // pzstd starts with a skippable frame.
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => Self::Zstd,
            _ if has(0, b"\xfd7zXZ\0") => Self::Xz,
            _ if has(0, b"PK\x03\x04") => Self::Zip,
            _ if has(0, b"BZh") && has(4, b"1AY&SY") => Self::Bzip2,
            _ if has(257, b"ustar") => Self::Tar,
            _ if has(0, ENCRYPTED_MAGIC) => Self::GoEncrypted,
            _ if has(0, b"age-encryption.org/") || has(0, b"-----BEGIN AGE ") => Self::Encrypted("age"),
            _ if has(0, b"-----BEGIN PGP MESSAGE") => Self::Encrypted("gpg"),
            _ if has(0, b"Salted__") => Self::Encrypted("openssl"),
            // zlib and LZW have no reliable magic number, so try to decode the first bytes.
            _ if decode_start(ZlibDecoder::new(head)).is_some() => Self::Zlib,
            _ if decode_start(LzwDecoder::new(head)).is_some_and(|start| start.ends_with(&BOLT_MAGIC)) => Self::Lzw,
            // The first bbolt meta page is corrupt, but the second has the magic number.
            _ if has(4096 + 16, &BOLT_MAGIC) => Self::Database,
            _ => Self::Unknown,
        }
    }
}

/// Decodes up to the end of bbolt's magic number.
fn decode_start(mut decoder: impl Read) -> Option<[u8; 20]> {
    let mut start = [0; 20];
    decoder.read_exact(&mut start).ok().map(|()| start)
}
