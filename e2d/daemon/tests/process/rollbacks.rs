//! S25, S32: a disk that is rolled back to after the last snapshot reuses revisions that the deltas have for other writes.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use e2d_backup::snapshot::SnapshotName;
use e2d_core::base::id::Epoch;
use e2d_testkit::{EtcdVersion, LogGate, Parts, copy, wait_for_text};
use serde_json::Value;
use std::process::Command;
use std::time::Duration;

/// The branch of the second start, whose writes the rollback discards.
const DISCARDED_BRANCH: &str = "2";

fn log_gate() -> LogGate {
    base_log_gate()
        .allow("BackupsAhead", "the disk was rolled back")
        .allow("ContinuityLost", "the disk was rolled back")
        .allow("quarantined etcd data", "a restore quarantines the old data")
}

fn put(cluster: &Cluster, value: &str) -> Result<()> {
    cluster.etcdctl(0, &["put", "k", value]).map(drop)
}

fn backed_up_value(cluster: &Cluster, flags: &[&str]) -> Result<String> {
    Ok(cluster.run_ok(0, &[&["keys", "get", "k"], flags].concat())?.trim().to_owned())
}

/// A write can reach a snapshot after its manifest has got its revision. If the writer then dies before verifying it,
/// the next branch begins before that write, and so leaves the snapshot out.
#[test]
fn an_unverified_snapshot_beyond_the_next_branch_does_not_count_as_a_backup() -> Result<()> {
    const NO_DELTAS: [&str; 1] = ["--delta-interval=0"];
    let mut cluster = Cluster::new("unverified-beyond-branch", EtcdVersion::V3_6, 1)?;
    cluster.serve_with(&NO_DELTAS)?;
    cluster.wait_first_snapshot(0)?;
    put(&cluster, "late")?;
    cluster.run_ok(0, &["snapshot", "save"])?;
    cluster.kill(0)?;

    // Leave only the snapshot of revision 2, unverified, and with a manifest from before that write.
    let (first, second) = (format!("{:020}", 1), format!("{:020}", 2));
    let script = format!(
        r#"cd store/archives/* && rm {first}-* && rm *.check && sed -i 's/"revision": 2,/"revision": 1,/' *.manifest &&
        for file in {second}-*; do mv $file {first}-${{file#*-}}; done"#
    );
    cluster.sh(0, &script)?;
    cluster.serve_with(&NO_DELTAS)?;

    wait_for_text(WAIT_TIMEOUT, "late", || backed_up_value(&cluster, &[]))?;
    cluster.wait_health(0, "healthy")?;
    cluster.finish(&base_log_gate())
}

/// Returns a node that serves at revision 2, while its deltas reach revision 5.
fn rolled_back(name: &str) -> Result<Cluster> {
    let mut cluster = Cluster::new(name, EtcdVersion::V3_6, 1)?;
    cluster.start_all()?;
    cluster.wait_first_snapshot(0)?;
    put(&cluster, "both")?;
    ensure!(cluster.stop(0)?.success());

    let (disk, image) = (cluster.data_dir(0), cluster.path("image"));
    copy(&disk, &image)?;
    cluster.start_all()?;
    for _ in 0..3 {
        put(&cluster, "earlier")?;
    }
    ensure!(cluster.stop(0)?.success());

    fs_err::remove_dir_all(&disk)?;
    fs_err::rename(&image, &disk)?;

    // A later snapshot from this disk would reveal the rollback, and keep etcd from starting.
    let snapshots = disk.with_file_name("store").join(SnapshotName::epoch_prefix(Epoch(1)));
    for entry in snapshots.read_dir_utf8()? {
        let entry = entry?;
        if !entry.file_name().starts_with("00000000000000000001-") {
            fs_err::remove_file(entry.path())?;
        }
    }

    cluster.start_all()?;
    Ok(cluster)
}

fn wait_backed_up(cluster: &Cluster, revision: i64) -> Result<()> {
    let is_backed_up =
        |status: &Value| status["health"]["state"] == "healthy" && status["store"]["reaches_revision"] == revision;
    cluster.wait_status(0, "proved backups", is_backed_up).map(drop)
}

#[test]
fn an_idle_node_begins_a_new_history_and_keeps_the_other() -> Result<()> {
    let cluster = rolled_back("rolled-back")?;
    wait_backed_up(&cluster, 2)?;

    cluster.wait_status(0, "the proof of the new history", |status| status["proof"]["revision"] == 2)?;
    assert_eq!(backed_up_value(&cluster, &[])?, "both");
    assert_eq!(backed_up_value(&cluster, &["--branch", DISCARDED_BRANCH])?, "earlier");

    let (_, notes) = cluster.outputs(0, &["snapshot", "list"])?;
    assert!(notes.contains(&format!("--branch {DISCARDED_BRANCH}")), "{notes}");
    cluster.finish(&log_gate())
}

#[test]
fn a_job_that_is_repeated_with_other_values_is_what_a_restore_gets() -> Result<()> {
    let mut cluster = rolled_back("rollback-repeated")?;
    for _ in 0..3 {
        put(&cluster, "later")?;
    }
    wait_backed_up(&cluster, 5)?;

    ensure!(cluster.stop(0)?.success());
    fs_err::remove_dir_all(cluster.data_dir(0))?;
    cluster.start_all()?;

    assert_eq!(cluster.value(0, "k")?, "later");
    cluster.finish(&log_gate())
}

#[test]
fn keys_return_from_the_other_history_although_their_revisions_are_equal() -> Result<()> {
    let cluster = rolled_back("rollback-keys")?;
    for _ in 0..3 {
        put(&cluster, "later")?;
    }
    wait_backed_up(&cluster, 5)?;

    let restore = ["keys", "restore", "k", "--revision=5", "--overwrite", "--branch", DISCARDED_BRANCH, "-o", "json"];
    let preview: Value = serde_json::from_str(&cluster.run_ok(0, &restore)?)?;
    let next = preview["next"].as_str().context("the preview has nothing to write")?;
    let applied = cluster.sh(0, next)?;
    assert_eq!(cluster.value(0, "k")?, "earlier");

    let undo = applied.lines().find_map(|line| line.strip_prefix("Undo: ")).context("no undo command")?;
    cluster.sh(0, &format!("{undo} --yes"))?;
    assert_eq!(cluster.value(0, "k")?, "later");
    cluster.finish(&log_gate())
}

#[test]
fn a_paused_cluster_is_restored_to_the_other_history() -> Result<()> {
    let cluster = rolled_back("rollback-undone")?;
    put(&cluster, "later")?;
    wait_backed_up(&cluster, 3)?;

    cluster.run_ok(0, &["pause", "--yes"])?;
    let restore = ["restore", "--at", "now", "--branch", DISCARDED_BRANCH, "--cluster", "--yes"];
    cluster.assert_fails(0, 1, &[&restore[..], &["--lost=1234567890abcdef"]].concat(), &["MemberNotFound"])?;
    assert_eq!(backed_up_value(&cluster, &[])?, "later", "the refused request has changed the live history");

    cluster.run_ok(0, &restore)?;

    cluster.wait_health(0, "healthy")?;
    assert_eq!(cluster.value(0, "k")?, "earlier");
    cluster.finish(&log_gate())
}

mod slow {
    use super::*;

    #[test]
    fn the_other_history_is_deleted_only_on_request() -> Result<()> {
        let cluster = rolled_back("rollback-deleted")?;
        put(&cluster, "later")?;
        wait_backed_up(&cluster, 3)?;

        cluster.assert_fails(0, 1, &["snapshot", "prune", "--delete-branch=3", "--yes"], &["is the live history"])?;
        cluster.run_ok(0, &["snapshot", "prune", "--delete-branch", DISCARDED_BRANCH, "--yes"])?;

        cluster.assert_fails(0, 1, &["keys", "get", "k", "--branch", DISCARDED_BRANCH], &["were deleted"])?;
        let (_, notes) = cluster.outputs(0, &["snapshot", "list"])?;
        assert!(!notes.contains("another history"), "{notes}");
        let deltas = e2d_testkit::run_command(Command::new("find").arg(cluster.path("store/segments")))?;
        assert!(!deltas.contains("-0000000000000002"), "the branch's deltas remain: {deltas}");
        assert_eq!(backed_up_value(&cluster, &[])?, "later");
        cluster.finish(&log_gate())
    }

    #[test]
    fn a_lost_branch_record_is_rewritten_or_else_stops_a_restore() -> Result<()> {
        let mut cluster = rolled_back("rollback-record")?;
        put(&cluster, "later")?;
        wait_backed_up(&cluster, 3)?;

        let (record, saved) = (cluster.path("store/branches"), cluster.path("saved"));
        fs_err::remove_file(&record)?;
        wait_for_text(Duration::from_mins(1), "diverged", || Ok(fs_err::read_to_string(&record)?))?;
        wait_backed_up(&cluster, 3)?;

        ensure!(cluster.stop(0)?.success());
        fs_err::remove_dir_all(cluster.data_dir(0))?;
        fs_err::rename(&record, &saved)?;
        cluster.start(0)?;
        cluster.wait_status(0, "the refusal", |status| status["health"]["reason"] == "BranchRecordMissing")?;

        fs_err::rename(&saved, &record)?;
        cluster.wait_health(0, "healthy")?;
        assert_eq!(cluster.value(0, "k")?, "later");
        cluster.finish(&log_gate())
    }

    #[test]
    fn a_restart_without_the_branch_record_does_not_revive_the_discarded_writes() -> Result<()> {
        let mut cluster = rolled_back("rollback-record-restart")?;
        put(&cluster, "later")?;
        wait_backed_up(&cluster, 3)?;
        ensure!(cluster.stop(0)?.success());
        fs_err::remove_file(cluster.path("store/branches"))?;

        let replica = cluster.path("replica");
        fs_err::create_dir(&replica)?;
        let store = format!("file://{}/", cluster.path("store"));
        let copy = ["snapshot", "copy", "--snapshot-url", &store, "--to", &format!("file://{replica}/")];
        cluster.assert_fails(0, 1, &copy, &["BranchRecordMissing"])?;

        cluster.start_all()?;
        wait_backed_up(&cluster, 3)?;
        assert_eq!(backed_up_value(&cluster, &[])?, "later");
        cluster.run_ok(0, &copy)?;
        cluster.finish(&log_gate())
    }

    #[test]
    fn a_restore_by_id_without_the_branch_record_is_needed_only_once() -> Result<()> {
        let mut cluster = rolled_back("rollback-record-restore")?;
        wait_backed_up(&cluster, 2)?;
        let listed: Value = serde_json::from_str(&cluster.run_ok(0, &["snapshot", "list", "-o", "json"])?)?;
        let snapshot = listed[0]["id"].as_str().context("no snapshot is listed")?;

        ensure!(cluster.stop(0)?.success());
        fs_err::remove_dir_all(cluster.data_dir(0))?;
        fs_err::remove_file(cluster.path("store/branches"))?;
        cluster.start(0)?;
        cluster.wait_status(0, "the refusal", |status| status["health"]["reason"] == "BranchRecordMissing")?;

        cluster.run_ok(0, &["restore", snapshot, "--cluster", "--yes"])?;
        cluster.wait_health(0, "healthy")?;
        put(&cluster, "restored")?;

        ensure!(cluster.stop(0)?.success());
        fs_err::remove_dir_all(cluster.data_dir(0))?;
        cluster.start_all()?;
        assert_eq!(cluster.value(0, "k")?, "restored");
        cluster.finish(&log_gate())
    }

    #[test]
    fn an_older_release_refuses_a_store_with_two_histories() -> Result<()> {
        let cluster = rolled_back("rollback-refused")?;
        wait_backed_up(&cluster, 2)?;

        let mut older = Command::new(Parts::locate()?.released_e2d()?);
        older.args(["restore", "--yes", "--into", cluster.path("restored").as_str()]);
        let output = older.args(["--snapshot-url", &format!("file://{}/", cluster.path("store"))]).output()?;

        let message = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success(), "{message}");
        assert!(message.contains("format 2"), "{message}");
        cluster.finish(&log_gate())
    }
}
