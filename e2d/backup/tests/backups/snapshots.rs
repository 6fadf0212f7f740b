//! Tests writing, fetching, verifying and listing snapshots, including failures.

mod listing;
mod reading;

use crate::fixtures::{self, LINEAGE};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::catalogue::{self, Contents};
use e2d_backup::choice::{SelectionCriteria, Trust, choose};
use e2d_backup::keys::{FileKey, Keys};
use e2d_backup::snapshot::{
    self, CheckError, Compression, EncodeError, FetchError, Manifest, Outcome, Part, SnapshotForm, SnapshotMetadata,
    StoredSnapshot, WriteError,
};
use e2d_backup::store::{
    Condition, DirectoryStore, Disposition, Fault, Key, MemoryStore, Prefix, RootPolicy, Store, StoreError,
};
use e2d_core::base::id::{Digest, Epoch, NodeId, Nonce, Revision, SnapshotId};
use e2d_core::observe::OtherBackups;
use jiff::Timestamp;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, ReadBuf};

const FORM: SnapshotForm = SnapshotForm::WithDigest;
const WANTED: SelectionCriteria =
    SelectionCriteria { lineage: LINEAGE, epoch: Epoch(1), bounds: vec![], named: None, trust: Trust::Verified };

fn etcd_snapshot() -> Vec<u8> {
    std::fs::read("tests/data/etcd-3.6/snap.db").unwrap()
}

fn now() -> Timestamp {
    "2026-11-22T09:28:37Z".parse().unwrap()
}

fn metadata(epoch: u64, revision: i64, nonce: u128) -> SnapshotMetadata {
    SnapshotMetadata { created_at: now(), ..fixtures::metadata(epoch, revision, nonce) }
}

async fn try_write(store: &MemoryStore, bytes: &[u8], nonce: u128) -> Result<StoredSnapshot, WriteError> {
    snapshot::write(store, &Keys::default(), &metadata(1, 14, nonce), FORM, Compression::default(), &mut { bytes })
        .await
}

async fn write(store: &MemoryStore) -> StoredSnapshot {
    write_at(store, 1, 14).await
}

/// Writes the sample snapshot, with this epoch and revision in its manifest.
async fn write_at(store: &MemoryStore, epoch: u64, revision: i64) -> StoredSnapshot {
    let (metadata, bytes) = (metadata(epoch, revision, 1), etcd_snapshot());
    snapshot::write(store, &Keys::default(), &metadata, FORM, Compression::default(), &mut &*bytes).await.unwrap()
}

async fn check(store: &MemoryStore, snapshot: &StoredSnapshot) -> Result<Outcome, CheckError> {
    let dir = ScratchDir::new();
    let result = snapshot::check(store, &Keys::default(), snapshot, &dir.path, NodeId(0xe), Nonce(9), now()).await;
    assert_eq!(dir.names(), Vec::<String>::new(), "verification left a temporary file behind");
    result.map(|check| check.outcome)
}

/// Verifies a snapshot that must be damaged, and returns the reason.
async fn damage(store: &MemoryStore, snapshot: &StoredSnapshot) -> String {
    let outcome = check(store, snapshot).await.unwrap();
    let Outcome::Damaged { reason } = outcome else { panic!("verification should have failed") };
    reason
}

async fn keys(store: &dyn Store) -> Vec<String> {
    let page = store.list(&Prefix::default(), None, 1000).await.unwrap();
    page.entries.into_iter().map(|entry| entry.key.to_string()).collect()
}

async fn object(store: &MemoryStore, key: &Key) -> Vec<u8> {
    store.get(key, 1 << 20).await.unwrap().unwrap().bytes
}

async fn contents(store: &MemoryStore) -> Contents {
    let store: Arc<dyn Store> = Arc::new(store.clone());
    catalogue::read(&store, &Keys::default()).await.unwrap()
}

struct ScratchDir {
    _temp: tempfile::TempDir,
    path: Utf8PathBuf,
}

impl ScratchDir {
    fn new() -> Self {
        let temp = tempfile::tempdir().unwrap();
        let path = Utf8Path::from_path(temp.path()).unwrap().to_owned();
        Self { _temp: temp, path }
    }

    fn names(&self) -> Vec<String> {
        let entries = std::fs::read_dir(&self.path).unwrap();
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
    }
}

#[tokio::test]
async fn snapshot_round_trips_through_the_store() {
    let (store, dir) = (MemoryStore::new(), ScratchDir::new());
    let written = write(&store).await;
    for (form, name, expected) in [
        (FORM, "with.db", etcd_snapshot()),
        (SnapshotForm::Bare, "bare.db", etcd_snapshot()[..etcd_snapshot().len() - 32].to_vec()),
    ] {
        let path = dir.path.join(name);
        snapshot::fetch(&store, &Keys::default(), &written, form, &path).await.unwrap();
        assert!(std::fs::read(&path).unwrap() == expected, "{form:?}");
        assert_eq!(std::fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
    }
    let error = snapshot::fetch(&store, &Keys::default(), &written, FORM, &dir.path.join("with.db")).await.unwrap_err();
    assert!(matches!(error, FetchError::File { .. }), "fetching to an existing file must fail: {error:?}");
    assert_eq!(dir.names().len(), 2);
}

/// S16: all of a writer's objects are under its own epoch's prefix.
#[tokio::test]
async fn snapshot_objects_stay_under_their_epoch_prefix() {
    let store = MemoryStore::new();
    let written = write_at(&store, 7, 14).await;
    check(&store, &written).await.unwrap();
    let stem = "archives/00000000000000000007/00000000000000000014-00000000000000000000000000000001";
    assert_eq!(keys(&store).await, [".check", ".db.zst", ".manifest"].map(|suffix| format!("{stem}{suffix}")));
}

#[tokio::test]
async fn manifest_matches_the_stored_data() {
    let store = MemoryStore::new();
    let written = write(&store).await;
    let bytes = object(&store, &written.name().key(Part::Manifest)).await;
    assert_eq!(Manifest::decode(&bytes).unwrap(), written);
    assert_eq!(written.id, SnapshotId(Digest::of(&bytes)));
    let stored = object(&store, &written.name().key(Part::Data)).await;
    assert_eq!(written.manifest.stored.size_bytes, stored.len() as u64);
    assert_eq!(written.manifest.stored.sha256, Digest::of(&stored));
    let snapshot = etcd_snapshot();
    let (plain, digest) = snapshot.split_at(snapshot.len() - 32);
    assert_eq!(written.manifest.plain.size_bytes, plain.len() as u64);
    assert_eq!(written.manifest.plain.sha256.0, digest);
    // `zstd -d` can decompress a snapshot without e2d.
    assert!(zstd::decode_all(stored.as_slice()).unwrap() == plain);
}

/// S15: the verification result is stored, with the exact revision.
#[tokio::test]
async fn verification_records_the_exact_revision_and_key_count() {
    let store = MemoryStore::new();
    let written = write_at(&store, 1, 10).await;
    assert_eq!(contents(&store).await.archives[0].verified, None);
    let Outcome::Sound(found) = check(&store, &written).await.unwrap() else {
        panic!("verification should have passed")
    };
    assert_eq!((found.revision, found.compact_revision, found.keys), (Revision(14), Revision(8), 135));
    assert_eq!(found.raft_term, Some(2));
    let listed = contents(&store).await;
    assert_eq!(listed.archives[0].verified.as_ref().unwrap().outcome, Outcome::Sound(found));
    assert_eq!(listed.archives[0].revision(), Revision(14));
    // A second verification replaces the result.
    check(&store, &written).await.unwrap();
}

#[tokio::test]
async fn database_below_the_manifest_revision_is_damaged() {
    let store = MemoryStore::new();
    let written = write_at(&store, 1, 15).await;
    let reason = damage(&store, &written).await;
    assert_eq!(reason, "revision mismatch: database has 14, manifest has 15");
    assert_eq!(contents(&store).await.damaged[0].reason, reason);
    assert!(contents(&store).await.archives.is_empty());
}

/// The checksums match but the pages are corrupt, which only the page scan detects.
#[tokio::test]
async fn verification_detects_corruption_that_predates_the_upload() {
    let store = MemoryStore::new();
    let mut bytes = etcd_snapshot();
    bytes.truncate(bytes.len() - 32);
    let pages = bytes.len() / 4096;
    for page in 2..pages {
        bytes[page * 4096] ^= 0x80;
    }
    bytes.extend(Digest::of(&bytes).0);
    let written = try_write(&store, &bytes, 1).await.unwrap();
    let reason = damage(&store, &written).await;
    assert!(reason.starts_with("cannot read the etcd database: page "), "{reason}");
}

/// An input and a check for the error that it must cause.
type Case<'a> = (&'a [u8], fn(&EncodeError) -> bool);

/// S22: an invalid snapshot stream is rejected, and nothing is left in the store.
#[tokio::test]
async fn invalid_snapshot_stream_leaves_no_objects() {
    let store = MemoryStore::new();
    let good = etcd_snapshot();
    let mut flipped = good.clone();
    flipped[50_000] ^= 1;
    let bare = &good[..good.len() - 32];
    let zeros = vec![0; 100_000];
    let cases: [Case<'_>; 6] = [
        (&flipped, |error| matches!(error, EncodeError::Digest { .. })),
        (&good[..good.len() - 1], |error| matches!(error, EncodeError::Size { .. })),
        (&good[..50_000], |error| matches!(error, EncodeError::Size { .. })),
        (bare, |error| matches!(error, EncodeError::Size { .. })),
        (b"", |error| matches!(error, EncodeError::NotADatabase)),
        (&zeros, |error| matches!(error, EncodeError::NotADatabase)),
    ];
    for (bytes, expected) in cases {
        match try_write(&store, bytes, 1).await {
            Err(WriteError::Snapshot(error)) => assert!(expected(&error), "{} bytes: {error:?}", bytes.len()),
            other => panic!("{} bytes: {other:?}", bytes.len()),
        }
        assert_eq!(keys(&store).await, Vec::<String>::new());
    }
}

/// A source that returns an error instead of EOF.
struct Broken<'a>(&'a [u8]);

impl AsyncRead for Broken<'_> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.0.is_empty() {
            return Poll::Ready(Err(io::Error::other("etcd went away")));
        }
        Pin::new(&mut self.0).poll_read(cx, buf)
    }
}

/// A stream error is never treated as EOF, even after the last byte.
#[tokio::test]
async fn interrupted_snapshot_stream_leaves_no_objects() {
    let store = MemoryStore::new();
    let (good, encrypts) = (etcd_snapshot(), Keys::new(vec![Arc::new(FileKey::new(&[1; 32]))]));
    for (length, with) in
        [(0, Keys::default()), (100, encrypts), (50_000, Keys::default()), (good.len(), Keys::default())]
    {
        let mut source = Broken(&good[..length]);
        let result =
            snapshot::write(&store, &with, &metadata(1, 1, 1), FORM, Compression::default(), &mut source).await;
        let Err(WriteError::Snapshot(EncodeError::Source(error))) = &result else { panic!("{length}: {result:?}") };
        assert_eq!(error.to_string(), "etcd went away");
        assert_eq!(keys(&store).await, Vec::<String>::new());
    }
}

/// S15: a snapshot does not exist until its manifest does.
#[tokio::test]
async fn snapshot_without_a_manifest_is_incomplete() {
    let store = MemoryStore::new();
    for (fault, disposition) in [(Fault::Down, Disposition::Retry), (Fault::Denied, Disposition::Wait)] {
        store.fail_on(".manifest", fault, usize::MAX);
        let error = try_write(&store, &etcd_snapshot(), disposition as u128).await.unwrap_err();
        assert!(matches!(&error, WriteError::Manifest(_)) && error.disposition() == disposition, "{error:?}");
    }
    store.heal();
    let listed = contents(&store).await;
    assert_eq!((listed.archives.len(), listed.incomplete.len()), (0, 2));
    // The partial uploads still block bootstrap.
    assert_eq!(listed.others(), OtherBackups::Ours);
}

#[tokio::test]
async fn store_failure_during_upload_is_reported_as_the_cause() {
    for fault in [Fault::Down, Fault::Denied, Fault::Full, Fault::LostReply { written: true }] {
        let store = MemoryStore::new();
        store.fail_on(".zst", fault, usize::MAX);
        let error = try_write(&store, &etcd_snapshot(), 1).await.unwrap_err();
        let WriteError::Data(error) = &error else { panic!("{fault:?}: {error:?}") };
        assert_eq!(matches!(error, StoreError::Ambiguous { .. }), fault == Fault::LostReply { written: true });
        store.heal();
        // No manifest is ever written without its data.
        let left = contents(&store).await;
        assert_eq!((left.archives.len(), left.damaged.len()), (0, 0));
    }
}

/// A source that yields its bytes and then stalls forever.
struct Stalled<'a>(&'a [u8]);

impl AsyncRead for Stalled<'_> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.0.is_empty() { Poll::Pending } else { Pin::new(&mut self.0).poll_read(cx, buf) }
    }
}

/// A stalled snapshot keeps a transaction open in etcd, so a store failure must abort it promptly.
#[tokio::test]
async fn store_failure_aborts_a_stalled_snapshot_stream() {
    let store = DirectoryStore::new("/nonexistent/share", RootPolicy::MustExist);
    for length in [0, 100_000] {
        let bytes = etcd_snapshot();
        let (mut source, snapshot_metadata) = (Stalled(&bytes[..length]), metadata(1, 14, 1));
        let none = Keys::default();
        let write = snapshot::write(&store, &none, &snapshot_metadata, FORM, Compression::default(), &mut source);
        let result = tokio::time::timeout(std::time::Duration::from_secs(30), write).await.unwrap();
        assert!(matches!(result, Err(WriteError::Data(StoreError::Unreachable { .. }))), "{result:?}");
    }
}

/// An encoder error must also abort a stalled stream promptly.
#[tokio::test]
async fn invalid_data_aborts_a_stalled_snapshot_stream() {
    let (store, zeros) = (MemoryStore::new(), vec![0; 1 << 20]);
    let (mut source, snapshot_metadata) = (Stalled(&zeros), metadata(1, 14, 1));
    let none = Keys::default();
    let write = snapshot::write(&store, &none, &snapshot_metadata, FORM, Compression::default(), &mut source);
    let result = tokio::time::timeout(std::time::Duration::from_secs(30), write).await.unwrap();
    assert!(matches!(result, Err(WriteError::Snapshot(EncodeError::NotADatabase))), "{result:?}");
}

#[tokio::test]
async fn manifest_write_recovers_from_a_lost_reply() {
    for (written, times) in [(true, 1), (false, 1), (false, 3)] {
        let store = MemoryStore::new();
        store.fail_on(".manifest", Fault::LostReply { written }, times);
        write(&store).await;
        assert_eq!(contents(&store).await.archives.len(), 1, "written {written}, {times} times");
    }
    let store = MemoryStore::new();
    store.fail_on(".manifest", Fault::LostReply { written: false }, usize::MAX);
    let error = try_write(&store, &etcd_snapshot(), 1).await.unwrap_err();
    assert_eq!(error.disposition(), Disposition::LookAgain, "{error:?}");
}

/// Reusing a nonce is a bug, but must not destroy the first snapshot.
#[tokio::test]
async fn duplicate_snapshot_name_conflicts_and_keeps_the_first() {
    let store = MemoryStore::new();
    let written = write(&store).await;
    let error = try_write(&store, &etcd_snapshot(), 1).await.unwrap_err();
    assert!(matches!(&error, WriteError::Data(StoreError::Conflict { .. })), "{error:?}");
    assert_eq!(contents(&store).await.archives[0].archive, written);
}

/// Writes, verifies, selects and fetches a snapshot on a real file system.
#[tokio::test]
async fn snapshot_round_trips_through_a_directory_store() {
    let (dir, out) = (ScratchDir::new(), ScratchDir::new());
    let store: Arc<dyn Store> = Arc::new(DirectoryStore::new(dir.path.clone(), RootPolicy::MustExist));
    let compression = Compression { level: 3, window_log: Some(22), ..Compression::default() };
    let written =
        snapshot::write(&*store, &Keys::default(), &metadata(1, 14, 1), FORM, compression, &mut &*etcd_snapshot())
            .await
            .unwrap();
    let check =
        snapshot::check(&*store, &Keys::default(), &written, &out.path, NodeId(0xe), Nonce(9), now()).await.unwrap();
    assert!(matches!(check.outcome, Outcome::Sound(_)));
    let listed = catalogue::read(&store, &Keys::default()).await.unwrap();
    let chosen = choose(&listed, &WANTED).chosen.unwrap();
    snapshot::fetch(&*store, &Keys::default(), &chosen.archive, FORM, &out.path.join("snap.db")).await.unwrap();
    assert!(std::fs::read(out.path.join("snap.db")).unwrap() == etcd_snapshot());
}

#[tokio::test]
async fn lineage_object_uses_compare_and_swap_and_reports_errors() {
    use e2d_backup::lineage;
    let store = MemoryStore::new();
    assert_eq!(lineage::read(&store).await.unwrap(), None);
    let first = lineage::write(&store, b"one", Condition::Absent).await.unwrap();
    lineage::write(&store, b"two", Condition::Absent).await.unwrap_err();
    let found = lineage::read(&store).await.unwrap().unwrap();
    assert_eq!((found.bytes.as_slice(), &found.version), (b"one".as_slice(), &first));
    lineage::write(&store, b"two", Condition::Matches(first)).await.unwrap();
    store.insert(Key::new(lineage::KEY).unwrap(), vec![0; lineage::MAX_BYTES + 1]);
    assert!(matches!(lineage::read(&store).await, Err(StoreError::TooLarge { .. })));
    store.fail(Fault::Down, 1);
    assert!(matches!(lineage::read(&store).await, Err(StoreError::Unreachable { .. })));
}
