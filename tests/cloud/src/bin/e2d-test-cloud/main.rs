//! Runs e2d in the test cloud, interactively or for benchmarks.

mod cost;
mod recovery;
mod up;

use clap::{Parser, Subcommand};

/// Run a three-node e2d cluster in an emulated Auto Scaling group (requires root)
#[derive(Parser)]
#[command(name = "e2d-test-cloud")]
struct Cli {
    #[command(subcommand)]
    benchmark: Option<Benchmark>,
}

#[derive(Subcommand)]
enum Benchmark {
    /// Measure bootstrap, resume and replacement times
    Recovery(recovery::Options),
    /// Measure the monthly S3 request cost of a busy, an idle and a waiting cluster
    Cost(cost::Options),
}

fn main() -> anyhow::Result<()> {
    match Cli::parse().benchmark {
        None => up::run(),
        Some(Benchmark::Recovery(options)) => recovery::run(&options),
        Some(Benchmark::Cost(options)) => cost::run(&options),
    }
}
