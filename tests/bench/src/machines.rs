//! Four network namespaces that host one cluster at a time.
//!
//! The cluster runs under e2d ([`crate::supervised`]) or as plain etcd ([`crate::plain`]). Dropping it kills its
//! processes and deletes its data.

use crate::interrupt;
use anyhow::{Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{LogGate, Network, Process, Scratch, Signal, run_command, send_signal, wait_for};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, PidfdFlags, pidfd_open};
use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::{Duration, Instant};

/// Number of machines: three members and one spare.
pub(crate) const MACHINES: u8 = 4;
/// The machines that host the initial members.
pub(crate) const MEMBERS: [u8; 3] = [1, 2, 3];

/// Paths of the binaries under test.
#[derive(Clone, Debug)]
pub(crate) struct Binaries {
    /// The e2d binary to measure.
    pub(crate) e2d: Utf8PathBuf,
    /// The directory that contains etcd, etcdctl and etcdutl.
    pub(crate) etcd: Utf8PathBuf,
}

/// The CPU features that programs may use. Masking works only on x86-64.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cpu {
    Native,
    WithoutSha,
}

impl Cpu {
    /// Returns the suffix for the name of a series.
    pub(crate) fn label(self) -> &'static str {
        if self == Self::Native { "" } else { ", no SHA extensions" }
    }
}

/// The machines of one cluster, with its scratch directory and processes.
pub(crate) struct Machines<'a> {
    network: &'a Network,
    /// `None` only during the drop.
    scratch: Option<Scratch>,
    path: Utf8PathBuf,
    running: BTreeMap<u8, Process>,
    passed: bool,
    cgroups: BTreeMap<u8, Utf8PathBuf>,
    /// Variables for every command that starts from now on.
    pub(crate) environment: Vec<(&'static str, String)>,
}

impl<'a> Machines<'a> {
    /// Creates an empty scratch directory. Starts no process.
    pub(crate) fn new(network: &'a Network) -> Result<Self> {
        let scratch = Scratch::new("bench")?;
        let path = scratch.path().to_owned();
        Ok(Self {
            network,
            scratch: Some(scratch),
            path,
            running: BTreeMap::new(),
            passed: false,
            cgroups: BTreeMap::new(),
            environment: Vec::new(),
        })
    }

    pub(crate) fn set_cpu(&mut self, cpu: Cpu) {
        if cpu == Cpu::WithoutSha {
            // For AWS-LC in e2d, and for Go. The mask clears bit 29 of CPUID leaf 7.
            self.environment.extend([("OPENSSL_ia32cap", "~0:~0x20000000".into()), ("GODEBUG", "cpu.sha=off".into())]);
        }
    }

    /// Returns the cluster's scratch directory.
    pub(crate) fn dir(&self) -> &Utf8Path {
        &self.path
    }

    pub(crate) fn data_dir(&self, n: u8) -> Utf8PathBuf {
        self.path.join(format!("n{n}"))
    }

    /// Returns the data directory of an etcd that runs beside an agent.
    pub(crate) fn plain_data_dir(&self, n: u8) -> Utf8PathBuf {
        self.path.join(format!("etcd{n}"))
    }

    /// Runs all later commands of machine `n` in a cgroup.
    pub(crate) fn set_cgroup(&mut self, n: u8, cgroup: Utf8PathBuf) {
        self.cgroups.insert(n, cgroup);
    }

    /// Returns the path of the log file of machine `n`.
    pub(crate) fn log(&self, n: u8) -> Utf8PathBuf {
        self.path.join(format!("n{n}.log"))
    }

    pub(crate) fn network(&self) -> &'a Network {
        self.network
    }

    pub(crate) fn address(&self, n: u8) -> String {
        self.network.node(n).address().to_string()
    }

    pub(crate) fn addresses(&self, machines: &[u8]) -> Vec<String> {
        machines.iter().map(|n| self.address(*n)).collect()
    }

    /// Builds a command that runs in the network namespace of machine `n`.
    pub(crate) fn command(&self, n: u8, program: &Utf8Path) -> Command {
        let node = self.network.node(n);
        let mut command = node.command(program);
        if let Some(cgroup) = self.cgroups.get(&n) {
            // `ip netns exec` mounts its own /sys, so the process must join the cgroup first.
            let inner = std::mem::replace(&mut command, Command::new("sh"));
            command.args(["-c", r#"echo $$ >"$0/cgroup.procs" && exec "$@""#, cgroup.as_str()]);
            command.arg(inner.get_program()).args(inner.get_args());
        }

        // The benchmark's own environment variables must not configure e2d or etcd.
        let ours = |name: &str| ["E2D_", "ETCD_", "ETCDCTL_"].iter().any(|prefix| name.starts_with(prefix));
        for (name, _) in std::env::vars().filter(|(name, _)| ours(name)) {
            command.env_remove(name);
        }
        command.envs(self.environment.iter().cloned()).process_group(0);
        command
    }

    /// Starts the main process of machine `n`.
    pub(crate) fn run(&mut self, n: u8, command: &mut Command) -> Result<()> {
        let process = Process::spawn(&format!("n{n}"), command, &self.log(n))?;
        self.running.insert(n, process);
        Ok(())
    }

    /// Returns the main process of machine `n`.
    pub(crate) fn process(&mut self, n: u8) -> Option<&mut Process> {
        self.running.get_mut(&n)
    }

    /// Simulates a power loss by killing every process on the machine. Returns the time just before the kill.
    pub(crate) fn power_off(&mut self, n: u8) -> Result<Instant> {
        self.power_off_all(&[n])
    }

    /// Simulates a simultaneous power loss on several machines. Returns the time just before the kill.
    pub(crate) fn power_off_all(&mut self, machines: &[u8]) -> Result<Instant> {
        let mut children = Vec::new();
        for n in machines {
            children.extend(self.other_pids(*n)?);
        }
        let pidfds: Vec<OwnedFd> = children.iter().copied().filter_map(open_pidfd).collect();
        let at = Instant::now();
        let killed = machines.iter().filter_map(|n| Some(self.running.get_mut(n)?.signal(Signal::KILL)));
        let killed: Vec<Result<()>> = killed.collect();
        kill(&children);
        for n in machines {
            drop(self.running.remove(n));
            wait_for(Duration::from_secs(10), &format!("all processes on n{n} to exit"), || {
                let left = self.other_pids(*n)?;
                kill(&left);
                ensure!(left.is_empty(), "{left:?} are still running");
                Ok(())
            })?;
        }
        // A killed etcd leaves its namespace before it has unmapped its database. If the file were deleted meanwhile,
        // its blocks would be freed during the next measurement.
        for pidfd in &pidfds {
            wait_for(Duration::from_mins(1), "a killed process to release its files", || {
                let exited = poll(&mut [PollFd::new(pidfd, PollFlags::IN)], Some(&Timespec::default()))? > 0;
                ensure!(exited, "one of its threads is still running");
                Ok(())
            })?;
        }
        // Fail if a process had already exited, because the run then tested a different scenario.
        killed.into_iter().collect::<Result<()>>()?;
        Ok(at)
    }

    /// Deletes the data directory of a powered-off machine.
    pub(crate) fn wipe(&self, n: u8) -> Result<()> {
        Ok(fs_err::remove_dir_all(self.data_dir(n))?)
    }

    /// Returns the PIDs on machine `n`, except that of its main process.
    pub(crate) fn other_pids(&self, n: u8) -> Result<Vec<u32>> {
        let listed = run_command(Command::new("ip").args(["netns", "pids", self.network.node(n).name()]))?;
        let own = self.running.get(&n).map(Process::pid);
        let pids = listed.lines().filter_map(|line| line.trim().parse::<u32>().ok());
        Ok(pids.filter(|pid| Some(*pid) != own).collect())
    }

    /// Marks the run as passed, so that its logs and data are deleted on drop.
    pub(crate) fn mark_passed(&mut self) {
        self.passed = true;
    }
}

/// Returns a descriptor that becomes readable when the process's last thread has exited, or `None` if it is gone.
fn open_pidfd(pid: u32) -> Option<OwnedFd> {
    pidfd_open(Pid::from_raw(pid.try_into().ok()?)?, PidfdFlags::empty()).ok()
}

fn kill(pids: &[u32]) {
    for pid in pids {
        // The process may already have exited with its parent.
        let _ = send_signal(*pid, Signal::KILL);
    }
}

impl Drop for Machines<'_> {
    fn drop(&mut self) {
        for n in 1..=MACHINES {
            let _ = self.power_off(n);
        }
        if (self.passed || interrupt::is_requested())
            && let Some(scratch) = self.scratch.take()
        {
            // The faults that benchmarks inject cause warnings, so keep the logs from the log gate.
            for n in 1..=MACHINES {
                let _ = fs_err::remove_file(self.log(n));
            }
            let _ = scratch.passed(&LogGate::new());
        }
    }
}
