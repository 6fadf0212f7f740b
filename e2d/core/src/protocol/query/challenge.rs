//! Evaluates the challenge of members whose only proof of loss is a new machine at their address (S1). See
//! [`crate::protocol::liveness`].

use crate::base::id::{MemberId, NodeId, Revision};
use crate::base::time::Moment;
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::observe::{LivenessSeen, StoreView, World};
use crate::state::lineage::{Lineage, LineageState, StoredMember};
use crate::state::node_state::EtcdState;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a challenge must stay unanswered. With the polls before and after it, a restore waits at most 20 s.
pub const TIMEOUT: Duration = Duration::from_secs(18);
/// How long a recorded graceful shutdown is not trusted while EC2's first reply, which could contradict it, is pending.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the unreachable members whose only proof of loss is a new machine at their address. There are none while the
/// epoch has quorum.
pub(crate) fn suspects<'a>(world: &World, lineage: &'a Lineage) -> Vec<&'a StoredMember> {
    if !world.policy.has_store || has_quorum(world) {
        return vec![];
    }
    let is_suspect =
        |member: &&StoredMember| !is_reachable(world, member) && safety::is_gone_by_address_only(world, member);
    lineage.members.iter().filter(is_suspect).collect()
}

/// Returns the members that this node has challenged, but that run etcd in its own network, as force-deleted Pods do.
/// Their answers do not show that this node is in a copy of the network.
///
/// Without names, a member that is reachable beside its successor is a moved disk, which may be a copy itself.
pub(crate) fn reached_suspects(world: &World, lineage: &Lineage) -> BTreeSet<NodeId> {
    let Some(me) = world.node().filter(|_| world.advertises_name()) else { return BTreeSet::new() };
    let own_challenge = world.epoch_end.liveness.as_ref().and_then(|seen| seen.record.challenge_by(me));

    // A poll that failed may have written its challenge all the same.
    let has_poll_failed = world.epoch_end.liveness_error.is_some();

    world
        .peer_states()
        .filter(|(_, state)| state.is_committed_to(lineage.claim.nonce) && state.etcd != EtcdState::Stopped)
        .map(|(node, _)| node)
        .filter(|node| has_poll_failed || own_challenge.is_some_and(|challenge| challenge.suspects.contains(node)))
        .collect()
}

/// Checks that no *suspect* is still running in another network. A suspect is an unreachable member whose only proof of
/// loss is a new machine at its address, and that the operator has not declared `lost`. This node *challenges* suspects
/// to answer in the liveness record, an object in the backup store.
///
/// `Ok` means that the epoch may be ended, with a line of evidence if a shutdown record or a timeout decided it. `Err`
/// means that the old cluster is alive, the record cannot be read, or the result is still pending.
pub(crate) fn confirm(world: &World, lineage: &Lineage, lost: &[MemberId]) -> Result<Option<String>, Reason> {
    // A suspect has already answered, or the old cluster keeps writing deltas.
    if let Some(reason) = refutation(world, lineage, lost) {
        return Err(reason);
    }

    let mut suspects = suspects(world, lineage);
    suspects.retain(|member| !lost.contains(&member.member));
    if suspects.is_empty() {
        return Ok(None);
    }

    for member in &suspects {
        if let Some(instance) = &member.instance
            && world.cloud.running.contains(instance)
        {
            let evidence = format!("EC2 reports instance {instance} of {} as running", describe(member));
            return Err(alive(lineage, evidence));
        }
    }
    let ec2_wait = remaining_ec2_wait(world, &suspects);

    // The remaining steps need a recent poll of the liveness record.
    if let Some(error) = &world.epoch_end.liveness_error {
        return Err(Reason::from(error));
    }
    let pending = |remaining| Err(Reason::ChallengePending { epoch: lineage.epoch, remaining });
    let is_fresh = |seen: &&LivenessSeen| world.now.since(seen.at) <= world.policy.observation_ttl;
    let Some(seen) = last_poll(world, lineage).filter(is_fresh) else { return pending(TIMEOUT) };

    // A member that ran under the same kernel boot as its successor was on that machine, so it cannot be elsewhere.
    let is_same_machine = |member: &StoredMember| {
        member.node.is_some_and(|node| seen.record.ran_under(node, safety::successor_kernel(world, member)))
    };
    suspects.retain(|member| !is_same_machine(member));
    if suspects.is_empty() {
        return Ok(None);
    }

    // A member that recorded a graceful shutdown needs no challenge, but EC2 gets time to contradict the record.
    let backed_up = world.store.as_ref().and_then(|poll| backed_up(&poll.value, lineage)).unwrap_or_default();
    let has_shut_down =
        |member: &StoredMember| member.node.is_some_and(|node| seen.record.has_shut_down(node, backed_up));
    suspects.retain(|member| !has_shut_down(member));
    if suspects.is_empty() {
        if !ec2_wait.is_zero() {
            return pending(ec2_wait);
        }
        return Ok(Some("the replaced members recorded a graceful shutdown".to_owned()));
    }

    // The others must be challenged. Only a poll that started after the timeout shows that no answer came in time.
    let Some(since) = challenged_since(world, seen, &suspects) else { return pending(TIMEOUT) };
    if seen.at.since(since) < TIMEOUT {
        return pending(TIMEOUT.saturating_sub(world.now.since(since)));
    }
    Ok(Some(format!("no replaced member answered a challenge in the backup store for {} s", TIMEOUT.as_secs())))
}

/// Returns how much longer to wait for EC2's first reply about the suspects' instances; zero if none is expected.
fn remaining_ec2_wait(world: &World, suspects: &[&StoredMember]) -> Duration {
    let can_query_ec2 = world.policy.discovers && world.cloud.error.is_none();
    let mut instances = suspects.iter().filter_map(|member| member.instance.as_ref());
    let awaits_reply = can_query_ec2 && instances.any(|instance| !world.cloud.unproved.contains_key(instance));

    if awaits_reply { LOOKUP_TIMEOUT.saturating_sub(world.now.since(world.lineage_since)) } else { Duration::ZERO }
}

/// Returns when the timeout of this node's challenge started; `None` unless the challenge names all `suspects`.
fn challenged_since(world: &World, seen: &LivenessSeen, suspects: &[&StoredMember]) -> Option<Moment> {
    let challenge = seen.record.challenge_by(world.node()?)?;
    let is_named = |member: &&StoredMember| member.node.is_some_and(|node| challenge.suspects.contains(&node));
    if !suspects.iter().all(is_named) {
        return None;
    }

    // Each new backup of the epoch restarts the timeout.
    let opened_at = seen.open_since?;
    Some(seen.written_at.map_or(opened_at, |written_at| written_at.max(opened_at)))
}

/// Returns the evidence that this node is in a copy of the cluster's network: an unreachable member has answered its
/// challenge or a peer's, or the epoch kept writing deltas. The evidence does not expire, or the copy would take over during the
/// cluster's next outage.
pub(crate) fn refutation(world: &World, lineage: &Lineage, lost: &[MemberId]) -> Option<Reason> {
    let challenged = world.epoch_end.liveness.as_ref()?;
    if has_quorum(world) {
        return None;
    }

    // A forming epoch still lists the members of the epoch that was challenged.
    let seen = if lineage.state == LineageState::Forming { challenged } else { last_poll(world, lineage)? };

    // A node that came later must not start an epoch that its peers would refuse to take part in.
    let live_nodes: Vec<NodeId> = world.live_peers().map(|(peer, _)| peer).chain(world.node()).collect();
    let records = || live_nodes.iter().filter_map(|node| seen.record.challenge_by(*node));

    let is_open = |member: &&StoredMember| {
        member.node.is_some_and(|node| records().any(|challenge| challenge.suspects.contains(&node)))
            && !lost.contains(&member.member)
            && !is_reachable(world, member)
            && !safety::is_gone_without_address(world, member)
    };
    let open: Vec<&StoredMember> = lineage.members.iter().filter(is_open).collect();

    let has_answered = |member: &&&StoredMember| {
        member.node.is_some_and(|node| records().any(|challenge| challenge.answered.contains(&node)))
    };
    match open.iter().find(has_answered) {
        Some(member) => Some(alive(lineage, format!("{} answered through the backup store", describe(member)))),
        None if seen.is_writing && !open.is_empty() => Some(alive(lineage, "it keeps writing deltas".to_owned())),
        None => None,
    }
}

/// Returns the last revision in the backups that the epoch wrote while it served.
pub(crate) fn backed_up(view: &StoreView, lineage: &Lineage) -> Option<Revision> {
    let current = view.archives.iter().filter(|snapshot| snapshot.epoch == lineage.epoch && !snapshot.sealed);
    current.filter(|snapshot| snapshot.lineage == lineage.lineage).map(|snapshot| snapshot.reaches).max()
}

/// Returns the members that the request in the lineage object declares lost.
pub(crate) fn declared_lost(lineage: &Lineage) -> &[MemberId] {
    lineage.ending.as_ref().map_or_default(|request| request.lost.as_slice())
}

fn last_poll<'a>(world: &'a World, lineage: &Lineage) -> Option<&'a LivenessSeen> {
    world.epoch_end.liveness.as_ref().filter(|seen| seen.cluster == lineage.cluster_id())
}

pub(crate) fn has_quorum(world: &World) -> bool {
    world.serves() || world.peer_states().any(|(_, peer_state)| peer_state.serves())
}

fn is_reachable(world: &World, member: &StoredMember) -> bool {
    member.node.is_some_and(|node| Some(node) == world.node() || world.peers.get(&node).is_some_and(|peer| peer.alive))
}

fn describe(member: &StoredMember) -> String {
    format!("member {} ({})", member.member, member.peer_url)
}

fn alive(lineage: &Lineage, evidence: String) -> Reason {
    Reason::ClusterAlive { epoch: lineage.epoch, evidence }
}
