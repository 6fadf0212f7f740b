//! `e2d snapshot verify`.

use super::catalog::{Item, Shelf, exit_of, short};
use super::drill::{self, Practice};
use super::{holds, scratch};
use crate::cli::exit::Failure;
use crate::cli::output::{Format, json, note, print};
use crate::config::Site;
use crate::status::disk;
use e2d_backup::archive::{self, CheckError, Drill, DrillResult, Outcome};
use e2d_core::id::{ArchiveId, NodeId, Nonce, Revision};
use e2d_support::error::chain;
use jiff::Timestamp;
use serde::Serialize;
use std::time::Duration;

#[derive(Debug, thiserror::Error)]
enum VerifyError {
    #[error("archive {0} is damaged")]
    Damaged(String),
    #[error("archive {0} failed when it was restored for practice")]
    Unfit(String),
    #[error("archive {0} could not be read back")]
    Check(String, #[source] CheckError),
}

/// Reads an archive back. On a node the outcome is recorded in the store, so that a restore can rely on
/// it; elsewhere, and where the store takes nothing, it is only shown. With a revision to reach it is restored for practice as well.
pub(super) async fn verify(
    shelf: &Shelf,
    item: Item<'_>,
    site: &Site,
    reaches: Option<Revision>,
    format: Format,
) -> Result<(), Failure> {
    let archive = item.archive();
    let scratch = scratch(site);
    let failed = |error: CheckError| {
        let exit = exit_of(error.disposition());
        let hint = "a read-back takes as much room on the local disk as the database has: in the data folder of a \
                    node, else in TMPDIR";
        Failure::with_hint(exit, VerifyError::Check(short(archive), error), hint)
    };
    let outcome = archive::read_back(&*shelf.store, &shelf.keys, archive, &scratch).await.map_err(failed)?;
    let identity = disk::identity(&site.data_dir)?;
    let recorded = match &identity {
        None => {
            note("the outcome is not recorded in the store: this is not done on a node, which --data-dir would name");
            false
        }
        Some(identity) => {
            let nonce = Nonce(rand::random());
            let now = Timestamp::now();
            let done = archive::record(&*shelf.store, archive, outcome.clone(), identity.node, nonce, now).await;
            done.map_err(|error| note(&format!("the outcome is not recorded: {}", chain(&error)))).is_ok()
        }
    };
    let practice = match (&outcome, reaches) {
        (Outcome::Sound(found), Some(reaches)) => {
            let practice = drill::restore(shelf, archive, reaches.max(found.revision), site).await?;
            if let Some(identity) = identity.filter(|_| recorded) {
                record_drill(shelf, archive, &practice, identity.node).await;
            }
            Some(practice)
        }
        _ => None,
    };
    print(&verdict(item, &outcome, practice.as_ref(), recorded, format)?)?;
    let others = "it will not be restored; `e2d snapshot list` shows which others there are";
    match (outcome, practice.map(|practice| practice.result)) {
        (Outcome::Damaged { .. }, _) => Err(Failure::advise(VerifyError::Damaged(short(archive)), others)),
        (_, Some(DrillResult::Failed { .. })) => Err(Failure::advise(VerifyError::Unfit(short(archive)), others)),
        _ => Ok(()),
    }
}

/// Tells all nodes what came of it, if it was compared: else a drill is as due as it was.
async fn record_drill(shelf: &Shelf, archive: &archive::Archive, practice: &Practice, by: NodeId) {
    let Practice { revision, result, uncompared } = practice;
    if uncompared.is_some() && matches!(result, DrillResult::Equal(_)) {
        return;
    }
    let drill = Drill { ended_at: Timestamp::now(), by, revision: *revision, result: result.clone() };
    if let Err(error) = archive::record_drill(&*shelf.store, archive, &drill, Nonce(rand::random())).await {
        note(&format!("what came of the drill is not recorded: {}", chain(&error)));
    }
}

/// What a read-back found.
fn verdict(
    item: Item<'_>,
    outcome: &Outcome,
    practice: Option<&Practice>,
    recorded: bool,
    format: Format,
) -> Result<String, Failure> {
    #[derive(Serialize)]
    struct Verdict<'a> {
        id: ArchiveId,
        #[serde(flatten)]
        outcome: &'a Outcome,
        recorded: bool,
        #[serde(skip_serializing_if = "Option::is_none")]
        drill: Option<&'a Practice>,
    }
    match format {
        Format::Json => json(&Verdict { id: item.archive().id, outcome, recorded, drill: practice }),
        Format::Table => {
            let sound = if matches!(outcome, Outcome::Sound(_)) { "sound, " } else { "" };
            let drilled = practice.map(drilled).unwrap_or_default();
            Ok(format!("{}  {sound}{}\n{drilled}", short(item.archive()), holds(outcome)))
        }
    }
}

/// What came of restoring it for practice.
fn drilled(Practice { revision, result, uncompared }: &Practice) -> String {
    let seconds = |ms: u64| Duration::from_millis(ms).as_secs_f64();
    match (result, uncompared) {
        (DrillResult::Failed { reason }, _) => format!("restored for practice, it failed: {reason}\n"),
        (DrillResult::Equal(took), uncompared) => {
            let compared = uncompared.as_ref().map_or_else(
                || "it is what the cluster held".to_owned(),
                |why| format!("it was compared with no cluster: {why}"),
            );
            format!(
                "restored for practice to revision {revision} in {:.1} s (fetched in {:.1} s, restored in {:.1} s, served after {:.1} s); {compared}\n",
                seconds(took.total_ms()),
                seconds(took.fetch_ms),
                seconds(took.restore_ms),
                seconds(took.start_ms)
            )
        }
    }
}

