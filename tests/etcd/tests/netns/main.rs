//! End-to-end tests on real etcd servers, with one network namespace per machine.

mod backups;
mod bootstrap;
mod bucket;
mod cloud;
mod containers;
mod data_directory;
mod diagnosis;
mod faults;
mod host_faults;
mod lifecycle;
mod maintenance;
mod manual;
mod migration;
mod monitoring;
mod names;
mod nemesis;
mod operator_requests;
mod rehearsal;
mod resize;
mod s3_faults;
mod security;
mod status_page;
mod steps;
mod store_servers;
mod survivor;
mod trust;
mod upgrades;

use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{EtcdVersion, LogGate, copy};
use e2d_tests_etcd::Setup;
use std::time::Duration;

fn log_gate() -> LogGate {
    LogGate::new()
        .allow("action failed", "machines are killed during actions, which are then retried")
        .allow("this node cannot restore backups", "etcd 3.4 may be installed without etcdutl")
        .allow("LeadershipTransferFailed", "the other nodes stop at the same time")
        .allow("quarantined etcd data", "a member that was evicted keeps its data in quarantine")
}

/// S1 S3 S7 S9 S10 S11 S17, on each etcd version: three machines bootstrap one cluster. They lose power one at a time
/// and then together, and then lose one disk and finally every disk. No acknowledged write is lost while a quorum of
/// disks survives, and the restored revision is above any that a client has seen.
#[test]
fn three_nodes_form_heal_and_restore() -> Result<()> {
    for version in EtcdVersion::covered()? {
        form_heal_and_restore(Setup::new("three_nodes", 3).version(version))
            .with_context(|| format!("on etcd {version}"))?;
    }
    Ok(())
}

fn form_heal_and_restore(setup: Setup) -> Result<()> {
    let (mut cluster, initial) = setup.bootstrap()?;
    let (id, _) = cluster.header()?;
    for n in cluster.all() {
        cluster.power_off(n)?;
        cluster.wait_serving("with one machine down")?;
        cluster.start(n)?;
        cluster.wait_same_members(&initial, "after the machine restarted")?;
    }
    cluster.power_off_all()?;
    cluster.start_all()?;
    cluster.wait_same_members(&initial, "after all machines lost power")?;
    cluster.assert_no_loss("with all disks intact")?;

    cluster.destroy(3)?;
    cluster.start(3)?;
    let healed = cluster.wait_one_replaced(&initial, "after one disk was lost")?;
    ensure!(cluster.header()?.0 == id, "the cluster ID changed");
    cluster.assert_no_loss("after one disk was wiped")?;

    cluster.wait_for_snapshot()?;
    for _ in 0..5 {
        cluster.wait_serving("after the last snapshot")?;
    }
    let (_, revision) = cluster.header()?;
    cluster.destroy_all_allowing_loss()?;
    cluster.start_all()?;
    let restored = cluster.wait_healthy("after every disk was lost")?;
    ensure!(restored.is_disjoint(&healed), "a member ID survived the restore");
    let (new_id, after) = cluster.header()?;
    ensure!(new_id != id, "the new epoch kept the old cluster ID");
    ensure!(after > revision, "the restored revision {after} is not above {revision}");
    cluster.assert_no_loss("although they were backed up")?;
    cluster.finish(&log_gate())
}

/// S2 S3 S6 S21: with two of three disks lost, no older backup replaces the survivor's newer data, and the status
/// explains the wait. When one of the lost disks returns, no write is missing.
#[test]
fn backup_does_not_replace_a_lone_survivors_newer_data() -> Result<()> {
    let (mut cluster, _) = Setup::new("lone_survivor", 3).bootstrap()?;
    cluster.wait_for_snapshot()?;
    let saved_disk = cluster.dir().join("found");
    cluster.wait_serving("after the last snapshot")?;
    for n in [1, 2] {
        cluster.power_off(n)?;
    }
    copy(cluster.data_dir(1), &saved_disk)?;
    for n in [1, 2] {
        cluster.wipe(n)?;
        cluster.start(n)?;
    }
    for n in [1, 2] {
        cluster.wait_for_reason_with(n, "PeerHasData", "data of this epoch")?;
    }
    cluster.wait_for_reason(3, "QuorumLost")?;
    // A restore relies on an empty disk only after its node has reported it for a minimum time. Wait longer than that.
    cluster.sleep(Duration::from_secs(15));
    let advice = cluster.status(3)?["advice"].to_string();
    for text in [
        "unreachable: member ",
        "1 of 3 members are reachable",
        "restart at least 1 of those nodes",
        "`e2d recover` rebuilds",
    ] {
        ensure!(advice.contains(text), "n3 advises {advice}");
    }
    ensure!(cluster.write().is_err(), "the cluster accepted a write");
    ensure!(cluster.lineage()?["epoch"] == 1, "another epoch was claimed: {}", cluster.lineage()?);
    cluster.assert_single_cluster()?;

    cluster.ensure_off(1)?;
    cluster.wipe(1)?;
    copy(&saved_disk, cluster.data_dir(1))?;
    cluster.start(1)?;
    cluster.wait_healthy("after a lost disk returned")?;
    cluster.assert_no_loss("with a majority of disks intact")?;
    ensure!(cluster.lineage()?["epoch"] == 1, "another epoch was claimed: {}", cluster.lineage()?);
    cluster.finish(&log_gate())
}

mod smoke {
    use super::*;

    /// Runs the bootstrap, power loss and restore scenario with TLS, on the oldest etcd version under test, which has the
    /// fewest flags. Peers, clients and the gated etcd during a restore all use TLS.
    #[test]
    fn three_nodes_with_tls_form_heal_and_restore() -> Result<()> {
        let version = *EtcdVersion::covered()?.first().context("no etcd version is under test")?;
        form_heal_and_restore(Setup::new("three_with_keys", 3).version(version).with_tls())
    }

    /// S1 S2: two of three nodes do not bootstrap, and report what they wait for. The cluster forms when the third starts.
    #[test]
    fn two_of_three_wait_for_the_third() -> Result<()> {
        let mut cluster = Setup::new("two_of_three", 3).build()?;
        cluster.start(1)?;
        cluster.start(2)?;
        for n in [1, 2] {
            cluster.wait_for_reason_with(n, "NotEnoughNodes", "2 of 3")?;
        }
        ensure!(cluster.write().is_err(), "two of three nodes formed a cluster");
        cluster.start(3)?;
        cluster.wait_healthy("after the third node started")?;
        cluster.finish(&log_gate())
    }
}
