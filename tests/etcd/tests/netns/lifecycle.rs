//! Graceful stops and crashes of e2d, and operation without a backup store.

use crate::log_gate;
use anyhow::{Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_etcd::{Cluster, Setup, Store, WAIT_TIMEOUT};
use std::time::Duration;

/// S3 S4: on SIGTERM, a leader transfers leadership, stops its etcd gracefully and exits with 0. It restarts with the
/// same member ID.
#[test]
fn stopping_leader_transfers_leadership() -> Result<()> {
    let (mut cluster, members) = Setup::new("hand_over", 3).bootstrap()?;
    cluster.start_writing()?;
    for _ in 0..3 {
        let leader = cluster.leader()?;
        cluster.e2d(leader)?.terminate()?;
        let status = cluster.wait_for_exit(leader)?;
        ensure!(status.success(), "n{leader} exited with {status}");
        ensure!(cluster.etcd_pid(leader).is_err(), "the stopped node's etcd is still running");
        ensure!(cluster.log(leader)?.contains("\"leadership transferred\""), "n{leader} did not transfer leadership");
        cluster.wait_serving("without the former leader")?;
        cluster.start(leader)?;
        cluster.wait_same_members(&members, "after the machine restarted")?;
    }
    cluster.assert_no_loss("after graceful stops")?;
    cluster.finish(&log_gate())
}

/// S3 S17: all machines lose power, and boot without the store or DNS. They find each other by the addresses on their
/// disks, and serve as the same members. A single machine that restarts afterwards does so too.
#[test]
fn intact_disks_need_neither_store_nor_dns() -> Result<()> {
    let (mut cluster, members) = Setup::new("no_store_no_dns", 3).with_hostnames().bootstrap()?;
    cluster.wait_for_snapshot()?;
    cluster.start_writing()?;
    cluster.wait_serving("before the power cut")?;
    for n in cluster.all() {
        cluster.power_off(n)?;
        cluster.set_name_resolution(n, false)?;
    }
    fs_err::rename(cluster.dir().join("store"), cluster.dir().join("moved"))?;
    cluster.start_all()?;
    cluster.wait_same_members(&members, "with neither store nor DNS")?;
    cluster.power_off(1)?;
    cluster.wait_serving("with one machine down")?;
    cluster.start(1)?;
    cluster.wait_same_members(&members, "after the machine restarted")?;
    cluster.assert_no_loss("without store and DNS")?;
    cluster.finish(&log_gate().allow("WritesNotBackedUp", "the nodes stop without a store"))
}

/// S1 S2 S3 S10 S11: without a store, two of three nodes wait, and three bootstrap one cluster by vote. A lost disk is
/// replaced, and a power loss of all machines loses no writes.
#[test]
fn three_nodes_without_a_store() -> Result<()> {
    let mut cluster = Setup::new("storeless", 3).store(Store::None).build()?;
    cluster.start(1)?;
    cluster.start(2)?;
    for n in [1, 2] {
        cluster.wait_for_reason_with(n, "NotEnoughNodes", "2 of 3")?;
    }
    ensure!(cluster.logged_cluster_ids()?.is_empty(), "etcd was started with only two of three nodes");
    cluster.start(3)?;
    let initial = cluster.wait_healthy("after a bootstrap by vote")?;
    cluster.assert_single_cluster()?;
    cluster.start_writing()?;

    cluster.destroy(2)?;
    cluster.wait_serving("with one machine down and its disk wiped")?;
    cluster.start(2)?;
    let healed = cluster.wait_one_replaced(&initial, "after one disk was lost")?;
    cluster.power_off_all()?;
    cluster.start_all()?;
    cluster.wait_same_members(&healed, "after all machines lost power")?;
    cluster.assert_single_cluster()?;
    cluster.assert_no_loss("without a store")?;
    cluster.finish(&log_gate())
}

/// Returns the lines in all logs of e2d and etcd that have both texts.
fn logged(cluster: &Cluster, texts: [&str; 2]) -> Result<Vec<String>> {
    let mut logs = String::new();
    for n in cluster.all() {
        logs += &cluster.log(n)?;
        logs += &fs_err::read_to_string(cluster.data_dir(n).join("e2d/etcd.log"))?;
    }
    Ok(logs.lines().filter(|line| texts.iter().all(|text| line.contains(text))).map(str::to_owned).collect())
}

/// S26: all nodes stop at once under writes, again right after each restore. No leadership transfer times out.
#[test]
fn nodes_that_stop_together_lose_no_writes() -> Result<()> {
    let (mut cluster, _) = Setup::new("stop_together", 3).snapshot_interval("1h").bootstrap()?;
    for _ in 0..3 {
        cluster.start_writing()?;
        cluster.wait_serving("before the shutdown")?;
        cluster.stop_all(Duration::ZERO)?;
        assert_eq!(logged(&cluster, ["transfer", "timed out"])?, [""; 0]);

        cluster.all().try_for_each(|n| cluster.wipe(n))?;
        cluster.start_all()?;
        cluster.wait_healthy("after the restore")?;
        cluster.assert_no_loss("after a graceful shutdown")?;
    }
    cluster.finish(&log_gate())
}

#[test]
fn members_that_restart_together_do_not_wait_for_each_others_hash() -> Result<()> {
    let (mut cluster, members) = Setup::new("restart_together", 3).bootstrap()?;
    for pair in [[1, 2], [2, 3], [3, 1]] {
        cluster.wait_for_snapshot()?;
        pair.into_iter().try_for_each(|n| cluster.power_off(n))?;
        pair.into_iter().try_for_each(|n| cluster.start(n))?;
        cluster.wait_same_members(&members, "after two members restarted")?;
        assert_eq!(logged(&cluster, ["hash kv", "deadline exceeded"])?, [""; 0]);
    }
    cluster.finish(&log_gate())
}

#[test]
fn follower_takes_over_from_a_leader_without_e2d_after_a_hold() -> Result<()> {
    let (mut cluster, members) = Setup::new("take_over", 3).bootstrap()?;
    let leader = cluster.leader()?;
    let followers: Vec<u8> = cluster.all().filter(|n| *n != leader).collect();
    let leader_id = cluster.status(leader)?["leader"].clone();
    cluster.run_e2d(followers[0], &["hold", "--reason", "maintenance", "--for", "10m"])?;

    cluster.e2d(leader)?.kill()?;
    cluster.wait_for_reason(followers[0], "LeaderUnsupervised")?;
    cluster.sleep(Duration::from_secs(16));
    ensure!(cluster.status(followers[0])?["leader"] == leader_id, "leadership moved during a hold");

    cluster.run_e2d(followers[0], &["release"])?;
    cluster
        .wait_status(followers[0], "a takeover", |status| status["serves"] == true && status["leader"] != leader_id)?;
    cluster.start(leader)?;
    cluster.wait_same_members(&members, "after the takeover")?;
    cluster.finish(&log_gate().allow("HoldActive", "the test starts a hold"))
}

mod smoke {
    use super::*;

    /// S3 S17: etcd keeps running when its e2d is killed. The next e2d adopts the running server, and restarts it when it
    /// dies.
    #[test]
    fn etcd_outlives_its_e2d() -> Result<()> {
        let (mut cluster, members) = Setup::new("e2d_dies", 3).bootstrap()?;
        cluster.start_writing()?;
        let leader = cluster.leader()?;
        let etcd = cluster.etcd_pid(leader)?;
        cluster.e2d(leader)?.kill()?;
        cluster.wait_serving("while the leader's e2d is dead")?;
        ensure!(cluster.etcd_pid(leader)? == etcd, "the leader's etcd did not outlive its e2d");

        cluster.start(leader)?;
        cluster.wait_status(leader, "the new e2d to adopt the running etcd", |status| status["serves"] == true)?;
        ensure!(cluster.etcd_pid(leader)? == etcd, "the new e2d has started another etcd");
        cluster.kill_etcd(leader)?;
        wait_for(WAIT_TIMEOUT, "etcd to be restarted", || cluster.etcd_pid(leader).map(drop))?;
        cluster.wait_same_members(&members, "after e2d and etcd were killed")?;
        cluster.assert_no_loss("after e2d and etcd were killed")?;
        cluster.finish(&log_gate())
    }
}
