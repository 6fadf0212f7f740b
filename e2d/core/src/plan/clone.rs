//! Handles one disk running on two machines.
//!
//! The copy that is not at the member's address retires its node ID. If the member was removed, both do; if the address
//! is unknown, both wait. Disks copied before they had a node ID are recognized by their shared member ID, and etcd
//! does not start while a peer has the same member ID.
//!
//! Limitation: such duplicates are detected through gossip. If both start at the same moment, both run until one reads
//! etcd's member list.

use crate::decision::action::{Action, StopReason};
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, World};
use crate::protocol::query::membership;
use crate::protocol::step::{retire, startup};
use crate::state::local_state::{Membership, Phase};
use crate::state::node_state::EtcdState;
use std::net::IpAddr;

/// Stops etcd and retires the node ID if another machine runs the same disk and this one is the copy.
///
/// The original is the machine at the member's recorded peer URL, and carries on. Any other stops etcd first, and
/// decides in a later planning round whether to retire, which quarantines its data and gives it a new node ID.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    // `clone_at` is the address of a peer that gossips this node's ID. Without one, a peer may still share its member
    // ID.
    let Some(other) = world.clone_at else { return check_duplicate_member(world) };

    let expected_url = membership::expected_peer_url(world);
    let is_original = expected_url == Some(world.me.peer_url.as_str());
    if is_original {
        return Verdict::Idle;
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
    if duplicate_runs && is_listed_elsewhere(world, &membership) {
        Verdict::Act(Action::Stop { why: StopReason::Cloned(duplicate.addr) })
    } else {
        Verdict::Idle
    }
}

/// Returns whether etcd lists this member at an IP address that is not this node's. Without a current member list,
/// the saved address decides (S20).
fn is_listed_elsewhere(world: &World, membership: &Membership) -> bool {
    let ip_of = |url: &str| safety::host(url)?.parse::<IpAddr>().ok();
    let listed = world.members().into_iter().flatten().find(|member| member.id == membership.member);
    let url = listed.map(|member| member.peer_url.as_str()).or_else(|| membership::expected_peer_url(world));

    let Some(listed_ip) = url.and_then(ip_of) else { return false };
    ip_of(&world.me.peer_url) != Some(listed_ip)
}

/// Returns whether the member list is known and has neither this member nor this node.
fn is_unlisted(world: &World, membership: &Membership) -> bool {
    let recorded = world.lineage().into_iter().flat_map(|lineage| &lineage.members);
    let mut listed = world.recall.members.iter().chain(recorded).peekable();
    listed.peek().is_some() && listed.all(|member| member.member != membership.member && member.node != world.node())
}
