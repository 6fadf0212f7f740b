//! Finds, through the backup store, a copy of a member that gossip cannot reach (S31, S32).
//!
//! A copy has the member's address or name, and its node ID, so it looks like a restart. Each process that has quorum
//! therefore registers in the epoch's liveness record, and fences those that registered after it. If nobody has fenced a
//! process within the challenge's timeout, it fences those before it, which have usually crashed.
//!
//! A fenced process displaces no backups for as long as it runs. If it has a name, it also stops etcd, and keeps its data.
//! A restart must not wait for the store (S17), so a copy serves until it is fenced.

use crate::base::id::{BootId, NodeId};
use crate::base::quorum;
use crate::base::time::Moment;
use crate::observe::{FencedProcess, LivenessRecord, LivenessSeen, Processes, ServingProcess, StorePollError, World};
use crate::protocol::query::{challenge, health, membership};
use std::net::SocketAddr;
use std::time::Duration;

/// The limit of each of a node's lists.
const MAX_PROCESSES: usize = 8;
const MAX_NODES: usize = 64;
/// The challenge's timeout, and a few polls.
const MAX_STOP_DELAY: Duration = Duration::from_secs(25);

/// What a serving process adds to the liveness record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Registration {
    process: ServingProcess,
    /// The process that was first at the last poll, which keeps its place if the record is lost.
    predecessor: Option<ServingProcess>,
    /// Whether the earlier processes have had their time to fence this one.
    has_waited: bool,
    /// Whether this process has been registered for that long.
    is_established: bool,
    voters: Voters,
}

/// This cluster's voters, each with the process that gossip shows. `None` is one that no e2d supervises.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Voters(Vec<Option<(NodeId, Option<BootId>)>>);

impl Voters {
    fn of(world: &World) -> Self {
        let boot_of = |node| match world.peers.get(&node) {
            _ if Some(node) == world.node() => Some(world.me.boot),
            peer => peer.map(|peer| peer.boot),
        };
        Self(health::voters(world).map(|voter| voter.node.map(|node| (node, boot_of(node)))).collect())
    }

    /// Returns whether a majority are the first processes of their nodes.
    fn are_first(&self, record: &LivenessRecord) -> bool {
        self.has_majority(|node, boot| first_process(record, node).is_none_or(|first| Some(first.boot) == boot))
    }

    fn are_fenced(&self, record: &LivenessRecord) -> bool {
        let is_fenced = |node, boot: Option<BootId>| {
            record.processes.get(&node).zip(boot).is_some_and(|(processes, boot)| processes.fenced_by(boot).is_some())
        };
        !self.has_majority(|node, boot| !is_fenced(node, boot))
    }

    fn has_majority(&self, is_counted: impl Fn(NodeId, Option<BootId>) -> bool) -> bool {
        let counted = self.0.iter().filter(|voter| voter.is_none_or(|(node, boot)| is_counted(node, boot)));
        quorum::reached(counted.count(), self.0.len())
    }
}

pub(super) fn registration(world: &World) -> Option<Registration> {
    // A registration that is written after the recorded shutdown would make the next process wait.
    let is_leaving = world.stopping && !super::branches::delays_stop(world);
    let takes_part = world.advertises_name() || world.extension().branching.is_some();
    if !takes_part || !world.serves() || is_leaving {
        return None;
    }

    let copies = &world.extension().copies;
    let waited = last_poll(world).zip(copies.queued_since).map(|(poll, since)| poll.at.since(since));
    let is_established = copies.registered_at.is_some_and(|at| world.now.since(at) >= challenge::TIMEOUT);
    let first = last_poll(world).and_then(|poll| first_process(&poll.record, world.node()?));
    Some(Registration {
        predecessor: first.filter(|first| first.boot != world.me.boot),
        process: ServingProcess { boot: world.me.boot, address: copies.own_address? },
        has_waited: waited >= Some(challenge::TIMEOUT),
        is_established,
        voters: Voters::of(world),
    })
}

impl Registration {
    pub(super) fn apply(&self, node: NodeId, record: &mut LivenessRecord) {
        // The current members register again at their next poll.
        if record.processes.len() > MAX_NODES {
            record.processes.clear();
        }

        // The copy of a stopped member is first too, and so is the last member of a cluster that has lost its place.
        let may_fence = self.voters.are_first(record) || (self.is_established && !self.voters.are_fenced(record));

        let processes = record.processes.entry(node).or_default();
        if processes.fenced_by(self.process.boot).is_some() {
            return;
        }

        let Some(position) = processes.position(self.process.boot) else {
            processes.serving.extend(self.predecessor.filter(|_| processes.serving.is_empty()));

            // The first process keeps its place, however often a copy crashes.
            processes.serving.truncate(MAX_PROCESSES - 1);
            processes.serving.push(self.process);
            return;
        };

        if !may_fence {
            return;
        }

        let mut others = processes.serving.split_off(position + 1);
        if self.has_waited {
            others.extend(processes.serving.drain(..position));
        }

        fence(processes, &others, self.process.address);
    }
}

fn fence(processes: &mut Processes, others: &[ServingProcess], by: SocketAddr) {
    processes.fenced.extend(others.iter().map(|other| FencedProcess { boot: other.boot, by }));

    let excess = processes.fenced.len().saturating_sub(MAX_PROCESSES);
    processes.fenced.drain(..excess);
}

/// Removes a process that has stopped gracefully, so that the next one need not wait for it.
pub(super) fn deregister(record: &mut LivenessRecord, node: NodeId, boot: BootId) {
    let Some(processes) = record.processes.get_mut(&node) else { return };
    let Some(position) = processes.position(boot) else { return };

    // These have run at the same time, so they are copies, and must not inherit its place.
    let later = processes.serving.split_off(position + 1);
    let stopped = processes.serving.remove(position);
    fence(processes, &later, stopped.address);
}

/// Applies a poll of the liveness record. `None` is one that failed: the other processes may not reach the store either.
pub(super) fn observe(world: &mut World, record: Option<&LivenessRecord>) {
    let own = record.zip(world.node()).and_then(|(record, node)| record.processes.get(&node));
    let position = own.and_then(|processes| processes.position(world.me.boot));
    let is_queued = position > Some(0);
    let fenced_by = own.and_then(|processes| processes.fenced_by(world.me.boot));

    let now = world.now;
    let copies = &mut world.extension_mut().copies;
    copies.queued_since = is_queued.then(|| copies.queued_since.unwrap_or(now));
    copies.registered_at = copies.registered_at.or(position.map(|_| now));
    copies.fenced_by = copies.fenced_by.or(fenced_by);
}

/// Returns the gossip address of the process that serves as this member instead, if that stops the local etcd.
#[must_use]
pub fn fenced_by(world: &World) -> Option<SocketAddr> {
    world.extension().copies.fenced_by.filter(|_| world.advertises_name())
}

/// Returns whether another process of this member has fenced this one.
pub(crate) fn is_outranked(world: &World) -> bool {
    world.extension().copies.fenced_by.is_some()
}

/// Returns whether the last poll showed a majority of this cluster's voters to be the first processes of their nodes.
///
/// Fewer are not enough: the copy of a member that is stopped comes first too.
pub(crate) fn is_original(world: &World) -> bool {
    !is_outranked(world) && last_poll(world).is_some_and(|poll| Voters::of(world).are_first(&poll.record))
}

/// Returns whether the last poll showed that another cluster on the same disks may come first.
pub(crate) fn is_contested(world: &World) -> bool {
    let takes_part = world.advertises_name() || world.extension().branching.is_some();
    takes_part && last_poll(world).is_some_and(|poll| !Voters::of(world).are_first(&poll.record))
}

/// Like [`is_original`], by a poll that started after `since`. An earlier one may precede this process's fence.
pub(crate) fn is_original_since(world: &World, since: Moment) -> bool {
    last_poll(world).is_some_and(|poll| poll.at >= since) && is_original(world)
}

/// Returns whether this named member serves, but another cluster on the same disks may yet fence it.
pub(crate) fn may_be_fenced(world: &World) -> bool {
    let has_own_name = |own| membership::moved_from(world, &own).is_none();
    let is_checked = world.advertises_name() && world.policy.has_store && world.state.place.is_some_and(has_own_name);
    let is_recent = last_poll(world).is_some_and(|poll| world.now.since(poll.at) < challenge::TIMEOUT);

    is_checked && world.serves() && !world.stopping && !(is_recent && is_original(world))
}

/// Returns whether this named member's whole cluster may be a copy. A driver without branches writes no backups then.
#[must_use]
pub fn is_check_pending(world: &World) -> bool {
    let has_own_name = |own| membership::moved_from(world, &own).is_none();
    if !world.advertises_name() || !world.policy.has_store || !world.state.place.is_some_and(has_own_name) {
        return false;
    }
    let (Some(poll), Some(me)) = (last_poll(world), world.node()) else { return true };

    let first = |node| first_process(&poll.record, node).map(|process| process.boot);
    let has_predecessor = first(me).is_some_and(|boot| boot != world.me.boot);
    let has_original_peer = world.live_peers().any(|(node, peer)| first(node) == Some(peer.boot));
    has_predecessor && !has_original_peer
}

/// Returns why a pending check makes no progress.
#[must_use]
pub fn check_error(world: &World) -> Option<&StorePollError> {
    world.epoch_end.liveness_error.as_ref()
}

/// Returns whether the graceful stop of a driver without branches waits for the check.
pub(crate) fn delays_stop(world: &World) -> bool {
    let has_time = world.extension().stopping_since.is_some_and(|since| world.now.since(since) < MAX_STOP_DELAY);
    let can_finish = world.serves() && check_error(world).is_none() && last_poll(world).is_some();

    has_time && can_finish && fenced_by(world).is_none() && is_check_pending(world)
}

fn first_process(record: &LivenessRecord, node: NodeId) -> Option<ServingProcess> {
    record.processes.get(&node)?.serving.first().copied()
}

fn last_poll(world: &World) -> Option<&LivenessSeen> {
    let cluster = world.state.place?.cluster;
    world.epoch_end.liveness.as_ref().filter(|poll| poll.cluster == cluster)
}
