//! Computes the keyspace hashes that [`e2d_core::protocol::divergence`] requests, and logs and counts its findings.

pub(super) use e2d_core::protocol::divergence::Detector as Hashes;

use super::Reconciler;
use crate::supervisor::event::Event;
use e2d_core::base::code::Code;
use e2d_core::base::id::NodeId;
use e2d_core::base::time::Moment;
use e2d_core::protocol::divergence::{HASH_TIMEOUT, HashReport, HashRequest};
use e2d_support::error::chain;
use std::time::{Duration, Instant};

/// The time between hashing rounds, in health check intervals.
const CHECKS_PER_ROUND: u32 = 10;

impl Reconciler {
    /// Evaluates the hashes received so far, and starts hashing if that is due.
    pub(super) fn compare_hashes(&mut self) {
        let (before, interval) = (self.world.etcd.accord.clone(), self.hash_interval());
        let poll = self.hashes.poll(&mut self.world, interval, rand::random());
        if poll.matched > 0 || poll.mismatched > 0 {
            self.numbers_mut().sums_equal += poll.matched;
            self.numbers_mut().sums_different += poll.mismatched;
        }
        let agreement = self.world.etcd.accord.clone();
        let (revision, reason) = (agreement.revision, Code::DataDiverged);
        for member in agreement.strays.difference(&before.strays) {
            tracing::warn!(%member, %revision, %reason, "member diverged from the majority and will be resynced");
        }
        if agreement.is_split && !before.is_split {
            tracing::error!(%revision, %reason, "keyspace hashes differ and no majority agrees");
        }
        if agreement.strays != self.metrics.numbers.in_doubt {
            self.numbers_mut().in_doubt = agreement.strays;
        }
        if let Some(request) = poll.request {
            self.spawn_hash(request);
        }
    }

    pub(super) fn own_hash(&self) -> Option<HashReport> {
        self.hashes.own().cloned()
    }

    pub(super) fn on_peer_hash(&mut self, node: NodeId, hash: HashReport) {
        self.hashes.receive(node, hash);
    }

    pub(super) fn on_hashed(&mut self, hash: Option<HashReport>, took: Duration) {
        let interval = self.hash_interval();
        self.hashes.on_hashed(&self.world, interval, hash, took);
    }

    pub(super) fn on_disarmed(&mut self) {
        self.hashes.on_disarmed(&mut self.world);
    }

    pub(super) fn on_corrupt_alarm(&mut self, alarm: bool, at: Moment) {
        if self.hashes.observe_alarm(&mut self.world, alarm, at) {
            tracing::warn!(reason = %Code::CorruptAlarm, "etcd raised the CORRUPT alarm and rejects writes");
        }
    }

    fn hash_interval(&self) -> Duration {
        self.context.config.health.check_interval * CHECKS_PER_ROUND
    }

    fn spawn_hash(&self, HashRequest { claim, round, revision }: HashRequest) {
        let (executor, events) = (self.executor.clone(), self.executor.events());
        tokio::spawn(async move {
            let started = Instant::now();
            let result = async { executor.client().await?.with_timeout(HASH_TIMEOUT).comparable_hash(revision).await };
            let hash = match result.await {
                Ok((etcd, kv)) => {
                    Some(HashReport { claim, round, etcd, revision, compacted: kv.compacted, hash: kv.hash })
                }
                // The revision may have been compacted; the next round uses a newer one.
                Err(error) => {
                    tracing::debug!(error = chain(&error), %revision, "failed to hash the keyspace");
                    None
                }
            };
            let _ = events.send(Event::Hashed { hash, took: started.elapsed() }).await;
        });
    }
}
