//! Installs cargo plugins from conda-forge, or builds them from crates.io.
//!
//! Source builds are unoptimized: they compile much faster, and the plugins mostly wait for subprocesses.

use super::lock::Lock;
use super::{Installed, conda, parse_version};
use crate::program::{cargo, read, run};
use crate::workspace::Workspace;
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

/// A cargo plugin from crates.io, at a pinned version.
pub(super) struct Tool {
    name: &'static str,
    version: &'static str,
    /// The version to take from conda-forge.
    prebuilt: Option<&'static str>,
    /// Extra arguments for `cargo install`.
    arguments: &'static [&'static str],
    usage: &'static str,
}

/// Runs the tests.
pub(super) const NEXTEST: Tool = Tool {
    name: "cargo-nextest",
    version: "0.9.155",
    prebuilt: Some("0.9.132"),
    arguments: &["--no-default-features", "--features", "default-no-update"],
    usage: "cargo xtask test",
};

/// Renders the manual.
pub(super) const MDBOOK: Tool =
    Tool { name: "mdbook", version: "0.5.4", prebuilt: Some("0.5.2"), arguments: &[], usage: "cargo xtask book" };

/// Adds Mermaid to the manual's site.
pub(super) const MDBOOK_MERMAID: Tool = Tool {
    name: "mdbook-mermaid",
    version: "0.17.1",
    prebuilt: Some("0.17.0"),
    arguments: &[],
    usage: "cargo xtask book",
};

/// Checks the links of the manual's site.
pub(super) const LYCHEE: Tool =
    Tool { name: "lychee", version: "0.25.1", prebuilt: Some("0.23.0"), arguments: &[], usage: "cargo xtask book" };

/// Checks the dependencies' licenses, sources and bans.
pub(super) const DENY: Tool = Tool {
    name: "cargo-deny",
    version: "0.20.2",
    prebuilt: Some("0.19.0"),
    arguments: &[],
    usage: "cargo xtask check",
};

/// Lists the crates of a product, and their licenses.
pub(super) const ABOUT: Tool = Tool {
    name: "cargo-about",
    version: "0.9.3",
    prebuilt: None,
    arguments: &["--features", "cli"],
    usage: "cargo xtask package",
};

/// The installed `cargo-nextest`.
pub(crate) fn nextest(workspace: &Workspace) -> Command {
    let mut command = workspace.enter(Command::new(path(workspace, &NEXTEST)));
    command.arg("nextest");
    command
}

/// The installed `cargo-deny`.
pub(crate) fn deny(workspace: &Workspace) -> Command {
    Command::new(path(workspace, &DENY))
}

fn path(workspace: &Workspace, tool: &Tool) -> Utf8PathBuf {
    workspace.cache.join("tools/bin").join(tool.name)
}

/// Installs `tool` unless one of its pinned versions is there.
pub(super) fn install(workspace: &Workspace, tool: &Tool) -> Result<Installed> {
    let root = workspace.cache.join("tools");
    let path = path(workspace, tool);
    let version = || read(Command::new(&path).arg("--version")).map(|text| parse_version(&text));
    let directory = root.join(tool.name);
    let _lock = Lock::acquire(&root)?;
    let is_pinned = version().is_ok_and(|version| version == tool.version || Some(version.as_str()) == tool.prebuilt);
    if !is_pinned && !link_prebuilt(tool, &directory, &path)? {
        let mut install = cargo();
        install
            .args(["install", "--locked", "--force", "--quiet", "--root", root.as_str()])
            .arg(format!("{}@{}", tool.name, tool.version))
            .args(tool.arguments)
            .env("CARGO_TARGET_DIR", root.join("build"))
            .env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0")
            .env("CARGO_PROFILE_RELEASE_LTO", "off")
            .env("CARGO_PROFILE_RELEASE_DEBUG", "0")
            .current_dir(&root);
        run(&mut install)?;
        fs_err::remove_dir_all(root.join("build"))?;
    }
    Ok(Installed { name: tool.name.into(), version: version()?, path: path.into(), usage: tool.usage })
}

/// Installs conda-forge's build into `directory` and links it to `path`. Returns whether one is available.
fn link_prebuilt(tool: &Tool, directory: &Utf8Path, path: &Utf8Path) -> Result<bool> {
    let install = |version| conda::install(directory, &[format!("{}={version}", tool.name)], &[tool.name]);
    if !tool.prebuilt.is_some_and(install) {
        return Ok(false);
    }
    fs_err::create_dir_all(path.parent().unwrap_or(directory))?;
    read(Command::new("ln").arg("-sfr").arg(directory.join(tool.name)).arg(path))?;
    Ok(true)
}
