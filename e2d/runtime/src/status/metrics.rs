//! Prometheus metrics: their definitions, their values and the text encoding.
//!
//! A scrape reads the [`PublishedState`] that the reconciler last published, so it never blocks on etcd or the backup store.
//! `docs/reference/metrics.md` is generated from the definitions. No name, label or value contains a secret (S19).

mod samples;
mod table;

pub use table::{ALL, Kind, Metric, page};

use super::space::Need;
use crate::proto::{Restorable, StatusReply};
use e2d_backup::snapshot::Drill;
use e2d_core::base::id::{Epoch, MemberId, Revision, SnapshotId};
use e2d_core::decision::action;
use e2d_gossip::Counters;
use jiff::Timestamp;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, MetricEncoder, NoLabelSet};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;
use samples::Sample;
pub(crate) use samples::{is_ready, lag};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Age beyond which a status is not trusted, by `e2d status`, `/healthz` and `/readyz`.
pub(crate) const MAX_AGE: Duration = Duration::from_secs(15);

/// The state that the reconciler publishes for status requests and scrapes.
#[derive(Clone, Debug)]
pub struct PublishedState {
    /// When the reconciler published it.
    pub at: Instant,
    /// The status that the admin API returns.
    pub status: StatusReply,
    /// The counters and measurements behind the metrics.
    pub numbers: Arc<Stats>,
    /// Each active planner decision, and whether it `acts` or `waits`.
    pub verdicts: Vec<(&'static str, &'static str)>,
}

impl Default for PublishedState {
    fn default() -> Self {
        Self { at: Instant::now(), status: StatusReply::default(), numbers: Arc::default(), verdicts: Vec::new() }
    }
}

/// Counters since the process started, and measurements that the status does not include.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stats {
    /// The wall-clock time at which the process started.
    pub started: Timestamp,
    /// The required cluster size.
    pub wanted: usize,
    /// The number of completed actions, by kind and whether they succeeded.
    pub acts: BTreeMap<(action::Kind, bool), u64>,
    /// How often each planner decision started acting or waiting.
    pub verdicts: BTreeMap<(&'static str, &'static str), u64>,
    /// The number of failed polls of the backup store.
    pub store_errors: u64,
    /// The number of etcd process exits.
    pub etcd_exits: u64,
    /// How long it took to detect the most recent peer failure.
    pub detection: Option<Duration>,
    /// The duration of the last member replacement, from the last contact with the failed member until its replacement
    /// became a voter.
    pub replacement: Option<Duration>,
    /// When the latest verified snapshot was taken, by the clock of the node that took it.
    pub verified_at: Option<Timestamp>,
    /// The time span of the backups at the last poll.
    pub restorable: Option<Restorable>,
    /// Whether deltas are enabled, whichever node writes them.
    pub records_changes: bool,
    /// How far the deltas reach, if this node writes them.
    pub changes: Option<DeltaCoverage>,
    /// The latest restore drill, as of the last poll of the backup store.
    pub drilled: Option<RecordedDrill>,
    /// The number of snapshots that the last poll of the backup store skipped because there are too many.
    pub left_out: u32,
    /// The number of keyspace hash comparisons in which a member matched.
    pub sums_equal: u64,
    /// The number of keyspace hash comparisons in which a member differed.
    pub sums_different: u64,
    /// The members whose keyspace has diverged. Only the leader's node knows them.
    pub in_doubt: BTreeSet<MemberId>,
    /// The forecast time until the local database reaches its quota, if there is a forecast.
    pub full_in: Option<Duration>,
    /// The duration of the last defragmentation that this node ran.
    pub defragmentation: Option<Duration>,
    /// Why deltas are not being written; empty while they are.
    pub not_recorded: String,
    pub gossip: Option<Counters>,
}

/// A restore drill that is recorded in the backup store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordedDrill {
    /// The snapshot that the drill restored.
    pub archive: SnapshotId,
    /// The snapshot's epoch.
    pub epoch: Epoch,
    /// The drill's time, node and result.
    pub drill: Drill,
}

/// How far the deltas in the backup store reach without a gap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeltaCoverage {
    /// The last revision that is backed up.
    pub through: Revision,
    /// When the backup store last had every write.
    pub complete_at: Instant,
}

/// Encodes the published state as `OpenMetrics` text for Prometheus.
#[must_use]
pub fn text(published: &PublishedState, now: Timestamp) -> String {
    text_with_disks(published, &[], now)
}

pub(crate) fn text_with_disks(published: &PublishedState, needs: &[Need], now: Timestamp) -> String {
    let samples = [samples::collect(published, now), samples::disks(needs)].concat();
    let mut registry = Registry::default();
    registry.register_collector(Box::new(Scrape(samples)));
    let mut text = String::new();
    // Writing to a string cannot fail.
    let _ = prometheus_client::encoding::text::encode(&mut text, &registry);
    text
}

#[derive(Debug)]
struct Scrape(Vec<Sample>);

impl Collector for Scrape {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), std::fmt::Error> {
        for metric in ALL {
            let samples: Vec<&Sample> = self.0.iter().filter(|sample| sample.metric == metric.name).collect();
            if samples.is_empty() {
                continue;
            }
            let (name, kind) = match metric.kind {
                Kind::Gauge => (metric.name, MetricType::Gauge),
                // The encoder appends `_total` itself.
                Kind::Counter => (metric.name.trim_end_matches("_total"), MetricType::Counter),
            };
            let mut family = encoder.encode_descriptor(name, metric.help, None, kind)?;
            for sample in samples {
                if sample.labels.is_empty() {
                    put(&mut family, metric.kind, sample.value)?;
                } else {
                    put(&mut family.encode_family(&sample.labels)?, metric.kind, sample.value)?;
                }
            }
        }
        Ok(())
    }
}

fn put(encoder: &mut MetricEncoder<'_>, kind: Kind, value: f64) -> Result<(), std::fmt::Error> {
    match kind {
        Kind::Gauge => encoder.encode_gauge(&value),
        Kind::Counter => encoder.encode_counter::<NoLabelSet, _, f64>(&value, None),
    }
}

#[cfg(test)]
mod tests;
