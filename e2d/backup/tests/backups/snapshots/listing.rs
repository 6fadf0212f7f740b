//! Tests how the catalogue classifies snapshots, and how it handles a misbehaving store.

use super::{WANTED, check, contents, etcd_snapshot, object, try_write, write};
use crate::spy_store::{Quirk, SpyStore};
use e2d_backup::catalogue::{self, Contents};
use e2d_backup::choice::choose;
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{Part, SnapshotName};
use e2d_backup::store::{Disposition, Fault, Key, MemoryStore, Store, StoreError};
use e2d_core::base::id::{Digest, Epoch, Nonce, Revision};
use e2d_core::observe::OtherBackups;
use std::sync::Arc;

/// S2: the catalogue distinguishes an empty store, Go e2d's backups, and damaged, unreadable and incomplete snapshots.
#[tokio::test]
async fn catalogue_classifies_every_kind_of_object() {
    let store = MemoryStore::new();
    assert_eq!(contents(&store).await, Contents::default());
    let key = |text: &str| Key::new(text).unwrap();
    store.insert(key("lineage"), "{}");
    assert_eq!(contents(&store).await.others(), OtherBackups::Nothing);

    store.insert(key("etcd.snapshot.1795339717"), "old");
    store.insert(key("etcd.snapshot.LATEST"), "{}");
    assert_eq!(contents(&store).await.old.len(), 2);
    assert_eq!(contents(&store).await.others(), OtherBackups::Old);

    let good = write(&store).await;
    check(&store, &good).await.unwrap();
    let unverified = try_write(&store, &etcd_snapshot(), 2).await.unwrap();
    let manifest = object(&store, &good.name().key(Part::Manifest)).await;
    let text = String::from_utf8(manifest.clone()).unwrap();
    let name = |nonce| SnapshotName { epoch: Epoch(1), revision: Revision(14), nonce: Nonce(nonce) };
    let insert = |nonce, bytes: &[u8], data: bool| {
        store.insert(name(nonce).key(Part::Manifest), bytes.to_vec());
        if data {
            store.insert(name(nonce).key(Part::Data), vec![0; 9]);
        }
    };
    insert(0x10, b"half a mani", true);
    insert(0x11, &manifest, true);
    let with_nonce = |text: &str, nonce: u128| text.replace(&format!("{:032x}", 1), &format!("{nonce:032x}"));
    insert(0x12, with_nonce(&text, 0x12).as_bytes(), true);
    insert(0x13, with_nonce(&text, 0x13).as_bytes(), false);
    insert(0x14, &vec![b' '; 70_000], true);
    insert(0x15, text.replace("\"format\": 1", "\"format\": 2").as_bytes(), true);
    let encrypted = text.replace(
        "\"encryption\": null",
        &format!(
            "\"encryption\": {{\"scheme\": \"aes-256-gcm-stream\", \"frame_bytes\": 65536, \"data_key_id\": \"{}\"}}",
            Digest([1; 32])
        ),
    );
    insert(0x16, with_nonce(&encrypted, 0x16).as_bytes(), false);
    store.insert(name(0x16).key(Part::EncryptedData), vec![0; 9]);
    store.insert(name(0x17).key(Part::Data), "half");
    store.insert(key("archives/notes.txt"), "what is this?");

    let all = contents(&store).await;
    let listed: Vec<_> = all.archives.iter().map(|listed| (listed.archive.id, listed.verified.is_some())).collect();
    assert_eq!(listed, [(good.id, true), (unverified.id, false)]);
    let damaged: Vec<_> = all.damaged.iter().map(|bad| (bad.name.nonce.0, bad.reason.as_str())).collect();
    let reason = |nonce| damaged.iter().find(|(other, _)| *other == nonce).map(|(_, reason)| *reason).unwrap();
    assert_eq!(damaged.len(), 5, "{damaged:?}");
    assert!(reason(0x10).starts_with("cannot parse manifest"), "{damaged:?}");
    assert!(reason(0x11).starts_with("manifest belongs to snapshot archives/"), "{damaged:?}");
    assert!(reason(0x12).starts_with("snapshot size mismatch: found 9 bytes"), "{damaged:?}");
    assert_eq!(reason(0x13), "data object is missing");
    assert!(reason(0x14).starts_with("manifest is too large: 70000 bytes"), "{damaged:?}");
    let unreadable: Vec<_> = all.unreadable.iter().map(|other| other.reason.as_str()).collect();
    assert_eq!(unreadable.len(), 2);
    assert!(
        unreadable[0].contains("format 2") && unreadable[1].contains("data key is missing from the backup store"),
        "{unreadable:?}"
    );
    assert_eq!((all.incomplete.as_slice(), all.foreign.len()), ([name(0x17)].as_slice(), 1));
    assert_eq!((all.others(), all.find(good.id).is_some()), (OtherBackups::Ours, true));

    let choice = choose(&all, &WANTED);
    assert_eq!(choice.chosen.unwrap().archive.id, good.id);
    assert_eq!(choice.passed_over.len(), 9);
}

/// S2: a store failure never results in a partial catalogue.
#[tokio::test]
async fn store_failure_fails_the_catalogue_read() {
    let memory = MemoryStore::new();
    let snapshot = write(&memory).await;
    check(&memory, &snapshot).await.unwrap();
    let store: Arc<dyn Store> = Arc::new(memory.clone());
    for (suffix, faults) in [
        ("", [Fault::Down, Fault::Denied].as_slice()),
        ("archives/", &[Fault::Down, Fault::Denied]),
        (".manifest", &[Fault::Down]),
        (".check", &[Fault::Down]),
        ("etcd.snapshot", &[Fault::Down, Fault::Denied]),
    ] {
        for fault in faults {
            memory.fail_on(suffix, *fault, 1);
            let error = catalogue::read(&store, &Keys::default()).await.unwrap_err();
            assert_ne!(error.disposition(), Disposition::Fatal, "{suffix}: {error:?}");
        }
    }
    let denying: Arc<dyn Store> = SpyStore::new(memory, Some(Quirk::DeniesReads));
    let error = catalogue::read(&denying, &Keys::default()).await.unwrap_err();
    assert!(matches!(error, StoreError::Denied { .. }), "losing access to the whole store must fail the read: {error}");
    for suffix in ["archives/", "segments/", "etcd.snapshot"] {
        let empty = MemoryStore::new();
        empty.fail_on(suffix, Fault::Down, usize::MAX);
        let empty: Arc<dyn Store> = Arc::new(empty);
        catalogue::read(&empty, &Keys::default()).await.unwrap_err();
    }
}

/// Listings are not atomic, so a data object written during one must not be reported as missing.
#[tokio::test]
async fn snapshot_written_during_a_listing_is_not_damaged() {
    let memory = MemoryStore::new();
    let written = write(&memory).await;
    let store: Arc<dyn Store> = SpyStore::new(memory, Some(Quirk::OmitsData));
    let listed = catalogue::read(&store, &Keys::default()).await.unwrap();
    assert!(listed.find(written.id).is_some(), "{:?}", listed.damaged);
}

/// S22: broken pagination cannot cause an endless loop or unbounded memory use.
#[tokio::test]
async fn endless_pagination_is_reported_as_malformed() {
    let (empty, full) = (MemoryStore::new(), MemoryStore::new());
    write(&full).await;
    for memory in [empty, full] {
        let store: Arc<dyn Store> = SpyStore::new(memory, Some(Quirk::Endless));
        let error = catalogue::read(&store, &Keys::default()).await.unwrap_err();
        assert!(matches!(error, StoreError::Malformed { .. }), "{error:?}");
    }
}

/// A verification result copied from another snapshot, or in an unknown format, leaves the snapshot unverified.
#[tokio::test]
async fn mismatched_verification_result_is_ignored() {
    let store = MemoryStore::new();
    let (one, other) = (write(&store).await, try_write(&store, &etcd_snapshot(), 2).await.unwrap());
    check(&store, &one).await.unwrap();
    let record = object(&store, &one.name().key(Part::Check)).await;
    store.insert(other.name().key(Part::Check), record);
    let listed = contents(&store).await;
    assert!(listed.find(one.id).unwrap().verified.is_some());
    assert!(listed.find(other.id).unwrap().verified.is_none());
    store.insert(one.name().key(Part::Check), "{\"format\": 2}");
    assert!(contents(&store).await.find(one.id).unwrap().verified.is_none());
}
