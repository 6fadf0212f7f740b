//! S3, S13: a node retires its ID to make way for a new epoch only if its local state is obsolete.

use crate::planned::{assert_reports, claims, retires_id};
use crate::worlds::{
    self, add_peer, add_replacements, ago, disk, lineage, lineage_summary, live_lineage, member_state, membership,
    node, replacement, replacement_node, see_store, snapshot, url,
};
use e2d_core::base::id::{ClusterId, LineageId, MemberId, Nonce};
use e2d_core::decision::action::Action;
use e2d_core::observe::{DataDir, Gate, Process, World};
use e2d_core::plan;
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState, StoredMember};
use e2d_core::state::local_state::{Membership, Phase, State};
use e2d_core::state::node_state::{EtcdState, NodeState, Progress, RunHistory, StoreState};
use std::time::Duration;

const HOUR: Duration = Duration::from_hours(1);

/// Returns node 53 on machine 3, which is in the stored member list and has persisted that it is joining.
fn joining_member(data: DataDir) -> (World, Lineage) {
    let mut live = live_lineage(3);
    let joined = Membership { member: MemberId(0x77), archive: None, ..membership(&live, 1) };
    live.members[2] = StoredMember {
        node: Some(node(53)),
        member: joined.member,
        learner: true,
        started: false,
        ..live.members[2].clone()
    };
    let mut world = worlds::empty_node(3, true);
    world.identity.as_mut().unwrap().node = node(53);
    world.me.peer_url = url(3);
    world.recall.lineage = Some(live.clone());
    world.state =
        State { phase: Phase::Joining, place: Some(joined), start: 2, ran: true, opened: true, ..State::default() };
    (world.raised, world.launched) = (Some(2), (data == DataDir::Empty).then_some(joined.claim));
    world.on_startup_check_sent(2);
    world.data = Some(data);
    see_store(&mut world, Some(&live), vec![snapshot(&live, 70, node(1), true)]);
    (world, live)
}

/// A joining member whose etcd never reached the cluster has sent no raft message. Once the other members are gone, it
/// must not block their restore.
#[test]
fn joining_member_without_a_log_retires_once_the_others_are_gone() {
    for data in [DataDir::Empty, DataDir::Unlogged("a database of 24576 bytes and no log".to_owned())] {
        let (mut world, live) = joining_member(data.clone());
        add_peer(&mut world, 1, replacement(&live, 1), HOUR);
        assert!(!retires_id(&world), "member 2 may come back: {data:?}");
        assert_reports(&world, "waiting (");
        add_peer(&mut world, 2, replacement(&live, 2), HOUR);
        assert!(retires_id(&world), "{data:?}: {}", plan::plan(&world).report);
    }
    let (mut world, live) = joining_member(DataDir::Unreadable("a torn record".to_owned()));
    add_replacements(&mut world, &live, [1, 2], HOUR);
    assert!(!retires_id(&world), "unreadable data may be that of a member that ran");
}

/// Returns the gossiped state of initial member `n`, whose etcd is not running yet.
fn late_state(lineage: &Lineage, n: usize) -> NodeState {
    NodeState { phase: Phase::Founding, etcd: EtcdState::Stopped, progress: None, ..member_state(lineage, n) }
}

/// Returns one of five initial members. Three ran and are gone; this node and node 2 arrived too late to run with them.
fn late_initial_members(change: impl FnOnce(&mut NodeState)) -> (World, Lineage) {
    let mut live = lineage(5, 2, LineageState::Live, ClaimKind::Restore);
    (live.members[0].started, live.members[1].started) = (false, false);
    let mut world = worlds::node_with_data(&live, Phase::Founding);
    world.state.ran = false;
    let mut late = late_state(&live, 2);
    change(&mut late);
    add_peer(&mut world, 2, late, HOUR);
    add_replacements(&mut world, &live, 3..=5, HOUR);
    (world, live)
}

/// Late initial members that never ran do not wait for each other, because they have no data that the snapshot lacks.
#[test]
fn initial_members_that_missed_their_epoch_retire_without_waiting() {
    let (world, live) = late_initial_members(|_| {});
    assert!(retires_id(&world), "{}", plan::plan(&world).report);
    assert!(
        !retires_id(&late_initial_members(|late| late.past = RunHistory::Ran).0),
        "a member that ran may have data"
    );
    assert!(
        !retires_id(&late_initial_members(|late| late.peer_url = url(9)).0),
        "a node at another address may be a disk copy"
    );
    // A restore does not wait for them either.
    let restores = |past: RunHistory| {
        let mut world = replacement_node(&live, 3, vec![snapshot(&live, 70, node(1), true)]);
        for n in [1, 2] {
            add_peer(&mut world, n, NodeState { past, ..late_state(&live, n) }, HOUR);
        }
        add_replacements(&mut world, &live, [4, 5], HOUR);
        claims(&worlds::after_unanswered_challenge(&world))
    };
    assert!(restores(RunHistory::NeverRan) && !restores(RunHistory::Ran));
}

/// An initial member whose address changed before it served retires its ID once other members serve, and waits until
/// then.
#[test]
fn moved_initial_member_retires_once_others_serve() {
    for (kind, ran) in [(ClaimKind::Birth, false), (ClaimKind::Restore, true)] {
        let live = lineage(3, 2, LineageState::Live, kind);
        let mut world = worlds::node_with_data(&live, Phase::Founding);
        (world.state.ran, world.me.peer_url) = (ran, url(9));
        assert!(!retires_id(&world), "no other member serves");
        for n in [2, 3] {
            add_peer(&mut world, n, member_state(&live, n), HOUR);
        }
        assert!(retires_id(&world), "{kind:?}: {}", plan::plan(&world).report);
        // A node that never committed to the claim, and has since been removed, joins like any other.
        world.state = State::default();
        world.data = Some(DataDir::Empty);
        world.recall.lineage.as_mut().unwrap().members[0].started = false;
        assert_reports(&world, "(DiskMoved)");
        world.recall.lineage.as_mut().unwrap().members.remove(0);
        assert!(!plan::plan(&world).report.to_string().contains("(DiskMoved)"), "{}", plan::plan(&world).report);
    }
}

/// A new machine at a member's address that lacks the member's mount may be about to get that volume. The machine
/// proves the disk lost only after the time that an attachment could take. On the member's own machine, a missing mount
/// never proves the disk lost.
#[test]
fn restore_waits_for_a_volume_that_may_be_reattached() {
    let mut live = live_lineage(3);
    live.members.iter_mut().for_each(|member| member.mounted = true);
    let restores = |minutes: u64, same_machine: bool, mounted: bool| {
        let mut world = replacement_node(&live, 1, vec![snapshot(&live, 70, node(1), true)]);
        let machine = |n: usize, own: &str| if same_machine { own.to_owned() } else { format!("new-{n}") };
        (world.me.machine, world.me.mounted) = (machine(1, &world.me.machine), mounted);
        world.listening_since = ago(minutes * 60);
        for n in [2, 3] {
            let state = replacement(&live, n);
            let state = NodeState { machine: machine(n, &state.machine), mounted, ..state };
            add_peer(&mut world, n, state, Duration::from_mins(minutes));
        }
        claims(&worlds::after_unanswered_challenge(&world))
    };
    assert!(
        restores(1, false, true) && restores(1, true, true),
        "a different volume is mounted, so the old one is lost"
    );
    assert!(!restores(4, false, false) && restores(6, false, false));
    assert!(!restores(6, true, false));
}

/// S4: after a restore, the initial members restart one at a time to open to clients. Each waits while another is
/// loading, because stopping would break quorum. The timeout is shorter for a member that answers but does not serve.
#[test]
fn restart_to_open_the_client_port_waits_for_a_loading_member() {
    let live = lineage(3, 2, LineageState::Live, ClaimKind::Restore);
    let stops = |etcd: EtcdState, answers: bool, seconds: u64| {
        let mut world = worlds::leader(&live);
        world.etcd.process = Process::Running { gate: Gate::Gated, since: ago(600) };
        world.lineage_since = ago(600);
        let state = member_state(&live, 2);
        let progress = state.progress.filter(|_| answers).map(|progress| Progress { serves: false, ..progress });
        add_peer(&mut world, 2, NodeState { etcd, progress, ..state }, Duration::from_secs(seconds));
        matches!(plan::plan(&world).node, Some(Action::Stop { .. }))
    };
    assert!(!stops(EtcdState::Stopped, false, 60), "the peer's etcd is restarting");
    assert!(!stops(EtcdState::Open, false, 200), "the peer's etcd is loading");
    assert!(
        !stops(EtcdState::Open, true, 10) && stops(EtcdState::Open, true, 20),
        "the timeout is shorter for a peer that answers"
    );
    assert!(stops(EtcdState::Open, false, 400), "a hung peer is no longer waited for");
}

/// While a peer reports a newer lineage object whose copy has not arrived yet, no restore is based on the older one.
#[test]
fn restore_waits_for_a_newer_lineage_object_that_a_peer_reports() {
    let old = live_lineage(3);
    let mut world = replacement_node(&old, 1, vec![snapshot(&old, 70, node(1), true)]);
    add_replacements(&mut world, &old, [2, 3], HOUR);
    assert!(claims(&world), "{}", plan::plan(&world).report);
    let newer = Lineage { seq: old.seq + 1, ..old.clone() };
    add_peer(&mut world, 3, NodeState { known: Some(lineage_summary(&newer)), ..replacement(&old, 3) }, HOUR);
    let report = plan::plan(&world).report.to_string();
    assert!(!claims(&world) && report.contains(&format!("expected {})", newer.seq)), "{report}");
}

/// S1, S13: without a store, the leader updates the member list in its own copy of the lineage object, and gossip
/// spreads it.
#[test]
fn leader_updates_the_gossiped_member_list_without_a_store() {
    let live = live_lineage(3);
    let mut world = worlds::leader(&live);
    (world.policy.has_store, world.store) = (false, None);
    assert!(plan::plan(&world).node.is_none(), "{}", plan::plan(&world).report);
    // Member 3 was replaced by one on node 4.
    let new_member = MemberId(0x77);
    let listed = &mut world.etcd.members.as_mut().unwrap().value;
    let third = listed.iter_mut().find(|member| member.peer_url == url(3)).unwrap();
    (third.id, third.name, third.peer_url) = (new_member, worlds::name(node(4)), url(4));
    let mut follower = world.clone();
    follower.etcd.status.as_mut().unwrap().value.leader = Some(new_member);
    let Some(Action::Recall(saved)) = plan::plan(&world).node else { panic!("{}", plan::plan(&world).report) };
    let updated = saved.lineage.unwrap();
    let recorded = updated.members.iter().find(|recorded| recorded.member == new_member).unwrap();
    assert_eq!((updated.seq, updated.members.len(), recorded.node), (live.seq + 1, 3, Some(node(4))));
    assert_eq!(saved.listed, updated.version());
    let by_a_follower = match plan::plan(&follower).node {
        Some(Action::Recall(saved)) => saved.lineage,
        _ => None,
    };
    assert!(by_a_follower.is_none_or(|copy| copy.nonce == live.nonce), "a follower does not update the member list");
    // An empty node at the old member's address proves nothing about the new one.
    let mut empty = worlds::empty_node(3, false);
    empty.identity.as_mut().unwrap().node = node(41);
    for (copy, is_over) in [(&live, true), (&updated, false)] {
        empty.recall.lineage = Some(copy.clone());
        for n in [2, 3] {
            add_peer(&mut empty, n, NodeState { store: StoreState::None, ..replacement(copy, n) }, HOUR);
        }
        let votes = matches!(plan::plan(&empty).node, Some(Action::Remember(state)) if !state.vows.is_empty());
        assert_eq!(votes, is_over, "{}", plan::plan(&empty).report);
    }
}

/// Without a store, a cluster can never reach quorum once most of its initial members have bootstrapped another. The
/// remaining nodes join that one.
#[test]
fn node_follows_a_majority_that_bootstrapped_another_cluster() {
    let dead = live_lineage(3);
    let mut other = dead.clone();
    (other.lineage, other.claim.nonce, other.nonce) = (LineageId(0xb0b), Nonce(0xb), Nonce(0xb));
    let elsewhere = |world: &mut World, nodes: &[usize]| {
        for &n in nodes {
            add_peer(world, n, NodeState { store: StoreState::None, ..member_state(&other, n) }, HOUR);
            world.observe_lineage_copy(node(n), other.clone());
        }
    };
    // The node has run as the only member of the dead cluster. Its etcd may or may not be running.
    for process in [Process::Absent, Process::Running { gate: Gate::Open, since: ago(4_000) }] {
        let mut ran = worlds::node_with_data(&dead, Phase::Member);
        (ran.policy.has_store, ran.store, ran.data) = (false, None, Some(disk(&membership(&dead, 1))));
        ran.etcd.process = process;
        elsewhere(&mut ran, &[2]);
        assert!(!retires_id(&ran), "node 3 may still appear, and two nodes are a majority");
        elsewhere(&mut ran, &[2, 3]);
        assert!(retires_id(&ran), "{}", plan::plan(&ran).report);
        ran.policy.has_store = true;
        see_store(&mut ran, Some(&dead), vec![]);
        assert!(!retires_id(&ran), "with a store, only the lineage object ends an epoch: {}", plan::plan(&ran).report);
    }
    // The node has left the dead cluster or never belonged to it, but still has its lineage object.
    let mut world = worlds::empty_node(3, false);
    world.identity.as_mut().unwrap().node = node(41);
    world.recall.lineage = Some(dead);
    elsewhere(&mut world, &[2, 3]);
    let Some(Action::Recall(saved)) = plan::plan(&world).node else { panic!("{}", plan::plan(&world).report) };
    assert_eq!(saved.lineage.unwrap().lineage, other.lineage);
}

/// Two nodes that adopt the same etcd cluster can give it different lineage IDs, for example if only one has a store.
/// That does not mean that a member has left.
#[test]
fn other_lineage_id_for_the_same_cluster_is_not_a_departure() {
    let mut named = lineage(3, 1, LineageState::Live, ClaimKind::Adopt);
    named.claim.adopted = Some(ClusterId(0xadd));
    let mut world = worlds::leader(&named);
    (world.policy.has_store, world.store) = (false, None);
    for n in [2, 3] {
        let at = Membership { lineage: LineageId(0xb0b), claim: Nonce(0xb), ..membership(&named, n) };
        let state = NodeState { store: StoreState::None, place: Some(at), ..member_state(&named, n) };
        add_peer(&mut world, n, state, HOUR);
    }
    assert!(!retires_id(&world), "{}", plan::plan(&world).report);
    for n in [2, 3] {
        let mut state = world.peers[&node(n)].word.clone().unwrap();
        state.place.as_mut().unwrap().cluster = ClusterId(0xeee);
        add_peer(&mut world, n, state, HOUR);
    }
    assert!(retires_id(&world), "two members bootstrapped another cluster: {}", plan::plan(&world).report);
}

/// S13: an initial member that never wrote any data can neither seal its disk nor advance a pause or recovery.
#[test]
fn an_empty_initial_member_retires_during_a_pause_only_if_no_member_has_data() {
    for (size, retires) in [(1, true), (3, false)] {
        let mut world =
            worlds::node_with_data(&lineage(size, 1, LineageState::Pausing, ClaimKind::Birth), Phase::Founding);
        (world.data, world.state.ran) = (Some(DataDir::Empty), false);
        assert_eq!(retires_id(&world), retires, "{size} members");
    }
}
