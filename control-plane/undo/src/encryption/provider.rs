//! The ciphers of `k8s.io/apiserver/pkg/storage/value/encrypt`. Each stores a nonce or IV, and then the sealed value.

use aws_lc_rs::aead::{self, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::cipher::{
    self, DecryptionContext, EncryptionContext, PaddedBlockDecryptingKey, PaddedBlockEncryptingKey, UnboundCipherKey,
};
use poly1305::Poly1305;
use poly1305::universal_hash::KeyInit as _;
use salsa20::XSalsa20;
use salsa20::cipher::{KeyIvInit as _, StreamCipher as _};
use zeroize::Zeroizing;

/// How an object starts in protobuf, JSON and CBOR.
const OBJECT_STARTS: [&[u8]; 3] = [b"k8s\0", b"{\"", b"\xd9\xd9\xf7"];
const POLY1305_TAG_BYTES: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Provider {
    AesCbc,
    AesGcm,
    /// `NaCl`'s XSalsa20-Poly1305.
    Secretbox,
}

impl Provider {
    pub(super) fn named(name: &str) -> Option<Self> {
        [Self::AesCbc, Self::AesGcm, Self::Secretbox].into_iter().find(|provider| provider.name() == name)
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::AesCbc => "aescbc",
            Self::AesGcm => "aesgcm",
            Self::Secretbox => "secretbox",
        }
    }

    pub(super) fn nonce_bytes(self) -> usize {
        match self {
            Self::AesCbc => 16,
            Self::AesGcm => 12,
            Self::Secretbox => 24,
        }
    }

    /// Returns what follows the nonce, or `None` if the key or the nonce has the wrong length.
    pub(super) fn seal(self, secret: &[u8], nonce: &[u8], etcd_key: &str, mut value: Vec<u8>) -> Option<Vec<u8>> {
        match self {
            Self::AesCbc => {
                let key = PaddedBlockEncryptingKey::cbc_pkcs7(cbc_key(secret)?).ok()?;
                key.less_safe_encrypt(&mut value, EncryptionContext::Iv128(nonce.try_into().ok()?)).ok()?;
                Some(value)
            }
            Self::AesGcm => {
                let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
                gcm_key(secret)?.seal_in_place_append_tag(nonce, Aad::from(etcd_key), &mut value).ok()?;
                Some(value)
            }
            Self::Secretbox => {
                let (mut stream, mac) = start_secretbox(secret, nonce)?;
                stream.apply_keystream(&mut value);

                let mut sealed = mac.compute_unpadded(&value).to_vec();
                sealed.extend(value);
                Some(sealed)
            }
        }
    }

    /// `body` starts with the nonce. Returns `None` for a wrong key or a damaged value.
    pub(super) fn open(self, secret: &[u8], etcd_key: &str, body: &[u8]) -> Option<Vec<u8>> {
        let (nonce, sealed) = body.split_at_checked(self.nonce_bytes())?;
        match self {
            Self::AesCbc => open_cbc(secret, nonce, sealed.to_vec()),
            Self::AesGcm => open_gcm(secret, nonce, etcd_key, sealed.to_vec()),
            Self::Secretbox => open_secretbox(secret, nonce, sealed),
        }
    }
}

fn open_cbc(secret: &[u8], iv: &[u8], mut value: Vec<u8>) -> Option<Vec<u8>> {
    let has_whole_blocks = !value.is_empty() && value.len().is_multiple_of(iv.len());
    if !has_whole_blocks {
        return None;
    }

    let key = PaddedBlockDecryptingKey::cbc_pkcs7(cbc_key(secret)?).ok()?;
    let length = key.decrypt(&mut value, DecryptionContext::Iv128(iv.try_into().ok()?)).ok()?.len();
    value.truncate(length);

    // CBC has no MAC, and one wrong key in 256 yields valid padding.
    let is_object = OBJECT_STARTS.iter().any(|start| value.starts_with(start));
    is_object.then_some(value)
}

fn open_gcm(secret: &[u8], nonce: &[u8], etcd_key: &str, mut value: Vec<u8>) -> Option<Vec<u8>> {
    let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
    let length = gcm_key(secret)?.open_in_place(nonce, Aad::from(etcd_key), &mut value).ok()?.len();
    value.truncate(length);
    Some(value)
}

fn open_secretbox(secret: &[u8], nonce: &[u8], sealed: &[u8]) -> Option<Vec<u8>> {
    let (tag, ciphertext) = sealed.split_at_checked(POLY1305_TAG_BYTES)?;
    let (mut stream, mac) = start_secretbox(secret, nonce)?;
    aws_lc_rs::constant_time::verify_slices_are_equal(&mac.compute_unpadded(ciphertext), tag).ok()?;

    let mut plain = ciphertext.to_vec();
    stream.apply_keystream(&mut plain);
    Some(plain)
}

fn cbc_key(secret: &[u8]) -> Option<UnboundCipherKey> {
    let algorithm = match secret.len() {
        16 => &cipher::AES_128,
        24 => &cipher::AES_192,
        _ => &cipher::AES_256,
    };
    UnboundCipherKey::new(algorithm, secret).ok()
}

fn gcm_key(secret: &[u8]) -> Option<LessSafeKey> {
    let algorithm = match secret.len() {
        16 => &aead::AES_128_GCM,
        24 => &aead::AES_192_GCM,
        _ => &aead::AES_256_GCM,
    };
    UnboundKey::new(algorithm, secret).ok().map(LessSafeKey::new)
}

/// The first 32 bytes of the key stream are the one-time key of the MAC.
fn start_secretbox(secret: &[u8], nonce: &[u8]) -> Option<(XSalsa20, Poly1305)> {
    let mut stream = XSalsa20::new_from_slices(secret, nonce).ok()?;
    let mut mac_key = Zeroizing::new([0; 32]);
    stream.apply_keystream(&mut *mac_key);
    Some((stream, Poly1305::new((&*mac_key).into())))
}
