//! Locates the binaries that tests run.
//!
//! `cargo xtask parts` installs them, and `cargo xtask test` passes their paths in environment variables. Plain `cargo
//! test` uses the default locations.

use crate::paths::beside_test;
use anyhow::{Context, Result, bail};
use camino::Utf8PathBuf;
use std::fmt;
use std::str::FromStr;

/// The variable that names the directory of the Kubernetes version under test.
const KUBERNETES: &str = "E2D_TEST_KUBERNETES";
/// The variable for the parts directory, which has one subdirectory per installed binary package, such as `etcd-3.6`.
const PARTS: &str = "E2D_TEST_PARTS";
/// The variable that lists the etcd versions for multi-version tests, such as `3.4,3.6`.
const VERSIONS: &str = "E2D_TEST_ETCD_VERSIONS";
/// The variable that selects the etcd version for scenarios that take minutes.
const LONG_SCENARIOS: &str = "E2D_TEST_LONG_SCENARIOS";
/// The variable for the path of the e2d binary under test.
const E2D: &str = "E2D_TEST_BIN";

/// A minor version of etcd that e2d supports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum EtcdVersion {
    /// 3.4, as Debian 12 packages it: `etcd` and `etcdctl`, and no `etcdutl`.
    V3_4,
    V3_5,
    V3_6,
    V3_7,
}

impl EtcdVersion {
    /// All supported versions, oldest first.
    pub const ALL: [Self; 4] = [Self::V3_4, Self::V3_5, Self::V3_6, Self::V3_7];
    /// The version for tests that do not depend on the etcd version.
    pub const DEFAULT: Self = Self::V3_6;

    /// Returns the versions to test: those listed in `E2D_TEST_ETCD_VERSIONS`, or else all.
    pub fn covered() -> Result<Vec<Self>> {
        match std::env::var(VERSIONS) {
            Ok(list) => Self::parse_list(&list).with_context(|| format!("{VERSIONS}={list}")),
            Err(_) => Ok(Self::ALL.to_vec()),
        }
    }

    /// Returns the version for scenarios that take minutes: `E2D_TEST_LONG_SCENARIOS`, or else the default.
    pub fn for_long_scenarios() -> Result<Self> {
        std::env::var(LONG_SCENARIOS).map_or(Ok(Self::DEFAULT), |text| text.parse().context(LONG_SCENARIOS))
    }

    fn parse_list(text: &str) -> Result<Vec<Self>> {
        text.split(',').map(str::trim).filter(|part| !part.is_empty()).map(str::parse).collect()
    }
}

impl fmt::Display for EtcdVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::V3_4 => "3.4",
            Self::V3_5 => "3.5",
            Self::V3_6 => "3.6",
            Self::V3_7 => "3.7",
        })
    }
}

impl FromStr for EtcdVersion {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<Self> {
        let found = Self::ALL.into_iter().find(|version| version.to_string() == text);
        found.with_context(|| format!("{text:?} is not a version of etcd: expected 3.4, 3.5, 3.6 or 3.7"))
    }
}

/// The directory of external binaries that `cargo xtask parts` installs.
#[derive(Clone, Debug)]
pub struct Parts {
    dir: Utf8PathBuf,
}

impl Parts {
    /// The commit of the last release.
    pub const LAST_RELEASE: &str = "4c4a6602";

    /// Uses `E2D_TEST_PARTS`, or else `parts` in e2d's cache directory. That is the first of `$E2D_CACHE`,
    /// `$XDG_CACHE_HOME/e2d` and `~/.cache/e2d` whose variable is set.
    pub fn locate() -> Result<Self> {
        let set = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty()).map(Utf8PathBuf::from);
        let dir = set(PARTS)
            .or_else(|| set("E2D_CACHE").map(|cache| cache.join("parts")))
            .or_else(|| set("XDG_CACHE_HOME").map(|cache| cache.join("e2d/parts")))
            .or_else(|| set("HOME").map(|home| home.join(".cache/e2d/parts")));
        Ok(Self { dir: dir.with_context(|| format!("neither {PARTS} nor HOME is set"))? })
    }

    /// Returns the directory with the binaries of one etcd version, as passed to `--etcd-bin-dir`. If they are missing,
    /// the error gives the install command.
    pub fn etcd(&self, version: EtcdVersion) -> Result<Utf8PathBuf> {
        let dir = self.dir.join(format!("etcd-{version}"));
        if !dir.join("etcd").is_file() {
            bail!("etcd {version} is not in {dir}; install it: cargo xtask parts etcd-{version}");
        }
        Ok(dir)
    }

    /// Returns the directory with the Kubernetes binaries, including `kubectl`: the part in `E2D_TEST_KUBERNETES`, or
    /// else the version that `control-plane init` deploys.
    pub fn kubernetes(&self) -> Result<Utf8PathBuf> {
        self.kubernetes_part(&std::env::var(KUBERNETES).unwrap_or_else(|_| "kubernetes".into()))
    }

    /// Returns the directory of one Kubernetes part. If it is missing, the error gives the install command.
    pub fn kubernetes_part(&self, name: &str) -> Result<Utf8PathBuf> {
        let dir = self.dir.join(name);
        if !dir.join("kube-apiserver").is_file() {
            bail!("Kubernetes is not in {dir}; install it: cargo xtask parts {name}");
        }
        Ok(dir)
    }

    /// Returns the root file system of a test machine: `bookworm` or `trixie` with containerd, or `stock` with
    /// cloud-init. Tests must not modify it. If it is missing, the error gives the build command.
    pub fn machine(&self, release: &str) -> Result<Utf8PathBuf> {
        let disk = self.dir.join("machine").join(release);
        if !disk.join("usr/bin/systemctl").is_file() {
            bail!("no test machine image in {disk}; build it: cargo xtask parts machine");
        }
        Ok(disk)
    }

    /// Returns the directory of the container images. If they are missing, the error gives the build command.
    pub fn images(&self) -> Result<Utf8PathBuf> {
        let dir = self.dir.join("images");
        if !dir.join("tags").is_dir() {
            bail!("no container images in {dir}; build them: cargo xtask parts images");
        }
        Ok(dir)
    }

    /// Returns the directory with sealed-secrets' `controller` and `kubeseal`. If they are missing, the error gives the
    /// build command.
    pub fn sealed_secrets(&self) -> Result<Utf8PathBuf> {
        let dir = self.dir.join("sealed-secrets");
        if !dir.join("kubeseal").is_file() {
            bail!("sealed-secrets is not in {dir}; build it: cargo xtask parts sealed-secrets");
        }
        Ok(dir)
    }

    /// Returns the path of a binary that is installed as its own part, such as `versitygw`. If it is missing, the error
    /// gives the install command.
    pub fn binary(&self, name: &str) -> Result<Utf8PathBuf> {
        // Python tools are installed in their own virtual environment.
        let part = name.strip_suffix("_server").unwrap_or(name);
        let dir = self.dir.join(part);
        let candidates = [dir.join(name), dir.join("env/bin").join(name)];
        let found = candidates.into_iter().find(|path| path.is_file());
        found.with_context(|| format!("{name} is not in {dir}; install it: cargo xtask parts {part}"))
    }

    /// Returns the interpreter of the virtual environment that has a Python library.
    pub fn python(&self, part: &str) -> Result<Utf8PathBuf> {
        let python = self.dir.join(part).join("env/bin/python");
        if !python.is_file() {
            bail!("{python} is missing; install it: cargo xtask parts {part}");
        }
        Ok(python)
    }

    /// Returns the path of the e2d binary of release 2bf9cee.
    pub fn released_e2d(&self) -> Result<Utf8PathBuf> {
        let binary = self.dir.join("e2d-2bf9cee/e2d");
        if !binary.is_file() {
            bail!("{binary} is missing; build it: cargo xtask parts e2d-2bf9cee");
        }
        Ok(binary)
    }

    /// Returns the directory with the last release's binaries, its `packages`, and its charts in `helm`.
    pub fn last_release(&self) -> Result<Utf8PathBuf> {
        let part = format!("release-{}", Self::LAST_RELEASE);
        let dir = self.dir.join(&part);
        if !dir.join("packages/SHA256SUMS").is_file() {
            bail!("the last release is not in {dir}; build it: cargo xtask parts {part}");
        }
        Ok(dir)
    }

    /// Returns the e2d binary under test: `E2D_TEST_BIN`, or else the one in this test's target directory. If it is
    /// missing, the error gives the build command.
    pub fn e2d() -> Result<Utf8PathBuf> {
        let binary = if let Ok(path) = std::env::var(E2D) {
            Utf8PathBuf::from(path)
        } else {
            let test = Utf8PathBuf::try_from(std::env::current_exe()?)?;
            beside_test(&test, "e2d").with_context(|| format!("{test} is not in a Cargo target directory"))?
        };
        if !binary.is_file() {
            bail!("e2d is not at {binary}; build it: cargo build -p e2d");
        }
        Ok(binary)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_list_is_parsed() {
        assert_eq!(EtcdVersion::parse_list("3.7, 3.4,").unwrap(), [EtcdVersion::V3_7, EtcdVersion::V3_4]);
        let error = EtcdVersion::parse_list("3.4,2.3").unwrap_err().to_string();
        assert_eq!(error, "\"2.3\" is not a version of etcd: expected 3.4, 3.5, 3.6 or 3.7");
    }

    #[test]
    fn a_missing_part_names_the_command_that_installs_it() {
        let parts = Parts { dir: Utf8PathBuf::from("/nowhere") };
        let error = parts.etcd(EtcdVersion::V3_5).unwrap_err().to_string();
        assert_eq!(error, "etcd 3.5 is not in /nowhere/etcd-3.5; install it: cargo xtask parts etcd-3.5");
    }
}
