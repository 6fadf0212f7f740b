//! Derives gossip keys from one or two master secrets.
//!
//! HKDF-SHA256 (RFC 5869) with distinct labels yields the packet keys, the public key ID and the key for the lineage
//! object's owner MAC. Each sending process has its own packet key, so a counter is a safe nonce. Secrets are
//! zeroized on drop and do not implement `Debug`.

use aws_lc_rs::aead::{AES_256_GCM, LessSafeKey, UnboundKey};
use aws_lc_rs::hkdf::{HKDF_SHA256, KeyType, Prk, Salt};
use aws_lc_rs::hmac;
use e2d_core::base::id::{BootId, NodeId};
use std::sync::Arc;
use zeroize::Zeroizing;

const MIN_SECRET_BYTES: usize = 32;

const SALT: &[u8] = b"e2d gossip";
const LABEL_ID: &[u8] = b"e2d gossip key id 1";
const LABEL_PACKETS: &[u8] = b"e2d gossip packets 1";
const LABEL_POOL: &[u8] = b"e2d gossip pool 1: ";
const LABEL_OWNER: &[u8] = b"e2d lineage owner 1";

/// A publicly known secret. It protects nothing, and only lets nodes without a key use the same encryption code path.
const PUBLIC_SECRET: &[u8; MIN_SECRET_BYTES] = b"e2d runs without a key: insecure";

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    #[error("gossip secret has {len} bytes, expected at least 32")]
    TooShort { len: usize },
    #[error("cannot derive the gossip key")]
    Derivation,
}

/// The secret that all gossip keys are derived from: at least 32 bytes, read from a key file or derived from the CA
/// key.
pub struct MasterSecret(Zeroizing<Vec<u8>>);

impl MasterSecret {
    pub fn new(bytes: Zeroizing<Vec<u8>>) -> Result<Self, KeyError> {
        match bytes.len() {
            len if len < MIN_SECRET_BYTES => Err(KeyError::TooShort { len }),
            _ => Ok(Self(bytes)),
        }
    }
}

/// A key's public ID, sent in plaintext in each packet header.
pub(crate) type KeyId = [u8; 4];

/// Which key of the keyring verified a MAC.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyMatch {
    /// The primary key.
    Newest,
    /// The secondary key, which is being rotated out or is not in use yet. The MAC should be rewritten.
    Other,
}

#[derive(Clone)]
struct Key {
    id: KeyId,
    /// The pseudorandom key from which each sending process derives its own packet key.
    packets: Prk,
    owner: hmac::Key,
}

/// Usually one or two keys: the first encrypts, and all decrypt. Cheap to clone. `Input::Keys` replaces it in a running
/// engine.
///
/// A rotation without disruption takes three rounds over all nodes: (old, new), (new, old), (new).
#[derive(Clone)]
pub struct Keyring {
    keys: Arc<[Key]>,
    is_public: bool,
}

impl Keyring {
    /// Creates a keyring that encrypts with `first` and decrypts with either key.
    pub fn new(first: &MasterSecret, second: Option<&MasterSecret>) -> Result<Self, KeyError> {
        let keys = [Some(first), second].into_iter().flatten().map(|secret| Key::derive(&secret.0));
        Ok(Self { keys: keys.collect::<Result<_, _>>()?, is_public: false })
    }

    /// Creates the keyring for nodes without a key. Anyone can read and forge their packets, so the caller must listen
    /// only on loopback, unless configured to be insecure.
    pub fn insecure() -> Result<Self, KeyError> {
        Ok(Self { keys: [Key::derive(PUBLIC_SECRET)?].into(), is_public: true })
    }

    /// Returns the keyring whose packets only nodes with the same pool label can read. The owner MAC stays the same.
    pub fn in_pool(&self, label: &str) -> Result<Self, KeyError> {
        let keys = self.keys.iter().map(|key| key.in_pool(label));
        Ok(Self { keys: keys.collect::<Result<_, _>>()?, is_public: self.is_public })
    }

    /// Returns the keyring that encrypts like this one, and also decrypts what `other` does.
    #[must_use]
    pub fn also_reading(&self, other: &Self) -> Self {
        Self { keys: self.keys.iter().chain(other.keys.iter()).cloned().collect(), is_public: self.is_public }
    }

    #[must_use]
    pub fn is_insecure(&self) -> bool {
        self.is_public
    }

    /// Computes the MAC that marks the lineage object as this cluster's: HMAC-SHA256 (RFC 2104) of `bytes`, with the
    /// primary key.
    #[must_use]
    pub fn owner_mac(&self, bytes: &[u8]) -> [u8; 32] {
        let mut mac = [0; 32];
        if let Some(key) = self.keys.first() {
            mac.copy_from_slice(hmac::sign(&key.owner, bytes).as_ref());
        }
        mac
    }

    /// Returns which key, if any, produced `mac` for `bytes`. Takes constant time per key.
    #[must_use]
    pub fn verify_owner(&self, bytes: &[u8], mac: &[u8; 32]) -> Option<KeyMatch> {
        let fits = |key: &Key| hmac::verify(&key.owner, bytes, mac).is_ok();
        match self.keys.iter().position(fits)? {
            0 => Some(KeyMatch::Newest),
            _ => Some(KeyMatch::Other),
        }
    }

    /// Returns the key ID and the encryption key of the process (`node`, `boot`).
    pub(crate) fn sealing_key(&self, node: NodeId, boot: BootId) -> Option<(KeyId, LessSafeKey)> {
        let key = self.keys.first()?;
        Some((key.id, key.packet_key(node, boot)?))
    }

    /// Returns the candidate decryption keys for a packet from (`node`, `boot`) with this key ID. There are two only if
    /// the IDs collide.
    pub(crate) fn opening_keys(&self, id: KeyId, node: NodeId, boot: BootId) -> impl Iterator<Item = LessSafeKey> {
        self.keys.iter().filter(move |key| key.id == id).filter_map(move |key| key.packet_key(node, boot))
    }

    pub(crate) fn contains(&self, id: KeyId) -> bool {
        self.keys.iter().any(|key| key.id == id)
    }
}

impl Key {
    fn derive(secret: &[u8]) -> Result<Self, KeyError> {
        let root = Salt::new(HKDF_SHA256, SALT).extract(secret);
        let owner = root.expand(&[LABEL_OWNER], hmac::HMAC_SHA256).map_err(|_| KeyError::Derivation)?.into();
        Self::for_packets(&root, owner)
    }

    fn in_pool(&self, label: &str) -> Result<Self, KeyError> {
        let info = [LABEL_POOL, label.as_bytes()];
        let root = self.packets.expand(&info, HKDF_SHA256).map_err(|_| KeyError::Derivation)?.into();
        Self::for_packets(&root, self.owner.clone())
    }

    fn for_packets(root: &Prk, owner: hmac::Key) -> Result<Self, KeyError> {
        let mut id = KeyId::default();
        let filled = root.expand(&[LABEL_ID], OutputLength(id.len())).and_then(|okm| okm.fill(&mut id));
        filled.map_err(|_| KeyError::Derivation)?;
        let packets = root.expand(&[LABEL_PACKETS], HKDF_SHA256).map_err(|_| KeyError::Derivation)?.into();
        Ok(Self { id, packets, owner })
    }

    fn packet_key(&self, node: NodeId, boot: BootId) -> Option<LessSafeKey> {
        let (node, boot) = (node.0.to_be_bytes(), boot.0.to_be_bytes());
        let info = [node.as_slice(), &boot];
        let okm = self.packets.expand(&info, &AES_256_GCM).ok()?;
        Some(LessSafeKey::new(UnboundKey::from(okm)))
    }
}

struct OutputLength(usize);

impl KeyType for OutputLength {
    fn len(&self) -> usize {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secret(byte: u8) -> MasterSecret {
        MasterSecret::new(Zeroizing::new(vec![byte; 32])).unwrap()
    }

    #[test]
    fn a_short_secret_is_refused() {
        let error = MasterSecret::new(Zeroizing::new(vec![7; 31])).err().unwrap();
        assert_eq!(error.to_string(), "gossip secret has 31 bytes, expected at least 32");
    }

    #[test]
    fn owner_mac_verifies_only_with_a_key_of_the_keyring() {
        let old = Keyring::new(&secret(1), None).unwrap();
        let both = Keyring::new(&secret(2), Some(&secret(1))).unwrap();
        let mac = old.owner_mac(b"lineage");
        assert_eq!(old.verify_owner(b"lineage", &mac), Some(KeyMatch::Newest));
        assert_eq!(both.verify_owner(b"lineage", &mac), Some(KeyMatch::Other));
        assert_eq!(both.verify_owner(b"lineage", &both.owner_mac(b"lineage")), Some(KeyMatch::Newest));
        assert_eq!(both.verify_owner(b"another", &mac), None);
        assert_eq!(Keyring::new(&secret(2), None).unwrap().verify_owner(b"lineage", &mac), None);
    }

    #[test]
    fn a_pool_changes_the_packet_key_but_not_the_owner_mac() {
        let plain = Keyring::new(&secret(1), None).unwrap();
        let [one, same, other] = ["one", "one", "other"].map(|label| plain.in_pool(label).unwrap());

        assert!(same.contains(one.keys[0].id));
        assert!(!other.contains(one.keys[0].id));
        assert!(!plain.contains(one.keys[0].id));
        assert_eq!(one.owner_mac(b"lineage"), plain.owner_mac(b"lineage"));
    }

    /// MACs are kept in the backup store and key IDs are sent on the wire, so neither may ever change for a given
    /// secret.
    #[test]
    fn key_derivation_matches_the_version_1_golden_values() {
        let ring = Keyring::new(&secret(1), None).unwrap();
        assert_eq!(hex::encode(ring.keys[0].id), "15b75898");
        let mac = "b62d0c8f626b161c2491bc12b97ad5070abd2795ac8e8b6f102190f88253a11d";
        assert_eq!(hex::encode(ring.owner_mac(b"lineage")), mac);
    }
}
