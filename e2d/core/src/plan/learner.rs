//! Fills a free member slot: adds a learner, then promotes it (S5, S10).
//!
//! The leader adds a learner for an empty node and publishes an invitation. A learner that does not start, or stalls,
//! is removed. One whose peer port is blocked is removed once a spare can take its place.

pub use crate::protocol::query::membership::invitation;

use crate::base::id::NodeId;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::safety::{self, address};
use crate::decision::verdict::Verdict;
use crate::observe::{Member, World};
use crate::protocol::peer_port;
use crate::protocol::query::{health, roster, zones};
use crate::state::local_state::Phase;
use crate::state::node_state::NodeState;
use std::time::Duration;

/// Long enough for a firewall rule that is added when a machine boots.
const BLOCKED_PORT_TIMEOUT: Duration = Duration::from_mins(1);

/// Promotes the current learner, or removes it if it is stuck. If there is none and a member slot is free, adds a spare
/// node as a learner.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    if !world.leads() {
        return Verdict::Idle;
    }
    let Some(members) = world.members() else { return Verdict::Idle };

    if let Some(learner) = members.iter().find(|member| member.learner) {
        if let Some(removal) = replace_blocked(world, members) {
            return removal;
        }
        return if learner.has_started() { promote(world, members, learner) } else { unstarted(world, learner) };
    }

    let Some((node, reported)) = candidate(world, members) else { return Verdict::Idle };
    if roster::occupied(world, members) >= world.size() {
        return Verdict::Idle;
    }

    if let Some(absent) = members.iter().find(|member| !safety::is_present(world, member)) {
        return Verdict::Wait(Reason::AnotherUnhealthy(absent.id));
    }
    if let Some(reason) = roster::settling(world, members) {
        return Verdict::Wait(reason);
    }

    Verdict::Act(Action::AddLearner { node, peer_url: reported.peer_url.clone() })
}

/// Chooses an empty node with an unused peer URL: by fewest earlier invitations, then fewest members in its zone, then
/// lowest ID.
fn candidate<'a>(world: &'a World, members: &[Member]) -> Option<(NodeId, &'a NodeState)> {
    let spares = roster::spares(world, members).into_iter();
    // A node that failed to join goes last.
    let invitations = |node: NodeId| world.sponsored.values().filter(|(whose, _)| *whose == node).count();
    spares.min_by_key(|(node, state)| {
        let was_blocked = peer_port::was_blocked(world, &state.peer_url);
        (was_blocked, invitations(*node), zones::count_in_zone(world, members, *node), *node)
    })
}

/// Without a spare, the learner stays, and joins as soon as its port is open.
fn replace_blocked(world: &World, members: &[Member]) -> Option<Verdict> {
    let (learner, error) = peer_port::blocked_for(world, BLOCKED_PORT_TIMEOUT)?;
    candidate(world, members)?;

    let because = format!("the leader cannot connect to {}: {error}", learner.peer_url);
    Some(Verdict::Act(Action::Remove(safety::prove_stalled(learner, because)?)))
}

/// Waits for a learner that has not started, or removes it if its node was replaced or it timed out.
fn unstarted(world: &World, learner: &Member) -> Verdict {
    let node = invited_node(world, learner);
    if let Some(because) = start_failure(world, learner, node)
        && let Some(evidence) = safety::prove_unstarted(learner, because)
    {
        return Verdict::Act(Action::Remove(evidence));
    }
    Verdict::Wait(Reason::LearnerNotStarted { member: learner.id, node })
}

/// Returns the node that a learner was added for, according to this leader, the stored member list, or gossip.
fn invited_node(world: &World, learner: &Member) -> Option<NodeId> {
    if let Some((node, _)) = world.sponsored.get(&learner.id) {
        return Some(*node);
    }

    if let Some(lineage) = world.lineage()
        && let Some(stored) = lineage.members.iter().find(|stored| stored.member == learner.id)
        && let Some(node) = stored.node
    {
        return Some(node);
    }

    let is_joining = |state: &NodeState| {
        state.phase == Phase::Joining && state.place.is_some_and(|membership| membership.member == learner.id)
    };
    world.peer_states().find(|(_, state)| is_joining(state)).map(|(node, _)| node)
}

/// Returns why the learner that was added for `node` is no longer expected to start.
fn start_failure(world: &World, learner: &Member, node: Option<NodeId>) -> Option<String> {
    let whose = match node {
        Some(node) => format!("node {node}"),
        None => "an unknown node".to_owned(),
    };

    let at_learner_url = world
        .peer_states()
        .find(|(node, peer_state)| peer_state.peer_url == learner.peer_url && address::may_take_slot(world, *node));

    // A force-deleted Pod can keep running beside the successor to its name.
    let may_still_run = world.advertises_name() && !safety::may_be_dead(world, learner);
    if let Some((other, reported)) = at_learner_url
        && !may_still_run
        && Some(other) != node
        && reported.is_empty()
    {
        return Some(format!("node {other} replaced {whose} at {}", learner.peer_url));
    }

    // A learner that sends raft traffic is running, even without a name: publishing the name needs quorum.
    let waited = time_since_added(world, learner);
    if waited > world.policy.learner_patience && !safety::is_present(world, learner) {
        return Some(format!("{whose} did not start etcd within {} s", waited.as_secs()));
    }
    None
}

fn time_since_added(world: &World, learner: &Member) -> Duration {
    if let Some((_, added_at)) = world.sponsored.get(&learner.id) {
        return world.now.since(*added_at);
    }

    // A new leader does not know when the learner was added.
    let led_since = world.etcd.listening_since.unwrap_or(world.now);
    world.now.since(world.lineage_since.max(world.listening_since).max(led_since))
}

fn promote(world: &World, members: &[Member], learner: &Member) -> Verdict {
    // Gossiped progress may be stale, so the learner must also be reachable by raft.
    let behind = entries_behind(world, learner);
    let has_caught_up = behind.is_some_and(|behind| behind <= health::MAX_LAG);
    if !has_caught_up || !safety::is_present(world, learner) {
        return stalled(world, learner, behind);
    }

    let mut voters = members.iter().filter(|member| member.id != learner.id && !member.learner);
    if let Some(absent) = voters.find(|voter| !safety::is_present(world, voter)) {
        return Verdict::Wait(Reason::AnotherUnhealthy(absent.id));
    }

    match safety::may_change(world, members, learner.id, |_| true) {
        Ok(()) => Verdict::Act(Action::Promote { member: learner.id }),
        Err(reason) => Verdict::Wait(reason),
    }
}

/// Returns how far the learner's gossiped raft index is behind the local one.
fn entries_behind(world: &World, learner: &Member) -> Option<u64> {
    let node = learner.node()?;
    let (_, reported) = world.peer_states().find(|(id, _)| *id == node)?;
    Some(world.status()?.index.saturating_sub(reported.progress?.index))
}

fn stalled(world: &World, learner: &Member, behind: Option<u64>) -> Verdict {
    let reason = match behind {
        Some(behind) => Reason::CatchingUp { member: learner.id, behind },
        None => Reason::ProgressUnknown(learner.id),
    };

    let silence = safety::time_without_raft_traffic(world, learner.id);
    if silence > world.policy.learner_patience && !safety::is_present(world, learner) {
        let because = format!("no raft traffic for {} s, and {reason}", silence.as_secs());
        if let Some(evidence) = safety::prove_stalled(learner, because) {
            return Verdict::Act(Action::Remove(evidence));
        }
    }
    Verdict::Wait(reason)
}
