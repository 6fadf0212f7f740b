//! Limits source files to 700 lines, excluding tests and blank lines.
//!
//! Top-level `#[cfg(test)]` items and files in a package's `tests` directory do not count. This relies on rustfmt,
//! which puts the closing brace of a top-level item in the first column.

use super::Finding;
use super::tree::{SourceFile, Tree};

const WARN_LINES: usize = 430;
const FAIL_LINES: usize = 700;

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    tree.rust_files().filter(|file| !is_test(file)).filter_map(check_file).collect()
}

fn check_file(file: &SourceFile) -> Option<Finding> {
    let lines = lines_without_tests(&file.text);
    if lines > FAIL_LINES {
        let message = format!("{lines} lines without tests, over {FAIL_LINES}: split it");
        return Some(Finding::new(file.path.as_str(), message));
    }
    (lines > WARN_LINES).then(|| {
        let message = format!("{lines} lines without tests, over {WARN_LINES}: consider splitting it");
        Finding::warning(file.path.as_str(), message)
    })
}

/// Whether the whole file is a test: `PACKAGE/tests/….rs`, or a module named `tests`.
fn is_test(file: &SourceFile) -> bool {
    let parts: Vec<&str> = file.path.components().map(|part| part.as_str()).collect();
    // The top-level `tests` directory holds packages, whose sources do count. `tests/api` is a generated list.
    file.path.starts_with("tests/api")
        || parts.iter().skip(1).any(|part| *part == "tests")
        || file.path.file_name() == Some("tests.rs")
}

fn lines_without_tests(text: &str) -> usize {
    let mut count = 0;
    let mut in_test = false;
    for line in text.lines() {
        if line == "#[cfg(test)]" {
            in_test = true;
        }
        if !in_test && !line.trim().is_empty() {
            count += 1;
        }
        // The item ends with its closing brace, or is a single line such as `mod tests;`.
        if in_test && (line == "}" || (line.ends_with(';') && !line.starts_with(' '))) {
            in_test = false;
        }
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(path: &str, lines: usize) -> Tree {
        Tree::of(&[(path, &"let x = 1;\n".repeat(lines))])
    }

    #[test]
    fn a_long_file_warns_and_a_longer_one_fails() {
        assert_eq!(check(&file("e2d/core/src/plan.rs", WARN_LINES)), []);
        let warned = check(&file("e2d/core/src/plan.rs", FAIL_LINES));
        assert!(warned.len() == 1 && warned[0].warning);
        let failed = check(&file("tests/sim/src/world.rs", FAIL_LINES + 1));
        assert!(failed.len() == 1 && !failed[0].warning);
        assert_eq!(check(&file("tests/etcd/tests/netns.rs", FAIL_LINES + 1)), []);
    }

    #[test]
    fn blank_lines_do_not_count() {
        assert_eq!(lines_without_tests("fn one() {\n    two();\n\n    three();\n}\n\n"), 4);
    }

    #[test]
    fn test_items_do_not_count_at_any_position() {
        let text = "//! One.\nfn two() {}\n#[cfg(test)]\nmod tests {\n    fn not() {\n    }\n}\nfn three() {\n}\n";
        assert_eq!(lines_without_tests(text), 4);
        assert_eq!(lines_without_tests("//! One.\n#[cfg(test)]\nmod tests;\nfn two() {}\n"), 2);
    }
}
