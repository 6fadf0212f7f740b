//! `cargo xtask check`: read-only static checks.
//!
//! All checks run even if one fails, the cheap ones first.

mod api;
mod codes;
mod guarantees;
mod imports;
mod layers;
mod links;
mod linters;
mod markers;
mod modules;
mod python;
mod sizes;
mod test_paths;
mod tiers;
mod tree;
mod workflows;

use crate::api::rustdoc;
use crate::out;
use crate::parts::{self, Part};
use crate::program::{self, cargo};
use crate::workspace::{Workspace, is_ci};
use anyhow::{Result, anyhow, bail};
use camino::Utf8PathBuf;
use std::fmt;
use std::process::{Command, ExitCode};
use tree::Tree;

/// A problem that a check found.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Finding {
    /// A path, followed by `:LINE` if the line is known.
    location: String,
    message: String,
    /// A warning is printed but does not fail the check.
    warning: bool,
}

impl Finding {
    fn new(location: impl Into<String>, message: impl Into<String>) -> Self {
        Self { location: location.into(), message: message.into(), warning: false }
    }

    fn warning(location: impl Into<String>, message: impl Into<String>) -> Self {
        Self { warning: true, ..Self::new(location, message) }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.location, self.message)
    }
}

/// Runs all checks and prints a line for each. Fails if any check failed.
pub(crate) fn run(workspace: &Workspace) -> Result<ExitCode> {
    conclude(&failures(workspace)?)
}

/// Runs only the checks of the documentation and the public API.
pub(crate) fn run_api(workspace: &Workspace) -> Result<ExitCode> {
    conclude(&api_failures(workspace))
}

fn conclude(failed: &[&str]) -> Result<ExitCode> {
    if failed.is_empty() {
        out::note("all checks passed");
        return Ok(ExitCode::SUCCESS);
    }
    bail!("check failed: {}", failed.join(", "))
}

/// Runs all checks, and returns the names of those that failed.
pub(crate) fn failures(workspace: &Workspace) -> Result<Vec<&'static str>> {
    parts::ensure(workspace, &[Part::Protoc, Part::Systemd, Part::CargoDeny])?;
    let tree = Tree::read(&workspace.root)?;
    let mut failed = Vec::new();
    let mut record = |name, outcome: Result<Vec<Finding>>| {
        if !report(name, outcome) {
            failed.push(name);
        }
    };
    record("layers", Ok(layers::check(workspace)));
    record("imports", Ok(imports::check(&tree)));
    record("links", Ok(links::check(&tree, |path| workspace.root.join(path).exists())));
    record("sizes", Ok(sizes::check(&tree)));
    record("modules", Ok(modules::check(&tree)));
    record("markers", Ok(markers::check(&tree)));
    record("guarantees", Ok(guarantees::check(&tree)));
    record("reason codes", codes::check(&tree));
    record("test tiers", Ok(tiers::check(&tree)));
    record("test paths", Ok(test_paths::check(&tree)));
    record("shellcheck", linters::shellcheck(workspace, &tree));
    record("gofmt", linters::gofmt(workspace, &tree));
    record("workflows", workflows::check(workspace, &tree));
    record("ruff", python::ruff(workspace, &tree));
    record("mypy", python::mypy(workspace, &tree));
    record("cfn-lint", linters::cfn_lint(workspace, &tree));
    record("systemd unit", run_tool(&mut Command::new(workspace.root.join("deploy/systemd/test.sh"))));
    record("format", run_tool(cargo().args(["fmt", "--all", "--", "--check", "--files-with-diff"])));
    record("dependencies", run_tool(parts::deny(workspace).args(["check", "bans", "licenses", "sources"])));
    record("clippy", run_tool(&mut compile(&["clippy", "--all-targets"], &["--", "--deny", "warnings"])));
    failed.extend(api_failures(workspace));
    Ok(failed)
}

/// Runs the two checks that share a run of rustdoc, and returns the names of those that failed.
fn api_failures(workspace: &Workspace) -> Vec<&'static str> {
    let outcomes = match document(workspace) {
        Ok(directory) => [Ok(Vec::new()), api::check(workspace, &directory)],
        Err(error) => [Err(error), Err(anyhow!("not checked, because rustdoc failed"))],
    };

    let checks = ["documentation", "public API"].into_iter().zip(outcomes);
    checks.filter_map(|(name, outcome)| (!report(name, outcome)).then_some(name)).collect()
}

/// Runs rustdoc with its warnings denied, and returns the directory of the JSON files.
fn document(workspace: &Workspace) -> Result<Utf8PathBuf> {
    let output = workspace.target.join("api-check");
    let mut command = rustdoc::command(workspace, &output, "--deny warnings")?;
    command.args(["--quiet", "--bin", "xtask", "--bin", "e2d-bench"]).args(is_ci().then_some("--locked"));

    program::run(&mut command)?;
    Ok(output.join("doc"))
}

/// Returns a cargo command for the whole workspace, with `--locked` in CI.
fn compile(subcommand: &[&str], rest: &[&str]) -> Command {
    let mut command = cargo();
    command.args(subcommand).args(["--quiet", "--workspace"]);
    if is_ci() {
        command.arg("--locked");
    }
    command.args(rest);
    command
}

/// Runs an external checker, which prints its own findings.
fn run_tool(command: &mut Command) -> Result<Vec<Finding>> {
    program::run(command).map(|()| Vec::new())
}

/// Prints a check's findings and result, and returns whether it passed.
fn report(name: &str, outcome: Result<Vec<Finding>>) -> bool {
    let findings = outcome.unwrap_or_else(|error| vec![Finding::new(name, format!("{error:#}"))]);
    for finding in &findings {
        out::note(&format!("{}: {finding}", if finding.warning { "warning" } else { "error" }));
    }
    let passed = findings.iter().all(|finding| finding.warning);
    out::data(&format!("{:4} {name}", if passed { "ok" } else { "FAIL" }));
    passed
}
