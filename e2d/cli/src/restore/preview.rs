//! The restore preview: the state before and after, and the data that would be lost.

use super::RestoreArgs;
use super::source::Source;
use crate::exit::Failure;
use crate::output::{Format, json};
use crate::snapshot::{Catalog, summary};
use e2d_backup::catalogue::ListedSnapshot;
use e2d_core::base::id::{Epoch, Revision, SnapshotId};
use e2d_runtime::proto::StatusReply;
use serde::Serialize;

/// The source and the effects of a restore.
#[derive(Debug, Serialize)]
pub(super) struct Preview {
    /// The snapshot ID.
    pub(super) archive: SnapshotId,
    pub(super) epoch: Epoch,
    /// The target revision.
    pub(super) revision: Revision,
    /// A summary of the backup's contents and age.
    pub(super) holds: String,
    /// The current state.
    pub(super) before: Vec<String>,
    /// The state after the restore.
    pub(super) after: Vec<String>,
    /// Newer data that the restore excludes.
    pub(super) lost: Vec<String>,
    /// Whether the restore was applied.
    pub(super) done: bool,
    /// Whether the restore only makes a copy, and so loses nothing.
    #[serde(skip)]
    is_copy: bool,
}

impl Preview {
    /// Starts the report of a restore: what the backup `source` contains, and which newer data it lacks.
    ///
    /// `running` is the local daemon's status, if it responded. The caller fills in `before`, `after` and `done`.
    pub(super) fn new(
        args: &RestoreArgs,
        catalog: &Catalog,
        source: &Source<'_>,
        running: Option<&StatusReply>,
    ) -> Self {
        let listed = source.listed;
        let manifest = &listed.archive.manifest;

        let contents = match &listed.verified {
            Some(check) => summary(&check.outcome),
            None => format!("revision {} or later, not verified", manifest.revision),
        };
        let changes = match source.revision {
            revision if revision > listed.revision() => format!("; plus deltas to revision {revision}"),
            _ => String::new(),
        };
        let at = args.at.filter(|at| *at != crate::time::LATEST).map_or_default(|at| format!("; the state at {at:.0}"));

        let is_copy = args.target.into.is_some();
        Self {
            archive: listed.archive.id,
            epoch: manifest.epoch,
            revision: source.revision,
            holds: format!("{contents}; taken {:.0} in epoch {}{changes}{at}", manifest.created_at, manifest.epoch),
            before: Vec::new(),
            after: Vec::new(),
            lost: excluded(catalog, source, running, is_copy),
            done: false,
            is_copy,
        }
    }

    pub(super) fn render(&self, format: Format) -> Result<String, Failure> {
        let Format::Table = format else { return json(self) };
        let labeled = |title: &'static str, lines: &[String]| -> Vec<String> {
            lines.iter().map(|line| format!("{title:<9} {line}")).collect()
        };
        let contents: Vec<_> = self.holds.split("; ").map(str::to_owned).collect();
        let lines = [
            labeled("snapshot", &[self.archive.to_string()]),
            labeled("contents", &contents),
            labeled("before", &self.before),
            labeled("after", &self.after),
            labeled(if self.is_copy { "omits" } else { "lost" }, &self.lost),
        ];
        Ok(lines.concat().join("\n") + "\n")
    }
}

/// Describes, for the preview, the data that a restore of `source` leaves out: later writes in general, then how far
/// any newer backup reaches, then the revision of the running cluster if it has the same lineage.
///
/// `is_copy` is set for `--into`, which discards nothing. `running` is the local daemon's status.
fn excluded(catalog: &Catalog, source: &Source<'_>, running: Option<&StatusReply>, is_copy: bool) -> Vec<String> {
    let manifest = &source.listed.archive.manifest;
    let mut lost = vec![if is_copy {
        format!("any writes after revision {}; the cluster and its backups are unchanged", source.revision)
    } else {
        format!("all writes after revision {}", source.revision)
    }];

    // How far a snapshot reaches together with its deltas.
    let position =
        |listed: &ListedSnapshot| (listed.archive.manifest.epoch, catalog.contents.reachable_revision(listed));
    let same_lineage =
        catalog.contents.archives.iter().filter(|listed| listed.archive.manifest.lineage == manifest.lineage);
    if let Some(newest) = same_lineage.max_by_key(|listed| position(listed))
        && position(newest) > (manifest.epoch, source.revision)
    {
        let (epoch, revision) = position(newest);
        lost.push(format!("snapshot {} reaches revision {revision} of epoch {epoch}", newest.archive.id));
    }

    if let Some(reply) = running
        && let Some(lineage) = &reply.lineage
        && lineage.id == manifest.lineage.to_string()
        && reply.revision > 0
    {
        let epoch = lineage.epoch;
        lost.push(format!("the running cluster is at revision {} of epoch {epoch}", reply.revision));
    }
    lost
}
