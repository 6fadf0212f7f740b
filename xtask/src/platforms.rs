//! `cargo xtask platforms`: tests the release artifacts under arm64 emulation and on the oldest supported glibc.
//!
//! These tests are in no tier, because they need a release build for each architecture.

use crate::build;
use crate::program::{self, cargo};
use crate::test::{self, Selection, Versions};
use crate::workspace::Workspace;
use anyhow::{Result, ensure};
use std::process::ExitCode;

const FILTER: &str = "(package(e2d-tests-cli) & test(/^compatibility::slow::/))";

pub(crate) fn run(workspace: &Workspace) -> Result<ExitCode> {
    ensure!(std::env::consts::ARCH == "x86_64", "these tests emulate arm64; run them on an x86-64 machine");
    ensure!(rustix::process::geteuid().is_root(), "these tests require root to create network namespaces");

    // Packaging for arm64 also installs qemu-user and its C library.
    for arch in ["amd64", "arm64"] {
        program::run(cargo().args(["xtask", "package", "--arch", arch]).current_dir(&workspace.root))?;
    }

    build::binaries(&["e2d"])?;
    let selection = Selection::parse(&["--test=netns", "-E", FILTER].map(String::from))?;
    let tally = test::selected(workspace, selection, Versions::DEFAULT)?;

    tally.print();
    Ok(if tally.failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Leaves the tests out of another command's selection.
pub(crate) fn exclude_from(mut selection: Selection) -> Selection {
    selection.restrict(&format!("not {FILTER}"));
    selection
}
