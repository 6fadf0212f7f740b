//! Builds cert-manager's controllers, and copies its CRDs beside them.

use super::{Installed, golang};
use crate::program::read;
use crate::workspace::Workspace;
use anyhow::{Context, Result};
use camino::Utf8Path;
use serde_json::Value;
use std::process::Command;

const NAME: &str = "cert-manager";
const MODULE: &str = "github.com/cert-manager/cert-manager";
const RESOURCES: [&str; 4] = ["certificaterequests", "certificates", "clusterissuers", "issuers"];

pub(super) fn install(workspace: &Workspace) -> Result<Installed> {
    let directory = golang::build(workspace, NAME, &[(NAME, ".")])?;

    let mut download = Command::new("go");
    download.args(["mod", "download", "-json", MODULE]).current_dir(workspace.root.join("tests/parts").join(NAME));
    let module: Value = serde_json::from_str(&read(&mut download)?)?;
    let field = |name: &str| module[name].as_str().with_context(|| format!("Go reports no {name} for {MODULE}"));

    let crds = Utf8Path::new(field("Dir")?).join("deploy/crds");
    let documents =
        RESOURCES.map(|resource| fs_err::read_to_string(crds.join(format!("cert-manager.io_{resource}.yaml"))));
    let documents: Vec<String> = documents.into_iter().collect::<Result<_, _>>()?;
    fs_err::write(directory.join("crds.yaml"), documents.join("\n---\n"))?;

    let version = field("Version")?.trim_start_matches('v').into();
    Ok(Installed { name: NAME.into(), version, path: directory.join(NAME).into(), usage: "called by tests" })
}
