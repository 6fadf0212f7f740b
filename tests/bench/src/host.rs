//! Records the hardware and software versions of a measurement.

use crate::machines::Binaries;
use crate::usage::memory_kb;
use anyhow::Result;
use e2d_testkit::{LogGate, Scratch, run_command};
use serde::{Deserialize, Serialize};
use std::io::Write;
use std::process::Command;
use std::time::Instant;

/// Number of `fdatasync` calls sampled to measure disk latency.
const SYNCS: usize = 50;
/// The flags for SHA-256 instructions in `/proc/cpuinfo`, on x86-64 and arm64.
const SHA_FLAGS: [&str; 2] = ["sha_ni", "sha2"];

/// The machine that a benchmark ran on.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Host {
    /// CPU model and number of cores.
    pub(crate) processor: String,
    pub(crate) memory_mb: u64,
    /// Kernel release.
    pub(crate) kernel: String,
    /// Median `fdatasync` latency for 4 KiB on the clusters' disk, in milliseconds.
    pub(crate) sync_ms: f64,
    /// One-minute load average before the benchmark.
    pub(crate) load: f64,
    /// The version of e2d, and its commit.
    pub(crate) e2d: String,
    /// The version of etcd.
    pub(crate) etcd: String,
}

impl Host {
    pub(crate) fn detect(binaries: &Binaries) -> Result<Self> {
        let cpus = fs_err::read_to_string("/proc/cpuinfo")?;
        let cores = std::thread::available_parallelism()?;
        let load = fs_err::read_to_string("/proc/loadavg")?;
        let version = run_command(Command::new(binaries.e2d.as_str()).arg("version"))?;
        Ok(Self {
            processor: format!("{}, {cores} cores", describe_cpu(&cpus)),
            memory_mb: memory_kb(&fs_err::read_to_string("/proc/meminfo")?, "MemTotal").unwrap_or(0) / 1024,
            kernel: rustix::system::uname().release().to_string_lossy().into_owned(),
            sync_ms: sync_ms()?,
            load: load.split(' ').next().and_then(|load| load.parse().ok()).unwrap_or(0.0),
            e2d: first_line(&version).to_owned(),
            etcd: first_line(&run_command(Command::new(binaries.etcd.join("etcd")).arg("--version"))?).to_owned(),
        })
    }
}

/// Returns the CPU's model, and notes if it lacks the SHA extensions that speed up snapshots and restores.
fn describe_cpu(cpuinfo: &str) -> String {
    let model = cpuinfo.lines().find_map(|line| line.strip_prefix("model name")).unwrap_or("unknown");
    let model = model.trim_start_matches([' ', '\t', ':']);

    let has_sha = cpuinfo.split_whitespace().any(|word| SHA_FLAGS.contains(&word));
    if has_sha { model.to_owned() } else { format!("{model} without SHA extensions") }
}

fn sync_ms() -> Result<f64> {
    let scratch = Scratch::new("bench-sync")?;
    let mut file = fs_err::File::create(scratch.path().join("probe"))?;
    let mut times = Vec::new();
    for _ in 0..SYNCS {
        file.write_all(&[7; 4096])?;
        let start = Instant::now();
        rustix::fs::fdatasync(file.file())?;
        times.push(start.elapsed().as_secs_f64() * 1000.0);
    }
    scratch.passed(&LogGate::new())?;
    times.sort_by(f64::total_cmp);
    Ok((times[SYNCS / 2] * 100.0).round() / 100.0)
}

fn first_line(text: &str) -> &str {
    text.lines().next().unwrap_or_default().trim()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_cpu_without_sha_extensions_is_marked() {
        assert_eq!(describe_cpu("model name\t: AMD EPYC\nflags\t\t: avx2 sha_ni\n"), "AMD EPYC");
        assert_eq!(describe_cpu("Features\t: aes sha1 sha2\n"), "unknown");
        assert_eq!(describe_cpu("model name\t: Xeon\nflags\t\t: avx2\n"), "Xeon without SHA extensions");
    }
}
