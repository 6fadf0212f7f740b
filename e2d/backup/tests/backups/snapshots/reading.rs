//! Tests fetching and verifying a snapshot when the store fails or the data is corrupt.

use super::{FORM, ScratchDir, check, contents, damage, etcd_snapshot, now, object, write};
use camino::Utf8Path;
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{self, CheckError, FetchError, Part};
use e2d_backup::store::{Disposition, Fault, MemoryStore, Store};
use e2d_core::base::id::{NodeId, Nonce};

#[tokio::test]
async fn interrupted_download_resumes_at_its_offset() {
    let (store, dir) = (MemoryStore::new(), ScratchDir::new());
    let written = write(&store).await;
    store.fail(Fault::CutDownload { after_bytes: 100 }, usize::MAX);
    let path = dir.path.join("snap.db");
    snapshot::fetch(&store, &Keys::default(), &written, FORM, &path).await.unwrap();
    assert!(std::fs::read(&path).unwrap() == etcd_snapshot());
    // A brief store outage is retried too.
    store.fail_on(".zst", Fault::Down, 2);
    snapshot::fetch(&store, &Keys::default(), &written, FORM, &dir.path.join("later.db")).await.unwrap();
    std::fs::remove_file(dir.path.join("later.db")).unwrap();

    store.fail(Fault::CutDownload { after_bytes: 0 }, usize::MAX);
    let error =
        snapshot::fetch(&store, &Keys::default(), &written, FORM, &dir.path.join("other.db")).await.unwrap_err();
    assert!(matches!(error, FetchError::Broken { read_bytes: 0, .. }), "{error:?}");
    assert!(!error.is_damage() && error.disposition() == Disposition::Retry);
    assert_eq!(dir.names(), ["snap.db"]);
}

/// S15 S2: a failure to read a snapshot is not evidence that it is corrupt.
#[tokio::test]
async fn verification_stores_no_result_after_an_io_error() {
    let store = MemoryStore::new();
    let written = write(&store).await;
    for fault in [Fault::Down, Fault::Denied, Fault::CutDownload { after_bytes: 0 }] {
        store.fail_on(".zst", fault, usize::MAX);
        let error = check(&store, &written).await.unwrap_err();
        assert!(matches!(error, CheckError::Fetch(_)), "{fault:?}: {error:?}");
    }
    store.fail_on(".check", Fault::Down, usize::MAX);
    assert!(matches!(check(&store, &written).await, Err(CheckError::Record { .. })));
    store.heal();
    let check = written.name().key(Part::Check);
    assert_eq!(store.get(&check, 1 << 20).await.unwrap(), None);
    let missing = Utf8Path::new("/nonexistent/folder");
    let error =
        snapshot::check(&store, &Keys::default(), &written, missing, NodeId(1), Nonce(1), now()).await.unwrap_err();
    assert!(matches!(error, CheckError::Fetch(FetchError::File { .. })), "{error:?}");
}

#[tokio::test]
async fn verification_result_write_recovers_from_a_lost_reply() {
    for written in [true, false] {
        let store = MemoryStore::new();
        let snapshot = write(&store).await;
        store.fail_on(".check", Fault::LostReply { written }, 1);
        check(&store, &snapshot).await.unwrap();
        assert!(contents(&store).await.archives[0].verified.is_some());
    }
}

/// S22: a malicious manifest cannot fill the disk.
#[tokio::test]
async fn fetch_fails_early_if_the_database_cannot_fit() {
    let (store, dir) = (MemoryStore::new(), ScratchDir::new());
    let mut written = write(&store).await;
    written.manifest.plain.size_bytes = 1 << 60;
    let error = snapshot::fetch(&store, &Keys::default(), &written, FORM, &dir.path.join("snap.db")).await.unwrap_err();
    assert!(matches!(error, FetchError::NoSpace { needed_bytes, .. } if needed_bytes > 1 << 60), "{error:?}");
    assert!(dir.names().is_empty() && error.disposition() == Disposition::Wait);
}

#[tokio::test]
async fn corrupt_data_fails_fetch_and_is_marked_damaged() {
    let (store, dir) = (MemoryStore::new(), ScratchDir::new());
    let written = write(&store).await;
    let key = written.name().key(Part::Data);
    let good = object(&store, &key).await;
    let mut flipped = good.clone();
    flipped[1000] ^= 4;
    for (bytes, what) in
        [(flipped, "snapshot checksum mismatch"), (good[..1000].to_vec(), "snapshot size mismatch: found 1000 bytes")]
    {
        store.insert(key.clone(), bytes);
        let error =
            snapshot::fetch(&store, &Keys::default(), &written, FORM, &dir.path.join("snap.db")).await.unwrap_err();
        assert!(error.is_damage() && error.disposition() == Disposition::Fatal, "{error:?}");
        assert!(dir.names().is_empty());
        let reason = damage(&store, &written).await;
        assert!(reason.contains(what), "{reason}");
    }
    store.delete(&key).await.unwrap();
    let error = snapshot::fetch(&store, &Keys::default(), &written, FORM, &dir.path.join("snap.db")).await.unwrap_err();
    assert!(matches!(error, FetchError::NoData { .. }) && error.is_damage());
}
