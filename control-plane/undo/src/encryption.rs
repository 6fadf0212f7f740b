//! The API server's encryption at rest. An encrypted value starts with `k8s:enc:PROVIDER:v1:KEY_NAME:`.
//!
//! `config` reads and writes an `EncryptionConfiguration`, `provider` has the ciphers, and `rule` matches resources.

mod config;
mod provider;
mod rule;
#[cfg(test)]
mod tests;

use super::Name;
use super::name::PREFIX;
use anyhow::{Context as _, Result, bail};
use base64ct::{Base64, Encoding as _};
use camino::Utf8PathBuf;
use e2d_pki::cluster::secrets::{ENCRYPTION_KEYS, parse_encryption_keys};
use provider::Provider;
use rule::Rule;
use std::borrow::Cow;
use zeroize::Zeroizing;

const ENCRYPTED: &[u8] = b"k8s:enc:";
/// Bounds what an error shows of a damaged value.
const MAX_HEADER_BYTES: usize = 128;

/// A cluster's encryption keys, and the resources that they are configured for.
#[derive(Clone)]
pub struct Keyring {
    /// Without duplicates, so that an index identifies a key.
    keys: Vec<Key>,
    rules: Vec<Rule>,
    origin: Origin,
    /// `aesgcm` authenticates the whole etcd key.
    etcd_prefix: String,
}

#[derive(Clone, PartialEq, Eq)]
struct Key {
    provider: Provider,
    name: String,
    secret: Zeroizing<Vec<u8>>,
}

#[derive(Clone, PartialEq, Eq)]
enum Origin {
    Unset,
    SecretStore,
    File(Utf8PathBuf),
}

/// How a value is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scheme {
    Plain,
    /// Encrypted with the keyring's key at this index.
    Key(usize),
    Kms,
}

impl Key {
    fn header(&self) -> [&[u8]; 5] {
        [ENCRYPTED, self.provider.name().as_bytes(), b":v1:", self.name.as_bytes(), b":"]
    }

    /// Returns what follows the header, if the header names this key.
    fn strip_header<'a>(&self, stored: &'a [u8]) -> Option<&'a [u8]> {
        let mut rest = stored;
        for part in self.header() {
            rest = rest.strip_prefix(part)?;
        }
        Some(rest)
    }
}

impl Default for Keyring {
    fn default() -> Self {
        Self { keys: Vec::new(), rules: Vec::new(), origin: Origin::Unset, etcd_prefix: PREFIX.into() }
    }
}

impl Keyring {
    /// Reads the secret store's list of keys.
    pub fn parse(text: &str) -> Self {
        let mut keys = Vec::new();
        for (name, encoded) in parse_encryption_keys(text).unwrap_or_default() {
            if let Ok(secret) = Base64::decode_vec(encoded) {
                keys.push(Key { provider: Provider::Secretbox, name: name.into(), secret: secret.into() });
            }
        }

        let rules = vec![Rule { resources: vec!["secrets".into()], scheme: Scheme::Key(0) }];
        Self { keys, rules, origin: Origin::SecretStore, ..Self::default() }
    }

    /// Returns whether `control-plane` configures the API servers, which then encrypt Secrets and nothing else.
    pub(crate) fn is_from_secret_store(&self) -> bool {
        self.origin == Origin::SecretStore
    }

    pub(crate) fn has_several_keys(&self) -> bool {
        self.keys.len() > 1
    }

    /// Returns the index of the rule that applies to a resource.
    pub(crate) fn rule_of(&self, resource: &str) -> Option<usize> {
        self.rules.iter().position(|rule| rule.covers(resource))
    }

    /// Returns how an API server with this configuration would write a resource.
    pub(crate) fn configured_scheme(&self, resource: &str) -> Scheme {
        self.rule_of(resource).map_or(Scheme::Plain, |index| self.rules[index].scheme)
    }

    /// Returns an unencrypted value as it is.
    pub(crate) fn decrypt<'a>(&self, name: &Name, stored: &'a [u8]) -> Result<Cow<'a, [u8]>> {
        Ok(self.open(name, stored)?.1)
    }

    /// Fails unless the value can be decrypted, because another cluster's key can have the same name.
    pub(crate) fn scheme_of(&self, name: &Name, stored: &[u8]) -> Result<Scheme> {
        Ok(self.open(name, stored)?.0)
    }

    /// Encrypts a new value of an object with the provider and key of its `stored` value, if that has any.
    pub(crate) fn encrypt_like(&self, name: &Name, stored: &[u8], plain: Vec<u8>) -> Result<Vec<u8>> {
        self.encrypt(self.scheme_of(name, stored)?, name, plain)
    }

    /// Edits a stored value, and keeps its encryption.
    pub(crate) fn edit(
        &self,
        name: &Name,
        stored: &[u8],
        change: impl FnOnce(&[u8]) -> Result<Vec<u8>>,
    ) -> Result<Vec<u8>> {
        let plain = change(&self.decrypt(name, stored)?)?;
        self.encrypt_like(name, stored, plain)
    }

    pub(crate) fn encrypt(&self, scheme: Scheme, name: &Name, plain: Vec<u8>) -> Result<Vec<u8>> {
        let key = match scheme {
            Scheme::Plain => return Ok(plain),
            Scheme::Key(index) => self.keys.get(index).context("the encryption key is missing")?,
            Scheme::Kms => bail!("cannot encrypt {name}: KMS providers are not supported"),
        };

        let mut nonce = vec![0; key.provider.nonce_bytes()];
        aws_lc_rs::rand::fill(&mut nonce).ok().context("the random number generator failed")?;

        let sealed = key.provider.seal(&key.secret, &nonce, &name.key_under(&self.etcd_prefix), plain);
        let sealed = sealed.with_context(|| format!("cannot encrypt {name}"))?;
        Ok([key.header().concat(), nonce, sealed].concat())
    }

    /// Tries the keys of all rules, because a past value may predate a change of the rules.
    fn open<'a>(&self, name: &Name, stored: &'a [u8]) -> Result<(Scheme, Cow<'a, [u8]>)> {
        if !stored.starts_with(ENCRYPTED) {
            return Ok((Scheme::Plain, Cow::Borrowed(stored)));
        }

        let etcd_key = name.key_under(&self.etcd_prefix);
        for (index, key) in self.keys.iter().enumerate() {
            if let Some(body) = key.strip_header(stored)
                && let Some(plain) = key.provider.open(&key.secret, &etcd_key, body)
            {
                return Ok((Scheme::Key(index), Cow::Owned(plain)));
            }
        }
        bail!(self.why_unreadable(stored))
    }

    fn why_unreadable(&self, stored: &[u8]) -> String {
        let header = String::from_utf8_lossy(&stored[..stored.len().min(MAX_HEADER_BYTES)]);
        let parts: Vec<&str> = header.splitn(6, ':').collect();
        let [_, _, provider, _, name, _] = parts[..] else { return "the encrypted value is truncated".into() };

        if provider == "kms" {
            return format!("it is encrypted by the KMS provider {name:?}, and KMS is not supported");
        }
        if Provider::named(provider).is_none() {
            return format!("it is encrypted by the unknown provider {provider:?}");
        }

        let origin = match &self.origin {
            Origin::Unset => {
                return format!("it needs the {provider} encryption key {name:?}; pass --encryption-config");
            }
            Origin::SecretStore => ENCRYPTION_KEYS,
            Origin::File(path) => path.as_str(),
        };
        let has_name = self.keys.iter().any(|key| key.strip_header(stored).is_some());
        if has_name {
            format!("the {provider} encryption key {name:?} in {origin} does not decrypt it")
        } else {
            format!("its {provider} encryption key {name:?} is not in {origin}")
        }
    }
}
