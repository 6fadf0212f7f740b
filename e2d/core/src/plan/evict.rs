//! Removes a permanently lost member (S4, S5, S6, S12).
//!
//! Members are removed one at a time and only with proof (see [`safety::prove_dead`]). `learner` adds the replacement.
//! A voter with a full disk is removed only if a spare can take its place.

use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{Member, World};
use crate::protocol::query::roster;

/// Removes one member that is proved dead, or reports the missing evidence. Only the leader's node removes members.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    if !world.leads() {
        // If etcd's leader runs but its e2d is down, no node can remove members. Followers report that.
        return match safety::unsupervised_leader(world) {
            Some((leader, node)) => Verdict::Wait(Reason::LeaderUnattended { leader, node }),
            None => Verdict::Idle,
        };
    }

    let Some(members) = world.members() else { return Verdict::Idle };
    let Some(membership) = world.state.place else { return Verdict::Idle };
    let is_suspect = |member: &&Member| member.id != membership.member && safety::may_be_dead(world, member);

    // The first removable member wins. If there is none, report why the last suspected voter cannot be removed.
    let mut waiting = Verdict::Idle;
    for member in members.iter().filter(is_suspect) {
        // The `learner` decision removes learners that never start, after a timeout.
        if member.learner && !member.has_started() {
            continue;
        }

        // A full disk is a reason for removal only if a spare node can take the member's place.
        if let Some(evidence) = safety::prove_disk_full(world, members, member)
            && !roster::spares(world, members).is_empty()
        {
            return Verdict::Act(Action::Remove(evidence));
        }

        match safety::prove_dead(world, members, member) {
            Ok(evidence) => return Verdict::Act(Action::Remove(evidence)),
            // The `learner` decision also removes stalled learners.
            Err(_) if member.learner => {}
            Err(reason) => waiting = Verdict::Wait(reason),
        }
    }
    waiting
}
