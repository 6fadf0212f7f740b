//! Defragmentation and NOSPACE recovery in a running cluster.

use crate::log_gate;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{EtcdVersion, wait_for};
use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT};
use std::time::Duration;

/// S21: history fills the quota, so etcd raises NOSPACE and rejects writes. e2d recovers without an operator: no
/// acknowledged write is lost, writes resume, and no alarm remains.
#[test]
fn nospace_alarm_is_cleared_automatically() -> Result<()> {
    recover_from_nospace(EtcdVersion::V3_6)
}

/// NOSPACE recovery also works on the oldest supported etcd.
#[test]
fn nospace_alarm_is_cleared_on_etcd_3_4() -> Result<()> {
    recover_from_nospace(EtcdVersion::V3_4)
}

fn recover_from_nospace(version: EtcdVersion) -> Result<()> {
    const OUT_OF_SPACE: &str = "NoSpaceAlarm";
    let mut cluster = Setup::new("out_of_space", 3).version(version).snapshot_interval("1h").build()?;
    cluster.set_all_flags(&["--etcd-quota-bytes", "16MiB"]);
    cluster.start_all()?;
    let members = cluster.wait_healthy("after bootstrap")?;
    cluster.start_writing()?;
    // Each write is retried until it succeeds, and the value that it overwrites remains as history.
    for _ in 0..20 {
        cluster.write_bulk(2)?;
    }
    let logged = |n: u8, text: &str| cluster.log(n).is_ok_and(|log| log.contains(text));
    ensure!(cluster.all().any(|n| logged(n, OUT_OF_SPACE)), "the quota was never exceeded");
    ensure!(cluster.all().any(|n| logged(n, "NOSPACE alarm cleared")), "no node logged that the alarm was cleared");
    cluster.wait_serving("after the NOSPACE alarm")?;
    wait_for(WAIT_TIMEOUT, "all alarms to be disarmed", || -> Result<()> {
        let alarms = cluster.etcdctl(&["alarm", "list"])?;
        ensure!(alarms.trim().is_empty(), "{alarms}");
        Ok(())
    })?;
    cluster.wait_same_members(&members, "at the end of the test")?;
    assert_one_at_a_time(&cluster)?;
    cluster.assert_no_loss("during the NOSPACE alarm")?;
    cluster.wait_hashes_match()?;
    cluster.finish(&log_gate().allow(OUT_OF_SPACE, "the test provokes this error"))
}

/// S4 S5: members whose databases are mostly free space are defragmented one at a time, and none while a member is
/// down. The leader transfers leadership before its turn.
#[test]
fn members_are_defragmented_one_at_a_time() -> Result<()> {
    defragment_after_compaction(EtcdVersion::V3_6)
}

/// Defragmentation also works on the oldest supported etcd, without TLS.
#[test]
fn members_are_defragmented_one_at_a_time_on_etcd_3_4() -> Result<()> {
    defragment_after_compaction(EtcdVersion::V3_4)
}

fn defragment_after_compaction(version: EtcdVersion) -> Result<()> {
    let setup = Setup::new("fragmented", 3).version(version).snapshot_interval("1h").health_check_timeout("5m");
    // Use TLS in one variant, because e2d reaches the other members through their client URLs.
    let mut cluster = if version == EtcdVersion::V3_6 { setup.with_tls() } else { setup }.build()?;
    cluster.set_all_flags(&["--etcd-defrag", "8MiB"]);
    cluster.start_all()?;
    let members = cluster.wait_healthy("after bootstrap")?;
    cluster.write_bulk(20)?;
    let leader = cluster.leader()?;
    let down = cluster.all().find(|n| *n != leader).context("no follower")?;
    cluster.power_off(down)?;
    cluster.etcdctl(&["del", "bulk/", "--prefix"])?;
    let (_, revision) = cluster.header()?;
    cluster.etcdctl(&["compact", "--physical", &revision.to_string(), "--command-timeout", "30s"])?;
    // Wait longer than the cluster must be stable before a defragmentation starts.
    cluster.sleep(Duration::from_secs(25));
    let early = cluster.defragmentations()?;
    ensure!(early.is_empty(), "defragmentations {early:?} ran while n{down} was down");

    cluster.start(down)?;
    wait_for(WAIT_TIMEOUT, "all members to be defragmented", || -> Result<()> {
        // etcd notices the space that a compaction freed only at the next write.
        cluster.write()?;
        let done = cluster.defragmentations()?;
        ensure!(done.len() >= 3, "{done:?}");
        Ok(())
    })?;
    let done = assert_one_at_a_time(&cluster)?;
    // Check every node, because on a busy host the leader may have changed.
    let transferred = |n: u8| cluster.log(n).is_ok_and(|log| log.contains("\"leadership transferred\""));
    ensure!(cluster.all().any(transferred), "no leader transferred leadership before its defragmentation: {done:?}");
    cluster.wait_same_members(&members, "at the end of the test")?;
    cluster.assert_no_loss("during defragmentation")?;
    cluster.wait_hashes_match()?;
    cluster.finish(&log_gate())
}

/// Checks in the etcd logs that no two defragmentations overlapped, and returns their machines in order.
fn assert_one_at_a_time(cluster: &Cluster) -> Result<Vec<u8>> {
    let runs = cluster.defragmentations()?;
    for pair in runs.windows(2) {
        ensure!(pair[0].1 <= pair[1].0, "two defragmentations overlapped: {pair:?}");
    }
    Ok(runs.into_iter().map(|(_, _, n)| n).collect())
}
