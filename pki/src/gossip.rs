//! Derives the master secret for gossip encryption.
//!
//! By default every node has the CA private key, as with Go e2d. The secret is HKDF-SHA256 (RFC 5869) over the key's
//! numbers in canonical form, with no salt and a dedicated `info` label. It is therefore independent of the key's file
//! format and reveals nothing about the key. (Go e2d hashed the key file's DER and used the result for three purposes.)
//!
//! Nodes that should not hold the CA key share a key file instead. It contains at least 32 random bytes, and its
//! encoding is detected from its characters:
//!
//! | characters | encoding | generate with |
//! |---|---|---|
//! | an even number of hex digits | hex | `openssl rand -hex 32` |
//! | other base64 characters | base64 | `openssl rand -base64 32` |
//! | anything beyond printable ASCII and whitespace | raw | `head -c 32 /dev/urandom` |
//!
//! Surrounding whitespace and line breaks in text are ignored. Any other text is rejected, as is a key with fewer than
//! [`MIN_DISTINCT_BYTES`] distinct bytes, which was probably typed. A passphrase that is valid base64 cannot be
//! distinguished from random bytes.
//!
//! Key IDs, encryption and replay protection are in the gossip crate.

use crate::base64;
use crate::durable::{self, ReadError};
use crate::key::{KeyError, PrivateKey};
use crate::pem;
use crate::permission::Exposure;
use aws_lc_rs::hkdf::{HKDF_SHA256, KeyType, Salt};
use camino::{Utf8Path, Utf8PathBuf};
use secrecy::SecretString;
use std::fmt;
use zeroize::Zeroizing;

#[doc(hidden)]
pub use crate::compat::gossip::*;

pub const SECRET_BYTES: usize = 32;
/// The minimum size of a key file's content after decoding.
pub const MIN_KEY_BYTES: usize = 32;
/// The maximum size of a key file before decoding.
pub const MAX_KEY_FILE_BYTES: usize = 4096;
/// The minimum number of distinct byte values in a decoded key. The probability that 32 random bytes have fewer is
/// below 10^-12.
pub const MIN_DISTINCT_BYTES: usize = 16;

pub const MIN_PASSPHRASE_CHARS: usize = 16;

/// The HKDF label for a secret derived from a CA key. Changing it changes the secret, which partitions gossip between
/// old and new nodes.
const CA_KEY_LABEL: &[u8] = b"e2d gossip secret of an authority key, version 1";
/// The HKDF label for a secret derived from a key file. Changing it partitions gossip. It differs from the label for a
/// CA key so that the two sources never yield the same secret.
const KEY_FILE_LABEL: &[u8] = b"e2d gossip secret of a key file, version 1";

/// A 32-byte secret. `Debug` does not print it, and it does not implement `PartialEq`.
#[derive(Clone)]
pub struct GossipSecret(Zeroizing<[u8; SECRET_BYTES]>);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecretSource {
    /// The CA's private key file.
    AuthorityKey(Utf8PathBuf),
    /// A file of random bytes.
    KeyFile(Utf8PathBuf),
}

/// An error loading a gossip secret, key file or passphrase.
#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    #[error(transparent)]
    Read(#[from] ReadError),
    /// A world-accessible file must be assumed compromised.
    #[error(
        "{path} is world-accessible (mode {mode:04o}); replace the secret or run `chmod 0600` on it \
         (in a Pod, set `defaultMode: 0440` and `fsGroup`)"
    )]
    Exposed { path: Utf8PathBuf, mode: u32 },
    #[error("invalid private key {path}")]
    Key { path: Utf8PathBuf, source: KeyError },
    #[error("invalid key file {path}")]
    Material { path: Utf8PathBuf, source: KeyMaterialError },
    #[error("invalid passphrase file {0}: expected one line of at least {MIN_PASSPHRASE_CHARS} characters")]
    NoPassphrase(Utf8PathBuf),
    #[error("{0} and {1} yield the same secret; key rotation needs two different keys")]
    Same(Utf8PathBuf, Utf8PathBuf),
}

/// The reason that a key file's content is rejected. It never includes the content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyMaterialError {
    #[error("key file is larger than {MAX_KEY_FILE_BYTES} bytes")]
    TooLarge,
    #[error("key is neither hex nor base64; generate one with `openssl rand -base64 32`")]
    NotEncoded,
    #[error("key has only {0} bytes, expected at least {MIN_KEY_BYTES}; generate one with `openssl rand -base64 32`")]
    TooShort(usize),
    #[error("key is not random (only {0} distinct byte values); generate one with `openssl rand -base64 32`")]
    NotRandom(usize),
    #[error("expected random bytes, found PEM, as in an SSH or TLS key; generate one with `openssl rand -base64 32`")]
    Pem,
}

/// The current gossip secret and, during a key rotation, a second one that is still accepted.
#[derive(Clone, Debug)]
pub struct GossipSecrets {
    /// Used to encrypt and decrypt.
    pub current: GossipSecret,
    /// Used only to decrypt.
    pub former: Option<GossipSecret>,
}

impl GossipSecrets {
    /// Loads the current secret and the optional decrypt-only one. Fails if they are equal.
    pub fn load(current: &SecretSource, former: Option<&SecretSource>) -> Result<Self, SecretError> {
        let secrets =
            Self { current: GossipSecret::load(current)?, former: former.map(GossipSecret::load).transpose()? };
        match (&secrets.former, former) {
            (Some(secret), Some(source)) if secret.0 == secrets.current.0 => {
                Err(SecretError::Same(current.path().into(), source.path().into()))
            }
            _ => Ok(secrets),
        }
    }
}

impl SecretSource {
    #[must_use]
    pub fn path(&self) -> &Utf8Path {
        match self {
            Self::AuthorityKey(path) | Self::KeyFile(path) => path,
        }
    }
}

impl GossipSecret {
    /// Derives the secret from a file. Rejects a world-accessible file.
    pub fn load(source: &SecretSource) -> Result<Self, SecretError> {
        let path = source.path();
        let content = read_private_file(path)?;
        match source {
            SecretSource::AuthorityKey(_) => {
                Self::from_ca_key(&content).map_err(|source| SecretError::Key { path: path.into(), source })
            }
            SecretSource::KeyFile(_) => {
                Self::from_key_file(&content).map_err(|source| SecretError::Material { path: path.into(), source })
            }
        }
    }

    pub fn from_ca_key(pem: &[u8]) -> Result<Self, KeyError> {
        let numbers = PrivateKey::from_pem(pem)?.canonical_bytes()?;
        Self::derive(&numbers, CA_KEY_LABEL).ok_or(KeyError::Library)
    }

    pub fn from_key_file(content: &[u8]) -> Result<Self, KeyMaterialError> {
        Self::derive(&parse_key_material(content)?, KEY_FILE_LABEL).ok_or(KeyMaterialError::NotEncoded)
    }

    fn derive(material: &[u8], label: &[u8]) -> Option<Self> {
        let mut secret = Zeroizing::new([0; SECRET_BYTES]);
        let extracted = Salt::new(HKDF_SHA256, &[]).extract(material);
        let info = [label];
        extracted.expand(&info, SecretLength).ok()?.fill(secret.as_mut_slice()).ok()?;
        Some(Self(secret))
    }

    #[must_use]
    pub fn expose(&self) -> &[u8; SECRET_BYTES] {
        &self.0
    }
}

struct SecretLength;

impl KeyType for SecretLength {
    fn len(&self) -> usize {
        SECRET_BYTES
    }
}

/// Loads and validates the random bytes of a key file, for uses other than gossip. The caller must derive keys from
/// them with its own labels. Rejects a world-accessible file.
pub fn load_key_material(path: &Utf8Path) -> Result<Zeroizing<Vec<u8>>, SecretError> {
    parse_key_material(&read_private_file(path)?).map_err(|source| SecretError::Material { path: path.into(), source })
}

/// Loads a CA private key as the DER stored in its file, which is what Go e2d derived its keys from. Rejects a
/// world-accessible file.
pub fn load_ca_key_der(path: &Utf8Path) -> Result<Zeroizing<Vec<u8>>, SecretError> {
    let der = pem::private_key(&read_private_file(path)?);
    let der = der.map_err(|error| SecretError::Key { path: path.into(), source: error.into() })?;
    Ok(Zeroizing::new(der.secret_der().to_vec()))
}

/// Loads a passphrase, which must be one line of at least `MIN_PASSPHRASE_CHARS` characters. Rejects a world-accessible
/// file.
pub fn load_passphrase(path: &Utf8Path) -> Result<SecretString, SecretError> {
    let content = read_private_file(path)?;
    let passphrase = std::str::from_utf8(&content).map_or_default(str::trim);
    let is_line = !passphrase.chars().any(char::is_control) && passphrase.chars().count() >= MIN_PASSPHRASE_CHARS;
    if is_line { Ok(passphrase.into()) } else { Err(SecretError::NoPassphrase(path.into())) }
}

/// Reads a file, and rejects it if it is world-accessible.
fn read_private_file(path: &Utf8Path) -> Result<Zeroizing<Vec<u8>>, SecretError> {
    let content = durable::read(path)?;
    if Exposure::from_mode(content.mode) == Exposure::World {
        return Err(SecretError::Exposed { path: path.into(), mode: content.mode });
    }
    Ok(content.bytes)
}

/// Decodes a key file's content, and rejects it if it is too short or does not look random.
fn parse_key_material(content: &[u8]) -> Result<Zeroizing<Vec<u8>>, KeyMaterialError> {
    let material = decode(content)?;
    if material.len() < MIN_KEY_BYTES {
        return Err(KeyMaterialError::TooShort(material.len()));
    }
    let distinct = count_distinct_bytes(&material);
    if distinct < MIN_DISTINCT_BYTES {
        return Err(KeyMaterialError::NotRandom(distinct));
    }
    Ok(material)
}

fn decode(content: &[u8]) -> Result<Zeroizing<Vec<u8>>, KeyMaterialError> {
    if content.len() > MAX_KEY_FILE_BYTES {
        return Err(KeyMaterialError::TooLarge);
    }
    if !content.iter().all(|byte| byte.is_ascii_graphic() || byte.is_ascii_whitespace()) {
        return Ok(Zeroizing::new(content.to_vec()));
    }
    if content.starts_with(b"-----BEGIN ") {
        return Err(KeyMaterialError::Pem);
    }
    let text: Zeroizing<Vec<u8>> = {
        let mut text = Zeroizing::new(Vec::with_capacity(content.len()));
        // Remove only line breaks. Other inner whitespace stays, so that decoding rejects it.
        text.extend(content.trim_ascii().iter().filter(|byte| !matches!(byte, b'\n' | b'\r')));
        text
    };
    if text.len().is_multiple_of(2) && text.iter().all(u8::is_ascii_hexdigit) {
        let mut bytes = Zeroizing::new(vec![0; text.len() / 2]);
        hex::decode_to_slice(text.as_slice(), &mut bytes).map_err(|_| KeyMaterialError::NotEncoded)?;
        return Ok(bytes);
    }
    base64::decode(&text).ok_or(KeyMaterialError::NotEncoded)
}

fn count_distinct_bytes(bytes: &[u8]) -> usize {
    let mut seen = [false; 256];
    for byte in bytes {
        seen[usize::from(*byte)] = true;
    }
    seen.iter().filter(|seen| **seen).count()
}

impl fmt::Debug for GossipSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("GossipSecret(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn key_file_error(content: impl AsRef<[u8]>) -> KeyMaterialError {
        GossipSecret::from_key_file(content.as_ref()).unwrap_err()
    }

    /// This test and the next pin the key derivation, because changing it would partition gossip in every cluster. Both
    /// expected values were computed with an independent HKDF implementation.
    #[test]
    fn key_file_secret_matches_the_known_answer() {
        let content: Vec<u8> = (128..160).collect();
        let secret = GossipSecret::from_key_file(&content).unwrap();
        assert_eq!(hex::encode(secret.expose()), "3edcc0a954f9f7d360371e2539966de307acd524ad89a7b35c715319dd27a1d9");
    }

    #[test]
    fn ca_key_secret_matches_the_known_answer() {
        // The published P-256 test key of RFC 6979, appendix A.2.5.
        let key = "-----BEGIN PRIVATE KEY-----\n\
            MEECAQAwEwYHKoZIzj0CAQYIKoZIzj0DAQcEJzAlAgEBBCDJr6nYRbp1FmtcIVdn\n\
            sdaTTlDD2zbomxJ7imIrEg9nIQ==\n-----END PRIVATE KEY-----\n";
        let secret = GossipSecret::from_ca_key(key.as_bytes()).unwrap();
        assert_eq!(hex::encode(secret.expose()), "1d7ef05291ad521d29f6e83f59ea5cd5ab598cd7615f0280327be58ba3dadb86");
    }

    #[test]
    fn each_invalid_key_file_has_a_specific_error() {
        assert_eq!(key_file_error(""), KeyMaterialError::TooShort(0));
        assert_eq!(key_file_error("0123456789abcdef"), KeyMaterialError::TooShort(8));
        assert_eq!(key_file_error("c2hvcnQ="), KeyMaterialError::TooShort(5));
        assert_eq!(key_file_error("correct horse battery staple, for all of us"), KeyMaterialError::NotEncoded);
        assert_eq!(key_file_error("00".repeat(64)), KeyMaterialError::NotRandom(1));
        assert_eq!(key_file_error("0123456789abcdef".repeat(8)), KeyMaterialError::NotRandom(8));
        assert_eq!(key_file_error([0xff; 64]), KeyMaterialError::NotRandom(1));
        assert_eq!(key_file_error("A".repeat(MAX_KEY_FILE_BYTES + 1)), KeyMaterialError::TooLarge);
        assert_eq!(
            key_file_error("-----BEGIN PRIVATE KEY-----\nAAEC\n-----END PRIVATE KEY-----\n"),
            KeyMaterialError::Pem
        );
    }

    proptest! {
        /// Also checks that a secret is never all zeros.
        #[test]
        fn arbitrary_key_files_never_panic(content: Vec<u8>) {
            if let Ok(secret) = GossipSecret::from_key_file(&content) {
                prop_assert_ne!(*secret.expose(), [0; SECRET_BYTES]);
            }
        }

        #[test]
        fn flipping_any_key_bit_changes_the_secret(mut content in proptest::collection::vec(128_u8..=255, 64..100), bit in 0_usize..512) {
            prop_assume!(count_distinct_bytes(&content) > MIN_DISTINCT_BYTES + 1);
            let before = *GossipSecret::from_key_file(&content).unwrap().expose();
            content[bit / 8] ^= 1 << (bit % 8);
            prop_assert_ne!(*GossipSecret::from_key_file(&content).unwrap().expose(), before);
        }
    }
}
