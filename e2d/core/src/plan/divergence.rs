//! Removes a member whose keyspace hash differs from the majority's, so that it resyncs (S3, S6).
//!
//! [`crate::protocol::divergence`] compares the hashes on the leader's node. A diverged leader stops etcd, so that a healthy
//! member takes over and removes it. If no majority agrees, backups are suspended until an operator acts. The CORRUPT
//! alarm is disarmed once all hashes match.

use crate::decision::action::{Action, StopReason};
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{HashAgreement, World};
use crate::protocol::lifecycle;

/// Returns the result of the keyspace hash comparison, which only the leader's node has.
fn leader_agreement(world: &World) -> Option<&HashAgreement> {
    world.leads().then_some(&world.etcd.accord)
}

/// Stops the local etcd if it is the leader, its keyspace hash differs from the majority's, and the other voters keep
/// quorum.
#[must_use]
pub fn stop_diverged_leader(world: &World) -> Verdict {
    let Some(agreement) = leader_agreement(world) else { return Verdict::Idle };
    let Some(membership) = world.state.place else { return Verdict::Idle };
    let Some(members) = world.members() else { return Verdict::Idle };

    let me = membership.member;
    let has_diverged = agreement.strays.contains(&me);
    if !has_diverged {
        return Verdict::Idle;
    }

    let others_keep_quorum = safety::may_change(world, members, me, |member| member.id != me).is_ok();
    if others_keep_quorum && !lifecycle::is_any_voter_terminating(world) {
        return Verdict::Act(Action::Stop { why: StopReason::Differs });
    }

    // Waiting blocks membership changes, which would copy the diverged data to a learner.
    Verdict::Wait(Reason::MembersDiffer)
}

/// Removes a diverged follower, or disarms the CORRUPT alarm once all hashes match. A removal that would be unsafe does
/// not block later decisions.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(agreement) = leader_agreement(world) else { return Verdict::Idle };
    let Some(members) = world.members() else { return Verdict::Idle };

    if !lifecycle::is_any_voter_terminating(world) {
        for diverged in members.iter().filter(|member| agreement.strays.contains(&member.id)) {
            if let Ok(evidence) = safety::prove_diverged(world, members, diverged) {
                return Verdict::Act(Action::Remove(evidence));
            }
        }
    }

    if agreement.alarm && agreement.is_whole { Verdict::Act(Action::Disarm) } else { Verdict::Idle }
}
