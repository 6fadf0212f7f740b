//! etcd binaries that are missing, slow, failing or upgraded while e2d runs.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use crate::port_gate::answered;
use anyhow::{Result, bail, ensure};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, wait_for, wait_until, write_executable};
use serde_json::Value;
use std::os::unix::net::UnixDatagram;

/// The reason code that is logged when an adopted etcd runs with an outdated binary or flags.
const CONFIG_DRIFT: &str = "EtcdConfigDrift";

/// Writes a script that kills itself with SIGKILL, as the OOM killer would.
fn write_self_killing_script(path: &Utf8Path) -> Result<()> {
    write_executable(path, "#!/bin/sh\nkill -9 $$\n")
}

/// A failed check of etcd's version may be transient, so e2d exits with a code that makes systemd restart the service.
#[test]
fn failed_version_check_exits_with_a_retryable_code() -> Result<()> {
    let mut cluster = Cluster::new("busy", EtcdVersion::V3_6, 1)?;
    let bin_dir = cluster.use_empty_bin_dir()?;
    write_self_killing_script(&bin_dir.join("etcd"))?;
    cluster.assert_exits(&[], 75, &["EtcdBinaryUnusable: cannot check the version"])?;
    ensure!(!cluster.data_dir(0).exists());
    cluster.finish(&base_log_gate())
}

/// S22: `--etcd-arg` is validated against etcd before anything is created or claimed. A rejected argument exits with
/// code 78, which is not retried.
#[test]
fn invalid_etcd_arg_is_reported_at_startup() -> Result<()> {
    for version in [EtcdVersion::V3_4, EtcdVersion::V3_6] {
        let mut cluster = Cluster::new("arguments", version, 1)?;
        for (argument, expected) in [
            ("max-txn-opps=5", "max-txn-opps"),
            ("max-txn-ops=five", "\"five\""),
            ("max-txn-ops=5 --max-wals=9", "repeat it for each flag"),
        ] {
            let flags = ["--etcd-arg", argument].map(str::to_owned);
            cluster.assert_exits(&flags, 78, &[expected, "EtcdArgRejected", "etcd-arg"])?;
            ensure!(!cluster.data_dir(0).exists());
        }
        cluster.serve_with(&["--etcd-arg", "max-txn-ops=5", "--etcd-compaction", "1000"])?;
        cluster.finish(&base_log_gate())?;
    }
    Ok(())
}

/// If checking `etcdutl` fails at startup, it is checked again when a restore needs it.
#[test]
fn restore_tool_is_rechecked_when_needed() -> Result<()> {
    let mut cluster = Cluster::new("tool", EtcdVersion::V3_6, 1)?;
    let bin_dir = cluster.use_empty_bin_dir()?;
    cluster.install_binary("etcd", EtcdVersion::V3_6)?;
    write_self_killing_script(&bin_dir.join("etcdutl"))?;
    cluster.serve_with(&["--snapshot-interval", "1s"])?;
    let unknown = "failed to check the restore tools; will retry when needed";
    ensure!(cluster.log(0)?.contains(unknown));
    cluster.wait_status(0, "a backup", |status| status["store"]["verified"].as_i64() >= Some(1))?;
    let before = cluster.etcd_pid(0);
    cluster.install_binary("etcdutl", EtcdVersion::V3_6)?;
    fs_err::rename(cluster.data_dir(0).join("member"), cluster.data_dir(0).with_extension("lost"))?;
    cluster.kill_etcd(0);
    wait_until(WAIT_TIMEOUT, "etcd to be restarted", || {
        Ok(cluster.etcd_pid(0).is_some_and(|pid| Some(pid) != before))
    })?;
    cluster.wait_serving(0)?;
    ensure!(cluster.log(0)?.contains("database restored"));
    cluster.finish(&base_log_gate().allow(unknown, "the fake etcdutl kills itself on every run"))
}

/// S21 S22: without `etcdutl`, a node serves and takes backups, and reports from startup that it cannot restore them.
#[test]
fn missing_restore_tool_is_reported_before_it_is_needed() -> Result<()> {
    let mut cluster = Cluster::new("no_tool", EtcdVersion::V3_6, 1)?;
    cluster.use_empty_bin_dir()?;
    cluster.install_binary("etcd", EtcdVersion::V3_6)?;
    cluster.set_env("PATH", "/nowhere");
    cluster.serve_with(&["--snapshot-interval", "1s"])?;
    let status = cluster.wait_status(0, "a backup", |status| status["store"]["verified"].as_i64() >= Some(1))?;
    let advice = status["advice"].to_string();
    ensure!(advice.contains("this node cannot restore backups: etcdutl not found in"), "{status:#}");
    cluster.finish(&base_log_gate())
}

/// S1 S13 S19: a slow restore does not block a graceful stop. `etcdutl` is killed, its input is removed, and the next
/// start restores again. The restored etcd serves no client until its epoch is live, which requires the backup store.
#[test]
fn stop_cancels_a_running_restore() -> Result<()> {
    let mut cluster = Cluster::new("cancelled-restore", EtcdVersion::V3_6, 1)?;
    let bin_dir = cluster.link_binaries(EtcdVersion::V3_6)?;
    cluster.serve_with(&["--snapshot-interval", "1s"])?;
    cluster.etcdctl(0, &["put", "kept", "1"])?;
    cluster
        .wait_status(0, "a snapshot with the write", |status| status["store"]["newest_revision"].as_i64() >= Some(2))?;
    cluster.destroy(0)?;

    let pid_file = bin_dir.join("etcdutl.pid");
    let real = cluster.hang_etcdutl(&pid_file)?;
    cluster.start(0)?;
    let pid = wait_for(WAIT_TIMEOUT, "etcdutl to start", || -> Result<i32> {
        Ok(fs_err::read_to_string(&pid_file)?.trim().parse()?)
    })?;
    let database = cluster.data_dir(0).join("e2d/restore.db");
    ensure!(database.exists(), "etcdutl's input restore.db is missing");
    ensure!(cluster.stop(0)?.success() && !database.exists() && !cluster.data_dir(0).join("member").exists());
    wait_until(WAIT_TIMEOUT, "etcdutl to exit", || Ok(!Utf8Path::new(&format!("/proc/{pid}")).exists()))?;
    fs_err::rename(real, bin_dir.join("etcdutl"))?;

    // The store becomes unreachable just as the restored etcd starts.
    let store = cluster.path("store");
    let moved = store.with_extension("moved");
    let real =
        cluster.wrap_binary("etcd", &format!("[ \"$1\" = --version ] || mv {store} {moved}\nexec $real \"$@\""))?;
    cluster.start(0)?;
    cluster.wait_status(0, "the restored etcd to answer e2d", |status| {
        status["etcd"] == "gated" && status["members"][0]["remembered"] == false
    })?;
    ensure!(answered(&cluster, WAIT_TIMEOUT) == 0, "the gated etcd answered a client");
    cluster.wait_health(0, "unavailable")?;
    cluster.wait_status(0, "the store error", |status| status["store"]["reason"] == "StoreUnreachable")?;
    fs_err::rename(&real, bin_dir.join("etcd"))?;
    fs_err::rename(moved, store)?;
    cluster.wait_serving(0)?;
    ensure!(cluster.value(0, "kept")? == "1");
    cluster.finish(&base_log_gate().allow("action failed", "the test provokes this error"))
}

/// If etcd exits immediately, e2d may observe the exit before the start. etcd is restarted with backoff, its exit code
/// is reported, and it is never shown as running.
#[test]
fn etcd_that_exits_immediately_is_restarted() -> Result<()> {
    let mut cluster = Cluster::new("at_once", EtcdVersion::V3_6, 1)?;
    let bin_dir = cluster.link_binaries(EtcdVersion::V3_6)?;
    let real = cluster.wrap_binary("etcd", "[ \"$1\" = --version ] && exec $real --version\nexit 7")?;
    cluster.start(0)?;
    let tries = |status: &Value| {
        let failures = status["failures"].as_array().cloned().unwrap_or_default();
        let start = failures.iter().find(|failure| failure["act"] == "Start").cloned();
        start.map_or((0, String::new()), |start| (start["count"].as_i64().unwrap_or_default(), start.to_string()))
    };
    let status = cluster.wait_status(0, "five attempts to start etcd", |status| tries(status).0 >= 5)?;
    ensure!(status["etcd"] == "stopped" && tries(&status).1.contains("code 7"), "{status:#}");
    ensure!(tries(&status).1.contains("EtcdStartFailed"), "{status:#}");
    cluster.wait_health(0, "unavailable: EtcdCrashLoop")?;
    fs_err::rename(real, bin_dir.join("etcd"))?;
    cluster.wait_serving(0)?;
    let log = cluster.log(0)?;
    let exits = ["pid", "cause"].map(|by| log.matches(&format!("\"etcd exited\",\"{by}\"")).count());
    ensure!(exits[0] >= 5 && exits[0] == exits[1], "each exit must be counted once: {exits:?}");
    ensure!(log.contains("EtcdCrashLoop"), "{log}");
    ensure!(cluster.stop(0)?.success());
    ensure!(cluster.log(0)?.matches("\"degraded\"").count() == 1, "a graceful stop is not a crash loop");
    cluster.finish(&base_log_gate().allow("EtcdCrashLoop", "etcd is crash-looping"))
}

/// systemd gets `READY=1` when the node serves, and periodic watchdog pings.
#[test]
fn systemd_gets_readiness_and_watchdog_notifications() -> Result<()> {
    let mut cluster = Cluster::new("notify", EtcdVersion::V3_6, 1)?;
    let dir = cluster.link_binaries(EtcdVersion::V3_6)?;
    let socket = UnixDatagram::bind(dir.join("notify"))?;
    socket.set_read_timeout(Some(WAIT_TIMEOUT))?;
    cluster.set_env("NOTIFY_SOCKET", dir.join("notify").as_str());
    cluster.start(0)?;
    // The watchdog is pinged at startup and then every ten seconds; readiness is sent once.
    let (mut ready, mut pings) = (0, 0);
    while (ready == 0 || pings < 2) && pings < 7 {
        let mut buffer = [0; 256];
        let count = socket.recv(&mut buffer)?;
        match String::from_utf8_lossy(&buffer[..count]).trim() {
            "READY=1" => {
                ready += 1;
                ensure!(cluster.status(0)?["serves"] == true, "READY=1 was sent before the node served");
            }
            "WATCHDOG=1" => pings += 1,
            other => bail!("unexpected notification {other:?}"),
        }
    }
    ensure!(ready == 1 && pings >= 2, "got {ready} READY=1 and {pings} WATCHDOG=1 notifications");
    cluster.finish(&base_log_gate())
}

/// S4 S21: a running etcd is adopted without a restart. Flags that have changed are reported by name, and take effect
/// at its next start.
#[test]
fn adopted_etcd_reports_its_changed_flags() -> Result<()> {
    let mut cluster = Cluster::bootstrap("former", EtcdVersion::V3_6, 1)?;
    let pid = cluster.etcd_pid(0);
    cluster.kill_daemon(0)?;
    cluster.start_all()?;
    ensure!(
        cluster.etcd_pid(0) == pid && !cluster.log(0)?.contains(CONFIG_DRIFT),
        "etcd was restarted, or drift was reported although no flag changed"
    );
    let next = ["--name", "other", "--etcd-quota-bytes", "1GiB", "--etcd-arg", "max-txn-ops=256"];
    cluster.kill_daemon(0)?;
    cluster.serve_with(&next)?;
    let differs = "changed flags: --max-txn-ops, --name, --quota-backend-bytes";
    ensure!(cluster.etcd_pid(0) == pid && cluster.log(0)?.contains(differs), "{}", cluster.log(0)?);
    let advised = |status: &serde_json::Value| status["advice"].to_string().contains(differs);
    cluster.wait_status(0, "the advice to name the changed flags", advised)?;
    ensure!(cluster.stop(0)?.success());
    cluster.serve_with(&next)?;
    ensure!(cluster.etcd_pid(0) != pid && !advised(&cluster.status(0)?));
    cluster.finish(&base_log_gate().allow(CONFIG_DRIFT, "the test provokes this error"))
}

mod slow {
    use super::*;

    /// S22: an etcd binary that is upgraded while e2d runs is started with the new version's flags. When that etcd exits,
    /// its data is not refused as too new.
    #[test]
    fn upgraded_etcd_binary_is_used_at_the_next_start() -> Result<()> {
        let mut cluster = Cluster::new("upgraded", EtcdVersion::V3_5, 1)?;
        cluster.use_empty_bin_dir()?;
        ["etcd", "etcdutl"].iter().try_for_each(|name| cluster.install_binary(name, EtcdVersion::V3_5))?;
        cluster.start_all()?;
        cluster.install_binary("etcd", EtcdVersion::V3_6)?;
        cluster.kill_daemon(0)?;
        cluster.start_all()?;
        let log = cluster.log(0)?;
        ensure!(
            log.contains(CONFIG_DRIFT)
                && log.contains("3.5.")
                && log.contains("is running but 3.6.")
                && log.contains("is installed"),
            "{log}"
        );
        for ordinal in ["first", "second"] {
            let before = cluster.etcd_pid(0);
            cluster.kill_etcd(0);
            wait_until(WAIT_TIMEOUT, &format!("etcd to restart after the {ordinal} kill"), || {
                Ok(cluster.etcd_pid(0).is_some_and(|pid| Some(pid) != before))
            })?;
            cluster.wait_serving(0)?;
            let status = cluster.status(0)?;
            ensure!(status["etcd_version"].as_str().is_some_and(|version| version.starts_with("3.6.")), "{status:#}");
            // Once etcd logs the new cluster version, older etcd versions are refused on this data.
            wait_for(WAIT_TIMEOUT, "the cluster's version to be raised", || -> Result<()> {
                let log = fs_err::read_to_string(cluster.data_dir(0).join("e2d/etcd.log"))?;
                ensure!(
                    log.contains("\"to\":\"3.6\"")
                        || log.contains("enabled capabilities for version\",\"cluster-version\":\"3.6\""),
                    "etcd has not logged cluster version 3.6"
                );
                Ok(())
            })?;
        }
        cluster.finish(&base_log_gate().allow(CONFIG_DRIFT, "the old etcd binary runs until its next restart"))
    }
}
