//! Tests the catalogue with unreadable objects, and the request cost of polling.

use crate::spy_store::{Quirk, ROUND_TRIP, SpyStore};
use e2d_backup::branches;
use e2d_backup::catalogue::{self, Contents, Reader};
use e2d_backup::choice::{SelectionCriteria, SkipReason, Trust, choose};
use e2d_backup::delta::{DeltaName, Stream};
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{
    self, Check, Compression, DatabaseSummary, Drill, DrillResult, DrillTimings, Extent, FORMAT, Manifest, Outcome,
    Part, SnapshotName, StoredSnapshot,
};
use e2d_backup::store::{Fault, Key, MemoryStore, Store, StoreError};
use e2d_backup::{lineage, restorable, retention};
use e2d_core::base::id::{ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision, SnapshotId};
use e2d_core::observe::OtherBackups;
use e2d_core::protocol::retention::Rules;
use e2d_core::state::layout::Layout;
use e2d_core::state::lineage::{Claim, ClaimKind, Lineage, LineageState, PastEpoch};
use jiff::Timestamp;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const LINEAGE: LineageId = LineageId(0xabc);
const WANTED: SelectionCriteria =
    SelectionCriteria { lineage: LINEAGE, epoch: Epoch(1), bounds: vec![], named: None, trust: Trust::Verified };

fn manifest(revision: i64) -> Manifest {
    let extent = Extent { size_bytes: 512, sha256: Digest([0; 32]) };
    Manifest {
        format: FORMAT,
        lineage: LINEAGE,
        epoch: Epoch(1),
        nonce: Nonce(revision.unsigned_abs().into()),
        cluster_id: ClusterId(0xc),
        member_id: MemberId(0xd),
        node_id: NodeId(0xe),
        etcd_version: "3.6.16".to_owned(),
        revision: Revision(revision),
        raft_term: 2,
        raft_index: 22,
        sealed: false,
        created_at: Timestamp::UNIX_EPOCH,
        plain: extent,
        stored: extent,
        compression: Compression::default(),
        encryption: None,
        parent: None,
    }
}

/// Inserts a snapshot with a valid manifest and dummy data of the right size.
fn insert_snapshot(store: &MemoryStore, revision: i64) -> StoredSnapshot {
    insert_with_manifest(store, manifest(revision))
}

fn insert_with_manifest(store: &MemoryStore, manifest: Manifest) -> StoredSnapshot {
    let bytes = manifest.encode();
    let snapshot = StoredSnapshot { id: SnapshotId(Digest::of(&bytes)), manifest };
    store.insert(snapshot.name().key(Part::Data), vec![0; 512]);
    store.insert(snapshot.name().key(Part::Manifest), bytes);
    snapshot
}

/// Inserts a snapshot's verification result (its `.check` object).
fn insert_check(store: &MemoryStore, snapshot: &StoredSnapshot, outcome: Outcome) {
    let check = Check {
        format: FORMAT,
        archive: snapshot.id,
        epoch: Epoch(1),
        nonce: Nonce(9),
        checked_at: Timestamp::UNIX_EPOCH,
        by: NodeId(0xe),
        outcome,
        drill: None,
    };
    store.insert(snapshot.name().key(Part::Check), serde_json::to_vec(&check).unwrap());
}

fn sound(revision: i64) -> Outcome {
    Outcome::Sound(DatabaseSummary {
        revision: Revision(revision),
        compact_revision: Revision(0),
        keys: 1,
        raft_index: 22,
        raft_term: None,
        auth: None,
        in_use_bytes: 512,
    })
}

fn insert_verified(store: &MemoryStore, revision: i64) -> StoredSnapshot {
    let snapshot = insert_snapshot(store, revision);
    insert_check(store, &snapshot, sound(revision));
    snapshot
}

async fn contents(memory: &MemoryStore) -> Contents {
    let store: Arc<dyn Store> = Arc::new(memory.clone());
    catalogue::read(&store, &Keys::default()).await.unwrap()
}

/// S2 S15: an unreadable verification result affects no other snapshot, and is reported as the reason for skipping the
/// snapshot that it belongs to.
#[tokio::test]
async fn unreadable_verification_result_affects_only_its_snapshot() {
    for (fault, why) in [(Fault::Denied, "access denied"), (Fault::Spoilt, "Input/output error")] {
        let memory = MemoryStore::new();
        let (older, newer) = (insert_verified(&memory, 10), insert_verified(&memory, 20));
        memory.fail_on(newer.name().key(Part::Check).as_str(), fault, usize::MAX);
        let all = contents(&memory).await;
        assert!(all.find(older.id).unwrap().verified.is_some());
        let listed = all.find(newer.id).unwrap();
        assert!(listed.verified.is_none(), "an unreadable verification result must not count as verified");
        let reason = listed.unread.as_ref().unwrap();
        assert!(reason.contains(".check: ") && reason.contains(why), "{reason}");
        let choice = choose(&all, &WANTED);
        assert_eq!(choice.chosen.unwrap().archive.id, older.id);
        assert_eq!(choice.passed_over[0].why, SkipReason::Unread(reason.clone()));
    }
}

/// S15: a failed restore drill overrides later verifications, until another drill succeeds.
#[tokio::test]
async fn failed_drill_makes_a_snapshot_unverified() {
    let memory = MemoryStore::new();
    let (older, newer) = (insert_verified(&memory, 10), insert_verified(&memory, 20));
    let record_drill = async |snapshot: &StoredSnapshot, result| {
        let drill = Drill { ended_at: Timestamp::UNIX_EPOCH, by: NodeId(1), revision: Revision(25), result };
        snapshot::record_drill(&memory, snapshot, &drill, Nonce(7)).await.unwrap()
    };
    assert!(record_drill(&newer, DrillResult::Failed { reason: "it differs".to_owned() }).await);
    snapshot::record_check(&memory, &newer, sound(20), NodeId(1), Nonce(8), Timestamp::UNIX_EPOCH).await.unwrap();
    let all = contents(&memory).await;
    let choice = choose(&all, &WANTED);
    assert_eq!(choice.chosen.unwrap().archive.id, older.id);
    assert_eq!(choice.passed_over[0].why, SkipReason::Failed("it differs".to_owned()));
    assert!(record_drill(&newer, DrillResult::Equal(DrillTimings::default())).await);
    assert_eq!(choose(&contents(&memory).await, &WANTED).chosen.unwrap().archive.id, newer.id);
    assert!(
        !record_drill(&insert_snapshot(&memory, 30), DrillResult::Equal(DrillTimings::default())).await,
        "a drill cannot be recorded for an unverified snapshot"
    );
}

/// S2: a snapshot that this user cannot read still counts as an existing backup.
#[tokio::test]
async fn snapshot_with_an_unreadable_manifest_is_still_listed() {
    let memory = MemoryStore::new();
    let (older, newer) = (insert_verified(&memory, 10), insert_verified(&memory, 20));
    memory.fail_on(newer.name().key(Part::Manifest).as_str(), Fault::Denied, usize::MAX);
    let all = contents(&memory).await;
    assert!(all.find(newer.id).is_none() && all.find(older.id).unwrap().verified.is_some());
    assert_eq!(all.unreadable[0].name, newer.name());
    assert_eq!(all.others(), OtherBackups::Ours);
    assert!(matches!(choose(&all, &WANTED).passed_over[0].why, SkipReason::Unreadable(_)));

    let only = MemoryStore::new();
    let snapshot = insert_verified(&only, 10);
    only.fail_on(snapshot.name().key(Part::Manifest).as_str(), Fault::Denied, usize::MAX);
    let all = contents(&only).await;
    assert_eq!((all.archives.len(), all.others()), (0, OtherBackups::Ours), "{all:?}");
}

/// A catalogue reader on a store that records its reads.
struct Poller {
    memory: MemoryStore,
    spy: Arc<SpyStore>,
    reader: Reader,
}

impl Poller {
    fn new(keep: usize) -> Self {
        let memory = MemoryStore::new();
        let spy = SpyStore::new(memory.clone(), None);
        Self { reader: Reader::new(spy.clone(), Keys::default(), keep), memory, spy }
    }

    /// Reads the catalogue, and returns it with the keys of the objects that were fetched.
    async fn poll(&mut self) -> (Contents, Vec<Key>) {
        let contents = self.reader.read().await.unwrap();
        // The cached result must equal an uncached read.
        if contents.left_out == 0 {
            assert_eq!(contents, self::contents(&self.memory).await);
        }
        let mut read = std::mem::take(&mut *self.spy.reads.lock().unwrap());
        read.sort();

        let record_reads = read.extract_if(.., |key| key.as_str() == branches::KEY).count();
        assert_eq!(record_reads, 1, "each poll reads the branch record once");
        (contents, read)
    }
}

/// A manifest is read once, and a verification result again only after it is replaced.
#[tokio::test]
async fn poll_reads_only_new_or_changed_objects() {
    let mut poller = Poller::new(100);
    let snapshots: Vec<StoredSnapshot> = (1..=20).map(|revision| insert_verified(&poller.memory, revision)).collect();
    let (first, read) = poller.poll().await;
    assert_eq!((first.archives.len(), read.len()), (20, 40));
    assert_eq!(poller.poll().await, (first, vec![]));

    let new = insert_snapshot(&poller.memory, 21);
    let (contents, read) = poller.poll().await;
    assert_eq!((contents.archives.len(), read), (21, vec![new.name().key(Part::Manifest)]));
    // The new verification result has the same size as the old one, so only the listing's stamp reveals the change.
    let check = snapshots[3].name().key(Part::Check);
    insert_check(&poller.memory, &snapshots[3], sound(5));
    let (contents, read) = poller.poll().await;
    assert_eq!(read, vec![check.clone()]);
    assert_eq!(contents.find(snapshots[3].id).unwrap().revision(), Revision(5));
    insert_check(&poller.memory, &snapshots[3], Outcome::Damaged { reason: "spoilt".to_owned() });
    let (contents, read) = poller.poll().await;
    assert_eq!((contents.damaged.len(), read), (1, vec![check.clone()]));
    poller.memory.delete(&check).await.unwrap();
    let (contents, read) = poller.poll().await;
    assert_eq!((contents.find(snapshots[3].id).unwrap().verified.as_ref(), read), (None, vec![]));

    // Manifests should never change, but one that does is read again.
    let manifest = snapshots[7].name().key(Part::Manifest);
    let before = poller.memory.get(&manifest, 9999).await.unwrap().unwrap().bytes;
    poller.memory.insert(manifest.clone(), vec![b' '; before.len()]);
    let (contents, read) = poller.poll().await;
    assert_eq!((contents.damaged.len(), contents.archives.len(), read), (1, 20, vec![manifest.clone()]));
    poller.memory.delete(&manifest).await.unwrap();
    let (contents, read) = poller.poll().await;
    assert_eq!((contents.incomplete, read), (vec![snapshots[7].name()], vec![]));
    poller.memory.insert(manifest.clone(), before);
    let (contents, read) = poller.poll().await;
    assert_eq!((contents.archives.len(), contents.damaged.len(), read), (21, 0, vec![manifest]));
    // An upload that failed during a store outage may leave only its data key.
    for part in [Part::Manifest, Part::Data] {
        poller.memory.delete(&snapshots[8].name().key(part)).await.unwrap();
    }
    poller.memory.insert(snapshots[8].name().key(Part::Key), vec![0; 64]);
    assert_eq!(poller.poll().await.0.incomplete, [snapshots[8].name()]);
}

fn check_of(snapshot: &StoredSnapshot) -> Key {
    snapshot.name().key(Part::Check)
}

/// A failed read is not cached, either as missing or as unchanged.
#[tokio::test]
async fn failed_read_is_retried_on_the_next_poll() {
    let mut poller = Poller::new(100);
    let snapshots: Vec<StoredSnapshot> = (1..=3).map(|revision| insert_verified(&poller.memory, revision)).collect();
    poller.memory.fail_on(check_of(&snapshots[1]).as_str(), Fault::Denied, 2);
    assert!(poller.poll().await.0.find(snapshots[1].id).unwrap().unread.is_some());
    let (contents, read) = poller.poll().await;
    assert!(contents.find(snapshots[1].id).unwrap().verified.is_some());
    assert_eq!(read, [check_of(&snapshots[1])]);

    let new = insert_verified(&poller.memory, 4);
    poller.memory.fail_on(check_of(&new).as_str(), Fault::Down, 1);
    let error = poller.reader.read().await.unwrap_err();
    assert!(matches!(error, StoreError::Unreachable { .. }), "{error:?}");
    poller.spy.reads.lock().unwrap().clear();
    let (contents, _) = poller.poll().await;
    assert!(contents.find(new.id).unwrap().verified.is_some());
    assert_eq!(poller.poll().await.1, []);
}

/// S2 S22: above the reader's limit, the newest snapshots are listed and the rest are counted.
#[tokio::test]
async fn reader_over_its_limit_keeps_the_newest_snapshots() {
    let mut poller = Poller::new(3);
    for revision in 1..=5 {
        insert_verified(&poller.memory, revision);
    }
    let (contents, read) = poller.poll().await;
    let revisions = |contents: &Contents| -> Vec<i64> {
        contents.archives.iter().map(|listed| listed.archive.manifest.revision.0).collect()
    };
    assert_eq!((revisions(&contents), contents.left_out, read.len()), (vec![3, 4, 5], 2, 6));
    assert_eq!(contents.others(), OtherBackups::Ours);
    let newest = insert_verified(&poller.memory, 6);
    let (contents, read) = poller.poll().await;
    assert_eq!((revisions(&contents), contents.left_out), (vec![4, 5, 6], 3));
    assert_eq!(read, [check_of(&newest), newest.name().key(Part::Manifest)]);
    assert_eq!(choose(&contents, &WANTED).chosen.unwrap().archive.id, newest.id);
}

/// `catalogue::newest` finds an epoch's newest snapshot, verified or not. It skips unusable snapshots, and does not
/// read other epochs.
#[tokio::test]
async fn newest_snapshot_of_an_epoch_needs_few_reads() {
    let memory = MemoryStore::new();
    let store = SpyStore::new(memory.clone(), None);
    let newest = async |epoch| {
        let (found, damaged) = catalogue::newest(&*store, &Keys::default(), LINEAGE, Epoch(epoch)).await.unwrap();
        let revision = |snapshot: &StoredSnapshot| snapshot.manifest.revision.0;
        let damaged: Vec<i64> = damaged.iter().filter_map(|damaged| damaged.archive.as_deref().map(revision)).collect();
        (found.map(|listed| (revision(&listed.archive), listed.verified.is_some())), damaged)
    };
    assert_eq!(newest(1).await, (None, vec![]));
    for revision in 1..=9 {
        insert_verified(&memory, revision);
    }
    assert_eq!((newest(1).await.0, newest(2).await.0), (Some((9, true)), None));
    assert_eq!(
        store.reads.lock().unwrap().len(),
        3 + 2,
        "the branch record for each call, one manifest and one verification result"
    );
    insert_snapshot(&memory, 10);
    assert_eq!(newest(1).await, (Some((10, false)), vec![]));
    // Add one damaged snapshot and one without a manifest.
    let (damaged, incomplete) = (insert_snapshot(&memory, 11), insert_snapshot(&memory, 12));
    insert_check(&memory, &damaged, Outcome::Damaged { reason: "spoilt".to_owned() });
    memory.delete(&incomplete.name().key(Part::Manifest)).await.unwrap();
    assert_eq!(newest(1).await, (Some((10, false)), vec![11]));
    // Another lineage sees none of these snapshots.
    let another = catalogue::newest(&*store, &Keys::default(), LineageId(0xb0b), Epoch(1)).await.unwrap();
    assert_eq!(another, (None, vec![]));
}

fn insert_delta(store: &MemoryStore, cluster: u64, (follows, last): (i64, i64)) -> Key {
    let stream = Stream { epoch: Epoch(1), cluster: ClusterId(cluster) };
    let (follows, last) = (Revision(follows), Revision(last));
    let name = DeltaName { stream, last, follows, written_at: 0, writer: Nonce(1), encrypted: false };
    store.insert(name.key(), b"never read here".to_vec());
    name.key()
}

/// Returns the reachable revision of each snapshot.
fn reaches(contents: &Contents) -> Vec<i64> {
    contents.archives.iter().map(|listed| contents.reachable_revision(listed).0).collect()
}

/// S3: each poll computes the reachable revision from delta names alone. Another cluster's deltas never fill a gap.
#[tokio::test]
async fn deltas_extend_the_newest_verified_snapshot() {
    let store = MemoryStore::new();
    let mut reader = Reader::new(Arc::new(store.clone()), Keys::default(), 100);
    insert_delta(&store, 0xc, (3, 12));
    let before = reader.read().await.unwrap();
    assert_eq!(before.others(), OtherBackups::Ours, "deltas without a snapshot still count as existing backups");
    insert_verified(&store, 10);
    for (follows, last) in [(12, 20), (25, 30)] {
        insert_delta(&store, 0xc, (follows, last));
    }
    insert_delta(&store, 0xd, (20, 25));
    assert_eq!(reaches(&reader.read().await.unwrap()), [20]);
    insert_delta(&store, 0xc, (18, 22));
    insert_snapshot(&store, 21);
    assert_eq!(
        reaches(&reader.read().await.unwrap()),
        [22, 22],
        "an unverified snapshot does not become the start of the delta chain"
    );
    insert_verified(&store, 27);
    assert_eq!(reaches(&reader.read().await.unwrap()), [10, 21, 30]);
}

/// S3 T4: deleted deltas are noticed within a minute, and no longer count as reachable.
#[tokio::test(start_paused = true)]
async fn deleted_deltas_are_detected_by_a_rescan() {
    let store = MemoryStore::new();
    let mut reader = Reader::new(Arc::new(store.clone()), Keys::default(), 100);
    insert_verified(&store, 10);
    let (first, second) = (insert_delta(&store, 0xc, (10, 15)), insert_delta(&store, 0xc, (15, 20)));
    assert_eq!(reaches(&reader.read().await.unwrap())[0], 20);
    store.delete(&second).await.unwrap();
    store.delete(&first).await.unwrap();
    insert_delta(&store, 0xc, (20, 25));
    tokio::time::advance(Duration::from_secs(61)).await;
    assert_eq!(reaches(&reader.read().await.unwrap())[0], 10);
}

/// Inserts a verified snapshot that was taken `hours` ago.
fn insert_aged(store: &MemoryStore, lineage: LineageId, revision: i64, hours: i64) -> StoredSnapshot {
    let created_at = Timestamp::from_second(NOW - hours * 3600).unwrap();
    let snapshot = insert_with_manifest(store, Manifest { lineage, created_at, ..manifest(revision) });
    insert_check(store, &snapshot, sound(revision));
    snapshot
}

const NOW: i64 = 1_800_000_000;

/// Returns a lineage with the past cluster ID 0xb and the current cluster ID 0xc.
fn lineage() -> Lineage {
    let claim = Claim {
        nonce: Nonce(1),
        by: NodeId(1),
        kind: ClaimKind::Adopt,
        founders: vec![],
        source: None,
        evidence: vec![],
        adopted: Some(ClusterId(0xc)),
    };
    let past = PastEpoch { epoch: Epoch(1), kind: ClaimKind::Adopt, cluster_id: ClusterId(0xb), source: None };
    Lineage {
        format: 1,
        lineage: LINEAGE,
        seq: 5,
        nonce: Nonce(5),
        epoch: Epoch(1),
        state: LineageState::Live,
        claim,
        members: vec![],
        ending: None,
        pinned: None,
        history: vec![past],
        layout: Layout::default(),
        etcd: None,
    }
}

/// S14: pruning deletes expired backups and their keys. It keeps what a restore needs, other lineages' backups, and
/// objects with no known owner. After a crash at any object, the next run finishes the job.
#[tokio::test]
async fn pruning_deletes_only_this_lineages_expired_backups() {
    let store = MemoryStore::new();
    // Two snapshots from two years ago, and the three newest.
    let old = [10, 11].map(|revision| insert_aged(&store, LINEAGE, revision, 2 * 365 * 24 + revision));
    let newest = [20, 21, 22].map(|revision| insert_aged(&store, LINEAGE, revision, 9000 - revision));
    let theirs = insert_aged(&store, LineageId(0xdef), 5, 99_999);
    let incomplete = SnapshotName { epoch: Epoch(1), revision: Revision(4), nonce: Nonce(4) };
    store.insert(incomplete.key(Part::Data), "half of a database");
    let stream = |cluster| Stream { epoch: Epoch(1), cluster: ClusterId(cluster) };
    for cluster in [0xb, 0xc, 0xd] {
        insert_delta(&store, cluster, (11, 12));
        insert_delta(&store, cluster, (30, 31));
        store.insert(Key::new(format!("keys/{:020}/{}/{}.key", 1, ClusterId(cluster), Nonce(1))).unwrap(), "a key");
    }
    let shared: Arc<dyn Store> = Arc::new(store.clone());
    let now = Timestamp::from_second(NOW).unwrap();
    let find = async || {
        let contents = catalogue::read(&shared, &Keys::default()).await.unwrap();
        retention::find(&*shared, &contents, &lineage(), now, &Rules::default()).await.unwrap()
    };
    let found = find().await;
    assert_eq!(found.archives, old.each_ref().map(StoredSnapshot::name));
    assert!(found.remains.is_empty(), "an incomplete snapshot may belong to the other lineage");
    let expired: Vec<_> = found.segments.iter().map(|name| (name.stream, name.last.0)).collect();
    assert_eq!(
        expired,
        [(stream(0xb), 12), (stream(0xc), 12)],
        "the delta at revision 31 follows the newest snapshot, so it is kept"
    );

    let store_lineage = |seq| {
        let object = Lineage { seq, nonce: Nonce(seq.into()), ..lineage() };
        store.insert(Key::new(lineage::KEY).unwrap(), object.encode(""));
    };
    // The lineage object has changed, as after an operator request.
    store_lineage(6);
    let (before, refused) = (find().await, retention::delete(&shared, &find().await, &lineage()).await);
    assert!(matches!(refused, Err(StoreError::Conflict { .. })) && find().await == before, "{refused:?}");
    store_lineage(5);
    for crash in [".check", ".db.zst", ".db.zst.enc", ".key", ".manifest", ".zst", ""] {
        store.fail_on(crash, Fault::LostReply { written: true }, usize::from(!crash.is_empty()));
        let done = retention::delete(&shared, &find().await, &lineage()).await;
        assert_eq!(done.is_ok(), crash.is_empty(), "after {crash:?}");
        let contents = catalogue::read(&shared, &Keys::default()).await.unwrap();
        for snapshot in newest.iter().chain([&theirs]) {
            assert!(contents.find(snapshot.id).is_some_and(|listed| listed.verified.is_some()), "after {crash:?}");
        }
    }
    assert!(find().await.is_empty());
    assert_eq!(store.get(&incomplete.key(Part::Data), 99).await.unwrap().map(|found| found.bytes.len()), Some(18));
}

#[tokio::test]
async fn older_snapshots_use_the_deltas_once_newer_ones_are_damaged() {
    let store = MemoryStore::new();
    let snapshots = [10, 20, 30, 40, 50].map(|revision| insert_verified(&store, revision));
    // Revisions 16 to 20 are missing.
    for range in [(10, 15), (20, 33), (33, 50), (50, 55)] {
        insert_delta(&store, 0xc, range);
    }
    let mut reader = Reader::new(Arc::new(store.clone()), Keys::default(), 100);
    let expected: [&[i64]; 5] = [&[10, 20, 30, 40, 55], &[10, 55, 55, 55], &[10, 55, 55], &[10, 55], &[15]];
    for (newest, expected) in snapshots.iter().rev().zip(expected) {
        let contents = reader.read().await.unwrap();
        assert_eq!(reaches(&contents), expected);
        assert_eq!(contents.damaged.len(), snapshots.len() - expected.len());
        let error = std::io::Error::other("checksum mismatch");
        snapshot::mark_damaged(&store, newest, &error, NodeId(1), Nonce(2), Timestamp::UNIX_EPOCH).await.unwrap();
    }
}

/// Inserts one delta of a cluster that writes one revision a second.
fn insert_delta_at(store: &MemoryStore, epoch: u64, second: i64) -> Key {
    let stream = Stream { epoch: Epoch(epoch), cluster: ClusterId(0xc) };
    let (follows, last) = (Revision(second - 1), Revision(second));
    let name = DeltaName { stream, last, follows, written_at: second, writer: Nonce(1), encrypted: false };
    store.insert(name.key(), "never read here");
    name.key()
}

/// Simulates an hour of a busy cluster's third epoch, with a catalogue read every five minutes, and counts the LIST
/// requests.
#[tokio::test(start_paused = true)]
async fn polling_lists_only_new_deltas_between_rescans() {
    let store = SpyStore::new(MemoryStore::new(), None);
    for epoch in 1..=3 {
        let snapshot = insert_with_manifest(&store.memory, Manifest { epoch: Epoch(epoch), ..manifest(1) });
        insert_check(&store.memory, &snapshot, sound(1));
    }
    let mut reader = Reader::new(store.clone(), Keys::default(), 100);
    reader.read().await.unwrap();
    store.lists.lock().unwrap().clear();
    for second in 2..=3600 {
        insert_delta_at(&store.memory, 3, second);
        if second % 300 == 0 {
            tokio::time::advance(Duration::from_mins(5)).await;
            let contents = reader.read().await.unwrap();
            assert_eq!(contents.reachable_revision(&contents.archives[2]), Revision(second));
        }
    }
    assert_eq!(store.lists.lock().unwrap().len(), 28);

    store.delete(&insert_delta_at(&store.memory, 3, 100)).await.unwrap();
    tokio::time::advance(Duration::from_mins(30)).await;
    let contents = reader.read().await.unwrap();
    assert_eq!(contents.reachable_revision(&contents.archives[2]), Revision(99), "a rescan finds the gap");
}

/// T19: a restore waits for these requests before its download begins. The time is virtual.
#[tokio::test(start_paused = true)]
async fn independent_requests_share_a_round_trip() {
    let memory = MemoryStore::new();
    for revision in 1..=10 {
        insert_verified(&memory, revision);
    }
    insert_delta_at(&memory, 1, 11);
    let store: Arc<dyn Store> = SpyStore::new(memory, Some(Quirk::Remote));
    let keys = Keys::default();

    let start = Instant::now();
    let contents = catalogue::read_snapshots(&store, &keys).await.unwrap();
    assert_eq!(start.elapsed(), 3 * ROUND_TRIP, "the branch record, the listing, and all manifests and results");

    let start = Instant::now();
    let stream = contents.archives[0].stream();
    let written = restorable::last_written(&*store, &keys, &contents, stream, Revision(10)).await.unwrap();
    assert_eq!(written, Revision(11));
    assert_eq!(start.elapsed(), 2 * ROUND_TRIP, "the branch record, and the deltas with the liveness record");
}

/// S14: an hourly prune lists only the newly expired deltas. It skips the delete markers before them and the recent
/// deltas after them.
#[tokio::test]
async fn pruning_resumes_listing_after_the_deltas_it_deleted() {
    let store = SpyStore::new(MemoryStore::new(), None);
    let shared: Arc<dyn Store> = store.clone();
    store.memory.insert(Key::new(lineage::KEY).unwrap(), lineage().encode(""));
    let deltas: Vec<Key> = (1..=20_000).map(|second| insert_delta_at(&store.memory, 1, second)).collect();
    let pack = |delta: &Key| Key::new(format!("{delta}.pack").replace("segments/", "segments/packs/")).unwrap();
    let (expired_pack, kept_pack) = (pack(&deltas[7199]), pack(&deltas[7200]));
    store.memory.insert(expired_pack.clone(), Vec::new());
    store.memory.insert(kept_pack.clone(), Vec::new());
    insert_verified(&store.memory, 20_000);
    let mut pruner = retention::Pruner::default();
    let mut prune = async |hours: i64| {
        store.reads.lock().unwrap().clear();
        store.lists.lock().unwrap().clear();
        let now = Timestamp::from_second(hours * 3600 + 1).unwrap();
        let contents = pruner.snapshots(&shared, &Keys::default()).await?;
        pruner.prune(&shared, &contents, &lineage(), now, &Rules::default()).await
    };
    store.memory.fail_on(deltas[5].as_str(), Fault::Down, 1);
    prune(25).await.unwrap_err();
    assert!(prune(25).await.unwrap().segments.iter().any(|name| name.key() == deltas[5]));
    assert_eq!(prune(26).await.unwrap().segments.len(), 3600);
    let lists = store.lists.lock().unwrap().clone();
    assert_eq!(lists[..3], [None, None, Some(deltas[3599].clone())], "snapshots, keys, deltas");
    assert_eq!(lists.len(), 8, "five pages of deltas, and one of packs");
    assert!(
        store.reads.lock().unwrap().iter().all(|key| [lineage::KEY, branches::KEY].contains(&key.as_str())),
        "manifests are cached"
    );
    let left = e2d_backup::delta::all_deltas(&store.memory).await.unwrap();
    assert!(left.iter().map(|name| name.last.0).eq(7201..=20_000));
    assert!(store.get(&expired_pack, 0).await.unwrap().is_none() && store.get(&kept_pack, 0).await.unwrap().is_some());
}
