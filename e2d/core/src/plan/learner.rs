//! Fills a free member slot: adds a learner, then promotes it (S5, S10).
//!
//! The leader adds a learner for an empty node and publishes an invitation. A learner that does not start, or stalls,
//! is removed.

pub use crate::protocol::query::membership::invitation;

use crate::base::id::NodeId;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{Member, World};
use crate::protocol::query::{health, roster, zones};
use crate::state::local_state::Phase;
use crate::state::node_state::NodeState;

/// Promotes the current learner, or removes it if it is stuck. If there is none and a member slot is free, adds a spare
/// node as a learner.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let (true, Some(members)) = (world.leads(), world.members()) else { return Verdict::Idle };
    if let Some(learner) = members.iter().find(|member| member.learner) {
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
    spares.min_by_key(|(node, _)| (invitations(*node), zones::count_in_zone(world, members, *node), *node))
}

/// Waits for a learner that has not started, or removes it if its node was replaced or it timed out.
fn unstarted(world: &World, learner: &Member) -> Verdict {
    let sponsored = world.sponsored.get(&learner.id);
    let recorded = world.lineage().and_then(|l| l.members.iter().find(|r| r.member == learner.id)).and_then(|r| r.node);
    let is_joining = |peer_state: &NodeState| {
        peer_state.phase == Phase::Joining && peer_state.place.is_some_and(|p| p.member == learner.id)
    };
    let joining = || world.peer_states().find(|(_, peer_state)| is_joining(peer_state)).map(|(node, _)| node);
    let node = sponsored.map(|(node, _)| *node).or(recorded).or_else(joining);
    let whose = node.map_or_else(|| "an unknown node".to_owned(), |node| format!("node {node}"));
    // A new leader does not know when the learner was added.
    let led_since = world.etcd.listening_since.unwrap_or(world.now);
    let since = sponsored.map_or(world.lineage_since.max(world.listening_since).max(led_since), |(_, at)| *at);
    let waited = world.now.since(since);
    let at_learner_url = world.peer_states().find(|(_, peer_state)| peer_state.peer_url == learner.peer_url);
    let because = match at_learner_url {
        Some((other, reported)) if Some(other) != node && reported.is_empty() => {
            Some(format!("node {other} replaced {whose} at {}", learner.peer_url))
        }
        // A learner that sends raft traffic is running, even without a name: publishing the name needs quorum.
        _ if waited > world.policy.learner_patience && !safety::is_present(world, learner) => {
            Some(format!("{whose} did not start etcd within {} s", waited.as_secs()))
        }
        _ => None,
    };
    match because.and_then(|because| safety::prove_unstarted(learner, because)) {
        Some(evidence) => Verdict::Act(Action::Remove(evidence)),
        None => Verdict::Wait(Reason::LearnerNotStarted { member: learner.id, node }),
    }
}

fn promote(world: &World, members: &[Member], learner: &Member) -> Verdict {
    let progress = learner.node().and_then(|node| {
        let (_, reported) = world.peer_states().find(|(id, _)| *id == node)?;
        reported.progress
    });
    let behind = world.status().zip(progress).map(|(own, progress)| own.index.saturating_sub(progress.index));
    // Gossiped progress may be stale, so the learner must also be reachable by raft.
    if behind.is_none_or(|behind| behind > health::MAX_LAG) || !safety::is_present(world, learner) {
        return stalled(world, learner, behind);
    }
    let unhealthy = |m: &&Member| m.id != learner.id && !m.learner && !safety::is_present(world, m);
    if let Some(absent) = members.iter().find(unhealthy) {
        return Verdict::Wait(Reason::AnotherUnhealthy(absent.id));
    }
    match safety::may_change(world, members, learner.id, |_| true) {
        Ok(()) => Verdict::Act(Action::Promote { member: learner.id }),
        Err(reason) => Verdict::Wait(reason),
    }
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
