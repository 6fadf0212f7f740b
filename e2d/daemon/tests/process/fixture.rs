//! Test fixture: a cluster of e2d processes on loopback addresses, and helpers that run commands against it.

use anyhow::{Context as _, Result, bail, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{
    Clock, EtcdVersion, LogGate, Parts, Process, Proxy, S3Server, Scratch, Signal, binary_under_test, is_serving,
    run_command, send_signal, wait_for, wait_for_json, without_e2d_variables, write_executable,
};
use serde_json::Value;
use std::net::Ipv4Addr;
use std::process::{Command, Output};
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;

/// The timeout of every wait in these tests.
pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_mins(1);

/// Returns an unused loopback address. It includes the PID, so that concurrent test processes do not collide.
fn next_address() -> Ipv4Addr {
    static NEXT: AtomicU8 = AtomicU8::new(128);
    let [_, _, b, c] = std::process::id().to_be_bytes();
    Ipv4Addr::new(127, NEXT.fetch_add(1, Ordering::Relaxed).max(128), b, c)
}

/// A cluster of nodes with a shared backup store.
pub(crate) struct Cluster {
    s3: Option<S3Server>,
    scratch: Option<Scratch>,
    dir: Utf8PathBuf,
    bin_dir: Utf8PathBuf,
    store_url: String,
    variables: Vec<(String, String)>,
    nodes: Vec<Node>,
}

struct Node {
    address: Ipv4Addr,
    process: Option<Process>,
}

impl Cluster {
    /// Creates a cluster of `size` nodes without starting them.
    pub(crate) fn new(test: &str, version: EtcdVersion, size: usize) -> Result<Self> {
        let scratch = Scratch::new(test)?;
        let dir = scratch.path().to_owned();
        fs_err::create_dir(dir.join("store"))?;
        let bin_dir = Parts::locate()?.etcd(version)?;
        let nodes = (0..size).map(|_| Node { address: next_address(), process: None }).collect();
        let store_url = format!("file://{}/", dir.join("store"));
        Ok(Self { s3: None, scratch: Some(scratch), dir, bin_dir, store_url, variables: Vec::new(), nodes })
    }

    /// Creates a cluster, and calls [`Self::start_all`].
    pub(crate) fn bootstrap(test: &str, version: EtcdVersion, size: usize) -> Result<Self> {
        let mut cluster = Self::new(test, version, size)?;
        cluster.start_all()?;
        Ok(cluster)
    }

    pub(crate) fn address(&self, n: usize) -> Ipv4Addr {
        self.nodes[n].address
    }

    pub(crate) fn data_dir(&self, n: usize) -> Utf8PathBuf {
        self.dir.join(format!("n{n}"))
    }

    /// Sets the backup store URL for later starts. An empty URL selects the default store.
    pub(crate) fn set_store_url(&mut self, url: &str) {
        url.clone_into(&mut self.store_url);
    }

    /// Starts an S3 server as the backup store for later starts, and returns the proxy in front of it. The bucket's
    /// objects are the files in the test's `store` directory.
    pub(crate) fn use_s3_store(&mut self) -> Result<Proxy> {
        let scratch = self.scratch.as_ref().context("the test has already finished")?;
        let server = S3Server::versitygw(scratch, &self.dir, None)?;
        let proxy = Proxy::start(server.address(), None)?;
        self.variables.extend(server.environment().map(|(name, value)| (name.to_owned(), value)));
        self.set_env("AWS_ENDPOINT_URL", &proxy.endpoint());
        self.set_store_url(&format!("s3://{}/", S3Server::BUCKET));
        self.s3 = Some(server);
        Ok(proxy)
    }

    /// Selects the etcd version for later starts.
    pub(crate) fn use_etcd_version(&mut self, version: EtcdVersion) -> Result<()> {
        self.bin_dir = Parts::locate()?.etcd(version)?;
        Ok(())
    }

    pub(crate) fn bin_dir(&self) -> &Utf8Path {
        &self.bin_dir
    }

    /// Switches to a new, empty directory for the etcd binaries, and returns its path.
    pub(crate) fn use_empty_bin_dir(&mut self) -> Result<Utf8PathBuf> {
        self.bin_dir = self.dir.join("bin");
        fs_err::create_dir(&self.bin_dir)?;
        Ok(self.bin_dir.clone())
    }

    /// Atomically installs `version` of the binary `name` as a symlink, replacing any existing one as a package upgrade
    /// does.
    pub(crate) fn install_binary(&self, name: &str, version: EtcdVersion) -> Result<()> {
        let (target, new) = (self.bin_dir.join(name), self.bin_dir.join("new"));
        std::os::unix::fs::symlink(Parts::locate()?.etcd(version)?.join(name), &new)?;
        Ok(fs_err::rename(new, target)?)
    }

    /// Switches to a new directory with links to the binaries of `version`, and returns its path. etcd 3.4 has no
    /// `etcdutl`, so it gets that of 3.6.
    pub(crate) fn link_binaries(&mut self, version: EtcdVersion) -> Result<Utf8PathBuf> {
        let bin_dir = self.use_empty_bin_dir()?;
        ["etcd", "etcdctl"].iter().try_for_each(|name| self.install_binary(name, version))?;
        self.install_binary("etcdutl", if version == EtcdVersion::V3_4 { EtcdVersion::V3_6 } else { version })?;
        Ok(bin_dir)
    }

    /// Renames the linked binary `name` to `NAME-real`, whose path it returns, and puts a shell script in its place.
    /// The script finds that path in `$real`.
    pub(crate) fn wrap_binary(&self, name: &str, script: &str) -> Result<Utf8PathBuf> {
        let (wrapper, real) = (self.bin_dir.join(name), self.bin_dir.join(format!("{name}-real")));
        fs_err::rename(&wrapper, &real)?;
        write_executable(wrapper, format!("#!/bin/sh\nreal={real}\n{script}\n"))?;
        Ok(real)
    }

    /// Makes `etcdutl snapshot` hang, after it has written its PID to `pid_file`. Returns the real binary's path.
    pub(crate) fn hang_etcdutl(&self, pid_file: &Utf8Path) -> Result<Utf8PathBuf> {
        let script = format!("[ \"$1\" = snapshot ] || exec $real \"$@\"\necho $$ > {pid_file}\nexec sleep 600");
        self.wrap_binary("etcdutl", &script)
    }

    /// Sets an environment variable for every node, from its next start.
    pub(crate) fn set_env(&mut self, name: &str, value: &str) {
        self.variables.push((name.to_owned(), value.to_owned()));
    }

    /// Returns a path in the test's directory.
    pub(crate) fn path(&self, name: &str) -> Utf8PathBuf {
        self.dir.join(name)
    }

    /// Gives every e2d a wall clock that the test can set, from its next start.
    pub(crate) fn clock(&mut self) -> Result<Clock> {
        let clock = Clock::open(&self.dir, "clock")?;
        for (name, value) in clock.environment() {
            self.set_env(name, value);
        }
        Ok(clock)
    }

    /// Runs a shell command in `directory`, with e2d and etcd's tools in `PATH` and a node's configuration in the
    /// environment.
    pub(crate) fn shell(&self, n: usize, directory: &Utf8Path, command: &str) -> Result<Output> {
        let binary = binary_under_test("e2d").with_file_name("");
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", command]).current_dir(directory).env_clear().envs(self.variables.iter().cloned());
        shell.env("PATH", format!("{binary}:{}:/usr/bin:/bin", self.bin_dir)).env("AWS_EC2_METADATA_DISABLED", "true");
        shell.env("E2D_HOST", self.address(n).to_string()).env("E2D_SNAPSHOT_URL", &self.store_url);
        Ok(shell.env("E2D_DATA_DIR", self.data_dir(n)).output()?)
    }

    /// Runs a shell command that must succeed in the test's directory, and returns its stdout.
    pub(crate) fn sh(&self, n: usize, command: &str) -> Result<String> {
        let Output { status, stdout, stderr } = self.shell(n, &self.dir, command)?;
        let stdout = String::from_utf8(stdout)?;
        ensure!(status.success(), "{command}: {status}\n{stdout}{}", String::from_utf8_lossy(&stderr));
        Ok(stdout)
    }

    /// Waits until a node's backups reach `revision`.
    pub(crate) fn wait_backed_up(&self, n: usize, revision: i64) -> Result<()> {
        let is_complete = |status: &Value| {
            status["store"]["verified"] != 0 && status["store"]["reaches_revision"].as_i64() >= Some(revision)
        };
        self.wait_status(n, "the backup", is_complete).map(drop)
    }

    /// Waits until a node reports exactly one verified snapshot, and returns that status.
    pub(crate) fn wait_first_snapshot(&self, n: usize) -> Result<Value> {
        self.wait_status(n, "a verified snapshot", |status| status["store"]["verified"] == 1)
    }

    /// Starts a node with extra arguments.
    pub(crate) fn start_with(&mut self, n: usize, more: &[&str]) -> Result<()> {
        let peers: Vec<String> = self.nodes.iter().map(|node| node.address.to_string()).collect();
        let mut run = e2d();
        run.args(["run", "--log-format", "json", "--host", &peers[n]])
            .args(["--required-cluster-size", &peers.len().to_string()])
            .args(["--metrics-addr", &format!("{}:7982", peers[n])])
            .args((!self.store_url.is_empty()).then_some(["--snapshot-url", &self.store_url]).into_iter().flatten())
            .args(["--etcd-bin-dir", self.bin_dir.as_str(), "--data-dir", self.data_dir(n).as_str()])
            .args(more)
            .envs(self.variables.iter().cloned());
        if peers.len() > 1 {
            run.args(["--bootstrap-addrs", &peers.join(",")]);
        }
        let scratch = self.scratch.as_ref().context("the test has already finished")?;
        self.nodes[n].process = Some(scratch.spawn(&format!("n{n}"), &mut run)?);
        Ok(())
    }

    pub(crate) fn start(&mut self, n: usize) -> Result<()> {
        self.start_with(n, &[])
    }

    /// Starts all nodes with extra arguments, and waits until each serves.
    pub(crate) fn serve_with(&mut self, more: &[impl AsRef<str>]) -> Result<()> {
        let more: Vec<&str> = more.iter().map(AsRef::as_ref).collect();
        (0..self.nodes.len()).try_for_each(|n| self.start_with(n, &more))?;
        (0..self.nodes.len()).try_for_each(|n| self.wait_serving(n))
    }

    /// Starts the first node, which is expected to exit, and returns its exit code and log.
    pub(crate) fn run_until_exit(&mut self, more: &[String]) -> Result<(Option<i32>, String)> {
        self.start_with(0, &more.iter().map(String::as_str).collect::<Vec<_>>())?;
        Ok((self.wait_exit(0)?, self.log(0)?))
    }

    /// Starts the first node, and checks that it exits with `code` and that its log contains every part.
    pub(crate) fn assert_exits(&mut self, more: &[String], code: i32, parts: &[&str]) -> Result<()> {
        let (found, log) = self.run_until_exit(more)?;
        ensure!(found == Some(code), "expected exit code {code}, got {found:?}: {log}");
        ensure_contains(&log, parts)
    }

    /// Starts all nodes, and waits until each serves and the leader is in contact with every member.
    pub(crate) fn start_all(&mut self) -> Result<()> {
        self.serve_with(&[] as &[&str])?;
        let leader = self.leader()?;
        let all_present = |status: &Value| {
            status["members"].as_array().is_some_and(|members| members.iter().all(|member| member["present"] == true))
        };
        self.wait_status(leader, "the leader to be in contact with every member", all_present).map(drop)
    }

    /// Waits until a node serves, lists all members and, if it is the leader, is in contact with them.
    pub(crate) fn wait_serving(&self, n: usize) -> Result<()> {
        let size = self.nodes.len();
        self.wait_status(n, "the node to serve", |status| {
            let members = status["members"].as_array().map_or_default(Vec::as_slice);
            let all = members.len() == size && members.iter().all(|member| member["present"] != false);
            is_serving(status) && all
        })
        .map(drop)
    }

    /// Waits until a node's status satisfies `wanted`, and returns that status.
    pub(crate) fn wait_status(&self, n: usize, what: &str, wanted: impl FnMut(&Value) -> bool) -> Result<Value> {
        wait_for_json(WAIT_TIMEOUT, &format!("n{n}: {what}"), || self.status(n), wanted)
    }

    /// Waits until the output of `e2d status --check` starts with `health`, then checks its exit code. Returns the
    /// output.
    pub(crate) fn wait_health(&self, n: usize, health: &str) -> Result<String> {
        let (text, code) = wait_for(WAIT_TIMEOUT, &format!("n{n}: {health}"), || -> Result<(String, Option<i32>)> {
            let output = self.run(n, &["status", "--check"])?;
            let text = String::from_utf8(output.stdout)?;
            ensure!(text.starts_with(&format!("{health}: ")), "{text}");
            Ok((text, output.status.code()))
        })?;
        let expected = match health.split(':').next() {
            Some("healthy") => 0,
            Some("degraded") => 1,
            _ => 75,
        };
        ensure!(code == Some(expected), "exit code {code:?}: {text}");
        let has_next = text.lines().last().is_some_and(|line| line.starts_with("Next: "));
        ensure!(has_next == (expected != 0), "{text}");
        Ok(text)
    }

    /// Returns the output of `e2d why --local`, unwrapped to one line per entry.
    pub(crate) fn why(&self, n: usize, arguments: &[&str]) -> Result<String> {
        let text = self.run_ok(n, &[&["why", "--local"], arguments].concat())?;
        Ok(text.split("\n ").map(str::trim_start).collect::<Vec<_>>().join(" "))
    }

    /// Waits until `e2d status` prints a fix that starts with `prefix`, and runs it in a shell exactly as printed.
    pub(crate) fn run_fix(&self, n: usize, prefix: &str) -> Result<String> {
        let command = wait_for(WAIT_TIMEOUT, &format!("n{n}: the fix `{prefix}`"), || -> Result<String> {
            let text = self.run_ok(n, &["status"])?;
            // A fix that is also the next command is printed only as that.
            let next = text.lines().filter_map(|line| line.strip_prefix("Next: "));
            let mut fixes = text.split("\nFix, ").skip(1).filter_map(|fix| fix.lines().nth(1)).chain(next);
            Ok(fixes.find(|line| line.trim_start().starts_with(prefix)).context(text.clone())?.to_owned())
        })?;
        let binary = std::path::PathBuf::from(e2d().get_program());
        let path =
            std::env::join_paths([binary.parent().context("the binary has no directory")?, self.bin_dir.as_ref()])?;
        let mut shell = Command::new("/bin/sh");
        shell.env_clear().env("PATH", path).env("AWS_EC2_METADATA_DISABLED", "true");
        run_command(shell.args(["-c", &command]))
    }

    /// Gives every node a new address from its next start.
    pub(crate) fn readdress(&mut self) {
        for node in &mut self.nodes {
            node.address = next_address();
        }
    }

    /// Runs a command that must succeed, and returns its stdout and stderr.
    pub(crate) fn outputs(&self, n: usize, args: &[&str]) -> Result<(String, String)> {
        let output = self.run(n, args)?;
        let errors = String::from_utf8(output.stderr)?;
        ensure!(output.status.success(), "{args:?}: {}", errors.trim());
        Ok((String::from_utf8(output.stdout)?, errors))
    }

    /// Returns the JSON output of `e2d status`.
    pub(crate) fn status(&self, n: usize) -> Result<Value> {
        Ok(serde_json::from_str(&self.run_ok(n, &["status", "--output", "json"])?)?)
    }

    /// Runs an e2d command against a node, without checking its exit code.
    pub(crate) fn run(&self, n: usize, args: &[&str]) -> Result<Output> {
        Ok(e2d().args(args).args(["--data-dir", self.data_dir(n).as_str()]).output()?)
    }

    /// Starts an e2d command in the background, with the nodes' environment variables.
    pub(crate) fn spawn(&self, n: usize, args: &[&str]) -> Result<Process> {
        let mut command = e2d();
        command.args(args).args(["--data-dir", self.data_dir(n).as_str()]).envs(self.variables.iter().cloned());
        self.scratch.as_ref().context("the test has already finished")?.spawn("command", &mut command)
    }

    /// Runs an e2d command that must succeed, and returns its stdout.
    pub(crate) fn run_ok(&self, n: usize, args: &[&str]) -> Result<String> {
        Ok(self.outputs(n, args)?.0)
    }

    /// Runs an e2d command that must exit with `code`, and returns its stderr.
    pub(crate) fn run_err(&self, n: usize, code: i32, args: &[&str]) -> Result<String> {
        let output = self.run(n, args)?;
        let text = String::from_utf8_lossy(&output.stderr).into_owned();
        ensure!(output.status.code() == Some(code), "{args:?} exited with {}: {text}", output.status);
        Ok(text)
    }

    /// Runs an e2d command that must succeed, and checks that its stdout contains every part.
    pub(crate) fn assert_prints(&self, n: usize, args: &[&str], parts: &[&str]) -> Result<()> {
        ensure_contains(&self.run_ok(n, args)?, parts)
    }

    /// Runs an e2d command that must exit with `code`, and checks that its stderr contains every part.
    pub(crate) fn assert_fails(&self, n: usize, code: i32, args: &[&str], parts: &[&str]) -> Result<()> {
        ensure_contains(&self.run_err(n, code, args)?, parts)
    }

    /// Runs an etcdctl command that must succeed against a node, and returns its stdout.
    pub(crate) fn etcdctl(&self, n: usize, args: &[&str]) -> Result<String> {
        let mut command = Command::new(self.bin_dir.join("etcdctl"));
        let endpoint = format!("http://{}:2379", self.address(n));
        command.env("ETCDCTL_API", "3").args(["--endpoints", &endpoint, "--command-timeout", "3s"]);
        run_command(command.args(args))
    }

    /// Returns a key's value, as a node serves it.
    pub(crate) fn value(&self, n: usize, key: &str) -> Result<String> {
        Ok(self.etcdctl(n, &["get", key, "--print-value-only"])?.trim().to_owned())
    }

    /// Waits until a running node reports that it is the leader, and returns its index.
    pub(crate) fn leader(&self) -> Result<usize> {
        wait_for(WAIT_TIMEOUT, "a leader", || -> Result<usize> {
            for n in 0..self.nodes.len() {
                if self.nodes[n].process.is_some() && self.status(n)?["role"] == "leader" {
                    return Ok(n);
                }
            }
            bail!("no node is the leader")
        })
    }

    /// Kills a node's e2d and its etcd.
    pub(crate) fn kill(&mut self, n: usize) -> Result<()> {
        self.kill_daemon(n)?;
        self.kill_etcd(n);
        Ok(())
    }

    /// Kills a node, and deletes its data directory. The deletion is retried, because the dying etcd may still write.
    pub(crate) fn destroy(&mut self, n: usize) -> Result<()> {
        self.kill(n)?;
        wait_for(WAIT_TIMEOUT, "the data directory to be deleted", || fs_err::remove_dir_all(self.data_dir(n)))
    }

    /// Kills a node's e2d, and leaves its etcd running.
    pub(crate) fn kill_daemon(&mut self, n: usize) -> Result<()> {
        match self.nodes[n].process.take() {
            Some(mut process) => process.kill().map(drop),
            None => Ok(()),
        }
    }

    /// Stops a node's e2d, and thereby its etcd, with SIGTERM. Returns the exit status.
    pub(crate) fn stop(&mut self, n: usize) -> Result<std::process::ExitStatus> {
        self.nodes[n].process.take().context("the node is not running")?.stop(WAIT_TIMEOUT)
    }

    pub(crate) fn signal(&mut self, n: usize, signal: Signal) -> Result<()> {
        self.nodes[n].process.as_mut().context("the node is not running")?.signal(signal)
    }

    pub(crate) fn e2d_pid(&self, n: usize) -> Result<u32> {
        Ok(self.nodes[n].process.as_ref().context("the node is not running")?.pid())
    }

    /// Waits until a node's e2d exits, and returns its exit code.
    pub(crate) fn wait_exit(&mut self, n: usize) -> Result<Option<i32>> {
        let mut process = self.nodes[n].process.take().context("the node is not running")?;
        Ok(process.wait(WAIT_TIMEOUT)?.code())
    }

    pub(crate) fn log(&self, n: usize) -> Result<String> {
        Ok(fs_err::read_to_string(self.dir.join(format!("n{n}.log")))?)
    }

    /// Returns the PID of a node's etcd, from the `child` file in its state directory.
    pub(crate) fn etcd_pid(&self, n: usize) -> Option<u32> {
        let record = fs_err::read(self.data_dir(n).join("e2d/child")).ok()?;
        let record: Value = serde_json::from_slice(&record).ok()?;
        record["process"]["pid"].as_i64().and_then(|pid| u32::try_from(pid).ok())
    }

    pub(crate) fn kill_etcd(&self, n: usize) {
        if let Some(pid) = self.etcd_pid(n) {
            let _ = send_signal(pid, Signal::KILL);
        }
    }

    /// Stops every node gracefully, and fails if the logs have a warning or error that `gate` does not allow.
    pub(crate) fn finish(mut self, gate: &LogGate) -> Result<()> {
        for n in 0..self.nodes.len() {
            if self.nodes[n].process.is_some() {
                let status = self.stop(n)?;
                ensure!(status.success(), "n{n} exited with {status}");
            }
        }
        // Stop the S3 server first, because it writes into the scratch directory while it runs.
        drop(self.s3.take());
        self.scratch.take().context("the test has already finished")?.passed(gate)
    }
}

impl Drop for Cluster {
    /// Kills the etcd processes, which are designed to outlive their e2d.
    fn drop(&mut self) {
        for n in 0..self.nodes.len() {
            drop(self.nodes[n].process.take());
            self.kill_etcd(n);
        }
    }
}

fn ensure_contains(text: &str, parts: &[&str]) -> Result<()> {
    ensure!(parts.iter().all(|part| text.contains(part)), "expected {parts:?} in: {text}");
    Ok(())
}

/// Returns a command for the e2d binary, without the `E2D_*` variables of the test's environment.
pub(crate) fn e2d() -> Command {
    without_e2d_variables(Command::new(binary_under_test("e2d")))
}

/// Returns a log gate that allows the warnings expected when a test kills nodes.
pub(crate) fn base_log_gate() -> LogGate {
    LogGate::new()
        .allow("this node cannot restore backups", "etcd 3.4 comes without etcdutl")
        .allow("action failed", "nodes are killed, so a request to them may fail once")
        .allow("LeadershipTransferFailed", "the transfer target was killed")
}
