//! Backups on a node whose clock was wrong for a while.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, wait_until};
use jiff::Timestamp;
use serde_json::Value;
use std::time::Duration;

const HOUR: i64 = 3600;

fn put(cluster: &Cluster, value: &str, revision: i64) -> Result<()> {
    cluster.etcdctl(0, &["put", "state", value])?;
    cluster.wait_backed_up(0, revision)
}

/// Returns a time that is after the last delta and before the next, whose timestamps are rounded up to a second.
fn between_writes() -> String {
    std::thread::sleep(Duration::from_millis(1100));
    Timestamp::now().to_string()
}

#[test]
fn restore_at_a_time_is_correct_or_refused_after_a_clock_step() -> Result<()> {
    let mut cluster = Cluster::new("clock-restore", EtcdVersion::V3_6, 1)?;
    let clock = cluster.clock()?;
    cluster.start_all()?;
    cluster.wait_backed_up(0, 1)?;
    put(&cluster, "first", 2)?;
    cluster.stop(0)?;
    clock.set(2 * HOUR)?;
    cluster.start_all()?;
    put(&cluster, "ahead", 3)?;
    let during = between_writes();
    let copy = cluster.path("copy");
    let refusal = |cluster: &Cluster| -> Result<()> {
        let error = cluster.run_err(0, 1, &["restore", "--at", &during, "--into", copy.as_str(), "--yes"])?;
        for part in ["RestoreTimeAmbiguous", "set back by at least 1 h 59 min", "from 2 to 3"] {
            ensure!(error.contains(part) && !copy.exists(), "{error}");
        }
        Ok(())
    };
    refusal(&cluster)?;

    clock.set(0)?;
    put(&cluster, "good", 4)?;
    let after = between_writes();
    put(&cluster, "spoilt", 5)?;
    refusal(&cluster)?;
    cluster.run_ok(0, &["restore", "--at", &after, "--cluster", "--yes"])?;
    cluster.wait_serving(0)?;
    assert_eq!(cluster.value(0, "state")?, "good");
    cluster.finish(&base_log_gate().allow("quarantined etcd data", "a restore quarantines the data"))
}

mod slow {
    use super::*;

    /// S14
    #[test]
    fn forward_clock_jump_expires_no_backup() -> Result<()> {
        let mut cluster = Cluster::new("clock-retention", EtcdVersion::V3_6, 1)?;
        let clock = cluster.clock()?;
        cluster.serve_with(&["--snapshot-interval", "1s"])?;
        for revision in 2..=6 {
            cluster.etcdctl(0, &["put", "state", "any"])?;
            cluster.wait_status(0, "a snapshot", |status| status["store"]["newest_revision"] == revision)?;
        }
        let snapshots =
            || -> Result<Value> { Ok(serde_json::from_str(&cluster.run_ok(0, &["snapshot", "list", "-o", "json"])?)?) };
        let before = snapshots()?;
        clock.set(2 * 365 * 24 * HOUR)?;
        ensure!(
            cluster.sh(0, "e2d snapshot prune --dry-run")?.contains("would delete  archives/"),
            "they look expired"
        );
        let runs = || Ok::<_, anyhow::Error>(cluster.log(0)?.matches(r#""decision":"prune""#).count());
        // The second run starts after the first has finished.
        let wanted = runs()? + 2;
        wait_until(WAIT_TIMEOUT, "pruning", || Ok(runs()? >= wanted))?;
        assert_eq!(snapshots()?, before);
        cluster.finish(&base_log_gate())
    }
}
