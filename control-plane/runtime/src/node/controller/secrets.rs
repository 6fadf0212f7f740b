//! Reads the cluster's shared secrets and lays them out as files, each private key readable only by its user.

use super::{CONFIG_DIR, Controller};
use crate::code::Code;
use crate::node::controller::controller_manager::KEYS;
use crate::node::tree::{File, Private};
use crate::support::pool_key;
use control_plane_services::{KeyError, PoolKey};
use e2d_pki::cluster::secrets::{ENCRYPTION_KEYS, GOSSIP_KEY, names, parse_encryption_keys};
use e2d_pki::cluster::{ClusterCa, Component, SERVICE_ACCOUNT_KEY_FILES};
use e2d_pki::secret_store::{SecretStore, SecretStoreError};
use e2d_pki::{Ca, CaError};
use std::collections::BTreeMap;
use std::fmt;
use zeroize::Zeroizing;

/// The cluster's CAs and shared keys from the secret store, by name.
#[derive(Clone, Default)]
pub struct SharedSecrets(BTreeMap<String, Zeroizing<String>>);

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
    /// Reads all required secrets, and validates the encryption keys.
    pub async fn read(store: &dyn SecretStore) -> Result<Self, SecretReadError> {
        let mut shared = Self::default();
        for (name, _) in names() {
            let value = store.read(&name).await?.ok_or_else(|| SecretReadError::NoSecret(name.clone()))?;
            shared.0.insert(name, Zeroizing::new(String::from_utf8_lossy(&value).into_owned()));
        }
        parse_encryption_keys(&shared.get(ENCRYPTION_KEYS)).map_err(SecretReadError::EncryptionKey)?;
        Ok(shared)
    }

    /// Returns the service pool's key: the stored one, or else the default.
    pub(crate) fn pool_key(&self) -> Zeroizing<String> {
        self.0.get(pool_key::NAME).cloned().unwrap_or_else(|| PoolKey::derive(&self.get(GOSSIP_KEY)))
    }

    /// Loads one of the cluster's CAs with its private key.
    pub fn ca(&self, trust: ClusterCa) -> Result<Ca, CaError> {
        let [certificate, key] = ["crt", "key"].map(|extension| self.get(&format!("{}.{extension}", trust.stem())));
        Ca::from_pem(certificate.as_bytes(), key.as_bytes())
    }

    pub(crate) fn get(&self, name: &str) -> Zeroizing<String> {
        self.0.get(name).cloned().unwrap_or_default()
    }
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
    secrets.0.insert(pool_key::NAME.into(), fallback);
    let Some(key) = store.read(pool_key::NAME).await? else {
        secrets.0.remove(pool_key::NAME);
        return Ok(());
    };
    PoolKey::parse(&key)?;
    secrets.0.insert(pool_key::NAME.into(), Zeroizing::new(String::from_utf8_lossy(&key).into_owned()));
    Ok(())
}

/// Shows only the number of secrets.
impl fmt::Debug for SharedSecrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} secrets", self.0.len())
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
        let own = names().map(|(name, is_private)| {
            let private = match is_private {
                true if name == SERVICE_ACCOUNT_KEY_FILES[0] => Private::To(Component::ApiServer),
                true if name == GOSSIP_KEY => Private::To(Component::E2d),
                true => Private::ToRoot,
                false => Private::No,
            };
            file(&name, shared.get(&name), private)
        });
        let mut files: Vec<File> = own.collect();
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
