//! Installs four etcd versions in the cache directory.
//!
//! 3.4 is unpacked from Debian's package, so that no service starts. The others are built with Go.

use super::golang::{self, build_if_stale};
use super::lock::Lock;
use super::{EtcdVersion, Installed, debian, packaging, parse_version};
use crate::arch::Arch;
use crate::program::read;
use crate::workspace::Workspace;
use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

/// Each binary and its Go package.
const BINARIES: [(&str, &str); 3] = [
    ("etcd", "go.etcd.io/etcd/server/v3"),
    ("etcdctl", "go.etcd.io/etcd/etcdctl/v3"),
    ("etcdutl", "go.etcd.io/etcd/etcdutl/v3"),
];

/// Unpacks Debian's etcd and etcdctl. etcd 3.4 has no etcdutl.
pub(super) fn install_packaged(workspace: &Workspace, version: EtcdVersion) -> Result<Installed> {
    let dir = install_dir(workspace, version);
    let _lock = Lock::acquire(&dir)?;
    build_if_stale(&dir, "Debian's etcd-server and etcd-client", || {
        let temporary = tempfile::tempdir_in(&dir)?;
        let unpacked = Utf8Path::from_path(temporary.path()).context("the cache directory's path is not UTF-8")?;
        debian::unpack(&["etcd-server", "etcd-client"], unpacked)?;
        let found = parse_version(&read(Command::new(unpacked.join("usr/bin/etcd")).arg("--version"))?);
        if !found.starts_with("3.4.") {
            bail!("this system packages etcd {found}; etcd 3.4 requires Debian 12, and newer versions require Go");
        }
        for binary in ["etcd", "etcdctl"] {
            fs_err::rename(unpacked.join("usr/bin").join(binary), dir.join(binary))?;
        }
        Ok(())
    })?;
    describe(&dir, version)
}

/// Builds etcd, etcdctl and etcdutl.
pub(super) fn install_built(workspace: &Workspace, version: EtcdVersion) -> Result<Installed> {
    describe(&golang::build(workspace, &format!("etcd-{}", version.name()), &BINARIES)?, version)
}

/// The Go module that pins the patch version which releases carry.
pub(crate) fn bundled_etcd_module(workspace: &Workspace, minor: EtcdVersion) -> Utf8PathBuf {
    workspace.root.join(format!("tests/parts/etcd-{}", minor.name()))
}

/// Builds static binaries, like etcd's own releases.
pub(crate) fn bundled_etcd(workspace: &Workspace, arch: Arch, minor: EtcdVersion) -> Result<Installed> {
    let name = if minor == EtcdVersion::DEFAULT {
        format!("bundled-etcd-{}", arch.name())
    } else {
        format!("bundled-etcd-{}-{}", minor.name(), arch.name())
    };
    let source = bundled_etcd_module(workspace, minor);
    let env = golang::static_go_env(arch);
    let dir = golang::build_with_env(&source, workspace.parts().join(&name), &BINARIES, "", &env)?;

    let version = parse_version(&read(arch.command(&dir.join("etcd")).arg("--version"))?);
    Ok(Installed { name, version, path: dir.into(), usage: packaging::USAGE })
}

fn describe(dir: &Utf8Path, version: EtcdVersion) -> Result<Installed> {
    let text = read(Command::new(dir.join("etcd")).arg("--version"))?;
    let usage = if version == EtcdVersion::V3_4 {
        "e2d run --etcd-bin-dir PATH (a restore requires etcdutl 3.5.10 or newer)"
    } else {
        "e2d run --etcd-bin-dir PATH"
    };
    Ok(Installed {
        name: format!("etcd-{}", version.name()),
        version: parse_version(&text),
        path: dir.to_string(),
        usage,
    })
}

fn install_dir(workspace: &Workspace, version: EtcdVersion) -> Utf8PathBuf {
    workspace.parts().join(format!("etcd-{}", version.name()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contributing_names_the_pinned_versions() {
        let manifest_dir = Utf8PathBuf::from(std::env::var("CARGO_MANIFEST_DIR").unwrap());
        let root = manifest_dir.parent().unwrap();
        let guide = fs_err::read_to_string(root.join("CONTRIBUTING.md")).unwrap();
        for version in ["3.5", "3.6", "3.7"] {
            let modules = fs_err::read_to_string(root.join(format!("tests/parts/etcd-{version}/go.mod"))).unwrap();
            let line = modules.lines().find(|line| line.contains("go.etcd.io/etcd/server/v3 v")).unwrap();
            let pinned = parse_version(line.trim().trim_end_matches("// indirect"));
            assert!(guide.contains(&pinned), "CONTRIBUTING.md does not name etcd {pinned}");
        }
    }
}
