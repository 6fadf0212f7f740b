//! Compatibility with the data and the command line of each release, and with its deployed stacks. Each fixture's README
//! describes its contents.

mod agent;
mod slow;
mod stack;
mod stores;

use crate::machine::{Machine, log_gate};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8PathBuf;
use e2d_testkit::{EtcdVersion, Parts, Process, is_serving, repository_path, run_command};
use e2d_tests_cli::CommandOutput;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

/// Each release's commit, and the etcd cluster ID in its fixture.
const RELEASES: [(&str, u64); 5] = [
    ("2bf9cee", 0x976d_3ce4_7114_8283),
    ("6294357", 0x4a4b_a96a_21bc_8ddb),
    ("8f091764", 0x1c73_9a3a_169c_a1ab),
    ("ef5e2d80", 0x5d61_1113_827b_5e11),
    ("4c4a6602", 0xa76f_c121_1a81_603e),
];
/// The releases whose fixture has a replica.
const RELEASES_WITH_A_REPLICA: [&str; 3] = ["8f091764", "ef5e2d80", "4c4a6602"];
/// The member has a loopback address, so only its own machine can prove that its disk is gone.
const MACHINE_ID: &str = "0123456789abcdef0123456789abcdef";

/// The commands that mount a fixture's `store`, and the flag that selects it. A replica accepts only the primary store
/// whose URL it has recorded.
const LOCAL_STORE: (&str, &str) =
    ("mount -t tmpfs tmpfs /srv; mkdir /srv/store; mount --bind store /srv/store", "--snapshot-url=file:///srv/store/");

fn fixture(release: &str) -> Utf8PathBuf {
    repository_path(&format!("tests/cli/tests/netns/data/release-{release}"))
}

fn unpack(test: &str, release: &str) -> Result<Machine> {
    unpack_archive(test, release, "node")
}

fn unpack_archive(test: &str, release: &str, name: &str) -> Result<Machine> {
    let machine = Machine::new(&format!("{test}-{release}"), EtcdVersion::V3_6)?;
    let archive = fixture(release).join(format!("{name}.tar.zst"));
    run_command(machine.command("tar").args(["--extract", "--zstd", "--file", archive.as_str()]))?;
    Ok(machine)
}

/// Runs a node on the fixture, checks its keys and that it can write and back up, and returns etcd's cluster ID.
fn serve_expected_keys(machine: &Machine, flags: &[&str]) -> Result<u64> {
    let (node, cluster_id) = start_with_expected_keys(machine, flags)?;
    machine.etcdctl(&[], "put after upgrade")?;
    machine.cli_ok(&["snapshot", "save"])?;
    Machine::stop(node)?;
    Ok(cluster_id)
}

/// Starts a node on the fixture and checks its keys. Returns the node and etcd's cluster ID.
fn start_with_expected_keys(machine: &Machine, flags: &[&str]) -> Result<(Process, u64)> {
    let (mount, store) = LOCAL_STORE;
    start_on_store(machine, mount, &[&[store], flags].concat())
}

/// Like [`start_with_expected_keys`], for the store that the shell commands in `setup` and the flags select.
fn start_on_store(machine: &Machine, setup: &str, flags: &[&str]) -> Result<(Process, u64)> {
    let directory = machine.dir();
    // An overlay in the node's own mount namespace, because a container may have no /etc/machine-id to mount over.
    let machine_id =
        format!("mkdir -p etc; echo {MACHINE_ID} > etc/machine-id; mount -t overlay -o lowerdir=etc:/etc overlay /etc");
    let setup = format!("{machine_id}; {setup}");

    let passphrase = format!("--snapshot-passphrase-file={directory}/passphrase");
    let node = machine.run_with_mounts("node", &setup, &[&[passphrase.as_str()], flags].concat())?;
    machine.wait_status("the node to serve", is_serving)?;

    let expected: Value = serde_json::from_slice(&fs_err::read(directory.join("expected.json"))?)?;
    let found: Value = serde_json::from_str(&machine.etcdctl(&[], "get --prefix k/ -w json")?)?;
    ensure!(found["kvs"] == expected, "found {found}, expected {expected}");

    let cluster_id = found["header"]["cluster_id"].as_u64().context("the response has no cluster ID")?;
    Ok((node, cluster_id))
}

#[test]
fn starts_on_a_released_data_directory() -> Result<()> {
    for (release, cluster_id) in RELEASES {
        let machine = unpack("data", release)?;
        ensure!(
            serve_expected_keys(&machine, &[])? == cluster_id,
            "the node restored instead of using the data of {release}"
        );
        machine.passed(&log_gate())?;
    }
    Ok(())
}

#[test]
fn restores_from_a_released_backup_store() -> Result<()> {
    for (release, cluster_id) in RELEASES {
        let machine = unpack("store", release)?;
        fs_err::remove_dir_all(&machine.data)?;
        ensure!(
            serve_expected_keys(&machine, &[])? != cluster_id,
            "the restored cluster reuses the cluster ID of {release}"
        );
        machine.passed(&log_gate())?;
    }
    Ok(())
}

#[test]
fn restores_from_a_released_replica() -> Result<()> {
    for release in RELEASES_WITH_A_REPLICA {
        let machine = unpack("replica", release)?;
        let directory = machine.dir();
        fs_err::remove_dir_all(&machine.data)?;
        fs_err::remove_dir_all(directory.join("store"))?;
        fs_err::create_dir(directory.join("store"))?;

        let source = format!("--restore-from=file://{directory}/replica/");
        let passphrase = format!("--restore-from-passphrase-file={directory}/replica-passphrase");
        serve_expected_keys(&machine, &[&source, &passphrase])?;
        machine.passed(&log_gate())?;
    }
    Ok(())
}

#[test]
fn keeps_copying_to_a_released_replica() -> Result<()> {
    for release in RELEASES_WITH_A_REPLICA {
        let machine = unpack("copy", release)?;
        let replica = format!("file://{}/replica/", machine.dir());
        let passphrase = machine.dir().join("replica-passphrase");

        let flags = ["--snapshot-replica-url", &replica, "--snapshot-replica-passphrase-file", passphrase.as_str()];
        serve_expected_keys(&machine, &flags)?;

        let read =
            ["keys", "get", "after", "--snapshot-url", &replica, "--snapshot-passphrase-file", passphrase.as_str()];
        ensure!(machine.cli_ok(&read)?.contains("upgrade"), "the replica of {release} lacks the new write");
        machine.passed(&log_gate())?;
    }
    Ok(())
}

#[test]
fn released_commands_and_flags_still_exist() -> Result<()> {
    let lists = RELEASES.iter().map(|(release, _)| fs_err::read_to_string(fixture(release).join("commands.txt")));
    let lists = lists.collect::<Result<Vec<_>, _>>()?;
    let mut commands = BTreeMap::<_, BTreeSet<&str>>::new();
    for line in lists.iter().flat_map(|list| list.lines()) {
        let (flags, command): (Vec<&str>, Vec<&str>) = line.split(' ').partition(|word| word.starts_with("--"));
        commands.entry(command).or_default().extend(flags);
    }
    let e2d = Parts::e2d()?;
    for (command, flags) in commands {
        let help = |flag: Option<&str>| -> Result<CommandOutput> {
            let mut binary = Command::new(e2d.with_file_name(command[0]));
            Ok(binary.env_clear().args(&command[1..]).args(flag).arg("--help").output()?.into())
        };
        let plain = help(None)?;
        ensure!(plain.code == 0, "{command:?}: {}", plain.stderr);

        // The help omits hidden flags and aliases, so ask the parser about those.
        let listed = listed_flags(&plain.stdout);
        let lacks_value = |stderr: &str| stderr.contains("a value is required for '--");
        let accepts = |flag| help(Some(flag)).map(|output| output.code == 0 || lacks_value(&output.stderr));
        ensure!(!accepts("--no-such-flag")?, "{command:?} accepts any flag");
        for flag in flags.into_iter().filter(|flag| !listed.contains(flag)) {
            ensure!(accepts(flag)?, "{command:?} rejects {flag}: {}", help(Some(flag))?.stderr);
        }
    }
    Ok(())
}

/// Returns the flags that have their own entry in `help`. Descriptions and examples may mention a flag that is gone.
fn listed_flags(help: &str) -> BTreeSet<&str> {
    help.lines()
        .skip_while(|line| !line.starts_with("Usage:"))
        .take_while(|line| !line.starts_with("Example"))
        .filter_map(|line| line.strip_prefix("      ")?.split([' ', '[', '=']).next())
        .filter(|word| word.starts_with("--"))
        .collect()
}
