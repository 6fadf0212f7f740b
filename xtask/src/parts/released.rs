//! Builds earlier releases from git history, for the upgrade tests.

use super::golang::build_if_stale;
use super::lock::Lock;
use super::{Installed, parse_version};
use crate::package::BINARIES;
use crate::program::{self, git, read, run};
use crate::workspace::Workspace;
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;
use tempfile::TempDir;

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
        let release = Release::export(workspace, NAME, COMMIT)?;
        let built = release.build(&["e2d"])?;
        Ok(fs_err::copy(built.join("e2d"), &binary).map(drop)?)
    })?;

    let version = parse_version(&read(Command::new(&binary).arg("--version"))?);
    Ok(Installed { name: NAME.into(), version, path: binary.into(), usage: "called by tests, as the first release" })
}

/// Builds the packages of release 0.2.0, unless they are cached.
pub(super) fn install_packages(workspace: &Workspace) -> Result<Installed> {
    let directory = workspace.parts().join(PACKAGES_NAME);
    let packages = directory.join("packages");
    let _lock = Lock::acquire(&directory)?;

    build_if_stale(&directory, PACKAGES_COMMIT, || {
        let release = Release::export(workspace, PACKAGES_NAME, PACKAGES_COMMIT)?;
        let built = release.build(&BINARIES)?;
        release.package(&built, &packages)
    })?;

    let usage = "installed by tests, which upgrade them";
    Ok(Installed { name: PACKAGES_NAME.into(), version: "0.2.0".into(), path: packages.into(), usage })
}

/// Builds release 0.4.0: `e2d` and `control-plane`, their `packages`, and the charts in `helm`.
pub(super) fn install_last(workspace: &Workspace) -> Result<Installed> {
    let directory = workspace.parts().join(LAST_NAME);
    let _lock = Lock::acquire(&directory)?;

    build_if_stale(&directory, LAST_COMMIT, || {
        let release = Release::export(workspace, LAST_NAME, LAST_COMMIT)?;
        let built = release.build(&BINARIES)?;
        for name in BINARIES {
            fs_err::copy(built.join(name), directory.join(name))?;
        }

        run(Command::new("cp").arg("--recursive").arg(release.source.path().join("deploy/helm")).arg(&directory))?;
        release.package(&built, &directory.join("packages"))
    })?;

    let usage = "installed by tests, which upgrade it";
    Ok(Installed { name: LAST_NAME.into(), version: "0.4.0".into(), path: directory.into(), usage })
}

/// The sources of an earlier release.
///
/// The releases have most dependencies in common, and few with the current code. So they share a target directory,
/// and leave the current one alone.
struct Release {
    commit: &'static str,
    /// The commit's Unix time. A package's version has it, so that later builds are upgrades.
    time: String,
    source: TempDir,
    target: Utf8PathBuf,
    _lock: Lock,
}

impl Release {
    fn export(workspace: &Workspace, part: &str, commit: &'static str) -> Result<Self> {
        ensure_history(&workspace.root, part, commit)?;
        let time = read(&mut git(&workspace.root, &["log", "-1", "--format=%ct", commit, "--"]))?.trim().to_owned();

        let directory = workspace.cache.join("releases");
        let lock = Lock::acquire(&directory)?;
        let source = tempfile::tempdir_in(&directory)?;

        let archive = source.path().join("source.tar");
        read(git(&workspace.root, &["archive", "--output"]).arg(&archive).arg(commit))?;
        // With the times of the commit, Cargo would take another release's crates for up to date.
        run(Command::new("tar").current_dir(source.path()).args(["--touch", "-xf"]).arg(&archive))?;

        Ok(Self { commit, time, source, target: directory.join("target"), _lock: lock })
    }

    /// Makes a development build of these packages, and returns the directory of the binaries.
    fn build(&self, packages: &[&str]) -> Result<Utf8PathBuf> {
        let selection = packages.iter().flat_map(|package| ["--package", package]);
        run(self.cargo().args(["build", "--locked"]).args(selection))?;
        Ok(self.target.join("debug"))
    }

    /// Packages the binaries with the release's own xtask.
    fn package(&self, binaries: &Utf8Path, destination: &Utf8Path) -> Result<()> {
        let arguments = ["xtask", "package", "--binaries", binaries.as_str()];
        run(self.cargo().args(arguments).env("SOURCE_DATE_EPOCH", &self.time))?;

        if destination.exists() {
            fs_err::remove_dir_all(destination)?;
        }
        Ok(fs_err::rename(binaries.join("packages"), destination)?)
    }

    fn cargo(&self) -> Command {
        let mut cargo = program::cargo();
        cargo.current_dir(self.source.path());
        cargo.env("CARGO_TARGET_DIR", &self.target).env("E2D_BUILD_COMMIT", self.commit);
        cargo.env("CARGO_INCREMENTAL", "0").env("CARGO_PROFILE_DEV_DEBUG", "false");
        cargo
    }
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
        let error = ensure_history(Utf8Path::from_path(clone.path()).unwrap(), NAME, COMMIT).unwrap_err();
        assert!(error.to_string().contains("git fetch --unshallow"), "{error}");
    }
}
