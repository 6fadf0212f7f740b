//! The state of Helm releases, read from the labels of helm's storage Secrets.
//!
//! Our own labels on a release record what was installed, so an unchanged chart needs neither helm nor its repository.

use crate::error::Result;
use crate::object::text;
use crate::{Api, Chart, Code, Error, Id, Object, chart};
use jiff::Timestamp;
use std::collections::BTreeMap;

const DIGEST: &str = "control-plane.e2d/digest";
/// The revision that this crate created. Helm copies labels to later revisions, so a mismatch reveals a manual upgrade
/// or a rollback.
const REVISION: &str = "control-plane.e2d/revision";
/// The Unix time by which the helm process that created the revision has exited.
const DEADLINE: &str = "control-plane.e2d/deadline";

/// The latest revision of a release.
#[derive(Clone, Debug)]
pub(crate) struct Release {
    /// Metadata of its storage Secret.
    pub(crate) record: Object,
}

pub(crate) fn foreign_error() -> Error {
    Error::new(Code::AddonConflict, "the release was installed by another tool")
}

impl Release {
    fn label(&self, name: &str) -> &str {
        text(&self.record.body["metadata"]["labels"][name])
    }

    pub(crate) fn status(&self) -> &str {
        self.label("status")
    }

    pub(crate) fn revision(&self) -> u64 {
        self.label("version").parse().unwrap_or_default()
    }

    pub(crate) fn is_ours(&self) -> bool {
        !self.label(DIGEST).is_empty()
    }

    fn is_our_revision(&self) -> bool {
        self.label(REVISION) == self.label("version")
    }

    pub(crate) fn matches(&self, chart: &Chart) -> bool {
        self.status() == "deployed" && self.is_our_revision() && self.label(DIGEST) == chart.digest()
    }

    /// Returns the time after which a pending revision counts as abandoned, or `None` if another tool started it.
    pub(crate) fn deadline(&self) -> Option<Timestamp> {
        Timestamp::from_second(self.label(DEADLINE).parse().ok()?).ok().filter(|_| self.is_our_revision())
    }
}

/// The value of helm's `--labels`.
pub(crate) fn labels(chart: &Chart, revision: u64, deadline: Timestamp) -> String {
    format!("{DIGEST}={},{REVISION}={revision},{DEADLINE}={}", chart.digest(), deadline.as_second())
}

pub(crate) async fn list(api: &Api) -> Result<BTreeMap<Id, Release>> {
    let records = api.list_metadata("v1", "Secret", "owner=helm").await?;
    let mut revisions: Vec<Release> =
        records.into_iter().map(|body| Release { record: Object::new(chart::ADDON, body) }).collect();
    revisions.sort_by_key(Release::revision);
    let mut latest = BTreeMap::new();
    for release in revisions {
        let namespace = release.record.id.namespace.as_deref().unwrap_or_default();
        latest.insert(Id::release(namespace, release.label("name")), release);
    }
    Ok(latest)
}
