//! An extra Helm chart and its validation.

use crate::error::Result;
use crate::text::checksum;
use crate::{Error, Id, syntax};
use serde_json::{Value, json};
use std::fmt;

/// The add-on that Helm releases belong to.
pub(crate) const ADDON: &str = "helm-charts";

/// A Helm chart, installed as a release of the same name.
#[derive(Clone, PartialEq)]
pub struct Chart {
    pub name: String,
    /// Namespace of the release; created if missing.
    pub namespace: String,
    /// Repository URL: `https://`, `http://` or `oci://`.
    pub repo: String,
    pub version: String,
    /// Helm values. Treated as secrets.
    pub values: Value,
    /// Whether to skip the chart's `crds` directory.
    pub skip_crds: bool,
}

impl Chart {
    /// Returns the ID of the chart's Helm release.
    #[must_use]
    pub fn id(&self) -> Id {
        Id::release(&self.namespace, &self.name)
    }

    pub(crate) fn digest(&self) -> String {
        checksum(&json!([self.name, self.repo, self.version, self.values, self.skip_crds]))
    }

    pub(crate) fn validate(&self) -> Result<()> {
        let location = ["https://", "http://", "oci://"].iter().find_map(|scheme| self.repo.strip_prefix(scheme));
        // The URL becomes a command-line argument, so it must not carry a password or token. The error omits the URL in
        // case it does.
        if !location.is_some_and(|location| syntax::is_word(location, "-._~:/%+")) {
            return Err(Error::invalid(
                "repo must be an https://, http:// or oci:// URL without credentials or a query",
            ));
        }
        if let Some((_, name)) = self.name.rsplit_once('/') {
            return Err(Error::invalid(format!("`repo` already names the repository; write `chart: {name}`")));
        }
        let is_version = self.version.chars().all(|c| c.is_ascii_alphanumeric() || ".-+^~<>=*|, ".contains(c));
        syntax::require(is_version && !self.version.is_empty(), "version", &self.version, "a chart version")?;
        syntax::require(self.name.len() <= 53, "chart", &self.name, "a release name of at most 53 characters").map(drop)
    }
}

/// Omits the values, which may hold secrets.
impl fmt::Debug for Chart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.id(), self.version)
    }
}
