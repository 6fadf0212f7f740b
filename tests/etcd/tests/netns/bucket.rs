//! A backup store on a real S3 server.

use crate::{form_heal_and_restore, log_gate};
use anyhow::{Result, ensure};
use e2d_tests_etcd::{Setup, Store};

/// S1 S3 S7 S9 S15 S16: the bootstrap, power loss and restore scenario, with S3 instead of a directory as the store.
#[test]
fn three_nodes_with_s3_form_heal_and_restore() -> Result<()> {
    form_heal_and_restore(Setup::new("bucket", 3).store(Store::Bucket))
}

/// S2 S17 S21: machines with intact disks start and serve while S3 is down. If every disk is lost too, no empty cluster
/// starts: the nodes report what they wait for, and restore automatically when S3 returns.
#[test]
fn s3_outage_blocks_a_restore_but_not_a_restart() -> Result<()> {
    let (mut cluster, initial) = Setup::new("s3_outage", 3).store(Store::Bucket).bootstrap()?;
    cluster.wait_for_snapshot()?;
    cluster.kill_s3()?;
    cluster.power_off_all()?;
    cluster.start_all()?;
    cluster.wait_same_members(&initial, "without S3")?;
    cluster.destroy_all_allowing_loss()?;
    cluster.start_all()?;
    cluster.all().try_for_each(|n| cluster.wait_for_reason(n, "StoreUnreachable"))?;
    ensure!(cluster.write().is_err(), "the cluster accepted a write");
    cluster.restart_s3()?;
    cluster.wait_all_replaced(&initial, "when S3 is back")?;
    cluster.assert_no_loss("although they were backed up")?;
    cluster.finish(&log_gate())
}
