//! The status, the admin socket, the probes and the drills of running agents.

use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{LogGate, run_command, wait_until};
use e2d_tests_etcd::{PlainCluster, Setup, WAIT_TIMEOUT};
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::net::UnixDatagram;

const METRICS: &str = "127.0.0.1:7982";

/// Fails unless agent 1's HTTP response, including its status line, contains `wanted`.
fn check_http(cluster: &PlainCluster, path: &str, wanted: &str) -> Result<()> {
    let mut stream = cluster.base.network().node(1).inside(|| TcpStream::connect(METRICS))??;
    write!(stream, "GET {path} HTTP/1.0\r\n\r\n")?;

    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    ensure!(response.contains(wanted), "{path} lacks {wanted}: {response}");
    Ok(())
}

fn check_refusal(cluster: &PlainCluster, agent: u8, args: &[&str], wanted: &str) -> Result<()> {
    let output = cluster.e2d_command(agent)?.args(args).arg("--data-dir").arg(cluster.agent_dir(agent)).output()?;

    let error = String::from_utf8_lossy(&output.stderr);
    ensure!(!output.status.success() && error.contains(wanted), "{args:?}: {output:?}");
    Ok(())
}

/// S27
#[test]
fn only_the_writer_saves_snapshots_and_no_agent_changes_the_cluster() -> Result<()> {
    let mut cluster = Setup::new("agent_requests", 1).plain()?;
    cluster.start_agent(1, &[])?;
    cluster.wait_healthy(1)?;
    cluster.start_agent(2, &[])?;
    cluster.wait_for_status(2, "the standby to see the writer", |status| status["leader"] == "agent1")?;

    let revision = cluster.put("key", "1")?;
    ensure!(cluster.via_agent(1, &["snapshot", "save"])?["revision"] == revision);
    check_refusal(&cluster, 2, &["snapshot", "save"], "the writer, agent1")?;

    let export = format!("`e2d snapshot export --revision {revision} --epoch 1 --to restore.db`");
    check_refusal(&cluster, 1, &["restore", "--revision", &revision.to_string(), "--cluster", "--yes"], &export)?;

    for command in [
        "pause --yes",
        "resume",
        "recover",
        "defrag",
        "env",
        "snapshot save file.db",
        "step-down",
        "take-over",
        "release",
        "resize 3",
        "upgrade 3.7",
    ] {
        check_refusal(&cluster, 1, &command.split(' ').collect::<Vec<_>>(), "AgentUnsupported")?;
    }

    cluster.stop_agent(1)?;
    let status = cluster.wait_for_status(2, "the handover", |status| status["store"]["lag_revisions"] == 0)?;
    ensure!(status["role"] == "writer" && status["lineage"]["epoch"] == 1, "{status}");
    cluster.finish(&LogGate::new())
}

/// S25
#[test]
fn lost_backups_degrade_writer_and_standby_until_a_snapshot_repairs_them() -> Result<()> {
    let mut cluster = Setup::new("agent_audit", 1).plain()?;
    cluster.start_agent(1, &[])?;
    cluster.wait_healthy(1)?;
    cluster.start_agent(2, &[])?;
    cluster.put("key", "1")?;
    cluster.wait_for_backup_of("key", "1")?;
    cluster.wait_healthy(2)?;

    // Without its scratch directory, the writer cannot verify the snapshot that would repair the loss at once.
    fs_err::rename(cluster.agent_dir(1), cluster.agent_dir(3))?;
    fs_err::remove_dir_all(cluster.base.dir().join("store/segments"))?;
    for socket in [3, 2] {
        cluster.wait_for_status(socket, "the loss to be reported", |status| {
            status["health"]["state"] == "degraded" && status["store"]["reaches_revision"] == 1
        })?;
    }

    fs_err::rename(cluster.agent_dir(3), cluster.agent_dir(1))?;
    cluster.wait_healthy(2)?;
    cluster.check_backup_of("key", "1")?;

    let gate = LogGate::new()
        .allow("BackupsIncomplete", "the test deletes the deltas")
        .allow("action failed", "the test moves the data directory")
        .allow("LocalWriteFailed", "the test moves the data directory");
    cluster.finish(&gate)
}

#[test]
fn systemd_probes_and_metrics_follow_an_outage_of_etcd() -> Result<()> {
    let mut cluster = Setup::new("agent_probes", 1).plain()?;
    let socket = cluster.base.dir().join("notify");
    let systemd = UnixDatagram::bind(&socket)?;
    systemd.set_read_timeout(Some(WAIT_TIMEOUT))?;

    let mut agent = cluster.bare_agent_command(1)?;
    agent.args(["--endpoints", &cluster.endpoint(1), "--metrics-addr", METRICS]).args(cluster.store_flags());
    cluster.spawn_agent(1, agent.env("NOTIFY_SOCKET", &socket))?;
    for wanted in ["READY=1", "WATCHDOG=1"] {
        let mut message = [0; 64];
        systemd.recv(&mut message)?;
        ensure!(message.starts_with(wanted.as_bytes()), "{message:?}");
    }

    cluster.wait_healthy(1)?;
    check_http(&cluster, "/readyz", "200 OK")?;
    for sample in ["e2d_agent_writer 1.0", "e2d_agent_healthy 1.0", "e2d_backup_lag_seconds 0.0", "e2d_epoch 1.0"] {
        check_http(&cluster, "/metrics", sample)?;
    }

    cluster.kill_member(1);
    let status = cluster.wait_for_status(1, "the outage", |status| status["health"]["state"] == "unavailable")?;
    ensure!(status["store"]["lag_revisions"].is_null(), "{status}");
    check_http(&cluster, "/healthz", "200 OK")?;
    check_http(&cluster, "/readyz", "503 Service Unavailable")?;
    check_http(&cluster, "/metrics", "e2d_agent_healthy 0.0")?;
    cluster.finish(&LogGate::new().allow("SourceUnreachable", "the test kills etcd"))
}

/// S15
#[test]
fn drill_compares_the_keys_if_another_patch_release_is_installed() -> Result<()> {
    let mut cluster = Setup::new("agent_patch", 1).plain()?;
    for key in 0..8 {
        cluster.put(&format!("key{key}"), "value")?;
    }

    let etcd = cluster.etcd_dir().join("etcd");
    let banner = run_command(std::process::Command::new(&etcd).arg("--version"))?;
    let (minor, _) = banner.lines().next().and_then(|line| line.rsplit_once('.')).context("no version")?;
    let binaries = cluster.base.dir().join("bin");
    fs_err::create_dir(&binaries)?;
    fs_err::write(
        binaries.join("etcd"),
        format!("#!/bin/sh\n[ \"$1\" = --version ] && exec echo '{minor}.99'\nexec {etcd} \"$@\"\n"),
    )?;
    fs_err::set_permissions(binaries.join("etcd"), std::fs::Permissions::from_mode(0o755))?;
    std::os::unix::fs::symlink(cluster.etcd_dir().join("etcdutl"), binaries.join("etcdutl"))?;

    cluster.start_agent(1, &["--drill-interval=10s", "--etcd-bin-dir", binaries.as_str()])?;
    let status = cluster.wait_for_status(1, "a drill", |status| status["store"]["drill"].is_object())?;
    ensure!(status["store"]["drill"]["fault"] == "", "{status}");
    cluster.finish(&LogGate::new())
}

#[test]
fn new_writer_uploads_the_missed_writes_without_waiting_for_the_delta_interval() -> Result<()> {
    let mut cluster = Setup::new("agent_overdue", 1).plain()?;
    cluster.start_agent(1, &[])?;
    cluster.wait_healthy(1)?;
    cluster.stop_agent(1)?;

    cluster.put("missed", "1")?;
    cluster.start_agent(2, &["--delta-interval=5m"])?;
    let deltas = cluster.base.dir().join("store/segments");
    wait_until(WAIT_TIMEOUT, "a delta", || Ok(deltas.exists()))?;

    cluster.wait_for_backup_of("missed", "1")?;
    cluster.finish(&LogGate::new())
}

/// S29
#[test]
fn writer_whose_snapshots_fail_writes_deltas_until_a_standby_can_take_over() -> Result<()> {
    let mut cluster = Setup::new("agent_handover", 1).plain()?;
    let lease = cluster.base.dir().join("store/writer");
    // Without its scratch directory, an agent can neither verify a snapshot nor begin another session.
    let break_snapshots = |cluster: &PlainCluster, agent: u8| -> Result<()> {
        let moved = agent + 2;
        fs_err::rename(cluster.agent_dir(agent), cluster.agent_dir(moved))?;
        for _ in 0..3 {
            check_refusal(cluster, moved, &["snapshot", "save"], "not verified")?;
        }
        wait_until(WAIT_TIMEOUT, "the offer", || {
            Ok(fs_err::read_to_string(&lease)?.contains(r#""seeks_successor":true"#))
        })?;
        Ok(())
    };

    cluster.start_agent(1, &[])?;
    cluster.wait_healthy(1)?;
    break_snapshots(&cluster, 1)?;
    cluster.put("key", "alone")?;
    cluster.wait_for_backup_of("key", "alone")?;

    cluster.start_agent(2, &[])?;
    cluster.wait_for_status(2, "the handover", |status| status["role"] == "writer")?;
    fs_err::rename(cluster.agent_dir(3), cluster.agent_dir(1))?;
    ensure!(cluster.wait_healthy(2)?["lineage"]["epoch"] == 1);
    cluster.via_agent(2, &["snapshot", "save"])?;

    // Agent 1 has only just failed, so the lease does not move back at the next renewal.
    break_snapshots(&cluster, 2)?;
    cluster.base.sleep(std::time::Duration::from_secs(15));
    cluster.put("key", "both failed")?;
    cluster.wait_for_backup_of("key", "both failed")?;
    ensure!(cluster.status(1)?["leader"] == "agent2");

    let why = "the test moves the data directories";
    cluster.finish(&LogGate::new().allow("action failed", why).allow("LocalWriteFailed", why))
}

#[test]
fn manual_verification_is_recorded_and_its_drill_is_compared_with_etcd() -> Result<()> {
    let mut cluster = Setup::new("agent_verify", 1).plain()?;
    cluster.start_agent(1, &[])?;
    cluster.wait_healthy(1)?;

    let result = cluster.via_agent(1, &["snapshot", "verify", "--drill", "--snapshot-url", cluster.store_url()])?;
    ensure!(result["recorded"] == true, "{result}");
    ensure!(result["drill"]["result"] == "equal", "{result}");
    ensure!(result["drill"]["uncompared"].is_null(), "{result}");
    cluster.finish(&LogGate::new())
}

#[test]
fn advice_on_etcd_3_4_names_a_version_that_has_etcdutl() -> Result<()> {
    let mut cluster = Setup::new("agent_etcdutl", 1).version(e2d_testkit::EtcdVersion::V3_4).plain()?;
    let mut agent = cluster.bare_agent_command(1)?;
    agent.args(["--endpoints", &cluster.endpoint(1)]).args(cluster.store_flags());
    agent.env("PATH", format!("{}:/usr/bin:/bin", cluster.etcd_dir()));
    cluster.spawn_agent(1, &mut agent)?;

    cluster.wait_for_status(1, "the advice", |status| status["advice"].to_string().contains("etcdutl of 3.5.10"))?;
    cluster.finish(&LogGate::new())
}
