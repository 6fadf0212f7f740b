//! Requests recovery from permanent quorum loss under `--quorum-loss-policy=auto` (S3).
//!
//! A timeout never triggers it. [`super::ending`] proves again that the epoch is over before it executes the request.

use crate::action::Action;
use crate::ending::{Ending, Next};
use crate::id::{NodeId, Nonce};
use crate::kind::Kind;
use crate::lineage::{Lineage, LineageState, Recorded};
use crate::memory::Phase;
use crate::observe::World;
use crate::query::membership::Fellows;
use crate::query::{challenge, loss, membership, node_state, nonces, store};
use crate::reason::Reason;
use crate::step::stagger;
use crate::time::Moment;
use crate::verdict::Verdict;
use crate::word::{DataFault, Word};
use crate::{quorum, safety};
use std::collections::BTreeMap;
use std::time::Duration;

/// How long the proofs of loss must remain valid before recovery starts, in case a disk is being moved.
const CONFIRM_FOR: Duration = Duration::from_secs(10);

/// Considers automatic recovery.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let waits = world.policy.recovers && world.policy.has_store && !world.serves();
    let (Some(place), Some(lineage)) = (world.state.place, world.lineage()) else { return Verdict::Idle };
    let is_ours = (place.lineage, place.claim) == (lineage.lineage, lineage.claim.nonce);
    if !waits || !is_ours || world.state.phase != Phase::Member || lineage.state != LineageState::Live {
        return Verdict::Idle;
    }
    let damaged = damaged_since(world, lineage);
    let damage = |member: &Recorded| damaged.get(&member.node?).copied();
    let (left, lost): (Vec<&Recorded>, Vec<&Recorded>) =
        lineage.members.iter().partition(|member| loss::survives(world, lineage, member) && damage(member).is_none());
    let voters = |members: &[&Recorded]| members.iter().filter(|member| !member.learner).count();
    if quorum::reached(voters(&left), voters(&left) + voters(&lost)) {
        return Verdict::Idle;
    }
    // The stored member list may be older than the local one.
    let Fellows { nodes, voters, .. } = membership::fellows(world, &place);
    let holds = |node: &NodeId| {
        let reported = world.words().find(|(other, _)| other == node);
        Some(*node) == world.node() || reported.is_some_and(|(_, word)| word.holds(lineage.lineage, lineage.epoch))
    };
    if quorum::reached(nodes.iter().filter(|node| holds(node) && !damaged.contains_key(*node)).count(), voters) {
        return Verdict::Idle;
    }
    let since = |member: &&Recorded| safety::gone_since(world, member).or_else(|| damage(member));
    let Some(proofs) = lost.iter().map(since).collect::<Option<Vec<_>>>() else { return Verdict::Idle };
    let survivors: Vec<NodeId> = left.iter().filter_map(|member| member.node).collect();
    let position = survivors.iter().filter(|node| Some(**node) < world.node()).count();
    let due = CONFIRM_FOR + stagger(position);
    let stood = world.now.since(proofs.into_iter().max().unwrap_or(world.now).max(world.lineage_since));
    if stood < due {
        return Verdict::Wait(Reason::MajorityLost { remaining: due.saturating_sub(stood) });
    }
    if let Err(reason) = challenge::confirm(world, lineage, &[]) {
        return Verdict::Wait(reason);
    }
    // The operator may be about to bring the members back.
    if let Some(hold) = &world.hold {
        return Verdict::Wait(Reason::Held(hold.reason.clone()));
    }
    let Some((stored, version)) = world.stored() else { return Verdict::Wait(store::wait_reason(world)) };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::StoreLags { stored: stored.seq, known: lineage.seq });
    }
    let (nonce, _) = nonces(world);
    let by = "--quorum-loss-policy=auto".to_owned();
    let ending = Ending { next: Next::GoOn, lost: vec![], by, automatic: true };
    let next = Lineage { state: LineageState::Pausing, ending: Some(ending), ..lineage.next(Nonce(nonce)) };
    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(next) })
}

/// Returns the members that report data which etcd cannot start on, and since when their state has been steady.
fn damaged_since(world: &World, lineage: &Lineage) -> BTreeMap<NodeId, Moment> {
    let is_damaged = |word: &Word| match word.data_fault {
        DataFault::None => false,
        DataFault::Suspected => lineage.members.len() == 1 && is_untested(world),
        DataFault::Corrupt => word.holds(lineage.lineage, lineage.epoch),
    };
    let own = world.node().filter(|_| is_damaged(&node_state::word(world))).map(|node| (node, world.listening_since));
    let peers = world.visible().filter(|(_, peer)| peer.word.as_ref().is_some_and(is_damaged));
    peers.map(|(node, peer)| (node, peer.steady_since)).chain(own).collect()
}

/// Returns whether no final snapshot has shown the current data to be sound. This keeps a bad flag from triggering one
/// recovery after another.
fn is_untested(world: &World) -> bool {
    // Keep restarting etcd if a hold blocks the final snapshot, or if it repeatedly failed without a result.
    if world.hold.is_some() || world.failures.get(&Kind::Conserve).is_some_and(|failure| failure.count >= 3) {
        return false;
    }
    let (Some(view), Some(place)) = (world.store_view(), world.state.place) else { return false };
    let verified = view.archives.iter().filter(|archive| archive.is_of(&place) && archive.verified);
    verified.max_by_key(|archive| (archive.reaches, archive.sealed)).is_some_and(|latest| !latest.sealed)
}
