//! The scenario that runs in every CI job.

use crate::wait_terminated_by_hook;
use anyhow::Result;
use e2d_tests_cloud::{Cluster, GROUP};

/// The power is cut as soon as each hook completes.
#[test]
fn scale_to_zero_and_back_loses_nothing() -> Result<()> {
    let mut cluster = Cluster::new("scale-to-zero")?;
    cluster.cloud.configure(|conditions| conditions.skip_os_shutdown = true);
    let old = cluster.bootstrap()?;
    cluster.check_epoch(1)?;
    cluster.cloud.set_capacity(GROUP, 0)?;
    wait_terminated_by_hook(&cluster, &old)?;
    cluster.cloud.set_capacity(GROUP, 3)?;
    cluster.check_nothing_lost()?;
    cluster.check_epoch(2)?;
    cluster.finish()
}
