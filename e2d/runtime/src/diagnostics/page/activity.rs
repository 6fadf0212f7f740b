//! Counts the puts and deletes in the backups for the status page's chart. No key or value is kept.

use crate::config::SiteConfig;
use crate::config::store::Location;
use crate::proto::StatusReply;
use crate::store;
use anyhow::{Context as _, Result};
use e2d_backup::{catalogue, lineage};
use e2d_core::base::id::{Epoch, Revision};
use e2d_core::state::lineage::Lineage;
use e2d_history::key::KeyRange;
use e2d_history::{Detail, Event, History};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio_util::task::AbortOnDropHandle;

/// The minimum time between two reads of the backup store.
const REFRESH_INTERVAL: Duration = Duration::from_secs(30);
const MAX_SNAPSHOTS: usize = 1000;

/// The numbers of puts and of deletes, by Unix second.
pub(super) type Counts = BTreeMap<i64, [u64; 2]>;

/// The counts and when they were read, or why there are none.
pub(super) type Changes = Result<(Arc<Counts>, Timestamp), String>;

/// Reads the backup store in the background, so that a slow store does not delay the page.
#[derive(Default)]
pub struct Activity {
    task: Option<AbortOnDropHandle<(Counter, Changes)>>,
    counter: Counter,
    latest: Option<(Changes, Instant)>,
}

impl Activity {
    /// Returns the counts of puts and deletes for the status page's chart, or `None` if there is no chart to show, as
    /// without restorable backups.
    ///
    /// Counting reads the backup store, so it runs in a background task, which this starts when a refresh is due. If
    /// the task takes longer than `timeout`, it continues, and this returns the previous result or a "still being read"
    /// error.
    pub async fn chart(&mut self, site: &SiteConfig, status: &StatusReply, timeout: Duration) -> Option<Changes> {
        let store = status.store.as_ref()?;
        let earliest = store.restorable.as_ref()?.earliest_seconds;

        let is_due = self.latest.as_ref().is_none_or(|(_, at)| at.elapsed() >= REFRESH_INTERVAL);
        if is_due && self.task.is_none() {
            // The status names the daemon's store, which this command may not have been given.
            let site = SiteConfig { store: Location::parse(&store.url).ok()?, ..site.clone() };
            // The task takes the counter and hands it back, so that the next refresh can build on its counts.
            let mut counter = std::mem::take(&mut self.counter);
            self.task = Some(AbortOnDropHandle::new(tokio::spawn(async move {
                let read_at = Timestamp::now();
                let changes = match Box::pin(counter.update(&site, earliest)).await {
                    Ok(()) => Ok((Arc::new(counter.counts.clone()), read_at)),
                    Err(error) => Err(format!("{error:#}; pass the daemon's settings with --config")),
                };
                (counter, changes)
            })));
        }

        if let Some(task) = &mut self.task
            && let Ok(joined) = tokio::time::timeout(timeout, task).await
        {
            self.task = None;
            let (counter, changes) = joined.ok()?;
            self.counter = counter;
            self.latest = Some((changes, Instant::now()));
        }

        match &self.latest {
            Some((changes, _)) => Some(changes.clone()),
            None => Some(Err("the backups are still being read".into())),
        }
    }
}

#[derive(Default)]
struct Counter {
    reader: Option<catalogue::Reader>,
    counts: Counts,
    counted_until: Revision,
    /// The epoch of `counted_until` in an agent's store, where revisions can repeat.
    agent_epoch: Option<Epoch>,
}

impl Counter {
    async fn update(&mut self, site: &SiteConfig, earliest_second: i64) -> Result<()> {
        let store = store::open(site)?.context("no backup store is configured")?;
        let keys = store::keys(site)?;
        let reader =
            self.reader.get_or_insert_with(|| catalogue::Reader::new(store.clone(), keys.clone(), MAX_SNAPSHOTS));
        let contents = reader.read().await?;
        let lineage = lineage::read(&*store).await?.map(|object| Lineage::decode(&object.bytes)).transpose()?;
        let lineage = lineage.as_ref().map(|(lineage, _)| lineage);
        let mut history = History::new((store, keys), &contents, lineage, &site.keep, site.data_dir.clone())?;

        if self.agent_epoch != history.agent_epoch {
            self.agent_epoch = history.agent_epoch;
            self.counted_until = Revision(0);
        }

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
