//! Prebuilt binaries from conda-forge. They are optional: every caller has a fallback.

use super::golang::build_if_stale;
use super::lock::Lock;
use crate::out;
use crate::program::{find, run};
use anyhow::Result;
use camino::Utf8Path;
use std::process::Command;

/// Installs `packages` (`name=version`) below `directory` and links `binaries` into it. Returns whether that worked.
pub(super) fn install(directory: &Utf8Path, packages: &[String], binaries: &[&str]) -> bool {
    let Some(micromamba) = find("micromamba") else { return false };
    let create = || -> Result<()> {
        let prefix = directory.join("env");
        if prefix.exists() {
            fs_err::remove_dir_all(&prefix)?;
        }
        let mut command = Command::new(micromamba);
        command.args(["create", "--yes", "--quiet", "--override-channels", "--channel", "conda-forge", "--prefix"]);
        run(command.arg(&prefix).args(packages))?;
        for binary in binaries.iter().filter(|binary| !directory.join(binary).is_symlink()) {
            fs_err::os::unix::fs::symlink(format!("env/bin/{binary}"), directory.join(binary))?;
        }
        Ok(())
    };
    let result = Lock::acquire(directory).and_then(|_lock| build_if_stale(directory, &packages.join(" "), create));
    if let Err(error) = &result {
        out::note(&format!("warning: {error:#}; continuing without conda-forge"));
    }
    result.is_ok()
}
