//! Unpacks Prometheus and promtool from Debian's package, so that no service starts.

use super::golang::build_if_stale;
use super::lock::Lock;
use super::{Installed, debian, parse_version};
use crate::program::read;
use crate::workspace::Workspace;
use anyhow::{Context, Result};
use camino::Utf8Path;
use std::process::Command;

pub(super) fn install(workspace: &Workspace) -> Result<Installed> {
    let directory = workspace.parts().join("prometheus");
    let _lock = Lock::acquire(&directory)?;
    build_if_stale(&directory, "Debian's prometheus", || {
        let temporary = tempfile::tempdir_in(&directory)?;
        let unpacked = Utf8Path::from_path(temporary.path()).context("the cache directory's path is not UTF-8")?;
        for binary in ["prometheus", "promtool"] {
            let path = unpacked.join("usr/bin").join(binary);
            // Debian 12 has both in one package; later releases have a package for each.
            if !path.is_file() {
                debian::unpack(&[binary], unpacked)?;
            }
            fs_err::rename(path, directory.join(binary))?;
        }
        Ok(())
    })?;
    let version = parse_version(&read(Command::new(directory.join("prometheus")).arg("--version"))?);
    let usage = "called by tests, on deploy/prometheus";
    Ok(Installed { name: "prometheus".into(), version, path: directory.into(), usage })
}
