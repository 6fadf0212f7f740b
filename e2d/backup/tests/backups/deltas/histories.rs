//! S32: a replay never joins two histories, and reads the one that the branch record selects.

use super::{Base, STREAM, base, history, make_delta, open, replay_to};
use e2d_backup::branches;
use e2d_backup::database::{KeyValue, Record};
use e2d_backup::delta::{CheckedDelta, Delta, Writer};
use e2d_backup::keys::Keys;
use e2d_backup::store::{Condition, Key, MemoryStore, Store};
use e2d_core::base::id::Revision;
use e2d_core::state::branches::BranchId;
use jiff::Timestamp;
use proptest::prelude::*;
use prost::Message as _;
use serde_json::json;
use std::sync::Arc;

const REVISIONS: i64 = 19;

/// Returns the records with one more live key from revision `at` on, counted from the base. All others are equal.
fn parted_at(base: &Base, at: i64) -> Vec<Record> {
    let mut records = history(base.last, REVISIONS);
    let revision = base.last.0 + at;
    let record = records.iter_mut().find(|record| record.position.revision.0 == revision).unwrap();

    let (create_revision, mod_revision) = (revision, revision);
    let extra = KeyValue { key: b"/extra".to_vec(), create_revision, mod_revision, version: 1, ..KeyValue::default() };
    (record.deletion, record.value) = (false, extra.encode_to_vec());
    records
}

/// Uploads the revisions after `follows` up to `last`, counted from the base, with the checksums of their history.
async fn upload(store: &Arc<dyn Store>, base: &Base, records: &[Record], branch: u32, (follows, last): (i64, i64)) {
    let (follows, last) = (Revision(base.last.0 + follows), Revision(base.last.0 + last));
    let mut index = open(&base.path).index_at(base.last).unwrap();
    for record in records.iter().filter(|record| record.position.revision <= follows) {
        record.apply_to(&mut index).unwrap();
    }

    let delta = Delta::clone(&make_delta(base, records, (follows, last)));
    let delta = CheckedDelta::applied_to(&mut index, delta).unwrap();
    let nonce = BranchId::nonce(Some(BranchId(branch)), super::rand() << 64);
    let writer = Writer::new(store.clone(), &Keys::default(), STREAM, nonce).await.unwrap();
    writer.put(&writer.pack_checked(delta, Timestamp::UNIX_EPOCH).await.unwrap()).await.unwrap();
}

/// Replays all revisions, and returns whether the result has the key that only the parted history has.
async fn replays_parted_history(store: &Arc<dyn Store>) -> Option<bool> {
    let base = base();
    replay_to(store, &Keys::default(), &base, base.last.0 + REVISIONS).await.ok()?;

    let mut database = open(&base.path);
    let mut keys = database.latest(None).unwrap();
    Some(keys.any(|key_value| key_value.unwrap().key == b"/extra"))
}

#[tokio::test]
async fn a_late_delta_of_the_parent_is_read_only_with_its_branch() {
    let (base, store) = (base(), Arc::new(MemoryStore::new()) as Arc<dyn Store>);
    upload(&store, &base, &history(base.last, REVISIONS), 1, (0, 5)).await;
    upload(&store, &base, &parted_at(&base, 8), 1, (5, REVISIONS)).await;
    upload(&store, &base, &history(base.last, REVISIONS), 2, (5, REVISIONS)).await;

    let branch = |id: u32, parent: Option<u32>, from: i64| {
        json!({
            "id": id, "epoch": STREAM.epoch, "cluster": STREAM.cluster, "parent": parent, "from": from,
            "origin": "continued", "reached": 0, "began_at": 0,
        })
    };
    let list = [branch(1, None, 0), branch(2, Some(1), base.last.0 + 5)];
    let record = json!({ "format": 1, "nonce": e2d_core::base::id::Nonce(1), "branches": list });
    store.put(&Key::new(branches::KEY).unwrap(), record.to_string().as_bytes(), Condition::Absent).await.unwrap();

    assert_eq!(replays_parted_history(&store).await, Some(false));
    assert_eq!(replays_parted_history(&branches::select(store, BranchId(1))).await, Some(true));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    /// The histories differ in a single earlier revision, so the digest of the joining revision cannot show it.
    #[test]
    fn deltas_of_two_histories_never_join(parted in 1..8_i64, joined in 9..15_i64, overlap in 0..3_i64) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let (base, store) = (base(), Arc::new(MemoryStore::new()) as Arc<dyn Store>);

        let replayed = runtime.block_on(async {
            upload(&store, &base, &history(base.last, REVISIONS), 1, (0, joined + overlap)).await;
            upload(&store, &base, &parted_at(&base, parted), 1, (joined, REVISIONS)).await;
            replays_parted_history(&store).await
        });
        prop_assert_eq!(replayed, None);
    }
}
