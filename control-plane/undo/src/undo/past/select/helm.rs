//! Finds the selected changes that Helm made, because its record of a release does not learn of an undo.

use super::Selector;
use super::window::Changes;
use crate::Name;
use crate::change::{Action, Cause, Change};
use crate::undo::plan::{HelmChange, HelmRevision, World};
use anyhow::Result;
use std::collections::BTreeMap;

const RELEASE_NAME: &str = "meta.helm.sh/release-name";
const RELEASE_NAMESPACE: &str = "meta.helm.sh/release-namespace";

/// The records of one release, by their number.
type Records<'a> = BTreeMap<u64, &'a Name>;

impl Selector<'_> {
    /// Returns [`World::helm_changes`].
    pub(super) fn helm_changes(&self, changes: &Changes<'_>, world: &World) -> Result<BTreeMap<Name, HelmChange>> {
        let mut records = BTreeMap::<(&str, &str), Records<'_>>::new();
        let mut revisions = BTreeMap::<(&str, &str), HelmRevision>::new();
        let mut found = BTreeMap::new();

        for change in changes.all.iter().filter(|change| matches!(change.cause, Cause::Request(_))) {
            let Some(object) = world.past.get(change.name).or(world.created.get(change.name)) else { continue };
            let Some(release) = object.annotations.get(RELEASE_NAME) else { continue };
            let namespace = object.annotations.get(RELEASE_NAMESPACE).or(change.name.namespace.as_ref());
            let namespace = namespace.map_or("default", String::as_str);

            let records = records.entry((namespace, release)).or_insert_with(|| self.records(namespace, release));
            let revision = self.pending_revision(records, change.moment.revision)?;
            if let Some(revision) = &revision {
                revisions.entry((namespace, release)).or_insert_with(|| revision.clone()).include(revision);
            }

            if revision.is_some() || self.has_helm_as_author(change)? {
                let helm_change = HelmChange { release: release.clone(), namespace: namespace.into(), revision };
                found.entry(change.name.clone()).or_insert(helm_change);
            }
        }

        for change in found.values_mut().filter(|change| change.revision.is_some()) {
            change.revision = revisions.get(&(change.namespace.as_str(), change.release.as_str())).cloned();
        }
        Ok(found)
    }

    fn records(&self, namespace: &str, release: &str) -> Records<'_> {
        let stored = self.timeline.names_of("secrets").chain(self.timeline.names_of("configmaps"));
        let own =
            stored.filter(|name| name.namespace.as_deref() == Some(namespace) && name.helm_release() == Some(release));
        own.filter_map(|name| Some((name.name.rsplit_once(".v")?.1.parse().ok()?, name))).collect()
    }

    /// Returns the revision of the release that Helm was applying at one of etcd's revisions.
    fn pending_revision(&self, records: &Records<'_>, at: i64) -> Result<Option<HelmRevision>> {
        let mut statuses = Vec::new();
        for (number, name) in records.iter().rev() {
            if let Some(version) = self.timeline.intact_at(name, at) {
                let status = self.timeline.object(name, version)?.labels.remove("status").unwrap_or_default();
                statuses.push((*number, *name, status));
            }
        }

        let Some((number, record, _)) = statuses.first().filter(|(.., status)| status.starts_with("pending-")) else {
            return Ok(None);
        };
        let previous = statuses.iter().find(|(.., status)| status == "deployed").map(|(number, ..)| *number);

        Ok(record.next_helm_record().map(|next_record| HelmRevision { number: *number, previous, next_record }))
    }

    fn has_helm_as_author(&self, change: &Change<'_>) -> Result<bool> {
        let Action::Edited(edit) = change.action else { return Ok(false) };
        Ok(self.timeline.author(change.name, edit)?.is_some_and(|author| author.is("helm")))
    }
}
