//! Logs the result of each test of a suite as it arrives, so that `--resume` can complete an interrupted run.
//!
//! A resumed run repeats no finished test, so a failure stays a failure. A suite has one log, of its latest run.

use crate::tally::without_colour;
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;
use std::time::Instant;

/// nextest right-aligns a status in this many columns. A test's own output is indented otherwise.
const STATUS_WIDTH: usize = 12;

/// A nextest binary ID and a test name.
type Test = (String, String);

struct Outcome {
    has_passed: bool,
    seconds: f64,
}

pub(super) struct Progress {
    /// The log, which is locked while the suite runs. Each line has the build, the seconds so far, and nextest's result.
    file: File,
    build: String,
    /// Tests append `TEST: STEP`, a tab and the step's seconds to this file.
    pub(super) steps_file: Utf8PathBuf,
    results: BTreeMap<Test, Outcome>,
    /// The seconds of the interrupted runs that this one continues.
    earlier_seconds: u64,
    started: Option<Instant>,
    /// Whether nextest has received a signal. The tests that it then kills have not failed.
    is_interrupted: bool,
}

impl Progress {
    /// Opens or creates a log, with its results for `build`. Fails if another process has it open.
    pub(super) fn open(path: &Utf8Path, build: &str) -> Result<Self> {
        fs_err::create_dir_all(path.with_file_name(""))?;
        let (file, _) = fs_err::OpenOptions::new().create(true).append(true).open(path)?.into_parts();
        file.try_lock().ok().context("another process is running this suite")?;

        // A crash can leave half a line.
        let mut text = fs_err::read_to_string(path)?;
        text.truncate(text.rfind('\n').map_or(0, |end| end + 1));
        file.set_len(text.len() as u64)?;

        Ok(Self {
            file,
            build: build.into(),
            steps_file: path.with_extension("steps"),
            results: entries(&text, build).filter_map(|(_, line)| parse_result(line)).collect(),
            earlier_seconds: entries(&text, build).last().and_then(|(seconds, _)| seconds.parse().ok()).unwrap_or(0),
            started: None,
            is_interrupted: false,
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.results.is_empty()
    }

    pub(super) fn clear(&mut self) -> Result<()> {
        self.results.clear();
        self.earlier_seconds = 0;
        fs_err::write(&self.steps_file, "")?;
        Ok(self.file.set_len(0)?)
    }

    /// Logs a line of nextest's output if it is the first result of a `selected` test. Returns whether that test failed.
    pub(super) fn observe(&mut self, line: &str, selected: &[(&str, &str)]) -> Result<bool> {
        self.started.get_or_insert_with(Instant::now);

        let line = without_colour(line);
        let is_status = line.find(" [") == Some(STATUS_WIDTH);
        let line = line.trim();
        self.is_interrupted |= line.starts_with("Cancelling due to") && !line.contains("failure");

        let Some((test, outcome)) = parse_result(line).filter(|_| is_status) else { return Ok(false) };
        let is_new = selected.contains(&(&test.0, &test.1)) && !self.results.contains_key(&test);
        let has_failed = !outcome.has_passed;
        if !is_new || (has_failed && self.is_interrupted) {
            return Ok(false);
        }

        self.results.insert(test, outcome);
        self.file.write_all(format!("{} {} {line}\n", self.build, self.elapsed()).as_bytes())?;
        Ok(has_failed)
    }

    pub(super) fn elapsed(&self) -> u64 {
        self.earlier_seconds + self.started.map_or(0, |started| started.elapsed().as_secs())
    }

    pub(super) fn passed(&self) -> u64 {
        self.results.values().filter(|outcome| outcome.has_passed).count() as u64
    }

    pub(super) fn failures(&self) -> Vec<String> {
        let failed = self.results.iter().filter(|(_, outcome)| !outcome.has_passed);
        failed.map(|((binary, name), _)| format!("{binary} {name}")).collect()
    }

    /// Returns the seconds of each finished test and step.
    pub(super) fn times(&self) -> BTreeMap<String, f64> {
        let tests = self.results.iter().map(|((binary, name), outcome)| (format!("{binary} {name}"), outcome.seconds));

        let steps = fs_err::read_to_string(&self.steps_file).unwrap_or_default();
        let steps = steps.lines().filter_map(|line| line.split_once('\t'));
        tests.chain(steps.filter_map(|(step, seconds)| Some((step.into(), seconds.parse().ok()?)))).collect()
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

/// Returns the failed tests of `build` in a log, which another process may be writing.
pub(super) fn logged_failures(path: &Utf8Path, build: &str) -> Vec<String> {
    let text = fs_err::read_to_string(path).unwrap_or_default();

    let results = entries(&text, build).filter_map(|(_, line)| parse_result(line));
    results.filter(|(_, outcome)| !outcome.has_passed).map(|((binary, name), _)| format!("{binary} {name}")).collect()
}

/// Returns the seconds and the result in each of a build's lines.
fn entries<'a>(log: &'a str, build: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
    log.lines().filter_map(move |line| line.strip_prefix(build)?.trim_start().split_once(' '))
}

/// Parses a line such as `PASS [   0.010s] ( 1/20) e2d-core quorum::tests::majority`.
fn parse_result(line: &str) -> Option<(Test, Outcome)> {
    let (status, rest) = line.split_once(" [")?;
    let has_passed = match status {
        "PASS" | "LEAK" => true,
        "TIMEOUT" => false,
        _ if status.contains("FAIL") || status.starts_with("SIG") || status.starts_with("ABORT") => false,
        _ => return None,
    };

    let (seconds, rest) = rest.split_once("s]")?;
    let mut words = rest.split_whitespace().rev();
    let name = words.next()?;
    let binary = words.next()?;
    Some(((binary.to_owned(), name.to_owned()), Outcome { has_passed, seconds: seconds.trim().parse().ok()? }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_resumed_run_keeps_failures_and_repeats_only_unfinished_tests() {
        let directory = tempfile::tempdir().unwrap();
        let path = Utf8Path::from_path(directory.path()).unwrap().join("records/one");

        let selected = [("a", "m::good"), ("a", "bad"), ("b::c", "hangs"), ("b::c", "killed")];
        let output = [
            "\u{1b}[32;1m        PASS\u{1b}[0m [   0.010s] (1/4) a m::good",
            "        FAIL [   0.020s] (2/4) a bad",
            "        FAIL [   0.020s] printed by a test",
            "            PASS [   0.020s] b::c killed",
            "        SLOW [> 60.000s] (───) b::c killed",
            "     TIMEOUT [ 180.000s] (3/4) b::c hangs",
            "  Cancelling due to signal: 1 test still running",
            "     SIGTERM [ 181.000s] (4/4) b::c killed",
            "        FAIL [   0.020s] (2/4) a bad",
        ];
        let mut first = Progress::open(&path, "aaaa").unwrap();
        for line in output {
            first.observe(line, &selected).unwrap();
        }
        first.file.write_all(b"aaaa 200 PASS [ 1.0s] b::c kil").unwrap();
        fs_err::write(&first.steps_file, "a bad: boot\t0.5\n").unwrap();
        drop(first);

        assert!(Progress::open(&path, "bbbb").unwrap().is_empty(), "another build continues this run");

        let mut second = Progress::open(&path, "aaaa").unwrap();
        assert_eq!(second.failures(), ["a bad", "b::c hangs"]);
        assert_eq!(
            second.unfinished(),
            [
                "binary_id(=a) - test(/^(bad|m::good)$/)",
                "binary_id(=b::c) - test(/^(hangs)$/)",
                "all() - binary_id(=a) - binary_id(=b::c)"
            ]
        );

        second.observe("        PASS [ 1.0s] (1/1) b::c killed", &selected).unwrap();
        drop(second);
        let mut third = Progress::open(&path, "aaaa").unwrap();
        assert_eq!(third.passed(), 2);
        let times =
            [("a bad", 0.02), ("a bad: boot", 0.5), ("a m::good", 0.01), ("b::c hangs", 180.0), ("b::c killed", 1.0)];
        assert_eq!(third.times(), times.map(|(name, seconds)| (name.to_owned(), seconds)).into());

        third.clear().unwrap();
        assert_eq!(fs_err::read_to_string(&path).unwrap(), "");
    }

    #[test]
    fn a_suite_runs_once_at_a_time() {
        let directory = tempfile::tempdir().unwrap();
        let path = Utf8Path::from_path(directory.path()).unwrap().join("unit.log");

        let _running = Progress::open(&path, "aaaa").unwrap();

        assert!(Progress::open(&path, "bbbb").is_err());
    }
}
