//! Installs Node.js packages, pinned by `package-lock.json` under `tests/parts`.

use super::Installed;
use super::golang::build_if_stale;
use super::language::NODE;
use super::lock::Lock;
use crate::program::run;
use crate::workspace::Workspace;
use anyhow::Result;
use serde_json::Value;
use std::process::Command;

/// Installs `package` and the wrapper script `name`, unless both are up to date.
pub(super) fn install(workspace: &Workspace, name: &str, package: &str, usage: &'static str) -> Result<Installed> {
    NODE.version_in(&workspace.root)?;
    let (source, directory) = (workspace.root.join("tests/parts").join(name), workspace.parts().join(name));
    let pins = fs_err::read_to_string(source.join("package-lock.json"))?;
    let _lock = Lock::acquire(&directory)?;
    let script = fs_err::read_to_string(source.join(name))?;
    build_if_stale(&directory, &format!("{pins}{script}"), || {
        for file in ["package.json", "package-lock.json", name] {
            fs_err::copy(source.join(file), directory.join(file))?;
        }
        run(Command::new("npm").args(["ci", "--ignore-scripts", "--no-audit", "--no-fund"]).current_dir(&directory))
    })?;
    let pins: Value = serde_json::from_str(&pins)?;
    let version = pins["packages"][""]["dependencies"][package].as_str().unwrap_or("unknown").into();
    Ok(Installed { name: name.into(), version, path: directory.join(name).into(), usage })
}
