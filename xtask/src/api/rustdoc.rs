//! Runs rustdoc with JSON output, and reads that of the released crates.

use crate::parts::{self, Part};
use crate::program::cargo;
use crate::workspace::{Package, Workspace};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

/// The version of rustdoc's unstable JSON format that this module reads.
const FORMAT_VERSION: u64 = 61;
pub(crate) const FLAGS: &str = "-Z unstable-options --output-format json --document-hidden-items";

/// Only rustdoc gets `RUSTC_BOOTSTRAP`, because build scripts rerun when it changes.
/// Cargo skips an unchanged crate only if its `index.html` exists.
const WRAPPER: &str = r#"#!/bin/sh
set -e
RUSTC_BOOTSTRAP=1 rustdoc "$@"
pages="$(dirname "$0")/doc/$CARGO_CRATE_NAME"
mkdir -p "$pages"
touch "$pages/index.html"
"#;

/// Rustdoc's output for each crate.
pub(crate) struct Crates {
    pub(crate) released: Vec<Value>,
    /// The other crates of the workspace that the released ones depend on.
    pub(crate) internal: Vec<Value>,
}

/// Returns a command that writes the JSON files of the workspace's libraries to `output/doc`.
///
/// Each set of `lints` needs its own `output`, or cargo takes the files of one for the up-to-date files of another.
pub(crate) fn command(workspace: &Workspace, output: &Utf8Path, lints: &str) -> Result<Command> {
    parts::ensure(workspace, &[Part::Protoc])?;

    let wrapper = output.join("rustdoc");
    fs_err::create_dir_all(output)?;
    fs_err::write(&wrapper, WRAPPER)?;
    fs_err::set_permissions(&wrapper, Permissions::from_mode(0o755))?;

    // `--examples` activates the features of dev-dependencies, so that rustdoc reuses what clippy has checked.
    let mut command = cargo();
    command.args(["doc", "--no-deps", "--workspace", "--lib", "--examples"]);
    command.env("RUSTDOC", wrapper).env("RUSTDOCFLAGS", format!("{FLAGS} {lints}"));
    command.env("CARGO_TARGET_DIR", output).env("CARGO_BUILD_BUILD_DIR", &workspace.target);
    Ok(command)
}

impl Crates {
    /// Reads the crates that `guard` depends on by path, and their dependencies in the `documented` workspace.
    pub(crate) fn read(directory: &Utf8Path, guard: &Package, documented: &Workspace) -> Result<Self> {
        let released: BTreeSet<&str> = path_dependencies(guard).collect();

        let mut linked = BTreeSet::new();
        let mut pending: Vec<&str> = released.iter().copied().collect();
        while let Some(name) = pending.pop() {
            if linked.insert(name) {
                pending.extend(documented.package(name).into_iter().flat_map(path_dependencies));
            }
        }

        Ok(Self {
            released: released.iter().map(|name| read_crate(directory, name)).collect::<Result<_>>()?,
            internal: linked.difference(&released).map(|name| read_crate(directory, name)).collect::<Result<_>>()?,
        })
    }
}

fn path_dependencies(package: &Package) -> impl Iterator<Item = &str> {
    let normal = package.dependencies.iter().filter(|dependency| dependency.kind.is_none());
    normal.filter(|dependency| dependency.path.is_some()).map(|dependency| dependency.name.as_str())
}

pub(crate) fn read_crate(directory: &Utf8Path, package: &str) -> Result<Value> {
    let file = directory.join(format!("{}.json", package.replace('-', "_")));
    let document: Value =
        serde_json::from_slice(&fs_err::read(&file)?).with_context(|| format!("cannot parse {file}"))?;

    let version = &document["format_version"];
    ensure!(*version == FORMAT_VERSION, "{file} has format {version}, not {FORMAT_VERSION}; adapt xtask/src/api to it");
    Ok(document)
}
