//! Decides when etcd and the backup store are polled, and which actions need a fresh listing.

use super::{Reconciler, send_if_changed};
use crate::engine::pace::SETTLED_POLL_INTERVAL;
use crate::supervisor::observe::Activity;
use e2d_core::base::id::{BootId, NodeId, Nonce};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Action;
use e2d_core::decision::report::Report;
use e2d_core::plan::Track;
use e2d_core::state::local_state::Phase;
use std::time::Duration;

/// The store polling interval of a member that knows of no snapshot in its epoch, and so could not upload its final
/// delta.
const AWAITING_SNAPSHOT_INTERVAL: Duration = Duration::from_secs(1);
/// How long after the last activity the cluster counts as idle.
const IDLE_AFTER: Duration = Duration::from_secs(5);
/// How long a new learner is polled at the fast rate.
const JOIN_WINDOW: Duration = Duration::from_secs(10);

/// The inputs to etcd's polling rate.
#[derive(Debug, Default)]
pub(super) struct EtcdPolling {
    /// The number of membership changes attempted. Incrementing it triggers a poll.
    pub(super) member_changes: u64,
    /// The peers at the last activity, and whether each was alive.
    peers: Vec<(NodeId, BootId, bool)>,
    /// The time of the last activity.
    active_at: Moment,
}

/// Tracks requested polls of the backup store by sequence number.
#[derive(Debug, Default)]
pub(super) struct StorePolling {
    /// The last requested poll. Incrementing it triggers a poll.
    pub(super) requested: u64,
    /// Polls with a lower sequence number are stale, and their results are discarded.
    pub(super) valid_from: u64,
    /// The nonce of the last gossiped lineage object that triggered a poll.
    gossiped: Option<Nonce>,
    /// The last requested poll that succeeded.
    pub(super) completed: u64,
    /// The poll that a planned action waits for.
    awaited: Option<u64>,
    /// The visible nodes, and whether each is taking a snapshot.
    peers: Vec<(NodeId, bool)>,
    leads: bool,
}

impl StorePolling {
    /// Requests a poll, and discards the result of any that is in flight.
    pub(super) fn invalidate(&mut self) {
        self.requested += 1;
        self.valid_from = self.requested;
    }
}

impl Reconciler {
    /// Returns whether `action` must wait for a listing that started after it was planned.
    ///
    /// A terminating member uploads its final delta just before its termination is confirmed. A restore point chosen
    /// from an earlier listing would miss those writes (S3).
    pub(super) fn awaits_listing(&mut self, action: Option<&Action>) -> bool {
        let awaited = self.store_polling.awaited.take();
        if !action.is_some_and(Action::chooses_backup) || !self.is_idle(Track::Node) {
            return false;
        }
        let awaited = awaited.unwrap_or_else(|| {
            self.store_polling.requested += 1;
            self.store_polling.requested
        });
        self.store_polling.awaited = Some(awaited).filter(|awaited| self.store_polling.completed < *awaited);
        self.store_polling.awaited.is_some()
    }

    /// Sets the backup store's polling interval, normally to the `planned` one.
    ///
    /// Also requests an immediate poll if another node may have changed the store: a peer has appeared or left, has
    /// started or finished a snapshot, or this node has gained or lost leadership.
    pub(super) fn pace_store_polling(&mut self, planned: Duration) {
        let world = &self.world;
        let peers: Vec<_> = world.peer_states().map(|(node, state)| (node, state.archives)).collect();
        let leads = world.leads();
        let may_have_changed = peers != self.store_polling.peers || leads != self.store_polling.leads;
        if may_have_changed {
            self.store_polling.peers = peers;
            self.store_polling.leads = leads;
            self.store_polling.requested += 1;
        }

        let lacks_snapshot = match (world.store_view(), world.state.place) {
            (Some(view), Some(membership)) => view.verified_snapshots(&membership).next().is_none(),
            _ => false,
        };
        let is_lineage_current = world
            .stored_lineage()
            .is_some_and(|(stored, _)| Some(stored.nonce) == world.lineage().map(|known| known.nonce));
        let is_spare = world.state.phase == Phase::Empty
            && is_lineage_current
            && world.peer_states().any(|(_, state)| state.serves_clients());

        let interval = if lacks_snapshot && world.serves() {
            // A member cannot upload its final delta until it has seen a verified snapshot of its epoch.
            planned.min(AWAITING_SNAPSHOT_INTERVAL)
        } else if is_spare {
            // A node without data beside a serving cluster has nothing to restore, so it can poll slowly.
            SETTLED_POLL_INTERVAL
        } else {
            planned
        };
        send_if_changed(&self.observers.store, (interval, self.store_polling.requested));
    }

    /// Sets etcd's polling rate. The cluster is active while the plan acts or waits, etcd is not serving, or peers
    /// change.
    pub(super) fn pace_etcd_polling(&mut self, report: &Report) {
        let peers: Vec<_> = self.world.peers.iter().map(|(node, peer)| (*node, peer.boot, peer.alive)).collect();
        let busy = self.busy.iter().any(Option::is_some)
            || self.steps.is_active()
            || !report.lines.is_empty()
            || self.requests.has_queued();
        if busy || !self.world.serves() || peers != self.etcd_polling.peers {
            self.etcd_polling.active_at = self.world.now;
            self.etcd_polling.peers = peers;
        }
        let activity = match (self.is_cluster_idle(), self.has_new_learner()) {
            (_, true) => Activity::Joining,
            (false, false) => Activity::Active,
            (true, false) => Activity::Idle,
        };
        let now = (activity, self.etcd_polling.member_changes);
        self.observers.etcd.send_if_modified(|before| std::mem::replace(before, now) != now);
    }

    /// Returns whether this node recently added a learner that is not promoted yet.
    fn has_new_learner(&self) -> bool {
        let is_new = |(_, at): &(NodeId, Moment)| self.world.now.since(*at) < JOIN_WINDOW;
        let has_learner = || self.world.members().is_some_and(|members| members.iter().any(|member| member.learner));
        self.world.leads() && self.world.sponsored.values().any(is_new) && has_learner()
    }

    pub(super) fn is_cluster_idle(&self) -> bool {
        self.world.now.since(self.etcd_polling.active_at) >= IDLE_AFTER
    }

    /// Polls the store once for each new lineage object seen in gossip. Bootstrap, in particular, waits for that poll.
    pub(super) fn poll_for_new_lineage(&mut self) {
        let seen = self.world.stored_lineage().map(|(lineage, _)| lineage.nonce);
        let copies = self.world.copies.values().chain(self.world.lineage());
        let newest = copies.max_by_key(|copy| (copy.seq, copy.nonce)).map(|copy| copy.nonce);
        if newest != seen && newest != self.store_polling.gossiped {
            self.store_polling.gossiped = newest;
            self.store_polling.requested += 1;
        }
    }
}
