//! Measures how far the replica is behind etcd.

use e2d_core::base::id::{Epoch, Revision};
use e2d_core::base::time::Moment;
use e2d_core::protocol::backlog::Backlog;
use std::time::Duration;
use tokio::time::Instant;

/// The moment at which the measurement starts. An inherited lag reaches back before it.
const ORIGIN: Moment = Moment(1 << 60);

pub(super) struct Lag {
    started: Instant,
    backlog: Backlog,
    has_etcd: bool,
}

impl Default for Lag {
    fn default() -> Self {
        Self { started: Instant::now(), backlog: Backlog::default(), has_etcd: false }
    }
}

impl Lag {
    fn moment(&self, instant: Instant) -> Moment {
        ORIGIN + instant.duration_since(self.started)
    }

    /// Returns the time since the replica last had all of etcd's writes, or else since the copying began.
    pub(super) fn get(&self) -> Duration {
        self.backlog.complete_at().map_or_default(|at| self.moment(Instant::now()).since(at))
    }

    /// Notes etcd's epoch and revision while this node copies; `None` if etcd is stopped.
    pub(super) fn observe_etcd(&mut self, etcd: Option<(Epoch, Revision)>) {
        let now = self.moment(Instant::now());
        self.has_etcd = etcd.is_some();
        if etcd.is_none() || self.backlog.complete_at().is_none() {
            self.backlog = Backlog::empty_at(self.backlog.complete_at().unwrap_or(now));
        }

        if let Some((epoch, revision)) = etcd {
            self.backlog.observe_etcd(epoch, revision, now);
        }
    }

    /// Adopts the lag that the copying node reports, so that it carries over if this node takes over.
    pub(super) fn inherit(&mut self, lag: Duration) {
        self.backlog = Backlog::empty_at(self.moment(Instant::now()) - lag);
        self.has_etcd = false;
    }

    /// Applies a copy that began at `started_at`. Without a running etcd, the replica is compared with the primary store.
    pub(super) fn observe_copy(&mut self, started_at: Instant, (epoch, revision): (Epoch, Revision), is_current: bool) {
        let started_at = self.moment(started_at);
        if self.has_etcd {
            self.backlog.observe_backups(epoch, revision, started_at);
        } else if is_current && self.backlog.complete_at() < Some(started_at) {
            self.backlog = Backlog::empty_at(started_at);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const INTERVAL: Duration = Duration::from_secs(30);

    async fn copy_later(lag: &mut Lag, epoch: u64, etcd: i64, replica: i64) -> Duration {
        tokio::time::advance(INTERVAL).await;
        lag.observe_etcd(Some((Epoch(epoch), Revision(etcd))));
        lag.observe_copy(Instant::now(), (Epoch(epoch), Revision(replica)), true);
        lag.get()
    }

    #[tokio::test(start_paused = true)]
    async fn lag_grows_while_the_primary_store_is_behind_etcd() {
        let mut lag = Lag::default();
        assert_eq!(copy_later(&mut lag, 1, 5, 5).await, Duration::ZERO);
        assert_eq!(copy_later(&mut lag, 1, 6, 5).await, INTERVAL);
        assert_eq!(copy_later(&mut lag, 1, 7, 5).await, 2 * INTERVAL);
        assert_eq!(copy_later(&mut lag, 1, 8, 7).await, INTERVAL);
        assert_eq!(copy_later(&mut lag, 1, 8, 8).await, Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn lag_ends_in_a_new_epoch_with_lower_revisions() {
        let mut lag = Lag::default();
        copy_later(&mut lag, 1, 60, 50).await;
        assert_eq!(copy_later(&mut lag, 2, 4, 4).await, Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn lag_carries_over_to_a_new_leader() {
        let mut lag = Lag::default();
        lag.inherit(INTERVAL);
        assert_eq!(copy_later(&mut lag, 1, 6, 5).await, 2 * INTERVAL);
    }
}
