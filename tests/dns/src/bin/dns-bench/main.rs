//! Benchmarks of node and service DNS, started by `cargo xtask bench`. `docs/reference/benchmarks.md` has the method.

mod api_server;
mod simulation;
mod throughput;
#[path = "../../../../bench/src/usage.rs"]
#[expect(dead_code, reason = "shared with the other benchmarks")]
mod usage;
mod withdrawal;
#[path = "../../../../../e2d/gossip/tests/sim/world.rs"]
#[expect(dead_code, unreachable_pub, reason = "shared with the gossip crate's tests")]
mod world;

use anyhow::Result;
use camino::Utf8PathBuf;
use clap::{Parser, ValueEnum, value_parser};
use e2d_tests_dns::Testbed;
use std::time::Duration;

/// Measure `control-plane dns` and `control-plane advertise`. Requires root.
#[derive(Parser)]
struct Args {
    /// Path to the control-plane binary
    binary: Utf8PathBuf,
    /// Benchmarks to run
    #[arg(long, value_delimiter = ',', default_value = "withdrawal,throughput,simulation")]
    only: Vec<Benchmark>,
    /// Samples per measurement
    #[arg(long, default_value_t = 10, value_parser = value_parser!(u32).range(1..=100))]
    runs: u32,
    /// Number of simulated advertisers
    #[arg(long, default_value_t = 1000, value_parser = value_parser!(u32).range(100..=2000))]
    advertisers: u32,
}

#[derive(Clone, Copy, ValueEnum)]
enum Benchmark {
    Withdrawal,
    Throughput,
    Simulation,
}

fn main() -> Result<()> {
    let Args { binary, only, runs, advertisers } = Args::parse();
    only.into_iter().try_for_each(|benchmark| match benchmark {
        Benchmark::Withdrawal => Testbed::run("withdrawal", &binary, |testbed| withdrawal::run(testbed, runs)),
        Benchmark::Throughput => Testbed::run("throughput", &binary, |testbed| throughput::run(testbed, runs)),
        Benchmark::Simulation => simulation::run(advertisers, runs),
    })
}

fn print_durations(name: &str, samples: &[Duration]) {
    let [median, max] = [0.5, 1.0].map(|part| world::quantile(samples, part));
    println!("  {name}: median {median:.2?}, max {max:.2?}; samples {samples:.2?}");
}
