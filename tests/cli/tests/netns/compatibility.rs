//! Compatibility with the data and the command line of release 2bf9cee. The fixture's README describes its contents.

use crate::machine::{Ended, Machine, PATIENCE, gate, mounted};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{EtcdVersion, Parts, wait_for};
use serde_json::Value;
use std::collections::BTreeMap;
use std::process::Command;

const NODE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/netns/data/release-2bf9cee/node.tar.zst");
const COMMANDS: &str = include_str!("data/release-2bf9cee/commands.txt");
/// The member has a loopback address, so only its own machine can prove that its disk is gone.
const MACHINE_ID: &str = "0123456789abcdef0123456789abcdef";
const CLUSTER_ID: u64 = 0x976d_3ce4_7114_8283;

fn unpack(test: &str) -> Result<Machine> {
    let machine = Machine::new(test, EtcdVersion::V3_6)?;
    let tar = machine.command("tar").args(["--extract", "--zstd", "--file", NODE]).output()?;
    ensure!(tar.status.success(), "{tar:?}");
    Ok(machine)
}

/// Runs a node on the fixture, checks its keys and that it can write and back up, and returns etcd's cluster ID.
fn serve_expected_keys(machine: &Machine) -> Result<u64> {
    let directory = machine.folder();
    // An overlay in the node's own mount namespace, because a container may have no /etc/machine-id to mount over.
    let setup =
        format!("mkdir etc; echo {MACHINE_ID} > etc/machine-id; mount -t overlay -o lowerdir=etc:/etc overlay /etc");
    let mut run = mounted(machine, &setup, &["run", "--log-format", "json"])?;
    run.arg("--data-dir").arg(&machine.data).arg("--etcd-bin-dir").arg(&machine.etcd);
    run.arg(format!("--snapshot-url=file://{directory}/store/"))
        .arg(format!("--snapshot-passphrase-file={directory}/passphrase"));
    let node = machine.scratch.spawn("node", &mut run)?;
    wait_for(PATIENCE, "the node to serve", || -> Result<()> {
        let status = machine.status()?;
        ensure!(status["serves"] == true && status["etcd"] == "open", "{status}");
        Ok(())
    })?;

    let expected: Value = serde_json::from_slice(&fs_err::read(directory.join("expected.json"))?)?;
    let found: Value = serde_json::from_str(&machine.etcdctl(&[], "get --prefix k/ -w json")?)?;
    ensure!(found["kvs"] == expected, "found {found}, expected {expected}");
    machine.etcdctl(&[], "put after upgrade")?;
    machine.done(&["snapshot", "save"])?;
    Machine::stop(node)?;
    found["header"]["cluster_id"].as_u64().context("the response has no cluster ID")
}

#[test]
fn starts_on_a_released_data_directory() -> Result<()> {
    let machine = unpack("released-data")?;
    ensure!(serve_expected_keys(&machine)? == CLUSTER_ID, "the node restored instead of using its data");
    machine.passed(&gate())
}

#[test]
fn restores_from_a_released_backup_store() -> Result<()> {
    let machine = unpack("released-store")?;
    fs_err::remove_dir_all(&machine.data)?;
    let cluster = serve_expected_keys(&machine)?;
    ensure!(cluster != CLUSTER_ID, "the restored cluster reuses the old cluster ID");
    machine.passed(&gate())
}

#[test]
fn released_commands_and_flags_still_exist() -> Result<()> {
    let mut commands = BTreeMap::<_, Vec<&str>>::new();
    for line in COMMANDS.lines() {
        let (flags, command): (Vec<&str>, Vec<&str>) = line.split(' ').partition(|word| word.starts_with("--"));
        commands.entry(command).or_default().extend(flags);
    }
    let e2d = Parts::e2d()?;
    for (command, flags) in commands {
        let help = |flag: Option<&str>| -> Result<Ended> {
            let mut binary = Command::new(e2d.with_file_name(command[0]));
            Ok(binary.env_clear().args(&command[1..]).args(flag).arg("--help").output()?.into())
        };
        let plain = help(None)?;
        ensure!(plain.code == Some(0), "{command:?}: {}", plain.stderr);
        // Ask the parser, since help text may mention a flag that is gone or omit one that is hidden.
        let accepts = |flag| {
            help(Some(flag)).map(|ended| ended.code == Some(0) || ended.stderr.contains(&format!("for '{flag} <")))
        };
        ensure!(!accepts("--no-such-flag")?, "{command:?} accepts any flag");
        for flag in flags {
            ensure!(accepts(flag)?, "{command:?} rejects {flag}: {}", help(Some(flag))?.stderr);
        }
    }
    Ok(())
}
