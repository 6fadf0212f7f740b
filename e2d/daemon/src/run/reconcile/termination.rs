//! Drains the node after a termination notice, and then releases the lifecycle hook.

use super::{IDLE_TICK, LoopExit, Reconciler};
use crate::code::Code;
use crate::run::event::{Event, Lifecycle};
use crate::run::observe::bucket_rules;
use e2d_core::decision::report::Report;
use e2d_core::observe::{ExitCause, Process, Seen};
use e2d_core::plan::deltas;
use e2d_core::protocol::lifecycle::{self, Delay};
use e2d_core::protocol::replica;
use e2d_core::state::local_state::Phase;
use std::time::Duration;
use tokio::sync::mpsc;

/// How long the termination hook delays an instance whose final delta cannot be uploaded.
const FLUSH_TIMEOUT: Duration = Duration::from_mins(10);
/// How long SIGTERM or SIGINT waits for the first snapshot of an epoch.
const SIGNAL_GRACE: Duration = Duration::from_secs(20);

impl Reconciler {
    /// Handles SIGTERM and SIGINT. On EC2 the disk may be deleted with the instance, so if the epoch has no snapshot
    /// yet, the node first waits for one as the base of its final delta.
    pub(super) fn exit(&mut self) {
        let world = &self.world;
        if !self.service.exiting
            && world.policy.discovers
            && world.store_view().is_some()
            && lifecycle::lacks_snapshot(world)
        {
            self.notice_termination("signal", SIGNAL_GRACE);
        } else {
            self.stop();
        }
        (self.service.exiting, self.service.reexec) = (true, false);
    }

    /// Records a termination notice. If there already is one, the earlier deadline applies.
    pub(super) fn notice_termination(&mut self, cause: &str, grace: Duration) {
        tracing::info!(cause, "draining this node");
        self.record("termination", format!("drain this node: {cause}"), "started".to_owned(), None);
        let notices = self.world.terminating.into_iter().chain([Seen { value: grace, at: self.world.now }]);
        self.world.terminating = notices.min_by_key(|notice| notice.at + notice.value);
        self.store_polling.requested += 1;
    }

    /// Publishes readiness to the lifecycle hook task, and starts the shutdown when it is this node's turn.
    pub(super) fn follow_lifecycle(&mut self) {
        let state = Lifecycle::Running(lifecycle::readiness(&self.world));
        self.observers.lifecycle.send_if_modified(|before| std::mem::replace(before, state) != state);
        let waits =
            lifecycle::delay(&self.world).is_some_and(|delay| !self.service.exiting || delay == Delay::FirstSnapshot);
        if (self.world.terminating.is_some() || self.service.exiting) && !self.world.stopping && !waits {
            self.stop();
        }
    }

    /// Uploads any changes that stopping etcd did not, including when etcd was already down. Returns `false` if a retry
    /// could help.
    async fn flush(&self) -> bool {
        let world = &self.world;
        if world.state.phase != Phase::Member || !world.policy.has_store || !world.policy.records_changes {
            return true;
        }
        if matches!(world.etcd.process, Process::Exited { cause: ExitCause::Corrupt(_) | ExitCause::Crashed(_), .. }) {
            tracing::warn!(
                reason = %Code::FinalDeltaSkipped,
                "skipping the final delta: etcd crashed, so its database may be damaged"
            );
            return true;
        }
        if deltas::stream_to_flush(world).is_some() {
            return self.executor.upload_final_delta(world).await;
        }
        let is_reachable = world.store_view().is_some();
        if is_reachable {
            tracing::warn!(
                reason = %Code::FinalDeltaSkipped,
                "skipping the final delta: this epoch has no usable snapshot"
            );
        }
        is_reachable
    }

    /// Releases the termination hook once the final delta is uploaded, and idles until the instance shuts down.
    ///
    /// Exiting would let a service manager restart etcd, which would then accept writes that are never backed up.
    pub(super) async fn await_shutdown(&mut self, inbox: &mut mpsc::Receiver<Event>) -> LoopExit {
        let stopped_at = self.world.now;
        while !self.service.exiting {
            if self.world.terminating.is_none() {
                return LoopExit::Reexec;
            }
            self.world.now = self.context.now();
            self.ping_watchdog();
            self.publish(&Report { lines: vec![] });
            if *self.observers.lifecycle.borrow() != Lifecycle::Drained {
                if self.flush().await {
                    self.flush_replica().await;
                    // Scaling to zero leaves only the backups, as a pause does, so check that no lifecycle rule deletes
                    // them.
                    bucket_rules::check(&self.context).await;
                    tracing::info!("drained; waiting for the instance to shut down");
                    self.observers.lifecycle.send_replace(Lifecycle::Drained);
                } else if self.world.now.since(stopped_at) > FLUSH_TIMEOUT {
                    tracing::error!(
                        reason = %Code::FinalDeltaFailed,
                        "releasing the termination hook although the last delta is not stored"
                    );
                    self.observers.lifecycle.send_replace(Lifecycle::Drained);
                }
            }
            let next = tokio::time::Instant::now() + IDLE_TICK;
            while !self.service.exiting
                && let Ok(event) = tokio::time::timeout_at(next, inbox.recv()).await
            {
                self.on_event(event.unwrap_or(Event::Stop)).await;
            }
        }
        if *self.observers.lifecycle.borrow() != Lifecycle::Drained {
            self.flush_replica().await;
        }
        LoopExit::Stopped
    }

    async fn flush_replica(&mut self) {
        if let (Some(replica), Some(duty)) = (self.context.replica.clone(), replica::final_duty(&self.world)) {
            self.world.now = self.context.now();
            self.ping_watchdog();
            replica.flush(duty).await;
        }
    }
}
