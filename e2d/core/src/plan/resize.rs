//! Executes a resize or drain (S4, S5). `learner` adds the members; this decision removes them and completes the
//! request.
//!
//! A healthy member is removed only because the lineage object asks for it, never because of a node's size flag.

use crate::base::id::Nonce;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{Member, World};
use crate::protocol::query::{health, nonces, roster, store};
use crate::state::layout::Layout;
use crate::state::lineage::LineageState;
use crate::state::local_state::Phase;

/// Keeps a drained node from joining the cluster or taking part in a restore.
#[must_use]
pub fn stay_drained(world: &World) -> Verdict {
    let is_drained = world.identity.as_ref().is_some_and(|own| roster::is_drained(world, own.node, &own.former));
    if is_drained && world.state.phase == Phase::Empty { Verdict::Wait(Reason::Drained) } else { Verdict::Idle }
}

/// Removes a learner that is no longer wanted, before it is promoted.
#[must_use]
pub fn cancel_join(world: &World) -> Verdict {
    let Some((_, members)) = requested(world) else { return Verdict::Idle };
    let Some(learner) = members.iter().find(|member| member.learner) else { return Verdict::Idle };
    let is_unwanted = roster::occupied(world, members) > world.size() || roster::is_draining(world, learner);
    if is_unwanted && roster::is_list_stored(world, members) { remove(world, members, learner) } else { Verdict::Idle }
}

/// Removes one surplus or drained voter, or marks the resize or drain as finished once none is left.
///
/// Runs only on the leader of a cluster whose size an operator has set. A leader that must leave transfers leadership
/// instead of removing itself.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some((layout, members)) = requested(world) else { return Verdict::Idle };
    let pending = layout.pending.as_ref();

    // Replacements join first: while voters are missing, the `learner` decision adds them and nothing is removed.
    let undrained_members = roster::occupied(world, members);
    let min_voters = pending.map_or(world.size(), |pending| pending.voters);
    if undrained_members < min_voters {
        if pending.is_some() && roster::spares(world, members).is_empty() {
            let next = "start an empty node, or revert with `e2d resize` or `e2d drain --undo`";
            return Verdict::Wait(Reason::Resizing(format!("no spare node is reachable; {next}")));
        }
        return Verdict::Idle;
    }

    let requested_to_leave = pending.map_or_default(|pending| pending.leaving.as_slice());
    let leaving = roster::leaving(world, members, undrained_members.min(world.size()), requested_to_leave);
    if leaving.is_empty() && pending.is_none() {
        return Verdict::Idle;
    }

    // Only a healthy cluster is changed (S5).
    if let Some(problem) = roster::degradation(world, members) {
        return Verdict::Wait(Reason::Resizing(problem));
    }
    let Some((stored, version)) = world.stored_lineage() else { return Verdict::Wait(store::wait_reason(world)) };
    // Startup checks need a majority of the stored list, so that list may lag by one removal at most.
    if !roster::is_list_stored(world, members) {
        return Verdict::Wait(Reason::ListTooOld);
    }

    if let Some(next) = leaving.first() {
        return remove_or_transfer(world, members, next, &leaving);
    }

    // No member is left to remove, so the request is complete.
    let (nonce, _) = nonces(world);
    let mut finished = stored.next(Nonce(nonce));
    finished.layout.pending = None;
    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(finished) })
}

/// Returns the layout and the members, if this node leads a cluster whose size an operator has set.
fn requested(world: &World) -> Option<(&Layout, &[Member])> {
    let layout = world.layout()?;
    let leads_live_epoch = world.lineage()?.state == LineageState::Live && world.leads();
    if !leads_live_epoch || layout.size.is_none() {
        return None;
    }
    Some((layout, world.members()?))
}

fn remove_or_transfer(world: &World, members: &[Member], next: &Member, leaving: &[Member]) -> Verdict {
    if let Some(reason) = roster::settling(world, members) {
        return Verdict::Wait(reason);
    }
    if !roster::all_heard_after(world, members, world.lineage_since) {
        return Verdict::Wait(Reason::Resizing(format!("checking all members before member {} is removed", next.id)));
    }

    if !roster::is_own(world, next) {
        return remove(world, members, next);
    }

    let staying: Vec<Member> = members.iter().filter(|member| !leaving.contains(member)).cloned().collect();
    match health::transfer_target(world, &staying) {
        Some(to) => Verdict::Act(Action::TransferLeadership { to }),
        None => Verdict::Wait(Reason::Resizing("no remaining voter can take over leadership".to_owned())),
    }
}

fn remove(world: &World, members: &[Member], member: &Member) -> Verdict {
    let because = if roster::is_draining(world, member) {
        "an operator drained its node".to_owned()
    } else {
        format!("the requested size is {}, and the cluster has {} members", world.size(), members.len())
    };

    match safety::prove_surplus(world, members, member, because) {
        Ok(evidence) => Verdict::Act(Action::Remove(evidence)),
        Err(reason) => Verdict::Wait(reason),
    }
}
