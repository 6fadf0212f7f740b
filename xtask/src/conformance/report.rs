//! The results of a conformance run: `results.json` to resume from, `junit.xml`, and each spec's log.

use super::spec::Spec;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const RESULTS: &str = "results.json";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Outcome {
    Passed,
    Failed,
    /// The spec skipped itself, for example because the cluster has too few Nodes.
    Skipped,
}

impl Outcome {
    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Passed => "pass",
            Self::Failed => "FAIL",
            Self::Skipped => "SKIP",
        }
    }
}

#[derive(Serialize, Deserialize)]
struct Entry {
    outcome: Outcome,
    seconds: u64,
    /// How often the spec has run. A resumed run repeats the specs that did not pass.
    attempts: u32,
    log: String,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Report {
    #[serde(skip)]
    directory: Utf8PathBuf,
    /// The suite's version and the cluster.
    title: String,
    specs: BTreeMap<String, Entry>,
}

impl Report {
    /// Starts a report in `directory`, or with `resume` continues the one that is there.
    pub(super) fn open(directory: &Utf8Path, title: &str, resume: bool) -> Result<Self> {
        fs_err::create_dir_all(directory.join("logs"))?;
        let (directory, file) = (directory.to_owned(), directory.join(RESULTS));
        if !resume {
            return Ok(Self { directory, title: title.into(), specs: BTreeMap::new() });
        }
        let text = fs_err::read_to_string(&file).context("there is no run to resume")?;
        let saved: Self = serde_json::from_str(&text).with_context(|| format!("cannot parse {file}"))?;
        ensure!(saved.title == title, "{file} is a run of {}, not of {title}; leave out --resume", saved.title);
        Ok(Self { directory, ..saved })
    }

    pub(super) fn title(&self) -> &str {
        &self.title
    }

    pub(super) fn has_passed(&self, spec: &Spec) -> bool {
        self.specs.get(&spec.name).is_some_and(|entry| entry.outcome == Outcome::Passed)
    }

    pub(super) fn log(&self, spec: &Spec) -> Utf8PathBuf {
        self.directory.join(log_name(spec))
    }

    pub(super) fn junit_file(&self) -> Utf8PathBuf {
        self.directory.join("junit.xml")
    }

    /// Adds a result, and rewrites both files.
    pub(super) fn record(&mut self, spec: &Spec, outcome: Outcome, seconds: u64) -> Result<()> {
        let attempts = self.specs.get(&spec.name).map_or(0, |entry| entry.attempts) + 1;
        self.specs.insert(spec.name.clone(), Entry { outcome, seconds, attempts, log: log_name(spec) });
        let temporary = self.directory.join(".new");
        let files =
            [(self.directory.join(RESULTS), serde_json::to_string_pretty(self)?), (self.junit_file(), self.junit())];
        for (file, text) in files {
            fs_err::write(&temporary, text)?;
            fs_err::rename(&temporary, file)?;
        }
        Ok(())
    }

    fn junit(&self) -> String {
        let count = |outcome| self.specs.values().filter(|entry| entry.outcome == outcome).count();
        let mut lines = vec![
            r#"<?xml version="1.0" encoding="UTF-8"?>"#.to_owned(),
            format!(
                r#"<testsuites><testsuite name="{}" tests="{}" failures="{}" skipped="{}">"#,
                escape(&self.title),
                self.specs.len(),
                count(Outcome::Failed),
                count(Outcome::Skipped)
            ),
        ];
        for (name, Entry { outcome, seconds, attempts, log }) in &self.specs {
            let result = match outcome {
                Outcome::Passed if *attempts > 1 => format!("<system-out>passed in attempt {attempts}</system-out>"),
                Outcome::Passed => String::new(),
                Outcome::Failed => format!(r#"<failure message="see {log}"/>"#),
                Outcome::Skipped => format!(r#"<skipped message="see {log}"/>"#),
            };
            let name = escape(name);
            lines.push(format!(
                r#"<testcase classname="conformance" name="{name}" time="{seconds}">{result}</testcase>"#
            ));
        }
        lines.join("\n") + "\n</testsuite></testsuites>\n"
    }
}

fn log_name(spec: &Spec) -> String {
    format!("logs/{:03}.log", spec.number)
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_resumed_only_on_the_same_cluster() {
        let scratch = tempfile::tempdir().unwrap();
        let directory = Utf8Path::from_path(scratch.path()).unwrap();
        let [first, second] = [1, 2].map(|number| Spec { name: format!("<\"{number}\">"), number });
        assert!(Report::open(directory, "a", true).is_err());
        let mut report = Report::open(directory, "a", false).unwrap();
        report.record(&first, Outcome::Passed, 3).unwrap();
        report.record(&second, Outcome::Failed, 4).unwrap();
        let junit = fs_err::read_to_string(report.junit_file()).unwrap();
        assert!(junit.contains(r#"tests="2" failures="1" skipped="0""#), "{junit}");
        assert!(junit.contains(r#"name="&lt;&quot;2&quot;&gt;" time="4"><failure message="see logs/002.log"/>"#));

        assert!(Report::open(directory, "b", true).is_err());
        assert!(!Report::open(directory, "a", false).unwrap().has_passed(&first));
        let mut resumed = Report::open(directory, "a", true).unwrap();
        assert!(resumed.has_passed(&first) && !resumed.has_passed(&second));
        resumed.record(&second, Outcome::Passed, 5).unwrap();
        assert!(resumed.junit().contains("passed in attempt 2"));
    }
}
