//! Tests snapshot encryption: key access, tamper detection and rejection of unencrypted snapshots.

use crate::fixtures;
use crate::spy_store::{Quirk, SpyStore};
use camino::Utf8Path;
use e2d_backup::catalogue::{self, Contents, Reader};
use e2d_backup::keys::{FileKey, KeyError, Keys, MasterKey, MasterKeyError, Passphrase, Rewrapped};
use e2d_backup::snapshot::{
    self, Compression, FetchError, Manifest, Outcome, Part, SnapshotForm, StoredSnapshot, WrappedKey,
};
use e2d_backup::store::{Condition, MemoryStore, Store};
use e2d_core::base::id::{Digest, LineageId, SnapshotId};
use jiff::Timestamp;
use std::sync::Arc;

const FORM: SnapshotForm = SnapshotForm::WithDigest;

fn etcd_snapshot() -> Vec<u8> {
    std::fs::read("tests/data/etcd-3.6/snap.db").unwrap()
}

fn file(secret: u8) -> Arc<dyn MasterKey> {
    Arc::new(FileKey::new(&[secret; 32]))
}

fn passphrase(text: &str) -> Arc<dyn MasterKey> {
    Arc::new(Passphrase::new(text.into()).unwrap())
}

fn keys(masters: &[Arc<dyn MasterKey>]) -> Keys {
    Keys::new(masters.to_vec())
}

async fn write(store: &MemoryStore, keys: &Keys, nonce: u128) -> StoredSnapshot {
    let metadata = fixtures::metadata(1, 14, nonce);
    let written = snapshot::write(store, keys, &metadata, FORM, Compression::default(), &mut &*etcd_snapshot()).await;
    written.unwrap()
}

async fn fetch(store: &MemoryStore, keys: &Keys, snapshot: &StoredSnapshot) -> Result<Vec<u8>, FetchError> {
    let temp = tempfile::tempdir().unwrap();
    let path = Utf8Path::from_path(temp.path()).unwrap().join("snap.db");
    snapshot::fetch(store, keys, snapshot, FORM, &path).await?;
    Ok(std::fs::read(path).unwrap())
}

async fn contents(store: &MemoryStore, keys: &Keys) -> Contents {
    let store: Arc<dyn Store> = Arc::new(store.clone());
    catalogue::read(&store, keys).await.unwrap()
}

async fn change(store: &MemoryStore, snapshot: &StoredSnapshot, part: Part, change: impl FnOnce(&mut Vec<u8>)) {
    let key = snapshot.name().key(part);
    let mut found = store.get(&key, 1 << 20).await.unwrap().unwrap();
    change(&mut found.bytes);
    store.put(&key, &found.bytes, Condition::Matches(found.version)).await.unwrap();
}

/// S15 S19: an encrypted snapshot verifies and round-trips with its key, and is not stored as plain zstd.
#[tokio::test]
async fn encrypted_snapshot_round_trips_with_its_master_key() {
    for master in [file(1), passphrase("correct horse battery staple")] {
        let (store, keys) = (MemoryStore::new(), keys(&[master]));
        let written = write(&store, &keys, 1).await;
        assert!(fetch(&store, &keys, &written).await.unwrap() == etcd_snapshot());
        let temp = tempfile::tempdir().unwrap();
        let outcome = snapshot::read_back(&store, &keys, &written, Utf8Path::from_path(temp.path()).unwrap()).await;
        assert!(matches!(outcome, Ok(Outcome::Sound(_))), "{outcome:?}");
        assert_eq!(contents(&store, &keys).await.archives.len(), 1);
        let data = store.get(&written.name().key(Part::EncryptedData), 1 << 20).await.unwrap().unwrap().bytes;
        assert_eq!(data.len() as u64, written.manifest.stored.size_bytes);
        assert!(is_encrypted(&data), "the stored data is plain zstd");
    }
}

fn is_encrypted(data: &[u8]) -> bool {
    data[..4] != [0x28, 0xb5, 0x2f, 0xfd]
}

/// S2 S21: without the right master key, a snapshot is listed as unreadable, and the error names the missing key.
#[tokio::test]
async fn missing_master_key_is_named_in_the_error() {
    let store = MemoryStore::new();
    let written = write(&store, &keys(&[file(1)]), 1).await;
    write(&store, &keys(&[file(1)]), 2).await;
    let id = file(1).id();
    for other in [Keys::default(), keys(&[file(2)]), keys(&[passphrase("guess")])] {
        let found = contents(&store, &other).await;
        assert!(found.archives.is_empty() && found.unreadable.len() == 2, "{found:?}");
        assert!(found.unreadable.iter().all(|unreadable| unreadable.reason.contains(&id)), "{found:?}");
        let error = fetch(&store, &other, &written).await.unwrap_err();
        assert!(matches!(&error, FetchError::Key(KeyError::Unknown { master, .. }) if *master == id), "{error:?}");
        assert!(!error.is_damage());
    }
    let (store, right_keys) = (MemoryStore::new(), keys(&[passphrase("right")]));
    let written = write(&store, &right_keys, 1).await;
    let error = fetch(&store, &keys(&[passphrase("wrong")]), &written).await.unwrap_err();
    assert!(
        matches!(error, FetchError::Key(KeyError::Master { source: MasterKeyError::Unfit, .. })),
        "a wrong passphrase: {error:?}"
    );
}

/// S15 S16: write access to the store is not enough to change a snapshot's identity or metadata.
#[tokio::test]
async fn modified_manifest_fails_decryption() {
    let (store, keys) = (MemoryStore::new(), keys(&[file(1)]));
    let written = write(&store, &keys, 1).await;
    let changes: [fn(&mut Manifest); 3] = [
        |manifest| manifest.raft_index += 1,
        |manifest| manifest.lineage = LineageId(0xdef),
        |manifest| manifest.created_at = Timestamp::MAX,
    ];
    for change in changes {
        let mut manifest = written.manifest.clone();
        change(&mut manifest);
        let snapshot = StoredSnapshot { id: SnapshotId(Digest::of(&manifest.encode())), manifest };
        let error = fetch(&store, &keys, &snapshot).await.unwrap_err();
        assert!(error.is_damage(), "{error:?}");
    }
    assert!(fetch(&store, &keys, &written).await.is_ok());
}

/// During key rotation, both keys decrypt and the first wraps new data keys.
#[tokio::test]
async fn previous_master_key_still_decrypts_during_rotation() {
    let store = MemoryStore::new();
    let old = write(&store, &keys(&[file(1)]), 1).await;
    let both = keys(&[file(2), file(1)]);
    let new = write(&store, &both, 2).await;
    for snapshot in [&old, &new] {
        assert!(fetch(&store, &both, snapshot).await.unwrap() == etcd_snapshot());
    }
    assert!(fetch(&store, &keys(&[file(2)]), &new).await.is_ok());
    assert_eq!(contents(&store, &both).await.archives.len(), 2);
}

/// S15: anyone with access to the store could have written an unencrypted snapshot.
#[tokio::test]
async fn unencrypted_snapshot_is_rejected_when_encryption_is_on() {
    let store = MemoryStore::new();
    write(&store, &Keys::default(), 1).await;
    let found = contents(&store, &keys(&[file(1)])).await;
    assert!(found.archives.is_empty() && found.unreadable[0].reason.contains("not encrypted"), "{found:?}");
    assert_eq!(contents(&store, &Keys::default()).await.archives.len(), 1);
}

/// S15 S22: covers a flipped bit, truncation, and another snapshot's data with a matching size and checksum.
#[tokio::test]
async fn tampering_with_encrypted_data_is_detected() {
    let keys = keys(&[file(1)]);
    let changes: [fn(&mut Vec<u8>); 3] = [|data| data[100] ^= 1, |data| data.truncate(500), |data| data.push(0)];
    for tamper in changes {
        let store = MemoryStore::new();
        let written = write(&store, &keys, 1).await;
        change(&store, &written, Part::EncryptedData, tamper).await;
        assert!(fetch(&store, &keys, &written).await.unwrap_err().is_damage());
    }
    // An attacker with write access substitutes another snapshot's data, and forges the checksums.
    let store = MemoryStore::new();
    let (one, other) = (write(&store, &keys, 1).await, write(&store, &keys, 2).await);
    let data = store.get(&other.name().key(Part::EncryptedData), 1 << 20).await.unwrap().unwrap().bytes;
    change(&store, &one, Part::EncryptedData, |found| *found = data).await;
    let forged = Manifest { stored: other.manifest.stored, ..one.manifest.clone() };
    let forged = Manifest::decode(&forged.encode()).unwrap();
    assert!(fetch(&store, &keys, &forged).await.unwrap_err().is_damage(), "another snapshot's data was accepted");
    // The attacker substitutes that snapshot's data key too.
    let key = store.get(&other.name().key(Part::Key), 1 << 20).await.unwrap().unwrap().bytes;
    change(&store, &one, Part::Key, |found| *found = key).await;
    let error = fetch(&store, &keys, &forged).await.unwrap_err();
    assert!(matches!(error, FetchError::Key(KeyError::Master { .. })), "{error:?}");
}

/// S22: a missing or malformed data key is reported, and an excessive scrypt cost is rejected without being tried.
#[tokio::test]
async fn invalid_or_missing_key_object_is_reported() {
    let (store, right_keys) = (MemoryStore::new(), keys(&[passphrase("right")]));
    let written = write(&store, &right_keys, 1).await;
    change(&store, &written, Part::Key, |bytes| {
        let mut key: WrappedKey = serde_json::from_slice(bytes).unwrap();
        key.wrapping = key.wrapping.replace("scrypt-15", "scrypt-40");
        *bytes = serde_json::to_vec(&key).unwrap();
    })
    .await;
    let error = fetch(&store, &right_keys, &written).await.unwrap_err();
    assert!(matches!(error, FetchError::Key(KeyError::Master { .. })), "{error:?}");
    change(&store, &written, Part::Key, |bytes| *bytes = b"{}".to_vec()).await;
    assert!(contents(&store, &right_keys).await.unreadable[0].reason.contains("cannot parse the data key"));
    store.delete(&written.name().key(Part::Key)).await.unwrap();
    let error = fetch(&store, &right_keys, &written).await.unwrap_err();
    assert!(matches!(error, FetchError::Key(KeyError::Missing { .. })), "{error:?}");
    assert!(contents(&store, &right_keys).await.unreadable[0].reason.contains("missing from the backup store"));
}

/// S15: after rewrapping, the new master key alone decrypts everything, and the snapshots themselves are unchanged.
#[tokio::test]
async fn rewrap_rotates_the_master_key() {
    for (former, new) in [(file(1), file(2)), (passphrase("former"), passphrase("new")), (file(1), passphrase("new"))] {
        let store = MemoryStore::new();
        let snapshot = write(&store, &keys(std::slice::from_ref(&former)), 1).await;
        let plain = write(&store, &Keys::default(), 2).await;
        let only = keys(std::slice::from_ref(&new));
        assert!(only.rewrap(&store, &snapshot).await.is_err(), "rewrapping requires the current master key");
        assert!(fetch(&store, &keys(std::slice::from_ref(&former)), &snapshot).await.is_ok());
        let both = keys(&[new, former.clone()]);
        let mut results = Vec::new();
        for snapshot in [&snapshot, &snapshot, &plain] {
            results.push(both.rewrap(&store, snapshot).await.unwrap());
        }
        assert_eq!(results, [Rewrapped::Done, Rewrapped::AsItWas, Rewrapped::InClear]);
        assert!(fetch(&store, &only, &snapshot).await.unwrap() == etcd_snapshot());
        assert!(
            fetch(&store, &keys(&[former]), &snapshot).await.is_err(),
            "the previous master key still decrypts the snapshot"
        );
        assert_eq!(contents(&store, &only.decrypt_only()).await.archives.len(), 2);
    }
}

/// S3 S15: all passphrases have the same ID. The catalogue detects a wrong one on the newest snapshot, before a restore
/// depends on it.
#[tokio::test]
async fn wrong_passphrase_is_detected_by_the_catalogue() {
    let store = MemoryStore::new();
    write(&store, &keys(&[passphrase("right")]), 1).await;
    let found = contents(&store, &keys(&[passphrase("wrong")])).await;
    assert!(found.archives.is_empty() && found.unreadable[0].reason.contains("wrong master key"), "{found:?}");
}

/// Retention deletes damaged snapshots, but would keep an unreadable one for ever.
#[tokio::test]
async fn partly_pruned_snapshot_is_damaged_and_never_unreadable() {
    let (store, keys) = (MemoryStore::new(), keys(&[file(1)]));
    let name = write(&store, &keys, 1).await.name();
    let mut poller = Reader::new(Arc::new(store.clone()), keys.clone(), 10);
    poller.read().await.unwrap();

    for part in [Part::EncryptedData, Part::Key] {
        store.delete(&name.key(part)).await.unwrap();

        for found in [poller.read().await.unwrap(), contents(&store, &keys).await] {
            assert_eq!(found.unreadable, [], "without {part:?}");
            assert!(found.damaged[0].archive.is_some(), "retention cannot tell the lineage");
        }
    }
}

#[tokio::test]
async fn snapshot_pruned_after_its_listing_is_not_unreadable() {
    let (memory, keys) = (MemoryStore::new(), keys(&[file(1)]));
    write(&memory, &keys, 1).await;
    let store: Arc<dyn Store> = SpyStore::new(memory, Some(Quirk::PrunesAfterListing));

    let found = catalogue::read(&store, &keys).await.unwrap();

    assert_eq!(found.unreadable, []);
    assert_eq!(found.archives, []);
}

#[tokio::test]
async fn encrypted_snapshot_written_during_a_listing_is_restorable() {
    for quirk in [Quirk::OmitsData, Quirk::ListsOnlyManifests] {
        let (memory, keys) = (MemoryStore::new(), keys(&[file(1)]));
        let written = write(&memory, &keys, 1).await;
        let mut poller = Reader::new(SpyStore::new(memory, Some(quirk)), keys, 10);

        for poll in ["uncached", "cached"] {
            let found = poller.read().await.unwrap();
            assert!(found.find(written.id).is_some(), "{quirk:?}, {poll}: {found:?}");
        }
    }
}
