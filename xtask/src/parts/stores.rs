//! Installs the S3 servers that users run.

use super::golang::build_if_stale;
use super::lock::Lock;
use super::{Installed, conda, debian, parse_version};
use crate::program::find;
use crate::workspace::Workspace;
use anyhow::{Context, Result};

const USAGE: &str = "called by tests, as a backup store";
const CEPH_PACKAGES: [&str; 3] = ["ceph-mon", "ceph-osd", "radosgw"];

pub(super) struct Server {
    binary: &'static str,
    conda_package: &'static str,
}

pub(super) const MINIO: Server = Server { binary: "minio", conda_package: "minio-server=2025.01.20.14.49.07" };
pub(super) const SEAWEEDFS: Server = Server { binary: "weed", conda_package: "seaweedfs=4.18" };
pub(super) const GARAGE: Server = Server { binary: "garage", conda_package: "garage=2.2.0" };

/// Installs the server from conda-forge, or else links the one in `PATH`.
pub(super) fn install(workspace: &Workspace, server: &Server) -> Result<Installed> {
    debian::install("curl", || true, &["curl"])?;

    let name = server.binary;
    let directory = workspace.parts().join(name);
    let path = directory.join(name);
    let is_pinned = conda::install(&directory, &[server.conda_package.into()], &[name]);
    if !is_pinned && !path.exists() {
        let own = find(name).with_context(|| format!("install micromamba, or put {name} in PATH"))?;
        fs_err::create_dir_all(&directory)?;
        fs_err::os::unix::fs::symlink(own, &path)?;
    }

    let pinned = server.conda_package.split_once('=').filter(|_| is_pinned);
    let version = pinned.map_or("unknown", |(_, version)| version).into();
    Ok(Installed { name: name.into(), version, path: path.into(), usage: USAGE })
}

/// Unpacks Debian's packages and the dependencies that this machine lacks. Installing them would start services.
pub(super) fn install_ceph(workspace: &Workspace) -> Result<Installed> {
    debian::install("curl", || true, &["curl"])?;

    let directory = workspace.parts().join("radosgw");
    let path = directory.join("radosgw");
    let _lock = Lock::acquire(&directory)?;
    build_if_stale(&directory, &CEPH_PACKAGES.join(" "), || {
        let packages = debian::with_missing_dependencies(&CEPH_PACKAGES)?;
        debian::unpack(&packages.iter().map(String::as_str).collect::<Vec<_>>(), &directory)?;

        if !path.is_symlink() {
            fs_err::os::unix::fs::symlink("usr/bin/radosgw", &path)?;
        }
        Ok(())
    })?;

    let names = directory.read_dir_utf8()?.flatten().map(|entry| entry.file_name().replace(['_', '+'], " "));
    let version = names.into_iter().find(|name| name.starts_with("radosgw ")).unwrap_or_default();
    Ok(Installed { name: "radosgw".into(), version: parse_version(&version), path: path.into(), usage: USAGE })
}
