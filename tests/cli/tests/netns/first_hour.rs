//! What a new user meets: commands without flags, and a first configuration that is wrong.

use crate::machine::{Machine, WAIT_TIMEOUT, e2d_with_mounts, log_gate};
use anyhow::{Context as _, Result};
use e2d_testkit::{EtcdVersion, Process, wait_for, wait_for_text};
use e2d_tests_cli::CommandOutput;
use std::process::Command;

/// Hides the host's services and the test's `./data`. The AWS SDK needs the CA certificates.
const EMPTY_HOST: &str = "mount -t tmpfs none /var/lib; cp -r /etc/ssl/certs /var/lib; mount -t tmpfs none /etc
    mkdir /etc/e2d /etc/ssl; mv /var/lib/certs /etc/ssl; cd /etc";

/// Returns a command for a host that has only what the shell commands in `setup` create.
fn command_on_host(machine: &Machine, setup: &str, arguments: &[&str]) -> Command {
    let mut command = e2d_with_mounts(machine, &format!("{EMPTY_HOST}; {setup}"), arguments);
    command.env("E2D_ETCD_BIN_DIR", &machine.etcd).env("AWS_EC2_METADATA_DISABLED", "true");
    command
}

fn run_on_host(machine: &Machine, setup: &str, line: &str) -> Result<CommandOutput> {
    let arguments: Vec<&str> = line.split(' ').collect();
    Ok(command_on_host(machine, setup, &arguments).output()?.into())
}

#[test]
fn commands_use_the_installed_service_unless_the_user_selects_a_node() -> Result<()> {
    let machine = Machine::new("installed", EtcdVersion::DEFAULT)?;
    let node = machine.serve(&[])?;
    let installed = format!("echo E2D_DATA_DIR={} > e2d/e2d.env", machine.data);
    let with_agent = "install -D /dev/null /var/lib/e2d-agent/e2d/agent";

    for (setup, line, code, stderr) in [
        (":", "status", 0, ""),
        (":", "snapshot list", 0, ""),
        ("mkdir data", "members", 0, ""),
        ("mv e2d/e2d.env e2d/agent.env", "status", 0, ""),
        (
            "echo E2D_DATA_DIR= > e2d/e2d.env",
            "status",
            75,
            "note: using the settings of e2d.service\nerror: DaemonDown",
        ),
        (
            "echo E2D_DATA_DIR= > e2d/agent.env; rm e2d/e2d.env",
            "status",
            75,
            "note: using the settings of e2d-agent.service\nerror: DaemonDown",
        ),
        ("mkdir -p data/e2d/store", "status", 75, "error: DaemonDown"),
        ("install -D /dev/null data/e2d/lock", "status", 0, ""),
        ("export E2D_UNIT=e2d; echo 'data-dir = \"other\"' > a", "status --config a", 75, "error: DaemonDown"),
        ("echo export A=b >> e2d/e2d.env", "status", 0, "note: warning: systemd ignores /etc/e2d/e2d.env:2;"),
        (
            "echo E2D_SNAPSHOT_URL=file:///var/lib/ >> e2d/e2d.env",
            "snapshot list",
            0,
            "note: warning: the settings name file:///var/lib/, but the daemon",
        ),
        ("export E2D_DATA_DIR=other", "status", 75, "error: DaemonDown"),
        (":", "status --data-dir other", 75, "error: DaemonDown"),
        (":", "snapshot --snapshot-url file:///absent/ list", 75, "error: StoreUnreachable"),
        (":", "run --snapshot-interval 1ms", 78, "error: ConfigInvalid"),
        (with_agent, "status", 75, "error: ServiceUnknown: this machine has both"),
        (&format!("{with_agent}; export E2D_UNIT=e2d"), "status", 0, ""),
        (
            "chmod 0 e2d; set -- setpriv --bounding-set=-all \"$@\"",
            "status",
            75,
            "error: ServiceUnknown: cannot read the service's settings in /etc/e2d/e2d.env: Permission denied",
        ),
    ] {
        let output = run_on_host(&machine, &format!("{installed}; {setup}"), line)?;

        assert_eq!(output.code, code, "{setup}; {line}: {output:#?}");
        assert!(output.stderr.starts_with(stderr), "{setup}; {line}: {output:#?}");
        assert_eq!(output.stderr.is_empty(), stderr.is_empty(), "{setup}; {line}: {output:#?}");
    }

    Machine::stop(node)?;
    machine.passed(&log_gate())
}

#[test]
fn a_missing_backup_directory_is_named_in_a_warning_and_in_the_headline() -> Result<()> {
    const CAUSE: &str = "directory /absent/backups does not exist";
    let machine = Machine::new("stalled", EtcdVersion::DEFAULT)?;
    let node = machine.run(&["--snapshot-url", "file:///absent/backups/"])?;

    let warning = wait_for(WAIT_TIMEOUT, "a warning", || {
        node.log()?.lines().find(|line| line.contains("\"WARN\"")).map(str::to_owned).context("none yet")
    })?;
    let status = machine.cli_ok(&["status"])?;

    assert!(warning.contains(CAUSE), "{warning}");
    assert!(warning.contains("check that the bucket or directory exists"), "{warning}");
    assert!(status.lines().next().is_some_and(|headline| headline.ends_with(CAUSE)), "{status}");

    Machine::stop(node)?;
    machine.passed(&log_gate())
}

#[test]
fn a_node_that_cannot_start_says_why() -> Result<()> {
    let machine = Machine::new("no-start", EtcdVersion::DEFAULT)?;

    let output = run_on_host(&machine, ":", "run --data-dir data --host 192.0.2.9 --insecure")?;

    assert_eq!(output.code, 75, "{output:#?}");
    assert!(output.stderr.contains("does not have that address; set --host"), "{output:#?}");
    assert!(output.stderr.contains("waiting up to 5s to listen on 192.0.2.9:2379"), "{output:#?}");
    machine.passed(&log_gate())
}

#[test]
fn doctor_fails_for_an_address_that_the_machine_lacks() -> Result<()> {
    let machine = Machine::new("no-address", EtcdVersion::DEFAULT)?;

    let output = run_on_host(&machine, ":", "doctor --data-dir data --host 192.0.2.9 --insecure")?;

    assert_eq!(output.code, 1, "{output:#?}");
    assert!(output.stdout.contains("FAIL  address: this machine does not have the address 192.0.2.9"), "{output:#?}");
    assert!(output.stdout.contains("set --host"), "{output:#?}");
    machine.passed(&log_gate())
}

#[test]
fn a_node_that_waits_for_a_disk_logs_the_remedy() -> Result<()> {
    let machine = Machine::new("unusable-disk", EtcdVersion::DEFAULT)?;

    for (options, arguments, expected) in [
        ("size=40m", ["run", "--data-dir", "disk/data"], "etcd's log needs 64000000"),
        ("ro", ["run", "--snapshot-url", "file:///etc/disk/"], "`ReadWritePaths=`"),
    ] {
        let setup = format!("mkdir disk; mount -t tmpfs -o {options} none disk");
        let log = machine.data.with_file_name(format!("{options}.out"));
        let node = Process::spawn("e2d", &mut command_on_host(&machine, &setup, &arguments), &log)?;

        wait_for_text(WAIT_TIMEOUT, expected, || node.log())?;
        Machine::stop(node)?;
    }
    machine.passed(&log_gate())
}

#[test]
fn a_copy_of_a_data_directory_is_not_used_by_the_originals_etcd() -> Result<()> {
    let machine = Machine::new("copied", EtcdVersion::DEFAULT)?;
    let node = machine.serve(&[])?;
    let data = &machine.data;

    // The copy has the same path, as in a container. It must find the ports in use, and not adopt that etcd.
    let copy = format!("install -D {data}/e2d/child copy/e2d/child; mount --bind copy {data}");
    let output = run_on_host(&machine, &copy, &format!("run --data-dir {data}"))?;

    assert!(output.stderr.contains("check that no other etcd is running"), "{output:#?}");
    assert!(!output.stderr.contains("found running etcd process"), "{output:#?}");

    Machine::stop(node)?;
    machine.passed(&log_gate())
}

#[test]
fn a_wrong_setting_gets_the_right_one() -> Result<()> {
    let machine = Machine::new("settings", EtcdVersion::DEFAULT)?;
    let full_store = "mkdir full; mount -t tmpfs -o size=4k none full; head -c 4096 /dev/zero > full/other";

    for (setup, line, expected) in [
        (full_store, "doctor --snapshot-url file:///etc/full/", "free space in the backup store"),
        ("export ETCD_DATA_DIR=old", "run --etcd-bin-dir /absent", "use E2D_DATA_DIR"),
        ("export AWS_ENDPOINT_URL=127.0.0.1:9", "doctor", "AWS_ENDPOINT_URL is not a URL"),
        (":", "doctor -n 3 --insecure --host 127.0.0.1 --bootstrap-addrs 127.0.0.2:2380", "one of etcd's ports"),
        ("echo E2D_NAME=a > a.env", "run --config a.env", "this is an environment file"),
        (":", "run --cert-file a", "use `--server-cert`"),
        (":", "agent --s3-endpoint a", "AWS_ENDPOINT_URL"),
        (":", "snapshot export a.db", "--to FILE"),
    ] {
        let output = run_on_host(&machine, setup, line)?;

        let printed = format!("{}{}", output.stdout, output.stderr);
        assert!(printed.contains(expected), "{line}: {output:#?}");
    }
    machine.passed(&log_gate())
}

#[test]
fn a_mistake_gets_its_cause_in_a_few_lines() -> Result<()> {
    let machine = Machine::new("mistakes", EtcdVersion::DEFAULT)?;

    for (line, expected) in [
        ("snapshot list", "no daemon is running in"),
        ("snapshot list --snapshot-url file:///var/lib/", "file:///var/lib/ has no snapshots"),
        ("snapshot list --snapshot-url s3://bucket/etcd/", "no AWS credentials"),
        ("agent --kubeadm --snapshot-url file:///var/lib/", "error: SourceTlsFailed: "),
        ("agent --kubeadm --snapshot-url file:///var/lib/", "replace --kubeadm with --endpoints"),
        ("pause --timeout 1ms", "from 1s"),
    ] {
        let output = run_on_host(&machine, "set -- env -i AWS_EC2_METADATA_DISABLED=true HOME=/etc \"$@\"", line)?;

        assert!(output.stderr.contains(expected), "{line}: {output:#?}");
        assert!(output.stderr.lines().count() <= 4, "{line}: {output:#?}");
    }
    machine.passed(&log_gate())
}
