//! Finds and signals all processes in a component's session.

use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getsid};

/// Lists the PIDs of all processes in the sessions with these leaders.
pub fn processes(leaders: &[u32]) -> Vec<u32> {
    let Ok(entries) = fs_err::read_dir("/proc") else { return Vec::new() };
    let pids = entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse::<u32>().ok());
    let is_in_session =
        |pid: &u32| getsid(Some(to_pid(*pid))).is_ok_and(|leader| leaders.iter().any(|one| to_pid(*one) == leader));
    pids.filter(is_in_session).collect()
}

/// Sends a signal to all processes in the sessions with these leaders.
pub(super) fn signal(leaders: &[u32], signal: Signal) {
    for pid in processes(leaders) {
        // The process may have exited since it was listed.
        let _ = kill(to_pid(pid), signal);
    }
}

fn to_pid(pid: u32) -> Pid {
    Pid::from_raw(pid.cast_signed())
}
