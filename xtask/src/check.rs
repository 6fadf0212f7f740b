//! `cargo xtask check`: read-only static checks.
//!
//! All checks run even if one fails, the cheap ones first.

mod arrows;
mod codes;
mod linters;
mod modules;
mod promises;
mod sizes;
mod tiers;
mod tree;
mod words;

use crate::out;
use crate::parts::{self, Part};
use crate::program::{self, cargo};
use crate::workspace::{Workspace, is_ci};
use anyhow::{Result, bail};
use std::fmt;
use std::process::{Command, ExitCode};
use tree::Tree;

/// A problem that a check found.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Finding {
    /// A path, followed by `:LINE` if the line is known.
    place: String,
    what: String,
    /// A warning is printed but does not fail the check.
    warning: bool,
}

impl Finding {
    fn new(place: impl Into<String>, what: impl Into<String>) -> Self {
        Self { place: place.into(), what: what.into(), warning: false }
    }

    fn warning(place: impl Into<String>, what: impl Into<String>) -> Self {
        Self { warning: true, ..Self::new(place, what) }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.place, self.what)
    }
}

/// Runs all checks and prints a line for each. Fails if any check failed.
pub(crate) fn run(workspace: &Workspace) -> Result<ExitCode> {
    let failed = failures(workspace)?;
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
    let mut judge = |name, outcome: Result<Vec<Finding>>| {
        if !is_well(name, outcome) {
            failed.push(name);
        }
    };
    judge("arrows", Ok(arrows::check(workspace)));
    judge("sizes", Ok(sizes::check(&tree)));
    judge("modules", Ok(modules::check(&tree)));
    judge("words", Ok(words::check(&tree)));
    judge("promises", Ok(promises::check(&tree)));
    judge("reason codes", Ok(codes::check(&tree)));
    judge("test tiers", Ok(tiers::check(&tree)));
    judge("shellcheck", linters::shellcheck(workspace, &tree));
    judge("cfn-lint", linters::cfn_lint(workspace, &tree));
    judge("systemd unit", says(&mut Command::new(workspace.root.join("deploy/systemd/test.sh"))));
    judge("format", says(cargo().args(["fmt", "--all", "--", "--check", "--files-with-diff"])));
    judge("dependencies", says(parts::deny(workspace).args(["check", "bans", "licenses", "sources"])));
    judge("clippy", says(&mut compile(&["clippy", "--all-targets"], &["--", "--deny", "warnings"])));
    // `--examples` activates the features of dev-dependencies, so that rustdoc reuses what clippy has checked.
    let targets = ["--lib", "--examples", "--bin", "xtask", "--bin", "e2d-bench"];
    judge("documentation", says(compile(&["doc", "--no-deps"], &targets).env("RUSTDOCFLAGS", "--deny warnings")));
    Ok(failed)
}

/// Returns a cargo command for the whole workspace, with `--locked` in CI.
fn compile(verb: &[&str], rest: &[&str]) -> Command {
    let mut command = cargo();
    command.args(verb).args(["--quiet", "--workspace"]);
    if is_ci() {
        command.arg("--locked");
    }
    command.args(rest);
    command
}

/// Runs an external checker, which prints its own findings.
fn says(command: &mut Command) -> Result<Vec<Finding>> {
    program::run(command).map(|()| Vec::new())
}

/// Prints a check's findings and result, and returns whether it passed.
fn is_well(name: &str, outcome: Result<Vec<Finding>>) -> bool {
    let findings = outcome.unwrap_or_else(|error| vec![Finding::new(name, format!("{error:#}"))]);
    for finding in &findings {
        out::note(&format!("{}: {finding}", if finding.warning { "warning" } else { "error" }));
    }
    let well = findings.iter().all(|finding| finding.warning);
    out::data(&format!("{:4} {name}", if well { "ok" } else { "FAIL" }));
    well
}
