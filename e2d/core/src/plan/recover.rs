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
use crate::state::local_state::{Membership, Phase};
use crate::state::node_state::{DataFault, NodeState};
use std::collections::BTreeMap;
use std::time::Duration;

/// How long the proofs of loss must remain valid before recovery starts, in case a disk is being moved.
const CONFIRM_DELAY: Duration = Duration::from_secs(10);

/// Requests a recovery once a majority of the voters is proved lost or has damaged data, and the survivors cannot form
/// a quorum.
///
/// Runs on the remaining members under `--quorum-loss-policy=auto`. The request is a write of the lineage object, which
/// the `pause` decision then executes.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let recovers_automatically = world.policy.recovers && world.policy.has_store;
    if !recovers_automatically || world.serves() {
        return Verdict::Idle;
    }

    let Some(membership) = world.state.place else { return Verdict::Idle };
    let Some(lineage) = world.lineage() else { return Verdict::Idle };
    let is_own_epoch = membership.lineage == lineage.lineage && membership.claim == lineage.claim.nonce;
    let is_live_member = is_own_epoch && world.state.phase == Phase::Member && lineage.state == LineageState::Live;
    if !is_live_member {
        return Verdict::Idle;
    }

    let Some(quorum_loss) = prove_quorum_loss(world, lineage, &membership) else { return Verdict::Idle };

    // The proof must last for a while, in case a disk is being moved. The survivors then act in turn, by node ID.
    let position = quorum_loss.survivors.iter().filter(|node| Some(**node) < world.node()).count();
    let delay = CONFIRM_DELAY + stagger(position);
    let elapsed = world.now.since(quorum_loss.since.max(world.lineage_since));
    if elapsed < delay {
        return Verdict::Wait(Reason::MajorityLost { remaining: delay.saturating_sub(elapsed) });
    }

    // Members that only seem replaced may run in another network, and get time to answer through the backup store.
    if let Err(reason) = challenge::confirm(world, lineage, &[]) {
        return Verdict::Wait(reason);
    }
    // The operator may be about to bring the members back.
    if let Some(hold) = &world.hold {
        return Verdict::Wait(Reason::Held(hold.reason.clone()));
    }

    request_recovery(world, lineage)
}

struct QuorumLoss {
    /// When the last of the lost members was proved gone or damaged.
    since: Moment,
    survivors: Vec<NodeId>,
}

/// Proves that the survivors cannot form a quorum, and that every other stored member is gone or has damaged data.
///
/// A survivor is a reachable member with intact data. Returns the survivors and the time of the latest proof, or `None`
/// if quorum is still possible or any member is merely unreachable.
fn prove_quorum_loss(world: &World, lineage: &Lineage, membership: &Membership) -> Option<QuorumLoss> {
    let damaged = damaged_since(world, lineage);
    let damaged_at = |member: &StoredMember| damaged.get(&member.node?).copied();
    let is_intact = |member: &&StoredMember| loss::survives(world, lineage, member) && damaged_at(member).is_none();
    let (surviving, lost): (Vec<&StoredMember>, Vec<&StoredMember>) = lineage.members.iter().partition(is_intact);

    let stored_voters = lineage.members.iter().filter(|member| !member.learner).count();
    let surviving_voters = surviving.iter().filter(|member| !member.learner).count();
    if quorum::reached(surviving_voters, stored_voters) {
        return None;
    }

    // The stored member list may be older than the local one, so the last known voters are checked for quorum too.
    let KnownVoters { nodes, voters, .. } = membership::known_voters(world, membership);
    let intact = nodes.iter().filter(|node| has_epoch_data(world, lineage, **node) && !damaged.contains_key(*node));
    if quorum::reached(intact.count(), voters) {
        return None;
    }

    // A single member without a proof prevents the recovery.
    let mut latest_proof = None;
    for member in lost {
        let proved_at = safety::gone_since(world, member).or_else(|| damaged_at(member))?;
        latest_proof = latest_proof.max(Some(proved_at));
    }

    let survivors = surviving.iter().filter_map(|member| member.node).collect();
    Some(QuorumLoss { since: latest_proof.unwrap_or(world.now), survivors })
}

/// Returns whether `node` is the local member, or a peer that reports data of the epoch.
fn has_epoch_data(world: &World, lineage: &Lineage, node: NodeId) -> bool {
    Some(node) == world.node()
        || world.peer_states().any(|(id, state)| id == node && state.has_epoch_data(lineage.lineage, lineage.epoch))
}

fn request_recovery(world: &World, lineage: &Lineage) -> Verdict {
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

    let peers = world.live_peers().filter(|(_, peer)| peer.word.as_ref().is_some_and(is_damaged));
    let mut damaged: BTreeMap<_, _> = peers.map(|(node, peer)| (node, peer.steady_since)).collect();
    if let Some(me) = world.node()
        && is_damaged(&node_state::own_state(world))
    {
        damaged.insert(me, world.listening_since);
    }
    damaged
}

/// Returns whether no final snapshot has shown that etcd starts on the current data. This keeps a bad etcd flag from
/// triggering one recovery after another.
fn is_untested(world: &World) -> bool {
    // Keep restarting etcd if a hold blocks the final snapshot, or if taking that snapshot has failed repeatedly.
    if world.hold.is_some() || world.failures.get(&Kind::Conserve).is_some_and(|failure| failure.count >= 3) {
        return false;
    }

    let Some(view) = world.store_view() else { return false };
    let Some(membership) = world.state.place else { return false };
    let verified = view.archives.iter().filter(|snapshot| snapshot.is_from_epoch(&membership) && snapshot.verified);
    verified.max_by_key(|snapshot| (snapshot.reaches, snapshot.sealed)).is_some_and(|latest| !latest.sealed)
}
