//! The release artifacts on other platforms: arm64 under qemu-user, and the oldest supported glibc.
//!
//! These tests need an x86-64 host and a release build for both architectures, so only `cargo xtask platforms` runs
//! them.

use super::{RELEASES, fixture, serve_expected_keys, start_with_expected_keys, unpack};
use crate::machine::{Machine, log_gate};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8PathBuf;
use e2d_testkit::{EtcdVersion, Parts, run_command, write_executable};
use std::process::Command;
use tempfile::TempDir;

/// Runs a program with the C library of Debian's `libc6-arm64-cross`.
const QEMU: &str = "qemu-aarch64 -L /usr/aarch64-linux-gnu";

/// The unpacked artifacts of one architecture, and a script for each program that runs it on this host.
struct Platform {
    scripts: Utf8PathBuf,
    _directory: TempDir,
}

impl Platform {
    fn amd64() -> Result<Self> {
        Self::new("x86_64", "", "")
    }

    fn arm64() -> Result<Self> {
        Self::new("aarch64", QEMU, "")
    }

    /// Uses glibc 2.34, the version of Amazon Linux 2023. Ubuntu 22.04 has 2.35.
    fn with_old_glibc(cpu: &str, emulator: &str, loader: &str) -> Result<Self> {
        let part = Parts::locate()?.etcd(EtcdVersion::DEFAULT)?.with_file_name("glibc-2.34");
        let libraries = part.join(format!("env/{cpu}-conda-linux-gnu/sysroot/lib64"));
        ensure!(libraries.is_dir(), "{libraries} is missing; install it: cargo xtask parts glibc-2.34");

        Self::new(cpu, emulator, &format!("'{libraries}/{loader}' --library-path '{libraries}'"))
    }

    /// `emulator` and `loader` are command prefixes, and may be empty.
    fn new(cpu: &str, emulator: &str, loader: &str) -> Result<Self> {
        let packages = std::env::var("E2D_TEST_RELEASE_PACKAGES").context("run: cargo xtask platforms")?;
        let directory = tempfile::tempdir()?;
        let root = Utf8PathBuf::try_from(directory.path().to_owned())?;
        let extract = format!(
            "tar --extract --strip-components 1 --file '{packages}'/e2d-bundle-*-{cpu}.tgz
             tar --extract --strip-components 2 --file '{packages}'/control-plane-*-{cpu}.tar.gz"
        );
        run_command(Command::new("sh").args(["-euc", &extract]).current_dir(&root))?;

        // etcd is statically linked, so it takes no loader.
        let programs = [("e2d", loader), ("control-plane", loader), ("etcd", ""), ("etcdctl", ""), ("etcdutl", "")];
        let scripts = root.join("scripts");
        fs_err::create_dir(&scripts)?;
        for (name, loader) in programs {
            let script = format!("#!/bin/sh\nLD_BIND_NOW=1 exec {emulator} {loader} '{root}/{name}' \"$@\"\n");
            write_executable(scripts.join(name), script)?;
        }

        Ok(Self { scripts, _directory: directory })
    }

    fn install_on(&self, machine: &mut Machine) {
        machine.e2d = self.scripts.join("e2d");
        machine.etcd.clone_from(&self.scripts);
    }
}

#[test]
fn arm64_restores_every_release_and_amd64_restores_its_backups() -> Result<()> {
    let emulated = Platform::arm64()?;
    let native = Platform::amd64()?;

    for (release, _) in RELEASES {
        let mut machine = unpack("arm64", release)?;

        emulated.install_on(&mut machine);
        fs_err::remove_dir_all(&machine.data)?;
        let (node, _) = start_with_expected_keys(&machine, &[])?;
        machine.etcdctl(&[], "put arm64/1 snapshot")?;
        machine.cli_ok(&["snapshot", "save"])?;
        machine.etcdctl(&[], "put arm64/2 delta")?;
        Machine::stop(node)?;

        native.install_on(&mut machine);
        fs_err::remove_dir_all(&machine.data)?;
        let (node, _) = start_with_expected_keys(&machine, &[])?;
        let values = machine.etcdctl(&[], "get --prefix arm64/ --print-value-only")?;
        ensure!(values == "snapshot\ndelta\n", "restored {values:?} on top of {release}");
        Machine::stop(node)?;

        machine.passed(&log_gate())?;
    }
    Ok(())
}

#[test]
fn arm64_starts_on_the_data_directory_of_every_release() -> Result<()> {
    let platform = Platform::arm64()?;

    for (release, cluster_id) in RELEASES {
        let mut machine = unpack("arm64-data", release)?;
        platform.install_on(&mut machine);

        let served = serve_expected_keys(&machine, &[])?;
        ensure!(served == cluster_id, "the node restored instead of using the data of {release}");
        machine.passed(&log_gate())?;
    }
    Ok(())
}

#[test]
fn both_architectures_run_on_the_oldest_glibc() -> Result<()> {
    for (cpu, emulator, loader) in [("x86_64", "", "ld-linux-x86-64.so.2"), ("aarch64", QEMU, "ld-linux-aarch64.so.1")]
    {
        let platform = Platform::with_old_glibc(cpu, emulator, loader)?;
        let mut machine = unpack("glibc", "8f091764")?;
        platform.install_on(&mut machine);

        fs_err::remove_dir_all(&machine.data)?;
        serve_expected_keys(&machine, &[])?;

        let clusters = fixture("8f091764").join("clusters.yaml");
        fs_err::copy(clusters, machine.dir().join("clusters.yaml"))?;
        let mut render = machine.command(platform.scripts.join("control-plane"));
        let template = run_command(render.args(["template", "--placeholders"]))?;
        ensure!(template.contains("AWS::AutoScaling::AutoScalingGroup"), "{template}");

        machine.passed(&log_gate())?;
    }
    Ok(())
}
