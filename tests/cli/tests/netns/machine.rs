//! Test fixture: one node in its own network namespace.

use anyhow::{Context as _, Result, bail, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{EtcdVersion, LogGate, Network, Parts, Process, Scratch, wait_for};
use serde_json::Value;
use std::process::{Command, Output};
use std::time::Duration;

/// Timeout for anything that a node does automatically.
pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_mins(1);

pub(crate) struct Machine {
    pub(crate) scratch: Scratch,
    network: Network,
    pub(crate) etcd: Utf8PathBuf,
    pub(crate) data: Utf8PathBuf,
}

/// The exit code and output of one command.
#[derive(Debug)]
pub(crate) struct CommandOutput {
    pub(crate) code: Option<i32>,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl From<Output> for CommandOutput {
    fn from(output: Output) -> Self {
        let text = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).into_owned();
        Self { code: output.status.code(), stdout: text(output.stdout), stderr: text(output.stderr) }
    }
}

impl Machine {
    pub(crate) fn new(scenario: &str, version: EtcdVersion) -> Result<Self> {
        let scratch = Scratch::new(scenario)?;
        let etcd = Parts::locate()?.etcd(version)?;
        let data = scratch.path().join("data");
        Ok(Self { scratch, network: Network::new(1)?, etcd, data })
    }

    pub(crate) fn dir(&self) -> &Utf8Path {
        self.scratch.path()
    }

    pub(crate) fn address(&self) -> String {
        self.network.node(1).address().to_string()
    }

    /// Builds a command that runs in this machine's network namespace.
    pub(crate) fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        let mut command = self.network.node(1).command(program);
        // The tests' own `E2D_` variables must not configure the binary under test.
        for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("E2D_")) {
            command.env_remove(name);
        }
        command.current_dir(self.dir());
        command
    }

    fn e2d(&self, arguments: &[&str]) -> Result<Command> {
        let mut command = self.command(Parts::e2d()?);
        command.args(arguments);
        if !arguments.contains(&"--data-dir") {
            command.args(["--data-dir", self.data.as_str()]);
        }
        Ok(command)
    }

    /// Creates a CA and this machine's certificates in the subdirectory `name`. Returns a configuration file that uses
    /// them.
    pub(crate) fn create_pki(&self, name: &str) -> Result<Utf8PathBuf> {
        let (dir, config) = (self.dir().join(name), self.dir().join("e2d.toml"));
        let run = |arguments: &[&str]| -> Result<()> {
            let output = self.command(Parts::e2d()?).arg("pki").args(arguments).output()?;
            ensure!(output.status.success(), "{output:?}");
            Ok(())
        };
        let (ca_cert, ca_key) = (dir.join("ca.crt"), dir.join("ca.key"));
        let ca_flags = ["--ca-cert", ca_cert.as_str(), "--ca-key", ca_key.as_str(), "--key-type", "ecdsa"];
        fs_err::create_dir(&dir)?;
        run(&[&["init"], &ca_flags[..]].concat())?;
        let hosts = format!("{},127.0.0.1", self.address());
        run(&[&["gencerts", "--hosts", &hosts, "--output-dir", dir.as_str()], &ca_flags[..]].concat())?;
        let file = |name: &str, file: &str| format!("{name} = {:?}\n", dir.join(file));
        let keys = [
            file("ca-cert", "ca.crt"),
            file("ca-key", "ca.key"),
            file("peer-cert", "peer.crt"),
            file("peer-key", "peer.key"),
            file("server-cert", "server.crt"),
            file("server-key", "server.key"),
        ];
        fs_err::write(&config, keys.concat() + &format!("host = '{}'\n", self.address()))?;
        Ok(config)
    }

    /// Starts the node.
    pub(crate) fn run(&self, more: &[&str]) -> Result<Process> {
        let run = ["run", "--etcd-bin-dir", self.etcd.as_str(), "--log-format", "json"];
        self.scratch.spawn("node", &mut self.e2d(&[&run[..], more].concat())?)
    }

    /// Runs a node that is expected to exit, and returns its exit code and log.
    pub(crate) fn run_until_exit(&self, more: &[&str]) -> Result<CommandOutput> {
        let mut process = self.run(more)?;
        let status = process.wait(WAIT_TIMEOUT)?;
        Ok(CommandOutput { code: status.code(), stdout: String::new(), stderr: process.log()? })
    }

    /// Starts the node and waits until it serves.
    pub(crate) fn serve(&self, more: &[&str]) -> Result<Process> {
        let node = self.run(more)?;
        wait_for(WAIT_TIMEOUT, "the node to serve", || -> Result<()> {
            let status = self.status()?;
            ensure!(status["serves"] == true && status["etcd"] == "open", "{}", node.last_line());
            Ok(())
        })?;
        Ok(node)
    }

    /// Gracefully stops the node and its etcd.
    pub(crate) fn stop(mut node: Process) -> Result<()> {
        node.terminate()?;
        ensure!(node.wait(WAIT_TIMEOUT)?.success(), "{}", node.last_line());
        Ok(())
    }

    /// Runs an e2d command.
    pub(crate) fn cli(&self, arguments: &[&str]) -> Result<CommandOutput> {
        Ok(self.e2d(arguments)?.output()?.into())
    }

    /// Runs an e2d command that must succeed, and returns its stdout.
    pub(crate) fn cli_ok(&self, arguments: &[&str]) -> Result<String> {
        let output = self.cli(arguments)?;
        ensure!(output.code == Some(0), "{arguments:?}: {output:#?}");
        Ok(output.stdout)
    }

    pub(crate) fn json(&self, arguments: &[&str]) -> Result<Value> {
        serde_json::from_str(&self.cli_ok(&[arguments, &["--output", "json"]].concat())?).context("not JSON")
    }

    pub(crate) fn status(&self) -> Result<Value> {
        self.json(&["status"])
    }

    /// Runs etcdctl from a shell that has evaluated the output of `e2d env`.
    pub(crate) fn etcdctl(&self, env: &[&str], arguments: &str) -> Result<String> {
        let variables = self.cli_ok(&[&["env"], env].concat())?;
        let script = format!("{variables}exec {}/etcdctl {arguments}", self.etcd);
        let output = CommandOutput::from(self.command("sh").args(["-c", &script]).output()?);
        if output.code != Some(0) {
            bail!("{arguments}: {output:#?}");
        }
        Ok(output.stdout)
    }

    /// Ends the test, and fails if the logs contain a warning or error that `gate` does not allow.
    pub(crate) fn passed(self, gate: &LogGate) -> Result<()> {
        self.scratch.passed(gate)
    }
}

/// Builds an e2d command that runs in its own mount namespace, after the shell commands in `setup`.
pub(crate) fn e2d_with_mounts(machine: &Machine, setup: &str, arguments: &[&str]) -> Result<Command> {
    let mut command = machine.command("unshare");
    let script = format!("set -e; {setup}; exec \"$@\"");
    command.args(["--mount", "sh", "-c", &script, "sh", Parts::e2d()?.as_str()]).args(arguments);
    Ok(command)
}

/// Returns the log messages that every test here allows.
pub(crate) fn log_gate() -> LogGate {
    LogGate::new().allow("RestoreToolUnavailable", "etcd 3.4 may stand without etcdutl")
}
