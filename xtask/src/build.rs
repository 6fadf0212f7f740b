//! Compiles the workspace with one set of features.
//!
//! Cargo resolves features per invocation. `--package`, or a build without a test target (and so without
//! dev-dependencies), selects different ones and compiles the AWS SDKs a second time.

use crate::program::{self, cargo};
use crate::workspace::{Workspace, is_ci};
use anyhow::Result;

/// A small integration test. Building it activates the features of all dev-dependencies.
const SMALL_TEST: &str = "processes";

/// Builds all tests and the binaries that they run.
pub(crate) fn tests(workspace: &Workspace) -> Result<()> {
    program::run(
        workspace.cargo().args(["build", "--quiet", "--workspace", "--tests"]).args(is_ci().then_some("--locked")),
    )
}

/// Builds binaries into `target/debug`, sharing all dependencies with the tests.
pub(crate) fn binaries(names: &[&str]) -> Result<()> {
    let mut arguments = vec!["--workspace", "--test", SMALL_TEST];
    arguments.extend(names.iter().flat_map(|name| ["--bin", name]));
    compile(&arguments)
}

/// Runs `cargo build` with these arguments.
pub(crate) fn compile(arguments: &[&str]) -> Result<()> {
    program::run(cargo().arg("build").args(arguments).args(is_ci().then_some("--locked")))
}
