//! The API server's `secretbox` encryption of Secrets: a prefix with the key's name, a nonce, then `NaCl`'s
//! XSalsa20-Poly1305.

use crate::node::controller::SharedSecrets;
use anyhow::{Context as _, Result, ensure};
use base64ct::{Base64, Encoding as _};
use e2d_pki::cluster::secrets::{ENCRYPTION_KEYS, parse_encryption_keys};
use poly1305::Poly1305;
use poly1305::universal_hash::KeyInit as _;
use salsa20::XSalsa20;
use salsa20::cipher::{KeyIvInit as _, StreamCipher as _};
use std::collections::BTreeMap;
use zeroize::Zeroizing;

const PREFIX: &[u8] = b"k8s:enc:secretbox:v1:";

/// The cluster's encryption keys, by name.
pub(super) struct Keyring(BTreeMap<String, Zeroizing<Vec<u8>>>);

/// Returns the name of the key that a stored value is encrypted with.
pub(super) fn key_name(stored: &[u8]) -> Option<&str> {
    std::str::from_utf8(stored.strip_prefix(PREFIX)?.split(|byte| *byte == b':').next()?).ok()
}

impl Keyring {
    pub(super) fn new(secrets: &SharedSecrets) -> Self {
        Self::parse(&secrets.get(ENCRYPTION_KEYS))
    }

    pub(super) fn parse(text: &str) -> Self {
        let keys = parse_encryption_keys(text).unwrap_or_default().into_iter();
        Self(keys.filter_map(|(name, key)| Some((name.into(), Base64::decode_vec(key).ok()?.into()))).collect())
    }

    pub(super) fn has_one_key(&self) -> bool {
        self.0.len() == 1
    }

    /// Returns an unencrypted value as it is.
    pub(super) fn decrypt(&self, stored: &[u8]) -> Result<Vec<u8>> {
        let Some(name) = key_name(stored) else { return Ok(stored.into()) };
        let sealed = stored.get(PREFIX.len() + name.len() + 1..).unwrap_or_default();
        let (nonce, rest) = sealed.split_first_chunk().context("the encrypted value is truncated")?;
        let (tag, ciphertext) = rest.split_at_checked(16).context("the encrypted value is truncated")?;
        let (mut cipher, mac) = self.start(name, nonce)?;
        let is_authentic =
            aws_lc_rs::constant_time::verify_slices_are_equal(&mac.compute_unpadded(ciphertext), tag).is_ok();
        ensure!(is_authentic, "the cluster's encryption key {name:?} does not decrypt it");
        let mut plain = ciphertext.to_vec();
        cipher.apply_keystream(&mut plain);
        Ok(plain)
    }

    pub(super) fn encrypt(&self, name: &str, value: Vec<u8>) -> Result<Vec<u8>> {
        let mut nonce = [0; 24];
        aws_lc_rs::rand::fill(&mut nonce).ok().context("the random number generator failed")?;
        self.seal(name, nonce, value)
    }

    fn seal(&self, name: &str, nonce: [u8; 24], mut value: Vec<u8>) -> Result<Vec<u8>> {
        let (mut cipher, mac) = self.start(name, &nonce)?;
        cipher.apply_keystream(&mut value);
        Ok([PREFIX, name.as_bytes(), b":", &nonce, &mac.compute_unpadded(&value), &value].concat())
    }

    /// The first 32 bytes of the key stream are the one-time key of the MAC.
    fn start(&self, name: &str, nonce: &[u8; 24]) -> Result<(XSalsa20, Poly1305)> {
        let cipher = self.0.get(name).and_then(|key| XSalsa20::new_from_slices(key, nonce).ok());
        let mut cipher = cipher.with_context(|| format!("its encryption key {name:?} is not in {ENCRYPTION_KEYS}"))?;
        let mut mac_key = Zeroizing::new([0; 32]);
        cipher.apply_keystream(&mut *mac_key);
        Ok((cipher, Poly1305::new((&*mac_key).into())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::deploy::history::samples::{body, keyring, stored};

    #[test]
    fn a_secret_is_encrypted_as_the_api_server_does() {
        let secret = stored("secret");
        let plain = keyring().decrypt(&secret).unwrap();
        let entry = body(&plain).get(2);
        assert_eq!([entry.get(1).text(), entry.get(2).text()], ["password", "made-up"]);

        let nonce = secret.strip_prefix(b"k8s:enc:secretbox:v1:key1:").unwrap().first_chunk().unwrap();
        assert_eq!(keyring().seal("key1", *nonce, plain).unwrap(), secret);
    }

    #[test]
    fn each_encryption_has_its_own_nonce() {
        let encrypt = || keyring().encrypt("key1", b"plain".into()).unwrap();
        assert_ne!(encrypt(), encrypt());
        assert_eq!(keyring().decrypt(&encrypt()).unwrap(), b"plain");
    }

    #[test]
    fn a_damaged_or_truncated_secret_is_rejected() {
        let secret = stored("secret");
        let keyring = keyring();

        for index in PREFIX.len() + "key1:".len()..secret.len() {
            let mut damaged = secret.clone();
            damaged[index] ^= 1;
            assert!(keyring.decrypt(&damaged).is_err(), "{index}");
            assert!(keyring.decrypt(&secret[..index]).is_err(), "{index}");
        }
    }
}
