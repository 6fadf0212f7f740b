//! Installs Python tools into virtual environments, pinned by `requirements.txt` under `tests/parts`.

use super::Installed;
use super::golang::build_if_stale;
use super::language::PYTHON;
use super::lock::Lock;
use crate::out;
use crate::program::run;
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::Command;

/// Installs a tool, unless it is already installed from the same requirements and Python version.
pub(super) fn install(workspace: &Workspace, name: &str, program: &str, usage: &'static str) -> Result<Installed> {
    let python = PYTHON.version_in(&workspace.root)?;
    let dir = workspace.parts().join(name);
    let requirements = workspace.root.join("tests/parts").join(name).join("requirements.txt");
    let text = fs_err::read_to_string(&requirements)?;
    let inputs = format!("{python}\n{text}");
    let pinned = text.lines().find_map(|line| line.strip_prefix(&format!("{name}=="))).unwrap_or("unknown").to_owned();
    let _lock = Lock::acquire(&dir)?;
    let environment = dir.join("env");
    build_if_stale(&dir, &inputs, || {
        out::note(&format!("installing {name} (half a minute)"));
        run(Command::new("python3")
            .args(["-m", "venv", "--clear", environment.as_str()])
            .current_dir(&workspace.root))?;
        let mut pip = Command::new(environment.join("bin/pip"));
        pip.args(["install", "--quiet", "--disable-pip-version-check", "--no-deps"]);
        run(pip.args(["--requirement", requirements.as_str()]))
    })?;
    let path = environment.join("bin").join(program).into();
    Ok(Installed { name: name.into(), version: pinned, path, usage })
}
