//! Tests that a replica restores the same records as its source, with only its own key.

use super::*;
use crate::fixtures::{LINEAGE, metadata};
use crate::spy_store::{Quirk, SpyStore};
use e2d_backup::replica::{Copier, DeltaCopier, KeyedStore, Reach, ReplicaError, Route, follow_updates};
use e2d_backup::restorable::{Auditor, Depth, find_gap};
use e2d_backup::snapshot::{self, Compression, Part, SnapshotForm, StoredSnapshot};
use e2d_backup::store::{Condition, DirectoryStore, Prefix, RootPolicy};
use e2d_backup::{catalogue, lineage, secrets};
use e2d_core::base::id::NodeId;
use e2d_core::protocol::retention::Rules;
use std::time::Duration;

const NOW: Timestamp = Timestamp::UNIX_EPOCH;

struct Stores {
    base: Base,
    records: Vec<Record>,
    route: Arc<Route>,
    /// The replica's store.
    spy: Arc<SpyStore>,
}

impl Stores {
    /// Creates a source with a lineage object, and an empty replica with another key.
    async fn new() -> Self {
        Self::with_quirk(None).await
    }

    async fn with_quirk(quirk: Option<Quirk>) -> Self {
        let (base, spy) = (base(), SpyStore::new(MemoryStore::new(), quirk));
        let store = Arc::new(DirectoryStore::new(base.path.with_file_name("source"), RootPolicy::Create));
        let claim = serde_json::json!({
            "nonce": Nonce(1), "by": NodeId(1), "kind": "adopt", "founders": [], "evidence": [], "adopted": STREAM.cluster,
        });
        let object = serde_json::json!({
            "format": 1, "lineage": LINEAGE, "seq": 1, "nonce": Nonce(1), "epoch": STREAM.epoch, "state": "live",
            "claim": claim, "members": [], "history": [], "owner": "", "cluster_id": STREAM.cluster,
        });
        lineage::write(&*store, object.to_string().as_bytes(), Condition::Absent).await.unwrap();
        let (source, replica) = (KeyedStore { store, keys: keys(1) }, KeyedStore { store: spy.clone(), keys: keys(2) });
        let route = Route::new(source, replica, Rules::default(), base.path.parent().unwrap().into());
        Self { records: history(base.last, 30), base, route, spy }
    }

    fn at(&self, offset: i64) -> Revision {
        Revision(self.base.last.0 + offset)
    }

    /// Takes a verified snapshot, at a revision that the source's deltas reach.
    async fn snapshot(&self, offset: i64) -> StoredSnapshot {
        let (KeyedStore { store, keys }, database) = (&self.route.source, base());
        replay_to(store, keys, &database, self.at(offset).0).await.unwrap();
        let (bytes, metadata) = (std::fs::read(&database.path).unwrap(), metadata(3, self.at(offset).0, rand()));
        let mut bytes = bytes.as_slice();
        let written =
            snapshot::write(&**store, keys, &metadata, SnapshotForm::Bare, Compression::default(), &mut bytes);
        let written = written.await.unwrap();
        snapshot::check(&**store, keys, &written, &self.route.scratch, NodeId(1), Nonce(1), NOW).await.unwrap();
        written
    }

    fn delta(&self, follows: i64, last: i64) -> Arc<Delta> {
        make_delta(&self.base, &self.records, (self.at(follows), self.at(last)))
    }

    /// Uploads the deltas between consecutive `cuts`, as one writer.
    async fn deltas(&self, cuts: &[i64]) -> Vec<DeltaName> {
        let deltas: Vec<_> = cuts.windows(2).map(|pair| self.delta(pair[0], pair[1])).collect();
        write(&self.route.source.store, &self.route.source.keys, &deltas).await
    }

    /// Copies as a new process would.
    async fn copy(&self, now: Timestamp) -> Result<Reach, ReplicaError> {
        let (mut copier, mut deltas) =
            (Copier::new(self.route.clone(), NodeId(2)), DeltaCopier::new(self.route.clone()));
        let mut plan = copier.plan(now).await?;
        copier.copy_lineage(&plan).await?;
        while copier.copy_snapshot(&mut plan).await? {}
        plan.check_damage()?;
        copier.copy_secrets().await?;
        deltas.copy_history(&plan).await?;
        Ok(deltas.copy_latest(&plan).await?.unwrap())
    }

    async fn assert_replays_to(&self, offset: i64) {
        let (KeyedStore { store, keys }, database) = (&self.route.replica, base());
        replay_to(store, keys, &database, self.at(offset).0).await.unwrap();
        let found: Vec<Record> = open(&database.path).since(self.at(1)).unwrap().map(Result::unwrap).collect();
        assert_eq!(found, self.delta(0, offset).records);
        assert!(open(&database.path).facts().unwrap().leases >= 4);
    }

    /// Returns the offsets of the replica's verified snapshots.
    async fn copied_snapshots(&self) -> Vec<i64> {
        let contents = catalogue::read(&self.route.replica.store, &self.route.replica.keys).await.unwrap();
        let verified = contents.archives.iter().filter(|listed| listed.verified.is_some());
        verified.map(|listed| listed.revision().0 - self.base.last.0).collect()
    }

    fn corrupt(&self, key: &Key) {
        let path = self.base.path.with_file_name("source").join(key.as_str());
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[40] ^= 1;
        std::fs::write(path, bytes).unwrap();
    }
}

#[tokio::test]
async fn consecutive_deltas_are_merged_and_copied_once() {
    let stores = Stores::new().await;
    stores.snapshot(0).await;
    stores.deltas(&[0, 1, 4, 9, 12]).await;
    stores.deltas(&[10, 15, 20]).await;
    for _ in 0..2 {
        let reach = stores.copy(NOW).await.unwrap();
        assert_eq!((reach.revision, reach.is_current), (stores.at(20), true));
        let names = delta::all_deltas(&*stores.spy).await.unwrap();
        assert_eq!(
            names.iter().map(|name| (name.last, name.written_at)).collect::<Vec<_>>(),
            [(stores.at(12), 1), (stores.at(20), 1)]
        );
    }
    for offset in [1, 11, 20] {
        stores.assert_replays_to(offset).await;
    }
}

#[tokio::test]
async fn a_snapshot_that_overtakes_the_deltas_leaves_no_gap() {
    let stores = Stores::new().await;
    let (mut copier, mut deltas) =
        (Copier::new(stores.route.clone(), NodeId(2)), DeltaCopier::new(stores.route.clone()));
    for (cuts, snapshot) in [([0, 2, 5], 0), ([5, 10, 15], 10)] {
        stores.deltas(&cuts).await;
        stores.snapshot(snapshot).await;
        let mut plan = copier.plan(NOW).await.unwrap();
        copier.copy_lineage(&plan).await.unwrap();
        assert!(copier.copy_snapshot(&mut plan).await.unwrap());
        deltas.copy_latest(&plan).await.unwrap();
    }
    stores.assert_replays_to(15).await;
}

#[tokio::test]
async fn a_replica_that_is_ahead_of_its_source_is_refused() {
    let stores = Stores::new().await;
    let object = lineage::read(&*stores.route.source.store).await.unwrap().unwrap();
    let mut later: serde_json::Value = serde_json::from_slice(&object.bytes).unwrap();
    later["epoch"] = STREAM.epoch.next().0.into();
    let key = Key::new(lineage::REPLICA_KEY).unwrap();
    stores.spy.put(&key, later.to_string().as_bytes(), Condition::Absent).await.unwrap();
    assert!(matches!(stores.copy(NOW).await, Err(ReplicaError::LaterEpoch { .. })));
}

#[tokio::test]
async fn a_paused_replica_is_current_only_with_the_pinned_snapshot() {
    // Both snapshots have one revision, so that one of them is pinned although the other ranks first.
    for pinned in 0..2 {
        let stores = Stores::new().await;
        let pinned = [stores.snapshot(0).await, stores.snapshot(0).await][pinned].id;
        let source = &*stores.route.source.store;
        let object = lineage::read(source).await.unwrap().unwrap();
        let mut paused: serde_json::Value = serde_json::from_slice(&object.bytes).unwrap();
        paused["state"] = "paused".into();
        paused["pinned"] = serde_json::json!({ "archive": pinned, "epoch": STREAM.epoch, "revision": stores.at(0) });
        lineage::write(source, paused.to_string().as_bytes(), Condition::Matches(object.version)).await.unwrap();

        let mut copier = Copier::new(stores.route.clone(), NodeId(2));
        let mut plan = copier.plan(NOW).await.unwrap();
        copier.copy_lineage(&plan).await.unwrap();
        while !plan.has_latest_snapshot() {
            assert!(copier.copy_snapshot(&mut plan).await.unwrap());
        }

        let replica = catalogue::read(&stores.route.replica.store, &stores.route.replica.keys).await.unwrap();
        assert!(replica.find(pinned).is_some(), "the replica lacks the pinned snapshot");
    }
}

#[tokio::test]
async fn an_immutable_replica_follows_the_lineage_object() {
    let stores = Stores::with_quirk(Some(Quirk::Immutable)).await;
    let source = &*stores.route.source.store;
    stores.snapshot(0).await;
    stores.copy(NOW).await.unwrap();

    for seq in 2..5 {
        let object = lineage::read(source).await.unwrap().unwrap();
        let mut later: serde_json::Value = serde_json::from_slice(&object.bytes).unwrap();
        later["seq"] = seq.into();
        lineage::write(source, later.to_string().as_bytes(), Condition::Matches(object.version)).await.unwrap();

        stores.copy(NOW).await.unwrap();

        let reader = follow_updates(stores.spy.clone()).await.unwrap();
        assert_eq!(lineage::read_copy(&*reader).await.unwrap().unwrap().bytes, later.to_string().as_bytes());
    }
}

#[tokio::test]
async fn an_update_of_an_immutable_replica_is_conditional_and_yields_to_an_overwrite() {
    let stores = Stores::with_quirk(Some(Quirk::Immutable)).await;
    let (replica, key) = (&stores.route.replica.store, Key::new(lineage::REPLICA_KEY).unwrap());
    let mut version = replica.put(&key, b"first", Condition::Absent).await.unwrap();

    for content in ["second", "third"] {
        let outdated = Condition::Matches(version);
        version = replica.put(&key, content.as_bytes(), outdated.clone()).await.unwrap();

        let error = replica.put(&key, b"lost", outdated).await.unwrap_err();
        assert!(matches!(error, e2d_backup::store::StoreError::Conflict { .. }), "{error:?}");
        assert_eq!(replica.get(&key, 100).await.unwrap().unwrap().bytes, content.as_bytes());
    }

    // An older release does this once the retention period has ended.
    stores.spy.memory.insert(key.clone(), "overwritten");
    assert_eq!(replica.get(&key, 100).await.unwrap().unwrap().bytes, b"overwritten");
}

#[tokio::test]
async fn a_copy_that_fails_at_any_write_resumes() {
    for suffix in ["replica", ".key", ".db.zst.enc", ".manifest", ".check", ".enc"] {
        for fault in [Fault::Full, Fault::LostReply { written: true }, Fault::LostReply { written: false }] {
            let stores = Stores::new().await;
            stores.snapshot(0).await;
            stores.deltas(&[0, 5, 10]).await;
            stores.spy.memory.fail_on(suffix, fault, 100);
            assert!(stores.copy(NOW).await.is_err() || matches!(fault, Fault::LostReply { written: true }));
            stores.spy.memory.heal();
            assert_eq!(stores.copy(NOW).await.unwrap().revision, stores.at(10));
            assert_eq!(stores.copied_snapshots().await, [0]);
            stores.assert_replays_to(10).await;
        }
    }
}

#[tokio::test]
async fn a_corrupt_backup_is_reported_until_another_replaces_it() {
    let stores = Stores::new().await;
    stores.snapshot(0).await;
    stores.corrupt(&stores.deltas(&[0, 5, 10, 15]).await[1].key());
    assert!(matches!(stores.copy(NOW).await, Err(ReplicaError::ReadDelta(_))));
    stores.deltas(&[4, 11]).await;
    assert_eq!(stores.copy(NOW).await.unwrap().revision, stores.at(15));
    stores.assert_replays_to(15).await;

    stores.corrupt(&stores.snapshot(12).await.name().key(Part::EncryptedData));
    for _ in 0..2 {
        assert!(matches!(stores.copy(NOW).await, Err(ReplicaError::Damaged(..))));
    }
    stores.snapshot(15).await;
    stores.copy(NOW).await.unwrap();
    assert_eq!(stores.copied_snapshots().await, [0, 15]);
}

#[tokio::test]
async fn merging_does_not_hide_a_diverged_history() {
    let stores = Stores::new().await;
    stores.snapshot(0).await;
    let diverged = Arc::new(Delta { joint: Digest::of(b"another history"), ..Delta::clone(&stores.delta(5, 10)) });
    write(&stores.route.source.store, &keys(1), &[stores.delta(0, 5), diverged]).await;
    stores.copy(NOW).await.unwrap();
    let error = replay_to(&stores.route.replica.store, &keys(2), &base(), stores.at(10).0).await.unwrap_err();
    assert!(matches!(error, ReplayError::Gap { source: Some(DeltaError::Parted { .. }), .. }), "{error}");
}

#[tokio::test]
async fn only_the_retention_of_the_replica_deletes_from_it() {
    let stores = Stores::new().await;
    let (first, deltas) = (stores.snapshot(0).await, stores.deltas(&[0, 5, 10, 15, 20]).await);
    for offset in [5, 10, 15, 20] {
        stores.snapshot(offset).await;
    }
    stores.copy(NOW).await.unwrap();
    for key in [first.name().key(Part::Manifest), deltas[0].key()] {
        stores.route.source.store.delete(&key).await.unwrap();
    }
    let prune = async |now| {
        let mut copier = Copier::new(stores.route.clone(), NodeId(2));
        let plan = copier.plan(now).await.unwrap();
        copier.prune(&plan, now, Duration::from_hours(10_000)).await.unwrap();
        stores.copy(now).await.unwrap();
        stores.copied_snapshots().await
    };
    assert_eq!(prune(NOW).await, [0, 5, 10, 15, 20]);
    stores.assert_replays_to(20).await;
    assert_eq!(prune(NOW + Duration::from_hours(10_000)).await, [10, 15, 20], "expired backups are not copied again");
}

#[tokio::test]
async fn new_deltas_need_no_download_and_one_listing_of_the_replica() {
    let stores = Stores::new().await;
    stores.snapshot(0).await;
    stores.copy(NOW).await.unwrap();
    let plan = Copier::new(stores.route.clone(), NodeId(2)).plan(NOW).await.unwrap();
    let writer = Writer::new(stores.route.source.store.clone(), &keys(1), STREAM, Nonce(7)).await.unwrap();
    let mut copier = DeltaCopier::new(stores.route.clone());
    stores.spy.lists.lock().unwrap().clear();
    for offset in 1..=5 {
        let encoded = writer.pack(Delta::clone(&stores.delta(offset - 1, offset)), NOW).await.unwrap();
        stores.corrupt(&writer.put(&encoded).await.unwrap().key());
        writer.cache(&encoded, &stores.route.recent);
        assert_eq!(copier.copy_latest(&plan).await.unwrap().unwrap().revision, stores.at(offset));
    }
    assert_eq!(stores.spy.lists.lock().unwrap().len(), 5);
    stores.assert_replays_to(5).await;
}

#[tokio::test]
async fn the_latest_secrets_are_copied_under_the_key_of_the_replica() {
    let stores = Stores::new().await;
    stores.snapshot(0).await;
    for (nonce, text) in [(1, "first"), (2, "rotated")] {
        let saved = secrets::Secrets::from([("pki/ca.key".into(), text.to_owned().into())]);
        secrets::save(&*stores.route.source.store, &keys(1), &saved, Nonce(nonce), NOW).await.unwrap();
        stores.copy(NOW).await.unwrap();
        assert_eq!(secrets::newest(&*stores.spy, &keys(2)).await.unwrap().unwrap().secrets, saved);
    }
}

async fn all_keys(store: &dyn Store) -> Vec<Key> {
    store.list(&Prefix::new("").unwrap(), None, 100).await.unwrap().entries.into_iter().map(|entry| entry.key).collect()
}

/// Deletes an object, or keeps its first half.
async fn damage(store: &dyn Store, key: &Key, truncates: bool) {
    let bytes = store.get(key, usize::MAX).await.unwrap().unwrap().bytes;
    store.delete(key).await.unwrap();
    if truncates {
        store.put(key, &bytes[..bytes.len() / 2], Condition::Absent).await.unwrap();
    }
}

/// S23, S25
#[tokio::test]
async fn each_lost_or_truncated_object_of_a_replica_is_noticed_and_replaced() {
    // Four objects of the snapshot, a delta and its key, and the two markers.
    const OBJECTS: usize = 8;
    for (index, truncates) in (0..OBJECTS).flat_map(|index| [(index, false), (index, true)]) {
        let stores = Stores::new().await;
        let snapshot = stores.snapshot(0).await;
        stores.deltas(&[0, 5, 10]).await;
        stores.copy(NOW).await.unwrap();
        let plan = Copier::new(stores.route.clone(), NodeId(2)).plan(NOW).await.unwrap();
        let objects = all_keys(&*stores.spy).await;
        assert_eq!(objects.len(), OBJECTS);

        damage(&*stores.spy, &objects[index], truncates).await;
        let reach = match DeltaCopier::new(stores.route.clone()).copy_latest(&plan).await {
            Err(ReplicaError::Incomplete(_)) => stores.copy(NOW).await.unwrap(),
            repaired => repaired.unwrap().unwrap(),
        };

        assert_eq!(reach.revision, stores.at(10), "{}", objects[index]);
        assert_eq!(stores.copied_snapshots().await, [0], "{}", objects[index]);
        assert!(!lineage::is_truncated(&lineage::read_copy(&*stores.spy).await.unwrap().unwrap().bytes));
        let outcome = snapshot::read_back(&*stores.spy, &keys(2), &snapshot, &stores.route.scratch).await.unwrap();
        assert!(matches!(outcome, snapshot::Outcome::Sound(_)));
        stores.assert_replays_to(10).await;
    }
}

/// S25
#[tokio::test]
async fn an_audit_notices_each_lost_or_truncated_object() {
    // Four objects of the snapshot, the writer's key, and three deltas.
    let expected = [None, None, None, None, Some(0), Some(0), Some(5), Some(10)];
    for (index, truncates) in (0..expected.len()).flat_map(|index| [(index, false), (index, true)]) {
        let stores = Stores::new().await;
        stores.snapshot(0).await;
        stores.deltas(&[0, 5, 10, 15]).await;
        let KeyedStore { store, keys } = &stores.route.source;
        let auditor = Auditor::new(store.clone(), keys.clone());
        let mut reader = catalogue::Reader::new(store.clone(), keys.clone(), 9);
        let mut audit = async || {
            let snapshots = reader.snapshots().await.unwrap();
            auditor.audit(&snapshots, LINEAGE, STREAM, Depth::Full).await.unwrap().revision
        };
        assert_eq!(audit().await, Some(stores.at(15)));

        let mut objects = all_keys(&**store).await;
        objects.retain(|key| key.as_str() != lineage::KEY);
        damage(&**store, &objects[index], truncates).await;
        assert_eq!(audit().await, expected[index].map(|offset| stores.at(offset)), "{}", objects[index]);
    }
}

/// S3
#[tokio::test]
async fn a_gap_counts_until_a_delta_or_a_snapshot_bridges_it() {
    let stores = Stores::new().await;
    let KeyedStore { store, keys } = &stores.route.source;
    let gap = async || {
        let contents = catalogue::read(store, keys).await.unwrap();
        let found = find_gap(&**store, keys, &contents, None, contents.archives.last().unwrap()).await.unwrap();
        found.map(|gap| (gap.reaches, gap.written))
    };
    stores.snapshot(0).await;
    store.delete(&stores.deltas(&[0, 5, 10, 15]).await[1].key()).await.unwrap();
    assert_eq!(gap().await, Some((stores.at(5), stores.at(15))));

    let bridge = stores.deltas(&[4, 11]).await[0];
    assert_eq!(gap().await, None);

    stores.snapshot(12).await;
    store.delete(&bridge.key()).await.unwrap();
    assert_eq!(gap().await, None);
}

#[tokio::test]
async fn a_replica_with_only_its_own_deltas_left_is_refilled() {
    let stores = Stores::new().await;
    stores.snapshot(0).await;
    stores.deltas(&[0, 5]).await;
    stores.copy(NOW).await.unwrap();
    for key in all_keys(&*stores.spy).await.iter().filter(|key| DeltaName::parse(key).is_none()) {
        stores.spy.delete(key).await.unwrap();
    }

    assert_eq!(stores.copy(NOW).await.unwrap().revision, stores.at(5));
    stores.assert_replays_to(5).await;
}
