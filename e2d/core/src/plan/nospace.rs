//! Recovers from etcd's NOSPACE alarm.
//!
//! The leader compacts history, defragments members near their quota, and only then disarms the alarms, which the next
//! write would otherwise raise again. If live data fills the quota, operator action is required.

use crate::base::id::{MemberId, Revision};
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{Member, World};
use crate::protocol::step::maintenance;
use crate::state::node_state::DatabaseSize;
use std::time::Duration;

/// Revisions that the first compaction keeps for lagging watchers, unless they are most of the history.
const KEPT_REVISIONS: i64 = 1_000;
/// How long followers may take to finish a compaction.
const COMPACTION_DELAY: Duration = Duration::from_secs(3);
/// How long to wait before compacting or defragmenting again, in case keys have been deleted since.
const RETRY_INTERVAL: Duration = Duration::from_mins(1);

/// Takes the next step of a NOSPACE recovery on the leader: compact, defragment or disarm the alarm.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let (true, Some(members), Some(status)) = (world.leads(), world.members(), world.status()) else {
        return Verdict::Idle;
    };
    let full = &world.etcd.full;
    if full.is_empty() {
        return Verdict::Idle;
    }
    let mut near_quota: Vec<(&Member, DatabaseSize)> = Vec::new();
    for member in maintenance::followers_first(world, members) {
        let Some(space) = maintenance::database_size(world, member) else {
            let because = "has not reported its database size".to_owned();
            return Verdict::Wait(Reason::NotDefragmented { member: member.id, because });
        };
        near_quota.extend(space.is_near_quota().then_some((member, space)));
    }
    let is_near_quota = |id: &MemberId| near_quota.iter().any(|(member, _)| member.id == *id);
    let below: Vec<MemberId> = full.iter().copied().filter(|id| !is_near_quota(id)).collect();
    let disarm = Verdict::Act(Action::LiftAlarm { members: below.clone() });
    let Some((largest, space)) = near_quota.iter().max_by_key(|(_, space)| space.file_bytes) else { return disarm };

    let head = status.revision;
    let Some(compacted) = &world.upkeep.compacted else {
        let kept = if head.0 > 2 * KEPT_REVISIONS { Revision(head.0 - KEPT_REVISIONS) } else { head };
        // The first compaction keeps revisions that are not backed up yet.
        return Verdict::Act(Action::Compact { to: world.upkeep.recorded.map_or(kept, |recorded| kept.min(recorded)) });
    };
    if world.now.since(compacted.at) < COMPACTION_DELAY {
        return Verdict::Wait(Reason::SpaceIsFreed);
    }
    if let Some((next, _)) = near_quota.iter().find(|(member, space)| is_due(world, member.id, *space)) {
        // No leadership transfer: writes fail anyway, and a new leader would start over.
        return maintenance::defragment(world, members, next, false).map_or_else(Verdict::Wait, Verdict::Act);
    }
    if !below.is_empty() {
        return disarm;
    }
    let more = head.0 - compacted.value.0;
    if more >= KEPT_REVISIONS || (more > 0 && world.now.since(compacted.at) >= RETRY_INTERVAL) {
        return Verdict::Act(Action::Compact { to: head });
    }
    Verdict::Wait(Reason::QuotaUsedUp { member: largest.id, space: *space })
}

/// Returns whether a member has not been defragmented since the compaction, or could again reclaim a tenth of its
/// quota.
fn is_due(world: &World, member: MemberId, space: DatabaseSize) -> bool {
    let compacted = world.upkeep.compacted.as_ref().map(|seen| seen.at);
    let last = world.upkeep.defragmented.get(&member).filter(|last| Some(last.at) >= compacted);
    last.is_none_or(|last| {
        world.now.since(last.at) >= RETRY_INTERVAL && space.reclaimable_bytes() >= space.quota_bytes / 10
    })
}
