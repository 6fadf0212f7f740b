//! `e2d snapshot list` and `e2d snapshot show`.

use super::catalog::{Catalog, Item};
use crate::exit::Failure;
use crate::output::{Format, Table, json, note};
use e2d_backup::snapshot::{Check, Manifest, Outcome, PREFIX};
use e2d_core::base::id::SnapshotId;
use e2d_core::state::branches::{BranchId, Origin};
use indicatif::BinaryBytes;
use jiff::Timestamp;
use serde::Serialize;

// Values of the JSON field `state`, which cannot change because they have been released. The table shows clearer
// labels.
const SKIPPED: &str = "not looked at";
const GO_E2D: &str = "of the program before";
const FOREIGN: &str = "not an archive";
const VERIFIED: &str = "verified";
const OTHER_HISTORY: &str = "other history";

/// One entry of the backup store.
#[derive(Serialize)]
struct Row {
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<SnapshotId>,
    /// The object key, without the extension.
    name: String,
    state: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    manifest: Option<Manifest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    check: Option<Check>,
    /// Whether a verified snapshot has the checksum by which its deltas and etcd are held against it.
    #[serde(skip_serializing_if = "Option::is_none")]
    has_checksum: Option<bool>,
    /// The value of `--branch` that reads a snapshot of another history.
    #[serde(skip_serializing_if = "Option::is_none")]
    branch: Option<BranchId>,
    #[serde(skip)]
    size_bytes: Option<u64>,
}

impl Row {
    fn bare(name: String, state: &'static str, reason: Option<String>) -> Self {
        Self {
            id: None,
            name,
            state,
            reason,
            manifest: None,
            check: None,
            has_checksum: None,
            branch: None,
            size_bytes: None,
        }
    }

    fn of(item: Item<'_>) -> Self {
        let snapshot = item.snapshot();
        let (state, reason, check) = match item {
            Item::Good(listed) => {
                let state = if listed.verified.is_some() { VERIFIED } else { "not verified" };
                let fault =
                    || listed.drill.as_ref()?.failure_reason().map(|fault| format!("restore drill failed: {fault}"));
                (state, listed.unread.clone().or_else(fault), listed.verified.clone())
            }
            Item::Damaged(_, bad) => ("damaged", Some(bad.reason.clone()), None),
        };
        let manifest = Some(snapshot.manifest.clone());
        let name = snapshot.name().to_string();
        Self { id: Some(snapshot.id), manifest, check, ..Self::bare(name, state, reason) }
    }

    /// Returns the verified revision, or else the manifest's.
    fn revision(&self) -> Option<i64> {
        match self.check.as_ref().map(|check| &check.outcome) {
            Some(Outcome::Sound(found)) => Some(found.revision.0),
            _ => self.manifest.as_ref().map(|manifest| manifest.revision.0),
        }
    }

    /// Formats this row of `e2d snapshot list`: ID, epoch, revision, time taken, database size, stored size, etcd
    /// version and state. A cell is empty if its value is unknown, as for an object without a manifest.
    fn cells(&self) -> [String; 8] {
        let from_manifest = |field: fn(&Manifest) -> String| self.manifest.as_ref().map_or_default(field);
        let stored = match &self.manifest {
            Some(manifest) => Some(manifest.stored.size_bytes),
            None => self.size_bytes,
        };

        let label = match self.state {
            SKIPPED => "skipped",
            GO_E2D => "Go e2d backup",
            FOREIGN => "unknown object",
            VERIFIED if self.has_checksum == Some(false) => "verified, unproved",
            other => other,
        };
        let state = match &self.reason {
            Some(reason) => format!("{label}: {reason}"),
            None if self.manifest.is_none() => format!("{label}: {}", self.name),
            None => label.to_owned(),
        };

        [
            self.id.map_or_default(|id| id.to_string().chars().take(super::catalog::SHOWN_DIGITS).collect()),
            from_manifest(|manifest| manifest.epoch.to_string()),
            self.revision().map_or_default(|revision| revision.to_string()),
            from_manifest(|manifest| format!("{:.0}", manifest.created_at)),
            from_manifest(|manifest| BinaryBytes(manifest.plain.size_bytes).to_string()),
            stored.map_or_default(|bytes| BinaryBytes(bytes).to_string()),
            from_manifest(|manifest| manifest.etcd_version.clone()),
            state,
        ]
    }
}

/// Renders all snapshots, newest first, followed by unusable and unknown objects.
pub(super) fn list(catalog: &Catalog, format: Format) -> Result<String, Failure> {
    let contents = &catalog.contents;
    let mut rows: Vec<Row> = catalog.items().into_iter().map(Row::of).collect();

    let histories = &catalog.histories;
    for row in rows.iter_mut().filter(|row| row.state == VERIFIED) {
        row.has_checksum = row.id.map(|id| histories.with_checksum.contains(&id));
    }
    for listed in histories.snapshots.iter().rev() {
        let branch = histories.branch_of(listed);
        let reason = branch.map(|branch| format!("--branch {branch}"));
        rows.push(Row { state: OTHER_HISTORY, reason, branch, ..Row::of(Item::Good(listed)) });
    }
    note_other_histories(catalog);
    if let Some(advice) = &catalog.why_empty {
        note(advice);
    }
    if let Some(advice) = contents.unreadable.iter().find_map(super::catalog::missing_key_advice) {
        note(&format!("for an unreadable row: {advice}"));
    }

    let named = |name: &dyn std::fmt::Display, reason: &str| format!("{name}: {reason}");
    // Damaged snapshots with a readable manifest already have a row.
    let damaged = contents.damaged.iter().filter(|bad| bad.archive.is_none());
    rows.extend(damaged.map(|bad| Row::bare(bad.name.to_string(), "damaged", Some(named(&bad.name, &bad.reason)))));
    let unreadable = contents.unreadable.iter();
    rows.extend(
        unreadable.map(|bad| Row::bare(bad.name.to_string(), "unreadable", Some(named(&bad.name, &bad.reason)))),
    );
    rows.extend(contents.incomplete.iter().map(|name| Row::bare(name.to_string(), "incomplete", None)));

    // One row stands for all snapshots beyond the listing limit.
    if contents.left_out > 0 {
        let reason = format!("{} older snapshots", contents.left_out);
        rows.push(Row::bare(PREFIX.to_owned(), SKIPPED, Some(reason)));
    }

    for entry in &contents.old {
        let row = Row::bare(entry.key.to_string(), GO_E2D, None);
        rows.push(Row { size_bytes: Some(entry.size_bytes), ..row });
    }
    rows.extend(contents.foreign.iter().map(|key| Row::bare(key.to_string(), FOREIGN, None)));

    match format {
        Format::Json => json(&rows),
        Format::Table => {
            if rows.is_empty() && catalog.why_empty.is_none() {
                let store = catalog.store.describe();
                note(&format!("{store} has no snapshots; `e2d status` on a node shows which store its daemon uses"));
                if !store.starts_with("file://") {
                    note("if its backups were deleted, `e2d snapshot versions` shows how to recover them");
                }
            }

            let mut table = Table::new(&["ID", "EPOCH", "REVISION", "TAKEN", "SIZE", "STORED", "ETCD", "STATE"]);
            for row in &rows {
                table.row(row.cells());
            }
            Ok(table.wrapped())
        }
    }
}

/// Names the histories that are not live. One may consist of deltas alone, and so have no row.
fn note_other_histories(catalog: &Catalog) {
    for (fork, displaced) in catalog.histories.displaced().filter(|(_, displaced)| !displaced.is_deleted) {
        let cause = if fork.origin == Origin::Diverged {
            "etcd did not continue it"
        } else {
            "an earlier one was taken up again"
        };
        let ended_at = Timestamp::from_second(fork.began_at).unwrap_or_default();
        note(&format!(
            "another history of epoch {} was live until {ended_at:.0}, when {cause}; `--branch {}` reads it",
            fork.epoch, displaced.id
        ));
    }
}

/// Renders one snapshot's metadata.
pub(super) fn show(item: Item<'_>, format: Format) -> Result<String, Failure> {
    let row = Row::of(item);
    let Format::Table = format else { return json(&row) };

    let snapshot = item.snapshot();
    let manifest = &snapshot.manifest;
    let sized = |bytes: u64| format!("{} ({bytes} bytes)", BinaryBytes(bytes));
    let state = match &row.reason {
        Some(reason) => format!("{}: {reason}", row.state),
        None => row.state.to_owned(),
    };

    let mut lines = vec![
        ("id", snapshot.id.to_string()),
        ("name", row.name.clone()),
        ("state", state),
        ("lineage", format!("{}, epoch {}", manifest.lineage, manifest.epoch)),
        ("taken", format!("{:.0} from etcd {}", manifest.created_at, manifest.etcd_version)),
        ("cluster", format!("{}, member {}, node {}", manifest.cluster_id, manifest.member_id, manifest.node_id)),
        (
            "position",
            format!("revision {}, term {}, index {}", manifest.revision, manifest.raft_term, manifest.raft_index),
        ),
        ("size", format!("{}, sha256 {}", sized(manifest.plain.size_bytes), manifest.plain.sha256)),
        ("stored", format!("{}, sha256 {}", sized(manifest.stored.size_bytes), manifest.stored.sha256)),
    ];
    if let Some(check) = &row.check {
        lines.push(("verified", format!("{:.0} by node {}", check.checked_at, check.by)));
        lines.push(("contents", summary(&check.outcome)));
    }

    let lines: Vec<String> = lines.into_iter().map(|(title, what)| format!("{title:<9} {what}")).collect();
    Ok(lines.join("\n") + "\n")
}

/// Summarizes a verification result.
pub(crate) fn summary(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Damaged { reason } => format!("damaged: {reason}"),
        Outcome::Sound(found) => format!(
            "{} keys at revision {}, compacted up to {}, {} in use",
            found.keys,
            found.revision,
            found.compact_revision,
            BinaryBytes(found.in_use_bytes)
        ),
    }
}
