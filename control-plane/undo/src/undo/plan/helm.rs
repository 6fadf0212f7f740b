//! Says how to tell Helm of an undo. Its step comes second: a rollback recreates a deleted claim without its volume.

use super::World;
use crate::Name;

/// The undo keeps these, but Helm applies the whole manifest.
const ROLLBACK_RISKS: &str = "That deletes any claim that the upgrade added, and overwrites later edits of the chart's \
    fields or fails on them; to keep either, put it into the chart's values, and upgrade instead";

/// A change that Helm made to an object of a release.
#[derive(Debug)]
pub(in super::super) struct HelmChange {
    pub(in super::super) release: String,
    pub(in super::super) namespace: String,
    /// `None` if the backups lack the release's record.
    pub(in super::super) revision: Option<HelmRevision>,
}

/// The revision of a release that made a change.
#[derive(Clone, Debug)]
pub(in super::super) struct HelmRevision {
    pub(in super::super) number: u64,
    /// The one that was deployed until then; `None` for an install.
    pub(in super::super) previous: Option<u64>,
    /// It exists if Helm has changed the release again.
    pub(in super::super) next_record: Name,
}

impl HelmRevision {
    /// An undo of several revisions returns to before the first, and must be followed by none after the last.
    pub(in super::super) fn include(&mut self, other: &Self) {
        self.previous = self.previous.min(other.previous);
        if other.number > self.number {
            (self.number, self.next_record) = (other.number, other.next_record.clone());
        }
    }
}

impl HelmChange {
    pub(super) fn advice(&self, world: &World) -> String {
        let helm = |verb: &str, more: &[&str]| world.commands.helm(verb, &self.release, &self.namespace, more);
        let is_latest = |revision: &&HelmRevision| !world.live.contains_key(&revision.next_record);

        let step = match self.revision.as_ref().filter(is_latest).map(|revision| revision.previous) {
            Some(Some(previous)) => {
                format!(
                    "apply the undo first, and then run {}. {ROLLBACK_RISKS}",
                    helm("rollback", &[&previous.to_string()])
                )
            }
            Some(None) => {
                format!("afterwards, {} deletes its record, and any claims that remain", helm("uninstall", &[]))
            }
            None => format!("correct the release before its next upgrade; see {}", helm("history", &[])),
        };
        format!("Helm made this change, and does not learn of an undo; {step}")
    }
}
