//! Runs named suites on a frozen build with the release binaries, and records their results.

mod areas;
mod frozen;
mod progress;
mod record;
pub(crate) mod report;
mod sources;
mod table;
#[cfg(test)]
mod tests;

use crate::tally::Tally;
use crate::test::{Baseline, Runner, Selection, Versions};
use crate::workspace::Workspace;
use crate::{out, platforms, program};
use anyhow::{Result, ensure};
use frozen::Frozen;
use progress::Progress;
use record::{Record, Verdict};
use sources::Sources;
use std::process::Command;

pub(crate) use table::{KERNEL, PLATFORMS, Suite, check_coverage};

/// Parts of the names of variables that would make a suite test something other than what ships, or test less.
const CONFLICTING_VARIABLES: [&str; 10] = [
    "CARGO_PROFILE_RELEASE_",
    "E2D_FUZZ_SEEDS",
    "E2D_TEST_BIN",
    "E2D_TEST_SCENARIO",
    "E2D_TEST_SEED",
    "E2D_TEST_SOAK_MINUTES",
    "NEXTEST_RETRIES",
    "PROPTEST_CASES",
    "RUSTFLAGS",
    "UPDATE_GOLDEN",
];

/// Runs the suites in order, even after a failure. A suite that has not passed counts as at least one failure.
///
/// With `resume`, it skips the suites whose pass counts, and continues the others where they were interrupted.
pub(crate) fn run(workspace: &Workspace, suites: &[&'static Suite], resume: bool) -> Result<Tally> {
    refuse_other_settings(workspace)?;
    let sources = Sources::of_working_tree(workspace)?;

    let mut to_run = Vec::new();
    for suite in suites {
        let counts = Verdict::of(Record::read(&sources, suite)?.as_ref(), suite, &sources)?.counts();
        to_run.extend((!resume || !counts).then_some(*suite));
    }
    let unfinished = run_all(workspace, &sources, &to_run, resume)?;

    let mut tally = Tally::default();
    for suite in suites {
        let record = Record::read(&sources, suite)?;
        let has_passed = Verdict::of(record.as_ref(), suite, &sources)?.counts() && !unfinished.contains(&suite.name);
        tally.passed += record.as_ref().filter(|_| has_passed).map_or(0, |record| record.passed);
        tally.failed += u64::from(!has_passed);
    }

    out::data(&report::table(&sources, suites.iter().copied())?);
    Ok(tally)
}

fn refuse_other_settings(workspace: &Workspace) -> Result<()> {
    for (name, _) in std::env::vars_os() {
        let name = name.to_string_lossy();
        ensure!(
            !CONFLICTING_VARIABLES.iter().any(|part| name.contains(part)),
            "{name} changes what a suite tests; unset it, or select tests with `cargo xtask test --all -- FILTER`"
        );
    }

    let compiler = program::read(workspace.enter(Command::new("rustc")).arg("--version"))?;
    let version = compiler.split(' ').nth(1).unwrap_or_default();
    let is_pinned =
        fs_err::read_to_string(workspace.root.join("rust-toolchain.toml"))?.contains(&format!("\"{version}\""));
    ensure!(is_pinned, "Rust {version} is not the version in rust-toolchain.toml, with which releases are built");
    Ok(())
}

/// Returns the names of the suites that could not be finished.
fn run_all(workspace: &Workspace, sources: &Sources, suites: &[&Suite], resume: bool) -> Result<Vec<&'static str>> {
    if suites.is_empty() {
        return Ok(Vec::new());
    }

    let build = Frozen::of(workspace, sources)?;
    if suites.iter().any(|suite| suite.name == PLATFORMS) {
        platforms::package(&sources.check_out(workspace)?, &build.workspace)?;
    }
    out::note("after an interruption, repeat the command with --resume");

    let mut unfinished = Vec::new();
    for suite in suites {
        out::note(&format!("== suite {} on build {}", suite.name, sources.build));
        if let Err(error) = run_suite(&build, sources, suite, resume) {
            out::note(&format!("error: suite {}: {error:#}", suite.name));
            unfinished.push(suite.name);
        }
    }
    Ok(unfinished)
}

/// Records a failure as soon as it occurs, and a pass once every test has passed.
fn run_suite(build: &Frozen, sources: &Sources, suite: &Suite, resume: bool) -> Result<()> {
    let mut progress = Progress::open(&sources.log(suite), &sources.build)?;
    let resume = resume && !progress.is_empty();
    let earlier = Record::read(sources, suite)?;

    let runner = Runner::frozen(&build.workspace);
    let listing = runner.list(&Selection::everything())?;
    let mut tests = listing.all();
    check_coverage(&tests)?;
    tests.retain(|(binary, test)| suite.has(binary, test));

    let mut selection = Selection::everything();
    selection.restrict(&suite.filter());
    if resume {
        selection.restrict_to_any(progress.unfinished());
    }
    let mut run = runner.prepare(selection, &tests, Versions::ALL)?;
    ensure!(run.missing_versions.is_empty(), "cannot run the {}", run.missing_versions.join("; "));
    run.report_each_test(&progress.steps_file);

    if !resume {
        // The log may have the only copy of a failure.
        earlier.iter().try_for_each(|earlier| earlier.write(&sources.root, suite))?;
        progress.clear()?;
    }
    let mut record = Record::begin(suite, sources, tests.len(), earlier)?;

    let host_file = sources.log(suite).with_extension("sysctls");
    let host = Baseline::save_in(&host_file)?;
    let mut observe = |line: &str| -> Result<()> {
        let has_failed = progress.observe(line, &tests)?;
        if has_failed {
            record.follow(&progress);
            record.write(&sources.root, suite)?;
        }
        Ok(())
    };
    let tally = run.execute(|line| {
        if let Err(error) = observe(line) {
            out::note(&format!("warning: cannot record this result: {error:#}"));
        }
    })?;

    record.follow(&progress);
    record.failures.extend(host.settle(&host_file)?);
    if record.failures.is_empty() {
        ensure!(run.left_out.is_empty(), "not run: {}", run.left_out.join("; "));
        ensure!(record.passed == record.tests, "only {} of {} tests have run", record.passed, record.tests);
        ensure!(tally.failed == 0, "nextest failed, although every test passed");
    }
    record.write(&sources.root, suite)?;

    // A finished log would let `--resume` replace a later failure without running a test.
    if record.has_passed() { progress.clear() } else { Ok(()) }
}
