//! Ends etcd's alarm over its quota, under which it takes no writes.
//!
//! History is compacted, whoever does that otherwise; every member whose file is near its quota is defragmented; then the alarms are taken back of those that
//! are well below it. Earlier than that, the next write would raise them again. Where what is in use alone fills the quota, only a person can help.

use super::{Verdict, defrag};
use crate::action::Action;
use crate::id::{MemberId, Revision};
use crate::observe::{Member, World};
use crate::reason::Reason;
use crate::word::Space;
use std::time::Duration;

/// How many revisions are kept at first, for whoever follows changes and is a little behind. Where there are hardly more, they are what takes the space.
const TAIL: i64 = 1_000;
/// How long the other members may take to free what the leader has freed.
const FREED: Duration = Duration::from_secs(3);
/// How long until more may have been deleted.
const AGAIN: Duration = Duration::from_mins(1);

/// Considers the next step.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let (true, Some(members), Some(status)) = (world.leads(), world.members(), world.status()) else {
        return Verdict::Idle;
    };
    let full = &world.etcd.full;
    if full.is_empty() {
        return Verdict::Idle;
    }
    let mut tight: Vec<(&Member, Space)> = Vec::new();
    for member in defrag::in_turn(world, members) {
        let Some(space) = defrag::space(world, member) else {
            let because = "has not reported its database size".to_owned();
            return Verdict::Wait(Reason::NotDefragmented { member: member.id, because });
        };
        tight.extend(space.is_tight().then_some((member, space)));
    }
    let is_tight = |id: &MemberId| tight.iter().any(|(member, _)| member.id == *id);
    let below: Vec<MemberId> = full.iter().copied().filter(|id| !is_tight(id)).collect();
    let lift = Verdict::Act(Action::LiftAlarm { members: below.clone() });
    let Some((largest, space)) = tight.iter().max_by_key(|(_, space)| space.file_bytes) else { return lift };

    let head = status.revision;
    let Some(compacted) = &world.upkeep.compacted else {
        let kept = if head.0 > 2 * TAIL { Revision(head.0 - TAIL) } else { head };
        // What the store does not have yet is kept for its record, at first.
        return Verdict::Act(Action::Compact { to: world.upkeep.recorded.map_or(kept, |recorded| kept.min(recorded)) });
    };
    if world.now.since(compacted.at) < FREED {
        return Verdict::Wait(Reason::SpaceIsFreed);
    }
    if let Some((next, _)) = tight.iter().find(|(member, space)| is_due(world, member.id, *space)) {
        // Nothing is written that a leader would be missed for, and the next one would have to begin anew.
        return defrag::defragment(world, members, next, false).map_or_else(Verdict::Wait, Verdict::Act);
    }
    if !below.is_empty() {
        return lift;
    }
    let more = head.0 - compacted.value.0;
    if more >= TAIL || (more > 0 && world.now.since(compacted.at) >= AGAIN) {
        return Verdict::Act(Action::Compact { to: head });
    }
    Verdict::Wait(Reason::QuotaUsedUp { member: largest.id, space: *space })
}

/// Whether a member was not defragmented since history was compacted, or has much to gain again.
fn is_due(world: &World, member: MemberId, space: Space) -> bool {
    let compacted = world.upkeep.compacted.as_ref().map(|seen| seen.at);
    let last = world.upkeep.defragmented.get(&member).filter(|last| Some(last.at) >= compacted);
    last.is_none_or(|last| world.now.since(last.at) >= AGAIN && space.gain_bytes() >= space.quota_bytes / 10)
}
