//! Tests that reading one key from an abridged copy gives what a whole copy gives.

use super::{Base, STREAM, base, history, keys, make_delta, open, replay_to, write};
use crate::fixtures::metadata;
use e2d_backup::checksum::KeyIndex;
use e2d_backup::database::{KeyValue, Record};
use e2d_backup::delta::{CheckedDelta, Delta, DeltaError, KeyLookup, ReplayError, Writer};
use e2d_backup::snapshot::{self, Compression, SnapshotForm, StoredSnapshot};
use e2d_backup::store::{MemoryStore, Store};
use e2d_core::base::id::{Nonce, Revision};
use jiff::Timestamp;
use proptest::prelude::*;
use prost::Message as _;
use std::sync::Arc;

/// How many generated revisions follow etcd's own in the snapshot, and how many more are in the deltas.
const IN_SNAPSHOT: i64 = 30;
const IN_DELTAS: i64 = 30;

/// A snapshot, and a whole copy of its database.
struct Backups {
    store: Arc<dyn Store>,
    snapshot: StoredSnapshot,
    whole: Base,
    /// The records after the snapshot.
    later: Vec<Record>,
}

impl Backups {
    /// The manifest's revision is `manifest_offset` from the database's.
    async fn with_snapshot(manifest_offset: i64) -> Self {
        let mut whole = base();
        let mut later = history(whole.last, IN_SNAPSHOT + IN_DELTAS);
        let last = Revision(whole.last.0 + IN_SNAPSHOT);

        let earlier: Arc<dyn Store> = Arc::new(MemoryStore::new());
        write(&earlier, &keys(1), &[make_delta(&whole, &later, (whole.last, last))]).await;
        whole.last = replay_to(&earlier, &keys(1), &whole, last.0).await.unwrap();
        later.retain(|record| record.position.revision > last);

        let store: Arc<dyn Store> = Arc::new(MemoryStore::new());
        let (metadata, bytes) = (metadata(3, last.0 + manifest_offset, 1), std::fs::read(&whole.path).unwrap());
        let (form, compression) = (SnapshotForm::Bare, Compression::default());
        let snapshot = snapshot::write(&*store, &keys(1), &metadata, form, compression, &mut &*bytes).await.unwrap();
        Self { store, snapshot, whole, later }
    }

    fn end(&self) -> Revision {
        Revision(self.whole.last.0 + IN_DELTAS)
    }

    fn index(&self) -> KeyIndex {
        open(&self.whole.path).index_at(self.whole.last).unwrap()
    }

    /// Stores the later records in two deltas, whose checksums start from `index`.
    async fn add_deltas(&self, mut index: KeyIndex) {
        let middle = Revision(self.whole.last.0 + IN_DELTAS / 2);
        let writer = Writer::new(self.store.clone(), &keys(1), STREAM, Nonce(1)).await.unwrap();

        for range in [(self.whole.last, middle), (middle, self.end())] {
            let delta = Delta::clone(&make_delta(&self.whole, &self.later, range));
            let checked = CheckedDelta::applied_to(&mut index, delta).unwrap();
            writer.put(&writer.pack_checked(checked, Timestamp::UNIX_EPOCH).await.unwrap()).await.unwrap();
        }
    }

    async fn start(&self, key: &[u8], wanted: Revision) -> Option<KeyLookup> {
        let scratch = self.whole.path.parent().unwrap();
        KeyLookup::start(&*self.store, &keys(1), &self.snapshot, scratch, key, wanted).await.unwrap()
    }

    async fn look_up(&self, key: &[u8], wanted: Revision) -> Result<Option<KeyValue>, ReplayError> {
        let Some(lookup) = self.start(key, wanted).await else { panic!("the abridged copy did not answer") };
        let put = lookup.finish(&self.store, &keys(1), STREAM).await?;
        Ok(put.map(|put| put.key_value().unwrap()))
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_lookup_finds_what_a_restore_has(
        manifest_offset in -3..=0_i64,
        before_end in 0..IN_SNAPSHOT + IN_DELTAS,
        picks in prop::collection::vec(any::<prop::sample::Index>(), 8),
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let backups = Backups::with_snapshot(manifest_offset).await;
            backups.add_deltas(backups.index()).await;
            let wanted = Revision(backups.end().0 - before_end);

            replay_to(&backups.store, &keys(1), &backups.whole, backups.end().0).await.unwrap();
            let mut restored = open(&backups.whole.path);
            let records: Vec<Record> = restored.since(Revision(0)).unwrap().map(Result::unwrap).collect();
            let live: Vec<KeyValue> = restored.latest(Some(wanted)).unwrap().map(Result::unwrap).collect();

            for pick in picks {
                let key = pick.get(&records).key_value().unwrap().key;
                let found = backups.look_up(&key, wanted).await.unwrap();
                assert_eq!(found.as_ref(), live.iter().find(|put| put.key == key), "{}", key.escape_ascii());
            }
        });
    }
}

/// S3
#[tokio::test]
async fn a_lookup_refuses_the_deltas_of_another_history() {
    let backups = Backups::with_snapshot(0).await;
    let last = backups.whole.last;
    let mut theirs = open(&backups.whole.path).since(last).unwrap().next().unwrap().unwrap();
    theirs.value = KeyValue { value: b"theirs".into(), ..theirs.key_value().unwrap() }.encode_to_vec();

    let records = [&[theirs], backups.later.as_slice()].concat();
    let delta = make_delta(&base(), &records, (last, backups.end()));
    write(&backups.store, &keys(1), &[delta]).await;

    let error = backups.look_up(b"/later/0/0", backups.end()).await.unwrap_err();
    assert!(matches!(error, ReplayError::Gap { source: Some(DeltaError::Parted { .. }), .. }), "{error:?}");
}

/// S3
#[tokio::test]
async fn a_lookup_refuses_deltas_whose_checksum_has_another_key() {
    let backups = Backups::with_snapshot(0).await;
    let mut theirs = backups.index();
    theirs.put(b"/only/theirs", b"record");
    backups.add_deltas(theirs).await;

    let error = backups.look_up(b"/later/0/0", backups.end()).await.unwrap_err();

    assert!(matches!(error, ReplayError::Gap { source: Some(DeltaError::Parted { .. }), .. }), "{error:?}");
}

/// The values of its last revision were not kept, so the first delta could not be checked.
#[tokio::test]
async fn a_database_that_is_older_than_its_manifest_is_left_to_a_whole_copy() {
    let backups = Backups::with_snapshot(1).await;

    assert!(backups.start(b"/later/0/0", backups.end()).await.is_none());
}
