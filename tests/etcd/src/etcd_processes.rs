//! Finds a test's etcd processes by data directory, because they outlive their parent e2d.

use anyhow::Result;
use camino::Utf8Path;
use e2d_testkit::{Signal, find_processes, send_signal};

/// Returns the PIDs of the etcd processes that use a data directory.
pub(crate) fn etcd_pids(data_dir: &Utf8Path) -> Result<Vec<u32>> {
    let argument = format!("--data-dir={data_dir}");
    find_processes(|line| {
        let line = line.replace('\0', " ").replace("--data-dir ", "--data-dir=");
        line.split(' ').next().is_some_and(|binary| binary.ends_with("/etcd"))
            && line.split(' ').any(|arg| arg == argument)
    })
}

/// Sends a signal to each PID, ignoring processes that have already exited.
pub(crate) fn signal(pids: &[u32], signal: Signal) {
    for pid in pids {
        let _ = send_signal(*pid, signal);
    }
}
