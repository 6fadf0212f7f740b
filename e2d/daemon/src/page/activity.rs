//! Counts the puts and deletes in the backups for the status page's chart. No key or value is kept.

use crate::config::{self, Site};
use crate::history::key::KeyRange;
use crate::history::{Detail, Event, History};
use crate::proto::StatusReply;
use crate::status::text::duration;
use crate::store;
use anyhow::{Context as _, Result};
use e2d_backup::{catalogue, lineage};
use e2d_core::base::id::Revision;
use e2d_core::state::lineage::Lineage;
use jiff::Timestamp;
use serde::Serialize;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use tokio_util::task::AbortOnDropHandle;

/// The minimum time between two reads of the backup store.
const REFRESH_INTERVAL: Duration = Duration::from_secs(30);
const MAX_SNAPSHOTS: usize = 1000;
/// The chart's size in SVG units.
const COLUMNS: i64 = 120;
const HEIGHT: u64 = 40;

/// The numbers of puts and of deletes, by Unix second.
type Counts = BTreeMap<i64, [u64; 2]>;

/// Reads the backup store in the background, so that a slow store does not delay the page.
#[derive(Default)]
pub(crate) struct Activity {
    task: Option<AbortOnDropHandle<(Counter, Chart)>>,
    counter: Counter,
    chart: Option<(Chart, Instant)>,
}

impl Activity {
    /// Returns the latest chart, after waiting up to `timeout` for a refresh that is due.
    pub(crate) async fn chart(&mut self, site: &Site, status: &StatusReply, timeout: Duration) -> Option<Chart> {
        let store = status.store.as_ref()?;
        let earliest = store.restorable.as_ref()?.earliest_seconds;
        if self.task.is_none() && self.chart.as_ref().is_none_or(|(_, at)| at.elapsed() >= REFRESH_INTERVAL) {
            // The status names the daemon's store, which this command may not have been given.
            let site = Site { store: config::store::parse(&store.url).ok()?, ..site.clone() };
            let mut counter = std::mem::take(&mut self.counter);
            self.task = Some(AbortOnDropHandle::new(tokio::spawn(async move {
                let chart = match Box::pin(counter.update(&site, earliest)).await {
                    Ok(()) => Chart::of(&counter.counts),
                    Err(error) => Chart::unavailable(format!("{error:#}; pass the daemon's settings with --config")),
                };
                (counter, chart)
            })));
        }
        if let Some(task) = &mut self.task
            && let Ok(joined) = tokio::time::timeout(timeout, task).await
        {
            self.task = None;
            let (counter, chart) = joined.ok()?;
            (self.counter, self.chart) = (counter, Some((chart, Instant::now())));
        }
        let pending = || Chart::unavailable("the backups are still being read".into());
        Some(self.chart.as_ref().map_or_else(pending, |(chart, _)| chart.clone()))
    }
}

#[derive(Default)]
struct Counter {
    reader: Option<catalogue::Reader>,
    counts: Counts,
    counted_until: Revision,
}

impl Counter {
    async fn update(&mut self, site: &Site, earliest_second: i64) -> Result<()> {
        let (store, keys) = (store::open(site)?.context("no backup store is configured")?, store::keys(site)?);
        let reader =
            self.reader.get_or_insert_with(|| catalogue::Reader::new(store.clone(), keys.clone(), MAX_SNAPSHOTS));
        let contents = reader.read().await?;
        let lineage = lineage::read(&*store).await?.map(|object| Lineage::decode(&object.bytes)).transpose()?;
        let lineage = lineage.as_ref().map(|(lineage, _)| lineage);
        let mut history = History::new((store, keys), &contents, lineage, &site.keep, site.data_dir.clone())?;
        let after = self.counted_until;
        let count = |time: Timestamp, event| {
            if let Event::Change(change, _) = event {
                self.counts.entry(time.as_second()).or_default()[usize::from(change.is_delete)] += 1;
                self.counted_until = Revision(change.revision);
            }
        };
        history.log(after, &KeyRange::ALL, Detail::Overview, count).await?;
        self.counts = self.counts.split_off(&earliest_second);
        Ok(())
    }
}

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Chart {
    /// Why there is no chart; empty if there is one.
    problem: String,
    from: String,
    to: String,
    /// The time that one bar covers.
    step: String,
    series: Vec<Series>,
}

/// Each series has its own scale, so that a mass delete stands out among many more puts.
#[derive(Clone, Debug, Serialize)]
struct Series {
    name: &'static str,
    total: u64,
    peak: Option<Bar>,
    bars: Vec<Bar>,
}

#[derive(Clone, Debug, Serialize)]
struct Bar {
    column: i64,
    height: u64,
    count: u64,
    /// A time just before the bar's changes, in the format of `--at` and `--since`.
    after: String,
}

impl Chart {
    fn unavailable(problem: String) -> Self {
        Self { problem, ..Self::default() }
    }

    pub(super) fn of(counts: &Counts) -> Self {
        let (Some(first), Some(last)) = (counts.keys().next(), counts.keys().next_back()) else {
            return Self::unavailable("the backup store has no deltas".into());
        };
        let step = (last - first) / COLUMNS + 1;
        let start = last + 1 - COLUMNS * step;
        let time = |second| Timestamp::from_second(second).unwrap_or_default().to_string();
        let series = |(kind, name): (usize, &'static str)| {
            let bar = |column| {
                let from = start + column * step;
                let count = counts.range(from..from + step).map(|(_, counts)| counts[kind]).sum();
                (count > 0).then(|| Bar { column, height: 0, count, after: time(from - 1) })
            };
            let mut bars: Vec<Bar> = (0..COLUMNS).filter_map(bar).collect();
            let peak = bars.iter().max_by_key(|bar| bar.count).cloned();
            for bar in &mut bars {
                bar.height = (bar.count * HEIGHT).div_ceil(peak.as_ref().map_or(1, |peak| peak.count));
            }
            Series { name, total: bars.iter().map(|bar| bar.count).sum(), peak, bars }
        };
        let series = ["Puts", "Deletes"].into_iter().enumerate().map(series).collect();
        Self { problem: String::new(), from: time(start - 1), to: time(*last), step: duration(step as u64), series }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mass_delete_is_the_tallest_bar_of_a_busy_day() {
        let mut counts: Counts = (1..=86_400).map(|second| (second, [5, u64::from(second % 60 == 0)])).collect();
        counts.insert(43_201, [5, 900]);
        let [puts, deletes] = &Chart::of(&counts).series[..] else { panic!() };
        assert_eq!((puts.total, deletes.total), (432_000, 2340));
        let tall: Vec<_> =
            deletes.bars.iter().filter(|bar| bar.height > 1).map(|bar| (bar.height, bar.after.as_str())).collect();
        assert_eq!(tall, [(HEIGHT, "1970-01-01T12:00:00Z")]);
    }
}
