//! Pause, quorum loss recovery and point-in-time restore, following the runbooks.

use crate::gate;
use anyhow::{Result, bail, ensure};
use e2d_testkit::blocks;
use e2d_tests_etcd::{Cluster, Setup, Store};
use jiff::Timestamp;
use std::time::Duration;

const PAUSE: &str = include_str!("../../../../docs/e2d/pause-resume.md");
const LOST: &str = include_str!("../../../../docs/runbooks/quorum-loss.md");
const BACK: &str = include_str!("../../../../docs/runbooks/point-in-time-restore.md");

/// Replaces every machine with one that has an empty disk.
fn replace_all(cluster: &mut Cluster) -> Result<()> {
    for n in cluster.all() {
        cluster.unplug(n)?;
        cluster.wipe(n)?;
    }
    cluster.start_all()
}

/// T7 S3 S9 S14: a cluster that is paused under writes loses none of them, whether it resumes from its disks or, after
/// they are wiped, from the store.
#[test]
fn pause_and_resume_lose_no_writes() -> Result<()> {
    let mut cluster = Setup::new("paused", 3).archives_every("1h").build()?;
    cluster.start_all()?;
    let born = cluster.is_whole("at birth")?;
    cluster.start_writing();
    cluster.records()?;
    let typed = blocks(PAUSE);
    let [pause, resume] = typed[..] else { bail!("{typed:?}") };
    let said = cluster.types(2, pause, &[])?;
    ensure!(said.contains("epoch 1 is paused"), "{said}");
    ensure!(cluster.write().is_err(), "a paused cluster serves");
    cluster.types(3, resume, &[])?;
    ensure!(cluster.is_whole("on its disks")? == born, "all are the members they were");
    cluster.lost_nothing("by a pause")?;

    cluster.lasts(Duration::from_secs(2));
    cluster.types(1, pause, &[])?;
    let before = cluster.newest();
    replace_all(&mut cluster)?;
    cluster.waits(1, "Paused")?;
    cluster.types(1, resume, &[])?;
    cluster.is_whole("without its disks")?;
    cluster.lost_nothing("by a pause, with the disks")?;
    ensure!(cluster.header()?.1 > before, "S9");
    cluster.passed(&gate())
}

/// Starts the cluster and a writer, and then restarts two of the three machines with empty disks.
fn lose_two(cluster: &mut Cluster) -> Result<()> {
    cluster.start_all()?;
    cluster.is_whole("at birth")?;
    cluster.start_writing();
    cluster.lasts(Duration::from_secs(3));
    for n in [2, 3] {
        cluster.power_off(n)?;
        cluster.wipe(n)?;
    }
    cluster.start(2)?;
    cluster.start(3)
}

/// S3: with `--quorum-loss-policy auto`, the loss of two of three disks needs no operator, and the survivor preserves
/// every acknowledged write.
#[test]
fn automatic_quorum_recovery_loses_no_writes() -> Result<()> {
    let mut cluster = Setup::new("two_lost", 3).archives_every("1h").build()?;
    for n in cluster.all() {
        cluster.flags(n, &["--quorum-loss-policy", "auto", "--delta-interval", "0"]);
    }
    lose_two(&mut cluster)?;
    cluster.is_whole("after two disks were lost")?;
    cluster.lost_nothing("that one disk had")?;
    cluster.passed(&gate())
}

/// S3 S21: after two of three disks are lost, an operator follows the quorum loss runbook, and no write is lost.
#[test]
fn operator_recovers_from_quorum_loss() -> Result<()> {
    let mut cluster = Setup::new("recovered", 3).archives_every("1h").build()?;
    lose_two(&mut cluster)?;
    cluster.tells("`e2d recover` rebuilds")?;
    // The new nodes give this advice before the survivor, where the commands are typed, has noticed the loss.
    cluster.waits(1, "QuorumLost")?;
    ensure!(cluster.write().is_err(), "one of three serves");
    let mut said = String::new();
    for block in blocks(LOST) {
        said += &cluster.types(1, block, &[])?;
    }
    let told = ["this node: ", ", term ", ", no data", "restorable to revision "];
    ensure!(said.contains("are at the same revision") || said.contains("uses the more recent source"), "{said}");
    ensure!(told.iter().all(|part| said.contains(part)), "{said}");
    cluster.is_whole("after a recovery")?;
    cluster.lost_nothing("that one disk had")?;
    cluster.passed(&gate())
}

/// S3 S21: a cluster without a backup store recovers from quorum loss once its nodes are restarted with one.
#[test]
fn quorum_loss_without_a_store_is_recovered_after_adding_one() -> Result<()> {
    let mut cluster = Setup::new("given_a_store", 3).store(Store::None).archives_every("1h").build()?;
    lose_two(&mut cluster)?;
    cluster.tells("restart all nodes with a backup store")?;
    let store = cluster.folder().join("store");
    cluster.store_at(&store);
    for n in cluster.all() {
        cluster.unplug(n)?;
        cluster.start(n)?;
    }
    cluster.tells("`e2d recover` rebuilds")?;
    for block in blocks(LOST) {
        cluster.types(1, block, &[])?;
    }
    cluster.is_whole("after a recovery")?;
    cluster.lost_nothing("that one disk had")?;
    cluster.passed(&gate())
}

/// S9 S14: a point-in-time restore keeps the writes from before that time and bumps the revision. Inspecting the
/// backups first does not affect the cluster.
#[test]
fn point_in_time_restore_keeps_earlier_writes() -> Result<()> {
    let mut cluster = Setup::new("goes_back", 3).archives_every("1h").build()?;
    cluster.start_all()?;
    cluster.is_whole("at birth")?;
    cluster.serves("before")?;
    let kept = cluster.newest();
    // Deltas are written once per second, so restore times have a resolution of one second.
    cluster.lasts(Duration::from_secs(3));
    let instant = Timestamp::now().to_string();
    cluster.lasts(Duration::from_secs(2));
    for _ in 0..5 {
        cluster.serves("after that")?;
    }
    let before = cluster.newest();
    cluster.records()?;
    let folder = cluster.folder().join("looked");
    let given = [("TIME", instant.as_str()), ("DIR", folder.as_str())];
    let typed = blocks(BACK);
    let [look, beside, go] = typed[..] else { bail!("{typed:?}") };
    let shown = cluster.types(1, look, &given)? + &cluster.types(2, beside, &given)?;
    ensure!(shown.contains("lost") && cluster.write().is_ok(), "the cluster was touched: {shown}");
    cluster.types(1, go, &given)?;
    cluster.forgive_above(kept);
    cluster.is_whole("of an earlier state")?;
    cluster.lost_nothing("from before the instant")?;
    ensure!(cluster.header()?.1 > before, "S9");
    cluster.passed(&gate())
}
