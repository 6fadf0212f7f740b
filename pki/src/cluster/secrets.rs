//! Cluster secrets shared by all controllers. They are created once and replaced only on request.

use super::{ClusterCa, SERVICE_ACCOUNT_KEY_FILES};
use crate::base64;
use crate::ca::{Ca, CaError};
use crate::certificate::Certificate;
use crate::key::{KeyError, KeyType, PrivateKey};
use crate::secret_store::{SecretStore, SecretStoreError};
use crate::{pair, pem};
use jiff::Timestamp;
use std::collections::BTreeMap;
use zeroize::Zeroizing;

#[doc(hidden)]
pub use crate::compat::cluster::secrets::*;

/// The API server's keys for encrypting Secrets at rest, newest first. Each line has a name and 32 bytes in base64.
pub const ENCRYPTION_KEYS: &str = "pki/encryption.keys";
/// e2d's gossip key: 32 bytes in base64. It is separate from the CA key so that rotating the CA does not interrupt
/// gossip.
pub const GOSSIP_KEY: &str = "etcd/gossip.key";
/// The gossip keys that e2d accepts, one per line: the old and the new one during a rotation. Only [`GOSSIP_KEY`]
/// encrypts, so replacing that one secret switches from one key to the other.
pub const ACCEPTED_GOSSIP_KEYS: &str = "etcd/gossip.keys";
/// The bundle and the key of the CA that signs only admin certificates, so that those can be revoked on their own.
pub const ADMIN_CA_FILES: [&str; 2] = ["pki/admin-ca.crt", "pki/admin-ca.key"];
/// The key of the service DNS pool. Its default is derived from [`GOSSIP_KEY`].
pub const POOL_KEY: &str = "services/gossip.key";

/// Parses the content of [`ENCRYPTION_KEYS`] into pairs of name and key.
///
/// Fails with the number of the first line that has no valid key or repeats a name. Skipping that line would make the
/// data encrypted with its key unreadable.
pub fn parse_encryption_keys(text: &str) -> Result<Vec<(&str, &str)>, usize> {
    let mut keys = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        let (name, key) = line.split_once(' ').ok_or(number)?;
        // The API server requires padded base64.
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

/// The cluster that secrets are created for.
#[derive(Clone, Copy, Debug)]
pub struct ClusterIdentity<'a> {
    pub cluster: &'a str,
    /// The cluster's AWS account and region.
    pub environment: &'a str,
    /// The key type for the CAs. The service account key is always RSA.
    pub key_type: KeyType,
}

/// An error creating, checking or copying the cluster's secrets. Secrets that were already written remain.
#[derive(Debug, thiserror::Error)]
pub enum SecretsError {
    #[error(transparent)]
    Vault(#[from] SecretStoreError),
    #[error("secret {name} is not a usable key")]
    Key { name: String, source: KeyError },
    /// A CA certificate could not be generated.
    #[error("cannot create certificate {name}")]
    Authority { name: String, source: CaError },
    /// The secret is missing, but one that is created after it exists, so it must have been lost. A regenerated secret
    /// would be useless and would hide the loss.
    #[error("secret {0} is missing, but related secrets exist")]
    Lost(String),
    /// The destination store has a different value, and replacing that value was not requested.
    #[error("secret {0} already exists with different content")]
    Differs(String),
    /// A CA key does not match its certificate, because only one of the two was restored or replaced.
    #[error("secret {key} does not match {certificate}: they belong to different CAs")]
    Strangers {
        /// The name of the key's secret.
        key: String,
        /// The name of the CA bundle's secret.
        certificate: String,
    },
    /// The source store lacks a secret to copy.
    #[error("secret {0} does not exist")]
    Missing(String),
    /// Another process created the secret first, but it was deleted before it could be read.
    #[error("secret {0} was deleted by another process while secrets were being created")]
    Gone(String),
}

/// Returns the name of each secret and whether it is private.
pub fn names() -> impl Iterator<Item = (String, bool)> {
    let cas = ClusterCa::ALL
        .into_iter()
        .flat_map(|cluster_ca| [(secret_name(cluster_ca, "key"), true), (secret_name(cluster_ca, "crt"), false)]);
    let [private, public] = SERVICE_ACCOUNT_KEY_FILES;
    cas.chain([
        (private.into(), true),
        (public.into(), false),
        (GOSSIP_KEY.into(), true),
        (ENCRYPTION_KEYS.into(), true),
    ])
}

/// Returns the name of each secret that a cluster may lack, and whether it is private.
pub fn optional_names() -> impl Iterator<Item = (String, bool)> {
    let [admin_bundle, admin_key] = ADMIN_CA_FILES;
    let names = [(admin_bundle, false), (admin_key, true), (ACCEPTED_GOSSIP_KEYS, true), (POOL_KEY, true)];
    names.into_iter().map(|(name, is_private)| (name.to_owned(), is_private))
}

fn secret_name(cluster_ca: ClusterCa, extension: &str) -> String {
    format!("{}.{extension}", cluster_ca.stem())
}

/// Fails if a CA's key matches none of the certificates in its bundle. Secrets that the store lacks are taken from
/// `additions`.
pub async fn check_ca_pairs(
    store: &dyn SecretStore,
    additions: &BTreeMap<String, Zeroizing<String>>,
) -> Result<(), SecretsError> {
    for cluster_ca in ClusterCa::ALL {
        let [certificate, key] = ["crt", "key"].map(|extension| secret_name(cluster_ca, extension));
        let mut pair = Vec::new();
        for name in [&certificate, &key] {
            let added = || additions.get(name).map(|text| Zeroizing::new(text.as_bytes().to_vec()));
            pair.extend(store.read(name).await?.or_else(added));
        }
        if let [certificates, text] = &pair[..]
            && !key_matches_bundle(certificates, text)
        {
            return Err(SecretsError::Strangers { key, certificate });
        }
    }
    Ok(())
}

/// Returns whether `key` matches one of `certificates`, of which there are two during a CA rotation. Unparsable input
/// counts as a match, because the code that uses it reports the error.
fn key_matches_bundle(certificates: &[u8], key: &[u8]) -> bool {
    let key = pem::private_key(key).ok().and_then(|key| pair::public_key_info(&key));
    let all = pem::certificates(certificates).unwrap_or_default().into_iter().map(Certificate::parse);
    let all: Vec<Certificate> = all.flatten().collect();
    all.is_empty() || key.is_none_or(|key| all.iter().any(|one| one.public_key_info() == key))
}

/// Creates the secrets that the store lacks, and returns their names.
///
/// Each key is stored before the certificate or public key derived from it, and that is always derived from the stored
/// key, whichever machine created it. Concurrent or interrupted runs therefore converge on one consistent set. It also
/// follows that a key that is missing while a later secret exists was lost; it is not regenerated.
pub async fn create_missing(
    store: &dyn SecretStore,
    identity: ClusterIdentity<'_>,
    now: Timestamp,
) -> Result<Vec<String>, SecretsError> {
    let mut created = Vec::new();

    // Check for lost keys. Each pair is (created later, created earlier), and is read in that order, so that a
    // concurrent run is not mistaken for a loss.
    let cas = ClusterCa::ALL.map(|cluster_ca| (secret_name(cluster_ca, "crt"), secret_name(cluster_ca, "key")));
    let [private_key_name, public_key_name] = SERVICE_ACCOUNT_KEY_FILES;
    let others =
        [(public_key_name.to_owned(), private_key_name.to_owned()), (GOSSIP_KEY.into(), ENCRYPTION_KEYS.into())];
    for (later, earlier) in cas.into_iter().chain(others) {
        let is_lost = store.read(&later).await?.is_some() && store.read(&earlier).await?.is_none();
        if is_lost {
            return Err(SecretsError::Lost(earlier));
        }
    }
    check_ca_pairs(store, &BTreeMap::new()).await?;

    for cluster_ca in ClusterCa::ALL {
        let key = get_or_create_key(store, &secret_name(cluster_ca, "key"), identity.key_type, &mut created).await?;
        let name = secret_name(cluster_ca, "crt");
        if store.read(&name).await?.is_none() {
            let ca = Ca::with_key(&cluster_ca.name(identity.cluster, identity.environment), key, now)
                .map_err(|source| SecretsError::Authority { name: name.clone(), source })?;
            create_if_absent(store, &name, ca.certificate_pem().as_bytes(), false, &mut created).await?;
        }
    }

    let service_account_key = get_or_create_key(store, private_key_name, KeyType::Rsa2048, &mut created).await?;
    if store.read(public_key_name).await?.is_none() {
        create_if_absent(store, public_key_name, service_account_key.public_pem().as_bytes(), false, &mut created)
            .await?;
    }

    // Both are random 256-bit keys. An encryption key is preceded by its name.
    for (name, label) in [(ENCRYPTION_KEYS, "key1 "), (GOSSIP_KEY, "")] {
        if store.read(name).await?.is_none() {
            let mut bytes = Zeroizing::new([0; 32]);
            let random = aws_lc_rs::rand::fill(bytes.as_mut_slice());
            random.map_err(|_| SecretsError::Key { name: name.into(), source: KeyError::Library })?;
            let line = Zeroizing::new(format!("{label}{}\n", *base64::encode(bytes.as_slice())));
            let is_private = true;
            create_if_absent(store, name, line.as_bytes(), is_private, &mut created).await?;
        }
    }

    Ok(created)
}

/// Copies all secrets from one store to another. Returns the name of each secret that was written, and whether it was
/// new in the destination.
///
/// Writes nothing if the source lacks a secret, or if one differs and `replace` is false.
pub async fn copy(
    from: &dyn SecretStore,
    to: &dyn SecretStore,
    replace: bool,
) -> Result<Vec<(String, bool)>, SecretsError> {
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

/// Returns the stored private key, generating it if it is missing. If another process stores one first, returns that
/// one.
async fn get_or_create_key(
    store: &dyn SecretStore,
    name: &str,
    key_type: KeyType,
    created: &mut Vec<String>,
) -> Result<PrivateKey, SecretsError> {
    let unusable = |source| SecretsError::Key { name: name.into(), source };
    if let Some(text) = store.read(name).await? {
        return PrivateKey::from_pem(&text).map_err(unusable);
    }
    let new = PrivateKey::generate(key_type).map_err(unusable)?;
    if create_if_absent(store, name, new.to_pem().map_err(unusable)?.as_bytes(), true, created).await? {
        return Ok(new);
    }
    let text = store.read(name).await?.ok_or_else(|| SecretsError::Gone(name.into()))?;
    PrivateKey::from_pem(&text).map_err(unusable)
}

async fn create_if_absent(
    store: &dyn SecretStore,
    name: &str,
    value: &[u8],
    private: bool,
    created: &mut Vec<String>,
) -> Result<bool, SecretsError> {
    let is_new = store.create(name, value, private).await?;
    if is_new {
        created.push(name.into());
    }
    Ok(is_new)
}
