//! Tests temporary etcd servers on copied data.

use crate::fixtures::{Binaries, Cluster, get, put, until};
use camino::Utf8Path;
use e2d_core::base::id::MemberId;
use e2d_etcd::client::Consistency;
use e2d_etcd::datadir;
use e2d_etcd::scratch::{Scratch, ScratchError};
use std::time::Duration;

on_each_version!(copy_serves_uncommitted_entries);

/// An entry beyond one disk's commit index may still have been acknowledged, because that disk can lack the leader's
/// last message.
async fn copy_serves_uncommitted_entries(binaries: Binaries) {
    let mut cluster = Cluster::new(&binaries, 3);
    // Low enough to trigger a raft snapshot.
    cluster.iter_mut().for_each(|node| node.launch.tuning.snapshot_entries = 20);
    // The leader keeps its role for this long after losing its followers.
    cluster.iter_mut().for_each(|node| node.launch.tuning.election = Some(Duration::from_secs(4)));
    let clients = cluster.serve().await;
    let leader = cluster.leader(&clients).await;
    put(&clients[leader], 60).await;
    let mut members: Vec<MemberId> = Vec::new();
    for client in &clients {
        members.push(client.status().await.unwrap().member);
    }
    members.sort_unstable();
    for other in (0..3).filter(|other| *other != leader) {
        cluster[other].child().kill().await;
    }
    let mut kv = clients[leader].raw().kv_client();
    let last = |node: &crate::fixtures::Node| node.data().last.index;
    let before = last(&cluster[leader]);
    assert!(tokio::time::timeout(Duration::from_millis(300), kv.put("late", "x", None)).await.is_err());
    until("the entry to reach the leader's WAL", async || {
        if last(&cluster[leader]) > before { Ok(()) } else { Err("no entry".to_owned()) }
    })
    .await;
    cluster[leader].child().kill().await;

    let data = cluster[leader].data();
    assert_eq!((&data.voters, &data.electors), (&members, &members));
    assert!(data.hard_state.commit < data.last.index && data.snapshot.is_some(), "{data:?}");
    let scratch_dir = cluster[leader].state_dir().join("scratch");
    datadir::copy_as_committed(&cluster[leader].launch.data_dir, None, &scratch_dir.join("data")).unwrap();
    let scratch = Scratch::start(&binaries.programs.etcd, &scratch_dir).await.unwrap();
    assert_eq!(get(scratch.client(), "k59").await.as_deref(), Some("v59"));
    assert_eq!(get(scratch.client(), "late").await.as_deref(), Some("x"));
    assert_eq!(scratch.client().members(Consistency::Linearizable).await.unwrap().len(), 1);
    scratch.kill().await;
    assert_eq!(cluster[leader].data(), data, "the original data directory is unchanged");
}

#[tokio::test]
async fn start_on_a_corrupt_database_returns_the_etcd_error() {
    let binaries = Binaries::of(e2d_etcd::version::Minor::V3_6).await;
    let dir = tempfile::tempdir().unwrap();
    let scratch_dir = Utf8Path::from_path(dir.path()).unwrap();
    std::fs::create_dir_all(scratch_dir.join("data/member/snap")).unwrap();
    std::fs::write(scratch_dir.join("data/member/snap/db"), vec![7; 40_960]).unwrap();
    let error = Scratch::start(&binaries.programs.etcd, scratch_dir).await.unwrap_err();
    assert!(matches!(&error, ScratchError::Ended { said, .. } if said.contains("database")), "{error}");
}
