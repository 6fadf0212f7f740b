//! What an operator learns when backups are lost, or are about to be.

use super::{NO_DRILLS, log_gate};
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
    cluster.finish(&log_gate().allow("BackupsIncomplete", "the test empties the store"))
}
