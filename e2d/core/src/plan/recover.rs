//! Requests recovery from permanent quorum loss under `--quorum-loss-policy=auto` (S3).
//!
//! A timeout never triggers it. [`super::ending`] proves again that the epoch is over before it carries the request
//! out.

use crate::action::Action;
use crate::ending::{Ending, Next};
use crate::id::{NodeId, Nonce};
use crate::lineage::{Lineage, LineageState, Recorded};
use crate::memory::Phase;
use crate::observe::World;
use crate::query::membership::Fellows;
use crate::query::{loss, membership, nonces, store};
use crate::reason::Reason;
use crate::step::stagger;
use crate::verdict::Verdict;
use crate::{quorum, safety};
use std::time::Duration;

/// How long the proofs must hold, in case a disk is being moved.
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
    let (left, lost): (Vec<&Recorded>, Vec<&Recorded>) =
        lineage.members.iter().partition(|member| loss::survives(world, lineage, member));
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
    if quorum::reached(nodes.iter().filter(|node| holds(node)).count(), voters) {
        return Verdict::Idle;
    }
    let since = |member: &&Recorded| safety::gone_since(world, member);
    let Some(proofs) = lost.iter().map(since).collect::<Option<Vec<_>>>() else { return Verdict::Idle };
    let survivors: Vec<NodeId> = left.iter().filter_map(|member| member.node).collect();
    let position = survivors.iter().filter(|node| Some(**node) < world.node()).count();
    let due = CONFIRM_FOR + stagger(position);
    let stood = world.now.since(proofs.into_iter().max().unwrap_or(world.now).max(world.lineage_since));
    if stood < due {
        return Verdict::Wait(Reason::MajorityLost { remaining: due.saturating_sub(stood) });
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
