//! Builds the release binaries with cargo-zigbuild, which links against a chosen glibc for either architecture.

use super::elf::{Elf, OLDEST_GLIBC};
use crate::arch::Arch;
use crate::parts::{self, Part};
use crate::program::{read, run};
use crate::workspace::Workspace;
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

/// Each is also the name of its package.
pub(crate) const BINARIES: [&str; 2] = ["e2d", "control-plane"];

/// Builds these binaries, checks that they need no newer glibc than promised, and returns their directory.
pub(crate) fn release(workspace: &Workspace, arch: Arch, binaries: &[&str]) -> Result<Utf8PathBuf> {
    let target = arch.rust_target();
    install_target(workspace, &target)?;
    parts::install(workspace, Part::Protoc)?;
    let zigbuild = Utf8PathBuf::from(parts::install(workspace, Part::CargoZigbuild)?.path);

    let mut build = workspace.enter(Command::new(&zigbuild));
    build.args(["zigbuild", "--release", "--locked", "--target", &format!("{target}.{OLDEST_GLIBC}")]);
    // Naming both packages gives the dependencies the same features, and so the same code, whichever binary is built.
    build.args(BINARIES.iter().flat_map(|package| ["--package", package]));
    build.args(binaries.iter().flat_map(|binary| ["--bin", binary]));
    build.env("CARGO_ZIGBUILD_PYTHON_PATH", zigbuild.with_file_name("python"));
    // Unlike GCC, Zig keeps the frame pointer, which takes one of x86-64's few registers from zstd's inner loops.
    build.env("CFLAGS_x86_64_unknown_linux_gnu", "-fomit-frame-pointer");
    run(&mut build)?;

    let directory = workspace.target.join(target).join("release");
    for binary in binaries {
        Elf::read(&directory.join(binary))?.check_portable(binary)?;
    }
    Ok(directory)
}

fn install_target(workspace: &Workspace, target: &str) -> Result<()> {
    let mut rustc = Command::new("rustc");
    rustc.args(["--print", "target-libdir", "--target", target]).current_dir(&workspace.root);
    if Utf8Path::new(read(&mut rustc)?.trim()).is_dir() {
        return Ok(());
    }

    run(Command::new("rustup").args(["target", "add", target]).current_dir(&workspace.root))
        .with_context(|| format!("Rust's standard library for {target} is missing; run: rustup target add {target}"))
}
