//! A restore rehearsal in a duplicate network, with production's addresses, machine ID and backup store (S1, S16).

use crate::log_gate;
use crate::steps::run_suggested_fix;
use anyhow::{Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT};
use std::time::Duration;

const ANSWERED: (&str, &str) = ("ChallengeAnswered", "the rehearsal challenges production");

fn machines(name: &str, size: u8) -> Result<Cluster> {
    let mut cluster = Setup::new(name, size).snapshot_interval("1h").build()?;
    cluster.all().try_for_each(|n| cluster.new_boot_id(n))?;
    Ok(cluster)
}

/// Returns a production cluster whose writes are all backed up, and the stopped machines of a rehearsal.
fn production_and_rehearsal(name: &str, size: u8) -> Result<(Cluster, Cluster)> {
    let (mut production, mut rehearsal) = (machines(name, size)?, machines(&format!("{name}_copy"), size)?);
    production.start_all()?;
    production.wait_healthy("after bootstrap")?;
    wait_for(WAIT_TIMEOUT, "a snapshot", || production.run_e2d(production.leader()?, &["snapshot", "save"]))?;
    rehearsal.set_store_dir(&production.dir().join("store"));
    Ok((production, rehearsal))
}

fn lineage(cluster: &Cluster) -> Result<String> {
    Ok(fs_err::read_to_string(cluster.dir().join("store/lineage"))?)
}

/// Lets the rehearsal take over the lineage. Production's e2d is frozen, so it cannot answer the challenge, while its
/// etcd keeps acknowledging writes after the rehearsal's restore.
fn take_over(production: &mut Cluster, rehearsal: &mut Cluster) -> Result<()> {
    production.all().try_for_each(|n| production.e2d(n)?.freeze())?;
    rehearsal.start_all()?;
    rehearsal.wait_healthy("after an unanswered challenge")?;
    production.wait_serving("during the rehearsal")?;
    for n in production.all() {
        production.e2d(n)?.kill()?;
    }
    production.start_all()?;
    production.all().try_for_each(|n| production.wait_for_reason(n, "FencedWithWrites"))?;
    ensure!(production.write().is_err(), "the fenced cluster serves");
    Ok(())
}

#[test]
fn idle_production_cluster_blocks_a_restore_rehearsal() -> Result<()> {
    let (mut production, mut rehearsal) = production_and_rehearsal("rehearsal", 3)?;
    let before = lineage(&production)?;
    rehearsal.start_all()?;
    rehearsal
        .all()
        .try_for_each(|n| rehearsal.wait_for_reason_with(n, "ClusterAlive", "answered through the backup store"))?;
    for request in [&["recover", "--yes"][..], &["resume"]] {
        ensure!(rehearsal.run_e2d(1, request).is_err(), "the rehearsal accepted {request:?}");
    }
    // Production's answer to the challenge still counts while it restarts, although the restart records a graceful
    // shutdown.
    production.stop_all(Duration::ZERO)?;
    rehearsal.sleep(Duration::from_secs(7));
    production.start_all()?;
    production.wait_healthy("after its restart")?;
    production.assert_no_loss("during the rehearsal")?;
    ensure!(lineage(&production)? == before, "the lineage object changed");
    rehearsal.wait_status_contains("--restore-from")?;
    rehearsal.finish(&log_gate())?;
    production.finish(&log_gate().allow(ANSWERED.0, ANSWERED.1))
}

#[test]
fn new_machines_restore_at_once_after_a_graceful_shutdown() -> Result<()> {
    let (mut production, mut successor) = production_and_rehearsal("shutdown", 3)?;
    production.wait_serving("after the snapshot")?;
    // Followers flush their last delta only once they know the epoch's first snapshot.
    wait_for(WAIT_TIMEOUT, "all nodes to see the snapshot", || {
        production.all().try_for_each(|n| {
            ensure!(
                production.status(n)?["store"]["verified"].as_u64() > Some(0),
                "n{n} has seen no verified snapshot"
            );
            Ok(())
        })
    })?;
    production.stop_all(Duration::ZERO)?;
    successor.start_all()?;
    successor.wait_healthy("after the restore")?;
    ensure!(lineage(&production)?.contains("recorded a graceful shutdown"), "{}", lineage(&production)?);
    successor.finish(&log_gate())?;
    production.finish(&log_gate())
}

#[test]
fn a_fenced_cluster_keeps_its_writes_and_continues_as_status_advises() -> Result<()> {
    let (mut production, mut rehearsal) = production_and_rehearsal("taken_over", 3)?;
    take_over(&mut production, &mut rehearsal)?;
    production.wait_status_contains("move `e2d` out of the data directory")?;
    production.stop_all(Duration::ZERO)?;
    for n in production.all() {
        fs_err::rename(production.data_dir(n).join("e2d"), production.dir().join(format!("e2d{n}")))?;
    }
    let store = production.dir().join("new-store");
    fs_err::create_dir(&store)?;
    production.set_store_dir(&store);
    production.start_all()?;
    production.wait_healthy("as a separate cluster")?;
    production.assert_no_loss("after the cluster was fenced")?;
    wait_for(WAIT_TIMEOUT, "a snapshot", || production.run_e2d(production.leader()?, &["snapshot", "save"]))?;
    rehearsal.finish(&log_gate().allow(ANSWERED.0, "fenced nodes challenge the newer epoch"))?;
    production.finish(&log_gate().allow(ANSWERED.0, ANSWERED.1))
}

#[test]
fn fenced_node_discards_its_writes_with_the_printed_command() -> Result<()> {
    let (mut production, mut rehearsal) = production_and_rehearsal("discarded", 1)?;
    let restored = production.latest_revision();
    take_over(&mut production, &mut rehearsal)?;
    wait_for(WAIT_TIMEOUT, "a snapshot", || rehearsal.run_e2d(1, &["snapshot", "save"]))?;
    rehearsal.finish(&log_gate().allow(ANSWERED.0, "fenced nodes challenge the newer epoch"))?;
    run_suggested_fix(&production, 1, &production.status(1)?)?;
    production.allow_loss_above(restored);
    production.wait_healthy("after restoring the newer epoch")?;
    production.assert_no_loss("although they were backed up")?;
    production.finish(&log_gate().allow(ANSWERED.0, ANSWERED.1))
}

#[test]
fn old_disk_image_warns_while_the_store_is_down_and_is_then_fenced() -> Result<()> {
    let (mut cluster, _) = Setup::new("old_image", 1).bootstrap()?;
    cluster.wait_for_snapshot()?;
    cluster.stop_all(Duration::ZERO)?;
    let [image, store, moved] = ["image", "store", "moved"].map(|name| cluster.dir().join(name));
    fs_err::rename(cluster.data_dir(1), &image)?;
    cluster.start(1)?;
    cluster.wait_healthy("after a restore")?;
    cluster.stop_all(Duration::ZERO)?;
    cluster.wipe(1)?;
    fs_err::rename(&image, cluster.data_dir(1))?;
    fs_err::rename(&store, &moved)?;
    cluster.start(1)?;
    cluster.wait_for_reason(1, "EpochUnconfirmed")?;
    wait_for(WAIT_TIMEOUT, "a write to the old data", || cluster.etcdctl(&["put", "stale", "x"]))?;
    fs_err::rename(&moved, &store)?;
    cluster.wait_for_reason(1, "FencedWithWrites")?;
    ensure!(cluster.write().is_err(), "the old image still serves");
    cluster.finish(&log_gate())
}
