//! What an operator learns when backups are lost, or are about to be.

use super::{NO_DRILLS, assert_refused, back_up, empty_etcd, log_gate};
use crate::oracle::State;
use anyhow::{Result, ensure};
use e2d_tests_etcd::Setup;

#[test]
fn an_emptied_store_is_reported_with_a_higher_epoch() -> Result<()> {
    let mut cluster = Setup::new("agent_wiped", 1).plain()?;
    cluster.start_agent(1, &[NO_DRILLS])?;
    cluster.wait_healthy(1)?;

    cluster.agent(1)?.freeze()?;
    e2d_testkit::run_command(
        std::process::Command::new("find").arg(cluster.base.dir().join("store")).args(["-type", "f", "-delete"]),
    )?;
    cluster.agent(1)?.thaw()?;

    cluster.wait_for_status(1, "epoch 2", |status| status["lineage"]["epoch"] == 2)?;
    let status = cluster.wait_healthy(1)?;
    ensure!(status["advice"].to_string().contains("lost all backups up to epoch 1"), "{status}");

    let gate = log_gate()
        .allow("BackupsIncomplete", "the test empties the store")
        .allow("LineageMissing", "the test empties the store")
        .allow("cancelled a snapshot", "the store has lost the lease too");
    cluster.finish(&gate)
}

/// S23
#[test]
fn a_replica_that_was_unreachable_accepts_the_backups_of_an_emptied_store() -> Result<()> {
    let mut cluster = Setup::new("agent_wiped_offline", 1).plain()?;
    let [store, replica, offline] = ["store", "replica", "offline"].map(|name| cluster.base.dir().join(name));
    let replica_url = format!("file://{replica}/");
    let flags = ["--snapshot-replica-url", &replica_url];
    fs_err::create_dir(&replica)?;
    back_up(&mut cluster, &flags, "before")?;

    fs_err::remove_dir_all(&store)?;
    fs_err::create_dir(&store)?;
    fs_err::rename(&replica, &offline)?;
    cluster.put("key", "during")?;
    cluster.start_agent(1, &[&flags[..], &[NO_DRILLS]].concat())?;
    cluster.wait_for_backup_of("key", "during")?;
    cluster.stop_agent(1)?;

    fs_err::rename(&offline, &replica)?;
    back_up(&mut cluster, &flags, "after")?;

    for (epoch, expected) in [("1", "before"), ("latest", "after")] {
        let mut get = cluster.e2d_command(1)?;
        get.args(["keys", "get", "key", "--epoch", epoch, "--snapshot-url", &replica_url]);
        assert_eq!(e2d_testkit::run_command(&mut get)?.trim_end(), expected);
    }

    let etcd = State::of_etcd(&cluster, &cluster.endpoint(1), None)?;
    State::of_restore(&cluster)?.assert_equals(&etcd, "the restore")?;
    cluster.finish(&log_gate().allow("ReplicaFailed", "the replica's directory is missing"))
}

#[test]
fn a_snapshot_that_an_operator_finds_damaged_is_replaced() -> Result<()> {
    let mut cluster = Setup::new("agent_damaged", 1).plain()?;
    cluster.put("key", "value")?;
    cluster.start_agent(1, &[NO_DRILLS])?;
    cluster.wait_healthy(1)?;

    for file in e2d_tests_etcd::files(&cluster.base.dir().join("store/archives"))? {
        if file.extension() == Some("zst") {
            let mut bytes = fs_err::read(&file)?;
            bytes[100] ^= 1;
            fs_err::write(&file, bytes)?;
        }
    }
    assert_refused(cluster.via_agent(1, &["snapshot", "verify"]), "SnapshotDamaged")?;

    cluster.wait_for_backup_of("key", "value")?;
    let why = "the test damages the snapshot";
    cluster.finish(&log_gate().allow("BackupsIncomplete", why).allow("SnapshotDamaged", why))
}

#[test]
fn doctor_and_the_preview_of_deleting_an_epoch_reveal_an_emptied_etcd() -> Result<()> {
    let mut cluster = Setup::new("agent_preview", 1).plain()?;
    cluster.put("first", "1")?;
    cluster.put("second", "2")?;
    back_up(&mut cluster, &[], "good")?;
    empty_etcd(&mut cluster)?;
    cluster.start_agent(1, &[NO_DRILLS])?;
    cluster.wait_healthy(1)?;

    ensure!(cluster.via_agent(1, &["doctor"])?.to_string().contains("restored or emptied"));
    for text in ["epoch 1 has 2 keys", "epoch 2 has 0 keys", "restored or emptied"] {
        assert_refused(cluster.via_store(&["snapshot", "prune", "--delete-epoch=1"]), text)?;
    }
    cluster.finish(&log_gate())
}

#[test]
fn the_hint_for_a_damaged_lineage_object_keeps_the_epochs() -> Result<()> {
    let mut cluster = Setup::new("agent_junk", 1).plain()?;
    let lineage = cluster.base.dir().join("store/lineage");
    back_up(&mut cluster, &[], "first")?;
    fs_err::write(&lineage, "junk")?;

    cluster.start_agent(2, &[])?;
    cluster.agent(2)?.wait(e2d_tests_etcd::WAIT_TIMEOUT)?;
    cluster.kill_agent(2);
    ensure!(cluster.agent_log(2)?.contains("delete its object `lineage`"));
    fs_err::remove_file(cluster.base.dir().join("agent2.log"))?;

    fs_err::remove_file(&lineage)?;
    back_up(&mut cluster, &[], "second")?;
    cluster.via_store(&["keys", "get", "key", "--epoch", "1"])?;
    cluster.finish(&log_gate())
}
