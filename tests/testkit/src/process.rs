//! A child process that a test can signal, freeze and read the log of.
//!
//! The process is killed and reaped on drop, and never restarted. It stays in the test's process group, so a test
//! timeout kills it too.

use crate::wait::wait_for;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use rustix::process::{Pid, kill_process};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

pub use rustix::process::Signal;

/// How long a process's threads may take to stop after SIGSTOP.
const FREEZE_TIMEOUT: Duration = Duration::from_secs(10);

/// A child process whose stdout and stderr go to one log file.
#[derive(Debug)]
pub struct Process {
    name: String,
    child: Child,
    log: Utf8PathBuf,
}

impl Process {
    /// Starts `command` and appends its output to `log`, so a restarted process continues in the same file.
    pub fn spawn(name: &str, command: &mut Command, log: &Utf8Path) -> Result<Self> {
        let file = fs_err::OpenOptions::new().create(true).append(true).open(log)?.into_parts().0;
        let child = command
            .stdin(Stdio::null())
            .stdout(file.try_clone()?)
            .stderr(file)
            .spawn()
            .with_context(|| format!("cannot start {name}: {command:?}"))?;
        Ok(Self { name: name.into(), child, log: log.into() })
    }

    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    #[must_use]
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Returns the whole log, including the output of earlier processes with the same name.
    pub fn log(&self) -> Result<String> {
        Ok(String::from_utf8_lossy(&fs_err::read(&self.log)?).into_owned())
    }

    /// Returns the process name and its last log line, for use as the status of a wait.
    #[must_use]
    pub fn last_line(&self) -> String {
        let log = self.log().unwrap_or_default();
        let line = log.lines().next_back().unwrap_or("the log is empty");
        format!("{}: {line}", self.name)
    }

    /// Returns the exit status, or `None` if the process is still running.
    pub fn exit_status(&mut self) -> Result<Option<ExitStatus>> {
        self.child.try_wait().with_context(|| format!("cannot get the exit status of {}", self.name))
    }

    /// Waits for the process to exit. On timeout, the error includes its name and last log line.
    pub fn wait(&mut self, deadline: Duration) -> Result<ExitStatus> {
        let what = format!("{} to exit", self.name);
        wait_for(deadline, &what, || self.exit_status()?.with_context(|| self.last_line()))
    }

    /// Sends a signal. Fails if the process has exited, because once it is reaped its PID may be reused.
    pub fn signal(&mut self, signal: Signal) -> Result<()> {
        if let Some(status) = self.exit_status()? {
            anyhow::bail!("{} has exited: {status}", self.name);
        }
        send_signal(self.pid(), signal).with_context(|| format!("cannot signal {}", self.name))
    }

    /// Sends SIGKILL and waits for the process to exit. Its children keep running.
    ///
    /// Fails if it had already exited, because the scenario then did not run as the test intended.
    pub fn kill(&mut self) -> Result<()> {
        self.signal(Signal::KILL)?;
        self.child.wait().map(drop).with_context(|| format!("cannot wait for {}", self.name))
    }

    /// Sends SIGTERM.
    pub fn terminate(&mut self) -> Result<()> {
        self.signal(Signal::TERM)
    }

    /// Sends SIGTERM, and waits for the process to exit.
    pub fn stop(&mut self, deadline: Duration) -> Result<ExitStatus> {
        self.terminate()?;
        self.wait(deadline)
    }

    /// Sends SIGSTOP and waits until all threads have stopped. The process keeps its sockets and locks.
    pub fn freeze(&mut self) -> Result<()> {
        self.signal(Signal::STOP)?;
        let threads = format!("/proc/{}/task", self.pid());
        wait_for(FREEZE_TIMEOUT, &format!("{} to freeze", self.name), || -> Result<()> {
            for thread in fs_err::read_dir(&threads)? {
                let stat = fs_err::read_to_string(thread?.path().join("stat"))?;
                // The command name precedes the state and may contain any character, so split from the right.
                let state = stat.rsplit_once(") ").map_or("", |(_, rest)| rest);
                ensure!(state.starts_with('T'), "a thread is in state {state:.1}");
            }
            Ok(())
        })
    }

    /// Resumes a frozen process with SIGCONT.
    pub fn thaw(&mut self) -> Result<()> {
        self.signal(Signal::CONT)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Both calls fail only if the process has already exited.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Sends a signal to a process that is not a child of the test.
pub fn send_signal(pid: u32, signal: Signal) -> Result<()> {
    let target = i32::try_from(pid).ok().and_then(Pid::from_raw).context("invalid PID")?;
    kill_process(target, signal).with_context(|| format!("cannot send {signal:?} to process {pid}"))
}

/// Returns the PIDs of the processes whose command line `matches`. In it, each argument ends with a NUL.
pub fn find_processes(matches: impl Fn(&str) -> bool) -> Result<Vec<u32>> {
    let mut pids = Vec::new();
    for entry in fs_err::read_dir("/proc")? {
        let entry = entry?;
        let Some(pid) = entry.file_name().to_str().and_then(|name| name.parse().ok()) else { continue };
        // The process may have exited since the directory was listed.
        if matches(&String::from_utf8_lossy(&fs_err::read(entry.path().join("cmdline")).unwrap_or_default())) {
            pids.push(pid);
        }
    }
    Ok(pids)
}
