//! Decrypts Go e2d backups. This format is never written.
//!
//! | bytes | content |
//! |---|---|
//! | 10 | `ENCRYPTED:` |
//! | 1 to 10 | database size, encoded by Go's `PutVarint` |
//! | 16 | initial counter |
//! | database size | database, encrypted with AES-256-CTR |
//! | 32 | HMAC-SHA-512/256 (RFC 2104) of the database |
//!
//! The cipher and the MAC share one key: the SHA-512/256 of the DER in the CA key file. The tag covers only the
//! plaintext and comes last, so nothing is authenticated until everything is decrypted.

use super::BackupImportError;
use crate::snapshot::{fill, is_database};
use aws_lc_rs::cipher::{AES_256, DecryptionContext, StreamingDecryptingKey, UnboundCipherKey};
use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::digest::{Context, SHA512_256, digest};
use aws_lc_rs::iv::FixedLength;
use std::fmt;
use std::io::{self, Read};
use zeroize::Zeroizing;

/// The first bytes of an encrypted backup.
pub(super) const ENCRYPTED_MAGIC: &[u8] = b"ENCRYPTED:";
const KEY_BYTES: usize = 32;
const TAG_BYTES: usize = 32;
const CHUNK_BYTES: usize = 128 * 1024;
/// The block size of SHA-512/256.
const BLOCK_BYTES: usize = 128;
/// The block size of AES.
const CIPHER_BLOCK_BYTES: usize = 16;

/// The key of Go e2d's encrypted backups. It is zeroized on drop and hidden from `Debug`.
#[derive(Clone)]
pub struct LegacyKey(Zeroizing<[u8; KEY_BYTES]>);

impl LegacyKey {
    /// Derives the key from the CA's private key, given as the DER bytes in its PEM file.
    #[must_use]
    pub fn from_ca_key(der: &[u8]) -> Self {
        let mut key = Zeroizing::new([0; KEY_BYTES]);
        key.copy_from_slice(digest(&SHA512_256, der).as_ref());
        Self(key)
    }
}

impl fmt::Debug for LegacyKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OldKey")
    }
}

/// Decrypts a backup of the earlier Go implementation of e2d, and passes chunks of plaintext to `write_plaintext`.
///
/// `source` starts after the `ENCRYPTED:` header. It holds the plaintext's size, the IV, the AES-256-CTR ciphertext,
/// and an HMAC tag of the plaintext. The tag is verified last, so the chunks must not be used unless this returns `Ok`.
pub(super) fn decrypt(
    key: &LegacyKey,
    source: &mut dyn Read,
    mut write_plaintext: impl FnMut(&[u8]) -> Result<(), BackupImportError>,
) -> Result<(), BackupImportError> {
    let crypto_error = |_| BackupImportError::Library;
    let claimed_bytes = read_size(source)?;
    let mut counter = [0; CIPHER_BLOCK_BYTES];
    source.read_exact(&mut counter).map_err(BackupImportError::Packed)?;

    let cipher = UnboundCipherKey::new(&AES_256, key.0.as_slice()).map_err(crypto_error)?;
    let context = DecryptionContext::Iv128(FixedLength::from(counter));
    let mut cipher = StreamingDecryptingKey::ctr(cipher, context).map_err(crypto_error)?;
    let mut hmac = Hmac::new(key);

    let mut chunk = vec![0; CHUNK_BYTES];
    let mut output = vec![0; CHUNK_BYTES + CIPHER_BLOCK_BYTES];
    let mut held_back = 0;
    let mut found_bytes = 0;
    let mut has_bolt_magic = false;
    loop {
        // Hold back the last 32 bytes, which may be the tag.
        let read = fill(source, &mut chunk[held_back..]).map_err(BackupImportError::Packed)?;
        let end = held_back + read;
        let ciphertext_end = end.saturating_sub(TAG_BYTES);
        if read == 0 {
            break;
        }

        let update = cipher.update(&chunk[..ciphertext_end], &mut output).map_err(crypto_error)?;
        let plain = update.written();
        let is_first_chunk = found_bytes == 0;
        has_bolt_magic |= is_first_chunk && is_database(plain);
        found_bytes += plain.len() as u64;
        hmac.update(plain);
        write_plaintext(plain)?;

        chunk.copy_within(ciphertext_end..end, 0);
        held_back = end - ciphertext_end;
    }

    if found_bytes != claimed_bytes || held_back != TAG_BYTES {
        return Err(BackupImportError::Size { claimed_bytes, found_bytes });
    }

    match verify_slices_are_equal(&hmac.finish(), &chunk[..TAG_BYTES]) {
        Ok(()) => Ok(()),
        // The magic number only selects the error message: if it decrypted correctly, the key was right.
        Err(_) if has_bolt_magic => Err(BackupImportError::Changed),
        Err(_) => Err(BackupImportError::OtherKey),
    }
}

/// Reads the database size from the header. It is a zigzag varint: 7 bits per byte, least significant first, with the
/// sign in the lowest bit.
fn read_size(source: &mut dyn Read) -> Result<u64, BackupImportError> {
    let mut number = 0;
    for shift in (0..u64::BITS).step_by(7) {
        let mut byte = [0];
        source.read_exact(&mut byte).map_err(BackupImportError::Packed)?;
        number |= u64::from(byte[0] & 0x7f) << shift;
        if byte[0] < 0x80 {
            if number & 1 == 0 {
                return Ok(number >> 1);
            }
            break;
        }
    }
    Err(BackupImportError::Packed(io::Error::new(io::ErrorKind::InvalidData, "invalid size header")))
}

/// HMAC-SHA-512/256, which `aws_lc_rs` does not provide.
struct Hmac {
    inner: Context,
    outer: Context,
}

impl Hmac {
    fn new(key: &LegacyKey) -> Self {
        let keyed = |pad: u8| {
            let mut block = Zeroizing::new([pad; BLOCK_BYTES]);
            block.iter_mut().zip(key.0.iter()).for_each(|(padded, byte)| *padded ^= byte);
            let mut context = Context::new(&SHA512_256);
            context.update(block.as_slice());
            context
        };
        Self { inner: keyed(0x36), outer: keyed(0x5c) }
    }

    fn update(&mut self, bytes: &[u8]) {
        self.inner.update(bytes);
    }

    fn finish(mut self) -> [u8; TAG_BYTES] {
        self.outer.update(self.inner.finish().as_ref());
        let mut tag = [0; TAG_BYTES];
        tag.copy_from_slice(self.outer.finish().as_ref());
        tag
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pipe::tests::pattern;
    use proptest::prelude::*;

    fn key(byte: u8) -> LegacyKey {
        LegacyKey::from_ca_key(&[byte])
    }

    /// Encrypts as Go e2d does, without the `ENCRYPTED:` header.
    fn encrypt(plain: &[u8]) -> Vec<u8> {
        let mut ciphertext = Vec::new();
        let mut size = (plain.len() as u64) << 1;
        while size >= 0x80 {
            ciphertext.push(size as u8 | 0x80);
            size >>= 7;
        }
        ciphertext.push(size as u8);
        ciphertext.extend([9; CIPHER_BLOCK_BYTES]);
        // In CTR mode, encryption and decryption are the same operation.
        let cipher = UnboundCipherKey::new(&AES_256, key(1).0.as_slice()).unwrap();
        let context = DecryptionContext::Iv128(FixedLength::from([9; CIPHER_BLOCK_BYTES]));
        let mut out = vec![0; plain.len() + CIPHER_BLOCK_BYTES];
        let mut cipher = StreamingDecryptingKey::ctr(cipher, context).unwrap();
        ciphertext.extend(cipher.update(plain, &mut out).unwrap().written());
        let mut tag = Hmac::new(&key(1));
        tag.update(plain);
        ciphertext.extend(tag.finish());
        ciphertext
    }

    fn decrypted(ciphertext: &[u8], key: &LegacyKey) -> Result<Vec<u8>, BackupImportError> {
        let mut plain = Vec::new();
        decrypt(key, &mut { ciphertext }, |bytes| {
            plain.extend(bytes);
            Ok(())
        })?;
        Ok(plain)
    }

    #[test]
    fn decryption_round_trips_at_chunk_boundaries() {
        for length in [0, 1, 31, 32, 33, CHUNK_BYTES - 32, CHUNK_BYTES - 1, CHUNK_BYTES, 3 * CHUNK_BYTES + 5] {
            assert!(decrypted(&encrypt(&pattern(length)), &key(1)).unwrap() == pattern(length), "{length}");
        }
    }

    /// RFC 4231 test case 2, with SHA-512/256 instead of SHA-512. The expected value is from Python's `hmac`.
    #[test]
    fn hmac_matches_a_reference_vector() {
        let mut padded = Zeroizing::new([0; KEY_BYTES]);
        padded[..4].copy_from_slice(b"Jefe");
        let mut tag = Hmac::new(&LegacyKey(padded));
        tag.update(b"what do ya want ");
        tag.update(b"for nothing?");
        let expected = "6df7b24630d5ccb2ee335407081a87188c221489768fa2020513b2d593359456";
        assert_eq!(e2d_core::base::id::Digest(tag.finish()).to_string(), expected);
    }

    proptest! {
        /// S15 S22: any modified or missing byte is detected, and the size header is not trusted.
        #[test]
        fn modified_or_truncated_backup_fails_to_decrypt(at in 0..1000_usize, bit in 0..8) {
            let ciphertext = encrypt(&pattern(1000 - 50));
            let mut flipped = ciphertext.clone();
            flipped[at] ^= 1_u8 << bit;
            prop_assert!(decrypted(&flipped, &key(1)).is_err());
            prop_assert!(decrypted(&ciphertext[..at], &key(1)).is_err());
        }
    }
}
