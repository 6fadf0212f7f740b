//! Drains the node after a termination notice, and then releases the lifecycle hook.

use super::{IDLE_TICK, LoopExit, Reconciler};
use crate::code::Code;
use crate::engine::bucket_rules;
use crate::supervisor::event::{Event, Lifecycle};
use crate::supervisor::observe::disk;
use e2d_core::decision::report::Report;
use e2d_core::observe::{ExitCause, Process, Seen};
use e2d_core::protocol::lifecycle;
use e2d_core::protocol::{replica, shutdown};
use e2d_core::state::local_state::Phase;
use std::time::Duration;
use tokio::sync::mpsc;

/// How long the termination hook delays an instance whose final delta cannot be uploaded.
const FLUSH_TIMEOUT: Duration = Duration::from_mins(10);

impl Reconciler {
    /// Handles SIGTERM and SIGINT.
    pub(super) fn exit(&mut self) {
        self.stop();
        self.service.exiting = true;
        self.service.reexec = false;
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
        if self.world.terminating.is_some() && !self.world.stopping && lifecycle::delay(&self.world).is_none() {
            self.stop();
        }
    }

    /// Uploads any changes that stopping etcd did not, including when etcd was already down. Returns `false` if a retry
    /// could help.
    async fn flush(&mut self) -> bool {
        let world = self.world.clone();
        if world.state.phase != Phase::Member || !world.policy.has_store {
            return true;
        }
        if matches!(world.etcd.process, Process::Exited { cause: ExitCause::Corrupt(_) | ExitCause::Crashed(_), .. }) {
            tracing::warn!(
                reason = %Code::FinalDeltaSkipped,
                "skipping the final delta: etcd crashed, so its database may be damaged"
            );
            return true;
        }

        // A snapshot can take longer than the watchdog allows.
        let executor = self.executor.clone();
        let mut backup = Box::pin(executor.back_up_last_writes(&world));
        loop {
            if let Ok(is_done) = tokio::time::timeout(IDLE_TICK, &mut backup).await {
                return is_done;
            }
            self.world.set_time(self.context.now());
            self.ping_watchdog();
        }
    }

    /// Finishes a shutdown after etcd has stopped.
    ///
    /// After a termination notice, backs up the last writes, releases the lifecycle hook by publishing `Drained`, and
    /// idles until a stop signal arrives. Exiting earlier would let a service manager restart etcd, which would then
    /// accept writes that are never backed up.
    ///
    /// Returns `Stopped` after a stop signal, or `Reexec`, to start afresh, if the termination is cancelled.
    pub(super) async fn await_shutdown(&mut self, inbox: &mut mpsc::Receiver<Event>) -> LoopExit {
        let stopped_at = self.world.now;
        while !self.service.exiting {
            let is_termination_cancelled = self.world.terminating.is_none();
            if is_termination_cancelled {
                return LoopExit::Reexec;
            }

            self.world.set_time(self.context.now());
            self.ping_watchdog();
            self.publish(&Report { lines: vec![] }, &[]);

            let is_drained = *self.observers.lifecycle.borrow() == Lifecycle::Drained;
            if !is_drained {
                let is_backup_finished = self.flush().await;
                if is_backup_finished {
                    self.flush_replica().await;
                    // Scaling to zero leaves only the backups, as a pause does, so check that no lifecycle rule deletes
                    // them.
                    if let Some(engine) = &self.context.engine {
                        bucket_rules::check(engine).await;
                    }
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

            // Handle events until the next tick, which retries an unfinished backup.
            let next_tick = tokio::time::Instant::now() + IDLE_TICK;
            while !self.service.exiting
                && let Ok(event) = tokio::time::timeout_at(next_tick, inbox.recv()).await
            {
                self.on_event(event.unwrap_or(Event::Stop)).await;
            }
        }

        let is_drained = *self.observers.lifecycle.borrow() == Lifecycle::Drained;
        if !is_drained {
            // The stop signal came before any drain had finished. Stopping etcd backs up the last writes, but that step
            // never ran if etcd had already exited.
            let was_already_down =
                matches!(self.world.etcd.process, Process::Exited { .. }) && !self.executor.has_tried_final_backup();
            if was_already_down {
                self.flush().await;
            }
            self.flush_replica().await;
        }

        LoopExit::Stopped
    }

    async fn flush_replica(&mut self) {
        let (Some(replica), Some(node)) = (self.context.replica.clone(), self.world.node()) else { return };
        // The last poll of the store may have failed, or precede the only snapshot.
        let has_backed_up = shutdown::duty(&self.world).is_some() && self.executor.has_tried_final_backup();
        if !has_backed_up && replica::final_duty(&self.world).is_none() {
            return;
        }

        self.world.set_time(self.context.now());
        self.ping_watchdog();
        let local = if has_backed_up { disk::read_revision(&self.context).await } else { None };
        replica.flush(node, local).await;
    }
}
