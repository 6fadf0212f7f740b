//! Saves a snapshot, restores it, and serves it with a standalone etcd.

use crate::machine::{Machine, WAIT_TIMEOUT, log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, wait_for};
use serde_json::Value;

/// S15: the snapshot is stored and verified by the time the command exits.
#[test]
fn snapshot_save_stores_a_verified_snapshot() -> Result<()> {
    let machine = Machine::new("save", EtcdVersion::DEFAULT)?;
    let down = machine.cli(&["snapshot", "save"])?;
    ensure!(down.code == 75 && down.stdout.is_empty(), "{down:#?}");
    let node = machine.serve(&[])?;
    machine.etcdctl(&[], "put a b")?;
    let saved = machine.json(&["snapshot", "save"])?;
    let id = saved["id"].as_str().unwrap_or_default();
    let shown = machine.json(&["snapshot", "show", &id[..12]])?;
    ensure!(shown["state"] == "verified" && shown["check"]["keys"] == 1, "{shown:#}");
    ensure!(machine.cli_ok(&["snapshot", "save"])?.contains("saved and verified: 1 keys at revision 2"));
    Machine::stop(node)?;
    machine.passed(&log_gate())
}

/// S7 S9 S15: a plain etcd of the same version serves a restored snapshot. Its revision is above any that clients have
/// seen, and all earlier revisions are compacted.
#[test]
fn plain_etcd_serves_a_restored_snapshot() -> Result<()> {
    for version in EtcdVersion::covered()? {
        let machine = Machine::new("restore", version)?;
        // etcd 3.4 has no etcdutl, so it uses that of a newer version.
        let newer = machine.dir().join("bin");
        fs_err::create_dir(&newer)?;
        let parts = e2d_testkit::Parts::locate()?;
        let etcdutl = parts.etcd(EtcdVersion::DEFAULT)?.join("etcdutl");
        for (from, name) in [
            (machine.etcd.join("etcd"), "etcd"),
            (machine.etcd.join("etcdctl"), "etcdctl"),
            (if version == EtcdVersion::V3_4 { etcdutl } else { machine.etcd.join("etcdutl") }, "etcdutl"),
        ] {
            std::os::unix::fs::symlink(from, newer.join(name))?;
        }
        let node = machine.serve(&["--snapshot-interval", "1s"])?;
        for n in 0..20 {
            machine.etcdctl(&[], &format!("put key-{n} value-{n}"))?;
        }
        let before: Value = serde_json::from_str(&machine.etcdctl(&[], "get key-19 -w json")?)?;
        let revision = before["header"]["revision"].as_i64().unwrap_or_default();
        let taken = wait_for(WAIT_TIMEOUT, "a snapshot with every write", || -> Result<Value> {
            let listed = machine.json(&["snapshot", "list"])?;
            let rows = listed.as_array().cloned().unwrap_or_default();
            let complete = rows.into_iter().find(|row| row["check"]["revision"].as_i64() == Some(revision));
            complete.ok_or_else(|| anyhow::anyhow!("{listed}"))
        })?;
        let into = machine.dir().join("restored");
        let id = taken["id"].as_str().unwrap_or_default();
        let restore = ["restore", &id[..12], "--into", into.as_str(), "--etcd-bin-dir", newer.as_str()];
        let shown = machine.json(&[&restore[..], &["--dry-run"]].concat())?;
        ensure!(shown["lost"].to_string().contains("the running cluster is at revision"), "{shown}");
        machine.json(&[&restore[..], &["--yes"]].concat())?;
        Machine::stop(node)?;

        let mut etcd = machine.command(machine.etcd.join("etcd"));
        let mut plain = machine.scratch.spawn("plain-etcd.out", etcd.args(["--data-dir", into.as_str()]))?;
        let get = |arguments: &str| machine.etcdctl(&[], arguments);
        let found = wait_for(WAIT_TIMEOUT, "the plain etcd to serve", || get("get key-19 -w json"))?;
        let found: Value = serde_json::from_str(&found)?;
        ensure!(found["kvs"] == before["kvs"], "{found}");
        ensure!(found["header"]["cluster_id"] != before["header"]["cluster_id"], "the cluster ID is unchanged");
        let after = found["header"]["revision"].as_i64().unwrap_or_default();
        ensure!(after == revision + 1_000_000_000, "{after} after {revision}");
        let old = get(&format!("get key-19 --rev={revision}")).err().map(|error| error.to_string());
        ensure!(old.is_some_and(|error| error.contains("compacted")), "the earlier revisions are not compacted");
        ensure!(get("get key- --prefix --keys-only")?.matches("key-").count() == 20);
        machine.etcdctl(&[], "put written 1")?;
        plain.stop(WAIT_TIMEOUT)?;
        machine.passed(&log_gate())?;
    }
    Ok(())
}
