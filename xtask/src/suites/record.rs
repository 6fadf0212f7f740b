//! The latest pass or failure of a suite, which the repository holds as `tests/results/SUITE.json`.

use super::progress::{Progress, logged_failures};
use super::sources::Sources;
use super::table::Suite;
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;

pub(super) const RESULTS: &str = "tests/results";

#[derive(Deserialize, Serialize)]
pub(super) struct Record {
    pub(super) commit: String,
    /// The hashes of all sources, and of those that the suite covers.
    pub(super) build: String,
    area: String,
    /// The CPU model and the number of cores, on which the times depend.
    cpu: String,
    pub(super) tests: u64,
    pub(super) passed: u64,
    /// Each failed test, and anything else that failed the run.
    pub(super) failures: BTreeSet<String>,
    /// The failures of earlier runs with the same area. A flaky test stays visible after a rerun has passed.
    pub(super) earlier_failures: BTreeSet<String>,
    /// How long the tests ran, without building and installing.
    pub(super) seconds: u64,
    /// The seconds of each test, and of each step as `TEST: STEP`.
    times: BTreeMap<String, f64>,
}

impl Record {
    pub(super) fn begin(suite: &Suite, sources: &Sources, tests: usize, earlier: Option<Self>) -> Result<Self> {
        let area = sources.area(suite)?;
        let same_area = earlier.filter(|earlier| earlier.area == area);

        Ok(Self {
            commit: sources.commit.clone(),
            build: sources.build.clone(),
            area,
            cpu: describe_cpu()?,
            tests: tests as u64,
            passed: 0,
            failures: BTreeSet::new(),
            earlier_failures: same_area.map_or_default(|run| &run.failures | &run.earlier_failures),
            seconds: 0,
            times: BTreeMap::new(),
        })
    }

    pub(super) fn follow(&mut self, progress: &Progress) {
        self.passed = progress.passed();
        self.failures.extend(progress.failures());
        self.earlier_failures = &self.earlier_failures - &self.failures;
        self.seconds = progress.elapsed();
        self.times = progress.times();
    }

    /// Includes the failures in this machine's log, which a full disk or `git stash` can keep out of the repository.
    pub(super) fn read(sources: &Sources, suite: &Suite) -> Result<Option<Self>> {
        let path = path(&sources.root, suite);
        let damaged = || format!("{path} is damaged; after a merge, keep the side that has failures, or else either");
        let recorded: Option<Self> =
            if path.exists() { serde_json::from_slice(&fs_err::read(&path)?).with_context(damaged)? } else { None };

        let logged = logged_failures(&sources.log(suite), &sources.build);
        let has_all = |record: &Self| logged.iter().all(|failure| record.failures.contains(failure));
        if logged.is_empty() || recorded.as_ref().is_some_and(has_all) {
            return Ok(recorded);
        }

        let unrecorded = Self::begin(suite, sources, logged.len(), recorded)?;
        Ok(Some(Self { failures: logged.into_iter().collect(), ..unrecorded }))
    }

    pub(super) fn write(&self, repository: &Utf8Path, suite: &Suite) -> Result<()> {
        let directory = repository.join(RESULTS);
        fs_err::create_dir_all(&directory)?;

        let temporary = tempfile::Builder::new().permissions(Permissions::from_mode(0o644)).tempfile_in(directory)?;
        fs_err::write(&temporary, serde_json::to_string_pretty(self)? + "\n")?;
        Ok(temporary.persist(path(repository, suite)).map(drop)?)
    }

    pub(super) fn has_passed(&self) -> bool {
        self.failures.is_empty() && self.passed == self.tests
    }
}

fn path(repository: &Utf8Path, suite: &Suite) -> Utf8PathBuf {
    repository.join(RESULTS).join(suite.name).with_extension("json")
}

fn describe_cpu() -> Result<String> {
    let cpuinfo = fs_err::read_to_string("/proc/cpuinfo")?;
    let model = cpuinfo.lines().find_map(|line| line.strip_prefix("model name"));
    // The kernel names no model on arm64.
    let model = model.map_or(std::env::consts::ARCH, |model| model.trim_start_matches(['\t', ' ', ':']));

    Ok(format!("{model}, {} cores", std::thread::available_parallelism()?))
}

/// What a suite's record says about the present sources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Passed,
    /// It passed on another build, and its area has not changed since.
    Carried,
    /// It failed on any build, and has not passed since.
    Failed,
    /// It passed, but its area has changed since.
    Stale,
    Missing,
}

impl Verdict {
    pub(super) fn of(record: Option<&Record>, suite: &Suite, sources: &Sources) -> Result<Self> {
        Ok(match record {
            None => Self::Missing,
            Some(record) if !record.has_passed() => Self::Failed,
            Some(record) if record.area != sources.area(suite)? => Self::Stale,
            Some(record) if record.build != sources.build => Self::Carried,
            Some(_) => Self::Passed,
        })
    }

    /// Whether a release accepts it.
    pub(super) fn counts(self) -> bool {
        matches!(self, Self::Passed | Self::Carried)
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Carried => "carried",
            Self::Failed => "failed",
            Self::Stale => "stale",
            Self::Missing => "not run",
        }
    }
}
