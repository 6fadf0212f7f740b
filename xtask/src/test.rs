//! `cargo xtask test`: runs the default tier or selected tests on the working tree, or suites on a frozen build.
//!
//! The default tier is the `default-filter` in `.config/nextest.toml`.

mod host;
mod listing;
mod needs;
mod runner;
mod selection;

use crate::parts::{self, EtcdVersion, Part};
use crate::program::cargo;
use crate::suites::{self, Suite};
use crate::tally::Tally;
use crate::workspace::Workspace;
use crate::{build, out};
use anyhow::Result;
use clap::builder::PossibleValuesParser;
use listing::Listing;
use std::process::ExitCode;

pub(crate) use host::Baseline;
pub(crate) use runner::{FROZEN_BINARIES, Runner};
pub(crate) use selection::Selection;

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
    /// Runs these suites on the release binaries, and records their results in tests/results.
    #[arg(long, value_name = "NAME", value_delimiter = ',', group = "suites", conflicts_with = "select")]
    #[arg(value_parser = PossibleValuesParser::new(Suite::all().map(|suite| suite.name)))]
    suite: Vec<String>,
    /// Runs the suites that must pass on the build of a release.
    #[arg(long, group = "suites", conflicts_with = "select")]
    gate: bool,
    /// Runs every suite but kernel and platforms. With a selection, only uses the suites' versions of etcd and Kubernetes.
    #[arg(long, group = "suites")]
    all: bool,
    /// Skips the suites whose pass counts, and continues an interrupted one. It does not repeat a test that has failed.
    #[arg(long, requires = "suites", conflicts_with = "select")]
    resume: bool,
    /// Arguments for cargo-nextest, which select from all tests: `cargo xtask test -- -p e2d-core quorum`.
    #[arg(last = true)]
    select: Vec<String>,
}

#[derive(clap::Args)]
pub(crate) struct SuiteOptions {
    /// Runs only the tests that have no result on the build yet.
    #[arg(long)]
    resume: bool,
}

impl SuiteOptions {
    pub(crate) fn of(&self, name: &str) -> Options {
        Options { suite: vec![name.into()], resume: self.resume, ..Options::default() }
    }
}

/// Runs the tests, and prints the totals as the last line.
pub(crate) fn run(workspace: &Workspace, options: &Options) -> Result<ExitCode> {
    let tally = if !options.select.is_empty() {
        run_selection(workspace, options)?
    } else if options.all || options.gate || !options.suite.is_empty() {
        run_suites(workspace, options)?
    } else {
        default_tier(workspace)?
    };

    tally.print();
    Ok(if tally.failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn run_suites(workspace: &Workspace, options: &Options) -> Result<Tally> {
    let suites: Vec<&Suite> = if options.all {
        Suite::all().filter(|suite| !suite.is_on_request()).collect()
    } else if options.gate {
        Suite::all().filter(|suite| suite.is_in_gate()).collect()
    } else {
        options.suite.iter().map(|name| Suite::named(name)).collect::<Result<_>>()?
    };

    let tally = suites::run(workspace, &suites, options.resume)?;
    if options.all {
        out::note("not run: `cargo xtask kernel` and `cargo xtask platforms`, which a release also needs");
    }
    Ok(tally)
}

fn run_selection(workspace: &Workspace, options: &Options) -> Result<Tally> {
    let selection = Selection::parse(&options.select)?;

    parts::ensure(workspace, &[Part::Protoc])?;
    // `--lib` and `--test` do not build the binaries of other packages.
    build::binaries(&["e2d", "control-plane"])?;

    if options.all {
        return selected(workspace, selection, Versions::ALL);
    }
    let tally = selected(workspace, selection, Versions::DEFAULT)?;
    note_default_versions();
    Ok(tally)
}

/// Runs the default tier with the doctests, and checks that every test is in a suite.
pub(crate) fn default_tier(workspace: &Workspace) -> Result<Tally> {
    parts::ensure(workspace, &[Part::Protoc])?;
    build::tests(workspace)?;
    let mut tally = runner::count(cargo().args(["test", "--quiet", "--workspace", "--doc"]), |_| {})?;

    let runner = Runner::working_tree(workspace);
    let listing = runner.list(&Selection::default_tier())?;
    tally += run_listed(&runner, Selection::default_tier(), &listing, Versions::DEFAULT)?;

    if let Err(error) = suites::check_coverage(&listing.all()) {
        out::note(&format!("error: {error:#}"));
        tally.failed += 1;
    }
    note_default_versions();
    Ok(tally)
}

fn note_default_versions() {
    let etcd = EtcdVersion::DEFAULT.name();
    out::note(&format!("multi-version tests used etcd {etcd} only; `cargo xtask test --all` uses every version"));
}

/// Runs the selected tests on the working tree, except those of the suites that run only on request.
pub(crate) fn selected(workspace: &Workspace, mut selection: Selection, versions: Versions) -> Result<Tally> {
    for suite in Suite::all().filter(|suite| suite.is_on_request()) {
        selection.restrict(&format!("not ({})", suite.filter()));
    }

    let runner = Runner::working_tree(workspace);
    let listing = runner.list(&selection)?;
    run_listed(&runner, selection, &listing, versions)
}

/// Runs the tests that the listing selects, and reports what was left out.
fn run_listed(runner: &Runner<'_>, selection: Selection, listing: &Listing, versions: Versions) -> Result<Tally> {
    let mut run = runner.prepare(selection, &listing.selected(), versions)?;
    let host = Baseline::read()?;
    let tally = run.execute(|_| {})?;
    let host_changes = host.changes()?;

    for tests in [listing.outside_default_tier(), run.left_out, run.missing_versions].concat() {
        out::note(&format!("not run: {tests}"));
    }
    for change in &host_changes {
        out::note(&format!("error: {change}"));
    }
    Ok(Tally { failed: tally.failed + host_changes.len() as u64, ..tally })
}
