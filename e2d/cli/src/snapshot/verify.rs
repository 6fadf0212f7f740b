//! `e2d snapshot verify`.

use super::catalog::{Catalog, Item, exit_of, short_id};
use super::drill::{self, DrillReport};
use super::{scratch_dir, summary};
use crate::code::CoreCode;
use crate::exit::Failure;
use crate::output::{Format, json, note, print};
use e2d_backup::snapshot::{self, CheckError, Drill, DrillResult, FetchError, Outcome};
use e2d_core::base::id::{NodeId, Nonce, Revision, SnapshotId};
use e2d_runtime::config::SiteConfig;
use e2d_runtime::status::disk;
use e2d_runtime::store::agent_store;
use e2d_support::error::chain;
use jiff::Timestamp;
use serde::Serialize;
use std::time::Duration;

#[derive(Debug, thiserror::Error)]
enum VerifyError {
    #[error("snapshot {0} is damaged")]
    Damaged(String),
    #[error("snapshot {0} failed the restore drill")]
    DrillFailed(String),
    #[error("cannot verify snapshot {0}")]
    Check(String, #[source] CheckError),
}

/// Runs `e2d snapshot verify`: downloads and checks a snapshot, and prints the result. On a node with a writable backup
/// store, records the result there for later restores.
///
/// If `drill_revision` is set and the snapshot is intact, also runs a restore drill. The value is the revision that the
/// snapshot's deltas reach, or 0 for a drill without deltas. Fails if the snapshot is damaged or the drill fails.
pub(super) async fn verify(
    catalog: &Catalog,
    item: Item<'_>,
    site: &SiteConfig,
    drill_revision: Option<Revision>,
    format: Format,
) -> Result<(), Failure> {
    let snapshot = item.snapshot();
    let scratch = scratch_dir(site);
    let failed = |error: CheckError| {
        let exit = exit_of(error.disposition());
        let hint = match &error {
            CheckError::Record { .. } | CheckError::Fetch(FetchError::Store { .. } | FetchError::Broken { .. }) => {
                "fix the access to the backup store, and retry"
            }
            CheckError::Fetch(FetchError::File { .. }) => {
                "create that directory and let this user write to it, or set --scratch-dir to another"
            }
            _ => {
                "verification needs free disk space for up to one copy of the database; free some, or set --scratch-dir"
            }
        };
        Failure::with_hint(exit, VerifyError::Check(short_id(snapshot), error), hint)
            .reason(CoreCode::SnapshotVerifyFailed)
    };
    let examined = snapshot::examine(&*catalog.store, &catalog.keys, snapshot, &scratch).await.map_err(failed)?;
    let outcome = examined.outcome.clone();

    // A record names the node that made it, so it needs a node's identity. An agent's ID is random.
    let identity = disk::identity(&site.data_dir)?;
    let node = match &identity {
        Some(identity) => Some(identity.node),
        None if agent_store::is_data_dir(&site.data_dir) => Some(NodeId(rand::random::<u64>().max(1))),
        None => None,
    };
    let recorded = match node {
        None => {
            note("the result is not recorded in the backup store; to record it, run this on a node with --data-dir");
            false
        }
        Some(node) => {
            let nonce = Nonce(rand::random());
            let now = Timestamp::now();
            let done = snapshot::record_examined(&*catalog.store, snapshot, examined, node, nonce, now).await;
            if let Err(error) = &done {
                note(&format!("the result is not recorded in the backup store: {}", chain(error)));
            }
            done.is_ok()
        }
    };

    let report = match (&outcome, drill_revision) {
        (Outcome::Sound(database), Some(reaches)) => {
            // If there are backups beyond a gap in the deltas, aim for those, so that the drill exposes the gap.
            let target = drill_target(catalog, item, reaches).await?.max(database.revision);
            let report = drill::restore(catalog, snapshot, target, site).await?;

            // Don't record a failure that may be due to a delta, if restores would then skip this intact snapshot for
            // good: only a running cluster replaces it.
            let is_beyond_gap = target > reaches.max(database.revision);
            let is_irreplaceable = target > database.revision && report.uncompared.is_some();
            // An agent records only its scheduled drills, which check that the binaries suit the cluster.
            if let Some(identity) = identity
                && recorded
                && !is_beyond_gap
                && !is_irreplaceable
            {
                record_drill(catalog, snapshot, &report, identity.node).await;
            }
            Some(report)
        }
        _ => None,
    };
    print(&render_result(item, &outcome, report.as_ref(), recorded, format)?)?;

    let id = short_id(snapshot);
    let replace = "choose another snapshot from `e2d snapshot list`, or take a new one with `e2d snapshot save`";
    let (error, code, hint) = match (outcome, report) {
        (Outcome::Damaged { .. }, _) => (VerifyError::Damaged(id), CoreCode::SnapshotDamaged, replace.to_owned()),
        (Outcome::Sound(database), Some(DrillReport { revision, result: DrillResult::Failed { .. }, .. })) => {
            let hint = if revision > database.revision {
                format!(
                    "a delta may be at fault; take a new snapshot with `e2d snapshot save`, or test this one alone \
                     with `e2d snapshot verify {id} --drill`"
                )
            } else {
                replace.to_owned()
            };
            (VerifyError::DrillFailed(id), CoreCode::DrillFailed, hint)
        }
        _ => return Ok(()),
    };
    Err(Failure::failed_with_hint(error, hint).reason(code))
}

/// Returns the revision that a drill has to reach. With deltas, that includes any beyond a gap, as in a real restore.
async fn drill_target(catalog: &Catalog, item: Item<'_>, reaches: Revision) -> Result<Revision, Failure> {
    let has_deltas = reaches > Revision(0);
    match item {
        Item::Good(listed) if has_deltas => Ok(catalog.gap_after(listed).await?.map_or(reaches, |gap| gap.written)),
        _ => Ok(reaches),
    }
}

/// Records the drill in the backup store. A pass without a comparison to the cluster is not recorded, so that the
/// scheduled drill still runs.
async fn record_drill(catalog: &Catalog, snapshot: &snapshot::StoredSnapshot, report: &DrillReport, by: NodeId) {
    let DrillReport { revision, result, uncompared } = report;
    if uncompared.is_some() && matches!(result, DrillResult::Equal(_)) {
        return;
    }
    let drill = Drill { ended_at: Timestamp::now(), by, revision: *revision, result: result.clone() };
    if let Err(error) = snapshot::record_drill(&*catalog.store, snapshot, &drill, Nonce(rand::random())).await {
        note(&format!("the drill result is not recorded in the backup store: {}", chain(&error)));
    }
}

/// Renders the verification result.
fn render_result(
    item: Item<'_>,
    outcome: &Outcome,
    report: Option<&DrillReport>,
    recorded: bool,
    format: Format,
) -> Result<String, Failure> {
    #[derive(Serialize)]
    struct Verdict<'a> {
        id: SnapshotId,
        #[serde(flatten)]
        outcome: &'a Outcome,
        recorded: bool,
        #[serde(skip_serializing_if = "Option::is_none")]
        drill: Option<&'a DrillReport>,
    }

    match format {
        Format::Json => json(&Verdict { id: item.snapshot().id, outcome, recorded, drill: report }),
        Format::Table => {
            let sound = if matches!(outcome, Outcome::Sound(_)) { "verified: " } else { "" };
            let drilled = report.map_or_default(render_drill);
            Ok(format!("{}  {sound}{}\n{drilled}", short_id(item.snapshot()), summary(outcome)))
        }
    }
}

/// Renders the drill result.
fn render_drill(DrillReport { revision, result, uncompared }: &DrillReport) -> String {
    let seconds = |ms: u64| Duration::from_millis(ms).as_secs_f64();
    match (result, uncompared) {
        (DrillResult::Failed { reason }, _) => format!("restore drill failed: {reason}\n"),
        (DrillResult::Equal(took), uncompared) => {
            let compared = uncompared.as_ref().map_or_else(
                || "the restored data matches the cluster".to_owned(),
                |why| format!("not compared with a cluster: {why}"),
            );
            format!(
                "restore drill reached revision {revision} in {:.1} s (download {:.1} s, restore {:.1} s, etcd \
                 startup {:.1} s)\n{compared}\n",
                seconds(took.total_ms()),
                seconds(took.fetch_ms),
                seconds(took.restore_ms),
                seconds(took.start_ms)
            )
        }
    }
}
