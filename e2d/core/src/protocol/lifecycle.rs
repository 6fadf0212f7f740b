//! Decides when an instance's Auto Scaling launch and termination hooks may complete (S4).
//!
//! An instance refresh terminates the next instance as soon as a launch hook is completed, and may terminate several at
//! once. Both decisions preserve quorum in that case. A terminating instance never waits for its own replacement.

use crate::base::code::Code;
use crate::base::id::NodeId;
use crate::base::quorum;
use crate::observe::{DataDir, Gate, World};
use crate::protocol::query::{deltas, health, membership, roster};
use crate::state::epoch_end::AfterPause;
use crate::state::lineage::{LineageState, StoredMember};
use crate::state::local_state::Phase;
use crate::state::node_state::{Departure, NodeState};
use std::fmt;
use std::time::Duration;

/// How long a termination notice takes to reach the other nodes, including their own polling of IMDS.
const ANNOUNCE_DELAY: Duration = Duration::from_secs(2);
/// How long gossip takes to notice the peers that failed while this process was frozen.
const RESUME_DELAY: Duration = Duration::from_secs(5);
/// How long termination waits for the first snapshot of an epoch.
const FIRST_SNAPSHOT_TIMEOUT: Duration = Duration::from_mins(10);
/// How long termination waits for another member's replacement to boot.
const REPLACEMENT_TIMEOUT: Duration = Duration::from_mins(3);

/// A new instance's progress towards joining the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Readiness {
    /// The node has found no cluster to join or restore.
    #[default]
    Searching,
    /// The node is restoring or waiting to restore, is joining, or is a spare of a cluster whose membership is
    /// changing.
    Starting,
    /// The node is a serving voter, a spare of a healthy cluster, or part of a paused cluster.
    Ready,
}

/// Why a terminating member does not stop yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delay {
    /// Deltas cannot be stored before the epoch has a snapshot.
    FirstSnapshot,
    /// Gossip may not have spread this node's termination notice yet, or told this node about the others.
    Announcing,
    /// Another terminating member leaves first.
    Turn(NodeId),
    /// Another member is being replaced.
    Replacement,
}

impl Delay {
    #[must_use]
    pub fn code(self) -> Code {
        match self {
            Self::FirstSnapshot => Code::FirstSnapshotPending,
            Self::Announcing | Self::Turn(_) => Code::TerminationQueued,
            Self::Replacement => Code::ReplacementPending,
        }
    }
}

impl fmt::Display for Delay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::FirstSnapshot => f.write_str("waiting for the first snapshot of this epoch"),
            Self::Announcing => f.write_str("announcing the termination to the other nodes"),
            Self::Turn(node) => write!(f, "node {node} is also terminating and leaves first"),
            Self::Replacement => f.write_str("waiting until all other voters are healthy, to keep quorum"),
        }
    }
}

/// Returns this node's readiness, which decides when the Auto Scaling launch hook completes.
#[must_use]
pub fn readiness(world: &World) -> Readiness {
    let is_paused = world.lineage().is_some_and(|lineage| {
        lineage.state == LineageState::Paused
            && lineage.ending.as_ref().is_some_and(|request| request.next == AfterPause::Rest)
    });
    let is_spare = world.state.phase == Phase::Empty
        && world.store_view().is_some() == world.policy.has_store
        && health::other_voters(world, |peer_state| peer_state.departure == Departure::Staying) >= world.size();
    if is_serving_voter(world) || is_spare || (is_paused && !world.policy.resumes) {
        return Readiness::Ready;
    }
    let is_failing = world.failures.values().any(|failure| failure.count >= 3) || world.trouble.is_some();
    let has_cluster =
        world.state.phase != Phase::Empty || world.peer_states().any(|(_, peer_state)| peer_state.serves());
    let awaits_restore = world.stored_lineage().is_some() && !world.cloud.has_unreachable_member();
    if (has_cluster || awaits_restore) && !is_failing { Readiness::Starting } else { Readiness::Searching }
}

/// Lists the instances of unhealthy voters, which keep this spare node from becoming ready.
#[must_use]
pub fn unhealthy_instances(world: &World) -> Vec<&str> {
    let is_spare = world.state.phase == Phase::Empty && health::other_voters(world, |_| true) > 0;
    let is_down = |member: &&StoredMember| {
        world.peer_states().any(|(node, peer_state)| Some(node) == member.node && !peer_state.serves_clients())
    };
    health::voters(world).filter(|_| is_spare).filter(is_down).filter_map(|member| member.instance.as_deref()).collect()
}

/// Returns why this node should keep running despite its termination notice; `None` if it should stop now.
///
/// Auto Scaling may terminate several instances at once. Voters therefore stop one at a time, each when enough others
/// are healthy to keep quorum (S4), but never later than the notice allows.
#[must_use]
pub fn delay(world: &World) -> Option<Delay> {
    let notice = world.terminating?;
    let elapsed = world.now.since(notice.at);
    let is_past_deadline = elapsed >= notice.value;
    if is_past_deadline {
        return None;
    }

    // This may be a newly adopted cluster, which has no stored member list until it has quorum.
    if world.lineage().is_none() && !world.serves() {
        return delay_during_adoption(world, elapsed);
    }

    let is_voter = |node: NodeId| health::voters(world).any(|member| member.node == Some(node));

    // Only voters delay. That includes one whose etcd is starting, restarting or cut off, as quorum can depend on it.
    let is_live = world.lineage().is_some_and(|lineage| lineage.state == LineageState::Live);
    let has_member = matches!(world.state.phase, Phase::Founding | Phase::Joining | Phase::Member);
    let can_restore_quorum = is_needed_for_quorum(world);
    let may_serve_later = is_live && has_member && (can_restore_quorum || world.node().is_some_and(is_voter));
    if !is_serving_voter(world) && !may_serve_later {
        return None;
    }

    // The last writes can be backed up as deltas only once the epoch has a snapshot.
    if lacks_snapshot(world) && elapsed < FIRST_SNAPSHOT_TIMEOUT {
        return Some(Delay::FirstSnapshot);
    }

    // Waiting helps only if the cluster carries on: a spare node can take over, or one may still boot.
    let has_spare_node = world.peer_states().any(|(node, peer_state)| {
        peer_state.departure == Departure::Staying
            && !is_voter(node)
            && !roster::is_drained(world, node, &peer_state.former)
    });
    // When the group scales to zero, no voter stays and there is no quorum to keep.
    let has_staying_voter = departures(world).any(|departure| departure == Departure::Staying);
    let replacement_may_boot = elapsed < REPLACEMENT_TIMEOUT;
    let has_reason_to_wait = if world.serves() {
        has_spare_node || (has_staying_voter && replacement_may_boot)
    } else {
        can_restore_quorum && replacement_may_boot
    };
    if !has_reason_to_wait || health::expected_voters(world) == 1 {
        return None;
    }

    // Give gossip time to spread the termination notices, also to and from a voter that has just reconnected.
    let has_just_changed =
        world.live_peers().any(|(node, peer)| is_voter(node) && world.now.since(peer.steady_since) < ANNOUNCE_DELAY);
    let has_just_resumed = world.extension().resumed_at.is_some_and(|at| world.now.since(at) < RESUME_DELAY);
    if elapsed < ANNOUNCE_DELAY || has_just_changed || has_just_resumed {
        return Some(Delay::Announcing);
    }

    // Terminating voters leave in the order of their node IDs.
    let is_earlier = |(node, peer_state): &(NodeId, &NodeState)| {
        Some(*node) < world.node() && is_voter(*node) && peer_state.departure == Departure::Queued
    };
    if let Some((node, _)) = world.peer_states().find(is_earlier) {
        return Some(Delay::Turn(node));
    }

    if enough_voters_remain(world, has_spare_node) { None } else { Some(Delay::Replacement) }
}

/// Returns whether enough other voters are healthy for this one to stop: all of them if it has a successor.
fn enough_voters_remain(world: &World, has_successor: bool) -> bool {
    // A member that was just removed still serves, and is still in the saved member list. If this node removed it,
    // etcd's list is unknown until the next poll.
    let is_listed = |peer_state: &NodeState| {
        let id = peer_state.place.map(|membership| membership.member);
        match world.members() {
            Some(members) => members.iter().any(|member| Some(member.id) == id),
            None => !world.serves(),
        }
    };
    let remaining =
        health::other_voters(world, |peer_state| peer_state.departure != Departure::Stopping && is_listed(peer_state));

    // Without a replacement node the cluster may never return to full size, so a quorum is enough.
    let expected = health::expected_voters(world);
    if has_successor { remaining + 1 >= expected } else { quorum::reached(remaining, expected) }
}

/// Returns whether a voter that stays could regain quorum with this node, while this node's etcd does not serve.
///
/// Either the stored member list or the last one that etcd reported may be outdated, so both are checked. Both may
/// also precede the promotion of a learner, which need not have heard of it.
fn is_needed_for_quorum(world: &World) -> bool {
    let stored = world.lineage().map_or_default(|lineage| lineage.members.as_slice());
    let has_quorum = world.peer_states().any(|(_, peer_state)| peer_state.serves_clients());

    let is_needed = |members: &[StoredMember], counts_learners: bool| {
        let voters = members.iter().filter(|member| !member.learner || counts_learners);
        let (own, others): (Vec<_>, Vec<_>) = voters.partition(|member| member.node == world.node());
        let departures = || others.iter().map(|member| departure(world, member));
        let remaining = departures().filter(|departure| *departure != Departure::Stopping).count();
        !own.is_empty()
            && departures().any(|departure| departure == Departure::Staying)
            && quorum::reached(remaining + 1, others.len() + 1)
    };

    // A cluster that has quorum keeps the lists current.
    let is_needed_by = |members| is_needed(members, false) || (!has_quorum && is_needed(members, true));
    !world.serves() && (is_needed_by(stored) || is_needed_by(world.recall.last_members()))
}

/// An adopted cluster has no stored member list until it has quorum. Its members cannot tell which voters stay, so they
/// assume that one does.
fn delay_during_adoption(world: &World, elapsed: Duration) -> Option<Delay> {
    let is_adopted = world.state.place.as_ref().is_none_or(membership::lacks_lineage);
    match &world.data {
        None if elapsed < ANNOUNCE_DELAY => Some(Delay::Announcing),
        Some(DataDir::Member(data)) if is_adopted && data.voters.len() > 1 && elapsed < REPLACEMENT_TIMEOUT => {
            Some(Delay::Replacement)
        }
        _ => None,
    }
}

/// Returns whether this node or another voter has a termination notice. Such a voter stops as soon as it sees that the
/// others are healthy, so none of them may be taken away meanwhile.
pub(crate) fn is_any_voter_terminating(world: &World) -> bool {
    world.terminating.is_some() || departures(world).any(|departure| departure != Departure::Staying)
}

/// Returns whether this node accepts writes that it could not flush as deltas, because it knows no snapshot to base
/// them on.
#[must_use]
pub fn lacks_snapshot(world: &World) -> bool {
    world.policy.has_store
        && world.policy.records_changes
        && is_serving_voter(world)
        && deltas::stream_to_flush(world).is_none()
}

fn departures(world: &World) -> impl Iterator<Item = Departure> {
    health::voters(world).filter(|member| member.node != world.node()).map(|member| departure(world, member))
}

/// Returns what a member last announced. One that is down or unreachable may return, and so counts as staying unless it
/// announced its termination (S20). A copy of its disk gossips under the same node ID from another address, and does
/// not speak for it.
fn departure(world: &World, member: &StoredMember) -> Departure {
    let state = member.node.and_then(|node| world.peers.get(&node)?.word.as_ref());
    state.filter(|state| state.peer_url == member.peer_url).map_or(Departure::Staying, |state| state.departure)
}

fn is_serving_voter(world: &World) -> bool {
    world.serves() && world.runs() == Some(Gate::Open) && world.status().is_some_and(|status| !status.learner)
}
