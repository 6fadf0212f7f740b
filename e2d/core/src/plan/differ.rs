//! Removes a member whose keyspace hash differs from the majority's, so that it resyncs (S3, S6).
//!
//! [`crate::divergence`] compares the hashes on the leader's node. A diverged leader stops etcd, so that a healthy
//! member takes over and removes it. If no majority agrees, backups are suspended until an operator acts. The CORRUPT
//! alarm is disarmed once all hashes match.

use crate::action::{Action, StopReason};
use crate::observe::{Accord, World};
use crate::reason::Reason;
use crate::safety;
use crate::verdict::Verdict;

/// Returns the comparison result, which only the leader has.
fn accord(world: &World) -> Option<&Accord> {
    world.leads().then_some(&world.etcd.accord)
}

/// Considers stopping the local leader because it has diverged.
#[must_use]
pub fn own(world: &World) -> Verdict {
    let (Some(accord), Some(place), Some(members)) = (accord(world), world.state.place, world.members()) else {
        return Verdict::Idle;
    };
    let goes_on = || safety::may_change(world, members, place.member, |member| member.id != place.member).is_ok();
    match accord.strays.contains(&place.member) {
        false => Verdict::Idle,
        true if goes_on() => Verdict::Act(Action::Stop { why: StopReason::Differs }),
        // Waiting blocks membership changes, which would copy the diverged data to a learner.
        true => Verdict::Wait(Reason::MembersDiffer),
    }
}

/// Considers removing a diverged follower. An unsafe removal does not block later decisions.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let (Some(accord), Some(members)) = (accord(world), world.members()) else { return Verdict::Idle };
    let mut strays = members.iter().filter(|member| accord.strays.contains(&member.id));
    match strays.find_map(|stray| safety::prove_stray(world, members, stray).ok()) {
        Some(evidence) => Verdict::Act(Action::Remove(evidence)),
        None if accord.alarm && accord.is_whole => Verdict::Act(Action::Disarm),
        None => Verdict::Idle,
    }
}
