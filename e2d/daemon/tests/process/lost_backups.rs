//! The backup store loses objects, or has none yet when a node stops (S3, S25, S26).

mod slow;

use crate::exports::served_keys;
use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use crate::replicas::put;
use anyhow::{Result, bail, ensure};
use e2d_testkit::{EtcdVersion, LogGate, wait_for_text};

/// Starts a node whose revisions 2, 3 and 4 set the key `k` to their number, each in its own delta.
fn with_three_deltas(test: &str) -> Result<Cluster> {
    let mut cluster = Cluster::new(test, EtcdVersion::V3_6, 1)?;
    cluster.serve_with(&["--delta-interval=100ms"])?;
    cluster.wait_first_snapshot(0)?;
    for value in ["2", "3", "4"] {
        cluster.wait_backed_up(0, put(&cluster, "k", value)?)?;
    }
    Ok(cluster)
}

fn lose_delta(cluster: &Cluster, revision: i64) -> Result<()> {
    cluster.sh(0, &format!("rm store/segments/*/*/{revision:020}-*")).map(drop)
}

fn restored_value(cluster: &mut Cluster) -> Result<String> {
    cluster.destroy(0)?;
    cluster.start_all()?;
    cluster.value(0, "k")
}

pub(crate) fn allowing(codes: &[&'static str]) -> LogGate {
    codes.iter().fold(base_log_gate(), |gate, code| gate.allow(code, "the test damages a store on purpose"))
}

#[test]
fn an_import_that_a_cluster_with_data_passes_over_is_kept_and_reported() -> Result<()> {
    let mut cluster = Cluster::bootstrap("unused-import", EtcdVersion::V3_6, 1)?;
    cluster.sh(0, "e2d snapshot save old.db")?;
    cluster.stop(0)?;
    cluster.sh(0, "rm -r store && mkdir store && e2d snapshot import old.db")?;
    cluster.start_all()?;

    let advice = |status: &serde_json::Value| status["advice"].to_string();
    let status = cluster.wait_status(0, "the advice", |status| advice(status).contains("imported snapshot"))?;
    cluster.sh(0, advice(&status).split('`').nth(1).unwrap_or("false"))?;

    ensure!(cluster.path("import.db").exists(), "the advice exported nothing");
    cluster.finish(&allowing(&["ImportUnused", "LineageMissing"]))
}

#[test]
fn a_lost_delta_is_reported_until_a_snapshot_repairs_it() -> Result<()> {
    let mut cluster = Cluster::new("lost-delta", EtcdVersion::V3_6, 1)?;
    cluster.serve_with(&["--delta-interval=100ms"])?;
    cluster.wait_first_snapshot(0)?;
    cluster.wait_backed_up(0, put(&cluster, "k", "2")?)?;

    lose_delta(&cluster, 2)?;
    put(&cluster, "k", "3")?;
    wait_for_text(WAIT_TIMEOUT, "was backed up, but a restore reaches only revision 1", || cluster.log(0))?;

    cluster.wait_health(0, "healthy")?;
    assert_eq!(restored_value(&mut cluster)?, "3");
    cluster.finish(&allowing(&["BackupsIncomplete"]))
}

#[test]
fn no_restore_ends_at_a_gap_without_consent() -> Result<()> {
    let mut cluster = with_three_deltas("delta-gap")?;
    cluster.destroy(0)?;
    lose_delta(&cluster, 3)?;

    let restore_from = "mkdir new && ! e2d doctor --snapshot-url file://new --restore-from file://store";
    for (command, expected) in [
        ("! e2d restore --into copy --yes", "--revision 2"),
        ("! e2d snapshot verify --drill", "DrillFailed"),
        ("! e2d doctor", "only revision 2 can be restored"),
        (restore_from, "--restore-revision 2"),
    ] {
        let output = cluster.sh(0, &format!("{command} 2>&1"))?;
        ensure!(output.split_whitespace().collect::<Vec<_>>().join(" ").contains(expected), "{command}: {output}");
    }

    cluster.start(0)?;
    cluster.wait_health(0, "unavailable: SnapshotDamaged")?;
    // On a node, a drill can record its result.
    cluster.sh(0, "! e2d snapshot verify --drill")?;
    cluster.run_fix(0, "e2d restore --revision 2")?;
    assert_eq!(cluster.value(0, "k")?, "2");
    cluster.finish(&allowing(&["SnapshotDamaged"]))
}

#[test]
fn a_last_delta_that_is_lost_after_a_shutdown_blocks_the_restore_until_it_is_back() -> Result<()> {
    let mut cluster = with_three_deltas("lost-tail")?;
    cluster.stop(0)?;
    cluster.sh(0, "rm -r n0 && cp -a store/segments saved")?;
    lose_delta(&cluster, 4)?;

    cluster.start(0)?;
    cluster.wait_health(0, "unavailable: SnapshotDamaged")?;
    cluster.sh(0, "cp -aln saved/. store/segments")?;
    cluster.wait_serving(0)?;
    assert_eq!(cluster.value(0, "k")?, "4");
    cluster.finish(&allowing(&["SnapshotDamaged"]))
}

#[test]
fn a_graceful_stop_takes_a_snapshot_if_deltas_are_not_enough() -> Result<()> {
    let mut cluster = with_three_deltas("stop-snapshot")?;
    let damages = ["rm store/segments/*/*/*3-0*2-*", "rm -r store/archives", "true"];
    for (round, damage) in damages.into_iter().enumerate() {
        put(&cluster, "k", damage)?;
        cluster.sh(0, damage)?;
        ensure!(cluster.stop(0)?.success());

        fs_err::remove_dir_all(cluster.data_dir(0))?;
        // The last round has no deltas at all.
        cluster.serve_with(&[if round == 1 { "--delta-interval=0" } else { "--delta-interval=100ms" }])?;
        assert_eq!(cluster.value(0, "k")?, damage);
        cluster.wait_status(0, "a snapshot", |status| status["store"]["newest_epoch"] == round + 2)?;
    }
    cluster.finish(&allowing(&["BackupsIncomplete"]))
}

#[test]
fn a_stop_that_cannot_back_up_names_the_revisions() -> Result<()> {
    let mut cluster = with_three_deltas("stop-unsaved")?;
    cluster.sh(0, "mv store gone && touch store")?;
    put(&cluster, "k", "5")?;
    put(&cluster, "k", "6")?;
    cluster.stop(0)?;

    let log = cluster.log(0)?;
    let is_report = |line: &str| ["ERROR", "WritesNotBackedUp", "5 to 6"].iter().all(|part| line.contains(part));
    ensure!(log.lines().any(is_report), "{log}");
    cluster.finish(&allowing(&["WritesNotBackedUp", "FinalDeltaFailed"]))
}

#[test]
fn a_store_that_was_truncated_in_a_crash_heals() -> Result<()> {
    let mut cluster = with_three_deltas("truncated-store")?;
    cluster.kill(0)?;
    cluster.sh(0, "find store -type f -exec truncate --size 0 {} +")?;

    cluster.start_all()?;
    cluster.wait_status(0, "the repair", |status| status["store"]["newest_revision"] == 4)?;

    assert_eq!(restored_value(&mut cluster)?, "4");
    cluster.finish(&allowing(&["StoreInvalid", "EpochUnconfirmed", "SnapshotUnreadable", "BackupsIncomplete"]))
}

#[test]
fn hints_lead_to_an_unverified_snapshot_and_never_to_discarded_writes() -> Result<()> {
    let mut cluster = with_three_deltas("gap-hints")?;
    cluster.run_ok(0, &["restore", "--revision=3", "--cluster", "--yes"])?;
    cluster.wait_status(0, "a snapshot", |status| status["store"]["newest_epoch"] == 2)?;
    let last_write = put(&cluster, "k", "later")?;
    cluster.stop(0)?;
    cluster.sh(0, "rm store/archives/*2/*.check")?;

    let refusal = cluster.sh(0, "! e2d restore --into copy --yes 2>&1")?;
    let refusal = refusal.split_whitespace().collect::<Vec<_>>().join(" ");
    let commands: Vec<_> = refusal.split('`').skip(1).step_by(2).collect();
    let [verify, "--revision 3"] = commands[..] else { bail!("{refusal}") };

    cluster.sh(0, &format!("{verify} && e2d restore --into copy --yes"))?;
    assert_eq!(served_keys(&cluster, "copy")?[0]["mod_revision"], last_write);
    cluster.finish(&base_log_gate().allow("quarantined etcd data", "a restore replaces the data"))
}

#[test]
fn a_lost_final_snapshot_is_a_gap() -> Result<()> {
    let mut cluster = Cluster::new("lost-final", EtcdVersion::V3_6, 1)?;
    cluster.serve_with(&["--delta-interval=0"])?;
    cluster.wait_first_snapshot(0)?;
    let revision = put(&cluster, "k", "v")?;
    cluster.run_ok(0, &["pause", "--yes"])?;
    cluster.destroy(0)?;

    for objects in [".db.zst", ""] {
        cluster.sh(0, &format!("rm store/archives/*/{revision:020}-*{objects}"))?;
        let refusal = cluster.sh(0, "! e2d doctor && ! e2d restore --into copy --yes 2>&1")?;
        ensure!(refusal.contains("a backup is missing"), "{refusal}");
    }
    cluster.finish(&base_log_gate())
}
