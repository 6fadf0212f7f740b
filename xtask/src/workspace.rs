//! Locates the workspace, its packages and the cache directory.

use crate::program::{self, cargo};
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use serde::Deserialize;
use std::process::Command;

/// The workspace that this xtask was started in.
#[derive(Debug)]
pub(crate) struct Workspace {
    /// The directory of the workspace's `Cargo.toml`.
    pub(crate) root: Utf8PathBuf,
    /// Cargo's target directory.
    pub(crate) target: Utf8PathBuf,
    /// The cache directory that all checkouts share: `E2D_CACHE`, else `$XDG_CACHE_HOME/e2d`, else `~/.cache/e2d`.
    pub(crate) cache: Utf8PathBuf,
    /// The packages of this workspace, without their dependencies.
    pub(crate) packages: Vec<Package>,
    /// Environment variables of the commands that build it.
    pub(crate) variables: Vec<(&'static str, String)>,
}

/// A package in the output of `cargo metadata`.
#[derive(Debug, Deserialize)]
pub(crate) struct Package {
    pub(crate) name: String,
    pub(crate) version: String,
    pub(crate) manifest_path: Utf8PathBuf,
    pub(crate) dependencies: Vec<Dependency>,
}

/// An entry in one of a package's dependency tables.
#[derive(Debug, Deserialize)]
pub(crate) struct Dependency {
    pub(crate) name: String,
    /// `None`, `dev` or `build`.
    pub(crate) kind: Option<String>,
    /// Set for a path dependency.
    pub(crate) path: Option<Utf8PathBuf>,
}

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
    workspace_root: Utf8PathBuf,
    target_directory: Utf8PathBuf,
}

impl Workspace {
    /// Reads the workspace with `cargo metadata`. Fails unless xtask was started by cargo.
    pub(crate) fn find() -> Result<Self> {
        // Read the variable at run time, because checkouts that share a target directory may share one build of xtask.
        let manifest_dir = std::env::var("CARGO_MANIFEST_DIR").context("run this with `cargo xtask`")?;
        Self::read(cargo().current_dir(manifest_dir))
    }

    /// Reads another copy of the sources, which has its own target directory.
    pub(crate) fn at(root: &Utf8Path, target: &Utf8Path) -> Result<Self> {
        Self::read(cargo().current_dir(root).env("CARGO_TARGET_DIR", target))
    }

    fn read(cargo: &mut Command) -> Result<Self> {
        let text = program::read(cargo.args(["metadata", "--no-deps", "--format-version", "1"]))?;
        let metadata: Metadata = serde_json::from_str(&text).context("cannot parse the output of cargo metadata")?;
        Ok(Self {
            root: metadata.workspace_root,
            target: metadata.target_directory,
            cache: cache_dir(|name| std::env::var(name).ok())?,
            packages: metadata.packages,
            variables: Vec::new(),
        })
    }

    /// Makes a command run in this workspace, and build into its target directory.
    pub(crate) fn enter(&self, mut command: Command) -> Command {
        command.current_dir(&self.root).env("CARGO_TARGET_DIR", &self.target).envs(self.variables.iter().cloned());
        command
    }

    pub(crate) fn cargo(&self) -> Command {
        self.enter(cargo())
    }

    /// Returns the directory of the installed parts.
    pub(crate) fn parts(&self) -> Utf8PathBuf {
        self.cache.join("parts")
    }

    pub(crate) fn package(&self, name: &str) -> Option<&Package> {
        self.packages.iter().find(|package| package.name == name)
    }

    /// Returns a path relative to the workspace root, or unchanged if it is outside the workspace.
    pub(crate) fn relative<'a>(&self, path: &'a Utf8Path) -> &'a Utf8Path {
        path.strip_prefix(&self.root).unwrap_or(path)
    }
}

impl Package {
    pub(crate) fn dir(&self) -> &Utf8Path {
        self.manifest_path.parent().unwrap_or(&self.manifest_path)
    }
}

fn cache_dir(variable: impl Fn(&str) -> Option<String>) -> Result<Utf8PathBuf> {
    let set = |name: &str| variable(name).filter(|value| !value.is_empty()).map(Utf8PathBuf::from);
    set("E2D_CACHE")
        .or_else(|| set("XDG_CACHE_HOME").map(|cache| cache.join("e2d")))
        .or_else(|| set("HOME").map(|home| home.join(".cache/e2d")))
        .context("no cache directory: set E2D_CACHE or HOME")
}

/// Whether xtask runs in CI. If so, no test may be skipped for a missing prerequisite, and `Cargo.lock` must be up to
/// date.
pub(crate) fn is_ci() -> bool {
    std::env::var("CI").is_ok_and(|value| !value.is_empty() && value != "false" && value != "0")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cache_dir_prefers_e2d_cache_then_xdg_then_home() {
        let resolve = |set: &[(&str, &str)]| {
            cache_dir(|name| set.iter().find(|(key, _)| *key == name).map(|(_, value)| (*value).to_owned()))
        };
        let all = [("HOME", "/h"), ("XDG_CACHE_HOME", "/x"), ("E2D_CACHE", "/c")];
        assert_eq!(resolve(&all).unwrap(), "/c");
        assert_eq!(resolve(&all[..2]).unwrap(), "/x/e2d");
        assert_eq!(resolve(&[("HOME", "/h"), ("E2D_CACHE", "")]).unwrap(), "/h/.cache/e2d");
        assert!(resolve(&[]).is_err());
    }
}
