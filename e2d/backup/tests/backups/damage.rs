//! Tests that a corrupt byte anywhere in the store yields either a correct restore or an error (S15).

use crate::fixtures::{self, LINEAGE};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::catalogue;
use e2d_backup::choice::{SelectionCriteria, Trust, choose};
use e2d_backup::database::{Database, KeyValue, Position, Record};
use e2d_backup::delta::{self, Delta, RevisionDigest, Stream, Writer, replay};
use e2d_backup::keys::{FileKey, Keys};
use e2d_backup::snapshot::{self, Compression, Part, SnapshotForm, StoredSnapshot};
use e2d_backup::store::{Condition, Key, MemoryStore, Prefix, Store};
use e2d_core::base::id::{ClusterId, Epoch, NodeId, Nonce, Revision};
use jiff::Timestamp;
use prost::Message as _;
use std::error::Error;
use std::fs::File;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

const STREAM: Stream = Stream { epoch: Epoch(1), cluster: ClusterId(0xc) };
const REVISIONS_PER_DELTA: i64 = 10;
/// The number of offsets at which each object is corrupted, one at a time, including its first and last byte.
const CORRUPTED_OFFSETS: usize = 6;

/// A store with two snapshots, each followed by a delta, and a directory to restore into.
struct Fixture {
    store: Arc<dyn Store>,
    keys: Keys,
    dir: tempfile::TempDir,
    snapshots: Vec<StoredSnapshot>,
    /// Every record ever written, to compare restores against.
    history: Vec<Record>,
}

fn records(path: &Utf8Path) -> Vec<Record> {
    let mut database = Database::open(File::open(path).unwrap()).unwrap();
    database.since(Revision(0)).unwrap().map(Result::unwrap).collect()
}

/// Generates one put per revision.
fn changes(after: Revision) -> Vec<Record> {
    let put = |n: i64| {
        let revision = after.0 + n;
        let key = format!("/later/{}", n % 3).into_bytes();
        let (create_revision, mod_revision, version) = (revision - n / 3, revision, n / 3 + 1);
        let value = vec![b'v'; (n * 37) as usize];
        let value = KeyValue { key, create_revision, mod_revision, version, value, lease: 0 }.encode_to_vec();
        Record { position: Position { revision: Revision(revision), change: 0 }, deletion: false, value }
    };
    (1..=REVISIONS_PER_DELTA).map(put).collect()
}

impl Fixture {
    async fn new() -> Self {
        let (store, dir) = (Arc::new(MemoryStore::new()), tempfile::tempdir().unwrap());
        let keys = Keys::new(vec![Arc::new(FileKey::new(&[1; 32]))]);
        let mut fixture = Self { store, keys, dir, snapshots: vec![], history: vec![] };
        let path = fixture.path("db");
        let snapshot = std::fs::read("tests/data/etcd-3.6/snap.db").unwrap();
        std::fs::write(&path, &snapshot[..snapshot.len() - 32]).unwrap();
        fixture.history = records(&path);
        for nonce in [1, 2] {
            let at = fixture.end();
            fixture.write_snapshot(&path, at, nonce).await;
            fixture.write_delta(at).await;
            replay(&fixture.store, &fixture.keys, STREAM, &path, fixture.end(), &AtomicU64::new(0)).await.unwrap();
        }
        fixture
    }

    fn path(&self, name: &str) -> Utf8PathBuf {
        Utf8Path::from_path(self.dir.path()).unwrap().join(name)
    }

    fn end(&self) -> Revision {
        self.history.last().unwrap().position.revision
    }

    async fn write_snapshot(&mut self, database: &Utf8Path, revision: Revision, nonce: u128) {
        let metadata = fixtures::metadata(STREAM.epoch.0, revision.0, nonce);
        let bytes = std::fs::read(database).unwrap();
        let (form, how) = (SnapshotForm::Bare, Compression::default());
        let snapshot = snapshot::write(&*self.store, &self.keys, &metadata, form, how, &mut &*bytes).await.unwrap();
        self.snapshots.push(snapshot);
        self.verify_all().await;
    }

    /// Verifies every snapshot, as a node does after an upload and an operator does after a failed restore.
    async fn verify_all(&self) {
        let dir = Utf8Path::from_path(self.dir.path()).unwrap();
        for snapshot in &self.snapshots {
            let (now, nonce) = (Timestamp::UNIX_EPOCH, Nonce(9));
            let _ = snapshot::check(&*self.store, &self.keys, snapshot, dir, NodeId(0xe), nonce, now).await;
        }
    }

    async fn write_delta(&mut self, follows: Revision) {
        let mut digest = RevisionDigest::at(follows);
        self.history.iter().filter(|record| record.position.revision == follows).for_each(|record| digest.add(record));
        let records = changes(follows);
        self.history.extend(records.iter().cloned());
        let writer = Writer::new(self.store.clone(), &self.keys, STREAM, Nonce(follows.0 as u128)).await.unwrap();
        let delta = Delta { follows, joint: digest.digest(), leases: vec![], records };
        writer.put(&writer.pack(delta, Timestamp::UNIX_EPOCH).await.unwrap()).await.unwrap();
    }

    /// Restores the newest backup as a node with an empty disk would, checks the records, and returns the revision
    /// reached.
    async fn restore(&self) -> Result<Revision, Box<dyn Error>> {
        let contents = catalogue::read(&self.store, &self.keys).await?;
        let wanted = SelectionCriteria {
            lineage: LINEAGE,
            epoch: STREAM.epoch,
            bounds: vec![],
            named: None,
            trust: Trust::PreferVerified,
        };
        let chosen = choose(&contents, &wanted).chosen.ok_or("there is nothing")?;
        let path = self.path("restored");
        let _ = std::fs::remove_file(&path);
        snapshot::fetch_for_restore(&*self.store, &self.keys, &chosen.archive, &path, &AtomicU64::new(0)).await?;
        let to = contents.reachable_revision(chosen);
        let reached = replay(&self.store, &self.keys, STREAM, &path, to, &AtomicU64::new(0)).await?;
        let expected = self.history.iter().filter(|record| record.position.revision <= reached);
        assert!(records(&path).iter().eq(expected), "the restored records differ from those that were written");
        Ok(reached)
    }

    /// Modifies an object, and returns its previous content.
    async fn change(&self, key: &Key, change: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
        let found = self.store.get(key, 1 << 20).await.unwrap().unwrap();
        let mut bytes = found.bytes.clone();
        change(&mut bytes);
        self.store.put(key, &bytes, Condition::Matches(found.version)).await.unwrap();
        found.bytes
    }
}

/// S15 S22: corrupts, truncates and extends each object: snapshot data, manifests, verification results, keys and
/// deltas. A corrupt snapshot loses no data once it is verified again, because the previous one and its deltas reach
/// the same revision.
#[tokio::test]
async fn corrupt_object_never_restores_wrong_data() {
    let fixture = Fixture::new().await;
    let end = fixture.end();
    assert_eq!(fixture.restore().await.unwrap(), end);
    let objects = fixture.store.list(&Prefix::default(), None, 100).await.unwrap().entries;
    // Two snapshots of four objects each, and two deltas with one data key each.
    assert_eq!(objects.len(), 12, "{objects:?}");
    for object in objects {
        let last = object.size_bytes as usize - 1;
        let flips = (0..CORRUPTED_OFFSETS).map(|n| (n * last / (CORRUPTED_OFFSETS - 1), None));
        for (at, length) in flips.chain([(0, Some(last)), (0, Some(0)), (0, Some(last + 2))]) {
            let what = format!("{} at {at}, {length:?}", object.key);
            let before = fixture.change(&object.key, |bytes| match length {
                Some(length) => bytes.resize(length, 0),
                None => bytes[at] ^= 1,
            });
            let before = before.await;
            match fixture.restore().await {
                Ok(reached) => assert_eq!(reached, end, "{what}: the restore lost revisions without an error"),
                Err(error) => assert!(!error.to_string().is_empty()),
            }
            if object.key.as_str().starts_with("archives/") {
                fixture.verify_all().await;
                assert_eq!(fixture.restore().await.unwrap(), end, "{what}");
            }
            fixture.change(&object.key, |bytes| *bytes = before).await;
        }
    }
    fixture.verify_all().await;
    assert_eq!(fixture.restore().await.unwrap(), end, "the restore is complete once the corruption is undone");
}

/// S15: a verification result with a lower revision than the manifest's is ignored, so the deltas after the snapshot
/// still apply.
#[tokio::test]
async fn impossible_verification_result_is_ignored() {
    let fixture = Fixture::new().await;
    // Simulate pruning of the older snapshot and its delta.
    let [older, newer] = &fixture.snapshots[..] else { unreachable!() };
    fixture.store.delete(&older.name().key(Part::Manifest)).await.unwrap();
    let deltas = delta::list(&*fixture.store, STREAM, older.manifest.revision).await.unwrap();
    fixture.store.delete(&deltas[0].key()).await.unwrap();
    assert_eq!(fixture.restore().await.unwrap(), fixture.end());
    let lower_revision =
        |bytes: &mut Vec<u8>| *bytes = String::from_utf8_lossy(bytes).replace(": 24,", ": 23,").into_bytes();
    let before = fixture.change(&newer.name().key(Part::Check), lower_revision).await;
    assert_eq!(newer.manifest.revision, Revision(24));
    assert!(String::from_utf8_lossy(&before).contains(": 24,"));
    assert_eq!(fixture.restore().await.unwrap(), fixture.end());
}
