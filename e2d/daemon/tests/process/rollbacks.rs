//! S15, S25: a disk that is rolled back to after the last snapshot reuses revisions that the deltas have for other writes.

use crate::fixture::{Cluster, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use e2d_backup::snapshot::SnapshotName;
use e2d_core::base::id::Epoch;
use e2d_testkit::{EtcdVersion, LogGate, copy};
use serde_json::Value;

fn log_gate() -> LogGate {
    let why = "the disk was rolled back";
    base_log_gate()
        .allow("BackupsAhead", why)
        .allow("DeltaChainBroken", why)
        .allow("quarantined etcd data", "a restore quarantines the old data")
}

fn put(cluster: &Cluster, value: &str) -> Result<()> {
    cluster.etcdctl(0, &["put", "k", value]).map(drop)
}

/// Returns a node that serves at revision 2, while its deltas reach revision 5.
fn rolled_back(name: &str) -> Result<Cluster> {
    let mut cluster = Cluster::new(name, EtcdVersion::V3_6, 1)?;
    cluster.start_all()?;
    cluster.wait_first_snapshot(0)?;
    put(&cluster, "both")?;
    ensure!(cluster.stop(0)?.success());

    let (disk, image) = (cluster.data_dir(0), cluster.path("image"));
    copy(&disk, &image)?;
    cluster.start_all()?;
    for _ in 0..3 {
        put(&cluster, "earlier")?;
    }
    ensure!(cluster.stop(0)?.success());

    fs_err::remove_dir_all(&disk)?;
    fs_err::rename(&image, &disk)?;

    // A later snapshot from this disk would reveal the rollback, and keep etcd from starting.
    let snapshots = disk.with_file_name("store").join(SnapshotName::epoch_prefix(Epoch(1)));
    for entry in snapshots.read_dir_utf8()? {
        let entry = entry?;
        if !entry.file_name().starts_with("00000000000000000001-") {
            fs_err::remove_file(entry.path())?;
        }
    }

    cluster.start_all()?;
    cluster.wait_status(0, "the snapshot taken at startup", |status| status["store"]["newest_revision"] == 2)?;
    cluster.wait_health(0, "degraded: BackupsAhead")?;
    Ok(cluster)
}

#[test]
fn rolled_back_disk_starts_a_new_delta_chain() -> Result<()> {
    let cluster = rolled_back("rolled-back")?;
    assert_eq!(cluster.status(0)?["store"]["lag_revisions"], Value::Null);

    for _ in 0..4 {
        put(&cluster, "later")?;
    }
    cluster.wait_status(0, "a new snapshot", |status| status["store"]["newest_revision"] == 6)?;

    put(&cluster, "last")?;
    cluster.wait_status(0, "deltas to resume", |status| status["store"]["reaches_revision"] == 7)?;
    cluster.wait_health(0, "healthy")?;
    cluster.finish(&log_gate())
}

#[test]
fn restoring_a_new_snapshot_keeps_the_writes_since_the_rollback() -> Result<()> {
    let cluster = rolled_back("rollback-kept")?;
    put(&cluster, "later")?;

    let saved: Value = serde_json::from_str(&cluster.run_ok(0, &["snapshot", "save", "-o", "json"])?)?;
    let id = saved["id"].as_str().context("the snapshot has no ID")?;
    cluster.run_ok(0, &["restore", id, "--cluster", "--yes"])?;

    cluster.wait_health(0, "healthy")?;
    assert_eq!(cluster.value(0, "k")?, "later");
    cluster.finish(&log_gate())
}
