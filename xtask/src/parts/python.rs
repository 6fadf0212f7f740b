//! Installs Python tools into virtual environments, pinned by `requirements.txt` under `tests/parts`.

use super::golang::build_if_stale;
use super::lock::Lock;
use super::{Installed, debian};
use crate::out;
use crate::program::{read, run};
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::Command;

/// Installs a tool, unless it is already installed from the same requirements and Python version.
pub(super) fn install(workspace: &Workspace, name: &str, program: &str, usage: &'static str) -> Result<Installed> {
    debian::install("python3", has_venv, &["python3-venv"])?;
    let dir = workspace.parts().join(name);
    let requirements = workspace.root.join("tests/parts").join(name).join("requirements.txt");
    let text = fs_err::read_to_string(&requirements)?;
    let inputs = format!("{}{text}", read(Command::new("python3").arg("--version"))?);
    let pinned = text.lines().find_map(|line| line.strip_prefix(&format!("{name}=="))).unwrap_or("unknown").to_owned();
    let _lock = Lock::acquire(&dir)?;
    let environment = dir.join("env");
    build_if_stale(&dir, &inputs, || {
        out::note(&format!("installing {name} (half a minute)"));
        run(Command::new("python3").args(["-m", "venv", "--clear", environment.as_str()]))?;
        let mut pip = Command::new(environment.join("bin/pip"));
        pip.args(["install", "--quiet", "--disable-pip-version-check", "--no-deps"]);
        run(pip.args(["--requirement", requirements.as_str()]))
    })?;
    let path = environment.join("bin").join(program).into();
    Ok(Installed { name: name.into(), version: pinned, path, usage })
}

/// Whether Python can create virtual environments. Debian ships that in a separate package.
fn has_venv() -> bool {
    read(Command::new("python3").args(["-c", "import ensurepip, venv"])).is_ok()
}
