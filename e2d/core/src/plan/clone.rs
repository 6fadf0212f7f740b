//! Handles one disk running on two machines.
//!
//! The copy that is not at the member's address retires its node ID. If the member was removed, both do; if the address
//! is unknown, both wait. Disks copied before they had a node ID are recognized by their shared member ID, and etcd
//! does not start while a peer has the same member ID.
//!
//! Two copies can have the same DNS name. Neither is then the original: both stop etcd, and keep their data until one is
//! gone. If they share only the backup store, one fences the other there (see [`copies`]).
//!
//! Limitation: such duplicates are detected through gossip. If both start at the same moment, both run until one reads
//! etcd's member list.

use crate::decision::action::{Action, StopReason};
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::{Outcome, Verdict};
use crate::decision::wait::Wait;
use crate::observe::{DataDir, Gate, World};
use crate::protocol::copies;
use crate::protocol::query::membership;
use crate::protocol::step::{retire, startup};
use crate::state::local_state::{Membership, Phase};
use crate::state::node_state::EtcdState;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// How long a copy under another name has to retire its node ID, before the original stops because of it.
const RETIREMENT_GRACE: Duration = Duration::from_secs(2);
/// Two copies keep superseding each other in gossip, which can make each look down for a few seconds.
const ABSENCE_BEFORE_START: Duration = Duration::from_secs(10);

/// Stops etcd and retires the node ID if another machine runs the same disk and this one is the copy.
///
/// The original is the machine at the member's recorded peer URL, and carries on. Any other stops etcd first, and
/// decides in a later planning round whether to retire, which quarantines its data and gives it a new node ID.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    decide(world).released()
}

pub(super) fn decide(world: &World) -> Outcome {
    match (copies::fenced_by(world), world.runs()) {
        (Some(by), Some(_)) => Outcome::Act(Action::Stop { why: StopReason::Cloned(by) }),
        (Some(by), None) => Outcome::Wait(Wait::CopyFenced { by }),
        (None, _) => Outcome::of(check_gossip(world)),
    }
}

/// Handles the copies that gossip shows.
fn check_gossip(world: &World) -> Verdict {
    // `clone_at` is the address of a peer that gossips this node's ID. Without one, a peer may still share its member
    // ID.
    let Some(other) = current_clone(world) else { return check_duplicate_member(world) };

    let expected_url = membership::expected_peer_url(world);
    let is_original = expected_url == Some(world.me.peer_url.as_str());
    if is_original {
        return if world.advertises_name() { wait_for_namesake(world, other) } else { Verdict::Idle };
    }
    if world.runs().is_some() {
        return Verdict::Act(Action::Stop { why: StopReason::Cloned(other) });
    }

    if let Some(home) = expected_url {
        let because = format!(
            "the machine at {other} is running a copy of this disk, which belongs at {home}, not {}",
            world.me.peer_url
        );
        return retire(world, because);
    }

    // No peer URL is recorded from here on. An empty disk has nothing to lose by taking a new ID.
    let is_empty = world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty);
    if is_empty {
        return retire(world, format!("the machine at {other} is running a copy of this empty disk"));
    }

    match world.state.place {
        // The member was removed from the cluster, so both copies retire once other members have quorum.
        Some(membership) if is_unlisted(world, &membership) => startup::on_removed(world, &membership),
        // Neither copy can be identified as the original.
        _ => Verdict::Wait(Reason::Cloned(other.to_string())),
    }
}

/// A node with a name waits for its clone to go away, so it forgets one that gossip has lost.
fn current_clone(world: &World) -> Option<SocketAddr> {
    let is_alive = world.node().is_some_and(|node| world.duplicated_since(node).is_some());
    let was_just_alive = world.clone_alive_at().is_some_and(|at| world.now.since(at) < ABSENCE_BEFORE_START);

    let must_wait = is_alive || (was_just_alive && world.runs().is_none());
    world.clone_at.filter(|_| must_wait || !world.advertises_name())
}

/// Gossip does not show the name of a process with this node's ID, so it may be the same.
fn wait_for_namesake(world: &World, other: SocketAddr) -> Verdict {
    if world.runs().is_none() {
        return Verdict::Wait(Reason::Cloned(other.to_string()));
    }

    let since = world.node().and_then(|node| world.duplicated_since(node));
    let is_overdue = since.is_some_and(|since| world.now.since(since) >= RETIREMENT_GRACE);
    let must_stop = is_overdue || world.runs() == Some(Gate::Gated);
    if must_stop { Verdict::Act(Action::Stop { why: StopReason::Cloned(other) }) } else { Verdict::Idle }
}

/// Handles a peer with a different node ID and the same member ID. A copy whose etcd is running continues, and a
/// stopped one waits for an operator. If both run, the one that is not at the listed address stops.
fn check_duplicate_member(world: &World) -> Verdict {
    let Some(membership) = world.state.place else { return Verdict::Idle };
    let own_host = safety::host(&world.me.peer_url);

    let is_same_member =
        |theirs: Membership| theirs.cluster == membership.cluster && theirs.member == membership.member;
    let duplicate = world.live_peers().find(|(_, peer)| {
        let reported = peer.word.as_ref().and_then(|peer_state| peer_state.place);
        reported.is_some_and(is_same_member) && own_host != Some(peer.addr.ip().to_string().as_str())
    });
    let Some((_, duplicate)) = duplicate else { return Verdict::Idle };

    if world.runs().is_none() {
        return Verdict::Wait(Reason::Cloned(duplicate.addr.to_string()));
    }

    let duplicate_runs = duplicate.word.as_ref().is_some_and(|peer_state| peer_state.etcd != EtcdState::Stopped);
    let is_namesake = duplicate.word.as_ref().is_some_and(|peer_state| peer_state.peer_url == world.me.peer_url);
    let may_be_copy = is_listed_elsewhere(world, &membership) || (is_namesake && world.advertises_name());
    if duplicate_runs && may_be_copy {
        Verdict::Act(Action::Stop { why: StopReason::Cloned(duplicate.addr) })
    } else {
        Verdict::Idle
    }
}

/// Returns whether etcd lists this member at an address that is not this node's. Without a current member list,
/// the saved address decides (S20).
fn is_listed_elsewhere(world: &World, membership: &Membership) -> bool {
    let ip_of = |url: &str| safety::host(url)?.parse::<IpAddr>().ok();
    let listed = world.members().into_iter().flatten().find(|member| member.id == membership.member);
    let url = listed.map(|member| member.peer_url.as_str()).or_else(|| membership::expected_peer_url(world));

    if world.advertises_name() {
        return url.is_some_and(|url| safety::host(url) != safety::host(&world.me.peer_url));
    }
    let Some(listed_ip) = url.and_then(ip_of) else { return false };
    ip_of(&world.me.peer_url) != Some(listed_ip)
}

/// Returns whether the member list is known and has neither this member nor this node.
fn is_unlisted(world: &World, membership: &Membership) -> bool {
    let recorded = world.lineage().into_iter().flat_map(|lineage| &lineage.members);
    let mut listed = world.recall.members.iter().chain(recorded).peekable();
    listed.peek().is_some() && listed.all(|member| member.member != membership.member && member.node != world.node())
}
