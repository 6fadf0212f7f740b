//! Finds a test's etcd processes by data directory, because they outlive their parent e2d.

use anyhow::Result;
use camino::Utf8Path;
use std::process::Command;

/// Returns the PIDs of the etcd processes that use a data directory.
pub(crate) fn etcd_pids(data_dir: &Utf8Path) -> Result<Vec<u32>> {
    let argument = format!("--data-dir={data_dir}");
    let mut pids = Vec::new();
    for entry in fs_err::read_dir("/proc")? {
        let entry = entry?;
        let Some(pid) = entry.file_name().to_str().and_then(|name| name.parse().ok()) else { continue };
        let line = std::fs::read(entry.path().join("cmdline")).unwrap_or_default();
        let cmdline = String::from_utf8_lossy(&line).replace('\0', " ").replace("--data-dir ", "--data-dir=");
        let etcd = cmdline.split(' ').next().is_some_and(|binary| binary.ends_with("/etcd"));
        if etcd && cmdline.split(' ').any(|arg| arg == argument) {
            pids.push(pid);
        }
    }
    Ok(pids)
}

/// Sends a signal to each PID, ignoring processes that have already exited.
pub(crate) fn signal(pids: &[u32], signal: &str) -> Result<()> {
    for pid in pids {
        Command::new("kill").args([signal, &pid.to_string()]).stderr(std::process::Stdio::null()).status()?;
    }
    Ok(())
}
