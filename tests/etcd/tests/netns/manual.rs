//! Checks the output that the guides show for a cluster of three.

use crate::log_gate;
use anyhow::Result;
use e2d_testkit::{manual, wait_for};
use e2d_tests_etcd::{Cluster, Setup};
use std::time::Duration;

const MEMBER_DOWN: &str = "docs/runbooks/member-down.md";
const TIMEOUT: Duration = Duration::from_mins(1);

/// Waits until the first node prints `condition`, and what the page shows.
fn wait_for_output(cluster: &Cluster, page: &str, command: &str, condition: &str) -> Result<()> {
    wait_for(TIMEOUT, page, || {
        let printed = cluster.run_runbook(1, command, &[])?;
        anyhow::ensure!(printed.contains(condition), "{printed}");
        manual::check_output(page, command, &printed)
    })
}

#[test]
fn the_guides_show_a_healthy_cluster_a_replacement_and_a_lost_quorum() -> Result<()> {
    let mut cluster = Setup::new("manual", 3).snapshot_interval("1h").health_check_timeout("5m").build()?;
    for n in cluster.all() {
        cluster.set_flags(n, &["--name", &format!("n{n}")]);
    }
    cluster.start_all()?;
    let initial = cluster.wait_healthy("after bootstrap")?;
    wait_for_output(&cluster, "docs/e2d/production.md", "e2d status --check", "latest snapshot")?;

    cluster.destroy(3)?;
    wait_for_output(&cluster, MEMBER_DOWN, "e2d status", "degraded: MemberUnreachable")?;

    cluster.start(3)?;
    cluster.wait_one_replaced(&initial, "after one disk was lost")?;
    wait_for_output(&cluster, MEMBER_DOWN, "e2d why", "promote")?;

    cluster.power_off(2)?;
    cluster.power_off(3)?;
    wait_for_output(&cluster, "docs/troubleshooting.md", "e2d status", "Fix, only if")?;

    cluster.start(2)?;
    cluster.start(3)?;
    cluster.wait_healthy("after the machines restarted")?;
    cluster.finish(&log_gate())
}
