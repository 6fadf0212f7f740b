//! `cargo xtask release`: publishes the output of `cargo xtask package` as a GitHub release and as images.
//!
//! The release stays a draft until its files and images are in place, so an interrupted run can be repeated. A
//! published release is never changed.

mod artifacts;
mod charts;
mod github;
mod images;
mod notes;
mod plugin;

use crate::out;
use crate::program::read;
use crate::suites::report::ensure_all_count;
use crate::workspace::Workspace;
use anyhow::{Context, Result, bail, ensure};
use artifacts::Artifacts;
use camino::{Utf8Path, Utf8PathBuf};
use github::{GitHub, State};
use images::{Image, Registry};
use std::process::{Command, ExitCode};

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Git tag: `v` and the workspace's version.
    #[arg(required_unless_present_any = ["notes", "check"])]
    tag: Option<String>,
    /// Only checks the tag and the changelog, and prints the release notes. The tag need not exist yet.
    #[arg(long, conflicts_with_all = ["check", "dry_run"])]
    notes: bool,
    /// Also checks that the gate has passed on the commit's build, and that every other suite's pass still counts.
    #[arg(long, conflicts_with = "dry_run")]
    check: bool,
    /// Also verifies the artifacts and lists what would be published, without using the network.
    #[arg(long)]
    dry_run: bool,
    /// Output of `cargo xtask package`; repeat it for several directories [default: target/release/packages].
    #[arg(long, value_name = "DIR")]
    packages: Vec<Utf8PathBuf>,
    /// GitHub repository. Log in with `gh auth login`, or set `GH_TOKEN`.
    #[arg(long, value_name = "OWNER/NAME", required_unless_present_any = ["notes", "check", "dry_run"])]
    repository: Option<String>,
    /// Prefix of the images' names.
    #[arg(long, value_name = "HOST/PATH", required_unless_present_any = ["notes", "check", "dry_run"])]
    registry: Option<String>,
    /// Logs in to the registry with the password in `REGISTRY_PASSWORD` [default: the existing login].
    #[arg(long, value_name = "NAME")]
    registry_user: Option<String>,
    /// Writes the SHA-256 of each file and image of the release to FILE, for an attestation.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["notes", "check"])]
    subjects: Option<Utf8PathBuf>,
}

pub(crate) fn run(workspace: &Workspace, options: &Options) -> Result<ExitCode> {
    let version = &workspace.package("e2d").context("the workspace has no package e2d")?.version;
    let tag = &options.tag.clone().unwrap_or_else(|| format!("v{version}"));
    let commit = checked_out_commit(&workspace.root, tag)?;

    // The tag will have the commit's changelog. `--notes` also previews one that is being written.
    let changelog = if options.notes {
        fs_err::read_to_string(workspace.root.join("CHANGELOG.md"))?
    } else {
        read(Command::new("git").args(["show", "HEAD:CHANGELOG.md"]).current_dir(&workspace.root))?
    };
    let suites = if options.notes { Ok(()) } else { ensure_all_count(workspace) };
    let notes = match (notes::for_tag(tag, version, &changelog), suites) {
        (Ok(notes), Ok(())) => notes,
        (Err(error), Ok(())) | (Ok(_), Err(error)) => return Err(error),
        (Err(notes), Err(suites)) => bail!("{notes:#}\nerror: {suites:#}"),
    };
    if options.notes || options.check {
        out::data(&notes);
        return Ok(ExitCode::SUCCESS);
    }

    let scratch = tempfile::tempdir()?;
    let scratch = Utf8Path::from_path(scratch.path()).context("the temporary directory is not UTF-8")?;
    let default = [workspace.target.join("release/packages")];
    let directories = if options.packages.is_empty() { &default[..] } else { &options.packages };
    let mut artifacts = Artifacts::collect(directories, scratch.join("artifacts"))?;
    artifacts::check_complete(&artifacts.names, version, &commit)?;
    let images = images::merge(&artifacts, version, &commit, scratch)?;

    match (&options.repository, &options.registry) {
        (Some(repository), Some(registry)) if !options.dry_run => {
            let github = GitHub::new(workspace, repository, tag)?;
            charts::add(&mut artifacts, &workspace.root, version, registry)?;
            let registry = Registry::open(workspace, registry, options.registry_user.as_deref(), scratch)?;
            plugin::add(&mut artifacts, &workspace.root, &github.url()?, tag)?;
            publish(&github, &registry, &notes, &artifacts, &images)?;
        }
        _ => {
            charts::add(&mut artifacts, &workspace.root, version, "REGISTRY")?;
            plugin::add(&mut artifacts, &workspace.root, "https://github.com/OWNER/NAME", tag)?;
            for name in &artifacts.names {
                out::data(&format!("would upload {name}"));
            }
            for image in &images {
                out::data(&format!("would push {}", image.name));
            }
        }
    }

    if let Some(path) = &options.subjects {
        let images: String = images.iter().map(Image::checksum_line).collect();
        fs_err::write(path, artifacts.checksum_lines()? + &images)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the commit of `HEAD` as the artifacts' names have it. Fails if the tag exists and names another one.
fn checked_out_commit(root: &Utf8Path, tag: &str) -> Result<String> {
    let resolve = |name: &str| -> Result<String> {
        let id = read(Command::new("git").args(["rev-parse", "--verify", name]).current_dir(root))?;
        Ok(id.chars().take(12).collect())
    };

    let head = resolve("HEAD")?;
    if let Ok(tagged) = resolve(&format!("refs/tags/{tag}^{{commit}}")) {
        ensure!(tagged == head, "{tag} is commit {tagged}, but {head} is checked out; run `git checkout {tag}`");
    }
    Ok(head)
}

fn publish(
    github: &GitHub<'_>,
    registry: &Registry,
    notes: &str,
    artifacts: &Artifacts,
    images: &[Image],
) -> Result<()> {
    match github.state(&artifacts.names)? {
        State::Published => {
            out::note("this release is already published; nothing was changed");
            return Ok(());
        }
        State::Draft => out::note("completing the existing draft"),
        State::Absent => {
            let references: Vec<String> = images.iter().map(|image| registry.reference(image)).collect();
            github.create_draft(&notes::for_release_page(notes, &github.source_url()?, &references))?;
        }
    }

    github.upload(artifacts)?;
    for image in images {
        registry.push(image)?;
    }

    github.publish()
}
