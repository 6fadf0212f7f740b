//! Records each result of `cargo xtask test --all` as it arrives, so that `--resume` can complete an interrupted run.
//!
//! A record belongs to one state of the source tree and one selection. A resumed run repeats no finished test, so a
//! failure stays a failure.

use crate::program;
use crate::tally::{Tally, without_colour};
use crate::workspace::Workspace;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::Write;
use std::process::Command;

/// A nextest binary ID and a test name.
type Test = (String, String);

pub(super) struct Progress {
    file: fs_err::File,
    /// Whether each finished test passed.
    results: BTreeMap<Test, bool>,
    /// Whether nextest has received a signal. The tests that it then kills have not failed.
    is_interrupted: bool,
}

/// Returns the path of the record for the current sources and these nextest arguments.
pub(super) fn path(workspace: &Workspace, arguments: &[String]) -> Result<Utf8PathBuf> {
    let tree = tree_id(&workspace.root).context("cannot identify the sources under test")?;

    let mut selection = DefaultHasher::new();
    (arguments, std::env::var_os("E2D_TEST_BIN")).hash(&mut selection);
    Ok(workspace.target.join(format!("test-progress/{tree}-{:016x}", selection.finish())))
}

/// Returns the ID of the git tree that committing all changes would create.
fn tree_id(root: &Utf8Path) -> Result<String> {
    let scratch = tempfile::tempdir()?;
    let index = scratch.path().join("index");
    let git = |arguments: &[&str]| {
        program::read(Command::new("git").current_dir(root).env("GIT_INDEX_FILE", &index).args(arguments))
    };

    git(&["add", "--all"])?;
    Ok(git(&["write-tree"])?.trim().to_owned())
}

impl Progress {
    /// Starts an empty record.
    pub(super) fn start(path: &Utf8Path) -> Result<Self> {
        fs_err::create_dir_all(path.with_file_name(""))?;
        Ok(Self { file: fs_err::File::create(path)?, results: BTreeMap::new(), is_interrupted: false })
    }

    /// Continues an existing record.
    pub(super) fn resume(path: &Utf8Path) -> Result<Self> {
        ensure!(path.exists(), "no run is recorded for these sources and arguments; start one without --resume");
        let mut text = fs_err::read_to_string(path)?;
        let file = fs_err::OpenOptions::new().append(true).open(path)?;

        // A crash can leave half a line.
        text.truncate(text.rfind('\n').map_or(0, |end| end + 1));
        file.set_len(text.len() as u64)?;

        Ok(Self { file, results: text.lines().filter_map(parse_result).collect(), is_interrupted: false })
    }

    /// Records a line of nextest's output, if it is the result of one of the `selected` tests.
    pub(super) fn observe(&mut self, line: &str, selected: &[(&str, &str)]) -> Result<()> {
        let line = without_colour(line);
        let line = line.trim();
        self.is_interrupted |= line.starts_with("Cancelling due to") && !line.contains("failure");

        let Some((test, passed)) = parse_result(line) else { return Ok(()) };
        let is_new = selected.contains(&(&test.0, &test.1)) && !self.results.contains_key(&test);
        let was_killed = self.is_interrupted && !passed;
        if is_new && !was_killed {
            self.file.write_all(format!("{line}\n").as_bytes())?;
            self.results.insert(test, passed);
        }
        Ok(())
    }

    pub(super) fn tally(&self) -> Tally {
        let failed = self.failures().len() as u64;
        Tally { passed: self.results.len() as u64 - failed, failed }
    }

    pub(super) fn failures(&self) -> Vec<String> {
        let failed = self.results.iter().filter(|(_, passed)| !**passed);
        failed.map(|((binary, name), _)| format!("{binary} {name}")).collect()
    }

    /// Returns nextest filters whose union is the unfinished tests. A single one would exceed Linux's limit on the
    /// length of an argument.
    pub(super) fn unfinished(&self) -> Vec<String> {
        let mut finished: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (binary, name) in self.results.keys() {
            finished.entry(binary).or_default().push(name);
        }

        let mut filters = Vec::new();
        let mut other_binaries = vec!["all()".to_owned()];
        for (binary, names) in finished {
            filters.push(format!("binary_id(={binary}) - test(/^({})$/)", names.join("|")));
            other_binaries.push(format!("binary_id(={binary})"));
        }
        filters.push(other_binaries.join(" - "));
        filters
    }
}

/// Parses a line such as `PASS [   0.010s] ( 1/20) e2d-core quorum::tests::majority`.
fn parse_result(line: &str) -> Option<(Test, bool)> {
    let (status, rest) = line.split_once(" [")?;
    let passed = match status {
        "PASS" | "LEAK" => true,
        "TIMEOUT" => false,
        _ if status.contains("FAIL") || status.starts_with("SIG") || status.starts_with("ABORT") => false,
        _ => return None,
    };

    let mut words = rest.split_whitespace().rev();
    let name = words.next()?;
    let binary = words.next()?;
    Some(((binary.to_owned(), name.to_owned()), passed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_resumed_run_keeps_failures_and_repeats_only_unfinished_tests() {
        let directory = tempfile::tempdir().unwrap();
        let path = Utf8Path::from_path(directory.path()).unwrap().join("records/one");
        assert!(Progress::resume(&path).is_err());

        let selected = [("a", "m::good"), ("a", "bad"), ("b::c", "hangs"), ("b::c", "killed")];
        let output = "\
            \u{1b}[32;1m        PASS\u{1b}[0m [   0.010s] (1/4) a m::good
                FAIL [   0.020s] (2/4) a bad
                FAIL [   0.020s] printed by a test
                SLOW [> 60.000s] (───) b::c killed
             TIMEOUT [ 180.000s] (3/4) b::c hangs
          Cancelling due to signal: 1 test still running
             SIGTERM [ 181.000s] (4/4) b::c killed
                FAIL [   0.020s] (2/4) a bad";
        let mut first = Progress::start(&path).unwrap();
        output.lines().try_for_each(|line| first.observe(line, &selected)).unwrap();
        first.file.write_all(b"PASS [ 1.0s] b::c kil").unwrap();

        let mut second = Progress::resume(&path).unwrap();
        assert_eq!(second.failures(), ["a bad", "b::c hangs"]);
        assert_eq!(
            second.unfinished(),
            [
                "binary_id(=a) - test(/^(bad|m::good)$/)",
                "binary_id(=b::c) - test(/^(hangs)$/)",
                "all() - binary_id(=a) - binary_id(=b::c)"
            ]
        );

        second.observe("PASS [ 1.0s] (1/1) b::c killed", &selected).unwrap();
        assert_eq!(Progress::resume(&path).unwrap().tally(), Tally { passed: 2, failed: 2 });
        assert_eq!(Progress::start(&path).unwrap().tally(), Tally::default());
    }

    #[test]
    fn an_uncommitted_change_gives_another_record() {
        let directory = tempfile::tempdir().unwrap();
        let root = Utf8Path::from_path(directory.path()).unwrap();
        program::read(Command::new("git").arg("init").arg(root)).unwrap();

        let before = tree_id(root).unwrap();
        assert_eq!(tree_id(root).unwrap(), before);
        fs_err::write(root.join("new.rs"), "").unwrap();
        assert_ne!(tree_id(root).unwrap(), before);
    }
}
