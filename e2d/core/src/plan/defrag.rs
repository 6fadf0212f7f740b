//! Makes the members' databases smaller, one after the other (S4, S5).
//!
//! What history leaves behind are holes, which etcd fills again and never gives back. Only a defragmentation does, and until it is over the member
//! answers nothing: nobody can break it off. So it is done where it gains much, while all voters serve, followers first; the leader hands over before
//! its own turn. How long it takes is known afterwards alone: after a slow one the others are left for a time when nothing is written, or for a person
//! to order.

use super::{Verdict, learner};
use crate::action::Action;
use crate::id::MemberId;
use crate::lineage::LineageState;
use crate::observe::{Member, World};
use crate::operator;
use crate::quorum;
use crate::reason::Reason;
use crate::safety;
use crate::word::{EtcdWord, Space, Word};
use std::time::Duration;

/// A defragmentation that takes longer is slow: etcd itself gives a request up after about so long.
const SLOW: Duration = Duration::from_secs(5);
/// For how long nothing must have been written before another follows a slow one.
const QUIET: Duration = Duration::from_mins(1);
/// How soon the same member is defragmented again without an order.
const AGAIN: Duration = Duration::from_hours(1);
/// For how long all must have been as they are. Whoever led before may have begun with a member, which says by then that it does not serve.
const STEADY: Duration = Duration::from_secs(20);
/// How long a node may take to tell how large its member's database has become.
const TOLD: Duration = Duration::from_secs(10);
/// How much more a member must gain whom nobody stands in for.
const ALONE: u64 = 10;

/// Considers defragmenting the next member.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let (true, Some(members)) = (world.leads(), world.members()) else { return Verdict::Idle };
    let Some(next) = in_turn(world, members).find(|member| is_due(world, members, member)) else {
        return Verdict::Idle;
    };
    let slow = world.upkeep.defragmented.iter().find(|(_, last)| last.value.took > SLOW);
    let is_quiet = world.etcd.written_at.is_some_and(|at| world.now.since(at) >= QUIET);
    if let Some((member, last)) = slow.filter(|_| !is_quiet) {
        return Verdict::Wait(Reason::DefragWasSlow { member: *member, took: last.value.took });
    }
    defragment(world, members, next, true).map_or_else(Verdict::Wait, Verdict::Act)
}

/// The members in the order in which they are defragmented: our own, which leads, comes last.
pub(super) fn in_turn<'a>(world: &World, members: &'a [Member]) -> impl Iterator<Item = &'a Member> {
    let own = own(world);
    let is_own = move |member: &&Member| Some(member.id) == own;
    members.iter().filter(move |member| !is_own(member)).chain(members.iter().filter(is_own))
}

fn own(world: &World) -> Option<MemberId> {
    world.state.place.map(|place| place.member)
}

/// Whether it is worth while: more than half of the file is free, and much of it; or the file comes near its quota for want of a defragmentation.
fn is_due(world: &World, members: &[Member], member: &Member) -> bool {
    let enough = world.policy.defrag_gain_bytes;
    let last = world.upkeep.defragmented.get(&member.id);
    if enough == 0 || last.is_some_and(|last| world.now.since(last.at) < AGAIN) {
        return false;
    }
    let enough = if members.len() == 1 { enough.saturating_mul(ALONE) } else { enough };
    space(world, member).is_some_and(|space| {
        let gain = space.gain_bytes();
        (gain >= enough && gain > space.used_bytes) || (space.is_tight() && gain >= space.quota_bytes / 10)
    })
}

/// How large a member's database is: as its node tells, or, until it can have told, as it was left by a defragmentation.
#[must_use]
pub fn space(world: &World, member: &Member) -> Option<Space> {
    let last = world.upkeep.defragmented.get(&member.id);
    if let Some(last) = last.filter(|last| world.now.since(last.at) < TOLD) {
        return Some(last.value.left);
    }
    if Some(member.id) == own(world) { world.space() } else { told(world, member)?.space }
}

fn told<'a>(world: &'a World, member: &Member) -> Option<&'a Word> {
    world.peers.get(&member.node()?).filter(|peer| peer.alive)?.word.as_ref()
}

/// Defragments a member, unless the cluster could not do without it meanwhile. Our own, which leads, hands over first if it is to and another can lead.
pub(crate) fn defragment(
    world: &World,
    members: &[Member],
    member: &Member,
    hands_over: bool,
) -> Result<Action, Reason> {
    // A restore, or another end, goes on.
    if let Some(lineage) = world.lineage().filter(|lineage| lineage.state != LineageState::Live) {
        return Err(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state });
    }
    let is_own = Some(member.id) == own(world);
    let (rest, voters) = (members.len().saturating_sub(1), members.len());
    // Only our own member can be without others.
    if rest > 0 || !is_own {
        if let Some((member, because)) = members.iter().find_map(|member| Some((member.id, lack(world, member)?))) {
            return Err(Reason::NotDefragmented { member, because });
        }
        if !quorum::reached(rest, voters) {
            return Err(Reason::QuorumAtRisk { member: member.id, present: rest, voters });
        }
    }
    let (url, archives) = if is_own {
        (world.me.client_url.clone(), world.upkeep.archives)
    } else {
        told(world, member).map(|word| (word.client_url.clone(), word.archives)).unwrap_or_default()
    };
    // It would answer nothing until the last byte of its archive is stored.
    if archives {
        return Err(Reason::NotDefragmented { member: member.id, because: "is taking a snapshot".to_owned() });
    }
    let heir = if is_own && hands_over { operator::heir(world).ok() } else { None };
    Ok(Action::Defragment { member: member.id, url, heir })
}

/// What a member lacks for any to be defragmented. One that catches up may be sent a snapshot, and many versions of etcd spoil their data when that meets a
/// defragmentation.
fn lack(world: &World, member: &Member) -> Option<String> {
    if member.learner {
        return Some("is still a learner".to_owned());
    }
    if Some(member.id) == own(world) {
        let led = world.now.since(world.etcd.listening_since.unwrap_or(world.now));
        return (led < STEADY).then(|| format!("has been leader for only {} s", led.as_secs()));
    }
    if !safety::is_present(world, member) {
        return Some("is unreachable".to_owned());
    }
    let Some(said) = told(world, member) else { return Some("has not reported its state".to_owned()) };
    let Some(progress) = said.progress.filter(|progress| progress.serves && said.etcd == EtcdWord::Open) else {
        return Some("is not serving".to_owned());
    };
    let since = member.node().and_then(|node| world.peers.get(&node)).map_or(world.now, |peer| peer.steady_since);
    let steady = world.now.since(since);
    if steady < STEADY {
        return Some(format!("has been serving for only {} s", steady.as_secs()));
    }
    let behind = world.status().map_or(u64::MAX, |status| status.index.saturating_sub(progress.index));
    (behind > learner::CAUGHT_UP).then(|| format!("is {behind} raft entries behind"))
}
