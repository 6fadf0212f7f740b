//! Finds the revisions of `--at`, `--since` and `--until`.

use super::decision::{self, Period, Start};
use super::{Choice, kept};
use crate::code::is_not_covered;
use crate::undo::request::Range;
use crate::undo::{Cluster, Request, refused};
use crate::{Backups, Point, Window, catalog};
use anyhow::Result;

/// Falls back to the newest kept state before the time that has the named objects.
pub(super) async fn at_time(cluster: &Cluster, request: &Request, text: &str) -> Result<Choice> {
    let backups = cluster.backups_for(request);
    let error = match find_time(&backups, text).await {
        Ok((backups, revision)) => return Ok(Choice::new(&backups, Range::At(revision))),
        Err(error) => error,
    };
    let Some(time) = catalog::past_time(text).filter(|_| is_not_covered(&error)) else { return Err(error) };

    for epoch in catalog::epochs(&backups).await?.iter().filter(|epoch| epoch.began_by(time)) {
        if let Some(choice) = kept::find(cluster, request, epoch, Some(time), &kept::Named::new()).await? {
            return Ok(choice);
        }
    }
    Err(error)
}

/// Returns the backups of the epoch that covers a time, and the revision at that time.
async fn find_time(backups: &Backups, text: &str) -> Result<(Backups, i64)> {
    let point = Point::Time(text.into());
    let error = match backups.revision(&point).await {
        Ok(revision) => return Ok((backups.clone(), revision)),
        Err(error) => error,
    };
    let Some(time) = catalog::past_time(text).filter(|_| is_not_covered(&error)) else { return Err(error) };

    let epoch = catalog::epochs(backups).await?.into_iter().find(|epoch| epoch.began_by(time));
    let Some(earlier) = epoch.filter(|epoch| epoch.backups.epoch != backups.epoch) else { return Err(error) };
    let revision = earlier.backups.revision(&point).await?;
    Ok((earlier.backups, revision))
}

pub(super) async fn between(cluster: &Cluster, request: &Request, since: &str, until: Option<&str>) -> Result<Choice> {
    let backups = cluster.backups_for(request);
    let (backups, last) = match until {
        Some(time) => find_time(&backups, time).await?,
        None => (backups, cluster.last_revision(request).await?),
    };
    let start = find_start(&backups, since).await?;

    match decision::period(start, last, until.is_some()) {
        Period::Covered(window) => Ok(Choice::new(&backups, Range::Window(window))),
        Period::PartlyCovered(covered) => Err(not_covered(request, &backups, since, covered)),
        Period::Reversed => {
            let hint = format!("swap the two times, or find the window with {}", request.commands.summary());
            Err(refused("--until is earlier than --since".into(), &hint))
        }
    }
}

async fn find_start(backups: &Backups, since: &str) -> Result<Start> {
    match backups.start(Some(Point::Time(since.into()))).await {
        Err(error) if is_not_covered(&error) && catalog::past_time(since).is_some() => {
            Ok(Start::BeforeBackups { oldest: backups.start(None).await? })
        }
        found => found.map(Start::Revision),
    }
}

fn not_covered(request: &Request, backups: &Backups, since: &str, covered: Window) -> anyhow::Error {
    let mut hint = format!(
        "find an earlier mistake with {}, or name its objects to get them from a kept snapshot",
        request.commands.summary()
    );
    if !covered.is_empty() {
        let command = request.in_epoch(backups).preview(Range::Window(covered), &[]);
        hint = format!("{hint}; for the changes since then, run {command}");
    }

    let message = format!("the backups have every change only since revision {}, not since {since:?}", covered.after);
    crate::Code::HistoryUnavailable.error(message).hint(hint).into()
}
