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
///
/// Successive planning rounds compact the history, defragment each member that is near its quota, and disarm the alarms
/// of those that no longer are. If live data alone fills the quota, this waits for an operator.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let alarmed = &world.etcd.full;
    if !world.leads() || alarmed.is_empty() {
        return Verdict::Idle;
    }
    let Some(members) = world.members() else { return Verdict::Idle };
    let Some(status) = world.status() else { return Verdict::Idle };

    let near_quota = match members_near_quota(world, members) {
        Ok(near_quota) => near_quota,
        Err(reason) => return Verdict::Wait(reason),
    };
    let is_near_quota = |id: &MemberId| near_quota.iter().any(|(member, _)| member.id == *id);
    let recovered: Vec<MemberId> = alarmed.iter().copied().filter(|id| !is_near_quota(id)).collect();
    let Some((largest, space)) = near_quota.iter().max_by_key(|(_, space)| space.file_bytes) else {
        // No member is near its quota any more.
        return Verdict::Act(Action::LiftAlarm { members: recovered });
    };

    // Compact first, and give the followers time to finish: defragmentation only reclaims what compaction has freed.
    let head = status.revision;
    let Some(compacted) = &world.upkeep.compacted else {
        return Verdict::Act(Action::Compact { to: first_compaction_target(world, head) });
    };
    let since_compaction = world.now.since(compacted.at);
    if since_compaction < COMPACTION_DELAY {
        return Verdict::Wait(Reason::SpaceIsFreed);
    }

    if let Some((next, _)) = near_quota.iter().find(|(member, space)| is_due(world, member.id, *space)) {
        // No leadership transfer: writes fail anyway, and a new leader would start over.
        let transfer_leadership = false;
        return match maintenance::defragment(world, members, next, transfer_leadership) {
            Ok(action) => Verdict::Act(action),
            Err(reason) => Verdict::Wait(reason),
        };
    }
    if !recovered.is_empty() {
        return Verdict::Act(Action::LiftAlarm { members: recovered });
    }

    // Still near the quota, so compact the recent revisions that the first compaction kept.
    let remaining_revisions = head.0 - compacted.value.0;
    let is_retry_due = remaining_revisions > 0 && since_compaction >= RETRY_INTERVAL;
    if remaining_revisions >= KEPT_REVISIONS || is_retry_due {
        return Verdict::Act(Action::Compact { to: head });
    }

    Verdict::Wait(Reason::QuotaUsedUp { member: largest.id, space: *space })
}

/// Returns the members whose database is near its quota, followers first. Fails unless all have reported their size.
fn members_near_quota<'a>(world: &'a World, members: &'a [Member]) -> Result<Vec<(&'a Member, DatabaseSize)>, Reason> {
    let mut near_quota = Vec::new();
    for member in maintenance::followers_first(world, members) {
        let Some(space) = maintenance::database_size(world, member) else {
            let because = "has not reported its database size".to_owned();
            return Err(Reason::NotDefragmented { member: member.id, because });
        };
        if space.is_near_quota() {
            near_quota.push((member, space));
        }
    }
    Ok(near_quota)
}

/// Returns the revision of the first compaction, which keeps recent revisions and those that are not backed up yet.
fn first_compaction_target(world: &World, head: Revision) -> Revision {
    let target = if head.0 > 2 * KEPT_REVISIONS { Revision(head.0 - KEPT_REVISIONS) } else { head };
    match world.upkeep.recorded {
        Some(backed_up) => target.min(backed_up),
        None => target,
    }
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
