//! Lists the backups that lie beyond the latest epoch's deltas: earlier epochs, and kept snapshots.

use crate::{Backups, Point};
use anyhow::Result;
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp};
use serde_json::Value;
use std::cmp::Reverse;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Snapshot {
    epoch: u64,
    pub(crate) revision: i64,
    pub(crate) time: Timestamp,
}

impl Snapshot {
    /// Reads an entry of `e2d snapshot list`. Returns `None` unless it is a verified snapshot.
    fn of(entry: &Value) -> Option<Self> {
        let manifest = &entry["manifest"];
        let snapshot = Self {
            epoch: manifest["epoch"].as_u64()?,
            revision: entry["check"]["revision"].as_i64()?,
            time: manifest["created_at"].as_str()?.parse().ok()?,
        };
        (entry["state"] == "verified").then_some(snapshot)
    }
}

/// One history in the store.
pub(crate) struct Epoch {
    pub(crate) backups: Backups,
    /// Newest first.
    pub(crate) snapshots: Vec<Snapshot>,
}

impl Epoch {
    pub(crate) fn began_by(&self, time: Timestamp) -> bool {
        self.snapshots.last().is_some_and(|first| first.time <= time)
    }
}

/// Returns the history of `backups`, and then the earlier ones, newest first. An explicit epoch is returned alone.
pub(crate) async fn epochs(backups: &Backups) -> Result<Vec<Epoch>> {
    let now = Point::Time("now".into());
    let (entries, (position, _)) = tokio::try_join!(backups.snapshot_list(), backups.position(&now))?;

    let mut snapshots: Vec<Snapshot> = entries.iter().filter_map(Snapshot::of).collect();
    snapshots.sort_by_key(|snapshot| Reverse((snapshot.epoch, snapshot.revision)));

    // The epochs of `e2d run` are one history, because a restore raises the revision.
    let Some(current) = position.epoch else { return Ok(vec![Epoch { backups: backups.clone(), snapshots }]) };

    let mut epochs = Vec::new();
    for snapshots in snapshots.chunk_by(|one, next| one.epoch == next.epoch) {
        let number = snapshots[0].epoch;
        if number == current {
            epochs.push(Epoch { backups: backups.clone(), snapshots: snapshots.to_vec() });
        } else if number < current && backups.epoch.is_none() {
            epochs.push(Epoch { backups: backups.in_epoch(Some(number.to_string())), snapshots: snapshots.to_vec() });
        }
    }
    Ok(epochs)
}

/// Interprets a time that e2d has already accepted. Returns `None` unless it is in the past.
pub(crate) fn past_time(text: &str) -> Option<Timestamp> {
    let now = Timestamp::now();
    if let Ok(time) = text.trim().parse::<Timestamp>() {
        return (time <= now).then_some(time);
    }

    let span: Span = text.trim().to_lowercase().parse().ok()?;
    Some(now.to_zoned(TimeZone::UTC).checked_sub(span.abs()).ok()?.timestamp())
}
