//! `cargo xtask sim`: runs the simulator and passes the arguments through.

use crate::parts::{self, Part};
use crate::tally::Tally;
use crate::workspace::Workspace;
use crate::{build, program};
use anyhow::{Context, Result};
use std::process::{Command, ExitCode};

const PROGRAM: &str = "e2d-sim";

pub(crate) fn run(workspace: &Workspace, arguments: &[String]) -> Result<ExitCode> {
    parts::ensure(workspace, &[Part::Protoc])?;
    program::run(command(workspace)?.args(arguments))?;
    Ok(ExitCode::SUCCESS)
}

/// Runs the simulator with this many seeds, and returns how many passed and failed.
pub(crate) fn run_seeds(workspace: &Workspace, seeds: u32) -> Result<Tally> {
    parts::ensure(workspace, &[Part::Protoc])?;
    let (ok, text) = program::run_and_capture(command(workspace)?.args(["--seeds", &seeds.to_string()]))?;
    let mut tally = Tally::from_summary_line(&text).context("the simulator printed no summary")?;
    if !ok && tally.failed == 0 {
        tally.failed = 1;
    }
    Ok(tally)
}

/// Builds the simulator and returns a command for it. It uses the same profile as the tests, which optimizes the
/// CPU-heavy crates.
fn command(workspace: &Workspace) -> Result<Command> {
    build::binaries(&[PROGRAM])?;
    Ok(Command::new(workspace.target.join("debug").join(PROGRAM)))
}
