//! Builds the member list that the lineage object stores.

use crate::base::id::Nonce;
use crate::observe::{Member, World};
use crate::protocol::query::nonces;
use crate::state::lineage::{ClaimKind, LaunchInfo, Lineage, LineageState, StoredMember};
use crate::state::local_state::Phase;
use crate::state::node_state::{EtcdState, NodeState, RunHistory};

/// Extends etcd's member list with each member's node and machine.
#[must_use]
pub fn build(world: &World, members: &[Member]) -> Vec<StoredMember> {
    let stored = world.stored_lineage().map(|(stored, _)| stored);
    let known = || world.lineage().into_iter().chain(stored).flat_map(|lineage| &lineage.members);

    let to_stored = |member: &Member| {
        let before = known().find(|recorded| recorded.member == member.id);
        let added_for = world.sponsored.get(&member.id).map(|(node, _)| *node);
        let node = member.node().or(added_for).or(before.and_then(|recorded| recorded.node));
        let own = node.is_some() && node == world.node();
        let reported = node.and_then(|node| world.peers.get(&node)).and_then(|peer| peer.word.as_ref());
        let machine = location(world, member, before, reported, own);

        StoredMember {
            node,
            member: member.id,
            started: has_run(world, member, before, reported, own),
            learner: member.learner,
            launch: launch(world, machine.instance.as_ref(), before, reported),
            ..machine
        }
    };

    let mut to_stored: Vec<StoredMember> = members.iter().map(to_stored).collect();
    to_stored.sort_by_key(|recorded| recorded.member);
    to_stored
}

/// Without a backup store, returns the leader's next version of the lineage object if the member list has changed.
#[must_use]
pub(crate) fn storeless_update(world: &World) -> Option<Lineage> {
    let lineage = world.lineage()?;
    let membership = world.state.place?;
    let members = world.members()?;

    let is_own_epoch = lineage.lineage == membership.lineage && lineage.claim.nonce == membership.claim;
    let is_maintainer = !world.policy.has_store && world.leads() && is_own_epoch && lineage.state == LineageState::Live;
    if !is_maintainer {
        return None;
    }

    let list = build(world, members);
    if is_same(&list, &lineage.members) {
        return None;
    }

    let (nonce, _) = nonces(world);
    Some(Lineage { members: list, ..lineage.next(Nonce(nonce)) })
}

/// Returns where a member runs, for the stored member list. Only the peer URL, instance, machine ID and mount flag of
/// the result matter; the caller fills in the rest.
///
/// `before` is the member's previous entry, and `reported` is what its node gossips. Gossip overrides a recorded
/// machine only while the node runs this member's etcd. Keeping the old value reveals a missing mount or a replaced
/// disk.
fn location(
    world: &World,
    member: &Member,
    before: Option<&StoredMember>,
    reported: Option<&NodeState>,
    is_local: bool,
) -> StoredMember {
    // A newly started e2d does not know its instance ID yet, so the stored one is kept if the machine is the same.
    let stored_instance = |machine: &String| {
        let same_machine = before.filter(|before| before.machine.as_ref() == Some(machine))?;
        same_machine.instance.as_ref()
    };
    let entry_at =
        |peer_url: &String, instance: Option<&String>, machine: Option<&String>, mounted: bool| StoredMember {
            node: None,
            member: member.id,
            peer_url: peer_url.clone(),
            instance: instance.or(machine.and_then(stored_instance)).cloned(),
            machine: machine.cloned(),
            launch: None,
            mounted,
            learner: false,
            started: false,
        };

    let me = &world.me;
    if is_local {
        return entry_at(&me.peer_url, me.instance.as_ref(), Some(&me.machine), me.mounted);
    }

    let runs_member = |peer_state: &NodeState| {
        peer_state.etcd != EtcdState::Stopped
            && peer_state.place.is_some_and(|membership| membership.member == member.id)
    };
    let recorded = before.filter(|before| before.machine.is_some());

    match (reported, recorded) {
        (Some(state), _) if runs_member(state) => {
            entry_at(&state.peer_url, state.instance.as_ref(), Some(&state.machine), state.mounted)
        }
        (_, Some(recorded)) => recorded.clone(),
        // No machine was recorded yet, so use the reported one, with the peer URL that etcd lists.
        (Some(state), None) => entry_at(&member.peer_url, state.instance.as_ref(), Some(&state.machine), state.mounted),
        (None, None) => before.cloned().unwrap_or_else(|| entry_at(&member.peer_url, None, None, false)),
    }
}

/// Returns the launch details of `instance` from its own node, or else as they were recorded.
fn launch(
    world: &World,
    instance: Option<&String>,
    before: Option<&StoredMember>,
    reported: Option<&NodeState>,
) -> Option<LaunchInfo> {
    let sources = [
        Some((&world.me.instance, &world.me.launch)),
        reported.map(|peer_state| (&peer_state.instance, &peer_state.launch)),
        before.map(|before| (&before.instance, &before.launch)),
    ];
    sources.into_iter().flatten().filter(|(id, _)| id.as_ref() == instance).find_map(|(_, launch)| launch.clone())
}

/// Returns whether a member's etcd has run. After a restore, a name does not prove it: initial members are named from
/// the start.
fn has_run(
    world: &World,
    member: &Member,
    before: Option<&StoredMember>,
    reported: Option<&NodeState>,
    own: bool,
) -> bool {
    let is_restored_member = world.lineage().is_some_and(|lineage| {
        let restores = !matches!(lineage.claim.kind, ClaimKind::Birth | ClaimKind::Adopt);
        restores
            && lineage
                .claim
                .founders
                .iter()
                .any(|initial_member| lineage.initial_member_id(initial_member) == member.id)
    });
    let was_seen = || {
        let ran = reported
            .is_some_and(|peer_state| peer_state.past > RunHistory::NeverRan || peer_state.phase == Phase::Member);
        own || ran || world.etcd.heard.contains_key(&member.id) || before.is_some_and(|recorded| recorded.started)
    };
    member.has_started() && (!is_restored_member || was_seen())
}

/// Returns whether two lists have the same members on the same machines.
pub(crate) fn is_same(a: &[StoredMember], b: &[StoredMember]) -> bool {
    let key = |recorded: &StoredMember| {
        let machine =
            (recorded.peer_url.clone(), recorded.machine.clone(), recorded.instance.clone(), recorded.mounted);
        (recorded.member, recorded.node, machine, recorded.started, recorded.learner, recorded.launch.clone())
    };
    let sorted = |list: &[StoredMember]| {
        let mut keys: Vec<_> = list.iter().map(key).collect();
        keys.sort();
        keys
    };
    sorted(a) == sorted(b)
}
