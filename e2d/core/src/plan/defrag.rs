//! Defragments members one at a time (S4, S5).
//!
//! Defragmentation blocks the member and cannot be cancelled. It therefore runs only for a large gain and while all
//! voters serve, followers first; the leader transfers leadership before its turn. After a slow one, the others wait
//! for an idle period or an operator request.

pub use crate::protocol::step::maintenance::database_size;

use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{Member, World};
use crate::protocol::step::maintenance;
use std::time::Duration;

#[doc(hidden)]
pub use crate::compat::plan::defrag::*;

/// The threshold for a slow defragmentation, roughly etcd's request timeout.
const SLOW_THRESHOLD: Duration = Duration::from_secs(5);
/// How long the cluster must have had no writes before the next defragmentation, after a slow one.
const QUIET_PERIOD: Duration = Duration::from_mins(1);
/// The minimum interval between automatic defragmentations of a member.
const MIN_INTERVAL: Duration = Duration::from_hours(1);
/// Multiplies the space that a defragmentation must reclaim in a single-member cluster.
const SINGLE_MEMBER_FACTOR: u64 = 10;

/// Defragments the next member that is due, followers first. Runs only on the leader.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    if !world.leads() {
        return Verdict::Idle;
    }
    let Some(members) = world.members() else { return Verdict::Idle };

    // A member with a full disk waits for an operator, so it goes last.
    let due = maintenance::followers_first(world, members).filter(|member| is_due(world, members, member));
    let Some(next) = due.min_by_key(|member| maintenance::lacks_disk_space(world, member)) else {
        return Verdict::Idle;
    };

    let slow = world.upkeep.defragmented.iter().find(|(_, last)| last.value.took > SLOW_THRESHOLD);
    let is_quiet = world.etcd.written_at.is_some_and(|at| world.now.since(at) >= QUIET_PERIOD);
    if !is_quiet && let Some((member, last)) = slow {
        return Verdict::Wait(Reason::DefragWasSlow { member: *member, took: last.value.took });
    }

    match maintenance::defragment(world, members, next, true) {
        Ok(action) => Verdict::Act(action),
        Err(reason) => Verdict::Wait(reason),
    }
}

/// Returns whether a member should be defragmented: over half of its database file is free and the gain is large, or
/// fragmentation has brought the file near the quota.
fn is_due(world: &World, members: &[Member], member: &Member) -> bool {
    let min_gain = world.policy.defrag_gain_bytes;
    let is_disabled = min_gain == 0;
    let last = world.upkeep.defragmented.get(&member.id);
    let ran_recently = last.is_some_and(|last| world.now.since(last.at) < MIN_INTERVAL);
    if is_disabled || ran_recently {
        return false;
    }

    let Some(space) = maintenance::database_size(world, member) else { return false };
    let gain = space.reclaimable_bytes();
    let min_gain = if members.len() == 1 { min_gain.saturating_mul(SINGLE_MEMBER_FACTOR) } else { min_gain };

    let is_large_gain = gain >= min_gain && gain > space.used_bytes;
    is_large_gain || (space.is_near_quota() && gain >= space.quota_bytes / 10)
}
