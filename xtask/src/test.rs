//! `cargo xtask test`: lists the selected tests, installs what they need, and runs them.
//!
//! The default tier is the `default-filter` in `.config/nextest.toml`. A test never skips itself: what this machine
//! cannot run (without Go, without root) is excluded here and reported. In CI (`CI=true`) that is an error instead.

mod listing;
mod needs;
mod selection;

use crate::parts::{self, EtcdVersion, Part};
use crate::program::{self, cargo};
use crate::tally::Tally;
use crate::workspace::{Workspace, is_ci};
use crate::{build, out, package};
use anyhow::{Result, ensure};
use camino::Utf8PathBuf;
use listing::Listing;
use needs::Need;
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

/// Runs a tier, or the tests that `arguments` select, and prints the totals as the last line.
pub(crate) fn run(workspace: &Workspace, all: bool, arguments: &[String]) -> Result<ExitCode> {
    let tally = tier(workspace, all, arguments)?;
    tally.print();
    Ok(if tally.failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Runs the default tier or all tests, with doctests; or only what `arguments` select from all tests.
pub(crate) fn tier(workspace: &Workspace, all: bool, arguments: &[String]) -> Result<Tally> {
    let selection = if all || !arguments.is_empty() { Selection::parse(arguments)? } else { Selection::default_tier() };
    parts::ensure(workspace, &[Part::Protoc])?;
    let mut tally = Tally::default();
    if arguments.is_empty() {
        build::tests()?;
        tally += count(cargo().args(["test", "--quiet", "--workspace", "--doc"]))?;
    } else {
        // `--lib` and `--test` do not build the binaries of other packages.
        build::binaries(&["e2d", "control-plane"])?;
    }
    tally += selected(workspace, selection, if all { Versions::ALL } else { Versions::DEFAULT })?;
    if !all {
        let etcd = EtcdVersion::DEFAULT.name();
        out::note(&format!("multi-version tests used etcd {etcd} only; `cargo xtask test --all` runs everything"));
    }
    Ok(tally)
}

/// Runs the selected tests with cargo-nextest, and reports what was left out.
pub(crate) fn selected(workspace: &Workspace, mut selection: Selection, versions: Versions) -> Result<Tally> {
    parts::ensure(workspace, &[Part::Protoc, Part::CargoNextest])?;
    let mut list = nextest(workspace, "list");
    list.args(["--message-format", "json"]).args(selection.list_arguments()).stderr(Stdio::inherit());
    let listing = Listing::parse(&program::read(&mut list)?)?;

    let mut command = nextest(workspace, "run");
    let mut left_out = listing.outside_default_tier();
    for (need, filter) in needs::of(&listing.selected()) {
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
    let tally = count(with_environment(workspace, &mut command))?;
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
fn count(runner: &mut Command) -> Result<Tally> {
    let (ok, text) = program::run_and_capture(runner)?;
    let tally = Tally::from_output(&text);
    Ok(Tally { failed: tally.failed.max(u64::from(!ok)), ..tally })
}
