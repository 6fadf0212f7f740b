//! The third-party binaries of a machine: pinned downloads, and the cluster file's overrides.

mod overrides;

pub(crate) use overrides::check_not_shared;
pub use overrides::{check_override_urls, override_key};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// The script that installs the components of a [`manifest`].
pub const INSTALL_SCRIPT: &str = include_str!("../../../deploy/aws/install.sh");
const PINS: &str = include_str!("../../../deploy/aws/pins.txt");
/// The site that publishes the Kubernetes binaries and their checksums.
pub const KUBERNETES_SITE: &str = "https://dl.k8s.io";

const CONTROLLER_ONLY: &[&str] = &["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"];
const EVERY_NODE: &[&str] =
    &["kubelet", "containerd", "runc", "cni-plugins", "aws-iam-authenticator", "ecr-credential-provider"];

/// A CPU architecture.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Architecture {
    /// x86-64.
    #[default]
    Amd64,
    /// 64-bit Arm.
    Arm64,
}

impl fmt::Display for Architecture {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Amd64 => "amd64",
            Self::Arm64 => "arm64",
        })
    }
}

/// What a machine is prepared for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// `control-plane boot`.
    Controller,
    /// `control-plane join`.
    Worker,
}

/// A file that machines download and verify.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Download {
    /// URL of the file (`https://`, `http://`, `s3://` or `file://`), without credentials or a query.
    pub url: String,
    /// SHA-256 checksum of the file, in hexadecimal.
    pub sha256: String,
}

/// A named download.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Component {
    name: &'static str,
    download: Download,
}

/// The cluster file does not yield a verifiable download for every component.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An override names no component.
    #[error("`downloads` has the unknown component {0:?}; use NAME, amd64/NAME or arm64/NAME with one of: {all}", all = names(Role::Controller).join(", "))]
    Unknown(String),
    /// An override has an invalid URL. It is not shown, because it may hold credentials.
    #[error("`downloads.{0}.url` must be an https, http, s3 or file URL without credentials, spaces or a query")]
    Url(String),
    /// An override has an invalid checksum.
    #[error("`downloads.{0}.sha256` must be 64 hexadecimal digits")]
    Checksum(String),
    /// Components have neither a pin nor an override.
    #[error(
        "no pinned download of {} for Kubernetes {version} on {architecture}; give the URL and SHA-256 of each in \
         `downloads`. Pins exist for Kubernetes {}",
        .missing.join(", "),
        pinned_versions(*architecture).join(", ")
    )]
    NotPinned { missing: Vec<&'static str>, version: String, architecture: Architecture },
}

/// Returns a role's components. Overrides take precedence over pins.
pub fn resolve(
    kubernetes_version: &str,
    architecture: Architecture,
    role: Role,
    overrides: &BTreeMap<String, Download>,
) -> Result<Vec<Component>, Error> {
    overrides.iter().try_for_each(|(name, download)| check(name, download))?;
    let (mut found, mut missing) = (Vec::new(), Vec::new());
    for name in names(role) {
        match overrides::find(overrides, architecture, name)
            .cloned()
            .or_else(|| pinned(name, kubernetes_version, architecture))
        {
            Some(download) => found.push(Component { name, download }),
            None => missing.push(name),
        }
    }
    if missing.is_empty() {
        Ok(found)
    } else {
        Err(Error::NotPinned { missing, version: kubernetes_version.into(), architecture })
    }
}

/// Returns a role's Kubernetes binaries that have neither a pin nor an override. Their checksums are published next to
/// their [`kubernetes_url`].
#[must_use]
pub fn unpinned(
    kubernetes_version: &str,
    architecture: Architecture,
    role: Role,
    overrides: &BTreeMap<String, Download>,
) -> Vec<&'static str> {
    let mut binaries = not_overridden(architecture, role, overrides);
    binaries.retain(|name| pinned(name, kubernetes_version, architecture).is_none());
    binaries
}

/// Returns a role's Kubernetes binaries that have no override.
#[must_use]
pub fn not_overridden(
    architecture: Architecture,
    role: Role,
    overrides: &BTreeMap<String, Download>,
) -> Vec<&'static str> {
    let binaries = names(role).into_iter().filter(|name| name.starts_with("kube"));
    binaries.filter(|name| overrides::find(overrides, architecture, name).is_none()).collect()
}

/// Returns the URL of a Kubernetes binary on [`KUBERNETES_SITE`] or a mirror of it.
#[must_use]
pub fn kubernetes_url(site: &str, version: &str, architecture: Architecture, name: &str) -> String {
    format!("{site}/release/v{version}/bin/linux/{architecture}/{name}")
}

/// Returns the input of the install script.
#[must_use]
pub fn manifest(package: &Download, components: &[Component]) -> String {
    let line = |name: &str, file: &Download| format!("{name} {} {}\n", file.sha256.to_ascii_lowercase(), file.url);
    let rest: String = components.iter().map(|component| line(component.name, &component.download)).collect();
    line("package", package) + &rest
}

fn names(role: Role) -> Vec<&'static str> {
    [if role == Role::Controller { CONTROLLER_ONLY } else { &[] }, EVERY_NODE].concat()
}

fn pins(name: &str, architecture: Architecture) -> impl Iterator<Item = Download> {
    let architecture = architecture.to_string();
    let lines = PINS.lines().filter(move |line| line.contains(&architecture));
    lines.filter_map(move |line| {
        let (sha256, url) = line.strip_prefix(name)?.strip_prefix(' ')?.split_once(' ')?;
        Some(Download { url: url.into(), sha256: sha256.into() })
    })
}

fn pinned(name: &str, kubernetes_version: &str, architecture: Architecture) -> Option<Download> {
    pins(name, architecture).find(|pin| release(pin).is_none_or(|version| version == kubernetes_version))
}

/// The version of a Kubernetes binary; `None` for other components.
fn release(pin: &Download) -> Option<&str> {
    pin.url.strip_prefix(KUBERNETES_SITE)?.strip_prefix("/release/v")?.split('/').next()
}

fn pinned_versions(architecture: Architecture) -> Vec<String> {
    pins("kubelet", architecture).filter_map(|pin| release(&pin).map(String::from)).collect()
}

fn check(name: &str, Download { url, sha256 }: &Download) -> Result<(), Error> {
    if !names(Role::Controller).contains(&overrides::component(name)) {
        return Err(Error::Unknown(name.into()));
    }
    let (scheme, rest) = url.split_once("://").unwrap_or_default();
    let is_plain = !rest.is_empty() && rest.chars().all(|c| c.is_ascii_graphic() && !"@?#".contains(c));
    if !["https", "http", "s3", "file"].contains(&scheme) || !is_plain {
        return Err(Error::Url(name.into()));
    }
    if sha256.len() != 64 || !sha256.chars().all(|c| c.is_ascii_hexdigit()) {
        return Err(Error::Checksum(name.into()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn worker(name: &str, url: &str, sha256: &str) -> Result<Vec<Component>, Error> {
        let overrides = [(name.into(), Download { url: url.into(), sha256: sha256.into() })].into();
        resolve("1.36.99", Architecture::Amd64, Role::Worker, &overrides)
    }

    #[test]
    fn every_supported_minor_has_a_complete_set_of_pins() {
        let versions = pinned_versions(Architecture::Amd64);
        for minor in ["1.34.", "1.35.", "1.36.", "1.37."] {
            assert!(versions.iter().any(|version| version.starts_with(minor)), "{minor}");
        }
        for version in versions {
            for component in resolve(&version, Architecture::Amd64, Role::Controller, &BTreeMap::new()).unwrap() {
                let Component { name, download } = component;
                check(name, &download).unwrap();
                assert!(
                    !name.starts_with("kube") || download.url.ends_with(&format!("{version}/bin/linux/amd64/{name}"))
                );
            }
        }
    }

    #[test]
    fn both_architectures_pin_the_same_releases() {
        let newest = pinned_versions(Architecture::Amd64).pop().unwrap();
        for name in names(Role::Controller) {
            let amd64 = pinned(name, &newest, Architecture::Amd64).unwrap();
            let arm64 = pinned(name, &newest, Architecture::Arm64).unwrap();

            check(name, &arm64).unwrap();
            assert_eq!(arm64.url, amd64.url.replace("amd64", "arm64"));
            assert_ne!(arm64.sha256, amd64.sha256);
        }
    }

    #[test]
    fn other_versions_and_architectures_need_overrides() {
        let error = worker("runc", "https://mirror/runc", &"a".repeat(64)).unwrap_err().to_string();
        assert!(error.starts_with("no pinned download of kubelet for Kubernetes 1.36.99") && error.contains("1.36.3"));
        let components = worker("kubelet", "s3://mirror/kubelet", &"A".repeat(64)).unwrap();
        let line = format!("\nkubelet {} s3://mirror/kubelet\n", "a".repeat(64));
        assert!(manifest(&Download::default(), &components).contains(&line));
        let arm = resolve("1.36.3", Architecture::Arm64, Role::Worker, &BTreeMap::new());
        assert!(matches!(arm, Err(Error::NotPinned { missing, .. }) if missing == ["kubelet"]));
    }

    #[test]
    fn only_kubernetes_binaries_without_a_pin_or_override_are_unpinned() {
        let (none, kubectl) = (BTreeMap::new(), BTreeMap::from([("kubectl".into(), Download::default())]));
        assert!(unpinned("1.36.3", Architecture::Amd64, Role::Controller, &none).is_empty());
        assert_eq!(unpinned("1.36.3", Architecture::Arm64, Role::Worker, &none), ["kubelet"]);
        assert_eq!(
            unpinned("1.36.99", Architecture::Amd64, Role::Controller, &kubectl),
            ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet"]
        );
        let pin = pinned("kubelet", "1.36.3", Architecture::Amd64).unwrap();
        assert_eq!(kubernetes_url(KUBERNETES_SITE, "1.36.3", Architecture::Amd64, "kubelet"), pin.url);
    }

    #[test]
    fn invalid_overrides_are_refused() {
        let sha256 = "a".repeat(64);
        for url in ["kubelet", "ftp://a/b", "https://", "https://u:p@a/b", "https://a/b?token=c", "https://a/b\nrunc"] {
            assert!(matches!(worker("kubelet", url, &sha256), Err(Error::Url(_))), "{url}");
        }
        assert!(matches!(worker("kubelet", "https://a/b", "abc"), Err(Error::Checksum(_))));
        assert!(matches!(worker("kublet", "https://a/b", &sha256), Err(Error::Unknown(_))));
    }
}
