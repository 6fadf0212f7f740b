//! When the backup store is polled, and which actions need a fresh listing.

use super::Reconciler;
use crate::run::pace::SETTLED_POLL;
use e2d_core::action::Action;
use e2d_core::id::NodeId;
use e2d_core::lineage::LineageState;
use e2d_core::memory::Phase;
use e2d_core::plan::Track;
use std::time::Duration;

/// The polling interval of a member that knows no snapshot of its epoch, and so could not flush its last delta.
const AWAITING_SNAPSHOT: Duration = Duration::from_secs(1);

/// Polls are numbered by `Reconciler::looked`.
#[derive(Debug, Default)]
pub(super) struct Polling {
    /// The last requested poll that succeeded.
    pub(super) completed: u64,
    /// The poll that a planned action waits for.
    awaited: Option<u64>,
    /// The visible nodes, and whether each is taking a snapshot.
    peers: Vec<(NodeId, bool)>,
    leads: bool,
}

impl Reconciler {
    /// Returns whether `action` must wait for a listing that started after it was planned.
    ///
    /// A terminating member stores its last delta just before it is proved gone. A restore point chosen from an
    /// earlier listing would miss those writes (S3).
    pub(super) fn awaits_listing(&mut self, action: Option<&Action>) -> bool {
        let chooses_backup = match action {
            Some(Action::WriteLineage { lineage, .. }) => {
                matches!(lineage.state, LineageState::Forming | LineageState::Paused)
            }
            other => matches!(other, Some(Action::Import)),
        };
        let awaited = self.polling.awaited.take();
        if !chooses_backup || !self.is_idle(Track::Node) {
            return false;
        }
        let awaited = awaited.unwrap_or_else(|| {
            self.looked += 1;
            self.looked
        });
        self.polling.awaited = Some(awaited).filter(|awaited| self.polling.completed < *awaited);
        self.polling.awaited.is_some()
    }

    /// Sets the polling interval, and requests a poll if another node may have changed the store.
    pub(super) fn pace_polling(&mut self, planned: Duration) {
        let world = &self.world;
        let peers: Vec<_> = world.words().map(|(node, word)| (node, word.archives)).collect();
        if (&peers, world.leads()) != (&self.polling.peers, self.polling.leads) {
            (self.polling.peers, self.polling.leads) = (peers, world.leads());
            self.looked += 1;
        }
        let view = world.store_view();
        let lacks_snapshot =
            view.zip(world.state.place).is_some_and(|(view, place)| view.taken_of(&place).next().is_none());
        let is_current =
            world.stored().is_some_and(|(stored, _)| Some(stored.nonce) == world.lineage().map(|known| known.nonce));
        let is_spare =
            world.state.phase == Phase::Empty && is_current && world.words().any(|(_, word)| word.serves_clients());
        let interval = if lacks_snapshot && world.serves() {
            planned.min(AWAITING_SNAPSHOT)
        } else if is_spare {
            SETTLED_POLL
        } else {
            planned
        };
        let next = (interval, self.looked);
        self.looks.store.send_if_modified(|pace| std::mem::replace(pace, next) != next);
    }
}
