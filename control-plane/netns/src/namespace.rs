//! One network namespace, with loopback and one interface, isolated from the host's network.
//!
//! Dropping a namespace kills its processes and deletes it, also on panic. [`sweep`] removes namespaces whose owner was
//! killed.

use crate::NetworkError;
use rustix::process::{Pid, Signal, kill_process};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use std::ffi::OsStr;
use std::fs::File;
use std::io::Write;
use std::net::Ipv4Addr;
use std::os::fd::AsFd;
use std::process::{Command, Stdio};

/// The directory in which `ip netns` keeps named namespaces.
const NETNS_DIR: &str = "/run/netns";
/// This crate's namespaces are named `<PREFIX><owner PID>-<suffix>`.
const PREFIX: &str = "e2d";

/// A network namespace owned by this process.
#[derive(Debug)]
pub struct Namespace {
    name: String,
    address: Ipv4Addr,
}

impl Namespace {
    /// Creates the namespace `e2d<pid>-<suffix>` and brings up loopback. [`crate::Network`] configures the address on
    /// its interface.
    pub(crate) fn new(suffix: &str, address: Ipv4Addr) -> Result<Self, NetworkError> {
        let name = format!("{PREFIX}{}-{suffix}", std::process::id());
        run(&["ip", "netns", "add", &name], "")?;
        let namespace = Self { name, address };
        namespace.ip(&["link", "set", "lo", "up"])?;
        Ok(namespace)
    }

    /// Returns the name that `ip netns list` shows.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the namespace's address on the simulated network.
    #[must_use]
    pub fn address(&self) -> Ipv4Addr {
        self.address
    }

    /// Returns a command that runs `program` in this namespace. The child's PID is that of `program` itself.
    ///
    /// Uses `nsenter`, because `ip netns exec` remounts `/sys` and hides the cgroups.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new("nsenter");
        command.arg(format!("--net={}", self.path())).arg("--").arg(program);
        command
    }

    /// Runs a closure on a new thread in this namespace. Sockets that it opens belong to the namespace, including those
    /// of a runtime that it starts. If the thread cannot enter the namespace, the closure does not run.
    ///
    /// # Panics
    ///
    /// If the closure panics.
    pub fn inside<T: Send>(&self, task: impl FnOnce() -> T + Send) -> Result<T, NetworkError> {
        let handle = self.handle()?;
        std::thread::scope(|scope| {
            let thread = scope.spawn(|| handle.enter().map(|()| task()));
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }

    /// Returns an owned handle, with which a thread that outlives this borrow can enter the namespace. Fails if the
    /// namespace no longer exists.
    pub fn handle(&self) -> Result<NamespaceHandle, NetworkError> {
        let file = File::open(self.path());
        let file = file.map_err(|source| NetworkError::Enter { name: self.name.clone(), source })?;
        Ok(NamespaceHandle { name: self.name.clone(), file })
    }

    /// Sends SIGKILL to every process in the namespace, and returns how many there were.
    pub fn kill_all(&self) -> Result<usize, NetworkError> {
        kill_all(&self.name)
    }

    pub fn ip(&self, arguments: &[&str]) -> Result<(), NetworkError> {
        run(&[&["ip", "-n", &self.name], arguments].concat(), "")
    }

    /// Atomically applies an nftables ruleset in this namespace.
    pub(crate) fn apply_ruleset(&self, ruleset: &str) -> Result<(), NetworkError> {
        let enter = format!("--net={}", self.path());
        run(&["nsenter", &enter, "--", "nft", "-f", "-"], ruleset)
    }

    fn path(&self) -> String {
        format!("{NETNS_DIR}/{}", self.name)
    }
}

#[derive(Debug)]
pub struct NamespaceHandle {
    name: String,
    file: File,
}

impl NamespaceHandle {
    /// Moves the calling thread into the namespace permanently. Processes that it starts afterwards are in the
    /// namespace too, but an existing runtime keeps its sockets outside. On error, the thread does not move.
    pub fn enter(&self) -> Result<(), NetworkError> {
        let entered = move_into_link_name_space(self.file.as_fd(), Some(LinkNameSpaceType::Network));
        entered.map_err(|error| NetworkError::Enter { name: self.name.clone(), source: error.into() })
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        // An error here cannot be returned, and must not mask the owner's error. The next sweep retries the removal.
        let _ = remove(&self.name);
    }
}

/// Removes the namespaces whose owner process has exited.
pub(crate) fn sweep() {
    let Ok(entries) = std::fs::read_dir(NETNS_DIR) else {
        return; // No namespace has been created on this host.
    };
    for entry in entries.flatten() {
        let name = entry.file_name();
        let Some(name) = name.to_str().filter(|name| is_stale(name, alive)) else { continue };
        // A concurrent sweep may already have removed the namespace.
        let _ = remove(name);
    }
}

fn alive(process: u32) -> bool {
    std::path::Path::new(&format!("/proc/{process}")).exists()
}

/// Returns whether this crate created the namespace and its owner has exited.
fn is_stale(name: &str, alive: impl Fn(u32) -> bool) -> bool {
    let owner = name.strip_prefix(PREFIX).and_then(|rest| rest.split_once('-')).and_then(|(pid, _)| pid.parse().ok());
    owner.is_some_and(|pid| !alive(pid))
}

/// Kills the namespace's processes and deletes it.
fn remove(name: &str) -> Result<(), NetworkError> {
    kill_all(name)?;
    run(&["ip", "netns", "del", name], "")
}

fn kill_all(name: &str) -> Result<usize, NetworkError> {
    let mut pids = Command::new("ip");
    let output = pids.args(["netns", "pids", name]).stdin(Stdio::null()).output();
    let output = output.map_err(|source| NetworkError::Missing { command: "ip netns pids".into(), source })?;
    let inside = String::from_utf8_lossy(&output.stdout).lines().filter_map(|line| line.trim().parse().ok()).collect();
    let inside: Vec<i32> = inside;
    let myself = i32::try_from(std::process::id()).ok();
    let others: Vec<Pid> = inside.into_iter().filter(|pid| Some(*pid) != myself).filter_map(Pid::from_raw).collect();
    for &pid in &others {
        // The process may already have exited.
        let _ = kill_process(pid, Signal::KILL);
    }
    Ok(others.len())
}

fn run(command: &[&str], input: &str) -> Result<(), NetworkError> {
    let line = command.join(" ");
    let missing = |source| NetworkError::Missing { command: line.clone(), source };
    let mut child = Command::new(command[0]);
    child.args(&command[1..]).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = child.spawn().map_err(missing)?;
    if let Some(mut stdin) = child.stdin.take() {
        // If the command exits without reading its input, its stderr reports why.
        let _ = stdin.write_all(input.as_bytes());
    }
    let output = child.wait_with_output().map_err(missing)?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
        return Err(NetworkError::Failed { command: line, said: stderr });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_namespaces_of_dead_owners_are_stale() {
        let alive = |pid| pid == 7;
        assert!(is_stale("e2d8-1-hub", alive));
        for name in ["e2d7-1-hub", "e2d-1", "e2dx-1", "e2d8", "cni-8-1", "8-1"] {
            assert!(!is_stale(name, alive), "{name}");
        }
    }

    #[test]
    fn command_error_includes_the_command_line_and_stderr() {
        let error = run(&["sh", "-c", "cat >&2; exit 3"], "no such thing\n").unwrap_err().to_string();
        assert!(error.starts_with("`sh -c cat >&2; exit 3` failed: no such thing"), "{error}");
    }
}
