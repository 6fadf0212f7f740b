//! The agent's failover, and a restore of etcd under it.

use crate::continuity::outages;
use crate::oracle::State;
use anyhow::{Result, ensure};
use e2d_testkit::LogGate;
use e2d_tests_etcd::Setup;

const NO_DRILLS: &[&str] = &["--drill-interval=0"];

/// S29
#[test]
fn a_standby_continues_the_epoch_of_a_killed_writer() -> Result<()> {
    let mut cluster = Setup::new("agent_failover", 1).plain()?;
    cluster.start_agent(1, NO_DRILLS)?;
    cluster.wait_healthy(1)?;
    cluster.start_agent(2, NO_DRILLS)?;
    let standby = cluster.wait_healthy(2)?;
    ensure!(standby["role"] == "standby", "{standby}");
    let decisions = cluster.via_agent(2, &["why"])?;
    ensure!(decisions[0]["decision"] == "connect", "{decisions}");

    cluster.put("before", "1")?;
    cluster.wait_for_backup_of("before", "1")?;
    cluster.kill_agent(1);
    cluster.put("between", "2")?;
    cluster.wait_for_backup_of("between", "2")?;

    let writer = cluster.wait_healthy(2)?;
    ensure!(writer["role"] == "writer", "{writer}");
    ensure!(writer["lineage"]["epoch"] == 1, "the failover started an epoch: {writer}");

    let etcd = State::of_etcd(&cluster, &cluster.endpoint(1), None)?;
    State::of_restore(&cluster)?.assert_equals(&etcd, "the restore")?;
    cluster.finish(&LogGate::new())
}

/// S32: the agent has followed the discarded revisions, and must not state their checksums for the new ones.
#[test]
fn deltas_after_a_restore_of_etcd_to_a_followed_revision_can_be_restored() -> Result<()> {
    let mut cluster = Setup::new("agent_followed", 1).plain()?;
    cluster.put("key", "old")?;
    let snapshot = cluster.save_snapshot("old.db")?;
    cluster.start_agent(1, NO_DRILLS)?;
    cluster.wait_healthy(1)?;
    cluster.put("key", "discarded")?;
    cluster.wait_for_backup_of("key", "discarded")?;

    cluster.restore_members(&snapshot, None)?;
    cluster.wait_for_backup_of("key", "old")?;
    cluster.put("key", "new")?;
    cluster.wait_for_backup_of("key", "new")?;

    let after = State::of_etcd(&cluster, &cluster.endpoint(1), None)?;
    State::of_restore(&cluster)?.assert_equals(&after, "the restore")?;
    cluster.finish(&outages().allow("ContinuityLost", "etcd was restored"))
}

/// S28
#[test]
fn a_restore_of_etcd_starts_an_epoch_and_keeps_the_earlier_one() -> Result<()> {
    let mut cluster = Setup::new("agent_restored", 1).plain()?;
    cluster.put("key", "old")?;
    let snapshot = cluster.save_snapshot("old.db")?;
    cluster.start_agent(1, NO_DRILLS)?;
    cluster.put("key", "discarded")?;
    cluster.wait_for_backup_of("key", "discarded")?;
    let before = State::of_etcd(&cluster, &cluster.endpoint(1), None)?;

    // The restored etcd has the same IDs, and this write has the revision of the discarded one.
    cluster.restore_members(&snapshot, None)?;
    cluster.put("key", "new")?;
    cluster.wait_for_backup_of("key", "new")?;
    let after = State::of_etcd(&cluster, &cluster.endpoint(1), None)?;

    let status = cluster.wait_healthy(1)?;
    ensure!(status["lineage"]["epoch"] == 2, "{status}");
    State::of_backup(&cluster, &["--epoch", "1"])?.assert_equals(&before, "epoch 1")?;
    State::of_restore(&cluster)?.assert_equals(&after, "the restore")?;
    cluster.finish(&outages().allow("ContinuityLost", "etcd was restored"))
}
