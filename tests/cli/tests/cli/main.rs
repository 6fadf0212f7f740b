//! CLI tests that need no daemon.
#![cfg(test)]

mod aws;
mod backups;
mod certificates;
mod clouds;
mod conventions;
mod env;
mod generated;
mod help;
mod mistakes;
mod precedence;
mod restores;
mod snapshot_format;
mod store_fixture;
mod streams;
mod suspicious_values;
mod values;

use e2d_tests_cli::{CommandOutput, Run};
use std::path::Path;

/// Runs e2d in a new temporary directory with an empty environment.
fn e2d(arguments: &[&str]) -> CommandOutput {
    Run::new(scratch().path(), arguments).output()
}

fn scratch() -> tempfile::TempDir {
    tempfile::tempdir().unwrap()
}

/// Checks the exit code and the reason code, and that stderr contains `expected`.
#[track_caller]
fn assert_error(output: &CommandOutput, code: i32, reason: &str, expected: &str) {
    assert!(output.failed(code, reason) && output.stderr.contains(expected), "{output:#?}");
}

/// Returns every configuration key, as listed by `e2d generate keys`.
fn keys() -> Vec<serde_json::Value> {
    let output = e2d(&["generate", "keys"]);
    assert_eq!((output.code, output.stderr.as_str()), (0, ""));
    serde_json::from_str(&output.stdout).unwrap()
}

fn strings(value: &serde_json::Value) -> Vec<&str> {
    value.as_array().unwrap().iter().map(|text| text.as_str().unwrap()).collect()
}

/// Returns every command and subcommand that has a man page, such as `["snapshot", "list"]`.
fn commands(dir: &Path) -> Vec<Vec<String>> {
    let output = Run::new(dir, ["generate", "man", "--dir", "man"]).output();
    assert_eq!((output.code, output.stdout.as_str(), output.stderr.as_str()), (0, "", ""));
    // Pages are named like `e2d-snapshot-list.1`, but some commands have a dash in their own name.
    let page = |entry: std::io::Result<std::fs::DirEntry>| entry.unwrap().file_name().into_string().unwrap();
    let pages = std::fs::read_dir(dir.join("man")).unwrap().map(page);
    let names = pages.filter_map(|page| {
        Some(
            page.strip_prefix("e2d-")?
                .strip_suffix(".1")?
                .replace("step-down", "step_down")
                .replace("take-over", "take_over")
                .replace("start-afresh", "start_afresh")
                .replace("kube-secrets", "kube_secrets")
                .replace("iam-policy", "iam_policy"),
        )
    });
    let mut commands: Vec<Vec<String>> =
        names.map(|name| name.split('-').map(|part| part.replace('_', "-")).collect()).collect();
    commands.sort();
    commands
}
