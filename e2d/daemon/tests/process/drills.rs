//! S15, S19, S21: restore drills run, publish their result, and leave no copy of the database behind.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use crate::listeners::get;
use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, wait_for, wait_until};
use serde_json::Value;
use std::os::unix::fs::FileExt as _;

/// The log message of a successful drill.
const PASSED: &str = "restore drill passed";
/// The log message of a failed drill.
const FAILED: &str = "restore drill failed; the backup no longer counts as verified";

/// Returns whether the status shows that the last drill passed, at `revision` or later.
fn drill_passed(status: &Value, revision: i64) -> bool {
    let drill = &status["store"]["drill"];
    drill["fault"] == "" && drill["revision"].as_i64() >= Some(revision)
}

/// Returns whether the backups have every revision of the cluster.
fn is_complete(status: &Value) -> bool {
    status["store"]["lag_revisions"] == 0
}

fn run_drills_under_load(clusters: &[(EtcdVersion, usize)]) -> Result<()> {
    for &(version, size) in clusters {
        let mut cluster = Cluster::new("drills", version, size)?;
        cluster.link_binaries(version)?;
        let flags = ["--drill-interval", "1s", "--delta-interval", "100ms"];
        cluster.serve_with(&flags)?;
        let leader = cluster.leader()?;
        let mut n = 0;
        let mut drilled = |from: i64| {
            cluster.wait_status(leader, "a backup to be restored under writes", |status| {
                n += 1;
                let (key, value) = (format!("k{}", n % 7), n.to_string());
                let _ = cluster.etcdctl(leader, &["put", &key, &value]);
                let _ = cluster.etcdctl(leader, &["del", &format!("k{}", n % 3)]);
                drill_passed(status, from)
            })
        };
        let status = drilled(2)?;
        // Compact only up to the backed-up revision: going further would break the delta chain.
        cluster.etcdctl(leader, &["compact", &status["store"]["reaches_revision"].to_string()])?;
        let revision = |status: &Value| status["revision"].as_i64().context("no revision");
        drilled(revision(&cluster.status(leader)?)? + 1)?;
        // Stop writing, and compact all history. A drill may already be running, so wait for two more.
        let head = revision(&cluster.wait_status(leader, "the backups to have every write", is_complete)?)?;
        cluster.etcdctl(leader, &["compact", &head.to_string()])?;
        let count = || (0..size).map(|n| Ok(cluster.log(n)?.matches(PASSED).count())).sum::<Result<usize>>();
        for wanted in [count()? + 1, count()? + 2] {
            wait_for(WAIT_TIMEOUT, "another drill", || -> Result<()> {
                ensure!(count()? >= wanted, "{} of {wanted}", count()?);
                Ok(())
            })?;
        }
        let status = cluster
            .wait_status(leader, "the last drill's result in the status", |status| drill_passed(status, head))?;
        let drill = &status["store"]["drill"];
        for step in ["fetch_seconds", "restore_seconds", "start_seconds"] {
            ensure!(
                drill[step].as_f64().is_some_and(|seconds| seconds < WAIT_TIMEOUT.as_secs_f64()),
                "{step}: {drill:#}"
            );
        }
        ensure!(
            (drill["node"] == status["node"]) == (size == 1),
            "a follower must run the drill, if there is one: {status:#}"
        );
        let (_, metrics) = get(cluster.address(leader), "/metrics")?;
        for line in ["e2d_drill_passed 1.0", "e2d_drill_seconds{step=\"restore\"} ", "e2d_drill_age_seconds "] {
            ensure!(metrics.lines().any(|found| found.starts_with(line)), "{line} is not in\n{metrics}");
        }
        ensure!(cluster.run_ok(leader, &["status"])?.contains("drill     passed "));
        cluster.finish(&base_log_gate())?;
    }
    Ok(())
}

/// Silent corruption of the member's database makes it differ from the intact backup. The drill fails, the status gives
/// a remedy, and a new snapshot is taken immediately.
#[test]
fn drill_detects_a_backup_that_differs_from_the_cluster() -> Result<()> {
    let (right, wrong) = (b"the-right-value", b"the-wrong-value");
    let mut cluster = Cluster::new("differs", EtcdVersion::V3_6, 1)?;
    // The next drill passes, so the interval must be long enough to read the status in between.
    cluster.serve_with(&["--drill-interval", "4s"])?;
    cluster.etcdctl(0, &["put", "here", "the-right-value"])?;
    cluster.etcdctl(0, &["put", "after", "it"])?;
    cluster.wait_status(0, "a drill to pass", |status| drill_passed(status, 3))?;
    let database = cluster.data_dir(0).join("member/snap/db");
    let file = std::fs::OpenOptions::new().read(true).write(true).open(&database)?;
    let corrupt = || {
        // The data is at the start of the file, and searching all of it would be slow.
        let mut bytes = vec![0; 1 << 20];
        file.read_exact_at(&mut bytes, 0)?;
        let mut matches = bytes.windows(right.len()).enumerate().filter(|(_, window)| window == right).peekable();
        matches.peek().ok_or_else(|| std::io::Error::other("the value is not in the database file"))?;
        matches.try_for_each(|(at, _)| file.write_all_at(wrong, at as u64))
    };
    wait_for(WAIT_TIMEOUT, "the write to reach the disk", corrupt)?;
    cluster.wait_status(0, "the failed drill to be reported", |status| {
        // etcd may have moved the value to another page meanwhile.
        let _ = corrupt();
        let fault = status["store"]["drill"]["fault"].as_str().unwrap_or_default();
        fault.contains("differs from the cluster")
            && status["health"]["reason"] == "BackupUnrestorable"
            && status["advice"].to_string().contains("--drill")
    })?;

    // The corrupt data begins a new history, so that the earlier backups never expire.
    wait_for(WAIT_TIMEOUT, "the earlier backups to be set aside", || {
        let list: Value = serde_json::from_str(&cluster.run_ok(0, &["snapshot", "list", "--output", "json"])?)?;
        let states: Vec<&Value> = list.as_array().into_iter().flatten().map(|row| &row["state"]).collect();
        ensure!(states == ["verified", "other history", "other history"], "{list:#}");
        Ok(())
    })?;

    cluster.wait_status(0, "a drill of the new snapshot to pass", |status| drill_passed(status, 3))?;

    let log_gate = base_log_gate()
        .allow(FAILED, "the test corrupts the member's database")
        .allow("BackupsAhead", "the next snapshot differs from the deltas")
        .allow("ContinuityLost", "the next snapshot differs from the deltas")
        .allow("BackupsIncomplete", "an audit between the failed drill and the next snapshot finds none verified");
    cluster.finish(&log_gate)
}

/// S19: an interrupted drill leaves no copy of the database. A graceful stop does not wait for the drill, and removes
/// the copy; after a kill, the next start removes it.
#[test]
fn interrupted_drill_leaves_no_database_copy() -> Result<()> {
    let mut cluster = Cluster::new("interrupted-drill", EtcdVersion::V3_6, 1)?;
    let bin_dir = cluster.link_binaries(EtcdVersion::V3_6)?;
    let pid_file = bin_dir.join("etcdutl.pid");
    cluster.hang_etcdutl(&pid_file)?;
    let drill_dir = cluster.data_dir(0).join("e2d/drill");
    for is_killed in [false, true] {
        cluster.serve_with(&["--drill-interval", "1s"])?;
        let pid = wait_for(WAIT_TIMEOUT, "a drill to begin", || -> Result<i32> {
            Ok(fs_err::read_to_string(&pid_file)?.trim().parse()?)
        })?;
        ensure!(drill_dir.join("restore.db").exists(), "etcdutl's input restore.db is missing");
        if is_killed {
            cluster.kill(0)?;
            ensure!(drill_dir.join("restore.db").exists(), "there is nothing for the next start to remove");
        } else {
            ensure!(cluster.stop(0)?.success() && !drill_dir.exists(), "a copy of the database is left");
        }
        wait_until(WAIT_TIMEOUT, "etcdutl to exit", || Ok(!Utf8Path::new(&format!("/proc/{pid}")).exists()))?;
        fs_err::remove_file(&pid_file)?;
    }
    cluster.serve_with(&["--drill-interval", "0"])?;
    ensure!(!drill_dir.exists(), "a copy of the database is left");
    cluster.finish(&base_log_gate())
}

/// S15: nothing would replace the snapshot, so a damaged delta must not keep a restore from using it.
#[test]
fn drill_that_fails_on_a_delta_without_a_cluster_leaves_the_snapshot_verified() -> Result<()> {
    let mut cluster = Cluster::new("damaged-delta", EtcdVersion::V3_6, 1)?;
    cluster.serve_with(&["--drill-interval", "0"])?;
    cluster.wait_status(0, "the first snapshot", is_complete)?;
    cluster.etcdctl(0, &["put", "k", "v"])?;
    cluster.wait_status(0, "the write to be backed up", |status| is_complete(status) && status["revision"] == 2)?;
    ensure!(cluster.stop(0)?.success());

    let store = cluster.path("store");
    let damage = format!("find {store}/segments -type f -exec truncate --size 20 {{}} +");
    e2d_testkit::run_command(std::process::Command::new("sh").args(["-c", &damage]))?;

    let (url, bin_dir) = (format!("file://{store}/"), cluster.bin_dir().to_string());
    let drill = ["snapshot", "verify", "--drill", "--snapshot-url", &url, "--etcd-bin-dir", &bin_dir];
    let drilled = cluster.run(0, &drill)?;
    ensure!(String::from_utf8_lossy(&drilled.stderr).contains("DrillFailed"), "{drilled:?}");

    let list = cluster.run_ok(0, &["snapshot", "list", "--output", "json", "--snapshot-url", &url])?;
    ensure!(serde_json::from_str::<Value>(&list)?[0]["state"] == "verified", "{list}");
    cluster.finish(&base_log_gate())
}

mod slow {
    use super::*;

    /// A follower restores the latest snapshot and its deltas while clients write, delete and compact, and the restored
    /// data matches the cluster. Other nodes report the result and how long the restore took. In a single-node cluster, the
    /// only member runs the drill.
    #[test]
    fn drills_pass_under_write_load() -> Result<()> {
        run_drills_under_load(&[(EtcdVersion::V3_6, 3)])
    }

    #[test]
    fn drills_pass_on_older_etcd_versions() -> Result<()> {
        run_drills_under_load(&[(EtcdVersion::V3_4, 1), (EtcdVersion::V3_5, 1)])
    }

    /// `e2d snapshot verify --drill` runs a drill whether the node is up or down. If the node is down, there is no cluster
    /// to compare with. The result of a drill that was compared with the cluster is recorded in the backup store.
    #[test]
    fn manual_drill_works_with_and_without_a_running_node() -> Result<()> {
        let mut cluster = Cluster::new("manual-drill", EtcdVersion::V3_6, 1)?;
        cluster.serve_with(&["--drill-interval", "0"])?;
        cluster.etcdctl(0, &["put", "k", "v"])?;
        cluster.wait_status(0, "the write to be backed up", |status| is_complete(status) && status["revision"] == 2)?;
        let store = format!("file://{}/", cluster.path("store"));
        let bin_dir = cluster.bin_dir().to_string();
        let args = ["snapshot", "verify", "--drill", "--snapshot-url", &store, "--etcd-bin-dir", &bin_dir];
        cluster.assert_prints(0, &args, &["reached revision 2 in ", "the restored data matches the cluster"])?;
        let status =
            cluster.wait_status(0, "the daemon to report the drill's result", |status| drill_passed(status, 2))?;
        ensure!(cluster.stop(0)?.success());
        cluster.assert_prints(0, &args, &["not compared with a cluster: no local etcd is running"])?;
        ensure!(!cluster.data_dir(0).join("e2d/drill").exists(), "a copy of the database is left");
        let config = cluster.data_dir(0).with_extension("toml");
        fs_err::write(&config, format!("snapshot-url = \"{store}\"\n"))?;
        let down = cluster.run(0, &["status", "--output", "json", "--config", config.as_str()])?.stdout;
        let down: Value = serde_json::from_slice(&down)?;
        let drilled = |status: &Value| status["store"]["drill"]["archive"].clone();
        ensure!(down["down"] == true && drilled(&down) == drilled(&status), "{down:#}");
        cluster.finish(&base_log_gate())
    }
}
