//! Builds earlier releases from git history, for the upgrade tests.

use super::golang::build_if_stale;
use super::lock::Lock;
use super::{Installed, parse_version};
use crate::arch::Arch;
use crate::checkout::Checkout;
use crate::package::{BINARIES, compile_release};
use crate::program::{self, git, read, run};
use crate::workspace::Workspace;
use anyhow::{Context, Result};
use camino::Utf8Path;
use std::path::Path;
use std::process::Command;

const NAME: &str = "e2d-2bf9cee";
const COMMIT: &str = "2bf9cee6cef221e1a03e65f6f1ea8741ced1544c";

const PACKAGES_NAME: &str = "packages-8f091764";
const PACKAGES_COMMIT: &str = "8f091764c769f317b93bac039c497f0a72a26417";

const LAST_NAME: &str = "release-4c4a6602";
const LAST_COMMIT: &str = "4c4a6602f17ee9f12afb86213bcb956f9ca2f32c";

/// Builds the binary unless it is cached. Only a build needs the history.
pub(super) fn install(workspace: &Workspace) -> Result<Installed> {
    let directory = workspace.parts().join(NAME);
    let binary = directory.join("e2d");
    let _lock = Lock::acquire(&directory)?;
    build_if_stale(&directory, COMMIT, || {
        let source = tempfile::tempdir_in(&directory)?;
        export(&workspace.root, NAME, COMMIT, source.path())?;
        let mut cargo = program::cargo();
        cargo.current_dir(source.path()).args(["build", "--locked", "--package", "e2d", "--target-dir", "target"]);
        run(cargo.env("CARGO_INCREMENTAL", "0").env("CARGO_PROFILE_DEV_DEBUG", "false"))?;
        Ok(fs_err::rename(source.path().join("target/debug/e2d"), &binary)?)
    })?;
    let version = parse_version(&read(Command::new(&binary).arg("--version"))?);
    Ok(Installed { name: NAME.into(), version, path: binary.into(), usage: "called by tests, as the first release" })
}

/// Packages a development build of release 0.2.0 with that release's own xtask, unless the packages are cached.
pub(super) fn install_packages(workspace: &Workspace) -> Result<Installed> {
    let directory = workspace.parts().join(PACKAGES_NAME);
    let packages = directory.join("packages");
    let _lock = Lock::acquire(&directory)?;

    build_if_stale(&directory, PACKAGES_COMMIT, || {
        let source = tempfile::tempdir_in(&directory)?;
        export(&workspace.root, PACKAGES_NAME, PACKAGES_COMMIT, source.path())?;

        let target = source.path().join("target");
        let cargo = |arguments: &[&str]| {
            let mut command = program::cargo();
            command.args(arguments).current_dir(source.path());
            command.env("CARGO_TARGET_DIR", &target).env("E2D_BUILD_COMMIT", PACKAGES_COMMIT);
            run(command.env("CARGO_INCREMENTAL", "0").env("CARGO_PROFILE_DEV_DEBUG", "false"))
        };
        cargo(&["build", "--locked", "--package", "e2d", "--package", "control-plane"])?;
        cargo(&["xtask", "package", "--binaries", "target/debug"])?;

        if packages.exists() {
            fs_err::remove_dir_all(&packages)?;
        }
        Ok(fs_err::rename(target.join("debug/packages"), &packages)?)
    })?;

    let usage = "installed by tests, which upgrade them";
    Ok(Installed { name: PACKAGES_NAME.into(), version: "0.2.0".into(), path: packages.into(), usage })
}

/// Builds release 0.4.0 as it ships: `e2d` and `control-plane`, their `packages`, and the charts in `helm`.
pub(super) fn install_last(workspace: &Workspace) -> Result<Installed> {
    let directory = workspace.parts().join(LAST_NAME);
    let _lock = Lock::acquire(&directory)?;

    build_if_stale(&directory, LAST_COMMIT, || {
        ensure_history(&workspace.root, LAST_NAME, LAST_COMMIT)?;
        let checkout = Checkout::of(workspace, LAST_COMMIT, LAST_COMMIT)?;

        let built = compile_release(&checkout.workspace, Arch::HOST, &BINARIES)?;
        for name in BINARIES {
            fs_err::copy(built.join(name), directory.join(name))?;
        }

        run(Command::new("cp").arg("--recursive").arg(checkout.workspace.root.join("deploy/helm")).arg(&directory))?;
        run(checkout.workspace.cargo().args(["xtask", "package", "--binaries", directory.as_str()]))
    })?;

    let usage = "installed by tests, which upgrade it";
    Ok(Installed { name: LAST_NAME.into(), version: "0.4.0".into(), path: directory.into(), usage })
}

fn export(repository: &Utf8Path, part: &str, commit: &str, into: &Path) -> Result<()> {
    ensure_history(repository, part, commit)?;

    let archive = into.join("source.tar");
    read(git(repository, &["archive", "--output"]).arg(&archive).arg(commit))?;
    run(Command::new("tar").current_dir(into).arg("-xf").arg(&archive))
}

fn ensure_history(repository: &Utf8Path, part: &str, commit: &str) -> Result<()> {
    read(&mut git(repository, &["cat-file", "-e", commit])).map(drop).with_context(|| {
        format!(
            "cannot read commit {commit} in {repository}; run `git fetch --unshallow` in your checkout, and \
             then `cargo xtask parts {part}`"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_history_is_reported_with_the_fix() {
        let clone = tempfile::tempdir().unwrap();
        read(Command::new("git").arg("init").arg(clone.path())).unwrap();
        let error = export(Utf8Path::from_path(clone.path()).unwrap(), NAME, COMMIT, clone.path()).unwrap_err();
        assert!(error.to_string().contains("git fetch --unshallow"), "{error}");
    }
}
