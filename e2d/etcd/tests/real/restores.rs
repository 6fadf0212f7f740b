//! Tests streaming and restoring snapshots.

use crate::fixtures::{Binaries, Node, get, put, url};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::{MemberId, Revision};
use e2d_core::base::raft_id;
use e2d_etcd::child::Cause;
use e2d_etcd::client::{Alarm, AlarmKind, Client, Consistency, Kind, MARKER};
use e2d_etcd::datadir::{Contents, quarantine};
use e2d_etcd::launch::{Start, Url};
use e2d_etcd::programs::{Program, RestorePrograms};
use e2d_etcd::restore::{self, RestoreError};
use e2d_etcd::version::Minor;
use std::io::Write;

on_each_version!(
    restore_bumps_the_revision,
    a_failed_restore_changes_nothing,
    restore_creates_one_member_of_a_three_member_cluster
);

const BUMP: u64 = 1_000_000_000;

/// Streams a snapshot into a file.
async fn save_snapshot(client: &Client, path: &Utf8Path) {
    let mut file = std::fs::File::create(path).unwrap();
    let mut snapshot = client.snapshot().await.unwrap();
    let mut remaining = u64::MAX;
    while let Some(chunk) = snapshot.next().await.unwrap() {
        assert!(chunk.remaining <= remaining);
        remaining = chunk.remaining;
        file.write_all(&chunk.bytes).unwrap();
    }
    assert_eq!(
        (remaining, file.metadata().unwrap().len() % 512),
        (0, 32),
        "the snapshot is a database followed by its checksum"
    );
}

/// Returns a stopped member, the path of its snapshot, and its revision. The member has ten keys, plus some under and
/// next to the `/_e2d` prefix.
async fn node_with_snapshot(binaries: &Binaries) -> (Node, Utf8PathBuf, Revision) {
    let mut node = Node::new(binaries, "n0");
    let client = node.serve().await;
    put(&client, 10).await;
    for key in ["/_e2d", "/_e2d/a", "/_e2d/snapshot/old", "/_e2e"] {
        client.raw().kv_client().put(key, "old", None).await.unwrap();
    }
    let path = node.state_dir().join("archive");
    save_snapshot(&client, &path).await;
    let revision = client.revision(Consistency::Linearizable).await.unwrap();
    node.stop().await;
    (node, path, revision)
}

fn set_cluster_token(node: &mut Node, text: &str) {
    if let Start::Found { token, .. } = &mut node.launch.start {
        text.clone_into(token);
    }
}

async fn restore_bumps_the_revision(binaries: Binaries) {
    let (mut node, path, before) = node_with_snapshot(&binaries).await;
    let old = node.data();
    let programs = binaries.programs.restore.as_ref().unwrap();
    let refused = restore::restore(programs, &node.launch, &path, BUMP).await.unwrap_err();
    assert!(matches!(refused, RestoreError::NotEmpty { .. }), "{refused}");
    assert_eq!(node.data(), old);

    quarantine::quarantine_data(&node.launch.data_dir, None, "test").unwrap().unwrap();
    set_cluster_token(&mut node, "e2d-test-2");
    let restored = restore::restore(programs, &node.launch, &path, BUMP).await.unwrap();
    assert_ne!((restored.cluster, restored.member), (old.cluster, old.member), "a new cluster token yields new IDs");
    let data = node.data();
    assert_eq!((data.cluster, data.member), (restored.cluster, restored.member));
    assert!(!node.state_dir().join("restore").exists(), "the temporary database copy is removed");

    let client = node.serve().await;
    let status = client.status().await.unwrap();
    assert_eq!((status.cluster, status.member), (restored.cluster, restored.member));
    assert_eq!(status.revision, Revision(before.0 + BUMP.cast_signed()));
    assert_eq!(get(&client, "k9").await.as_deref(), Some("v9"));
    for old in [Revision(5), before] {
        let options = etcd_client::GetOptions::new().with_revision(old.0);
        let error = client.raw().kv_client().get("k0", Some(options)).await.unwrap_err().to_string();
        assert!(error.contains("required revision has been compacted"), "{error}");
    }

    assert_eq!(client.marker().await.unwrap(), None);
    let marked = client.mark_restored(b"archive 7").await.unwrap();
    assert_eq!(marked, Revision(status.revision.0 + 1), "the marker is written in one transaction");
    assert_eq!(client.marker().await.unwrap().as_deref(), Some(&b"archive 7"[..]));
    let options = etcd_client::GetOptions::new().with_prefix();
    let left = client.raw().kv_client().get("/_e2", Some(options)).await.unwrap();
    let left: Vec<&str> = left.kvs().iter().map(|found| found.key_str().unwrap()).collect();
    assert_eq!(left, [MARKER, "/_e2e"], "keys outside /_e2d are kept");

    // Maintenance calls work on the restored data.
    client.compact(marked).await.unwrap();
    let error = client.compact(Revision(marked.0 + 100)).await.unwrap_err();
    assert_eq!(error.kind, Kind::FutureRevision, "{error}");
    client.defragment().await.unwrap();
    assert_eq!(client.alarms().await.unwrap(), []);
    client.disarm(Alarm { member: MemberId(7), kind: AlarmKind::NoSpace }).await.unwrap();
    let hash = client.hash_kv(Revision(0)).await.unwrap();
    assert_eq!((hash.compacted, hash.revision), (marked, marked));
    assert_eq!(node.stop().await.cause, Cause::Stopped);
}

async fn a_failed_restore_changes_nothing(binaries: Binaries) {
    let mut node = Node::new(&binaries, "n0");
    let programs = binaries.programs.restore.as_ref().unwrap();
    std::fs::create_dir_all(node.state_dir()).unwrap();
    let garbage = node.state_dir().join("garbage");
    std::fs::write(&garbage, vec![7; 8192]).unwrap();
    let error = restore::restore(programs, &node.launch, &garbage, BUMP).await.unwrap_err();
    assert!(matches!(error, RestoreError::Tool { .. }), "{error}");
    assert!(error.to_string().contains(" database"), "{error}");
    let error = restore::restore(programs, &node.launch, &node.state_dir().join("absent"), BUMP).await.unwrap_err();
    assert!(matches!(error, RestoreError::Io { .. }), "{error}");
    assert_eq!(node.inspect(), Contents::Empty);
    assert!(!node.state_dir().join("restore").exists(), "the temporary database copy is removed");

    // A wrong trailing checksum, as after an undetected transfer error.
    let (source, path, _) = node_with_snapshot(&binaries).await;
    let mut bytes = std::fs::read(&path).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(&garbage, bytes).unwrap();
    let error = restore::restore(programs, &node.launch, &garbage, BUMP).await.unwrap_err();
    assert!(matches!(error, RestoreError::Tool { .. }), "{error}");
    assert_eq!(node.inspect(), Contents::Empty);

    // Leftovers of an interrupted restore or an interrupted start do not block the next restore.
    std::fs::create_dir_all(node.state_dir().join("restore/made/member/wal")).unwrap();
    std::fs::create_dir_all(node.launch.data_dir.join("member/snap")).unwrap();
    restore::restore(programs, &node.launch, &path, BUMP).await.unwrap();
    let client = node.serve().await;
    assert_eq!(get(&client, "k9").await.as_deref(), Some("v9"));
    drop(source);
}

async fn restore_creates_one_member_of_a_three_member_cluster(binaries: Binaries) {
    let (source, path, _) = node_with_snapshot(&binaries).await;
    let members: Vec<(String, Vec<Url>)> = (0..3).map(|n| (format!("r{n}"), vec![url("http")])).collect();
    let start = Start::Found { founders: members.clone(), token: "e2d-three".to_owned() };
    let mut node = Node::with(&binaries, "r1", members[1].1[0].clone(), start);
    // Put the WAL on a separate disk.
    let other_disk = tempfile::tempdir_in("/dev/shm").unwrap();
    let wal_dir = Utf8Path::from_path(other_disk.path()).unwrap().join("wal");
    node.launch.wal_dir = Some(wal_dir.clone());
    let programs = binaries.programs.restore.as_ref().unwrap();
    let restored = restore::restore(programs, &node.launch, &path, BUMP).await.unwrap();
    let ids: Vec<MemberId> =
        members.iter().map(|(_, urls)| raft_id::initial_member_id(&[urls[0].as_str()], "e2d-three")).collect();
    assert_eq!((restored.member, restored.cluster), (ids[1], raft_id::cluster_id(&ids)));
    assert_eq!((node.data().member, node.data().cluster), (restored.member, restored.cluster));
    assert!(wal_dir.exists() && !node.launch.data_dir.join("member/wal").exists());

    // The restored member starts, but has no quorum alone.
    node.start();
    let client = node.client().await;
    crate::fixtures::until("the restored member's metrics to report no leader", async || {
        let metrics = e2d_etcd::scrape::metrics(&node.launch.data_dir, std::time::Duration::from_secs(5)).await;
        if metrics.is_ok_and(|metrics| metrics.has_leader == Some(false)) {
            Ok(())
        } else {
            Err("no such metrics yet".to_owned())
        }
    })
    .await;
    assert!(
        client.with_timeout(std::time::Duration::from_millis(200)).revision(Consistency::Linearizable).await.is_err()
    );
    node.stop().await;
    let entry = quarantine::quarantine_data(&node.launch.data_dir, Some(&wal_dir), "test").unwrap().unwrap();
    assert!(entry.wal_path.is_some() && node.inspect() == Contents::Empty);
    drop(source);
}

const DATA_DIR: &str = "E2D_TEST_RESTORE_INTO";

/// Runs in a subprocess: starts a restore, and is killed during it.
async fn restore_until_killed(data_dir: &str) {
    let mut node = Node::new(&Binaries::of(Minor::V3_6).await, "n0");
    node.use_data_dir(data_dir);
    let root = Utf8Path::new(data_dir).parent().unwrap();
    let etcdutl = Program { path: root.join("etcdutl"), version: node.program.version };
    let programs = RestorePrograms { etcdutl, etcdctl: None };
    let _ = restore::restore(&programs, &node.launch, &root.join("database"), 0).await;
}

/// S19: the restore tool dies with e2d, so no orphan keeps writing a copy of the database.
#[tokio::test]
async fn restore_tool_is_killed_when_e2d_exits() {
    // This test is also the entry point of its subprocess.
    if let Ok(data_dir) = std::env::var(DATA_DIR) {
        return restore_until_killed(&data_dir).await;
    }
    let dir = tempfile::tempdir().unwrap();
    let root = Utf8Path::from_path(dir.path()).unwrap();
    std::fs::write(root.join("database"), vec![0; 512]).unwrap();
    let tool = format!("printf '#!/bin/sh\necho $$ > {root}/pid\nkill -9 $PPID\nexec sleep 60\n' > $0 && chmod 755 $0");
    let written = std::process::Command::new("sh").args(["-c", &tool, root.join("etcdutl").as_str()]).status();
    assert!(written.unwrap().success());
    let run = tokio::process::Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "restores::restore_tool_is_killed_when_e2d_exits"])
        .env(DATA_DIR, root.join("data"))
        .stdout(std::process::Stdio::null())
        .stderr(std::process::Stdio::null())
        .status()
        .await
        .unwrap();
    assert_eq!(std::os::unix::process::ExitStatusExt::signal(&run), Some(9), "{run:?}");
    let pid = std::fs::read_to_string(root.join("pid")).unwrap();
    let process = Utf8PathBuf::from(format!("/proc/{}", pid.trim()));
    crate::fixtures::until("the restore tool to exit", async || {
        let state = std::fs::read_to_string(process.join("stat")).unwrap_or_default();
        // An unreaped process is still listed, as a zombie.
        if state.is_empty() || state.contains(") Z ") { Ok(()) } else { Err(state) }
    })
    .await;
}
