//! Clusters and agents on Azure, GCS and the S3 servers that users run.

use crate::log_gate;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{LogGate, ServerKind};
use e2d_tests_etcd::{Cluster, Setup, Store};
use std::sync::atomic::Ordering::Relaxed;

const NO_DRILLS: &str = "--drill-interval=0";
/// Makes a snapshot of several parts and ranges.
const BULK_MEGABYTES: u32 = 20;

fn setup(name: &str, size: u8, kind: ServerKind) -> Setup {
    Setup::new(name, size).store(Store::Server(kind)).snapshot_interval("10s")
}

/// S1 S3 S7: no write that the backups had is lost.
fn lose_every_disk(mut cluster: Cluster) -> Result<()> {
    cluster.start_all()?;
    let initial = cluster.wait_healthy("after bootstrap")?;
    cluster.write_noise(BULK_MEGABYTES)?;

    let (_, with_bulk) = cluster.header()?;
    wait_for_store(&cluster, "newest_revision", with_bulk)?;
    cluster.wait_serving("after the snapshot")?;
    let (old_id, backed_up) = cluster.header()?;
    wait_for_store(&cluster, "reaches_revision", backed_up)?;

    cluster.destroy_all()?;
    cluster.allow_loss_above(backed_up);
    cluster.start_all()?;
    cluster.wait_all_replaced(&initial, "after every disk was lost")?;

    ensure!(cluster.header()?.0 != old_id, "the new epoch kept the old cluster ID");
    cluster.assert_no_loss("although they were backed up")?;
    cluster.finish(&log_gate())
}

fn wait_for_store(cluster: &Cluster, field: &str, revision: i64) -> Result<()> {
    let what = format!("{field} to reach {revision}");
    let leader = cluster.leader()?;

    cluster.wait_status(leader, &what, |status| status["store"][field].as_i64() >= Some(revision)).map(drop)
}

fn fail_over(kind: ServerKind) -> Result<()> {
    let mut cluster = setup("server_failover", 1, kind).plain()?;
    if kind == ServerKind::FakeGcs {
        cluster.base.limit_store_writes()?;
    }
    cluster.put("before", "1")?;
    for agent in [1, 2] {
        cluster.start_agent(agent, &[NO_DRILLS])?;
        cluster.wait_healthy(agent)?;
    }

    cluster.kill_agent(1);
    cluster.put("between", "1")?;
    let status = cluster.wait_for_status(2, "the failover", |status| {
        status["role"] == "writer" && status["store"]["lag_revisions"] == 0
    })?;

    ensure!(status["lineage"]["epoch"] == 1, "the failover started an epoch: {status}");
    cluster.check_backup_of("before", "1")?;
    cluster.wait_for_backup_of("between", "1")?;
    cluster.via_agent(2, &["doctor", "--snapshot-key-file", &cluster.store_flags()[3]]).context("doctor")?;
    cluster.finish(&LogGate::new())
}

fn restore_and_fail_over(kind: ServerKind) -> Result<()> {
    lose_every_disk(setup("server_restore", 3, kind).build()?)?;
    fail_over(kind)
}

#[test]
fn nodes_restore_and_agents_fail_over_on_azurite() -> Result<()> {
    restore_and_fail_over(ServerKind::Azurite)
}

#[test]
fn nodes_restore_and_agents_fail_over_on_fake_gcs_with_one_write_a_second() -> Result<()> {
    let mut cluster = setup("server_restore", 3, ServerKind::FakeGcs).build()?;
    let throttled = cluster.limit_store_writes()?;

    lose_every_disk(cluster)?;
    ensure!(throttled.load(Relaxed) > 0, "the limit was never reached");

    fail_over(ServerKind::FakeGcs)
}

#[test]
fn nodes_restore_and_agents_fail_over_on_minio() -> Result<()> {
    restore_and_fail_over(ServerKind::Minio)
}

#[test]
fn nodes_restore_and_agents_fail_over_on_seaweedfs() -> Result<()> {
    restore_and_fail_over(ServerKind::SeaweedFs)
}

#[test]
fn nodes_restore_and_agents_fail_over_on_ceph() -> Result<()> {
    restore_and_fail_over(ServerKind::Ceph)
}

/// `SeaweedFS` leaves out a directory whose name is the one that a listing starts after.
#[test]
fn no_epoch_is_reused_on_seaweedfs() -> Result<()> {
    let mut cluster = setup("server_epochs", 1, ServerKind::SeaweedFs).plain()?;
    cluster.put("key", "0")?;
    let snapshot = cluster.save_snapshot("early.db")?;
    cluster.start_agent(1, &[NO_DRILLS])?;

    for epoch in 1..=3 {
        cluster.put("key", &epoch.to_string())?;
        cluster.wait_for_backup_of("key", &epoch.to_string())?;
        cluster.wait_for_status(1, &format!("epoch {epoch}"), |status| status["lineage"]["epoch"] == epoch)?;

        cluster.kill_agent(1);
        cluster.restore_members(&snapshot, None)?;
        cluster.start_agent(1, &[NO_DRILLS])?;
    }

    cluster.kill_agent(1);
    cluster.finish(&LogGate::new().allow("ContinuityLost", "the test restores etcd"))
}
