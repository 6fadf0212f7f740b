//! etcd releases, the upgrades and downgrades that etcd supports between them, and the versions that a node has
//! installed and runs.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The etcd release `3.minor.patch`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Release {
    pub minor: u16,
    pub patch: u16,
}

impl Release {
    /// Checks that a cluster with a member on this release can move to `to`. The error includes the next step.
    pub fn check_step(self, to: Self) -> Result<(), String> {
        if self.minor.abs_diff(to.minor) > 1 {
            let next = if to > self { self.minor + 1 } else { self.minor - 1 };
            return Err(format!("etcd cannot skip a minor version from {self} to {to}; move to 3.{next} first"));
        }
        let patch = match (self.minor, to.minor) {
            (5, 4) => return Err("etcd 3.5 cannot be downgraded online; restore a snapshot taken on 3.4".to_owned()),
            // Earlier releases leave removed members in the database, which 3.6 brings back.
            (5, 6) => 26,
            // Required by etcd's upgrade guide for 3.7.
            (6, 7) => 11,
            _ => 0,
        };
        if self.patch < patch {
            let oldest = Self { patch, ..self };
            return Err(format!("etcd {self} is too old to upgrade to {to}; upgrade to {oldest} or newer first"));
        }
        Ok(())
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "3.{}.{}", self.minor, self.patch)
    }
}

/// A version as an operator writes it: `3.6` or `3.6.16`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Requested {
    minor: u16,
    patch: Option<u16>,
}

impl Requested {
    #[must_use]
    pub fn matches(self, release: Release) -> bool {
        self.minor == release.minor && self.patch.is_none_or(|patch| patch == release.patch)
    }
}

impl From<Release> for Requested {
    fn from(release: Release) -> Self {
        Self { minor: release.minor, patch: Some(release.patch) }
    }
}

impl std::str::FromStr for Requested {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parts = text.strip_prefix('v').unwrap_or(text).split('.').take(4);
        match parts.map(|part| part.parse().ok()).collect::<Option<Vec<u16>>>().as_deref() {
            Some(&[3, minor @ 4..=7]) => Ok(Self { minor, patch: None }),
            Some(&[3, minor @ 4..=7, patch]) => Ok(Self { minor, patch: Some(patch) }),
            _ => Err("expected an etcd version from 3.4 to 3.7, such as 3.6 or 3.6.16"),
        }
    }
}

impl fmt::Display for Requested {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "3.{}", self.minor)?;
        self.patch.map_or(Ok(()), |patch| write!(f, ".{patch}"))
    }
}

/// The versions that a running etcd reports. Part of the gossip format: never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Server {
    /// The binary's release.
    pub release: Release,
    /// The minor cluster version; `None` until etcd has decided it.
    pub cluster: Option<u16>,
    /// The minor version of the database schema, reported from 3.6.
    pub storage: Option<u16>,
    /// Whether etcd's downgrade mode is enabled. Only known while the binary is newer than the cluster version.
    pub downgrading: bool,
    /// Whether this is etcd 3.4 with authentication, whose log entries 3.5 cannot apply.
    pub legacy_auth: bool,
}

/// The etcd binaries of the local node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Binaries {
    /// All releases. The first is the default one, in `--etcd-bin-dir` or `PATH`. Empty until they are known.
    pub installed: Vec<Release>,
    /// The installed releases that accept the configured arguments and have their restore tools.
    pub usable: Vec<Release>,
    /// The minor cluster version in the WAL when the data directory was last inspected.
    pub on_disk: Option<u16>,
    /// The release that this process last started.
    pub launched: Option<Release>,
}

/// What a node publishes about its etcd versions. Part of the gossip format: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Versions {
    /// See [`Binaries::installed`].
    pub installed: Vec<Release>,
    /// See [`Binaries::usable`].
    pub usable: Vec<Release>,
    /// The release that the node will use the next time it starts etcd.
    pub selected: Option<Release>,
    /// The versions that the node's running etcd reports.
    pub server: Option<Server>,
    /// The release that fails to start or run on the node, with the last error.
    pub failure: Option<(Release, String)>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requested_versions_are_parsed_strictly() {
        for (text, shown) in [("3.6", "3.6"), ("v3.5.26", "3.5.26")] {
            assert_eq!(text.parse::<Requested>().unwrap().to_string(), shown);
        }
        for text in ["", "3", "3.3", "3.8", "4.6", "3.6.", "3.6.1.2", "3.6.99999", "latest"] {
            assert!(text.parse::<Requested>().is_err(), "{text}");
        }
    }
}
