//! The failure matrix, under continuous writes.

use crate::log_gate;
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, copy, wait_for};
use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT};
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a partition lasts. It exceeds both etcd's election timeout and gossip's suspicion timeout.
const PARTITION_DURATION: Duration = Duration::from_secs(4);
const FREEZE_DURATION: Duration = Duration::from_mins(1);
/// How long both gossip and etcd must have lost contact with a member before it is removed.
const HEALTH_CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// S1 S3 S4 S6 S7 S9 S11 S12 S13 S16: three machines go through power losses, partitions, a freeze and disk losses. No
/// acknowledged write is lost while a quorum of disks survives, and otherwise none that is in the last snapshot.
/// Revisions never decrease, and the cluster heals without an operator.
#[test]
fn three_nodes_under_every_fault() -> Result<()> {
    let (mut cluster, initial) =
        Setup::new("every_fault", 3).version(EtcdVersion::for_long_scenarios()?).bootstrap()?;
    let (id, _) = cluster.header()?;
    cluster.start_writing()?;

    for n in cluster.all() {
        power_cycle(&mut cluster, &[n])?;
    }
    let leader = cluster.leader()?;
    power_cycle(&mut cluster, &[leader])?;
    power_cycle(&mut cluster, &[1, 2])?;
    power_cycle(&mut cluster, &[1, 2, 3])?;
    ensure!(cluster.voters()? == initial, "a member with an intact disk changed its ID");

    for (a, b) in [(1, 2), (1, 3), (2, 3)] {
        cluster.network().cut(a, b)?;
        survive_partition(&mut cluster, &format!("with a partition between {a} and {b}"))?;
        for (from, to) in [(a, b), (b, a)] {
            cluster.network().cut_one_way(from, to)?;
            survive_partition(&mut cluster, &format!("with {from} cut off from {to}, one way"))?;
        }
    }
    ensure!(cluster.voters()? == initial, "a short partition caused a member to be removed");

    let frozen = cluster.leader()?;
    cluster.freeze(frozen)?;
    cluster.wait_serving("while the leader is frozen")?;
    cluster.sleep(FREEZE_DURATION);
    cluster.thaw(frozen)?;
    let before = cluster.wait_one_replaced(&initial, "after the frozen machine resumed")?;
    ensure!(cluster.quarantined(frozen)?.len() == 1, "the frozen member's data was not quarantined");
    cluster.assert_no_loss("after a freeze")?;

    cluster.destroy(3)?;
    cluster.wait_serving("with one machine down and its disk wiped")?;
    cluster.start(3)?;
    let before = cluster.wait_one_replaced(&before, "after one disk was lost")?;
    cluster.assert_no_loss("after one disk was wiped")?;
    ensure!(cluster.header()?.0 == id, "the cluster ID changed");

    let old_disk = cluster.dir().join("kept");
    cluster.power_off(3)?;
    copy(cluster.data_dir(3), &old_disk)?;
    let quarantined = cluster.quarantined(3)?.len();
    cluster.start(3)?;
    cluster.wait_healthy("after the disk was copied")?;
    restore_after_losing_every_disk(&mut cluster, &before)?;
    ensure!(cluster.header()?.0 != id, "the new epoch kept the old cluster ID");

    // A disk from the previous epoch reappears on its original machine.
    let restored = cluster.voters()?;
    let written = cluster.snapshot_files(1)?;
    cluster.destroy(3)?;
    copy(&old_disk, cluster.data_dir(3))?;
    cluster.wait_serving("while a machine has a disk of the previous epoch")?;
    cluster.start(3)?;
    cluster.wait_one_replaced(&restored, "after a disk of the previous epoch returned")?;
    ensure!(cluster.quarantined(3)?.len() == quarantined + 1, "the old disk's data was not quarantined");
    ensure!(cluster.snapshot_files(1)? == written, "the snapshots of the previous epoch changed");
    cluster.assert_no_loss("after a disk of the previous epoch returned")?;
    cluster.wait_hashes_match()?;
    cluster.finish(&log_gate())
}

/// S6 S12: a member is not removed while either gossip or etcd reaches it, even past the failure timeout. The cases are
/// a partition from the leader only, a blocked etcd peer port, and a blocked gossip port.
#[test]
fn member_reachable_by_gossip_or_raft_is_not_removed() -> Result<()> {
    let (mut cluster, initial) = Setup::new("reachable", 3).version(EtcdVersion::for_long_scenarios()?).bootstrap()?;
    cluster.start_writing()?;
    let cut_off = |cluster: &Cluster, n: u8, port: u16| -> Result<()> {
        let mut others = cluster.all().filter(|&other| other != n);
        Ok(others.try_for_each(|other| cluster.network().cut_port(n, other, port))?)
    };
    for what in ["a partition from the leader", "a blocked peer port", "a blocked gossip port"] {
        let leader = cluster.leader()?;
        let other = leader % 3 + 1;
        match what {
            "a partition from the leader" => cluster.network().cut(leader, other)?,
            "a blocked peer port" => cut_off(&cluster, other, 2380)?,
            _ => cut_off(&cluster, other, 7980)?,
        }
        cluster.sleep(HEALTH_CHECK_TIMEOUT * 3 / 2);
        cluster.wait_serving(what)?;
        // Retry, because the request may go to the partitioned member, which cannot answer it.
        let voters = wait_for(WAIT_TIMEOUT, "the member list", || cluster.voters())?;
        ensure!(voters == initial, "with {what}: the voters are {voters:x?}, and were {initial:x?}");
        cluster.network().heal_all()?;
        ensure!(cluster.wait_healthy("after a partition")? == initial, "the members changed after the case: {what}");
    }
    cluster.assert_no_loss("after long partitions")?;
    cluster.finish(&log_gate())
}

/// S3 S4 S8 S9 S10 S11 S13: two of five machines at a time are killed, partitioned or wiped. The other three keep
/// serving, no acknowledged write is lost, and the cluster heals without an operator.
#[test]
fn five_nodes_survive_two_failures() -> Result<()> {
    let (mut cluster, initial) = Setup::new("five", 5).version(EtcdVersion::for_long_scenarios()?).bootstrap()?;
    let (id, _) = cluster.header()?;
    cluster.start_writing()?;

    let leader = cluster.leader()?;
    power_cycle(&mut cluster, &[leader, leader % 5 + 1])?;
    power_cycle(&mut cluster, &[1, 3, 5])?;
    power_cycle(&mut cluster, &[1, 2, 3, 4, 5])?;
    let leader = cluster.leader()?;
    for n in [leader, leader % 5 + 1] {
        cluster.network().isolate(n)?;
    }
    survive_partition(&mut cluster, "with two machines isolated")?;
    ensure!(cluster.voters()? == initial, "a member with an intact disk changed its ID");

    let two = [2, 4];
    for n in two {
        cluster.destroy(n)?;
    }
    cluster.wait_serving("with two machines down and their disks wiped")?;
    for n in two {
        cluster.start(n)?;
    }
    wait_for(WAIT_TIMEOUT, "two lost disks to be replaced", || -> Result<()> {
        let voters = cluster.voters()?;
        ensure!(
            voters.len() == 5 && voters.intersection(&initial).count() == 3,
            "the voters are {voters:x?}, and were {initial:x?}"
        );
        Ok(())
    })?;
    let before = cluster.wait_healthy("after two disks were lost")?;
    cluster.assert_no_loss("after two disks were wiped")?;
    ensure!(cluster.header()?.0 == id, "the cluster ID changed");

    restore_after_losing_every_disk(&mut cluster, &before)?;
    cluster.wait_hashes_match()?;
    cluster.finish(&log_gate())
}

/// Wipes every disk, and checks the restored cluster. It must have none of the members in `before`, every write from
/// the latest snapshot, and no key under `/_e2d` except the restore marker.
fn restore_after_losing_every_disk(cluster: &mut Cluster, before: &BTreeSet<u64>) -> Result<()> {
    wait_for(WAIT_TIMEOUT, "a write under /_e2d", || cluster.etcdctl(&["put", "/_e2d/volatile", "x"]))?;
    cluster.wait_serving("after a write under /_e2d")?;
    cluster.wait_for_snapshot()?;
    cluster.destroy_all_allowing_loss()?;
    cluster.start_all()?;
    cluster.wait_all_replaced(before, "after every disk was lost")?;
    let read = |what: &[&str]| wait_for(WAIT_TIMEOUT, "e2d's keys", || cluster.etcdctl(&[&["get"], what].concat()));
    let e2d_keys = read(&["/_e2d", "--prefix", "--keys-only"])?;
    ensure!(e2d_keys.split_whitespace().eq(["/_e2d/snapshot"]), "after a restore there are {e2d_keys:?}");
    let marker: serde_json::Value = serde_json::from_str(&read(&["/_e2d/snapshot", "--print-value-only"])?)?;
    let claim = &cluster.lineage()?["claim"];
    let matches_claim = marker["claim"] == claim["nonce"] && marker["archive"] == claim["source"]["archive"];
    ensure!(matches_claim && marker["archive"].is_string(), "the marker is {marker}, the claim {claim}");
    cluster.assert_no_loss("although they were backed up")
}

/// Powers these machines off together and back on, with their disks intact.
fn power_cycle(cluster: &mut Cluster, machines: &[u8]) -> Result<()> {
    let what = format!("after {machines:?} lost power");
    for &n in machines {
        cluster.power_off(n)?;
    }
    if machines.len() * 2 < cluster.all().count() {
        cluster.wait_serving(&format!("while {machines:?} are off"))?;
    }
    for &n in machines {
        cluster.start(n)?;
    }
    cluster.wait_healthy(&what)?;
    cluster.assert_no_loss(&what)
}

/// Checks that the cluster serves during the current partition, then heals the network and waits until the cluster is
/// healthy.
fn survive_partition(cluster: &mut Cluster, what: &str) -> Result<()> {
    cluster.sleep(PARTITION_DURATION);
    cluster.wait_serving(what)?;
    cluster.network().heal_all()?;
    cluster.wait_healthy(&format!("after running {what}"))?;
    cluster.assert_no_loss(what)
}
