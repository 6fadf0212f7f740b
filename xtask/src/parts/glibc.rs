//! The oldest supported glibc for both architectures, from conda-forge's sysroot packages.
//!
//! No Debian release has this version, so without micromamba its test is left out and reported.

use super::{Installed, conda};
use crate::workspace::Workspace;
use anyhow::{Result, ensure};

const VERSION: &str = "2.34";

pub(super) fn install(workspace: &Workspace) -> Result<Installed> {
    let name = format!("glibc-{VERSION}");
    let directory = workspace.parts().join(&name);
    let packages = ["64", "aarch64"].map(|cpu| format!("sysroot_linux-{cpu}={VERSION}"));

    let is_installed = conda::install(&directory, &packages, &[]);
    ensure!(
        is_installed,
        "{name} comes only from conda-forge; put micromamba in PATH and run: cargo xtask parts {name}"
    );

    Ok(Installed { name, version: VERSION.into(), path: directory.into(), usage: "cargo xtask platforms" })
}
