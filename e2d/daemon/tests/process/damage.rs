//! Damaged snapshots, and members whose etcd keeps failing.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8PathBuf;
use e2d_backup::snapshot::SnapshotName;
use e2d_core::base::id::Epoch;
use e2d_testkit::{EtcdVersion, LogGate, wait_for, wait_until, write_executable};
use serde_json::Value;

fn log_gate() -> LogGate {
    base_log_gate()
        .allow("action failed", "the first restore or start fails")
        .allow("degraded", "the damage is reported")
        .allow("quarantined etcd data", "a resync quarantines the data")
}

fn is_degraded(status: &Value, reason: &str) -> bool {
    status["degraded"].as_array().is_some_and(|all| all.iter().any(|condition| condition["reason"] == reason))
}

/// Writes `a`, takes a second snapshot, writes `b`, loses all disks, and damages that snapshot.
fn lose_newest_snapshot(name: &str, size: usize, damage: fn(Vec<u8>) -> Vec<u8>) -> Result<(Cluster, Utf8PathBuf)> {
    let mut cluster = Cluster::bootstrap(name, EtcdVersion::V3_6, size)?;
    let leader = cluster.leader()?;
    cluster.wait_first_snapshot(leader)?;
    for (key, revision) in [("a", 2), ("b", 3)] {
        cluster.etcdctl(leader, &["put", key, key])?;
        cluster.wait_status(leader, "the delta", |status| status["store"]["reaches_revision"] == revision)?;
        if key == "a" {
            cluster.run_ok(leader, &["snapshot", "save"])?;
        }
    }
    (0..size).try_for_each(|n| cluster.kill(n))?;
    (0..size).try_for_each(|n| {
        wait_for(WAIT_TIMEOUT, "the data directory to be deleted", || fs_err::remove_dir_all(cluster.data_dir(n)))
    })?;
    let store = cluster.path("store");
    let files = store
        .join(SnapshotName::epoch_prefix(Epoch(1)))
        .read_dir_utf8()?
        .flatten()
        .map(camino::Utf8DirEntry::into_path);
    let newest = files.filter(|path| path.extension() == Some("zst")).max().context("no snapshot")?;
    fs_err::write(&newest, damage(fs_err::read(&newest)?))?;
    Ok((cluster, store))
}

fn flip_bytes(mut bytes: Vec<u8>) -> Vec<u8> {
    for byte in &mut bytes[100..116] {
        *byte ^= 0xff;
    }
    bytes
}

#[test]
fn restore_skips_a_truncated_snapshot() -> Result<()> {
    let (mut cluster, _) = lose_newest_snapshot("truncated", 1, |bytes| bytes[..100].to_vec())?;
    cluster.start_all()?;
    assert_eq!(cluster.etcdctl(0, &["get", "a", "c", "--print-value-only"])?, "a\nb\n");
    cluster.finish(&log_gate())
}

#[test]
fn lossy_restore_fallback_waits_for_an_operator() -> Result<()> {
    let (mut cluster, store) = lose_newest_snapshot("lossy", 1, flip_bytes)?;
    fs_err::remove_dir_all(store.join("segments"))?;
    cluster.start(0)?;
    let status = cluster
        .wait_status(0, "the damaged snapshot to be reported", |status| is_degraded(status, "SnapshotDamaged"))?;
    ensure!(
        status["serves"] == false && status["lineage"]["epoch"] == 2 && status["store"]["verified"] == 1,
        "{status}"
    );
    let advice = status["advice"].to_string();
    let command =
        advice.split('`').find(|text| text.starts_with("e2d restore")).context("the advice has no restore command")?;
    assert_eq!(command, "e2d restore --revision 1 --cluster --yes");
    cluster.run_fix(0, command)?;
    cluster.wait_serving(0)?;
    cluster.finish(&log_gate())
}

/// Starts three nodes, then restarts node 0 with an etcd wrapper that runs the shell command `failure` while `marker`
/// exists. `marker` is relative to the data directory. Returns the cluster and node 0's original node ID.
fn with_failing_etcd(name: &str, marker: &str, failure: &str) -> Result<(Cluster, Value)> {
    let mut cluster = Cluster::bootstrap(name, EtcdVersion::V3_6, 3)?;
    cluster.etcdctl(0, &["put", "key", "kept"])?;
    let node = cluster.status(0)?["node"].clone();
    cluster.stop(0)?;
    let (real, marker) = (cluster.bin_dir().join("etcd"), cluster.data_dir(0).join(marker));
    let wrapper = cluster.use_empty_bin_dir()?.join("etcd");
    let script = format!("#!/bin/sh\nif [ $# -gt 2 ] && [ -e '{marker}' ]; then {failure}; fi\nexec '{real}' \"$@\"\n");
    write_executable(&wrapper, script)?;
    ["etcdctl", "etcdutl"].into_iter().try_for_each(|name| cluster.install_binary(name, EtcdVersion::V3_6))?;
    fs_err::write(marker, "")?;
    cluster.start(0)?;
    Ok((cluster, node))
}

mod slow {
    use super::*;

    #[test]
    fn member_that_hangs_on_its_data_is_resynced() -> Result<()> {
        let (cluster, old) = with_failing_etcd("hang", "member/snap/poison", "exec sleep 600")?;
        wait_until(
            WAIT_TIMEOUT * 3,
            "two EtcdHung log lines",
            || Ok(cluster.log(0)?.matches("EtcdHung").count() == 2),
        )?;
        cluster.wait_serving(0)?;
        assert_ne!(cluster.status(0)?["node"], old);
        assert_eq!(cluster.etcdctl(0, &["get", "key", "--print-value-only"])?, "kept\n");
        cluster.finish(&log_gate().allow("EtcdHung", "etcd hangs twice"))
    }

    #[test]
    fn restore_skips_a_damaged_snapshot_if_deltas_cover_it() -> Result<()> {
        let (mut cluster, _) = lose_newest_snapshot("fallback", 3, flip_bytes)?;
        cluster.start_all()?;
        assert_eq!(cluster.etcdctl(0, &["get", "a", "c", "--print-value-only"])?, "a\nb\n");
        assert_eq!(cluster.status(0)?["lineage"]["epoch"], 3, "expected exactly one failed restore attempt");
        ensure!(cluster.run_ok(0, &["snapshot", "list"])?.contains("damaged"));
        cluster.finish(&log_gate())
    }

    #[test]
    fn persistent_fault_causes_only_one_resync() -> Result<()> {
        let (mut cluster, old) = with_failing_etcd("incurable", "../broken", "echo 'panic: bad binary' >&2; exit 2")?;
        let is_failing = |status: &Value| status["phase"] == "joining" && is_degraded(status, "EtcdCrashLoop");
        let node = cluster.wait_status(0, "the resync to fail", is_failing)?["node"].clone();
        assert_ne!(node, old);
        cluster.stop(0)?;
        cluster.start(0)?;
        cluster.wait_status(0, "etcd to fail again after e2d restarts", is_failing)?;
        assert_eq!(cluster.log(0)?.matches("quarantined etcd data").count(), 1);
        fs_err::remove_file(cluster.path("broken"))?;
        cluster.wait_serving(0)?;
        assert_eq!(cluster.etcdctl(0, &["get", "key", "--print-value-only"])?, "kept\n");
        cluster.finish(&log_gate())
    }
}
