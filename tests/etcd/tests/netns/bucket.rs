//! A backup store on a real S3 server.

use crate::{form_heal_and_come_back, gate};
use anyhow::{Result, ensure};
use e2d_tests_etcd::{Setup, Store};

/// S1 S3 S7 S9 S15 S16: the bootstrap, power loss and restore scenario, with S3 instead of a directory as the store.
#[test]
fn three_nodes_with_s3_form_heal_and_restore() -> Result<()> {
    form_heal_and_come_back(Setup::new("bucket", 3).store(Store::Bucket))
}

/// S2 S17 S21: machines with intact disks start and serve while S3 is down. If every disk is lost too, no empty cluster
/// starts: the nodes report what they wait for, and restore automatically when S3 returns.
#[test]
fn s3_outage_blocks_a_restore_but_not_a_restart() -> Result<()> {
    let mut cluster = Setup::new("bucket_away", 3).store(Store::Bucket).build()?;
    cluster.start_all()?;
    let born = cluster.is_whole("at birth")?;
    cluster.archived()?;
    cluster.bucket_goes()?;
    for n in cluster.all() {
        cluster.power_off(n)?;
    }
    cluster.start_all()?;
    ensure!(cluster.is_whole("without S3")? == born, "somebody was replaced");
    for n in cluster.all() {
        cluster.power_off(n)?;
        cluster.wipe(n)?;
    }
    let (_, archived) = cluster.newest_archive()?;
    cluster.forgive_above(archived);
    cluster.start_all()?;
    cluster.all().try_for_each(|n| cluster.waits(n, "StoreUnreachable"))?;
    ensure!(cluster.write().is_err(), "somebody serves");
    cluster.bucket_returns()?;
    cluster.is_whole_without(&born, "when S3 is back")?;
    cluster.lost_nothing("that was archived")?;
    cluster.passed(&gate())
}
