//! Graceful stops and crashes of e2d, and operation without a backup store.

use crate::gate;
use anyhow::{Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_etcd::{PATIENCE, Setup, Store};

/// S3 S17: etcd keeps running when its e2d is killed. The next e2d adopts the running server, and restarts it when it
/// dies.
#[test]
fn etcd_outlives_its_e2d() -> Result<()> {
    let mut cluster = Setup::new("e2d_dies", 3).build()?;
    cluster.start_all()?;
    let members = cluster.is_whole("at birth")?;
    cluster.start_writing();
    let leader = cluster.leader()?;
    let etcd = cluster.etcd_pid(leader)?;
    cluster.e2d(leader)?.kill()?;
    cluster.serves("while the leader's e2d is dead")?;
    ensure!(cluster.etcd_pid(leader)? == etcd, "the leader's etcd did not live on");

    cluster.start(leader)?;
    wait_for(PATIENCE, "the new e2d to take its etcd up", || -> Result<()> {
        let status = cluster.status(leader)?;
        ensure!(status["serves"] == true, "it says {}", status["waits"]);
        Ok(())
    })?;
    ensure!(cluster.etcd_pid(leader)? == etcd, "the new e2d has started another etcd");
    cluster.kill_etcd(leader)?;
    wait_for(PATIENCE, "another etcd", || cluster.etcd_pid(leader).map(drop))?;
    ensure!(cluster.is_whole("after both died")? == members, "the members have changed");
    cluster.lost_nothing("by dead processes")?;
    cluster.passed(&gate())
}

/// S3 S4: on SIGTERM, a leader transfers leadership, stops its etcd gracefully and exits with 0. It restarts with the
/// same member ID.
#[test]
fn stopping_leader_transfers_leadership() -> Result<()> {
    let mut cluster = Setup::new("hand_over", 3).build()?;
    cluster.start_all()?;
    let members = cluster.is_whole("at birth")?;
    cluster.start_writing();
    for _ in 0..3 {
        let leader = cluster.leader()?;
        cluster.e2d(leader)?.terminate()?;
        let status = cluster.ends(leader)?;
        ensure!(status.success(), "n{leader} ended with {status}");
        ensure!(cluster.etcd_pid(leader).is_err(), "its etcd runs on");
        ensure!(cluster.log(leader)?.contains("\"leadership transferred\""), "n{leader} did not hand over");
        cluster.serves("without the former leader")?;
        cluster.start(leader)?;
        ensure!(cluster.is_whole("after its return")? == members, "the members have changed");
    }
    cluster.lost_nothing("by planned stops")?;
    cluster.passed(&gate())
}

/// S3 S17: all machines lose power, and boot without the store or DNS. They find each other by the addresses on their
/// disks, and serve as the same members. A single machine that restarts afterwards does so too.
#[test]
fn intact_disks_need_neither_store_nor_dns() -> Result<()> {
    let mut cluster = Setup::new("no_store_no_dns", 3).named().build()?;
    cluster.start_all()?;
    let members = cluster.is_whole("at birth")?;
    cluster.archived()?;
    cluster.start_writing();
    cluster.serves("before the power cut")?;
    for n in cluster.all() {
        cluster.power_off(n)?;
        cluster.resolve(n, false)?;
    }
    fs_err::rename(cluster.folder().join("store"), cluster.folder().join("away"))?;
    cluster.start_all()?;
    ensure!(cluster.is_whole("with neither store nor DNS")? == members, "the members have changed");
    cluster.power_off(1)?;
    cluster.serves("without one machine")?;
    cluster.start(1)?;
    ensure!(cluster.is_whole("after its return")? == members, "the members have changed");
    cluster.lost_nothing("without store and DNS")?;
    cluster.passed(&gate())
}

/// S1 S2 S3 S10 S11: without a store, two of three nodes wait, and three bootstrap one cluster by vote. A lost disk is
/// replaced, and a power loss of all machines loses no writes.
#[test]
fn three_nodes_without_a_store() -> Result<()> {
    let mut cluster = Setup::new("storeless", 3).store(Store::None).build()?;
    cluster.start(1)?;
    cluster.start(2)?;
    for n in [1, 2] {
        cluster.waits_with(n, "NotEnoughNodes", "2 of 3")?;
    }
    ensure!(cluster.clusters_ever()?.is_empty(), "two of three have started an etcd");
    cluster.start(3)?;
    let born = cluster.is_whole("by vows")?;
    ensure!(cluster.clusters_ever()?.len() == 1, "etcd has run in {:?}", cluster.clusters_ever()?);
    cluster.start_writing();

    cluster.power_off(2)?;
    cluster.wipe(2)?;
    cluster.serves("without a disk")?;
    cluster.start(2)?;
    let healed = cluster.one_replaced(&born, "after its disk was lost")?;
    for n in cluster.all() {
        cluster.power_off(n)?;
    }
    cluster.start_all()?;
    ensure!(cluster.is_whole("after all lost power")? == healed, "a member that keeps its disk stays who it is");
    ensure!(cluster.clusters_ever()?.len() == 1, "etcd has run in {:?}", cluster.clusters_ever()?);
    cluster.lost_nothing("without a store")?;
    cluster.passed(&gate())
}
