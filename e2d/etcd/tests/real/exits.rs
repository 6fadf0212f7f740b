//! Tests exit classification and what inspecting the data directory detects beforehand.

use crate::fixtures::{Binaries, Node, get, put, until};
use e2d_etcd::child::{Cause, Exit};
use e2d_etcd::datadir::Contents;
use e2d_etcd::launch::{Extra, Gate, Start, Tls};
use e2d_etcd::scrape;
use e2d_etcd::version::Minor;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::time::Duration;

on_each_version!(
    misconfigurations_have_distinct_exit_causes,
    flipped_wal_byte_is_detected_by_e2d_and_etcd,
    torn_wal_tail_is_reported_and_repaired_by_etcd,
    corrupt_wal_length_is_detected_even_if_etcd_misses_it,
    corrupt_database_exits_as_data_corrupt,
);

async fn misconfigurations_have_distinct_exit_causes(binaries: Binaries) {
    let mut node = Node::new(&binaries, "n0");
    let taken = std::net::TcpListener::bind(node.launch.peer.listen[0].authority()).unwrap();
    let exit = node.run_until_exit().await;
    assert_eq!((exit.cause, exit.code), (Cause::PortInUse, Some(1)), "{exit:?}");
    drop(taken);

    node.launch.extra = Extra::parse(["no-such-flag=1"]).unwrap();
    let exit = node.run_until_exit().await;
    assert_eq!((exit.cause, exit.code), (Cause::BadFlag, Some(2)), "{exit:?}");
    assert_eq!(exit.lines, ["flag provided but not defined: -no-such-flag"]);
    node.launch.extra = Extra::default();

    let (ip, port) = crate::fixtures::address();
    node.launch.gate = Gate::Open;
    node.launch.client.listen = vec![format!("https://{ip}:{port}").parse().unwrap()];
    let missing = node.launch.data_dir.join("none.pem");
    node.launch.client_tls = Some(Tls { certificate: missing.clone(), key: missing.clone(), authority: missing });
    let exit = node.run_until_exit().await;
    assert_eq!((exit.cause, exit.code), (Cause::Certificate, Some(1)), "{exit:?}");

    // With a valid configuration, etcd starts despite the earlier failures.
    node.launch.client.listen = node.launch.client.advertise.clone();
    node.launch.client_tls = None;
    node.serve().await;
}

/// Returns a gracefully stopped member with twenty keys.
async fn stopped(binaries: &Binaries) -> Node {
    let mut node = Node::new(binaries, "n0");
    let client = node.serve().await;
    put(&client, 20).await;
    node.stop().await;
    node.launch.start = Start::Resume;
    node
}

/// Opens the newest WAL segment and returns the offset of each frame.
fn frames(node: &Node) -> (File, Vec<u64>) {
    let file = File::options().read(true).write(true).open(node.newest_segment()).unwrap();
    let mut found = Vec::new();
    let mut at = 0;
    loop {
        let mut length = [0; 8];
        file.read_exact_at(&mut length, at).unwrap();
        let length = u64::from_le_bytes(length);
        if length == 0 {
            return (file, found);
        }
        found.push(at);
        at += 8 + (length & 0xff_ffff_ffff) + if length >> 63 == 1 { length >> 56 & 7 } else { 0 };
    }
}

/// Asserts that inspection reports corruption matching `what`, then starts etcd and returns its exit.
async fn assert_corrupt_and_run(node: &mut Node, what: &str) -> Exit {
    let ids = match node.inspect() {
        Contents::Damaged(damage) => {
            assert!(damage.what.contains(what), "{damage:?}");
            damage.ids
        }
        other => panic!("{other:?}"),
    };
    assert!(ids.is_some(), "the cluster and member IDs are reported despite the corruption");
    node.run_until_exit().await
}

async fn flipped_wal_byte_is_detected_by_e2d_and_etcd(binaries: Binaries) {
    let mut node = stopped(&binaries).await;
    let (file, frames) = frames(&node);
    let mut byte = [0];
    // Target the end of a record's data, after its CRC and before up to seven bytes of padding.
    let at = frames[frames.len() / 2 + 1] - 9;
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[!byte[0]], at).unwrap();
    let exit = assert_corrupt_and_run(&mut node, "CRC mismatch").await;
    assert_eq!(exit.cause, Cause::DataCorrupt, "{exit:?}");
}

async fn torn_wal_tail_is_reported_and_repaired_by_etcd(binaries: Binaries) {
    let mut node = stopped(&binaries).await;
    let whole = node.data();
    let (file, frames) = frames(&node);
    let last = *frames.last().unwrap();
    file.set_len(last + 12).unwrap();
    let torn = node.data();
    assert_eq!(torn.torn.clone().unwrap().offset, last);
    assert!(torn.last <= whole.last && torn.hard_state.commit <= whole.hard_state.commit);
    // A crash can leave a torn record, and etcd recovers from it.
    node.serve().await;
    node.stop().await;
    assert_eq!(node.data().torn, None);
}

/// etcd 3.5 and later miss this corruption. They truncate the WAL there, and either drop the acknowledged entries after
/// it or hang because the database is ahead. The test pins this undesirable behavior so that a change is noticed.
async fn corrupt_wal_length_is_detected_even_if_etcd_misses_it(binaries: Binaries) {
    let mut node = stopped(&binaries).await;
    let (file, frames) = frames(&node);
    let middle = frames[frames.len() / 2];
    file.write_all_at(&[0x7f], middle + 5).unwrap();
    match node.inspect() {
        Contents::Damaged(damage) => assert!(damage.what.contains("followed by valid records"), "{damage:?}"),
        other => panic!("{other:?}"),
    }
    match binaries.minor {
        Minor::V3_4 => assert_eq!(node.run_until_exit().await.cause, Cause::DataCorrupt),
        Minor::V3_5 | Minor::V3_6 | Minor::V3_7 => {
            node.start();
            until("a leader", async || {
                assert!(!node.child().has_exited(), "{:?}", node.child().wait_for_exit().await);
                match scrape::metrics(&node.launch.data_dir, Duration::from_secs(5)).await {
                    Ok(metrics) if metrics.is_leader == Some(true) => Ok(()),
                    other => Err(format!("{other:?}")),
                }
            })
            .await;
            node.stop().await;
            assert!(matches!(node.inspect(), Contents::Member(_)), "etcd truncated the WAL at the corruption");
        }
    }
}

async fn corrupt_database_exits_as_data_corrupt(binaries: Binaries) {
    let mut node = stopped(&binaries).await;
    let database = File::options().write(true).open(node.launch.data_dir.join("member/snap/db")).unwrap();
    database.write_all_at(&[0xaa; 8192], 0).unwrap();
    let exit = node.run_until_exit().await;
    assert_eq!((exit.cause, exit.code), (Cause::DataCorrupt, Some(2)), "{exit:?}");
    assert!(exit.lines.iter().any(|line| line.contains("failed to open database")), "{exit:?}");
    database.set_len(8192).unwrap();
    let exit = node.run_until_exit().await;
    assert_eq!(exit.cause, Cause::DataCorrupt, "{exit:?}");
    // The WAL is complete and there is no raft snapshot yet, so etcd can rebuild the database without loss.
    std::fs::remove_file(node.launch.data_dir.join("member/snap/db")).unwrap();
    assert_eq!(node.data().database_bytes, None);
    let client = node.serve().await;
    assert_eq!(get(&client, "k19").await.as_deref(), Some("v19"));
}

mod slow {
    use super::*;

    on_each_version!(data_of_a_newer_etcd_is_detected);

    async fn data_of_a_newer_etcd_is_detected(binaries: Binaries) {
        let newer = match binaries.minor {
            Minor::V3_4 => Minor::V3_5,
            Minor::V3_5 => Minor::V3_6,
            Minor::V3_6 => Minor::V3_7,
            // There is no newer version to test with.
            Minor::V3_7 => return,
        };
        let mut node = stopped(&Binaries::of(newer).await).await;
        assert!(!node.data().is_newer_than(node.program.version));
        node.program = binaries.programs.etcd;
        assert!(node.data().is_newer_than(node.program.version));
        let exit = node.run_until_exit().await;
        assert_eq!((exit.cause, exit.code), (Cause::NewerData, Some(1)), "{exit:?}");
    }
}
