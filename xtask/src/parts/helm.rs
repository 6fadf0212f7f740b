//! Installs helm: version 4 from conda-forge, or else version 3 from source. The add-ons support both.

use super::{Installed, conda, golang, number};
use crate::program;
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::Command;

const PREBUILT: &str = "kubernetes-helm=4.2.0";

pub(super) fn install(workspace: &Workspace) -> Result<Installed> {
    let directory = workspace.parts().join("helm");
    let path = directory.join("helm");
    // conda's binary is a symlink; an earlier source build is not.
    let is_built = path.is_file() && !path.is_symlink();
    if is_built || !conda::install(&directory, &[PREBUILT.into()], &["helm"]) {
        golang::build(workspace, "helm", &[("helm", "helm.sh/helm/v3/cmd/helm")])?;
    }
    let version = number(&program::read(Command::new(&path).args(["version", "--template={{.Version}}"]))?);
    Ok(Installed { name: "helm".into(), version, path: path.into(), starts: "control-plane addons apply --helm PATH" })
}
