//! Checks that generated corpus seeds match the current encoders' output.
#![expect(clippy::unwrap_used, reason = "test helpers may panic")]

use bytes::Bytes;
use e2d_core::base::id::{BootId, ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::state::layout::Layout;
use e2d_core::state::lineage::{Claim, ClaimKind, FORMAT, InitialMember, Lineage, LineageState, Source, StoredMember};
use e2d_core::state::local_state::{self, Identity, Membership, PeerPosition, Phase, SavedClusterState, State};
use e2d_core::state::node_state::{EtcdState, Invitation, KvHash, LineageSummary, NodeState, Progress, StoreState};
use e2d_gossip::{Engine, Input, Keyring, Settings, Timing};
use std::net::SocketAddr;
use std::path::Path;

fn lineage() -> Lineage {
    let initial_member = |n: u64| InitialMember {
        node: NodeId(n),
        name: format!("host{n}-{}", NodeId(n)),
        peer_url: format!("https://10.0.0.{n}:2380"),
    };
    let claim = Claim {
        nonce: Nonce(17),
        by: NodeId(1),
        kind: ClaimKind::Restore,
        founders: vec![initial_member(1), initial_member(2), initial_member(3)],
        source: Some(Source {
            archive: SnapshotId(Digest::of(b"x")),
            epoch: Epoch(1),
            revision: Revision(7),
            bump: 1_000_000_000,
        }),
        evidence: vec!["member 5: sealed at seq 4".to_owned()],
        adopted: None,
    };
    let member = StoredMember {
        node: Some(NodeId(1)),
        member: MemberId(5),
        peer_url: "https://10.0.0.1:2380".to_owned(),
        instance: Some("i-1".to_owned()),
        launch: None,
        machine: Some("m".to_owned()),
        mounted: true,
        learner: false,
        started: true,
    };
    Lineage {
        format: FORMAT,
        lineage: LineageId(0xabc),
        seq: 9,
        nonce: Nonce(34),
        epoch: Epoch(2),
        state: LineageState::Live,
        claim,
        members: vec![member],
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    }
}

fn node_state(membership: Membership) -> NodeState {
    NodeState {
        name: "host1".to_owned(),
        peer_url: "https://10.0.0.1:2380".to_owned(),
        former: vec![NodeId(8)],
        phase: Phase::Member,
        place: Some(membership),
        start: 3,
        known: Some(LineageSummary { lineage: LineageId(0xabc), epoch: Epoch(2), seq: 9, state: LineageState::Live }),
        store: StoreState::Lineage(LineageId(0xabc)),
        etcd: EtcdState::Open,
        progress: Some(Progress { term: 2, index: 30, revision: Revision(20), leads: true, serves: true }),
        hash: Some(KvHash { revision: Revision(20), compacted: Revision(7), hash: 1 }),
        invitation: Some(Invitation {
            node: NodeId(4),
            epoch: Epoch(2),
            claim: Nonce(17),
            cluster: ClusterId(6),
            member: MemberId(7),
            members: vec![("host1".to_owned(), "https://10.0.0.1:2380".to_owned())],
        }),
        ..NodeState::default()
    }
}

/// Returns the first packet that a node sends to its seeds.
fn first_packet() -> Vec<u8> {
    let settings = Settings {
        node: NodeId(2),
        boot: BootId(2),
        addr: SocketAddr::from(([10, 0, 0, 2], 7980)),
        keys: Keyring::insecure().unwrap(),
        timing: Timing::default(),
    };
    let mut engine = Engine::new(settings, Moment::default(), 7).unwrap();
    let seeds = vec![SocketAddr::from(([10, 0, 0, 1], 7980))];
    engine.handle(Moment::default(), Input::Publish { topic: 0, body: Bytes::from_static(b"word") });
    engine.handle(Moment::default(), Input::Seeds(seeds)).sends.remove(0).bytes.to_vec()
}

/// After a format change, set `E2D_FUZZ_SEEDS` to regenerate the seeds.
#[test]
fn seeds_match_the_current_encoders() {
    let membership = Membership {
        lineage: LineageId(0xabc),
        epoch: Epoch(2),
        claim: Nonce(17),
        cluster: ClusterId(6),
        member: MemberId(5),
        archive: None,
    };
    let identity = Identity { node: NodeId(1), machine: "m".to_owned(), mounted: true, former: vec![NodeId(8)] };
    let state = State { phase: Phase::Member, place: Some(membership), start: 3, opened: true, ..State::default() };
    let mut saved =
        SavedClusterState { lineage: Some(lineage()), members: lineage().members, ..SavedClusterState::default() };
    saved.addresses.insert(NodeId(2), "10.0.0.2:7980".to_owned());
    saved.record_position(NodeId(2), PeerPosition { start: 1, boot: Some(BootId(2)), term: 2, index: 30 });
    let seeds = [
        ("lineage/restored", lineage().encode("mark")),
        ("memory/identity", local_state::encode(&identity)),
        ("memory/state", local_state::encode(&state)),
        ("memory/seen", local_state::encode(&saved)),
        ("word/member", node_state(membership).encode()),
        ("packet/greeting", first_packet()),
    ];
    let corpora = Path::new("corpora");
    let released = std::fs::read(corpora.join("word/member-0.1.0")).unwrap();
    assert_eq!(
        NodeState::decode(&released),
        Ok(node_state(membership)),
        "node state from release 0.1.0 must still decode"
    );
    for (name, bytes) in seeds {
        if std::env::var_os("E2D_FUZZ_SEEDS").is_some() {
            std::fs::write(corpora.join(name), &bytes).unwrap();
        }
        assert!(
            std::fs::read(corpora.join(name)).unwrap() == bytes,
            "{name} is outdated; regenerate it with E2D_FUZZ_SEEDS=1"
        );
    }
}
