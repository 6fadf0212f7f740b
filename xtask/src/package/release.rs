//! The version and commit that name a package. They come from the binary, which may be older than the checkout.

use crate::arch::Arch;
use crate::program::read;
use anyhow::{Context, Result};
use camino::Utf8Path;
use serde::Deserialize;
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

#[derive(Deserialize)]
pub(super) struct Release {
    pub(super) version: String,
    pub(super) commit: String,
    /// Unix time of the commit.
    #[serde(skip)]
    pub(super) time: u64,
}

impl Release {
    /// Reads the version and commit from `binary`. The time is `SOURCE_DATE_EPOCH` if that is set, and otherwise the
    /// commit's. For a dirty build or without Git history, it is the current time.
    pub(super) fn of(binary: &Utf8Path, arch: Arch, repository: &Utf8Path) -> Result<Self> {
        let json = read(arch.command(binary).args(["version", "--output", "json"]))?;
        let release: Self =
            serde_json::from_str(&json).with_context(|| format!("{binary} reports no commit; rebuild it"))?;
        let committed = || {
            let mut git = Command::new("git");
            read(git.current_dir(repository).args(["log", "-1", "--format=%ct", &release.commit, "--"])).ok()
        };
        let time = match std::env::var("SOURCE_DATE_EPOCH").ok().or_else(committed) {
            Some(text) => text.trim().parse().with_context(|| format!("{text:?} is not a Unix time"))?,
            None => SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs(),
        };
        Ok(Self { time, ..release })
    }

    /// Commit IDs have no order, so the time comes first: apt and dnf must treat a later build as an upgrade.
    pub(super) fn package_version(&self) -> String {
        let Self { version, commit, time } = self;
        format!("{}+git{time}.{}", version.replace('-', "~"), commit.replace('-', "."))
    }

    pub(super) fn debian_version(&self) -> String {
        format!("{}-1", self.package_version())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dpkg_treats_each_later_build_as_an_upgrade() {
        let version = |version: &str, commit: &str, time| {
            Release { version: version.into(), commit: commit.into(), time }.debian_version()
        };
        let versions = [
            "0.1.0-1".to_owned(),
            version("0.2.0-rc.1", "ffffffffffff", 1_800_000_009),
            version("0.2.0", "ffffffffffff", 1_800_000_000),
            version("0.2.0", "000000000000", 1_800_000_001),
            version("0.2.0", "000000000000-dirty", 1_800_000_002),
            version("0.2.1", "unknown", 1_700_000_000),
        ];
        assert_eq!(versions[4], "0.2.0+git1800000002.000000000000.dirty-1");
        for pair in versions.windows(2) {
            read(Command::new("dpkg").args(["--compare-versions", &pair[0], "lt", &pair[1]])).unwrap();
        }
    }
}
