//! Tests of the stored member list: its contents and when it is written.

use super::*;
use crate::base::id::{BootId, Epoch, LineageId, MemberId, NodeId};
use crate::base::time::Moment;
use crate::observe::{Gate, LocalNode, Member, Policy, Process, Seen, Status, StoreView, Version};
use crate::state::layout::Layout;
use crate::state::lineage::{Claim, ClaimKind, FORMAT, StoredMember};
use crate::state::local_state::{Identity, Membership, Phase, SavedClusterState, State};
use crate::state::node_state::{NodeState, RunHistory};
use std::net::SocketAddr;
use std::time::Duration;

fn member(id: u64, name: &str) -> Member {
    let peer_url = format!("http://10.0.0.{id}:2380");
    Member { id: MemberId(id), name: name.to_owned(), peer_url, more_urls: vec![], learner: false }
}

/// Returns the world of a leader, member 1 on node 0x11, whose member list is fresh and matches the stored one.
fn leader() -> World {
    let now = Moment(1_000_000_000);
    let identity = Identity { node: NodeId(0x11), machine: "m1".to_owned(), mounted: true, former: vec![] };
    let me =
        LocalNode { machine: "m1".to_owned(), instance: Some("i-1".to_owned()), mounted: true, ..LocalNode::default() };
    let claim = Claim {
        nonce: Nonce(7),
        by: NodeId(0x11),
        kind: ClaimKind::Birth,
        founders: vec![],
        source: None,
        evidence: vec![],
        adopted: None,
    };
    let lineage = Lineage {
        format: FORMAT,
        lineage: LineageId(1),
        seq: 4,
        nonce: Nonce(9),
        epoch: Epoch(1),
        state: LineageState::Live,
        claim,
        members: vec![],
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    };
    let membership = Membership {
        lineage: LineageId(1),
        epoch: Epoch(1),
        claim: Nonce(7),
        cluster: lineage.cluster_id(),
        member: MemberId(1),
        archive: None,
    };
    let state = State { phase: Phase::Member, place: Some(membership), ..State::default() };
    let saved = SavedClusterState { lineage: Some(lineage), ..SavedClusterState::default() };
    let mut world = World::new(now, Policy::default(), me, Some(identity), state, saved);
    world.etcd.process = Process::Running { gate: Gate::Open, since: now };
    world.etcd.status = Some(Seen { value: Status { leader: Some(MemberId(1)), ..Status::default() }, at: now });
    world.etcd.read_at = Some(now);
    list(&mut world, vec![member(1, "host-0000000000000011"), member(2, "host-0000000000000022")]);
    let members = build(&world, world.members().unwrap());
    stored(&mut world).members = members;
    world
}

fn list(world: &mut World, members: Vec<Member>) {
    world.etcd.members = Some(Seen { value: members, at: world.now });
}

/// Simulates a fresh store poll that returns the known lineage object, and returns the stored copy for modification.
fn stored(world: &mut World) -> &mut Lineage {
    let lineage = world.recall.lineage.clone().unwrap();
    let value = StoreView { lineage: Some((lineage, Version("v4".to_owned()))), ..StoreView::default() };
    world.store = Some(Seen { value, at: world.now });
    let view = world.store.as_mut().map(|seen| &mut seen.value);
    view.and_then(|view| view.lineage.as_mut()).map(|(lineage, _)| lineage).unwrap()
}

fn written(world: &World) -> Vec<StoredMember> {
    match consider(world) {
        Verdict::Act(Action::WriteLineage { lineage, replaces: Some(_) }) => lineage.members,
        other => panic!("{other:?}"),
    }
}

#[test]
fn unchanged_member_list_is_not_rewritten() {
    assert_eq!(consider(&leader()), Verdict::Idle);
}

/// A member name without a node ID suffix maps to no node.
#[test]
fn node_id_is_parsed_from_the_member_name() {
    let nodes: Vec<Option<NodeId>> =
        build(&leader(), &[member(3, "host-0000000000000033"), member(4, "etcd4"), member(5, "")])
            .into_iter()
            .map(|r| r.node)
            .collect();
    assert_eq!(nodes, [Some(NodeId(0x33)), None, None]);
}

/// A learner has no name until it starts. The leader that added it knows its node, and other nodes read it from the
/// stored member list.
#[test]
fn unstarted_learner_maps_to_the_node_it_was_added_for() {
    let mut world = leader();
    world.sponsored.insert(MemberId(3), (NodeId(0x33), world.now));
    list(&mut world, vec![member(1, "host-0000000000000011"), member(3, "")]);
    let stored_members = written(&world);
    assert_eq!((stored_members[1].node, stored_members[1].started), (Some(NodeId(0x33)), false));
    world.sponsored.clear();
    world.recall.lineage.as_mut().unwrap().members = stored_members;
    assert_eq!(build(&world, world.members().unwrap())[1].node, Some(NodeId(0x33)));
}

/// A later proof that a member is gone relies on its machine details as they were first stored.
#[test]
fn stored_machine_details_are_preserved() {
    let mut world = leader();
    let reported =
        NodeState { machine: "m2".to_owned(), instance: Some("i-2".to_owned()), mounted: true, ..NodeState::default() };
    world.observe_peer(NodeId(0x22), BootId(2), SocketAddr::from(([10, 0, 0, 2], 7980)), true, None);
    world.observe_peer_state(NodeId(0x22), reported.clone());
    let stored_members = build(&world, world.members().unwrap());
    let machines: Vec<Option<&str>> = stored_members.iter().map(|member| member.instance.as_deref()).collect();
    assert_eq!(machines, [Some("i-1"), Some("i-2")]);
    assert!(stored_members.iter().all(|member| member.mounted));
    world.recall.lineage.as_mut().unwrap().members.clone_from(&stored_members);
    world.observe_peer_state(NodeId(0x22), NodeState { mounted: false, instance: None, ..reported });
    assert_eq!(
        build(&world, world.members().unwrap()),
        stored_members,
        "a missing mount does not change the stored member list"
    );
}

/// S1: etcd's member list must be read after the lineage version that it replaces, or a change between the two reads is
/// lost.
#[test]
fn member_list_older_than_the_store_poll_is_not_written() {
    let mut world = leader();
    list(&mut world, vec![member(1, "host-0000000000000011")]);
    assert_eq!(written(&world).len(), 1);
    world.etcd.members.as_mut().unwrap().at = world.now - Duration::from_secs(1);
    assert_eq!(consider(&world), Verdict::Wait(Reason::ListTooOld));
}

#[test]
fn member_list_is_written_only_for_the_leaders_live_epoch() {
    let mut world = leader();
    list(&mut world, vec![member(1, "host-0000000000000011")]);
    stored(&mut world).claim.nonce = Nonce(8);
    assert_eq!(consider(&world), Verdict::Idle);
    stored(&mut world).state = LineageState::Paused;
    assert_eq!(consider(&world), Verdict::Idle);
}

/// If the lineage object disappears while the cluster has quorum, the leader recreates it, on condition that it does
/// not exist.
#[test]
fn deleted_lineage_object_is_recreated() {
    let mut world = leader();
    world.store.as_mut().unwrap().value.lineage = None;
    let Verdict::Act(Action::WriteLineage { replaces: None, lineage }) = consider(&world) else {
        panic!("expected a write that recreates the lineage object")
    };
    assert_eq!((lineage.seq, lineage.epoch, lineage.members.len()), (5, Epoch(1), 2));
    world.store_is_outdated = true;
    assert_eq!(consider(&world), Verdict::Idle);
}

/// S3, S11: after a restore, etcd lists the initial members by name before they have run, so a name does not prove that
/// a late member has started.
#[test]
fn restored_member_counts_as_started_only_once_observed() {
    let initial_member = |n: u64| crate::state::lineage::InitialMember {
        node: NodeId(n * 0x11),
        name: format!("host-{}", NodeId(n * 0x11)),
        peer_url: format!("http://10.0.0.{n}:2380"),
    };
    let world = |kind: ClaimKind| {
        let mut world = leader();
        let claim = &mut world.recall.lineage.as_mut().unwrap().claim;
        (claim.kind, claim.founders) = (kind, vec![initial_member(1), initial_member(2)]);
        let lineage = world.recall.lineage.clone().unwrap();
        let id = |n: u64| lineage.initial_member_id(&initial_member(n));
        world.state.place.as_mut().unwrap().member = id(1);
        let members = [1, 2].map(|n| Member { id: id(n), ..member(n, &initial_member(n).name) });
        list(&mut world, members.to_vec());
        (world, id(2))
    };
    let started = |world: &World, id: MemberId| {
        let stored_members = build(world, world.members().unwrap());
        assert!(stored_members.iter().any(|member| member.started), "the leader's own member counts as started");
        stored_members.iter().find(|member| member.member == id).unwrap().started
    };
    let (bootstrap, id) = world(ClaimKind::Birth);
    assert!(started(&bootstrap, id), "after a bootstrap, every initial member counts as started");
    let (restore, id) = world(ClaimKind::Restore);
    assert!(!started(&restore, id));
    let mut heard = restore.clone();
    heard.etcd.heard.insert(id, heard.now);
    assert!(started(&heard, id));
    let mut recorded = restore.clone();
    let members = build(&heard, heard.members().unwrap());
    recorded.recall.lineage.as_mut().unwrap().members = members;
    assert!(started(&recorded, id), "a member that is stored as started stays started");
    let mut gossiped = restore;
    gossiped.observe_peer(NodeId(0x22), BootId(2), SocketAddr::from(([10, 0, 0, 2], 7980)), true, None);
    gossiped.observe_peer_state(NodeId(0x22), NodeState { phase: Phase::Founding, ..NodeState::default() });
    assert!(!started(&gossiped, id));
    gossiped.observe_peer_state(
        NodeId(0x22),
        NodeState { phase: Phase::Founding, past: RunHistory::Ran, ..NodeState::default() },
    );
    assert!(started(&gossiped, id));
}
