//! Runs named suites on a frozen build, and records their results.

mod frozen;
mod progress;
mod record;
pub(crate) mod report;
mod results;
mod sources;
mod table;

use crate::tally::Tally;
use crate::test::{Baseline, Runner, Selection, Versions};
use crate::workspace::Workspace;
use crate::{out, platforms};
use anyhow::{Result, ensure};
use frozen::Frozen;
use progress::Progress;
use record::{Record, Verdict};
use results::Results;
use sources::{ID_DIGITS, Sources};
use std::time::{Instant, SystemTime};

pub(crate) use table::{KERNEL, PLATFORMS, Suite, check_coverage};

/// Variables that would make a suite test something other than its build, or test less.
const CONFLICTING_VARIABLES: [&str; 8] = [
    "E2D_FUZZ_SEEDS",
    "E2D_TEST_BIN",
    "E2D_TEST_SCENARIO",
    "E2D_TEST_SEED",
    "E2D_TEST_SOAK_MINUTES",
    "NEXTEST_RETRIES",
    "PROPTEST_CASES",
    "UPDATE_GOLDEN",
];

pub(crate) struct Request<'a> {
    pub(crate) suites: Vec<&'static Suite>,
    /// The frozen build to test, instead of the working tree's.
    pub(crate) build: Option<&'a str>,
    /// Whether to keep the results that tests already have on the build.
    pub(crate) resume: bool,
}

pub(crate) fn parse_build_id(text: &str) -> Result<String> {
    let is_id = text.len() == ID_DIGITS && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    ensure!(is_id, "expected {ID_DIGITS} hexadecimal digits; `cargo xtask suites` lists the builds");
    Ok(text.into())
}

/// Runs the suites in order, even after a failure. A suite that has not passed counts as at least one failure.
pub(crate) fn run(workspace: &Workspace, request: &Request<'_>) -> Result<Tally> {
    for variable in CONFLICTING_VARIABLES {
        ensure!(
            std::env::var_os(variable).is_none(),
            "{variable} changes what a suite tests; unset it, or select tests with `cargo xtask test --all -- FILTER`"
        );
    }

    let build = prepare_build(workspace, request)?;
    let results = Results::of(workspace, &build.id);

    let names: Vec<&str> = request.suites.iter().map(|suite| suite.name).collect();
    out::note(&format!("after an interruption, run `{}`", report::resume_command(&names, &build.id)));

    let mut tally = Tally::default();
    for suite in &request.suites {
        out::note(&format!("== suite {} on build {}", suite.name, build.id));
        match run_suite(&build, &results, suite, request.resume) {
            Ok(record) => tally += count(&record),
            Err(error) => {
                out::note(&format!("error: suite {}: {error:#}", suite.name));
                tally.failed += 1;
            }
        }
    }

    out::data(&format!("build {}\n{}", build.id, report::table(&results, request.suites.iter().copied())?));
    Ok(tally)
}

fn count(record: &Record) -> Tally {
    let has_passed = Verdict::of(Some(record)) == Verdict::Passed;
    Tally { passed: record.passed, failed: (record.failures.len() as u64).max(u64::from(!has_passed)) }
}

/// Does everything that reads the working tree.
fn prepare_build(workspace: &Workspace, request: &Request<'_>) -> Result<Frozen> {
    let sources = Sources::of_working_tree(&workspace.root)?;
    let needs_release_packages = request.suites.iter().any(|suite| suite.name == PLATFORMS);

    if let Some(id) = request.build.filter(|id| *id != sources.id) {
        ensure!(!needs_release_packages, "suite {PLATFORMS} packages the working tree, which is not build {id}");
        return Frozen::open(workspace, id);
    }

    // A page that made a suite fail may have been corrected since, which keeps the build's ID.
    if request.build.is_none() && has_failed(&Results::of(workspace, &sources.id), &request.suites)? {
        frozen::discard_if_pages_differ(workspace, &sources)?;
    }
    if !needs_release_packages {
        return Frozen::of(workspace, &sources);
    }

    platforms::package(workspace)?;
    frozen::ensure_unchanged(workspace, &sources)?;
    let build = Frozen::of(workspace, &sources)?;
    platforms::copy_packages(workspace, &build.workspace)?;
    Ok(build)
}

fn has_failed(results: &Results, suites: &[&Suite]) -> Result<bool> {
    let records = suites.iter().map(|suite| results.read(suite)).collect::<Result<Vec<_>>>()?;
    Ok(records.iter().any(|record| Verdict::of(record.as_ref()) == Verdict::Failed))
}

fn run_suite(build: &Frozen, results: &Results, suite: &Suite, resume: bool) -> Result<Record> {
    let mut progress = Progress::open(&results.log(suite))?;
    let mut record = results.read(suite)?.unwrap_or_default();

    // Only the machine that began a run can continue it.
    let has_log = results.has_log_of(suite, &record)?;
    let is_settled = match Verdict::of(Some(&record)) {
        Verdict::Passed => true,
        Verdict::Failed => !has_log,
        Verdict::Incomplete | Verdict::Missing => false,
    };
    if resume && is_settled {
        return Ok(record);
    }
    let resume = resume && has_log;

    let runner = Runner::frozen(&build.workspace);
    let listing = runner.list(&Selection::everything())?;
    let mut tests = listing.all();
    check_coverage(&tests)?;
    tests.retain(|(binary, test)| suite.has(binary, test));

    // Nothing replaces an earlier result until the prerequisites are installed.
    let mut selection = Selection::everything();
    selection.restrict(&suite.filter());
    if resume {
        selection.restrict_to_any(progress.unfinished());
    }
    let mut run = runner.prepare(selection, &tests, Versions::ALL)?;
    run.report_each_test();

    if !resume {
        // Only the log has a failure that occurred while the disk was full, so save it before the log is cleared.
        record.failures.extend(progress.failures());
        record = record.for_rerun(SystemTime::now());
        results.write(suite, &record)?;
        progress.clear()?;
    }
    record.commit = build.commit();
    record.cpu = describe_cpu()?;
    record.tests = tests.len() as u64;
    record.left_out.clone_from(&run.left_out);
    record.missing_versions.extend(run.missing_versions.iter().cloned());
    record.is_finished = false;
    record.baseline = Some(Baseline::read()?.or_earlier(record.baseline.take()));
    record.follow(&progress);
    results.write(suite, &record)?;

    // The record follows each result, so that an interrupted run keeps its failures and its time.
    let (started, earlier_seconds) = (Instant::now(), record.seconds);
    let mut save = |line: &str| -> Result<()> {
        if progress.observe(line, &tests)? {
            record.follow(&progress);
            record.seconds = earlier_seconds + started.elapsed().as_secs();
            results.write(suite, &record)?;
        }
        Ok(())
    };
    let tally = run.execute(|line| {
        if let Err(error) = save(line) {
            out::note(&format!("warning: cannot record this result: {error:#}"));
        }
    })?;

    let host_changes = record.baseline.as_ref().map_or(Ok(Vec::new()), Baseline::changes)?;
    if host_changes.is_empty() {
        record.baseline = None;
    }
    record.failures.extend(host_changes);

    let has_unexplained_failure = tally.failed > 0 && record.failures.is_empty();
    record.is_finished = !progress.is_interrupted() && !has_unexplained_failure;
    results.write(suite, &record)?;
    Ok(record)
}

fn describe_cpu() -> Result<String> {
    let cpuinfo = fs_err::read_to_string("/proc/cpuinfo")?;
    let model = cpuinfo.lines().find_map(|line| line.strip_prefix("model name"));
    // The kernel names no model on arm64.
    let model = model.map_or(std::env::consts::ARCH, |model| model.trim_start_matches(['\t', ' ', ':']));

    Ok(format!("{model}, {} cores", std::thread::available_parallelism()?))
}
