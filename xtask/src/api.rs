//! `cargo xtask api`: writes code that uses every public Rust item of a release, and so stops compiling at a break.
//!
//! The items come from rustdoc's JSON output, which also has those that macros and build scripts generate.

mod guard;
mod index;
mod syntax;
#[cfg(test)]
mod tests;

use crate::out;
use crate::parts::{self, Part};
use crate::program::{self, cargo};
use crate::workspace::Workspace;
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use index::Index;
use serde_json::Value;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::process::ExitCode;

/// The package whose path dependencies are the guarded crates.
const PACKAGE: &str = "e2d-tests-api";
/// The version of rustdoc's unstable JSON format that this module reads.
const FORMAT_VERSION: u64 = 57;
const RUSTDOC_FLAGS: &str = "-Z unstable-options --output-format json --document-hidden-items";

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Short commit of the release that is checked out; names the generated file.
    release: String,
    /// Documents this checkout of the release instead of the current one.
    #[arg(long, value_name = "DIR")]
    source: Option<Utf8PathBuf>,
    /// Reads the rustdoc JSON files of an earlier run from DIR, and builds nothing.
    #[arg(long, value_name = "DIR", conflicts_with = "source")]
    json: Option<Utf8PathBuf>,
}

pub(crate) fn run(workspace: &Workspace, options: &Options) -> Result<ExitCode> {
    let release = &options.release;
    let is_commit = !release.is_empty() && release.bytes().all(|byte| byte.is_ascii_hexdigit());
    ensure!(is_commit, "{release:?} is not a commit; pass the output of `git rev-parse --short HEAD`");

    let package = workspace.package(PACKAGE).with_context(|| format!("the workspace has no package {PACKAGE}"))?;
    let file = package.dir().join(format!("src/release_{release}.rs"));
    ensure!(!file.exists(), "{file} already exists, and the API of a release never changes");

    let directory = match &options.json {
        Some(directory) => directory.clone(),
        None => document(workspace, options.source.as_ref().unwrap_or(&workspace.root))?,
    };
    let guarded = package.dependencies.iter().filter(|dependency| dependency.path.is_some());
    let crates = guarded.map(|dependency| read_crate(&directory, &dependency.name)).collect::<Result<Vec<_>>>()?;
    fs_err::write(&file, guard::render(&Index::new(&crates)?, release)?)?;

    let library = package.dir().join("src/lib.rs");
    let modules = fs_err::read_to_string(&library)?;
    let declaration = format!("pub mod release_{release};\n");
    if !modules.contains(&declaration) {
        fs_err::write(library, modules + &declaration)?;
    }

    out::data(workspace.relative(&file).as_str());
    Ok(ExitCode::SUCCESS)
}

/// Runs rustdoc on a checkout, and returns the directory of the JSON files.
fn document(workspace: &Workspace, source: &Utf8Path) -> Result<Utf8PathBuf> {
    parts::ensure(workspace, &[Part::Protoc])?;

    // Only rustdoc gets `RUSTC_BOOTSTRAP`, because build scripts rerun when it changes.
    let wrapper = workspace.target.join("rustdoc-json");
    fs_err::write(&wrapper, format!("#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc {RUSTDOC_FLAGS} \"$@\"\n"))?;
    fs_err::set_permissions(&wrapper, Permissions::from_mode(0o755))?;

    // Cargo would take existing HTML pages for up-to-date output.
    let directory = workspace.target.join("doc");
    if directory.exists() {
        fs_err::remove_dir_all(&directory)?;
    }

    // These targets give the dependencies the features of `cargo xtask check`, so that both share one build.
    let mut command = cargo();
    command.args(["doc", "--locked", "--no-deps", "--workspace", "--lib", "--examples"]);
    command.current_dir(source).env("RUSTDOC", wrapper).env("CARGO_TARGET_DIR", &workspace.target);
    program::run(&mut command)?;
    Ok(directory)
}

fn read_crate(directory: &Utf8Path, package: &str) -> Result<Value> {
    let file = directory.join(format!("{}.json", package.replace('-', "_")));
    let document: Value =
        serde_json::from_slice(&fs_err::read(&file)?).with_context(|| format!("cannot parse {file}"))?;

    let version = &document["format_version"];
    ensure!(*version == FORMAT_VERSION, "{file} has format {version}, not {FORMAT_VERSION}; adapt xtask/src/api to it");
    Ok(document)
}
