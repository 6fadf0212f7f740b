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
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(other) = world.clone_at else { return check_duplicate_member(world) };
    let home = membership::expected_peer_url(world);
    let is_at_expected_url = home == Some(world.me.peer_url.as_str());
    if is_at_expected_url {
        return Verdict::Idle;
    }
    if world.runs().is_some() {
        return Verdict::Act(Action::Stop { why: StopReason::Cloned(other) });
    }
    let because = match home {
        Some(home) => format!(
            "the machine at {other} is running a copy of this disk, which belongs at {home}, not {}",
            world.me.peer_url
        ),
        None if world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty) => {
            format!("the machine at {other} is running a copy of this empty disk")
        }
        None => {
            return match world.state.place.filter(|membership| is_unlisted(world, membership)) {
                Some(membership) => startup::on_removed(world, &membership),
                // Neither copy can be identified as the original.
                None => Verdict::Wait(Reason::Cloned(other.to_string())),
            };
        }
    };
    retire(world, because)
}

/// Handles a peer with a different node ID and the same member ID. A copy whose etcd is running continues, and a
/// stopped one waits for an operator. If both run, the one that is not at the listed address stops.
fn check_duplicate_member(world: &World) -> Verdict {
    let Some(membership) = world.state.place else { return Verdict::Idle };
    let here = safety::host(&world.me.peer_url);
    let duplicate = world.live_peers().find(|(_, peer)| {
        let reported = peer.word.as_ref().and_then(|peer_state| peer_state.place);
        let same =
            reported.is_some_and(|theirs| (theirs.cluster, theirs.member) == (membership.cluster, membership.member));
        same && here != Some(peer.addr.ip().to_string().as_str())
    });
    let Some((_, duplicate)) = duplicate else { return Verdict::Idle };
    if world.runs().is_none() {
        return Verdict::Wait(Reason::Cloned(duplicate.addr.to_string()));
    }
    let runs = duplicate.word.as_ref().is_some_and(|peer_state| peer_state.etcd != EtcdState::Stopped);
    let listed = world.members().into_iter().flatten().find(|member| member.id == membership.member);
    let listed = listed.and_then(|member| safety::host(&member.peer_url)?.parse::<IpAddr>().ok());
    let is_moved = listed.is_some_and(|listed| here.and_then(|host| host.parse().ok()) != Some(listed));
    if runs && is_moved {
        Verdict::Act(Action::Stop { why: StopReason::Cloned(duplicate.addr) })
    } else {
        Verdict::Idle
    }
}

/// Returns whether the member list is known and has neither this member nor this node.
fn is_unlisted(world: &World, membership: &Membership) -> bool {
    let recorded = world.lineage().into_iter().flat_map(|lineage| &lineage.members);
    let mut listed = world.recall.members.iter().chain(recorded).peekable();
    listed.peek().is_some() && listed.all(|member| member.member != membership.member && member.node != world.node())
}
