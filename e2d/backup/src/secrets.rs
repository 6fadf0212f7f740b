//! Backs up cluster secrets to the backup store. Kubernetes Secrets in a restored database are unreadable without
//! their key.
//!
//! All secrets go in one object, `secrets/<seconds>-<nonce>.enc`, next to its data key. It is always encrypted,
//! regardless of the snapshot settings. This module never deletes these objects, and retention does not apply to
//! them.

use crate::frames::{Decryptor, Encryptor};
use crate::keys::{DataKey, KeyError, KeyLocation, Keys};
use crate::store::{Disposition, Key, Store, StoreError, for_each_entry, put_once, put_or_repair};
use e2d_core::base::id::{Epoch, Nonce};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::io::{self, Read as _};
use zeroize::Zeroizing;

#[doc(hidden)]
pub use crate::compat::secrets::*;

const PREFIX: &str = "secrets/";
const OBJECT_SUFFIX: &str = ".enc";
const DATA_KEY_SUFFIX: &str = ".key";
/// Maximum size of a secrets object. A cluster's secrets are about 20 kB.
const MAX_BYTES: usize = 1 << 20;
/// Secrets belong to the whole lineage, not to one epoch.
const EPOCH: Epoch = Epoch(0);

/// Secret values by name.
pub type Secrets = BTreeMap<String, Zeroizing<String>>;

/// Secrets could not be saved or read. Existing backups are unchanged.
#[derive(Debug, thiserror::Error)]
pub enum SecretsError {
    /// Backup encryption is off.
    #[error("backing up secrets requires a master key, but backup encryption is off")]
    InClear,
    #[error(transparent)]
    Key(#[from] KeyError),
    #[error("cannot read or write the secrets backup")]
    Store(#[from] StoreError),
    #[error("{object} is corrupt")]
    Damaged { object: String, source: io::Error },
}

impl SecretsError {
    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Key(source) => source.disposition(),
            Self::Store(source) => source.disposition(),
            Self::InClear | Self::Damaged { .. } => Disposition::Fatal,
        }
    }
}

/// Saves an encrypted copy of the secrets, and returns its object key. `nonce` must be fresh.
pub async fn save(
    store: &dyn Store,
    keys: &Keys,
    secrets: &Secrets,
    nonce: Nonce,
    now: Timestamp,
) -> Result<Key, SecretsError> {
    // The newest copy is found by name, so this one must sort last even if the clock was set back.
    let mut second = now.as_second().max(0);
    let second_of = |key: &Key| key.as_str().strip_prefix(PREFIX)?.get(..12)?.parse::<i64>().ok();
    for_each_entry(store, PREFIX, None, |entry| second = second.max(second_of(&entry.key).map_or(0, |last| last + 1)))
        .await?;
    let name = format!("{PREFIX}{second:012}-{nonce}");
    let data_key = keys.create_data_key(store, key_location(&name)).await?.ok_or(SecretsError::InClear)?;
    let object = Key::trusted(format!("{name}{OBJECT_SUFFIX}"));
    let ciphertext = encrypt(&data_key, &object, secrets)
        .map_err(|source| SecretsError::Damaged { object: object.to_string(), source })?;
    put_once(store, &object, &ciphertext).await?;
    Ok(object)
}

/// A decrypted backup of the secrets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretsBackup {
    pub secrets: Secrets,
    /// Newer backups that were skipped because their master keys are not configured.
    pub passed_over: Vec<Key>,
}

/// Reads the newest backup that the configured master keys can decrypt.
///
/// Returns `None` if there is no backup. Fails if backups exist but all use other master keys.
pub async fn newest(store: &dyn Store, keys: &Keys) -> Result<Option<SecretsBackup>, SecretsError> {
    let objects = list(store).await?;
    let (mut passed_over, mut key_error) = (Vec::new(), None);
    // Keys sort by time, so this goes from newest to oldest.
    for object in objects.into_iter().rev() {
        let data_key =
            match keys.load_data_key(store, &key_location(object.as_str().trim_end_matches(OBJECT_SUFFIX))).await {
                Ok(data_key) => data_key,
                Err(error @ KeyError::Unknown { .. }) => {
                    key_error.get_or_insert(error);
                    passed_over.push(object);
                    continue;
                }
                Err(error) => return Err(error.into()),
            };
        let Some(found) = store.get(&object, MAX_BYTES).await? else { continue };
        let secrets = decrypt(&data_key, &object, &found.bytes)
            .map_err(|source| SecretsError::Damaged { object: object.to_string(), source })?;
        return Ok(Some(SecretsBackup { secrets, passed_over }));
    }
    key_error.map_or(Ok(None), |error| Err(error.into()))
}

/// Copies the newest backup to a replica, under the replica's master key.
pub(crate) async fn copy_newest(
    source: (&dyn Store, &Keys),
    replica: &dyn Store,
    keys: &Keys,
) -> Result<(), SecretsError> {
    let Some(object) = list(source.0).await?.pop() else { return Ok(()) };
    let Some(found) = source.0.get(&object, MAX_BYTES).await? else { return Ok(()) };
    let location = key_location(object.as_str().trim_end_matches(OBJECT_SUFFIX));

    if let Some(copy) = replica.get(&object, MAX_BYTES).await?
        && let Ok(key) = keys.load_data_key(replica, &location).await
        && decrypt(&key, &object, &copy.bytes).is_ok()
    {
        return Ok(());
    }

    keys.import_data_key(replica, source, &location).await?;
    decrypt(&keys.load_data_key(replica, &location).await?, &object, &found.bytes)
        .map_err(|source| SecretsError::Damaged { object: object.to_string(), source })?;
    Ok(put_or_repair(replica, &object, &found.bytes, MAX_BYTES).await?)
}

/// Lists the backups, oldest first.
async fn list(store: &dyn Store) -> Result<Vec<Key>, StoreError> {
    let mut objects = Vec::new();
    for_each_entry(store, PREFIX, None, |entry| {
        objects.extend(Some(entry.key).filter(|key| key.as_str().ends_with(OBJECT_SUFFIX)));
    })
    .await?;
    Ok(objects)
}

/// Lists the data keys of all secrets backups.
pub async fn key_locations(store: &dyn Store) -> Result<Vec<KeyLocation>, StoreError> {
    let mut found = Vec::new();
    for_each_entry(store, PREFIX, None, |entry| {
        found.extend(entry.key.as_str().strip_suffix(DATA_KEY_SUFFIX).map(key_location));
    })
    .await?;
    Ok(found)
}

fn key_location(name: &str) -> KeyLocation {
    KeyLocation::new(Key::trusted(format!("{name}{DATA_KEY_SUFFIX}")), EPOCH)
}

fn label(object: &Key) -> Vec<u8> {
    format!("e2d secrets frames 1 {object}").into_bytes()
}

fn encrypt(key: &DataKey, object: &Key, secrets: &Secrets) -> io::Result<Vec<u8>> {
    let key = key.frame_key_for(&label(object)).ok_or(io::ErrorKind::InvalidInput)?;
    let texts: BTreeMap<&str, &str> = secrets.iter().map(|(name, text)| (name.as_str(), text.as_str())).collect();
    let mut encryptor = Encryptor::new(key, Vec::new());
    serde_json::to_writer(&mut encryptor, &texts)?;
    encryptor.finish()
}

fn decrypt(key: &DataKey, object: &Key, ciphertext: &[u8]) -> io::Result<Secrets> {
    let key = key.frame_key_for(&label(object)).ok_or(io::ErrorKind::InvalidInput)?;
    // Preallocate, because reallocation would leave a copy of the plaintext that is not zeroized.
    let mut text = Zeroizing::new(Vec::with_capacity(ciphertext.len() + 1));
    Decryptor::new(key, ciphertext).read_to_end(&mut text)?;
    let texts: BTreeMap<String, String> = serde_json::from_slice(&text)?;
    Ok(texts.into_iter().map(|(name, text)| (name, Zeroizing::new(text))).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keys::FileKey;
    use crate::store::{Condition, MemoryStore};
    use std::sync::Arc;

    fn keys(byte: u8) -> Keys {
        Keys::new(vec![Arc::new(FileKey::new(&[byte; 32]))])
    }

    fn secrets(text: &str) -> Secrets {
        [("pki/ca.key".to_owned(), Zeroizing::new(text.to_owned()))].into()
    }

    /// S19: the newest backup is returned, only with its master key, and only if it is unmodified.
    #[tokio::test]
    async fn secrets_round_trip_only_with_their_master_key() {
        let (store, now) = (MemoryStore::new(), Timestamp::UNIX_EPOCH);
        assert!(newest(&store, &keys(1)).await.unwrap().is_none());
        let later = now + jiff::SignedDuration::from_secs(1);
        save(&store, &keys(1), &secrets("old"), Nonce(2), later).await.unwrap();
        // Save a second backup with an earlier timestamp, as if the clock had been set back.
        let object = save(&store, &keys(1), &secrets("new"), Nonce(1), now).await.unwrap();
        let found = async |byte| newest(&store, &keys(byte)).await.map(|found| found.unwrap());
        let expected = SecretsBackup { secrets: secrets("new"), passed_over: vec![] };
        assert_eq!(found(1).await.unwrap(), expected);
        assert!(matches!(found(2).await, Err(SecretsError::Key(_))));
        for none in [Keys::default(), keys(1).decrypt_only()] {
            let kept = save(&store, &none, &secrets("new"), Nonce(3), later).await;
            assert!(matches!(kept, Err(SecretsError::InClear)));
        }
        for location in key_locations(&store).await.unwrap() {
            let both = Keys::new(vec![Arc::new(FileKey::new(&[2; 32])), Arc::new(FileKey::new(&[1; 32]))]);
            both.rewrap_data_key(&store, &location).await.unwrap();
        }
        assert_eq!(found(2).await.unwrap(), expected);
        // A backup saved under the wrong master key does not hide older ones.
        let mistake = save(&store, &keys(3), &secrets("new"), Nonce(4), later).await.unwrap();
        assert_eq!(found(2).await.unwrap(), SecretsBackup { passed_over: vec![mistake], ..expected });

        let found = store.get(&object, MAX_BYTES).await.unwrap().unwrap();
        assert!(!found.bytes.windows(3).any(|part| part == b"new"));
        let changed = found.bytes.iter().map(|byte| byte ^ 1).collect::<Vec<_>>();
        store.put(&object, &changed, Condition::Matches(found.version)).await.unwrap();
        assert!(matches!(newest(&store, &keys(2)).await, Err(SecretsError::Damaged { .. })));
    }
}
