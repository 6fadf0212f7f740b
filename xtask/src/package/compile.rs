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
    build.args(["--config", &remap_paths(&target, &Locations::of(workspace)?)]);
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

/// The directories of this machine whose paths rustc writes into panic messages. Cargo already passes the workspace's
/// own sources by relative paths.
struct Locations {
    cargo_home: Utf8PathBuf,
    /// Has the sources that build scripts generate.
    target: Utf8PathBuf,
    sysroot: Utf8PathBuf,
    compiler_commit: String,
}

impl Locations {
    fn of(workspace: &Workspace) -> Result<Self> {
        let rustc = |arguments: &[&str]| read(workspace.enter(Command::new("rustc")).args(arguments));
        let version = rustc(&["--version", "--verbose"])?;
        let commit = version.lines().find_map(|line| line.strip_prefix("commit-hash: "));

        let default_home = || std::env::var("HOME").map(|home| format!("{home}/.cargo"));
        let cargo_home = std::env::var("CARGO_HOME").or_else(|_| default_home());

        Ok(Self {
            cargo_home: cargo_home.context("neither CARGO_HOME nor HOME is set")?.into(),
            target: workspace.target.clone(),
            sysroot: rustc(&["--print", "sysroot"])?.trim().into(),
            compiler_commit: commit.context("rustc does not report its commit")?.to_owned(),
        })
    }
}

/// Returns a Cargo setting that replaces those paths, so that a commit gives the same binaries in any directory.
fn remap_paths(target: &str, locations: &Locations) -> String {
    let replacements = [
        (locations.cargo_home.clone(), "/cargo".to_owned()),
        (locations.target.clone(), "/target".to_owned()),
        // With the component `rust-src`, rustc names its copy of the standard library instead of this path.
        (locations.sysroot.join("lib/rustlib/src/rust"), format!("/rustc/{}", locations.compiler_commit)),
    ];
    let flags = replacements.map(|(from, to)| format!("--remap-path-prefix={from}={to}"));

    format!("target.{target}.rustflags={}", toml::Value::from(flags.to_vec()))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_with_spaces_and_quotes_stay_one_flag_each() {
        let locations = Locations {
            cargo_home: "/home/a user/.cargo".into(),
            target: "/src/\"e2d\"/target".into(),
            sysroot: "/rust".into(),
            compiler_commit: "0123abc".into(),
        };

        let setting: toml::Table = remap_paths("x86_64-unknown-linux-gnu", &locations).parse().unwrap();

        let expected = vec![
            "--remap-path-prefix=/home/a user/.cargo=/cargo",
            "--remap-path-prefix=/src/\"e2d\"/target=/target",
            "--remap-path-prefix=/rust/lib/rustlib/src/rust=/rustc/0123abc",
        ];
        assert_eq!(setting["target"]["x86_64-unknown-linux-gnu"]["rustflags"], expected.into());
    }
}
