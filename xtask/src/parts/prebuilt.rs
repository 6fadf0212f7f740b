//! Installs single binaries from conda-forge, or else builds them from `tests/parts`.

use super::{Installed, conda, golang, parse_version};
use crate::program;
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::Command;

pub(super) struct Binary {
    name: &'static str,
    conda_package: &'static str,
    go_package: &'static str,
    version_arguments: &'static [&'static str],
    usage: &'static str,
}

/// The source build is version 3. The add-ons support both.
pub(super) const HELM: Binary = Binary {
    name: "helm",
    conda_package: "kubernetes-helm=4.2.0",
    go_package: "helm.sh/helm/v3/cmd/helm",
    version_arguments: &["version", "--template={{.Version}}"],
    usage: "control-plane addons apply --helm PATH",
};

/// The source build is version 3.6, because the Go module of 3.7 needs a directory that it does not contain.
pub(super) const TRAEFIK: Binary = Binary {
    name: "traefik",
    conda_package: "traefik=3.7.1",
    go_package: "github.com/traefik/traefik/v3/cmd/traefik",
    version_arguments: &["version"],
    usage: "called by tests, in a Pod",
};

pub(super) const ACTIONLINT: Binary = Binary {
    name: "actionlint",
    conda_package: "actionlint=1.7.12",
    go_package: "github.com/rhysd/actionlint/cmd/actionlint",
    version_arguments: &["-version"],
    usage: "cargo xtask check",
};

pub(super) fn install(workspace: &Workspace, binary: &Binary) -> Result<Installed> {
    let name = binary.name;
    let directory = workspace.parts().join(name);
    let path = directory.join(name);
    // conda's binary is a symlink; an earlier source build is not.
    let is_built = path.is_file() && !path.is_symlink();
    if is_built || !conda::install(&directory, &[binary.conda_package.into()], &[name]) {
        golang::build(workspace, name, &[(name, binary.go_package)])?;
    }
    let version = parse_version(&program::read(Command::new(&path).args(binary.version_arguments))?);
    Ok(Installed { name: name.into(), version, path: path.into(), usage: binary.usage })
}
