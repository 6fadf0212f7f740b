//! Cluster secrets shared by all controllers. They are created once and replaced only on request.

use super::{SERVICE_ACCOUNT, Trust};
use crate::authority::{Authority, AuthorityError};
use crate::base64;
use crate::certificate::Certificate;
use crate::key::{KeyError, KeyType, PrivateKey};
use crate::vault::{Vault, VaultError};
use crate::{pair, pem};
use jiff::Timestamp;
use std::collections::BTreeMap;
use zeroize::Zeroizing;

/// The keys that the API server encrypts Secrets with in etcd, the newest first: a name and 32 bytes in base64 on each line.
pub const ENCRYPTION_KEYS: &str = "pki/encryption.keys";
/// What e2d's nodes seal gossip with: 32 bytes in base64. It is a secret of its own, so that an authority may be followed by another while they
/// go on hearing each other.
pub const GOSSIP_KEY: &str = "etcd/gossip.key";

/// The keys in the text of [`ENCRYPTION_KEYS`], each with its name.
///
/// # Errors
///
/// The number of the first line that holds none, or a name for the second time. Whoever left out such a line could not read what was encrypted
/// with its key.
pub fn encryption_keys(text: &str) -> Result<Vec<(&str, &str)>, usize> {
    let mut keys = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        let (name, key) = line.split_once(' ').ok_or(number)?;
        // The API server wants it padded.
        let is_key = key.len() == 44 && base64::decode(key.as_bytes()).is_some_and(|bytes| bytes.len() == 32);
        let is_name =
            !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
        if !is_key || !is_name || keys.iter().any(|(other, _)| *other == name) {
            return Err(number);
        }
        keys.push((name, key));
    }
    if keys.is_empty() { Err(1) } else { Ok(keys) }
}

/// Whose secrets they are.
#[derive(Clone, Copy, Debug)]
pub struct Owner<'a> {
    /// The cluster's name.
    pub cluster: &'a str,
    /// The account and region that it is in.
    pub environment: &'a str,
    /// The kind of key that authorities get. Service accounts' is always RSA.
    pub key_type: KeyType,
}

/// Why the set is not whole. What was made before stays.
#[derive(Debug, thiserror::Error)]
pub enum SecretsError {
    /// The vault.
    #[error(transparent)]
    Vault(#[from] VaultError),
    /// A key is there, or was to be made, and cannot be used.
    #[error("secret {name} is not a usable key")]
    Key {
        /// Which.
        name: String,
        /// What is wrong.
        source: KeyError,
    },
    /// An authority's certificate could not be made.
    #[error("cannot create certificate {name}")]
    Authority {
        /// Which.
        name: String,
        /// Why.
        source: AuthorityError,
    },
    /// It was there once: what belongs to it still is. Another one in its place would be of no use, and would hide the loss.
    #[error("secret {0} is missing, but related secrets exist")]
    Lost(String),
    /// Another one is there, and was not to be replaced.
    #[error("secret {0} already exists with different content")]
    Differs(String),
    /// Two secrets are of two generations: one of them was brought back, or put there, alone.
    #[error("secret {key} does not match {certificate}: they belong to different CAs")]
    Strangers {
        /// The private key.
        key: String,
        /// The certificates of its authority.
        certificate: String,
    },
    /// There is none to copy.
    #[error("secret {0} does not exist")]
    Missing(String),
    /// What another machine has just kept is gone.
    #[error("secret {0} was deleted by another process while secrets were being created")]
    Gone(String),
}

/// The names of all secrets, and whether each is private.
pub fn names() -> impl Iterator<Item = (String, bool)> {
    let authorities =
        Trust::ALL.into_iter().flat_map(|trust| [(file(trust, "key"), true), (file(trust, "crt"), false)]);
    let [private, public] = SERVICE_ACCOUNT;
    authorities.chain([
        (private.into(), true),
        (public.into(), false),
        (GOSSIP_KEY.into(), true),
        (ENCRYPTION_KEYS.into(), true),
    ])
}

fn file(trust: Trust, ending: &str) -> String {
    format!("{}.{ending}", trust.stem())
}

/// Fails if the key of an authority belongs to none of its certificates, in a vault that gets those of `more` which it lacks.
pub async fn check(vault: &dyn Vault, more: &BTreeMap<String, Zeroizing<String>>) -> Result<(), SecretsError> {
    for trust in Trust::ALL {
        let [certificate, key] = ["crt", "key"].map(|ending| file(trust, ending));
        let mut pair = Vec::new();
        for name in [&certificate, &key] {
            let added = || more.get(name).map(|text| Zeroizing::new(text.as_bytes().to_vec()));
            pair.extend(vault.read(name).await?.or_else(added));
        }
        if let [certificates, text] = &pair[..]
            && !belongs(certificates, text)
        {
            return Err(SecretsError::Strangers { key, certificate });
        }
    }
    Ok(())
}

/// Whether a key is that of one of some certificates: while one authority follows another, there are two. What cannot be read is told by whoever
/// needs it.
fn belongs(certificates: &[u8], key: &[u8]) -> bool {
    let key = pem::private_key(key).ok().and_then(|key| pair::public_key_info(&key));
    let all = pem::certificates(certificates).unwrap_or_default().into_iter().map(Certificate::parse);
    let all: Vec<Certificate> = all.flatten().collect();
    all.is_empty() || key.is_none_or(|key| all.iter().any(|one| one.public_key_info() == key))
}

/// Makes those secrets that the vault lacks. Returns the names of those that are new.
///
/// A key comes before what is made from it, and that is made from the key which the vault has, whoever made it: so machines that do
/// this at once, or one that was interrupted, end with one set that belongs together. For the same reason a key that is missing where what
/// came after it is there was lost, and is not made again.
pub async fn complete(vault: &dyn Vault, owner: Owner<'_>, now: Timestamp) -> Result<Vec<String>, SecretsError> {
    let mut made = Vec::new();
    // Each of these comes before the one that is read first here.
    let authorities = Trust::ALL.map(|trust| (file(trust, "crt"), file(trust, "key")));
    let [private, public] = SERVICE_ACCOUNT;
    let others = [(public.to_owned(), private.to_owned()), (GOSSIP_KEY.into(), ENCRYPTION_KEYS.into())];
    for (later, earlier) in authorities.into_iter().chain(others) {
        if vault.read(&later).await?.is_some() && vault.read(&earlier).await?.is_none() {
            return Err(SecretsError::Lost(earlier));
        }
    }
    check(vault, &BTreeMap::new()).await?;
    for trust in Trust::ALL {
        let key = key(vault, &file(trust, "key"), owner.key_type, &mut made).await?;
        let name = file(trust, "crt");
        if vault.read(&name).await?.is_none() {
            let authority = Authority::with_key(&trust.name(owner.cluster, owner.environment), key, now)
                .map_err(|source| SecretsError::Authority { name: name.clone(), source })?;
            keep(vault, &name, authority.certificate_pem().as_bytes(), false, &mut made).await?;
        }
    }
    let signer = key(vault, private, KeyType::Rsa2048, &mut made).await?;
    if vault.read(public).await?.is_none() {
        keep(vault, public, signer.public_pem().as_bytes(), false, &mut made).await?;
    }
    for (name, label) in [(ENCRYPTION_KEYS, "key1 "), (GOSSIP_KEY, "")] {
        if vault.read(name).await?.is_none() {
            let mut bytes = Zeroizing::new([0; 32]);
            let random = aws_lc_rs::rand::fill(bytes.as_mut_slice());
            random.map_err(|_| SecretsError::Key { name: name.into(), source: KeyError::Library })?;
            let line = Zeroizing::new(format!("{label}{}\n", *base64::encode(bytes.as_slice())));
            keep(vault, name, line.as_bytes(), true, &mut made).await?;
        }
    }
    Ok(made)
}

/// Brings the secrets of one vault to another. Returns the names of those that were not the same there, and whether there was none.
///
/// Nothing is written if one of them is missing, or if one differs and may not be replaced.
pub async fn copy(from: &dyn Vault, to: &dyn Vault, replace: bool) -> Result<Vec<(String, bool)>, SecretsError> {
    let mut changes = Vec::new();
    for (name, private) in names() {
        let value = from.read(&name).await?.ok_or_else(|| SecretsError::Missing(name.clone()))?;
        let other = to.read(&name).await?;
        if other.as_ref().is_some_and(|other| *other != value) && !replace {
            return Err(SecretsError::Differs(name));
        }
        if other.as_ref() != Some(&value) {
            changes.push((name, value, private, other.is_none()));
        }
    }
    for (name, value, private, _) in &changes {
        to.replace(name, value, *private).await?;
    }
    Ok(changes.into_iter().map(|(name, _, _, is_new)| (name, is_new)).collect())
}

/// The private key that the vault has, or now has.
async fn key(
    vault: &dyn Vault,
    name: &str,
    key_type: KeyType,
    made: &mut Vec<String>,
) -> Result<PrivateKey, SecretsError> {
    let unusable = |source| SecretsError::Key { name: name.into(), source };
    if let Some(text) = vault.read(name).await? {
        return PrivateKey::from_pem(&text).map_err(unusable);
    }
    let new = PrivateKey::generate(key_type).map_err(unusable)?;
    if keep(vault, name, new.to_pem().map_err(unusable)?.as_bytes(), true, made).await? {
        return Ok(new);
    }
    let text = vault.read(name).await?.ok_or_else(|| SecretsError::Gone(name.into()))?;
    PrivateKey::from_pem(&text).map_err(unusable)
}

async fn keep(
    vault: &dyn Vault,
    name: &str,
    value: &[u8],
    private: bool,
    made: &mut Vec<String>,
) -> Result<bool, SecretsError> {
    let is_new = vault.create(name, value, private).await?;
    if is_new {
        made.push(name.into());
    }
    Ok(is_new)
}
