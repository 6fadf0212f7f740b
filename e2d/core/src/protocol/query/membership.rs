//! This node's membership in its cluster: the last known voters, its own address and invitations to join.

use crate::base::id::{LineageId, NodeId};
use crate::base::quorum;
use crate::decision::safety::{self, address};
use crate::observe::{DataDir, World, parse_node_suffix};
use crate::state::lineage::{LineageState, StoredMember};
use crate::state::local_state::{Membership, Phase};
use crate::state::node_state::Invitation;
use std::collections::BTreeSet;

/// The voters that a startup check queries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownVoters {
    /// The nodes of the voters that e2d manages.
    pub nodes: Vec<NodeId>,
    /// The number of voters, including those that e2d does not manage.
    pub voters: usize,
    /// The number of answers required, including this node's.
    pub needed: usize,
}

/// Returns which nodes this member must ask before it starts etcd, and how many answers it needs, including its own.
///
/// These are the last known voters: the initial members while the epoch forms, then the newer of etcd's list as saved
/// on disk and the list in the lineage object.
///
/// A joining member counts as an extra voter, so that its own answer is never enough. It queries the members in its
/// invitation, because the stored list lags during a store outage.
#[must_use]
pub fn known_voters(world: &World, membership: &Membership) -> KnownVoters {
    let lineage = world.lineage().filter(|lineage| lineage.claim.nonce == membership.claim);
    if let Some(forming) = lineage.filter(|lineage| lineage.state == LineageState::Forming) {
        let nodes: Vec<NodeId> = forming.claim.founders.iter().map(|initial_member| initial_member.node).collect();
        return KnownVoters { voters: nodes.len(), needed: quorum::majority(nodes.len()), nodes };
    }

    let is_joining = world.state.phase == Phase::Joining;
    if is_joining && let Some(invitation) = received_invitation(world) {
        return invited_voters(world, invitation);
    }

    // `listed` is the version that the lineage object had when etcd's list was saved.
    let saved = world.recall.members.as_slice();
    let members = match lineage {
        Some(lineage) if saved.is_empty() || lineage.version() > world.recall.listed => lineage.members.as_slice(),
        _ => saved,
    };

    if members.is_empty() {
        // A newly adopted cluster has at least this member. Otherwise assume the configured size.
        let voters = if lacks_lineage(membership) { 1 } else { world.size() };
        return KnownVoters { nodes: vec![], voters, needed: quorum::majority(voters) };
    }

    // Either list may precede a promotion that the local raft log has committed.
    let is_promoted = |member: &StoredMember| matches!(&world.data, Some(DataDir::Member(data)) if data.electors.contains(&member.member));
    let listed_voters: Vec<&StoredMember> =
        members.iter().filter(|member| !member.learner || is_promoted(member)).collect();
    let voters = listed_voters.len().max(1) + usize::from(is_joining);

    // Members without e2d cannot answer, and must not block an adoption.
    let mut nodes: Vec<NodeId> = listed_voters.iter().filter_map(|member| member.node).collect();
    let managed_peers = nodes.iter().filter(|node| Some(**node) != world.node()).count();
    let needed = quorum::majority(voters).min(1 + managed_peers);

    // A member may have come under e2d's management after the list was saved. Its answer counts, but is not required.
    for member in listed_voters.iter().filter(|member| member.node.is_none()) {
        let is_member = |theirs: Membership| theirs.cluster == membership.cluster && theirs.member == member.member;
        let reported = world
            .peer_states()
            .find(|(node, peer_state)| peer_state.place.is_some_and(is_member) && !nodes.contains(node));
        if let Some((node, _)) = reported {
            nodes.push(node);
        }
    }

    KnownVoters { nodes, voters, needed }
}

/// Returns the voters for a joining member: the others in its invitation, and itself.
fn invited_voters(world: &World, invitation: &Invitation) -> KnownVoters {
    // A member is listed once for each of its peer URLs.
    let others = invitation.members.iter().filter(|(_, url)| *url != world.me.peer_url);
    let names: BTreeSet<&str> = others.map(|(name, _)| name.as_str()).collect();

    let nodes: Vec<NodeId> = names.iter().filter_map(|name| parse_node_suffix(name)).collect();
    let voters = names.len() + 1;
    let needed = quorum::majority(voters).min(1 + nodes.len());
    KnownVoters { nodes, voters, needed }
}

/// Returns whether this member belongs to an adopted cluster that has no lineage yet.
#[must_use]
pub fn lacks_lineage(membership: &Membership) -> bool {
    membership.lineage == LineageId(0)
}

/// Returns this member's expected peer URL: the one it last ran at, or else the one in etcd's member list, the stored
/// member list or the claim.
pub(crate) fn expected_peer_url(world: &World) -> Option<&str> {
    if let Some(home) = &world.state.home {
        return Some(home);
    }
    let me = world.node()?;
    let listed = world.recall.members.iter().find(|member| member.node == Some(me));
    let lineage = world.lineage();
    let recorded = listed.or_else(|| lineage?.stored_member(me)).map(|member| member.peer_url.as_str());
    recorded.or_else(|| Some(lineage?.initial_member(me)?.peer_url.as_str()))
}

/// Returns the expected peer URL if it points to another machine and there are other voters. The disk may then be a
/// copy; even if it was moved, its peers still dial the old address.
pub(crate) fn moved_from<'a>(world: &'a World, membership: &Membership) -> Option<&'a str> {
    let home = expected_peer_url(world)?;
    let has_moved = safety::host(home) != safety::host(&world.me.peer_url);
    let is_name = address::dns_name(home).is_some();

    // A name follows its member, so another name means a copy, even of a single member.
    if is_name && world.advertises_name() {
        return has_moved.then_some(home);
    }

    let alone = known_voters(world, membership).voters <= 1;
    // Otherwise, a DNS name in an adopted member list does not identify a machine.
    let is_adopted_name = world.state.home.is_none() && (is_name || safety::host(home).is_none());
    (has_moved && !alone && !is_adopted_name).then_some(home)
}

/// Returns this node's invitation from the leader of the latest epoch.
#[must_use]
pub(crate) fn received_invitation(world: &World) -> Option<&Invitation> {
    let me = world.node()?;
    let offers = world.peer_states().filter_map(|(_, peer_state)| peer_state.invitation.as_ref());
    // An invitation is not valid for a copy of this disk on another machine.
    let here = |invitation: &&Invitation| invitation.members.iter().any(|(_, url)| *url == world.me.peer_url);
    offers.filter(|invitation| invitation.node == me).filter(here).max_by_key(|invitation| invitation.epoch)
}

/// Returns the invitation that this leader publishes for its unstarted learner.
#[must_use]
pub fn invitation(world: &World) -> Option<Invitation> {
    let (true, Some(members), Some(membership)) = (world.leads(), world.members(), world.state.place) else {
        return None;
    };
    let learner = members.iter().find(|member| member.learner && !member.has_started())?;
    let recorded = world.lineage()?.members.iter().find(|r| r.member == learner.id).and_then(|r| r.node);
    let node = world.sponsored.get(&learner.id).map(|(node, _)| *node).or(recorded)?;
    let name = world.peers.get(&node)?.word.as_ref()?.name.clone();
    let listed = members.iter().flat_map(|member| {
        let name = if member.id == learner.id { &name } else { &member.name };
        std::iter::once(&member.peer_url).chain(&member.more_urls).map(|url| (name.clone(), url.clone()))
    });
    Some(Invitation {
        node,
        epoch: membership.epoch,
        claim: membership.claim,
        cluster: membership.cluster,
        member: learner.id,
        members: listed.collect(),
    })
}
