//! Pause, quorum loss recovery and point-in-time restore, following the runbooks.

use crate::log_gate;
use anyhow::{Result, bail, ensure};
use e2d_testkit::{blocks, is_waiting, manual};
use e2d_tests_etcd::{Cluster, Setup, Store};
use jiff::Timestamp;
use std::time::Duration;

const PAUSE: &str = include_str!("../../../../docs/e2d/pause-resume.md");
const QUORUM_LOSS: &str = include_str!("../../../../docs/runbooks/quorum-loss.md");
const POINT_IN_TIME_RESTORE: &str = include_str!("../../../../docs/runbooks/point-in-time-restore.md");

/// Replaces every machine with one that has an empty disk.
fn replace_all(cluster: &mut Cluster) -> Result<()> {
    for n in cluster.all() {
        cluster.ensure_off(n)?;
        cluster.wipe(n)?;
    }
    cluster.start_all()
}

/// T7 S3 S9 S14: a cluster that is paused under writes loses none of them, whether it resumes from its disks or, after
/// they are wiped, from the store.
#[test]
fn pause_and_resume_lose_no_writes() -> Result<()> {
    let (mut cluster, initial) = Setup::new("paused", 3).snapshot_interval("1h").bootstrap()?;
    cluster.start_writing()?;
    cluster.wait_for_delta()?;
    let commands = blocks(PAUSE);
    let [pause, resume] = commands[..] else { bail!("{commands:?}") };
    let output = cluster.run_runbook(2, pause, &[])?;
    ensure!(output.contains("epoch 1 is paused"), "{output}");
    ensure!(cluster.write().is_err(), "a paused cluster serves");
    cluster.run_runbook(3, resume, &[])?;
    cluster.wait_same_members(&initial, "after resuming from the disks")?;
    cluster.assert_no_loss("after a pause and resume")?;

    cluster.sleep(Duration::from_secs(2));
    cluster.run_runbook(1, pause, &[])?;
    let before = cluster.latest_revision();
    replace_all(&mut cluster)?;
    cluster.wait_for_reason(1, "Paused")?;
    cluster.run_runbook(1, resume, &[])?;
    cluster.wait_healthy("after resuming from the store")?;
    cluster.assert_no_loss("after a pause and the loss of all disks")?;
    ensure!(cluster.header()?.1 > before, "the revision did not increase across the restore (S9)");
    cluster.finish(&log_gate())
}

/// Starts the cluster and a writer, and then restarts two of the three machines with empty disks.
fn lose_two_disks(cluster: &mut Cluster) -> Result<()> {
    cluster.start_all()?;
    cluster.wait_healthy("after bootstrap")?;
    cluster.start_writing()?;
    cluster.sleep(Duration::from_secs(3));
    for n in [2, 3] {
        cluster.destroy(n)?;
    }
    cluster.start(2)?;
    cluster.start(3)
}

/// S3: with `--quorum-loss-policy auto`, the loss of two of three disks needs no operator, and the survivor preserves
/// every acknowledged write.
#[test]
fn automatic_quorum_recovery_loses_no_writes() -> Result<()> {
    let mut cluster = Setup::new("two_lost", 3).snapshot_interval("1h").build()?;
    cluster.set_all_flags(&["--quorum-loss-policy", "auto", "--delta-interval", "0"]);
    lose_two_disks(&mut cluster)?;
    cluster.wait_healthy("after two disks were lost")?;
    cluster.assert_no_loss("although the surviving disk had them")?;
    cluster.finish(&log_gate())
}

/// S3 S21: a cluster without a backup store recovers from quorum loss once its nodes are restarted with one.
#[test]
fn quorum_loss_without_a_store_is_recovered_after_adding_one() -> Result<()> {
    let mut cluster = Setup::new("given_a_store", 3).store(Store::None).snapshot_interval("1h").build()?;
    lose_two_disks(&mut cluster)?;
    cluster.wait_status_contains("restart all nodes with a backup store")?;
    let store = cluster.dir().join("store");
    cluster.set_store_dir(&store);
    for n in cluster.all() {
        cluster.ensure_off(n)?;
        cluster.start(n)?;
    }
    cluster.wait_status_contains("`e2d recover` rebuilds")?;
    for block in blocks(QUORUM_LOSS) {
        cluster.run_runbook(1, block, &[])?;
    }
    cluster.wait_healthy("after a recovery")?;
    cluster.assert_no_loss("although the surviving disk had them")?;
    cluster.finish(&log_gate())
}

/// S9 S14: a point-in-time restore keeps the writes from before that time and bumps the revision. Inspecting the
/// backups first does not affect the cluster.
#[test]
fn point_in_time_restore_keeps_earlier_writes() -> Result<()> {
    let (mut cluster, _) = Setup::new("point_in_time", 3).snapshot_interval("1h").bootstrap()?;
    cluster.wait_for_first_snapshot()?;
    cluster.wait_serving("before the restore point")?;
    let kept = cluster.latest_revision();
    // Deltas are written once per second, so restore times have a resolution of one second.
    cluster.sleep(Duration::from_secs(3));
    let instant = Timestamp::now().to_string();
    cluster.sleep(Duration::from_secs(2));
    for _ in 0..5 {
        cluster.wait_serving("after the restore point")?;
    }
    let before = cluster.latest_revision();
    cluster.wait_for_delta()?;
    let dir = cluster.dir().join("inspected");
    let given = [("TIME", instant.as_str()), ("DIR", dir.as_str())];
    let commands = blocks(POINT_IN_TIME_RESTORE);
    let [preview, restore_to_dir, restore] = commands[..] else { bail!("{commands:?}") };
    let shown = cluster.run_runbook(1, preview, &given)? + &cluster.run_runbook(2, restore_to_dir, &given)?;
    ensure!(
        shown.contains("lost") && cluster.write().is_ok(),
        "the preview lists no lost writes, or it disrupted the cluster: {shown}"
    );
    manual::check_output("docs/runbooks/point-in-time-restore.md", "e2d restore --at $TIME --cluster", &shown)?;

    cluster.run_runbook(1, restore, &given)?;
    cluster.allow_loss_above(kept);
    cluster.wait_healthy("after the point-in-time restore")?;
    cluster.assert_no_loss("from before the restore point")?;
    ensure!(cluster.header()?.1 > before, "the revision did not increase across the restore (S9)");
    cluster.finish(&log_gate())
}

mod smoke {
    use super::*;

    /// S3 S21: after two of three disks are lost, an operator follows the quorum loss runbook, and no write is lost.
    #[test]
    fn operator_recovers_from_quorum_loss() -> Result<()> {
        let mut cluster = Setup::new("recovered", 3).snapshot_interval("1h").build()?;
        lose_two_disks(&mut cluster)?;
        cluster.wait_status_contains("`e2d recover` rebuilds")?;
        // The new nodes give this advice before the survivor has noticed the loss, and the runbook's commands run on the
        // survivor.
        cluster.wait_for_reason(1, "QuorumLost")?;
        ensure!(cluster.write().is_err(), "a write succeeded with one of three members");
        let mut output = String::new();
        for block in blocks(QUORUM_LOSS) {
            output += &cluster.run_runbook(1, block, &[])?;
        }
        let expected = ["this node: ", ", term ", ", no data", "restorable to revision "];
        ensure!(
            output.contains("are at the same revision") || output.contains("uses the more recent source"),
            "{output}"
        );
        ensure!(expected.iter().all(|part| output.contains(part)), "{output}");
        for command in ["e2d status", "e2d recover"] {
            manual::check_output("docs/runbooks/quorum-loss.md", command, &output)?;
        }

        cluster.wait_healthy("after a recovery")?;
        cluster.assert_no_loss("although the surviving disk had them")?;
        cluster.finish(&log_gate())
    }
}

#[test]
fn request_through_a_spare_ends_when_the_members_serve() -> Result<()> {
    let mut cluster = Setup::new("request_on_spare", 2).size_flag(1).build()?;
    cluster.start(1)?;
    cluster.wait_serving("with a single member")?;
    cluster.start(2)?;
    cluster.wait_status(2, "the node to become a spare", |status| is_waiting(status, "ClusterFull"))?;

    cluster.run_e2d(1, &["pause", "--yes"])?;
    cluster.wait_status(2, "the pause", |status| status["lineage"]["state"] == "paused")?;
    let outcome = cluster.run_e2d(2, &["resume", "--timeout", "1m"])?;

    ensure!(outcome.contains("this node is a spare"), "{outcome}");
    cluster.finish(&log_gate())
}
