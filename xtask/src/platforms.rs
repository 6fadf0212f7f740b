//! The release artifacts that the suite `platforms` tests under arm64 emulation and on the oldest supported glibc.

use crate::checkout::Checkout;
use crate::program;
use crate::workspace::Workspace;
use anyhow::{Result, ensure};
use camino::Utf8PathBuf;
use std::process::Command;

pub(crate) fn packages(workspace: &Workspace) -> Utf8PathBuf {
    workspace.target.join("release/packages")
}

/// Builds the artifacts of both architectures, and copies them into a frozen build.
pub(crate) fn package(checkout: &Checkout, frozen: &Workspace) -> Result<()> {
    ensure!(std::env::consts::ARCH == "x86_64", "these tests emulate arm64; run them on an x86-64 machine");
    ensure!(rustix::process::geteuid().is_root(), "these tests require root to create network namespaces");

    // Packaging for arm64 also installs qemu-user and its C library.
    for arch in ["amd64", "arm64"] {
        program::run(checkout.workspace.cargo().args(["xtask", "package", "--arch", arch]))?;
    }

    let copy = packages(frozen);
    if copy.exists() {
        fs_err::remove_dir_all(&copy)?;
    }

    fs_err::create_dir_all(copy.with_file_name(""))?;
    program::read(Command::new("cp").arg("--recursive").args([packages(&checkout.workspace), copy])).map(drop)
}
