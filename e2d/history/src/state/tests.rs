//! Tests reading one key from a backup store.

use super::*;
use e2d_backup::catalogue;
use e2d_backup::database::{KeyValue, Position, Record};
use e2d_backup::delta::{Delta, RevisionDigest, Stream, Writer};
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{Compression, SnapshotForm, SnapshotMetadata};
use e2d_backup::store::{MemoryStore, Store};
use e2d_core::base::id::{ClusterId, Epoch, LineageId, MemberId, NodeId, Nonce};
use e2d_core::protocol::retention::Rules;
use jiff::Timestamp;
use prost::Message as _;
use std::sync::Arc;

const STREAM: Stream = Stream { epoch: Epoch(1), cluster: ClusterId(1) };
const KEY: &[u8] = b"/added";

/// Returns a database of etcd in which the last revision puts `value`, and that revision.
async fn database_with(value: &[u8], dir: &Utf8Path) -> (Vec<u8>, Revision) {
    let path = dir.join("db");
    std::fs::copy("../backup/tests/data/etcd-3.6-raised/db", &path).unwrap();
    let mut database = Database::open(File::open(&path).unwrap()).unwrap();
    let (_, follows) = database.revisions().unwrap();
    let mut joint = RevisionDigest::at(follows);
    database.since(follows).unwrap().for_each(|record| joint.add(&record.unwrap()));

    let revision = Revision(follows.0 + 1);
    let (key, value) = (KEY.to_vec(), value.to_vec());
    let put = KeyValue { key, create_revision: revision.0, mod_revision: revision.0, version: 1, value, lease: 0 };
    let record = Record { position: Position { revision, change: 0 }, deletion: false, value: put.encode_to_vec() };
    let delta = Delta { follows, joint: joint.digest(), leases: Vec::new(), records: vec![record] };

    let (store, keys): (Arc<dyn Store>, _) = (Arc::new(MemoryStore::new()), Keys::default());
    let writer = Writer::new(store.clone(), &keys, STREAM, Nonce(1)).await.unwrap();
    writer.put(&writer.pack(delta, Timestamp::UNIX_EPOCH).await.unwrap()).await.unwrap();
    delta::replay(&store, &keys, STREAM, &path, revision, &AtomicU64::new(0)).await.unwrap();
    (std::fs::read(path).unwrap(), revision)
}

/// Returns the history of a store that has one verified snapshot.
async fn history_of(mut database: &[u8], revision: Revision, scratch: &Utf8Path) -> History {
    let metadata = SnapshotMetadata {
        lineage: LineageId(1),
        epoch: STREAM.epoch,
        nonce: Nonce(1),
        cluster_id: STREAM.cluster,
        member_id: MemberId(1),
        node_id: NodeId(1),
        etcd_version: "3.6.16".to_owned(),
        revision,
        raft_term: 2,
        raft_index: 22,
        sealed: false,
        created_at: Timestamp::UNIX_EPOCH,
    };

    let (store, keys): (Arc<dyn Store>, _) = (Arc::new(MemoryStore::new()), Keys::default());
    let (form, compression) = (SnapshotForm::Bare, Compression::default());
    let stored = snapshot::write(&*store, &keys, &metadata, form, compression, &mut database).await.unwrap();
    snapshot::check(&*store, &keys, &stored, scratch, NodeId(1), Nonce(2), Timestamp::UNIX_EPOCH).await.unwrap();

    let contents = catalogue::read(&store, &keys).await.unwrap();
    History::new((store, keys), &contents, None, &Rules::default(), scratch.to_owned()).unwrap()
}

/// A database with the larger value cannot be abridged.
#[tokio::test]
async fn get_reads_a_key_from_an_abridged_or_a_whole_copy() {
    for value_bytes in [5000, 17 << 20] {
        let dir = tempfile::tempdir().unwrap();
        let scratch = Utf8Path::from_path(dir.path()).unwrap();
        let written = vec![7; value_bytes];
        let (database, revision) = database_with(&written, scratch).await;
        let mut history = history_of(&database, revision, scratch).await;

        let (put, value) = history.get(revision, KEY).await.unwrap().unwrap();
        let missing = history.get(revision, b"/missing").await.unwrap();

        assert_eq!((put.revision, put.value_bytes), (revision.0, value_bytes as u64));
        assert!(value == written, "another value of {} bytes", value.len());
        assert_eq!(missing, None);
    }
}
