//! Identifies the run that holds the lock.

use jiff::Timestamp;
use rustix::io::Errno;
use rustix::process::{Pid, test_kill_process};
use serde::{Deserialize, Serialize};
use std::fmt;

/// One run of a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holder {
    command: String,
    host: String,
    pid: u32,
    /// The boot ID and PID namespace in which `pid` is valid.
    pid_scope: Option<String>,
    started: Timestamp,
}

impl Holder {
    pub(super) fn current(command: &str) -> Self {
        let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default().trim().to_owned();
        Self {
            command: command.into(),
            host,
            pid: std::process::id(),
            pid_scope: pid_scope(),
            started: Timestamp::now(),
        }
    }

    /// Returns whether the run was on this machine and has exited.
    pub fn has_exited(&self) -> bool {
        let is_local = self.pid_scope.is_some() && self.pid_scope == pid_scope();
        let pid = i32::try_from(self.pid).ok().and_then(Pid::from_raw);
        is_local && pid.is_some_and(|pid| test_kill_process(pid) == Err(Errno::SRCH))
    }
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`control-plane {}` (PID {} on {}, started {:.0})", self.command, self.pid, self.host, self.started)
    }
}

fn pid_scope() -> Option<String> {
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    Some(format!("{} {}", boot.trim(), std::fs::read_link("/proc/self/ns/pid").ok()?.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_local_process_is_known_to_have_exited() {
        let mut child = std::process::Command::new("true").spawn().unwrap();
        child.wait().unwrap();
        let exited = Holder { pid: child.id(), ..Holder::current("roll") };
        assert!(exited.has_exited());
        assert!(!Holder::current("roll").has_exited());
        assert!(!Holder { pid_scope: Some("another machine".into()), ..exited }.has_exited());
    }
}
