//! Tests that deltas replay identically onto a real database however they are split, or fail with a specific error.

mod histories;
mod lookups;
mod packs;
mod replicas;

use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::database::{Database, KeyValue, Lease, Position, Record};
use e2d_backup::delta::{self, Delta, DeltaError, DeltaName, ReplayError, RevisionDigest, Stream, Writer, replay};
use e2d_backup::keys::{FileKey, Keys, MasterKey, Rewrapped};
use e2d_backup::store::{Fault, Key, MemoryStore, Store};
use e2d_core::base::id::{ClusterId, Digest, Epoch, Nonce, Revision};
use jiff::Timestamp;
use proptest::prelude::*;
use prost::Message as _;
use std::fs::File;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

const STREAM: Stream = Stream { epoch: Epoch(3), cluster: ClusterId(0xc) };

fn keys(secret: u8) -> Keys {
    let master: Arc<dyn MasterKey> = Arc::new(FileKey::new(&[secret; 32]));
    Keys::new(vec![master])
}

fn open(path: &Utf8Path) -> Database<File> {
    Database::open(File::open(path).unwrap()).unwrap()
}

/// A copy of a real database, without its SHA-256 trailer.
struct Base {
    _dir: tempfile::TempDir,
    path: Utf8PathBuf,
    last: Revision,
}

fn base() -> Base {
    let dir = tempfile::tempdir().unwrap();
    let path = Utf8Path::from_path(dir.path()).unwrap().join("db");
    let snapshot = std::fs::read("tests/data/etcd-3.6/snap.db").unwrap();
    std::fs::write(&path, &snapshot[..snapshot.len() - 32]).unwrap();
    let (_, last) = open(&path).revisions().unwrap();
    Base { _dir: dir, path, last }
}

/// Generates the records after a revision: transactions of one to three puts or deletes.
fn history(after: Revision, revisions: i64) -> Vec<Record> {
    let mut records = Vec::new();
    for n in 1..=revisions {
        let revision = after.0 + n;
        for change in 0..=n % 3 {
            let (key, deletion) = (format!("/later/{change}/{}", n / 7).into_bytes(), n % 7 == 6);
            let put = KeyValue {
                create_revision: revision - n % 7,
                mod_revision: revision,
                version: n % 7 + 1,
                value: vec![b'v'; (n * 37 % 5000) as usize],
                lease: n % 5,
                key: key.clone(),
            };
            let kv = if deletion { KeyValue { key, ..KeyValue::default() } } else { put };
            let position = Position { revision: Revision(revision), change };
            records.push(Record { position, deletion, value: kv.encode_to_vec() });
        }
    }
    records
}

fn revision_digest(records: impl IntoIterator<Item = Record>, at: Revision) -> Digest {
    let mut digest = RevisionDigest::at(at);
    records.into_iter().filter(|record| record.position.revision == at).for_each(|record| digest.add(&record));
    digest.digest()
}

fn make_delta(base: &Base, all: &[Record], (follows, last): (Revision, Revision)) -> Arc<Delta> {
    let before = open(&base.path).since(follows).unwrap().map(Result::unwrap).collect::<Vec<_>>();
    let joint = revision_digest(before.into_iter().chain(all.to_vec()), follows);
    let is_in = |record: &&Record| record.position.revision > follows && record.position.revision <= last;
    let records: Vec<Record> = all.iter().filter(is_in).cloned().collect();
    let leases = (1..5).map(|id| Lease { id, ttl_seconds: 60 + id }).collect();
    Arc::new(Delta { follows, joint, leases, records })
}

async fn write(store: &Arc<dyn Store>, keys: &Keys, deltas: &[Arc<Delta>]) -> Vec<DeltaName> {
    let writer = Writer::new(store.clone(), keys, STREAM, Nonce(rand())).await.unwrap();
    let mut names = Vec::new();
    for delta in deltas {
        let packed = writer.pack(Delta::clone(delta), Timestamp::UNIX_EPOCH).await.unwrap();
        names.push(writer.put(&packed).await.unwrap());
    }
    names
}

fn rand() -> u128 {
    std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap().as_nanos()
}

async fn replay_to(store: &Arc<dyn Store>, keys: &Keys, base: &Base, wanted: i64) -> Result<Revision, ReplayError> {
    replay(store, keys, STREAM, &base.path, Revision(wanted), &AtomicU64::new(0)).await
}

/// Compares a database, 20 revisions past the base, with deltas of the same history as modified by `theirs`. `cuts`
/// holds each delta's revision range. Returns the first conflict and the last delta's revision. All revisions are
/// relative to the base.
async fn compared(theirs: impl Fn(&mut Vec<Record>), cuts: &[(i64, i64)]) -> (Option<i64>, i64) {
    let (base, keys) = (base(), keys(1));
    let delta = |records: &[Record], (follows, last): (i64, i64)| {
        make_delta(&base, records, (Revision(base.last.0 + follows), Revision(base.last.0 + last)))
    };
    let (own, store): (Arc<dyn Store>, Arc<dyn Store>) = (Arc::new(MemoryStore::new()), Arc::new(MemoryStore::new()));
    let mut records = history(base.last, 30);
    write(&own, &keys, &[delta(&records, (0, 20))]).await;
    theirs(&mut records);
    write(&store, &keys, &cuts.iter().map(|cut| delta(&records, *cut)).collect::<Vec<_>>()).await;
    replay_to(&own, &keys, &base, base.last.0 + 20).await.unwrap();
    let found = delta::compare(&store, &keys, STREAM, &base.path, base.last).await.unwrap();
    (found.conflict.map(|revision| revision.0 - base.last.0), found.last_delta.0 - base.last.0)
}

/// S3: every record is compared, even if the last shared revision matches or the chain has a gap.
#[tokio::test]
async fn comparing_deltas_with_a_database_finds_the_first_conflict() {
    let last = base().last.0;
    let first_of =
        |records: &[Record], n: i64| records.iter().position(|record| record.position.revision.0 == last + n);
    let change = |n| {
        move |records: &mut Vec<Record>| {
            let at = first_of(records, n).unwrap();
            let mut kv = KeyValue::decode(records[at].value.as_slice()).unwrap();
            kv.key.push(b'x');
            records[at].value = kv.encode_to_vec();
        }
    };
    assert_eq!(compared(|_| {}, &[(0, 7), (3, 12), (15, 30)]).await, (None, 30));
    assert_eq!(compared(|_| {}, &[]).await, (None, 0));
    assert_eq!(compared(change(4), &[(0, 7), (7, 12)]).await, (Some(4), 12), "a put");
    assert_eq!(compared(change(6), &[(0, 12)]).await, (Some(6), 12), "a delete");
    assert_eq!(compared(change(17), &[(0, 7), (15, 18)]).await, (Some(17), 18), "after a gap");
    assert_eq!(compared(change(21), &[(0, 30)]).await, (None, 30), "beyond the database");
    let shorten = |records: &mut Vec<Record>| drop(records.remove(first_of(records, 6).unwrap() - 1));
    assert_eq!(compared(shorten, &[(0, 5)]).await, (Some(5), 5), "a smaller transaction");
}

#[tokio::test]
async fn comparing_deltas_with_a_database_skips_those_without_a_data_key() {
    let (base, keys) = (base(), keys(1));
    let store: Arc<dyn Store> = Arc::new(MemoryStore::new());
    let (all, end) = (history(base.last, 10), Revision(base.last.0 + 10));
    write(&store, &keys, &[make_delta(&base, &all, (base.last, end))]).await;
    replay_to(&store, &keys, &base, end.0).await.unwrap();
    let (_, key) = delta::key_locations(&*store).await.unwrap().remove(0);
    store.delete(&Key::new(key.to_string().trim_start_matches("data key ")).unwrap()).await.unwrap();
    let found = delta::compare(&store, &keys, STREAM, &base.path, base.last).await.unwrap();
    assert_eq!((found.conflict, found.last_delta), (None, end));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    /// Concurrent writers with different delta boundaries produce the same database, at any target revision.
    #[test]
    fn replay_is_independent_of_delta_boundaries(
        revisions in 1_i64..120,
        stop in 0_i64..130,
        cuts in prop::collection::vec(any::<prop::sample::Index>(), 0..12),
        encrypted: bool,
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let (base, keys) = (base(), if encrypted { keys(1) } else { Keys::default() });
            let store: Arc<dyn Store> = Arc::new(MemoryStore::new());
            let all = history(base.last, revisions);
            let end = base.last.0 + revisions;
            for writer_cuts in cuts.chunks(6).chain([&[][..]]) {
                let mut cuts: Vec<i64> = writer_cuts.iter().map(|cut| base.last.0 + cut.index(revisions as usize).cast_signed() as i64).collect();
                cuts.extend([base.last.0, end]);
                cuts.sort_unstable();
                cuts.dedup();
                let deltas = cuts.windows(2).map(|cut| make_delta(&base, &all, (Revision(cut[0]), Revision(cut[1]))));
                write(&store, &keys, &deltas.collect::<Vec<_>>()).await;
            }
            let wanted = base.last.0 + stop.min(revisions);
            let mut before: Vec<Record> = open(&base.path).since(Revision(0)).unwrap().map(Result::unwrap).collect();
            replay_to(&store, &keys, &base, wanted).await.unwrap();
            before.extend(all.into_iter().filter(|record| record.position.revision.0 <= wanted));
            let mut after = open(&base.path);
            let records: Vec<Record> = after.since(Revision(0)).unwrap().map(Result::unwrap).collect();
            assert_eq!(records, before);
            let facts = after.facts().unwrap();
            assert_eq!(facts.revision.0, wanted);
            let leases = after.leases().unwrap();
            let wants_leases = wanted > base.last.0;
            assert_eq!(leases.contains(&Lease { id: 4, ttl_seconds: 64 }), wants_leases);
            assert_eq!(facts.leases, leases.len() as u64);
        });
    }
}

/// S15: if a delta is missing, the error gives the last reachable revision, and later deltas are not applied.
#[tokio::test]
async fn missing_delta_is_reported_as_a_gap() {
    let (base, store) = (base(), Arc::new(MemoryStore::new()) as Arc<dyn Store>);
    let (all, at) = (history(base.last, 30), |n: i64| Revision(base.last.0 + n));
    let three = [(0, 10), (10, 20), (20, 30)].map(|(from, to)| make_delta(&base, &all, (at(from), at(to))));
    let names = write(&store, &Keys::default(), &three).await;
    store.delete(&names[1].key()).await.unwrap();
    let outcome = replay_to(&store, &Keys::default(), &base, at(30).0).await;
    assert!(matches!(outcome, Err(ReplayError::Gap { reaches, source: None, .. }) if reaches == at(10)), "{outcome:?}");
    assert_eq!(replay_to(&store, &Keys::default(), &base, at(10).0).await.unwrap(), at(10));
}

/// S15: another writer's deltas replace a corrupt one. If none can, the error gives the last reachable revision, which
/// can still be restored.
#[tokio::test]
async fn corrupt_delta_is_bypassed_through_another_chain() {
    let (base, memory) = (base(), MemoryStore::new());
    let store: Arc<dyn Store> = Arc::new(memory.clone());
    let (all, at) = (history(base.last, 30), |n: i64| Revision(base.last.0 + n));
    let deltas = |cuts: &[i64]| -> Vec<Arc<Delta>> {
        cuts.windows(2).map(|cut| make_delta(&base, &all, (at(cut[0]), at(cut[1])))).collect()
    };
    let first = write(&store, &Keys::default(), &deltas(&[0, 10, 20, 30])).await;
    let second = write(&store, &Keys::default(), &deltas(&[0, 15, 30])).await;
    memory.insert(second[1].key(), b"rubbish".as_slice());
    let copy = self::base();
    assert_eq!(replay_to(&store, &Keys::default(), &copy, at(30).0).await.unwrap(), at(30));
    let added: Vec<Record> = open(&copy.path).since(at(1)).unwrap().map(Result::unwrap).collect();
    assert_eq!(added, all);

    memory.insert(first[2].key(), b"rubbish".as_slice());
    let error = replay_to(&store, &Keys::default(), &base, at(30).0).await.unwrap_err();
    assert!(error.is_damage() && error.to_string().contains(&format!("--revision {}`", at(20))), "{error:?}");
    assert_eq!(replay_to(&store, &Keys::default(), &base, at(20).0).await.unwrap(), at(20));
}

/// S3 S17: a restore reads thousands of deltas, so one transient error must not fail it.
#[tokio::test]
async fn delta_and_key_downloads_are_retried() {
    let (base, memory) = (base(), MemoryStore::new());
    let store: Arc<dyn Store> = Arc::new(memory.clone());
    let (all, end) = (history(base.last, 10), Revision(base.last.0 + 10));
    let name = write(&store, &keys(1), &[make_delta(&base, &all, (base.last, end))]).await[0];
    let (_, key) = delta::key_locations(&*store).await.unwrap().remove(0);
    for object in [name.key().to_string(), key.to_string().rsplit('/').next().unwrap().to_owned()] {
        memory.fail_on(&object, Fault::Down, 2);
        let copy = self::base();
        assert_eq!(replay_to(&store, &keys(1), &copy, end.0).await.unwrap(), end, "{object}");
    }
}

/// S15: after a lost reply or an outage, retrying the upload finds the delta that is already stored.
#[tokio::test]
async fn delta_upload_is_idempotent() {
    let (base, memory) = (base(), MemoryStore::new());
    let store: Arc<dyn Store> = Arc::new(memory.clone());
    let all = history(base.last, 10);
    let writer = Writer::new(store.clone(), &keys(1), STREAM, Nonce(rand())).await.unwrap();
    let end = Revision(base.last.0 + 10);
    let whole = Delta::clone(&make_delta(&base, &all, (base.last, end)));
    let packed = writer.pack(whole, Timestamp::UNIX_EPOCH).await.unwrap();
    for written in [false, true] {
        memory.fail(Fault::LostReply { written }, 9);
        assert_ne!(writer.put(&packed).await.is_err(), written);
        memory.heal();
    }
    memory.fail(Fault::Down, 1);
    assert!(writer.put(&packed).await.is_err());
    writer.put(&packed).await.unwrap();
    assert_eq!(replay_to(&store, &keys(1), &base, end.0).await.unwrap(), end);
}

/// S15: after a cluster rolls back and reuses revision numbers, its new deltas do not continue the old chain, whether
/// they adjoin or overlap it.
#[tokio::test]
async fn replay_rejects_a_diverged_history() {
    for (follows, reason) in
        [(10, "the diverged delta adjoins the previous one"), (5, "the diverged delta overlaps the previous one")]
    {
        let (base, store) = (base(), Arc::new(MemoryStore::new()) as Arc<dyn Store>);
        let at = |n: i64| Revision(base.last.0 + n);
        let first = history(base.last, 10);
        let mut other = history(base.last, 30);
        for record in other.iter_mut().filter(|record| record.position.revision > at(4)) {
            let mut kv = KeyValue::decode(&*record.value).unwrap();
            kv.key.push(b'!');
            record.value = kv.encode_to_vec();
        }
        let ours = make_delta(&base, &first, (base.last, at(10)));
        write(&store, &Keys::default(), &[ours, make_delta(&base, &other, (at(follows), at(30)))]).await;
        let outcome = replay_to(&store, &Keys::default(), &base, at(30).0).await;
        assert!(
            matches!(outcome, Err(ReplayError::Gap { source: Some(DeltaError::Parted { at: there, .. }), .. }) if there == at(10)),
            "{reason}: {outcome:?}"
        );
    }
}

/// S15 S19 S22: deltas are unreadable without their key, survive master key rotation, and must be encrypted if
/// encryption is on.
#[tokio::test]
async fn deltas_are_encrypted_like_snapshots() {
    let (base, store) = (base(), Arc::new(MemoryStore::new()) as Arc<dyn Store>);
    let (all, end) = (history(base.last, 10), base.last.0 + 10);
    let whole = make_delta(&base, &all, (base.last, Revision(end)));
    let name = write(&store, &keys(1), std::slice::from_ref(&whole)).await[0];
    let stored = store.get(&name.key(), 1 << 20).await.unwrap().unwrap().bytes;
    assert!(!stored.windows(6).any(|window| window == b"/later") && zstd::decode_all(&*stored).is_err());
    for other in [keys(2), Keys::default()] {
        let outcome = replay_to(&store, &other, &base, end).await;
        assert!(matches!(outcome, Err(ReplayError::Gap { source: Some(DeltaError::Key { .. }), .. })), "{outcome:?}");
    }
    let masters: Vec<Arc<dyn MasterKey>> = vec![Arc::new(FileKey::new(&[2; 32])), Arc::new(FileKey::new(&[1; 32]))];
    let locations = delta::key_locations(&*store).await.unwrap();
    assert_eq!(locations.len(), 1);
    assert_eq!(Keys::new(masters).rewrap_data_key(&*store, &locations[0].1).await.unwrap(), Rewrapped::Done);
    assert_eq!(replay_to(&store, &keys(2), &base, end).await.unwrap().0, end);

    let (base, store) = (self::base(), Arc::new(MemoryStore::new()) as Arc<dyn Store>);
    write(&store, &Keys::default(), &[whole]).await;
    let outcome = replay_to(&store, &keys(1), &base, end).await;
    assert!(matches!(outcome, Err(ReplayError::Gap { reaches, .. }) if reaches == base.last), "{outcome:?}");
}

/// S15 S19: with encryption on, a writer must not continue from unencrypted deltas, because a restore would not use
/// them.
#[tokio::test]
async fn chain_end_ignores_unencrypted_deltas_when_encrypting() {
    let store = Arc::new(MemoryStore::new()) as Arc<dyn Store>;
    let records = history(Revision(8), 7);
    let unencrypted =
        Delta { follows: Revision(8), joint: RevisionDigest::at(Revision(8)).digest(), leases: vec![], records };
    write(&store, &Keys::default(), &[Arc::new(unencrypted)]).await;
    let end = async |keys: Keys| delta::find_chain_end(&*store, &keys, STREAM, Revision(10)).await.unwrap();
    assert_eq!(end(Keys::default()).await.revision, Revision(15));
    assert_eq!(end(keys(1)).await, delta::ChainEnd { revision: Revision(10), joint: None });
}

#[tokio::test]
async fn deltas_that_a_snapshot_overtook_are_found_within_the_limit() {
    let store = Arc::new(MemoryStore::new()) as Arc<dyn Store>;
    let end_before = async |snapshot| {
        let end = delta::find_overtaken_end(&*store, &keys(1), STREAM, Revision(snapshot)).await.unwrap();
        end.map(|end| end.revision.0)
    };
    assert_eq!(end_before(20).await, None);

    let joint = RevisionDigest::at(Revision(8)).digest();
    let up_to_15 = Delta { follows: Revision(8), joint, leases: vec![], records: history(Revision(8), 7) };
    write(&store, &keys(1), &[Arc::new(up_to_15)]).await;

    for (snapshot, expected) in [(10, None), (15, None), (16, Some(15)), (100_014, Some(15)), (100_015, None)] {
        assert_eq!(end_before(snapshot).await, expected, "a snapshot at {snapshot}");
    }
}
