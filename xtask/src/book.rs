//! `cargo xtask book`: builds the manual as an mdBook site, and checks the links of its HTML.
//!
//! Pages keep their paths in the repository, so the links between them work in both places. Links to other sites are
//! not checked.

mod contents;
mod page;

use crate::parts::{self, Part};
use crate::workspace::Workspace;
use crate::{out, program};
use anyhow::{Context, Result};
use camino::Utf8Path;
use contents::Contents;
use std::process::{Command, ExitCode};

#[derive(clap::Args)]
pub(crate) struct Options {
    /// URL below which the repository's files can be browsed. Without it, links to source files become plain text.
    #[arg(long, value_name = "URL")]
    source_url: Option<String>,
}

/// Builds the site in `target/book`, and prints the path of its first page.
pub(crate) fn run(workspace: &Workspace, options: &Options) -> Result<ExitCode> {
    let staging = tempfile::tempdir()?;
    let staging = Utf8Path::from_path(staging.path()).context("the temporary directory is not UTF-8")?;
    stage(&workspace.root, &staging.join("src"), options.source_url.as_deref())?;

    let site = workspace.target.join("book");
    render(workspace, staging, &site)?;

    let mut lychee = Command::new(parts::install(workspace, Part::Lychee)?.path);
    lychee.args(["--offline", "--include-fragments", "--no-progress", "**/*.html"]);
    program::run(lychee.current_dir(&site).stdout(std::io::stderr())).context("the book has broken links")?;

    out::data(site.join("index.html").as_str());
    Ok(ExitCode::SUCCESS)
}

/// Writes mdBook's source directory.
fn stage(root: &Utf8Path, source: &Utf8Path, source_url: Option<&str>) -> Result<()> {
    let read = |path: &Utf8Path| -> Result<String> { Ok(fs_err::read_to_string(root.join(path))?) };
    let write = |path: &Utf8Path, bytes: &[u8]| {
        let path = source.join(path);
        fs_err::create_dir_all(path.parent().unwrap_or(source))?;
        fs_err::write(path, bytes)
    };

    let contents = Contents::read(&read)?;
    write("SUMMARY.md".into(), contents.summary.join("\n").as_bytes())?;

    for path in &contents.pages {
        let page = page::convert(path, &read(path)?, &contents.pages, source_url)?;
        write(path, page.text.as_bytes())?;

        for attachment in page.attachments {
            write(&attachment, &fs_err::read(root.join(&attachment))?)?;
        }
    }
    Ok(())
}

fn render(workspace: &Workspace, staging: &Utf8Path, site: &Utf8Path) -> Result<()> {
    fs_err::write(staging.join("book.toml"), include_str!("book/book.toml"))?;

    let mermaid = parts::install(workspace, Part::MdbookMermaid)?.path;
    program::read(Command::new(&mermaid).arg("install").arg(staging))?;
    fs_err::write(staging.join("mermaid-init.js"), include_str!("book/mermaid-init.js"))?;

    let mut mdbook = Command::new(parts::install(workspace, Part::Mdbook)?.path);
    mdbook.env("MDBOOK_PREPROCESSOR__MERMAID__COMMAND", format!("'{mermaid}'"));
    program::run(mdbook.arg("build").arg(staging).arg("--dest-dir").arg(site))
}
