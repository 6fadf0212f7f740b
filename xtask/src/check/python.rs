//! Runs ruff on Python files, and mypy on those that are not tests. Neither writes a cache or reads a configuration file.

use super::tree::{SourceFile, Tree};
use super::{Finding, run_tool};
use crate::parts::{self, Part};
use crate::workspace::Workspace;
use anyhow::Result;
use camino::Utf8Path;
use std::process::Command;

/// Files that are older than these checks.
const EXEMPT: [&str; 2] = ["tests/cloud/src/vpc/verify_token.py", "tests/testkit/src/s3/moto_server.py"];

/// The target version is the one in `.python-version`.
const RUFF_FLAGS: [&str; 5] = ["--quiet", "--isolated", "--no-cache", "--line-length=120", "--target-version=py315"];
const MYPY_FLAGS: [&str; 5] =
    ["--strict", "--no-error-summary", "--config-file=", "--cache-dir=/dev/null", "--python-version=3.15"];

pub(super) fn ruff(workspace: &Workspace, tree: &Tree) -> Result<Vec<Finding>> {
    // Without paths, ruff would check the whole directory.
    let paths = checked_files(tree);
    if paths.is_empty() {
        return Ok(Vec::new());
    }

    let binary = parts::install(workspace, Part::Ruff)?.path;
    let run = |arguments: &[&str]| {
        run_tool(Command::new(&binary).args(arguments).args(RUFF_FLAGS).args(&paths).current_dir(&workspace.root))
    };

    let linted = run(&["check"]);
    let formatted = run(&["format", "--diff"]);
    linted.and(formatted)
}

pub(super) fn mypy(workspace: &Workspace, tree: &Tree) -> Result<Vec<Finding>> {
    let binary = parts::install(workspace, Part::Mypy)?.path;

    // In a single run, mypy would reject two scripts with the same file name.
    let mut findings = Vec::new();
    for path in checked_files(tree).into_iter().filter(|path| !is_test(path)) {
        if let Err(error) = run_tool(Command::new(&binary).args(MYPY_FLAGS).arg(path).current_dir(&workspace.root)) {
            findings.push(Finding::new(path.as_str(), format!("{error:#}")));
        }
    }
    Ok(findings)
}

fn checked_files(tree: &Tree) -> Vec<&Utf8Path> {
    let files = tree.files.iter().filter(|file| is_python(file) && !EXEMPT.contains(&file.path.as_str()));
    files.map(|file| file.path.as_path()).collect()
}

fn is_python(file: &SourceFile) -> bool {
    let shebang = file.text.lines().next().and_then(|line| line.strip_prefix("#!")).unwrap_or_default();
    file.path.extension() == Some("py") || shebang.split(['/', ' ']).any(|word| word.starts_with("python"))
}

fn is_test(path: &Utf8Path) -> bool {
    path.components().any(|component| component.as_str() == "tests")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_python_is_found_by_extension_or_shebang() {
        let tree = Tree::of(&[
            ("a/generate.py", ""),
            ("a/tool", "#!/usr/bin/env python3\n"),
            ("a/run.sh", "#!/bin/sh\npython3 generate.py\n"),
            ("tests/server.py", ""),
            (EXEMPT[0], ""),
        ]);

        let paths: Vec<&str> = checked_files(&tree).into_iter().map(Utf8Path::as_str).collect();
        assert_eq!(paths, ["a/generate.py", "a/tool", "tests/server.py"]);
    }

    #[test]
    fn only_files_in_a_tests_directory_are_tests() {
        assert!(is_test(Utf8Path::new("tests/server.py")));
        assert!(is_test(Utf8Path::new("a/tests/server.py")));
        assert!(!is_test(Utf8Path::new("a/list_tests.py")));
    }
}
