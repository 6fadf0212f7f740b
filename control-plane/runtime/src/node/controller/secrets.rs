//! Reads the cluster's shared secrets and lays them out as files, each private key readable only by its user.

use super::{CONFIG_DIR, Controller};
use crate::code::Code;
use crate::node::controller::controller_manager::KEYS;
use crate::node::tree::{File, Private};
use crate::support::{bundle, pool_key};
use aws_lc_rs::digest::{Context, SHA256};
use control_plane_aws::{AwsError, ErrorKind};
use control_plane_services::{KeyError, PoolKey};
use e2d_pki::cluster::secrets::{
    ACCEPTED_GOSSIP_KEYS, ADMIN_CA_FILES, ENCRYPTION_KEYS, GOSSIP_KEY, names, optional_names, parse_encryption_keys,
};
use e2d_pki::cluster::{ClusterCa, Component, SERVICE_ACCOUNT_KEY_FILES};
use e2d_pki::secret_store::{SecretStore, SecretStoreError};
use e2d_pki::{Ca, CaError};
use std::collections::BTreeMap;
use std::fmt;
use zeroize::Zeroizing;

/// The cluster's CAs and shared keys from the secret store, by name.
#[derive(Clone, Default)]
pub struct SharedSecrets {
    values: BTreeMap<String, Zeroizing<String>>,
    /// The Parameter Store path that a controller has read them from.
    pub(super) parameter_path: Option<String>,
}

/// Why the cluster's secrets could not be read.
#[derive(Debug, thiserror::Error)]
pub enum SecretReadError {
    /// A request to the secret store failed.
    #[error(transparent)]
    Vault(#[from] SecretStoreError),
    /// This line of the API server's Secret encryption keys is invalid.
    #[error("line {0} of {ENCRYPTION_KEYS} is invalid: expected a unique name, a space and a base64 32-byte key")]
    EncryptionKey(usize),
    /// A required secret is missing. Controllers never generate secrets.
    #[error("secret {0} not found in the secret store")]
    NoSecret(String),
    /// The service pool's key is malformed.
    #[error("secret {name} is invalid", name = pool_key::NAME)]
    PoolKey(#[from] KeyError),
}

impl SecretReadError {
    /// Returns the reason code.
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::Vault(_) => Code::SecretStoreUnavailable,
            Self::EncryptionKey(_) => Code::InvalidSecret,
            Self::NoSecret(_) => Code::SecretNotFound,
            Self::PoolKey(_) => Code::InvalidPoolKey,
        }
    }
}

impl SharedSecrets {
    /// Reads the secrets, except for the service pool's key, and validates the encryption keys.
    pub async fn read(store: &dyn SecretStore) -> Result<Self, SecretReadError> {
        let mut shared = Self::default();
        for (name, _) in names() {
            let value = store.read(&name).await?.ok_or_else(|| SecretReadError::NoSecret(name.clone()))?;
            shared.set(&name, &String::from_utf8_lossy(&value));
        }
        for (name, _) in optional_secrets() {
            if let Some(value) = read_optional(store, &name).await? {
                shared.set(&name, &String::from_utf8_lossy(&value));
            }
        }

        parse_encryption_keys(&shared.get(ENCRYPTION_KEYS)).map_err(SecretReadError::EncryptionKey)?;
        Ok(shared)
    }

    /// Returns the service pool's key: the stored one, or else the default.
    pub(crate) fn pool_key(&self) -> Zeroizing<String> {
        self.values.get(pool_key::NAME).cloned().unwrap_or_else(|| PoolKey::derive(&self.get(GOSSIP_KEY)))
    }

    /// Loads one of the cluster's CAs with its private key.
    pub fn ca(&self, trust: ClusterCa) -> Result<Ca, CaError> {
        let [certificate, key] = ["crt", "key"].map(|extension| self.get(&format!("{}.{extension}", trust.stem())));
        Ca::from_pem(certificate.as_bytes(), key.as_bytes())
    }

    /// Loads the admin CA. Returns `None` if the cluster has none, or if a rotation has only begun to introduce it.
    pub(crate) fn admin_ca(&self) -> Option<Result<Ca, CaError>> {
        let [bundle, key] = ADMIN_CA_FILES;
        let key = self.values.get(key)?;
        Some(Ca::from_pem(self.get(bundle).as_bytes(), key.as_bytes()))
    }

    /// Returns why the admin CA cannot sign, if the cluster has one.
    pub(crate) fn admin_ca_damage(&self) -> Option<String> {
        let [bundle, key] = ADMIN_CA_FILES;
        match self.admin_ca() {
            Some(Ok(_)) => None,
            Some(Err(error)) => Some(format!("the secrets {bundle} and {key} are not a usable admin CA: {error}")),
            // A rotation introduces the certificate before the key. Its finish revokes what the old CA signs meanwhile.
            None if self.get(bundle).is_empty() || self.signs_with_outgoing_ca() => None,
            None => Some(format!("the secret {key} is missing")),
        }
    }

    /// Returns whether a rotation has added a successor of the Kubernetes CA that signs.
    fn signs_with_outgoing_ca(&self) -> bool {
        let Ok(signer) = self.ca(ClusterCa::Kubernetes) else { return false };
        let signer = signer.certificate();

        let trusted = bundle::parse(&self.get(&format!("{}.crt", ClusterCa::Kubernetes.stem())));
        let newest = trusted.iter().rfind(|ca| bundle::is_same_series(&ca.subject, &signer.subject));
        newest.is_some_and(|newest| newest.der() != signer.der())
    }

    /// Returns the gossip key that e2d accepts but does not encrypt with. There is one only during a rotation.
    pub(crate) fn secondary_gossip_key(&self) -> Option<Zeroizing<String>> {
        let primary = self.gossip_key();
        let accepted = self.get(ACCEPTED_GOSSIP_KEYS);
        accepted.split_whitespace().find(|key| *key != *primary).map(|key| Zeroizing::new(key.to_owned()))
    }

    /// Returns the gossip key that encrypts, as one word. e2d ignores the whitespace in a key file.
    pub(crate) fn gossip_key(&self) -> Zeroizing<String> {
        Zeroizing::new(self.get(GOSSIP_KEY).split_whitespace().collect())
    }

    /// Identifies the secrets that a controller reads only when it boots, which are all but the admin CA. Each has a
    /// random key or is public, so the digest reveals nothing.
    pub(crate) fn digest(&self) -> String {
        let required = names().map(|(name, _)| self.get(&name));

        let mut context = Context::new(&SHA256);
        for value in required.chain([self.get(ACCEPTED_GOSSIP_KEYS), self.pool_key()]) {
            context.update(value.as_bytes());
            context.update(&[0]);
        }
        hex::encode(&context.finish().as_ref()[..8])
    }

    /// Returns a secret, or an empty string if there is none.
    pub(crate) fn get(&self, name: &str) -> Zeroizing<String> {
        self.values.get(name).cloned().unwrap_or_default()
    }

    pub(crate) fn set(&mut self, name: &str, value: &str) {
        self.values.insert(name.into(), Zeroizing::new(value.into()));
    }
}

/// Returns the optional secrets without the service pool's key, which has rules of its own.
fn optional_secrets() -> impl Iterator<Item = (String, bool)> {
    optional_names().filter(|(name, _)| name != pool_key::NAME)
}

/// An IAM policy that lists the required secrets by name denies all others, whether or not they exist.
async fn read_optional(store: &dyn SecretStore, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>, SecretStoreError> {
    let is_denied = |error: &SecretStoreError| {
        error.source.downcast_ref::<AwsError>().is_some_and(|cause| cause.kind == ErrorKind::Denied)
    };
    store.read(name).await.or_else(|error| if is_denied(&error) { Ok(None) } else { Err(error) })
}

/// Records that `secrets` come from this path in Parameter Store, where the controller then follows the admin CA.
pub fn set_parameter_path(secrets: &mut SharedSecrets, path: &str) {
    secrets.parameter_path = Some(path.into());
}

/// Returns the secret `name`, or an empty string if there is none.
pub fn secret(secrets: &SharedSecrets, name: &str) -> Zeroizing<String> {
    secrets.get(name)
}

/// Adds the service pool's optional key, which only `boot` needs.
///
/// After an error the secrets are still usable. They have the `installed` key, or else one that no advertiser has,
/// because the default key may have been revoked.
pub async fn add_pool_key(
    secrets: &mut SharedSecrets,
    store: &dyn SecretStore,
    installed: Option<Zeroizing<String>>,
) -> Result<(), SecretReadError> {
    let isolated = || PoolKey::derive(&Zeroizing::new(["isolated:", &secrets.get(GOSSIP_KEY)].concat()));
    let fallback = installed.unwrap_or_else(isolated);
    secrets.set(pool_key::NAME, &fallback);
    let Some(key) = store.read(pool_key::NAME).await? else {
        secrets.values.remove(pool_key::NAME);
        return Ok(());
    };
    PoolKey::parse(&key)?;
    secrets.set(pool_key::NAME, &String::from_utf8_lossy(&key));
    Ok(())
}

/// Shows only the number of secrets.
impl fmt::Debug for SharedSecrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} secrets", self.values.len())
    }
}

impl Controller {
    /// Returns the files that hold the cluster's secrets. Only root can read a CA key; a component that needs one gets
    /// its own copy.
    #[must_use]
    pub fn secret_files(&self) -> Vec<File> {
        let shared = &self.secrets;
        let file = |name: &str, text, private| File { path: format!("{CONFIG_DIR}/{name}").into(), text, private };
        // The files keep their names from the secret store, so the store can be repopulated from any controller's
        // configuration directory.
        let optional = optional_secrets().filter(|(name, _)| shared.values.contains_key(name));
        let own = names().chain(optional).map(|(name, is_private)| {
            let private = match is_private {
                true if name == SERVICE_ACCOUNT_KEY_FILES[0] => Private::To(Component::ApiServer),
                true if name == GOSSIP_KEY => Private::To(Component::E2d),
                true => Private::ToRoot,
                false => Private::No,
            };
            file(&name, shared.get(&name), private)
        });
        let mut files: Vec<File> = own.collect();
        files.extend(self.client_ca_file());

        let [ca_key, service_account] = KEYS;
        let to_manager = Private::To(Component::ControllerManager);
        files.push(file(ca_key, shared.get(&format!("{}.key", ClusterCa::Kubernetes.stem())), to_manager));
        files.push(file(service_account, shared.get(SERVICE_ACCOUNT_KEY_FILES[0]), to_manager));
        files
    }

    /// Returns the public key file that verifies service account tokens. Components read the signing and verifying keys
    /// only at startup.
    pub(super) fn service_account_public_key(&self) -> File {
        let [_, public] = SERVICE_ACCOUNT_KEY_FILES;
        File { path: format!("{CONFIG_DIR}/{public}").into(), text: self.secrets.get(public), private: Private::No }
    }

    /// Returns the certificate files of these CAs, for components that read them only at startup.
    pub(super) fn ca_files(&self, cas: &[ClusterCa]) -> Vec<File> {
        let file = |trust: &ClusterCa| {
            let name = format!("{}.crt", trust.stem());
            File { path: format!("{CONFIG_DIR}/{name}").into(), text: self.secrets.get(&name), private: Private::No }
        };
        cas.iter().map(file).collect()
    }
}
