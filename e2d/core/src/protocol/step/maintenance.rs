//! Plans one member's defragmentation safely, for routine maintenance, NOSPACE recovery and `e2d defrag` (S4, S5).

use crate::base::id::MemberId;
use crate::base::quorum;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::observe::{Member, World};
use crate::protocol::query::health;
use crate::state::lineage::LineageState;
use crate::state::node_state::{DatabaseSize, EtcdState, NodeState};
use std::time::Duration;

/// How long all members must have been stable before a defragmentation. By then, a member that the previous leader is
/// still defragmenting reports that it is not serving.
const MIN_STABLE_TIME: Duration = Duration::from_secs(20);
/// How long a node may take to report its new database size.
const REPORT_DELAY: Duration = Duration::from_secs(10);

/// Returns the members in defragmentation order, with the local leader last.
pub(crate) fn followers_first<'a>(world: &World, members: &'a [Member]) -> impl Iterator<Item = &'a Member> {
    let own = own_member(world);
    let is_own = move |member: &&Member| Some(member.id) == own;
    members.iter().filter(move |member| !is_own(member)).chain(members.iter().filter(is_own))
}

fn own_member(world: &World) -> Option<MemberId> {
    world.state.place.map(|membership| membership.member)
}

/// Returns a member's database size: as reported, or as measured by a defragmentation that just finished.
#[must_use]
pub fn database_size(world: &World, member: &Member) -> Option<DatabaseSize> {
    let is_local = Some(member.id) == own_member(world);
    let reported = if is_local { world.space() } else { state_of(world, member).and_then(|state| state.space) };

    let Some(last) = world.upkeep.defragmented.get(&member.id) else { return reported };
    let is_recent = world.now.since(last.at) < REPORT_DELAY;
    // Once NOSPACE is disarmed, writes can fill the database again.
    let have_writes_resumed = world.upkeep.lifted_at.is_some_and(|disarmed| disarmed >= last.at);
    if !is_recent || have_writes_resumed {
        return reported;
    }

    // A recovery begins with a compaction. Writes that followed an earlier defragmentation may have raised the alarm.
    let is_part_of_recovery = world.upkeep.compacted.as_ref().is_some_and(|compacted| compacted.at <= last.at);
    let may_predate_alarm = !world.etcd.full.is_empty() && !is_part_of_recovery;
    let measured = last.value.left;
    if may_predate_alarm {
        return reported.map(|reported| std::cmp::max_by_key(reported, measured, |size| size.file_bytes));
    }
    Some(measured)
}

fn state_of<'a>(world: &'a World, member: &Member) -> Option<&'a NodeState> {
    world.peers.get(&member.node()?).filter(|peer| peer.alive)?.word.as_ref()
}

/// Returns whether a member reports that a defragmentation would fill its disk, which etcd's next write to its WAL
/// would not survive.
pub(crate) fn lacks_disk_space(world: &World, member: &Member) -> bool {
    let is_local = Some(member.id) == own_member(world);
    let details =
        if is_local { Some(world.local_details()) } else { member.node().and_then(|node| world.peer_details(node)) };
    details.is_some_and(|details| details.lacks_space_to_defragment)
}

pub(crate) fn check_disk_space(world: &World, member: &Member) -> Result<(), Reason> {
    if lacks_disk_space(world, member) {
        let because = "has too little free disk space for a copy of its data; see `e2d status` there".to_owned();
        return Err(Reason::NotDefragmented { member: member.id, because });
    }
    Ok(())
}

/// Plans the defragmentation of `member`, or returns why it must wait. Runs on the leader.
///
/// With `transfer_leadership`, a leader that defragments itself first hands over to another voter, if one is suitable.
pub(crate) fn defragment(
    world: &World,
    members: &[Member],
    member: &Member,
    transfer_leadership: bool,
) -> Result<Action, Reason> {
    // A restore or pause is in progress.
    if let Some(lineage) = world.lineage()
        && lineage.state != LineageState::Live
    {
        return Err(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state });
    }

    // A member does not serve while it defragments, so all must be healthy and the others must keep quorum. A single
    // member has no choice.
    let is_local = Some(member.id) == own_member(world);
    let is_only_member = is_local && members.len() <= 1;
    if !is_only_member {
        check_quorum_without(world, members, member)?;
    }

    let (url, is_snapshotting) = if is_local {
        (world.me.client_url.clone(), world.upkeep.archives)
    } else {
        // The default is never used: `check_quorum_without` has refused if any peer has not reported its state.
        state_of(world, member).map_or_default(|state| (state.client_url.clone(), state.archives))
    };
    // The member would block until its snapshot upload finishes.
    if is_snapshotting {
        return Err(Reason::NotDefragmented { member: member.id, because: "is taking a snapshot".to_owned() });
    }

    check_disk_space(world, member)?;

    let new_leader = if is_local && transfer_leadership { health::transfer_target(world, members) } else { None };
    Ok(Action::Defragment { member: member.id, url, heir: new_leader })
}

/// Checks that all members are healthy, and that the others keep quorum while `target` defragments.
fn check_quorum_without(world: &World, members: &[Member], target: &Member) -> Result<(), Reason> {
    for member in members {
        if let Some(because) = blocker(world, member) {
            return Err(Reason::NotDefragmented { member: member.id, because });
        }
    }

    let voters = members.len();
    let remaining = voters.saturating_sub(1);
    if !quorum::reached(remaining, voters) {
        return Err(Reason::QuorumAtRisk { member: target.id, present: remaining, voters });
    }
    Ok(())
}

/// Returns how a member blocks defragmentation. A lagging member may receive a raft snapshot, which corrupts data in
/// many etcd versions if it overlaps a defragmentation.
fn blocker(world: &World, member: &Member) -> Option<String> {
    if member.learner {
        return Some("is still a learner".to_owned());
    }

    if Some(member.id) == own_member(world) {
        let led = world.now.since(world.etcd.listening_since.unwrap_or(world.now));
        return (led < MIN_STABLE_TIME).then(|| format!("has been leader for only {} s", led.as_secs()));
    }

    if !safety::is_present(world, member) {
        return Some("is unreachable".to_owned());
    }
    let Some(state) = state_of(world, member) else { return Some("has not reported its state".to_owned()) };
    let Some(progress) = state.progress.filter(|progress| progress.serves && state.etcd == EtcdState::Open) else {
        return Some("is not serving".to_owned());
    };

    let since = member.node().and_then(|node| world.peers.get(&node)).map_or(world.now, |peer| peer.steady_since);
    let steady = world.now.since(since);
    if steady < MIN_STABLE_TIME {
        return Some(format!("has been serving for only {} s", steady.as_secs()));
    }

    let behind = world.status().map_or(u64::MAX, |status| status.index.saturating_sub(progress.index));
    (behind > health::MAX_LAG).then(|| format!("is {behind} raft entries behind"))
}
