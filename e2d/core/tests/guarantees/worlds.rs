//! Fixture worlds and their building blocks.

use e2d_core::base::id::{BootId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::observe::{
    DataDir, DiskData, Gate, LocalNode, Member, Peer, Policy, Process, Seen, SnapshotInfo, Status, StoreView, Version,
    World,
};
use e2d_core::protocol::liveness::{self, LivenessRecord};
use e2d_core::protocol::startup_check::StartupReply;
use e2d_core::state::epoch_end::{AfterPause, EpochEndRequest};
use e2d_core::state::layout::Layout;
use e2d_core::state::lineage::{Claim, ClaimKind, FORMAT, InitialMember, Lineage, LineageState, Source, StoredMember};
use e2d_core::state::local_state::{Identity, Membership, PeerPosition, Phase, SavedClusterState, State};
use e2d_core::state::node_details::{Fingerprint, NodeDetails};
use e2d_core::state::node_state::{
    DatabaseSize, EtcdState, Invitation, LineageSummary, NodeState, Progress, StoreState,
};
use std::net::SocketAddr;
use std::time::Duration;

/// The current time in every fixture.
pub(crate) const NOW: Moment = Moment(100_000_000_000);
/// The lineage ID of every fixture.
pub(crate) const LINEAGE: LineageId = LineageId(0xa11ce);

/// A database that needs no maintenance.
pub(crate) const SMALL: DatabaseSize =
    DatabaseSize { file_bytes: 90_000_000, used_bytes: 80_000_000, quota_bytes: 8_000_000_000 };

pub(crate) fn ago(seconds: u64) -> Moment {
    NOW - Duration::from_secs(seconds)
}

/// Returns node ID `n`. By convention, node `n` runs on machine `n`, and node `n + 40` replaces it there.
pub(crate) fn node(n: usize) -> NodeId {
    NodeId(0x1000 + n as u64)
}

pub(crate) fn addr(n: usize) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, n as u8], 7980))
}

pub(crate) fn url(n: usize) -> String {
    format!("http://10.0.0.{n}:2380")
}

pub(crate) fn name(node: NodeId) -> String {
    format!("host-{node}")
}

/// Returns the gossiped state of an empty node with ID `node` on machine `n`.
pub(crate) fn empty_state(n: usize, node: NodeId) -> NodeState {
    NodeState {
        name: name(node),
        peer_url: url(n),
        client_url: format!("http://10.0.0.{n}:2379"),
        machine: format!("machine{n}"),
        store: StoreState::Absent,
        ..NodeState::default()
    }
}

pub(crate) fn initial_member(n: usize) -> InitialMember {
    InitialMember { node: node(n), name: name(node(n)), peer_url: url(n) }
}

/// Returns a lineage object with `size` initial members, on machines 1 and up.
pub(crate) fn lineage(size: usize, epoch: u64, state: LineageState, kind: ClaimKind) -> Lineage {
    let source = Source {
        archive: SnapshotId(Digest([7; 32])),
        epoch: Epoch(epoch.saturating_sub(1)),
        revision: Revision(40),
        bump: 1_000_000_000,
    };
    let claim = Claim {
        nonce: Nonce(0xc1a1 + u128::from(epoch)),
        by: node(1),
        kind,
        founders: (1..=size).map(initial_member).collect(),
        source: (kind != ClaimKind::Birth).then_some(source),
        evidence: vec!["told so".to_owned()],
        adopted: None,
    };
    let mut lineage = Lineage {
        format: FORMAT,
        lineage: LINEAGE,
        seq: 2 * epoch + u64::from(state == LineageState::Live),
        nonce: Nonce(0xfeed + u128::from(2 * epoch) + u128::from(state == LineageState::Live)),
        epoch: Epoch(epoch),
        state,
        claim,
        members: vec![],
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    };
    lineage.members = (1..=size).map(|n| stored_member(&lineage, n)).collect();
    lineage
}

/// Returns the lineage object of a bootstrapped cluster in its first epoch.
pub(crate) fn live_lineage(size: usize) -> Lineage {
    lineage(size, 1, LineageState::Live, ClaimKind::Birth)
}

/// Returns an operator's request to end the epoch, which declares no member lost.
pub(crate) fn operator_request(next: AfterPause) -> EpochEndRequest {
    EpochEndRequest { next, lost: vec![], by: "somebody".to_owned(), automatic: false }
}

fn stored_member(lineage: &Lineage, n: usize) -> StoredMember {
    StoredMember {
        node: Some(node(n)),
        member: lineage.initial_member_id(&initial_member(n)),
        peer_url: url(n),
        instance: None,
        launch: None,
        machine: Some(format!("machine{n}")),
        mounted: false,
        learner: false,
        started: true,
    }
}

/// Returns the cluster and member IDs of initial member `n`.
pub(crate) fn membership(lineage: &Lineage, n: usize) -> Membership {
    Membership {
        lineage: lineage.lineage,
        epoch: lineage.epoch,
        claim: lineage.claim.nonce,
        cluster: lineage.cluster_id(),
        member: lineage.initial_member_id(&initial_member(n)),
        archive: lineage.claim.source.map(|source| source.archive),
    }
}

/// Returns the gossiped state of healthy member `n`.
pub(crate) fn member_state(lineage: &Lineage, n: usize) -> NodeState {
    NodeState {
        phase: Phase::Member,
        place: Some(membership(lineage, n)),
        start: 1,
        has_data: true,
        known: Some(lineage_summary(lineage)),
        store: StoreState::Lineage(lineage.lineage),
        etcd: EtcdState::Open,
        progress: Some(Progress { term: 3, index: 900, revision: Revision(80), leads: false, serves: true }),
        space: Some(SMALL),
        ..empty_state(n, node(n))
    }
}

/// Returns the gossiped state of an empty node that has replaced node `n` on its machine, and knows the lineage.
pub(crate) fn replacement(lineage: &Lineage, n: usize) -> NodeState {
    let (known, store) = (Some(lineage_summary(lineage)), StoreState::Lineage(lineage.lineage));
    NodeState { known, store, ..empty_state(n, node(n + 40)) }
}

pub(crate) fn lineage_summary(lineage: &Lineage) -> LineageSummary {
    LineageSummary { lineage: lineage.lineage, epoch: lineage.epoch, seq: lineage.seq, state: lineage.state }
}

/// Returns the data directory of a member whose etcd has run.
pub(crate) fn disk(membership: &Membership) -> DataDir {
    DataDir::Member(DiskData {
        cluster: membership.cluster,
        member: membership.member,
        term: 3,
        index: 900,
        last_term: 3,
        voters: vec![membership.member],
        electors: vec![membership.member],
    })
}

pub(crate) fn snapshot(lineage: &Lineage, revision: i64, node: NodeId, verified: bool) -> SnapshotInfo {
    SnapshotInfo {
        id: SnapshotId(Digest::of(format!("{} {revision} {node} {verified}", lineage.epoch).as_bytes())),
        lineage: lineage.lineage,
        epoch: lineage.epoch,
        revision: Revision(revision),
        reaches: Revision(revision),
        term: 2,
        index: 500,
        node,
        verified,
        etcd_minor: None,
        size_bytes: 1 << 20,
        sealed: false,
    }
}

/// Adds a live peer on machine `n`, whose gossiped state has been unchanged for `steady`.
pub(crate) fn add_peer(world: &mut World, n: usize, state: NodeState, steady: Duration) {
    let node = state.name.rsplit_once('-').and_then(|(_, id)| id.parse().ok()).unwrap_or(node(n));
    let peer = Peer {
        boot: BootId(0xb007 + n as u64),
        addr: addr(n),
        alive: true,
        heard_at: Some(world.now),
        word: Some(state),
        steady_since: world.now - steady,
        store_since: world.now - steady,
    };
    world.peers.insert(node, peer);
    set_details(world, node, |details| details.kernel_boot = Some(kernel_boot(n)));
}

/// Returns the kernel boot ID of machine `n`, which has not rebooted since its member last ran.
pub(crate) fn kernel_boot(n: usize) -> Fingerprint {
    Fingerprint::of(&n.to_string())
}

pub(crate) fn set_details(world: &mut World, peer: NodeId, change: impl FnOnce(&mut NodeDetails)) {
    let mut details = world.peer_details(peer).cloned().unwrap_or_default();
    change(&mut details);
    world.observe_peer_details(peer, details);
}

/// Returns the liveness record as the members leave it. Nodes `n` and `50 + n` ran on machine `n`.
pub(crate) fn liveness_record() -> LivenessRecord {
    let mut record = LivenessRecord::default();
    record.kernel_boots = (1..=5).flat_map(|n| [(node(n), kernel_boot(n)), (node(50 + n), kernel_boot(n))]).collect();
    record
}

/// Adds a [`replacement`] as a peer on each of `machines`.
pub(crate) fn add_replacements(
    world: &mut World,
    lineage: &Lineage,
    machines: impl IntoIterator<Item = usize>,
    steady: Duration,
) {
    for n in machines {
        add_peer(world, n, replacement(lineage, n), steady);
    }
}

/// Returns the gossiped state of node `n`, which must be a peer.
pub(crate) fn peer_state_mut(world: &mut World, n: usize) -> &mut NodeState {
    world.peers.get_mut(&node(n)).unwrap().word.as_mut().unwrap()
}

pub(crate) fn store_view_mut(world: &mut World) -> &mut StoreView {
    &mut world.store.as_mut().unwrap().value
}

pub(crate) fn see_store(world: &mut World, lineage: Option<&Lineage>, snapshots: Vec<SnapshotInfo>) {
    if let Some(lineage) = lineage {
        world.observe_liveness(lineage.cluster_id(), ago(1), Ok(liveness_record()));
    }
    let lineage = lineage.map(|lineage| (lineage.clone(), Version(format!("v{}", lineage.seq))));
    let value = StoreView { lineage, archives: snapshots, ..StoreView::default() };
    world.store = Some(Seen { value, at: ago(1) });
}

/// Makes `lineage` both the node's saved lineage object and the one in the store.
pub(crate) fn know_lineage(world: &mut World, lineage: &Lineage, snapshots: Vec<SnapshotInfo>) {
    world.recall.lineage = Some(lineage.clone());
    see_store(world, Some(lineage), snapshots);
}

/// Returns an empty node 1, which has been running for a while but has seen neither peers nor the store.
pub(crate) fn empty_node(size: usize, has_store: bool) -> World {
    let policy = Policy { size, has_store, ..Policy::default() };
    let me = LocalNode {
        label: "host".to_owned(),
        boot: BootId(0xb001),
        peer_url: url(1),
        client_url: "http://10.0.0.1:2379".to_owned(),
        machine: "machine1".to_owned(),
        ..LocalNode::default()
    };
    let identity = Identity { node: node(1), machine: me.machine.clone(), mounted: false, former: vec![] };
    let mut world = World::new(NOW, policy, me, Some(identity), State::default(), SavedClusterState::default());
    world.local_details_mut().kernel_boot = Some(kernel_boot(1));
    for (n, byte) in (1..).zip(&mut world.entropy) {
        *byte = n;
    }
    (world.listening_since, world.lineage_since) = (ago(5_000), ago(1_000));
    world.data = Some(DataDir::Empty);
    world
}

/// Returns an empty node at member `n`'s peer URL, which knows the lineage and has no peers.
pub(crate) fn replacement_node(lineage: &Lineage, n: usize, snapshots: Vec<SnapshotInfo>) -> World {
    let mut world = empty_node(lineage.claim.founders.len(), true);
    (world.identity.as_mut().unwrap().node, world.me.peer_url) = (node(n + 40), url(n));
    know_lineage(&mut world, lineage, snapshots);
    world
}

/// Returns node 1 with data of `lineage`, and etcd not running.
pub(crate) fn node_with_data(lineage: &Lineage, phase: Phase) -> World {
    let mut world = empty_node(lineage.claim.founders.len(), true);
    world.recall.lineage = Some(lineage.clone());
    let opened = phase != Phase::Founding;
    world.state = State { phase, place: Some(membership(lineage, 1)), start: 1, ran: true, opened, ..State::default() };
    world.state.home = (phase == Phase::Member).then(|| world.me.peer_url.clone());
    (world.data, world.free_bytes) = (Some(disk(&membership(lineage, 1))), Some(100 << 30));
    world.observe_disk_revision(Some(Revision(40)));
    see_store(&mut world, Some(lineage), vec![]);
    world
}

/// Returns node 1 as the leader of a healthy cluster.
pub(crate) fn leader(lineage: &Lineage) -> World {
    let mut world = node_with_data(lineage, Phase::Member);
    let me = membership(lineage, 1).member;
    world.recall.members.clone_from(&lineage.members);
    world.etcd.process = Process::Running { gate: Gate::Open, since: ago(4_000) };
    let status = Status { leader: Some(me), term: 3, index: 900, revision: Revision(80), learner: false };
    world.etcd.status = Some(Seen { value: status, at: NOW });
    (world.etcd.read_at, world.etcd.written_at) = (Some(NOW), Some(NOW));
    world.etcd.space = Some(Seen { value: SMALL, at: NOW });
    world.etcd.listening_since = Some(ago(4_000));
    let mut listed = Vec::new();
    for n in 1..=lineage.claim.founders.len() {
        let id = lineage.initial_member_id(&initial_member(n));
        listed.push(Member { id, name: name(node(n)), peer_url: url(n), more_urls: vec![], learner: false });
        if n > 1 {
            world.etcd.heard.insert(id, NOW);
            add_peer(&mut world, n, member_state(lineage, n), Duration::from_mins(10));
            world.recall.addresses.insert(node(n), addr(n).to_string());
            let heard = PeerPosition { start: 1, boot: Some(BootId(0xb007 + n as u64)), term: 3, index: 900 };
            world.recall.heard.insert(node(n), heard);
        }
    }
    world.etcd.members = Some(Seen { value: listed, at: NOW });
    world.recall.members = e2d_core::plan::stored_members::build(&world, world.members().unwrap_or_default());
    world.archived = Some(Seen { value: Revision(80), at: ago(60) });
    world.pruned_at = Some(ago(60));
    world
}

/// Returns the leader of `size` healthy voters in their first epoch.
pub(crate) fn healthy_leader(size: usize) -> World {
    leader(&live_lineage(size))
}

/// Returns the leader of three members and the third member's ID. Gossip and etcd have not heard from that member for
/// the given seconds.
pub(crate) fn one_unreachable(gossip: u64, etcd: u64) -> (World, MemberId) {
    let lineage = live_lineage(3);
    let mut world = leader(&lineage);
    let dead = lineage.initial_member_id(&initial_member(3));
    world.etcd.heard.insert(dead, ago(etcd));
    let peer = world.peers.get_mut(&node(3)).unwrap();
    (peer.alive, peer.heard_at, peer.steady_since) = (false, Some(ago(gossip)), ago(gossip));
    (world, dead)
}

/// Returns node 1 as a follower in a healthy cluster.
pub(crate) fn follower(lineage: &Lineage) -> World {
    let mut world = leader(lineage);
    make_follower(&mut world, lineage);
    world
}

/// Makes node 2 the leader.
pub(crate) fn make_follower(world: &mut World, lineage: &Lineage) {
    if let Some(status) = &mut world.etcd.status {
        status.value.leader = Some(lineage.initial_member_id(&initial_member(2)));
    }
    (world.etcd.listening_since, world.archived) = (None, None);
    world.etcd.heard.clear();
    if let Some(progress) = world.peers.get_mut(&node(2)).and_then(|peer| peer.word.as_mut()?.progress.as_mut()) {
        progress.leads = true;
    }
}

/// Returns the reply to a startup check from a peer that has quorum and no objection.
pub(crate) fn serving_reply(start: u64) -> StartupReply {
    StartupReply { start, known: None, removed: false, serves: true, heard: None, away: false, index: 0 }
}

/// Returns the leader's invitation for node `n` to join as `member`.
pub(crate) fn invitation_for(lineage: &Lineage, n: usize, member: MemberId) -> Invitation {
    let listed = lineage.members.iter().filter_map(|listed| Some((name(listed.node?), listed.peer_url.clone())));
    Invitation {
        node: node(n),
        epoch: lineage.epoch,
        claim: lineage.claim.nonce,
        cluster: lineage.cluster_id(),
        member,
        members: listed.chain([(name(node(n)), url(n))]).collect(),
    }
}

/// Returns the world after a challenge of the members that look replaced, which none of them has answered.
pub(crate) fn after_unanswered_challenge(world: &World) -> World {
    let mut world = world.clone();
    let Some(duty) = liveness::duty(&world) else { return world };
    let record = duty.update(&LivenessRecord::default()).unwrap_or_default();
    for at in [world.now - liveness::TIMEOUT, world.now] {
        world.now = at;
        world.observe_liveness(duty.cluster, at, Ok(record.clone()));
    }
    world
}
