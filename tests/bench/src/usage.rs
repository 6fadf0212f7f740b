//! Reads the CPU and memory use of processes from `/proc`.
//!
//! The backup and DNS benchmarks include this file too, so it uses only the standard library.

use std::io::{Error, Result};

/// The unit of CPU time in `/proc` (`USER_HZ`), which is the same on every Linux that e2d runs on.
const TICKS_PER_SECOND: f64 = 100.0;
/// Field offsets in `/proc/PID/stat`, counted from the end of the process name: the user and system time of the
/// process, and those of its exited children.
const OWN: usize = 11;
const CHILDREN: usize = 13;

/// Returns the CPU time that a process has used, in seconds.
pub(crate) fn cpu_seconds(pid: u32) -> Result<f64> {
    read_seconds(&format!("/proc/{pid}/stat"), OWN)
}

/// Returns the CPU time of this process's exited children, in seconds.
pub(crate) fn children_cpu_seconds() -> Result<f64> {
    read_seconds("/proc/self/stat", CHILDREN)
}

/// Returns the resident memory in MB (10^6 bytes).
pub(crate) fn resident_mb(pid: u32) -> Result<f64> {
    memory_mb(pid, "VmRSS")
}

/// Returns the peak resident memory since [`reset_peak`], in MB (10^6 bytes).
pub(crate) fn peak_mb(pid: u32) -> Result<f64> {
    memory_mb(pid, "VmHWM")
}

/// Resets the peak resident memory (`VmHWM`) of a process.
pub(crate) fn reset_peak(pid: u32) -> Result<()> {
    std::fs::write(format!("/proc/{pid}/clear_refs"), "5")
}

/// Parses the field `name` of `/proc/meminfo` or `/proc/PID/status`, in KB.
pub(crate) fn memory_kb(text: &str, name: &str) -> Option<u64> {
    let line = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))?;
    line.split_whitespace().next()?.parse().ok()
}

fn memory_mb(pid: u32, name: &str) -> Result<f64> {
    Ok(read(&format!("/proc/{pid}/status"), |status| memory_kb(status, name))? * 1024.0 / 1e6)
}

fn read_seconds(path: &str, field: usize) -> Result<f64> {
    Ok(read(path, |stat| ticks(stat, field))? / TICKS_PER_SECOND)
}

fn read(path: &str, parse: impl Fn(&str) -> Option<u64>) -> Result<f64> {
    let text = std::fs::read_to_string(path).map_err(|error| Error::other(format!("cannot read {path}: {error}")))?;
    Ok(parse(&text).ok_or_else(|| Error::other(format!("cannot parse {path}")))? as f64)
}

/// Returns the sum of user and system time in a `/proc/PID/stat` line. The process name may contain spaces and
/// parentheses.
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
    fn memory_field_is_matched_by_its_full_name() {
        let text = "VmHWM:\t   9 kB\nVmRSS:\t   1234 kB\nRssAnon:\t 7 kB\n";
        assert_eq!(memory_kb(text, "VmRSS"), Some(1234));
        assert_eq!(memory_kb(text, "Vm"), None);
    }

    #[test]
    fn cpu_time_is_parsed_despite_parentheses_in_the_name() {
        let stat = "7 (a) b (c) S 1 7 7 0 -1 4194560 500 0 0 0 42 17 3 4 20 0 3 0 100 1000 200";
        assert_eq!((ticks(stat, OWN), ticks(stat, CHILDREN)), (Some(59), Some(7)));
        assert_eq!(ticks("7 (a", OWN), None);
    }
}
