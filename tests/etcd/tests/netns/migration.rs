//! Migration from Go e2d, using its disks or its last backup.

use crate::log_gate;
use anyhow::{Context as _, Result, bail, ensure};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, blocks, repository_path, user_keys, wait_for, write_private};
use e2d_tests_etcd::{Cluster, Setup, Store, WAIT_TIMEOUT};
use serde_json::Value;

const MIGRATION_GUIDE: &str = include_str!("../../../../docs/e2d/migration.md");

/// Returns the path of a Go e2d fixture: a backup, its CA key or its expected contents.
fn go_fixture(file: &str) -> String {
    repository_path("e2d/backup/tests/data/old-encrypted").join(file).into()
}

const BACKUP: &str = "etcd.snapshot.1795339755";

/// Puts a Go e2d backup into the store, and calls `point` to create its `LATEST` pointer.
fn install_go_backup(cluster: &Cluster, point: impl Fn(&Utf8Path) -> std::io::Result<()>) -> Result<()> {
    let store = cluster.dir().join("store");
    fs_err::copy(go_fixture(BACKUP), store.join(BACKUP))?;
    Ok(point(&store.join("etcd.snapshot.LATEST"))?)
}

/// S1 S3 S6 S22: three members with Go e2d's member names, token, internal keys and backups are killed together, and
/// e2d starts on their disks. They keep their member IDs, take e2d's member names, lose no writes, and are adopted as a
/// new lineage.
#[test]
fn go_e2d_data_directories_are_adopted() -> Result<()> {
    let mut cluster = Setup::new("old_disks", 3).version(EtcdVersion::V3_4).with_tls().build()?;
    install_go_backup(&cluster, |pointer| std::os::unix::fs::symlink(BACKUP, pointer))?;
    let mut plain = cluster.start_plain()?;
    let members = cluster.wait_healthy("under plain etcd")?;
    for key in ["/_e2d/Cluster/1", "/_e2d/Cluster/_table"] {
        cluster.etcdctl(&["put", key, "a record of its own"])?;
    }
    let (id, _) = cluster.header()?;
    for _ in 0..20 {
        cluster.wait_serving("under plain etcd")?;
    }
    // Go e2d handles no signals, so its etcd never shuts down gracefully.
    for etcd in &mut plain {
        etcd.kill()?;
    }
    cluster.start_all()?;
    cluster.wait_same_members(&members, "on the same disks")?;
    ensure!(cluster.header()?.0 == id, "the cluster ID changed");
    cluster.assert_no_loss("during the migration")?;
    let names = cluster.etcdctl(&["member", "list"])?;
    let lineage = wait_for(WAIT_TIMEOUT, "a lineage with all nodes", || -> Result<Value> {
        let lineage = cluster.lineage()?;
        let members = lineage["members"].as_array().context("no members")?;
        let has_e2d_name =
            |member: &Value| member["node"].as_str().is_some_and(|node| names.contains(&format!("-{node}")));
        ensure!(members.len() == 3 && members.iter().all(has_e2d_name), "{names}\n{lineage:#}");
        Ok(lineage)
    })?;
    ensure!(lineage["claim"]["kind"] == "adopt" && lineage["epoch"] == 1, "{lineage:#}");
    cluster.wait_for_snapshot()?;
    let shown = cluster.run_runbook(1, blocks(MIGRATION_GUIDE)[0], &[])?;
    ensure!(members.iter().all(|member| shown.contains(&format!("{member:016x}"))), "{shown}");
    cluster.finish(&log_gate())
}

/// Checks that every key of the Go e2d backup was imported unchanged, and that only the restore marker remains under
/// `/_e2d`.
fn assert_fully_imported(cluster: &Cluster) -> Result<()> {
    let found = user_keys(&cluster.etcdctl(&["get", "", "--prefix", "-w", "json"])?)?;
    let expected = user_keys(&fs_err::read_to_string(go_fixture("expected.json"))?)?;
    ensure!(expected.iter().all(|kv| found.contains(kv)), "{found:#?}");
    let e2d_keys = cluster.etcdctl(&["get", "/_e2d", "--prefix", "--keys-only"])?;
    ensure!(e2d_keys.trim() == "/_e2d/snapshot", "{e2d_keys}");
    ensure!(cluster.lineage()?["claim"]["kind"] == "import", "{}", cluster.lineage()?);
    Ok(())
}

/// S2 S7 S9 S21: an operator follows the migration guide to import a Go e2d backup, and then to export one for a
/// rollback.
#[test]
fn manual_migration_and_rollback_follow_the_guide() -> Result<()> {
    let mut cluster = Setup::new("manual_migration", 3).snapshot_interval("1h").build()?;
    install_go_backup(&cluster, |pointer| std::os::unix::fs::symlink(BACKUP, pointer))?;
    let (key, rollback_dir) = (cluster.dir().join("ca.key"), cluster.dir().join("before"));
    write_private(&key, fs_err::read(go_fixture("ca.key"))?)?;
    fs_err::create_dir(&rollback_dir)?;
    cluster.start_all()?;
    cluster.wait_for_reason(2, "ImportRequired")?;
    cluster.wait_status_contains("`e2d snapshot import`")?;
    let commands = blocks(MIGRATION_GUIDE);
    let [_, import, rollback] = commands[..] else { bail!("{commands:?}") };
    cluster.run_runbook(2, import, &[("CA_KEY", key.as_str())])?;
    cluster.wait_healthy("after importing the Go e2d backup")?;
    assert_fully_imported(&cluster)?;
    let leader = cluster.leader()?;
    cluster.run_runbook(leader, rollback, &[("OLD_URL", &format!("file://{rollback_dir}/"))])?;
    let newest = rollback_dir.join("etcd.snapshot.LATEST");
    ensure!(newest.is_symlink() && newest.is_file(), "there is no LATEST pointer for Go e2d");
    cluster.finish(&log_gate())
}

/// S1 S2 S7 S9 S19: three empty machines with the original CA key run with `--import`. One converts the encrypted Go
/// e2d backup in the bucket, all restore from it, and no etcd key is missing. The converted snapshot is encrypted too.
#[test]
fn encrypted_go_e2d_backup_is_imported_from_s3() -> Result<()> {
    let ca_key = go_fixture("ca.key");
    let mut cluster = Setup::new("old_backup", 3).store(Store::Bucket).with_ca_key(Utf8Path::new(&ca_key)).build()?;
    let pointer = format!(r#"{{"Path":"{BACKUP}","Timestamp":"2026-11-22T09:29:15+0000"}}"#);
    install_go_backup(&cluster, |path| std::fs::write(path, &pointer))?;
    for object in [BACKUP, "etcd.snapshot.LATEST"] {
        cluster.set_etag(object)?;
    }
    cluster.start_all()?;
    let key = cluster.dir().join("backup.key").to_string();
    for n in cluster.all() {
        cluster.wait_for_reason(n, "ImportRequired")?;
        cluster.ensure_off(n)?;
        cluster.set_flags(n, &["--import", "--snapshot-key-file", &key]);
    }
    ensure!(cluster.logged_cluster_ids()?.is_empty(), "a node has started etcd");
    cluster.start_all()?;
    cluster.wait_healthy("after importing the Go e2d backup")?;
    assert_fully_imported(&cluster)?;
    let (cluster_ids, imported) = (cluster.logged_cluster_ids()?, cluster.snapshot_files(0)?);
    let extensions: Vec<_> = imported.iter().filter_map(|path| path.extension()).collect();
    let is_one_snapshot = extensions == ["check", "enc", "key", "manifest"];
    ensure!(
        cluster_ids.len() == 1 && is_one_snapshot,
        "expected one cluster and one imported snapshot, found {cluster_ids:?} and {imported:?}"
    );
    cluster.wait_hashes_match()?;
    cluster.finish(&log_gate())
}
