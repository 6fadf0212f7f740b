//! Ends a watch that is so far behind that catching up would stall etcd's writes (T24).
//!
//! For each 1,000 revisions that etcd sends to a lagging watch, it reads the watch's whole backlog into memory, under a
//! lock that writes need (`syncWatchers` in `watchable_store.go`). A client can neither limit nor slow that read.

mod growth;
mod policy;

use super::live_checksums::scan;
use e2d_backup::catalogue::ListedSnapshot;
use e2d_backup::snapshot::Outcome;
use e2d_core::base::id::Revision;
use e2d_etcd::client::{CallError, Change, Changes, Client};
use growth::{Growth, Sample};
use policy::{Allowance, Lag};
use std::num::NonZeroU64;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How often a busy watch checks its backlog.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How long a check may delay the changes that the watch has already received.
const CHECK_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Debug, thiserror::Error)]
pub(super) enum WatchError {
    #[error(transparent)]
    Etcd(#[from] CallError),
    #[error("about {} MiB of changes are waiting, and reading them could stall etcd", .backlog_bytes.div_ceil(1 << 20))]
    TooFarBehind { backlog_bytes: u64 },
}

/// Knows how much one etcd process has written after a revision. All watches of that process share it.
#[derive(Debug, Default)]
pub(crate) struct Backlog {
    limit_bytes: Option<NonZeroU64>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    growth: Growth,
    allowance: Allowance,
}

impl Backlog {
    pub(super) fn new(limit_bytes: Option<NonZeroU64>) -> Self {
        Self { limit_bytes, state: Mutex::default() }
    }

    pub(super) fn clear(&self) {
        *self.state() = State::default();
    }

    pub(super) fn on_scan(&self, scan_time: Duration) {
        self.state().allowance = Allowance::after_scan(scan_time);
    }

    /// Measures the changes after a revision from before this process knew etcd's size. `newest_snapshot` is awaited
    /// only if they may exceed the limit.
    pub(crate) async fn measure_since<E: From<CallError>>(
        &self,
        client: &Client,
        after: Revision,
        newest_snapshot: impl Future<Output = Result<Option<ListedSnapshot>, E>>,
    ) -> Result<(), E> {
        let is_known = self.state().growth.covers(after);
        let Some(limit_bytes) = self.limit_bytes.filter(|_| !is_known).map(NonZeroU64::get) else { return Ok(()) };

        let now = sample(client).await?;
        let mut most_bytes = policy::most_written(after, now);
        if most_bytes > limit_bytes {
            most_bytes = policy::most_growth(newest_snapshot.await?.as_ref().map(sample_of), after, now);
        }

        // That growth may be in the deltas already. Only the keys tell when they were written.
        let mut bytes = 0;
        if most_bytes > limit_bytes {
            bytes = Box::pin(scan::bytes_changed_between(client, after, now.revision)).await?;
        }

        self.state().growth.replace(after, now, bytes);
        Ok(())
    }

    /// Watches all keys from a revision on, unless that is too far behind.
    pub(super) async fn watch(self: &Arc<Self>, client: &Client, from: Revision) -> Result<Watch, WatchError> {
        self.check(client, from).await?;

        let changes = client.follow(from).await?;
        Ok(Watch { backlog: self.clone(), client: client.clone(), changes, received: from, checked_at: Instant::now() })
    }

    /// Waits, for a limited time, until etcd takes writes at a rate that a new watch could follow.
    pub(super) async fn wait_for_burst_to_end(&self, client: &Client) {
        let started = Instant::now();
        let mut previous = None;

        while let Some(revision) = self.observe(client).await {
            let last_second_bytes = previous.replace(revision).map(|after| self.state().growth.bytes_after(after));
            if !policy::waits_for_burst(started.elapsed(), last_second_bytes) {
                return;
            }
            sleep(Duration::from_secs(1)).await;
        }
    }

    async fn check(&self, client: &Client, received: Revision) -> Result<(), WatchError> {
        let Some(limit_bytes) = self.limit_bytes else { return Ok(()) };

        // If etcd does not answer, the earlier samples decide, and the watch reports its own error.
        self.observe(client).await;

        let mut state = self.state();
        let backlog_bytes = state.growth.bytes_after(received);
        match policy::lag(backlog_bytes, limit_bytes, state.allowance) {
            Lag::CaughtUp => state.allowance = Allowance::default(),
            Lag::Tolerable => {}
            Lag::TooFar => return Err(WatchError::TooFarBehind { backlog_bytes }),
        }
        Ok(())
    }

    /// Samples the size of the database, and returns its revision.
    async fn observe(&self, client: &Client) -> Option<Revision> {
        let sample = timeout(CHECK_TIMEOUT, sample(client)).await.ok()?.ok()?;
        self.state().growth.observe(sample);
        Some(sample.revision)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A watch of all keys that fails once it is too far behind. Drop it then, so that etcd stops reading its backlog.
pub(super) struct Watch {
    backlog: Arc<Backlog>,
    client: Client,
    changes: Changes,
    received: Revision,
    checked_at: Instant,
}

impl Watch {
    /// Waits for the next revision and returns its changes. Cancel-safe.
    pub(super) async fn next(&mut self) -> Result<Vec<Change>, WatchError> {
        // After a pause, the check has to come first: etcd reads the backlog as soon as the stream has room again.
        if self.checked_at.elapsed() >= CHECK_INTERVAL {
            Box::pin(self.backlog.check(&self.client, self.received)).await?;
            self.checked_at = Instant::now();
        }

        let changes = self.changes.next().await?;
        if let Some(change) = changes.first() {
            self.received = self.received.max(change.revision);
        }
        Ok(changes)
    }
}

async fn sample(client: &Client) -> Result<Sample, CallError> {
    let status = client.status().await?;
    Ok(Sample { revision: status.revision, used_bytes: status.used_bytes })
}

fn sample_of(snapshot: &ListedSnapshot) -> Sample {
    // An unverified snapshot has only its file size, which includes the free pages.
    let used_bytes = match snapshot.verified.as_ref().map(|check| &check.outcome) {
        Some(Outcome::Sound(database)) => database.in_use_bytes,
        Some(Outcome::Damaged { .. }) | None => snapshot.archive.manifest.plain.size_bytes,
    };
    Sample { revision: snapshot.revision(), used_bytes }
}
