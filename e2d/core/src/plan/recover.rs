//! Requests recovery from permanent quorum loss under `--quorum-loss-policy=auto` (S3).
//!
//! A timeout never triggers it. [`super::pause`] proves again that the epoch is over before it executes the request.

use crate::base::id::{NodeId, Nonce};
use crate::base::kind::Kind;
use crate::base::quorum;
use crate::base::time::Moment;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::protocol::query::membership::KnownVoters;
use crate::protocol::query::{challenge, loss, membership, node_state, nonces, store};
use crate::protocol::step::stagger;
use crate::state::epoch_end::{AfterPause, EpochEndRequest};
use crate::state::lineage::{Lineage, LineageState, StoredMember};
use crate::state::local_state::Phase;
use crate::state::node_state::{DataFault, NodeState};
use std::collections::BTreeMap;
use std::time::Duration;

/// How long the proofs of loss must remain valid before recovery starts, in case a disk is being moved.
const CONFIRM_DELAY: Duration = Duration::from_secs(10);

/// Requests a recovery once a majority of the voters is proved lost or has damaged data, and the survivors cannot form
/// a quorum.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let waits = world.policy.recovers && world.policy.has_store && !world.serves();
    let (Some(membership), Some(lineage)) = (world.state.place, world.lineage()) else { return Verdict::Idle };
    let is_ours = (membership.lineage, membership.claim) == (lineage.lineage, lineage.claim.nonce);
    if !waits || !is_ours || world.state.phase != Phase::Member || lineage.state != LineageState::Live {
        return Verdict::Idle;
    }
    let damaged = damaged_since(world, lineage);
    let damage = |member: &StoredMember| damaged.get(&member.node?).copied();
    let (surviving, lost): (Vec<&StoredMember>, Vec<&StoredMember>) =
        lineage.members.iter().partition(|member| loss::survives(world, lineage, member) && damage(member).is_none());
    let voters = |members: &[&StoredMember]| members.iter().filter(|member| !member.learner).count();
    if quorum::reached(voters(&surviving), voters(&surviving) + voters(&lost)) {
        return Verdict::Idle;
    }
    // The stored member list may be older than the local one, so the last known voters are checked for quorum too.
    let KnownVoters { nodes, voters, .. } = membership::known_voters(world, &membership);
    let holds = |node: &NodeId| {
        let reported = world.peer_states().find(|(other, _)| other == node);
        Some(*node) == world.node()
            || reported.is_some_and(|(_, peer_state)| peer_state.has_epoch_data(lineage.lineage, lineage.epoch))
    };
    if quorum::reached(nodes.iter().filter(|node| holds(node) && !damaged.contains_key(*node)).count(), voters) {
        return Verdict::Idle;
    }
    let since = |member: &&StoredMember| safety::gone_since(world, member).or_else(|| damage(member));
    let Some(proofs) = lost.iter().map(since).collect::<Option<Vec<_>>>() else { return Verdict::Idle };
    let survivors: Vec<NodeId> = surviving.iter().filter_map(|member| member.node).collect();
    let position = survivors.iter().filter(|node| Some(**node) < world.node()).count();
    let due = CONFIRM_DELAY + stagger(position);
    let elapsed = world.now.since(proofs.into_iter().max().unwrap_or(world.now).max(world.lineage_since));
    if elapsed < due {
        return Verdict::Wait(Reason::MajorityLost { remaining: due.saturating_sub(elapsed) });
    }
    if let Err(reason) = challenge::confirm(world, lineage, &[]) {
        return Verdict::Wait(reason);
    }
    // The operator may be about to bring the members back.
    if let Some(hold) = &world.hold {
        return Verdict::Wait(Reason::Held(hold.reason.clone()));
    }
    let Some((stored, version)) = world.stored_lineage() else { return Verdict::Wait(store::wait_reason(world)) };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::StoreLags { stored: stored.seq, known: lineage.seq });
    }
    let (nonce, _) = nonces(world);
    let by = "--quorum-loss-policy=auto".to_owned();
    let request = EpochEndRequest { next: AfterPause::GoOn, lost: vec![], by, automatic: true };
    let next = Lineage { state: LineageState::Pausing, ending: Some(request), ..lineage.next(Nonce(nonce)) };
    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(next) })
}

/// Returns the members that report data which etcd cannot start on, and since when their state has been steady.
fn damaged_since(world: &World, lineage: &Lineage) -> BTreeMap<NodeId, Moment> {
    let is_damaged = |peer_state: &NodeState| match peer_state.data_fault {
        DataFault::None => false,
        DataFault::Suspected => lineage.members.len() == 1 && is_untested(world),
        DataFault::Corrupt => peer_state.has_epoch_data(lineage.lineage, lineage.epoch),
    };
    let own =
        world.node().filter(|_| is_damaged(&node_state::own_state(world))).map(|node| (node, world.listening_since));
    let peers = world.live_peers().filter(|(_, peer)| peer.word.as_ref().is_some_and(is_damaged));
    peers.map(|(node, peer)| (node, peer.steady_since)).chain(own).collect()
}

/// Returns whether no final snapshot has shown that etcd starts on the current data. This keeps a bad etcd flag from
/// triggering one recovery after another.
fn is_untested(world: &World) -> bool {
    // Keep restarting etcd if a hold blocks the final snapshot, or if taking that snapshot has failed repeatedly.
    if world.hold.is_some() || world.failures.get(&Kind::Conserve).is_some_and(|failure| failure.count >= 3) {
        return false;
    }
    let (Some(view), Some(membership)) = (world.store_view(), world.state.place) else { return false };
    let verified = view.archives.iter().filter(|snapshot| snapshot.is_from_epoch(&membership) && snapshot.verified);
    verified.max_by_key(|snapshot| (snapshot.reaches, snapshot.sealed)).is_some_and(|latest| !latest.sealed)
}
