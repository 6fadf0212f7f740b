//! Installs the tools of `cargo xtask package` that need more than one package manager call.

use super::golang::build_if_stale;
use super::lock::Lock;
use super::{Installed, conda, debian, on_path};
use crate::arch::Arch;
use crate::program::{read, run};
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::Command;

pub(super) const USAGE: &str = "cargo xtask package";
const SYFT_VERSION: &str = "1.44.0";

/// Installs what runs and strips the other architecture's binaries. No binfmt handler is registered.
pub(super) fn install_qemu_user() -> Result<Installed> {
    let arch = Arch::FOREIGN;
    let binutils = format!("binutils-{}-linux-gnu", arch.cpu().replace('_', "-"));
    debian::install(&arch.strip(), || true, &[&binutils])?;

    let qemu = format!("qemu-{}", arch.cpu());
    let libc = format!("libc6-{}-cross", arch.name());
    let libgcc = format!("libgcc-s1-{}-cross", arch.name());
    let has_libraries = || arch.cross_root().join("lib/libgcc_s.so.1").exists();
    debian::install(&qemu, has_libraries, &["qemu-user", &libc, &libgcc])?;

    on_path(&qemu, &["--version"], USAGE)
}

/// Returns the stdout of `command`, which runs only if `inputs` differ from those of the last call with this `name`.
pub(crate) fn cached_output(workspace: &Workspace, name: &str, inputs: &str, command: &mut Command) -> Result<String> {
    let directory = workspace.parts().join(name);
    let file = directory.join("output");

    let _lock = Lock::acquire(&directory)?;
    build_if_stale(&directory, inputs, || Ok(fs_err::write(&file, read(command)?)?))?;
    Ok(fs_err::read_to_string(file)?)
}

/// Installs Syft from conda-forge, or else builds it with Go.
pub(super) fn install_syft(workspace: &Workspace) -> Result<Installed> {
    let mut directory = workspace.parts().join("syft");
    if !conda::install(&directory, &[format!("syft={SYFT_VERSION}")], &["syft"]) {
        directory.push("built");
        let package = format!("github.com/anchore/syft/cmd/syft@v{SYFT_VERSION}");
        let mut go = Command::new("go");
        go.args(["install", &format!("-ldflags=-s -w -X main.version={SYFT_VERSION}"), &package]);

        let _lock = Lock::acquire(&directory)?;
        build_if_stale(&directory, &package, || run(go.env("GOBIN", &directory)))?;
    }

    let path = directory.join("syft").into();
    Ok(Installed { name: "syft".into(), version: SYFT_VERSION.into(), path, usage: USAGE })
}
