//! Bootstrap from Go e2d and etcdctl snapshots, and export for a rollback to Go e2d.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Result, ensure};
use camino::Utf8PathBuf;
use e2d_testkit::{
    EtcdVersion, Parts, Process, is_waiting, repository_path, run_command, user_keys, wait_for, write_private,
};
use serde_json::Value;
use std::os::unix::fs::symlink;
use std::process::Command;

/// Returns the path of a backup fixture written by Go e2d or etcdctl.
fn fixture_path(path: &str) -> Utf8PathBuf {
    repository_path("e2d/backup/tests/data").join(path)
}

/// Checks that the node has the same keys as the fixture, and that the restore marker is its only key under `/_e2d`.
fn assert_matches_fixture(cluster: &Cluster, fixture: &str) -> Result<()> {
    let found = cluster.etcdctl(0, &["get", "", "--prefix", "-w", "json"])?;
    let expected = fs_err::read_to_string(fixture_path(fixture).join("expected.json"))?;
    ensure!(user_keys(&found)? == user_keys(&expected)?, "{fixture}: {found}");
    let e2d_keys = cluster.etcdctl(0, &["get", "/_e2d", "--prefix", "--keys-only"])?;
    ensure!(e2d_keys.trim() == "/_e2d/snapshot", "{fixture}: {e2d_keys}");
    Ok(())
}

/// S2 S9 S15 S21: a node does not bootstrap while the store has Go e2d backups, and `e2d status` prints the import
/// command. After the import, it starts from the latest backup, in any format, with every key unchanged and a bumped
/// revision.
#[test]
fn every_go_e2d_backup_format_is_imported() -> Result<()> {
    let versions: Vec<EtcdVersion> =
        EtcdVersion::covered()?.into_iter().filter(|version| *version != EtcdVersion::V3_4).collect();
    let fixtures = [
        ("old-plain", "etcd.snapshot.1795339717"),
        ("old-gzip", "etcd.snapshot.1795339736"),
        ("old-encrypted", "etcd.snapshot.1795339755"),
    ];
    for ((fixture, file), version) in fixtures.into_iter().zip(versions.iter().cycle()) {
        let mut cluster = Cluster::new("import", *version, 1)?;
        let store = cluster.path("store");
        fs_err::copy(fixture_path(fixture).join(file), store.join(file))?;
        symlink(file, store.join("etcd.snapshot.LATEST"))?;
        cluster.start(0)?;
        let status =
            cluster.wait_status(0, "the node to report why it waits", |status| is_waiting(status, "ImportRequired"))?;
        ensure!(status["advice"].to_string().contains("`e2d snapshot import`"), "{status:#}");
        let mut args = vec!["snapshot", "import"];
        let key = store.with_file_name("ca.key");
        if fixture == "old-encrypted" {
            let refused = cluster.run_err(0, 1, &args)?;
            ensure!(refused.contains(file) && refused.contains("--old-ca-key"), "{refused}");
            write_private(&key, fs_err::read(fixture_path(fixture).join("ca.key"))?)?;
            args.extend(["--old-ca-key", key.as_str()]);
        }
        let output = if fixture == "old-encrypted" {
            cluster.run_ok(0, &args)?
        } else {
            cluster.run_fix(0, "e2d snapshot import")?
        };
        ensure!(output.contains(file) && output.contains("revision 50"), "{output}");
        cluster.wait_serving(0)?;
        assert_matches_fixture(&cluster, fixture)?;
        cluster.assert_fails(0, 1, &args, &["StoreNotEmpty: ", "with lineage"])?;
        let lineage: Value = serde_json::from_slice(&fs_err::read(store.join("lineage"))?)?;
        ensure!(lineage["epoch"] == 1 && lineage["claim"]["kind"] == "import", "{lineage:#}");
        let answer: Value = serde_json::from_str(&cluster.etcdctl(0, &["get", "nothing", "-w", "json"])?)?;
        ensure!(answer["header"]["revision"].as_i64() > Some(1_000_000_050), "{answer}");
        cluster.finish(&base_log_gate())?;
    }
    Ok(())
}

/// S15: an `etcdctl` snapshot file is imported before the first node starts. A snapshot of the new cluster is then
/// exported in Go e2d's format, and etcd 3.4 restores it the way Go e2d would.
#[test]
fn etcdctl_snapshot_is_imported_and_exported_for_rollback() -> Result<()> {
    let mut cluster = Cluster::new("back", EtcdVersion::V3_6, 1)?;
    let store = cluster.path("store");
    let url = format!("file://{store}/");
    let import =
        ["snapshot", "import", fixture_path("old-etcdctl/snap.db").as_str(), "--snapshot-url", &url].map(str::to_owned);
    let import: Vec<&str> = import.iter().map(String::as_str).collect();
    cluster.run_ok(0, &import)?;
    cluster.assert_fails(0, 1, &import, &["StoreNotEmpty: ", "contains e2d snapshots"])?;
    cluster.start_all()?;
    assert_matches_fixture(&cluster, "old-etcdctl")?;
    cluster.etcdctl(0, &["put", "later", "yes"])?;
    cluster.run_ok(0, &["snapshot", "save"])?;

    let export_dir = store.with_file_name("before");
    fs_err::create_dir(&export_dir)?;
    let export_url = format!("file://{export_dir}/");
    cluster.assert_prints(0, &["snapshot", "export", "newest", "--to", &export_url], &["in Go e2d's format"])?;
    ensure!(cluster.stop(0)?.success());
    let etcd = Parts::locate()?.etcd(EtcdVersion::V3_4)?;
    let data_dir = export_dir.join("data");
    let latest = export_dir.join("etcd.snapshot.LATEST");
    let restore = ["snapshot", "restore", latest.as_str(), "--skip-hash-check", "--data-dir", data_dir.as_str()];
    run_command(Command::new(etcd.join("etcdctl")).env("ETCDCTL_API", "3").args(restore))?;
    let clients = format!("http://{}:2379", cluster.address(0));
    let mut plain = Command::new(etcd.join("etcd"));
    plain.args(["--data-dir", data_dir.as_str()]);
    plain.args(["--listen-client-urls", &clients, "--advertise-client-urls", &clients]);
    plain.args(["--listen-peer-urls", &format!("http://{}:2380", cluster.address(0))]);
    let mut plain = Process::spawn("before", &mut plain, &export_dir.join("log"))?;
    let later = wait_for(WAIT_TIMEOUT, "plain etcd 3.4 to serve the exported data", || {
        cluster.etcdctl(0, &["get", "later", "--print-value-only"])
    })?;
    ensure!(later.trim() == "yes", "{later}");
    plain.kill()?;
    cluster.finish(&base_log_gate())
}

/// S2
#[test]
fn restore_from_takes_a_snapshot_file_and_waits_while_it_is_missing() -> Result<()> {
    let snapshot = fixture_path("old-plain/etcd.snapshot.1795339717");
    let mut from_file = Cluster::new("restore-from-file", EtcdVersion::V3_6, 1)?;
    let mut from_stdin = Cluster::new("restore-from-stdin", EtcdVersion::V3_6, 1)?;

    from_file.serve_with(&["--restore-from", &format!("file://{snapshot}")])?;
    assert_matches_fixture(&from_file, "old-plain")?;

    from_stdin.start_with(0, &["--restore-from", "file:///e2d-waits-for-upload"])?;
    from_stdin
        .wait_status(0, "the missing file", |status| status["failures"].to_string().contains("waits-for-upload"))?;
    let without_input = from_stdin.sh(0, "e2d snapshot import /dev/stdin </dev/null 2>&1 || true")?;
    assert!(without_input.contains("/dev/stdin is empty"), "{without_input}");

    from_stdin.sh(0, &format!("cat {snapshot} | e2d snapshot import /dev/stdin"))?;
    from_stdin.wait_serving(0)?;
    assert_matches_fixture(&from_stdin, "old-plain")?;

    from_file.finish(&base_log_gate())?;
    from_stdin.finish(&base_log_gate().allow("ImportFailed", "the source does not exist"))
}
