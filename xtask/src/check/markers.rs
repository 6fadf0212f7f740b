//! Rejects markers of unfinished work, ignored tests and machine-specific paths.
//!
//! This file and generated lock files are exempt.

use super::Finding;
use super::tree::{SourceFile, Tree};

/// Each forbidden string, and the reason to report.
const FORBIDDEN: [(&str, &str); 10] = [
    ("todo!", "unfinished"),
    ("unimplemented!", "unfinished"),
    ("TODO", "unfinished"),
    ("FIXME", "unfinished"),
    ("XXX", "unfinished"),
    ("not yet implemented", "unfinished"),
    ("simplified for now", "unfinished"),
    ("#[ignore", "ignored test"),
    ("/work/", "machine-specific path"),
    ("../shared", "machine-specific path"),
];

/// Allowed uses of a forbidden string: the file, the string and the reason.
const EXCEPTIONS: [(&str, &str, &str); 0] = [];

/// Generated files, which are not checked.
const GENERATED_FILES: [&str; 2] = ["Cargo.lock", "go.sum"];

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    let own = file!();
    let files = tree.files.iter().filter(|file| {
        let name = file.path.file_name().unwrap_or_default();
        file.path != own && !GENERATED_FILES.contains(&name)
    });
    files.flat_map(|file| check_file(file, &EXCEPTIONS)).collect()
}

fn check_file(file: &SourceFile, exceptions: &[(&str, &str, &str)]) -> Vec<Finding> {
    let excepted = |word| exceptions.iter().any(|(path, allowed, _)| file.path == *path && *allowed == word);
    let mut findings = Vec::new();
    for (number, line) in (1..).zip(file.text.lines()) {
        for (word, reason) in FORBIDDEN.iter().filter(|(word, _)| !excepted(*word)) {
            if contains_word(line, word) {
                findings.push(Finding::new(format!("{}:{number}", file.path), format!("{word:?}: {reason}")));
            }
        }
    }
    findings
}

/// Whether `line` contains `word`, other than as part of a longer identifier or path.
fn contains_word(line: &str, word: &str) -> bool {
    let is_word_char = |c: char| c.is_alphanumeric() || c == '_';
    let is_boundary = |outside: Option<char>, inside: Option<char>| {
        !(outside.is_some_and(is_word_char) && inside.is_some_and(is_word_char))
    };
    line.match_indices(word).any(|(start, _)| {
        let before = line[..start].chars().next_back();
        let after = line[start + word.len()..].chars().next();
        // An absolute path does not match in the middle of another path.
        let begins =
            !word.starts_with('/') || !before.is_some_and(|c| is_word_char(c) || matches!(c, '/' | '.' | '-' | '}'));
        begins && is_boundary(before, word.chars().next()) && is_boundary(after, word.chars().next_back())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_forbidden_string_is_reported_with_its_line() {
        for (word, _) in FORBIDDEN {
            let text = format!("fine\n    x({word}\n");
            let found = check(&Tree::of(&[("e2d/core/src/plan.rs", &text)]));
            assert!(found.iter().any(|finding| finding.location == "e2d/core/src/plan.rs:2"), "{word}");
        }
    }

    #[test]
    fn parts_of_longer_words_and_paths_do_not_match() {
        for line in ["MASTODON", "0xXXXX0", "let todo = 1;", "/net/work/x", "a/work/b", "framework/x", "#[ignored]x"] {
            let found = check(&Tree::of(&[("a.rs", line)]));
            assert_eq!(found, [], "{line}");
        }
    }

    #[test]
    fn an_exception_applies_only_to_its_file_and_string() {
        let exceptions = [("a.rs", "TODO", "it is quoted")];
        let file = |path: &str| SourceFile { path: path.into(), text: "TODO FIXME".into() };
        assert_eq!(check_file(&file("a.rs"), &exceptions).len(), 1);
        assert_eq!(check_file(&file("b.rs"), &exceptions).len(), 2);
    }

    #[test]
    fn this_file_and_lock_files_are_exempt() {
        let own = Tree::of(&[("xtask/src/check/markers.rs", "TODO"), ("tests/parts/etcd-3.6/go.sum", "TODO")]);
        assert_eq!(check(&own), []);
    }
}
