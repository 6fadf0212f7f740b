//! Reads and writes one GitHub release with `gh`.

use super::artifacts::{Artifacts, CHECKSUMS, verify};
use crate::parts::{self, Part};
use crate::program::{read, run};
use crate::workspace::Workspace;
use anyhow::{Context, Result, bail};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::process::Command;

pub(super) struct GitHub<'a> {
    repository: &'a str,
    tag: &'a str,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum State {
    Absent,
    Draft,
    Published,
}

/// The output of `gh release view`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Existing {
    is_draft: bool,
    assets: Vec<Asset>,
}

#[derive(Deserialize)]
struct Asset {
    name: String,
}

impl Existing {
    fn state(self, files: &BTreeSet<String>) -> Result<State> {
        let uploaded: BTreeSet<String> = self.assets.into_iter().map(|asset| asset.name).collect();

        if self.is_draft {
            if let Some(other) = uploaded.difference(files).next() {
                bail!("its draft has {other}, which is not from this build");
            }
            return Ok(State::Draft);
        }

        if let Some(missing) = files.difference(&uploaded).next() {
            bail!("it is already published without {missing}");
        }
        Ok(State::Published)
    }
}

impl<'a> GitHub<'a> {
    pub(super) fn new(workspace: &Workspace, repository: &'a str, tag: &'a str) -> Result<Self> {
        parts::ensure(workspace, &[Part::Gh])?;
        Ok(Self { repository, tag })
    }

    /// Fails if the tag has a release that cannot come from an earlier run with the same `files`.
    pub(super) fn state(&self, files: &BTreeSet<String>) -> Result<State> {
        let existing: Existing = match read(self.release("view").args(["--json", "isDraft,assets"])) {
            Ok(json) => serde_json::from_str(&json)?,
            Err(error) if error.to_string().ends_with("release not found") => return Ok(State::Absent),
            Err(error) => return Err(error),
        };

        let Self { repository, tag } = self;
        existing.state(files).or_else(|cause| {
            bail!(
                "cannot release {tag}: {cause}; use a new version, or run `gh release delete {tag} --repo {repository}`"
            )
        })
    }

    pub(super) fn url(&self) -> Result<String> {
        let url = read(Command::new("gh").args(["api", &format!("repos/{}", self.repository), "--jq", ".html_url"]))?;
        Ok(url.trim().to_owned())
    }

    /// Returns the URL below which the tag's files can be browsed.
    pub(super) fn source_url(&self) -> Result<String> {
        Ok(format!("{}/blob/{}", self.url()?, self.tag))
    }

    pub(super) fn create_draft(&self, notes: &str) -> Result<()> {
        let file = tempfile::NamedTempFile::new()?;
        fs_err::write(file.path(), notes)?;

        let mut create = self.release("create");
        create.args(["--draft", "--verify-tag", "--title", self.tag, "--notes-file"]).arg(file.path());
        if self.tag.contains('-') {
            create.arg("--prerelease");
        }
        run(&mut create)
    }

    /// Uploads the artifacts, then downloads them and compares their checksums.
    pub(super) fn upload(&self, artifacts: &Artifacts) -> Result<()> {
        run(self.release("upload").arg("--clobber").args(&artifacts.names).current_dir(&artifacts.directory))?;

        let downloads = tempfile::tempdir()?;
        run(self.release("download").current_dir(downloads.path()))?;
        verify(&artifacts.directory.join(CHECKSUMS), downloads.path())
            .context("the uploaded files are damaged; run this command again")
    }

    pub(super) fn publish(&self) -> Result<()> {
        run(self.release("edit").args(["--draft=false", "--tag", self.tag]))
    }

    fn release(&self, subcommand: &str) -> Command {
        let mut gh = Command::new("gh");
        gh.args(["release", subcommand, self.tag, "--repo", self.repository]);
        gh
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(is_draft: bool, uploaded: &[&str]) -> Option<State> {
        let assets = uploaded.iter().map(|name| Asset { name: (*name).into() }).collect();
        Existing { is_draft, assets }.state(&["a".into(), "b".into()].into()).ok()
    }

    #[test]
    fn a_draft_is_completed_unless_it_has_files_of_another_build() {
        assert_eq!(state(true, &["a"]), Some(State::Draft));
        assert_eq!(state(true, &["a", "other"]), None);
    }

    #[test]
    fn a_published_release_counts_only_with_all_files() {
        assert_eq!(state(false, &["a", "b", "signature"]), Some(State::Published));
        assert_eq!(state(false, &["a"]), None);
    }
}
