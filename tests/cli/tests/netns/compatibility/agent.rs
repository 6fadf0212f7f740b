//! The agent's store of each release still restores, and a later agent continues it.

use super::unpack_archive;
use crate::machine::{Machine, WAIT_TIMEOUT, log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{Process, run_command, wait_for};
use serde_json::Value;
use std::process::Command;

/// The releases that have an agent.
const RELEASES: [&str; 2] = ["ef5e2d80", "4c4a6602"];

/// Builds an e2d command that uses the fixture's store.
fn e2d(machine: &Machine, arguments: &str) -> Command {
    let directory = machine.dir();
    let mut e2d = machine.command(&machine.e2d);
    e2d.args(arguments.split(' ')).env("PATH", format!("{}:/usr/bin", machine.etcd));
    e2d.arg(format!("--snapshot-url=file://{directory}/agent-store/"));
    e2d.arg(format!("--snapshot-passphrase-file={directory}/passphrase"));
    e2d
}

fn etcd_tool(machine: &Machine, name: &str, arguments: &str) -> Result<String> {
    run_command(machine.command(machine.etcd.join(name)).args(arguments.split(' ')))
}

/// Starts plain etcd with its default flags, and waits until it serves.
fn start_etcd(machine: &Machine, data_dir: &str) -> Result<Process> {
    let etcd =
        machine.scratch.spawn("etcd", machine.command(machine.etcd.join("etcd")).args(["--data-dir", data_dir]))?;
    wait_for(WAIT_TIMEOUT, "etcd to serve", || etcd_tool(machine, "etcdctl", "get health"))?;
    Ok(etcd)
}

/// Exports an epoch, restores it with etcdutl, and checks that etcd then has the fixture's keys and accepts a write.
fn serve_export(machine: &Machine, epoch: u8) -> Result<Process> {
    run_command(&mut e2d(machine, &format!("snapshot export --with-deltas --epoch {epoch} --to {epoch}.db")))?;
    etcd_tool(machine, "etcdutl", &format!("snapshot restore {epoch}.db --data-dir restored-{epoch}"))?;
    let etcd = start_etcd(machine, &format!("restored-{epoch}"))?;

    let expected: Value = serde_json::from_slice(&fs_err::read(machine.dir().join(format!("epoch-{epoch}.json")))?)?;
    let found: Value = serde_json::from_str(&etcd_tool(machine, "etcdctl", "get --prefix k/ -w json")?)?;
    ensure!(found["kvs"] == expected, "epoch {epoch} has {found}, expected {expected}");

    etcd_tool(machine, "etcdctl", "put after restore")?;
    Ok(etcd)
}

#[test]
fn each_epoch_of_a_released_agent_store_is_exported() -> Result<()> {
    for release in RELEASES {
        let machine = unpack_archive("agent-export", release, "agent")?;
        for epoch in [1, 2] {
            serve_export(&machine, epoch)?.kill()?;
        }
        machine.passed(&log_gate())?;
    }
    Ok(())
}

#[test]
fn an_agent_continues_the_epoch_of_a_released_agent() -> Result<()> {
    for release in RELEASES {
        let machine = unpack_archive("agent-upgrade", release, "agent")?;
        let mut etcd = start_etcd(&machine, "etcd")?;

        let mut command = e2d(&machine, "agent --endpoints http://127.0.0.1:2379 --log-format json");
        let agent = machine.scratch.spawn("agent", command.arg("--data-dir").arg(&machine.data))?;
        machine.wait_status("the agent to be healthy", |status| status["health"]["state"] == "healthy")?;
        let status = machine.json(&["status"])?;
        ensure!(status["lineage"]["epoch"] == 2, "the agent did not continue epoch 2: {status}");

        etcd_tool(&machine, "etcdctl", "put after-upgrade yes")?;
        Machine::stop(agent)?;
        etcd.kill()?;

        let mut restored = serve_export(&machine, 2)?;
        let value = etcd_tool(&machine, "etcdctl", "get after-upgrade --print-value-only")?;
        ensure!(value == "yes\n", "epoch 2 lacks the new write");
        restored.kill()?;
        machine.passed(&log_gate())?;
    }
    Ok(())
}
