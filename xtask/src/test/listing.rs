//! Parses the output of `cargo nextest list --message-format json`.

use anyhow::{Context, Result};
use serde::Deserialize;
use std::collections::BTreeMap;

/// The tests of the workspace, and whether each is selected.
#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Listing {
    /// By binary ID.
    rust_suites: BTreeMap<String, Suite>,
}

#[derive(Deserialize)]
struct Suite {
    status: String,
    testcases: BTreeMap<String, Case>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Case {
    filter_match: Match,
}

#[derive(Deserialize)]
struct Match {
    /// Why the test is not selected.
    reason: Option<String>,
}

impl Suite {
    fn tests<'a>(&'a self, reason: Option<&'a str>) -> impl Iterator<Item = &'a str> {
        let cases = self.testcases.iter().filter(move |(_, case)| case.filter_match.reason.as_deref() == reason);
        cases.map(|(name, _)| name.as_str())
    }
}

impl Listing {
    pub(super) fn parse(json: &str) -> Result<Self> {
        serde_json::from_str(json).context("cannot parse the test list of cargo-nextest")
    }

    /// The binary ID and name of each selected test.
    pub(super) fn selected(&self) -> Vec<(&str, &str)> {
        let suites = self.rust_suites.iter();
        suites.flat_map(|(binary, suite)| suite.tests(None).map(move |name| (binary.as_str(), name))).collect()
    }

    /// The binary ID and name of each test, whether or not it is selected. nextest does not list the tests of a binary
    /// that a filter excludes as a whole.
    pub(crate) fn all(&self) -> Vec<(&str, &str)> {
        let suites = self.rust_suites.iter();
        suites.flat_map(|(binary, suite)| suite.testcases.keys().map(|name| (binary.as_str(), name.as_str()))).collect()
    }

    /// One line for each binary with tests that the default filter excludes.
    pub(super) fn outside_default_tier(&self) -> Vec<String> {
        let lines =
            self.rust_suites.iter().filter_map(|(binary, suite)| match suite.tests(Some("default-filter")).count() {
                0 if suite.status == "skipped-default-filter" => Some(format!("all tests in {binary} (--all only)")),
                0 => None,
                count => Some(format!("{count} of {} tests in {binary} (--all only)", suite.testcases.len())),
            });
        lines.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_outside_the_default_tier_are_reported() {
        let json = r#"{"rust-suites": {
            "a::netns": {"status": "listed", "testcases": {
                "quick": {"filter-match": {"status": "matches"}},
                "other": {"filter-match": {"status": "mismatch", "reason": "string"}},
                "slow::soak": {"filter-match": {"status": "mismatch", "reason": "default-filter"}}}},
            "b": {"status": "skipped-default-filter", "testcases": {}},
            "c": {"status": "listed", "testcases": {}}}}"#;
        let listing = Listing::parse(json).unwrap();
        assert_eq!(listing.selected(), [("a::netns", "quick")]);
        assert_eq!(
            listing.outside_default_tier(),
            ["1 of 3 tests in a::netns (--all only)", "all tests in b (--all only)"]
        );
    }
}
