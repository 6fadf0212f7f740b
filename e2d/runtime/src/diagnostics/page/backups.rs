//! Summarizes the backups for the status page. Does no I/O.

use super::chart::Chart;
use super::observe::Observed;
use crate::code::Code;
use crate::proto::conventions::DaemonStatus as _;
use crate::proto::{Drill, StatusReply, Store};
use crate::status::findings;
use crate::status::text::duration;
use jiff::Timestamp;
use serde::Serialize;

/// The backup lag above which the page warns. It matches the `E2dBackupLag` alert.
const HIGH_LAG_SECONDS: f64 = 60.0;

/// A headline figure.
#[derive(Debug, Serialize)]
pub(super) struct Figure {
    pub(super) label: &'static str,
    pub(super) value: String,
    pub(super) detail: String,
    pub(super) warns: bool,
}

/// One end of the restorable range.
#[derive(Debug, Serialize)]
struct Point {
    /// In the format of `e2d restore --at`.
    time: String,
    seconds: i64,
    ago: String,
    revision: i64,
}

#[derive(Debug, Serialize)]
pub(super) struct Backups<'a> {
    store: Option<&'a Store>,
    figures: Vec<Figure>,
    range: Option<[Point; 2]>,
    chart: Option<Chart>,
    /// Why there is no chart.
    chart_problem: Option<&'a str>,
}

pub(super) fn summarize(observed: &Observed) -> Backups<'_> {
    // The leader writes the backups, so its view is the most recent.
    let status = observed.leader.as_ref().unwrap_or(&observed.status);
    let store = status.store.as_ref();

    let mut figures = vec![lag(status)];
    figures.extend(replica(status));
    figures.push(drill(store.and_then(|store| store.drill.as_ref())));

    let range = store.and_then(|store| range(store, observed.at));
    let chart = match (&observed.changes, &range) {
        (Some(Ok((counts, read_at))), Some([earliest, latest])) => {
            Chart::of(counts, earliest.seconds, latest.seconds, read_at.as_second())
        }
        _ => None,
    };
    let chart_problem = match &observed.changes {
        Some(Err(problem)) => Some(problem.as_str()),
        Some(Ok(_)) if chart.is_none() => Some("no deltas were found in this range"),
        _ => None,
    };
    Backups { store, figures, range, chart, chart_problem }
}

fn replica(status: &StatusReply) -> Option<Figure> {
    let replica = status.store.as_ref()?.replica.as_ref()?;
    let (value, detail) = match replica.lag_seconds {
        None => ("Unknown".into(), unreported(status)),
        Some(_) if replica.revision == 0 => ("Unknown".into(), "no verified copy yet".into()),
        Some(lag) => (duration(lag as u64), format!("up to revision {}", replica.revision)),
    };

    let problems = [Code::ReplicaLagging, Code::ReplicaFailed, Code::ReplicaRefused].map(|code| code.to_string());
    let warns = status.degraded.iter().any(|condition| problems.contains(&condition.reason));
    Some(Figure { label: "Replica lag", value, detail, warns })
}

fn unreported(status: &StatusReply) -> String {
    if status.daemon().is_agent() { "only the writer reports it" } else { "not reported by a leader" }.into()
}

fn lag(status: &StatusReply) -> Figure {
    let store = status.store.as_ref();
    let (value, detail, warns) = match store.map(|store| (store.lag_revisions, store.lag_seconds)) {
        Some((Some(0), _)) if findings::default_store(status).is_some() => {
            ("0 s".into(), "every write is backed up, but only in the data directory".into(), true)
        }
        Some((Some(0), _)) => ("0 s".into(), "every write is backed up".into(), false),
        Some((Some(revisions), Some(seconds))) => {
            let is_high = seconds > HIGH_LAG_SECONDS;
            let value = if is_high { duration(seconds as u64) } else { format!("{seconds:.1} s") };
            (value, format!("revisions not backed up: {revisions}"), is_high)
        }
        Some(_) => ("Unknown".into(), unreported(status), false),
        None => ("Unknown".into(), "no backup store is known".into(), false),
    };
    Figure { label: "Backup lag", value, detail, warns }
}

fn drill(drill: Option<&Drill>) -> Figure {
    let label = "Restore drill";
    let Some(Drill { fault, age_seconds, revision, .. }) = drill else {
        return Figure { label, value: "No result".into(), detail: "no drill is known".into(), warns: false };
    };
    let (warns, detail) = (!fault.is_empty(), format!("{} ago, revision {revision}", duration(*age_seconds)));
    Figure { label, value: if warns { "Failed" } else { "Passed" }.into(), detail, warns }
}

fn range(store: &Store, now: Timestamp) -> Option<[Point; 2]> {
    let listed = store.restorable.as_ref()?;
    let point = |seconds: i64, revision| {
        let time = Timestamp::from_second(seconds).ok()?.to_string();
        Some(Point { time, seconds, ago: duration((now.as_second() - seconds).max(0) as u64), revision })
    };
    // The listing of the store can be minutes old, but the lag is current.
    let complete_at = store.lag_seconds.map_or(0, |lag| now.as_second() - lag.ceil() as i64);
    Some([
        point(listed.earliest_seconds, listed.earliest_revision)?,
        point(listed.latest_seconds.max(complete_at).min(now.as_second()), store.reaches_revision)?,
    ])
}
