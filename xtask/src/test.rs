//! `cargo xtask test`: lists the selected tests, installs what they need, and runs them.
//!
//! The default tier is the `default-filter` in `.config/nextest.toml`. A test never skips itself: what this machine
//! cannot run (without Go, without root) is excluded here and reported. In CI (`CI=true`) that is an error instead.

mod listing;
mod needs;
mod progress;
mod selection;

use crate::parts::{self, EtcdVersion, Part};
use crate::program::{self, cargo};
use crate::tally::Tally;
use crate::workspace::{Workspace, is_ci};
use crate::{build, kernel, out, package, platforms};
use anyhow::{Result, ensure};
use camino::Utf8PathBuf;
use listing::Listing;
use needs::Need;
use progress::Progress;
use std::io::IsTerminal;
use std::num::NonZero;
use std::process::{Command, ExitCode, Stdio};

pub(crate) use selection::Selection;

/// The seed of property tests. It is fixed in CI, so that a run fails only because of the change under test.
const PROPERTY_SEED: &str = "PROPTEST_RNG_SEED";

/// The versions of etcd and Kubernetes that a run uses.
#[derive(Clone, Copy)]
pub(crate) struct Versions {
    /// For tests that loop over etcd versions.
    pub(crate) etcd: &'static [EtcdVersion],
    /// For the fault tests, which take minutes per version.
    pub(crate) fault_tests: EtcdVersion,
    pub(crate) kubernetes: Part,
}

impl Versions {
    pub(crate) const DEFAULT: Self =
        Self { etcd: &[EtcdVersion::DEFAULT], fault_tests: EtcdVersion::DEFAULT, kubernetes: Part::KubernetesPrebuilt };
    pub(crate) const ALL: Self = Self { etcd: &EtcdVersion::ALL, kubernetes: Part::Kubernetes, ..Self::DEFAULT };
}

#[derive(clap::Args, Default)]
pub(crate) struct Options {
    /// Runs every test, with all etcd versions and the pinned Kubernetes.
    #[arg(long)]
    all: bool,
    /// Completes an interrupted `--all` of the same sources. Tests that have failed still count as failed.
    #[arg(long, requires = "all")]
    resume: bool,
    /// Arguments for cargo-nextest, which select from all tiers: `cargo xtask test -- -p e2d-core quorum`.
    #[arg(last = true)]
    select: Vec<String>,
}

/// Runs a tier or the selected tests, and prints the totals as the last line.
pub(crate) fn run(workspace: &Workspace, options: &Options) -> Result<ExitCode> {
    let tally = tier(workspace, options)?;
    tally.print();
    Ok(if tally.failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Runs the default tier or all tests, with doctests; or only the selected tests.
pub(crate) fn tier(workspace: &Workspace, options: &Options) -> Result<Tally> {
    let is_whole_tier = options.select.is_empty();
    let selection = if is_whole_tier && !options.all {
        Selection::default_tier()
    } else {
        platforms::exclude_from(kernel::exclude_from(Selection::parse(&options.select)?))
    };
    let progress = open_progress(workspace, options)?;

    parts::ensure(workspace, &[Part::Protoc])?;
    let mut tally = Tally::default();
    if is_whole_tier {
        build::tests()?;
        tally += count(cargo().args(["test", "--quiet", "--workspace", "--doc"]), |_| {})?;
    } else {
        // `--lib` and `--test` do not build the binaries of other packages.
        build::binaries(&["e2d", "control-plane"])?;
    }

    let versions = if options.all { Versions::ALL } else { Versions::DEFAULT };
    tally += match progress {
        Some(progress) => unfinished(workspace, selection, versions, progress)?,
        None => selected(workspace, selection, versions)?,
    };
    if !options.all {
        let etcd = EtcdVersion::DEFAULT.name();
        out::note(&format!("multi-version tests used etcd {etcd} only; `cargo xtask test --all` runs everything"));
    }
    Ok(tally)
}

/// Opens the record of an `--all` run. Outside a git checkout there is none.
fn open_progress(workspace: &Workspace, options: &Options) -> Result<Option<Progress>> {
    if !options.all {
        return Ok(None);
    }

    match progress::path(workspace, &options.select) {
        path if options.resume => Progress::resume(&path?).map(Some),
        Ok(path) => Progress::start(&path).map(Some),
        Err(error) => {
            out::note(&format!("warning: this run cannot be resumed: {error:#}"));
            Ok(None)
        }
    }
}

/// Runs the selected tests that have no recorded result. The totals include those that have one.
fn unfinished(
    workspace: &Workspace,
    mut selection: Selection,
    versions: Versions,
    mut progress: Progress,
) -> Result<Tally> {
    let mut tally = progress.tally();
    let earlier_failures = progress.failures();
    if tally != Tally::default() {
        out::note(&format!("resuming after {} finished tests", tally.passed + tally.failed));
        selection.restrict_to_any(progress.unfinished());
    }

    tally += run_nextest(workspace, selection, versions, Some(&mut progress))?;
    for test in earlier_failures {
        out::note(&format!("failed before the run was resumed: {test}"));
    }
    Ok(tally)
}

/// Runs the selected tests with cargo-nextest, and reports what was left out.
pub(crate) fn selected(workspace: &Workspace, selection: Selection, versions: Versions) -> Result<Tally> {
    run_nextest(workspace, selection, versions, None)
}

fn run_nextest(
    workspace: &Workspace,
    mut selection: Selection,
    versions: Versions,
    mut progress: Option<&mut Progress>,
) -> Result<Tally> {
    parts::ensure(workspace, &[Part::Protoc, Part::CargoNextest])?;
    let mut list = nextest(workspace, "list");
    list.args(["--message-format", "json"]).args(selection.list_arguments()).stderr(Stdio::inherit());
    let listing = Listing::parse(&program::read(&mut list)?)?;
    let tests = listing.selected();

    let mut command = nextest(workspace, "run");
    let mut left_out = listing.outside_default_tier();
    for (need, filter) in needs::of(&tests) {
        match provide(workspace, need, versions, &mut command, &mut left_out) {
            Ok(()) => {}
            Err(error) if is_ci() => return Err(error),
            Err(error) => {
                left_out.push(format!("{filter}: {error:#}"));
                selection.restrict(&format!("not ({filter})"));
            }
        }
    }

    command.args(selection.run_arguments()).env("E2D_TEST_LONG_SCENARIOS", versions.fault_tests.name());
    if let Some(progress) = &progress {
        // The record needs a line for each test, and a resumed run may have none left.
        command.env("NEXTEST_STATUS_LEVEL", "pass");
        if progress.tally() != Tally::default() {
            command.env("NEXTEST_NO_TESTS", "pass");
        }
    }

    let tally = count(with_environment(workspace, &mut command), |line| {
        if let Some(progress) = &mut progress
            && let Err(error) = progress.observe(line, &tests)
        {
            out::note(&format!("warning: cannot record this result: {error:#}"));
        }
    })?;
    for tests in left_out {
        out::note(&format!("not run: {tests}"));
    }
    Ok(tally)
}

/// Installs one prerequisite, and sets the variables by which the tests find it.
fn provide(
    workspace: &Workspace,
    need: Need,
    versions: Versions,
    tests: &mut Command,
    left_out: &mut Vec<String>,
) -> Result<()> {
    match need {
        Need::Part(part) => drop(parts::ensure(workspace, &[part])?),
        Need::Namespaces => {
            ensure!(rustix::process::geteuid().is_root(), "creating network namespaces requires root");
            parts::ensure(workspace, &[Part::Iproute2, Part::Nftables])?;
        }
        Need::EtcdVersions => {
            parts::ensure(workspace, &[EtcdVersion::DEFAULT.part(), versions.fault_tests.part()])?;
            let mut installed = Vec::new();
            for version in versions.etcd {
                match parts::install(workspace, version.part()) {
                    Ok(_) => installed.push(version.name()),
                    Err(error) if is_ci() => return Err(error),
                    Err(error) => left_out.push(format!("multi-version tests on etcd {}: {error:#}", version.name())),
                }
            }
            tests.env("E2D_TEST_ETCD_VERSIONS", installed.join(","));
        }
        Need::Kubernetes => {
            let installed = parts::install(workspace, versions.kubernetes)?;
            out::note(&format!("testing with Kubernetes {}", installed.version));
            tests.env("E2D_TEST_KUBERNETES", installed.name);
        }
        Need::ReleasePackages => {
            tests.env("E2D_TEST_RELEASE_PACKAGES", workspace.target.join("release/packages"));
        }
        Need::Packages => drop(package::assemble(workspace, &e2d_under_test(workspace).with_file_name(""))?),
    }
    Ok(())
}

fn nextest(workspace: &Workspace, subcommand: &str) -> Command {
    let mut command = parts::nextest(workspace);
    command.args([subcommand, "--workspace"]);
    if is_ci() {
        command.args(["--profile", "ci", "--locked"]);
    }
    command
}

/// Sets the variables that nextest and the test kit read.
fn with_environment<'a>(workspace: &Workspace, command: &'a mut Command) -> &'a mut Command {
    let processors = std::thread::available_parallelism().map_or(1, NonZero::get);
    if std::io::stderr().is_terminal() {
        command.env("CARGO_TERM_COLOR", "always");
    }
    if is_ci() && std::env::var_os(PROPERTY_SEED).is_none() {
        command.env(PROPERTY_SEED, "1");
    }
    command
        // Long tests mostly wait for servers; the extra slot is for CPU-bound ones.
        .env("NEXTEST_TEST_THREADS", (2 * processors + 1).to_string())
        .env("E2D_TEST_PARTS", workspace.parts())
        .env("E2D_TEST_BIN", e2d_under_test(workspace))
}

/// Returns `E2D_TEST_BIN`, or else the debug build. The tests take control-plane from the same directory.
fn e2d_under_test(workspace: &Workspace) -> Utf8PathBuf {
    std::env::var("E2D_TEST_BIN").map_or_else(|_| workspace.target.join("debug/e2d"), |path| workspace.root.join(path))
}

/// Runs a test runner and counts its results. A runner that fails without a failed test counts as one failure.
fn count(runner: &mut Command, observe: impl FnMut(&str)) -> Result<Tally> {
    let (ok, text) = program::run_and_observe(runner, observe)?;
    let tally = Tally::from_output(&text);
    Ok(Tally { failed: tally.failed.max(u64::from(!ok)), ..tally })
}
