//! Bootstrap from Go e2d and etcdctl snapshots, and export for a rollback to Go e2d.

use crate::orders::calm;
use crate::rig::{Cluster, PATIENCE, is_waiting};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8PathBuf;
use e2d_testkit::{EtcdVersion, Parts, Process, wait_for};
use serde_json::Value;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::process::Command;

/// Returns the path of a backup fixture written by Go e2d or etcdctl.
fn data(path: &str) -> Utf8PathBuf {
    Utf8PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/../backup/tests/data")).join(path)
}

/// `/_e2d/` in base64, as etcdctl prints it.
const VOLATILE: &str = "L19lMmQv";

/// Parses etcdctl's JSON output, and returns the keys outside e2d's own prefix.
fn keys(printed: &str) -> Result<Vec<Value>> {
    let printed: Value = serde_json::from_str(printed)?;
    let kvs = printed["kvs"].as_array().context("no keys")?;
    let is_theirs = |kv: &&Value| !kv["key"].as_str().unwrap_or_default().starts_with(VOLATILE);
    Ok(kvs.iter().filter(is_theirs).cloned().collect())
}

/// Checks that the node has the same keys as the fixture, and that the restore marker is its only key under `/_e2d`.
fn holds(cluster: &Cluster, form: &str) -> Result<()> {
    let found = cluster.etcdctl(0, &["get", "", "--prefix", "-w", "json"])?;
    let expected = fs_err::read_to_string(data(form).join("expected.json"))?;
    ensure!(keys(&found)? == keys(&expected)?, "{form}: {found}");
    let own = cluster.etcdctl(0, &["get", "/_e2d", "--prefix", "--keys-only"])?;
    ensure!(own.trim() == "/_e2d/snapshot", "{form}: {own}");
    Ok(())
}

/// S2 S9 S15 S21: a node does not bootstrap while the store has Go e2d backups, and `e2d status` prints the import
/// command. After the import, it starts from the latest backup, in any format, with every key unchanged and a bumped
/// revision.
#[test]
fn every_go_e2d_backup_format_is_imported() -> Result<()> {
    let versions: Vec<EtcdVersion> =
        EtcdVersion::covered()?.into_iter().filter(|version| *version != EtcdVersion::V3_4).collect();
    let forms = [
        ("old-plain", "etcd.snapshot.1795339717"),
        ("old-gzip", "etcd.snapshot.1795339736"),
        ("old-encrypted", "etcd.snapshot.1795339755"),
    ];
    for ((form, file), version) in forms.into_iter().zip(versions.iter().cycle()) {
        let mut cluster = Cluster::new("import", *version, 1)?;
        let store = cluster.data_dir(0).with_file_name("store");
        fs_err::copy(data(form).join(file), store.join(file))?;
        symlink(file, store.join("etcd.snapshot.LATEST"))?;
        cluster.start(0)?;
        let status = cluster.until(0, "it to wait", |status| is_waiting(status, "ImportRequired"))?;
        ensure!(status["advice"].to_string().contains("`e2d snapshot import`"), "{status:#}");
        let mut words = vec!["snapshot", "import"];
        let key = store.with_file_name("ca.key");
        if form == "old-encrypted" {
            let refused = cluster.refuses(0, 1, &words)?;
            ensure!(refused.contains(file) && refused.contains("--old-ca-key"), "{refused}");
            fs_err::copy(data(form).join("ca.key"), &key)?;
            fs_err::set_permissions(&key, PermissionsExt::from_mode(0o600))?;
            words.extend(["--old-ca-key", key.as_str()]);
        }
        let said = if form == "old-encrypted" {
            cluster.say(0, &words)?
        } else {
            cluster.run_fix(0, "e2d snapshot import")?
        };
        ensure!(said.contains(file) && said.contains("revision 50"), "{said}");
        cluster.serves(0)?;
        holds(&cluster, form)?;
        let refused = cluster.refuses(0, 1, &words)?;
        ensure!(refused.contains("StoreNotEmpty: ") && refused.contains("with lineage"), "{refused}");
        let lineage: Value = serde_json::from_slice(&fs_err::read(store.join("lineage"))?)?;
        ensure!(lineage["epoch"] == 1 && lineage["claim"]["kind"] == "import", "{lineage:#}");
        let answer: Value = serde_json::from_str(&cluster.etcdctl(0, &["get", "nothing", "-w", "json"])?)?;
        ensure!(answer["header"]["revision"].as_i64() > Some(1_000_000_050), "{answer}");
        cluster.passed(&calm())?;
    }
    Ok(())
}

/// S15: an `etcdctl` snapshot file is imported before the first node starts. A snapshot of the new cluster is then
/// exported in Go e2d's format, and etcd 3.4 restores it the way Go e2d would.
#[test]
fn etcdctl_snapshot_is_imported_and_exported_for_rollback() -> Result<()> {
    let mut cluster = Cluster::new("back", EtcdVersion::V3_6, 1)?;
    let folder = cluster.data_dir(0).with_file_name("store");
    let url = format!("file://{folder}/");
    let import =
        ["snapshot", "import", data("old-etcdctl/snap.db").as_str(), "--snapshot-url", &url].map(str::to_owned);
    let import: Vec<&str> = import.iter().map(String::as_str).collect();
    cluster.say(0, &import)?;
    let again = cluster.refuses(0, 1, &import)?;
    ensure!(again.contains("StoreNotEmpty: ") && again.contains("contains e2d snapshots"), "{again}");
    cluster.serve()?;
    holds(&cluster, "old-etcdctl")?;
    cluster.etcdctl(0, &["put", "later", "yes"])?;
    cluster.say(0, &["snapshot", "save"])?;

    let before = folder.with_file_name("before");
    fs_err::create_dir(&before)?;
    let said = cluster.say(0, &["snapshot", "export", "newest", "--to", &format!("file://{before}/")])?;
    ensure!(said.contains("in Go e2d's format"), "{said}");
    ensure!(cluster.stop(0)?.success());
    let etcd = Parts::locate()?.etcd(EtcdVersion::V3_4)?;
    let data_dir = before.join("data");
    let latest = before.join("etcd.snapshot.LATEST");
    let restore = ["snapshot", "restore", latest.as_str(), "--skip-hash-check", "--data-dir", data_dir.as_str()];
    let restored = Command::new(etcd.join("etcdctl")).env("ETCDCTL_API", "3").args(restore).output()?;
    ensure!(restored.status.success(), "{}", String::from_utf8_lossy(&restored.stderr));
    let clients = format!("http://{}:2379", cluster.address(0));
    let mut plain = Command::new(etcd.join("etcd"));
    plain.args([
        "--data-dir",
        data_dir.as_str(),
        "--listen-client-urls",
        &clients,
        "--advertise-client-urls",
        &clients,
    ]);
    plain.args(["--listen-peer-urls", &format!("http://{}:2380", cluster.address(0))]);
    let mut plain = Process::spawn("before", &mut plain, &before.join("log"))?;
    let later = wait_for(PATIENCE, "the program before to serve", || {
        cluster.etcdctl(0, &["get", "later", "--print-value-only"])
    })?;
    ensure!(later.trim() == "yes", "{later}");
    plain.kill()?;
    cluster.passed(&calm())
}
