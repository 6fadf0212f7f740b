//! Benchmarks of real clusters, started by `cargo xtask bench`.
//!
//! A missed goal or a failed safety check is recorded, and makes the exit code 1. A failed safety check also
//! invalidates the timings.

mod agent;
mod bootstrap;
mod data;
mod deltas;
mod failure_detection;
mod history;
mod host;
mod idle;
mod interrupt;
mod leader_transfer;
mod listings;
mod machines;
mod member;
mod names;
mod old_versions;
mod outages;
mod packages;
mod page;
mod pause;
mod plain;
mod proofs;
#[cfg(test)]
mod readme;
mod record;
mod regression;
mod remote;
mod replace;
mod replica;
mod restore;
mod rpo;
mod run;
mod scale;
mod snapshot;
mod supervised;
mod timeline;
mod usage;
mod wait;
mod yielding;

use anyhow::Result;
use camino::Utf8PathBuf;
use clap::{Parser, ValueEnum};
use e2d_testkit::{EtcdVersion, Parts};
use machines::Binaries;
use record::Record;
use run::Run;
use std::process::ExitCode;

/// Benchmarks of real clusters; `cargo xtask bench` starts this.
#[derive(Parser)]
struct Arguments {
    /// Benchmarks to run.
    #[arg(required = true)]
    names: Vec<Name>,
    /// Runs per case.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    runs: Option<u16>,
    /// The e2d binary to measure. T17 reads the directory `packages` beside it.
    #[arg(long)]
    e2d: Utf8PathBuf,
    /// The e2d of the previous release, for T13, T16, T19, T21 and T22.
    #[arg(long)]
    previous: Option<Utf8PathBuf>,
    /// The simulator, for the part of T3 that is simulated.
    #[arg(long)]
    simulator: Option<Utf8PathBuf>,
    /// Directory for the results; the page is written beside it.
    #[arg(long)]
    record: Option<Utf8PathBuf>,
    /// Runs T18, T22 or T23 with little data and short windows, to test the benchmark itself.
    #[arg(long, conflicts_with = "record")]
    trial: bool,
    /// Runs one case of T23, such as "an agent". --record keeps the other cases, which must be of the same build.
    #[arg(long)]
    case: Option<String>,
}

/// A benchmark, by the number of its goal in `docs/design/guarantees.md`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[value(rename_all = "verbatim")]
enum Name {
    T1,
    T2,
    T3,
    T4,
    T5,
    T6,
    T7,
    T8,
    T9,
    T12,
    T13,
    T14,
    T15,
    T16,
    T17,
    T18,
    T19,
    T20,
    T21,
    T22,
    T23,
    T24,
}

fn main() -> ExitCode {
    match run(Arguments::parse()) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: Arguments) -> Result<ExitCode> {
    interrupt::listen()?;
    let binaries = Binaries { e2d: arguments.e2d, etcd: Parts::locate()?.etcd(EtcdVersion::DEFAULT)? };
    let runs = arguments.runs.map(usize::from);
    let mut all_passed = true;
    for name in arguments.names {
        let mut run = Run::new(format!("{name:?}"), binaries.clone(), runs, arguments.simulator.clone())?;
        run.previous = arguments.previous.clone().map(|e2d| Binaries { e2d, ..binaries.clone() });
        let mut record = run.execute(async |record| match name {
            Name::T1 => Box::pin(bootstrap::measure(&run, record)).await,
            Name::T2 => Box::pin(replace::measure(&run, record)).await,
            Name::T3 => Box::pin(failure_detection::measure(&run, record)).await,
            Name::T4 => Box::pin(rpo::measure(&run, record)).await,
            Name::T5 => Box::pin(snapshot::measure(&run, record)).await,
            Name::T6 => Box::pin(restore::measure(&run, record)).await,
            Name::T7 => Box::pin(pause::measure(&run, record)).await,
            Name::T8 => Box::pin(leader_transfer::measure(&run, record)).await,
            Name::T9 => Box::pin(idle::measure(&run, record)).await,
            Name::T12 => Box::pin(scale::measure(&run, record)).await,
            Name::T13 => Box::pin(regression::measure(&run, record)).await,
            Name::T14 => Box::pin(history::measure(&run, record)).await,
            Name::T15 => Box::pin(replica::measure(&run, record)).await,
            Name::T16 => Box::pin(outages::measure(&run, record)).await,
            Name::T17 => Box::pin(packages::measure(&run, record)).await,
            Name::T18 => Box::pin(agent::measure(&run, record, arguments.trial)).await,
            Name::T19 => Box::pin(remote::measure(&run, record)).await,
            Name::T20 => Box::pin(names::measure(&run, record)).await,
            Name::T21 => Box::pin(proofs::measure(&run, record)).await,
            Name::T22 => Box::pin(old_versions::measure(&run, record, arguments.trial)).await,
            Name::T23 => Box::pin(yielding::measure(&run, record, arguments.trial, arguments.case.as_deref())).await,
            Name::T24 => Box::pin(yielding::import::measure(&run, record)).await,
        })?;
        print_results(&record);
        all_passed &= record.passed();
        if let Some(dir) = &arguments.record {
            fs_err::create_dir_all(dir)?;
            let path = dir.join(format!("{}.json", record.name));
            if let (Name::T23, Some(case)) = (name, &arguments.case) {
                record.keep_other_cases(Record::read(&path)?, case)?;
            }

            record.write(&path)?;
            page::write(dir)?;
        }
    }
    Ok(if all_passed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn print_results(record: &Record) {
    for line in &record.timeline {
        println!("{line}");
    }
    for series in &record.series {
        let figure = |value: Option<f64>| value.map_or("–".into(), record::format_number);
        let (median, p95) = (figure(series.median()), figure(series.p95()));
        println!(
            "{} {}: median {median} {unit}, p95 {p95} {unit}, {} samples",
            record.name,
            series.name,
            series.samples.len(),
            unit = series.unit
        );
    }
    for verdict in &record.verdicts {
        println!(
            "{} {}: {}: {}",
            record.name,
            if verdict.met { "met" } else { "MISSED" },
            verdict.goal,
            verdict.measured
        );
    }
}
