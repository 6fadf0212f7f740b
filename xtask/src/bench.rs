//! `cargo xtask bench`: builds and runs the benchmarks in [`table`].
//!
//! Ctrl-C reaches the running benchmark too; this command waits for it to exit.

mod table;

use crate::parts::{self, Part};
use crate::program::{self, cargo};
use crate::workspace::Workspace;
use crate::{build, out};
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use clap::builder::{PossibleValue, PossibleValuesParser};
use std::process::{Command, ExitCode};
use table::{BENCHMARKS, Benchmark, COMPARISONS, FAILURE_DETECTION, Kind, PACKAGES};
use tokio::signal::unix::{Signal, SignalKind, signal};

const ALL: &str = "all";

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Benchmarks to run, by name or by the number of their performance goal.
    #[arg(value_name = "NAME", default_value = ALL, value_parser = names())]
    names: Vec<String>,
    /// Repetitions, for benchmarks that repeat [default: depends on the benchmark].
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    runs: Option<u16>,
    /// The e2d binary of the previous release, to compare this build with. T13, T21 and T22 need it; T16 and T19 accept it.
    #[arg(long, value_name = "PATH")]
    previous: Option<Utf8PathBuf>,
    /// Writes the results of the performance goals to docs/reference/benchmarks.md, and the raw samples beside it.
    #[arg(long)]
    record: bool,
    /// Arguments for a single benchmark: `cargo xtask bench s3-cost -- --window 3600`.
    #[arg(last = true)]
    arguments: Vec<String>,
}

fn names() -> PossibleValuesParser {
    let names = BENCHMARKS.iter().map(|benchmark| match benchmark.kind {
        Kind::Goal(number) => {
            PossibleValue::new(benchmark.name).alias(number).help(format!("{} ({number})", benchmark.about))
        }
        _ => PossibleValue::new(benchmark.name).help(benchmark.about),
    });
    PossibleValuesParser::new(
        names.chain([PossibleValue::new(ALL).help("all of these; T13, T21 and T22 only with --previous")]),
    )
}

impl Options {
    /// Returns the chosen benchmarks, each once and in the order of the table.
    fn select(&self) -> Result<Vec<&'static Benchmark>> {
        let is_named = |name: &str| self.names.iter().any(|given| given == name);
        let mut chosen = Vec::new();
        for benchmark in BENCHMARKS {
            let named = is_named(benchmark.name) || matches!(benchmark.kind, Kind::Goal(number) if is_named(number));
            if !named && !is_named(ALL) {
                continue;
            }
            if let Kind::Goal(number) = benchmark.kind
                && COMPARISONS.contains(&benchmark.kind)
                && self.previous.is_none()
            {
                ensure!(!named, "{number} needs --previous, the e2d binary of the previous release");
                out::note(&format!("not run: {number}, which needs --previous"));
            } else {
                chosen.push(benchmark);
            }
        }
        ensure!(self.arguments.is_empty() || chosen.len() == 1, "arguments after `--` need a single benchmark");
        Ok(chosen)
    }

    /// Fills in the placeholders of a benchmark's arguments, and appends those from the command line.
    fn arguments_for(&self, benchmark: &Benchmark, target: &Utf8Path) -> Vec<String> {
        let fixed = benchmark.arguments.split_whitespace().filter_map(|argument| {
            if argument.contains("{runs}") {
                self.runs.map(|runs| argument.replace("{runs}", &runs.to_string()))
            } else {
                Some(argument.replace("{target}", target.as_str()))
            }
        });
        fixed.chain(self.arguments.iter().cloned()).collect()
    }
}

/// Runs the chosen benchmarks. One that fails does not stop the others, but a failed build or a signal does.
pub(crate) fn run(workspace: &Workspace, options: &Options) -> Result<ExitCode> {
    let chosen = options.select()?;
    let previous = options.previous.as_ref();
    let previous =
        previous.map(|path| path.canonicalize_utf8().with_context(|| format!("cannot open {path}"))).transpose()?;
    for benchmark in chosen.iter().filter(|benchmark| benchmark.parts.contains(&Part::Iproute2)) {
        ensure!(rustix::process::geteuid().is_root(), "{} requires root to create network namespaces", benchmark.name);
    }
    parts::ensure(workspace, &[Part::Protoc])?;
    for benchmark in &chosen {
        parts::ensure(workspace, benchmark.parts)?;
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
        let mut failed = Vec::new();
        for benchmark in chosen {
            out::data(&format!("== {}", benchmark.name));
            let mut command = build_command(workspace, benchmark.kind)?;
            if matches!(benchmark.kind, Kind::Goal(_)) {
                command.args(previous.iter().map(|path| format!("--previous={path}")));
                let records = workspace.root.join("docs/reference/benchmarks");
                command.args(options.record.then(|| format!("--record={records}")));
            }
            command.args(options.arguments_for(benchmark, &workspace.target)).current_dir(&workspace.root);
            command.env("E2D_TEST_PARTS", workspace.parts()).env("E2D_TEST_BIN", workspace.target.join("release/e2d"));
            if !run_to_completion(command, &mut interrupt, &mut terminate).await? {
                failed.push(benchmark.name);
            }
        }
        ensure!(failed.is_empty(), "failed or missed a goal: {}", failed.join(", "));
        Ok(ExitCode::SUCCESS)
    })
}

/// Builds a benchmark and the binaries that it measures, and returns the command that starts it.
fn build_command(workspace: &Workspace, kind: Kind) -> Result<Command> {
    let build_products = || build::compile(&["--release", "--package", "e2d", "--package", "control-plane"]);
    let mut command;
    match kind {
        Kind::Goal(number) => {
            // Build both in one invocation, so that they share their compiled dependencies.
            build::compile(&["--release", "--package", "e2d", "--package", "e2d-bench", "--bins"])?;
            command = Command::new(workspace.target.join("release/e2d-bench"));
            command.arg(number);
            if kind == FAILURE_DETECTION {
                build::compile(&["--profile", "sim", "--package", "e2d-sim"])?;
                command.arg("--simulator").arg(workspace.target.join("sim/e2d-sim"));
            }
            if kind == PACKAGES {
                program::run(cargo().args(["xtask", "package"]).current_dir(&workspace.root))?;
            }
        }
        Kind::Driver(name) => {
            build_products()?;
            build::binaries(&[name])?;
            command = Command::new(workspace.target.join("debug").join(name));
        }
        Kind::Example(package, name) => {
            build::compile(&["--release", "--package", package, "--example", name])?;
            command = Command::new(workspace.target.join("release/examples").join(name));
        }
        Kind::Script(path) => {
            build_products()?;
            command = Command::new(workspace.root.join(path));
        }
        Kind::Tests => {
            build_products()?;
            command = cargo();
            command.args(["xtask", "test", "--all", "--", "--no-capture"]);
        }
    }
    Ok(command)
}

/// Runs a benchmark and returns whether it succeeded. After a signal, waits for it to clean up, and then fails.
async fn run_to_completion(command: Command, interrupt: &mut Signal, terminate: &mut Signal) -> Result<bool> {
    let line = program::command_line(&command);
    let mut child = tokio::process::Command::from(command).spawn().with_context(|| format!("cannot start `{line}`"))?;
    let pid = child.id().and_then(|pid| i32::try_from(pid).ok()).and_then(rustix::process::Pid::from_raw);
    let mut signalled = false;
    loop {
        tokio::select! {
            biased;
            // The terminal sends SIGINT to the whole process group. SIGTERM reaches only this process, so forward it.
            _ = interrupt.recv() => out::note("waiting for the benchmark to stop"),
            _ = terminate.recv() => {
                if let Some(pid) = pid {
                    rustix::process::kill_process(pid, rustix::process::Signal::TERM)?;
                }
            }
            status = child.wait() => {
                ensure!(!signalled, "interrupted");
                return Ok(status?.success());
            }
        }
        signalled = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Arguments, Task};
    use clap::Parser;

    fn parse(line: &str) -> Options {
        let arguments = Arguments::try_parse_from(["xtask", "bench"].into_iter().chain(line.split_whitespace()));
        let Task::Bench(options) = arguments.unwrap().task else { panic!("not the bench command") };
        options
    }

    fn selected(line: &str) -> Result<Vec<&'static str>> {
        Ok(parse(line).select()?.iter().map(|benchmark| benchmark.name).collect())
    }

    #[test]
    fn numbers_are_aliases_and_duplicates_are_dropped() {
        assert_eq!(selected("addons T9 T1 idle").unwrap(), ["bootstrap", "idle", "addons"]);
    }

    #[test]
    fn all_run_by_default_but_comparisons_need_the_previous_release() {
        assert_eq!(selected("--previous e2d").unwrap().len(), BENCHMARKS.len());
        assert_eq!(selected("all T1").unwrap().len(), BENCHMARKS.len() - COMPARISONS.len());
        assert_eq!(selected("T13 --previous e2d").unwrap(), ["regression"]);
        assert!(selected("T13").is_err());
        assert!(selected("T21").is_err());
    }

    #[test]
    fn arguments_are_filled_in_and_passed_to_a_single_benchmark() {
        let arguments = |line: &str| {
            let options = parse(line);
            options.arguments_for(options.select().unwrap()[0], "/t".into())
        };
        assert_eq!(arguments("T1 --runs 3"), ["--e2d=/t/release/e2d", "--runs=3"]);
        assert_eq!(arguments("T1"), ["--e2d=/t/release/e2d"]);
        assert_eq!(arguments("s3-cost -- --window 60"), ["cost", "--window", "60"]);
        assert!(selected("T1 T2 -- --window 60").is_err());
    }
}
