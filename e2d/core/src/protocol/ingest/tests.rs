//! Tests of how observations update and invalidate the `World`.

use super::*;
use crate::base::id::{ClusterId, Digest, Epoch, LineageId, MemberId, Nonce, SnapshotId};
use crate::observe::{Etcd, Gate, LocalNode, Policy, SnapshotInfo, Status};
use crate::state::layout::Layout;
use crate::state::lineage::{Claim, ClaimKind, FORMAT};
use crate::state::local_state::Membership;
use crate::state::node_state::{EtcdState, Progress, StoreState};
use std::time::Duration;

const A: NodeId = NodeId(0xa);

fn addr() -> SocketAddr {
    SocketAddr::from(([10, 0, 0, 1], 7980))
}

fn world() -> World {
    let now = Moment(1_000_000_000);
    World::new(now, Policy::default(), LocalNode::default(), None, State::default(), SavedClusterState::default())
}

/// Returns a world that has known one peer for a minute.
fn world_with_peer() -> World {
    let mut world = world();
    world.observe_peer(A, BootId(1), addr(), true, Some(world.now));
    world.observe_peer_state(A, NodeState::default());
    world.now = world.now + Duration::from_mins(1);
    world
}

fn lineage(nonce: u128, state: LineageState) -> Lineage {
    let claim = Claim {
        nonce: Nonce(nonce),
        by: A,
        kind: ClaimKind::Birth,
        founders: vec![],
        source: None,
        evidence: vec![],
        adopted: None,
    };
    Lineage {
        format: FORMAT,
        lineage: LineageId(1),
        seq: 1,
        nonce: Nonce(nonce),
        epoch: Epoch(1),
        state,
        claim,
        members: vec![],
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    }
}

fn saved_lineage(nonce: u128, state: LineageState) -> SavedClusterState {
    SavedClusterState { lineage: Some(lineage(nonce, state)), ..SavedClusterState::default() }
}

fn initial_member_state(claim: u128, start: u64) -> State {
    let membership = Membership {
        lineage: LineageId(1),
        epoch: Epoch(1),
        claim: Nonce(claim),
        cluster: ClusterId(1),
        member: MemberId(1),
        archive: None,
    };
    State { phase: Phase::Founding, place: Some(membership), start, ..State::default() }
}

/// Changes to a peer's disk or etcd reset `steady_since`. Raft progress and store poll results do not.
#[test]
fn only_disk_and_etcd_changes_reset_steady_since() {
    let mut world = world_with_peer();
    let since = world.peers[&A].steady_since;
    let progress = Some(Progress { index: 99, ..Progress::default() });
    world.observe_peer_state(A, NodeState { progress, start: 3, ..NodeState::default() });
    assert_eq!(world.peers[&A].steady_since, since, "raft progress does not reset steady_since");
    let changes: [fn(&mut NodeState); 5] = [
        |peer_state| peer_state.phase = Phase::Founding,
        |peer_state| peer_state.has_data = true,
        |peer_state| peer_state.seal = Some(1),
        |peer_state| peer_state.etcd = EtcdState::Open,
        |peer_state| peer_state.restored_bytes = Some(4096),
    ];
    let mut reported = NodeState::default();
    for change in changes {
        world.now = world.now + Duration::from_secs(1);
        change(&mut reported);
        world.observe_peer_state(A, reported.clone());
        assert_eq!(world.peers[&A].steady_since, world.now, "{reported:?}");
    }
    let steady_since = world.now;
    world.now = world.now + Duration::from_secs(1);
    world.observe_peer_state(A, NodeState { store: StoreState::Absent, ..reported });
    let peer = &world.peers[&A];
    assert_eq!((peer.steady_since, peer.store_since), (steady_since, world.now));
}

#[test]
fn peer_death_or_restart_resets_its_observed_state() {
    let mut world = world_with_peer();
    world.observe_peer(A, BootId(1), addr(), true, None);
    assert!(world.peers[&A].steady_since < world.now);
    assert!(world.peers[&A].heard_at.is_some(), "the time of the last direct packet is kept");
    world.observe_peer(A, BootId(1), addr(), false, None);
    assert_eq!(world.peers[&A].steady_since, world.now);
    assert!(world.peers[&A].word.is_some(), "a dead peer's last state is kept");
    world.observe_peer(A, BootId(2), addr(), true, None);
    assert!(world.peers[&A].word.is_none(), "a restart discards the previous process's state");
    world.forget_peer(A);
    world.observe_peer_state(A, NodeState::default());
    assert!(world.peers.is_empty(), "the state of an unknown peer is dropped");
}

#[test]
fn newer_lineage_copy_from_a_peer_is_kept() {
    let mut world = world();
    let copy = |seq: u64| Lineage { seq, ..lineage(1, LineageState::Live) };
    world.observe_lineage_copy(A, copy(5));
    world.observe_lineage_copy(A, copy(4));
    assert_eq!(world.copies[&A].seq, 5);
    world.observe_lineage_copy(A, Lineage { lineage: LineageId(2), ..copy(1) });
    assert_eq!(world.copies[&A].lineage, LineageId(2), "a copy of another lineage replaces it despite a lower seq");
    world.observe_peer(A, BootId(1), addr(), true, None);
    world.forget_peer(A);
    assert!(world.copies.is_empty());
}

/// S2: a failed poll is not an empty store, and it invalidates the previous poll however recent that is.
#[test]
fn failed_store_poll_invalidates_the_previous_view() {
    let mut world = world();
    let empty = StoreView::default;
    world.observe_store(Ok(empty()));
    assert!(world.store_view().is_some());
    world.observe_store(Err(StorePollError::Unreachable("no route".to_owned())));
    assert!(world.store_view().is_none(), "a failed poll invalidates a view from the same instant");
    world.trouble.iter_mut().for_each(|seen| seen.at = Moment(0));
    assert!(world.store_view().is_none(), "the view stays invalid however old the failure is");
    world.observe_store(Ok(empty()));
    assert!(world.store_view().is_some());
    world.on_action_failed(Kind::WriteLineage, "the reply was lost".to_owned());
    assert!(
        world.store_view().is_none() && world.last_store_view().is_some(),
        "the failed write may have changed the store"
    );
}

/// S11: the process tracks which start counter it persisted itself, and runs a new startup check for each increment.
#[test]
fn incrementing_the_start_counter_needs_a_new_startup_check() {
    let mut world = world();
    world.on_startup_check_sent(0);
    world.on_state_saved(initial_member_state(7, 1));
    assert_eq!((world.raised, world.interview.is_none()), (Some(1), true));
    world.on_startup_check_sent(1);
    world.on_state_saved(State { opened: true, ..initial_member_state(7, 1) });
    assert_eq!(
        (world.raised, world.interview.is_some()),
        (Some(1), true),
        "an unchanged start counter keeps the startup check"
    );
    // After a failed claim, the first start under the next claim reuses the start counter.
    let mut retried = self::world();
    retried.state = State { ran: false, ..initial_member_state(7, 1) };
    retried.on_startup_check_sent(1);
    retried.on_state_saved(State { ran: true, ..initial_member_state(7, 1) });
    assert_eq!(
        (retried.raised, retried.interview.is_some()),
        (Some(1), true),
        "the startup check for the reused counter is kept"
    );
}

/// S11: a commitment to a claim skips the startup check only in the process that made it, and only if the epoch was
/// still forming, so that no member can have started.
#[test]
fn claim_commitment_skips_the_startup_check_only_in_its_own_process() {
    let mut forming = world();
    forming.on_cluster_state_saved(saved_lineage(7, LineageState::Forming));
    forming.on_state_saved(initial_member_state(8, 0));
    assert_eq!(forming.promised, None, "the commitment is not to the forming claim");
    forming.on_state_saved(initial_member_state(7, 0));
    assert_eq!(forming.promised, Some(Nonce(7)));
    let mut restarted = forming.clone();
    restarted.promised = None;
    restarted.on_state_saved(State { ran: true, ..initial_member_state(7, 0) });
    assert_eq!(restarted.promised, None, "an earlier process made the commitment");
    forming.on_etcd_started(Process::Running { gate: Gate::Open, since: forming.now });
    assert_eq!(forming.promised, None, "starting etcd clears the commitment");
    let mut live = world();
    live.on_cluster_state_saved(saved_lineage(7, LineageState::Live));
    live.on_state_saved(initial_member_state(7, 0));
    assert_eq!(live.promised, None, "in a live epoch, peers may already have seen this disk");
}

/// S11: `launched` marks an etcd that was started on an empty directory and has not been seen to write any data.
#[test]
fn launch_on_empty_directory_is_tracked_until_data_appears() {
    let start = |data: Option<DataDir>| {
        let mut world = world();
        world.on_state_saved(initial_member_state(7, 1));
        world.data = data;
        world.etcd.status = Some(Seen { value: Status::default(), at: world.now });
        world.on_etcd_started(Process::Running { gate: Gate::Open, since: world.now });
        assert_eq!(world.etcd, Etcd { process: world.etcd.process.clone(), ..Etcd::default() });
        world
    };
    assert_eq!(start(None).launched, None);
    let mut world = start(Some(DataDir::Empty));
    assert_eq!(world.launched, Some(Nonce(7)));
    world.observe_data_dir(DataDir::Empty);
    assert_eq!(world.launched, Some(Nonce(7)));
    world.observe_data_dir(DataDir::Unreadable("cut short".to_owned()));
    world.observe_data_dir(DataDir::Empty);
    assert_eq!(world.launched, None, "the directory has held data since the launch");
}

#[test]
fn lineage_since_changes_only_with_the_lineage_version() {
    let mut world = world();
    let saved = saved_lineage(7, LineageState::Forming);
    world.on_cluster_state_saved(saved.clone());
    let since = world.lineage_since;
    world.now = world.now + Duration::from_secs(9);
    world.on_cluster_state_saved(SavedClusterState { addresses: [(A, "there".to_owned())].into(), ..saved });
    assert_eq!((world.lineage_since, world.recalled_at), (since, Some(world.now)));
    world.on_cluster_state_saved(saved_lineage(8, LineageState::Forming));
    assert_eq!(world.lineage_since, world.now);
}

/// A new node ID is treated as a new disk: no state of the old ID is carried over.
#[test]
fn new_identity_resets_the_node_state() {
    let mut world = world();
    world.on_state_saved(State {
        phase: Phase::Abandoned,
        because: Some("it is over".to_owned()),
        ..initial_member_state(7, 4)
    });
    world.on_startup_check_sent(4);
    world.on_identity_saved(Identity { node: NodeId(2), machine: "m".to_owned(), mounted: false, former: vec![A] });
    assert_eq!((world.node(), &world.state), (Some(NodeId(2)), &State::default()));
    assert_eq!((world.raised, world.promised, world.launched), (None, None, None));
    assert!(world.interview.is_none() && world.recall.members.is_empty());
}

/// A membership change invalidates the member list, even if the action reported a failure.
#[test]
fn membership_action_invalidates_the_member_list() {
    for kind in [Kind::AddLearner, Kind::Promote, Kind::Remove] {
        let mut world = world();
        world.etcd.members = Some(Seen { value: vec![], at: world.now });
        world.on_action_failed(kind, "the reply was lost".to_owned());
        assert!(world.etcd.members.is_none(), "{kind:?}");
        // A poll that was in flight during the action returns a stale list.
        world.observe_members(vec![], world.now);
        assert!(world.etcd.members.is_none() && world.etcd.read_at == Some(world.now), "{kind:?}");
        world.observe_members(vec![], world.now + Duration::from_millis(1));
        assert!(world.etcd.members.is_some(), "{kind:?}");
        assert_eq!(world.failures[&kind].count, 1);
        world.on_action_failed(kind, "again".to_owned());
        assert_eq!((world.failures[&kind].count, world.failures[&kind].message.as_str()), (2, "again"));
        world.on_action_succeeded(kind);
        assert!(world.failures.is_empty());
    }
}

#[test]
fn restore_failures_are_cleared_by_a_new_claim() {
    let mut world = world();
    world.on_state_saved(initial_member_state(7, 0));
    world.on_action_failed(Kind::Restore, "the archive is not there".to_owned());
    world.on_state_saved(State { ran: true, ..initial_member_state(7, 0) });
    assert_eq!(world.failures.len(), 1, "failures are kept under the same claim");
    world.on_state_saved(initial_member_state(8, 0));
    assert!(world.failures.is_empty());
}

/// An etcd that exits right after each start keeps backing off. The backoff resets once etcd stays up and responds.
#[test]
fn start_failures_are_cleared_only_once_etcd_stays_up() {
    let mut world = world();
    let running = |world: &mut World| {
        let since = world.now;
        world.on_etcd_started(Process::Running { gate: Gate::Open, since });
        world.on_action_succeeded(Kind::Start);
        world.etcd.status = Some(Seen { value: Status::default(), at: world.now });
        world.clear_failures_if_stable();
    };
    for count in 1..=3 {
        world.on_action_failed(Kind::Start, "no space left on device".to_owned());
        running(&mut world);
        assert_eq!(world.failures[&Kind::Start].count, count);
    }
    world.now = world.now + Duration::from_secs(30);
    world.clear_failures_if_stable();
    assert_eq!(world.failures.len(), 1, "etcd has not reported its status recently");
    world.etcd.status = Some(Seen { value: Status::default(), at: world.now });
    world.clear_failures_if_stable();
    assert!(world.failures.is_empty());
}

#[test]
fn replies_to_an_earlier_startup_check_are_ignored() {
    let mut world = world();
    let reply =
        StartupReply { start: 4, known: None, removed: false, serves: false, heard: None, away: false, index: 0 };
    world.observe_startup_reply(A, reply);
    assert!(world.interview.is_none());
    world.on_startup_check_sent(5);
    world.observe_startup_reply(A, reply);
    world.observe_startup_reply(NodeId(0xb), StartupReply { start: 5, ..reply });
    let responders: Vec<NodeId> = world.interview.unwrap().answers.into_keys().collect();
    assert_eq!(responders, [NodeId(0xb)]);
}

/// T4: if the store's deltas reach a lower revision than before, later deltas cannot be restored until there is a new
/// snapshot.
#[test]
fn shortened_delta_chain_is_recorded_as_a_gap() {
    let mut world = world();
    let lineage = lineage(1, LineageState::Live);
    let membership = Membership { cluster: lineage.cluster_id(), ..initial_member_state(1, 0).place.unwrap() };
    world.state.place = Some(membership);
    let mut gap_after_poll = |reaches| {
        let snapshot = SnapshotInfo {
            id: SnapshotId(Digest([1; 32])),
            lineage: membership.lineage,
            epoch: membership.epoch,
            revision: Revision(5),
            reaches: Revision(reaches),
            term: 1,
            index: 1,
            node: A,
            verified: true,
            etcd_minor: None,
            size_bytes: 1,
            sealed: false,
        };
        world.observe_store(Ok(StoreView { archives: vec![snapshot], ..StoreView::default() }));
        world.record_begins
    };
    assert_eq!([7, 9, 5].map(&mut gap_after_poll), [None, None, Some(Revision(9))]);
}
