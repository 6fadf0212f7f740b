//! Installs four etcd versions in the cache directory.
//!
//! 3.4 is unpacked from Debian's package, so that no service starts. The others are built with Go.

use super::golang::{self, unless_made};
use super::lock::Lock;
use super::{EtcdVersion, Installed, debian, number};
use crate::program::read;
use crate::workspace::Workspace;
use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

/// Each binary and its Go package.
const PROGRAMS: [(&str, &str); 3] = [
    ("etcd", "go.etcd.io/etcd/server/v3"),
    ("etcdctl", "go.etcd.io/etcd/etcdctl/v3"),
    ("etcdutl", "go.etcd.io/etcd/etcdutl/v3"),
];

/// Unpacks Debian's etcd and etcdctl. etcd 3.4 has no etcdutl.
pub(super) fn install_packaged(workspace: &Workspace, version: EtcdVersion) -> Result<Installed> {
    let folder = folder(workspace, version);
    let _lock = Lock::of(&folder)?;
    unless_made(&folder, "Debian's etcd-server and etcd-client", || {
        let fresh = tempfile::tempdir_in(&folder)?;
        let unpacked = Utf8Path::from_path(fresh.path()).context("the cache folder's path is not UTF-8")?;
        debian::unpack(&["etcd-server", "etcd-client"], unpacked)?;
        let found = number(&read(Command::new(unpacked.join("usr/bin/etcd")).arg("--version"))?);
        if !found.starts_with("3.4.") {
            bail!(
                "this system's packages hold etcd {found}; 3.4 comes with Debian 12, and newer ones are built by Go 1.21 or newer"
            );
        }
        for program in ["etcd", "etcdctl"] {
            fs_err::rename(unpacked.join("usr/bin").join(program), folder.join(program))?;
        }
        Ok(())
    })?;
    row(&folder, version)
}

/// Builds etcd, etcdctl and etcdutl.
pub(super) fn install_built(workspace: &Workspace, version: EtcdVersion) -> Result<Installed> {
    row(&golang::build(workspace, &format!("etcd-{}", version.name()), &PROGRAMS)?, version)
}

fn row(folder: &Utf8Path, version: EtcdVersion) -> Result<Installed> {
    let text = read(Command::new(folder.join("etcd")).arg("--version"))?;
    let starts = if version == EtcdVersion::V3_4 {
        "e2d run --etcd-bin-dir PATH (a restore takes an etcdutl of 3.5.10 or newer)"
    } else {
        "e2d run --etcd-bin-dir PATH"
    };
    Ok(Installed { name: format!("etcd-{}", version.name()), version: number(&text), path: folder.to_string(), starts })
}

fn folder(workspace: &Workspace, version: EtcdVersion) -> Utf8PathBuf {
    workspace.parts().join(format!("etcd-{}", version.name()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contributing_names_the_pinned_versions() {
        let own = Utf8PathBuf::from(std::env::var("CARGO_MANIFEST_DIR").unwrap());
        let root = own.parent().unwrap();
        let guide = fs_err::read_to_string(root.join("CONTRIBUTING.md")).unwrap();
        for version in ["3.5", "3.6", "3.7"] {
            let modules = fs_err::read_to_string(root.join(format!("tests/parts/etcd-{version}/go.mod"))).unwrap();
            let line = modules.lines().find(|line| line.contains("go.etcd.io/etcd/server/v3 v")).unwrap();
            let pinned = number(line.trim().trim_end_matches("// indirect"));
            assert!(guide.contains(&pinned), "CONTRIBUTING.md does not name etcd {pinned}");
        }
    }
}
