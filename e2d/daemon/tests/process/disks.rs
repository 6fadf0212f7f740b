//! Mismatched, missing, corrupt and full data directories, and the status that each one produces.

use crate::auth::{as_root, enable_auth};
use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use crate::listeners::get;
use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, is_waiting, wait_for, wait_for_text, wait_until};
use std::os::unix::fs::FileExt as _;
use std::time::Duration;

/// S3, S22: data written by a newer etcd is refused before etcd starts (3.4 would serve it), and is left untouched. The
/// right etcd version then serves it.
#[test]
fn data_of_a_newer_etcd_is_refused_and_untouched() -> Result<()> {
    let mut cluster = Cluster::bootstrap("newer", EtcdVersion::V3_6, 1)?;
    cluster.etcdctl(0, &["put", "kept", "yes"])?;
    ensure!(cluster.stop(0)?.success());
    cluster.use_etcd_version(EtcdVersion::V3_4)?;
    cluster.assert_exits(&[], 78, &["cluster version is 3.6, but etcd 3.4"])?;
    cluster.use_etcd_version(EtcdVersion::V3_6)?;
    cluster.start_all()?;
    ensure!(cluster.value(0, "kept")? == "yes");
    cluster.finish(&base_log_gate().allow("DataTooNew", "the etcd was too old"))
}

/// S6, S14: a member configured with another cluster's backup store exits with code 78, and changes neither its data
/// nor the store. If its etcd is already running, it keeps serving and reports the mismatch. With its own store, it
/// starts normally.
#[test]
fn another_clusters_store_is_refused_and_untouched() -> Result<()> {
    let mut cluster = Cluster::new("mixed", EtcdVersion::V3_6, 1)?;
    let [ours, theirs] = ["ours", "theirs"].map(|name| cluster.path(name));
    let url = |store: &Utf8Path| format!("file://{store}/");
    for store in [&theirs, &ours] {
        fs_err::create_dir(store)?;
        cluster.set_store_url(&url(store));
        cluster.start_all()?;
        cluster.wait_first_snapshot(0)?;
        if *store == theirs {
            ensure!(cluster.stop(0)?.success());
            fs_err::remove_dir_all(cluster.data_dir(0))?;
        }
    }
    cluster.etcdctl(0, &["put", "kept", "yes"])?;
    let object = fs_err::read(theirs.join("lineage"))?;
    cluster.kill_daemon(0)?;
    cluster.set_store_url(&url(&theirs));
    cluster.start_with(0, &["--snapshot-interval", "1s"])?;
    cluster.wait_status(0, "the node to serve and report LineageMismatch", |status| {
        status["serves"] == true && is_waiting(status, "LineageMismatch")
    })?;
    cluster.wait_health(0, "degraded: LineageMismatch")?;
    ensure!(cluster.stop(0)?.success());
    cluster.assert_exits(&[], 78, &["error: LineageMismatch: "])?;
    ensure!(fs_err::read(theirs.join("lineage"))? == object, "the store was written to");
    cluster.set_store_url(&url(&ours));
    cluster.start_all()?;
    ensure!(cluster.value(0, "kept")? == "yes");
    cluster.finish(
        &base_log_gate()
            .allow("LineageMismatch", "the store is another cluster's")
            .allow("WritesNotBackedUp", "the store is another cluster's"),
    )
}

/// S19: an interrupted restore leaves no copy of the database behind.
#[test]
fn startup_removes_the_files_of_an_interrupted_restore() -> Result<()> {
    let mut cluster = Cluster::new("torn", EtcdVersion::V3_6, 1)?;
    let state_dir = cluster.data_dir(0).join("e2d");
    fs_err::create_dir_all(state_dir.join("restore/member/snap"))?;
    fs_err::write(state_dir.join("restore/member/snap/db"), "half a database")?;
    fs_err::write(state_dir.join("restore.db"), "a database")?;
    cluster.start_all()?;
    ensure!(
        !state_dir.join("restore").exists() && !state_dir.join("restore.db").exists(),
        "copies are left in {state_dir}"
    );
    cluster.finish(&base_log_gate())
}

/// S21: while the daemon is down, `e2d status` and `e2d members` report that, show what the disk and the backup store
/// contain, and change nothing.
#[test]
fn offline_status_reads_the_disk_and_the_store() -> Result<()> {
    let mut cluster = Cluster::new("down", EtcdVersion::V3_6, 1)?;
    for command in ["status", "members"] {
        let error = cluster.run_err(0, 75, &[command])?;
        ensure!(error.contains("error: DaemonDown: ") && !cluster.data_dir(0).exists(), "{error}");
    }
    cluster.start_all()?;
    let up = cluster.wait_first_snapshot(0)?;
    ensure!(up["down"] == false);
    ensure!(up["store"]["newest_age_seconds"].as_u64().is_some_and(|age| age <= WAIT_TIMEOUT.as_secs()), "{up:#}");
    ensure!(cluster.stop(0)?.success());
    let config = cluster.data_dir(0).with_extension("toml");
    fs_err::write(&config, format!("snapshot-url = \"{}\"\n", up["store"]["url"].as_str().unwrap_or_default()))?;
    let args = ["status", "--output", "json", "--config", config.as_str()];
    let output = cluster.run(0, &args)?;
    ensure!(output.status.code() == Some(75), "expected exit code 75, got {}", output.status);
    ensure!(String::from_utf8_lossy(&output.stderr).contains("error: DaemonDown: "));
    let down: serde_json::Value = serde_json::from_slice(&output.stdout)?;
    ensure!(down["down"] == true && down["node"] == up["node"] && down["phase"] == "member", "{down:#}");
    ensure!(down["lineage"] == up["lineage"] && down["store"]["lineage"] == up["lineage"], "{down:#}");
    ensure!(down["store"]["newest_revision"] == up["store"]["newest_revision"], "{down:#}");
    ensure!(down["health"]["state"] == "unavailable" && down["health"]["reason"] == "DaemonDown", "{down:#}");
    let member = up["members"][0]["id"].as_str().unwrap_or("none");
    ensure!(down["data"].as_str().is_some_and(|data| data.contains(member)), "{down:#}");
    let table = String::from_utf8(cluster.run(0, &["status"])?.stdout)?;
    ensure!(table.starts_with("unavailable: DaemonDown: ") && table.contains("daemon    not running"), "{table}");
    // Without `--config`, the command does not know the backup store.
    ensure!(table.contains("StoreUnknown: "), "{table}");
    ensure!(!table.contains("\nbackups ") && !table.contains("StoreUnreachable"), "{table}");
    let output = cluster.run(0, &["members", "--output", "json", "--config", config.as_str()])?;
    ensure!(output.status.code() == Some(75), "expected exit code 75, got {}", output.status);
    let members: serde_json::Value = serde_json::from_slice(&output.stdout)?;
    ensure!(members.as_array().map(Vec::len) == Some(1) && members[0]["id"] == member, "{members:#}");
    ensure!(members[0]["peer_url"] == up["members"][0]["peer_url"] && members == down["members"], "{members:#}");
    let table = String::from_utf8(cluster.run(0, &["members", "--config", config.as_str()])?.stdout)?;
    ensure!(
        table.starts_with("daemon    not running\n") && table.contains("list, from the data directory\n"),
        "{table}"
    );
    ensure!(table.contains("\nbackups   file://") && table.contains(member), "{table}");
    ensure!(table.contains("DaemonDown: "), "{table}");
    // The commands were read-only, so the node starts normally.
    cluster.start_all()?;
    cluster.finish(&base_log_gate())
}

/// S21: a daemon that waits for its data disk has no admin socket, but `e2d status` still reports the missing disk.
#[test]
fn status_reports_a_missing_data_disk() -> Result<()> {
    let mut cluster = Cluster::new("no-disk", EtcdVersion::V3_6, 1)?;
    let marker = cluster.data_dir(0).with_extension("mark");
    cluster.start_with(0, &["--data-disk", marker.as_str()])?;
    let waiting = "DataDiskMissing";
    wait_for_text(WAIT_TIMEOUT, waiting, || cluster.log(0))?;
    let config = cluster.data_dir(0).with_extension("toml");
    fs_err::write(&config, format!("data-disk = \"{marker}\"\n"))?;
    let shown = cluster.run(0, &["status", "--config", config.as_str()])?;
    let shown = String::from_utf8(shown.stdout)?;
    ensure!(shown.starts_with("unavailable: DataDiskMissing: ") && shown.contains(marker.as_str()), "{shown}");
    ensure!(!shown.contains("DaemonDown") && !cluster.data_dir(0).exists(), "{shown}");
    fs_err::write(&marker, "")?;
    cluster.wait_serving(0)?;
    cluster.finish(&base_log_gate().allow(waiting, "the test withholds the data disk"))
}

/// The reason code that is logged when etcd raises the CORRUPT alarm.
const CORRUPT_ALARM: &str = "CorruptAlarm";

/// The reason code that is logged when e2d disarms an alarm that was restored from a snapshot.
const ALARM_DISARMED: &str = "RestoredAlarmDisarmed";

/// S21: if etcd requires authentication and e2d has no credentials, the status reports that with a remedy. The
/// condition clears when authentication is disabled.
#[test]
fn auth_lockout_is_reported_until_auth_is_disabled() -> Result<()> {
    for version in [EtcdVersion::V3_4, EtcdVersion::V3_6] {
        let mut cluster = Cluster::new("locked", version, 1)?;
        cluster.start(0)?;
        cluster.wait_serving(0)?;
        enable_auth(&cluster)?;
        let locked = |status: &serde_json::Value| {
            is_waiting(status, "EtcdAuthEnabled") && status["advice"].to_string().contains("auth disable")
        };
        cluster.wait_status(0, "the auth lockout to be reported", locked)?;
        as_root(&cluster, 0, &["auth", "disable"])?;
        cluster.wait_serving(0)?;
        cluster.wait_status(0, "the auth lockout to clear", |status| !locked(status))?;
        cluster.finish(&base_log_gate().allow("EtcdAuthEnabled", "e2d has no credentials"))?;
    }
    Ok(())
}

mod slow {
    use super::*;

    /// Changes the value of the key `here` in a running member's database.
    fn corrupt_value(cluster: &Cluster, member: usize) -> Result<()> {
        let (right, wrong) = (b"the-right-value", b"the-wrong-value");
        let database = cluster.data_dir(member).join("member/snap/db");

        let offsets = wait_for(WAIT_TIMEOUT, "the write to reach the disk", || {
            let bytes = fs_err::read(&database)?;
            let found = (0..).zip(bytes.windows(right.len())).filter(|(_, window)| window == right);
            let offsets: Vec<u64> = found.map(|(offset, _)| offset).collect();
            ensure!(!offsets.is_empty(), "the value is not in the database file yet");
            Ok(offsets)
        })?;

        let file = std::fs::OpenOptions::new().write(true).open(&database)?;
        Ok(offsets.into_iter().try_for_each(|offset| file.write_all_at(wrong, offset))?)
    }

    fn wait_for_resync(cluster: &Cluster, bad: usize) -> Result<()> {
        let good = (bad + 1) % 3;
        let resynced = cluster.wait_status(good, "the member to be resynced", |status| {
            // Keep writing: unless a mismatch is suspected, e2d hashes only new revisions.
            let writes = cluster.etcdctl(good, &["put", "tick", ""]).is_ok();

            let voters = status["members"].as_array().into_iter().flatten().filter(|member| member["learner"] != true);
            let is_quarantined = cluster.data_dir(bad).join("e2d/quarantine").exists();
            let read = || cluster.etcdctl(bad, &["get", "here", "--print-value-only", "--consistency", "s"]);
            writes
                && is_quarantined
                && voters.count() == 3
                && read().is_ok_and(|value| value.trim() == "the-right-value")
        });
        resynced.map(drop)
    }

    fn metric(cluster: &Cluster, member: usize, path: &str, series: &str) -> Result<f64> {
        let (_, metrics) = get(cluster.address(member), path)?;
        let value = metrics.lines().find_map(|line| line.strip_prefix(series));
        Ok(value.with_context(|| format!("{series} is not in {metrics}"))?.trim().parse()?)
    }

    /// Keeps writing until a condition holds. The pause between two scans is 20 times their duration.
    fn write_until(cluster: &Cluster, leader: usize, what: &str, holds: impl Fn() -> Result<bool>) -> Result<()> {
        wait_until(10 * WAIT_TIMEOUT, what, || {
            cluster.etcdctl(leader, &["put", "tick", ""])?;
            std::thread::sleep(Duration::from_secs(1));
            holds()
        })
    }

    /// S6 T23: etcd applies no write while it computes its own hash.
    #[test]
    fn a_scan_finds_a_corrupt_member_of_a_large_database() -> Result<()> {
        const SENT_BYTES: &str = "etcd_network_client_grpc_sent_bytes_total";
        const DATABASE_BYTES: f64 = 550.0 * 128_000.0;

        let mut cluster = Cluster::new("large", EtcdVersion::DEFAULT, 3)?;
        cluster.serve_with(&["--health-check-interval=1s", "--drill-interval=0"])?;
        let leader = cluster.leader()?;
        cluster.etcdctl(leader, &["put", "here", "the-right-value"])?;
        let value = "x".repeat(128_000);
        for number in 0..550 {
            cluster.etcdctl(leader, &["put", &format!("large/{number}"), &value])?;
        }

        // Nothing but a scan reads a follower's keys.
        let scans = |n| anyhow::Ok(metric(&cluster, n, "/metrics/etcd", SENT_BYTES)? / DATABASE_BYTES);
        let (bad, good) = ((leader + 1) % 3, (leader + 2) % 3);
        write_until(&cluster, leader, "a scan of both followers", || Ok(scans(bad)? >= 1.0 && scans(good)? >= 1.0))?;

        corrupt_value(&cluster, bad)?;
        let has_mismatch = || Ok(metric(&cluster, leader, "/metrics", r#"e2d_sums_total{result="different"}"#)? > 0.0);
        write_until(&cluster, leader, "a mismatch", has_mismatch)?;

        ensure!(scans(good)? >= 2.0, "the routine round that found the mismatch was not a scan");
        wait_for_resync(&cluster, bad)?;

        let gate = base_log_gate()
            .allow("DataDiverged", "the test corrupts a member's database")
            .allow("quarantined etcd data", "a resync quarantines the data");
        cluster.finish(&gate)
    }

    /// S3 S6 S13: a running follower or leader whose database is silently corrupted is detected and resynced. If etcd also
    /// detects it (3.4 does not here), the CORRUPT alarm blocks writes until the resync, and is then disarmed
    /// automatically.
    #[test]
    fn silently_corrupted_member_is_resynced() -> Result<()> {
        for (version, etcd_detects) in [(EtcdVersion::V3_4, false), (EtcdVersion::V3_6, true)] {
            let mut cluster = Cluster::new("bad", version, 3)?;
            // e2d compares hashes every ten health check intervals. If etcd is to detect the corruption first, give it a
            // minute.
            let value = if etcd_detects {
                &["--health-check-interval", "6s", "--etcd-arg", "compact-hash-check-time=1s"][..]
            } else {
                &["--health-check-interval", "1s"]
            };
            cluster.serve_with(value)?;
            let leader = cluster.leader()?;
            cluster.etcdctl(leader, &["put", "here", "the-right-value"])?;
            let bad = if etcd_detects { leader } else { (leader + 1) % 3 };
            corrupt_value(&cluster, bad)?;
            if etcd_detects {
                // Nothing is written after this, so the only revision left to hash is already compacted.
                cluster.etcdctl(leader, &["compact", "2"])?;
                wait_for_text(WAIT_TIMEOUT, CORRUPT_ALARM, || cluster.log(leader))?;
            }
            wait_for_resync(&cluster, bad)?;

            let why = (0..3).map(|n| cluster.why(n, &[])).collect::<Result<String>>()?;
            let found =
                if etcd_detects { "this leader's keyspace hash differs" } else { "its keyspace hash at revision" };
            ensure!(why.contains(found), "{why}");
            ensure!(why.matches("disarm the CORRUPT alarm").count() == usize::from(etcd_detects), "{why}");
            let gate = base_log_gate()
                .allow("DataDiverged", "the test corrupts a member's database")
                .allow(CORRUPT_ALARM, "etcd detects the corruption")
                .allow("quarantined etcd data", "a resync quarantines the data");
            cluster.finish(&gate)?;
        }
        Ok(())
    }

    /// S21: only the leader plans the recovery from NOSPACE, so the others learn from it that an operator must act.
    #[test]
    fn every_node_reports_that_the_keys_fill_the_quota() -> Result<()> {
        let mut cluster = Cluster::new("quota", EtcdVersion::V3_6, 3)?;
        cluster.serve_with(&["--etcd-quota-bytes", "16MiB"])?;
        let leader = cluster.leader()?;

        let (value, mut keys) = ("v".repeat(100_000), 0);
        wait_for(WAIT_TIMEOUT * 2, "the keys to fill the quota", || -> Result<()> {
            // Also fill any space that e2d has reclaimed meanwhile.
            while cluster.etcdctl(leader, &["put", &format!("bulk{keys}"), &value]).is_ok() {
                keys += 1;
            }
            let health = &cluster.status(leader)?["health"];
            ensure!(health["reason"] == "QuotaExceeded", "{health}");
            Ok(())
        })?;

        for n in 0..3 {
            cluster.wait_health(n, "unavailable: QuotaExceeded")?;
        }
        let because = "the test fills the quota";
        let exhausted = "etcd quota is exhausted; delete keys or raise the quota";
        cluster.finish(&base_log_gate().allow("NoSpaceAlarm", because).allow(exhausted, because))
    }

    /// S13 S21: a snapshot taken during a NOSPACE alarm can be restored. The restored alarm would keep the epoch from going
    /// live, so e2d disarms it and logs that.
    #[test]
    fn restore_disarms_an_alarm_from_the_snapshot() -> Result<()> {
        for version in [EtcdVersion::V3_4, EtcdVersion::V3_6] {
            let mut cluster = Cluster::new("alarm", version, 1)?;
            cluster.link_binaries(version)?;
            let small = ["--etcd-quota-bytes", "16MiB", "--snapshot-interval", "1s"];
            cluster.serve_with(&small)?;
            cluster.etcdctl(0, &["put", "first", "1"])?;

            // Only live keys exhaust the quota: e2d would reclaim the history of a key that is overwritten.
            let value = "v".repeat(100_000);
            let mut keys = 0;
            let mut put_new_key = || {
                keys += 1;
                cluster.etcdctl(0, &["put", &format!("bulk{keys}"), &value])
            };
            let full = (0..300).find_map(|_| put_new_key().err());
            ensure!(full.is_some_and(|why| why.to_string().contains("space exceeded")), "the quota was not exceeded");
            cluster.wait_status(0, "the status to advise raising the quota", |status| {
                // Also fill any space that e2d has reclaimed meanwhile.
                let _ = put_new_key();
                status["advice"].to_string().contains("--etcd-quota-bytes")
            })?;
            cluster.wait_health(0, "unavailable: QuotaExceeded")?;

            // etcd accepts deletes during NOSPACE. This creates a new revision, which triggers a snapshot.
            cluster.etcdctl(0, &["del", "first"])?;
            let read: serde_json::Value = serde_json::from_str(&cluster.etcdctl(0, &["get", "first", "-w", "json"])?)?;
            let revision = read["header"]["revision"].as_u64();
            cluster.wait_status(0, "a snapshot", |status| status["store"]["newest_revision"].as_u64() == revision)?;

            cluster.destroy(0)?;
            cluster.serve_with(&small)?;
            ensure!(cluster.etcdctl(0, &["alarm", "list"])?.trim().is_empty(), "the restored cluster has the alarm");
            let disarmed = cluster.log(0)?.matches(ALARM_DISARMED).count();
            ensure!(disarmed >= 1, "disarming the alarm was not logged");

            ensure!(cluster.stop(0)?.success());
            cluster.serve_with(&["--etcd-quota-bytes", "64MiB"])?;
            cluster.etcdctl(0, &["put", "then", "1"])?;
            let gate = base_log_gate()
                .allow(ALARM_DISARMED, "the test provokes this error")
                .allow("NoSpaceAlarm", "the test fills the quota")
                .allow(
                    "etcd quota is exhausted; delete keys or raise the quota",
                    "live keys fill the quota, so compaction frees nothing",
                );
            cluster.finish(&gate)?;
        }
        Ok(())
    }

    /// S3, S21: the only surviving member waits, names the unreachable members and the remedy, and recovers when one
    /// returns.
    #[test]
    fn sole_survivor_reports_the_lost_members_and_the_remedy() -> Result<()> {
        let mut cluster = Cluster::bootstrap("alone", EtcdVersion::V3_6, 3)?;
        cluster.wait_status(0, "a verified snapshot", |status| status["store"]["verified"] != 0)?;
        cluster.kill(1)?;
        cluster.kill(2)?;
        let advised = |status: &serde_json::Value, parts: &[&str]| {
            let lines = status["advice"].as_array().map_or_default(Vec::as_slice);
            let text: Vec<&str> = lines.iter().filter_map(serde_json::Value::as_str).collect();
            parts.iter().all(|part| text.join("; ").contains(part))
        };
        let (one, two) = (cluster.address(1).to_string(), cluster.address(2).to_string());
        let parts =
            [one.as_str(), two.as_str(), "1 of 3 members are reachable", "at least 1 of", "`e2d recover` rebuilds"];
        cluster.wait_status(0, "the advice to name the unreachable members", |status| advised(status, &parts))?;
        let shown = cluster.wait_health(0, "unavailable: QuorumLost")?;
        ensure!(shown.contains("\nadvice ") && shown.contains("\nNext: e2d recover "), "{shown}");
        let status = cluster.status(0)?;
        for peer in status["peers"].as_array().into_iter().flatten() {
            let name = format!("member {} (http://", peer["name"].as_str().unwrap_or_default());
            ensure!(advised(&status, &[&name]), "{name} is not in {}", status["advice"]);
        }
        let doctor = cluster.shell(0, &cluster.path(""), "e2d doctor")?;
        let report = String::from_utf8(doctor.stdout)?;
        ensure!(
            doctor.status.code() == Some(1) && report.contains("FAIL  cluster: unavailable: QuorumLost"),
            "{report}"
        );
        ensure!(
            shown.lines().all(|line| line.len() <= 120 || line.contains("file://") || line.starts_with("  e2d ")),
            "{shown}"
        );
        // Without --check, any reply from the daemon is a success.
        ensure!(cluster.status(0)?["health"]["state"] == "unavailable");
        cluster.start(1)?;
        cluster.wait_status(0, "the cluster to recover", |status| {
            status["serves"] == true && !advised(status, &["unreachable"])
        })?;
        cluster.finish(&base_log_gate())
    }
}
