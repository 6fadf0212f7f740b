//! What the agent backs up when nothing fails.

mod slow;

use anyhow::Result;
use e2d_testkit::LogGate;
use e2d_tests_etcd::Setup;

#[test]
fn agent_takes_a_snapshot_and_backs_up_the_last_write_when_it_stops() -> Result<()> {
    let mut cluster = Setup::new("agent_smoke", 1).plain()?;
    cluster.put("in-snapshot", "1")?;
    cluster.start_agent(1, &["--drill-interval=0", "--delta-interval=1h"])?;
    cluster.wait_healthy(1)?;

    cluster.put("in-delta", "2")?;
    cluster.stop_agent(1)?;

    cluster.check_backup_of("in-snapshot", "1")?;
    cluster.check_backup_of("in-delta", "2")?;
    cluster.finish(&LogGate::new())
}
