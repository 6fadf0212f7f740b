//! Handles one disk running on two machines.
//!
//! The copy that is not at the member's address retires its node ID. If the member was removed, both do; if the address
//! is unknown, both wait. Disks copied before they had a node ID are recognized by their shared member ID, and etcd
//! does not start while a peer has the same member ID.
//!
//! Limitation: such duplicates are detected through gossip. If both start at the same moment, both run until one reads
//! etcd's member list.

use crate::action::{Action, StopReason};
use crate::memory::{Phase, Place};
use crate::observe::{DataDir, World};
use crate::query::membership;
use crate::reason::Reason;
use crate::safety;
use crate::step::{retire, startup};
use crate::verdict::Verdict;
use crate::word::EtcdWord;
use std::net::IpAddr;

/// Considers whether another machine uses this node's ID.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(other) = world.clone_at else { return beside_a_twin(world) };
    let home = membership::home(world);
    let at_home = home == Some(world.me.peer_url.as_str());
    if at_home {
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
            return match world.state.place.filter(|place| is_unlisted(world, place)) {
                Some(place) => startup::on_removed(world, &place),
                // Neither copy can be identified as the original.
                None => Verdict::Wait(Reason::Cloned(other.to_string())),
            };
        }
    };
    retire(world, because)
}

/// Handles a peer with a different node ID and the same member ID. A copy whose etcd is running continues, and a
/// stopped one waits for an operator. If both run, the one that is not at the listed address stops.
fn beside_a_twin(world: &World) -> Verdict {
    let Some(place) = world.state.place else { return Verdict::Idle };
    let here = safety::host(&world.me.peer_url);
    let twin = world.visible().find(|(_, peer)| {
        let told = peer.word.as_ref().and_then(|word| word.place);
        let same = told.is_some_and(|theirs| (theirs.cluster, theirs.member) == (place.cluster, place.member));
        same && here != Some(peer.addr.ip().to_string().as_str())
    });
    let Some((_, twin)) = twin else { return Verdict::Idle };
    if world.runs().is_none() {
        return Verdict::Wait(Reason::Cloned(twin.addr.to_string()));
    }
    let runs = twin.word.as_ref().is_some_and(|word| word.etcd != EtcdWord::Stopped);
    let listed = world.members().into_iter().flatten().find(|member| member.id == place.member);
    let listed = listed.and_then(|member| safety::host(&member.peer_url)?.parse::<IpAddr>().ok());
    let away = listed.is_some_and(|listed| here.and_then(|host| host.parse().ok()) != Some(listed));
    if runs && away { Verdict::Act(Action::Stop { why: StopReason::Cloned(twin.addr) }) } else { Verdict::Idle }
}

/// Returns whether the member list is known and has neither this member nor this node.
fn is_unlisted(world: &World, place: &Place) -> bool {
    let recorded = world.lineage().into_iter().flat_map(|lineage| &lineage.members);
    let mut listed = world.recall.members.iter().chain(recorded).peekable();
    listed.peek().is_some() && listed.all(|member| member.member != place.member && member.node != world.node())
}
