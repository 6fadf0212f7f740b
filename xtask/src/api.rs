//! `cargo xtask api`: writes code that uses every public Rust item of a release, and so stops compiling at a break.
//!
//! The items come from rustdoc's JSON output, which also has those that macros and build scripts generate.

pub(crate) mod compare;
mod guard;
mod index;
mod recorded;
pub(crate) mod rustdoc;
mod syntax;
#[cfg(test)]
pub(crate) mod tests;

use crate::check;
use crate::out;
use crate::program;
use crate::workspace::{Package, Workspace};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8PathBuf;
use index::Index;
use rustdoc::Crates;
use std::process::ExitCode;

const PACKAGE: &str = "e2d-tests-api";

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Short commit of the release that is checked out; names the generated file.
    #[arg(required_unless_present = "check")]
    release: Option<String>,
    /// Records nothing, and runs only the documentation and public API steps of `cargo xtask check`.
    #[arg(long, conflicts_with_all = ["release", "source", "json"])]
    check: bool,
    /// Documents this checkout of the release instead of the current one.
    #[arg(long, value_name = "DIR")]
    source: Option<Utf8PathBuf>,
    /// Reads the rustdoc JSON files of an earlier run from DIR, and builds nothing.
    #[arg(long, value_name = "DIR", conflicts_with = "source")]
    json: Option<Utf8PathBuf>,
}

pub(crate) fn run(workspace: &Workspace, options: &Options) -> Result<ExitCode> {
    let Some(release) = &options.release else { return check::run_api(workspace) };
    let is_commit = !release.is_empty() && release.bytes().all(|byte| byte.is_ascii_hexdigit());
    ensure!(is_commit, "{release:?} is not a commit; pass the output of `git rev-parse --short HEAD`");

    let package = package(workspace)?;
    let file = package.dir().join(format!("src/release_{release}.rs"));
    ensure!(!file.exists(), "{file} already exists, and the API of a release never changes");

    let source = Workspace::at(options.source.as_ref().unwrap_or(&workspace.root), &workspace.target)?;
    let directory = match &options.json {
        Some(directory) => directory.clone(),
        None => document(&source)?,
    };
    let crates = Crates::read(&directory, package, &source)?;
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

/// Returns the package whose path dependencies are the released crates.
pub(crate) fn package(workspace: &Workspace) -> Result<&Package> {
    workspace.package(PACKAGE).with_context(|| format!("the workspace has no package {PACKAGE}"))
}

/// Runs rustdoc on a checkout, and returns the directory of the JSON files.
fn document(source: &Workspace) -> Result<Utf8PathBuf> {
    // Cargo could take the output for another checkout for up to date.
    let output = source.target.join("api-release");
    if output.exists() {
        fs_err::remove_dir_all(&output)?;
    }

    program::run(rustdoc::command(source, &output, "")?.arg("--locked").current_dir(&source.root))?;
    Ok(output.join("doc"))
}
