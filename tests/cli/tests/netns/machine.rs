//! Test fixture: one node in its own network namespace.

use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{
    EtcdVersion, LogGate, Namespace, Network, Parts, PkiDir, Process, Scratch, is_serving, run_command, wait_for_json,
    without_e2d_variables,
};
use e2d_tests_cli::CommandOutput;
use serde_json::Value;
use std::io::Write as _;
use std::process::Command;
use std::time::Duration;

/// Timeout for anything that a node does automatically.
pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_mins(1);

pub(crate) struct Machine {
    pub(crate) scratch: Scratch,
    network: Network,
    pub(crate) e2d: Utf8PathBuf,
    pub(crate) etcd: Utf8PathBuf,
    pub(crate) data: Utf8PathBuf,
}

impl Machine {
    pub(crate) fn new(scenario: &str, version: EtcdVersion) -> Result<Self> {
        let scratch = Scratch::new(scenario)?;
        let etcd = Parts::locate()?.etcd(version)?;
        let data = scratch.path().join("data");
        Ok(Self { scratch, network: Network::new(1)?, e2d: Parts::e2d()?, etcd, data })
    }

    pub(crate) fn dir(&self) -> &Utf8Path {
        self.scratch.path()
    }

    pub(crate) fn namespace(&self) -> &Namespace {
        self.network.node(1)
    }

    pub(crate) fn address(&self) -> String {
        self.network.node(1).address().to_string()
    }

    /// Builds a command that runs in this machine's network namespace.
    pub(crate) fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        let mut command = without_e2d_variables(self.network.node(1).command(program));
        command.current_dir(self.dir());
        command
    }

    fn e2d(&self, arguments: &[&str]) -> Command {
        let mut command = self.command(&self.e2d);
        command.args(arguments);
        if !arguments.contains(&"--data-dir") {
            command.args(["--data-dir", self.data.as_str()]);
        }
        command
    }

    /// Creates a CA and this machine's certificates in the subdirectory `name`. Returns a configuration file that uses
    /// them.
    pub(crate) fn create_pki(&self, name: &str) -> Result<Utf8PathBuf> {
        let (dir, config) = (self.dir().join(name), self.dir().join("e2d.toml"));
        PkiDir::new(&dir)?.issue_certs("", format!("{},127.0.0.1", self.address()), "none")?;
        let keys = ["ca", "peer", "server"].map(|stem| {
            let [certificate, key] = ["crt", "key"].map(|extension| dir.join(format!("{stem}.{extension}")));
            format!("{stem}-cert = {certificate:?}\n{stem}-key = {key:?}\n")
        });
        fs_err::write(&config, keys.concat() + &format!("host = '{}'\n", self.address()))?;
        Ok(config)
    }

    /// Creates an empty backup store in the subdirectory `name`, and returns its path and URL.
    pub(crate) fn create_store(&self, name: &str) -> Result<(Utf8PathBuf, String)> {
        let store = self.dir().join(name);
        fs_err::create_dir(&store)?;
        let url = format!("file://{store}/");
        Ok((store, url))
    }

    /// Starts the node in its own mount namespace, after the shell commands in `setup`. It logs to `<name>.log`.
    pub(crate) fn run_with_mounts(&self, name: &str, setup: &str, more: &[&str]) -> Result<Process> {
        let run =
            ["run", "--etcd-bin-dir", self.etcd.as_str(), "--log-format", "json", "--data-dir", self.data.as_str()];
        self.scratch.spawn(name, e2d_with_mounts(self, setup, &run).args(more))
    }

    /// Starts the node.
    pub(crate) fn run(&self, more: &[&str]) -> Result<Process> {
        let run = ["run", "--etcd-bin-dir", self.etcd.as_str(), "--log-format", "json"];
        self.scratch.spawn("node", &mut self.e2d(&[&run[..], more].concat()))
    }

    /// Runs a node that is expected to exit, and returns its exit code and log.
    pub(crate) fn run_until_exit(&self, more: &[&str]) -> Result<CommandOutput> {
        let mut process = self.run(more)?;
        let status = process.wait(WAIT_TIMEOUT)?;
        Ok(CommandOutput { code: status.code().unwrap_or(-1), stdout: String::new(), stderr: process.log()? })
    }

    /// Starts the node and waits until it serves.
    pub(crate) fn serve(&self, more: &[&str]) -> Result<Process> {
        let node = self.run(more)?;
        self.wait_status("the node to serve", is_serving).with_context(|| node.last_line())?;
        Ok(node)
    }

    /// Gracefully stops the node and its etcd.
    pub(crate) fn stop(mut node: Process) -> Result<()> {
        ensure!(node.stop(WAIT_TIMEOUT)?.success(), "{}", node.last_line());
        Ok(())
    }

    /// Runs an e2d command.
    pub(crate) fn cli(&self, arguments: &[&str]) -> Result<CommandOutput> {
        Ok(self.e2d(arguments).output()?.into())
    }

    /// Runs an e2d command that must succeed, and returns its stdout.
    pub(crate) fn cli_ok(&self, arguments: &[&str]) -> Result<String> {
        run_command(&mut self.e2d(arguments))
    }

    pub(crate) fn json(&self, arguments: &[&str]) -> Result<Value> {
        serde_json::from_str(&self.cli_ok(&[arguments, &["--output", "json"]].concat())?).context("not JSON")
    }

    /// Waits until the node's status satisfies `wanted`.
    pub(crate) fn wait_status(&self, what: &str, wanted: impl FnMut(&Value) -> bool) -> Result<()> {
        wait_for_json(WAIT_TIMEOUT, what, || self.json(&["status"]), wanted).map(drop)
    }

    /// Runs etcdctl from a shell that has evaluated the output of `e2d env`, and uses the machine's `etc/hosts` if any.
    pub(crate) fn etcdctl(&self, env: &[&str], arguments: &str) -> Result<String> {
        let variables = self.cli_ok(&[&["env"], env].concat())?;
        let hosts = "test ! -e etc/hosts || mount --bind etc/hosts /etc/hosts";

        let script = format!("{hosts}\n{variables}exec {}/etcdctl {arguments}", self.etcd);
        run_command(self.command("unshare").args(["--mount", "sh", "-c", &script]))
    }

    /// Returns the response of the node's metrics listener.
    pub(crate) fn scrape(&self, path: &str) -> Result<String> {
        let mut stream = self.namespace().inside(|| std::net::TcpStream::connect("127.0.0.1:7982"))??;
        write!(stream, "GET {path} HTTP/1.0\r\n\r\n")?;
        Ok(std::io::read_to_string(stream)?)
    }

    /// Ends the test, and fails if the logs contain a warning or error that `gate` does not allow.
    pub(crate) fn passed(self, gate: &LogGate) -> Result<()> {
        self.scratch.passed(gate)
    }
}

/// Builds an e2d command that runs in its own mount namespace, after the shell commands in `setup`.
pub(crate) fn e2d_with_mounts(machine: &Machine, setup: &str, arguments: &[&str]) -> Command {
    let mut command = machine.command("unshare");
    let script = format!("set -e; {setup}; exec \"$@\"");
    command.args(["--mount", "sh", "-c", &script, "sh", machine.e2d.as_str()]).args(arguments);
    command
}

/// Returns the log messages that every test here allows.
pub(crate) fn log_gate() -> LogGate {
    LogGate::new().allow("RestoreToolUnavailable", "etcd 3.4 may stand without etcdutl")
}
