//! Finds the revisions in which Helm uninstalled a release. An uninstall starts by marking the release's record.

use super::ambiguous;
use super::decision::{self, Uninstall};
use super::deletions::{self, Deletion};
use crate::name::HELM_PREFIX;
use crate::undo::request::Range;
use crate::undo::{Cluster, Request, refused};
use crate::{Name, Window};
use anyhow::Result;

pub(super) async fn choose(cluster: &Cluster, request: &Request, release: &str) -> Result<Window> {
    let current = cluster.last_revision(request).await?;
    let deletions = deleted_records(cluster, request, release).await?;

    let window = |deletion: &Deletion| Window { after: deletion.before, until: deletion.ended.unwrap_or(current) };
    match decision::uninstall(deletions) {
        Uninstall::Only(deletion) => Ok(window(&deletion)),
        Uninstall::Unreadable(problem) => {
            let command = request.commands.control_plane("undo", &request.filter.arguments(), &[]);
            let message = format!("cannot read the record of the Helm release {release:?}: {problem}");
            Err(refused(message, &format!("supply its key, and run {command}")))
        }
        Uninstall::NotFound => {
            let namespace = request.filter.namespace.as_deref().unwrap_or_default();
            let message =
                format!("the backups show no uninstall of the Helm release {release:?} in namespace {namespace}");
            let hint = format!(
                "check -n, or add --since if its objects were deleted another way; see {}",
                request.commands.summary()
            );
            Err(refused(message, &hint))
        }
        Uninstall::Several(all) => {
            let message = format!("the Helm release {release:?} was uninstalled {} times", all.len());
            Err(ambiguous(&message, &all, |deletion| request.rerun(Range::Window(window(deletion)), &[])))
        }
    }
}

/// Returns the deletions of a release's records, oldest first.
async fn deleted_records(cluster: &Cluster, request: &Request, release: &str) -> Result<Vec<Deletion>> {
    let backups = cluster.backups_for(request);
    let is_record = |name: &Name| name.helm_release() == Some(release);

    let mut all = Vec::new();
    for resource in ["secrets", "configmaps"] {
        let records = Name { namespace: request.filter.namespace.clone(), ..Name::global(resource, HELM_PREFIX) };
        let logs = deletions::read(&backups, &cluster.keyring, &records.key(), None, &is_record).await?;
        all.extend(logs.into_values().flat_map(|log| log.deletions));
    }

    all.sort_by_key(|deletion| deletion.before);
    Ok(all)
}
