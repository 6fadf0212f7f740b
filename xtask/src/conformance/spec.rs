//! Lists the specs of `e2e.test`, and runs one.

use super::report::Outcome;
use crate::program::{command_line, read};
use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use std::process::{Command, Stdio};

/// A conformance spec.
pub(super) struct Spec {
    pub(super) name: String,
    /// Position in the list of all conformance specs, from 1.
    pub(super) number: usize,
}

/// Returns every conformance spec, sorted by name.
pub(super) fn list(binaries: &Utf8Path) -> Result<Vec<Spec>> {
    let specs = parse_list(&read(Command::new(binaries.join("e2e.test")).arg("--list-tests"))?);
    ensure!(!specs.is_empty(), "`e2e.test --list-tests` printed no conformance spec");
    Ok(specs)
}

/// Each line has the form `FILE:LINE: NAME`.
fn parse_list(text: &str) -> Vec<Spec> {
    let names = text.lines().filter_map(|line| Some(line.split_once(": ")?.1));
    let names = names.filter(|name| name.contains("[Conformance]"));
    (1..).zip(names).map(|(number, name)| Spec { name: name.into(), number }).collect()
}

impl Spec {
    pub(super) fn is_serial(&self) -> bool {
        self.name.contains("[Serial]") || self.name.contains("[Disruptive]")
    }

    /// Runs the spec with `suite`, a command for `e2e.test`, and writes its output to `log`.
    pub(super) fn run(&self, mut suite: Command, log: &Utf8Path) -> Result<Outcome> {
        let file = fs_err::File::create(log)?.into_file();
        suite.args(["--ginkgo.no-color", "--ginkgo.silence-skips", "--ginkgo.timeout=30m"]);
        suite.arg(format!("--ginkgo.focus={}$", escape(&self.name)));
        let status = suite.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file).status();
        let status = status.with_context(|| format!("cannot start `{}`", command_line(&suite)))?;
        let output = String::from_utf8_lossy(&fs_err::read(log)?).into_owned();
        // Every other spec would fail in the same way, each after a timeout.
        ensure!(
            !output.contains("A BeforeSuite node failed"),
            "the cluster is not ready for the suite; see {log}, then continue with --resume"
        );
        Ok(outcome(status.success(), &output))
    }
}

/// `e2e.test` also succeeds if the spec skips itself, or if no spec matches.
fn outcome(is_success: bool, log: &str) -> Outcome {
    match (is_success, log.contains("-- 1 Passed | 0 Failed")) {
        (true, true) => Outcome::Passed,
        (true, false) => Outcome::Skipped,
        (false, _) => Outcome::Failed,
    }
}

/// Escapes text for a Go regular expression.
fn escape(text: &str) -> String {
    text.chars().flat_map(|c| r"\.+*?()|[]{}^$".contains(c).then_some('\\').into_iter().chain([c])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_conformance_specs_are_listed() {
        let text = "The following spec names can be used with 'ginkgo run --focus/skip':\n    \
                    apps/job.go:12: [sig-apps] Job runs\n    \
                    node/pods.go:7: [sig-node] Pods: restart (twice) [Conformance]\n";
        let specs = parse_list(text);
        assert_eq!(specs.len(), 1);
        assert_eq!(escape(&specs[0].name), r"\[sig-node\] Pods: restart \(twice\) \[Conformance\]");
    }

    #[test]
    fn a_spec_that_did_not_run_has_not_passed() {
        assert_eq!(outcome(true, "SUCCESS! -- 1 Passed | 0 Failed | 0 Pending | 7 Skipped"), Outcome::Passed);
        assert_eq!(outcome(true, "SUCCESS! -- 0 Passed | 0 Failed | 0 Pending | 8 Skipped"), Outcome::Skipped);
        assert_eq!(outcome(false, "FAIL! -- 1 Passed | 0 Failed | 0 Pending | 7 Skipped"), Outcome::Failed);
    }
}
