//! Commands discover the endpoints and the backup store from the running daemon.

use crate::machine::{Machine, WAIT_TIMEOUT, log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, Parts, wait_for};
use e2d_tests_cli::CommandOutput;

/// `env` gets the endpoint from a running daemon, and falls back to the data directory when the daemon is down.
#[test]
fn env_output_lets_etcdctl_reach_the_cluster() -> Result<()> {
    for version in EtcdVersion::covered()? {
        let machine = Machine::new("env", version)?;
        let mut node = machine.serve(&["--client-addr", "127.0.0.1:4001"])?;
        // The command's own configuration does not have the port, so it must come from the daemon.
        ensure!(machine.cli_ok(&["env"])?.contains("ETCDCTL_ENDPOINTS=http://127.0.0.1:4001\n"));
        machine.etcdctl(&[], "put a b")?;
        node.kill()?;
        // The data directory records the member, but not its client port.
        ensure!(machine.cli_ok(&["env"])?.contains("ETCDCTL_ENDPOINTS=http://127.0.0.1:2379\n"));
        let node = machine.serve(&["--client-addr", "127.0.0.1:4001"])?;
        Machine::stop(node)?;
        machine.passed(&log_gate())?;
    }
    Ok(())
}

/// With TLS, `env` prints the certificate paths and selects the client certificate.
#[test]
fn env_output_includes_the_client_certificate() -> Result<()> {
    let machine = Machine::new("env-tls", EtcdVersion::DEFAULT)?;
    let config = machine.create_pki("it's keys")?;
    let node = machine.serve(&["--config", config.as_str()])?;
    let variables = machine.cli_ok(&["env", "--config", config.as_str()])?;
    ensure!(machine.cli_ok(&["env"])? == variables, "the daemon reports different variables");
    ensure!(variables.contains(&format!("https://{}:2379", machine.address())) && variables.contains("client.key"));
    machine.etcdctl(&["--config", config.as_str()], "put a b")?;
    Machine::stop(node)?;
    let bare = machine.cli(&["env"])?;
    ensure!(bare.code == 78 && bare.stdout.is_empty(), "https without certificates: {bare:#?}");
    machine.passed(&log_gate())
}

/// A command uses the daemon's backup store unless its own flags or file name one.
#[test]
fn commands_default_to_the_daemon_store() -> Result<()> {
    let machine = Machine::new("store", EtcdVersion::DEFAULT)?;
    let ((_, used), (_, other)) = (machine.create_store("used")?, machine.create_store("other")?);
    let node = machine.serve(&["--snapshot-url", &used])?;
    let saved = wait_for(WAIT_TIMEOUT, "a snapshot", || machine.json(&["snapshot", "save"]))?;
    let id = saved["id"].as_str().unwrap_or_default();
    for command in [
        &["snapshot", "show", &id[..12]][..],
        &["restore", &id[..12], "--into", "into", "--dry-run", "--etcd-bin-dir", machine.etcd.as_str()],
    ] {
        let shown = machine.json(command)?;
        ensure!(shown.to_string().contains(id), "{command:?}: {shown:#}");
    }
    machine.cli_ok(&["snapshot", "export", id, "--to", machine.dir().join("out.db").as_str()])?;
    machine.cli_ok(&["snapshot", "verify", id])?;

    let list = |more: &[&str]| machine.json(&[&["snapshot", "list"], more].concat());
    ensure!(list(&["--snapshot-url", &other])?.as_array().is_some_and(Vec::is_empty), "the flag was ignored");
    let config = machine.dir().join("other.toml");
    fs_err::write(&config, format!("snapshot-url = {other:?}\n"))?;
    ensure!(list(&["--config", config.as_str()])?.as_array().is_some_and(Vec::is_empty), "the file was ignored");
    // A file that sets only other keys does not override the store.
    fs_err::write(&config, "required-cluster-size = 3\n")?;
    ensure!(list(&["--config", config.as_str()])?.as_array().is_some_and(|rows| !rows.is_empty()));
    Machine::stop(node)?;
    let down = machine.cli(&["snapshot", "list"])?;
    ensure!(down.code == 75 && down.stdout.is_empty(), "the daemon is down: {down:#?}");

    let node = machine.serve(&["--snapshot-url", "none"])?;
    let listed = machine.cli(&["snapshot", "list"])?;
    ensure!(listed.code == 78 && listed.stderr.contains("error: StoreNotConfigured: "), "{listed:#?}");
    Machine::stop(node)?;
    machine.passed(&log_gate())
}

/// The environment variables that Go e2d's units set configure both the daemon and the commands.
#[test]
fn go_e2d_environment_variables_configure_a_node() -> Result<()> {
    let machine = Machine::new("former", EtcdVersion::V3_4)?;
    let (store, url) = machine.create_store("store")?;
    let variables = [
        ("E2D_NAME", "former-name"),
        ("E2D_DATA_DIR", machine.data.as_str()),
        ("E2D_HOST", "127.0.0.1"),
        ("E2D_CLIENT_ADDR", "127.0.0.1:4001"),
        ("E2D_SNAPSHOT_BACKUP_URL", &url),
        ("E2D_SNAPSHOT_COMPRESSION", "true"),
        ("E2D_SNAPSHOT_ENCRYPTION", "false"),
        ("E2D_SNAPSHOT_INTERVAL", "1s"),
        ("E2D_HEALTH_CHECK_INTERVAL", "1m"),
        ("E2D_HEALTH_CHECK_TIMEOUT", "5m"),
    ];
    let e2d = |arguments: &[&str]| -> Result<std::process::Command> {
        let mut command = machine.command(Parts::e2d()?);
        command.args(arguments).envs(variables);
        Ok(command)
    };
    let mut run = e2d(&["run", "-n", "1", "--etcd-bin-dir", machine.etcd.as_str(), "--log-format", "json"])?;
    let node = machine.scratch.spawn("node", &mut run)?;
    wait_for(WAIT_TIMEOUT, "a backup", || -> Result<()> {
        let shown: CommandOutput = e2d(&["status", "--output", "json"])?.output()?.into();
        let status: serde_json::Value = serde_json::from_str(&shown.stdout)?;
        ensure!(status["store"]["verified"].as_i64() >= Some(1), "{status:#}");
        ensure!(status["client_url"] == "http://127.0.0.1:4001", "{status:#}");
        Ok(())
    })?;
    ensure!(store.join("archives").is_dir(), "the backup is elsewhere");
    let members = machine.etcdctl(&[], "member list")?;
    ensure!(members.contains(", former-name-") && members.contains("http://127.0.0.1:4001"), "{members}");
    Machine::stop(node)?;
    machine.passed(&log_gate())
}

#[test]
fn doctor_for_a_new_node_names_a_process_on_its_client_port() -> Result<()> {
    let machine = Machine::new("taken-port", EtcdVersion::DEFAULT)?;
    let doctor = || machine.cli(&["doctor", "--data-dir", machine.dir().join("new").as_str()]);
    let warning = "another process listens on 127.0.0.1:2379";

    let before = doctor()?;
    ensure!(before.stdout.contains("no node has joined") && !before.stdout.contains(warning), "{before:#?}");

    let node = machine.serve(&[])?;
    let after = doctor()?;
    ensure!(after.stdout.contains(warning), "{after:#?}");

    Machine::stop(node)?;
    machine.passed(&log_gate())
}
