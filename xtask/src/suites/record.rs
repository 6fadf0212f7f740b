//! The latest pass or failure of a suite, which the repository holds as `tests/results/SUITE.json`.

use super::progress::Progress;
use super::sources::Sources;
use super::table::Suite;
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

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
    /// The failures of earlier runs on the same build. A flaky test stays visible after a rerun has passed.
    pub(super) earlier_failures: BTreeSet<String>,
    /// How long the tests ran, without building and installing.
    pub(super) seconds: u64,
    /// The seconds of each test, and of each step as `TEST: STEP`.
    times: BTreeMap<String, f64>,
}

impl Record {
    pub(super) fn begin(suite: &Suite, sources: &Sources, tests: usize, earlier: Option<Self>) -> Result<Self> {
        let same_build = earlier.filter(|earlier| earlier.build == sources.build);

        Ok(Self {
            commit: sources.commit.clone(),
            build: sources.build.clone(),
            area: sources.area(suite)?,
            cpu: describe_cpu()?,
            tests: tests as u64,
            passed: 0,
            failures: BTreeSet::new(),
            earlier_failures: same_build.map(|run| &run.failures | &run.earlier_failures).unwrap_or_default(),
            seconds: 0,
            times: BTreeMap::new(),
        })
    }

    pub(super) fn follow(&mut self, progress: &Progress) {
        self.passed = progress.passed();
        self.failures.extend(progress.failures());
        self.seconds = progress.elapsed();
        self.times = progress.times();
    }

    pub(super) fn read(repository: &Utf8Path, suite: &Suite) -> Result<Option<Self>> {
        let path = path(repository, suite);
        if !path.exists() {
            return Ok(None);
        }

        let json = fs_err::read(&path)?;
        serde_json::from_slice(&json).with_context(|| format!("{path} is damaged; delete it, and run the suite again"))
    }

    pub(super) fn write(&self, repository: &Utf8Path, suite: &Suite) -> Result<()> {
        let path = path(repository, suite);
        let temporary = path.with_extension("new");

        fs_err::create_dir_all(repository.join(RESULTS))?;
        fs_err::write(&temporary, serde_json::to_string_pretty(self)? + "\n")?;
        Ok(fs_err::rename(temporary, path)?)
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
            Some(record) if !record.failures.is_empty() => Self::Failed,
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
