//! `cargo xtask up --aws`: runs e2d in an emulated EC2 Auto Scaling group.

use crate::build;
use crate::parts::{self, EtcdVersion, Part};
use crate::workspace::Workspace;
use anyhow::{Context, Result, ensure};
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};

const DRIVER: &str = "e2d-test-cloud";

/// Replaces this process with the test cloud, which then receives signals directly.
pub(crate) fn run(workspace: &Workspace) -> Result<ExitCode> {
    ensure!(rustix::process::geteuid().is_root(), "--aws requires root: each instance is a network namespace");
    let etcd = EtcdVersion::DEFAULT.part();
    parts::ensure(workspace, &[Part::Protoc, Part::Iproute2, Part::Nftables, Part::Moto, Part::Versitygw, etcd])?;
    build::binaries(&["e2d", DRIVER])?;
    let binaries = workspace.target.join("debug");
    let mut driver = Command::new(binaries.join(DRIVER));
    driver.env("E2D_TEST_PARTS", workspace.parts()).env("E2D_TEST_BIN", binaries.join("e2d"));
    Err(driver.exec()).with_context(|| format!("cannot start {DRIVER}"))
}
