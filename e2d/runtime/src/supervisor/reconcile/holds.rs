//! Receives, counts down and persists holds, which suspend automatic actions.

use super::Reconciler;
use crate::code::Code;
use crate::node::disk::files;
use e2d_core::base::time::Moment;
use e2d_core::observe::Hold;
use e2d_core::protocol::hold::{HoldRequest, HoldState};
use std::time::Duration;

/// The delay before a failed write is retried.
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// The current hold, and the version of it that is persisted.
#[derive(Debug)]
pub(super) struct Holds {
    state: HoldState,
    persisted: Option<HoldRequest>,
    failed_at: Option<Moment>,
}

impl Holds {
    /// Resumes the persisted hold.
    pub(super) fn new(persisted: Option<HoldRequest>, now: Moment) -> Self {
        let mut state = HoldState::default();
        if let Some(request) = persisted.clone() {
            state.merge(request, now);
        }
        Self { state, persisted, failed_at: None }
    }

    /// Returns the hold or release to publish in gossip.
    pub(super) fn current(&self, now: Moment) -> Option<HoldRequest> {
        self.state.to_publish(now)
    }
}

impl Reconciler {
    /// Applies a hold or release received from a peer.
    pub(super) fn on_peer_hold(&mut self, request: HoldRequest) {
        let now = self.world.now;
        let seconds = request.millis / 1000;
        let reason = request.reason.clone();
        let before = self.holds.state.hold(now);
        if !self.holds.state.merge(request, now) {
            return;
        }
        if reason.is_empty() && before.is_some() {
            tracing::info!("hold released; automatic actions resumed");
            self.record("operator", "release the hold (received from a peer)".to_owned(), "done".to_owned(), None);
        } else if !reason.is_empty() && seconds > 0 {
            tracing::info!(reason, seconds, "hold placed; automatic actions suspended");
            let action = format!("hold automatic actions for {seconds} s (received from a peer): {reason}");
            self.record("operator", action, "done".to_owned(), None);
        }
    }

    /// Issues and persists a hold, or a release if `reason` is empty. Returns the new hold, or the released one.
    pub(super) async fn issue_hold(&mut self, reason: &str, duration: Duration) -> Result<Option<Hold>, String> {
        let now = self.world.now;
        let before = self.holds.state.hold(now);
        if reason.is_empty() && before.is_none() {
            return Ok(None);
        }
        let mut next = self.holds.state.clone();
        next.issue(rand::random(), reason, duration, now);
        self.write_hold(next.to_publish(now)).await?;
        self.holds.state = next;
        self.world.hold = self.holds.state.hold(now);
        Ok(if reason.is_empty() { before } else { self.world.hold.clone() })
    }

    /// Updates the hold's remaining time, in the world and on disk.
    pub(super) async fn update_hold(&mut self) {
        let now = self.world.now;
        self.world.hold = self.holds.state.hold(now);
        let current = self.holds.state.to_publish(now);
        let is_backing_off = self.holds.failed_at.is_some_and(|at| now.since(at) < RETRY_DELAY);
        if current == self.holds.persisted || is_backing_off {
            return;
        }
        self.holds.failed_at = None;
        if let Err(error) = self.write_hold(current).await {
            self.holds.failed_at = Some(now);
            tracing::warn!(
                error,
                reason = %Code::LocalWriteFailed,
                "failed to persist the hold; a restart would lose it"
            );
        }
    }

    async fn write_hold(&mut self, request: Option<HoldRequest>) -> Result<(), String> {
        let Some(request) = request else { return Ok(()) };
        let (state_dir, content) = (self.context.state_dir.clone(), request.clone());
        let written = tokio::task::spawn_blocking(move || files::write_hold(&state_dir, &content)).await;
        written.map_err(|error| error.to_string())?.map_err(|error| format!("{}: {error}", self.context.state_dir))?;
        self.holds.persisted = Some(request);
        Ok(())
    }
}
