//! Translates the arguments after `--` for cargo-nextest.
//!
//! `-p` becomes a filter, because passing it to cargo would recompile dependencies with different features. All filters
//! are repeated in each `-E`, because nextest runs the union of several.

use anyhow::{Context, Result};

/// Options that select Cargo targets.
const TARGETS: [&str; 6] = ["--lib", "--test", "--tests", "--bin", "--bins", "--all-targets"];
/// Options with a value that only `nextest run` accepts.
const RUN_OPTIONS: [&str; 13] = [
    "-j",
    "--jobs",
    "--test-threads",
    "--retries",
    "--max-fail",
    "--no-tests",
    "--success-output",
    "--failure-output",
    "--status-level",
    "--final-status-level",
    "--show-progress",
    "--stress-count",
    "--stress-duration",
];
/// Switches that only `nextest run` accepts.
const RUN_SWITCHES: [&str; 6] =
    ["--no-capture", "--nocapture", "--fail-fast", "--no-fail-fast", "--no-run", "--no-output-indent"];

/// Which tests to run.
#[derive(Clone, Default)]
pub(crate) struct Selection {
    /// Filter expressions that a test must all match.
    filters: Vec<String>,
    /// Filter expressions of which a test must also match one, if there are any.
    alternatives: Vec<String>,
    /// Arguments for both `nextest list` and `nextest run`.
    shared: Vec<String>,
    run_only: Vec<String>,
}

impl Selection {
    pub(super) fn default_tier() -> Self {
        Self::default()
    }

    pub(crate) fn everything() -> Self {
        Self { shared: vec!["--ignore-default-filter".into()], ..Self::default() }
    }

    /// Selects from all tests, regardless of their tier.
    pub(crate) fn parse(arguments: &[String]) -> Result<Self> {
        let mut selection = Self::everything();
        let (mut packages, mut expressions) = (Vec::new(), Vec::new());
        let mut arguments = arguments.iter().map(String::as_str);
        while let Some(argument) = arguments.next() {
            let (name, attached) = split(argument);
            let mut value = || attached.or_else(|| arguments.next()).with_context(|| format!("{name} needs a value"));
            match name {
                "-p" | "--package" => packages.push(format!("package({})", value()?)),
                "-E" | "--filterset" | "--filter-expr" => expressions.push(format!("({})", value()?)),
                "--exclude" => selection.restrict(&format!("not package({})", value()?)),
                "--workspace" | "--ignore-default-filter" => {}
                _ if RUN_OPTIONS.contains(&name) => selection.run_only.extend([name.into(), value()?.into()]),
                _ if RUN_SWITCHES.contains(&name) => selection.run_only.push(name.into()),
                _ => selection.shared.push(argument.into()),
            }
        }
        for union in [packages, expressions].iter().filter(|union| !union.is_empty()) {
            selection.restrict(&union.join(" + "));
        }
        Ok(selection)
    }

    /// Keeps only the tests that also match `filter`.
    pub(crate) fn restrict(&mut self, filter: &str) {
        self.filters.push(format!("({filter})"));
    }

    /// Keeps only the tests that also match one of `filters`.
    pub(crate) fn restrict_to_any(&mut self, filters: Vec<String>) {
        self.alternatives = filters;
    }

    pub(super) fn names_targets(&self) -> bool {
        self.shared.iter().any(|argument| TARGETS.contains(&split(argument).0))
    }

    pub(super) fn list_arguments(&self) -> Vec<String> {
        let mut arguments = Vec::new();
        for alternative in &self.alternatives {
            let filters = [&self.filters[..], &[format!("({alternative})")]].concat();
            arguments.extend(["-E".into(), filters.join(" & ")]);
        }
        if self.alternatives.is_empty() && !self.filters.is_empty() {
            arguments.extend(["-E".into(), self.filters.join(" & ")]);
        }

        arguments.extend_from_slice(&self.shared);
        arguments
    }

    pub(super) fn run_arguments(&self) -> Vec<String> {
        [self.run_only.clone(), self.list_arguments()].concat()
    }
}

/// Splits `--name=value` and `-nvalue`.
fn split(argument: &str) -> (&str, Option<&str>) {
    let parts = if argument.starts_with("--") {
        argument.split_once('=')
    } else {
        argument.split_at_checked(2).filter(|(name, value)| name.starts_with('-') && !value.is_empty())
    };
    parts.map_or((argument, None), |(name, value)| (name, Some(value.trim_start_matches('='))))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Selection> {
        Selection::parse(&line.split(' ').map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn packages_and_expressions_become_one_filter() {
        let arguments = parse("-p a --package=b -pc -E test(=x) quorum").unwrap().list_arguments();
        let filter = "(package(a) + package(b) + package(c)) & ((test(=x)))";
        assert_eq!(arguments, ["-E", filter, "--ignore-default-filter", "quorum"]);
        assert!(parse("quorum -p").is_err());
    }

    #[test]
    fn each_alternative_keeps_the_other_filters() {
        let mut selection = parse("-p a").unwrap();
        selection.restrict_to_any(vec!["x".into(), "y".into()]);
        assert_eq!(selection.list_arguments()[..4], ["-E", "(package(a)) & (x)", "-E", "(package(a)) & (y)"]);
    }

    #[test]
    fn run_options_are_not_passed_to_list() {
        let selection = parse("--test s3 -j1 --no-capture").unwrap();
        assert_eq!(selection.list_arguments().join(" "), "--ignore-default-filter --test s3");
        assert_eq!(selection.run_arguments().join(" "), "-j 1 --no-capture --ignore-default-filter --test s3");
    }
}
