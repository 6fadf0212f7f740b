//! Runs `control-plane dns` and `control-plane advertise` in a network namespace, and queries them with `dig`.
//!
//! Machine `n` is the address 127.0.0.`n` of that namespace.

use anyhow::{Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use control_plane_services::{PORT, PoolKey};
use e2d_testkit::{LogGate, Network, Process, Scratch, run_command, wait_for, write_private};
use serde_json::{Value, json};
use std::ffi::OsStr;
use std::net::Ipv4Addr;
use std::process::Command;
use std::time::Duration;

/// The timeout of every wait.
pub const TIMEOUT: Duration = Duration::from_mins(1);
/// The cluster domain.
pub const DOMAIN: &str = "cluster.test";
/// The key file of all servers, and of advertisers by default.
pub const KEY_FILE: &str = "pool.key";

pub struct Testbed {
    scratch: Scratch,
    binary: Utf8PathBuf,
}

impl Testbed {
    /// Runs `body` in a new network namespace. The logs are kept if it fails.
    pub fn run(name: &str, binary: &Utf8Path, body: impl FnOnce(&Self) -> Result<()> + Send) -> Result<()> {
        let testbed = Self { binary: fs_err::canonicalize(binary)?.try_into()?, scratch: Scratch::new(name)? };
        testbed.write(KEY_FILE, &PoolKey::derive(name))?;
        Network::new(1)?.node(1).inside(|| body(&testbed))??;
        testbed.scratch.passed(&LogGate::new())
    }

    #[must_use]
    pub fn path(&self, file: &str) -> Utf8PathBuf {
        self.scratch.path().join(file)
    }

    /// Writes a file with mode 0600, overwriting it in place.
    pub fn write(&self, file: &str, text: &str) -> Result<()> {
        write_private(self.path(file), text)
    }

    /// Prepares a command with space-separated arguments in the working directory.
    pub fn command(&self, binary: impl AsRef<OsStr>, arguments: &str) -> Command {
        let mut command = Command::new(binary);
        command.args(arguments.split_whitespace()).current_dir(self.scratch.path()).env_clear();
        command.envs(std::env::var_os("PATH").map(|path| ("PATH", path))).env("AWS_EC2_METADATA_DISABLED", "true");
        command
    }

    /// Starts a process with a log file.
    pub fn spawn(&self, name: &str, command: &mut Command) -> Result<Process> {
        self.scratch.spawn(name, command)
    }

    /// Starts `control-plane dns` on a machine.
    pub fn server(&self, machine: u8, flags: &str) -> Result<Process> {
        let ip = ip(machine);
        let arguments = format!(
            "dns --listen {ip}:53 --domain {DOMAIN} --gossip-address {ip}:{PORT} --key-file {KEY_FILE} {flags}"
        );
        self.spawn(&format!("dns-{machine}"), &mut self.command(&self.binary, &arguments))
    }

    /// Starts `control-plane advertise` on a machine. Unless `config` has seeds, machine 1 is the seed.
    pub fn advertiser(&self, machine: u8, mut config: Value) -> Result<Process> {
        for (field, default) in
            [("address", json!(ip(machine))), ("seeds", json!([ip(1)])), ("key_file", json!(KEY_FILE))]
        {
            if config[field].is_null() {
                config[field] = default;
            }
        }
        let name = format!("advertise-{machine}");
        self.write(&format!("{name}.yaml"), &config.to_string())?;
        self.spawn(&name, &mut self.command(&self.binary, &format!("advertise --config {name}.yaml")))
    }
}

#[must_use]
pub fn ip(machine: u8) -> Ipv4Addr {
    Ipv4Addr::new(127, 0, 0, machine)
}

/// Returns the definition of a service whose check always passes.
#[must_use]
pub fn healthy(name: &str) -> Value {
    json!({"name": name, "port": 80, "check": {"command": ["true"], "timeout": "1m"}})
}

/// Returns the sorted answers of a server for a name relative to [`DOMAIN`].
pub fn dig(server: u8, name: &str, record_type: &str) -> Result<Vec<String>> {
    let query = [&format!("@{}", ip(server)), &format!("{name}.{DOMAIN}"), record_type];
    let output = run_command(Command::new("dig").args(["-r", "+short"]).args(query))?;
    let mut answers: Vec<_> = output.lines().map(String::from).collect();
    answers.sort();
    Ok(answers)
}

/// Waits until a server resolves a service to exactly these machines.
pub fn wait_for_instances(server: u8, service: &str, machines: &[u8]) -> Result<()> {
    let expected: Vec<_> = machines.iter().map(|machine| ip(*machine).to_string()).collect();
    wait_for(TIMEOUT, &format!("server {server} to resolve {service} to {expected:?}"), || {
        let answers = dig(server, &format!("{service}.service"), "A")?;
        ensure!(answers == expected, "got {answers:?}");
        Ok(())
    })
}
