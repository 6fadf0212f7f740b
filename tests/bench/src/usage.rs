//! Reads the CPU and memory use of processes from `/proc`.

use crate::host::memory_kb;
use anyhow::{Context, Result};

/// Ticks of processor time in a second: what `/proc` counts in, on every Linux that e2d runs on.
const TICKS_PER_SECOND: f64 = 100.0;
/// Where the fields stand in `/proc/PID/stat`, behind the name: user and system time, of a process and of its children
/// that have ended.
const OWN: usize = 11;
const CHILDREN: usize = 13;

/// The processor time that a process has taken, in seconds.
pub(crate) fn processor(pid: u32) -> Result<f64> {
    read(&format!("/proc/{pid}/stat"), OWN)
}

/// The processor time of the programs that this process has started and that have ended, in seconds.
pub(crate) fn ended_children() -> Result<f64> {
    read("/proc/self/stat", CHILDREN)
}

/// Resident memory, in MB of a million bytes.
pub(crate) fn resident_mb(pid: u32) -> Result<f64> {
    memory_mb(pid, "VmRSS")
}

/// The most resident memory since [`forget_peak`], in MB of a million bytes.
pub(crate) fn peak_mb(pid: u32) -> Result<f64> {
    memory_mb(pid, "VmHWM")
}

/// Begins the peak of a process anew.
pub(crate) fn forget_peak(pid: u32) -> Result<()> {
    Ok(fs_err::write(format!("/proc/{pid}/clear_refs"), "5")?)
}

fn memory_mb(pid: u32, name: &str) -> Result<f64> {
    let status = fs_err::read_to_string(format!("/proc/{pid}/status"))?;
    Ok(memory_kb(&status, name).with_context(|| format!("no {name}"))? as f64 * 1024.0 / 1e6)
}

fn read(path: &str, field: usize) -> Result<f64> {
    let ticks = ticks(&fs_err::read_to_string(path)?, field).with_context(|| format!("{path} tells no time"))?;
    Ok(ticks as f64 / TICKS_PER_SECOND)
}

/// User and system time of a line of `/proc/PID/stat`. The program's name may hold anything.
fn ticks(stat: &str, field: usize) -> Option<u64> {
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace().skip(field);
    let user: u64 = fields.next()?.parse().ok()?;
    let system: u64 = fields.next()?.parse().ok()?;
    Some(user + system)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn processor_time_is_read_behind_any_name() {
        let stat = "7 (a) b (c) S 1 7 7 0 -1 4194560 500 0 0 0 42 17 3 4 20 0 3 0 100 1000 200";
        assert_eq!((ticks(stat, OWN), ticks(stat, CHILDREN)), (Some(59), Some(7)));
        assert_eq!(ticks("7 (a", OWN), None);
    }
}
