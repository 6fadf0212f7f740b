//! Safety checks for destructive actions, and the only constructor of [`Evidence`].
//!
//! Removing a member or quarantining data requires evidence from fresh observations under quorum (S4, S5, S6, S12). A
//! timeout counts only if both gossip and raft have been silent, measured from when this node began listening. No
//! timeout is needed when a node has retired its ID or another node has taken over its address.

mod gone;

pub use gone::{doubted_machines, prove_gone};
pub(crate) use gone::{
    gone_since, has_left, is_gone_without_address, is_outvoted, others_have_nothing, prove_empty, rests_on_address,
};

use crate::id::{MemberId, NodeId};
use crate::lineage::Recorded;
use crate::memory::Phase;
use crate::observe::{Member, Process, World};
use crate::quorum;
use crate::reason::Reason;
use crate::time::Moment;
use crate::word::{EtcdWord, Word};
use std::fmt;
use std::time::Duration;

/// A proved subject, and the observations that prove it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Evidence<T> {
    subject: T,
    because: String,
}

impl<T> Evidence<T> {
    /// What is proved.
    pub fn subject(&self) -> &T {
        &self.subject
    }

    /// The observations, in words, with their values.
    #[must_use]
    pub fn because(&self) -> &str {
        &self.because
    }
}

impl<T> fmt::Display for Evidence<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.because)
    }
}

/// A member that may be removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Death {
    /// Which.
    pub member: MemberId,
}

/// Data that no cluster needs any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Obsolete {
    /// Whose data.
    pub node: NodeId,
}

/// How long etcd may not have heard from a member that still counts as present.
pub const ETCD_HEARS: Duration = Duration::from_secs(3);

/// How long etcd is listened to after a successor has appeared: several looks, in which a member that lives is heard.
const SUCCESSION: Duration = Duration::from_millis(1_500);

/// When our etcd last heard from a member, as far as this run knows: not before it led and was listened to.
fn etcd_heard(world: &World, member: MemberId) -> Moment {
    let running_since = match world.etcd.process {
        Process::Running { since, .. } => since,
        Process::Absent | Process::Exited { .. } => world.now,
    };
    // Who was added since can have been silent for no longer.
    let added = world.sponsored.get(&member).map_or(running_since, |(_, at)| *at);
    let listening = world.etcd.listening_since.unwrap_or(world.now);
    world.etcd.heard.get(&member).copied().unwrap_or(running_since).max(running_since).max(added).max(listening)
}

/// For how long our etcd has been without a member, counted from when it led, was listened to, and the member was added.
pub(crate) fn etcd_silence(world: &World, member: MemberId) -> Duration {
    world.now.since(etcd_heard(world, member))
}

/// For how long the leader's node must be away before others take over what it does beside its etcd.
const UNATTENDED: Duration = Duration::from_mins(1);

/// The leader, and its node, if gossip has held that node dead for a while, though its etcd leads on: nobody sees to the
/// members then, and whoever runs that node must.
pub(crate) fn unattended_leader(world: &World) -> Option<(MemberId, NodeId)> {
    let leader = world.status()?.leader.filter(|_| !world.leads())?;
    let node = node_of(world, world.members()?.iter().find(|member| member.id == leader)?)?;
    let peer = world.peers.get(&node);
    let since = peer.map_or(world.listening_since, |peer| peer.steady_since.max(world.listening_since));
    let away = peer.is_none_or(|peer| !peer.alive) && Some(node) != world.node();
    (away && world.now.since(since) >= UNATTENDED).then_some((leader, node))
}

/// Whether our etcd hears a member now, and its node does not say that it stopped it; itself always.
#[must_use]
pub fn is_present(world: &World, member: &Member) -> bool {
    let own = world.state.place.is_some_and(|place| place.member == member.id);
    let told = node_of(world, member).and_then(|node| world.peers.get(&node)).and_then(|peer| peer.word.as_ref());
    let stopped = told.is_some_and(|word| word.etcd == EtcdWord::Stopped);
    let heard = world.etcd.heard.get(&member.id).is_some_and(|heard| world.now.since(*heard) <= ETCD_HEARS);
    own || (!stopped && heard)
}

/// Whether a member may be dead: etcd does not hear it now, or has not heard it since a successor stands in its place.
#[must_use]
pub fn may_be_dead(world: &World, member: &Member) -> bool {
    let replaced = || {
        let (_, since) = gone::succeed(world, node_of(world, member), &member.peer_url, recorded(world, member.id))?;
        let listened = world.now.since(since) >= SUCCESSION;
        Some(listened && world.etcd.heard.get(&member.id).is_none_or(|heard| *heard < since))
    };
    !is_present(world, member) || replaced().unwrap_or(false)
}

/// The host part of a URL, without port and brackets.
pub(crate) fn host(url: &str) -> Option<&str> {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let rest = rest.split(['/', '?']).next()?;
    if let Some(v6) = rest.strip_prefix('[') {
        return v6.split_once(']').map(|(host, _)| host);
    }
    Some(rest.rsplit_once(':').map_or(rest, |(host, _)| host))
}

/// Proves that a listed member may be removed: it is gone or silent for long enough by both
/// witnesses, the rest can commit without it, and the record still covers the voters.
///
/// # Errors
/// The reason to wait: what is missing of the proof, or what a removal would endanger.
pub fn prove_dead(world: &World, members: &[Member], dead: &Member) -> Result<Evidence<Death>, Reason> {
    let because = match prove_gone(world, node_of(world, dead), &dead.peer_url, recorded(world, dead.id)) {
        Some(proof) => proof,
        None => prove_silent(world, members, dead)?,
    };
    may_change(world, members, dead.id, |member| member.id != dead.id)?;
    Ok(Evidence { subject: Death { member: dead.id }, because })
}

/// Proves that a listed member may be removed because an operator, called `by`, says that it is gone. That word stands
/// for the proof of death and for nothing else: the rest must be able to commit, and the record to cover it. Against
/// two witnesses that the member lives it does not stand.
///
/// # Errors
/// The reason why not.
pub fn prove_told(world: &World, members: &[Member], gone: &Member, by: &str) -> Result<Evidence<Death>, Reason> {
    let own = world.state.place.is_some_and(|place| place.member == gone.id);
    let present = is_present(world, gone);
    let node = node_of(world, gone);
    let reached = node.and_then(|node| world.peers.get(&node)).is_some_and(|peer| peer.alive);
    if own || (present && reached) {
        return Err(Reason::Alive(gone.id));
    }
    let absent = |member: &&Member| member.id != gone.id && !is_present(world, member);
    if present && let Some(other) = members.iter().find(absent) {
        return Err(Reason::AnotherUnhealthy(other.id));
    }
    may_change(world, members, gone.id, |member| member.id != gone.id)?;
    let heard = world.etcd.heard.get(&gone.id).map(|&at| world.now.since(at).as_secs());
    let etcd = heard.map_or("no raft traffic seen".to_owned(), |seconds| format!("last raft traffic {seconds} s ago"));
    let gossip = if reached { "reachable by gossip" } else { "unreachable by gossip" };
    Ok(Evidence { subject: Death { member: gone.id }, because: format!("requested by {by}; {etcd}, {gossip}") })
}

/// Proves that a member whose keyspace differs from that of a majority may be removed, to be filled again: the rest must be
/// able to commit, and the record to cover it.
///
/// # Errors
/// The reason to wait.
pub fn prove_stray(world: &World, members: &[Member], stray: &Member) -> Result<Evidence<Death>, Reason> {
    may_change(world, members, stray.id, |member| member.id != stray.id)?;
    let revision = world.etcd.accord.revision;
    let because = format!("its keyspace hash at revision {revision} differs from the majority's");
    Ok(Evidence { subject: Death { member: stray.id }, because })
}

/// Proves that a member may be removed in a resize or drain: the rest can commit, and the stored list covers them.
pub(crate) fn prove_surplus(
    world: &World,
    members: &[Member],
    surplus: &Member,
    because: String,
) -> Result<Evidence<Death>, Reason> {
    may_change(world, members, surplus.id, |member| member.id != surplus.id)?;
    Ok(Evidence { subject: Death { member: surplus.id }, because })
}

/// Proves that a learner which never started may be removed: nothing depends on it.
#[must_use]
pub fn prove_unstarted(learner: &Member, because: String) -> Option<Evidence<Death>> {
    (learner.learner && !learner.has_started()).then_some(Evidence { subject: Death { member: learner.id }, because })
}

/// Proves that a learner which does not catch up may be removed: it has no vote.
#[must_use]
pub fn prove_stalled(learner: &Member, because: String) -> Option<Evidence<Death>> {
    learner.learner.then_some(Evidence { subject: Death { member: learner.id }, because })
}

/// The disk behind a listed member: by its name, or, as long as it has not run and published one, by the record.
pub(crate) fn node_of(world: &World, member: &Member) -> Option<NodeId> {
    member.node().or_else(|| recorded(world, member.id)?.node)
}

fn recorded(world: &World, member: MemberId) -> Option<&Recorded> {
    world.lineage()?.members.iter().find(|recorded| recorded.member == member)
}

fn prove_silent(world: &World, members: &[Member], member: &Member) -> Result<String, Reason> {
    let missing = |missing: String| Err(Reason::DeathNotProved { member: member.id, missing });
    let bound = world.policy.replace_after;
    // Linearizable reads work, so a majority is heard. Counters that do not show one were not read, and their
    // silence means nothing.
    let voters: Vec<&Member> = members.iter().filter(|member| !member.learner).collect();
    let heard = voters.iter().filter(|voter| is_present(world, voter)).count();
    if !quorum::reached(heard, voters.len()) {
        if world.etcd.listening_since.is_some_and(|since| world.now.since(since) <= ETCD_HEARS) {
            return missing("peer traffic has not been measured yet, which is normal just after an election".into());
        }
        return missing(format!(
            "etcd's peer metrics are unreliable: they show {heard} of {} voters, but reads have quorum",
            voters.len()
        ));
    }
    let etcd = etcd_silence(world, member.id);
    if etcd < bound {
        return missing(format!("no raft traffic for {} s (timeout {} s)", etcd.as_secs(), bound.as_secs()));
    }
    let Some(node) = node_of(world, member) else {
        return missing("it is not managed by e2d, so gossip cannot confirm the failure".to_owned());
    };
    let peer = world.peers.get(&node);
    // A node that is there and says that it holds nothing is no witness for its member's life.
    if let Some(peer) = peer.filter(|peer| peer.alive) {
        return if peer.word.as_ref().is_some_and(Word::holds_nothing) {
            Ok(format!("node {node} reports an empty disk, and sent no raft traffic for {} s", etcd.as_secs()))
        } else {
            missing("its node is still reachable by gossip".to_owned())
        };
    }
    // Held dead since: news of it through others kept it alive until then, however long ago it was heard directly.
    let last = peer.map(|peer| peer.heard_at.map_or(peer.steady_since, |at| at.max(peer.steady_since)));
    let gossip = world.now.since(last.map_or(world.listening_since, |at| at.max(world.listening_since)));
    if gossip < bound {
        return missing(format!("no gossip traffic for {} s (timeout {} s)", gossip.as_secs(), bound.as_secs()));
    }
    Ok(format!(
        "no gossip traffic for {} s and no raft traffic for {} s (timeout {} s)",
        gossip.as_secs(),
        etcd.as_secs(),
        bound.as_secs()
    ))
}

/// Vetoes a change of the voters to those that `stays` lets stay (S4) or that outgrows the record
/// (S1): enough of the new voters must be present, and no majority of them may avoid the record.
///
/// # Errors
/// The reason to wait.
pub fn may_change(
    world: &World,
    members: &[Member],
    changed: MemberId,
    stays: impl Fn(&Member) -> bool,
) -> Result<(), Reason> {
    let after: Vec<&Member> = members.iter().filter(|m| (!m.learner || m.id == changed) && stays(m)).collect();
    let present = after.iter().filter(|member| is_present(world, member)).count();
    if !quorum::reached(present, after.len()) {
        return Err(Reason::QuorumAtRisk { member: changed, present, voters: after.len() });
    }
    if world.policy.has_store {
        let record = world.lineage().map(|lineage| lineage.members.as_slice()).unwrap_or_default();
        let outside = after.iter().filter(|m| !record.iter().any(|r| r.member == m.id)).count();
        if !quorum::record_covers(outside, after.len()) {
            return Err(Reason::RecordLags { member: changed });
        }
    }
    Ok(())
}

/// Proves that the data of this disk may be set aside: its identity was given up, durably, for a
/// reason that the decision names.
#[must_use]
pub fn prove_obsolete(world: &World) -> Option<Evidence<Obsolete>> {
    let identity = world.identity.as_ref()?;
    let abandoned = world.state.phase == Phase::Abandoned;
    let node = identity.node;
    let why = world.state.because.as_deref().unwrap_or("no reason recorded");
    abandoned.then(|| Evidence { subject: Obsolete { node }, because: format!("node ID {node} was retired: {why}") })
}

/// Proves that data left by an earlier, failed claim may be set aside: the disk never served in it.
#[must_use]
pub fn prove_never_served(world: &World) -> Option<Evidence<Obsolete>> {
    let node = world.node()?;
    let founding = world.state.phase == Phase::Founding && !world.state.opened;
    founding.then(|| Evidence {
        subject: Obsolete { node },
        because: "left over from an abandoned restore that never served clients".to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hosts_are_found() {
        let hosts = ["https://10.0.0.1:2380", "http://[::1]:2380/x", "node-a:2380", "node-a"].map(host);
        assert_eq!(hosts, [Some("10.0.0.1"), Some("::1"), Some("node-a"), Some("node-a")]);
    }
}
