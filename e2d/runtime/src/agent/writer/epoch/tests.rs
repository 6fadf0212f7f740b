//! Tests of a store's ownership and epochs, and of retention across epochs.

use super::*;
use e2d_agent::lineage::ReplicaLineage;
use e2d_agent::lineage::{claim, first_epoch};
use e2d_backup::store::MemoryStore;
use e2d_core::base::id::Nonce;
use e2d_core::base::id::{Digest, Revision, SnapshotId};
use e2d_core::base::id::{LineageId, NodeId};
use e2d_core::protocol::retention::{DeltaEntry, Rules, SnapshotEntry, expired_snapshots, is_delta_expired};
use e2d_core::state::epoch_log::Position;
use e2d_core::state::lineage::FORMAT;

const CLUSTER: ClusterId = ClusterId(1);
const OTHER: ClusterId = ClusterId(2);

fn store_with(objects: &[(&str, &[u8])]) -> Arc<dyn Store> {
    let store = MemoryStore::new();
    for (name, bytes) in objects {
        store.insert(key(name).unwrap(), bytes.to_vec());
    }
    Arc::new(store)
}

fn new_epoch() -> NewEpoch {
    NewEpoch { by: NodeId(1), why: "test".into(), position: Position::default(), continues_previous: true }
}

fn example() -> Lineage {
    first_epoch(LineageId(7), claim(Nonce(1), CLUSTER, NodeId(1), "test"))
}

#[tokio::test]
async fn stores_of_others_are_refused_with_their_cause() {
    let of_run = Lineage { format: FORMAT, ..example() }.encode("");
    let of_agent = example().encode(OWNER);
    let cases: [(&str, &[u8], &str); 6] = [
        ("lineage", &of_run, "StoreOfSupervisor"),
        ("lineage", &of_agent, "StoreOfOtherCluster"),
        ("lineage", br#"{"format":2}"#, "StoreNotUsable"),
        ("lineage", b"{", "StoreNotUsable"),
        ("replica", &of_agent, "StoreNotUsable"),
        ("archives/unknown", b"x", "StoreNotUsable"),
    ];

    for (name, bytes, code) in cases {
        let error = open(&store_with(&[(name, bytes)]), &Keys::default(), OTHER, Some(CLUSTER)).await.unwrap_err();
        assert_eq!(error.code(), code, "{name}");
    }
}

#[tokio::test]
async fn an_accepted_cluster_gets_one_new_epoch_of_the_same_lineage() {
    let store = store_with(&[("lineage", &example().encode(OWNER))]);
    let opened = open(&store, &Keys::default(), OTHER, Some(OTHER)).await.unwrap();
    assert_eq!(opened.epochs.current().ok(), None);

    let next = opened.begin_epoch(&*store, &new_epoch()).await.unwrap().lineage;
    assert_eq!((next.lineage, next.epoch), (LineageId(7), Epoch(2)));

    assert!(!opened.begin_epoch(&*store, &new_epoch()).await.unwrap_err().is_refusal());
    assert_eq!(open(&store, &Keys::default(), OTHER, None).await.unwrap().epochs.current(), Ok(&next));
}

#[tokio::test]
async fn a_rolled_back_lineage_object_reuses_no_epoch() {
    let store = store_with(&[
        ("lineage", &example().encode(OWNER)),
        ("archives/00000000000000000003/a", b"x"),
        ("segments/00000000000000000004/a/b", b"x"),
        ("segments/packs/a", b"x"),
    ]);

    let opened = open(&store, &Keys::default(), CLUSTER, None).await.unwrap();
    assert_eq!(opened.begin_epoch(&*store, &new_epoch()).await.unwrap().lineage.epoch, Epoch(5));
}

#[tokio::test]
async fn an_emptied_store_continues_only_its_own_clusters_lineage() {
    let earlier = Recorded { lineage: Lineage { epoch: Epoch(4), ..example() }, log: EpochLog::default() };

    for (cluster, epoch) in [(CLUSTER, 5), (OTHER, 1)] {
        let store = store_with(&[]);
        let mut opened = open(&store, &Keys::default(), cluster, None).await.unwrap();
        opened.epochs.remember(ReplicaLineage::None, Some(earlier.clone()));

        let next = opened.begin_epoch(&*store, &new_epoch()).await.unwrap().lineage;

        assert_eq!(next.epoch, Epoch(epoch));
        assert_eq!(next.lineage == earlier.lineage.lineage, cluster == CLUSTER);
    }
}

#[test]
fn every_epoch_keeps_its_last_backups_at_any_age() {
    let lineage = Lineage { epoch: Epoch(100), ..example() };
    let much_later = i64::from(i32::MAX);
    let rules = Rules::default();
    let snapshot = |epoch: u64, revision: i64| SnapshotEntry {
        id: SnapshotId(Digest::of(format!("{epoch} {revision}").as_bytes())),
        epoch: Epoch(epoch),
        revision: Revision(revision),
        taken_at: 0,
        verified: true,
        unusable: false,
    };

    let mut snapshots = [10, 20, 30, 40].map(|revision| snapshot(1, revision)).to_vec();
    snapshots.push(SnapshotEntry { verified: false, ..snapshot(2, 50) });
    snapshots.extend((3..=100).map(|epoch| snapshot(epoch, 1)));
    assert_eq!(expired_snapshots(&snapshots, &lineage, much_later, &rules), [snapshot(1, 10).id]);

    for (epoch, last, is_expired) in [(1, 20, true), (1, 21, false), (1, 45, false), (2, 51, false)] {
        let delta =
            DeltaEntry { epoch: Epoch(epoch), follows: Revision(last - 1), last: Revision(last), written_at: 0 };
        assert_eq!(is_delta_expired(&delta, &snapshots, &lineage, much_later, &rules), is_expired, "{delta:?}");
    }
}
