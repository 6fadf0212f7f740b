//! Members whose addresses change or are reused. A Pod moves by taking its name and disk to another machine.

use crate::log_gate;
use anyhow::{Result, ensure};
use e2d_testkit::{Network, run_command, wait_for, wait_for_text};
use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT, key_file};
use std::collections::BTreeSet;
use std::process::Command;
use std::time::{Duration, Instant};

/// The machine of each Pod, by ordinal.
type Placement = [u8; 3];

const INITIAL: Placement = [1, 2, 3];
const ROTATED: Placement = [2, 3, 1];
const SPARE: u8 = 4;

fn name(ordinal: usize) -> String {
    format!("etcd-{ordinal}.etcd.test")
}

/// Sets what a machine's DNS says. As in a Pod, its own name is always right.
fn set_dns(cluster: &mut Cluster, machine: u8, ordinal: usize, mut records: Placement) -> Result<()> {
    records[ordinal] = machine;
    let hosts: Vec<_> = records.into_iter().enumerate().map(|(ordinal, at)| (at, name(ordinal))).collect();
    cluster.set_hosts(machine, &hosts)
}

fn start_pod(cluster: &mut Cluster, machine: u8, ordinal: usize, records: Placement) -> Result<()> {
    let key = key_file(&cluster.dir().join(format!("gossip{machine}.key")), 1)?;
    cluster.set_flags(machine, &["--advertise-host", &name(ordinal), "--gossip-pool=test", "--gossip-key-file", &key]);

    set_dns(cluster, machine, ordinal, records)?;
    cluster.start(machine)
}

fn start_pods(cluster: &mut Cluster, placement: Placement, records: Placement) -> Result<()> {
    placement.into_iter().enumerate().try_for_each(|(ordinal, machine)| start_pod(cluster, machine, ordinal, records))
}

fn refresh_dns(cluster: &mut Cluster, placement: Placement) -> Result<()> {
    placement.into_iter().enumerate().try_for_each(|(ordinal, machine)| set_dns(cluster, machine, ordinal, placement))
}

fn move_disks(cluster: &Cluster, from: Placement, to: Placement) -> Result<()> {
    let detached = |machine: u8| cluster.dir().join(format!("detached{machine}"));

    for (old, new) in from.into_iter().zip(to) {
        fs_err::rename(cluster.data_dir(old), detached(new))?;
    }
    for machine in to {
        fs_err::rename(detached(machine), cluster.data_dir(machine))?;
    }
    Ok(())
}

/// Returns the cluster and its members. No member is removed for a timeout during a test.
fn bootstrap(setup: Setup) -> Result<(Cluster, BTreeSet<u64>)> {
    let mut cluster = setup.health_check_timeout("1h").build()?;
    cluster.set_store_dir(&cluster.dir().join("store"));

    start_pods(&mut cluster, INITIAL, INITIAL)?;
    let members = cluster.wait_healthy("after the bootstrap")?;
    Ok((cluster, members))
}

/// Fails unless the voters are `members` throughout this time.
fn assert_members_stay(cluster: &Cluster, members: &BTreeSet<u64>, duration: Duration) -> Result<()> {
    let end = Instant::now() + duration;
    while Instant::now() < end {
        let voters = cluster.voters()?;
        ensure!(voters == *members, "the voters are {voters:x?}, and were {members:x?}");
        std::thread::sleep(Duration::from_millis(500));
    }
    Ok(())
}

mod smoke {
    use super::*;

    /// S3 S31
    #[test]
    fn members_restart_at_each_others_addresses_once_their_names_follow() -> Result<()> {
        let (mut cluster, members) = bootstrap(Setup::new("names_moved", 3))?;

        cluster.power_off_all()?;
        move_disks(&cluster, INITIAL, ROTATED)?;
        start_pods(&mut cluster, ROTATED, INITIAL)?;
        cluster.wait_for_reason_with(2, "NameUnconfirmed", "not confirmed by")?;
        cluster.wait_for_reason_with(2, "NameUnconfirmed", "etcd-1.etcd.test resolves to")?;

        refresh_dns(&mut cluster, ROTATED)?;
        cluster.wait_same_members(&members, "at new addresses")?;

        cluster.destroy(2)?;
        start_pod(&mut cluster, 2, 0, ROTATED)?;
        cluster.wait_one_replaced(&members, "after a lost disk")?;

        cluster.assert_no_loss("with a majority of disks intact")?;
        cluster.finish(&log_gate())
    }
}

/// Gives a running machine the address of machine number `to`.
fn renumber(cluster: &Cluster, machine: u8, to: u8) -> Result<()> {
    let network = cluster.network();
    let node = network.node(machine);

    node.ip(&["address", "flush", "dev", "eth0"])?;
    node.ip(&["address", "add", &format!("{}/24", network.node(to).address()), "dev", "eth0"])?;
    node.ip(&["route", "add", "default", "via", &network.node(Network::HUB).address().to_string()])?;

    // The others would send to the former owner's MAC address for a while.
    for other in [Network::HUB, 1, 2, 3] {
        network.node(other).ip(&["neighbour", "flush", "all"])?;
    }
    Ok(())
}

/// S31
#[test]
fn a_running_member_follows_its_machine_to_another_address() -> Result<()> {
    let (mut cluster, members) = bootstrap(Setup::new("names_renumbered", 3).spares(1).with_detected_hosts())?;
    cluster.network().node(SPARE).ip(&["address", "flush", "dev", "eth0"])?;

    cluster.network().node(3).ip(&["address", "flush", "dev", "eth0"])?;
    wait_for(WAIT_TIMEOUT, "the lost address to explain the outage", || {
        let status = cluster.status(3)?;
        ensure!(status["health"]["state"] == "unavailable", "{status}");
        ensure!(status["health"]["reason"] == "AddressLost", "{status}");
        ensure!(status["recovery"].is_null(), "{status}");
        Ok(())
    })?;

    renumber(&cluster, 3, SPARE)?;
    cluster.wait_for_reason(3, "NameUnconfirmed")?;
    for machine in INITIAL {
        cluster.set_hosts(machine, &[(1, name(0)), (2, name(1)), (SPARE, name(2))])?;
    }
    wait_for(WAIT_TIMEOUT, "the member to serve at its new address", || {
        let status = cluster.status(3)?;
        ensure!(status["health"]["state"] == "healthy", "{status}");
        Ok(())
    })?;

    renumber(&cluster, 3, 3)?;
    refresh_dns(&mut cluster, INITIAL)?;
    cluster.wait_same_members(&members, "at the first address again")?;

    cluster.assert_no_loss("through two changes of an address")?;
    cluster.finish(&log_gate().allow("AddressLost", "a machine has no address"))
}

/// S3
#[test]
fn empty_nodes_at_new_addresses_restore_under_the_members_names() -> Result<()> {
    let (mut cluster, members) = bootstrap(Setup::new("names_restored", 3))?;
    cluster.wait_for_snapshot()?;

    cluster.destroy_all_allowing_loss()?;
    start_pods(&mut cluster, ROTATED, ROTATED)?;

    cluster.wait_all_replaced(&members, "after all disks were lost")?;
    cluster.assert_no_loss("up to the last snapshot")?;
    cluster.finish(&log_gate())
}

/// S11 S31
#[test]
fn a_member_and_its_copy_under_one_name_both_wait_until_one_is_gone() -> Result<()> {
    let (mut cluster, members) = bootstrap(Setup::new("names_copied", 3).spares(1))?;
    cluster.power_off(1)?;
    run_command(Command::new("cp").arg("--archive").arg(cluster.data_dir(1)).arg(cluster.data_dir(SPARE)))?;
    cluster.start(1)?;
    cluster.wait_same_members(&members, "after the copy")?;

    start_pod(&mut cluster, SPARE, 0, INITIAL)?;
    for machine in [1, SPARE] {
        cluster.wait_for_reason(machine, "DiskCloned")?;
        ensure!(cluster.status(machine)?["etcd"] == "stopped", "n{machine} runs etcd");
    }

    cluster.kill_node_without_etcd(SPARE)?;
    cluster.wait_same_members(&members, "after the copy has gone")?;

    ensure!(cluster.quarantined(1)?.is_empty(), "the original lost its data");
    cluster.assert_no_loss("beside a copy")?;
    cluster.finish(&log_gate().allow("GossipDuplicateNode", "a copy of a disk runs"))
}

/// S1 S31: the copy has the same names, keys and store, as a namespace restored into another Kubernetes cluster has.
#[test]
fn a_copy_of_all_volumes_in_another_network_is_fenced_through_the_store() -> Result<()> {
    let (mut original, members) = bootstrap(Setup::new("names_original", 3).snapshot_interval("1h"))?;
    original.wait_for_first_snapshot()?;
    let mut copy = Setup::new("names_copy", 3).build()?;
    copy.set_store_dir(&original.dir().join("store"));

    for machine in INITIAL {
        original.freeze(machine)?;
        let mut cp = Command::new("cp");
        cp.args(["--archive", "--no-target-directory"]).arg(original.data_dir(machine)).arg(copy.data_dir(machine));
        run_command(&mut cp)?;
        original.thaw(machine)?;

        // Unlike real machines, these share their process IDs, so the copy would adopt the original's etcd.
        fs_err::remove_file(copy.data_dir(machine).join("e2d/child"))?;
    }
    start_pods(&mut copy, INITIAL, INITIAL)?;

    wait_for(WAIT_TIMEOUT, "a fenced majority", || {
        let statuses = copy.all().map(|machine| copy.status_text(machine, &[])).collect::<Result<Vec<_>>>()?;
        let fenced = statuses.iter().filter(|status| status.contains("CopyFenced")).count();
        ensure!(fenced >= 2, "{}", statuses.concat());
        Ok(())
    })?;

    // A crash of the original does not release the copy.
    original.power_off_all()?;
    start_pods(&mut original, INITIAL, INITIAL)?;
    original.wait_same_members(&members, "after a crash")?;
    let revision = original.latest_revision();
    original.wait_status(original.leader()?, "new backups", |status| {
        status["store"]["reaches_revision"].as_i64() >= Some(revision)
    })?;

    ensure!(copy.write().is_err(), "the copy serves");
    original.assert_no_loss("beside a copy")?;
    copy.finish(&log_gate())?;

    let gate = log_gate().allow("ContinuityLost", "the original takes the backups back");
    original.finish(&gate.allow("ChallengeAnswered", "a copied disk that is older than a snapshot gets a new node ID"))
}

/// S6 S31: neither cluster has a gossip key or a pool.
#[test]
fn another_clusters_node_at_a_members_address_does_not_displace_it() -> Result<()> {
    let (mut cluster, members) = Setup::new("stranger", 3).health_check_timeout("1h").bootstrap()?;
    cluster.power_off(3)?;
    cluster.wait_serving("without one member")?;

    let other_store = cluster.dir().join("other");
    fs_err::create_dir(&other_store)?;
    cluster.start_stranger(3, &other_store)?;

    cluster.wait_for_reason(1, "NodeOfOtherCluster")?;
    assert_members_stay(&cluster, &members, Duration::from_secs(10))?;
    cluster.finish(&log_gate().allow("BackupSettingsDiffer", "the other cluster has its own settings"))
}

#[test]
fn a_pool_is_added_by_a_rolling_restart() -> Result<()> {
    let (mut cluster, members) = Setup::new("add_pool", 3).health_check_timeout("1h").bootstrap()?;

    for n in cluster.all() {
        restart_with(&mut cluster, n, &["--gossip-pool=shop"])?;
        cluster.wait_same_members(&members, "after a restart with the pool")?;
        if n == 1 {
            let status = cluster.status_text(1, &[])?;
            ensure!(status.contains("--gossip-pool takes effect once all members"), "{status}");
        }
    }
    for n in cluster.all() {
        wait_for_text(WAIT_TIMEOUT, "switched to the gossip pool", || cluster.log(n))?;
    }

    // The pool now keeps a node without it out, and that node says why.
    restart_with(&mut cluster, 3, &[])?;
    wait_for_text(WAIT_TIMEOUT, "other nodes gossip with another key or pool", || cluster.status_text(3, &[]))?;

    restart_with(&mut cluster, 3, &["--gossip-pool=shop"])?;
    cluster.wait_same_members(&members, "after the pool was put back")?;
    cluster.finish(&log_gate())
}

fn restart_with(cluster: &mut Cluster, n: u8, flags: &[&str]) -> Result<()> {
    cluster.e2d(n)?.terminate()?;
    cluster.wait_for_exit(n)?;
    cluster.set_flags(n, flags);
    cluster.start(n)
}
