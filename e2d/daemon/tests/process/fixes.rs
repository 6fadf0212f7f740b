//! Conditions that need an operator are resolved by the command that `e2d status` prints.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, LogGate, copy, is_waiting, wait_for, write_executable};

fn log_gate() -> LogGate {
    base_log_gate()
        .allow("action failed", "etcd fails on damaged data")
        .allow("degraded", "the crash loop is reported")
        .allow("DataCorrupt", "the damage is reported")
        .allow("quarantined etcd data", "a recovery quarantines the old data")
}

fn value() -> String {
    "v".repeat(50_000)
}

/// Starts a cluster with one key.
fn cluster(name: &str, size: usize) -> Result<Cluster> {
    seeded(Cluster::new(name, EtcdVersion::V3_6, size)?)
}

fn seeded(mut cluster: Cluster) -> Result<Cluster> {
    cluster.start_all()?;
    cluster.etcdctl(0, &["put", "key", &value()])?;
    assert_backed_up(&cluster)?;
    Ok(cluster)
}

fn assert_backed_up(cluster: &Cluster) -> Result<()> {
    let leader = cluster.leader()?;
    cluster.etcdctl(leader, &["put", "marker", ""])?;
    let backed_up = cluster.wait_status(leader, "a backup", |status| {
        let store = &status["store"];
        let is_current = store["newest_epoch"] == status["lineage"]["epoch"] && store["lag_revisions"] == 0;
        is_current && store["reaches_revision"].as_i64() >= Some(3)
    });
    backed_up.map(drop)
}

fn assert_serves(cluster: &Cluster, epoch: u64) -> Result<()> {
    cluster.wait_serving(0)?;
    assert_eq!(cluster.status(0)?["lineage"]["epoch"], epoch);
    let found = wait_for(WAIT_TIMEOUT, "a read", || cluster.etcdctl(0, &["get", "key", "--print-value-only"]))?;
    ensure!(found.trim() == value(), "the key was lost");
    Ok(())
}

/// Kills a node and zeroes its database after the two meta pages, as a power loss can.
fn tear_database(cluster: &mut Cluster, n: usize) -> Result<()> {
    cluster.kill(n)?;
    let path = cluster.data_dir(n).join("member/snap/db");
    let mut bytes = fs_err::read(&path)?;
    bytes[2 * 4096..].fill(0);
    // Replace the file, in case the dying etcd still writes to it.
    fs_err::remove_file(&path)?;
    Ok(fs_err::write(path, bytes)?)
}

#[test]
fn torn_database_is_restored_by_the_printed_command() -> Result<()> {
    let mut cluster = Cluster::new("torn", EtcdVersion::V3_6, 1)?;
    // The default store is inside the data directory, and must survive the quarantine.
    cluster.set_store_url("");
    let mut cluster = seeded(cluster)?;
    tear_database(&mut cluster, 0)?;
    cluster.start(0)?;
    cluster.run_fix(0, "e2d recover --yes")?;
    assert_serves(&cluster, 2)?;
    assert_eq!(cluster.log(0)?.matches("quarantined etcd data").count(), 1);
    cluster.finish(&log_gate())
}

#[test]
fn backup_store_on_only_one_node_is_named_on_both() -> Result<()> {
    let mut cluster = Cluster::new("one-store", EtcdVersion::V3_6, 3)?;
    cluster.start(0)?;
    cluster.set_store_url("");
    cluster.start(1)?;

    for (n, advice) in [(0, "has no backup store, but this node has one"), (1, "has a backup store, but")] {
        cluster.wait_status(n, advice, |status| status["advice"][0].to_string().contains(advice))?;
    }
    cluster.finish(&base_log_gate())
}

mod slow {
    use super::*;
    use etcd_client::{AlarmAction, AlarmOptions, AlarmType};

    #[test]
    fn torn_database_is_restored_automatically_or_by_cluster_restore() -> Result<()> {
        let mut cluster = cluster("torn-auto", 1)?;
        tear_database(&mut cluster, 0)?;
        cluster.start_with(0, &["--quorum-loss-policy", "auto"])?;
        assert_serves(&cluster, 2)?;
        assert_backed_up(&cluster)?;

        tear_database(&mut cluster, 0)?;
        cluster.start(0)?;
        cluster.wait_status(0, "etcd to fail", |status| !status["recovery"].is_null())?;
        cluster.run_ok(0, &["restore", "--cluster", "--yes", "--timeout", "1m"])?;
        assert_serves(&cluster, 3)?;

        cluster.run_ok(0, &["pause", "--yes"])?;
        cluster.run_fix(0, "e2d resume")?;
        assert_serves(&cluster, 3)?;
        cluster.finish(&log_gate())
    }

    #[test]
    fn moved_disks_and_a_torn_majority_are_recovered() -> Result<()> {
        let mut cluster = cluster("moved", 3)?;
        (0..3).try_for_each(|n| cluster.kill(n))?;
        cluster.readdress();
        (0..3).try_for_each(|n| cluster.start(n))?;
        cluster.wait_health(0, "unavailable: DiskMoved")?;
        cluster.run_fix(0, "e2d recover --yes")?;
        (0..3).try_for_each(|n| cluster.wait_serving(n))?;
        assert_serves(&cluster, 2)?;

        cluster.kill(0)?;
        (1..3).try_for_each(|n| tear_database(&mut cluster, n))?;
        (0..3).try_for_each(|n| cluster.start(n))?;
        cluster.run_fix(1, "e2d recover --yes")?;
        assert_serves(&cluster, 3)?;
        cluster.finish(&log_gate())
    }

    #[test]
    fn followers_manage_the_cluster_while_the_leaders_daemon_is_down() -> Result<()> {
        let mut cluster = cluster("unsupervised", 3)?;
        let old = cluster.leader()?;
        let (new, follower) = ((old + 1) % 3, (old + 2) % 3);
        ensure!(cluster.run_ok(follower, &["snapshot", "save"])?.contains("saved and verified"));
        ensure!(cluster.run_err(follower, 1, &["recover"])?.contains("RecoveryNotNeeded"));

        cluster.kill_daemon(old)?;
        ensure!(cluster.run_err(follower, 75, &["snapshot", "save"])?.contains("PeerUnreachable"));
        cluster.run_fix(new, "e2d take-over")?;
        cluster.wait_health(new, "degraded: MemberUnsupervised")?;

        cluster.kill_etcd(old);
        cluster.wait_health(new, "degraded: MemberUnreachable")?;
        let removed = cluster.run_fix(follower, "e2d members remove")?;
        ensure!(removed.contains("requested by local operator") && removed.contains(" via "), "{removed}");
        cluster.wait_health(follower, "degraded: MembersMissing")?;

        // This node still reports quorum when the command starts.
        cluster.kill(new)?;
        let expected = ["confirming that quorum is lost", "MemberLossUnconfirmed"];
        cluster.assert_fails(follower, 1, &["recover"], &expected)?;
        cluster.finish(&log_gate())
    }

    /// S1 S21: nothing proves that the old machine is gone, so the restore waits until an operator declares it lost.
    #[test]
    fn node_on_another_machine_restores_with_the_printed_command() -> Result<()> {
        let mut cluster = cluster("elsewhere", 1)?;
        cluster.destroy(0)?;
        cluster.readdress();
        cluster.start(0)?;
        let status = cluster
            .wait_status(0, "the node to report why it waits", |status| is_waiting(status, "MemberLossUnconfirmed"))?;
        assert_eq!(status["recovery"]["lost"][0], status["members"][0]["id"]);
        cluster.run_fix(0, "e2d recover --lost ")?;
        assert_serves(&cluster, 2)?;
        cluster.finish(&log_gate())
    }

    #[test]
    fn rolled_back_disk_is_replaced_by_the_newer_backup() -> Result<()> {
        let mut cluster = cluster("rolled-back", 1)?;
        cluster.stop(0)?;
        let (data, old) = (cluster.data_dir(0), cluster.path("old"));
        copy(&data, &old)?;
        cluster.start_all()?;
        cluster.etcdctl(0, &["put", "later", "kept"])?;
        cluster.run_ok(0, &["snapshot", "save"])?;
        cluster.stop(0)?;
        fs_err::remove_dir_all(&data)?;
        fs_err::rename(old, data)?;
        cluster.start(0)?;
        cluster.wait_health(0, "unavailable: DiskRolledBack")?;
        cluster.run_fix(0, "e2d recover --yes")?;
        assert_serves(&cluster, 2)?;
        assert_eq!(cluster.etcdctl(0, &["get", "later", "--print-value-only"])?, "kept\n");
        cluster.finish(&log_gate())
    }

    #[test]
    fn abandoned_restore_is_retried_on_old_disks_by_the_printed_command() -> Result<()> {
        let mut cluster = cluster("abandoned", 3)?;
        let disks: Vec<_> = (0..3).map(|n| (cluster.data_dir(n), cluster.data_dir(n).with_extension("old"))).collect();
        (0..3).try_for_each(|n| cluster.kill(n))?;
        disks.iter().try_for_each(|(data, old)| fs_err::rename(data, old))?;

        // Empty nodes claim epoch 2, cannot restore, and are lost.
        let real = cluster.bin_dir().join("etcdutl");
        let tool = cluster.use_empty_bin_dir()?.join("etcdutl");
        cluster.install_binary("etcd", EtcdVersion::V3_6)?;
        write_executable(&tool, format!("#!/bin/sh\n[ \"$1\" = version ] && exec '{real}' version\nexit 1\n"))?;
        (0..3).try_for_each(|n| cluster.start(n))?;
        cluster.wait_status(0, "the claim", |status| status["lineage"]["epoch"] == 2)?;
        (0..3).try_for_each(|n| cluster.stop(n).map(drop))?;
        cluster.use_etcd_version(EtcdVersion::V3_6)?;
        disks
            .iter()
            .try_for_each(|(data, old)| fs_err::remove_dir_all(data).and_then(|()| fs_err::rename(old, data)))?;

        (0..3).try_for_each(|n| cluster.start(n))?;
        cluster.wait_health(0, "unavailable: EpochForming")?;
        ensure!(cluster.run_err(0, 1, &["recover", "--quarantine", "--yes"])?.contains("RecoveryNotNeeded"));
        cluster.wait_health(0, "unavailable: RestoreAbandoned")?;
        ensure!(cluster.run_err(0, 1, &["recover", "--yes"])?.contains("EpochForming"));
        cluster.assert_prints(0, &["recover", "--quarantine"], &["would quarantine this node's data of epoch 1"])?;
        assert_eq!(cluster.status(0)?["phase"], "member");

        for n in 0..2 {
            let expected = format!("has {n} of the 2 nodes that it needs");
            cluster.wait_status(n, &expected, |status| status["waiting"].to_string().contains(&expected))?;
            cluster.run_fix(n, "e2d recover --quarantine --yes --no-wait")?;
        }
        // The third node follows once the epoch is live.
        for n in 0..3 {
            cluster.wait_serving(n)?;
            assert_eq!(cluster.log(n)?.matches("quarantined etcd data").count(), 1);
        }
        assert_serves(&cluster, 3)?;
        cluster.finish(&log_gate())
    }

    #[test]
    fn mixed_release_corrupt_alarm_is_disarmed_by_the_printed_command() -> Result<()> {
        let mut cluster = seeded(Cluster::new("mixed-alarm", EtcdVersion::V3_5, 3)?)?;
        cluster.stop(2)?;
        cluster.use_etcd_version(EtcdVersion::V3_6)?;
        cluster.start(2)?;
        cluster.wait_serving(2)?;
        assert!(cluster.status(2)?["etcd_version"].as_str().is_some_and(|version| version.starts_with("3.6")));

        tokio::runtime::Runtime::new()?.block_on(async {
            let mut etcd = etcd_client::Client::connect([format!("http://{}:2379", cluster.address(0))], None).await?;
            let mut options = AlarmOptions::new();
            options.with_member(etcd.member_list().await?.members()[0].id());
            etcd.alarm(AlarmAction::Activate, AlarmType::Corrupt, Some(options)).await
        })?;
        let leader = cluster.leader()?;
        cluster.wait_health(leader, "unavailable: CorruptAlarm")?;
        ensure!(cluster.etcdctl(0, &["put", "after", ""]).is_err(), "the alarm does not block writes");
        cluster.run_fix((leader + 1) % 3, "eval ")?;
        cluster.etcdctl(leader, &["put", "after", ""])?;
        cluster.wait_status(leader, "the alarm to clear", |status| !is_waiting(status, "CorruptAlarmStuck"))?;
        assert_serves(&cluster, 1)?;
        cluster.finish(&log_gate().allow("CorruptAlarm", "the test raises the alarm"))
    }

    #[test]
    fn blocked_operator_request_times_out_with_its_cause() -> Result<()> {
        let mut cluster = cluster("timeout", 1)?;
        cluster.run_ok(0, &["pause", "--yes"])?;
        tear_database(&mut cluster, 0)?;
        cluster.start(0)?;
        cluster.wait_health(0, "unavailable: Paused")?;
        let expected = ["RequestTimedOut: timed out after 2 s: epoch 1 is "];
        cluster.assert_fails(0, 75, &["resume", "--timeout", "2s"], &expected)?;
        cluster.run_fix(0, "e2d recover --yes")?;
        assert_serves(&cluster, 2)?;
        cluster.finish(&log_gate())
    }
}
