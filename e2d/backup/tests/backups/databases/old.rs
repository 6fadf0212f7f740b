//! Tests real Go e2d and `etcdctl` backups, intact and corrupted.

use super::{base64, data, expected, keys, latest};
use camino::Utf8Path;
use e2d_backup::catalogue;
use e2d_backup::database::Database;
use e2d_backup::keys::Keys;
use e2d_backup::legacy::{self, BackupImportError, ExtractedBackup, FindError, LegacyKey, LegacyStore};
use e2d_backup::snapshot::{self, Outcome, SnapshotForm};
use e2d_backup::store::{Fault, Key, MemoryStore, Store};
use e2d_core::base::id::{Epoch, LineageId, NodeId, Nonce};
use e2d_core::observe::OtherBackups;
use jiff::Timestamp;
use std::io::Cursor;
use std::sync::Arc;
use tokio::io::AsyncReadExt as _;

const ENCRYPTED: &str = "old-encrypted/etcd.snapshot.1795339755";
pub(super) const ETCDCTL: &str = "old-etcdctl/snap.db";

fn key() -> LegacyKey {
    let pem = String::from_utf8(data("old-encrypted/ca.key")).unwrap();
    let lines = pem.lines().filter(|line| !line.starts_with('-'));
    LegacyKey::from_ca_key(&base64(&lines.collect::<String>()))
}

/// Extracts a backup, and asserts that no temporary file remains.
pub(super) async fn read(mut bytes: &[u8], key: Option<&LegacyKey>) -> Result<ExtractedBackup, BackupImportError> {
    let dir = tempfile::tempdir().unwrap();
    let read = legacy::read(&mut bytes, key, Utf8Path::from_path(dir.path()).unwrap()).await;
    assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0, "a temporary file was left behind");
    read
}

/// S15: each backup format imports as a verified snapshot with all its keys.
#[tokio::test]
async fn every_backup_format_imports_as_a_verified_snapshot() {
    for path in ["old-plain/etcd.snapshot.1795339717", "old-gzip/etcd.snapshot.1795339736", ENCRYPTED, ETCDCTL] {
        let expected = expected(path.split_once('/').unwrap().0);
        let mut backup = read(&data(path), Some(&key())).await.unwrap();
        assert_eq!(backup.facts.revision.0, expected["revision"].as_i64().unwrap(), "{path}");

        let (store, master_keys) = (MemoryStore::new(), Keys::default());
        let now = Timestamp::UNIX_EPOCH;
        let snapshot = backup.write_snapshot(&store, &master_keys, LineageId(7), Nonce(1), now).await.unwrap();
        assert_eq!((snapshot.manifest.epoch, snapshot.manifest.lineage), (Epoch(0), LineageId(7)));
        let dir = tempfile::tempdir().unwrap();
        let scratch = Utf8Path::from_path(dir.path()).unwrap();
        let check = snapshot::check(&store, &master_keys, &snapshot, scratch, NodeId(0), Nonce(2), now).await.unwrap();
        assert!(matches!(check.outcome, Outcome::Sound(_)), "{path}: {check:?}");
        let file = scratch.join("db");
        snapshot::fetch(&store, &master_keys, &snapshot, SnapshotForm::Bare, &file).await.unwrap();
        let mut database = Database::open(Cursor::new(std::fs::read(file).unwrap())).unwrap();
        assert!(latest(&mut database, None) == keys(&expected["kvs"]), "{path}");

        // The remains of an interrupted import do not block another import.
        store.delete(&snapshot.name().key(snapshot::Part::Manifest)).await.unwrap();
        let store: Arc<dyn Store> = Arc::new(store);
        assert_eq!(catalogue::read(&store, &master_keys).await.unwrap().others(), OtherBackups::Old);
    }
}

/// S15 S19 S22: a missing key, a wrong key, a modified byte and truncation each have their own error, and leave no file
/// behind.
#[tokio::test]
async fn import_errors_identify_the_cause() {
    let error = async |bytes: &[u8], key: Option<&LegacyKey>| read(bytes, key).await.unwrap_err();
    let (encrypted, key) = (data(ENCRYPTED), key());
    assert!(matches!(error(&encrypted, None).await, BackupImportError::NoKey));
    let another = LegacyKey::from_ca_key(b"another");
    assert!(matches!(error(&encrypted, Some(&another)).await, BackupImportError::OtherKey));
    // Remove the gzip layer, whose checksum would detect the change first.
    let mut bare = Vec::new();
    std::io::Read::read_to_end(&mut flate2::read::GzDecoder::new(encrypted.as_slice()), &mut bare).unwrap();
    assert!(read(&bare, Some(&key)).await.is_ok());
    let middle = bare.len() / 2;
    bare[middle] ^= 1;
    assert!(matches!(error(&bare, Some(&key)).await, BackupImportError::Changed));
    assert!(matches!(error(&bare[..middle], Some(&key)).await, BackupImportError::Size { .. }));

    let middle = encrypted.len() / 2;
    assert!(matches!(error(&encrypted[..middle], Some(&key)).await, BackupImportError::Packed(_)));
    let mut changed = encrypted;
    changed[middle] ^= 1;
    assert!(read(&changed, Some(&key)).await.is_err());

    let mut snapshot = data(ETCDCTL);
    assert!(matches!(error(&snapshot[..snapshot.len() - 1], None).await, BackupImportError::Changed));
    assert!(matches!(error(&snapshot[..8192], None).await, BackupImportError::Database(_)));
    snapshot[8000] ^= 1;
    assert!(matches!(error(&snapshot, None).await, BackupImportError::Changed));
    for garbage in [&b""[..], b"ENCRYPTED", b"\x1f", b"{}"] {
        assert!(read(garbage, None).await.is_err(), "{garbage:?}");
    }
    let missing = legacy::read(&mut &b""[..], None, "/nowhere".into()).await.unwrap_err();
    assert!(matches!(missing, BackupImportError::Scratch { .. }), "{missing}");
}

/// The pointer is a relative or absolute symbolic link in a directory, and JSON in a bucket. Copies of both work, and a
/// pointer cannot refer to any other object.
#[tokio::test]
async fn newest_go_backup_is_found_through_the_pointer() {
    let store = MemoryStore::new();
    let bucket = LegacyStore::bucket(Arc::new(store.clone()), "prefix/");
    let name = |text: &str| Key::new(text).unwrap();
    let pointer = || name("etcd.snapshot.LATEST");
    assert!(matches!(bucket.newest().await.unwrap_err(), FindError::Nothing { .. }));
    store.insert(name("etcd.snapshot"), "the only one");
    assert_eq!(bucket.newest().await.unwrap(), name("etcd.snapshot"));
    store.insert(pointer(), r#"{"Path":"prefix/etcd.snapshot.17","Timestamp":"2026-11-22T09:28:37+0000"}"#);
    assert_eq!(bucket.newest().await.unwrap(), name("etcd.snapshot.17"));
    assert!(matches!(bucket.open(&name("etcd.snapshot.17")).await.unwrap_err(), FindError::Missing(_)));
    for wrong in ["{}", "", r#"{"Path":"../lineage"}"#, r#"{"Path":"etcd.snapshot.LATEST"}"#] {
        store.insert(pointer(), wrong);
        assert!(matches!(bucket.newest().await.unwrap_err(), FindError::Pointer { .. }), "{wrong}");
    }
    store.insert(pointer(), vec![0; 8192]);
    assert_eq!(bucket.newest().await.unwrap(), pointer());
    store.fail_on("LATEST", Fault::Down, usize::MAX);
    assert!(matches!(bucket.newest().await.unwrap_err(), FindError::Store(_)));

    let scratch = tempfile::tempdir().unwrap();
    let path = Utf8Path::from_path(scratch.path()).unwrap();
    for target in ["etcd.snapshot.17", "/mnt/backups/etcd.snapshot.17"] {
        std::os::unix::fs::symlink(target, path.join(pointer().as_str())).unwrap();
        assert_eq!(LegacyStore::directory(path).newest().await.unwrap(), name("etcd.snapshot.17"));
        std::fs::remove_file(path.join(pointer().as_str())).unwrap();
    }
}

/// For a rollback, Go e2d finds the latest export, byte for byte. No temporary copy remains.
#[tokio::test]
async fn exported_snapshot_uses_go_e2ds_layout() {
    let (ours, bucket, scratch) = (MemoryStore::new(), MemoryStore::new(), tempfile::tempdir().unwrap());
    let path = Utf8Path::from_path(scratch.path()).unwrap();
    let database = data("old-plain/etcd.snapshot.1795339717");
    let mut backup = read(&database, None).await.unwrap();
    let snapshot =
        backup.write_snapshot(&ours, &Keys::default(), LineageId(7), Nonce(1), Timestamp::UNIX_EPOCH).await.unwrap();
    let dir = path.join("folder");
    std::fs::create_dir(&dir).unwrap();
    for target in [LegacyStore::directory(&dir), LegacyStore::bucket(Arc::new(bucket.clone()), "prefix/")] {
        for second in [1_795_339_717, 1_795_339_718] {
            let now = Timestamp::from_second(second).unwrap();
            let key = target.put((&ours, &Keys::default()), &snapshot, path, now).await.unwrap();
            assert_eq!(
                (key.as_str(), target.newest().await.unwrap()),
                (&*format!("etcd.snapshot.{second}"), key.clone())
            );
            let mut found = Vec::new();
            target.open(&key).await.unwrap().body.read_to_end(&mut found).await.unwrap();
            assert!(found == database);
        }
    }
    let pointer = bucket.get(&Key::new("etcd.snapshot.LATEST").unwrap(), 1000).await.unwrap().unwrap();
    let expected_pointer = r#"{"Path":"prefix/etcd.snapshot.1795339718","Timestamp":"2026-11-22T09:28:38+0000"}"#;
    assert_eq!(String::from_utf8(pointer.bytes).unwrap(), expected_pointer);
    assert_eq!(std::fs::read_dir(path).unwrap().count(), 1, "a temporary copy was left behind");
}
