//! The agent on an idle etcd, on each etcd version, and on S3.

use crate::oracle::{Oracle, State, number};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, LogGate, run_command, wait_for};
use e2d_tests_etcd::{PlainCluster, Setup, Store, WAIT_TIMEOUT, files, key_file};
use serde_json::{Value, json};
use std::time::Duration;

/// Waits for a drill that reached `revision`, and fails unless it passed.
fn wait_for_drill(cluster: &PlainCluster, agent: u8, revision: i64) -> Result<()> {
    let has_drilled = |status: &Value| status["store"]["drill"]["revision"].as_i64() >= Some(revision);
    let status = cluster.wait_for_status(agent, "a restore drill", has_drilled)?;

    ensure!(status["store"]["drill"]["fault"] == "", "{status:#}");
    Ok(())
}

/// Returns what any write to etcd would change. The raft index also reveals one that was undone.
fn fingerprint(cluster: &PlainCluster) -> Result<Value> {
    let ask = |args: [&str; 2]| -> Result<Value> {
        Ok(serde_json::from_str(&cluster.etcdctl(&[args[0], args[1], "-w", "json"])?)?)
    };
    let status = &ask(["endpoint", "status"])?[0]["Status"];
    let hash = &ask(["endpoint", "hashkv"])?[0]["HashKV"];

    Ok(json!({
        "revision": number(&status["header"]["revision"])?,
        "raft_index": number(&status["raftIndex"])?,
        "hash": number(&hash["hash"])?,
        "compact_revision": hash["compact_revision"],
        "leases": cluster.etcdctl(&["lease", "list"])?,
        "members": cluster.etcdctl(&["member", "list"])?,
    }))
}

#[test]
fn idle_etcd_is_unchanged() -> Result<()> {
    let mut cluster = Setup::new("agent_idle", 1).plain()?;
    let granted = cluster.etcdctl(&["lease", "grant", "3600"])?;
    let lease = granted.split_whitespace().nth(1).context("no lease ID")?;
    cluster.etcdctl(&["put", "leased", "1", "--lease", lease])?;
    cluster.put("key", "old")?;
    let revision = cluster.put("key", "new")?;
    let before = fingerprint(&cluster)?;

    let flags = ["--snapshot-interval=1s", "--drill-interval=3s"];
    cluster.start_agent(1, &flags)?;
    wait_for_drill(&cluster, 1, revision)?;
    cluster.start_agent(2, &flags)?;
    cluster.wait_healthy(2)?;
    cluster.via_agent(1, &["snapshot", "save"])?;
    cluster.via_agent(1, &["keys", "list"])?;

    cluster.stop_agent(1)?;
    cluster.wait_for_status(2, "agent 2 to take over", |status| status["role"] == "writer")?;
    cluster.base.sleep(Duration::from_secs(3));
    let status = cluster.wait_healthy(2)?;
    ensure!(status["lineage"]["epoch"] == 1, "the takeover began an epoch: {status:#}");
    cluster.stop_agent(2)?;

    let after = fingerprint(&cluster)?;
    ensure!(after == before, "etcd changed from {before:#} to {after:#}");
    ensure!(!cluster.member(1)?.log()?.contains("starting defragment"), "etcd was defragmented");
    cluster.finish(&LogGate::new())
}

#[test]
fn each_etcd_version_is_backed_up_and_restored() -> Result<()> {
    for version in EtcdVersion::covered()? {
        back_up_and_restore(version).with_context(|| format!("on etcd {version}"))?;
    }
    Ok(())
}

/// Uses TLS and a password, and restores with the tools of that etcd version.
fn back_up_and_restore(version: EtcdVersion) -> Result<()> {
    let mut cluster = Setup::new("agent_version", 1).version(version).with_tls().plain()?;
    cluster.enable_auth("correct-horse")?;
    cluster.put("deleted", "1")?;
    cluster.put("kept", "2")?;
    cluster.start_agent(1, &["--drill-interval=3s"])?;
    cluster.wait_healthy(1)?;

    cluster.etcdctl(&["del", "deleted"])?;
    let revision = cluster.put("added", "3")?;
    wait_for_drill(&cluster, 1, revision)?;

    cluster.stop_agent(1)?;
    cluster.put("missed", "4")?;
    cluster.start_agent(1, &["--drill-interval=0"])?;
    cluster.wait_for_backup_of("missed", "4")?;
    ensure!(cluster.wait_healthy(1)?["lineage"]["epoch"] == 1, "a restart began an epoch");

    let export = cluster.base.dir().join("export.db");
    cluster.via_store(&["snapshot", "export", "--revision", &revision.to_string(), "--to", export.as_str()])?;
    cluster.restore_members(&export, None)?;
    let restored = cluster.etcdctl(&["get", "", "--prefix"])?;
    ensure!(restored == "added\n3\nkept\n2\n", "the restored etcd has {restored:?}");

    cluster.put("missed", "5")?;
    cluster.wait_for_backup_of("missed", "5")?;
    ensure!(cluster.wait_healthy(1)?["lineage"]["epoch"] == 2, "the restore did not begin exactly one epoch");
    ensure!(!cluster.agent_log(1)?.contains("correct-horse"), "the password was logged");

    let gate = LogGate::new()
        .allow("ContinuityLost", "etcd is restored")
        .allow("SourceUnreachable", "etcd is down during the restore");
    cluster.finish(&gate)
}

/// Waits for the first pack. The deadline applies to each batch of deltas, so it does not depend on a fast machine.
fn wait_for_pack(segments: &Utf8Path) -> Result<()> {
    const DELTAS_PER_PACK: usize = 256;
    const BATCH: usize = 32;

    for wanted in (BATCH..=DELTAS_PER_PACK).step_by(BATCH) {
        wait_for(WAIT_TIMEOUT, &format!("{wanted} deltas"), || {
            let found = files(segments)?.len();
            ensure!(found >= wanted, "{found} deltas");
            Ok(())
        })?;
    }

    wait_for(WAIT_TIMEOUT, "a pack and its index", || {
        let packs = files(&segments.join("packs"))?;
        ensure!(packs.len() >= 2, "{packs:?}");
        Ok(())
    })
}

#[test]
fn s3_backups_are_encrypted_packed_drilled_and_replicated() -> Result<()> {
    let mut cluster = Setup::new("agent_s3", 1).store(Store::Bucket).plain()?;
    let dir = cluster.base.dir().to_owned();
    fs_err::create_dir(dir.join("replica"))?;
    let replica_key = key_file(&dir.join("replica.key"), 2)?;
    let flags = [
        "--delta-interval=100ms",
        "--drill-interval=10s",
        "--snapshot-replica-url=s3://replica/",
        "--snapshot-replica-interval=2s",
        &format!("--snapshot-replica-key-file={replica_key}"),
    ];
    cluster.start_agent(1, &flags)?;
    cluster.wait_healthy(1)?;

    cluster.base.start_writing()?;
    wait_for_pack(&dir.join("store/segments"))?;
    cluster.base.wait_hashes_match()?;
    wait_for_drill(&cluster, 1, cluster.revision()?)?;

    cluster.put("last", "write")?;
    cluster.stop_agent(1)?;
    let expected = State::of_etcd(&cluster, &cluster.endpoint(1), None)?;
    State::of_restore(&cluster)?.assert_equals(&expected, "the restored etcd")?;

    for prefix in ["store/archives", "store/segments", "replica/archives", "replica/segments"] {
        let objects = files(&dir.join(prefix))?;
        let has_extension = |extension| objects.iter().any(|object| object.extension() == Some(extension));
        ensure!(has_extension("enc") && !has_extension("zst"), "{prefix} is not encrypted: {objects:?}");
    }

    fs_err::remove_dir_all(dir.join("store"))?;
    let read_replica = |key: &str| {
        let mut list = cluster.e2d_command(1)?;
        list.args(["keys", "list", "--values", "--output=json"]);
        list.args(["--snapshot-url=s3://replica/", "--snapshot-key-file", key]);
        State::parse(&serde_json::from_str(&run_command(&mut list)?)?)
    };
    read_replica(&replica_key)?.assert_equals(&expected, "the replica")?;
    ensure!(read_replica(dir.join("backup.key").as_str()).is_err(), "the primary store's key opens the replica");
    cluster.finish(&LogGate::new())
}

/// Shows that the seeded test can fail.
#[test]
fn oracle_rejects_the_backups_of_another_history() -> Result<()> {
    let mut cluster = Setup::new("agent_oracle", 1).plain()?;
    let mut oracle = Oracle::default();
    cluster.put("key", "recorded")?;
    oracle.record(&cluster)?;

    cluster.destroy_members()?;
    cluster.start_members(&[])?;
    cluster.put("key", "not recorded")?;
    cluster.start_agent(1, &["--drill-interval=0"])?;
    cluster.wait_healthy(1)?;
    ensure!(oracle.check_store(&cluster).is_err(), "the oracle accepted a state that it never saw");

    oracle.branch(&cluster, 0)?;
    ensure!(oracle.check_store(&cluster)? == 1, "the oracle did not check exactly one state");
    cluster.finish(&LogGate::new())
}
