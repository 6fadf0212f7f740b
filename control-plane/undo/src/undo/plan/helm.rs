//! Says how to tell Helm of an undo. Its step comes second: a rollback recreates a deleted claim without its volume.

use super::World;
use crate::Name;

/// The undo keeps such an edit, but Helm applies the whole manifest.
const LATER_EDITS: &str = "If a field of the chart has been edited by hand, the rollback overwrites it or fails with a \
    conflict; to keep that edit, put it into the values, and upgrade to the former chart instead";

/// A change that Helm made to an object of a release.
#[derive(Debug)]
pub(in super::super) struct HelmChange {
    pub(in super::super) release: String,
    pub(in super::super) namespace: String,
    /// `None` if the backups lack the release's record.
    pub(in super::super) revision: Option<HelmRevision>,
}

/// The revision of a release that made a change.
#[derive(Debug)]
pub(in super::super) struct HelmRevision {
    /// The one that was deployed until then; `None` for an install.
    pub(in super::super) previous: Option<u64>,
    /// It exists if Helm has changed the release again.
    pub(in super::super) next_record: Name,
}

impl HelmChange {
    pub(super) fn advice(&self, world: &World) -> String {
        let helm = |verb: &str, more: &[&str]| world.commands.helm(verb, &self.release, &self.namespace, more);
        let is_latest = |revision: &&HelmRevision| !world.live.contains_key(&revision.next_record);

        let step = match self.revision.as_ref().filter(is_latest).map(|revision| revision.previous) {
            Some(Some(previous)) => {
                format!("apply the undo first, and then run {}. {LATER_EDITS}", helm("rollback", &[&previous.to_string()]))
            }
            Some(None) => {
                format!("afterwards, {} deletes its record, and any claims that remain", helm("uninstall", &[]))
            }
            None => format!("correct the release before its next upgrade; see {}", helm("history", &[])),
        };
        format!("Helm made this change, and does not learn of an undo; {step}")
    }
}
