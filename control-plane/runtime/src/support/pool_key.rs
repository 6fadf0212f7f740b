//! The service pool's key in a secret store.
//!
//! The default key is a one-way function of e2d's gossip key, so all controllers agree on it even if the store has no
//! entry. Advertisers read only the entry, and operators overwrite it to rotate the key.

use control_plane_services::PoolKey;
use e2d_pki::cluster::secrets::{self, GOSSIP_KEY, SecretsError};
use e2d_pki::secret_store::SecretStore;

pub const NAME: &str = secrets::POOL_KEY;

/// Stores the default key unless there is an entry. Returns whether it did.
pub async fn create(store: &dyn SecretStore) -> Result<bool, SecretsError> {
    if store.read(NAME).await?.is_some() {
        return Ok(false);
    }
    let parent = store.read(GOSSIP_KEY).await?.ok_or_else(|| SecretsError::Missing(GOSSIP_KEY.into()))?;
    Ok(store.create(NAME, PoolKey::derive(&String::from_utf8_lossy(&parent)).as_bytes(), true).await?)
}

/// Like [`secrets::copy`], and also copies the optional secrets that the source has. The pool key is copied last.
pub async fn copy_with_secrets(
    from: &dyn SecretStore,
    to: &dyn SecretStore,
    replace: bool,
) -> Result<Vec<(String, bool)>, SecretsError> {
    let mut changes = Vec::new();
    for (name, is_private) in secrets::optional_names() {
        let current = to.read(&name).await?;
        let Some(value) = from.read(&name).await?.filter(|value| Some(value) != current.as_ref()) else { continue };
        if current.is_some() && !replace {
            return Err(SecretsError::Differs(name));
        }
        changes.push((name, value, is_private, current.is_none()));
    }

    let mut copied = secrets::copy(from, to, replace).await?;
    for (name, value, is_private, is_new) in changes {
        to.replace(&name, &value, is_private).await?;
        copied.push((name, is_new));
    }
    Ok(copied)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::code::Code;
    use crate::node::controller::{SharedSecrets, add_pool_key};
    use e2d_pki::secret_store::DirectorySecretStore;
    use tempfile::TempDir;

    async fn store_without_pool_key() -> (TempDir, DirectorySecretStore) {
        let directory = tempfile::tempdir().unwrap();
        let store = DirectorySecretStore(directory.path().to_owned().try_into().unwrap());
        for (name, is_private) in secrets::names() {
            store.create(&name, format!("key1 {}=\n", "A".repeat(43)).as_bytes(), is_private).await.unwrap();
        }
        (directory, store)
    }

    #[tokio::test]
    async fn controllers_use_the_same_key_before_and_after_it_is_stored() {
        let (_directory, store) = store_without_pool_key().await;
        let before = SharedSecrets::read(&store).await.unwrap();
        assert_ne!(before.pool_key(), before.get(GOSSIP_KEY));
        assert!(create(&store).await.unwrap());
        assert_eq!(*store.read(NAME).await.unwrap().unwrap(), before.pool_key().as_bytes());
    }

    #[tokio::test]
    async fn a_rotated_key_is_kept_copied_and_validated() {
        let ((_one, from), (_two, to)) = (store_without_pool_key().await, store_without_pool_key().await);
        let rotated = PoolKey::derive("rotated");
        from.create(NAME, rotated.as_bytes(), true).await.unwrap();
        assert_eq!(copy_with_secrets(&to, &from, true).await.unwrap(), []);
        assert!(!create(&from).await.unwrap() && create(&to).await.unwrap());
        assert!(matches!(copy_with_secrets(&from, &to, false).await, Err(SecretsError::Differs(_))));
        assert_eq!(copy_with_secrets(&from, &to, true).await.unwrap(), [(NAME.to_owned(), false)]);
        let mut secrets = SharedSecrets::read(&to).await.unwrap();
        add_pool_key(&mut secrets, &to, None).await.unwrap();
        assert_eq!(secrets.pool_key(), rotated);
    }

    #[tokio::test]
    async fn an_invalid_key_falls_back_to_the_installed_one_and_never_to_the_default() {
        let (_directory, store) = store_without_pool_key().await;
        store.create(NAME, b"typo", true).await.unwrap();
        let mut secrets = SharedSecrets::read(&store).await.unwrap();
        let (default, installed) = (secrets.pool_key(), PoolKey::derive("installed"));
        assert_eq!(add_pool_key(&mut secrets, &store, None).await.unwrap_err().code(), Code::InvalidPoolKey);
        assert_ne!(secrets.pool_key(), default);
        add_pool_key(&mut secrets, &store, Some(installed.clone())).await.unwrap_err();
        assert_eq!(secrets.pool_key(), installed);
    }
}
