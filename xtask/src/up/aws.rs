//! `cargo xtask up --aws` and `--control-plane`: run the test cloud interactively.

use crate::build;
use crate::parts::{self, EtcdVersion, Part};
use crate::workspace::Workspace;
use anyhow::{Context, Result, ensure};
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};

pub(crate) fn run(workspace: &Workspace) -> Result<ExitCode> {
    start(workspace, "e2d-test-cloud", &["e2d"], &[])
}

pub(crate) fn run_control_plane(workspace: &Workspace) -> Result<ExitCode> {
    let parts = [Part::Machine, Part::Kubernetes, Part::AwsIamAuthenticator];
    start(workspace, "control-plane-test-cloud", &["e2d", "control-plane"], &parts)
}

/// Replaces this process with the test cloud, which then receives signals directly.
fn start(workspace: &Workspace, name: &str, products: &[&str], extra_parts: &[Part]) -> Result<ExitCode> {
    Err(test_cloud(workspace, name, products, extra_parts)?.exec()).with_context(|| format!("cannot start {name}"))
}

/// Builds the test cloud binary `name` and the `products` that run in it, and returns a command for it.
pub(crate) fn test_cloud(
    workspace: &Workspace,
    name: &str,
    products: &[&str],
    extra_parts: &[Part],
) -> Result<Command> {
    ensure!(rustix::process::geteuid().is_root(), "the test cloud requires root: each instance is a network namespace");
    let etcd = EtcdVersion::DEFAULT.part();
    parts::ensure(workspace, &[Part::Protoc, Part::Iproute2, Part::Nftables, Part::Moto, Part::Versitygw, etcd])?;
    parts::ensure(workspace, extra_parts)?;
    build::binaries(&[products, &[name]].concat())?;
    let binaries = workspace.target.join("debug");
    let mut driver = Command::new(binaries.join(name));
    driver.env("E2D_TEST_PARTS", workspace.parts()).env("E2D_TEST_BIN", binaries.join("e2d"));
    Ok(driver)
}
