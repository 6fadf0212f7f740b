//! Setup shared by all benchmarks: network, binaries, repetitions and results.

use crate::host::Host;
use crate::interrupt;
use crate::machines::{Binaries, MACHINES};
use crate::record::Record;
use anyhow::Result;
use e2d_testkit::Network;
use std::time::{Duration, Instant};

/// The settings and environment of one benchmark.
pub(crate) struct Run {
    /// The network of the four machines.
    pub(crate) network: Network,
    pub(crate) binaries: Binaries,
    /// The same binaries, but with the previous release of e2d.
    pub(crate) previous: Option<Binaries>,
    /// The `--runs` override of the benchmark's default repetitions.
    pub(crate) runs: Option<usize>,
    /// Path of the simulator binary, which T3 uses.
    pub(crate) simulator: Option<camino::Utf8PathBuf>,
    name: String,
    command: String,
    started: Instant,
}

impl Run {
    /// Creates the machines' network namespaces.
    pub(crate) fn new(
        name: String,
        binaries: Binaries,
        runs: Option<usize>,
        simulator: Option<camino::Utf8PathBuf>,
    ) -> Result<Self> {
        let runs_flag = runs.map_or_default(|runs| format!(" --runs {runs}"));
        let command = format!("cargo xtask bench {name}{runs_flag} --record");
        Ok(Self {
            network: Network::new(MACHINES)?,
            binaries,
            previous: None,
            runs,
            simulator,
            name,
            command,
            started: Instant::now(),
        })
    }

    /// Runs a benchmark in the hub's network namespace, from which it can reach every machine.
    pub(crate) fn execute(&self, benchmark: impl AsyncFnOnce(&mut Record) -> Result<()> + Send) -> Result<Record> {
        let mut record = Record {
            name: self.name.clone(),
            what: String::new(),
            goal: String::new(),
            command: self.command.clone(),
            data_set: String::new(),
            at: jiff::Timestamp::now(),
            host: Host::detect(&self.binaries)?,
            series: Vec::new(),
            red: Vec::new(),
            checked: String::new(),
            verdicts: Vec::new(),
            timeline: Vec::new(),
        };
        let outcome = self.network.node(Network::HUB).inside(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            runtime.block_on(benchmark(&mut record))
        })?;
        interrupt::check()?;
        if let Err(error) = outcome {
            self.log(&format!("FAILED: {error:#}"));
            record.red.push(format!("{error:#}"));
        }
        record.judge_safety();
        record.at = jiff::Timestamp::now();
        Ok(record)
    }

    /// Prints a progress line to stderr.
    pub(crate) fn log(&self, message: &str) {
        eprintln!("{:>5.0} s  {}  {message}", self.started.elapsed().as_secs_f64(), self.name);
    }
}

pub(crate) fn seconds_between(from: Instant, to: Instant) -> f64 {
    to.saturating_duration_since(from).as_secs_f64()
}

/// Slightly longer than etcd requires all members to have been connected before it allows a membership change. After
/// this wait, one run no longer affects the next.
pub(crate) const SETTLE_TIME: Duration = Duration::from_secs(6);
