//! Applies observations and action results to the `World`. The daemon and the simulator share this code.

use crate::base::id::{BootId, MemberId, NodeId, Revision, SnapshotId};
use crate::base::time::Moment;
use crate::decision::action::Kind;
use crate::observe::{
    Branching, Comparison, Crashes, DataDir, Defragmented, EpochEnd, ExitCause, Failure, MaintenanceState, Member,
    Peer, Process, Seen, StorePollError, StoreView, World,
};
use crate::protocol::query::challenge;
use crate::protocol::startup_check::{StartupCheck, StartupReply};
use crate::state::lineage::{Lineage, LineageState};
use crate::state::local_state::{Identity, Phase, SavedClusterState, State};
use crate::state::node_details::NodeDetails;
use crate::state::node_state::NodeState;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

/// How many learners the leader remembers having added, each with the node that it was added for.
const MAX_ADDED_LEARNERS: usize = 16;
/// How long etcd must run before its earlier start failures are cleared.
const STARTED_UPTIME: Duration = Duration::from_secs(30);
/// How long etcd must run before its earlier crashes are cleared. Damage may only show at a periodic check.
const STABLE_UPTIME: Duration = Duration::from_mins(10);
/// A driver sets the time at least once a second, so a longer step means that the process did not run.
const MAX_TIME_STEP: Duration = Duration::from_secs(2);

impl World {
    /// Sets the time, and notices if the process was frozen since the last call.
    pub fn set_time(&mut self, now: Moment) {
        if now.since(self.now) > MAX_TIME_STEP {
            self.extension_mut().resumed_at = Some(now);
        }
        self.now = now;
    }

    /// Records a peer's address and liveness as reported by gossip. `heard_at` is when the last packet arrived directly
    /// from the peer.
    pub fn observe_peer(
        &mut self,
        node: NodeId,
        boot: BootId,
        addr: SocketAddr,
        alive: bool,
        heard_at: Option<Moment>,
    ) {
        let now = self.now;
        let peer = self.peers.entry(node).or_insert_with(|| Peer {
            boot,
            addr,
            alive,
            heard_at,
            word: None,
            steady_since: now,
            store_since: now,
        });

        // A new boot ID means a new e2d process, so the state that the old one gossiped no longer applies.
        let has_restarted = peer.boot != boot;
        if has_restarted {
            peer.word = None;
        }

        // Decisions wait for a peer to be stable. A restart or a change of liveness restarts those timers.
        if has_restarted || peer.alive != alive {
            peer.steady_since = now;
            peer.store_since = now;
        }

        peer.boot = boot;
        peer.addr = addr;
        peer.alive = alive;
        peer.heard_at = peer.heard_at.max(heard_at);
    }

    /// Records a peer's gossiped state. The state of a peer that is not known yet is dropped; gossip delivers it again
    /// later.
    pub fn observe_peer_state(&mut self, node: NodeId, peer_state: NodeState) {
        let now = self.now;
        let Some(peer) = self.peers.get_mut(&node) else { return };
        let tracked_fields = |peer_state: &NodeState| {
            let disk =
                (peer_state.phase, peer_state.place, peer_state.seal, peer_state.has_data, peer_state.vow.clone());
            (disk, peer_state.etcd, peer_state.hash, peer_state.restored_bytes)
        };
        // The store status has its own timestamp, so that an intermittently failing store poll does not reset
        // `steady_since`.
        if peer.word.as_ref().map(|peer_state| peer_state.store) != Some(peer_state.store) {
            peer.store_since = now;
        }
        if peer.word.as_ref().map(tracked_fields) != Some(tracked_fields(&peer_state)) {
            peer.steady_since = now;
        }
        peer.word = Some(peer_state);
    }

    /// Records the details that came with a peer's gossiped state.
    pub fn observe_peer_details(&mut self, node: NodeId, details: NodeDetails) {
        if !self.peers.contains_key(&node) {
            return;
        }
        if details.sees_divergence {
            self.extension_mut().diverged_at = Some(self.now);
        }
        self.extension_mut().peers.insert(node, details);
    }

    /// Records that e2d was asked to shut down.
    pub fn on_stop_requested(&mut self) {
        let now = self.now;
        self.stopping = true;
        self.extension_mut().stopping_since.get_or_insert(now);
    }

    /// Records a peer's gossiped copy of the lineage object, unless a newer copy from that peer is known.
    pub fn observe_lineage_copy(&mut self, node: NodeId, copy: Lineage) {
        let known = self.copies.get(&node);
        if known.is_none_or(|known| known.lineage != copy.lineage || copy.is_newer_than(known)) {
            self.copies.insert(node, copy);
        }
    }

    /// Records that the cloud reports these instances as terminated. Only instances in the stored member list are kept.
    pub fn observe_terminated(&mut self, ended: impl IntoIterator<Item = String>) {
        let (now, lineage) = (self.now, self.recall.lineage.as_ref());
        let recorded = |name: &String| {
            lineage.is_some_and(|lineage| lineage.members.iter().any(|member| member.instance.as_ref() == Some(name)))
        };
        self.ended.retain(|name, _| recorded(name));
        for name in ended.into_iter().filter(recorded) {
            self.ended.entry(name).or_insert(now);
        }
    }

    /// Removes a peer that gossip has dropped.
    pub fn forget_peer(&mut self, node: NodeId) {
        self.peers.remove(&node);
        self.copies.remove(&node);
        self.extension_mut().peers.remove(&node);
    }

    pub fn observe_data_dir(&mut self, data: DataDir) {
        if data != DataDir::Empty {
            self.launched = None;
        }
        self.data = Some(data);
    }

    /// Records the revision in the stopped etcd's database. Call this before [`Self::observe_data_dir`].
    pub fn observe_disk_revision(&mut self, revision: Option<Revision>) {
        self.epoch_end.disk_revision = revision;
    }

    /// Records the result of a comparison of a final snapshot with the deltas: the first revision at which they differ,
    /// and the highest revision in any delta.
    pub fn on_deltas_compared(&mut self, snapshot: SnapshotId, conflict: Option<Revision>, last_delta: Revision) {
        self.epoch_end.comparison = Some(Comparison { snapshot, conflict, last_delta });
    }

    /// Extends an open challenge if the backups of the challenged epoch have grown since the last poll.
    fn note_backup_growth(&mut self, view: &StoreView) {
        let has_quorum = challenge::has_quorum(self);
        let (Some(seen), Some(before), Some((lineage, _))) = (&mut self.epoch_end.liveness, &self.store, &view.lineage)
        else {
            return;
        };

        // A quorum in this network explains the backups. If it is lost, the challenge starts again.
        if has_quorum {
            seen.is_writing = false;
            seen.written_at = None;
            seen.open_since = None;
        }

        let Some(since) = seen.open_since.filter(|_| lineage.state == LineageState::Live) else { return };
        if challenge::backed_up(view, lineage) > challenge::backed_up(&before.value, lineage) {
            // One late upload, or one that a cached listing hid, only restarts the timeout.
            seen.is_writing |= seen.written_at.is_some() && self.now.since(since) >= challenge::TIMEOUT;
            seen.written_at = Some(self.now);
        }
    }

    /// Remembers whether etcd has quorum when it is fenced. A just-started or adopted etcd may not have been polled yet.
    fn note_fencing(&mut self) {
        let (Some(lineage), Some(membership), Process::Running { since, .. }) =
            (self.lineage(), self.state.place, &self.etcd.process)
        else {
            return;
        };
        let knows_newer_epoch = lineage.lineage == membership.lineage && lineage.epoch > membership.epoch;
        let is_superseded = knows_newer_epoch || self.newer_epoch_in_backups().is_some();
        if is_superseded && self.state.phase == Phase::Member {
            self.epoch_end.had_quorum |= self.serves() || self.now.since(*since) <= self.policy.observation_ttl;
        }
    }

    pub fn observe_store(&mut self, poll: Result<StoreView, StorePollError>) {
        let at = self.now;
        self.store_is_outdated = false;
        self.extension_mut().truncated_lineage = None;

        let view = match poll {
            Ok(view) => view,
            Err(error) => {
                self.trouble = Some(Seen { value: error, at });
                return;
            }
        };

        self.note_stored_lineage(&view);
        let has_new_history = self.branching_mut().is_some_and(|state| std::mem::take(&mut state.awaits_listing));
        if !has_new_history {
            self.note_lost_deltas(&view);
        }
        self.note_backup_growth(&view);

        self.store = Some(Seen { value: view, at });
        self.trouble = None;
        self.note_fencing();
    }

    /// Tracks which lineage the store shows and since when, and whether it has ever shown one that is not paused.
    fn note_stored_lineage(&mut self, view: &StoreView) {
        let stored = view.lineage.as_ref().map(|(lineage, _)| lineage);
        let shown = stored.map(|lineage| lineage.lineage);

        let has_changed = self.store_shows.as_ref().is_none_or(|previous| previous.value != shown);
        if has_changed {
            self.store_shows = Some(Seen { value: shown, at: self.now });
        }

        self.store_showed = shown.or(self.store_showed);
        self.store_showed_life |= stored.is_some_and(|lineage| lineage.state != LineageState::Paused);
    }

    /// If the backups reach a lower revision than at the previous poll, deltas were lost, and later ones follow a gap.
    fn note_lost_deltas(&mut self, view: &StoreView) {
        let backed_up_to = |view: &StoreView| {
            let membership = self.state.place.as_ref()?;
            let taken = view.archives.iter().filter(|snapshot| snapshot.is_from_epoch(membership) && !snapshot.sealed);
            taken.map(|snapshot| snapshot.reaches).max()
        };

        let previous_reach = self.store.as_ref().and_then(|seen| backed_up_to(&seen.value));
        if backed_up_to(view) < previous_reach {
            self.record_begins = self.record_begins.max(previous_reach);
        }
    }

    /// Records a linearizable member list that was requested from the local etcd at `at`.
    pub fn observe_members(&mut self, value: Vec<Member>, at: Moment) {
        self.etcd.read_at = self.etcd.read_at.max(Some(at));
        if self.etcd.members_changed.is_none_or(|changed| changed < at) {
            self.etcd.members = Some(Seen { value, at });
        }
    }

    /// Records which members have a NOSPACE alarm, as queried from the local etcd at `at`.
    pub fn observe_nospace(&mut self, full: BTreeSet<MemberId>, at: Moment) {
        if self.upkeep.lifted_at.is_some_and(|disarmed| at <= disarmed) {
            return;
        }
        if full.is_empty() {
            self.upkeep.compacted = None;
        }
        self.etcd.full = full;
    }

    /// Records that history was compacted to recover from NOSPACE.
    pub fn on_compacted(&mut self, value: Revision) {
        self.upkeep.compacted = Some(Seen { value, at: self.now });
    }

    /// Records a member's defragmentation, and drops the entries of removed members.
    pub fn on_defragmented(&mut self, member: MemberId, value: Defragmented) {
        let listed = self.etcd.members.as_ref().map(|seen| &seen.value);
        let stays = |id: &MemberId| listed.is_none_or(|listed| listed.iter().any(|member| member.id == *id));
        self.upkeep.defragmented.retain(|id, _| stays(id));
        self.upkeep.defragmented.insert(member, Seen { value, at: self.now });
    }

    /// Records that the NOSPACE alarms of these members were disarmed.
    pub fn on_nospace_disarmed(&mut self, members: &[MemberId]) {
        self.upkeep.lifted_at = Some(self.now);
        self.etcd.full.retain(|member| !members.contains(member));
    }

    /// Records a peer's reply to the current startup check.
    pub fn observe_startup_reply(&mut self, responder: NodeId, reply: StartupReply) {
        if let Some(check) = &mut self.interview
            && check.start == reply.start
        {
            check.heard.insert(responder, self.now);
            if check.answers.insert(responder, reply).is_none() {
                check.grown = self.now;
            }
        }
    }

    /// Records that a new `identity` file and an empty `state` file were persisted.
    pub fn on_identity_saved(&mut self, identity: Identity) {
        self.identity = Some(identity);
        self.state = State::default();
        self.recall.members.clear();
        let on_probation = self.crashes.on_probation || self.recall.resync.is_some();
        self.crashes = Crashes { on_probation, ..Crashes::default() };
        // Gossip restarts under the new node ID, so no peer is known yet and no other machine can share the ID.
        self.peers.clear();
        self.copies.clear();
        (self.clone_at, self.listening_since) = (None, self.now);
        self.etcd = crate::observe::Etcd::default();
        self.extension_mut().peers.clear();
        if let Some(branching) = self.branching_mut() {
            *branching = Branching::default();
        }
        self.epoch_end = EpochEnd { extension: std::mem::take(self.extension_mut()), ..EpochEnd::default() };
        self.interview = None;
        (self.raised, self.promised, self.launched) = (None, None, None);
    }

    /// Records that the `state` file was persisted.
    pub fn on_state_saved(&mut self, state: State) {
        // After a failed claim, the first start under the next claim may reuse the start counter.
        let begins = state.phase == Phase::Founding && state.ran && !self.state.ran;
        if state.start > self.state.start || begins {
            self.raised = Some(state.start);
        }
        if state.start > self.state.start {
            self.interview = None;
        }
        let forming = self.lineage().filter(|lineage| lineage.state == LineageState::Forming);
        let forming = forming.map(|lineage| lineage.claim.nonce);
        let claim = |state: &State| state.place.map(|membership| membership.claim);
        if claim(&state) != claim(&self.state) {
            // Restore failures under the previous claim do not count against the new one.
            self.failures.remove(&Kind::Restore);
            // Nor do the previous epoch's snapshots and deltas count for the new epoch.
            (self.archived, self.record_begins) = (None, None);
            self.extension_mut().backup_loss = None;
            if let Some(branching) = self.branching_mut() {
                *branching = Branching::default();
            }
            self.upkeep = MaintenanceState { archives: self.upkeep.archives, ..MaintenanceState::default() };
        }
        if state.phase == Phase::Founding && claim(&state) != claim(&self.state) && claim(&state) == forming {
            self.promised = forming;
        }
        self.state = state;
    }

    /// Records that the `seen` file was persisted.
    pub fn on_cluster_state_saved(&mut self, saved: SavedClusterState) {
        let version =
            |saved: &SavedClusterState| saved.lineage.as_ref().map(|lineage| (lineage.lineage, lineage.nonce));
        if version(&saved) != version(&self.recall) {
            self.lineage_since = self.now;
        }
        self.recall = saved;
        self.recalled_at = Some(self.now);
        self.note_fencing();
    }

    pub fn on_startup_check_sent(&mut self, start: u64) {
        self.interview = Some(StartupCheck {
            start,
            since: self.now,
            grown: self.now,
            answers: BTreeMap::new(),
            heard: BTreeMap::new(),
        });
    }

    /// Records that etcd was started, which completes the startup check.
    pub fn on_etcd_started(&mut self, process: Process) {
        let selected = crate::protocol::upgrade::select(self);
        if std::mem::replace(&mut self.binaries.launched, selected).is_some_and(|before| Some(before) != selected) {
            // The earlier failures belong to a different etcd binary.
            self.crashes = Crashes { on_probation: self.crashes.on_probation, ..Crashes::default() };
            self.failures.remove(&Kind::Start);
        }
        let empty = self.data == Some(DataDir::Empty);
        self.launched = self.state.place.map(|membership| membership.claim).filter(|_| empty);
        self.promised = None;
        self.forget_comparison();
        self.port_gate = crate::observe::PortGate::Absent;
        self.etcd = crate::observe::Etcd { process, ..crate::observe::Etcd::default() };
        self.interview = None;
        self.raised = None;
        self.note_fencing();
    }

    /// Records that etcd has exited.
    pub fn on_etcd_exited(&mut self, process: Process) {
        // A joining member that cannot reach its peers exits too, before it has any data.
        if let Process::Exited { cause: ExitCause::Crashed(why), .. } = &process
            && (self.state.phase == Phase::Member || matches!(self.data, Some(DataDir::Member(_))))
        {
            self.crashes.exits = self.crashes.exits.saturating_add(1);
            self.crashes.last.clone_from(why);
        }
        self.etcd.process = process;
        (self.etcd.status, self.etcd.members, self.etcd.read_at) = (None, None, None);
        (self.etcd.hash, self.etcd.marked) = (None, None);
        self.etcd.space = None;
    }

    pub fn on_etcd_hung(&mut self) {
        self.crashes.hangs = self.crashes.hangs.saturating_add(1);
        self.crashes.last = format!("no progress for {} s", self.etcd.stalled.as_secs());
        self.etcd.stalled = Duration::ZERO;
    }

    /// Records how many bytes the current restore has written; `None` if no restore is running.
    pub fn on_restore_progress(&mut self, bytes: Option<u64>) {
        if self.restored_bytes != bytes {
            (self.restored_bytes, self.progressed_at) = (bytes, Some(self.now));
        }
    }

    /// Records which node a learner was added for. The oldest entries are dropped beyond a limit.
    pub fn on_learner_added(&mut self, member: MemberId, node: NodeId) {
        self.sponsored.insert(member, (node, self.now));
        while self.sponsored.len() > MAX_ADDED_LEARNERS {
            let oldest = self.sponsored.iter().min_by_key(|(_, (_, at))| *at).map(|(member, _)| *member);
            oldest.and_then(|oldest| self.sponsored.remove(&oldest));
        }
    }

    /// Clears start failures and crash counts once etcd has been running and responding for long enough.
    pub fn clear_failures_if_stable(&mut self) {
        let runs =
            matches!(self.etcd.process, Process::Running { since, .. } if self.now.since(since) >= STARTED_UPTIME);
        if runs && self.status().is_some() {
            self.failures.remove(&Kind::Start);
        }
        if self.serves()
            && matches!(self.etcd.process, Process::Running { since, .. } if self.now.since(since) >= STABLE_UPTIME)
        {
            self.crashes = Crashes::default();
        }
    }

    /// Records that an action succeeded, and clears its failures. Start failures remain until etcd has stayed up; see
    /// [`Self::clear_failures_if_stable`].
    pub fn on_action_succeeded(&mut self, kind: Kind) {
        if kind != Kind::Start {
            self.failures.remove(&kind);
        }
        if kind == Kind::TransferLeadership {
            self.extension_mut().leadership_moved_at = Some(self.now);
        }
        self.invalidate(kind);
    }

    /// Counts an action's failure for retry backoff, and invalidates the observations that the action may have changed.
    pub fn on_action_failed(&mut self, kind: Kind, message: String) {
        let count = self.failures.get(&kind).map_or(0, |failure| failure.count).saturating_add(1);
        self.failures.insert(kind, Failure { count, at: self.now, message });
        self.invalidate(kind);
    }

    /// Invalidates the observations that an action may have changed, even if it failed.
    fn invalidate(&mut self, kind: Kind) {
        match kind {
            Kind::AddLearner | Kind::Promote | Kind::Remove | Kind::TransferLeadership => {
                (self.etcd.members, self.etcd.members_changed) = (None, Some(self.now));
            }
            Kind::WriteLineage | Kind::Conserve | Kind::Import | Kind::ReadBack | Kind::Drill => {
                self.store_is_outdated = true;
            }
            Kind::Prune => self.pruned_at = Some(self.now),
            Kind::MarkRestored => (self.etcd.marked, self.etcd.hash) = (None, None),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests;
