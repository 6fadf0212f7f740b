//! Checks that the test matrix covers every guarantee and lists only tests that exist.
//!
//! A test is written in backticks as `path/to/file.rs::test_name`. It covers the guarantees in its row's first
//! cell (`| S1 | …`), or else those in the heading above it. A guarantee without a test must be listed under the
//! heading "Untested".

use super::Finding;
use super::tree::Tree;
use std::collections::BTreeSet;

const FILE: &str = "tests/README.md";
/// The number of the last guarantee.
const LAST: u32 = 32;
const UNTESTED: &str = "untested";

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    let Some(file) = tree.file(FILE) else {
        return vec![Finding::new(FILE, "is missing; it must list the tests of each guarantee")];
    };
    let mut findings = Vec::new();
    let mut accounted = BTreeSet::new();
    let mut heading = "";
    for (number, line) in (1..).zip(file.text.lines()) {
        if line.starts_with('#') {
            heading = line;
        }
        let tests: Vec<(&str, &str)> = tests(line).collect();
        for (path, name) in &tests {
            if let Err(why) = exists(tree, path, name) {
                findings.push(Finding::new(format!("{FILE}:{number}"), why));
            }
        }
        if heading.to_lowercase().contains(UNTESTED) {
            accounted.extend(guarantees(line));
        } else if !tests.is_empty() {
            let mut shown = guarantees(first_cell(line)).peekable();
            if shown.peek().is_some() {
                accounted.extend(shown);
            } else {
                accounted.extend(guarantees(heading));
            }
        }
    }
    let missing = (1..=LAST).filter(|guarantee| !accounted.contains(guarantee));
    findings.extend(
        missing.map(|guarantee| {
            Finding::new(FILE, format!("S{guarantee} has no test and is not listed under \"Untested\""))
        }),
    );
    findings
}

/// Returns the path and name of each test that a line refers to.
fn tests(line: &str) -> impl Iterator<Item = (&str, &str)> {
    line.split('`').skip(1).step_by(2).filter_map(|code| code.split_once(".rs::").map(|_| code)).filter_map(|code| {
        let (path, name) = code.split_once("::")?;
        Some((path, name))
    })
}

fn exists(tree: &Tree, path: &str, name: &str) -> Result<(), String> {
    let Some(file) = tree.file(path) else {
        return Err(format!("{path} does not exist"));
    };
    // The name may be qualified with an inline module.
    let name = name.rsplit("::").next().unwrap_or(name);
    let declared = file.text.lines().any(|line| {
        let rest = line.split_once(&format!("fn {name}")).map(|(_, rest)| rest);
        // Macros that generate tests from a table declare each one as `name: …;`.
        let listed = line.trim().strip_prefix(name).is_some_and(|rest| rest.starts_with(": ") && rest.ends_with(';'));
        listed || rest.is_some_and(|rest| rest.starts_with('(') || rest.starts_with('<'))
    });
    if declared { Ok(()) } else { Err(format!("{path} has no `fn {name}`")) }
}

/// Returns the first cell of a table row, or an empty string for any other line.
fn first_cell(line: &str) -> &str {
    let row = line.trim_start().strip_prefix('|').unwrap_or_default();
    row.split_once('|').map_or("", |(cell, _)| cell)
}

/// Returns the numbers of the guarantees that `text` mentions. `S1` matches, but `AS1`, `S3s` and `S1x` do not.
fn guarantees(text: &str) -> impl Iterator<Item = u32> {
    let words = text.split(|c: char| !c.is_alphanumeric());
    words.filter_map(|word| word.strip_prefix('S')?.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn findings(document: &str) -> Vec<String> {
        let code = "//! Tests.\n#[test]\nfn one_cluster() {}\nasync fn two<T>() {}\ncaught! {\n    three: Three breaks S3;\n}\n";
        let tree = Tree::of(&[(FILE, document), ("tests/sim/tests/birth.rs", code)]);
        check(&tree).iter().map(ToString::to_string).collect()
    }

    /// Returns an "Untested" section that lists every guarantee except those in `tested`.
    fn untested_except(tested: &[u32]) -> String {
        let rest: Vec<String> = (1..=LAST)
            .filter(|guarantee| !tested.contains(guarantee))
            .map(|guarantee| format!("S{guarantee}"))
            .collect();
        format!("## Untested\n\n{}\n", rest.join(", "))
    }

    #[test]
    fn a_test_covers_the_guarantees_of_its_row_or_heading() {
        let by_heading = "## S1 One cluster\n\n| test | how |\n| `tests/sim/tests/birth.rs::one_cluster` | SIM |\n";
        assert_eq!(findings(&(by_heading.to_owned() + &untested_except(&[1]))), [""; 0]);
        let by_table = "| S3 | `tests/sim/tests/birth.rs::three` |\n";
        assert_eq!(findings(&(by_table.to_owned() + &untested_except(&[3]))), [""; 0]);
        let by_row = "| S2, S3 | `tests/sim/tests/birth.rs::two` |\n";
        assert_eq!(findings(&(by_row.to_owned() + &untested_except(&[2, 3]))), [""; 0]);
    }

    #[test]
    fn a_guarantee_without_a_test_is_reported() {
        let mentioned_only = "| S4 | never below quorum | no test |\n";
        let expected = "tests/README.md: S4 has no test and is not listed under \"Untested\"";
        assert_eq!(findings(&(mentioned_only.to_owned() + &untested_except(&[4]))), [expected]);
    }

    #[test]
    fn a_nonexistent_test_is_reported() {
        let document = "| S1 | `tests/sim/tests/birth.rs::one` |\n| S1 | `tests/gone.rs::one_cluster` |\n";
        let expected = [
            "tests/README.md:1: tests/sim/tests/birth.rs has no `fn one`",
            "tests/README.md:2: tests/gone.rs does not exist",
        ];
        assert_eq!(findings(&(document.to_owned() + &untested_except(&[1]))), expected);
    }

    #[test]
    fn a_missing_test_matrix_yields_one_finding() {
        let found = check(&Tree::default());
        assert_eq!(found.len(), 1);
        assert!(found[0].to_string().starts_with("tests/README.md: is missing"));
    }
}
