//! From a termination notice to the completed lifecycle hook.

use super::{Ending, Reconciler, TICK_AT_REST};
use crate::run::bucket_rules;
use crate::run::event::{Event, Lifecycle};
use e2d_core::lifecycle::{self, Delay};
use e2d_core::memory::Phase;
use e2d_core::observe::{ExitCause, Process, Seen};
use e2d_core::plan::changes;
use e2d_core::report::Report;
use std::time::Duration;
use tokio::sync::mpsc;

/// How long the hook holds an instance whose last delta cannot be stored.
const FLUSH_WITHIN: Duration = Duration::from_mins(10);
/// How long a signal to exit waits for the first snapshot of an epoch.
const SIGNAL_GRACE: Duration = Duration::from_secs(20);

impl Reconciler {
    /// Handles SIGTERM. On EC2 the disk may go with the instance, so the last delta needs a snapshot to follow.
    pub(super) fn exit(&mut self) {
        let world = &self.world;
        if !self.exits && world.policy.discovers && world.store_view().is_some() && lifecycle::lacks_snapshot(world) {
            self.notice_termination("signal", SIGNAL_GRACE);
        } else {
            self.stop();
        }
        (self.exits, self.again) = (true, false);
    }

    /// Records a notice. Of two notices, the earlier deadline applies.
    pub(super) fn notice_termination(&mut self, cause: &str, grace: Duration) {
        tracing::info!(cause, "draining this node");
        self.note("termination", format!("drain this node: {cause}"), "started".to_owned());
        let notices = self.world.terminating.into_iter().chain([Seen { value: grace, at: self.world.now }]);
        self.world.terminating = notices.min_by_key(|notice| notice.at + notice.value);
        self.looked += 1;
    }

    /// Publishes readiness, and starts the shutdown when it is this node's turn.
    pub(super) fn follow_lifecycle(&mut self) {
        let state = Lifecycle::Running(lifecycle::readiness(&self.world));
        self.looks.lifecycle.send_if_modified(|before| std::mem::replace(before, state) != state);
        let waits = lifecycle::delay(&self.world).is_some_and(|delay| !self.exits || delay == Delay::FirstSnapshot);
        if (self.world.terminating.is_some() || self.exits) && !self.world.stopping && !waits {
            self.stop();
        }
    }

    /// Stores whatever the stop of etcd did not, also if etcd was down already. Returns `false` if a retry could help.
    async fn flush(&self) -> bool {
        let world = &self.world;
        if world.state.phase != Phase::Member || !world.policy.has_store || !world.policy.records_changes {
            return true;
        }
        if matches!(world.etcd.process, Process::Exited { cause: ExitCause::Corrupt(_) | ExitCause::Crashed(_), .. }) {
            tracing::warn!("skipping the final delta: etcd crashed, so its database may be damaged");
            return true;
        }
        if changes::rest(world).is_some() {
            return self.hands.store_rest(world).await;
        }
        let is_reachable = world.store_view().is_some();
        if is_reachable {
            tracing::warn!("skipping the final delta: this epoch has no usable snapshot");
        }
        is_reachable
    }

    /// Releases the hook once the last delta is stored, and idles until the instance shuts down.
    ///
    /// Exiting would let a service manager restart etcd, which would then accept writes that are never backed up.
    pub(super) async fn await_shutdown(&mut self, inbox: &mut mpsc::Receiver<Event>) -> Ending {
        let stopped_at = self.world.now;
        while !self.exits {
            if self.world.terminating.is_none() {
                return Ending::Again;
            }
            self.world.now = self.context.now();
            self.prove_alive();
            self.publish(&Report { lines: vec![] });
            if *self.looks.lifecycle.borrow() != Lifecycle::Drained {
                if self.flush().await {
                    // Scaling to zero is a pause too.
                    bucket_rules::check(&self.context).await;
                    tracing::info!("drained; waiting for the instance to shut down");
                    self.looks.lifecycle.send_replace(Lifecycle::Drained);
                } else if self.world.now.since(stopped_at) > FLUSH_WITHIN {
                    tracing::error!("releasing the termination hook although the last delta is not stored");
                    self.looks.lifecycle.send_replace(Lifecycle::Drained);
                }
            }
            let next = tokio::time::Instant::now() + TICK_AT_REST;
            while !self.exits
                && let Ok(fact) = tokio::time::timeout_at(next, inbox.recv()).await
            {
                self.learn(fact.unwrap_or(Event::Stop)).await;
            }
        }
        Ending::Stopped
    }
}
