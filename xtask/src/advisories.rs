//! `cargo xtask advisories`: checks `Cargo.lock` against the `RustSec` advisory database.
//!
//! This is not part of `check`, because it needs the network and its result changes without a commit.

use crate::parts::{self, Part};
use crate::program;
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::ExitCode;

pub(crate) fn run(workspace: &Workspace) -> Result<ExitCode> {
    parts::ensure(workspace, &[Part::CargoDeny])?;
    program::run(parts::deny(workspace).args(["--locked", "check", "advisories"]).current_dir(&workspace.root))?;
    Ok(ExitCode::SUCCESS)
}
