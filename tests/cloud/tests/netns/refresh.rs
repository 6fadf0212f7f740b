//! Instance refresh. An unchanged epoch shows that the cluster never had to recover from quorum loss.

use crate::wait_terminated_by_hook;
use anyhow::Result;
use e2d_tests_cloud::{Cluster, GROUP};

fn refreshed(name: &str, min_healthy: u8, max_healthy: u8) -> Result<Cluster> {
    let mut cluster = Cluster::new(name)?;
    cluster.cloud.configure(|conditions| conditions.skip_os_shutdown = true);
    let old = cluster.bootstrap()?;
    cluster.cloud.refresh(GROUP, min_healthy, max_healthy)?;
    wait_terminated_by_hook(&cluster, &old)?;
    cluster.check_nothing_lost()?;
    Ok(cluster)
}

#[test]
fn terminate_first_keeps_quorum() -> Result<()> {
    let cluster = refreshed("terminate-first", 66, 100)?;
    cluster.check_epoch(1)?;
    cluster.finish()
}

#[test]
fn launch_first_keeps_quorum() -> Result<()> {
    let cluster = refreshed("launch-first", 100, 110)?;
    cluster.check_epoch(1)?;
    cluster.finish()
}

#[test]
fn launching_all_at_once_keeps_quorum() -> Result<()> {
    let cluster = refreshed("launch-all", 100, 200)?;
    cluster.check_epoch(1)?;
    cluster.finish()
}

/// No spare exists when the members are told to leave, so the cluster may have to be restored.
#[test]
fn terminating_all_at_once_loses_nothing() -> Result<()> {
    refreshed("terminate-all", 0, 100)?.allow_recovery().finish()
}
