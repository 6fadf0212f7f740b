//! Measures how far the replica is behind etcd.

use e2d_core::base::id::Revision;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// Dropping a sample can only overstate the lag.
const MAX_SAMPLES: usize = 4096;

#[derive(Default)]
pub(super) struct Lag {
    /// etcd's revisions that the replica may lack, oldest first, each with the last time at which it was current.
    samples: VecDeque<(Revision, Instant)>,
    /// When the replica last had all of etcd's writes, or else when the copying began.
    current_at: Option<Instant>,
}

impl Lag {
    pub(super) fn get(&self) -> Duration {
        self.current_at.map(|at| at.elapsed()).unwrap_or_default()
    }

    /// Notes etcd's revision while this node copies; `None` if etcd is stopped.
    pub(super) fn observe_etcd(&mut self, revision: Option<Revision>) {
        let now = Instant::now();
        self.current_at.get_or_insert(now);
        let Some(revision) = revision else { return self.samples.clear() };

        self.samples.pop_back_if(|(last, _)| *last == revision);
        if self.samples.len() == MAX_SAMPLES {
            self.samples.remove(MAX_SAMPLES / 2);
        }
        self.samples.push_back((revision, now));
    }

    /// Adopts the lag that the copying node reports, so that it carries over if this node takes over.
    pub(super) fn inherit(&mut self, lag: Duration) {
        self.current_at = Instant::now().checked_sub(lag).or(self.current_at);
        self.samples.clear();
    }

    /// Applies a copy that began at `started_at`. Without a running etcd, the replica is compared with the primary store.
    pub(super) fn observe_copy(&mut self, started_at: Instant, restorable: Revision, matches_primary: bool) {
        let mut covered_at = (self.samples.is_empty() && matches_primary).then_some(started_at);
        for (_, at) in self.samples.iter().take_while(|(revision, _)| *revision <= restorable) {
            covered_at = Some(started_at.min(*at));
        }
        self.samples.retain(|(revision, _)| *revision >= restorable);
        self.current_at = self.current_at.max(covered_at);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const INTERVAL: Duration = Duration::from_secs(30);

    async fn copy_later(lag: &mut Lag, etcd: i64, replica: i64) -> Duration {
        tokio::time::advance(INTERVAL).await;
        lag.observe_etcd(Some(Revision(etcd)));
        lag.observe_copy(Instant::now(), Revision(replica), true);
        lag.get()
    }

    #[tokio::test(start_paused = true)]
    async fn lag_grows_while_the_primary_store_is_behind_etcd() {
        let mut lag = Lag::default();
        assert_eq!(copy_later(&mut lag, 5, 5).await, Duration::ZERO);
        assert_eq!(copy_later(&mut lag, 6, 5).await, INTERVAL);
        assert_eq!(copy_later(&mut lag, 7, 5).await, 2 * INTERVAL);
        assert_eq!(copy_later(&mut lag, 8, 7).await, INTERVAL);
        assert_eq!(copy_later(&mut lag, 8, 8).await, Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn lag_carries_over_to_a_new_leader() {
        let mut lag = Lag::default();
        lag.inherit(INTERVAL);
        assert_eq!(copy_later(&mut lag, 6, 5).await, 2 * INTERVAL);
    }
}
