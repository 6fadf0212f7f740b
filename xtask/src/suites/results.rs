//! Stores the suites' records, as `ID/SUITE.json`.
//!
//! A run writes to the cache directory. `cargo xtask suites --record` copies from there into the repository, so that
//! several machines can share the suites of one build.

use super::record::{Record, Verdict};
use super::table::Suite;
use crate::workspace::Workspace;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::ErrorKind;

/// The recorded results of one build, in the repository.
pub(super) const RECORDED_RESULTS: &str = "tests/results";
/// The results of this machine, in the cache directory.
const LOCAL_RESULTS: &str = "results";

/// A file in the repository. It repeats its path, because a merge can move it to another build's directory.
#[derive(Deserialize, Serialize)]
struct Recorded {
    build: String,
    suite: String,
    result: Record,
}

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

    /// Returns the later of this machine's record and the repository's, with the failures of both.
    pub(super) fn read(&self, suite: &Suite) -> Result<Option<Record>> {
        Ok(match (self.read_local(suite)?, self.read_recorded(suite)?) {
            (Some(local), Some(recorded)) if recorded.started_at > local.started_at => {
                let recorded = recorded.with_failures_of(&local);
                Some(Record { baseline: local.baseline, ..recorded })
            }
            (Some(local), Some(recorded)) => Some(local.with_failures_of(&recorded)),
            (local, recorded) => local.or(recorded),
        })
    }

    /// Whether this machine's log belongs to the run of `record`.
    pub(super) fn has_log_of(&self, suite: &Suite, record: &Record) -> Result<bool> {
        Ok(self.read_local(suite)?.is_some_and(|local| local.started_at == record.started_at))
    }

    fn read_local(&self, suite: &Suite) -> Result<Option<Record>> {
        read_json(&record_path(&self.local, suite))
    }

    fn read_recorded(&self, suite: &Suite) -> Result<Option<Record>> {
        let path = record_path(&self.recorded, suite);
        let Some(Recorded { build, suite: name, result }) = read_json(&path)? else { return Ok(None) };

        let is_in_place = build == self.id && name == suite.name;
        ensure!(is_in_place, "{path} is the result of suite {name} on build {build}; delete it");
        Ok(Some(result))
    }

    pub(super) fn write(&self, suite: &Suite, record: &Record) -> Result<()> {
        write_json(&record_path(&self.local, suite), record)
    }

    /// Copies each pass and failure into the repository. Deletes the other builds there, and returns their IDs.
    pub(super) fn record(&self) -> Result<Vec<String>> {
        let mut has_result = false;
        for suite in Suite::all() {
            let Some(latest) = self.read(suite)? else { continue };
            let Some(result) = result_to_record(latest, self.read_recorded(suite)?) else { continue };

            let recorded = Recorded { build: self.id.clone(), suite: suite.name.into(), result };
            write_json(&record_path(&self.recorded, suite), &recorded)?;
            has_result = true;
        }
        ensure!(
            has_result,
            "no suite has passed or failed on build {}; pass --build for another that `cargo xtask suites` lists",
            self.id
        );

        let builds = self.recorded.with_file_name("");
        let mut others = build_ids(&builds)?;
        others.retain(|id| *id != self.id);
        for id in &others {
            fs_err::remove_dir_all(builds.join(id))?;
        }
        Ok(others)
    }
}

/// Returns what the repository should hold. An incomplete run adds only the failures that it knows of.
fn result_to_record(latest: Record, recorded: Option<Record>) -> Option<Record> {
    // The baseline lists this host's sysctls.
    let latest = Record { baseline: None, ..latest };
    if Verdict::of(Some(&latest)) != Verdict::Incomplete {
        return Some(latest);
    }

    match recorded {
        Some(recorded) => Some(recorded.with_failures_of(&latest)),
        None => Some(latest).filter(|latest| !latest.earlier_failures.is_empty()),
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

fn read_json<T: DeserializeOwned>(path: &Utf8Path) -> Result<Option<T>> {
    match fs_err::read(path) {
        Ok(json) => serde_json::from_slice(&json).with_context(|| format!("{path} is damaged; delete it")),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn write_json(path: &Utf8Path, value: &impl Serialize) -> Result<()> {
    let temporary = path.with_extension("new");

    fs_err::create_dir_all(path.with_file_name(""))?;
    fs_err::write(&temporary, serde_json::to_string_pretty(value)? + "\n")?;
    Ok(fs_err::rename(temporary, path)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test::Baseline;
    use std::time::SystemTime;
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

    fn later(record: Record) -> Record {
        Record { started_at: record.started_at + 1, ..record }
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

        second.write(suite("unit"), &later(failing())).unwrap();

        assert_eq!(verdict(&second, "unit"), Verdict::Failed);
    }

    #[test]
    fn an_earlier_local_pass_does_not_replace_a_recorded_failure() {
        let scratch = tempfile::tempdir().unwrap();
        let (first, second) = (on_machine(&scratch, "first", "aaaa"), on_machine(&scratch, "second", "aaaa"));
        first.write(suite("unit"), &Record::passing()).unwrap();
        second.write(suite("unit"), &later(failing())).unwrap();

        second.record().unwrap();
        first.record().unwrap();

        assert_eq!(verdict(&first, "unit"), Verdict::Failed);
        assert_eq!(verdict(&on_machine(&scratch, "third", "aaaa"), "unit"), Verdict::Failed);
        assert!(!first.has_log_of(suite("unit"), &later(failing())).unwrap(), "the log is of the earlier run");
    }

    #[test]
    fn an_interrupted_rerun_adds_its_failures_to_a_recorded_pass() {
        let scratch = tempfile::tempdir().unwrap();
        let first = on_machine(&scratch, "first", "aaaa");
        first.write(suite("unit"), &Record::passing()).unwrap();
        first.record().unwrap();

        first.write(suite("unit"), &failing().for_rerun(SystemTime::now())).unwrap();
        first.record().unwrap();

        let record = on_machine(&scratch, "second", "aaaa").read(suite("unit")).unwrap().unwrap();
        assert_eq!(Verdict::of(Some(&record)), Verdict::Passed);
        assert_eq!(record.earlier_failures, ["a".into()].into());
    }

    #[test]
    fn a_result_that_was_moved_to_another_build_is_refused() {
        let scratch = tempfile::tempdir().unwrap();
        let (old, new) = (on_machine(&scratch, "first", "aaaa"), on_machine(&scratch, "first", "bbbb"));
        old.write(suite("unit"), &Record::passing()).unwrap();
        old.record().unwrap();

        fs_err::rename(&old.recorded, &new.recorded).unwrap();

        let error = new.read(suite("unit")).unwrap_err().to_string();
        assert!(error.ends_with("bbbb/unit.json is the result of suite unit on build aaaa; delete it"), "{error}");
    }

    #[test]
    fn a_recorded_failure_stays_visible_after_a_pass_on_another_machine() {
        let scratch = tempfile::tempdir().unwrap();
        let (first, second) = (on_machine(&scratch, "first", "aaaa"), on_machine(&scratch, "second", "aaaa"));
        second.write(suite("unit"), &later(Record::passing())).unwrap();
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
        assert_eq!(new.record().unwrap(), ["aaaa"]);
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
