//! Stores the suites' records, as `ID/SUITE.json`.
//!
//! A run writes to the cache directory. `cargo xtask suites --record` copies from there into the repository, so that
//! several machines can share the suites of one build.

use super::record::{Record, Verdict};
use super::table::Suite;
use crate::workspace::Workspace;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use std::io::ErrorKind;

/// The recorded results of one build, in the repository.
pub(super) const RECORDED_RESULTS: &str = "tests/results";
/// The results of this machine, in the cache directory.
const LOCAL_RESULTS: &str = "results";

/// The records of one build.
pub(super) struct Results {
    pub(super) id: String,
    local: Utf8PathBuf,
    recorded: Utf8PathBuf,
}

impl Results {
    pub(super) fn of(workspace: &Workspace, id: &str) -> Self {
        Self::at(&workspace.cache, &workspace.root, id)
    }

    pub(super) fn at(cache: &Utf8Path, repository: &Utf8Path, id: &str) -> Self {
        Self {
            id: id.into(),
            local: cache.join(LOCAL_RESULTS).join(id),
            recorded: repository.join(RECORDED_RESULTS).join(id),
        }
    }

    /// Returns the builds that this machine has tested, the most recent first, and then the recorded one.
    pub(super) fn all(workspace: &Workspace) -> Result<Vec<Self>> {
        let mut ids = build_ids(&workspace.cache.join(LOCAL_RESULTS))?;
        for id in build_ids(&workspace.root.join(RECORDED_RESULTS))? {
            if !ids.contains(&id) {
                ids.push(id);
            }
        }
        Ok(ids.iter().map(|id| Self::of(workspace, id)).collect())
    }

    /// Returns the path of the suite's log, which has each test's result and duration.
    pub(super) fn log(&self, suite: &Suite) -> Utf8PathBuf {
        self.local.join(suite.name).with_extension("log")
    }

    /// Returns this machine's record, or else the repository's.
    pub(super) fn read(&self, suite: &Suite) -> Result<Option<Record>> {
        let recorded = read_record(&self.recorded, suite)?;
        let Some(mut local) = read_record(&self.local, suite)? else { return Ok(recorded) };

        if let Some(recorded) = &recorded {
            local.remember_failures_of(recorded);
        }
        Ok(Some(local))
    }

    pub(super) fn write(&self, suite: &Suite, record: &Record) -> Result<()> {
        write_record(&self.local, suite, record)
    }

    /// Copies each pass and failure into the repository, where they replace the results of any other build.
    pub(super) fn record(&self) -> Result<()> {
        let mut has_result = false;
        for suite in Suite::all() {
            let Some(record) = self.read(suite)? else { continue };
            let has_ever_failed = !record.failures.is_empty() || !record.earlier_failures.is_empty();
            if has_ever_failed || Verdict::of(Some(&record)) == Verdict::Passed {
                // The baseline lists this host's sysctls.
                write_record(&self.recorded, suite, &Record { baseline: None, ..record })?;
                has_result = true;
            }
        }
        ensure!(has_result, "no suite has passed or failed on build {}; run `cargo xtask test --all` first", self.id);

        let builds = self.recorded.with_file_name("");
        for id in build_ids(&builds)?.iter().filter(|id| **id != self.id) {
            fs_err::remove_dir_all(builds.join(id))?;
        }
        Ok(())
    }
}

/// Returns the names of the subdirectories, the most recently changed first.
fn build_ids(directory: &Utf8Path) -> Result<Vec<String>> {
    if !directory.exists() {
        return Ok(Vec::new());
    }

    let mut builds = Vec::new();
    for entry in directory.read_dir_utf8()? {
        let entry = entry?;
        let metadata = entry.metadata()?;
        if metadata.is_dir() {
            builds.push((metadata.modified()?, entry.file_name().to_owned()));
        }
    }

    builds.sort();
    Ok(builds.into_iter().rev().map(|(_, id)| id).collect())
}

fn record_path(directory: &Utf8Path, suite: &Suite) -> Utf8PathBuf {
    directory.join(suite.name).with_extension("json")
}

fn read_record(directory: &Utf8Path, suite: &Suite) -> Result<Option<Record>> {
    let path = record_path(directory, suite);
    match fs_err::read(&path) {
        Ok(json) => serde_json::from_slice(&json).with_context(|| format!("{path} is damaged; delete it")),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn write_record(directory: &Utf8Path, suite: &Suite, record: &Record) -> Result<()> {
    let path = record_path(directory, suite);
    let temporary = path.with_extension("new");

    fs_err::create_dir_all(directory)?;
    fs_err::write(&temporary, serde_json::to_string_pretty(record)? + "\n")?;
    Ok(fs_err::rename(temporary, path)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test::Baseline;
    use tempfile::TempDir;

    /// Returns the results of a build as one machine sees them. All machines share the repository.
    fn on_machine(scratch: &TempDir, machine: &str, id: &str) -> Results {
        let scratch = Utf8Path::from_path(scratch.path()).unwrap();
        Results::at(&scratch.join(machine), &scratch.join("repository"), id)
    }

    fn suite(name: &str) -> &'static Suite {
        Suite::named(name).unwrap()
    }

    fn verdict(results: &Results, name: &str) -> Verdict {
        Verdict::of(results.read(suite(name)).unwrap().as_ref())
    }

    fn failing() -> Record {
        Record { passed: 1, failures: ["a".into()].into(), ..Record::passing() }
    }

    #[test]
    fn another_machine_sees_recorded_passes_and_failures_but_no_interrupted_run() {
        let scratch = tempfile::tempdir().unwrap();
        let first = on_machine(&scratch, "first", "aaaa");
        first.write(suite("unit"), &Record::passing()).unwrap();
        first.write(suite("agent"), &failing()).unwrap();
        first.write(suite("undo"), &Record { is_finished: false, ..Record::passing() }).unwrap();

        first.record().unwrap();

        let second = on_machine(&scratch, "second", "aaaa");
        assert_eq!(verdict(&second, "unit"), Verdict::Passed);
        assert_eq!(verdict(&second, "agent"), Verdict::Failed);
        assert_eq!(verdict(&second, "undo"), Verdict::Missing);
        assert_eq!(verdict(&on_machine(&scratch, "second", "bbbb"), "unit"), Verdict::Missing);
    }

    #[test]
    fn a_recorded_pass_does_not_hide_a_local_failure() {
        let scratch = tempfile::tempdir().unwrap();
        let (first, second) = (on_machine(&scratch, "first", "aaaa"), on_machine(&scratch, "second", "aaaa"));
        first.write(suite("unit"), &Record::passing()).unwrap();
        first.record().unwrap();

        second.write(suite("unit"), &failing()).unwrap();

        assert_eq!(verdict(&second, "unit"), Verdict::Failed);
    }

    #[test]
    fn a_recorded_failure_stays_visible_after_a_pass_on_another_machine() {
        let scratch = tempfile::tempdir().unwrap();
        let (first, second) = (on_machine(&scratch, "first", "aaaa"), on_machine(&scratch, "second", "aaaa"));
        second.write(suite("unit"), &Record::passing()).unwrap();
        first.write(suite("unit"), &failing()).unwrap();

        first.record().unwrap();
        second.record().unwrap();

        let record = on_machine(&scratch, "third", "aaaa").read(suite("unit")).unwrap().unwrap();
        assert_eq!(Verdict::of(Some(&record)), Verdict::Passed);
        assert_eq!(record.earlier_failures, ["a".into()].into());
    }

    #[test]
    fn only_a_build_with_a_result_replaces_the_recorded_build() {
        let scratch = tempfile::tempdir().unwrap();
        let (old, new) = (on_machine(&scratch, "first", "aaaa"), on_machine(&scratch, "first", "bbbb"));
        let old_elsewhere = on_machine(&scratch, "second", "aaaa");
        old.write(suite("unit"), &Record::passing()).unwrap();
        old.record().unwrap();

        new.record().unwrap_err();
        assert_eq!(verdict(&old_elsewhere, "unit"), Verdict::Passed);

        new.write(suite("agent"), &Record::passing()).unwrap();
        new.record().unwrap();
        assert_eq!(verdict(&old_elsewhere, "unit"), Verdict::Missing);
    }

    #[test]
    fn the_sysctls_of_the_host_are_not_recorded() {
        let scratch = tempfile::tempdir().unwrap();
        let first = on_machine(&scratch, "first", "aaaa");
        first.write(suite("unit"), &Record { baseline: Some(Baseline::read().unwrap()), ..failing() }).unwrap();

        first.record().unwrap();

        let record = on_machine(&scratch, "second", "aaaa").read(suite("unit")).unwrap().unwrap();
        assert!(record.baseline.is_none());
    }
}
