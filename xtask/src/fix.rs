//! `cargo xtask fix`: applies clippy fixes, formats, and regenerates the reference pages.

pub(crate) mod troubleshooting;

use crate::build;
use crate::parts::{self, Part};
use crate::program::{self, cargo};
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::{Command, ExitCode};

/// Each generated file, and the command that prints it. The binaries' tests fail if one is out of date.
const GENERATED: [(&str, [&str; 3]); 7] = [
    ("docs/reference/configuration.md", ["e2d", "generate", "reference"]),
    ("docs/reference/e2d.toml", ["e2d", "generate", "config"]),
    ("docs/reference/metrics.md", ["e2d", "generate", "metrics"]),
    ("docs/reference/e2d.md", ["e2d", "generate", "cli"]),
    ("docs/reference/control-plane.md", ["control-plane", "generate", "cli"]),
    ("docs/reference/clusters.md", ["control-plane", "config", "reference"]),
    ("docs/reference/clusters.schema.json", ["control-plane", "config", "schema"]),
];

pub(crate) fn run(workspace: &Workspace) -> Result<ExitCode> {
    let read = |path: &str| anyhow::Ok(fs_err::read_to_string(workspace.root.join(path))?);
    let page = troubleshooting::render(&read(troubleshooting::PAGE)?, &troubleshooting::tables(read)?);
    fs_err::write(workspace.root.join(troubleshooting::PAGE), page)?;
    parts::ensure(workspace, &[Part::Protoc])?;
    let mut clippy = cargo();
    clippy.args(["clippy", "--fix", "--allow-dirty", "--allow-staged", "--quiet", "--workspace", "--all-targets"]);
    program::run(&mut clippy)?;
    // Format after clippy, so that its fixes are formatted too.
    program::run(cargo().args(["fmt", "--all"]))?;
    build::binaries(&["e2d", "control-plane"])?;
    for (path, [binary, arguments @ ..]) in GENERATED {
        let text = program::read(Command::new(workspace.target.join("debug").join(binary)).args(arguments))?;
        fs_err::write(workspace.root.join(path), text)?;
    }
    Ok(ExitCode::SUCCESS)
}
