//! `cargo xtask bench`: builds release binaries and runs `e2d-bench`.
//!
//! Ctrl-C reaches `e2d-bench` too; this command waits for it to clean up.

use crate::out;
use crate::parts::{self, EtcdVersion, Part};
use crate::program::{self, cargo};
use crate::workspace::Workspace;
use anyhow::{Context, Result, bail};
use camino::Utf8Path;
use clap::ValueEnum;
use std::process::ExitCode;
use tokio::signal::unix::{SignalKind, signal};

/// A benchmark: its number in `docs/reference/benchmarks.md`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Benchmark {
    #[value(name = "T1")]
    Birth,
    #[value(name = "T2")]
    Replacement,
    #[value(name = "T3")]
    Detection,
    #[value(name = "T4")]
    Death,
    #[value(name = "T5")]
    Backup,
    #[value(name = "T6")]
    ColdStart,
    #[value(name = "T7")]
    Pause,
    #[value(name = "T8")]
    HandOver,
    #[value(name = "T9")]
    Idle,
    #[value(name = "T12")]
    Scale,
    /// Needs `--previous`.
    #[value(name = "T13")]
    Regression,
    /// All except T13.
    All,
}

impl Benchmark {
    fn names(wanted: &[Self]) -> Vec<String> {
        let all = wanted.contains(&Self::All);
        let is_wanted = |one: &Self| wanted.contains(one) || (all && *one != Self::Regression);
        let chosen = Self::value_variants().iter().filter(|one| **one != Self::All && is_wanted(one));
        chosen.filter_map(|one| Some(one.to_possible_value()?.get_name().to_owned())).collect()
    }
}

pub(crate) fn run(
    workspace: &Workspace,
    wanted: &[Benchmark],
    runs: Option<u16>,
    previous: Option<&Utf8Path>,
    record: bool,
) -> Result<ExitCode> {
    if wanted.contains(&Benchmark::Regression) && previous.is_none() {
        bail!("T13 needs --previous, the e2d binary of the previous release");
    }
    let previous =
        previous.map(|path| path.canonicalize_utf8().with_context(|| format!("cannot open {path}"))).transpose()?;
    if !rustix::process::geteuid().is_root() {
        bail!("benchmarks require root to create network namespaces");
    }
    let names = Benchmark::names(wanted);
    parts::ensure(workspace, &[Part::Protoc, Part::Iproute2, Part::Nftables, EtcdVersion::DEFAULT.part()])?;
    if names.iter().any(|name| name == "T4") {
        parts::ensure(workspace, &[Part::Versitygw])?;
    }
    if names.iter().any(|name| name == "T5" || name == "T6") {
        parts::ensure(workspace, &[Part::Zstd])?;
    }
    // Build both in one invocation, so that they share their compiled dependencies.
    program::run(cargo().args(["build", "--release", "--package", "e2d", "--package", "e2d-bench", "--bins"]))?;
    let mut arguments = names.clone();
    arguments.push(format!("--e2d={}", workspace.target.join("release/e2d")));
    if names.iter().any(|name| name == "T3") {
        program::run(cargo().args(["build", "--profile", "sim", "--package", "e2d-sim"]))?;
        arguments.push(format!("--simulator={}", workspace.target.join("sim/e2d-sim")));
    }
    arguments.extend(runs.map(|runs| format!("--runs={runs}")));
    arguments.extend(previous.map(|path| format!("--previous={path}")));
    if record {
        arguments.push(format!("--record={}", workspace.root.join("docs/reference/benchmarks")));
    }
    let mut command = tokio::process::Command::new(workspace.target.join("release/e2d-bench"));
    command.args(arguments).env("E2D_TEST_PARTS", workspace.parts()).current_dir(&workspace.root);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(run_to_completion(command))
}

/// Runs `e2d-bench` and waits for it to exit, even after a signal, so that it can clean up.
async fn run_to_completion(mut command: tokio::process::Command) -> Result<ExitCode> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut child = command.spawn().context("cannot start e2d-bench")?;
    let pid = child.id().and_then(|pid| i32::try_from(pid).ok()).and_then(rustix::process::Pid::from_raw);
    loop {
        tokio::select! {
            status = child.wait() => {
                return Ok(if status?.success() { ExitCode::SUCCESS } else { ExitCode::FAILURE });
            }
            // The terminal sends SIGINT to the whole process group. SIGTERM reaches only this process, so forward it.
            _ = interrupt.recv() => out::note("stopping; the machines and their data are removed"),
            _ = terminate.recv() => {
                if let Some(pid) = pid {
                    rustix::process::kill_process(pid, rustix::process::Signal::TERM)?;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_excludes_t13_and_duplicates_are_dropped() {
        assert_eq!(
            Benchmark::names(&[Benchmark::All, Benchmark::Birth]),
            ["T1", "T2", "T3", "T4", "T5", "T6", "T7", "T8", "T9", "T12"]
        );
        assert_eq!(Benchmark::names(&[Benchmark::Idle, Benchmark::Birth, Benchmark::Idle]), ["T1", "T9"]);
    }
}
