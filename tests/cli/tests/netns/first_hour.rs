//! What a new user meets: commands without flags, and a first configuration that is wrong.

use crate::machine::{Machine, WAIT_TIMEOUT, e2d_with_mounts, log_gate};
use anyhow::{Context as _, Result};
use e2d_testkit::{EtcdVersion, wait_for};
use e2d_tests_cli::CommandOutput;

/// Hides the host's services and the test's `./data`. The AWS SDK needs the CA certificates.
const EMPTY_HOST: &str = "mount -t tmpfs none /var/lib; cp -r /etc/ssl/certs /var/lib; mount -t tmpfs none /etc
    mkdir /etc/e2d /etc/ssl; mv /var/lib/certs /etc/ssl; cd /etc";

/// Runs a command on a host that has only what the shell commands in `setup` create.
fn run_on_host(machine: &Machine, setup: &str, line: &str) -> Result<CommandOutput> {
    let arguments: Vec<&str> = line.split(' ').collect();
    let mut command = e2d_with_mounts(machine, &format!("{EMPTY_HOST}; {setup}"), &arguments);
    command.env("E2D_ETCD_BIN_DIR", &machine.etcd);
    Ok(command.env("AWS_EC2_METADATA_DISABLED", "true").output()?.into())
}

#[test]
fn commands_use_the_installed_service_unless_the_user_selects_a_node() -> Result<()> {
    let machine = Machine::new("installed", EtcdVersion::DEFAULT)?;
    let node = machine.serve(&[])?;
    let installed = format!("echo E2D_DATA_DIR={} > e2d/e2d.env", machine.data);
    let with_agent = "install -D /dev/null /var/lib/e2d-agent/e2d/agent";

    for (setup, line, code, stderr) in [
        (":", "status", 0, "note: using the settings of e2d.service\n"),
        (":", "snapshot list", 0, "note: using the settings of e2d.service\n"),
        ("mkdir data", "members", 0, "note: using the settings of e2d.service\n"),
        ("mv e2d/e2d.env e2d/agent.env", "status", 0, "note: using the settings of e2d-agent.service\n"),
        (
            "echo E2D_DATA_DIR= > e2d/e2d.env",
            "status",
            75,
            "note: using the settings of e2d.service\nerror: DaemonDown",
        ),
        ("mkdir -p data/e2d/store", "status", 75, "error: DaemonDown"),
        ("install -D /dev/null data/e2d/lock", "status", 0, "note: using the settings of e2d.service\n"),
        ("export E2D_UNIT=e2d; echo 'data-dir = \"other\"' > a", "status --config a", 75, "error: DaemonDown"),
        ("echo export A=b >> e2d/e2d.env", "status", 0, "note: warning: systemd ignores /etc/e2d/e2d.env:2;"),
        (
            "echo E2D_SNAPSHOT_URL=file:///var/lib/ >> e2d/e2d.env",
            "snapshot list",
            0,
            "note: using the settings of e2d.service\nnote: warning: the settings name file:///var/lib/, but the daemon",
        ),
        ("export E2D_DATA_DIR=other", "status", 75, "error: DaemonDown"),
        (":", "status --data-dir other", 75, "error: DaemonDown"),
        (":", "snapshot --snapshot-url file:///absent/ list", 75, "error: StoreUnreachable"),
        (":", "run --snapshot-interval 1ms", 78, "error: ConfigInvalid"),
        (with_agent, "status", 75, "error: ServiceUnknown: this machine has both"),
        (&format!("{with_agent}; export E2D_UNIT=e2d"), "status", 0, "note: using the settings of e2d.service\n"),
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
    let small_disk = "mkdir small; mount -t tmpfs -o size=40m none small";

    for (line, expected) in [
        ("run --data-dir small/data", "error: InsufficientDiskSpace: "),
        ("run --data-dir data --host 192.0.2.9 --insecure", "does not have that address; set --host"),
    ] {
        let output = run_on_host(&machine, small_disk, line)?;

        assert_eq!(output.code, 75, "{line}: {output:#?}");
        assert!(output.stderr.contains(expected), "{line}: {output:#?}");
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
