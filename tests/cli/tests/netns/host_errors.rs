//! Ports and locks in use, wrong ownership, unusable binaries, and read-only or full backup stores.

use crate::machine::{Machine, WAIT_TIMEOUT, e2d_with_mounts, log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, LogGate, is_serving, set_mode, wait_for, wait_for_text};
use e2d_tests_cli::CommandOutput;

fn machine(scenario: &str) -> Result<Machine> {
    Machine::new(scenario, EtcdVersion::DEFAULT)
}

/// Checks that the node exits with `code`, and prints an error, a hint and every string in `expected`.
fn expect_startup_error(machine: &Machine, code: i32, more: &[&str], expected: &[&str]) -> Result<()> {
    let output = machine.run_until_exit(more)?;
    ensure!(output.code == code, "{more:?}: {output:#?}");
    for part in expected.iter().chain(&["error: ", "hint: "]) {
        ensure!(output.stderr.contains(part), "{more:?}: {part:?} is missing from the output: {output:#?}");
    }
    Ok(())
}

/// Exit code 75 means a temporary failure: the other process may release the lock or port.
#[test]
fn lock_or_port_in_use_exits_with_code_75() -> Result<()> {
    let machine = machine("second")?;
    let node = machine.serve(&[])?;
    // Both nodes log to the same file, but only the second logs these messages.
    expect_startup_error(&machine, 75, &[], &["error: DataDirLocked: ", "e2d/lock", "another e2d"])?;
    let other = machine.dir().join("other");
    // The error for each port in use names its flag.
    let mut given = vec!["--data-dir", other.as_str()];
    for (flag, free) in [
        ("--client-addr", "127.0.0.1:12379"),
        ("--peer-addr", "127.0.0.1:12380"),
        ("--metrics-addr", "127.0.0.1:17982"),
        ("--gossip-addr", "127.0.0.1:17980"),
    ] {
        expect_startup_error(&machine, 75, &given, &["error: ListenFailed: ", flag])?;
        given.extend([flag, free]);
    }
    // The admin API listens on a port only if certificates are configured.
    let config = machine.create_pki("keys")?;
    given.extend(["--config", config.as_str(), "--admin-addr", "127.0.0.1:2379"]);
    expect_startup_error(&machine, 75, &given, &["--admin-addr"])?;
    ensure!(!other.join("member").exists(), "etcd was started");
    Machine::stop(node)?;
    machine.passed(&log_gate())
}

/// Exit code 78 means that a retry will not help. The data is unchanged.
#[test]
fn data_owned_by_another_user_exits_with_code_78() -> Result<()> {
    let machine = machine("owner")?;
    let node = machine.serve(&[])?;
    Machine::stop(node)?;
    let member = machine.data.join("member");
    std::os::unix::fs::chown(&member, Some(4242), None)?;
    let before = fs_err::read_dir(&member)?.count();
    expect_startup_error(&machine, 78, &[], &["error: DataDirWrongOwner: ", " 4242"])?;
    ensure!(fs_err::read_dir(&member)?.count() == before && member.exists());
    machine.passed(&log_gate().allow("DataDirWrongOwner", "another user owns the data directory"))
}

#[test]
fn unusable_etcd_binary_exits_with_code_78() -> Result<()> {
    let machine = machine("programs")?;
    let empty = machine.dir().join("empty");
    fs_err::create_dir(&empty)?;
    let run = ["run", "--data-dir", machine.data.as_str(), "--etcd-bin-dir", empty.as_str()];
    let etcd = empty.join("etcd");
    for (script, mode, expected) in [
        (None, 0, "etcd not found in "),
        (Some("#!/bin/sh\necho hello\n"), 0o755, "unsupported version"),
        (Some("#!/bin/sh\necho 'etcd Version: 2.3.8'\n"), 0o755, "unsupported version"),
        (Some("not a program"), 0o755, "cannot execute"),
        (Some("#!/bin/sh\n"), 0o644, "is not executable"),
    ] {
        if let Some(script) = script {
            fs_err::write(&etcd, script)?;
            set_mode(&etcd, mode)?;
        }
        let output = machine.cli(&run)?;
        ensure!(output.code == 78 && output.stderr.contains(expected), "{expected}: {output:#?}");
        ensure!(output.stderr.contains("hint: ") && output.stdout.is_empty(), "{expected}: {output:#?}");
        ensure!(output.stderr.contains("error: EtcdBinaryUnusable: "), "{expected}: {output:#?}");
        ensure!(!machine.data.exists(), "{expected}: a data directory was made");
    }
    machine.passed(&LogGate::new())
}

/// S14 S15 S20: the node keeps serving and reports the failed snapshots. Commands can still read the store.
#[test]
fn read_only_store_is_reported_and_the_node_keeps_serving() -> Result<()> {
    let machine = machine("read-only")?;
    let (store, url) = machine.create_store("store")?;
    let node = machine.serve(&["--snapshot-url", &url])?;
    wait_for(WAIT_TIMEOUT, "a snapshot", || -> Result<()> {
        let listed = machine.json(&["snapshot", "list", "--snapshot-url", &url])?;
        ensure!(listed[0]["state"] == "verified", "{listed}");
        Ok(())
    })?;
    Machine::stop(node)?;
    let read_only = format!("mount --bind {store} {store}; mount -o remount,bind,ro {store}");
    let common = ["--snapshot-url", &url, "--data-dir", machine.data.as_str()];
    let out = machine.dir().join("out.db");
    let cli = |arguments: &[&str]| -> Result<CommandOutput> {
        Ok(e2d_with_mounts(&machine, &read_only, &[arguments, &common[..]].concat()).output()?.into())
    };
    let listed = cli(&["snapshot", "list"])?;
    ensure!(listed.code == 0 && listed.stdout.contains("verified"), "{listed:#?}");
    let verified = cli(&["snapshot", "verify"])?;
    ensure!(verified.code == 0 && verified.stdout.contains("  verified: "), "{verified:#?}");
    ensure!(verified.stderr.contains("note: the result is not recorded"), "{verified:#?}");
    let exported = cli(&["snapshot", "export", "--to", out.as_str()])?;
    ensure!(exported.code == 0 && out.exists(), "{exported:#?}");

    let node =
        machine.run_with_mounts("read-only", &read_only, &["--snapshot-url", &url, "--snapshot-interval", "1s"])?;
    // e2d takes a snapshot only if the data has changed.
    wait_for(WAIT_TIMEOUT, "a write", || machine.etcdctl(&[], "put a b"))?;
    wait_for_snapshot_failure(&machine)?;
    Machine::stop(node)?;
    let gate = log_gate()
        .allow("action failed", "the store rejects snapshots")
        .allow("WritesNotBackedUp", "the store rejects the last writes");
    machine.passed(&gate.allow("FinalDeltaFailed", "the store rejects deltas"))
}

/// S14: existing backups are not deleted to make space for a new one.
#[test]
fn full_store_is_reported_and_the_node_keeps_serving() -> Result<()> {
    let machine = machine("full")?;
    let (store, url) = machine.create_store("store")?;
    let small = format!("mount -t tmpfs -o size=1m tmpfs {store}");
    let node = machine.run_with_mounts("full", &small, &["--snapshot-url", &url, "--snapshot-interval", "1s"])?;
    machine.wait_status("the first snapshot", |status| status["store"]["verified"].as_u64() >= Some(1))?;
    // Write more incompressible data than the store can hold.
    for n in 0..12 {
        machine.etcdctl(&[], &format!("put full-{n} \"$(head -c 90000 /dev/urandom | base64 -w0)\""))?;
    }
    wait_for_snapshot_failure(&machine)?;
    machine.etcdctl(&[], "put after full")?;

    wait_for_text(WAIT_TIMEOUT, "DeltaUploadFailed", || node.log())?;
    let log = node.log()?;
    let warning = log.lines().find(|line| line.contains("DeltaUploadFailed")).unwrap_or_default();
    ensure!(warning.contains("free space in the backup store"), "the warning lacks the remedy: {warning}");

    Machine::stop(node)?;
    let gate = log_gate()
        .allow("DeltaUploadFailed", "the store rejects deltas")
        .allow("action failed", "the store rejects snapshots")
        .allow("WritesNotBackedUp", "the store rejects the last writes");
    machine.passed(&gate.allow("FinalDeltaFailed", "the store rejects deltas"))
}

fn wait_for_snapshot_failure(machine: &Machine) -> Result<()> {
    machine.wait_status("the node to serve and to report SnapshotFailed", |status| {
        let mut failures = status["failures"].as_array().into_iter().flatten();
        is_serving(status) && failures.any(|failure| failure["reason"] == "SnapshotFailed")
    })
}
